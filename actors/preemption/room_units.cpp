// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/room_units.h"

#include <algorithm>
#include <map>

#include "actors/slots/gang_rules.h"
#include "topology/closed_cells.h"

namespace tessera::core {
namespace {

/// A SharedDomain whose level is known.
struct LevelRule {
  int level = 0;
  std::int64_t size = INT64_MAX;
  std::string owner = {};

  bool is_slice() const { return size != INT64_MAX; }
};

class UnitBuilder {
 public:
  UnitBuilder(const solver::Gang& gang, const solver::FlavorView& view,
              const topology::Capacity& capacity)
      : gang_(gang), view_(view), capacity_(capacity), rules_(shared_domains(gang)) {}

  void add(const WantedPods& wanted) {
    const solver::PodSet& pod_set = gang_.pod_sets[wanted.pod_set];
    const auto need = room_need(gang_, wanted.pod_set, pod_set.count, view_, capacity_);
    if (!need) return;
    const std::vector<LevelRule> rules = open_rules(wanted, need->rack_level);
    const LevelRule inner = rules.empty() ? LevelRule{view_.tree().leaf_level(), 1} : rules.back();
    UnitGroup::Units pod{{need->filter, need->per_pod, inner.level, 1},
                         1,
                         pod_set.request.get(topology::gpu_resource())};
    pod.unit.per_pod.emplace_back(topology::slots_row(capacity_), 1);
    const bool lies_anywhere = rules.empty() || (rules.size() == 1 && inner.is_slice());
    if (lies_anywhere) return add_pods(drafts_[{wanted.within, "", 0}], pod, inner, wanted.pods);
    const LevelRule& outer = rules.front();
    for (std::int64_t first = 0; first < wanted.pods;
         first = topology::saturating_add(first, outer.size)) {
      Draft& draft = drafts_[{wanted.within, outer.owner, first}];
      draft.group.level = outer.level;
      add_pods(draft, pod, inner, std::min(outer.size, wanted.pods - first));
    }
  }

  std::vector<UnitGroup> finish() {
    std::vector<UnitGroup> groups;
    std::map<std::optional<topology::DomainId>, UnitGroup> loose;
    for (auto& [key, draft] : drafts_) {
      UnitGroup& group = draft.group;
      group.within = std::get<0>(key);
      for (const auto& [owner, joint] : draft.joint) add_units(group, joint.as_unit());
      const UnitGroup::Units& first = group.units.front();
      const bool is_one_unit =
          group.units.size() == 1 && first.count == 1 && group.level == first.unit.level;
      if (group.level && !is_one_unit) {
        groups.push_back(std::move(group));
        continue;
      }
      loose[group.within].within = group.within;
      for (const UnitGroup::Units& each : group.units) add_units(loose[group.within], each);
    }
    for (auto& [within, group] : loose) groups.push_back(std::move(group));
    for (UnitGroup& group : groups)
      std::stable_sort(group.units.begin(), group.units.end(), is_larger);
    std::stable_sort(groups.begin(), groups.end(), [](const UnitGroup& a, const UnitGroup& b) {
      return is_larger(a.units.front(), b.units.front());
    });
    return groups;
  }

 private:
  /// The pod sets that must share one domain.
  struct Joint {
    UnitGroup::Units largest_pod;
    std::int64_t pods = 0, gpus = 0;  // The pods are those of the largest kind.

    UnitGroup::Units as_unit() const {
      const std::int64_t each = largest_pod.gpus;
      return of_pods(largest_pod, each == 0 ? pods : (gpus - 1) / each + 1, 1);
    }
  };
  struct Draft {
    UnitGroup group;
    std::map<std::string, Joint> joint;  // by owner
  };

  static bool is_larger(const UnitGroup::Units& a, const UnitGroup::Units& b) {
    return std::tie(a.gpus, a.unit.pods) > std::tie(b.gpus, b.unit.pods);
  }

  static UnitGroup::Units of_pods(UnitGroup::Units pod, std::int64_t pods, std::int64_t count) {
    pod.unit.pods = pods;
    pod.gpus = topology::saturating_mul(pod.gpus, pods);
    pod.count = count;
    return pod;
  }

  static void add_units(UnitGroup& group, const UnitGroup::Units& more) {
    if (more.count == 0 || more.unit.pods == 0) return;
    const auto same = std::find_if(group.units.begin(), group.units.end(),
                                   [&](const auto& each) { return each.unit == more.unit; });
    if (same == group.units.end()) return group.units.push_back(more);
    same->count += more.count;
  }

  static void add_pods(Draft& draft, const UnitGroup::Units& pod, const LevelRule& rule,
                       std::int64_t pods) {
    if (rule.is_slice()) {
      add_units(draft.group, of_pods(pod, rule.size, pods / rule.size));
      return add_units(draft.group, of_pods(pod, pods % rule.size, 1));
    }
    Joint& joint = draft.joint[rule.owner];
    joint.gpus = topology::saturating_add(joint.gpus, topology::saturating_mul(pod.gpus, pods));
    if (std::tie(pod.gpus, pods) > std::tie(joint.largest_pod.gpus, joint.pods))
      std::tie(joint.largest_pod, joint.pods) = std::tie(pod, pods);
  }

  /// Returns the widest rule of each level that is still to be chosen, from the top to the racks.
  std::vector<LevelRule> open_rules(const WantedPods& wanted, int rack_level) const {
    const int chosen = wanted.within ? view_.tree().level_of(*wanted.within) : -1;
    std::map<int, LevelRule> by_level;
    for (const SharedDomain& each : rules_[wanted.pod_set]) {
      const std::optional<int> level = view_.tree().topology().find_level(each.level.view());
      if (level && *level > chosen && *level <= rack_level)
        by_level[*level] = {*level, each.size, each.owner};
    }
    std::vector<LevelRule> rules;
    rules.reserve(by_level.size());
    for (auto& [level, rule] : by_level) rules.push_back(std::move(rule));
    return rules;
  }

  const solver::Gang& gang_;
  const solver::FlavorView& view_;
  const topology::Capacity& capacity_;
  const std::vector<std::vector<SharedDomain>> rules_;
  /// By the domain that is given, and the owner and the first rank of the highest rule.
  std::map<std::tuple<std::optional<topology::DomainId>, std::string, std::int64_t>, Draft> drafts_;
};

}  // namespace

RoomUnits room_units(const Demand& demand, const topology::Capacity& capacity) {
  const solver::Gang& gang = demand.workload->gang;
  const auto size_of = [&](const WantedPods& each) {
    const std::int64_t gpus = gang.pod_sets[each.pod_set].request.get(topology::gpu_resource());
    return std::pair(topology::saturating_mul(gpus, each.pods), each.pods);
  };
  const auto largest =
      std::max_element(demand.wanted.begin(), demand.wanted.end(),
                       [&](const auto& a, const auto& b) { return size_of(a) < size_of(b); });
  if (largest == demand.wanted.end()) return {};
  UnitBuilder builder(gang, *largest->view, capacity);
  for (const WantedPods& each : demand.wanted) {
    if (each.view == largest->view) builder.add(each);
  }
  return {largest->view, builder.finish()};
}

}  // namespace tessera::core
