// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/native_groups.h"

#include <algorithm>
#include <tuple>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/native_members.h"
#include "ingest/drafts/roles.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/pod_needs.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

using Node = OwnerForest::Node;
using Roles = std::set<std::size_t>;

std::string_view group_of_template(const PodRole& role) {
  return role.spec["schedulingGroup"]["podGroupName"].text();
}

/// A controller makes such a group from `spec.scheduling`, which is read instead.
bool is_made_by_controller(const OwnerForest& owners, Node group) {
  for (Node at = owners.trees().parent(group); at != OwnerForest::kNone;
       at = owners.trees().parent(at)) {
    const JobObject* job = owners.job(at);
    if (job != nullptr && job->root()["spec"]["scheduling"])
      return !owners.header(group).owners.empty();
  }
  return false;
}

/// Returns the groups below the job that a user has written.
std::vector<Node> own_groups(const OwnerForest& owners, Node job) {
  std::vector<Node> groups;
  if (!owners.has_native_groups()) return groups;
  for (const Node each : owners.below(job)) {
    if (is_native_group(owners.header(each)) && !is_made_by_controller(owners, each))
      groups.push_back(each);
  }
  std::sort(groups.begin(), groups.end(),
            [&](Node a, Node b) { return owners.job(a)->key() < owners.job(b)->key(); });
  return groups;
}

/// Returns the roles whose templates, child jobs or pods name each PodGroup.
std::map<std::string_view, Roles> roles_by_group(const Reading& in, const GangShape& shape) {
  std::map<std::string_view, Roles> roles;
  std::map<std::string_view, std::size_t> by_label;
  for (std::size_t r = 0; r < shape.roles.size(); ++r) {
    const PodRole& role = shape.roles[r];
    if (!group_of_template(role).empty()) roles[group_of_template(role)].insert(r);
    if (!role.label.empty()) by_label.emplace(role.label, r);
  }
  const OwnerForest& owners = in.input.owners;
  if (by_label.empty() || !owners.has_native_groups()) return roles;
  for (const Node each : owners.below(in.node).subspan(1)) {
    const auto role = by_label.find(owners.header(each).label(shape.role_label));
    if (role == by_label.end()) continue;
    for (const std::string_view name : named_native_groups(owners.header(each), owners.job(each)))
      roles[name].insert(role->second);
  }
  return roles;
}

void take_priority(const Cursor& spec, NativeTerms& terms) {
  // The API server writes 0 into a group without a class, which must not hide the job's class.
  const std::optional<std::int64_t> priority = spec["priority"].number(INT32_MIN);
  if (terms.priority_class.empty()) terms.priority_class = spec.text("priorityClassName");
  if (priority.value_or(0) != 0) terms.priority = std::max(terms.priority, priority);
  if (spec.text("preemptionPolicy") == "Never") terms.never_preempts = true;
}

void add_pod_group_objects(Reading& in, const GangShape& shape, std::vector<NativeGroup>& groups) {
  const OwnerForest& owners = in.input.owners;
  std::map<std::string_view, Roles> roles = roles_by_group(in, shape);
  const std::vector<Node> own = own_groups(owners, in.node);
  for (const Node node : own) {
    NativeGroup& group = groups.emplace_back(
        NativeGroup{in.at(*owners.job(node)).map("spec"), {}, NativeGroup::Source::kOwnObject});
    group.name = owners.header(node).name;
    for (const Node each : owners.below(node)) {
      if (is_native_group(owners.header(each)))
        group.roles.merge(Roles(roles[owners.header(each).name]));
    }
    take_priority(group.spec, in.native_terms);
    std::erase_if(in.not_honoured, [&](const std::string& phrase) {
      return phrase.starts_with(kPodGroupPhrase + group.name + " (spec.");
    });
  }
  for (std::size_t r = 0; r < shape.roles.size(); ++r) {
    const std::string name(group_of_template(shape.roles[r]));
    if (name.empty() || *roles[name].begin() != r) continue;
    const Node node = owners.find(kNativeApiGroup, "PodGroup", in.header->namespace_name, name);
    if (node == OwnerForest::kNone) {
      // kube-scheduler binds no pod whose PodGroup is missing.
      if (in.header->annotation(annotation::kScheduled) == "true")
        in.native_terms.held_by = "PodGroup " + name + ", which does not exist yet";
    } else if (owners.trees().root(node) != owners.trees().root(in.node)) {
      groups.push_back({in.at(*owners.job(node)).map("spec"), roles[name],
                        NativeGroup::Source::kSharedObject, name});
    }
  }
}

