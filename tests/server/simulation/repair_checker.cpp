// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/repair_checker.h"

#include <algorithm>

#include "tests/server/simulation/stop_checker.h"

namespace tessera::simulation {
namespace {

constexpr std::string_view kBesideOpenSlot = "node taken beside an open slot";
constexpr Verdict kUseless{kBesideOpenSlot, "no waiting pod of the damaged gang can use the node"},
    kHigherPriority{kBesideOpenSlot, "the priority of the taker is high enough"},
    kReclaims{kBesideOpenSlot, "the taker may reclaim from the queue of the damaged gang"},
    kHoldsOthers{kBesideOpenSlot, "the open slots hold other room"},
    kStaysDamaged{kBesideOpenSlot, "the node repairs the taker, but would not repair the other"},
    kFreedForPreemptor{kBesideOpenSlot, "the node was freed for a preemptor"},
    kServedElsewhere{kBesideOpenSlot, "the open slots change at the same time", 2},
    kOpenedLately{kBesideOpenSlot,
                  "the slot has opened, or an overdue slot has got its pod, within the lag", 3};

std::int64_t open_slots_of(const Json& gang) {
  return is_admitted(gang) ? open_slots(slots_of(admission_of(gang))) : 0;
}

std::set<std::string> kept_nodes(const Json& gang) {
  std::set<std::string> nodes;
  for (const RecordedSlot& slot : slots_of(admission_of(gang))) {
    if (!slot.open) nodes.insert(slot.node);
  }
  return nodes;
}

/// Returns false for a pod of a PodGroup whose own leaf has no open slot.
bool has_open_slot(const Json& gang, const Json& pod) {
  for (const Json& each : field(admission_of(gang), {"podSetAssignments"})) {
    if (!text(each, {"name"}).starts_with(leaf_of(pod))) continue;
    for (const Json& run : field(each, {"slots"})) {
      if (run.contains("open")) return true;
    }
  }
  return false;
}

/// Returns true if the pod has no node, and the slot of its own rank is open.
bool awaits_open_slot(const Json& gang, const Json& pod) {
  const std::vector<RecordedSlot> slots = slots_of(admission_of(gang));
  return is_live(pod) && node_of(pod).empty() &&
         std::any_of(slots.begin(), slots.end(), [&](const RecordedSlot& slot) {
           return slot.open && slot.rank == index_of(pod);
         });
}

}  // namespace

RepairChecker::RepairChecker(Network& network, Workloads& workloads, ClusterPast& past)
    : network_(network), workloads_(workloads), past_(past) {
  server_.observe(std::bind_front(&RepairChecker::follow, this));
}

void RepairChecker::follow(const std::string& resource, const Json& before, const Json& after) {
  if (resource != "gangs") return;
  const std::string& name = name_of(after.is_null() ? before : after);
  note_victims(before, after);
  if (open_slots_of(after) != open_slots_of(before)) open_since_[name] = network_.loop.now();
  if (open_slots_of(after) == 0) open_since_.erase(name);
  // A gang that has slots or pods already is repaired or adopted, and not admitted.
  const bool is_admission =
      admission_of(before).is_null() && past_.running(app_of_gang(after)) == 0;
  const std::vector<std::string> hosts = hosts_in(admission_of(after));
  const std::int64_t added_slots = std::ssize(hosts) - std::ssize(hosts_in(admission_of(before)));
  const bool is_growth = !admission_of(before).is_null() && added_slots > 0;
  if (!is_admission && !is_growth && open_slots_of(before) == 0) return;
  const std::set<std::string> old = kept_nodes(before);
  for (const std::string& node : kept_nodes(after)) {
    if (old.contains(node)) continue;
    for (const auto& [other, since] : open_since_) {
      if (other == name) continue;
      // One write can show a repair, and a growth into the rest of its node.
      const bool repairs =
          open_slots_of(before) > 0 && std::count(hosts.begin(), hosts.end(), node) > added_slots;
      (is_admission || is_growth) && !repairs
          ? check_admission(after, node, server_.get("gangs", other))
          : check_move(after, node, server_.get("gangs", other));
    }
  }
}

void RepairChecker::note_victims(const Json& before, const Json& after) {
  const std::int64_t now = network_.loop.now();
  for (const Json* gang : {&before, &after}) {
    if (text(*gang, {"status", "reason"}) != "Preempted") continue;
    for (const std::string& node : hosts_in(admission_of(*gang))) preempted_at_[node] = now;
  }
  if (!awaits_victims(before)) return;
  for (const std::string& node : hosts_in(promise_of(before))) preempted_at_[node] = now;
}

/// A gang without a running pod keeps the racks of its slots while it waits.
std::set<std::string> RepairChecker::required_racks(const Json& damaged, const Json& pod) {
  const std::string app = app_of_gang(damaged);
  if (past_.running(app) > 0 || !part_of(pod).empty()) return past_.racks(app, part_of(pod));
  std::set<std::string> racks;
  for (const std::string& node : kept_nodes(damaged))
    racks.insert(rack_of(server_.get("nodes", node)));
  return racks;
}

/// Includes the pods that a Job has yet to create.
std::vector<Json> RepairChecker::pods_of_open_slots(const Json& gang) {
  std::vector<Json> pods;
  if (const Json& job = server_.get("jobs", owner_of(gang)); !job.is_null()) {
    for (const RecordedSlot& slot : slots_of(admission_of(gang))) {
      if (slot.open) pods.push_back(workloads_.next_pod(job, slot.rank));
    }
    return pods;
  }
  for (const std::string& name : workloads_.pods_of(app_of_gang(gang))) {
    if (const Json& pod = server_.get("pods", name); awaits_open_slot(gang, pod))
      pods.push_back(pod);
  }
  return pods;
}

/// Returns true if the slices that run in the rack leave too few of its nodes for the pod's slice.
bool RepairChecker::is_too_small(const std::string& rack, const Json& pod) {
  const std::int64_t slice = number(pod, {"metadata", "annotations", kSliceAnnotation});
  if (slice == 0 || gpus_of(pod) < kGpusPerNode) return false;
  std::set<std::string> slices;
  for (const std::string& name : workloads_.pods_of(app_of(pod))) {
    const Json& each = server_.get("pods", name);
    if (is_running(each) && rack_of(server_.get("nodes", node_of(each))) == rack)
      slices.insert(part_of(each));
  }
  const std::int64_t nodes = std::ranges::count_if(
      server_.all("nodes"), [&](const auto& each) { return rack_of(each.second) == rack; });
  return nodes < (std::ssize(slices) + 1) * slice;
}

/// Counts the open slots that may need a node of that rack and hold none. A held node that another
/// gang takes does not count as held.
std::int64_t RepairChecker::unserved_slots(const Json& gang, const std::string& rack,
                                           const std::string& taken) {
  std::int64_t held_here = 0, held_elsewhere = 0, pods_elsewhere = 0;
  for (const std::string& node : hosts_in(promise_of(gang))) {
    if (node != taken) ++(rack_of(server_.get("nodes", node)) == rack ? held_here : held_elsewhere);
  }
  for (const Json& pod : pods_of_open_slots(gang)) {
    const std::set<std::string> racks = required_racks(gang, pod);
    if (racks.empty() ? is_too_small(rack, pod) : !racks.contains(rack)) ++pods_elsewhere;
  }
  return open_slots_of(gang) - held_here - std::max(held_elsewhere, pods_elsewhere);
}

bool RepairChecker::could_use(const Json& damaged, const Json& node, const Json& taker) {
  const std::string app = app_of_gang(damaged);
  if (workloads_.nodes().was_unbindable(name_of(node))) return false;
  std::int64_t free =
      number(node, {"status", "allocatable", kGpu}) - past_.booked_gpus()[name_of(node)];
  for (const RecordedSlot& slot : slots_of(admission_of(taker)))
    free += slot.node == name_of(node) ? slot.gpus : 0;
  std::int64_t paid = kGpusPerNode;
  for (const RecordedSlot& slot : slots_of(admission_of(damaged))) {
    if (slot.open) paid = std::min(paid, slot.gpus);
  }
  if (free < kGpusPerNode) return false;
  const std::set<std::string> pods = workloads_.pods_of(app);
  return std::any_of(pods.begin(), pods.end(), [&](const std::string& name) {
    const Json& pod = server_.get("pods", name);
    const bool is_in_its_rack = required_racks(damaged, pod) == std::set{rack_of(node)};
    return is_in_its_rack && has_open_slot(damaged, pod) && is_live(pod) && node_of(pod).empty() &&
           gpus_of(pod) <= paid && past_.may_use(pod, node) && is_open_to(node, pod);
  });
}

void RepairChecker::check_admission(const Json& admitted, const std::string& node,
                                    const Json& damaged) {
  if (!could_use(damaged, server_.get("nodes", node), admitted)) return network_.pass(kUseless);
  if (priority_of(admitted) > priority_of(damaged)) return network_.pass(kHigherPriority);
  const std::string &own = text(admission_of(admitted), {"clusterQueue"}),
                    &other = text(admission_of(damaged), {"clusterQueue"});
  const bool reclaims = own != other && past_.may_reclaim(own, other, network_.lag.horizon()) &&
                        past_.has_own_quota(own, 0, past_.charged_gpus());
  if (reclaims) return network_.pass(kReclaims);
  check_passed_over(node, damaged,
                    name_of(admitted) + " is admitted to " + node + ", which an open slot of " +
                        name_of(damaged) + " could use");
}

void RepairChecker::check_move(const Json& repaired, const std::string& node, const Json& damaged) {
  const std::set<std::string> pods = workloads_.pods_of(app_of_gang(repaired));
  const bool returns_to_its_pod = std::any_of(pods.begin(), pods.end(), [&](const auto& name) {
    const Json& pod = server_.get("pods", name);
    return is_running(pod) && node_of(pod) == node && gpus_of(pod) > 0;
  });
  if (returns_to_its_pod || !could_use(damaged, server_.get("nodes", node), repaired))
    return network_.pass(kUseless);
  if (priority_of(repaired) >= priority_of(damaged)) return network_.pass(kHigherPriority);
  if (open_slots_of(damaged) > 1) return network_.pass(kStaysDamaged);
  check_passed_over(node, damaged,
                    name_of(repaired) + " is repaired with " + node + " before " +
                        name_of(damaged) + ", which has a higher priority");
}

void RepairChecker::check_passed_over(const std::string& node, const Json& damaged,
                                      const std::string& violation) {
  const std::int64_t since = open_since_.at(name_of(damaged));
  const std::string rack = rack_of(server_.get("nodes", node));
  if (unserved_slots(damaged, rack, node) <= 0) return network_.pass(kHoldsOthers);
  if (preempted_at_.contains(node) && preempted_at_[node] >= network_.loop.now() - Lag::kUsual)
    return network_.pass(kFreedForPreemptor);
  // After maxWait, a gang that keeps running takes nodes only for pods that exist.
  const bool lacked_pod =
      network_.loop.now() - since >= kMaxWait &&
      (past_.workload(app_of_gang(damaged)).created_pod >= network_.lag.horizon() ||
       pods_of_open_slots(damaged).empty());
  if (since >= network_.lag.horizon() || lacked_pod) return network_.pass(kOpenedLately);
  await_record(name_of(damaged), since, rack, violation);
}

/// The two Gangs of one decision are written in any order. A new leader writes a Gang only after
/// it has fenced its pods, which a change freeze prevents until the next retry after its end.
void RepairChecker::await_record(const std::string& gang, std::int64_t since,
                                 const std::string& rack, const std::string& violation) {
  const bool is_inherited = number(server_.get("gangs", gang), {"status", "term"}) <
                            number(server_.get("leases", "tessera"), {"spec", "leaseTransitions"});
  const bool is_frozen = is_inherited && (network_.denies_releases || network_.seems_to_deny());
  network_.loop.after(Lag::kUsual, [=, this] {
    if (is_frozen) return await_record(gang, since, rack, violation);
    // If the node is still held, it has room for both.
    const bool is_unchanged = open_since_.contains(gang) && open_since_[gang] == since &&
                              unserved_slots(server_.get("gangs", gang), rack, "") > 0;
    is_unchanged ? network_.report(8, violation) : network_.pass(kServedElsewhere);
  });
}

}  // namespace tessera::simulation
