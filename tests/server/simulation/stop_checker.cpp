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
    kNodeNeeded{"victim", "the preemptor gets one of its nodes"},
    kQuotaNeeded{"victim", "the preemptor lacks quota"},
    kMayPreempt{"victim", "a Workload has a lower priority, or its queue borrows"},
    kChargeUnseen{"victim", "a decision that no Gang shows yet uses the quota", 0.2},
    kPreemptorChanged{"stop", "the preemptor is changed, held or denied before its promise ends",
                      4},
    kNodeChanged{"stop", "a promised node fails or leaves its rack before the promise ends", 1.5},
    kRulesChanged{"stop", "a queue or class of the preemptor, or a victim's budget, changes", 0.5},
    kOvertaken{"stop", "a new gang that may evict the preemptor takes the room", 3},
    kTakenByWaiter{"stop", "a gang that already waited and may evict the preemptor takes the room",
                   1},
    kPodsUnknown{"stop", "the preemptor is suspended, and its pods differ from its template", 2.5},
    kRoomNotHeld{"stop", "no room is held, by the profile or in a delegated queue", 3},
    kRefusedLate{"stop", "a late refusal by Kueue takes the preemptor's admission back", 0.1},
    kDeniedWithoutNode{"stop", "releases are denied, and the node of the pod is deleted", 0.1},
    kScaledAway{"stop", "the owner has already scaled the pod away", 0.2},
    kLateWrite{"stop", "a delayed write has admitted or evicted a workload, or released a pod",
               0.5};

/// The key of a gang is "ml/KIND-WORKLOAD", and that of a single pod continues after a hyphen.
std::string workload_of(const std::string& key) {
  const std::string rest = key.substr(key.find('-') + 1);
  return rest.substr(0, rest.find('-'));
}

}  // namespace

StopChecker::StopChecker(Network& network, Workloads& workloads, ClusterPast& past, bool holds_room)
    : network_(network), workloads_(workloads), past_(past), holds_room_(holds_room) {
  server_.observe(std::bind_front(&StopChecker::follow, this));
}

void StopChecker::follow_gang(const Json& before, const Json& after) {
  const Json& status = field(after, {"status"});
  note_promise(after);
  if (awaits_victims(after) || admission_of(before) != admission_of(after)) note_lacking_quota();
  const auto stops = [](const Json& gang) {
    return text(gang, {"status", "phase"}) == "Evicting" ||
           !field(gang, {"status", "requeueState", "shed"}).is_null();
  };
  if (const auto old = statements_.find(owner_of(before)); old != statements_.end())
    old->second.has_ended = !stops(after);
  if (!stops(after)) return;
  Statement& stated = statements_[owner_of(after)];
  std::set<std::string> nodes = stops(before) ? stated.nodes : std::set<std::string>{};
  for (const Json* held :
       {&admission_of(after), &field(status, {"requeueState", "shed", "admission"})}) {
    for (const RecordedSlot& slot : slots_of(*held)) nodes.insert(slot.node);
  }
  stated = {text(status, {"reason"}),
            text(status, {"message"}),
            slots_of(admission_of(after)),
            stops(before) ? stated.horizon : network_.lag.horizon(),
            std::move(nodes),
            field(status, {"requeueState", "progress", "ran"}) == true,
            stops(before) ? stated.began : loop_.now()};
}

