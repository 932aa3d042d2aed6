// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/simulation.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <queue>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "app/simulate/eviction_ring.h"
#include "model/broken_invariant.h"
#include "model/grown.h"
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

class Simulation {
 public:
  Simulation(Engine& driver, const std::vector<Arrival>& trace, SimulationObserver* observer,
             std::span<const Outage> outages, std::int64_t max_grace)
      : driver_(driver),
        trace_(trace),
        observer_(observer),
        gangs_(trace.size()),
        outages_(outages),
        has_outages_(!outages.empty()),
        max_grace_(max_grace) {}

  SimulationResult run(const ClusterGpus& cluster);

 private:
  struct Gang {
    GangId id{};  // known when its record comes
    std::optional<std::int64_t> start = {}, end = {};
    std::int64_t gpus = 0;
    std::vector<std::pair<std::int64_t, std::int64_t>> growths = {};  // time, GPUs that came then
    int epoch = 0;  // events of an earlier one are void
    std::int64_t ready_at = 0, end_at = 0;
    std::int64_t saved = 0;  // run time up to the last checkpoint of its earlier admissions
    // Only with outages, while it runs.
    std::shared_ptr<const Admission> admission = {};
    std::vector<Symbol> lost_hosts = {};
    std::int64_t stalled_since = 0, lost_time = 0;
  };
  /// Events of one instant come in the order of these kinds, then of positions.
  enum class Kind : std::uint8_t { kEnd, kPodsGone, kReady };
  struct Event {
    std::int64_t time;
    Kind kind;
    std::size_t position;  // in trace_
    int epoch;             // of the gang when the event was made
    bool operator>(const Event& other) const {
      return std::tie(time, kind, position) > std::tie(other.time, other.kind, other.position);
    }
  };
  /// GPUs that an evicted gang held.
  struct Share {
    std::int64_t begin, end, gpus;
  };

  std::int64_t next_instant();
  bool only_ring_remains();
  std::vector<Input> inputs();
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
  std::int64_t saved_by(std::size_t at, std::int64_t time) const;
  void add_events(std::size_t at);
  void hold(std::size_t at, std::shared_ptr<const Admission> admission);
  void follow_host(Symbol host, bool down, std::vector<Input>& inputs);
  void resume(std::size_t at, bool from_nothing);
  void replace(const Replacement& replacement);
  void count_loss(const Gang& gang, std::int64_t since, std::int64_t end);
  /// Position in trace_; nothing for workloads of the state.
  std::optional<std::size_t> position(GangId gang) const;
  double gpu_use(const ClusterGpus& cluster, std::int64_t until) const;

  Engine& driver_;
  const std::vector<Arrival>& trace_;
  SimulationObserver* observer_;
  std::vector<Gang> gangs_;  // parallel to trace_
  Outages outages_;
  const bool has_outages_;
  const std::int64_t max_grace_;
  /// Preempted gangs, also of the state, by the end of their grace period.
  std::map<std::pair<std::int64_t, GangId>, std::shared_ptr<const Workload>> in_grace_;
  std::map<GangId, Admitted> shed_;  // the pods that some of them lose, while the others go on
  std::unordered_map<Symbol, std::vector<std::size_t>> by_host_;  // also gangs that have left it
  std::size_t arrived_ = 0;                                       // of trace_
  std::size_t known_ = 0;  // of the arrived, those whose ids are known
  std::unordered_map<GangId, std::size_t> positions_;
  std::priority_queue<Event, std::vector<Event>, std::greater<>> events_;
  std::vector<Share> evicted_;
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
  if (!in_grace_.empty()) next = std::min(next, in_grace_.begin()->first.first);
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
    if (gang.start && !gang.end && gang.end_at >= now_ && !ring_.has_victim(gang.id))
      next = std::min(next, gang.end_at);
  }
  for (const auto& [due, workload] : in_grace_) {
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
  for (; !in_grace_.empty() && in_grace_.begin()->first.first == now_;
       in_grace_.erase(in_grace_.begin())) {
    const auto& [key, workload] = *in_grace_.begin();
    inputs.emplace_back(PodsGone{key.second});
    if (observer_ != nullptr && !shed_.contains(key.second))
      observer_->released(now_, key.second, *workload);
  }
  if (has_outages_)
    outages_.advance(now_, inputs,
                     [&](Symbol host, bool down) { follow_host(host, down, inputs); });
  for (; arrived_ < trace_.size() && trace_[arrived_].at == now_; ++arrived_) {
    const Arrival& arrival = trace_[arrived_];
    inputs.emplace_back(Submit{arrival.workload});
    ring_.note_progress();
  }
  return inputs;
}

