// SPDX-License-Identifier: Apache-2.0
#include "ingest/load/trace.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <numeric>
#include <set>
#include <unordered_set>

#include "ingest/fields/alike_messages.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/field_text.h"
#include "ingest/link/link.h"
#include "ingest/link/names.h"
#include "ingest/link/settle_requests.h"
#include "ingest/reader/limits.h"
#include "model/codec/record_text.h"
#include "topology/nodes/device_sets.h"
#include "topology/nodes/quantity.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

using reader::Type;
using reader::Value;

// Sums of two such times stay within 64 bits of nanoseconds.
constexpr std::int64_t kMostSeconds = 3'155'760'000;  // 100 years of 365.25 days
constexpr std::int64_t kNano = 1'000'000'000;

Where where_of(const reader::Object& line, reader::Position at, std::string field) {
  return {std::string(line.file), static_cast<int>(at.line), static_cast<int>(at.column), "",
          std::move(field)};
}

void report(ReadContext& context, Where where, std::string message) {
  context.errors.push_back({ErrorCode::kInvalidInput, std::move(message), std::move(where)});
}

/// Seconds as written in decimal, to nanoseconds without a detour through floating point; digits
/// beyond the ninth round up.
std::optional<std::int64_t> read_seconds(ReadContext& context, const reader::Object& line,
                                         std::string_view key) {
  const Value value = line.root[key];
  if (value.is(Type::kNumber)) {
    const auto seconds = topology::Quantity::parse(value.text());
    const auto nano = seconds ? seconds->nano_value() : std::nullopt;
    if (nano && *nano >= 0 && *nano <= kMostSeconds * kNano) return *nano;
  }
  const bool scalar = !value.is(Type::kMap) && !value.is(Type::kSequence);
  report(context, where_of(line, value.position(), std::string(key)),
         (scalar ? in_quotes(value.text()) + " is not a number of seconds" : "must be a number") +
             " from 0 to " + std::to_string(kMostSeconds) + " (100 years)");
  return std::nullopt;
}

void check_keys(ReadContext& context, const reader::Object& line,
                const std::vector<std::string>& known) {
  for (Value entry = line.root.first(); entry; entry = entry.next()) {
    const std::string key(entry.key());
    if (std::find(known.begin(), known.end(), key) != known.end()) continue;
    report(context, where_of(line, entry.key_position(), key),
           "unknown field (right: " + joined(known) + ")" + did_you_mean(key, known));
  }
}

core::Resubmission read_resubmission(ReadContext& context, const reader::Object& line) {
  reader::Object inner = line;
  inner.root = line.root["resubmit"];
  core::Resubmission out;
  if (inner.root.is(Type::kMap)) check_keys(context, inner, {"everySeconds", "gapSeconds"});
  if (inner.root["gapSeconds"]) out.gap = read_seconds(context, inner, "gapSeconds").value_or(0);
  if (inner.root["everySeconds"])
    out.every = read_seconds(context, inner, "everySeconds").value_or(kNano);
  if (out.every < kNano)
    report(context, where_of(line, inner.root.position(), "resubmit"),
           "must be an object with everySeconds of at least 1");
  return out;
}

/// Kueue takes finished pods off the counts, and deactivates what ran too long.
void restore_request(const TraceTimes& times, core::Workload& workload) {
  for (const core::ReclaimablePods& done : workload.status.reclaimable) {
    for (solver::PodSet& pods : workload.gang.pod_sets) {
      if (pods.name != done.pod_set) continue;
      pods.count = done.asked;
      pods.min_count = done.asked_min;
    }
  }
  workload.active = workload.active || times.observed;
}

/// Applies --start-time and --checkpoint, as TraceOptions::complete() does to a row.
TraceTimes with_defaults(TraceTimes times, const TraceOptions& options, core::Workload& workload) {
  if (times.start == 0) {
    times.start = options.start;
    if (workload.limit > 0) workload.limit += options.start;
  }
  if (times.checkpoint == 0) {
    times.checkpoint = options.checkpoint;
    if (workload.checkpoint_interval == 0) workload.checkpoint_interval = options.checkpoint;
  }
  return times;
}

/// Removes the rule that keeps a request of containers on nodes with a device plugin.
void allow_any_gpus(core::Workload& workload) {
  for (solver::PodSet& pods : workload.gang.pod_sets) {
    if (!pods.filter.required) continue;
    bool allows_all = false;
    for (topology::NodeSelectorTerm& term : *pods.filter.required) {
      const std::size_t removed = std::erase_if(term.expressions, [](const auto& each) {
        return topology::resource_without_plugin(each.key.view()) ==
               topology::gpu_resource().view();
      });
      allows_all = allows_all || (removed > 0 && term.expressions.empty() && term.fields.empty());
    }
    if (allows_all) pods.filter.required.reset();
  }
}

