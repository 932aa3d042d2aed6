// SPDX-License-Identifier: Apache-2.0
#include "ingest/load/load.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <tuple>

#include "ingest/annotations/kept_fields.h"
#include "ingest/fields/field_tables.h"
#include "ingest/fields/field_text.h"
#include "ingest/fields/metadata.h"
#include "ingest/kinds/declared/resource_interface.h"
#include "ingest/kinds/registry.h"
#include "ingest/link/batch.h"
#include "ingest/link/queue_check.h"
#include "ingest/load/asked_levels.h"
#include "ingest/load/object_errors.h"
#include "ingest/load/object_index.h"
#include "ingest/load/provisioning_configs.h"
#include "ingest/load/trace.h"
#include "ingest/load/unknown_kinds.h"
#include "ingest/reader/reader.h"
#include "ingest/slurm/job_records.h"
#include "ingest/slurm/slurm_input.h"
#include "topology/nodes/planned_taint.h"
#include "topology/text/nearest.h"

namespace tessera::ingest {
namespace {

using reader::Value;

/// Size on disk of a path that a user named; 0 for stdin and for a path that does not exist.
std::uint64_t bytes_of(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code failed;
  if (fs::is_regular_file(path, failed)) return fs::file_size(path, failed);
  std::uint64_t bytes = 0;
  fs::recursive_directory_iterator entry(path, failed), end;
  for (; !failed && entry != end; entry.increment(failed)) {
    std::error_code unreadable;
    if (!entry->is_regular_file(unreadable)) continue;
    const std::uint64_t size = entry->file_size(unreadable);
    if (!unreadable) bytes += size;
  }
  return bytes;
}

/// Returns nothing for a line of an ordinary trace.
std::optional<PastTimes> past_of(const reader::Object& line) {
  const auto is = [&](const std::string& kind) {
    return line.root["kind"] ? line.root["kind"].text() == kind : line.list_kind == kind + "List";
  };
  if (is("Workload")) return times_of_workload(line.root);
  if (is("Job") && line.root["metadata"]["creationTimestamp"]) return times_of_job(line.root);
  return std::nullopt;
}

/// Says what to do with a file that is no trace, or returns an empty text.
std::string other_form_of(const reader::Object& line) {
  if (line.root["workload"]) return {};
  if (line.root["classes"]) return "this is a mix, and no trace: pass it with --mix";
  if (!line.root["job_id"] && !line.root["jobs"]) return {};
  return std::string("Slurm's JSON is not read as a history (right: ") + slurm::kSacctCommand + ")";
}

/// Returns true if the others can be placed without this object. A job holds nothing itself, since
/// its pods or its Workload do. A node or a flavor that is left out only takes choices away.
bool is_dispensable(reader::Value object, std::string_view list_kind, Role role) {
  const reader::Value own = object["kind"] ? object : object["object"] ? object["object"] : object;
  const std::string_view kind =
      own["kind"] ? own["kind"].text() : list_kind.substr(0, list_kind.rfind("List"));
  if (kind == "Node" || kind == "ResourceFlavor") return true;
  if (kind == "Pod") return own["spec"]["nodeName"].text().empty();
  if (kind == "Workload") return !own["status"]["admission"];
  const auto is_state = [&](const KindReader& each) {
    return each.kind == kind && each.role != KindRole::kJob && each.role != KindRole::kPodGroup;
  };
  return kind.empty() ? role == Role::kRequest : std::ranges::none_of(known_kinds(), is_state);
}

}  // namespace

class Loader::State : public reader::Sink {
 public:
  explicit State(const config::Settings& settings) : settings_(settings) {}

  void object(const reader::Object& object) override;
  void error(Error error) override {
    context_.errors.push_back(std::move(error));
    lacks_state_ = lacks_state_ || role == Role::kState;
  }
  bool plain_text(std::string_view text, std::string_view file) override {
    const std::size_t errors = context_.error_count();
    const bool known = slurm_.read(text, file, role, in_trace);
    if (role == Role::kState) note_lost_state(errors);
    if (known) ++objects_;
    return known;
  }
  Loaded finish(std::vector<TraceTable> tables, TraceOptions options);

  reader::Limits limits() const { return {.refuses_null = in_trace}; }
  void note(std::string text) { notes_.push_back(std::move(text)); }

