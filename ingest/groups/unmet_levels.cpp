// SPDX-License-Identifier: Apache-2.0
#include "ingest/groups/unmet_levels.h"

#include <algorithm>
#include <set>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/annotations/required_levels.h"
#include "ingest/drafts/constraints.h"
#include "ingest/drafts/tree_annotations.h"
#include "ingest/fields/field_text.h"
#include "ingest/groups/controllers.h"
#include "ingest/kinds/registry.h"
#include "topology/derive.h"

namespace tessera::ingest {
namespace {

/// The required levels of some pods, as they are written.
class HeldLevels {
 public:
  void add(const std::optional<topology::Symbol>& level) {
    if (level) levels_.insert(level->view());
  }
  void add(const solver::TopologyRequest& request) {
    add(request.required);
    for (const solver::SliceLayer& layer : request.layers) add(layer.level);
  }
  void add(const HeldLevels& other) { levels_.insert(other.levels_.begin(), other.levels_.end()); }

  /// Pods that share a domain also share those of all coarser levels.
  bool imply(std::string_view wanted, const core::Inventory& inventory) const {
    const auto has_finer_level = [&](const topology::TopologySpec& topology) {
      const std::optional<int> coarse = topology.find_level(wanted);
      return coarse && std::ranges::any_of(levels_, [&](std::string_view each) {
               return topology.find_level(each) >= coarse;
             });
    };
    return levels_.contains(wanted) || std::ranges::any_of(inventory.topologies, has_finer_level);
  }

 private:
  std::set<std::string_view> levels_;
};

/// The levels of each role that has pods.
using LevelsOfRoles = std::map<std::size_t, HeldLevels>;

void collect_levels(const GangShape& shape, const GroupDraft& group, HeldLevels above,
                    LevelsOfRoles& roles) {
  if (group.topology) above.add(group.topology->asked.required);
  above.add(group.exclusive.level);
  for (const GroupDraft& child : group.children) collect_levels(shape, child, above, roles);
  if (!group.is_leaf() || (group.count == 0 && shape.roles[group.role].has_count())) return;
  above.add(shape.roles[group.role].pods.topology);
  roles[group.role].add(above);
}

/// A label or annotation that requires a level.
struct WrittenLevel {
  Cursor field;
  LevelScope scope;
};

void add_written_levels(const Cursor& metadata, Reading& in, std::vector<WrittenLevel>& found) {
  for (const char* part : {"annotations", "labels"}) {
    for (reader::Value each = metadata.value[part].first(); each; each = each.next()) {
      const auto scope = each.text().empty() ? std::nullopt : required_level_scope(each.key());
      if (scope) found.push_back({in.at(each, member(metadata[part].path, each.key())), *scope});
    }
  }
}

/// Looks at the metadata of all templates in a spec, except those of pods.
void add_levels_of_templates(const Cursor& at, Reading& in, std::vector<WrittenLevel>& found) {
  if (at.value["spec"]["containers"] || at.value["containers"] ||
      at.value["replicas"].integer() == 0)
    return;
  if (at.value["metadata"]) add_written_levels(at["metadata"], in, found);
  std::size_t position = 0;
  for (reader::Value each = at.value.first(); each; each = each.next(), ++position) {
    if (each.size() == 0 || each.key() == "metadata") continue;
    const bool is_item = at.value.is(reader::Type::kSequence);
    add_levels_of_templates(is_item ? in.at(each, item(at.path, position)) : at[each.key()], in,
                            found);
  }
}

/// A newer version of the object's controller may require that level.
std::vector<Error> levels_in_unknown_fields(const core::Inventory& inventory,
                                            const ObjectHeader& header) {
  for (const auto& [text, where] : header.unknown_texts) {
    const bool is_level =
        inventory.topologies.empty()
            ? !topology::default_alias(text).empty()
            : std::ranges::any_of(inventory.topologies, [&](const topology::TopologySpec& each) {
                return each.find_level(text).has_value();
              });
    if (is_level)
      return {{ErrorCode::kInvalidInput,
               "Unsupported value: " + in_quotes(text) +
                   " is a topology level, and this version of Tessera does not know the field: "
                   "upgrade Tessera, or require the level with the annotation " +
                   std::string(annotation::kRequired),
               where}};
  }
  return {};
}

/// A ResourceInterface may not read the fields in which LeaderWorkerSet and Kubernetes require a
/// level.
void add_levels_of_fields(const Cursor& at, std::vector<WrittenLevel>& found, Reading& in) {
  if (at.value["type"].text() == "ExclusiveTopology" && !at["topology"].scalar().empty())
    found.push_back({at["topology"], LevelScope::kAllPods});
  if (const Cursor keys = at["schedulingConstraints"]["topology"]; keys.value.first()["key"])
    found.push_back({in.at(keys.value.first(), item(keys.path, 0))["key"], LevelScope::kAllPods});
  std::size_t position = 0;
  for (reader::Value each = at.value.first(); each; each = each.next(), ++position) {
    if (each.size() == 0 || each["containers"]) continue;
    const bool is_item = at.value.is(reader::Type::kSequence);
    add_levels_of_fields(is_item ? in.at(each, item(at.path, position)) : at[each.key()], found,
                         in);
  }
}

/// Returns the object that has the templates of a TrainJob, or null.
const JobObject* runtime_of(const Reading& in) {
  const reader::Value named = in.root.value["spec"]["runtimeRef"];
  if (!named) return nullptr;
  const bool is_own = named["kind"].text() == "TrainingRuntime";
  return in.context.reference(is_own ? "TrainingRuntime" : "ClusterTrainingRuntime",
                              is_own ? in.header->namespace_name : "", named["name"].text());
}

class LevelAudit {
 public:
  explicit LevelAudit(Reading& in) : in_(in), inventory_(in.context.inventory) {
    for (const GangDraft& gang : in.gangs) {
      const auto [known, is_new] = shapes_.try_emplace(gang.shape.get());
      if (is_new) collect_levels(*gang.shape, gang.shape->root, {}, known->second);
    }
  }

