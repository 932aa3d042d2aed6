// SPDX-License-Identifier: Apache-2.0
#include "actors/gangs/gang_table.h"

#include <algorithm>

#include "model/grown.h"
#include "model/wants_more.h"
#include "topology/nodes/amounts.h"

namespace tessera::core {

GangTable::GangTable(std::optional<config::PodsReady> rule) : rule_(rule) {}

void GangTable::adopt(const Admitted& held) {
  last_id_ = std::max(last_id_, held.gang);
  const Workload& workload = *held.workload;
  Entry& entry = *gangs_.try_emplace(held.gang).first;
  Gang& gang = entry.second;
  const std::int64_t unready_since = workload.status.unready_since;
  const bool started = workload.status.pods_ready || unready_since != INT64_MIN;
  gang.phase = started ? GangPhase::kRunning : GangPhase::kAdmitted;
  gang.workload = held.workload;
  gang.active = workload.active;
  gang.admission = held.admission;
  gang.grows = wants_more(workload, *held.admission);
  gang.requeues = workload.status.requeues;
  if (!started) note_unready(held.gang);
  if (workload.status.admitted_at != INT64_MIN) await_pods(entry, workload.status.admitted_at);
  if (unready_since != INT64_MIN) step(Unready{held.gang, unready_since}, entry);
}

Admitted GangTable::adopt(const std::shared_ptr<const Workload>& workload) {
  Admitted held{GangId{index(last_id_) + 1},
                workload,
                {workload, &workload->status.admission.value()},
                {},
                false,
                workload->status.held_since()};
  adopt(held);
  if (!workload->status.evicted) return held;
  Entry& entry = *gangs_.find(held.gang);
  LifeStep known;  // to the caller
  begin_eviction(entry, EvictionReason::kRequested, workload->status.requeue_at, known);
  entry.second.evicted_elsewhere = true;
  return held;
}

LifeStep GangTable::submit(std::shared_ptr<const Workload> workload) {
  last_id_ = GangId{index(last_id_) + 1};
  Entry& entry = *gangs_.try_emplace(last_id_).first;
  entry.second.requeues = workload->status.requeues;
  entry.second.active = workload->active;
  entry.second.in_repair = workload->status.in_repair;
  // An engine that was never told the time (`schedule`) cannot wait for a time.
  const std::int64_t not_before = now_ == INT64_MIN ? INT64_MIN : workload->status.requeue_at;
  entry.second.workload = std::move(workload);
  LifeStep out{last_id_};
  wait_again(entry, not_before, out);
  return out;
}

LifeStep GangTable::take(const LifeInput& input) {
  return std::visit(
      [this](const auto& each) {
        const auto at = gangs_.find(each.gang);
        return at == gangs_.end() ? LifeStep{each.gang} : step(each, *at);
      },
      input);
}

LifeStep GangTable::step(const Started&, Entry& entry) {
  LifeStep out{entry.first};
  Gang& gang = entry.second;
  if (gang.phase != GangPhase::kAdmitted) return out;
  move_phase(gang.phase, GangPhase::kRunning, *gang.workload);
  set_deadline(entry, INT64_MAX);
  out.changes.push_back({LifeChange::Kind::kStarted, entry.first});
  return out;
}

LifeStep GangTable::step(const Unready& input, Entry& entry) {
  Gang& gang = entry.second;
  if (gang.phase != GangPhase::kRunning || !rule_ || rule_->recovery_timeout == 0)
    return {entry.first};
  move_phase(gang.phase, GangPhase::kAdmitted, *gang.workload);
  note_unready(entry.first);
  set_deadline(entry, topology::saturating_add(input.since, rule_->recovery_timeout));
  return {entry.first};
}

LifeStep GangTable::step(const Finish&, Entry& entry) {
  LifeStep out{entry.first};
  leave(entry, out);
  set_deadline(entry, INT64_MAX);
  out.next = LifeStep::Next::kEnds;
  gangs_.erase(out.gang);
  return out;
}

/// A waiting gang has nothing to give back: it only waits longer.
LifeStep GangTable::step(const Evict& input, Entry& entry) {
  LifeStep out{entry.first};
  Gang& gang = entry.second;
  if (gang.phase == GangPhase::kSuspended) return out;
  const bool goes_on = gang.phase == GangPhase::kEvicting;
  if (gang.live() && input.pods_run) {
    // The first reason stands.
    if (gang.evictable()) begin_eviction(entry, input.reason, input.requeue_at, out);
    return out;
  }
  gang.not_before = goes_on ? std::max(gang.not_before, input.requeue_at) : input.requeue_at;
  end_eviction(entry, out);
  return out;
}

LifeStep GangTable::step(const Update& input, Entry& entry) {
  LifeStep out{entry.first};
  Gang& gang = entry.second;
  if (gang.live()) return out;
  leave(entry, out);
  move_phase(gang.phase, GangPhase::kPending, *gang.workload);
  gang.workload = input.workload;
  gang.active = input.workload->active;
  gang.requeues = input.workload->status.requeues;
  gang.in_repair = input.workload->status.in_repair;
  gang.evicted_at.reset();
  wait_again(entry, input.workload->status.requeue_at, out);
  return out;
}

LifeStep GangTable::step(const PodsGone&, Entry& entry) {
  LifeStep out{entry.first};
  if (entry.second.phase == GangPhase::kEvicting) end_eviction(entry, out);
  return out;
}

LifeStep GangTable::step(const Suspend&, Entry& entry) {
  LifeStep out{entry.first};
  if (entry.second.active || entry.second.evictable()) suspend(entry, out);
  return out;
}

/// A gang whose pods still run returns to its queue when they are gone.
LifeStep GangTable::step(const Resume&, Entry& entry) {
  LifeStep out{entry.first};
  Gang& gang = entry.second;
  if (gang.active) return out;
  out.changes.push_back({LifeChange::Kind::kResumed, entry.first});
  gang.active = true;
  if (gang.live()) return out;
  leave(entry, out);
  wait_again(entry, INT64_MIN, out);
  return out;
}

/// The gang's back-offs are forgotten, as Kueue drops status.requeueState.
void GangTable::suspend(Entry& entry, LifeStep& out) {
  Gang& gang = entry.second;
  out.changes.push_back({LifeChange::Kind::kSuspended, entry.first});
  gang.active = gang.in_repair = false;
  gang.requeues = 0;
  if (gang.evictable()) {
    begin_eviction(entry, EvictionReason::kDeactivated, INT64_MIN, out);
  } else if (gang.live()) {
    gang.not_before = INT64_MIN;
  } else {
    leave(entry, out);
    stand_aside(entry, out);
  }
}

void GangTable::admit(const Admitted& admitted) {
  Entry& entry = *gangs_.find(admitted.gang);
  Gang& gang = entry.second;
  if (admitted.grows) {
    gang.admission =
        std::make_shared<const Admission>(merged(*gang.admission, *admitted.admission));
    gang.grows = wants_more(*gang.workload, *gang.admission);
    return;
  }
  move_phase(gang.phase, GangPhase::kPlacing, *gang.workload);
  move_phase(gang.phase, GangPhase::kAdmitted, *gang.workload);
  gang.admission = admitted.admission;
  gang.grows = wants_more(*gang.workload, *gang.admission);
  gang.not_before = INT64_MIN;  // an earlier back-off is over
  note_unready(admitted.gang);
  if (now_ != INT64_MIN) await_pods(entry, now_);
}

void GangTable::replace(GangId id, std::shared_ptr<const Admission> admission) {
  Entry& entry = *gangs_.find(id);
  Gang& gang = entry.second;
  const auto before = std::exchange(gang.admission, std::move(admission));
  if (!before->is_delayed() && !before->has_open_slots() &&
      before->pods() == gang.admission->pods())
    return;
  gang.grows = wants_more(*gang.workload, *gang.admission);
  if (now_ != INT64_MIN && before->is_delayed()) await_pods(entry, now_);
}

LifeStep GangTable::begin_to_shed(GangId id) {
  LifeStep out{id};
  stop_growing(gangs_.at(id), out);
  return out;
}

LifeStep GangTable::shrink(GangId id, const Admission& shed) {
  Gang& gang = gangs_.at(id);
  gang.admission = std::make_shared<const Admission>(unmerged(*gang.admission, shed));
  gang.grows = true;
  return {.gang = id, .changes = {{LifeChange::Kind::kShrunk, id}}, .next = LifeStep::Next::kGrows};
}

LifeStep GangTable::spare(GangId id, const Gang& before) {
  Entry& entry = *gangs_.find(id);
  LifeStep out{id, {{LifeChange::Kind::kSpared, id}}};
  entry.second.phase = before.phase;
  entry.second.eviction_began = before.eviction_began;
  set_deadline(entry, before.deadline);
  note_unready(id);
  if (before.grows && !std::exchange(entry.second.grows, true)) out.next = LifeStep::Next::kGrows;
  return out;
}

void GangTable::note_unready(GangId id) {
  if (rule_ && rule_->block_admission) awaited_.insert(id);
}

bool GangTable::blocks_admission() {
  for (; !awaited_.empty(); awaited_.erase(awaited_.begin())) {
    const Gang* gang = find(*awaited_.begin());
    if (gang != nullptr && gang->phase == GangPhase::kAdmitted) return true;
  }
  return false;
}

/// A gang that is being evicted does not grow again.
LifeStep GangTable::void_growth(const Admitted& added) {
  LifeStep out{added.gang};
  const auto at = gangs_.find(added.gang);
  if (at == gangs_.end() || !at->second.live()) return out;
  Gang& gang = at->second;
  gang.admission = std::make_shared<const Admission>(unmerged(*gang.admission, *added.admission));
  if (gang.grows || gang.phase == GangPhase::kEvicting) return out;
  gang.grows = true;
  out.next = LifeStep::Next::kGrows;
  return out;
}

void GangTable::stop_growing(Gang& gang, LifeStep& out) {
  if (!std::exchange(gang.grows, false)) return;
  out.stopped_growing = true;
  out.queue = gang.queue;
}

LifeStep GangTable::void_admission(const Admitted& admitted) {
  if (admitted.grows) return void_growth(admitted);
  LifeStep out{admitted.gang};
  const auto at = gangs_.find(admitted.gang);
  if (at == gangs_.end() || !at->second.live()) return out;
  Gang& gang = at->second;
  stop_growing(gang, out);
  out.evicted = gang.phase == GangPhase::kEvicting;
  gang.phase = GangPhase::kPlacing;  // as if it had never been admitted
  move_phase(gang.phase, GangPhase::kPending, *gang.workload);
  gang.admission = nullptr;
  if (gang.active) {
    wait_again(*at, out.evicted ? gang.not_before : INT64_MIN, out);
  } else {
    stand_aside(*at, out);
  }
  return out;
}

LifeStep GangTable::enter_again(GangId id) {
  LifeStep out{id};
  Entry& entry = *gangs_.find(id);
  wait_again(entry, entry.second.not_before, out);
  return out;
}

void GangTable::begin_eviction(Entry& entry, EvictionReason reason, std::int64_t requeue_at,
                               LifeStep& out) {
  Gang& gang = entry.second;
  move_phase(gang.phase, GangPhase::kEvicting, *gang.workload);
  stop_growing(gang, out);
  gang.evicted_elsewhere = false;
  gang.in_repair = is_loss_of_node(reason, *gang.workload, gang.workload->status.repair);
  gang.not_before = requeue_at;
  set_deadline(entry, INT64_MAX);
  out.begins_eviction = true;
  out.changes.push_back(
      {LifeChange::Kind::kEvicting, entry.first, reason, requeue_at, gang.requeues});
}

/// The gang gives everything back and waits again when its back-off ends.
void GangTable::end_eviction(Entry& entry, LifeStep& out) {
  Gang& gang = entry.second;
  out.evicted = true;
  out.begins_eviction = gang.phase != GangPhase::kEvicting;
  gang.evicted_elsewhere = false;
  leave(entry, out);
  if (gang.live()) move_phase(gang.phase, GangPhase::kEvicting, *gang.workload);
  move_phase(gang.phase, GangPhase::kEvicted, *gang.workload);
  gang.admission = nullptr;
  if (gang.active) {
    wait_again(entry, gang.not_before, out);
  } else {
    stand_aside(entry, out);
  }
}

void GangTable::leave(Entry& entry, LifeStep& out) {
  Gang& gang = entry.second;
  stop_growing(gang, out);
  out.left = gang.live() ? LifeStep::Left::kHoldings : LifeStep::Left::kQueue;
  out.queue = gang.queue;
  out.admission = gang.admission;
  out.owned_domains = gang.workload->gang.has_exclusive_group();
}

void GangTable::stand_aside(Entry& entry, LifeStep& out) {
  Gang& gang = entry.second;
  move_phase(gang.phase, GangPhase::kSuspended, *gang.workload);
  set_deadline(entry, INT64_MAX);
  gang.queue = Gang::kNoQueue;
  gang.not_before = INT64_MIN;
  out.next = LifeStep::Next::kStandsAside;
}

void GangTable::wait_again(Entry& entry, std::int64_t not_before, LifeStep& out) {
  Gang& gang = entry.second;
  const bool put_off = gang.active && not_before > now_;
  gang.not_before = put_off ? not_before : INT64_MIN;
  gang.queue = Gang::kNoQueue;
  move_phase(gang.phase,
             !gang.active ? GangPhase::kSuspended
             : put_off    ? GangPhase::kEvicted
                          : GangPhase::kPending,
             *gang.workload);
  set_deadline(entry, put_off ? not_before : INT64_MAX);
  out.next = LifeStep::Next::kWaits;
}

void GangTable::await_pods(Entry& entry, std::int64_t since) {
  const Gang& gang = entry.second;
  if (!rule_ || gang.phase != GangPhase::kAdmitted || gang.admission->is_delayed()) return;
  set_deadline(entry, topology::saturating_add(since, rule_->timeout));
}

/// The first known time starts the deadline of gangs whose admission time is unknown.
void GangTable::advance(std::int64_t now) {
  const bool begins = now_ == INT64_MIN;
  now_ = std::max(now_, now);
  if (!begins) return;
  for (Entry& entry : gangs_) {
    if (entry.second.deadline == INT64_MAX) await_pods(entry, now_);
  }
}

std::optional<GangId> GangTable::pop_due() {
  if (deadlines_.empty() || deadlines_.begin()->first > now_) return std::nullopt;
  const GangId id = deadlines_.begin()->second;
  set_deadline(*gangs_.find(id), INT64_MAX);
  return id;
}

LifeStep GangTable::fall_due(GangId id) {
  Entry& entry = *gangs_.find(id);
  Gang& gang = entry.second;
  if (gang.phase != GangPhase::kEvicted) return time_out(entry);
  gang.not_before = INT64_MIN;
  move_phase(gang.phase, GangPhase::kPending, *gang.workload);  // its queue sees the time too
  return {id};
}

/// The pods were not ready in time.
LifeStep GangTable::time_out(Entry& entry) {
  LifeStep out{entry.first};
  Gang& gang = entry.second;
  ++gang.requeues;
  if (rule_->backoff_limit_count && gang.requeues > *rule_->backoff_limit_count) {
    suspend(entry, out);
    return out;
  }
  if (rule_->orders_by_eviction) gang.evicted_at = now_;
  begin_eviction(entry, EvictionReason::kPodsReadyTimeout,
                 topology::saturating_add(now_, rule_->backoff(gang.requeues)), out);
  return out;
}

void GangTable::set_deadline(Entry& entry, std::int64_t at) {
  Gang& gang = entry.second;
  if (gang.deadline == at) return;
  deadlines_.erase({gang.deadline, entry.first});
  gang.deadline = at;
  if (at != INT64_MAX) deadlines_.emplace(at, entry.first);
}

std::int64_t GangTable::next_deadline() const {
  return deadlines_.empty() ? INT64_MAX : deadlines_.begin()->first;
}

const Gang* GangTable::find(GangId id) const {
  const auto at = gangs_.find(id);
  return at == gangs_.end() ? nullptr : &at->second;
}

void GangTable::put_in_queue(GangId id, std::uint32_t queue) { gangs_.at(id).queue = queue; }

std::vector<GangId> GangTable::ids() const {
  std::vector<GangId> ids;
  ids.reserve(gangs_.size());
  for (const auto& [id, gang] : gangs_) ids.push_back(id);
  std::sort(ids.begin(), ids.end());
  return ids;
}

std::vector<GangId> GangTable::unsatisfied() const {
  std::vector<GangId> ids;
  for (const auto& [id, gang] : gangs_) {
    if (!gang.live() || gang.grows) ids.push_back(id);
  }
  std::sort(ids.begin(), ids.end());
  return ids;
}

}  // namespace tessera::core