  Role role = Role::kState;
  bool in_trace = false;
  bool keeps_fields = false;
  Keep keep = Keep::kNothing;
  std::optional<std::int64_t> now;
  std::string request_namespace;
  std::uint64_t bytes = 0;

 private:
  enum class Action { kApply, kReplace, kDelete, kIgnore };

  /// `errors` were known before something was read that the answer depends on.
  void note_lost_state(std::size_t errors) {
    lacks_state_ = lacks_state_ || context_.error_count() > errors;
  }
  void watch_event(const reader::Object& event);
  void trace_line(const reader::Object& line);
  bool refuse_other_history(const reader::Object& line);
  void apply(const reader::Object& object, Action action);
  /// A header with the kind and version of the object. Nothing, and an error, if the object does
  /// not name them.
  std::optional<ObjectHeader> type_of(const reader::Object& object);
  void take(const KindReader& kind, ObjectHeader& header, Value root, Action action);
  void read(const KindReader& kind, const ObjectHeader& header, Value root, Action action);
  void keep_fields(Value root);
  void settle_cluster();
  Result<void> add_rows(std::vector<TraceTable> tables, TraceOptions& options);
  void refuse(const reader::Object& object, Value at, std::string field, std::string message);

  const config::Settings& settings_;
  ReadContext context_;
  live::Batch batch_{context_, settings_};
  FieldCheck field_check_{context_};
  ObjectIndex index_;
  Trace trace_;
  std::set<std::pair<std::string, std::string>> refused_histories_;  // These are files and kinds.
  // Of the row of a table whose line is being read.
  std::optional<Where> row_;
  std::string row_form_;
  slurm::SlurmInput slurm_{context_};
  UnknownKinds unknown_;
  ProvisioningConfigs provisioning_;
  std::int64_t objects_ = 0;
  bool lacks_state_ = false;
  std::vector<std::string> notes_;
  std::map<std::string, std::string> kept_fields_;  // of Workloads of -f, by key
};

void Loader::State::refuse(const reader::Object& object, Value at, std::string field,
                           std::string message) {
  context_.errors.push_back(error_at(object, at, std::move(field), std::move(message)));
}

void Loader::State::object(const reader::Object& object) {
  const Value root = object.root;
  context_.warnings.insert(context_.warnings.end(), object.warnings.begin(), object.warnings.end());
  if (in_trace) return trace_line(object);
  const std::size_t errors = context_.error_count();
  if (root["object"].is(reader::Type::kMap) && root["type"] && !root["kind"]) {
    watch_event(object);
  } else if (slurm_.read(object)) {
    ++objects_;
  } else {
    apply(object, Action::kApply);
  }
  if (context_.error_count() > errors && !is_dispensable(root, object.list_kind, role))
    lacks_state_ = true;
}

void Loader::State::watch_event(const reader::Object& event) {
  const Value type = event.root["type"];
  Action action = Action::kIgnore;
  if (type.text() == "ADDED" || type.text() == "MODIFIED") {
    action = Action::kReplace;
  } else if (type.text() == "DELETED") {
    action = Action::kDelete;
  } else if (type.text() == "ERROR") {
    const Value message = event.root["object"]["message"];
    refuse(event, type, "type",
           "the watch ended with an error: " + ingest::in_quotes(message.text()));
    return;
  } else if (type.text() != "BOOKMARK") {
    refuse(event, type, "type",
           ingest::in_quotes(type.text()) +
               " is no watch event (right: ADDED, MODIFIED, DELETED, BOOKMARK)");
    return;
  }
  if (action == Action::kIgnore) return;
  reader::Object object = event;
  object.root = event.root["object"];
  apply(object, action);
}

std::optional<ObjectHeader> Loader::State::type_of(const reader::Object& object) {
  ObjectHeader header;
  header.api_version = object.root["apiVersion"].text();
  header.kind = object.root["kind"].text();
  constexpr std::string_view kList = "List";
  if (header.kind.empty() && object.list_kind.size() > kList.size()) {
    // Items of a typed list ("NodeList") may leave out the kind and apiVersion that follow from the
    // list.
    header.kind = object.list_kind.substr(0, object.list_kind.size() - kList.size());
    if (header.api_version.empty()) header.api_version = object.list_api_version;
  }
  if (header.kind.empty() || header.api_version.empty()) {
    refuse(object, object.root, header.kind.empty() ? "kind" : "apiVersion", "is missing");
    return std::nullopt;
  }
  const GroupVersion parts = split_api_version(header.api_version);
  header.group = parts.group;
  header.version = parts.version;
  header.role = role;
  header.number = objects_;
  header.where.file = object.file;
  return header;
}

/// Returns false for a line of a trace. Other objects get one error for each file and kind.
bool Loader::State::refuse_other_history(const reader::Object& line) {
  const std::string_view kind = line.root["kind"] ? line.root["kind"].text() : line.list_kind;
  if (!refused_histories_.empty() && refused_histories_.contains({std::string(line.file), ""}))
    return true;
  if (const std::string other = other_form_of(line); !other.empty()) {
    refused_histories_.emplace(line.file, "");
    refuse(line, line.root, "", other);
    return true;
  }
  if (kind.empty() || line.root["time"] || line.root["workload"]) return false;
  if (refused_histories_.emplace(line.file, kind).second)
    refuse(line, line.root, "kind",
           "the objects of " + ingest::in_quotes(kind) +
               " are left out: a history has Workloads or Jobs with a creationTimestamp, or is the "
               "table that sacct prints");
  return true;
}

void Loader::State::trace_line(const reader::Object& line) {
  ++objects_;
  if (!row_) trace_.note_file(line.file);
  if (line.root["nodeFailure"]) return trace_.add_failure(context_, line);
  const std::optional<PastTimes> past = past_of(line);
  if (!past && refuse_other_history(line)) return;
  const std::optional<TraceTimes> times =
      past ? trace_.times_of(*past) : read_trace_times(context_, line);
  if (!times) return;
  reader::Object object = line;
  if (!past) object.root = line.root["workload"];
  const reader::Position at = line.root.position();
  const Where where = row_.value_or(Where{std::string(line.file), static_cast<int>(at.line),
                                          static_cast<int>(at.column), "", ""});
  const reader::Position job =
      row_ ? reader::Position{static_cast<std::uint32_t>(row_->line), 0} : object.root.position();
  std::string form = row_ ? std::exchange(row_form_, {}) : past ? "" : form_of_job(object.root);
  if (!form.empty() && trace_.add_like(form, *times, where,
                                       std::string(object.root["metadata"]["name"].text()), job))
    return;
  std::optional<ObjectHeader> header = type_of(object);
  if (!header) return;
  const KindReader* kind = find_kind(header->group, header->kind);
  for (const auto& document : context_.interfaces) {
    if (kind == nullptr && !past && document->group == header->group &&
        document->kind == header->kind)
      kind = unknown_.reader(*header);
  }
  if (kind == nullptr || !makes_workloads(*kind) ||
      (past && kind->role != KindRole::kWorkload && header->group != "batch")) {
    const std::string near =
        kind == nullptr ? nearest_kind(header->group, header->kind) : std::string();
    refuse(object, object.root["kind"], "kind",
           ingest::in_quotes(header->kind) + " makes no workloads" +
               (near.empty() ? "" : " (did you mean " + ingest::in_quotes(near) + "?)"));
    return;
  }
  if (auto wrong = wrong_version(object, kind, *header)) return error(*std::move(wrong));
  const auto messages = [&] {
    return context_.error_count() + context_.name_faults.size() + field_check_.findings();
  };
  const std::size_t before = messages(), warnings = context_.warnings.size();
  const bool named = read_metadata(context_, *header, object.root, kind->namespaced, kind->parts);
  const std::size_t errors = context_.error_count();
  field_check_.check(field_tree_of(kind->table), *header, object.root);
  if (!named || context_.error_count() > errors) return;
  bool warns = false;
  const bool any = trace_.add(context_, *times, where, [&] {
    kind->read(context_, *header, object.root);
    warns = context_.warnings.size() > warnings;
  });
  if (any && !form.empty() && !warns && messages() == before)
    trace_.note_form(std::move(form), job);
  if (!any && context_.error_count() == errors) {
    refuse(object, object.root, "workload", "makes no workload");
  }
}

void Loader::State::apply(const reader::Object& object, Action action) {
  std::optional<ObjectHeader> header = type_of(object);
  if (!header) return;
  ++objects_;
  if (provisioning_.take(context_, field_check_, *header, object.root)) return;
  const KindReader* kind = find_kind(header->group, header->kind);
  std::optional<Error> wrong = wrong_version(object, kind, *header);
  if (kind != nullptr && !wrong) return take(*kind, *header, object.root, action);
  if (wrong && kind->role != KindRole::kJob) return context_.errors.push_back(*std::move(wrong));
  unknown_.add(context_, *header, object, std::move(wrong), [&] {
    if (const KindReader* any = unknown_.reader(*header)) take(*any, *header, object.root, action);
  });
}

void Loader::State::take(const KindReader& kind, ObjectHeader& header, Value root, Action action) {
  const bool named = read_metadata(context_, header, root, kind.namespaced, kind.parts);
  const bool lacks_namespace = kind.namespaced && root["metadata"]["namespace"].text().empty();
  if (lacks_namespace && role == Role::kRequest && !request_namespace.empty())
    header.namespace_name = request_namespace;
  if (action == Action::kDelete) {
    if (!header.name.empty()) index_.remove(kind, header);
    return;
  }
  const std::size_t errors = context_.error_count();
  header.unknown_texts = field_check_.check(field_tree_of(kind.table), header, root);
  if (context_.error_count() > errors) {
    if (!header.name.empty()) index_.put(kind, header, std::nullopt);
    return;
  }
  // What a pod or a workload holds is there all the same.
  header.faulty = !named;
  if (named || kind.role == KindRole::kWorkload) {
    if (header.name.empty()) header.name = invented_name("unnamed-", header.where);
    read(kind, header, root, action);
    if (keeps_fields && kind.role == KindRole::kWorkload && kind.kind == "Workload" &&
        role == Role::kRequest)
      keep_fields(root);
  } else if (!header.name.empty()) {
    index_.put(kind, header, std::nullopt);  // it is there, and refused
  }
}

/// Keeps the other fields of the Workload that was read last, if it waits: others are not written.
void Loader::State::keep_fields(Value root) {
  if (context_.workload_objects.empty()) return;
  const core::Workload& workload = context_.workload_objects.back().second;
  if (workload.status.quota_reserved || workload.status.finished) return;
  std::string kept = kept_fields_text(root);
  if (!kept.empty()) kept_fields_[workload.key()] = std::move(kept);
}

void Loader::State::read(const KindReader& kind, const ObjectHeader& header, Value root,
                         Action action) {
  const std::size_t before = kind.shelf.size(context_);
  kind.read(context_, header, root);
  std::optional<std::size_t> record;
  if (kind.shelf.size(context_) > before) record = before;
  const std::optional<Where> earlier = index_.put(kind, header, record);
  if (!earlier || action == Action::kReplace) return;
  context_.warning(header, root, "",
                   "stands in the input twice: this one is used, not that of " + earlier->file +
                       ":" + std::to_string(earlier->line));
}

/// All that comes before workloads are linked.
void Loader::State::settle_cluster() {
  core::Inventory& inventory = context_.inventory;
  const live::Batch::Cluster cluster{index_.has(KindRole::kQueue), index_.has(KindRole::kFlavor),
                                     index_.has(KindRole::kTopology), true, [this] {
                                       const std::size_t errors = context_.error_count();
                                       slurm_.add_cluster(notes_);
                                       note_lost_state(errors);
                                     }};
  inventory.refused = index_.refused();
  index_.sweep(context_);
  field_check_.finish();
  provisioning_.finish(context_);
  batch_.settle_cluster(cluster);
  const auto add_past = [&](slurm::PastJob job) {
    const auto times = trace_.times_of({job.arrived, job.started, job.ended, job.limit});
    if (times)
      trace_.add(context_, *times, job.header.where, [&] {
        context_.workload_objects.emplace_back(std::move(job.header), std::move(job.workload));
      });
  };
  slurm_.add_jobs(now, add_past, notes_);
  if (slurm_.any()) live::sort_cluster(inventory);
}

/// Rows become lines once the cluster is known. What is applied here is taken out of `options`.
Result<void> Loader::State::add_rows(std::vector<TraceTable> tables, TraceOptions& options) {
  if (options.gpu_factor != 1 && !trace_.empty())
    return fail(ErrorCode::kUsage, "--gpu-factor works only on traces in CSV or SWF");
  if (tables.empty() && !options.columns.empty())
    return fail(ErrorCode::kUsage, "--columns works only on traces in CSV");
  if (tables.empty() && !options.draw) return {};
  const TraceOptions given = options;
  trace_.note_origin(count_dates_from_first(tables));
  const RowCluster cluster(context_.inventory);
  if (options.draw) {
    Result<std::vector<TraceRow>> rows = std::exchange(options, {}).draw(cluster);
    if (!rows) return fail(rows.error());
    tables.push_back({"--mix", *std::move(rows), {}, {}});
  } else if (tables.size() == 1 && trace_.empty()) {
    if (Result<void> cut = options.cut(tables[0].rows); !cut) return cut;
    options = {.load = options.load};
  }
  std::int64_t number = 0;
  for (const TraceTable& table : tables) number += std::ssize(table.rows);
  if (std::exchange(number, 0) > kMostRows) {
    return fail(ErrorCode::kLimit, "the trace has more than " + std::to_string(kMostRows) +
                                       " rows: take a part of one file with --rows");
  }
  role = Role::kRequest;
  in_trace = true;
  for (TraceTable& table : tables) {
    check_queues(cluster, table);
    context_.errors.insert(context_.errors.end(), table.errors.begin(), table.errors.end());
    context_.warnings.insert(context_.warnings.end(), table.warnings.begin(), table.warnings.end());
    notes_.insert(notes_.end(), table.notes.begin(), table.notes.end());
    for (TraceRow& row : table.rows) {
      given.complete(row);
      row_ = {table.file, row.line, 0, "", ""};
      row_form_ = cluster.form_of(row, number);
      if (!trace_.add_like(row_form_,
                           {.arrival = row.arrival,
                            .start = *row.start,
                            .run = row.run,
                            .checkpoint = *row.checkpoint,
                            .takes_any_gpus = cluster.has_claim_only_nodes,
                            .resubmit = row.resubmit},
                           *row_, RowCluster::job_name(number),
                           {static_cast<std::uint32_t>(row.line), 0}))
        reader::read_text(cluster.line_text(row, number), table.file, limits(), *this);
      ++number;
    }
  }
  return {};
}

Loaded Loader::State::finish(std::vector<TraceTable> tables, TraceOptions options) {
  settle_cluster();
  if (const Result<void> added = add_rows(std::move(tables), options); !added)
    context_.errors.push_back(added.error());
  Loaded loaded;
  UnknownKinds::Skipped unknown = unknown_.finish(context_);
  loaded.skipped = std::move(unknown.kinds);
  loaded.history_fault = slurm_.history_fault();
  core::Inventory& inventory = context_.inventory;
  context_.is_whole_input = keep < Keep::kEverything;
  LinkedWorkloads linked = batch_.link(keep);
  std::sort(inventory.refused.begin(), inventory.refused.end(), [](const auto& a, const auto& b) {
    return std::tie(a.kind, a.namespace_name, a.name) < std::tie(b.kind, b.namespace_name, b.name);
  });
  loaded.grouping = std::move(linked.grouping);
  check_cluster_queues(context_);
  loaded.waiting_state = std::move(linked.waiting_state);
  trace_.finish(context_, settings_, options, loaded);
  if (!loaded.trace.empty()) {
    // A simulation leaves out Slurm's pending jobs, so their plans would never end.
    for (topology::NodeRecord& node : inventory.nodes)
      std::erase_if(node.taints, topology::is_plan);
  }
  loaded.kept_fields = std::move(kept_fields_);
  loaded.notes.insert(loaded.notes.end(), notes_.begin(), notes_.end());
  loaded.notes.insert(loaded.notes.end(), linked.notes.begin(), linked.notes.end());
  if (!inventory.has_queues && objects_ > 0 && !slurm_.any())
    loaded.notes.emplace_back("no queues in the input");
  loaded.inventory = std::move(inventory);
  loaded.to_place = std::move(linked.to_place);
  loaded.settled_request = std::move(linked.settled_request);
  loaded.errors = std::move(context_.errors);
  loaded.lacks_state = lacks_state_;
  loaded.warnings = std::move(context_.warnings);
  loaded.name_faults = std::move(context_.name_faults);
  loaded.has_pods = linked.has_pods;
  loaded.objects = objects_;
  loaded.bytes = bytes;
  add_asked_levels(loaded);
  if (loaded.errors.empty() && loaded.to_place.empty() && loaded.settled_request.empty() &&
      loaded.trace.empty())
    loaded.errors = std::move(unknown.of_request);
  return loaded;
}

/// Hands everything to each state.
class Loader::Sinks : public reader::Sink {
 public:
  Sinks(Loader& loader, Role role, bool in_trace, std::uint64_t bytes) : states_(loader.states_) {
    for (const auto& state : states_) {
      state->role = role;
      state->in_trace = in_trace;
      state->bytes += bytes;
    }
  }

