// SPDX-License-Identifier: Apache-2.0
#include "ingest/groups/group_levels.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ingest/fields/field_text.h"
#include "ingest/fields/shown_names.h"
#include "model/delegation.h"

namespace tessera::ingest {
namespace {

using topology::Symbol;
using topology::TopologySpec;

class GroupLevels {
 public:
  GroupLevels(ReadContext& context, const ObjectHeader& header, WrittenLevels& written,
              core::Workload& workload)
      : context_(context),
        header_(header),
        written_(written),
        invalid_(workload.invalid),
        groups_(workload.gang.groups),
        topologies_(context.inventory.topologies),
        ranks_(groups_.size()) {}

  void resolve() {
    for (std::size_t i = 0; i < groups_.size(); ++i) resolve(i);
    for (std::size_t i = 0; i < groups_.size(); ++i) tell_useless(i);
    if (derived_for_.empty()) return;
    context_.warning(header_, {}, "",
                     "Topology " + shown_names(derived_for_) +
                         " is not in the input: levels are those derived from node labels");
  }

 private:
  /// Positions of levels in a topology, counted from the coarsest.
  struct Ranks {
    const TopologySpec* topology = nullptr;
    std::optional<int> required, preferred;
  };

  void resolve(std::size_t i);
  std::string nearest_topology(std::size_t i) const;
  void tell_useless(std::size_t i);
  const TopologySpec* find(std::size_t i);
  std::optional<int> level(const TopologySpec& topology, std::optional<Symbol>& name,
                           const Where& where);
  void invalid(const Where& where, std::string message) {
    // The segments of a role have their levels from one field.
    if (!told_.insert(where.field + message).second) return;
    invalid_.push_back({ErrorCode::kInvalidInput, std::move(message), where});
  }
  bool was_refused(const std::string& topology) const;

