// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/repair/repair_plan.h"

#include "actors/planner/policies/preemptor.h"
#include "actors/planner/repair/replacing.h"
#include "actors/planner/repair/slot_preemption.h"
#include "actors/planner/repair/slot_search.h"
#include "actors/queues/admission_checks.h"

namespace tessera::core {
namespace {

using Stage = RepairTerms::Stage;

/// Kubernetes removes these taints some seconds after a node is ready again. A new gang tolerates
/// them meanwhile, and would take the node before an open slot can move there.
Admitted tolerating_recovery(Admitted gang) {
  std::vector<Slot> slots = slots_of(*gang.admission);
  for (Slot& slot : slots) {
    if (!slot.wanted) continue;
    const auto shape = std::make_shared<PodShape>(*slot.wanted);
    for (const char* key : {"node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"})
      shape->filter.tolerations.push_back(
          {topology::AskedText(key), topology::TolerationOperator::kExists, {}, {}, {}});
    slot.wanted = shape;
  }
  gang.admission = std::make_shared<Admission>(with_slots(*gang.admission, std::move(slots)));
  return gang;
}

bool is_listed(const std::vector<std::pair<std::int64_t, std::int64_t>>& slots, const Slot& slot) {
  return std::binary_search(slots.begin(), slots.end(),
                            std::pair(static_cast<std::int64_t>(slot.pod_set), slot.rank));
}

bool may_move_more(const RepairTerms& terms) { return terms.moves_whole || !terms.stopped.empty(); }

/// Returns true if the slot has a host, but may leave it together with the open slots.
bool may_follow(const RepairTerms& terms, const Slot& slot) {
  return !slot.wanted && (terms.moves_whole || is_listed(terms.stopped, slot));
}

/// Opens those slots too. Their pods are expected to tolerate what those of the open ones do.
Admitted with_followers_open(Admitted gang) {
  std::vector<Slot> slots = slots_of(*gang.admission);
  std::map<std::size_t, topology::NodeFilter> filters;  // by pod set
  for (const Slot& slot : slots) {
    if (slot.wanted) filters.try_emplace(slot.pod_set, slot.wanted->filter);
  }
  const std::vector<topology::Toleration> tolerations = filters.begin()->second.tolerations;
  ShapePtr last;
  for (Slot& slot : slots) {
    if (!may_follow(gang.workload->status.repair, slot)) continue;
    const auto [filter, is_new] =
        filters.try_emplace(slot.pod_set, gang.workload->gang.pod_sets[slot.pod_set].filter);
    if (is_new && filter->second.tolerations.empty()) filter->second.tolerations = tolerations;
    PodShape shape{slot.charged->request, slot.charged->quota, filter->second};
    if (!last || *last != shape) last = std::make_shared<PodShape>(std::move(shape));
    slot.wanted = last;
  }
  gang.admission = std::make_shared<Admission>(with_slots(*gang.admission, std::move(slots)));
  return gang;
}

bool is_complete(const Replacement& found) {
  return found.admission && !found.admission->has_open_slots();
}

bool has_same_slots(const Admission& a, const Admission& b) {
  const std::vector<Slot> own = slots_of(a), other = slots_of(b);
  return std::equal(
      own.begin(), own.end(), other.begin(), other.end(), [](const Slot& x, const Slot& y) {
        return x.pod_set == y.pod_set && x.host == y.host && same_shape(x.charged, y.charged);
      });
}

class RepairTurns {
 public:
  RepairTurns(const PlanContext& context, const ExchangeAdmission& exchange)
      : context_(context), exchange_(exchange), usage_(context.worlds->current()) {}

  /// The gangs that can be completed go first, and may take the free nodes that others held.
  RepairPlan run(std::span<const Replace> asked) {
    for (const Replace& each : asked) {
      if (each.terms) take_terms(each.gang, *each.terms);
      const Promise* old = promise_of(each.gang);
      if (old != nullptr && old->holds_free_nodes()) usage_.end_promise(each.gang);
    }
    std::vector<const Replace*> repairs, admissions;
    for (const Replace& each : asked)
      (is_like_admission(each.gang) ? admissions : repairs).push_back(&each);
    serve(repairs);
    serve(admissions);
    return std::move(out_);
  }

 private:
  /// Returns true for a gang that has not run, and for a PodGroup that would give its open slots up
  /// and grow again. They take no node that a damaged gang can hold.
  bool is_like_admission(GangId gang) const {
    const Admitted own = held(gang);
    const RepairTerms& terms = own.workload->status.repair;
    return terms.stage == Stage::kUndamaged &&
           (terms.without_failure || own.workload->is_made_of_pods()) &&
           context_.options->profile.open_slots != config::OpenSlots::kMove;
  }

