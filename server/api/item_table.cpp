// SPDX-License-Identifier: Apache-2.0
#include "server/api/item_table.h"

#include <nlohmann/json.hpp>
#include <vector>

#include "ingest/fields/timestamp.h"
#include "output/text/names.h"
#include "topology/text/hostlist.h"

namespace tessera::api {
namespace {

struct Column {
  const char* name;
  std::string (*cell)(const Item&, const Json&);
  bool wide = false;
};

std::string pods_cell(const core::WorkloadState& gang) {
  std::int64_t held = 0;
  for (std::size_t i = 0; gang.admission && i < gang.admission->pod_sets.size(); ++i)
    held += gang.admission->pod_sets[i].count;
  return std::to_string(held) + "/" + std::to_string(gang.workload->total_pods());
}

template <std::string (*cell)(const core::WorkloadState&)>
std::string of_gang(const Item& item, const Json&) {
  return item.gang ? cell(*item.gang) : "";
}
std::string queue_cell(const core::WorkloadState& gang) { return gang.workload->queue; }
std::string cluster_queue_cell(const core::WorkloadState& gang) { return gang.cluster_queue; }
std::string origin_cell(const core::WorkloadState& gang) { return gang.workload->origin.display(); }
std::string gpus_cell(const core::WorkloadState& gang) {
  return std::to_string(gang.workload->total_gpus());
}
std::string priority_cell(const core::WorkloadState& gang) {
  return std::to_string(gang.workload->priority);
}
std::string evicts_cell(const core::WorkloadState& gang) {
  return gang.promise && !gang.admission ? std::to_string(gang.promise->waits_for.size()) : "";
}
std::string preemptor_cell(const core::WorkloadState& gang) {
  return gang.preempted ? gang.preempted->origin : "";
}

std::string start_cell(const core::WorkloadState& gang) {
  if (gang.starts_at == INT64_MIN) return "";
  return gang.start_is_guess ? "unknown" : ingest::timestamp_text(gang.starts_at);
}

std::string entry_of(const Json& object, const char* path, const char* key) {
  const Json& map = at(object, path);
  const auto found = map.find(key);
  return found == map.end() ? "" : found->is_string() ? found->get<std::string>() : text_of(*found);
}

std::string node_status(const Item&, const Json& node) {
  const bool ready = text_at(condition_of(node, "Ready"), "status") == "True";
  return std::string(ready ? "Ready" : "NotReady") +
         (at(node, "spec.unschedulable") == true ? ",SchedulingDisabled" : "");
}

/// Returns null unless the status of such an object says when it has finished.
const ingest::WorkloadKind* batch_kind(const live::ApiKind& kind) {
  const ingest::WorkloadKind* found = ingest::find_workload_kind(kind.group, kind.kind);
  const bool ends = found != nullptr && found->progress != nullptr &&
                    (kind.kind.ends_with("Job") || found->control.is_batch);
  return ends ? found : nullptr;
}

std::string outcome_cell(const Item& item, const Json&) {
  ingest::JobProgress progress;
  (void)live::for_each_value(item.object->text(), [&](const reader::Object& job) {
    progress = batch_kind(item.kind())->progress(job.root["status"]);
  });
  return progress.failed ? "Failed" : progress.finished ? "Complete" : "";
}

/// Between Name and Age.
std::vector<Column> columns_of(const live::ApiKind& kind) {
  using Of = const Item&;
  using In = const Json&;
  const Column stop{"Stop Policy", [](Of, In o) { return text_at(o, "spec.stopPolicy"); }};
  if (kind.is_workload())
    return {{"Queue", of_gang<queue_cell>},
            {"Pods", of_gang<pods_cell>},
            {"GPUs", of_gang<gpus_cell>},
            {"Result", of_gang<state_of>},
            {"Reason", of_gang<reason_of>},
            {"Priority", of_gang<priority_cell>, true},
            {"Domain", of_gang<places_of>, true},
            {"Evicts", of_gang<evicts_cell>},
            {"Evicted By", of_gang<preemptor_cell>, true},
            {"Start", of_gang<start_cell>, true},
            {"Workload", of_gang<origin_cell>, true},
            {"ClusterQueue", of_gang<cluster_queue_cell>, true}};
  if (kind.part == live::ApiKind::Part::kNode)
    return {{"Status", node_status},
            {"GPUs", [](Of, In o) { return entry_of(o, "status.allocatable", "nvidia.com/gpu"); }},
            {"CPU", [](Of, In o) { return text_at(o, "status.allocatable.cpu"); }, true},
            {"Memory", [](Of, In o) { return text_at(o, "status.allocatable.memory"); }, true},
            {"Reason", [](Of, In o) { return entry_of(o, "metadata.annotations", kDrainReason); },
             true}};
  if (kind.is_pod())
    return {{"Status", [](Of, In o) { return text_at(o, "status.phase"); }},
            {"Node", [](Of, In o) { return text_at(o, "spec.nodeName"); }}};
  if (kind.kind == "ClusterQueue")
    return {{"Cohort",
             [](Of, In o) { return text_at(o, "spec.cohortName") + text_at(o, "spec.cohort"); }},
            stop};
  if (kind.kind == "LocalQueue")
    return {{"ClusterQueue", [](Of, In o) { return text_at(o, "spec.clusterQueue"); }}, stop};
  if (kind.kind == "ResourceFlavor")
    return {{"Topology", [](Of, In o) { return text_at(o, "spec.topologyName"); }}};
  if (kind.kind.ends_with("PriorityClass"))
    return {{"Value", [](Of, In o) { return text_at(o, "value"); }}};
  if (batch_kind(kind) != nullptr) return {{"Outcome", outcome_cell}};
  return {};
}

}  // namespace

std::string state_of(const core::WorkloadState& gang) {
  if (gang.finished()) return "Finished";
  if (gang.evicting) return "Evicting";
  if (gang.started || gang.runs) return "Running";
  if (gang.admission) return "Placed";
  return recorded_reason(gang) == core::Reason::kInvalid ? "Invalid" : "Waits";
}

std::string reason_of(const core::WorkloadState& gang) {
  if (gang.finished()) return gang.workload->status.failed ? "Failed" : "";
  if (gang.evicting) return eviction_name(gang.eviction.value_or(core::EvictionReason::kRequested));
  if (gang.admission && gang.reason != core::Reason::kNone) return waiting_reason(gang);
  if (gang.admission && !gang.may_start()) return "AdmissionCheck";
  return gang.waits() ? waiting_reason(gang) : "";
}

std::string places_of(const core::WorkloadState& gang) {
  constexpr std::size_t kLongest = 200;
  std::vector<std::string> names;
  for (std::size_t i = 0; gang.admission && i < gang.admission->pod_sets.size(); ++i) {
    for (const auto domain : gang.admission->pod_sets[i].domains)
      names.push_back(domain.values.back().str());
  }
  const std::string text = output::fold_hosts(std::move(names));
  return text.size() > kLongest ? text.substr(0, kLongest) + "..." : text;
}

std::string table_columns(const live::ApiKind& kind) {
  Json list;
  const auto add = [&](const char* name, const char* format, bool wide) {
    Json& column = list.emplace_back();
    column["name"] = column["description"] = name;
    column["type"] = "string";
    column["format"] = format;
    column["priority"] = wide ? 1 : 0;
  };
  add("Name", "name", false);
  for (const Column& each : columns_of(kind)) add(each.name, "", each.wide);
  add("Age", "", false);
  return text_of(list);
}

std::string table_row(const Item& item, std::uint64_t version, std::int64_t now, bool whole,
                      core::Reason reason, bool never_fits) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  const std::string text = item.text({}, version);
  const Json object = json_of(text);
  Json cells = Json::array({item.name()});
  for (const Column& each : columns_of(item.kind())) {
    std::string cell = each.cell(item, object);
    if (never_fits && each.cell == of_gang<state_of>) cell = "Never";
    if (reason != core::Reason::kNone && each.cell == of_gang<reason_of>)
      cell = core::reason_name(reason);
    cells.push_back(cell.empty() ? "-" : cell);
  }
  cells.push_back(item.created() == INT64_MIN
                      ? "-"
                      : output::age_text(now / kSecond - item.created() / kSecond));
  return R"({"cells":)" + text_of(cells) + R"(,"object":)" +
         (whole ? text
                : R"({"apiVersion":"meta.k8s.io/v1","kind":"PartialObjectMetadata","metadata":)" +
                      text_of(at(object, "metadata")) + "}") +
         "}";
}

}  // namespace tessera::api