  void object(const reader::Object& object) override {
    for (const auto& state : states_) state->object(object);
  }
  void error(Error error) override {
    for (const auto& state : states_) state->error(error);
  }
  bool plain_text(std::string_view text, std::string_view file) override {
    bool known = false;
    for (const auto& state : states_) known = state->plain_text(text, file);
    return known;
  }

  void read_path(const std::string& path, const reader::Cutting& cutting) {
    std::error_code unknown;
    const bool is_folder = std::filesystem::is_directory(path, unknown);
    if (reader::read_path(path, states_[0]->limits(), *this, cutting) == 0 && is_folder) {
      states_[0]->note("folder " + path + " holds no file that is read (" + reader::kFileNames +
                       ")");
    }
  }
  void read_text(std::string_view text, std::string_view file, const reader::Cutting& cutting) {
    reader::read_text(text, file, states_[0]->limits(), *this, cutting);
  }

 private:
  const std::vector<std::unique_ptr<State>>& states_;
};

Loader::Loader(const config::Settings& settings, const reader::Cutting& cutting)
    : settings_(settings), cutting_(cutting) {
  also_with(settings);
}
Loader::~Loader() = default;

void Loader::keep_fields() { states_[0]->keeps_fields = true; }

void Loader::suppose_namespace(const std::string& name) {
  for (const auto& state : states_) state->request_namespace = name;
}

void Loader::keep(Keep what) { states_[0]->keep = what; }

void Loader::also_with(const config::Settings& settings) {
  states_.push_back(std::make_unique<State>(settings));
}

void Loader::read_path(const std::string& path, Role role) {
  Sinks(*this, role, false, bytes_of(path)).read_path(path, cutting_);
}

void Loader::read_text(std::string_view text, std::string_view file, Role role) {
  Sinks(*this, role, false, text.size()).read_text(text, file, cutting_);
}

void Loader::read_trace(const std::string& path) {
  if (std::error_code unknown; is_table(path) && !std::filesystem::is_directory(path, unknown)) {
    if (TraceTable table = read_table(path, trace_options_); !table.is_sacct)
      return tables_.push_back(std::move(table));
  }
  std::error_code failed;
  for (std::filesystem::recursive_directory_iterator entry(path, failed), end;
       !failed && entry != end; entry.increment(failed)) {
    if (is_table(entry->path().native()))
      states_[0]->note(entry->path().native() +
                       " is not read: name a table with a --trace of its own");
  }
  Sinks(*this, Role::kRequest, true, bytes_of(path)).read_path(path, cutting_);
}

void Loader::read_trace_text(std::string_view text, std::string_view file) {
  if (is_table(file)) {
    if (TraceTable table = read_table_text(text, file, trace_options_); !table.is_sacct)
      return tables_.push_back(std::move(table));
  }
  Sinks(*this, Role::kRequest, true, text.size()).read_text(text, file, cutting_);
}

Loaded Loader::finish() { return std::move(finish_all()[0]); }

std::vector<Loaded> Loader::finish_all() {
  for (const auto& state : states_) state->now = now_;
  std::vector<Loaded> all;
  for (auto& state : std::exchange(states_, {}))
    all.push_back(std::exchange(state, nullptr)->finish(tables_, trace_options_));
  tables_.clear();
  also_with(settings_);
  return all;
}

}  // namespace tessera::ingest
