// SPDX-License-Identifier: Apache-2.0
// A trace, line by line: {"time": seconds, "startSeconds": seconds, "runSeconds": seconds,
// "workload": object}.
//
// Used by the loader only. The loader reads the object of a line with the reader of its kind, and
// hands over the outcome. finish() links each line by itself, so that a name may come again.
// Ignores the status of an object: a trace tells what was asked for, and when. A faulty line is
// reported and left out.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "config/resource_rules.h"
#include "config/settings.h"
#include "ingest/load/history.h"
#include "ingest/load/loaded.h"
#include "ingest/objects/read_context.h"
#include "ingest/tables/trace_options.h"
#include "model/document/sink.h"

namespace tessera::ingest {

/// Nanoseconds.
struct TraceTimes {
  std::int64_t arrival = 0, start = 0, run = kRunsForEver;
  bool of_history = false;                    // its times are since the epoch
  std::optional<std::int64_t> observed = {};  // when it did start
  std::int64_t checkpoint = 0, limit = 0;
  bool recovers_from_memory = false;
  bool takes_any_gpus = false;  // It also takes GPUs that a node offers only to resource claims.
  core::Resubmission resubmit = {};
};

/// The times of a line. Nothing, and an error, if a part of the line other than the workload is
/// wrong.
std::optional<TraceTimes> read_trace_times(ReadContext& context, const reader::Object& line);

/// All of a batch Job but its name. Empty for other objects, and for names that a rule may refuse.
std::string form_of_job(reader::Value job);

class Priorities;

class Trace {
 public:
  /// Reads the object of a line with `read()` and keeps the records that it gave. False if it gave
  /// none.
  template <class Read>
  bool add(ReadContext& context, TraceTimes times, Where where, const Read& read) {
    Line line{times, std::move(where), {}};
    const std::size_t warnings = context.warnings.size();
    line.lists.swap(context);
    read();
    line.lists.swap(context);
    fold_warnings(context.warnings, warnings);
    const bool any = !line.lists.empty();
    if (any) lines_.push_back(std::move(line));
    return any;
  }

  /// Most Jobs of a long trace differ from an earlier one in their names alone, and are not read
  /// again. `form` stands for all but the name. False: the caller must add() the line, and may then
  /// call note_form().
  bool add_like(const std::string& form, TraceTimes times, Where where, std::string name,
                reader::Position job);
  /// The last line is a Job of that form, which was read without any message.
  void note_form(std::string form, reader::Position job);

  /// Reads a line {"time": seconds, "nodeFailure": {"node": name, "downSeconds": seconds,
  /// "drained": true}}.
  void add_failure(ReadContext& context, const reader::Object& line);
  /// Only the first errors of this file are shown.
  void note_file(std::string_view file) {
    if (!files_.contains(file)) files_.emplace(file);
  }
  /// The time 0 of the trace stands for this date.
  void note_origin(std::int64_t date) { origin_ = date; }

  /// For add(). Nothing: the job is counted as left out.
  std::optional<TraceTimes> times_of(const PastTimes& past);

  /// The workloads of all lines by arrival. A history begins at 0. Workloads of one instant keep
  /// the order in which they were read. Priority classes, LimitRanges and RuntimeClasses are those
  /// of the context.
  void finish(ReadContext& context, const config::Settings& settings, const TraceOptions& options,
              Loaded& out);
  bool empty() const { return lines_.empty() && failures_.empty(); }

 private:
  /// The lists of a context from which the linking step makes workloads.
  struct WorkloadLists {
    std::vector<JobObject> jobs;
    std::vector<std::pair<ObjectHeader, core::Workload>> workload_objects;
    std::vector<PodObject> pods;

    void swap(ReadContext& context);
    bool empty() const { return jobs.empty() && workload_objects.empty() && pods.empty(); }
  };
  struct Line {
    TraceTimes times;
    Where where;
    WorkloadLists lists;
    std::size_t form = kNoForm;  // in forms_
    std::string name = {};       // of a Job that was not read
    reader::Position job = {};   // where a Job with a form stands; column 0: it is a row
  };
  static constexpr std::size_t kNoForm = SIZE_MAX;
  /// Its workload is copied only after a second Job has shown that a copy is exact.
  struct Form {
    JobObject job;
    std::optional<core::Workload> linked = {};
    bool copies = false;
  };

  /// Takes the warnings from position `first` on. Many lines of a trace are alike: keeps the first
  /// of equal warnings, and their number.
  void fold_warnings(std::vector<Error>& warnings, std::size_t first);
  void tell_warnings(std::vector<Error>& warnings);
  /// Workloads of all lines as they were read, and the line of each.
  std::vector<core::Workload> link(ReadContext& context, const config::KindSettings& kinds,
                                   std::vector<std::size_t>& line_of);
  void link_line(Line& line, ReadContext& one, Priorities& priorities,
                 const config::KindSettings& kinds);
  std::size_t count_out_of_order() const;
  void fold_errors(std::vector<Error>& errors) const;
  void settle_failures(ReadContext& context, Loaded& out);
  void settle_history(ReadContext& context, Loaded& out);

  struct Warning {
    Error first;
    std::int64_t count = 0;
  };

  std::set<std::string, std::less<>> files_;
  std::int64_t origin_ = 0;
  std::vector<Line> lines_;
  std::vector<NodeFailure> failures_;
  std::vector<Form> forms_;
  std::unordered_map<std::string, std::size_t> form_positions_;
  std::map<std::string, std::int64_t> left_out_;  // jobs of a history, by why
  std::vector<Warning> warnings_;
  std::map<std::string, std::size_t> warning_positions_;  // field and message -> in warnings_
};

}  // namespace tessera::ingest
