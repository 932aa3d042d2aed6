// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/shown_gangs.h"

#include <map>

#include "ingest/groups/draft_workload.h"
#include "ingest/objects/job_parts.h"

namespace tessera::ingest {
namespace {

/// `group`: null for a Workload.
void add_object_gang(const core::Workload& workload, std::size_t position,
                     const ObjectHeader& header, const PodGroupObject* group, PodSpan pods,
                     Grouping& grouping) {
  static const WorkloadKind kWorkload{"kueue.x-k8s.io", "Workload"},
      kPodGroup{"scheduling.run.ai", "PodGroup"}, kSlurmJob{"", kSlurmJobKind};
  GangDraft& gang = grouping.gangs.emplace_back();
  gang.header = gang.subject = gang.kai.owner = &grouping.store.headers.emplace_back(header);
  gang.origin = workload.origin;
  gang.kind = group != nullptr               ? &kPodGroup
              : header.kind == kSlurmJobKind ? &kSlurmJob
                                             : &kWorkload;
  gang.dialect = group == nullptr ? Dialect::kKueue : Dialect::kKai;
  gang.shape = shape_of_workload(workload);
  gang.invalid = workload.invalid;
  gang.not_honoured = workload.not_honoured;
  gang.workload = position;
  gang.kai.name = gang.kueue.name = header.name;
  gang.kai.queue = workload.queue;
  gang.kai.priority_class = workload.priority_class;
  gang.kai.existing = group;
  if (group != nullptr) {
    gang.kai.preemptibility = group->preemptibility;
    gang.kai.preemption_delay = group->preemption_delay;
    gang.kai.staleness = group->staleness;
  }
  const GroupDraft& root = gang.shape->root;
  std::map<std::string_view, const GroupDraft*> leaves;
  for_each_group(root, [&](const GroupDraft& each) {
    if (each.is_leaf()) leaves.emplace(each.name, &each);
  });
  for (const PodObject* pod : pods) {
    const std::string_view name =
        pod->header.label(group == nullptr ? kPodSetLabel : "kai.scheduler/subgroup-name");
    const auto leaf = leaves.find(root.is_leaf() ? "" : name.empty() ? "default" : name);
    gang.members.push_back({pod, leaf == leaves.end() ? nullptr : leaf->second});
  }
}

}  // namespace

void add_object_gangs(const ReadContext& context, const std::vector<std::size_t>& positions,
                      Grouping& grouping) {
  std::map<std::size_t, PodList> left;
  for (const std::size_t position : positions) left[position];
  for (const GangDraft& gang : grouping.gangs) left.erase(gang.workload);
  for (std::size_t i = 0; i < context.pods.size(); ++i) {
    const auto found = left.find(grouping.workload_of_pod[i]);
    if (found != left.end() && !context.pods[i].ended) found->second.push_back(&context.pods[i]);
  }
  const std::size_t workloads = context.workload_objects.size();
  for (std::size_t i = 0; i < positions.size(); ++i) {
    const auto pods = left.extract(positions[i]);
    if (!pods) continue;
    const PodGroupObject* group = i < workloads ? nullptr : &context.pod_groups[i - workloads];
    add_object_gang(context.inventory.workloads[positions[i]], positions[i],
                    group == nullptr ? context.workload_objects[i].first : group->header, group,
                    pods.mapped(), grouping);
  }
}

}  // namespace tessera::ingest
