// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/shapes.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <unordered_set>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/constraints.h"
#include "ingest/drafts/native_groups.h"
#include "ingest/drafts/tree_annotations.h"
#include "ingest/drafts/volcano_requests.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/field_text.h"
#include "ingest/objects/job_parts.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

/// `groups`: made so far. Stops where the shape has too many.
void segment_leaves(Reading& in, GangShape& shape, GroupDraft& group, std::int64_t& groups) {
  if (groups > kMostGroupsOfObject || !in.findings.invalid.empty()) return;
  for (GroupDraft& child : group.children) segment_leaves(in, shape, child, groups);
  if (!group.is_leaf() || group.segment) return;
  add_segments(in, shape.roles[group.role], group,
               group.name.empty() ? "segment-" : group.name + "-");
  groups += std::ssize(group.children);
  shape.flat_in_kai = shape.flat_in_kai && group.is_leaf();
}

void find_samples(const Reading& in, GangShape& shape) {
  std::map<std::string_view, const ObjectHeader*> first;
  for (const PodObject* pod : in.pods) {
    const ObjectHeader*& known = first[pod->header.label(shape.role_label)];
    if (known == nullptr || pod->header.name < known->name) known = &pod->header;
  }
  for (PodRole& role : shape.roles) role.sample = first[role.label];
}

/// Kueue compares sizes with counts only once all annotations can be parsed, and never inside an
/// AppWrapper. Otherwise these findings are warnings.
void wait_with_counts(Reading& in) {
  std::vector<Error>& faults = in.findings.invalid;
  const auto says = [](const Error& fault, std::string_view words) {
    return fault.message.find(words) != std::string::npos;
  };
  const auto unparsed = [&](const Error& fault) {
    return says(fault, "must be a valid JSON array") || says(fault, "between 1 and 3 entries") ||
           says(fault, "must be a numeric value");
  };
  const bool parsed = std::none_of(faults.begin(), faults.end(), unparsed);
  // A gang that runs stays valid when it is scaled down.
  const auto is_released = [](const PodObject* pod) { return pod->released; };
  if (faults.empty() ||
      (parsed && !in.wrapped && std::none_of(in.pods.begin(), in.pods.end(), is_released)))
    return;
  const auto counts = std::stable_partition(faults.begin(), faults.end(), [&](const Error& fault) {
    return !says(fault, "than pod set count") && (parsed || !says(fault, "can only define groups"));
  });
  in.only_warn(static_cast<std::size_t>(counts - faults.begin()));
}

void name_groups(GroupDraft& root) {
  std::unordered_set<std::string_view> taken;
  for_each_group(root, [&](GroupDraft& group) {
    if (&group == &root) return;
    group.name = dns_label(group.name);
    while (!taken.insert(group.name).second)
      group.name = with_hash(group.name, group.name + std::to_string(taken.size()));
  });
}

}  // namespace

std::string dns_label(std::string_view name) {
  std::string label = lower_case(name);
  for (char& c : label) c = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ? c : '-';
  label.erase(0, label.find_first_not_of('-'));
  label.erase(label.find_last_not_of('-') + 1);
  if (label.empty()) return "group";
  return label.size() <= kLongestLabel ? label : with_hash(label, std::string(name));
}

GroupDraft leaf_of(const GangShape& shape, std::size_t role) {
  const solver::PodSet& pods = shape.roles[role].pods;
  GroupDraft leaf;
  leaf.name = pods.name;
  leaf.role = role;
  leaf.count = pods.count;
  leaf.min_pods = pods.min_count.value_or(pods.count);
  return leaf;
}

GroupDraft& add_leaf(GangShape& shape) {
  return shape.root.children.emplace_back(leaf_of(shape, shape.roles.size() - 1));
}

GroupDraft& make_root_leaf(GangShape& shape) {
  shape.root = leaf_of(shape, 0);
  shape.root.name.clear();
  return shape.root;
}

std::optional<solver::IndexRule> leaf_index(const PodRole& role, const GroupDraft& leaf) {
  std::optional<solver::IndexRule> rule = role.pods.index;
  if (!rule || leaf.count == role.pods.count) return rule;
  const std::int64_t each =
      rule->sub_count > 0 ? role.pods.count / rule->sub_count : role.pods.count;
  if (each == 0 || leaf.first % each + leaf.count > each) return std::nullopt;
  return solver::IndexRule{rule->label, "", 0, rule->offset + leaf.first % each};
}

std::string name_of_pod(const WorkloadKind* kind, const core::Origin& origin,
                        const solver::PodSet& pods, std::int64_t rank) {
  if (rank < std::ssize(pods.pods)) return pods.pods[static_cast<std::size_t>(rank)];
  if (kind != nullptr && kind->pod_name != nullptr && kind->kind == origin.kind)
    return kind->pod_name(origin, pods, rank);
  return origin.name + "-" + pods.name + "-" + std::to_string(rank);
}

ExpectedPod expected_pod(const GangDraft& gang, const PodRole& role, std::int64_t rank) {
  ExpectedPod pod;
  pod.role = &role;
  pod.rank = rank;
  pod.name = name_of_pod(gang.kind, gang.origin, role.pods, rank);
  for (auto v = role.metadata["labels"].first(); v; v = v.next())
    pod.labels.emplace(v.key(), v.text());
  for (auto v = role.spec["containers"].first(); v; v = v.next())
    pod.containers.push_back({std::string(v["name"].text()), v, {}});
  if (!role.label.empty()) pod.labels[gang.shape->role_label] = role.label;
  if (const auto& rule = role.pods.index; rule && !rule->label.empty()) {
    const std::int64_t each =
        std::max<std::int64_t>(1, role.pods.count / std::max<std::int64_t>(1, rule->sub_count));
    pod.labels[rule->label] = std::to_string(rank % each + rule->offset);
    if (!rule->sub_label.empty()) pod.labels[rule->sub_label] = std::to_string(rank / each);
  }
  if (gang.shape->describe) gang.shape->describe(gang.origin, pod);
  return pod;
}