  void serve(const std::vector<const Replace*>& asked) {
    for (const Replace* each : asked) {
      if (victims_.contains(each->gang)) continue;
      if (held(each->gang).admission->has_open_slots()) {
        complete(held(each->gang));
      } else {
        replace_hosts(*each);
      }
    }
    for (Replacement& failure : std::exchange(incomplete_, {})) {
      if (victims_.contains(failure.gang)) continue;
      move_independent_slots(held(failure.gang));
      const Admitted gang = held(failure.gang);
      hold_free_nodes(gang);
      if (gang.admission->has_open_slots()) take(std::move(failure));
    }
  }

  /// The room that is held for the gang's growth serves its repair first.
  void replace_hosts(const Replace& asked) {
    const bool has_promise = usage_.has_promise(asked.gang);
    usage_.end_promise(asked.gang);
    take(plan_replacement(context_, asked));
    if (!has_promise) return;
    const auto& [workload, promise] = context_.preemptions->promises.at(asked.gang);
    usage_.promise(asked.gang, *workload, promise->admission);
  }

  Admitted held(GangId gang) const {
    Admitted own = context_.worlds->live().at(gang);
    if (const auto revised = with_terms_.find(gang); revised != with_terms_.end())
      own.workload = revised->second;
    return own;
  }

  void take_terms(GangId gang, const RepairTerms& terms) {
    const auto revised = std::make_shared<Workload>(*held(gang).workload);
    revised->status.repair = terms;
    with_terms_[gang] = revised;
  }

  const Promise* promise_of(GangId gang) const {
    if (context_.preemptions == nullptr || !context_.preemptions->promises.contains(gang))
      return nullptr;
    const Promise& promise = *context_.preemptions->promises.at(gang).promise;
    return promise.repairs ? &promise : nullptr;
  }

  Preemptor& preemptor() { return preemptor_ ? *preemptor_ : preemptor_.emplace(context_); }

  static SlotFilter independent_slots(const RepairTerms& terms) {
    return [&terms](const Slot& slot) {
      return terms.stage == Stage::kUndamaged || is_listed(terms.independent, slot);
    };
  }

  static SlotFilter entitled_slots(const RepairTerms& terms) {
    return terms.stage == Stage::kOverdue ? independent_slots(terms) : any_slot;
  }

  void take(Replacement found) {
    if (found.admission) {
      found.rejection.reset();
      exchange_(found.gang, found.admission);
    }
    out_.replacements.push_back(std::move(found));
  }

  /// A null preemption ends the promise.
  void set_promise(const Admitted& gang, std::shared_ptr<const Preemption> preemption) {
    if (!preemption && promise_of(gang.gang) == nullptr) return;
    RefusedWorkload& change = out_.promises.emplace_back();
    change.gang = gang.gang;
    change.workload = gang.workload;
    change.cluster_queue = gang.admission->cluster_queue;
    change.reason = Reason::kNodeHealth;
    change.grows = true;
    change.preemption = std::move(preemption);
  }

  Replacement search_all(const Admitted& gang) const {
    SlotSearch search(context_, gang);
    search.move_together(entitled_slots(gang.workload->status.repair));
    return search.result();
  }

  /// Calls `search` with a gang whose restarting slots are all open, while their nodes are free.
  template <class Search>
  auto as_a_whole(const Admitted& gang, const Search& search) {
    const RepairTerms& terms = gang.workload->status.repair;
    std::vector<Slot> slots = slots_of(*gang.admission);
    std::erase_if(slots, [&](const Slot& each) { return !may_follow(terms, each); });
    Held room =
        terms.moves_whole
            ? usage_.held().at(gang.gang)
            : usage_.held_of_part(*gang.workload, with_slots(*gang.admission, std::move(slots)));
    room.quota.clear();
    Trial trial(usage_);
    trial.release(trial.keep(std::move(room)));
    return search(with_followers_open(gang));
  }

  enum class Nodes : std::uint8_t { kExisting, kAlsoOrdered };

