// SPDX-License-Identifier: Apache-2.0
// How a command changes a trace while it reads it: sizes, the rows to keep, and the load.
//
// Plain values and pure functions. Times are nanoseconds.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ingest/tables/trace_row.h"
#include "topology/text/result.h"

namespace tessera::ingest {

struct TraceOptions {
  double gpu_factor = 1;
  std::size_t first_row = 0, end_row = SIZE_MAX;
  std::optional<double> load = {};
  /// Makes the trace, in place of files. The options above are then not applied.
  std::function<Result<std::vector<TraceRow>>(const RowCluster&)> draw = {};
  std::int64_t start = 0, checkpoint = 0;  // These apply to gangs that have no value of their own.
  std::map<std::string, std::string> columns =
      {};  // This maps Tessera's names to those of a CSV file.

  /// Gives the row its start time and its checkpoints. Its limit grows by the start time.
  void complete(TraceRow& row) const;

  bool cuts() const { return first_row > 0 || end_row != SIZE_MAX; }

  /// Keeps the rows from `first_row` to `end_row`. kUsage if none is left.
  template <class Row>
  Result<void> cut(std::vector<Row>& rows) const {
    if (cuts() && !rows.empty() && first_row >= rows.size()) {
      return fail(ErrorCode::kUsage, "--rows begins at " + std::to_string(first_row) +
                                         ", but the trace has only " + std::to_string(rows.size()));
    }
    if (end_row < rows.size()) rows.resize(end_row);
    if (!rows.empty())
      rows.erase(rows.begin(), rows.begin() + static_cast<std::ptrdiff_t>(first_row));
    return {};
  }
};

/// Multiplies the time since the first arrival, and rounds it to milliseconds.
struct Stretch {
  std::int64_t first = 0;
  double factor = 1;

  std::int64_t operator()(std::int64_t arrival) const;
};

/// The load of a trace: the GPU time that its gangs ask for, divided by the usable GPUs times the
/// time from the first to the last arrival.
class LoadMeter {
 public:
  /// `cluster` outlives the meter.
  explicit LoadMeter(const RowCluster& cluster) : cluster_(cluster) {}

  /// `run` is INT64_MAX for a gang that never ends.
  void add(std::int64_t arrival, std::int64_t run, std::int64_t gpus);
  /// kUsage if no stretch gives that load.
  Result<Stretch> stretch_to(double load) const;
  /// Returns how many such gangs a trace needs to show the cluster at that load, and not mainly how
  /// it fills. Without a load, it takes that of the arrivals.
  std::int64_t gangs_to_fill(std::optional<double> load) const;
  /// A note if slices cannot fill the racks as far as that load needs. Otherwise empty.
  std::string slice_note(double load) const;

 private:
  const RowCluster& cluster_;
  std::int64_t first_ = INT64_MAX, last_ = 0;
  double asked_ = 0, in_slices_ = 0;  // GPU nanoseconds
  double asked_by_run_ = 0;           // Each part of `asked_` is multiplied by its run time.
  std::int64_t gangs_ = 0;
  bool endless_ = false;
};

}  // namespace tessera::ingest