void append_form(Value value, Value name, std::string& form) {
  const reader::Position at = value.position(), skipped = name.position();
  form.append(value.key()).append(1, '\0').append(1, static_cast<char>(value.type()));
  if (value.key() == "name" && at.line == skipped.line && at.column == skipped.column) return;
  form.append(std::to_string(value.size() + value.text().size()))
      .append(1, ':')
      .append(value.text());
  for (Value entry = value.first(); entry; entry = entry.next()) append_form(entry, name, form);
}

}  // namespace

std::string form_of_job(Value job) {
  constexpr std::size_t kShortName = 40;
  const Value name = job["metadata"]["name"];
  if (job["kind"].text() != "Job" || job["apiVersion"].text() != "batch/v1" ||
      !name.is(reader::Type::kString) || name.text().size() > kShortName ||
      !object_name_faults(name.text()).empty())
    return {};
  std::string form;
  append_form(job, name, form);
  return form;
}

std::optional<TraceTimes> read_trace_times(ReadContext& context, const reader::Object& line) {
  const std::size_t errors = context.error_count();
  const std::vector<std::string> known = {
      "time",     "startSeconds", "runSeconds", "checkpointSeconds", "limitSeconds",
      "recovery", "anyGpus",      "resubmit",   "workload"};
  check_keys(context, line, known);
  const auto given = [&](std::string_view key) {
    return line.root[key] && !line.root[key].is(Type::kNull);
  };
  for (const char* const key : {"time", "workload"}) {
    if (!given(key)) report(context, where_of(line, line.root.position(), key), "is missing");
  }
  TraceTimes times;
  if (given("time")) times.arrival = read_seconds(context, line, "time").value_or(0);
  if (given("startSeconds")) times.start = read_seconds(context, line, "startSeconds").value_or(0);
  if (given("checkpointSeconds"))
    times.checkpoint = read_seconds(context, line, "checkpointSeconds").value_or(0);
  if (given("limitSeconds")) times.limit = read_seconds(context, line, "limitSeconds").value_or(0);
  if (given("runSeconds")) times.run = read_seconds(context, line, "runSeconds").value_or(0);
  if (given("resubmit")) times.resubmit = read_resubmission(context, line);
  if (given("resubmit") && given("runSeconds"))
    report(context, where_of(line, line.root["resubmit"].position(), "resubmit"),
           "cannot be set with runSeconds");
  const Value workload = line.root["workload"], recovery = line.root["recovery"];
  times.recovers_from_memory = recovery.text() == "Memory";
  if (given("recovery") && !times.recovers_from_memory && recovery.text() != "Checkpoint")
    report(context, where_of(line, recovery.position(), "recovery"),
           "must be Checkpoint or Memory");
  const Value any_gpus = line.root["anyGpus"];
  times.takes_any_gpus = any_gpus.text() == "true";
  if (given("anyGpus") && !any_gpus.is(Type::kBool))
    report(context, where_of(line, any_gpus.position(), "anyGpus"), "must be true or false");
  if (given("workload") && !workload.is(Type::kMap)) {
    report(context, where_of(line, workload.position(), "workload"), "must be an object");
  }
  if (context.error_count() != errors) return std::nullopt;
  return times;
}

void Trace::add_failure(ReadContext& context, const reader::Object& line) {
  const std::size_t errors = context.error_count();
  reader::Object inner = line;
  inner.root = line.root["nodeFailure"];
  const Value node = inner.root["node"], down = inner.root["downSeconds"];
  NodeFailure failure{.node = {},
                      .where = where_of(line, inner.root.position(), "nodeFailure.node")};
  check_keys(context, line, {"time", "nodeFailure"});
  if (inner.root.is(Type::kMap)) check_keys(context, inner, {"node", "downSeconds", "drained"});
  if (!node.is(Type::kString)) report(context, failure.where, "must be the name of a node");
  if (line.root["time"]) {
    failure.at = read_seconds(context, line, "time").value_or(0);
  } else {
    report(context, where_of(line, line.root.position(), "time"), "is missing");
  }
  if (down && !down.is(Type::kNull))
    failure.down = read_seconds(context, inner, "downSeconds").value_or(0);
  if (const Value drained = inner.root["drained"]; drained && !drained.is(Type::kNull)) {
    failure.drained = drained.text() == "true";
    if (!drained.is(Type::kBool))
      report(context, where_of(line, drained.position(), "nodeFailure.drained"),
             "must be true or false");
  }
  if (context.error_count() != errors) return;
  failure.node = topology::Symbol(node.text());
  failures_.push_back(std::move(failure));
}