  /// A slot never leaves its flavor, so such a gang must give its admission up.
  bool fits_other_flavor(const Admitted& gang, Nodes nodes) {
    if (!gang.workload->status.repair.moves_whole) return false;
    const Directory::Entry entry = context_.definitions->directory.enter(*gang.workload);
    if (entry.reason != Reason::kNone || context_.definitions->flavors.size() < 2) return false;
    const std::optional<PlanQueue> existing =
        with_existing_nodes(*entry.queue, context_.definitions->flavors);
    // Without ordered nodes, the test for existing nodes has had the same result.
    if (nodes == Nodes::kAlsoOrdered && !existing) return false;
    const PlanQueue& queue = nodes == Nodes::kExisting && existing ? *existing : *entry.queue;
    Trial trial(usage_);
    trial.release(usage_.held().at(gang.gang));
    const Attempt attempt = context_.planner->evaluate(
        *AsPlanned(*AsPlanned::without_siblings(*gang.workload, *entry.queue, context_),
                   AllowedDomains(context_, *gang.workload, *entry.queue, gang.admission.get())
                       .required()),
        queue, usage_, context_.rule());
    const auto keeps_flavors = [](const PodSetDecision& now, const PodSetAssignment& before) {
      const auto was_held = [&](const auto& one) {
        return std::any_of(before.flavors.begin(), before.flavors.end(),
                           [&](const auto& other) { return other.flavor == one.flavor; });
      };
      return now.count == 0 || before.count == 0 ||
             std::all_of(now.flavors.begin(), now.flavors.end(), was_held);
    };
    const std::vector<PodSetAssignment>& before = gang.admission->pod_sets;
    return attempt.placed && !std::equal(attempt.pod_sets.begin(), attempt.pod_sets.end(),
                                         before.begin(), before.end(), keeps_flavors);
  }

  void complete(const Admitted& gang) {
    usage_.end_promise(gang.gang);
    Replacement found = search_all(gang);
    if (may_move_more(gang.workload->status.repair) && !is_complete(found)) {
      Replacement whole = as_a_whole(gang, [&](const Admitted& open) { return search_all(open); });
      whole.hosts = found.hosts;
      if (is_complete(whole)) found = std::move(whole);
    }
    if (is_complete(found)) {
      take(std::move(found));
      return set_promise(gang, nullptr);
    }
    Replacement failure{.gang = gang.gang,
                        .result = Replacement::Result::kFailed,
                        .hosts = found.hosts,
                        .rejection = found.rejection};
    if (promise_stands(gang)) {
      usage_.promise(gang.gang, *gang.workload, promise_of(gang.gang)->admission);
    } else if (fits_other_flavor(gang, Nodes::kExisting)) {
      failure.evicts = true;
    } else {
      preempt(gang, failure);
      failure.evicts =
          has_no_victims(gang, failure) && fits_other_flavor(gang, Nodes::kAlsoOrdered);
    }
    if (failure.evicts) return take(std::move(failure));
    (usage_.has_promise(gang.gang) ? out_.replacements : incomplete_).push_back(std::move(failure));
  }

  static bool may_search_victims(const RepairTerms& terms) {
    return terms.stage == Stage::kPreempts || terms.stage == Stage::kAwaitsPods;
  }

  /// Returns false also if the gang has not been allowed to search for victims yet.
  bool has_no_victims(const Admitted& gang, const Replacement& failure) const {
    const bool never_preempts = context_.options->profile.open_slots != config::OpenSlots::kPreempt;
    return (never_preempts || may_search_victims(gang.workload->status.repair)) &&
           !failure.will_preempt && !usage_.has_promise(gang.gang);
  }

  /// Returns true if the gang still waits for victims whose nodes would complete it.
  bool promise_stands(const Admitted& gang) {
    const Promise* old = promise_of(gang.gang);
    if (old == nullptr || old->waits_for.empty()) return false;
    const std::set<GangId>& claimed = preemptor().claimed();
    const bool has_victims = std::any_of(claimed.begin(), claimed.end(), [&](GangId each) {
      return std::binary_search(old->waits_for.begin(), old->waits_for.end(),
                                held(each).workload->key());
    });
    const std::vector<Slot> slots = slots_of(*gang.admission);
    const auto open = std::count_if(slots.begin(), slots.end(),
                                    [](const Slot& each) { return each.wanted != nullptr; });
    return has_victims && open == old->admission.pods() &&
           !Refit(context_, *gang.workload, old->admission).is_stale();
  }

