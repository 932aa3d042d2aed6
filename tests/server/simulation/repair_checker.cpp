// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/repair_checker.h"

#include <algorithm>

namespace tessera::simulation {
namespace {

constexpr std::string_view kBesideOpenSlot = "admission beside an open slot";
constexpr Verdict kUseless{kBesideOpenSlot, "no waiting pod of the damaged gang can use the node"},
    kHigherPriority{kBesideOpenSlot, "the admitted gang has a higher priority"},
    kFreedForPreemptor{kBesideOpenSlot, "the node was freed for a preemptor"},
    kServedElsewhere{kBesideOpenSlot, "the open slots change at the same time", 2},
    kOpenedLately{kBesideOpenSlot, "the slot has opened within the lag", 3};

std::int64_t priority_of(const Json& gang) {
  return number(admission_of(gang), {"terms", "priority"});
}

/// Counts the open slots for which no node is held.
std::int64_t unserved_slots(const Json& gang) {
  if (text(gang, {"status", "phase"}) != "Admitted") return 0;
  return open_slots(slots_of(admission_of(gang))) - std::ssize(hosts_in(promise_of(gang)));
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

}  // namespace

RepairChecker::RepairChecker(Network& network, Workloads& workloads, ClusterPast& past)
    : network_(network), workloads_(workloads), past_(past) {
  server_.observe(std::bind_front(&RepairChecker::follow, this));
}

void RepairChecker::follow(const std::string& resource, const Json& before, const Json& after) {
  if (resource != "gangs") return;
  const std::string& name = name_of(after.is_null() ? before : after);
  const std::int64_t now = network_.loop.now();
  for (const Json* gang : {&before, &after}) {
    if (text(*gang, {"status", "reason"}) != "Preempted") continue;
    for (const std::string& node : hosts_in(admission_of(*gang))) preempted_at_[node] = now;
  }
  if (awaits_victims(before)) {
    for (const std::string& node : hosts_in(promise_of(before))) preempted_at_[node] = now;
  }
  const std::int64_t unserved = unserved_slots(after);
  if (unserved != unserved_slots(before)) open_since_[name] = now;
  if (unserved <= 0) open_since_.erase(name);
  // A gang that has slots or pods already is repaired or adopted, and not admitted.
  const bool is_admission =
      admission_of(before).is_null() && past_.running(app_of_gang(after)) == 0;
  const bool is_growth =
      !admission_of(before).is_null() &&
      hosts_in(admission_of(after)).size() > hosts_in(admission_of(before)).size();
  if (!is_admission && !is_growth) return;
  const std::vector<std::string> old = hosts_in(admission_of(before));
  for (const std::string& node : hosts_in(admission_of(after))) {
    if (std::count(old.begin(), old.end(), node) > 0) continue;
    for (const auto& [other, since] : open_since_) {
      if (other != name) check_admission(after, node, server_.get("gangs", other));
    }
  }
}

bool RepairChecker::could_use(const Json& damaged, const Json& node, const Json& admitted) {
  const std::string app = app_of_gang(damaged);
  if (workloads_.nodes().was_unbindable(name_of(node))) return false;
  std::int64_t free =
      number(node, {"status", "allocatable", kGpu}) - past_.booked_gpus()[name_of(node)];
  for (const RecordedSlot& slot : slots_of(admission_of(admitted)))
    free += slot.node == name_of(node) ? slot.gpus : 0;
  std::int64_t paid = kGpusPerNode;
  for (const RecordedSlot& slot : slots_of(admission_of(damaged))) {
    if (slot.open) paid = std::min(paid, slot.gpus);
  }
  const std::vector<std::string> held = hosts_in(promise_of(damaged));
  if (free < kGpusPerNode || std::count(held.begin(), held.end(), name_of(node)) > 0) return false;
  const std::set<std::string> pods = workloads_.pods_of(app);
  return std::any_of(pods.begin(), pods.end(), [&](const std::string& name) {
    const Json& pod = server_.get("pods", name);
    const bool is_in_its_rack =
        past_.racks(app, replica_of(leaf_of(pod))) == std::set{rack_of(node)};
    return is_in_its_rack && has_open_slot(damaged, pod) && is_live(pod) && node_of(pod).empty() &&
           gpus_of(pod) <= paid && past_.may_use(pod, node);
  });
}

void RepairChecker::check_admission(const Json& admitted, const std::string& node,
                                    const Json& damaged) {
  const std::int64_t horizon = network_.lag.horizon(), since = open_since_.at(name_of(damaged));
  if (!could_use(damaged, server_.get("nodes", node), admitted)) return network_.pass(kUseless);
  if (priority_of(admitted) > priority_of(damaged)) return network_.pass(kHigherPriority);
  if (preempted_at_.contains(node) && preempted_at_[node] >= network_.loop.now() - Lag::kUsual)
    return network_.pass(kFreedForPreemptor);
  if (since >= horizon) return network_.pass(kOpenedLately);
  // The two Gangs of one decision are written in any order.
  network_.loop.after(Lag::kUsual, [=, this, own = name_of(admitted), other = name_of(damaged)] {
    if (!open_since_.contains(other) || open_since_[other] != since)
      return network_.pass(kServedElsewhere);
    network_.report(
        8, own + " is admitted to " + node + ", which an open slot of " + other + " could use");
  });
}

}  // namespace tessera::simulation