  void run() {
    std::vector<Error> shared = unmet_by_object();
    for (const auto& [shape, roles] : shapes_) add_unmet_by_templates(*shape, roles, shared);
    std::ranges::sort(shared, {}, [](const Error& each) { return each.where.field; });
    for (GangDraft& gang : in_.gangs) {
      if (!gang.invalid.empty()) continue;
      const bool is_one_pod = gang.subject->kind == "Pod" && gang.members.size() == 1;
      gang.unmet_levels = is_one_pod ? unmet_by_lone_pod(gang) : shared;
      if (!is_one_pod && shared.empty()) gang.unmet_levels = unmet_by_members(gang);
      gang.unmet_levels.append_range(levels_in_unknown_fields(inventory_, *gang.subject));
    }
  }

 private:
  /// An annotation for one group of a tree replaces the level of that group.
  bool is_overridden(std::string_view key) const {
    return key.starts_with("kai.scheduler/") &&
           std::ranges::any_of(in_.header->annotations, [](const auto& each) {
             return each.first.starts_with("topology-required.") && is_tree_annotation(each.first);
           });
  }

  std::vector<Error> unmet_by_object() const {
    std::vector<WrittenLevel> written;
    add_written_levels(in_.root["metadata"], in_, written);
    const std::size_t of_object = written.size();
    add_levels_of_templates(in_.root["spec"], in_, written);
    if (in_.gangs[0].declared) add_levels_of_fields(in_.root["spec"], written, in_);
    if (const JobObject* runtime = runtime_of(in_))
      add_levels_of_templates(in_.at(runtime->root()["spec"], "spec.runtimeRef"), in_, written);
    std::vector<Error> unmet;
    for (std::size_t i = 0; i < written.size(); ++i) {
      const auto& [field, scope] = written[i];
      std::size_t roles = 0, holding = 0;
      for (const auto& [shape, levels] : shapes_) {
        roles += levels.size();
        for (const auto& [role, held] : levels)
          holding += held.imply(field.scalar(), inventory_) ? 1U : 0U;
      }
      const bool needs_all = i < of_object && scope == LevelScope::kAllPods;
      if (holding < (needs_all ? roles : std::min<std::size_t>(roles, 1)) &&
          !is_overridden(field.value.key()))
        unmet.push_back(field.fault(unmet_level_text(field.scalar())));
    }
    return unmet;
  }

