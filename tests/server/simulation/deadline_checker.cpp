// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/deadline_checker.h"

#include <algorithm>

#include "tests/server/simulation/stop_checker.h"

namespace tessera::simulation {
namespace {

/// The checker looks once a second, and the leader needs the usual lag to begin and to end a wait.
constexpr std::int64_t kSlack = kSecond + 2 * Lag::kUsual;

}  // namespace

DeadlineChecker::DeadlineChecker(Network& network, Workloads& workloads, ClusterPast& past,
                                 ReplicaOptions options)
    : network_(network), workloads_(workloads), past_(past), options_(std::move(options)) {
  server_.observe(std::bind_front(&DeadlineChecker::follow, this));
  look();
}

/// A pod may run, or all may be ready, only between two looks.
void DeadlineChecker::follow(const std::string& resource, const Json&, const Json& after) {
  if (resource == "gangs" && !after.is_null()) note(after, pods_of(after));
  if (resource != "pods" || node_of(after).empty()) return;
  const Json& gang =
      server_.get("gangs", text(after, {"metadata", "annotations", "tessera.dev/gang"}));
  if (!gang.is_null()) note(gang, pods_of(gang));
}

DeadlineChecker::Admission& DeadlineChecker::note(const Json& gang, const Pods& pods) {
  Admission& own = admissions_[name_of(gang)];
  const std::string& admitted_at = text(admission_of(gang), {"admittedAt"});
  if (own.admitted_at != admitted_at) own = {admitted_at};
  own.had_released_pod = own.had_released_pod || pods.released > 0;
  std::set<std::int64_t> open;
  for (const RecordedSlot& slot : slots_of(admission_of(gang))) {
    if (slot.open) open.insert(slot.rank);
  }
  const bool is_same_damage = std::any_of(own.open_ranks.begin(), own.open_ranks.end(),
                                          [&](std::int64_t rank) { return open.contains(rank); });
  if (!own.open_ranks.empty() && !is_same_damage) ++own.repairs;
  own.open_ranks = std::move(open);
  own.was_ready = own.was_ready || pods.ready >= std::ssize(hosts_in(admission_of(gang)));
  return own;
}

DeadlineChecker::Pods DeadlineChecker::pods_of(const Json& gang) {
  Pods pods;
  for (const std::string& name : workloads_.pods_of(app_of_gang(gang))) {
    const Json& pod = server_.get("pods", name);
    const bool is_own = name == owner_of(gang) || owner_of(pod) == owner_of(gang);
    if (!is_own) continue;
    pods.terminating += is_terminating(pod) ? 1 : 0;
    const std::string overdue = timestamp(network_.loop.wall_time() - 11 * kSecond);
    pods.leaving += text(pod, {"metadata", "deletionTimestamp"}) > overdue ? 1 : 0;
    if (!is_live(pod)) continue;
    ++pods.live;
    if (node_of(pod).empty()) continue;
    ++pods.released;
    pods.released_uids += text(pod, {"metadata", "uid"});
    pods.bound += text(pod, {"spec", "nodeName"}).empty() ? 0 : 1;
    pods.running += is_running(pod) && !server_.get("nodes", node_of(pod)).is_null() ? 1 : 0;
    pods.ready += is_ready(pod) ? 1 : 0;
  }
  return pods;
}

void DeadlineChecker::look() {
  for (const auto& [name, gang] : server_.all("gangs")) {
    if (admission_of(gang).is_null()) continue;
    const Pods pods = pods_of(gang);
    Admission& own = note(gang, pods);
    for (const std::vector<Row>& rows :
         {rows_of_start(gang, pods, own), rows_of_damage(gang, pods, own), rows_of_stop(gang, pods),
          rows_of_request(gang)}) {
      for (const Row& row : rows) check(name, row, own.waits[row.state]);
    }
  }
  network_.loop.after(kSecond, [this] { look(); });
}

void DeadlineChecker::check(const std::string& gang, const Row& row, Wait& wait) {
  // A Gang records a wait a few seconds late, so a new leader may begin a short one again.
  const bool may_be_forgotten = network_.lag.is_raised() && wait.time <= kSlack;
  if (!row.applies || wait.mark != row.mark || may_be_forgotten) wait = {0, row.mark};
  if (!row.applies || row.is_paused || network_.lag.is_raised()) return;
  wait.time += kSecond;
  const std::int64_t nearly_due = std::max(kSecond, row.limit - 2 * kSecond);
  if (wait.time >= nearly_due && wait.time < nearly_due + kSecond)
    network_.pass({"wait that reaches its deadline", row.state});
  if (wait.time > row.limit + kSlack)
    network_.report(5, gang + " has passed its deadline: " + std::string(row.state));
}

std::vector<DeadlineChecker::Row> DeadlineChecker::rows_of_start(const Json& gang, const Pods& pods,
                                                                 const Admission& own) {
  const Json& owner = workloads_.owner(owner_of(gang));
  const std::vector<std::string> hosts = hosts_in(admission_of(gang));
  const bool is_job = is_admitted(gang) && !owner.is_null() && !is_service(owner);
  const bool awaits_pods = is_job && pods.terminating == 0 && pods.live < std::ssize(hosts);
  const bool is_elastic = least_pods(owner) < wanted_pods(owner) &&
                          size_of(owner) == number(owner, {"spec", "completions"});
  // Evicting an added pod may fail its Job, and a suspension would stop the healthy pods.
  const std::int64_t size = number(gang, {"status", "requeueState", "progress", "size"});
  const bool keeps_added_pod =
      is_job && size > 0 && pods.bound >= size && number(owner, {"spec", "backoffLimit"}) < 1000;
  std::string checks;
  bool has_leaving_check = false;
  for (const std::string& name : workloads_.pods_of("idle")) {
    const Json& pod = server_.get("pods", name);
    if (std::count(hosts.begin(), hosts.end(), node_of(pod)) == 0) continue;
    if (is_live(pod)) checks += name;
    has_leaving_check = has_leaving_check || is_terminating(pod);
  }
  const bool backs_off = past_.may_back_off(owner_of(gang));
  const bool can_start = is_job && pods.released == 0 && pods.live >= std::ssize(hosts) &&
                         pods.live > 0 && pods.terminating == 0 &&
                         open_slots(slots_of(admission_of(gang))) == 0;
  return {
      {"it has not run yet, and too few pods exist",
       awaits_pods && !own.had_released_pod && pods.live < least_pods(owner), kBindTimeout,
       std::to_string(pods.live), backs_off && gang["status"].contains("lostNode")},
      {"it runs with its minimum, and some pods do not appear",
       awaits_pods && is_elastic && pods.running >= least_pods(owner) && pods.running == pods.live,
       kBindTimeout, std::to_string(pods.live) + " of " + std::to_string(hosts.size()), backs_off},
      {"a released pod is not bound",
       is_admitted(gang) && !owner.is_null() && pods.bound < pods.released && !keeps_added_pod &&
           !network_.denies_releases,
       kBindTimeout, pods.released_uids + std::to_string(pods.bound)},
      {"its pods are not ready",
       is_job && !own.was_ready && pods.bound > pods.ready &&
           options_.configuration.find("waitForPodsReady") != std::string::npos,
       kReadyTimeout},
      {"a pod of another scheduler does not yield", can_start && !checks.empty(), kBindTimeout,
       checks + std::to_string(number(gang, {"status", "term"}))},
      {"the API server denies its releases",
       can_start && checks.empty() && !has_leaving_check && network_.denies_releases, 0},
  };
}

std::vector<DeadlineChecker::Row> DeadlineChecker::rows_of_damage(const Json& gang,
                                                                  const Pods& pods,
                                                                  const Admission& own) {
  const std::string& name = owner_of(gang);
  const auto& nodes = server_.all("nodes");
  const auto unready = std::count_if(
      nodes.begin(), nodes.end(), [](const auto& each) { return !is_true(each.second, "Ready"); });
  const bool may_be_evicted = is_admitted(gang) && pods.running > 0 && !awaits_victims(gang) &&
                              server_.get("poddisruptionbudgets", name).is_null() &&
                              2 * unready <= std::ssize(nodes);
  const Json &job = server_.get("jobs", name), &group = server_.get("podgroups", name);
  const std::vector<RecordedSlot> slots = slots_of(admission_of(gang));
  const bool lacks_slots = may_be_evicted && !job.is_null() && open_slots(slots) > 0 &&
                           pods.running < past_.workload(name).least &&
                           std::ssize(slots) - open_slots(slots) < past_.workload(name).least;
  const bool has_deleted_node = std::any_of(slots.begin(), slots.end(), [&](const auto& slot) {
    return slot.open && server_.get("nodes", slot.node).is_null();
  });
  // A pod on a deleted node is not replaced until the garbage collector has removed it.
  const bool awaits_successor = has_deleted_node && pods.running < pods.live && has_candidate(gang);
  const std::int64_t grace = number(group, {"spec", "stalenessGracePeriod"}) * kSecond;
  const WorkloadPast& past = past_.workload(name);
  // A minimum that rises evicts nobody.
  const bool has_lost_pods = past.incomplete == kStill && pods.terminating == 0 &&
                             past_.changed("podgroups", name) < past.incomplete_since - Lag::kUsual;
  const bool is_tree =
      may_be_evicted && !field(group, {"spec", "subGroups"}).is_null() && grace >= 0;
  return {
      {"it is below its minimum, and a slot cannot move", lacks_slots, kMaxWait,
       std::to_string(own.repairs), past_.may_back_off(name)},
      {"it is below its minimum, and a node is deleted",
       lacks_slots && has_deleted_node && pods.live >= std::ssize(slots) && pods.leaving == 0 &&
           !awaits_successor,
       3 * kSecond, std::to_string(own.repairs)},
      {"an optional subgroup is below its minimum", is_tree && has_broken_replica(pods),
       grace > 0 ? grace : kMaxWait, pods.released_uids},
      {"a PodGroup is below its minimum", is_tree && has_lost_pods, grace > 0 ? grace : kMaxWait,
       pods.released_uids},
  };
}

/// Returns true if another gang is admitted that this one may evict.
bool DeadlineChecker::has_candidate(const Json& gang) {
  const std::int64_t since = network_.lag.horizon();
  const std::string& queue = text(admission_of(gang), {"clusterQueue"});
  return std::ranges::any_of(server_.all("gangs"), [&](const auto& each) {
    const Json& other = each.second;
    const std::string& other_queue = text(admission_of(other), {"clusterQueue"});
    if (other_queue.empty() || each.first == name_of(gang)) return false;
    return (other_queue == queue ? priority_of(other) < priority_of(gang)
                                 : past_.may_reclaim(queue, other_queue, since)) ||
           past_.may_displace(past_.workload(app_of_gang(gang)), past_.workload(app_of_gang(other)),
                              since);
  });
}

bool DeadlineChecker::has_broken_replica(const Pods& pods) {
  const std::set<std::string> names = workloads_.pods_of(TreeService::kName);
  const std::int64_t scaled = past_.changed("podgroups", TreeService::kName);
  return pods.terminating == 0 && pods.running == pods.live &&
         std::any_of(names.begin(), names.end(), [&](const std::string& name) {
           const WorkloadPast& replica =
               past_.replica(replica_of(leaf_of(server_.get("pods", name))));
           return replica.incomplete == kStill && scaled < replica.incomplete_since - Lag::kUsual;
         });
}

/// A victim may first wait for another victim, whose eviction a budget blocks after a suspension.
std::vector<DeadlineChecker::Row> DeadlineChecker::rows_of_stop(const Json& gang,
                                                                const Pods& pods) {
  const bool is_evicted =
      text(gang, {"status", "phase"}) == "Evicting" && !network_.denies_releases;
  const std::string& reason = text(gang, {"status", "reason"});
  const bool has_budget = !server_.get("poddisruptionbudgets", app_of_gang(gang)).is_null();
  const bool is_requested =
      field(gang, {"spec", "active"}) == false || reason == "Deactivated" || reason == "Withdrawn";
  const bool may_await_other =
      reason == "Preempted" && !server_.all("poddisruptionbudgets").empty();
  const bool stops = is_evicted && pods.released > 0;
  return {
      {"its eviction ends no pod", stops && !has_budget && !may_await_other, kBindTimeout,
       pods.released_uids},
      {"a disruption budget blocks its eviction", stops && has_budget && !is_requested,
       2 * kBindTimeout, pods.released_uids},
      {"it waits for the eviction of another victim", stops && !has_budget && may_await_other,
       3 * kBindTimeout, pods.released_uids},
      {"its pods stay Terminating", is_evicted && pods.released == 0, kLongestStop - 5 * kSecond},
  };
}

std::vector<DeadlineChecker::Row> DeadlineChecker::rows_of_request(const Json& gang) {
  const std::string& name = text(gang, {"status", "provisioning", "request"});
  if (!options_.settings.provisions) return {};
  const Json& request = server_.get("provisioningrequests", name);
  const bool waits = text(gang, {"status", "phase"}) == "Waiting" && !request.is_null();
  std::string hosts;
  for (const std::string& each : hosts_in(admission_of(gang))) hosts += each;
  return {
      {"no autoscaler accepts its request",
       waits && field(request, {"status", "conditions"}).empty(), options_.settings.join_timeout,
       text(request, {"metadata", "uid"})},
      {"its request is provisioned, and it does not fit",
       waits && is_true(request, "Provisioned") && hosts.empty(), options_.settings.join_timeout,
       name},
      {"its new nodes settle", waits && !hosts.empty(), options_.settings.settle_time, hosts},
  };
}

}  // namespace tessera::simulation
