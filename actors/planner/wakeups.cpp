// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/wakeups.h"

#include <algorithm>

#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/policies/backfill.h"
#include "actors/planner/policies/preemptor.h"
#include "model/siblings.h"
#include "topology/nodes/locks.h"

namespace tessera::core {
namespace {

using topology::Basis;

/// What changes mean for the number of pods of a gang that some node takes.
struct RoomEffect {
  bool gains = false, loses = false;
};

/// The most of a resource that the pods of a gang can use on a cell, before or after a change and
/// whoever is evicted. Their other resources limit how many they are.
std::int64_t most_use(const solver::Gang& gang, Symbol resource, topology::CellId cell,
                      const Amounts& freed, const topology::Capacity& capacity) {
  const auto most_free = [&](Symbol of) {
    return std::max<std::int64_t>(
        0, topology::saturating_sub(capacity.amount(Basis::kEmpty, of, cell),
                                    std::min<std::int64_t>(0, freed.get(of))));
  };
  std::int64_t sum = 0;
  for (const solver::PodSet& pod_set : gang.pod_sets) {
    const bool is_slot = resource == topology::pods_resource();
    const std::int64_t each = topology::saturating_add(pod_set.request.get(resource), is_slot);
    if (each <= 0) continue;
    std::int64_t pods = most_free(topology::pods_resource());
    for (const topology::Amount& amount : pod_set.request) {
      if (amount.value > 0 && !topology::is_lock(amount.resource))
        pods = std::min(pods, most_free(amount.resource) / amount.value);
    }
    sum = topology::saturating_add(sum, topology::saturating_mul(pods, each));
  }
  return sum;
}

/// A change of a resource does not matter if the gang had all that it can use, and still has.
void add_amounts(const solver::Gang& gang, topology::CellId cell, const Amounts& freed,
                 const topology::Capacity& capacity, RoomEffect& effect) {
  const bool is_alone =
      capacity.cells().nodes(cell).size() == 1 && !capacity.cells().any_observers();
  for (const auto& [resource, amount] : freed) {
    if (amount == 0) continue;
    const std::int64_t use = most_use(gang, resource, cell, freed, capacity);
    const std::int64_t least_free = topology::saturating_sub(
        capacity.amount(Basis::kFree, resource, cell), std::max<std::int64_t>(0, amount));
    if (!is_alone || (use > 0 && (least_free < use || topology::is_lock(resource))))
      (amount > 0 ? effect.gains : effect.loses) = true;
  }
}

/// The parts of a gang tree and the levels of a ComputeDomain depend on which nodes the gang could
/// ever use, and growth depends on the nodes that it holds. So even a loss may help.
bool adapts_to_nodes(const Sleeper& sleeper) {
  return sleeper.workload->gang.is_tree() || !sleeper.workload->compute_domain.empty() ||
         sleeper.grows;
}

class Wakeups {
 public:
  Wakeups(const CapacityChanges& changes, Provisional provisional, const PlanContext& context)
      : changes_(changes),
        context_(context),
        usage_(context.worlds->current()),
        preemptor_(context) {
    for (const auto& [node, change] : changes.nodes) {
      if (!change.before) continue;
      ++new_records_;
      const auto state = [](const topology::NodeRecord& of) {
        return std::tie(of.ready, of.unschedulable, of.taints, of.allocatable, of.capacity);
      };
      has_new_health_ = has_new_health_ || state(*change.before) != state(record_of(node));
    }
    wakes_provisional_ =
        provisional == Provisional::kOutdated || has_new_health_ || may_move_reservation();
  }

  bool helps(const Sleeper& sleeper) {
    const Workload& workload = *sleeper.workload;
    const PlanQueue& queue = *context_.definitions->queues[sleeper.id.queue];
    if (may_get_other_reason(workload) || may_get_other_domains(sleeper)) return true;
    if (changes_.quota && sleeper.hope.lacked_quota) return true;
    // Such a gang may become the holder of a reservation although it cannot start yet.
    const bool may_reserve = context_.options->profile.reserves() && !sleeper.hope.reserves;
    if (!is_disturbed(sleeper, queue) && !sees_change(sleeper, may_reserve)) return false;
    return may_reserve || sleeper.grows || sleeper.hope.displaces ||
           !preemptor_.may_preempt(queue) ||
           preemptor_.could_make_room(*AsPlanned(workload, queue, context_), queue);
  }

 private:
  const topology::NodeRecord& record_of(topology::NodeId node) const {
    return usage_.cluster().nodes()[index(node)];
  }

  bool may_move_reservation() const {
    const std::vector<Reservation>& all = context_.backfill->reservations();
    return std::any_of(all.begin(), all.end(), [&](const Reservation& each) {
      return sees_change({{}, each.holder.item.workload, {}}, true);
    });
  }

  /// The reason of a refusal says whether filters exclude every node.
  bool may_get_other_reason(const Workload& workload) const {
    if (new_records_ == 0 && !changes_.is_incomplete) return false;
    for (std::uint32_t f = 0; f < context_.definitions->flavors.size(); ++f) {
      for (const solver::PodSet& pod_set : workload.gang.pod_sets) {
        const solver::FlavorView* view = usage_.cluster().view_for(FlavorId{f}, pod_set);
        if (view == nullptr) continue;
        const std::int64_t excluded = view->filter_class_of(pod_set)->excluded;
        if (view->tree().leaf_count() - excluded <= new_records_ &&
            (changes_.is_incomplete || has_new_record(*view)))
          return true;
      }
    }
    return false;
  }