  void preempt(const Admitted& gang, Replacement& failure) {
    const RepairTerms& terms = gang.workload->status.repair;
    if (!may_search_victims(terms)) return;
    const SlotSearch search(context_, gang);
    const PlanQueue* queue = search.queue();
    // A queue on Hold stops only new admissions.
    const Reason reason = context_.definitions->directory.enter(*gang.workload).reason;
    if (queue == nullptr || (reason != Reason::kNone && reason != Reason::kQueueStopped)) return;
    Admitted repaired = gang;
    const auto find_victims = [&](const Admitted& tried) {
      repaired = tried;
      return preempt_for_slots(context_, preemptor(), tried, search.workload(), *queue);
    };
    const auto find_for_slots_or_whole = [&] {
      std::optional<Preemption> found = find_victims(gang);
      return !found && may_move_more(terms) ? as_a_whole(gang, find_victims) : found;
    };
    std::optional<Preemption> found;
    if (preemptor().may_preempt(*queue)) found = find_for_slots_or_whole();
    if (!found && !terms.without_failure && preemptor().may_displace(*gang.workload, *queue))
      found =
          preemptor().displacing(context_.options->profile.protected_gpus, find_for_slots_or_whole);
    failure.retry_at = preemptor().retry_at();
    if (!found) return;
    failure.will_preempt = !found->victims.empty() && terms.stage == Stage::kAwaitsPods;
    if (failure.will_preempt) return;
    if (repaired.admission != gang.admission)
      take({.gang = gang.gang,
            .result = Replacement::Result::kReplaced,
            .hosts = failure.hosts,
            .admission = repaired.admission});
    for (const Victim& each : found->victims) victims_.insert(each.held.gang);
    set_promise(gang, preemptor().commit(gang.gang, *gang.workload, *queue, *std::move(found)));
  }

  Replacement search_independent(const Admitted& gang) const {
    const SlotFilter chosen = independent_slots(gang.workload->status.repair);
    SlotSearch search(context_, gang);
    search.move_together(chosen);
    if (context_.options->profile.open_slots != config::OpenSlots::kMove)
      search.move_singly(chosen);
    return search.result();
  }

  void move_independent_slots(const Admitted& gang) {
    Replacement found = search_independent(gang);
    if (found.admission) take(std::move(found));
  }

  /// The slots of an undamaged gang move at once, so they hold only nodes that are still tainted.
  Admission search_free_nodes(const Admitted& gang) const {
    const RepairTerms& terms = gang.workload->status.repair;
    const bool may_hold = context_.options->profile.open_slots != config::OpenSlots::kMove;
    if (!may_hold || !gang.admission->has_open_slots()) return {};
    SlotSearch search(context_, tolerating_recovery(gang));
    search.move_together(entitled_slots(terms));
    search.move_singly(entitled_slots(terms));
    if (terms.stage != Stage::kUndamaged && terms.stage != Stage::kOverdue)
      search.return_to_former_hosts();
    return search.moved();
  }

  void hold_free_nodes(const Admitted& gang) {
    Admission nodes = search_free_nodes(gang);
    if (nodes.pods() == 0) return set_promise(gang, nullptr);
    usage_.promise(gang.gang, *gang.workload, nodes);
    const Promise* old = promise_of(gang.gang);
    if (old != nullptr && old->holds_free_nodes() && has_same_slots(old->admission, nodes)) return;
    const auto promise = std::make_shared<Promise>(Promise{std::move(nodes), {}, true, true});
    set_promise(gang, std::make_shared<Preemption>(Preemption{{}, promise, {}, true}));
  }

  const PlanContext& context_;
  const ExchangeAdmission& exchange_;
  ClusterUsage& usage_;
  std::optional<Preemptor> preemptor_;
  std::map<GangId, std::shared_ptr<const Workload>> with_terms_;  // Replace::terms gives these.
  std::set<GangId> victims_;
  std::vector<Replacement> incomplete_;
  RepairPlan out_;
};

}  // namespace

bool RepairPlan::has_victims() const {
  return std::any_of(promises.begin(), promises.end(), [](const RefusedWorkload& each) {
    return each.preemption && !each.preemption->victims.empty();
  });
}

bool RepairPlan::moves_gangs() const {
  const auto moves = [](const Replacement& each) { return each.admission != nullptr; };
  return !promises.empty() || std::any_of(replacements.begin(), replacements.end(), moves);
}

PreemptionState RepairPlan::applied_to(PreemptionState state) const {
  for (const RefusedWorkload& each : promises) {
    state.promises.erase(each.gang);
    if (each.preemption) state.promises[each.gang] = {each.workload, each.preemption->promise};
  }
  return state;
}

RepairPlan plan_repairs(const PlanContext& context, std::span<const Replace> asked,
                        const ExchangeAdmission& exchange) {
  return RepairTurns(context, exchange).run(asked);
}

YieldedNodes::YieldedNodes(const PlanContext& context, std::int64_t priority) : context_(context) {
  if (context.preemptions == nullptr) return;
  for (const auto& [gang, promised] : context.preemptions->promises) {
    if (promised.promise->holds_free_nodes() && promised.workload->priority < priority)
      context.worlds->current().end_promise(gangs_.emplace_back(gang));
  }
}

YieldedNodes::~YieldedNodes() {
  for (const GangId gang : gangs_) {
    const auto& [workload, promise] = context_.preemptions->promises.at(gang);
    context_.worlds->current().promise(gang, *workload, promise->admission);
  }
}

}  // namespace tessera::core