void StopChecker::follow(const std::string& resource, const Json& before, const Json& after) {
  // An earlier pod of that name may have had a Gang of its own.
  if (resource == "pods" && before.is_null()) statements_.erase(name_of(after));
  const bool is_refused_late =
      resource == "workloads" && is_true(before, "QuotaReserved") &&
      text(condition_of(after, "QuotaReserved"), {"reason"}) == "Misconfigured";
  if (is_refused_late) refused_late_[name_of(after)] = loop_.now();
  if (!network_.serves_replica || is_idle_check(before)) return;
  if (resource == "gangs") {
    follow_gang(before, after);
  } else if (resource == "pods" && is_running(before) && !is_running(after)) {
    ++network_.findings.stopped_pods;
    if (!leaf_of(before).empty() && statements_[app_of(before)].reason == "Shrinking")
      return check_broken_replica(before);
    const Json& owner = workloads_.owner(app_of(before));
    const bool is_surplus =
        text(owner, {"kind"}) == "StatefulSet" && index_of(before) >= size_of(owner);
    const std::string reason = is_surplus ? statements_[app_of(before)].reason : "";
    if (reason == "Withdrawn" || reason == "NodeFailures") return network_.pass(kScaledAway);
    const bool has_lost_node = server_.get("nodes", node_of(before)).is_null();
    if (has_lost_node && network_.seems_to_deny() &&
        statements_[app_of(before)].reason == "Withdrawn")
      return network_.pass(kDeniedWithoutNode);
    const bool is_own_gang = statements_.contains(name_of(before));
    const std::string group = "group-of-" + app_of(before);  // It owns the Gang of a deleted Job.
    const std::string& gang_owner = is_own_gang ? name_of(before)
                                    : owner.is_null() && statements_.contains(group)
                                        ? group
                                        : app_of(before);
    check_stop(app_of(before), statements_[gang_owner]);
  } else if (resource == "jobs" && before["spec"]["suspend"] < after["spec"]["suspend"]) {
    const std::int64_t pods = past_.running(name_of(after));
    network_.findings.stopped_pods += pods;
    if (pods == 0) return;
    check_stop(name_of(after), statements_[name_of(after)]);
  } else if (resource == "workloads" && !is_true(before, "Evicted") && is_true(after, "Evicted")) {
    const Json& evicted = condition_of(after, "Evicted");
    const std::int64_t pods = past_.running(name_of(after));
    network_.findings.stopped_pods += pods;
    if (pods == 0 || evicted["reason"] != "Preempted") return;
    const std::string& message = text(evicted, {"message"});
    const Json& preemptor = server_.get("workloads", message.substr(message.rfind('/') + 1));
    const bool is_deposed =
        network_.client != text(server_.get("leases", "tessera"), {"spec", "holderIdentity"});
    const bool is_outdated =
        !is_true(after, "Preempted") || is_true(preemptor, "QuotaReserved") || is_deposed;
    if (is_outdated && network_.lag.is_raised()) return network_.pass(kLateWrite);
    check_preemption(name_of(after), {"Preempted", message, {}, network_.lag.horizon()});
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
  if (stated.reason == "PodsReadyTimeout" && has_never_been_ready(name))
    return network_.pass(kDeadlinePassed);
  if (own.incomplete < horizon || own.incomplete_since == loop_.now())
    return network_.report(3, what + "it is whole");
  const std::int64_t limit = deadline_of(name, stated);
  if (stated.reason == "NodeFailures" && spares_fit(name, stated))
    return network_.report(3, what + "a spare fits");
  // A Gang records the start of a wait in whole seconds.
  if (loop_.now() + kSecond - own.incomplete_since >= limit) return network_.pass(kDeadlinePassed);
  const bool is_late_release = stated.reason == "Withdrawn" && network_.lag.is_raised() &&
                               own.started_pod >= stated.horizon && !stated.has_run;
  if (is_late_release) return network_.pass(kLateWrite);
  network_.report(3, what + "no deadline has passed");
}

/// Returns true if the Job still has fewer ready pods than slots long after its admission.
bool StopChecker::has_never_been_ready(const std::string& name) {
  const std::set<std::string> pods = workloads_.pods_of(name);
  const auto ready = std::count_if(pods.begin(), pods.end(), [&](const std::string& each) {
    return is_true(server_.get("pods", each), "Ready");
  });
  const std::string latest = timestamp(loop_.wall_time() - kReadyTimeout);
  const auto& gangs = server_.all("gangs");
  return std::any_of(gangs.begin(), gangs.end(), [&](const auto& each) {
    const Json& gang = each.second;
    return owner_of(gang) == name && ready < std::ssize(hosts_in(admission_of(gang))) &&
           text(admission_of(gang), {"admittedAt"}) <= latest &&
           field(gang, {"status", "requeueState", "progress", "started"}) != true;
  });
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

std::int64_t StopChecker::term() {
  return number(server_.get("leases", "tessera"), {"spec", "leaseTransitions"});
}

StopChecker::Preemption StopChecker::preemption_of(const std::string& victim) {
  return {victim, {}, loop_.now(), network_.lag.horizon(), term(), past_.racks(victim)};
}

void StopChecker::check_preemption(const std::string& victim, const Statement& stated) {
  const std::string& message = stated.message;
  Preemption stop = preemption_of(victim);
  const std::size_t key = message.find("ml/");
  const std::string named =
      key == std::string::npos
          ? ""
          : "-" + message.substr(key + 3, message.find(' ', key) - key - 3) + "-";
  Preemption in_cohort = stop;
  for (const auto& [name, past] : past_.workloads()) {
    const bool is_named = named.empty() || named.find("-" + name + "-") != std::string::npos;
    const bool has_started_since =
        past.started_pod >= (stated.has_ended ? stated.began : network_.sent);
    const bool is_late =
        is_named && !named.empty() && has_started_since && network_.lag.is_raised();
    if (is_late) return network_.pass(kLateWrite);
    if (!is_named || past.waited < stop.horizon) continue;
    if (may_preempt(past, past_.workload(victim), stated.horizon)) stop.preemptors.push_back(name);
    if (may_preempt(past, past_.workload(victim), kNever)) in_cohort.preemptors.push_back(name);
  }
  if (stop.preemptors.empty() && !named.empty() && !in_cohort.preemptors.empty()) {
    // The Gang of a workload that has just ended may be written before that of the new borrower.
    const std::string& queue = *past_.workload(victim).queues.begin();
    const bool has_just_borrowed =
        past_.charged_gpus()[queue] + past_.gpus_freed_since(queue, loop_.now() - Lag::kUsual) >
        nominal_gpus(server_.get("clusterqueues", queue));
    if (may_borrow_unwritten(victim) || has_just_borrowed) return network_.pass(kChargeUnseen);
    return loop_.after(Lag::kUsual, [=, this] { check_later_borrower(in_cohort, stated); });
  }
  if (stop.preemptors.empty())
    return network_.report(3, victim + " is stopped, although nobody may preempt it: " + message);
  if (!server_.get("workloads", victim).is_null()) network_.pass(kMayPreempt);
  follow_up(stop, named.empty() ? Statement() : stated);
}

/// Returns true if the gang's queue is within its quota without the victims that it has there.
bool StopChecker::stops_borrowing(const std::string& gang, const Statement& stated) {
  const std::string& queue = *past_.workload(gang).queues.begin();
  std::int64_t gpus = past_.charged_gpus()[queue];
  for (const std::string& key : awaited_[gang].since(stated.horizon)) {
    const WorkloadPast& victim = past_.workload(workload_of(key));
    if (victim.queues.contains(queue)) gpus -= victim.most_gpus;
  }
  // These may have been admitted after the decision, in the room that the gang has left.
  for (const auto& [name, other] : server_.all("gangs")) {
    const std::string app = app_of_gang(other);
    if (app == gang || !is_admitted(other) || past_.workload(app).waited < stated.horizon ||
        text(admission_of(other), {"clusterQueue"}) != queue)
      continue;
    for (const RecordedSlot& slot : slots_of(admission_of(other))) gpus -= slot.gpus;
  }
  return gpus <= nominal_gpus(server_.get("clusterqueues", queue));
}

void StopChecker::check_displacement(const std::string& victim, const Statement& stated) {
  // HandoverChecker tests whether a gang is a successor.
  const bool is_successor = stated.message.find("was submitted again") != std::string::npos;
  const std::size_t end = stated.message.find(", which "),
                    begin = stated.message.rfind('/', end) + 1;
  const std::string gang = stated.message.substr(begin, end - begin);
  if (!past_.may_displace(past_.workload(gang), past_.workload(victim),
                          is_successor ? kNever : stated.horizon))
    return network_.report(
        3, victim + " is stopped, although " + gang + " may not displace it: " + stated.message);
  const std::set<std::string>&own = past_.workload(gang).queues,
        &other = past_.workload(victim).queues;
  const bool could_be_reclaimed =
      own.size() == 1 && other.size() == 1 && own != other &&
      past_.may_reclaim(*other.begin(), *own.begin(), kNever) &&
      !past_.may_reclaim(*own.begin(), *other.begin(), stated.horizon) &&
      past_.has_borrowed_throughout(*own.begin(), stated.horizon) && !stops_borrowing(gang, stated);
  if (could_be_reclaimed)
    return network_.report(3, victim + " is displaced by " + gang + ", from which it can reclaim");
  if (!is_successor) network_.pass(kMayDisplace);
  Preemption stop = preemption_of(victim);
  stop.preemptors = {gang};
  follow_up(stop, stated);
}

/// The preemptor must start, and must need the victim if the statement has its slots.
void StopChecker::follow_up(const Preemption& stop, const Statement& stated) {
  const WorkloadPast& own = past_.workload(stop.preemptors[0]);
  const bool lacks_pods = !stated.slots.empty() &&
                          !server_.get("jobs", stop.preemptors[0]).is_null() &&
                          std::max(own.had_pods, own.suspended) < stated.horizon;
  if (lacks_pods)
    network_.report(
        3, stop.victim + " is stopped before the pods of " + stop.preemptors[0] + " exist");
  const bool is_charged = !promised_[stop.preemptors[0]].since(stated.horizon).empty();
  if (!is_charged && !past_.has_own_quota(*own.queues.begin(), own.most_gpus, past_.charged_gpus()))
    lacked_quota_[stop.preemptors[0]] = stop.time;
  if (network_.serves_deletion) budget_ignored_at_[stop.preemptors[0]] = stop.time;
  if (!stated.slots.empty())
    loop_.after(Lag::kUsual, [=, this] { check_need(stop.victim, stop.preemptors[0], stated); });
  // The request for this pod may have been on its way when the preemptor started elsewhere.
  const bool has_just_started =
      !stated.slots.empty() && own.started_pod >= std::max(stated.began, stop.time - Lag::kUsual);
  has_just_started ? network_.pass(kPreemptorStarts) : await_preemptor(stop);
}

/// The admission of a Workload is written only after Kueue's refusal, and a fault delays it too. It
/// may be withdrawn before then.
bool StopChecker::may_borrow_unwritten(const std::string& victim) {
  const std::string& queue = text(server_.get("workloads", victim), {"spec", "queueName"});
  std::int64_t gpus = 0;
  for (const auto& [name, each] : server_.all("workloads")) {
    const bool is_delayed =
        field(each, {"status", "resourceRequests"}).is_null() || network_.lag.is_raised();
    if (is_delayed && past_.workload(name).waited == kStill &&
        text(each, {"spec", "queueName"}) == queue)
      gpus += kGpusPerNode * number(each, {"spec", "podSets", "count"});
  }
  return gpus > 0 &&
         past_.charged_gpus()[queue] + gpus > nominal_gpus(server_.get("clusterqueues", queue));
}

/// The preemptor may also have evicted a gang of the victim's queue whose admission was never
/// written. Only the promise names that gang.
bool StopChecker::has_borrowed_for_withdrawn(const Preemption& stop, const Statement& stated) {
  const std::string& queue = *past_.workload(stop.victim).queues.begin();
  std::int64_t gpus = past_.charged_gpus()[queue] + past_.gpus_freed_since(queue, stop.time);
  for (const std::string& key : awaited_[stop.preemptors[0]].since(stated.began - Lag::kUsual)) {
    const WorkloadPast& other = past_.workload(workload_of(key));
    const bool has_only_waited = other.waited == kStill && other.waited_since < stated.began;
    if (has_only_waited && other.queues.contains(queue)) gpus += other.most_gpus;
  }
  return gpus > nominal_gpus(server_.get("clusterqueues", queue));
}

/// The leader counts the quota of a gang from its decision on, and writes the Gang a moment later.
void StopChecker::check_later_borrower(const Preemption& stop, const Statement& stated) {
  if (!may_preempt(past_.workload(stop.preemptors[0]), past_.workload(stop.victim), stop.time) &&
      !has_borrowed_for_withdrawn(stop, stated))
    return network_.report(3, stop.victim + " is stopped, although its queue does not borrow");
  network_.pass(kChargeUnseen);
  follow_up(stop, stated);
}

void StopChecker::note_promise(const Json& gang) {
  const std::string app = app_of_gang(gang);
  for (const std::string& node : hosts_in(admission_of(gang))) admitted_[app][node] = loop_.now();
  if (!awaits_victims(gang)) return;
  for (const std::string& node : hosts_in(promise_of(gang))) promised_[app][node] = loop_.now();
  for (const Json& key : field(gang, {"status", "requeueState", "promise", "waitsFor"})) {
    for (const std::string& owner : {app, owner_of(gang)})
      awaited_[owner][key.get<std::string>()] = loop_.now();
  }
}

/// The Gangs of one decision are written in any order, so any write can show that a promise needs
/// the quota of its victims.
void StopChecker::note_lacking_quota() {
  for (const auto& [name, gang] : server_.all("gangs")) {
    if (!awaits_victims(gang)) continue;
    const std::string& queue = text(promise_of(gang), {"clusterQueue"});
    // The leader may still have counted pods that have ended.
    const std::int64_t freed = past_.gpus_freed_since(queue, network_.lag.horizon());
    if (!past_.has_own_quota(queue, freed, past_.charged_gpus()))
      lacked_quota_[app_of_gang(gang)] = loop_.now();
  }
}

void StopChecker::check_need(const std::string& victim, const std::string& preemptor,
                             const Statement& stated) {
  const std::set<std::string> nodes = promised_[preemptor].since(stated.horizon);
  // A Gang shows no promise if the victims end before it is written.
  const auto is_promised = [&](const std::string& node) {
    return nodes.contains(node) || admitted_[preemptor][node] >= stated.horizon;
  };
  if (std::any_of(stated.nodes.begin(), stated.nodes.end(), is_promised))
    return network_.pass(kNodeNeeded);
  if (lacked_quota_[preemptor] >= stated.horizon) return network_.pass(kQuotaNeeded);
  const bool is_quota_used_up = !past_.has_own_quota(*past_.workload(preemptor).queues.begin(),
                                                     stated.slots[0].gpus, past_.charged_gpus());
  if (is_quota_used_up && network_.lag.is_raised()) return network_.pass(kChargeUnseen);
  network_.report(
      3, victim + " is stopped, although " + preemptor + " needs neither its nodes nor its quota");
}

void StopChecker::await_preemptor(Preemption stop) {
  for (const std::string& name : stop.preemptors) {
    if (past_.workload(name).started_pod >= stop.time) return network_.pass(kPreemptorStarts);
    if (workloads_.differs_from_template(name)) stop.unlike_template.insert(name);
    if (stop.is_held && !stop.obstacle) stop.obstacle = obstacle_of(stop, name);
  }
  const Json& victim = server_.get("workloads", stop.victim);
  // A Workload records no promise, so only its leader knows it.
  const bool victim_waits = !victim.is_null() && !is_true(victim, "QuotaReserved");
  if (stop.is_held && (victim_waits || stop.victim_waited) && term() != stop.term)
    stop.is_forgotten = true;
  stop.victim_waited = victim_waits;
  const bool may_be_unwritten = network_.lag.horizon() <= stop.time;
  stop.is_held = stop.is_held && (may_be_unwritten ||
                                  std::any_of(stop.preemptors.begin(), stop.preemptors.end(),
                                              std::bind_front(&StopChecker::has_room, this, stop)));
  const std::int64_t last_stop = std::max(stop.time, budget_ignored_at_[stop.preemptors[0]]);
  const bool awaits_controller = stop.is_held && workloads_.is_pausing(stop.preemptors[0]);
  if (awaits_controller) stop.resumed = loop_.now();
  if (network_.lag.horizon() < std::max(last_stop, stop.resumed) + kLongestStop)
    return loop_.after(kSecond, [this, stop] { await_preemptor(stop); });
  for (const std::string& name : stop.preemptors) {
    const bool has_changed = stop.obstacle && stop.obstacle->reason == kPreemptorChanged.reason;
    if (const auto loss = loss_of_room(stop, name); loss && !has_changed)
      return network_.pass(*loss);
  }
  if (stop.obstacle) return network_.pass(*stop.obstacle);
  network_.report(3, stop.victim + " was stopped at " + std::to_string(stop.time / kMillisecond) +
                         " for " + stop.preemptors[0] + ", which does not start");
}

/// A Workload of Kueue shows no promise, so its room counts as held until another one starts.
bool StopChecker::has_room(const Preemption& stop, const std::string& preemptor) {
  for (const auto& [name, gang] : server_.all("gangs")) {
    const bool holds = !admission_of(gang).is_null() || !promise_of(gang).is_null();
    if (app_of_gang(gang) == preemptor && holds) return true;
  }
  const auto& workloads = server_.all("workloads");
  return !workloads.empty() &&
         std::none_of(workloads.begin(), workloads.end(), [&](const auto& each) {
           const std::set<std::string> racks = past_.racks(each.first);
           return past_.workload(each.first).started_pod >= stop.time && racks == stop.racks;
         });
}

std::optional<Verdict> StopChecker::obstacle_of(const Preemption& stop,
                                                const std::string& preemptor) {
  const WorkloadPast& own = past_.workload(preemptor);
  const bool is_denied = network_.denies_releases || network_.denies_gangs;
  if (std::max(own.changed, own.inactive) >= stop.horizon || is_denied) return kPreemptorChanged;
  std::set<std::string> nodes = promised_[preemptor].since(stop.horizon);
  nodes.merge(admitted_[preemptor].since(stop.horizon));
  // Without a record of the promise, it is somewhere in the victim's racks, unless the victim
  // may have been stopped for its quota.
  const bool is_recorded = !nodes.empty();
  const bool may_be_anywhere =
      !server_.get("workloads", preemptor).is_null() && lacked_quota_[preemptor] >= stop.time;
  for (const auto& [name, node] : past_.nodes()) {
    const bool is_promised =
        is_recorded ? nodes.contains(name) : may_be_anywhere || stop.racks.contains(node.rack);
    if (!is_promised) continue;
    const bool has_failed =
        std::min(node.changed, std::max(node.unhealthy, node.relabeled)) >= stop.horizon;
    const bool has_died_unnoticed =
        workloads_.nodes().is_dead(name) && is_usable(server_.get("nodes", name));
    if (has_failed || has_died_unnoticed) return kNodeChanged;
    // Their number and the status of their budget decide which idle checks a preemptor can count
    // on.
    const std::int64_t guard_changed =
        std::max(past_.changed("poddisruptionbudgets", "idle"), node.new_idle_check);
    if (std::min(node.guarded, guard_changed) >= stop.horizon) return kRulesChanged;
  }
  return have_rules_changed(stop, preemptor) ? std::optional(kRulesChanged) : std::nullopt;
}

bool StopChecker::have_rules_changed(const Preemption& stop, const std::string& preemptor) {
  const auto has_changed = [&](const char* resource, const std::string& name) {
    return past_.changed(resource, name) >= stop.horizon;
  };
  for (const std::string& queue : past_.workload(preemptor).queues) {
    if (has_changed("localqueues", queue) || has_changed("clusterqueues", queue)) return true;
  }
  // A budget has the name of its workload.
  for (const std::string& key : awaited_[preemptor].since(stop.horizon)) {
    const std::string victim = workload_of(key);
    // A budget covers a pod only once that runs.
    const bool has_new_pod = !server_.get("poddisruptionbudgets", victim).is_null() &&
                             past_.workload(victim).started_pod >= stop.horizon;
    if (has_changed("poddisruptionbudgets", victim) || has_new_pod) return true;
  }
  const std::string& priority_class =
      text(workloads_.owner(preemptor), {"spec", "template", "spec", "priorityClassName"});
  return has_changed("priorityclasses", priority_class);
}

std::optional<Verdict> StopChecker::loss_of_room(const Preemption& stop,
                                                 const std::string& preemptor) {
  const WorkloadPast& own = past_.workload(preemptor);
  if (refused_late_[preemptor] >= stop.time) return kRefusedLate;
  if (own.suspended >= stop.horizon && stop.unlike_template.contains(preemptor))
    return kPodsUnknown;
  std::optional<Verdict> verdict;
  for (const auto& [name, other] : past_.workloads()) {
    const bool may_reserve = other.waited == kStill && other.waited_since >= stop.horizon;
    const bool is_higher_workload = may_reserve && !server_.get("workloads", name).is_null() &&
                                    *other.priorities.rbegin() > *own.priorities.rbegin();
    const bool may_pass = stop.is_forgotten && (may_reserve || other.started_pod >= stop.time);
    // In each of Kueue's rounds, the blocked head of another queue keeps its nodes from later
    // heads.
    const bool is_earlier_head = !holds_room_ && other.waited == kStill &&
                                 other.queues != own.queues &&
                                 *other.priorities.rbegin() >= *own.priorities.rbegin();
    if (!verdict && (is_higher_workload || may_pass || is_earlier_head)) verdict = kRoomNotHeld;
    const bool may_have_room = other.started_pod >= stop.time ||
                               (other.started_pod < other.waited_since && name != preemptor &&
                                !admitted_[name].since(stop.time).empty());
    if (!may_have_room) continue;
    if (!holds_room_) return kRoomNotHeld;
    // A victim whose queue label has changed returns to the new queue.
    const bool has_new_rights = (other.changed >= stop.time && other.priorities.size() > 1) ||
                                (name == stop.victim && other.queues.size() > 1);
    const bool was_promoted =
        has_new_rights && *other.priorities.rbegin() > *own.priorities.rbegin();
    const bool may_evict =
        may_preempt(other, own, kNever) || past_.may_displace(other, own, stop.horizon);
    if ((name == stop.victim && !was_promoted) || !may_evict) continue;
    if (was_promoted || other.waited_since >= stop.horizon) return kOvertaken;
    verdict = kTakenByWaiter;
  }
  return verdict;
}

}  // namespace tessera::simulation
