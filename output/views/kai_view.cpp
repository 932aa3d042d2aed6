// SPDX-License-Identifier: Apache-2.0
#include "output/views/kai_view.h"

#include <functional>
#include <nlohmann/json.hpp>

#include "ingest/drafts/shapes.h"

namespace tessera::output {
namespace {

bool has_sub_groups(const ingest::GangShape& shape) {
  return !shape.flat_in_kai && !shape.root.children.empty();
}

void add_kai_levels(const solver::GroupTopology& asked, nlohmann::ordered_json& out) {
  if (!asked.required && !asked.preferred) return;
  nlohmann::ordered_json& levels = out["topologyConstraint"];
  levels["topology"] = asked.topology;
  if (asked.required) levels["requiredTopologyLevel"] = asked.required->view();
  if (asked.preferred) levels["preferredTopologyLevel"] = asked.preferred->view();
}

void add_sub_groups(const ingest::GroupDraft& parent, nlohmann::ordered_json& list) {
  for (const ingest::GroupDraft& group : parent.children) {
    nlohmann::ordered_json out{{"name", group.name}};
    if (!parent.name.empty()) out["parent"] = parent.name;
    // KAI would wait for ever for pods that are made only after others have ended.
    out[group.is_leaf() ? "minMember" : "minSubGroup"] = group.later_phase ? 0
                                                         : group.is_leaf()
                                                             ? group.min_pods
                                                             : group.children_needed();
    if (group.topology) add_kai_levels(group.topology->asked, out);
    list.push_back(std::move(out));
    add_sub_groups(group, list);
  }
}

nlohmann::ordered_json kai_metadata(const ingest::GangDraft& gang,
                                    const config::KindSettings& settings) {
  const ingest::ObjectHeader& object =
      gang.kai.carries == nullptr ? *gang.header : *gang.kai.carries;
  ingest::TextMap labels = object.labels, annotations = object.annotations;
  labels.insert(gang.kai.labels.begin(), gang.kai.labels.end());
  annotations.insert(gang.kai.annotations.begin(), gang.kai.annotations.end());
  if (gang.kai.existing != nullptr) {
    const ingest::ObjectHeader& old = gang.kai.existing->header;
    labels.erase(settings.node_pool_label);
    if (old.labels.contains(settings.queue_label)) labels.erase(settings.queue_label);
    labels.insert(old.labels.begin(), old.labels.end());
    annotations.insert(old.annotations.begin(), old.annotations.end());
  }
  annotations.erase(
      "kubectl.kubernetes.io/last-applied-configuration");  // it holds the environment of pods
  nlohmann::ordered_json out{{"name", gang.kai.name}, {"namespace", object.namespace_name}};
  if (!labels.empty()) out["labels"] = labels;
  if (!annotations.empty()) out["annotations"] = annotations;
  if (gang.kai.owner->group != "scheduling.run.ai")
    out["ownerReferences"].push_back(owner_json(*gang.kai.owner));
  return out;
}

nlohmann::ordered_json kai_spec(const ingest::GangDraft& gang) {
  const ingest::KaiTerms& terms = gang.kai;
  const ingest::GroupDraft& root = gang.shape->root;
  nlohmann::ordered_json out{{"queue", terms.queue}, {"priorityClassName", terms.priority_class}};
  if (!terms.preemptibility.empty()) out["preemptibility"] = terms.preemptibility;
  if (!terms.preemption_delay.empty()) out["preemptionDelay"] = terms.preemption_delay;
  if (!terms.staleness.empty()) out["stalenessGracePeriod"] = terms.staleness;
  if (root.topology) add_kai_levels(root.topology->asked, out);
  if (const ingest::PodGroupObject* old = terms.existing) {
    if (old->mark_unschedulable) out["markUnschedulable"] = *old->mark_unschedulable;
    if (old->backoff) out["schedulingBackoff"] = *old->backoff;
    if (!root.topology) add_kai_levels(old->workload.gang.groups[0].topology, out);
  }
  if (has_sub_groups(*gang.shape)) {
    out["minSubGroup"] = root.children_needed();
    add_sub_groups(root, out["subGroups"]);
  } else {
    out["minMember"] = ingest::least_pods(root);
  }
  return out;
}

}  // namespace

void write_kai_objects(const std::vector<ShownGang>& gangs, const config::KindSettings& settings,
                       const ItemSink& out) {
  for (const ShownGang& gang : gangs) {
    out({{"apiVersion", "scheduling.run.ai/v2alpha2"},
         {"kind", "PodGroup"},
         {"metadata", kai_metadata(gang.draft, settings)},
         {"spec", kai_spec(gang.draft)}});
  }
  for (const ShownGang& gang : gangs) {
    // The pods of a PodGroup that was written by hand are left alone.
    if (gang.draft.header->group == "scheduling.run.ai") continue;
    for (const ingest::GangMember& each : gang.draft.members) {
      if (each.leaf == nullptr) continue;
      nlohmann::ordered_json metadata{{"name", each.pod->header.name},
                                      {"namespace", each.pod->header.namespace_name}};
      metadata["annotations"]["pod-group-name"] = gang.draft.kai.name;
      if (has_sub_groups(*gang.draft.shape))
        metadata["labels"]["kai.scheduler/subgroup-name"] = each.leaf->name;
      out({{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", std::move(metadata)}});
    }
  }
}

void write_kai_table(const std::vector<ShownGang>& gangs, bool headers, const TextSink& out) {
  const auto rows = [&](const std::function<void(std::vector<std::string>)>& add) {
    for (const auto& [draft, workload] : gangs) {
      std::int64_t groups = -1;
      for_each_group(draft.shape->root, [&](const ingest::GroupDraft&) { ++groups; });
      add({workload.namespace_name, draft.kai.name, draft.kai.queue, draft.kai.priority_class,
           std::to_string(ingest::least_pods(draft.shape->root)),
           std::to_string(has_sub_groups(*draft.shape) ? groups : 0),
           std::to_string(draft.members.size())});
    }
  };
  constexpr Table::Align kRight = Table::Align::kRight;
  stream_table({{"NAMESPACE"},
                {"PODGROUP"},
                {"QUEUE"},
                {"CLASS"},
                {"MINIMUM", kRight},
                {"SUBGROUPS", kRight},
                {"PODS", kRight}},
               headers, rows, out);
}

}  // namespace tessera::output