  void add_unmet_by_templates(const GangShape& shape, const LevelsOfRoles& roles,
                              std::vector<Error>& unmet) const {
    for (const auto& [position, held] : roles) {
      const PodRole& role = shape.roles[position];
      std::vector<WrittenLevel> written;
      if (role.pods.count > 1)
        add_written_levels(in_.at(role.metadata, role.metadata_path), in_, written);
      for (const auto& [field, scope] : written) {
        if (!held.imply(field.scalar(), inventory_) && !is_overridden(field.value.key()))
          unmet.push_back(field.fault(unmet_level_text(field.scalar())));
      }
    }
  }

  Error fault_of_pod(const ObjectHeader& pod, std::string_view key, std::string message) const {
    return {ErrorCode::kInvalidInput, std::move(message),
            in_.context.where(pod, {}, member("metadata.annotations", key))};
  }

  /// Only pods without a template can say more than their gang knows.
  std::vector<Error> unmet_by_members(const GangDraft& gang) const {
    const LevelsOfRoles& roles = shapes_.at(gang.shape.get());
    for (const GangMember& each : gang.members) {
      const auto held = each.leaf == nullptr ? roles.end() : roles.find(each.leaf->role);
      if (held == roles.end() || gang.shape->roles[held->first].spec) continue;
      const ObjectHeader& pod = each.pod->header;
      const std::string_view key = required_level_key(pod.annotations);
      if (!key.empty() && !held->second.imply(pod.annotation(key), inventory_) &&
          !is_overridden(key))
        return {fault_of_pod(pod, key, unmet_level_text(pod.annotation(key)))};
    }
    return {};
  }

  std::vector<Error> unmet_by_lone_pod(const GangDraft& gang) const {
    const ObjectHeader::Owner* owner = controller_of(*gang.subject);
    const std::string_view key = required_level_key(gang.subject->annotations);
    if (key.empty() || owner == nullptr || places_pods_alone(*owner) || gang.declared ||
        find_workload_kind(split_api_version(owner->api_version).group, owner->kind) != nullptr)
      return {};
    return {fault_of_pod(*gang.subject, key, lone_pod_level_text(owner->kind))};
  }

  Reading& in_;
  const core::Inventory& inventory_;
  std::map<const GangShape*, LevelsOfRoles> shapes_;
};

}  // namespace

void find_unmet_levels(Reading& in) {
  if (in.keeps_levels() && !in.gangs.empty()) LevelAudit(in).run();
}

std::vector<Error> unmet_levels(const ReadContext& context, const ObjectHeader& header,
                                const solver::Gang& gang) {
  const std::string_view key = required_level_key(header.annotations);
  std::vector<Error> unknown = levels_in_unknown_fields(context.inventory, header);
  if (key.empty() || !unknown.empty()) return unknown;
  HeldLevels held;
  for (const solver::PodSet& pods : gang.pod_sets) held.add(pods.topology);
  for (const solver::GangGroup& group : gang.groups) {
    held.add(group.topology.required);
    held.add(group.exclusive.level);
  }
  if (held.imply(header.annotation(key), context.inventory)) return {};
  return {{ErrorCode::kInvalidInput, unmet_level_text(header.annotation(key)),
           context.where(header, {}, member("metadata.annotations", key))}};
}

}  // namespace tessera::ingest
