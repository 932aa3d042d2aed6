// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/stop_checker.h"

#include <algorithm>

namespace tessera::simulation {
namespace {

constexpr Verdict kRequested{"stop", "the gang is not active"},
    kDeadlinePassed{"stop", "a pod is missing at its deadline, and no spare fits"},
    kReplicaBroken{"stop", "its replica has lost a node"},
    kPreemptorStarts{"stop", "the preemptor starts"},
    kMayDisplace{"displacement", "a protected gang has lost a node, and its victim is smaller"},
    kLossUnseen{"displacement", "a node has failed before any Gang showed the admission", 3},
    kNodeNeeded{"victim", "the preemptor gets one of its nodes"},
    kQuotaNeeded{"victim", "the preemptor lacks quota"},
    kQuotaFreedLately{"victim", "the preemptor has got its quota within the lag", 0.1},
    kPromiseReplaced{"victim", "its node has failed before a Gang showed the promise", 0.1},
    kPromiseUnseen{"victim", "no Gang has shown the room of the preemptor", 2},
    kBorrowsUnseen{"stop", "the victim's queue borrows through a decision that is not written yet",
                   0.5},
    kVictimDeleted{"stop", "the victim is deleted, and its pods outlast the held room", 0.2},
    kGrowthTaken{"victim", "the preemptor gets room that was held for the victim to grow", 0.2},
    kPreemptorChanged{"stop", "the preemptor is changed or held later", 4},
    kNodeChanged{"stop", "a node changes before the preemptor starts", 1.5},
    kRulesChanged{"stop", "a queue, class or budget changes before the preemptor starts", 0.5},
    kOvertaken{"stop", "a gang that may evict the preemptor takes the room", 3},
    kPodsUnknown{"stop", "the preemptor is suspended, and its pods differ from its template", 2.5},
    kRoomNotHeld{"stop", "the profile holds no room for a preemptor", 3},
    kRoomReserved{"stop", "in Kueue's rounds, a blocked gang of another queue reserves the room",
                  0.1},
    kLateKnowledge{"stop", "a fault has delayed what the leader knows", 1},
    kScaledAway{"stop", "the owner has already scaled away all running pods", 0.2},
    kLateAdmission{"stop", "a delayed write has admitted the Workload", 0.5};

}  // namespace

StopChecker::StopChecker(Network& network, Workloads& workloads, ClusterPast& past, bool holds_room)
    : network_(network), workloads_(workloads), past_(past), holds_room_(holds_room) {
  server_.observe(std::bind_front(&StopChecker::follow, this));
}

void StopChecker::follow(const std::string& resource, const Json& before, const Json& after) {
  // An earlier pod of that name may have had a Gang of its own.
  if (resource == "pods" && before.is_null()) statements_.erase(name_of(after));
  if (!network_.serves_replica || is_idle_check(before)) return;
  if (resource == "gangs") {
    const Json& status = field(after, {"status"});
    note_promise(after);
    const auto stops = [](const Json& gang) {
      return text(gang, {"status", "phase"}) == "Evicting" ||
             !field(gang, {"status", "requeueState", "shed"}).is_null();
    };
    if (!stops(after)) return;
    Statement& stated = statements_[owner_of(after)];
    // A new leader continues the eviction, but does not know for which gang it is.
    const bool continues_displacement = stops(before) && stated.message.ends_with("(Repair)") &&
                                        text(status, {"message"}) == "evicted for another gang";
    if (continues_displacement) return;
    stated = {text(status, {"reason"}), text(status, {"message"}), slots_of(admission_of(after)),
              stops(before) ? stated.horizon : network_.lag.horizon(),
              slots_of(field(status, {"requeueState", "shed", "admission"}))};
  } else if (resource == "pods" && is_running(before) && !is_running(after)) {
    ++network_.findings.stopped_pods;
    if (!leaf_of(before).empty() && statements_[app_of(before)].reason == "Shrinking")
      return check_broken_replica(before);
    const Json& replicas = field(workloads_.owner(app_of(before)), {"spec", "replicas"});
    const bool all_are_surplus = replicas.is_number() &&
                                 index_of(before) >= replicas.get<std::int64_t>() &&
                                 past_.workload(app_of(before)).staying == 0;
    const std::string reason = all_are_surplus ? statements_[app_of(before)].reason : "";
    if (reason == "Withdrawn" || reason == "NodeFailures") return network_.pass(kScaledAway);
    const bool is_own_gang = statements_.contains(name_of(before));
    check_stop(app_of(before), statements_[is_own_gang ? name_of(before) : app_of(before)]);
  } else if (resource == "jobs" && before["spec"]["suspend"] < after["spec"]["suspend"]) {
    const std::int64_t pods = past_.running(name_of(after));
    network_.findings.stopped_pods += pods;
    if (pods == 0) return;
    if (past_.workload(name_of(after)).staying == 0) return network_.pass(kScaledAway);
    check_stop(name_of(after), statements_[name_of(after)]);
  } else if (resource == "workloads" && !is_true(before, "Evicted") && is_true(after, "Evicted")) {
    const Json& evicted = condition_of(after, "Evicted");
    const std::int64_t pods = past_.running(name_of(after));
    network_.findings.stopped_pods += pods;
    if (pods == 0 || evicted["reason"] != "Preempted") return;
    if (!is_true(after, "Preempted") && network_.lag.is_raised())
      return network_.pass(kLateAdmission);
    check_preemption(name_of(after),
                     {"Preempted", text(evicted, {"message"}), {}, network_.lag.horizon()});
  }
}

void StopChecker::check_stop(const std::string& name, const Statement& stated) {
  if (past_.workload(name).inactive >= network_.lag.horizon()) return network_.pass(kRequested);
  if (stated.message.find("(Repair)") != std::string::npos) return check_displacement(name, stated);
  if (stated.reason == "Preempted") return check_preemption(name, stated);
  check_missing_pod(name, stated);
}

void StopChecker::check_broken_replica(const Json& pod) {
  const WorkloadPast& own = past_.replica(replica_of(leaf_of(pod)));
  if (own.incomplete >= network_.lag.horizon() && own.incomplete_since != loop_.now())
    return network_.pass(kReplicaBroken);
  network_.report(3, name_of(pod) + " is stopped, although its replica is whole");
}

std::int64_t StopChecker::deadline_of(const std::string& name, const Statement& stated) {
  if (stated.reason == "BindTimeout") return kBindTimeout;
  if (stated.reason == "PodsReadyTimeout") return kReadyTimeout;
  const Json& group = server_.get("podgroups", name);
  if (stated.reason != "NodeFailures" && group.is_null()) return INT64_MAX;
  if (const std::int64_t seconds = number(group, {"spec", "stalenessGracePeriod"}); seconds != 0)
    return seconds < 0 ? INT64_MAX : seconds * kSecond;
  const bool is_drained = std::any_of(
      stated.slots.begin(), stated.slots.end(),
      [&](const auto& slot) { return past_.node(slot.node).drained >= network_.lag.horizon(); });
  return is_drained && stated.reason == "NodeFailures" ? 3 * kSecond : kMaxWait;
}

void StopChecker::check_missing_pod(const std::string& name, const Statement& stated) {
  const WorkloadPast& own = past_.workload(name);
  const std::int64_t horizon = network_.lag.horizon();
  const std::string what =
      name + " is stopped with the reason \"" + stated.reason + "\", although ";
  if (own.incomplete < horizon || own.incomplete_since == loop_.now())
    return network_.report(3, what + "it is whole");
  const std::int64_t limit = deadline_of(name, stated);
  if (stated.reason == "NodeFailures" && spares_fit(name, stated))
    return network_.report(3, what + "a spare fits");
  // A Gang records the start of a wait in whole seconds.
  if (loop_.now() + kSecond - own.incomplete_since >= limit) return network_.pass(kDeadlinePassed);
  if (network_.lag.is_raised()) return network_.pass(kLateKnowledge);
  network_.report(3, what + "no deadline has passed");
}

/// A spare counts only if the leader must have known of it.
bool StopChecker::spares_fit(const std::string& name, const Statement& stated) {
  const Json pod = workloads_.owner(name).is_null()
                       ? server_.get("pods", *workloads_.pods_of(name).begin())
                       : workloads_.next_pod(workloads_.owner(name), 0);
  std::set<std::string> racks = past_.racks(name);
  // The replicas of a TreeService have different racks.
  for (const RecordedSlot& slot : stated.slots) {
    if (slot.open && !leaf_of(pod).empty()) racks.insert(rack_of(server_.get("nodes", slot.node)));
  }
  for (const std::string& each : workloads_.pods_of(name)) {
    const Json& member = server_.get("pods", each);
    const Json& node = server_.get("nodes", node_of(member));
    if (leaf_of(member).empty() || node.is_null()) continue;
    const WorkloadPast& replica = past_.replica(replica_of(leaf_of(member)));
    const bool was_damaged =
        replica.incomplete > loop_.now() && replica.incomplete_since < loop_.now();
    if (was_damaged) racks.insert(rack_of(node));
  }
  std::map<std::string, std::int64_t> booked = past_.booked_gpus();
  for (const auto& [key, gang] : server_.all("gangs")) {
    if (!awaits_victims(gang)) continue;
    for (const std::string& node : hosts_in(promise_of(gang))) booked[node] = kGpusPerNode;
  }
  // A pod that has no slot, or that is larger than its slot, needs quota too.
  const bool is_paid =
      std::ssize(stated.slots) >= least_pods(workloads_.owner(name)) &&
      std::all_of(stated.slots.begin(), stated.slots.end(),
                  [&](const RecordedSlot& slot) { return slot.gpus >= gpus_of(pod); });
  std::int64_t spares = 0;
  for (const auto& [key, node] : server_.all("nodes")) {
    const bool is_known_empty =
        booked[key] == 0 &&
        std::max(past_.node(key).usage_changed, past_.node(key).guarded) < network_.lag.horizon();
    if (is_known_empty && is_healthy(node) && !workloads_.nodes().was_unbindable(key) &&
        racks == std::set{rack_of(node)} && past_.may_use(pod, node))
      ++spares;
  }
  return is_paid && spares >= std::max<std::int64_t>(1, open_slots(stated.slots));
}

bool StopChecker::may_preempt(const WorkloadPast& preemptor, const WorkloadPast& victim,
                              std::int64_t since) {
  // A workload has no known priority if its PriorityClass was deleted before it was created.
  const bool are_known = !preemptor.priorities.empty() && !victim.priorities.empty();
  const bool is_higher = are_known && *preemptor.priorities.rbegin() > *victim.priorities.begin();
  for (const std::string& own : preemptor.queues) {
    for (const std::string& other : victim.queues) {
      if (own == other ? is_higher : past_.may_reclaim(own, other, since)) return true;
    }
  }
  return false;
}

void StopChecker::check_preemption(const std::string& victim, const Statement& stated) {
  const std::string& message = stated.message;
  Preemption stop{victim, {}, loop_.now(), network_.lag.horizon()};
  const std::size_t key = message.find("ml/");
  const std::string named =
      key == std::string::npos
          ? ""
          : "-" + message.substr(key + 3, message.find(' ', key) - key - 3) + "-";
  bool is_in_cohort = false;
  for (const auto& [name, past] : past_.workloads()) {
    const bool is_named = named.empty() || named.find("-" + name + "-") != std::string::npos;
    if (!is_named || past.waited < stop.horizon) continue;
    if (may_preempt(past, past_.workload(victim), stated.horizon)) stop.preemptors.push_back(name);
    is_in_cohort = is_in_cohort || may_preempt(past, past_.workload(victim), kNever);
  }
  if (stop.preemptors.empty() && is_in_cohort)
    return loop_.after(kLongestStop, [=, this] { check_later_borrower(stop, message); });
  if (stop.preemptors.empty())
    return network_.report(3, victim + " is stopped, although nobody may preempt it: " + message);
  follow_up(stop, named.empty() ? Statement() : stated);
}

void StopChecker::check_displacement(const std::string& victim, const Statement& stated) {
  const std::size_t end = stated.message.find(", which has lost a node"),
                    begin = stated.message.rfind('/', end) + 1;
  const std::string gang = stated.message.substr(begin, end - begin);
  const auto& nodes = server_.all("nodes");
  const auto has_failed = [&](const auto& node) {
    return past_.node(node.first).unhealthy != kNever;
  };
  const bool is_loss_unseen =
      admitted_[gang].empty() && std::any_of(nodes.begin(), nodes.end(), has_failed);
  if (!past_.may_displace(past_.workload(gang), past_.workload(victim),
                          is_loss_unseen ? kNever : stated.horizon))
    return network_.report(
        3, victim + " is stopped, although " + gang + " may not displace it: " + stated.message);
  network_.pass(is_loss_unseen ? kLossUnseen : kMayDisplace);
  follow_up({victim, {gang}, loop_.now(), network_.lag.horizon()}, stated);
}

/// The preemptor must start, and must need the victim if the statement has its slots.
void StopChecker::follow_up(const Preemption& stop, const Statement& stated) {
  if (network_.serves_deletion) budget_ignored_at_[stop.preemptors[0]] = stop.time;
  if (!stated.slots.empty())
    loop_.after(Lag::kUsual, [=, this] { check_need(stop.victim, stop.preemptors[0], stated); });
  await_preemptor(stop);
}

/// The leader counts the quota of a gang from its decision on.
void StopChecker::check_later_borrower(const Preemption& stop, const std::string& message) {
  const WorkloadPast& own = past_.workload(stop.victim);
  for (const auto& [name, other] : past_.workloads()) {
    const bool is_neighbor = name != stop.victim && other.queues == own.queues;
    if (is_neighbor && other.started_pod >= stop.time) return network_.pass(kBorrowsUnseen);
  }
  network_.report(3, stop.victim + " is stopped, although its queue does not borrow: " + message);
}

void StopChecker::note_promise(const Json& gang) {
  const std::string app = app_of_gang(gang);
  for (const std::string& node : hosts_in(admission_of(gang))) admitted_[app][node] = loop_.now();
  if (!awaits_victims(gang)) return;
  for (const std::string& node : hosts_in(promise_of(gang))) promised_[app][node] = loop_.now();
  const std::string& queue = text(promise_of(gang), {"clusterQueue"});
  if (!past_.has_own_quota(queue, 0, past_.charged_gpus())) lacked_quota_[app] = loop_.now();
  if (!past_.has_own_quota(queue, 0, past_.charged_since(network_.lag.horizon())))
    lacked_quota_lately_[app] = loop_.now();
}

void StopChecker::check_need(const std::string& victim, const std::string& preemptor,
                             const Statement& stated) {
  std::set<std::string> nodes;
  for (const auto& [node, time] : promised_[preemptor]) {
    if (time >= stated.horizon) nodes.insert(node);
  }
  // A Gang shows no promise if the victims end before it is written.
  const auto is_promised = [&](const RecordedSlot& slot) {
    return nodes.contains(slot.node) || admitted_[preemptor][slot.node] >= stated.horizon;
  };
  if (std::any_of(stated.slots.begin(), stated.slots.end(), is_promised) ||
      std::any_of(stated.shed.begin(), stated.shed.end(), is_promised))
    return network_.pass(kNodeNeeded);
  if (nodes.empty()) return network_.pass(kPromiseUnseen);
  for (const auto& [node, time] : promised_[victim]) {
    if (nodes.contains(node) && time >= stated.horizon - kLongestStop)
      return network_.pass(kGrowthTaken);
  }
  if (lacked_quota_[preemptor] >= stated.horizon) return network_.pass(kQuotaNeeded);
  if (lacked_quota_lately_[preemptor] >= stated.horizon) return network_.pass(kQuotaFreedLately);
  const auto has_failed = [&](const RecordedSlot& slot) {
    return past_.node(slot.node).unhealthy >= stated.horizon;
  };
  if (std::any_of(stated.slots.begin(), stated.slots.end(), has_failed))
    return network_.pass(kPromiseReplaced);
  network_.report(
      3, victim + " is stopped, although " + preemptor + " needs neither its nodes nor its quota");
}

void StopChecker::await_preemptor(const Preemption& stop) {
  for (const std::string& name : stop.preemptors) {
    if (past_.workload(name).started_pod >= stop.time) return network_.pass(kPreemptorStarts);
  }
  const std::int64_t last_stop = std::max({stop.time, budget_ignored_at_[stop.preemptors[0]],
                                           workloads_.creates_from(stop.preemptors[0])});
  if (network_.lag.horizon() < last_stop + kLongestStop)
    return loop_.after(kSecond, [this, stop] { await_preemptor(stop); });
  for (const std::string& name : stop.preemptors) {
    if (const auto obstacle = later_obstacle(stop, name)) return network_.pass(*obstacle);
  }
  network_.report(3, stop.victim + " was stopped at " + std::to_string(stop.time / kMillisecond) +
                         " for " + stop.preemptors[0] + ", which does not start");
}

std::optional<Verdict> StopChecker::later_obstacle(const Preemption& stop,
                                                   const std::string& preemptor) {
  const WorkloadPast& own = past_.workload(preemptor);
  if (std::max(own.changed, own.inactive) >= stop.horizon) return kPreemptorChanged;
  if (own.suspended >= stop.horizon && workloads_.differs_from_template(preemptor))
    return kPodsUnknown;
  for (const auto& [name, other] : past_.workloads()) {
    if (other.started_pod < stop.time) continue;
    if (!holds_room_) return kRoomNotHeld;
    const bool was_promoted = other.changed >= stop.time && other.priorities.size() > 1 &&
                              *other.priorities.rbegin() > *own.priorities.rbegin();
    const bool may_evict =
        may_preempt(other, own, kNever) || past_.may_displace(other, own, stop.horizon);
    if ((name != stop.victim || was_promoted) && may_evict) return kOvertaken;
  }
  if (past_.changed("nodes") >= stop.horizon) return kNodeChanged;
  for (const char* resource :
       {"localqueues", "clusterqueues", "priorityclasses", "poddisruptionbudgets"}) {
    if (past_.changed(resource) >= stop.horizon) return kRulesChanged;
  }
  if (network_.lag.was_raised_since(stop.time)) return kLateKnowledge;
  if (past_.changed("jobs") >= stop.time && stop.victim.starts_with("job") &&
      workloads_.owner(stop.victim).is_null())
    return kVictimDeleted;
  for (const auto& [name, other] : past_.workloads()) {
    const bool waits_elsewhere = other.waited >= stop.time && other.queues != own.queues;
    if (!holds_room_ && waits_elsewhere && *other.priorities.rbegin() >= *own.priorities.begin())
      return kRoomReserved;
  }
  return std::nullopt;
}

}  // namespace tessera::simulation