void Trace::settle_failures(ReadContext& context, Loaded& out) {
  if (failures_.empty()) return;
  std::unordered_set<topology::Symbol> nodes;
  for (const topology::NodeRecord& node : context.inventory.nodes) nodes.insert(node.name);
  for (NodeFailure& failure : std::exchange(failures_, {})) {
    if (nodes.contains(failure.node)) {
      out.failures.push_back(std::move(failure));
    } else {
      report(context, failure.where, in_quotes(failure.node.view()) + " is no node of the cluster");
    }
  }
  std::stable_sort(out.failures.begin(), out.failures.end(),
                   [](const NodeFailure& a, const NodeFailure& b) { return a.at < b.at; });
}

void Trace::WorkloadLists::swap(ReadContext& context) {
  jobs.swap(context.jobs);
  workload_objects.swap(context.workload_objects);
  pods.swap(context.pods);
}

void Trace::fold_warnings(std::vector<Error>& warnings, std::size_t first) {
  for (std::size_t i = first; i < warnings.size(); ++i) {
    Error& warning = warnings[i];
    const auto [at, added] = warning_positions_.try_emplace(
        warning.where.field + ": " + warning.message, warnings_.size());
    if (added) warnings_.push_back({std::move(warning), 0});
    ++warnings_[at->second].count;
  }
  warnings.erase(warnings.begin() + static_cast<std::ptrdiff_t>(first), warnings.end());
}

void Trace::fold_errors(std::vector<Error>& errors) const {
  const std::int64_t most = reader::Limits().max_errors;
  std::map<std::string, std::int64_t> counts;
  for (Error& error : std::exchange(errors, {})) {
    const bool may_be_hidden = files_.contains(error.where.file) && error.code != ErrorCode::kLimit;
    if (!may_be_hidden || ++counts[error.where.file] <= most) errors.push_back(std::move(error));
  }
  for (const auto& [file, count] : counts) {
    if (count > most)
      errors.push_back({ErrorCode::kInvalidInput,
                        counted(count - most, "more error is", "more errors are") + " not shown",
                        {file, 0, 0, "", ""}});
  }
}

void Trace::tell_warnings(std::vector<Error>& warnings) {
  std::vector<Error> all;
  for (Warning& warning : warnings_) {
    if (warning.count > 1) {
      warning.first.message += " (and " + std::to_string(warning.count - 1) + " more of the trace)";
    }
    all.push_back(std::move(warning.first));
  }
  for (Error& each : first_of_each_kind(all, kMostAlikeInTrace))
    warnings.push_back(std::move(each));
  warnings_.clear();
  warning_positions_.clear();
}

bool Trace::add_like(const std::string& form, TraceTimes times, Where where, std::string name,
                     reader::Position job) {
  const auto known = form_positions_.find(form);
  if (known != form_positions_.end())
    lines_.push_back({times, std::move(where), {}, known->second, std::move(name), job});
  return known != form_positions_.end();
}

void Trace::note_form(std::string form, reader::Position job) {
  constexpr std::size_t kMostForms = 50'000;
  Line& line = lines_.back();
  if (forms_.size() == kMostForms || line.lists.jobs.size() != 1) return;
  form_positions_.emplace(std::move(form), line.form = forms_.size());
  line.job = job;
  forms_.push_back({line.lists.jobs[0]});
}