  bool may_get_other_domains(const Sleeper& sleeper) const {
    const Workload& workload = *sleeper.workload;
    const bool is_repelled = sleeper.hope.repelled_by != 0;
    if (!is_repelled && !has_required_rule(workload)) return false;
    const auto may_have_siblings = [&](const std::string& other) {
      return is_repelled || std::ranges::any_of(workload.sibling_rules, [&](const auto& rule) {
               return reaches(rule, workload.namespace_name, other);
             });
    };
    return new_records_ > 0 || changes_.is_incomplete ||
           std::ranges::any_of(changes_.sibling_namespaces, may_have_siblings);
  }

  bool has_new_record(const solver::FlavorView& view) const {
    return std::any_of(changes_.nodes.begin(), changes_.nodes.end(), [&](const auto& each) {
      return each.second.before && cell_in(view, each.first);
    });
  }

  std::optional<topology::CellId> cell_in(const solver::FlavorView& view,
                                          topology::NodeId node) const {
    for (const topology::CellId cell : usage_.capacity().cells().cells_of_node(node)) {
      if (view.leaf_of(cell) != UINT32_MAX) return cell;
    }
    return std::nullopt;
  }

  /// Returns true if something other than the room on the changed nodes may matter.
  bool is_disturbed(const Sleeper& sleeper, const PlanQueue& queue) const {
    const Hope& hope = sleeper.hope;
    const bool reclaims = queue.preemption.within_cohort != PreemptionPolicy::Whom::kNever;
    // The shares of KAI Queues follow the size of the cluster.
    return changes_.is_incomplete || (hope.is_provisional && wakes_provisional_) ||
           (changes_.quota && hope.quota) || (changes_.has_new_borrower && reclaims) ||
           (queue.is_kai && preemptor_.may_preempt(queue) && !changes_.nodes.empty()) ||
           (has_new_health_ && adapts_to_nodes(sleeper));
  }

  bool sees_change(const Sleeper& sleeper, bool may_reserve) const {
    const bool sees_all =
        may_reserve || sleeper.hope.placements || (new_records_ > 0 && adapts_to_nodes(sleeper));
    const std::vector<FlavorId>& hoped = sleeper.hope.flavors;
    for (std::uint32_t f = 0; f < context_.definitions->flavors.size(); ++f) {
      if (!sees_all && !std::binary_search(hoped.begin(), hoped.end(), FlavorId{f})) continue;
      for (const auto& [node, change] : changes_.nodes) {
        const RoomEffect effect = effect_of(sleeper.workload->gang, FlavorId{f}, node, change);
        if (effect.gains || (effect.loses && sees_all)) return true;
      }
    }
    return false;
  }

  RoomEffect effect_of(const solver::Gang& gang, FlavorId flavor, topology::NodeId node,
                       const CapacityChanges::Node& change) const {
    RoomEffect effect;
    const solver::FlavorView* view = usage_.cluster().view(flavor, true);
    const std::optional<topology::CellId> cell = view ? cell_in(*view, node) : std::nullopt;
    if (!cell) return effect;
    // An exclusive group keeps off the hosts on which other pods use GPUs.
    if (gang.has_exclusive_group() && change.freed.get(topology::gpu_resource()) != 0)
      return {true, true};
    add_amounts(gang, *cell, change.freed, usage_.capacity(), effect);
    if (!change.before) return effect;
    const auto& tolerations = context_.definitions->flavors[index(flavor)].record.tolerations;
    const topology::NodeRecord& now = record_of(node);
    for (const solver::PodSet& pod_set : gang.pod_sets) {
      const auto serves = [&](const topology::NodeRecord& record) {
        return topology::is_open_to(record, pod_set.filter,
                                    context_.options->profile.tolerated_cordons) &&
               topology::test_node(record, pod_set.filter, tolerations).cause ==
                   topology::FilterCause::kNone;
      };
      const bool served = serves(*change.before), serves_now = serves(now);
      effect.gains = effect.gains || (serves_now && !served);
      effect.loses = effect.loses || (served && !serves_now) ||
                     pod_set.filter.score(*change.before) != pod_set.filter.score(now);
    }
    return effect;
  }

  const CapacityChanges& changes_;
  const PlanContext& context_;
  const ClusterUsage& usage_;
  Preemptor preemptor_;
  std::int64_t new_records_ = 0;
  bool has_new_health_ = false;  // A node has changed more than its labels.
  bool wakes_provisional_ = false;
};

}  // namespace

std::vector<SleeperId> helped_by(const CapacityChanges& changes, Provisional provisional,
                                 std::span<const Sleeper> sleepers, const PlanContext& context) {
  if (sleepers.empty()) return {};
  const auto find = [&](Provisional state) {
    Wakeups wakeups(changes, state, context);
    std::vector<SleeperId> helped;
    for (const Sleeper& each : sleepers) {
      if (wakeups.helps(each)) helped.push_back(each.id);
    }
    return helped;
  };
  std::vector<SleeperId> helped = find(provisional);
  // A gang that is woken may start or evict before the others have their turn.
  return helped.empty() || provisional == Provisional::kOutdated ? helped
                                                                 : find(Provisional::kOutdated);
}

}  // namespace tessera::core
