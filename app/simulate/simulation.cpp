// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/simulation.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <numeric>
#include <queue>
#include <set>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "app/simulate/eviction_ring.h"
#include "app/simulate/idle_log.h"
#include "app/simulate/simulated_job.h"
#include "app/simulate/simulated_runs.h"
#include "model/broken_invariant.h"
#include "model/grown.h"
#include "model/surplus.h"
#include "model/withdrawals.h"
#include "topology/nodes/amounts.h"

namespace tessera::core {
namespace {

constexpr std::int64_t kNever = INT64_MAX;

std::int64_t pods_on(const Admission& admission, std::vector<Symbol> hosts) {
  const Replacement lost{.hosts = std::move(hosts)};
  std::int64_t pods = 0;
  for (const PodSetAssignment& pod_set : admission.pod_sets) pods += lost.lacking(pod_set);
  return pods;
}

/// Only a preempted gang has a grace period.
bool ends_pods_at_once(const LifeChange& change) {
  return change.kind == LifeChange::Kind::kEvicting && change.reason != EvictionReason::kPreempted;
}

void for_each_new_victim(const CycleRecord& record, const auto& visit) {
  for (const RefusedWorkload& refused : record.refused) {
    if (!refused.preemption) continue;
    for (const Victim& victim : refused.preemption->victims) {
      if (!victim.already) visit(refused, victim);
    }
  }
}

class Simulation {
 public:
  Simulation(Engine& driver, const std::vector<Arrival>& trace, SimulationObserver* observer,
             std::span<const Outage> outages, const config::Profile& profile,
             ClusterRepairs* repairs)
      : driver_(driver),
        trace_(trace),
        observer_(observer),
        outages_(outages),
        has_outages_(!outages.empty()),
        max_grace_(profile.max_grace),
        repairs_(repairs),
        runs_(profile),
        racks_(trace.size()) {
    gangs_.reserve(trace.size());
    result_.gpu_hours_of.resize(trace.size());
  }

  SimulationResult run(const ClusterGpus& cluster);

 private:
  struct Gang {
    SimulatedJob job;
    std::shared_ptr<const Workload> workload;  // Its `created` is that of the last submission.
    std::int64_t submitted = 0;
    GangId id = kNoGang;  // known when its record comes
    std::optional<std::int64_t> start = {}, end = {};
    int epoch = 0;            // events of an earlier one are void
    bool is_leaving = false;  // It is in its grace period, which no failure affects.
    std::shared_ptr<const Admission> admission = {};  // This is kept only if there are outages.
  };
  /// Events of one instant come in the order of these kinds, then of positions.
  enum class Kind : std::uint8_t { kEnd, kReady, kResubmission };
  struct Event {
    std::int64_t time;
    Kind kind;
    std::size_t position;  // in trace_
    int epoch;             // of the gang when the event was made
    bool operator>(const Event& other) const {
      return std::tie(time, kind, position) > std::tie(other.time, other.kind, other.position);
    }
  };
  /// What a victim loses at the end of its grace period.
  struct Loss {
    std::int64_t end = 0;
    Admitted lost;
    std::string by;
    bool is_surplus = false;
  };

