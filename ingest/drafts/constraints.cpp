// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/constraints.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <utility>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/field_text.h"

namespace tessera::ingest {
namespace {

/// The smallest group with all leaves that `wanted` takes, made if need be. Null: there is none.
GroupDraft* group_around(GroupDraft& from, const std::function<bool(std::size_t)>& wanted,
                         const std::string& name) {
  if (from.is_leaf()) return wanted(from.role) ? &from : nullptr;
  const auto holds = [&](const GroupDraft& child) {
    bool any = false;
    for_each_group(
        child, [&](const GroupDraft& each) { any = any || (each.is_leaf() && wanted(each.role)); });
    return any;
  };
  std::vector<GroupDraft>& children = from.children;
  const auto count = std::count_if(children.begin(), children.end(), holds);
  if (count == 0) return nullptr;
  const auto first = std::find_if(children.begin(), children.end(), holds);
  if (count == 1) {
    GroupDraft* inner = group_around(*first, wanted, name);
    if (!inner->topology) return inner;
  }
  if (count == std::ssize(children) && !from.topology) return &from;
  GroupDraft around;
  around.name = name;
  const auto end = std::stable_partition(first, children.end(), holds);
  around.children.assign(std::make_move_iterator(first), std::make_move_iterator(end));
  if (count == std::ssize(children)) around.min_children = std::exchange(from.min_children, {});
  *first = std::move(around);
  children.erase(first + 1, end);
  return &*first;
}

}  // namespace

GroupDraft* constrain_roles(GangShape& shape, const std::function<bool(std::size_t)>& wanted,
                            const std::string& name, SharedTopology levels) {
  GroupDraft* group = group_around(shape.root, wanted, name);
  if (group == nullptr) return nullptr;
  if (group->topology) {  // a leaf at the root, with a constraint of its kind
    GroupDraft leaf = std::exchange(*group, {});
    leaf.name = shape.roles[leaf.role].pods.name;
    group->children.push_back(std::move(leaf));
  }
  group->topology = std::move(levels);
  return group;
}

bool is_flat(const GangShape& shape) {
  bool flat = true;
  for_each_group(shape.root, [&](const GroupDraft& group) {
    if ((group.topology && !group.topology_of_pod_sets) || group.exclusive.level || group.segment ||
        group.children_needed() != std::ssize(group.children))
      flat = false;
    if (!group.is_leaf()) return;
    const PodRole& role = shape.roles[group.role];
    // Kueue admits a part of one pod set only.
    const bool partial = shape.root.is_leaf() && role.pods.min_count == group.min_pods;
    if (role.given || (group.min_pods != group.count && !partial)) flat = false;
  });
  return flat;
}

void add_kueue_constraints(GangShape& shape, const Where& object) {
  std::set<std::string_view> units;
  for (std::size_t r = 0; r < shape.roles.size(); ++r) {
    const PodRole& role = shape.roles[r];
    const solver::TopologyRequest& request = role.pods.topology;
    const std::string& unit = role.pods.unit;
    if (!request.required && !request.preferred) continue;
    if (!unit.empty() && !units.insert(unit).second) continue;
    const auto wanted = [&](std::size_t other) {
      return other == r || (!unit.empty() && shape.roles[other].pods.unit == unit);
    };
    auto written = std::make_shared<WrittenTopology>();
    written->asked = {"", request.required, request.preferred};
    Where& place = (request.required ? written->places.required : written->places.preferred) =
        object;
    place.field = member(role.metadata_path + ".annotations",
                         request.required ? annotation::kRequired : annotation::kPreferred);
    if (GroupDraft* group = constrain_roles(shape, wanted, unit.empty() ? role.pods.name : unit,
                                            std::move(written)))
      group->topology_of_pod_sets = true;
  }
}

std::optional<topology::Symbol> level_at(Reading& in, const Cursor& field) {
  if (field.scalar().empty() && field.value.size() == 0) return std::nullopt;
  if (is_label_key(field.scalar()))
    return in.context.asked_name(*in.header, field.value, field.path, field.scalar());
  field.invalid("must name a topology level, such as \"nvidia.com/gpu.clique\"");
  return std::nullopt;
}

SharedTopology constraint_of(Reading& in, const Cursor& name, const Cursor& required,
                             const Cursor& preferred) {
  solver::GroupTopology asked{std::string(name.scalar()), level_at(in, required),
                              level_at(in, preferred)};
  if (!asked.required && !asked.preferred) return nullptr;
  const auto place = [](const Cursor& field) { return field ? field.fault({}).where : Where(); };
  return std::make_shared<WrittenTopology>(
      WrittenTopology{std::move(asked), {place(name), place(required), place(preferred)}});
}

std::optional<Cursor> default_topology(Reading& in) {
  Cursor named = in.annotation(kKaiTopology);
  if (const Cursor of_root = in.annotation("topology-name.kai.scheduler/root")) named = of_root;
  if (!named.scalar().empty()) return named;
  const std::vector<topology::TopologySpec>& all = in.context.inventory.topologies;
  if (all.size() != 1) return std::nullopt;
  if (!all[0].derived) named.inherited = all[0].name;
  return named;
}

SharedTopology kai_constraint(Reading& in, const Cursor& name, const Cursor& required,
                              const Cursor& preferred) {
  const std::optional<Cursor> named = name.scalar().empty() ? default_topology(in) : name;
  if (required.scalar().empty() && preferred.scalar().empty()) return nullptr;
  if (named) return constraint_of(in, *named, required, preferred);
  // Without a name, the gang gets a topology that has its levels.
  if (in.keeps_levels() && !required.scalar().empty())
    return constraint_of(in, name, required, preferred);
  (required ? required : preferred).warn(kNoTopologyNamed);
  return nullptr;
}

SharedTopology kai_constraint(Reading& in, const Cursor& metadata) {
  if (!in.kai() && !(in.keeps_levels() && metadata.value["annotations"][kKaiRequired]))
    return nullptr;
  return kai_constraint(in, metadata.annotation(kKaiTopology), metadata.annotation(kKaiRequired),
                        metadata.annotation(kKaiPreferred));
}

namespace {

/// A template that repeats the levels of the whole gang adds no group.
void add_levels_of_role(Reading& in, GangShape& shape, std::size_t r) {
  const PodRole& role = shape.roles[r];
  SharedTopology levels = kai_constraint(in, in.at(role.metadata, role.metadata_path));
  GroupDraft& root = shape.root;
  if (!levels || (root.topology && root.topology->asked == levels->asked)) return;
  shape.flat_in_kai = shape.flat_in_kai && root.is_leaf() && !root.topology;
  if (!root.is_leaf() || !root.topology) {
    constrain_roles(
        shape, [r](std::size_t other) { return other == r; }, role.pods.name, std::move(levels));
    return;
  }
  GroupDraft leaf = std::exchange(root, {});
  leaf.name = role.pods.name;
  root.topology = std::exchange(leaf.topology, std::move(levels));
  leaf.topology_of_pod_sets = false;
  root.children.push_back(std::move(leaf));
}

/// The levels that the root has so far move to a group below it.
void constrain_whole_gang(GangShape& shape, SharedTopology levels) {
  if (shape.root.topology) {
    GroupDraft inner = std::exchange(shape.root, {});
    inner.name = inner.is_leaf() ? shape.roles[inner.role].pods.name : "all";
    shape.root.children.push_back(std::move(inner));
  }
  shape.root.topology = std::move(levels);
}

}  // namespace

void add_dialect_constraints(Reading& in, GangShape& shape) {
  if (!in.kai()) add_kueue_constraints(shape, in.root.fault({}).where);
  if (!in.kai() && !in.keeps_levels()) return;
  const auto levels_of_object = [&] {
    return kai_constraint(in, in.annotation(kKaiTopology), in.annotation(kKaiRequired),
                          in.annotation(kKaiPreferred));
  };
  if (in.kai() && !shape.root.topology) {
    shape.root.topology = levels_of_object();
  } else if (!in.kai() && in.header->annotations.contains(kKaiRequired)) {
    if (SharedTopology levels = levels_of_object()) constrain_whole_gang(shape, std::move(levels));
  }
  for (std::size_t r = 0; r < shape.roles.size(); ++r) {
    if (!shape.roles[r].has_own_levels) add_levels_of_role(in, shape, r);
  }
  // A flat gang has Kueue's levels in its pod sets, but a tree needs groups for them.
  if (in.kai() && in.keeps_levels() && !is_flat(shape))
    add_kueue_constraints(shape, in.root.fault({}).where);
}

}  // namespace tessera::ingest
