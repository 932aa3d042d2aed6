// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/restart_checker.h"

#include <algorithm>

#include "tests/server/simulation/stop_checker.h"

namespace tessera::simulation {
namespace {

constexpr std::string_view kEndOfRestart = "admission that ends during a restart",
                           kReturn = "stopped Job that can have nodes";
constexpr Verdict kTimeIsUp{kEndOfRestart, "it has lacked pods for maxWait"},
    kBackoffsAreUp{kEndOfRestart, "its controller has backed off for maxWait and a minute"},
    kDrained{kEndOfRestart, "one of its nodes is drained or deleted"},
    kNoRestart{kEndOfRestart, "it is preempted, held or denied"},
    kCannotStart{kEndOfRestart, "one of its present nodes takes no pod, or has left its rack", 15},
    kRunsAgain{kReturn, "it runs again in time"},
    kLosesChance{kReturn, "its rack, quota, pods or admission are lost before it is due", 20},
    kBehindReservation{kReturn, "a gang that goes before it has a reservation", 10};

/// The leader needs this long to free a rack and start a gang there.
constexpr std::int64_t kReturnTime = kLongestStop + 5 * kSecond;

constexpr std::int64_t kTimeForBackoffs = kMaxWait + 60 * kSecond, kLongestBackoff = 600 * kSecond;

const std::string& queue_of(const Json& job) {
  return text(job, {"metadata", "labels", kQueueLabel});
}

bool has_node(const Json& admission, const std::string& node) {
  const std::vector<std::string> hosts = hosts_in(admission);
  return std::count(hosts.begin(), hosts.end(), node) > 0;
}

/// Guarantee 9 is about these Jobs.
bool runs_all_ranks_together(const Json& job) {
  return !job.is_null() && wanted_pods(job) > 0 &&
         size_of(job) == number(job, {"spec", "completions"});
}

/// Only for these does the checker know all that decides whether they fit.
bool is_plain(const Json& job, const Json& pod) {
  return gpus_of(pod) == kGpusPerNode && gpus_of(job["spec"]["template"]) == kGpusPerNode &&
         field(pod, {"spec", "resourceClaims"}).is_null() &&
         field(job, {"metadata", "annotations"}).empty() && owner_of(job).empty();
}

}  // namespace

RestartChecker::RestartChecker(Network& network, Workloads& workloads, ClusterPast& past)
    : network_(network), workloads_(workloads), past_(past) {
  server_.observe(std::bind_front(&RestartChecker::follow, this));
  look();
}

void RestartChecker::look() {
  for (const auto& [name, gang] : server_.all("gangs")) {
    const Json& job = server_.get("jobs", owner_of(gang));
    if (!runs_all_ranks_together(job)) {
      runs_.erase(owner_of(gang));
      continue;
    }
    const std::int64_t running = past_.running(name_of(job));
    if (running < wanted_pods(job) && !runs_.contains(name_of(job))) continue;
    const auto [known, is_new] = runs_.try_emplace(name_of(job));
    Run& run = known->second;
    // It may have run for a moment and restarted since its admission.
    if (is_new && is_admitted(gang))
      run.incomplete_time = run.backoff_time = loop_.now() - admitted_at_[name];
    // Its admission may also have ended since the last look, while its pods still run.
    if (is_new && !is_admitted(gang) && left_at_.contains(name)) run.left = left_at_[name];
    run.stopped = running > 0 ? kStill : std::min(run.stopped, loop_.now());
    if (is_admitted(gang)) note_admitted(job, gang, run);
    check_return(job, gang, run);
  }
  loop_.after(kSecond, [this] { look(); });
}

void RestartChecker::note_admitted(const Json& job, const Json& gang, Run& run) {
  const bool is_whole = past_.running(name_of(job)) >= least_pods(job);
  run.whole_since = is_whole ? std::min(run.whole_since, loop_.now()) : kStill;
  run.was_whole = run.was_whole || run.whole_since < network_.lag.horizon();
  if (is_whole) run.whole_size = size_of(job);
  run.left = kStill;
  run.was_behind_reservation = false;
  // A new leader does not know that a restart has ended if the next one has already begun.
  const bool may_seem_incomplete = network_.lag.is_raised() && run.incomplete_time > 0 &&
                                   run.whole_since >= network_.lag.horizon() - Lag::kUsual;
  const bool backs_off =
      workloads_.creates_from(name_of(job)) > loop_.now() && !network_.lag.is_raised();
  if ((!is_whole && !backs_off) || may_seem_incomplete) run.incomplete_time += kSecond;
  const bool may_back_off = past_.may_back_off(name_of(job));
  if (may_back_off || may_seem_incomplete) run.backoff_time += kSecond;
  // The Gang records its times a few seconds late, so a new leader may count less.
  if (network_.lag.is_raised() || run.whole_since < loop_.now() - kMaxWait + 5 * kSecond)
    run.empty_time = run.paused_time = 0;
  const std::set<std::string> pods = workloads_.pods_of(name_of(job));
  const bool is_empty = std::none_of(pods.begin(), pods.end(), [&](const std::string& pod) {
    return !node_of(server_.get("pods", pod)).empty();
  });
  for (const std::string& name : pods) {
    const Json& pod = server_.get("pods", name);
    if (!node_of(pod).empty() && text(pod, {"spec", "nodeName"}).empty())
      run.had_unbound = loop_.now();
  }
  if (run.was_whole && is_empty && !awaits_victims(gang) && !hosts_in(admission_of(gang)).empty())
    (may_back_off ? run.paused_time : run.empty_time) += kSecond;
  if (run.empty_time > kMaxWait + 15 * kSecond ||
      run.paused_time > kTimeForBackoffs + kLongestBackoff + kMaxWait)
    network_.report(9,
                    name_of(job) + " keeps its nodes, although its restarts have used up maxWait");
}

void RestartChecker::follow(const std::string& resource, const Json& before, const Json& after) {
  if (resource != "gangs") return;
  recovering_.erase(owner_of(before));
  if (field(after, {"status", "recovering"}) == true) recovering_.insert(owner_of(after));
  if (!is_admitted(before) && is_admitted(after)) admitted_at_[name_of(after)] = loop_.now();
  if (is_admitted(before) && !is_admitted(after)) left_at_[name_of(before)] = loop_.now();
  const auto found = runs_.find(owner_of(before));
  if (found == runs_.end() || !is_admitted(before)) return;
  const auto admitted_at = [](const Json& gang) {
    return text(admission_of(gang), {"admittedAt"});
  };
  if (is_admitted(after) && admitted_at(after) == admitted_at(before)) return;
  Run& run = found->second;
  const Json& job = server_.get("jobs", found->first);
  const bool restarts = run.was_whole && past_.running(found->first) == 0 &&
                        runs_all_ranks_together(job) &&
                        number(job, {"status", "succeeded"}) < run.whole_size;
  if (restarts && text(after, {"status", "phase"}) == "Evicting") check_end(before, after, run);
  run = {
      .stopped = run.stopped,
      .left = loop_.now(),
      .was_evicted_for_node = run.was_whole && text(after, {"status", "reason"}) == "NodeFailures"};
}

void RestartChecker::check_end(const Json& before, const Json& after, const Run& run) {
  const std::string &name = owner_of(before), &reason = text(after, {"status", "reason"});
  const std::int64_t horizon = network_.lag.horizon();
  const std::vector<std::string> nodes = hosts_in(admission_of(before));
  const auto any_node = [&](const auto& test) {
    return std::any_of(nodes.begin(), nodes.end(), test);
  };
  // A pod that does not reach its node has a deadline of its own.
  const bool is_unbindable = any_node([&](const auto& each) {
    return (workloads_.nodes().was_unbindable(each) && run.had_unbound >= horizon - kBindTimeout) ||
           past_.node(each).guarded >= loop_.now() - kBindTimeout;
  });
  const bool is_for_failure = reason == "NodeFailures" || reason == "BindTimeout" ||
                              (reason == "Withdrawn" && !network_.denies_releases &&
                               open_slots(slots_of(admission_of(after))) > 0);
  const bool is_relabeled = any_node([&](const auto& each) {
    return past_.node(each).relabeled >= admitted_at_[name_of(before)] - Lag::kUsual;
  });
  if (!is_for_failure) return network_.pass(kNoRestart);
  // This checker looks only once a second, and a Gang records times in whole seconds.
  if (run.incomplete_time + 5 * kSecond >= kMaxWait) return network_.pass(kTimeIsUp);
  const bool has_used_up_backoffs = run.backoff_time + 5 * kSecond >= kTimeForBackoffs,
             has_just_failed = past_.workload(name).missed_pod >= horizon - kLongestStop;
  // Further backoffs count like any other time without pods.
  const bool has_no_time_left =
      run.incomplete_time + run.backoff_time - kTimeForBackoffs + 5 * kSecond >= kMaxWait;
  if (has_used_up_backoffs && (has_just_failed || has_no_time_left))
    return network_.pass(kBackoffsAreUp);
  if (any_node([&](const auto& each) { return past_.node(each).drained >= horizon; }))
    return network_.pass(kDrained);
  if (is_unbindable || is_relabeled) return network_.pass(kCannotStart);
  network_.report(9, name + " loses its nodes with the reason " + reason + " after " +
                         std::to_string(run.incomplete_time / kSecond) + " seconds of a restart");
}

void RestartChecker::check_return(const Json& job, const Json& gang, Run& run) {
  const std::string& reason = text(gang, {"status", "reason"});
  // A fault or a backoff of its controller delays the Job, and does not end the check.
  const bool is_delayed =
      network_.lag.is_raised() || network_.denies_releases || workloads_.is_pausing(name_of(job));
  if (is_delayed && run.stopped != kStill) {
    if (run.due != kStill) run.due = std::max(run.due + kSecond, loop_.now() + kReturnTime);
    return;
  }
  const bool may_start = run.stopped != kStill && field(gang, {"spec", "active"}) != false &&
                         reason != "Backoff" && reason != "Invalid";
  const std::optional<std::int64_t> time = may_start ? time_to_return(job, run) : std::nullopt;
  if (!time) {
    if (std::exchange(run.due, kStill) != kStill && !run.was_behind_reservation)
      network_.pass(run.stopped == kStill ? kRunsAgain : kLosesChance);
    return;
  }
  run.due = std::min(run.due, loop_.now() + *time);
  if (loop_.now() < run.due) return;
  run.due = kStill;
  const std::int64_t priority = *past_.workload(name_of(job)).priorities.begin();
  for (const auto& [name, other] : server_.all("gangs")) {
    const std::set<std::int64_t>& priorities = past_.workload(app_of_gang(other)).priorities;
    const bool shares_by_use =
        !field(server_.get("clusterqueues", queue_of(job)), {"spec", "admissionScope"}).is_null();
    const bool goes_first =
        shares_by_use || (!priorities.empty() && *priorities.rbegin() >= priority);
    const bool is_behind = name != name_of(gang) && goes_first && !is_admitted(gang) &&
                           !text(other, {"status", "requeueState", "startsAt"}).empty();
    if (!is_behind) continue;
    if (!std::exchange(run.was_behind_reservation, true)) network_.pass(kBehindReservation);
    return;
  }
  network_.report(9, name_of(job) + " does not run again, although its queue can get it a rack");
}

std::optional<std::int64_t> RestartChecker::time_to_return(const Json& job, const Run& run) {
  const Json pod = workloads_.next_pod(job, 0);
  const bool has_terms = pod["spec"].contains("priority") &&
                         !server_.get("localqueues", queue_of(job)).is_null() &&
                         past_.workload(name_of(job)).queues.size() == 1;
  if (!is_plain(job, pod) || !has_terms || workloads_.is_limited(name_of(job))) return std::nullopt;
  struct Rack {
    std::int64_t nodes = 0;
    std::set<std::string> victims;
  };
  std::map<std::string, Rack> racks;
  for (const auto& [name, node] : server_.all("nodes")) {
    const bool is_sound = is_healthy(node) && past_.may_use(pod, node) &&
                          !workloads_.nodes().is_dead(name) && past_.node(name).guarded == kNever &&
                          !workloads_.nodes().was_unbindable(name);
    auto victims = is_sound ? victims_on(name, job) : std::nullopt;
    if (!victims) continue;
    Rack& rack = racks[rack_of(node)];
    ++rack.nodes;
    rack.victims.merge(*victims);
  }
  std::optional<std::int64_t> time;
  for (const auto& [name, rack] : racks) {
    if (rack.nodes < wanted_pods(job)) continue;
    std::map<std::string, std::int64_t> charged = past_.charged_gpus();
    for (const auto& [key, gang] : server_.all("gangs")) {
      if (!rack.victims.contains(key) && owner_of(gang) != name_of(job)) continue;
      for (const RecordedSlot& slot : slots_of(admission_of(gang)))
        charged[text(admission_of(gang), {"clusterQueue"})] -= slot.gpus;
    }
    if (past_.has_own_quota(queue_of(job), wanted_pods(job) * kGpusPerNode, charged))
      time = kReturnTime;
  }
  // Only a victim that was there before the Job lost its admission can make it patient. A Job
  // that has lost a node is never patient.
  const auto is_older = [&](const auto& each) {
    const Json& gang = server_.get("gangs", each.first);
    return is_admitted(gang) && owner_of(gang) != name_of(job) && run.left != kStill &&
           each.second < run.left;
  };
  if (time && !run.was_evicted_for_node &&
      std::any_of(admitted_at_.begin(), admitted_at_.end(), is_older))
    *time += kMaxPatience;
  return time;
}

/// Returns the Gangs that must leave the node, or nothing if the Job cannot have it.
std::optional<std::set<std::string>> RestartChecker::victims_on(const std::string& node,
                                                                const Json& job) {
  std::set<std::string> victims, apps;
  for (const auto& [name, gang] : server_.all("gangs")) {
    if (owner_of(gang) == name_of(job)) continue;
    if (has_node(promise_of(gang), node)) return std::nullopt;
    if (!has_node(admission_of(gang), node)) continue;
    if (!may_evict(job, gang)) return std::nullopt;
    victims.insert(name);
    apps.insert(app_of_gang(gang));
  }
  for (const auto& [name, pod] : server_.all("pods")) {
    if (node_of(pod) == node && !is_idle_check(pod) && !apps.contains(app_of(pod)))
      return std::nullopt;
  }
  return victims;
}

bool RestartChecker::may_evict(const Json& job, const Json& gang) {
  const bool is_protected = !server_.get("poddisruptionbudgets", app_of_gang(gang)).is_null() ||
                            server_.get("jobs", owner_of(gang)).is_null();
  if (is_protected) return false;
  const WorkloadPast &own = past_.workload(name_of(job)), &victim = past_.workload(owner_of(gang));
  const bool displaces = recovering_.contains(name_of(job)) &&
                         victim.most_gpus < past_.protected_gpus() &&
                         priority_of(gang) <= *own.priorities.begin();
  const std::string& queue = text(admission_of(gang), {"clusterQueue"});
  if (displaces && !server_.get("clusterqueues", queue).is_null()) return true;
  if (queue == queue_of(job))
    return priority_of(gang) < *past_.workload(name_of(job)).priorities.begin();
  const Json& other = server_.get("clusterqueues", queue);
  return nominal_gpus(other) == 0 && !text(other, {"spec", "cohortName"}).empty();
}

}  // namespace tessera::simulation