  std::int64_t next_instant();
  bool only_ring_remains();
  std::vector<Input> inputs();
  void resubmit(std::size_t at);
  void note_submission(std::size_t at);
  void add_submissions(std::vector<Input>& inputs);
  std::vector<Input> reviews();
  void tell_kept_slots(std::size_t at);
  CycleRecords run_instant(std::vector<Input> first);
  std::int64_t grace_of(const Workload& workload) const;
  void end_grace(GangId id);
  void take(const CycleRecord& record);
  void learn(const Submitted& submitted);
  /// The gang was evicted or has lost a node since: what was to happen then does not.
  bool is_void(const Event& event) const { return event.epoch != gangs_[event.position].epoch; }
  void add_event(std::vector<Input>& inputs, const Event& event);
  void admit(const Admitted& admitted);
  void evict(const LifeChange& change);
  void preempt(const RefusedWorkload& by, const Victim& victim);
  void stop(std::size_t at, std::int64_t end, SimulatedEviction& eviction);
  void shrink(GangId id);
  void count(const SimulatedEviction& eviction);
  void run_job(std::size_t at);
  void resize(GangId id, std::int64_t gpus);
  void release(GangId id, const Workload& workload, std::int64_t gpus);
  void finish(GangId id);
  void forget_loss(GangId id);
  void hold(std::size_t at, std::shared_ptr<const Admission> admission);
  void follow_host(Symbol host, bool down, std::vector<Input>& inputs);
  void follow_lost_hosts(std::size_t at);
  void replace(const Replacement& replacement);
  void book_cluster(const ClusterGpus& cluster, std::int64_t until);
  void sum_up(const ClusterGpus& cluster);
  /// Position in trace_; nothing for workloads of the state.
  std::optional<std::size_t> position(GangId gang) const;
  double gpu_use(const ClusterGpus& cluster, std::int64_t until) const;