/// Afterwards, the gang cannot start with fewer than `least` pods of these roles.
void raise_minimum(GangShape& shape, const Roles& roles, std::int64_t least) {
  std::int64_t of_other_roles = 0;
  for (std::size_t r = 0; r < shape.roles.size(); ++r) {
    solver::PodSet& pods = shape.roles[r].pods;
    if (!roles.contains(r)) of_other_roles += pods.count;
    if (!shape.root.is_leaf() || !pods.min_count) continue;
    pods.min_count = std::max(*pods.min_count, least);
    if (pods.min_count == pods.count) pods.min_count.reset();
  }
  if (least_pods(shape.root) - of_other_roles >= least) return;
  if (of_other_roles == 0) {
    shape.root.min_pods = least;
    return;
  }
  for_each_group(shape.root, [&](GroupDraft& group) {
    group.min_children.reset();
    if (group.is_leaf() && roles.contains(group.role)) group.min_pods = group.count;
  });
}

void apply_minimum(Reading& in, const NativeGroup& group, GangShape& shape) {
  using enum NativeGroup::Source;
  const Cursor policy = group.spec.map("schedulingPolicy"), asked = policy.map("gang")["minCount"];
  std::int64_t pods = 0;
  for (const std::size_t r : group.roles) {
    if (!shape.roles[r].has_count()) return;
    pods += shape.roles[r].pods.count;
  }
  const bool needs_all = group.source == kFieldOfJob
                             ? bool(policy["gang"])
                             : group.source == kFieldOfSet && !policy["basic"];
  const bool is_field = group.source == kFieldOfJob || group.source == kFieldOfSet;
  const bool is_composite = static_cast<bool>(policy["gang"]["minGroupCount"]);
  const std::int64_t least =
      (is_field || is_composite ? asked.number(1) : required_min_count(policy["gang"]))
          .value_or(needs_all ? pods : 0);
  if (is_field) checked_minimum(asked, least, pods);
  if (group.source == kOwnObject && least > pods && !in.kind->suspend.empty()) {
    in.native_terms.held_by = "PodGroup " + group.name + ", whose minCount is " +
                              std::to_string(least) + " while the job has " +
                              counted(pods, "pod", "pods");
  }
  raise_minimum(shape, group.roles, std::min(least, pods));
}

bool names_queue(const ObjectHeader& header) {
  return !header.label(kQueueLabel).empty() || !kai_queue_of(header).empty();
}

/// Returns the jobs of a PodGroup by name, followed by its pods.
std::vector<const ObjectHeader*> members_of(const OwnerForest& owners, Node group) {
  std::vector<const ObjectHeader*> members;
  for (const Node each : owners.below(group)) {
    if (owners.job(each) == nullptr) members.push_back(&owners.header(each));
    for (const Node job : owners.users_of(each)) {
      if (job != OwnerForest::kNone) members.push_back(&owners.header(job));
    }
  }
  const auto order = [](const ObjectHeader* each) {
    return std::tuple(each->kind == "Pod", std::string_view(each->name),
                      std::string_view(each->kind));
  };
  std::sort(members.begin(), members.end(),
            [&](const auto* a, const auto* b) { return order(a) < order(b); });
  return members;
}

}  // namespace