void Simulation::add_event(std::vector<Input>& inputs, const Event& event) {
  if (is_void(event)) return;
  Gang& gang = gangs_[event.position];
  if (event.kind == Kind::kEnd) gang.admission = nullptr;
  if (event.kind == Kind::kEnd) inputs.emplace_back(Finish{gang.id});
  if (event.kind == Kind::kPodsGone) inputs.emplace_back(PodsGone{gang.id});
  if (event.kind == Kind::kReady) inputs.emplace_back(Started{gang.id});
}

std::optional<std::size_t> Simulation::position(GangId gang) const {
  const auto at = positions_.find(gang);
  return at == positions_.end() ? std::nullopt : std::optional(at->second);
}

/// Gangs are taken in the order of their arrival.
void Simulation::learn(const Submitted& submitted) {
  if (known_ == arrived_) throw BrokenInvariant("more gangs were taken than have arrived");
  positions_.emplace(submitted.gang, known_);
  gangs_[known_++].id = submitted.gang;
}

void Simulation::admit(const Admitted& admitted) {
  ++result_.decisions;
  const std::optional<std::size_t> at = position(admitted.gang);
  if (at && admitted.grows) {
    const std::int64_t gpus = admitted.gpus();
    Gang& gang = gangs_.at(*at);
    gang.growths.emplace_back(now_, gpus);
    if (gang.admission)
      hold(*at, std::make_shared<const Admission>(merged(*gang.admission, *admitted.admission)));
  } else if (at) {
    Gang& gang = gangs_.at(*at);
    gang.start = now_;
    gang.gpus = admitted.gpus();
    gang.ready_at = topology::saturating_add(now_, trace_[*at].start.value_or(0));
    gang.end_at = trace_[*at].run == kNever
                      ? kNever
                      : topology::saturating_add(gang.ready_at, trace_[*at].run - gang.saved);
    add_events(*at);
    if (has_outages_) hold(*at, admitted.admission);
  }
  if (observer_ != nullptr) observer_->admitted(now_, admitted);
}

void Simulation::add_events(std::size_t at) {
  const Gang& gang = gangs_[at];
  if (trace_[at].start) events_.push({std::max(now_, gang.ready_at), Kind::kReady, at, gang.epoch});
  if (gang.end_at != kNever) events_.push({gang.end_at, Kind::kEnd, at, gang.epoch});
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
    const bool stalled = !gang.lost_hosts.empty();
    std::erase(gang.lost_hosts, host);
    if (down) gang.lost_hosts.push_back(host);
    if (down && !stalled) {
      gang.stalled_since = now_;
      ++gang.epoch;
      inputs.emplace_back(Unready{gang.id, now_});
    }
    inputs.emplace_back(Replace{gang.id, gang.lost_hosts});
    if (stalled && gang.lost_hosts.empty())
      resume(at, pods_on(*gang.admission, {host}) == gang.admission->pods());
  }
}

/// A gang that has kept a pod goes on where it stood.
void Simulation::resume(std::size_t at, bool from_nothing) {
  Gang& gang = gangs_[at];
  const std::int64_t saved = saved_by(at, now_);
  const std::int64_t since = !from_nothing ? gang.stalled_since
                             : saved > 0   ? gang.ready_at + saved
                                           : *gang.start + gang.lost_time;
  count_loss(gang, since, now_);
  gang.lost_time += now_ - since;
  gang.lost_hosts.clear();
  gang.ready_at = topology::saturating_add(gang.ready_at, now_ - since);
  gang.end_at = topology::saturating_add(gang.end_at, now_ - since);
  add_events(at);
}

void Simulation::replace(const Replacement& replacement) {
  const std::optional<std::size_t> at = position(replacement.gang);
  if (!at || !replacement.admission) return;
  ++result_.replacements;
  resume(*at, pods_on(*gangs_[*at].admission, replacement.hosts) == replacement.admission->pods());
  hold(*at, replacement.admission);
  if (observer_ != nullptr) observer_->replaced(now_, replacement, *trace_[*at].workload);
}

