// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/engine_feed.h"

#include <algorithm>
#include <future>
#include <memory>
#include <set>

#include "actors/capacity/state_hash.h"
#include "actors/explain/never.h"
#include "actors/queues/shape.h"
#include "model/codec/record_text.h"
#include "model/held_at_start.h"
#include "model/withdrawals.h"
#include "output/text/preemption_text.h"
#include "output/text/replacement_text.h"
#include "server/objects/gang_life.h"

namespace tessera::server {
namespace {

bool in_engine(const live::GangPtr& gang) { return gang && (gang->admission || gang->waits()); }

/// A second pass and a replacement depend on the states and the podSetUpdates of the checks.
bool checks_differ(const core::WorkloadState& before, const core::WorkloadState& after) {
  const auto text = [](const core::WorkloadState& gang) {
    core::Workload only;
    only.status.checks = gang.workload->status.checks;
    return core::text_of_value(only);
  };
  if (before.passed_check.has_value() != after.passed_check.has_value()) return true;
  return before.workload != after.workload && !after.workload->status.checks.empty() &&
         text(before) != text(after);
}

/// True if the engine must book what `after` holds anew.
bool holds_otherwise(const core::WorkloadState& before, const core::WorkloadState& after) {
  const auto booked = [](const core::WorkloadState& gang) {
    return core::text_of_value(*live::engine_form(gang)->status.admission);
  };
  return after.admission &&
         (after.admission != before.admission ||
          after.workload->status.evicted != before.workload->status.evicted ||
          after.workload->status.protection != before.workload->status.protection ||
          live::lost_hosts(before) != live::lost_hosts(after) ||
          before.workload->priority != after.workload->priority ||
          before.workload->preemptible != after.workload->preemptible ||
          before.workload->held_by != after.workload->held_by ||
          before.workload->limit != after.workload->limit || before.facts != after.facts ||
          before.workload->checkpoint_interval != after.workload->checkpoint_interval ||
          before.workload->max_patience != after.workload->max_patience ||
          before.workload->is_service != after.workload->is_service ||
          checks_differ(before, after) || booked(before) != booked(after));
}

std::string preempting_message(const core::Promise& promise) {
  return "it starts when " + output::awaited_text(promise);
}

core::Input input_of(live::Observation seen, core::GangId id, std::int64_t now) {
  using enum live::Observation;
  if (seen == kPodsReady) return core::Started{id};
  if (seen == kPodsUnready) return core::Unready{id, now};
  if (seen == kDeactivated) return core::Suspend{id};
  if (seen == kCheckFailed) return core::Evict{id, INT64_MIN, true};
  return core::PodsGone{id};
}

}  // namespace

/// Without queues, each name that a gang asks for is a queue.
std::shared_ptr<core::Inventory> EngineFeed::definitions() {
  auto out = std::make_shared<core::Inventory>(*objects_.cluster().definitions());
  std::set<std::string_view> names;
  for (auto each = gangs_.all().begin(); !out->has_queues && each != gangs_.all().end(); ++each)
    names.insert(each->second->workload->queue);
  for (const std::string_view name : names) out->workloads.emplace_back().queue = name;
  known_ = std::make_shared<core::Definitions>(*out);
  untold_.clear();
  return out;
}

EngineFeed::EngineFeed(live::ObjectStore& objects, const MakeEngine& make, const EngineSetup& setup,
                       const Turn& turn, bool changed)
    : objects_(objects),
      gangs_(objects.gangs()),
      orders_by_eviction_(setup.limits.pods_ready && setup.limits.pods_ready->orders_by_eviction),
      tracks_use_(setup.options.fair_use.has_value()),
      places_(turn.places) {
  const std::shared_ptr<core::Inventory> state = definitions();
  if (!changed) told_ = known_;
  std::future<void> copied = std::async([&] {
    state->nodes = live::records_of(objects.cluster().nodes());
    // A list brings its pods by name, and the engine sorts them fastest in that order.
    std::vector<std::pair<std::uint64_t, core::PodPtr>> pods;
    for (const auto& [key, entry] : objects.entries()) {
      if (entry->pod) pods.emplace_back(entry->object->version, entry->pod);
    }
    std::sort(pods.begin(), pods.end());
    for (auto& each : pods) state->pods.pointers().push_back(std::move(each.second));
  });
  std::vector<core::Input> submits = add_gangs(*state);
  copied.get();
  std::future<void> learnt = std::async([&] {
    ids_.reserve(gangs_.all().size());
    keys_.reserve(gangs_.all().size());
    for (const core::HeldAtStart& held : core::held_at_start(state))
      learn(held.admitted.gang, *held.admitted.workload);
  });
  engine_ = make(state, setup);
  learnt.get();
  decide({{}, std::move(submits)}, turn);
}

/// Adds those that hold something from the start. Returns the submits of the others.
std::vector<core::Input> EngineFeed::add_gangs(core::Inventory& state) const {
  std::vector<core::Input> submits;
  state.workloads.reserve(state.workloads.size() + gangs_.all().size());
  std::vector<std::pair<std::string, const core::WorkloadState*>> by_key;
  by_key.reserve(gangs_.all().size());
  for (const auto& [key, gang] : gangs_.all()) by_key.emplace_back(key, gang.get());
  std::sort(by_key.begin(), by_key.end());
  for (const auto& [key, gang] : by_key) {
    const bool held = gang->admission && !gang->evicting && !gang->workload->status.evicted;
    if (held || (!gang->admission && gang->workload->gang.has_exclusive_group()))
      state.workloads.push_back(live::engine_workload(*gang));
    if (!held && (gang->admission || gang->waits()))
      submits.emplace_back(
          core::Submit{live::engine_form(*gang), core::kNoGang, gang->admission != nullptr});
  }
  return submits;
}

void EngineFeed::learn(core::GangId id, const core::Workload& workload) {
  ids_[keys_[id] = workload.key()] = id;
}

/// True if the engine need not hear of the change until a gang uses what has changed.
bool EngineFeed::holds_back(const core::Redefine& change) {
  std::optional<Places> changed =
      change.same_books ? changed_places(*known_->inventory, *change.definitions) : std::nullopt;
  if (!changed || std::any_of(changed->begin(), changed->end(), [&](const auto& place) {
        const bool is_account = tracks_use_ && !place.second.empty();
        return is_account || gangs_.has_any(place.first, place.second);
      }))
    return false;
  untold_ = *std::move(changed);
  return true;
}

bool EngineFeed::knows_queue_of(const core::Workload& workload) const {
  if (!untold_.empty() && (untold_.contains({workload.namespace_name, ""}) ||
                           untold_.contains({workload.namespace_name, workload.queue})))
    return false;
  return known_->inventory->has_queues || known_->directory.queues().contains(workload.queue);
}

void EngineFeed::follow(std::vector<core::Input> inputs, const Turn& turn) {
  std::erase_if(inputs, [&](const core::Input& input) {
    const auto* redefine = std::get_if<core::Redefine>(&input);
    return redefine != nullptr && holds_back(*redefine);
  });
  for (core::Input& input : inputs) {
    if (auto* redefine = std::get_if<core::Redefine>(&input)) redefine->definitions = definitions();
  }
  Instant instant{std::move(inputs), {}};
  add_touched({}, instant);
  decide(std::move(instant), turn);
}

void EngineFeed::take_over(std::vector<core::Input> inputs, const core::UseLedger& use,
                           const Turn& turn) {
  Instant adoptions{std::move(inputs), {}};
  for (const auto& [id, key] : std::map<core::GangId, std::string>(keys_.begin(), keys_.end()))
    adoptions.inputs.emplace_back(core::Finish{id});
  ids_.clear();
  keys_.clear();
  adoptions.inputs.emplace_back(core::Redefine{definitions(), true});
  core::Inventory held;
  std::vector<core::Input> submits = add_gangs(held);
  for (core::Workload& each : held.workloads) {
    if (gangs_.find(each.key())->admission)
      adoptions.submits.emplace_back(
          core::Submit{std::make_shared<core::Workload>(std::move(each)), core::kNoGang, true});
  }
  run(std::move(adoptions), {turn.now, false, {}, {}});
  places_ = true;
  decided_ = false;
  decide({{core::Redefine{known_->inventory, true, std::make_shared<core::UseLedger>(use)}},
          std::move(submits)},
         turn);
}

/// `told`: gangs as the engine knows them, if it has heard of them in this turn.
void EngineFeed::add_touched(const Gangs& told, Instant& instant) {
  for (const auto& [key, before] : gangs_.touched()) {
    const live::GangPtr gang = gangs_.find(key);
    if (gang && !knows_queue_of(*gang->workload))
      instant.inputs.emplace_back(core::Redefine{definitions(), true});
    const auto known = told.find(key);
    add_change(key, known == told.end() ? before : known->second, instant);
  }
}

void EngineFeed::add_change(const std::string& key, const live::GangPtr& before, Instant& instant) {
  const live::GangPtr after = gangs_.find(key);
  const core::GangId id = in_engine(before) ? ids_.at(key) : core::kNoGang;
  if (id == core::kNoGang || !in_engine(after) || before->workload->uid != after->workload->uid ||
      holds_otherwise(*before, *after) || oversized_.contains(key)) {
    if (id != core::kNoGang) instant.inputs.emplace_back(core::Finish{id});
    ids_.erase(key);
    keys_.erase(id);
    if (in_engine(after))
      instant.submits.emplace_back(
          core::Submit{live::engine_form(*after), core::kNoGang, after->admission != nullptr});
  } else if (!after->admission && (before->admission || before->workload != after->workload ||
                                   released_.contains(key))) {
    if (before->admission) instant.inputs.emplace_back(core::Evict{id});  // a fact withdrew it
    instant.inputs.emplace_back(core::Update{id, live::engine_form(*after)});
    refused_.erase(id);
    gangs_.edit(key).reason = core::Reason::kNone;
    gangs_.edit(key).message.clear();
  }
}

/// True if further observations may follow from these, or a gang has no id yet.
bool EngineFeed::add_observations(std::vector<core::Input>& inputs, std::int64_t now) {
  bool more = false;
  for (const auto& [key, seen] : gangs_.observations()) {
    const auto id = ids_.find(key);
    const bool unready = seen == live::Observation::kPodsUnready;
    const bool of_readiness = unready || seen == live::Observation::kPodsReady;
    more = more || id == ids_.end() || !of_readiness;
    if (id == ids_.end()) continue;
    inputs.push_back(input_of(seen, id->second, now));
    if (of_readiness) gangs_.edit(key).unready_since = unready ? now : INT64_MIN;
  }
  return more;
}

void EngineFeed::decide(Instant instant, const Turn& turn) {
  // Observations go before the time, which may be that of a gang's deadline.
  const bool evicts = add_observations(instant.inputs, turn.now) || !turn.evictions.empty();
  const bool is_new = !std::exchange(decided_, true);
  if (is_new || evicts || !instant.inputs.empty() || !instant.submits.empty() ||
      turn.now >= next_deadline()) {
    run(evicts ? end_evictions(std::move(instant), turn) : std::move(instant), turn);
    const bool is_redefined = std::exchange(told_, known_) != known_;
    tell_unevaluated(std::exchange(retells_, false) || is_redefined, turn);
    tell_starts(is_new, turn.now);
  }
  gangs_.end_observations();
}

/// Lets the engine move gangs as far as they go, while it plans nothing. A gang that gave its nodes
/// back must compete for them with the request that its objects have now. Returns the instant in
/// which to plan.
EngineFeed::Instant EngineFeed::end_evictions(Instant instant, const Turn& turn) {
  constexpr int kMostSteps = 3;  // a gang gets its id, begins its eviction, and ends it
  for (int step = 0; step < kMostSteps && (step == 0 || !instant.inputs.empty()); ++step) {
    instant.inputs.emplace_back(core::Hold{});
    run(std::exchange(instant, {}), turn);
    add_observations(instant.inputs, turn.now);
  }
  instant = {};
  if (!released_.empty() || !oversized_.empty()) {
    Gangs told;
    for (const auto& [key, before] : gangs_.touched()) {
      const live::GangPtr gang = gangs_.find(key);
      told[key] = gang ? std::make_shared<core::WorkloadState>(*gang) : nullptr;
    }
    instant.inputs = turn.read_again({released_.begin(), released_.end()});
    add_touched(told, instant);
    released_.clear();
    oversized_.clear();
  }
  for (const auto& [key, eviction] : turn.evictions) {
    const live::GangPtr gang = gangs_.find(key);
    if (gang && gang->admission && !gang->evicting && ids_.contains(key))
      instant.inputs.emplace_back(
          core::Evict{ids_.at(key), eviction.requeue_at, true, eviction.reason});
  }
  return instant;
}

void EngineFeed::run(Instant instant, const Turn& turn) {
  const std::int64_t now = turn.now;
  std::vector<core::Input>& inputs = instant.inputs;
  if (!turn.places) inputs.emplace_back(core::Hold{});
  inputs.emplace_back(core::Advance{now});
  inputs.insert(inputs.end(), std::move_iterator(instant.submits.begin()),
                std::move_iterator(instant.submits.end()));
  engine_->submit(std::move(inputs));
  for (const auto& record : core::without_withdrawn(engine_->settle())) take(*record, now);
}

/// A guess recedes with every turn, so it is told only when it has moved by a tenth. `all`: any
/// gang may have a start from an earlier engine.
void EngineFeed::tell_starts(bool all, std::int64_t now) {
  std::set<std::string> stale = std::exchange(with_start_, {});
  for (const live::GangPtr& gang : all ? gangs_.unadmitted() : std::vector<live::GangPtr>()) {
    if (gang->starts_at != INT64_MIN) stale.insert(gang->workload->key());
  }
  for (const core::ReservedStart& start : starts_) {
    const auto key = keys_.find(start.gang);
    if (key == keys_.end()) continue;
    stale.erase(*with_start_.insert(key->second).first);
    const std::int64_t told = gangs_.find(key->second)->starts_at;
    const std::int64_t slack = start.is_guess ? (start.time - now) / 10 : 0;
    if (told < start.time - slack || told > start.time)
      gangs_.edit(key->second).starts_at = start.time;
    if (gangs_.find(key->second)->start_is_guess != start.needs_guess)
      gangs_.edit(key->second).start_is_guess = start.needs_guess;
  }
  for (const std::string& key : stale) {
    const live::GangPtr gang = gangs_.find(key);
    if (gang && gang->starts_at != INT64_MIN) gangs_.edit(key).starts_at = INT64_MIN;
  }
}

void EngineFeed::mark_overdue(const core::CycleRecord& record) {
  for (const core::GangId id : record.overdue) {
    const auto key = keys_.find(id);
    const live::GangPtr gang = key == keys_.end() ? nullptr : gangs_.find(key->second);
    if (live::may_run(gang) && !gang->overdue) gangs_.edit(key->second).overdue = true;
  }
}

/// The engine evaluates only the first gang of a shape, and none behind a strict head. The others
/// get a reason when they enter their queue. `all`: all gangs have entered anew.
void EngineFeed::tell_unevaluated(bool all, const Turn& turn) {
  constexpr std::size_t kSpareShapes = 1024;
  const bool sweeps = shapes_.size() > 2 * ids_.size() + kSpareShapes;
  std::unordered_map<std::uint64_t, core::Reason> in_use;
  const auto tell = [&](const std::string& key, const live::GangPtr& gang) {
    if (!gang || !gang->waits()) return;
    const auto workload = live::engine_form(*gang);
    const core::Directory::Entry entry = known_->directory.enter(*workload);
    const auto shape = entry.stands
                           ? shapes_.find(core::text_hash(shape_of(*workload, *entry.queue)))
                           : shapes_.end();
    if (sweeps && shape != shapes_.end()) in_use.insert(*shape);
    const bool backs_off = workload->status.requeue_at > turn.now;
    if (backs_off) backoffs_.emplace(workload->status.requeue_at, key);
    const bool lacks_reason =
        gang->reason == core::Reason::kNone ||
        (gang->reason == core::Reason::kBackoff && !backs_off && !workload->status.backs_off);
    if (refused_.contains(ids_.at(key)) || (!all && !lacks_reason)) return;
    if (gang->promise && entry.stands)
      return set_reason(key, core::Reason::kPreempting, preempting_message(*gang->promise),
                        entry.queue->name);
    set_reason(key,
               !entry.stands            ? entry.reason
               : !turn.places           ? core::Reason::kNone
               : backs_off              ? core::Reason::kBackoff
               : shape != shapes_.end() ? shape->second
                                        : core::Reason::kBehindHead,
               entry.stands ? "" : entry.detail, entry.queue != nullptr ? entry.queue->name : "");
  };
  if (all || sweeps) {
    for (const live::GangPtr& gang : gangs_.unadmitted()) tell(gang->workload->key(), gang);
  } else {
    for (const auto& [key, before] : gangs_.touched()) tell(key, gangs_.find(key));
  }
  while (!backoffs_.empty() && backoffs_.begin()->first <= turn.now) {
    const std::string key = backoffs_.extract(backoffs_.begin()).value().second;
    tell(key, gangs_.find(key));
  }
  if (sweeps) shapes_ = std::move(in_use);
  refused_.clear();
}

void EngineFeed::take(const core::CycleRecord& record, std::int64_t now) {
  for (const core::Submitted& each : record.submitted()) learn(each.gang, *each.workload);
  for (const core::LifeChange& change : record.changes) take(change, now);
  for (const core::GangId id : record.evicted) {
    const std::string& key = keys_.at(id);
    if (!gangs_.find(key)->admission) continue;  // a fact withdrew it
    live::release(gangs_.edit(key), now);
    released_.insert(key);
  }
  for (const core::RefusedWorkload& refused : record.refused) take(refused);
  for (const core::Replacement& replacement : record.replacements) take(replacement, now);
  for (const core::Admitted& admitted : record.admitted) {
    core::WorkloadState& gang = gangs_.edit(keys_.at(admitted.gang));
    admitted.grows ? live::grow(gang, *admitted.admission) : live::admit(gang, admitted, now);
  }
  for (const core::RefusedWorkload& refused : record.refused) take_preemption(refused);
  take_growth_reasons(record);
  if (record.use && places_) use_.push_back(*record.use);
  if (record.starts) starts_ = *record.starts;
  mark_overdue(record);
  reopen_scaled_gangs(record);
}

/// Gangs that waited for a base gang of this record have entered their queues, and need a new
/// reason.
void EngineFeed::reopen_scaled_gangs(const core::CycleRecord& record) {
  std::set<std::pair<std::string_view, std::string_view>> bases;
  for (const core::Admitted& admitted : record.admitted) {
    const core::Workload& workload = *admitted.workload;
    if (workload.is_base_gang()) bases.emplace(workload.namespace_name, workload.base_gang);
  }
  if (bases.empty()) return;
  for (const live::GangPtr& gang : gangs_.unadmitted()) {
    const core::Workload& workload = *gang->workload;
    const auto id = ids_.find(workload.key());
    if (gang->reason != core::Reason::kGated || id == ids_.end() ||
        !bases.contains({workload.namespace_name, workload.base_gang}))
      continue;
    refused_.erase(id->second);
    set_reason(id->first, core::Reason::kNone, "", gang->cluster_queue);
  }
}

void EngineFeed::take(const core::LifeChange& change, std::int64_t now) {
  using enum core::LifeChange::Kind;
  core::WorkloadState& gang = gangs_.edit(keys_.at(change.gang));
  if (change.kind == kStarted) live::start(gang);
  if (change.kind == kSuspended && gang.workload->active) live::set_active(gang, false);
  if (change.kind == kSuspended || change.kind == kSpared) live::set_promise(gang, nullptr);
  if (change.kind == kSuspended) live::end_repair(gang);
  if (change.kind == kShrunk) {
    const std::int64_t asked = live::engine_form(gang)->total_pods();
    live::end_shedding(gang);
    if (live::engine_form(gang)->total_pods() < asked) oversized_.insert(keys_.at(change.gang));
  }
  if (change.kind != kEvicting) return;
  live::begin_eviction(gang, change, now);
  if (orders_by_eviction_ && change.reason == core::EvictionReason::kPodsReadyTimeout)
    gang.queued_at = now;
}

core::Reason EngineFeed::reason_of(const core::RefusedWorkload& refused) const {
  if (refused.reason != core::Reason::kNone) return refused.reason;
  const core::PlanQueue& queue = known_->directory.queues().at(refused.cluster_queue);
  return core::plain_reason(queue, known_->ledger, refused.attempt);
}

/// The last reason of a gang counts.
void EngineFeed::take_growth_reasons(const core::CycleRecord& record) {
  std::map<std::string, core::Reason> reasons;
  for (const core::RefusedWorkload& each : record.not_grown) {
    if (keys_.contains(each.gang)) reasons[keys_.at(each.gang)] = reason_of(each);
  }
  for (const auto& [key, reason] : reasons) {
    const live::GangPtr gang = gangs_.find(key);
    if (gang->admission && gang->growth_reason != reason) gangs_.edit(key).growth_reason = reason;
  }
}

void EngineFeed::take(const core::RefusedWorkload& refused) {
  const auto key = keys_.find(refused.gang);
  if (key == keys_.end()) return;  // it ended in the same instant
  if (refused.grows) return;
  const core::Reason reason = reason_of(refused);
  const bool is_of_siblings =
      reason == core::Reason::kSpread || (reason == core::Reason::kTopologyFit && !refused.round);
  if (refused.reason == core::Reason::kNone || reason == core::Reason::kReserved ||
      reason == core::Reason::kQuotaKept || reason == core::Reason::kPatience ||
      reason == core::Reason::kLocality || is_of_siblings) {
    core::Reason& known = shapes_[core::text_hash(
        shape_of(*refused.workload, known_->directory.queues().at(refused.cluster_queue)))];
    // The connector may resume a job with these reasons, to see which tolerations its pods get.
    const bool is_of_filter = reason == core::Reason::kTaint ||
                              reason == core::Reason::kNodeSelector ||
                              reason == core::Reason::kAffinity;
    if (std::exchange(known, reason) != reason && is_of_filter)
      retells_ = retells_ || gangs_.awaits_orders();
  }
  refused_.insert(refused.gang);
  set_reason(key->second, reason,
             refused.preemption ? preempting_message(*refused.preemption->promise) : refused.detail,
             refused.cluster_queue);
}

/// Stores the promise of the gang, or that it has none, and what becomes of its victims.
void EngineFeed::take_preemption(const core::RefusedWorkload& refused) {
  const auto key = keys_.find(refused.gang);
  if (key == keys_.end()) return;
  const core::Preemption* preemption = refused.preemption.get();
  const auto promise = preemption != nullptr && preemption->is_held ? preemption->promise : nullptr;
  if (gangs_.find(key->second)->promise != promise)
    live::set_promise(gangs_.edit(key->second), promise);
  if (preemption == nullptr) return;
  for (const core::Withdrawal& each : preemption->withdrawals) {
    core::WorkloadState& gang = gangs_.edit(keys_.at(each.gang));
    live::set_promise(gang, nullptr);
    if (each.growth) continue;
    gang.reason = core::Reason::kNone;
    gang.message.clear();
    refused_.erase(each.gang);
  }
  for (const core::Victim& victim : preemption->victims) {
    const bool needs_deletion =
        victim.held.workload->status.protection == core::Protection::kUnlessReclaimed;
    if (victim.already && !needs_deletion) continue;
    core::WorkloadState& gang = gangs_.edit(keys_.at(victim.held.gang));
    live::choose_as_victim(gang, {key->second, refused.workload->origin.display(), victim.reason,
                                  core::is_continued(refused.workload->status.predecessor)});
    live::set_promise(gang, preemption->is_held ? victim.promise : nullptr);
    if (victim.shed) live::shed(gang, victim.shed);
  }
}

void EngineFeed::take(const core::Replacement& replacement, std::int64_t now) {
  const std::string& key = keys_.at(replacement.gang);
  const std::optional<core::FlavorRejection>& failure = replacement.rejection;
  if (replacement.will_preempt) {
    set_reason(key, core::Reason::kPatience, "it will preempt when its pods exist",
               gangs_.find(key)->cluster_queue);
  } else if (failure && !failure->refusal) {
    set_reason(key, core::Reason::kQuota, "its queue and flavor have no quota for the new request",
               gangs_.find(key)->cluster_queue);
  } else if (failure) {
    const auto flavor = core::find_flavor(known_->flavors, failure->flavor);
    const auto* topology = flavor ? &known_->flavors[index(*flavor)].topology.value() : nullptr;
    set_reason(key, output::failure_reason(replacement),
               output::lacking_text(failure->refusal.value(), topology),
               gangs_.find(key)->cluster_queue);
  }
  if (!replacement.admission) return;
  core::WorkloadState& gang = gangs_.edit(key);
  live::replace_hosts(gang, replacement, now);
  if (gangs_.awaits_orders() && !gang.stored) live::settle_slots(gang);
}

void EngineFeed::set_reason(const std::string& key, core::Reason reason, const std::string& message,
                            const std::string& queue) {
  const live::GangPtr old = gangs_.find(key);
  if (old->reason == reason && old->message == message && old->cluster_queue == queue) return;
  core::WorkloadState& gang = gangs_.edit(key);
  gang.reason = reason;
  gang.message = message;
  gang.cluster_queue = queue;
}

}  // namespace tessera::server