  Engine& driver_;
  const std::vector<Arrival>& trace_;
  SimulationObserver* observer_;
  std::vector<Gang> gangs_;  // those of trace_ that have arrived
  Outages outages_;
  const bool has_outages_;
  const std::int64_t max_grace_;
  ClusterRepairs* repairs_;  // It may be null.
  SimulatedRuns runs_;
  RackMeter racks_;
  /// Preempted gangs, also of the state, by the end of their grace period.
  std::set<std::pair<std::int64_t, GangId>> in_grace_;
  std::map<GangId, Loss> losses_;
  std::unordered_map<Symbol, std::vector<std::size_t>> by_host_;  // also gangs that have left it
  std::size_t arrived_ = 0;                                       // of trace_
  std::deque<std::size_t> without_id_;  // These are submitted in this instant, in this order.
  std::unordered_map<GangId, std::size_t> positions_;
  std::priority_queue<Event, std::vector<Event>, std::greater<>> events_;
  std::map<std::size_t, std::vector<Symbol>> lost_hosts_;  // With open slots, it may be empty.
  /// Each entry has a time, and the change of the GPUs that the gangs of the trace hold.
  std::vector<std::pair<std::int64_t, std::int64_t>> changes_;
  std::int64_t held_ = 0, state_change_ = 0;  // The second is for the workloads of the state.
  IdleLog idle_;
  EvictionRing ring_;
  std::int64_t next_outside_ring_ = kNever;  // the time of the event that a ring waits for
  std::int64_t now_ = INT64_MIN;
  SimulationResult result_;
};

std::int64_t Simulation::next_instant() {
  const bool begun = now_ != INT64_MIN;
  std::int64_t next = begun ? driver_.next_deadline() : kNever;
  if (begun && next <= now_) {
    throw BrokenInvariant("a deadline of the driver lies in the past");
  }
  if (arrived_ < trace_.size()) next = std::min(next, trace_[arrived_].at);
  while (!events_.empty() && is_void(events_.top())) events_.pop();
  if (!events_.empty()) next = std::min(next, events_.top().time);
  if (!in_grace_.empty()) next = std::min(next, in_grace_.begin()->first);
  if (repairs_ != nullptr) next = std::min(next, repairs_->next_deadline());
  if (begun && result_.finished < std::ssize(trace_)) next = std::min(next, outages_.next_change());
  return next;
}

/// Returns true if gangs evict each other in a ring, and no other event is left that could end it.
bool Simulation::only_ring_remains() {
  if (now_ >= next_outside_ring_) {
    next_outside_ring_ = kNever;
    ring_.look_again();
  }
  if (!ring_.is_found() || arrived_ < trace_.size() || next_outside_ring_ != kNever) return false;
  std::int64_t& next = next_outside_ring_;
  if (result_.finished < std::ssize(trace_)) next = outages_.next_change();
  for (const Gang& gang : gangs_) {
    if (gang.start && !gang.end && gang.job.end_at() >= now_ && !ring_.has_victim(gang.id))
      next = std::min(next, gang.job.end_at());
  }
  for (const auto& due : in_grace_) {
    if (!ring_.has_victim(due.second)) next = std::min(next, due.first);
  }
  return next == kNever;
}

std::vector<Input> Simulation::inputs() {
  std::vector<Input> inputs;
  inputs.emplace_back(Advance{now_});
  for (; !events_.empty() && events_.top().time == now_; events_.pop()) {
    add_event(inputs, events_.top());
  }
  while (!in_grace_.empty() && in_grace_.begin()->first == now_) {
    const GangId id = in_grace_.extract(in_grace_.begin()).value().second;
    inputs.emplace_back(PodsGone{id});
    end_grace(id);
  }
  // A gang that has reached a deadline frees its nodes before any other gang starts at this time.
  if (repairs_ != nullptr && repairs_->next_deadline() <= now_) inputs.append_range(reviews());
  if (has_outages_)
    outages_.advance(now_, inputs,
                     [&](Symbol host, bool down) { follow_host(host, down, inputs); });
  for (; arrived_ < trace_.size() && trace_[arrived_].at == now_; ++arrived_) {
    const Arrival& arrival = trace_[arrived_];
    PermanentGang* permanent = nullptr;
    if (arrival.run == kNever)
      permanent = &(result_.permanent[arrived_] = {arrival.workload, arrival.at});
    gangs_.push_back({{arrival, result_, permanent}, arrival.workload});
    note_submission(arrived_);
  }
  add_submissions(inputs);
  return inputs;
}

/// The jobs of a chain share one position in the trace.
void Simulation::resubmit(std::size_t at) {
  Gang& gang = gangs_[at];
  const auto workload = std::make_shared<Workload>(*gang.workload);
  workload->created = now_;
  gang.workload = workload;
  gang.start.reset();
  gang.end.reset();
  gang.job.resubmit(now_);
  ++gang.job.permanent()->resubmissions;
  note_submission(at);
}

void Simulation::note_submission(std::size_t at) {
  Gang& gang = gangs_[at];
  positions_.erase(std::exchange(gang.id, kNoGang));
  gang.submitted = now_;
  without_id_.push_back(at);
  runs_.arrive(at, gang.workload);
  idle_.arrive(gang.workload->total_gpus());
  ring_.note_progress();
}

void Simulation::add_submissions(std::vector<Input>& inputs) {
  const SimulatedRuns::Successors successors = runs_.hand_over(now_, [&](std::size_t at) {
    const Gang& gang = gangs_[at];
    return gang.start || gang.is_leaving ? std::nullopt : std::optional(gang.job.queued_since());
  });
  for (const auto& [at, workload] : successors) {
    if (gangs_[at].id != kNoGang) inputs.emplace_back(Update{gangs_[at].id, workload});
  }
  for (const std::size_t at : without_id_)
    inputs.emplace_back(Submit{successors.contains(at) ? successors.at(at) : gangs_[at].workload});
}

/// As in a cluster, slots open only after a cycle has seen that their nodes are broken.
std::vector<Input> Simulation::reviews() {
  std::vector<Input> inputs;
  if (repairs_ == nullptr) return inputs;
  for (auto next = lost_hosts_.begin(); next != lost_hosts_.end();) {
    const std::size_t at = (next++)->first;
    Gang& gang = gangs_[at];
    if (losses_.contains(gang.id) || gang.is_leaving) continue;
    const auto slots = repairs_->review(gang.id, trace_[at], *gang.admission, now_, inputs);
    if (!slots) continue;
    const std::int64_t change =
        Admitted{gang.id, trace_[at].workload, slots, {}}.gpus() - gang.job.gpus();
    if (change != 0) resize(gang.id, change);
    hold(at, slots);
    follow_lost_hosts(at);
    if (slots->has_open_slots() || change != 0) tell_kept_slots(at);
  }
  return inputs;
}

/// Pods that end at once do so within the instant. If their gang then preempts a gang that the
/// instant has admitted, that admission is withdrawn.
CycleRecords Simulation::run_instant(std::vector<Input> first) {
  CycleRecords records;
  for (std::vector<Input> next = std::move(first); !next.empty();) {
    driver_.submit(std::exchange(next, {}));
    for (const auto& record : driver_.settle()) {
      records.push_back(record);
      for (const Submitted& submitted : record->submitted()) learn(submitted);
      for (const LifeChange& change : record->changes) {
        if (ends_pods_at_once(change) && position(change.gang))
          next.emplace_back(PodsGone{change.gang});
      }
      for_each_new_victim(*record, [&](const RefusedWorkload&, const Victim& victim) {
        if (grace_of(*victim.held.workload) == 0) next.emplace_back(PodsGone{victim.held.gang});
      });
    }
  }
  return records;
}

std::int64_t Simulation::grace_of(const Workload& workload) const {
  constexpr std::int64_t kSecond = 1'000'000'000;
  return std::min(max_grace_, workload.grace_seconds * kSecond);
}

void Simulation::end_grace(GangId id) {
  if (losses_.at(id).is_surplus) return;
  const Admitted lost = losses_.extract(id).mapped().lost;
  release(id, *lost.workload, lost.gpus());
  if (observer_ != nullptr) observer_->released(now_, id, *lost.workload);
}

void Simulation::add_event(std::vector<Input>& inputs, const Event& event) {
  if (is_void(event)) return;
  Gang& gang = gangs_[event.position];
  if (event.kind == Kind::kResubmission) return resubmit(event.position);
  if (event.kind == Kind::kReady) return void(inputs.emplace_back(Started{gang.id}));
  // A chain would otherwise keep the simulation going for ever.
  const bool ends_chain = gang.job.permanent() != nullptr && arrived_ == trace_.size();
  if (ends_chain && !gang.is_leaving) return gang.job.run_for_ever();
  gang.is_leaving = true;
  inputs.emplace_back(Finish{gang.id});
  runs_.finish(event.position, gang.start.value_or(now_), now_);
}

std::optional<std::size_t> Simulation::position(GangId gang) const {
  const auto at = positions_.find(gang);
  return at == positions_.end() ? std::nullopt : std::optional(at->second);
}

/// Gangs are taken in the order of their arrival.
void Simulation::learn(const Submitted& submitted) {
  if (without_id_.empty()) throw BrokenInvariant("more gangs were taken than have arrived");
  positions_.emplace(submitted.gang, without_id_.front());
  gangs_[without_id_.front()].id = submitted.gang;
  without_id_.pop_front();
}

void Simulation::admit(const Admitted& admitted) {
  ++result_.decisions;
  if (!admitted.grows) idle_.admit(admitted.workload->total_gpus());
  const std::optional<std::size_t> at = position(admitted.gang);
  if (at && !admitted.grows) {
    gangs_[*at].start = now_;
    runs_.admit(*at);
    run_job(*at);
  }
  if (at) racks_.place(*at, admitted.racks, now_);
  resize(admitted.gang, admitted.gpus());
  if (at && has_outages_)
    hold(*at, admitted.grows ? std::make_shared<const Admission>(
                                   merged(*gangs_[*at].admission, *admitted.admission))
                             : admitted.admission);
  if (observer_ != nullptr) observer_->admitted(now_, admitted);
}

void Simulation::run_job(std::size_t at) {
  Gang& gang = gangs_[at];
  gang.job.run(now_);
  if (trace_[at].start) events_.push({gang.job.ready_at(), Kind::kReady, at, gang.epoch});
  if (gang.job.end_at() != kNever) events_.push({gang.job.end_at(), Kind::kEnd, at, gang.epoch});
}

void Simulation::resize(GangId id, std::int64_t gpus) {
  const std::optional<std::size_t> at = position(id);
  std::int64_t& sum = at ? held_ : state_change_;
  sum = topology::saturating_add(sum, gpus);
  if (!at) return;
  changes_.emplace_back(now_, gpus);
  racks_.resize(*at, gpus, now_);
  const std::int64_t rest = std::max<std::int64_t>(0, result_.account.until - now_);
  result_.gpu_hours_of[*at] += static_cast<double>(gpus) * static_cast<double>(rest) / 3600e9;
  if (gangs_[*at].start && !gangs_[*at].end) gangs_[*at].job.resize(now_, gpus);
}

/// The gang gives back all that it holds. It is queued again, unless it has finished.
void Simulation::release(GangId id, const Workload& workload, std::int64_t gpus) {
  resize(id, -gpus);
  forget_loss(id);
  const std::optional<std::size_t> at = position(id);
  if (!at || !gangs_[*at].end) idle_.requeue(workload.total_gpus());
  if (!at) return;
  gangs_[*at].admission = nullptr;
  gangs_[*at].is_leaving = false;
  lost_hosts_.erase(*at);
  if (repairs_ != nullptr) repairs_->forget(id);
}

void Simulation::forget_loss(GangId id) {
  if (const auto loss = losses_.extract(id)) in_grace_.erase({loss.mapped().end, id});
}

void Simulation::hold(std::size_t at, std::shared_ptr<const Admission> admission) {
  for (const PodSetAssignment& pod_set : admission->pod_sets) {
    for (const DomainList::Domain domain : pod_set.domains) {
      if (pod_set.names_hosts()) by_host_[domain.values.back()].push_back(at);
    }
  }
  gangs_[at].admission = std::move(admission);
}

/// The pods on a failed node end at once, and their gangs stand still until they have all nodes.
void Simulation::follow_host(Symbol host, bool down, std::vector<Input>& inputs) {
  std::vector<std::size_t>& there = by_host_[host];
  std::sort(there.begin(), there.end());
  there.erase(std::unique(there.begin(), there.end()), there.end());
  std::erase_if(there, [&](std::size_t at) {
    return !gangs_[at].admission || pods_on(*gangs_[at].admission, {host}) == 0;
  });
  for (const std::size_t at : there) {
    Gang& gang = gangs_[at];
    std::vector<Symbol>& lost = lost_hosts_[at];
    std::erase(lost, host);
    if (down) lost.push_back(host);
    if (down && !gang.is_leaving) {
      if (!gang.job.is_stalled()) inputs.emplace_back(Unready{gang.id, now_});
      ++gang.epoch;
      gang.job.stall(now_, pods_on(*gang.admission, lost) < gang.admission->pods());
    }
    if (!gang.is_leaving && repairs_ == nullptr) inputs.emplace_back(Replace{gang.id, lost});
    follow_lost_hosts(at);
  }
}

/// The job runs again once its admission has no open slot, and names no failed host.
void Simulation::follow_lost_hosts(std::size_t at) {
  const Gang& gang = gangs_[at];
  std::vector<Symbol>& lost = lost_hosts_[at];
  std::erase_if(lost, [&](Symbol host) { return pods_on(*gang.admission, {host}) == 0; });
  if (!lost.empty() || gang.admission->has_open_slots()) return;
  lost_hosts_.erase(at);
  if (repairs_ != nullptr) repairs_->note_whole(gang.id, now_);
  if (gang.job.is_stalled()) run_job(at);
}

/// An open slot holds no node, so another gang may get the one that it names.
void Simulation::tell_kept_slots(std::size_t at) {
  if (observer_ == nullptr) return;
  const Admission& held = *gangs_[at].admission;
  std::vector<Slot> kept = slots_of(held);
  std::erase_if(kept, [](const Slot& each) { return each.wanted != nullptr; });
  observer_->replaced(now_,
                      {.gang = gangs_[at].id,
                       .admission = std::make_shared<const Admission>(with_slots(held, kept))},
                      *trace_[at].workload);
}

void Simulation::replace(const Replacement& replacement) {
  const std::optional<std::size_t> at = position(replacement.gang);
  if (!at || !replacement.admission) return;
  const Admitted held{replacement.gang, trace_[*at].workload, replacement.admission, {}};
  if (replacement.dropped > 0) resize(held.gang, held.gpus() - gangs_[*at].job.gpus());
  hold(*at, held.admission);
  follow_lost_hosts(*at);
  if (held.admission->has_open_slots()) return tell_kept_slots(*at);
  ++result_.replacements;
  if (PermanentGang* permanent = gangs_[*at].job.permanent()) ++permanent->replacements;
  if (observer_ != nullptr) observer_->replaced(now_, replacement, *held.workload);
}

/// The gang's pods end at `end`.
void Simulation::stop(std::size_t at, std::int64_t end, SimulatedEviction& eviction) {
  Gang& gang = gangs_[at];
  const std::int64_t saved = gang.job.saved();
  const std::int64_t lost = gang.job.stop(
      end, eviction.by.empty() ? GpuAccount::kLostToFailures : GpuAccount::kLostToPreemption);
  if (gang.job.saved() > saved && trace_[at].run != kNever) ring_.note_progress();
  eviction.lost_seconds = static_cast<double>(lost) / 1e9;
  if (PermanentGang* permanent = gang.job.permanent()) ++permanent->evictions;
  gang.start.reset();
  ++gang.epoch;
}

void Simulation::count(const SimulatedEviction& eviction) {
  ++result_.evictions;
  ++result_.evictions_by_reason[eviction.reason];
  if (observer_ != nullptr) observer_->evicted(now_, eviction);
}

/// A replacement may have moved the surplus pods since the preemptor chose them.
void Simulation::shrink(GangId id) {
  Loss loss = losses_.at(id);
  losses_.erase(id);
  Admitted& lost = loss.lost;
  resize(id, -lost.gpus());
  if (const std::optional<std::size_t> at = position(id); at && gangs_[*at].admission) {
    std::shared_ptr<const Admission>& held = gangs_[*at].admission;
    lost.admission = std::make_shared<const Admission>(last_ranks(*held, *lost.admission));
    held = std::make_shared<const Admission>(unmerged(*held, *lost.admission));
    follow_lost_hosts(*at);
  }
  if (observer_ != nullptr) observer_->shrunk(now_, lost, loss.by);
}

void Simulation::evict(const LifeChange& change) {
  if (change.kind == LifeChange::Kind::kShrunk) return shrink(change.gang);
  const std::optional<std::size_t> at = position(change.gang);
  if (!at || gangs_[*at].end || !ends_pods_at_once(change)) return;
  SimulatedEviction eviction{change.gang, trace_[*at].workload.get(), eviction_name(change.reason)};
  const std::int64_t gpus = gangs_[*at].job.gpus();
  stop(*at, now_, eviction);
  release(change.gang, *eviction.workload, gpus);
  count(eviction);
}

/// A victim whose run ends within its grace period finishes, and loses nothing.
void Simulation::preempt(const RefusedWorkload& by, const Victim& victim) {
  const Admitted& held = victim.held;
  const std::int64_t end = topology::saturating_add(now_, grace_of(*held.workload));
  ring_.note_preemption(held.gang, held.workload, by.gang, by.workload);
  losses_[held.gang] = {end, victim.lost(), by.workload->key(), victim.shed != nullptr};
  in_grace_.emplace(end, held.gang);
  if (repairs_ != nullptr) repairs_->forget(held.gang);  // It has no deadline while pods end.
  if (victim.shed) return;
  SimulatedEviction eviction{held.gang, held.workload.get(),
                             std::string(preemption_name(victim.reason)), by.workload->key()};
  if (const std::optional<std::size_t> at = position(held.gang)) {
    Gang& gang = gangs_[*at];
    gang.is_leaving = true;
    const bool finishes = end > now_ && !gang.job.is_stalled() && gang.job.end_at() <= end;
    finishes ? forget_loss(held.gang) : stop(*at, end, eviction);
  }
  count(eviction);
}

void Simulation::finish(GangId id) {
  const std::optional<std::size_t> at = position(id);
  if (!at) return;
  Gang& gang = gangs_[*at];
  gang.end = now_;
  release(id, *trace_[*at].workload, gang.job.gpus());
  gang.job.stop(now_, GpuAccount::kUseful);
  if (const Resubmission& chain = trace_[*at].resubmit; chain.every > 0) {
    events_.push(
        {topology::saturating_add(now_, chain.gap), Kind::kResubmission, *at, ++gang.epoch});
  } else {
    ++result_.finished;
  }
  ring_.note_progress();
  if (observer_ != nullptr) observer_->finished(now_, id, *trace_[*at].workload);
}

/// What frees a node comes before what takes it.
void Simulation::take(const CycleRecord& record) {
  if (repairs_ != nullptr) repairs_->note(record);
  for (const Input& input : record.inputs) {
    const auto* gone = std::get_if<PodsGone>(&input);
    if (gone != nullptr && in_grace_.erase({now_, gone->gang}) > 0) end_grace(gone->gang);
  }
  for (const GangId id : record.finished) finish(id);
  for (const LifeChange& change : record.changes) evict(change);
  for (const Replacement& replacement : record.replacements) replace(replacement);
  for_each_new_victim(record, [&](const auto& by, const Victim& victim) { preempt(by, victim); });
  for (const Admitted& admitted : record.admitted) admit(admitted);
  result_.decisions += std::ssize(record.refused);
}

/// Sums in 128 bits: 10^6 GPUs over 100 years of nanoseconds need more than 64.
double Simulation::gpu_use(const ClusterGpus& cluster, std::int64_t until) const {
  __extension__ using Wide = __int128;
  const Wide span = Wide{until} - result_.begin;
  Wide held = span * cluster.in_use;
  for (const auto& [time, gpus] : changes_) held += (Wide{until} - std::min(time, until)) * gpus;
  const Wide all = span * cluster.usable;
  return all > 0 ? static_cast<double>(held) / static_cast<double>(all) : 0;
}

/// Books the GPUs that no gang of the trace holds, from the last instant on.
void Simulation::book_cluster(const ClusterGpus& cluster, std::int64_t until) {
  const std::int64_t of_state = topology::saturating_add(cluster.in_use, state_change_);
  const std::int64_t unheld =
      std::max<std::int64_t>(0, cluster.usable - topology::saturating_add(of_state, held_));
  std::int64_t down = outages_.down_gpus();
  for (const auto& [at, hosts] : lost_hosts_) {
    const Replacement lost{.hosts = hosts};
    const std::vector<PodSetAssignment>& held = gangs_[at].admission->pod_sets;
    for (std::size_t p = 0; p < held.size(); ++p)
      down -= lost.lacking(held[p]) *
              trace_[at].workload->gang.pod_sets[p].request.get(topology::gpu_resource());
  }
  down = std::clamp<std::int64_t>(down, 0, unheld);
  result_.account.book(GpuAccount::kUseful, now_, until, of_state);
  result_.account.book(GpuAccount::kDown, now_, until, down);
  idle_.note_idle(now_, until, unheld - down);
}

SimulationResult Simulation::run(const ClusterGpus& cluster) {
  if (!trace_.empty()) result_.account.until = trace_.back().at;
  for (std::int64_t next = next_instant(); next != kNever; next = next_instant()) {
    const double done =
        static_cast<double>(static_cast<std::int64_t>(arrived_) + result_.finished) /
        static_cast<double>(2 * trace_.size());
    result_.stopped = observer_ != nullptr && !observer_->goes_on(next, done);
    if (result_.stopped) break;
    if (arrived_ > 0) book_cluster(cluster, next);
    now_ = next;
    for (std::vector<Input> first = inputs(); !first.empty(); first = reviews()) {
      const CycleRecords records = run_instant(std::move(first));
      for (const auto& record : without_withdrawn(records)) take(*record);
      for (const auto& record : records) {
        if (observer_ != nullptr) observer_->recorded(record);
      }
    }
    if (only_ring_remains()) {
      result_.ring = ring_.members();
      break;
    }
  }
  sum_up(cluster);
  return std::move(result_);
}

void Simulation::sum_up(const ClusterGpus& cluster) {
  result_.gangs = std::ssize(gangs_);
  std::vector<std::int64_t> waits, totals;
  std::array<std::vector<std::int64_t>, kSizeClasses> by_size, totals_by_size;
  std::map<std::int64_t, std::vector<std::int64_t>> by_priority;
  std::optional<std::int64_t> last_end;
  for (std::size_t i = 0; i < gangs_.size(); ++i) {
    Gang& gang = gangs_[i];
    if (gang.start && !gang.end) gang.job.stop(now_, GpuAccount::kUseful);
    result_.total_wait_of.push_back(gang.job.waited());
    result_.starts.push_back(gang.start);
    if (!gang.start) {
      result_.waiting.push_back(i);
      continue;
    }
    const std::int64_t wait = *gang.start - gang.submitted;
    waits.push_back(wait);
    const auto size = static_cast<std::size_t>(size_class(trace_[i].workload->total_gpus()));
    by_size.at(size).push_back(wait);
    for (auto* list :
         {&totals, &totals_by_size.at(size), &by_priority[trace_[i].workload->priority]})
      list->push_back(gang.job.waited());
    if (gang.end) last_end = std::max(last_end.value_or(*gang.end), *gang.end);
  }
  result_.admitted = static_cast<std::int64_t>(waits.size());
  result_.waits = percentiles(std::move(waits));
  for (std::size_t i = 0; i < kSizeClasses; ++i) {
    result_.waits_by_size.at(i) = percentiles(std::move(by_size.at(i)));
    result_.total_waits_by_size.at(i) = percentiles(std::move(totals_by_size.at(i)));
  }
  result_.total_waits = percentiles(std::move(totals));
  for (auto& [priority, list] : by_priority)
    result_.total_waits_by_priority[priority] = percentiles(std::move(list));
  if (arrived_ > 0) {
    result_.begin = trace_.front().at;
    result_.end = last_end.value_or(now_);
    result_.gpu_use = gpu_use(cluster, result_.end);
    result_.gpu_use_loaded = gpu_use(cluster, trace_[arrived_ - 1].at);
    const double held = gpu_use({1, 0}, now_) * static_cast<double>(now_ - result_.begin) / 1e9;
    if (held > 0) result_.goodput = std::max(0.0, 1 - result_.lost_gpu_seconds / held);
  }
  result_.racks = racks_.figures(now_);
  result_.node_failures = outages_.failures();
  result_.counters = driver_.counters();
  idle_.book(observer_ != nullptr ? observer_->hopeless(result_.waiting) : std::set<std::size_t>(),
             result_.account);
}

}  // namespace

Waits percentiles(std::vector<std::int64_t> waits) {
  Waits out;
  out.gangs = static_cast<std::int64_t>(waits.size());
  if (waits.empty()) return out;
  std::sort(waits.begin(), waits.end());
  const auto rank = [&](std::size_t percent) {
    constexpr std::size_t kAll = 100;
    return waits[(waits.size() * percent + kAll - 1) / kAll - 1];
  };
  out.p50 = rank(50);
  out.p95 = rank(95);
  out.p99 = rank(99);
  out.max = waits.back();
  __extension__ using Wide = __int128;
  out.mean =
      static_cast<std::int64_t>(std::accumulate(waits.begin(), waits.end(), Wide{0}) / out.gangs);
  return out;
}

SizeClass size_class(std::int64_t gpus) {
  constexpr std::int64_t kMostOfSmall = 8, kMostOfMedium = 64;
  if (gpus <= kMostOfSmall) return SizeClass::kSmall;
  return gpus <= kMostOfMedium ? SizeClass::kMedium : SizeClass::kLarge;
}

SimulationResult simulate(Engine& driver, const std::vector<Arrival>& trace,
                          const ClusterGpus& cluster, SimulationObserver* observer,
                          std::span<const Outage> outages, const config::Profile& profile,
                          ClusterRepairs* repairs) {
  return Simulation(driver, trace, observer, outages, profile, repairs).run(cluster);
}

}  // namespace tessera::core