std::vector<std::pair<const GroupDraft*, core::LeafPlace>> leaf_places(const GangDraft& gang) {
  std::map<const GroupDraft*, std::int64_t> given;
  for (const GangMember& each : gang.members) ++given[each.leaf];
  std::map<const GroupDraft*, core::LeafPlace> above;
  std::vector<std::pair<const GroupDraft*, core::LeafPlace>> leaves;
  std::int64_t rank = 0;
  for_each_group(std::as_const(gang.shape->root), [&](const GroupDraft& group) {
    core::LeafPlace place = above[&group];
    if (group.segment) place.segment = group.segment;
    for (const GroupDraft& child : group.children) {
      above[&child] = {place.path == "." ? child.name : place.path + "/" + child.name, 0,
                       place.segment};
    }
    if (!group.is_leaf()) return;
    const PodRole& role = gang.shape->roles[group.role];
    const std::vector<solver::SliceLayer>& layers = role.pods.topology.layers;
    place.first_rank = rank;
    place.first_of_role = group.first;
    place.slice_size = layers.empty() ? 0 : layers[0].size;
    rank += std::max(role.spec ? 0 : given[&group], role.given ? 0 : group.count);
    leaves.emplace_back(&group, std::move(place));
  });
  return leaves;
}

void warn_annotations_above_pods(Reading& in, const GangShape& shape) {
  if (shape.roles.empty() || !shape.roles.back().spec || in.header->annotations.empty()) return;
  std::vector<reader::Value> templates;
  templates.reserve(shape.roles.size());
  for (const PodRole& role : shape.roles) templates.push_back(role.metadata);
  const auto warn = [&](const Cursor& metadata) {
    warn_misplaced_annotations(in.context, *in.header, metadata.value, metadata.path,
                               shape.roles.back().metadata_path, templates);
  };
  warn(in.root["metadata"]);
  for (const Cursor& each : in.inner_metadata) warn(each);
}

SharedShape finish_shape(Reading& in, GangShape shape, bool segments) {
  std::int64_t groups = 0;
  wait_with_counts(in);
  if (segments && in.kai() && in.gangs.empty() && !in.pods.empty()) find_samples(in, shape);
  if (segments && in.kai()) segment_leaves(in, shape, shape.root, groups);
  if (in.findings.invalid.empty()) add_volcano_requests(in, shape, least_pods(shape.root));
  if (in.findings.invalid.empty()) add_dialect_constraints(in, shape);
  if (in.findings.invalid.empty()) add_native_groups(in, shape);
  name_groups(shape.root);
  if (in.findings.invalid.empty()) annotate_tree(in, shape);
  checked_replicas(in.root["spec"], 1, shape);
  if (in.gangs.empty()) warn_annotations_above_pods(in, shape);
  return std::make_shared<GangShape>(std::move(shape));
}

std::int64_t checked_replicas(const Cursor& field, std::int64_t replicas, const GangShape& shape) {
  std::int64_t groups = 0, pods = 0;
  for_each_group(shape.root, [&](const GroupDraft&) { ++groups; });
  for (const PodRole& role : shape.roles) pods += role.pods.count;
  for (const auto& [each, most, what] :
       {std::tuple(std::int64_t{1}, kMostGangsOfObject, " gangs"),
        std::tuple(groups, kMostGroupsOfObject, " groups"),
        std::tuple(pods, std::int64_t{INT32_MAX}, " pods"),
        std::tuple(is_flat(shape) ? 0 : pods, kMostPodsOfTrees, " pods in gang trees")}) {
    const std::int64_t all = topology::saturating_mul(replicas, each);
    if (all <= most) continue;
    field.refuse("Too many: " + std::to_string(all) + what + "; one object may have " +
                 std::to_string(most));
    return 1;
  }
  return replicas;
}

GangDraft& add_gang_of_pods(Reading& in, PodSpan pods, std::int64_t least, std::string replica) {
  GangShape shape;
  add_given_role(shape, "main");
  make_root_leaf(shape).min_pods = least;
  return in.add_gang(finish_shape(in, std::move(shape)), pods, std::move(replica));
}

GangDraft* add_pod_gang(Reading& in, const PodObject& pod) {
  if (pod.ended || (!pod.record.node.empty() && !in.input.everything)) return nullptr;
  // A pod waits for the Workload or the pod group that it names.
  if (!pod.pod_group.empty() && !in.input.settings.kai_cluster()) return nullptr;
  if (!in.input.everything && !pod.header.annotation(kWorkloadAnnotation).empty()) return nullptr;
  const std::size_t shared_faults = in.findings.invalid.size();
  GangShape shape;
  add_role_like(in, shape, "main", pod);
  make_root_leaf(shape);
  GangDraft& gang = in.add_gang(finish_shape(in, std::move(shape)), PodList{&pod});
  in.findings.invalid.resize(shared_faults);
  const ObjectHeader& own = pod.header;
  gang.subject = gang.kai.owner = &own;
  if (!in.kai() && in.header->label(kQueueLabel).empty()) gang.header = &own;
  gang.origin = {own.api_version, own.kind, own.name, own.uid};
  gang.kai.name = "pg-" + own.name + (own.uid.empty() ? "" : "-" + own.uid);
  // No scheduler takes the pod before its gates are gone. Kueue removes its own.
  if (pod.asked && !pod.asked->spec.gates.empty())
    gang.held_by = "scheduling gate " + joined(pod.asked->spec.gates);
  return &gang;
}

}  // namespace tessera::ingest