/// Leaves the workloads and the messages of the line in `one`.
void Trace::link_line(Line& line, ReadContext& one, Priorities& priorities,
                      const config::KindSettings& kinds) {
  std::vector<core::Workload>& made = one.inventory.workloads;
  Form* const form = line.form == kNoForm ? nullptr : &forms_[line.form];
  // Positions come from the text of the form's first Job.
  const auto relocate = [&](Where& where) {
    const reader::Position first = form->job.root().position();
    where.file = line.where.file;
    if (where.line == static_cast<int>(first.line) && where.column > 0)
      where.column = line.job.column == 0
                         ? 0
                         : where.column + static_cast<int>(line.job.column - first.column);
    where.line += static_cast<int>(line.job.line - first.line);
  };
  const auto copy = [&] {
    core::Workload workload = *form->linked;
    workload.origin.name = line.name;
    NameBook().name(workload);
    return workload;
  };
  if (form != nullptr && form->copies) return relocate(made.emplace_back(copy()).where);
  if (form != nullptr && !line.name.empty())
    line.lists.jobs.emplace_back(form->job).header.name = line.name;
  const std::size_t name_faults = one.name_faults.size();
  line.lists.swap(one);
  link_objects(one, priorities, kinds);
  line.lists = {};
  if (form == nullptr) return;
  const bool plain = made.size() == 1 && made[0].invalid.empty() && one.errors.empty() &&
                     one.warnings.empty() && one.name_faults.size() == name_faults;
  if (plain && line.name.empty()) {
    form->linked = made[0];
  } else if (plain && form->linked && line.name != form->job.header.name) {
    form->copies = core::text_of_value(copy()) == core::text_of_value(made[0]);
  }
  for (Error& error : one.errors) relocate(error.where);
  for (Error& warning : one.warnings) relocate(warning.where);
  for (core::Workload& workload : made) {
    relocate(workload.where);
    for (Error& error : workload.invalid) relocate(error.where);
  }
}

std::vector<core::Workload> Trace::link(ReadContext& context, const config::KindSettings& kinds,
                                        std::vector<std::size_t>& line_of) {
  ReadContext one;
  one.priority_classes = context.priority_classes;
  one.workload_priority_classes = context.workload_priority_classes;
  one.interfaces = context.interfaces;
  one.references = context.references;
  one.inventory.topologies = context.inventory.topologies;
  one.further_levels = context.further_levels;
  one.inventory.flavors = context.inventory.flavors;
  one.inventory.cluster_queues = context.inventory.cluster_queues;
  one.inventory.local_queues = context.inventory.local_queues;
  std::swap(one.pod_resources, context.pod_resources);
  Priorities priorities(one, kinds);
  std::vector<core::Workload> all;
  all.reserve(lines_.size());
  for (std::size_t i = 0; i < lines_.size(); ++i) {
    Line& line = lines_[i];
    const bool is_pod = !line.lists.pods.empty();
    const std::size_t errors = context.error_count();
    link_line(line, one, priorities, kinds);
    std::move(one.errors.begin(), one.errors.end(), std::back_inserter(context.errors));
    one.errors.clear();
    fold_warnings(one.warnings, 0);
    if (one.inventory.workloads.empty() && context.error_count() == errors) {
      report(context, line.where,
             is_pod ? "the workload is a pod that runs, has ended, or is a part of one"
                    : "the workload makes no gang");
    }
    for (core::Workload& workload : one.inventory.workloads) {
      context.errors.insert(context.errors.end(), workload.invalid.begin(), workload.invalid.end());
      if (!workload.invalid.empty()) continue;
      if (line.times.of_history) restore_request(line.times, workload);
      workload.status = {};             // as it was submitted
      if (!workload.held_by.empty()) {  // of what held it back then the trace knows no end
        workload.not_honoured.push_back(std::move(workload.held_by));
        workload.held_by.clear();
      }
      workload.created = line.times.arrival;
      workload.limit = core::smaller_limit(workload.limit, line.times.limit);
      all.push_back(std::move(workload));
      line_of.push_back(i);
    }
    one.inventory.workloads.clear();
    one.inventory.pods = {};
  }
  std::swap(one.pod_resources, context.pod_resources);
  fold_warnings(one.name_faults, 0);
  tell_warnings(context.warnings);
  return all;
}

/// Counts lines that are earlier than a line before them in the same file. Several files are merged
/// by time, so their order does not matter.
std::size_t Trace::count_out_of_order() const {
  std::size_t count = 0;
  std::int64_t latest = 0;
  for (std::size_t i = 0; i < lines_.size(); ++i) {
    const std::int64_t time = lines_[i].times.arrival;
    if (i > 0 && lines_[i].where.file != lines_[i - 1].where.file) latest = 0;
    if (time < latest && !lines_[i].times.of_history) ++count;
    latest = std::max(latest, time);
  }
  return count;
}

std::optional<TraceTimes> Trace::times_of(const PastTimes& past) {
  if (past.unusable() == nullptr)
    return TraceTimes{*past.arrived, 0, past.run(), true, past.started};
  ++left_out_[past.unusable()];
  return std::nullopt;
}

