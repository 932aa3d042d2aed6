// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/planner_state.h"

#include <algorithm>

#include "actors/capacity/state_hash.h"
#include "actors/planner/policies/promised.h"
#include "actors/planner/repair/repair_plan.h"
#include "actors/planner/rounds.h"
#include "actors/planner/sequential_plan.h"
#include "model/broken_invariant.h"
#include "topology/node_sets.h"

namespace tessera::core {
namespace {

solver::IndexLimits index_limits(const EngineOptions& options) {
  solver::IndexLimits limits;
  limits.max_keys = static_cast<std::uint32_t>(options.profile.index_max_keys);
  limits.max_age_cycles = static_cast<std::uint64_t>(options.profile.index_max_age_cycles);
  limits.threads = options.solver_threads;
  limits.parallel_leaves = options.parallel_leaves.value_or(limits.parallel_leaves);
  return limits;
}

std::set<std::string> promised_keys(const PreemptionState* state) {
  std::set<std::string> keys;
  if (state == nullptr) return keys;
  for (const auto& [gang, promised] : state->promises) keys.insert(promised.workload->key());
  return keys;
}

bool offers_unrepaired_gang(const std::vector<Window>& windows, const RepairPlan& repairs) {
  std::set<GangId> unrepaired;
  for (const Replacement& each : repairs.replacements) {
    if (each.result == Replacement::Result::kFailed) unrepaired.insert(each.gang);
  }
  const auto offers_one = [&](const Window& window) {
    return std::any_of(window.items.begin(), window.items.end(),
                       [&](const WindowItem& item) { return unrepaired.contains(item.gang); });
  };
  return !unrepaired.empty() && std::any_of(windows.begin(), windows.end(), offers_one);
}

}  // namespace

PlannerState::Model::Model(std::shared_ptr<const Definitions> from, const EngineOptions& options,
                           WorldState state, Accounting& accounting)
    : definitions(std::move(from)),
      worlds(std::move(state), definitions->flavors, definitions->inventory->topologies,
             definitions->ledger, options.profile, index_limits(options), accounting),
      planner(definitions->flavors, definitions->inventory->topologies, options.profile,
              options.provisions) {}

PlannerState::PlannerState(std::shared_ptr<const Definitions> definitions, EngineOptions options)
    : definitions_(std::move(definitions)),
      options_(std::move(options)),
      model_(std::make_unique<Model>(
          definitions_, options_, state_of(definitions_->inventory, options_.live), accounting_)) {
  accounting_.queue_warnings = definitions_->directory.warnings();
  lay_out_shards();
  if (options_.fair_use)
    use_.emplace(*options_.fair_use, options_.past_use ? *options_.past_use : UseLedger());
  // An engine with a clock learns the time with its first step.
  if (use_ && options_.now != INT64_MIN)
    use_->define(definitions_, worlds().live(), context().time());
}

void PlannerState::suppose_use(std::shared_ptr<const UseLedger> past) {
  options_.past_use = std::move(past);
  if (use_ && options_.past_use) use_->replace(*options_.past_use, context().time());
}

void PlannerState::charge(GangId gang) {
  if (use_) use_->charge(gang, worlds().live());
}

/// Names the flavors whose leaves overlap in more ways than are told apart.
void PlannerState::warn_of_tangles() {
  std::string names;
  const Cluster& cluster = worlds().cluster();
  for (std::uint32_t i = 0; i < definitions_->flavors.size(); ++i) {
    const Flavor& flavor = definitions_->flavors[i];
    if (!flavor.topology) continue;
    const std::span<const topology::CellId> cells = cluster.view(FlavorId{i}, false)->cells();
    const bool tangled = std::any_of(cells.begin(), cells.end(), [&](topology::CellId cell) {
      return cluster.cells()->is_tangled(cell);
    });
    if (tangled) names += (names.empty() ? "" : ", ") + flavor.record.name;
  }
  if (names.empty()) return;
  accounting_.queue_warnings.push_back(
      "the racks of flavors " + names + " overlap in more than " +
      std::to_string(topology::kMostUnions) +
      " ways: each flavor sees all use of the others there, so a workload may wait beside free "
      "room");
}

void PlannerState::lay_out_shards() {
  warn_of_tangles();
  std::vector<topology::TopologySpec> topologies;
  for (const Flavor& flavor : definitions_->flavors) {
    if (flavor.topology) topologies.push_back(*flavor.topology);
  }
  layout_ = ShardLayout(worlds().current().capacity().cells(), worlds().nodes(), topologies,
                        options_.shard_level);
  accounting_.shard_fault = layout_.fault();
}

std::shared_ptr<Owners> PlannerState::make_owners() {
  auto made = std::make_shared<Owners>();
  Owners& owners = *made;
  owners.cells = worlds().cluster().cells();
  const topology::CellMap& cells = worlds().current().capacity().cells();
  for (std::uint32_t s = 0; s < layout_.size(); ++s) {
    owners.shards.push_back(
        std::make_unique<ShardState>(ShardId{s}, layout_, cells, worlds().nodes()));
  }
  const Ledger& ledger = definitions_->ledger;
  for (std::uint32_t n = 0; n < ledger.node_count(); ++n) {
    const QuotaNode root = ledger.root(QuotaNode{n});
    if (owners.roots.count(root) == 0) {
      owners.roots.emplace(root, std::make_unique<RootState>(root, ledger));
    }
  }
  hand_over_others(owners);
  worlds().current().take_quota_moves();
  const auto& all_held = worlds().current().held();
  for (const GangId gang : gangs_of(all_held)) {
    const Held& held = all_held.at(gang);
    for (const Held::Pods& part : held.pods) {
      owners.shards[index(layout_.of(part.cell))]->adopt(
          gang, part.cell, held.requests[part.pod_set]->amounts, part.pods);
    }
    for (const Held::Quota& part : held.quota) {
      owners.roots.at(ledger.root(part.queue))->adopt(gang, part.queue, part.column, part.amount);
    }
  }
  hashes_ = {};
  for (std::uint32_t s = 0; s < layout_.size(); ++s) {
    hashes_.shards[ShardId{s}] = owners.shards[s]->hash();
  }
  for (const auto& [root, state] : owners.roots) hashes_.roots[root] = state->hash();
  node_hashes_.clear();
  for (std::uint32_t n = 0; n < worlds().nodes().size(); ++n) {
    const std::optional<NodeChange> change = change_of(NodeId{n});
    node_hashes_.push_back(
        change ? node_hash(NodeId{n}, change->allocatable, change->others, change->usable) : 0);
  }
  node_hashes_.resize(cells.node_count());
  return made;
}

/// Tells the new owners what pods without a workload use.
void PlannerState::hand_over_others(Owners& owners) const {
  const topology::CellMap& cells = worlds().current().capacity().cells();
  for (const auto& [node, use] : worlds().current().others().pods) {
    const std::optional<NodeChange> change = change_of(node);
    if (!change) continue;
    owners.shards[index(layout_.of(cells.cells_of_node(node).front()))]->change(*change);
  }
  for (const auto& [pod, parts] : worlds().current().others().quota) {
    for (const Held::Quota& part : parts) {
      owners.roots.at(definitions_->ledger.root(part.queue))
          ->adopt(kNoGang, part.queue, part.column, part.amount);
    }
  }
}

/// Takes the time, and what the coordinator knows of evictions and queues.
void PlannerState::take_state(const PlanRequest& request) {
  // Without a clock, all admissions have one time, later than any in the input.
  const std::int64_t now = request.now != INT64_MIN    ? request.now
                           : options_.now == INT64_MIN ? INT64_MIN
                                                       : options_.now + 1;
  if (now != now_ || !request.updates.empty()) shared_searches_.clear();
  const bool changes_admissions = !request.released.empty() || !request.adopted.empty() ||
                                  !request.shrunk.empty() ||
                                  (request.begins_instant && !new_admissions_.empty());
  if (changes_admissions || request.definitions || request.preemptions != preemptions_)
    note_moved_gangs();
  now_ = now;
  preemptions_ = request.preemptions;
  if (request.begins_instant) new_admissions_.begin_instant(promised_keys(preemptions_.get()));
  for (const auto& [queue, amounts] : request.asked) asked_[queue] = amounts;
}

/// An admission, an eviction or a promise has changed.
void PlannerState::note_moved_gangs() {
  shared_searches_.clear();
  provisional_ = Provisional::kOutdated;
}

PlanReply PlannerState::step(const PlanRequest& request) {
  PlanReply reply;
  take_state(request);
  const bool anew = !follow(request);
  if (use_) use_->define(definitions_, worlds().live(), context().time());
  const solver::Workers& workers = worlds().current().live_index().workers();
  const std::uint64_t parallel_before = workers.parallel_runs();
  reply.helped = find_helped(request, anew);
  worlds().current().end_promises();
  Outgoing outgoing(request.cycle, layout_, definitions_->ledger, !options_.ignore_quota, hashes_);
  // A node moves first, with all that is held on it. So workloads release to its new shard.
  if (!anew) tell_nodes(outgoing, reply);
  RepairPlan repairs = book_facts(request, anew ? nullptr : &outgoing);
  if (use_) {
    use_->note_arrival(request.arrival.value_or(0));
    use_->settle(context().time());
  }
  if (!repairs.promises.empty())
    preemptions_ = std::make_shared<PreemptionState>(repairs.applied_to(*preemptions_));
  if (repairs.moves_gangs()) note_moved_gangs();
  if (!std::exchange(model_->is_prepared, true)) prepare_searches();
  if (anew) {
    lay_out_shards();
    reply.owners = make_owners();
  }
  // Only the next plan knows that the victims of open slots are being evicted, and whether a gang
  // whose repair has failed is evicted or may grow.
  const bool awaits_evictions =
      repairs.has_victims() || offers_unrepaired_gang(request.windows, repairs);
  reply.plan = reply.helped.empty() && !awaits_evictions
                   ? plan(request)
                   : PlanBuilder(context(), request.windows).finish(request.cycle, INT64_MAX);
  model_->overruns.review(context(), reply.plan);
  if (!options_.profile.hold) worlds().current().end_promises();
  note_new_admissions(reply.plan);
  if (reply.plan.moves_gangs()) note_moved_gangs();
  if (reply.plan.reservations_changed) provisional_ = Provisional::kOutdated;
  reply.plan.cycle = request.cycle;
  if (use_) reply.plan.use = use_->take_changes();
  if (request.withholds_windows) reply.plan.holders.reset();
  reply.plan.replacements = std::move(repairs.replacements);
  reply.plan.refused.insert(reply.plan.refused.begin(), repairs.promises.begin(),
                            repairs.promises.end());
  tell_nodes(outgoing, reply);
  outgoing.end_releases();
  reserve(reply.plan, outgoing);
  reply.shards = outgoing.shards();
  reply.roots = outgoing.roots();
  reply.parallel_searches = workers.parallel_runs() - parallel_before;
  return reply;
}

std::vector<SleeperId> PlannerState::find_helped(const PlanRequest& request, bool anew) {
  const bool has_other_budgets =
      std::any_of(request.updates.begin(), request.updates.end(),
                  [](const Input& each) { return std::holds_alternative<BudgetUpdate>(each); });
  const bool helps_all = anew || (has_other_budgets && awaits_budget_);
  if (has_other_budgets) awaits_budget_ = false;
  const bool has_waiting_gangs = !request.windows.empty() && !request.windows.front().promised;
  const Provisional provisional =
      options_.skips_searches && !has_waiting_gangs ? provisional_ : Provisional::kOutdated;
  if (!request.sleepers.empty()) provisional_ = Provisional::kCurrent;
  if (!helps_all) return helped_by(worlds().changes(), provisional, request.sleepers, context());
  std::vector<SleeperId> all;
  all.reserve(request.sleepers.size());
  for (const Sleeper& each : request.sleepers) all.push_back(each.id);
  return all;
}

/// From now on the lists of admitted gangs follow by deltas, so the first search for victims need
/// not wait for them.
void PlannerState::prepare_searches() {
  const auto preempts = [&](const PlanQueue* queue) {
    return queue->preemption.any() || (queue->quota && options_.profile.protected_gpus > 0);
  };
  if (std::none_of(definitions_->queues.begin(), definitions_->queues.end(), preempts)) return;
  worlds().holders();
  worlds().rack_source();
}

Plan PlannerState::plan(const PlanRequest& request) {
  PlanContext limited = context();
  if (request.windows.empty() && !model_->backfill.is_needed(limited, {}, request.blocked))
    return {};
  limited.most_placed = request.most_placed;
  limited.new_admissions = &new_admissions_;
  planned_ = {};
  limited.planned = &planned_;
  if (options_.skips_searches) limited.shared_searches = &shared_searches_;
  return request.round > 0 ? plan_round(limited, request.cycle, request.round, request.windows)
                           : plan_in_sequence(limited, request.cycle, request.windows, request.most,
                                              request.blocked);
}

/// Unless room is held for the preemptor, a withdrawn gang would be admitted again at once.
void PlannerState::note_new_admissions(const Plan& plan) {
  const config::Profile& profile = options_.profile;
  if (!profile.hold || profile.rounds != config::Rounds::kSequential) return;
  for (const Admitted& each : plan.admitted) {
    const bool was_promised = preemptions_ && preemptions_->promises.contains(each.gang);
    new_admissions_.note(
        each, was_promised ? preemptions_->promises.at(each.gang).promise.get() : nullptr);
  }
  for (const RefusedWorkload& each : plan.refused) {
    if (each.preemption) new_admissions_.note(each.gang, *each.workload, *each.preemption);
  }
}

/// Books what owners do not refuse: releases, adoptions and replacements. `outgoing` is null if the
/// owners are made anew.
RepairPlan PlannerState::book_facts(const PlanRequest& request, Outgoing* outgoing) {
  std::set<GangId> untold;  // an owner takes all releases of a step before its adoptions
  const auto release = [&](GangId gang) {
    const Held held = worlds().release(gang);
    charge(gang);
    new_admissions_.forget(gang);
    if (outgoing != nullptr && !untold.contains(gang)) outgoing->release(gang, held);
  };
  const auto adopt = [&](const Admitted& held) {
    Accounting unused;
    worlds().admit(held, unused);
    charge(held.gang);
    untold.insert(held.gang);
  };
  const auto exchange = [&](GangId gang, const std::shared_ptr<const Admission>& admission) {
    Admitted held = worlds().live().at(gang);
    held.admission = admission;
    release(gang);
    adopt(held);
  };
  for (const GangId gang : request.released) release(gang);
  for (const Admitted& held : request.adopted) adopt(held);
  for (const auto& [gang, keeps] : request.shrunk) exchange(gang, keeps);
  if (options_.fair_use && request.past_use)
    use_.emplace(*options_.fair_use, *request.past_use)
        .define(definitions_, worlds().live(), context().time());
  book_promises(context());
  RepairPlan repairs = request.replacements.empty()
                           ? RepairPlan()
                           : plan_repairs(context(), request.replacements, exchange);
  if (outgoing == nullptr) return repairs;
  for (const GangId gang : untold) outgoing->adopt(gang, worlds().current().held().at(gang));
  return repairs;
}

/// Tells the owners each item of the plan. A gang that grows in it has several items.
void PlannerState::reserve(const Plan& plan, Outgoing& outgoing) const {
  const ClusterUsage& books = worlds().current();
  std::map<GangId, std::size_t> later;  // growths of the gang in the rest of the plan
  for (const Admitted& admitted : plan.admitted) {
    if (admitted.grows) ++later[admitted.gang];
  }
  for (const Admitted& admitted : plan.admitted) {
    const auto rest = later.find(admitted.gang);
    if (rest == later.end()) {
      outgoing.reserve(admitted, books.held().at(admitted.gang));
      continue;
    }
    if (admitted.grows) --rest->second;
    outgoing.reserve(admitted,
                     books.part(admitted.gang, books.growths(admitted.gang) - rest->second));
  }
}

void PlannerState::retract(std::span<const GangId> gangs) {
  note_moved_gangs();
  for (const GangId gang : gangs) {
    const Held held = worlds().retract(gang);
    charge(gang);
    new_admissions_.forget(gang);
    move_hashes(held, -1, layout_, definitions_->ledger, hashes_);
  }
}

bool PlannerState::follow(const PlanRequest& request) {
  bool in_place = !request.new_books;
  if (!options_.live && (request.definitions || !request.updates.empty())) {
    throw BrokenInvariant("nodes, pods or definitions change in an engine that is not live");
  }
  touched_.clear();
  if (request.definitions) {
    definitions_ = request.definitions;

    model_->backfill.forget_searches();
  }
  if (!request.updates.empty()) worlds().begin_updates();
  for (const Input& update : request.updates) in_place = follow(update) && in_place;
  if (!in_place) {
    WorldState state = worlds().take_state();
    touched_.clear();
    accounting_ = {};
    accounting_.queue_warnings = definitions_->directory.warnings();
    auto model = std::make_unique<Model>(definitions_, options_, std::move(state), accounting_);
    model->backfill.inherit(model_->backfill);
    model_ = std::move(model);
  }
  return in_place;
}

bool PlannerState::follow(const Input& update) {
  ClusterCache::Followed followed;
  if (const auto* node = std::get_if<NodeUpdate>(&update)) {
    followed = worlds().update_node(node->record);
  } else if (const auto* gone = std::get_if<NodeDelete>(&update)) {
    followed = worlds().delete_node(gone->name);
  } else if (const auto* pod = std::get_if<PodUpdate>(&update)) {
    followed = worlds().update_pod(pod->record);
  } else if (const auto* ended = std::get_if<PodDelete>(&update)) {
    followed = worlds().delete_pod({ended->namespace_name, ended->name});
  } else if (const auto* budgets = std::get_if<BudgetUpdate>(&update)) {
    suppose_budgets(budgets->counts);
  }
  if (followed.node) touched_.insert(*followed.node);
  return followed.in_place;
}

std::optional<NodeChange> PlannerState::change_of(topology::NodeId node) const {
  const ClusterUsage& books = worlds().current();
  if (books.capacity().cells().cells_of_node(node).empty()) return std::nullopt;
  const topology::NodeRecord& record = worlds().nodes()[topology::index(node)];
  const auto others = books.others().pods.find(node);
  const bool none = others == books.others().pods.end();
  return NodeChange{node, record.allocatable, none ? Amounts{} : others->second, record.usable()};
}

/// Tells each node that changed to its shard. The node may belong to another shard now.
void PlannerState::tell_nodes(Outgoing& outgoing, PlanReply& reply) {
  Held of_pods;
  of_pods.quota = worlds().current().take_quota_moves();
  outgoing.adopt(kNoGang, of_pods);
  for (const topology::NodeId node : worlds().take_touched()) touched_.insert(node);
  for (const topology::NodeId node : touched_) {
    const std::optional<NodeChange> change = change_of(node);
    if (!change) continue;
    move_home(node, reply);
    const ShardId shard =
        layout_.of(worlds().current().capacity().cells().cells_of_node(node).front());
    std::uint64_t& hash = node_hashes_[topology::index(node)];
    hashes_.shards[shard] -= hash;
    hash = node_hash(node, change->allocatable, change->others, change->usable);
    hashes_.shards[shard] += hash;
    outgoing.shard(shard).nodes.push_back(*change);
  }
  touched_.clear();
}

/// Moves the cells of a node, with what is held on them, to the shard that its labels name, unless
/// other nodes share the cells.
void PlannerState::move_home(topology::NodeId node, PlanReply& reply) {
  const ClusterUsage& books = worlds().current();
  const topology::CellMap& cells = books.capacity().cells();
  const std::span<const topology::CellId> own = cells.cells_of_node(node);
  const ShardId from = layout_.of(own.front());
  const ShardId to = layout_.home(worlds().nodes()[topology::index(node)]);
  if (from == to || !layout_.move(node, cells, to)) return;
  std::uint64_t moved = node_hashes_[topology::index(node)];
  const bool is_new = moved == 0;  // then nothing is held on it
  for (auto each = books.held().begin(); !is_new && each != books.held().end(); ++each) {
    const Held& held = each->second;
    for (const Held::Pods& part : held.pods) {
      if (std::find(own.begin(), own.end(), part.cell) == own.end()) continue;
      moved += held_hash(part.cell, held.requests[part.pod_set]->hash, part.pods);
    }
  }
  hashes_.shards[from] -= moved;
  hashes_.shards[to] += moved;
  reply.moves.push_back({node, from, to});
}

}  // namespace tessera::core
