// SPDX-License-Identifier: Apache-2.0
// Start here: reads texts, files and folders into an Inventory.
//
// A Loader is fed state (-C), request (-f) and trace paths in any order, then finish() links what
// belongs together (a Job, its Workload and its Pods are one workload), names gangs,
// and sorts. Errors are collected, never thrown, and the valid rest stays. Runs on the calling
// thread; the reader uses a second thread for a large text. Applies no scheduling rule.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "config/settings.h"
#include "ingest/fields/object_header.h"
#include "ingest/load/loaded.h"
#include "ingest/reader/limits.h"
#include "ingest/tables/trace_table.h"

namespace tessera::ingest {

class Loader {
 public:
  /// `settings` outlive the loader. `cutting` says how large texts are shared among threads; what
  /// is loaded does not depend on it.
  explicit Loader(const config::Settings& settings, const reader::Cutting& cutting = {});
  ~Loader();
  Loader(const Loader&) = delete;
  Loader& operator=(const Loader&) = delete;

  /// Before anything is read: fills Loaded::kept_fields, which costs a quarter of the time that
  /// Workloads of -f take.
  void keep_fields();
  /// What Loaded::grouping holds.
  void keep(Keep what);
  /// Before anything is read: also reads everything with these settings, which outlive the loader.
  /// Each text is parsed once.
  void also_with(const config::Settings& settings);
  /// After also_with(): gives this namespace to the objects of a request that name none.
  void suppose_namespace(const std::string& name);
  /// Sets the time, in nanoseconds, from which Slurm jobs would run.
  void suppose_time(std::optional<std::int64_t> now) { now_ = now; }

  /// Before a trace is read.
  void change_trace(TraceOptions options) { trace_options_ = std::move(options); }

  void read_path(const std::string& path, Role role);
  void read_text(std::string_view text, std::string_view file, Role role);

  /// Lines of a trace (ingest/load/trace.h): each is a gang of its own, whatever its name.
  /// A file may also be a table (ingest/tables/trace_table.h).
  void read_trace(const std::string& path);
  void read_trace_text(std::string_view text, std::string_view file);

  /// Links, names, sorts; the loader is empty afterwards.
  Loaded finish();
  /// The same, followed by the result of each also_with().
  std::vector<Loaded> finish_all();

 private:
  class State;
  class Sinks;
  const config::Settings& settings_;
  const reader::Cutting cutting_;
  std::optional<std::int64_t> now_;
  TraceOptions trace_options_;
  std::vector<TraceTable> tables_;
  std::vector<std::unique_ptr<State>> states_;
};

}  // namespace tessera::ingest
