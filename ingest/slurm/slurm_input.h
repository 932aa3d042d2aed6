// SPDX-License-Identifier: Apache-2.0
// Start here: the files of Slurm and topograph among the input (docs/guide/slurm.md).
//
// The loader offers each text and object, then calls add_cluster() and add_jobs() once. Both do
// nothing if no such file was read. Errors and warnings go to the context. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/objects/read_context.h"
#include "model/document/sink.h"

namespace tessera::ingest::slurm {

/// A job of sacct. Times are nanoseconds.
struct PastJob {
  ObjectHeader header;
  core::Workload workload;
  std::optional<std::int64_t> arrived, started, ended, limit;
};

class SlurmInput {
 public:
  /// Of all host lists together, each host once more for each of its features.
  static constexpr std::int64_t kMostNames = 20'000'000;

  explicit SlurmInput(ReadContext& context, std::int64_t most_names = kMostNames);
  ~SlurmInput();

  // False: it is not of Slurm.
  bool read(std::string_view text, std::string_view file, Role role, bool in_trace);
  /// An object of the text that was offered last.
  bool read(const reader::Object& object);

  /// Nodes and topologies. Before topologies are settled.
  void add_cluster(std::vector<std::string>& notes);
  /// Workloads, bound pods, flavors and queues, unsorted. After topologies are settled. With a
  /// history the cluster starts empty: what runs now is in the history.
  /// Without `now`, it is the latest time in the list of jobs.
  void add_jobs(std::optional<std::int64_t> now, const std::function<void(PastJob)>& past,
                std::vector<std::string>& notes);

  bool any() const;
  /// Why the history cannot be compared with a simulation; else empty.
  const std::string& history_fault() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace tessera::ingest::slurm