void Simulation::count_loss(const Gang& gang, std::int64_t since, std::int64_t end) {
  const auto add = [&](std::int64_t begin, std::int64_t gpus) {
    result_.lost_gpu_seconds += static_cast<double>(end - begin) / 1e9 * static_cast<double>(gpus);
  };
  add(since, gang.gpus);
  for (const auto& [grown, gpus] : gang.growths) add(std::max(since, grown), gpus);
}

/// The run time of this admission up to its last checkpoint.
std::int64_t Simulation::saved_by(std::size_t at, std::int64_t time) const {
  const Gang& gang = gangs_[at];
  const std::int64_t ran = (gang.lost_hosts.empty() ? time : gang.stalled_since) - gang.ready_at;
  return trace_[at].checkpoint > 0 && ran > 0 ? ran - ran % trace_[at].checkpoint : 0;
}

/// The gang's pods end at `end`.
void Simulation::stop(std::size_t at, std::int64_t end, SimulatedEviction& eviction) {
  Gang& gang = gangs_[at];
  const std::int64_t saved = saved_by(at, end);
  const std::int64_t since = saved > 0 ? gang.ready_at + saved : *gang.start + gang.lost_time;
  if (saved > 0 && trace_[at].run != kNever) ring_.note_progress();
  count_loss(gang, since, end);
  eviction.lost_seconds = static_cast<double>(end - since) / 1e9;
  evicted_.push_back({*gang.start, end, gang.gpus});
  for (const auto& [grown, gpus] : gang.growths) evicted_.push_back({grown, end, gpus});
  gang = {.id = gang.id, .epoch = gang.epoch + 1, .saved = gang.saved + saved};
}

void Simulation::count(const SimulatedEviction& eviction) {
  ++result_.evictions;
  ++result_.evictions_by_reason[eviction.reason];
  if (observer_ != nullptr) observer_->evicted(now_, eviction);
}

void Simulation::shrink(GangId id) {
  const Admitted& lost = shed_.at(id);
  if (const std::optional<std::size_t> at = position(id)) {
    Gang& gang = gangs_[*at];
    gang.growths.emplace_back(now_, -lost.gpus());
    if (gang.admission)
      gang.admission =
          std::make_shared<const Admission>(unmerged(*gang.admission, *lost.admission));
  }
  if (observer_ != nullptr) observer_->shrunk(now_, lost);
}

/// Unless the gang is preempted, its pods end at once.
void Simulation::evict(const LifeChange& change) {
  if (change.kind == LifeChange::Kind::kShrunk) return shrink(change.gang);
  const std::optional<std::size_t> at = position(change.gang);
  if (!at || change.kind != LifeChange::Kind::kEvicting ||
      change.reason == EvictionReason::kPreempted)
    return;
  SimulatedEviction eviction{change.gang, trace_[*at].workload.get(), eviction_name(change.reason)};
  stop(*at, now_, eviction);
  events_.push({now_, Kind::kPodsGone, *at, gangs_[*at].epoch});
  count(eviction);
}

/// A victim whose run ends within its grace period finishes, and loses nothing.
void Simulation::preempt(const RefusedWorkload& by, const Victim& victim) {
  if (victim.already) return;
  constexpr std::int64_t kSecond = 1'000'000'000;
  const Admitted& held = victim.held;
  const std::int64_t end =
      topology::saturating_add(now_, std::min(max_grace_, held.workload->grace_seconds * kSecond));
  ring_.note_preemption(held.gang, held.workload, by.gang, by.workload);
  shed_.erase(held.gang);
  if (victim.shed) {
    shed_[held.gang] = victim.lost();
    in_grace_[{end, held.gang}] = held.workload;
    return;
  }
  SimulatedEviction eviction{held.gang, held.workload.get(),
                             std::string(preemption_name(victim.reason)), by.workload->key()};
  const std::optional<std::size_t> at = position(held.gang);
  if (at && gangs_[*at].end_at <= end && gangs_[*at].lost_hosts.empty()) {
    gangs_[*at].admission = nullptr;  // no outage concerns it any more
  } else {
    if (at) stop(*at, end, eviction);
    in_grace_[{end, held.gang}] = held.workload;
  }
  count(eviction);
}