/// Dumps of several days overlap, and the state may hold workloads of the history: each counts
/// once.
void Trace::settle_history(ReadContext& context, Loaded& out) {
  using Identity = std::tuple<std::string, std::string, std::int64_t>;
  std::map<Identity, Line*> latest;
  std::int64_t begin = INT64_MAX;
  for (Line& line : lines_) {
    if (!line.times.of_history) continue;
    const ObjectHeader& header =
        line.lists.jobs.empty() ? line.lists.workload_objects[0].first : line.lists.jobs[0].header;
    Line* earlier =
        std::exchange(latest[{header.namespace_name, header.name, line.times.arrival}], &line);
    if (earlier != nullptr) earlier->lists = {};
    begin = std::min(begin, line.times.arrival);
  }
  out.of_history = !latest.empty() || !left_out_.empty() || !out.history_fault.empty();
  if (!out.of_history) return;
  if (!latest.empty()) note_origin(begin);
  std::erase_if(lines_,
                [](const Line& line) { return line.lists.empty() && line.form == kNoForm; });
  if (latest.size() < lines_.size()) out.history_fault = "the trace has lines that are no history";
  for (Line& line : lines_) {
    if (line.times.of_history) line.times.arrival -= begin;
    if (line.times.observed) *line.times.observed -= begin;
  }
  for (const auto& [why, jobs] : left_out_)
    out.notes.push_back(counted(jobs, "job", "jobs") + " of the history left out: " + why);
  std::set<std::string> again;
  for (core::Workload& workload : context.inventory.workloads) {
    if (!latest.contains({workload.namespace_name, workload.name, workload.made}) &&
        !latest.contains({workload.namespace_name, workload.origin.name, workload.made}))
      continue;
    workload.status.finished = true;
    again.insert(workload.key());
  }
  std::erase_if(context.inventory.pods.pointers(),
                [&](const core::PodPtr& pod) { return again.contains(pod->workload); });
  std::erase_if(out.waiting_state,
                [&](std::size_t i) { return context.inventory.workloads[i].status.finished; });
}

void Trace::finish(ReadContext& context, const config::Settings& settings,
                   const TraceOptions& options, Loaded& out) {
  settle_history(context, out);
  settle_failures(context, out);
  const std::size_t moved = count_out_of_order();
  if (moved > 0) {
    out.notes.push_back(counted(static_cast<std::int64_t>(moved), "line", "lines") +
                        " of the trace not in the order of time: sorted");
  }
  std::vector<std::size_t> line_of;
  std::vector<core::Workload> workloads = link(context, settings.kind_rules(), line_of);
  settle_requests(context, settings, workloads);
  if (out.of_history && workloads.size() < lines_.size())
    out.history_fault = "jobs of the history were refused with errors";
  std::vector<std::size_t> order(workloads.size());
  std::iota(order.begin(), order.end(), 0);
  std::stable_sort(order.begin(), order.end(), [&](std::size_t a, std::size_t b) {
    return workloads[a].created < workloads[b].created;
  });
  if (const Result<void> cut = options.cut(order); !cut) context.errors.push_back(cut.error());
  if (options.load && !order.empty()) {
    const RowCluster cluster(context.inventory);
    LoadMeter meter(cluster);
    for (const std::size_t i : order)
      meter.add(workloads[i].created, lines_[line_of[i]].times.run, workloads[i].total_gpus());
    if (const Result<Stretch> stretch = meter.stretch_to(*options.load)) {
      for (const std::size_t i : order) workloads[i].created = (*stretch)(workloads[i].created);
      std::erase_if(out.failures, [&](const NodeFailure& each) {
        return std::abs(static_cast<double>(each.at - stretch->first) / kNano) * stretch->factor >
               kMostSeconds;
      });
      for (NodeFailure& failure : out.failures) failure.at = (*stretch)(failure.at);
    } else {
      context.errors.push_back(stretch.error());
    }
    if (std::string note = meter.slice_note(*options.load); !note.empty())
      out.notes.push_back(std::move(note));
  }
  if (out.of_history && (options.load || options.cuts()))
    out.history_fault = "--rows or --load has changed the history";
  out.trace.reserve(order.size());
  for (const std::size_t i : order) {
    const Line& line = lines_[line_of[i]];
    const TraceTimes times = with_defaults(line.times, options, workloads[i]);
    if (times.takes_any_gpus) allow_any_gpus(workloads[i]);
    const std::int64_t arrival = workloads[i].created;
    out.trace.push_back({std::make_shared<const core::Workload>(std::move(workloads[i])), arrival,
                         times.start, times.run, line.where, times.observed, times.checkpoint,
                         times.recovers_from_memory, times.resubmit});
  }
  lines_.clear();
  fold_errors(context.errors);
  if (!out.trace.empty()) move_to_trace_clock(origin_, out.trace[0].arrival, context.inventory);
}

}  // namespace tessera::ingest