SharedTopology native_level(Reading& in, const Cursor& spec) {
  const Cursor asked = spec.map("schedulingConstraints");
  const bool early = static_cast<bool>(asked["topologyConstraints"]);
  const std::vector<Cursor> keys = asked.list(early ? "topologyConstraints" : "topology");
  if (keys.size() > 1) keys[1].refuse("Too many: a group has one level");
  return keys.empty() ? nullptr
                      : constraint_of(in, in.at({}, {}), keys[0][early ? "topologyKey" : "key"],
                                      in.at({}, {}));
}

void note_native_terms(Reading& in, const Cursor& spec) {
  // Version v1alpha2 has a word here, and later versions have a map.
  const reader::Value mode = spec.value["disruptionMode"];
  if (mode.text() == "PodGroup" || mode["all"].is(reader::Type::kMap))
    in.native_terms.keeps_surplus = true;
  if (spec.value["resourceClaims"].size() > 0) in.not_honoured.emplace_back(kGroupClaimsPhrase);
}

std::optional<std::int64_t> required_min_count(const Cursor& gang) {
  if (gang && !gang["minCount"]) gang["minCount"].invalid("a PodGroup's gang policy needs it");
  return gang["minCount"].number(1);
}

void require_level(GroupDraft& group, SharedTopology level, const std::string& name) {
  if (!level || (group.topology && group.topology->asked.required == level->asked.required)) return;
  if (group.topology) {
    GroupDraft inner = std::exchange(group, {});
    group.name = inner.name;
    if (inner.name.empty()) inner.name = name;
    group.children.push_back(std::move(inner));
  }
  group.topology = std::move(level);
}

void add_native_groups(Reading& in, GangShape& shape) {
  std::vector<NativeGroup> groups = std::exchange(in.native_groups, {});
  if (in.kind != nullptr && in.kind->owns == Owns::kGangs && !in.wrapped)
    add_pod_group_objects(in, shape, groups);
  std::set<std::pair<Roles, std::string>> required;
  for (NativeGroup& group : groups) {
    const bool has_all_roles = group.roles.empty();
    for (std::size_t r = 0; has_all_roles && r < shape.roles.size(); ++r) group.roles.insert(r);
    note_native_terms(in, group.spec);
    apply_minimum(in, group, shape);
    const SharedTopology level = native_level(in, group.spec);
    if (level && required.emplace(group.roles, level->asked.required->str()).second)
      constrain_roles(
          shape, [&](std::size_t r) { return group.roles.contains(r); }, group.name, level);
  }
}

const ObjectHeader& with_shared_labels(const RuleInput& input, Node node,
                                       const ObjectHeader& header) {
  const OwnerForest& owners = input.owners;
  const JobObject* object = owners.job(node);
  if (!owners.has_native_groups() || object == nullptr || object->kind == nullptr) return header;
  std::vector<const ObjectHeader*> sources;
  if (is_native_group(header) && !names_queue(header)) {
    sources = members_of(owners, node);
  } else if (object->kind->owns == Owns::kGangs) {
    for (const Node group : own_groups(owners, node)) sources.push_back(&owners.header(group));
  }
  std::erase_if(sources, [](const ObjectHeader* each) { return !names_queue(*each); });
  if (sources.empty()) return header;
  const ObjectHeader& first = *sources[0];
  ObjectHeader& made = input.store.headers.emplace_back(header);
  for (const std::string_view key :
       {std::string_view(kQueueLabel), kKaiQueueLabels[0], kKaiQueueLabels[1]}) {
    made.labels.erase(std::string(key));
    if (!first.label(key).empty()) made.labels.emplace(key, first.label(key));
  }
  if (const std::string_view name = first.label(kPriorityClassLabel); !name.empty())
    made.labels.emplace(kPriorityClassLabel, name);
  const auto other = std::find_if(sources.begin(), sources.end(), [&](const ObjectHeader* each) {
    return each->label(kQueueLabel) != first.label(kQueueLabel) ||
           kai_queue_of(*each) != kai_queue_of(first);
  });
  if (other != sources.end()) {
    input.context.warning(header, {}, "",
                          "has the queue of " + first.display() + ", although " +
                              (*other)->display() + " names another");
  }
  return made;
}

}  // namespace tessera::ingest