void Simulation::take(const CycleRecord& record) {
  for (const Submitted& submitted : record.submitted()) learn(submitted);
  for (const Replacement& replacement : record.replacements) replace(replacement);
  for (const LifeChange& change : record.changes) evict(change);
  for (const RefusedWorkload& refused : record.refused) {
    for (std::size_t i = 0; refused.preemption && i < refused.preemption->victims.size(); ++i)
      preempt(refused, refused.preemption->victims[i]);
  }
  for (const GangId finished : record.finished) {
    const std::optional<std::size_t> at = position(finished);
    if (!at) continue;
    gangs_.at(*at).end = now_;
    ++result_.finished;
    ring_.note_progress();
    if (observer_ != nullptr) observer_->finished(now_, finished, *trace_[*at].workload);
  }
  for (const Admitted& admitted : record.admitted) admit(admitted);
  result_.decisions += std::ssize(record.refused);
  result_.hash = record.hash;
}

/// Sums in 128 bits: 10^6 GPUs over 100 years of nanoseconds need more than 64.
double Simulation::gpu_use(const ClusterGpus& cluster, std::int64_t until) const {
  __extension__ using Wide = __int128;
  const Wide span = Wide{until} - result_.begin;
  Wide held = span * cluster.in_use;
  const auto add = [&](const Share& share) {
    const std::int64_t end = std::min(share.end, until);
    if (end > share.begin) held += (Wide{end} - share.begin) * share.gpus;
  };
  for (const Gang& gang : gangs_) {
    const std::int64_t end = gang.end.value_or(until);
    if (gang.start) add({*gang.start, end, gang.gpus});
    for (const auto& [since, gpus] : gang.growths) add({since, end, gpus});
  }
  for (const Share& share : evicted_) add(share);
  const Wide all = span * cluster.usable;
  return all > 0 ? static_cast<double>(held) / static_cast<double>(all) : 0;
}

SimulationResult Simulation::run(const ClusterGpus& cluster) {
  for (std::int64_t next = next_instant(); next != kNever; next = next_instant()) {
    const double done =
        static_cast<double>(static_cast<std::int64_t>(arrived_) + result_.finished) /
        static_cast<double>(2 * trace_.size());
    result_.stopped = observer_ != nullptr && !observer_->goes_on(next, done);
    if (result_.stopped) break;
    now_ = next;
    driver_.submit(inputs());
    for (const auto& record : driver_.settle()) {
      take(*record);
      if (observer_ != nullptr) observer_->recorded(record);
    }
    if (only_ring_remains()) {
      result_.ring = ring_.members();
      break;
    }
  }
  gangs_.resize(arrived_);
  result_.gangs = std::ssize(gangs_);
  std::vector<std::int64_t> waits;
  std::array<std::vector<std::int64_t>, kSizeClasses> by_size;
  std::optional<std::int64_t> last_end;
  for (std::size_t i = 0; i < gangs_.size(); ++i) {
    const Gang& gang = gangs_[i];
    result_.starts.push_back(gang.start);
    if (!gang.start) {
      result_.waiting.push_back(i);
      continue;
    }
    const std::int64_t wait = *gang.start - trace_[i].at;
    waits.push_back(wait);
    by_size.at(static_cast<std::size_t>(size_class(trace_[i].workload->total_gpus())))
        .push_back(wait);
    if (gang.end) last_end = std::max(last_end.value_or(*gang.end), *gang.end);
  }
  result_.admitted = static_cast<std::int64_t>(waits.size());
  result_.waits = percentiles(std::move(waits));
  for (std::size_t i = 0; i < kSizeClasses; ++i) {
    result_.waits_by_size.at(i) = percentiles(std::move(by_size.at(i)));
  }
  if (arrived_ > 0) {
    result_.begin = trace_.front().at;
    result_.end = last_end.value_or(now_);
    result_.gpu_use = gpu_use(cluster, result_.end);
    result_.gpu_use_loaded = gpu_use(cluster, trace_[arrived_ - 1].at);
    const double held = gpu_use({1, 0}, now_) * static_cast<double>(now_ - result_.begin) / 1e9;
    if (held > 0) result_.goodput = std::max(0.0, 1 - result_.lost_gpu_seconds / held);
  }
  result_.node_failures = outages_.failures();
  result_.counters = driver_.counters();
  return std::move(result_);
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
                          std::span<const Outage> outages, std::int64_t max_grace) {
  return Simulation(driver, trace, observer, outages, max_grace).run(cluster);
}

}  // namespace tessera::core