  ReadContext& context_;
  const ObjectHeader& header_;
  WrittenLevels& written_;
  std::vector<Error>& invalid_;
  std::set<std::string> told_;
  std::vector<solver::GangGroup>& groups_;
  const std::vector<TopologySpec>& topologies_;
  std::vector<Ranks> ranks_;           // of each group
  std::vector<std::string> names_;     // of the topologies; filled when the first is needed
  std::set<std::string> derived_for_;  // names that the derived topology stands for
};

bool GroupLevels::was_refused(const std::string& topology) const {
  const auto& refused = context_.inventory.refused;
  return std::any_of(refused.begin(), refused.end(), [&](const core::RefusedObject& each) {
    return each.kind == "Topology" && each.name == topology;
  });
}

/// The topology of a group; null, and an error, if there is none or no single one. If the input
/// holds no Topology, the one that is derived from node labels stands for any.
const TopologySpec* GroupLevels::find(std::size_t i) {
  std::string& name = groups_[i].topology.topology;
  const Where& where = written_.places[i].topology;
  if (topologies_.size() == 1 && (name.empty() || topologies_[0].derived)) {
    if (!name.empty()) derived_for_.insert(std::exchange(name, {}));
    return &topologies_[0];
  }
  const auto found =
      std::find_if(topologies_.begin(), topologies_.end(),
                   [&](const TopologySpec& one) { return !name.empty() && one.name == name; });
  if (found != topologies_.end()) return &*found;
  if (names_.empty()) {
    for (const TopologySpec& one : topologies_) names_.push_back(one.name);
  }
  if (name.empty()) {
    invalid(where, "Required value: the input has several topologies: " + shown_names(names_));
  } else if (was_refused(name)) {
    invalid(where,
            "Invalid value: " + in_quotes(name) + ": this Topology was refused with an error");
  } else {
    invalid(where, "Invalid value: " + in_quotes(name) +
                       ": no Topology of the input has this name" +
                       context_.speller.did_you_mean(name, names_));
  }
  return nullptr;
}

std::optional<int> GroupLevels::level(const TopologySpec& topology, std::optional<Symbol>& name,
                                      const Where& where) {
  if (!name) return std::nullopt;
  const std::optional<int> found = topology.find_level(name->view());
  if (found) {
    name = topology.levels[static_cast<std::size_t>(*found)].label;
    return found;
  }
  const std::vector<core::AdmissionCheckRecord>& checks = context_.inventory.checks;
  const bool may_come_with_nodes = std::any_of(checks.begin(), checks.end(), [](const auto& each) {
    return each.controller == core::kProvisioningController;
  });
  if (topology.derived && (may_come_with_nodes || context_.further_levels.contains(*name)))
    return std::nullopt;
  std::vector<std::string> shown, known;
  for (const topology::TopologyLevel& one : topology.levels) {
    shown.push_back(one.alias.empty() ? one.label.str() : one.alias);
    known.push_back(one.label.str());
    if (!one.alias.empty()) known.push_back(one.alias);
  }
  invalid(where, "Invalid value: " + in_quotes(name->view()) + ": topology " + topology.name +
                     " has no such level (levels: " + shown_names(shown) + ")" +
                     context_.speller.did_you_mean(name->view(), known));
  return std::nullopt;
}

void GroupLevels::resolve(std::size_t i) {
  solver::GroupTopology& asked = groups_[i].topology;
  std::vector<std::pair<std::optional<Symbol>*, const Where*>> annotated;
  for (const auto& [name, word] : {std::pair(&groups_[i].exclusive.level, GroupWord::kExclusive),
                                   std::pair(&groups_[i].spread.level, GroupWord::kSpread),
                                   std::pair(&groups_[i].balance, GroupWord::kBalance)}) {
    if (*name)
      annotated.emplace_back(name, &written_.annotated.at({static_cast<std::uint32_t>(i), word}));
  }
  if (!asked.required && !asked.preferred) {
    if (annotated.empty()) return;
    if (asked.topology.empty()) asked.topology = nearest_topology(i);
    written_.places[i].topology = *annotated.front().second;
  }
  Ranks& ranks = ranks_[i];
  ranks.topology = find(i);
  if (ranks.topology == nullptr) return;
  ranks.required = level(*ranks.topology, asked.required, written_.places[i].required);
  ranks.preferred = level(*ranks.topology, asked.preferred, written_.places[i].preferred);
  for (const auto& [name, where] : annotated) level(*ranks.topology, *name, *where);
}

/// For a group without a constraint: the topology of the nearest group above, else of the first
/// below.
std::string GroupLevels::nearest_topology(std::size_t i) const {
  for (std::size_t at = i; at != 0;) {
    at = groups_[at].parent;
    if (!groups_[at].topology.topology.empty()) return groups_[at].topology.topology;
  }
  for (std::size_t at = i; at < groups_[i].end; ++at) {
    if (!groups_[at].topology.topology.empty()) return groups_[at].topology.topology;
  }
  return {};
}

/// A level that is coarser than one that holds already is legal and adds
/// nothing.
void GroupLevels::tell_useless(std::size_t i) {
  const Ranks& own = ranks_[i];
  const auto tell = [&](const Where& where, const std::string& message) {
    context_.warnings.push_back({ErrorCode::kInvalidInput, message, where});
  };
  if (own.preferred && own.required && *own.preferred < *own.required) {
    tell(written_.places[i].preferred,
         "is coarser than the required level of the group and adds nothing");
  }
  if (!own.required) return;
  for (std::size_t at = i; at != 0;) {
    at = groups_[at].parent;
    const Ranks& above = ranks_[at];
    if (above.topology != own.topology || !above.required) continue;
    if (*own.required < *above.required) {
      tell(written_.places[i].required,
           "is coarser than the required level of " +
               (at == 0 ? std::string("the whole gang") : "group " + in_quotes(groups_[at].name)) +
               " and adds nothing");
    }
    return;
  }
}

/// `records` are sorted by `key_of`.
template <class Record, class Key, class KeyOf>
const Record* sorted_find(const std::vector<Record>& records, const Key& key, const KeyOf& key_of) {
  const auto at = std::partition_point(records.begin(), records.end(),
                                       [&](const Record& each) { return key_of(each) < key; });
  return at != records.end() && key_of(*at) == key ? &*at : nullptr;
}

/// Adds those of the flavors of the workload's queue, in its order.
void add_queue_topologies(const core::Inventory& inventory, const core::Workload& workload,
                          std::vector<std::string_view>& names) {
  const auto name = [](const auto& each) { return std::string_view(each.name); };
  const core::ClusterQueueRecord* queue = cluster_queue_of(inventory, workload);
  if (queue == nullptr) return;
  for (const core::ResourceGroup& group : queue->groups) {
    for (const core::FlavorQuotas& each : group.flavors) {
      if (const auto* flavor = sorted_find(inventory.flavors, each.flavor, name))
        names.push_back(flavor->topology);
    }
  }
}

}  // namespace

const core::ClusterQueueRecord* cluster_queue_of(const core::Inventory& inventory,
                                                 const core::Workload& workload) {
  const auto* local =
      sorted_find(inventory.local_queues, std::tie(workload.namespace_name, workload.queue),
                  [](const auto& each) { return std::tie(each.namespace_name, each.name); });
  if (local == nullptr) return nullptr;
  return sorted_find(inventory.cluster_queues, local->cluster_queue,
                     [](const auto& each) { return std::string_view(each.name); });
}

const TopologySpec* own_topology(const core::Inventory& inventory, const core::Workload& workload) {
  const std::vector<TopologySpec>& all = inventory.topologies;
  if (all.size() < 2) return all.empty() ? nullptr : all.data();
  std::vector<std::string_view> names;
  std::set<std::string_view> levels;
  for (const solver::GangGroup& group : workload.gang.groups) {
    if (names.empty() && !group.topology.topology.empty()) names.push_back(group.topology.topology);
    for (const std::optional<Symbol>& level : group.levels()) {
      if (level && group.topology.topology.empty()) levels.insert(level->view());
    }
  }
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    for (const solver::SliceLayer& layer : pods.topology.layers) levels.insert(layer.level.view());
  }
  add_queue_topologies(inventory, workload, names);
  const auto rank = [&](const TopologySpec& each) {
    const bool lacks = std::any_of(levels.begin(), levels.end(),
                                   [&](std::string_view level) { return !each.find_level(level); });
    return std::pair(lacks, std::find(names.begin(), names.end(), each.name) - names.begin());
  };
  return &*std::min_element(all.begin(), all.end(),
                            [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
}

void resolve_group_levels(ReadContext& context, const ObjectHeader& header, WrittenLevels& written,
                          core::Workload& workload) {
  if (!context.inventory.topologies.empty())
    GroupLevels(context, header, written, workload).resolve();
}

bool is_only_topology(const TopologySpec& topology, const core::Inventory& inventory,
                      const core::Workload& workload) {
  std::vector<std::string_view> names;
  add_queue_topologies(inventory, workload, names);
  if (names.empty()) {
    for (const core::FlavorRecord& flavor : inventory.flavors) names.push_back(flavor.topology);
  }
  return std::all_of(names.begin(), names.end(), [&](std::string_view name) {
    return topology.derived ? !name.empty() && name != core::kAddedTopology : name == topology.name;
  });
}

}  // namespace tessera::ingest
