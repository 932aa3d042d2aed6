// SPDX-License-Identifier: Apache-2.0
// The pod groups of Kubernetes (scheduling.k8s.io) and of its coscheduling plugin. Their pods are
// those of the input; a CompositePodGroup is a group of groups.
#include <algorithm>
#include <map>

#include "ingest/annotations/foreign_requests.h"
#include "ingest/drafts/native_groups.h"
#include "ingest/drafts/native_members.h"
#include "ingest/drafts/shapes.h"
#include "ingest/fields/field_text.h"
#include "ingest/workloads/pod_group.h"

namespace tessera::ingest {
namespace {

/// A level that any pod requires holds for the whole group, which has only one leaf.
void require_levels_of_pods(Reading& in, OwnerForest::Node node, GroupDraft& group) {
  const OwnerForest& owners = in.input.owners;
  std::map<std::string_view, const ObjectHeader*> levels;
  for (const OwnerForest::Node child : owners.trees().children(node)) {
    const ObjectHeader& pod = owners.header(child);
    if (owners.job(child) != nullptr || owners.pod(child).ended) continue;
    const ObjectHeader*& first = levels[pod.annotation(annotation::kRequired)];
    if (first == nullptr || pod.name < first->name) first = &pod;
  }
  for (const auto& [level, pod] : levels) {
    Cursor asked(in.findings, *pod, {}, member("metadata.annotations", annotation::kRequired));
    asked.inherited = level;
    require_level(group, constraint_of(in, in.at({}, {}), asked, in.at({}, {})), "default");
  }
}

GroupDraft core_group(Reading& in, OwnerForest::Node node, std::uint32_t depth, GangShape& shape) {
  const OwnerForest& owners = in.input.owners;
  const JobObject& object = *owners.job(node);
  const Cursor spec = in.at(object).map("spec"), gang = spec.map("schedulingPolicy").map("gang");
  GroupDraft group;
  if (object.header.kind == "PodGroup") {
    PodRole& role = add_given_role(shape, object.header.name);
    for (const OwnerForest::Node child : owners.trees().children(node)) {
      if (owners.job(child) == nullptr) role.pods.pods.push_back(owners.header(child).name);
    }
    std::sort(role.pods.pods.begin(), role.pods.pods.end());
    group = leaf_of(shape, shape.roles.size() - 1);
    group.min_pods = required_min_count(gang).value_or(1);
  } else if (depth == kMostGroupLevels) {
    spec["parentCompositePodGroupName"].invalid("at most " + std::to_string(kMostGroupLevels) +
                                                " groups are read below each other");
  } else {
    for (const OwnerForest::Node child : owners.trees().children(node)) {
      const ObjectHeader& below = owners.header(child);
      if (is_native_group(below)) group.children.push_back(core_group(in, child, depth + 1, shape));
    }
    std::sort(group.children.begin(), group.children.end(),
              [](const GroupDraft& a, const GroupDraft& b) { return a.name < b.name; });
    group.min_children = gang.count("minGroupCount").value_or(1);
    // Until its first child exists, it waits as a group that lacks its pods.
    if (group.children.empty()) {
      add_given_role(shape, object.header.name);
      group = leaf_of(shape, shape.roles.size() - 1);
      group.min_pods = 1;
    }
  }
  group.name = depth == 0 ? "" : object.header.name;
  group.topology = native_level(in, spec);
  require_levels_of_pods(in, node, group);
  note_native_terms(in, spec);
  return group;
}

void read_core_pod_group(Reading& in) {
  const Cursor spec = in.root.map("spec"), parent = spec["parentCompositePodGroupName"];
  // A group with a parent heads a gang only if the parent is missing, or a circle was cut here.
  if (!parent.scalar().empty()) {
    const bool there =
        in.input.owners.find(kNativeApiGroup, "CompositePodGroup", in.header->namespace_name,
                             parent.scalar()) != OwnerForest::kNone;
    if (!there) in.context.lacks_object = true;
    parent.invalid(there ? "makes a cycle of parents"
                         : "no CompositePodGroup of the input has this name");
  }
  GangShape shape;
  shape.root = core_group(in, in.node, 0, shape);
  const std::optional<std::int64_t> priority = spec["priority"].number(INT32_MIN);
  const std::string policy = spec.text("preemptionPolicy");
  GangDraft& gang = in.add_gang(finish_shape(in, std::move(shape)), in.pods);
  gang.priority_class = spec.text("priorityClassName");
  gang.priority = priority;
  if (!policy.empty()) gang.never_preempts = policy == "Never";
}

/// In v1alpha1 pods name the Workload: a gang for each of its groups and replica keys. Later
/// versions hold only templates of PodGroups.
void read_core_workload(Reading& in) {
  if (in.header->version != "v1alpha1") return in.hand_off();
  std::map<std::string, std::int64_t> minima;
  for (const Cursor& group : in.root.map("spec").list("podGroups"))
    minima[group.text("name")] = group.map("policy").map("gang").count("minCount").value_or(1);
  std::map<std::string, PodList> gangs;  // by "group/replica key"
  for (const PodObject* pod : in.pods) {
    const std::string& named = pod->header.member_of;
    gangs[named.substr(named.find('/') + 1)].push_back(pod);
  }
  for (const auto& [key, pods] : gangs) {
    const auto least = minima.find(key.substr(0, key.find('/')));
    if (least != minima.end()) {
      add_gang_of_pods(in, pods, least->second, dns_label(key));
      continue;
    }
    for (const PodObject* pod : pods)
      in.refuse(*pod, "", "its spec.workloadRef names no pod group of " + in.header->display());
  }
}

std::string_view coscheduling_group_of(const ObjectHeader& pod) {
  if (pod.kind != "Pod") return {};
  const std::string_view name = pod.label("scheduling.x-k8s.io/pod-group");
  return name.empty() ? pod.label("pod-group.scheduling.sigs.k8s.io/name") : name;
}

void read_coscheduling_group(Reading& in) {
  const Cursor spec = in.root.map("spec");
  if (spec["minResources"]) in.not_honoured.emplace_back("spec.minResources");
  add_gang_of_pods(in, in.pods, spec.count("minMember").value_or(1));
}

}  // namespace

void register_core_pod_group(WorkloadKinds& kinds) {
  using Name = std::string_view;
  kinds.push_back({.group = kNativeApiGroup,
                   .kind = "PodGroup",
                   .fields = "@object status spec{@nativeGroup}",
                   .owns = Owns::kMembers,
                   .read = read_core_pod_group,
                   .named_by = [](const ObjectHeader& below) {
                     return below.kind == "Pod" ? Name(below.member_of) : "";
                   }});
  kinds.push_back({.group = kNativeApiGroup,
                   .kind = "CompositePodGroup",
                   .fields = "@object status spec{@nativeGroup}",
                   .owns = Owns::kMembers,
                   .read = read_core_pod_group,
                   .named_by = [](const ObjectHeader& below) {
                     return below.group == kNativeApiGroup ? Name(below.member_of) : "";
                   }});
  kinds.push_back({.group = kNativeApiGroup,
                   .kind = "Workload",
                   .owns = Owns::kMembers,
                   .read = read_core_workload,
                   .named_by = [](const ObjectHeader& below) {
                     const std::size_t slash = below.member_of.find('/');
                     return Name(below.member_of).substr(0, slash == Name::npos ? 0 : slash);
                   }});
  kinds.push_back({.group = "scheduling.x-k8s.io",
                   .kind = "PodGroup",
                   .versions = {"v1alpha1"},
                   .fields = "@object status spec{minMember minResources scheduleTimeoutSeconds}",
                   .owns = Owns::kMembers,
                   .read = read_coscheduling_group,
                   .named_by = coscheduling_group_of});
}

}  // namespace tessera::ingest
