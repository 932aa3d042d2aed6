// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/checker.h"

#include <algorithm>

namespace tessera::simulation {
namespace {

constexpr Verdict kNodeFits{"node of a release", "it takes the pod"},
    kNodeChangedLately{"node of a release", "it has changed within the lag", 0.5},
    kMayForce{"pod that is ended by force", "it allows that, and is overdue on a dead node"},
    kOnItsRank{"rank of a release", "the pod gets the node of its rank"},
    kInOneRack{"rack of a release", "it is that of the other pods"},
    kRackChanged{"rack of a release", "a node of this admission has got another rack label", 0.5},
    kWithinQuota{"quota of a release", "it is enough"},
    kQueuesCameLate{"quota of a release", "gangs may have started before the queues existed", 0.5},
    kDoesNotFit{"waiting gang at rest", "it does not fit"},
    kBehindHolder{"waiting gang at rest", "it fits only on hosts that may be reserved", 6},
    kCannotPreempt{"waiting gang above lower priorities", "their room and quota are not enough"},
    kCannotReclaim{"waiting gang within its quota",
                   "no borrowers of at most its size would make room"};

std::set<std::string> recorded_nodes(const Json& gang) {
  std::set<std::string> nodes;
  for (const Json& slice : of_all_pod_sets(admission_of(gang), {"nodes", "slices"})) {
    const Json& values = slice["valuesPerLevel"][0];
    if (values.contains("universal")) nodes.insert(text(values, {"universal"}));
    for (const Json& root : field(values, {"individual", "roots"}))
      nodes.insert(text(values, {"individual", "prefix"}) + root.get<std::string>() +
                   text(values, {"individual", "suffix"}));
  }
  return nodes;
}

std::int64_t slots_in(const Json& gang) { return std::ssize(hosts_in(admission_of(gang))); }

/// The name of a further pod set of a leaf ends with a number.
PodsByLeaf slots_by_leaf(const Json& gang) {
  PodsByLeaf slots;
  for (const Json& each : field(admission_of(gang), {"podSetAssignments"})) {
    const std::string& name = text(each, {"name"});
    if (each["count"] > 0)
      slots[name.substr(0, name.find_last_not_of("-0123456789") + 1)] += number(each, {"count"});
  }
  return slots;
}

bool only_prefers_rack(const Json& pod) {
  return !field(pod, {"metadata", "annotations", "kueue.x-k8s.io/podset-preferred-topology"})
              .is_null();
}

bool is_spread(const Json& pod) {
  return !field(pod, {"spec", "topologySpreadConstraints"}).is_null();
}

}  // namespace

Checker::Checker(Network& network, Workloads& workloads)
    : network_(network), server_(network.server), workloads_(workloads) {
  server_.observe(std::bind_front(&Checker::follow, this));
}

void Checker::follow(const std::string& resource, const Json& before, const Json& after) {
  const Json& object = after.is_null() ? before : after;
  if (resource == "gangs" && !after.is_null()) note_record(after);
  if (resource == "nodes" && !before.is_null() && rack_of(before) != rack_of(after)) {
    changed_nodes_.insert(name_of(before));
    for (auto& [name, own] : recorded_) {
      if (!after.is_null() && own.nodes.contains(name_of(before))) own.has_relabeled_node = true;
    }
  }
  if (resource == "clusterqueues") queues_[name_of(object)] = object;
  if (resource == "podgroups") {
    for (const Json& each : field(after, {"spec", "subGroups"}))
      groups_[name_of(after)]["spec"]["subGroups"].push_back(each);
  }
  if (resource != "pods") return;
  if (after.is_null()) charged_.erase(name_of(before));
  if (!before.is_null() && node_of(before).empty() && !node_of(after).empty()) check_release(after);
  const bool ends = !before.is_null() && !has_ended(before) && has_ended(after);
  if (ends && network_.serves_replica) check_force(before);
}

void Checker::check_force(const Json& pod) {
  const std::string latest = timestamp(network_.loop.wall_time() - 60 * kSecond);
  const bool is_due = is_terminating(pod) &&
                      text(pod, {"metadata", "deletionTimestamp"}) <= latest &&
                      past_.node(node_of(pod)).unreachable >= network_.lag.horizon();
  if (allows_force_ && is_due && text(pod, {"metadata", "annotations", kForceAnnotation}) == "true")
    return network_.pass(kMayForce);
  report(3, name_of(pod) + " is ended by force");
}

/// What a deposed leader writes does not count, because its successor may never read it.
void Checker::note_record(const Json& gang) {
  if (number(gang, {"status", "term"}) <
      number(server_.get("leases", "tessera"), {"spec", "leaseTransitions"}))
    return;
  Recorded& own = recorded_[name_of(gang)];
  if (field(gang, {"status", "admission"}).is_null()) own = {};
  own.nodes.merge(recorded_nodes(gang));
  for (const RecordedSlot& slot : slots_of(admission_of(gang)))
    own.ranks.emplace(slot.rank, slot.node);
  for (const std::string& node : changed_nodes_) {
    if (own.nodes.contains(node) && past_.node(node).relabeled >= network_.lag.horizon())
      own.has_relabeled_node = true;
  }
  own.queue = text(gang, {"status", "admission", "clusterQueue"});
  own.slots = std::max(own.slots, slots_in(gang));
  if (!groups_.contains(owner_of(gang))) return;
  for (const auto& [replica, is_whole] :
       whole_replicas(groups_[owner_of(gang)], slots_by_leaf(gang))) {
    if (is_whole) own.replicas.insert(replica);
  }
}

void Checker::check_release(const Json& pod) {
  const std::string node = node_of(pod), what = "the release of " + name_of(pod) + " to " + node;
  if (const std::string& host = text(pod, {"spec", "nodeSelector", "kubernetes.io/hostname"});
      !host.empty()) {  // Kueue has chosen it.
    if (host != node) report(1, what + " ignores the host of its Workload");
    return;
  }
  const Recorded& gang = recorded_[text(pod, {"metadata", "annotations", "tessera.dev/gang"})];
  charged_[name_of(pod)] = gang.queue;
  Usage used = usage();
  if (!gang.nodes.contains(node)) report(1, what + " has no recorded admission");
  if (used.by_node[node] > kGpusPerNode) report(1, what + " overbooks the node");
  check_node(node, used.by_node[node], pod, what);
  Json as_known = server_.get("nodes", node);
  if (!as_known.is_null() && past_.node(node).changed >= network_.lag.horizon())
    as_known["metadata"]["labels"][kHealthLabel] = "ok";  // check_node() counts this case.
  if (!past_.may_use(pod, as_known)) report(1, what + " breaks its node selector or volume");
  const bool has_quota = free_quota(gang.queue, used) >= 0;
  network_.pass(has_quota ? kWithinQuota : kQueuesCameLate);
  if (checks_quota_ && !has_quota) report(2, what + " exceeds the quota of " + gang.queue);
  const Json& owner = workloads_.owner(owner_of(pod));
  if (text(owner, {"metadata", "ownerReferences", "kind"}) == "JobSet")
    return;  // TrayFailures checks its racks.
  if (!owner.is_null() && !is_deployment(owner)) check_siblings(pod, what, gang);
  if (!leaf_of(pod).empty()) check_replica(pod, what, gang);
  check_rank(pod, what, gang);
}

/// Only an Indexed Job that runs all its indexes at once, and a StatefulSet, have fixed ranks.
void Checker::check_rank(const Json& pod, const std::string& what, const Recorded& gang) {
  const Json& owner = workloads_.owner(owner_of(pod));
  const bool has_fixed_ranks = text(owner, {"kind"}) == "StatefulSet" ||
                               (text(owner, {"spec", "completionMode"}) == "Indexed" &&
                                size_of(owner) == number(owner, {"spec", "completions"}));
  if (!has_fixed_ranks) return;
  check_place(pod, what);
  const std::string& host =
      text(server_.get("nodes", node_of(pod)), {"metadata", "labels", "kubernetes.io/hostname"});
  if (gang.ranks.contains({index_of(pod), node_of(pod)}) ||
      gang.ranks.contains({index_of(pod), host}))
    return network_.pass(kOnItsRank);
  report(1, what + " ignores the node of its rank");
}

void Checker::check_place(const Json& pod, const std::string& what) {
  const Json& annotations = field(pod, {"metadata", "annotations"});
  const std::int64_t slice = number(annotations, {kSliceAnnotation});
  if (text(annotations, {"tessera.dev/rank"}) != std::to_string(index_of(pod)))
    report(1, what + " gives it a wrong rank");
  if (text(annotations, {"tessera.dev/segment-index"}) !=
      (slice == 0 ? "" : std::to_string(index_of(pod) / slice)))
    report(1, what + " gives it a wrong segment index");
}

void Checker::check_replica(const Json& pod, const std::string& what, const Recorded& gang) {
  const std::string replica = replica_of(leaf_of(pod));
  std::set<std::string> racks = past_.racks(app_of(pod), replica);
  if (racks.empty() && !gang.replicas.contains(replica))
    report(4, what + " starts only a part of its replica");
  racks.insert(past_.node(node_of(pod)).rack);
  if (racks.size() == 1) return network_.pass(kInOneRack);
  if (gang.has_relabeled_node) return network_.pass(kRackChanged);
  report(1, what + " leaves the rack of its replica");
}

void Checker::check_tree(const Json& group, const Json& gang, Holders holders, Usage& used) {
  const PodsByLeaf runs = past_.count_by_leaf(is_running), live = past_.count_by_leaf(is_live);
  const bool may_lack_nodes = number(group, {"spec", "stalenessGracePeriod"}) < 0 &&
                              open_slots(slots_of(admission_of(gang))) > 0;
  if (may_lack_nodes) return;
  if (runs != slots_by_leaf(gang)) report(5, "the pods of the PodGroup differ from its slots");
  for (const std::string& name : workloads_.pods_of(name_of(group))) {
    const Json& pod = server_.get("pods", name);
    if (!is_live(pod) || is_running(pod)) continue;
    if (text(condition_of(pod, "PodScheduled"), {"message"}).empty())
      report(6, "pod " + name + " waits without a condition");
    const std::string replica = replica_of(leaf_of(pod));
    PodsByLeaf grown = runs;
    std::int64_t added = 0;
    for (const auto& [leaf, pods] : live) {
      if (replica_of(leaf) == replica) added += pods - std::exchange(grown[leaf], pods);
    }
    const std::set<std::string> racks = past_.racks(name_of(group), replica);
    const FitTest has_room = [&](Usage& taken) {
      std::map<std::string, std::int64_t> empty_nodes;  // by rack
      for (const auto& [key, node] : server_.all("nodes")) {
        const bool is_empty = pool_of(node) == "gpu" && is_healthy(node) && taken.by_node[key] == 0;
        if (is_empty && (racks.empty() || racks == std::set{rack_of(node)}))
          ++empty_nodes[rack_of(node)];
      }
      return std::any_of(empty_nodes.begin(), empty_nodes.end(),
                         [&](const auto& each) { return each.second >= added; }) &&
             free_quota(text(group, {"metadata", "labels", kQueueLabel}), taken) >=
                 added * gpus_of(pod);
    };
    const bool fits_now = whole_replicas(group, grown).at(replica) &&
                          has_enough_replicas(group, grown) && has_room(used);
    network_.pass(fits_now ? kBehindHolder : kDoesNotFit);
    if (fits_now && !can_hold_back(holders, used, has_room))
      report(5, "the replica " + replica + " fits");
  }
}

void Checker::check_node(const std::string& name, std::int64_t gpus, const Json& pod,
                         const std::string& what) {
  if (!stops_) return;  // Only a history records its faults, from which the lag follows.
  const Json& node = server_.get("nodes", name);
  const Json &taints = field(node, {"spec", "taints"}),
             &tolerations = field(pod, {"spec", "tolerations"});
  const bool tolerates = std::all_of(taints.begin(), taints.end(), [&](const Json& taint) {
    return std::any_of(tolerations.begin(), tolerations.end(),
                       [&](const Json& each) { return each["key"] == taint["key"]; });
  });
  if (is_open_to(node, pod) && tolerates && past_.may_use(pod, node) &&
      gpus <= number(node, {"status", "allocatable", kGpu}))
    return network_.pass(kNodeFits);
  if (past_.node(name).changed >= network_.lag.horizon()) return network_.pass(kNodeChangedLately);
  report(1, what + " ignores the GPUs, the cordon, a label or a taint of the node");
}

void Checker::check_siblings(const Json& pod, const std::string& what, const Recorded& gang) {
  std::set<std::string> racks;
  std::int64_t released = 0;
  for (const std::string& name : workloads_.pods_of(app_of(pod))) {
    const Json& each = server_.get("pods", name);
    if (node_of(each).empty() || is_terminating(each)) continue;
    ++released;
    if (is_spread(pod) && name != name_of(pod) && node_of(each) == node_of(pod))
      report(1, what + " breaks its spread constraint");
    if (index_of(each) < size_of(workloads_.owner(app_of(pod))) && part_of(each) == part_of(pod))
      racks.insert(past_.node(node_of(each)).rack);
  }
  if (racks.size() <= 1) {
    network_.pass(kInOneRack);
  } else if (gang.has_relabeled_node) {
    network_.pass(kRackChanged);
  } else if (!only_prefers_rack(pod)) {
    report(1, what + " leaves the required rack");
  }
  if (released == 1 && gang.slots < past_.workload(app_of(pod)).least)
    report(4, what + " starts a gang with " + std::to_string(gang.slots) + " slots");
}

/// A replacement may start while its predecessor terminates, or is on a node that was deleted.
Checker::Usage Checker::usage() {
  Usage used;
  for (const auto& [name, pod] : server_.all("pods")) {
    const std::string node = node_of(pod);
    if (node.empty() || is_idle_check(pod)) continue;
    used.by_node[node] += gpus_of(pod);
    const bool may_be_replaced = is_terminating(pod) || changed_nodes_.contains(node);
    used.by_queue[may_be_replaced ? "replaced " + charged_[name] : charged_[name]] += gpus_of(pod);
  }
  return used;
}

std::int64_t Checker::free_quota(const std::string& queue, Usage& used) {
  if (!queues_.contains(queue)) return INT64_MAX;
  const std::string& cohort = text(queues_[queue], {"spec", "cohortName"});
  std::int64_t free = 0;
  for (const auto& [name, each] : queues_) {
    if (name == queue || (!cohort.empty() && text(each, {"spec", "cohortName"}) == cohort))
      free += nominal_gpus(each) - used.by_queue[name];
  }
  return free;
}

bool Checker::may_grow_in_place(const Json& pod) {
  if (!is_running(pod) || gpus_of(pod) == kGpusPerNode || !changed_nodes_.empty()) return false;
  const std::int64_t recently = network_.loop.now() - 2 * kSecond;
  for (const auto& [name, past] : past_.workloads()) {
    if (past.waited >= recently) return false;
  }
  const auto& pods = server_.all("pods");
  if (std::any_of(pods.begin(), pods.end(),
                  [](const auto& each) { return is_terminating(each.second); }))
    return false;
  Usage used = usage();
  const Json& node = server_.get("nodes", node_of(pod));
  return used.by_node[node_of(pod)] == gpus_of(pod) &&
         number(node, {"status", "allocatable", kGpu}) == kGpusPerNode &&
         free_quota(charged_[name_of(pod)], used) >= kGpusPerNode - gpus_of(pod);
}

/// The waiting pods of a StatefulSet may be larger than its present template.
std::int64_t Checker::gpus_per_pod(const Json& owner) {
  std::int64_t gpus = gpus_of(workloads_.next_pod(owner, 0));
  for (const std::string& name : workloads_.pods_of(name_of(owner)))
    gpus = std::max(gpus, gpus_of(server_.get("pods", name)));
  return gpus;
}

bool Checker::fits(const Json& owner, Usage& used) {
  const Json pod = workloads_.next_pod(owner, 0);
  const std::string& queue = text(owner, {"metadata", "labels", kQueueLabel});
  const std::int64_t gpus = gpus_per_pod(owner);
  for (const std::string& name : workloads_.pods_of(name_of(owner))) {
    const Json& each = server_.get("pods", name);
    // A Job that a user has resumed keeps such pods if its controller misses the suspension.
    const bool is_foreign = is_live(each) && node_of(each).empty() && !is_gated(each) &&
                            text(each, {"spec", "schedulerName"}) != "tessera";
    if (is_terminating(each) || is_foreign) return false;
  }
  if (workloads_.is_limited(name_of(owner)) || server_.get("localqueues", queue).is_null() ||
      free_quota(queue, used) < least_pods(owner) * gpus)
    return false;
  std::map<std::string, std::int64_t> room;  // in pods, by rack
  for (const auto& [name, node] : server_.all("nodes")) {
    if (!is_usable(node) || !past_.may_use(pod, node)) continue;
    const std::int64_t pods = std::max<std::int64_t>(
        0, (number(node, {"status", "allocatable", kGpu}) - used.by_node[name]) / gpus);
    room[rack_of(node)] += is_spread(pod) ? std::min<std::int64_t>(pods, 1) : pods;
  }
  const std::int64_t slice = number(pod, {"metadata", "annotations", kSliceAnnotation});
  std::int64_t pods = 0;
  for (const auto& [rack, own] : room)
    pods = slice > 0 ? pods + own - own % slice : std::max(pods, own);
  return pods >= least_pods(owner);
}

/// Returns true for a Job or StatefulSet that runs whole, and has no budget.
bool Checker::is_plain_victim(const Json& gang) {
  return is_admitted(gang) && text(gang, {"status", "reason"}).empty() &&
         !workloads_.owner(owner_of(gang)).is_null() &&
         server_.get("poddisruptionbudgets", owner_of(gang)).is_null();
}

/// Returns the plain victims of the other queues in the cohort that have no more GPUs. The smallest
/// come first.
std::vector<Checker::Borrower> Checker::borrowers(const std::string& queue,
                                                  std::int64_t most_gpus) {
  std::vector<Borrower> all;
  for (const auto& [key, gang] : server_.all("gangs")) {
    const std::string& name = owner_of(gang);
    Borrower own{text(admission_of(gang), {"clusterQueue"}), 0, {}};
    if (!is_plain_victim(gang) || own.queue == queue ||
        !past_.may_reclaim(queue, own.queue, kNever))
      continue;
    for (const std::string& each : workloads_.pods_of(name)) {
      const Json& pod = server_.get("pods", each);
      if (!is_running(pod)) continue;
      own.gpus += gpus_of(pod);
      own.by_node[node_of(pod)] += gpus_of(pod);
    }
    if (own.gpus <= most_gpus) all.push_back(std::move(own));
  }
  std::stable_sort(all.begin(), all.end(),
                   [](const Borrower& a, const Borrower& b) { return a.gpus < b.gpus; });
  return all;
}

/// Tries each set of borrowers that can go while their queues borrow.
bool Checker::could_reclaim(const Json& owner, Usage used, std::span<const Borrower> borrowers) {
  if (borrowers.empty()) return fits(owner, used);
  if (could_reclaim(owner, used, borrowers.subspan(1))) return true;
  const Borrower& first = borrowers.front();
  if (used.by_queue[first.queue] <= nominal_gpus(queues_[first.queue])) return false;
  used.by_queue[first.queue] -= first.gpus;
  for (const auto& [node, gpus] : first.by_node) used.by_node[node] -= gpus;
  return could_reclaim(owner, std::move(used), borrowers.subspan(1));
}

void Checker::check_reclaim(const Json& owner, Holders holders, Usage& used) {
  const std::string& queue = text(owner, {"metadata", "labels", kQueueLabel});
  const std::int64_t gpus = least_pods(owner) * gpus_per_pod(owner);
  const bool is_within_quota = !server_.get("clusterqueues", queue).is_null() &&
                               !text(queues_[queue], {"spec", "cohortName"}).empty() &&
                               std::max(used.by_queue[queue], past_.charged_gpus()[queue]) + gpus <=
                                   nominal_gpus(queues_[queue]);
  if (!is_within_quota) return;
  const FitTest reclaims = [&, victims = borrowers(queue, gpus)](Usage& taken) {
    return could_reclaim(owner, taken, victims);
  };
  if (!reclaims(used)) return network_.pass(kCannotReclaim);
  if (can_hold_back(holders, used, reclaims)) return network_.pass(kBehindHolder);
  report(5, name_of(owner) + " could reclaim its quota");
}

/// A gang that would be within its nominal quota without the lower priorities of its queue evicts
/// them.
void Checker::check_preemption(const Json& owner, const Json& gang, Holders holders, Usage used) {
  const std::string& queue = text(owner, {"metadata", "labels", kQueueLabel});
  const Json pod = workloads_.next_pod(owner, 0);
  const bool has_paused = text(gang, {"status", "message"}).ends_with("an eviction was refused");
  if (server_.get("clusterqueues", queue).is_null() || !pod["spec"].contains("priority") ||
      has_paused)
    return;
  std::int64_t victims = 0;
  for (const auto& [name, other] : server_.all("gangs")) {
    const bool is_lower = text(admission_of(other), {"clusterQueue"}) == queue &&
                          priority_of(other) < number(pod, {"spec", "priority"});
    if (!is_lower || !is_plain_victim(other)) continue;
    ++victims;
    for (const RecordedSlot& slot : slots_of(admission_of(other))) {
      used.by_node[slot.node] -= slot.gpus;
      used.by_queue[queue] -= slot.gpus;
    }
  }
  if (victims == 0) return;
  const FitTest fits_then = [&](Usage& taken) {
    return taken.by_queue[queue] + least_pods(owner) * gpus_per_pod(owner) <=
               nominal_gpus(queues_[queue]) &&
           fits(owner, taken);
  };
  if (!fits_then(used)) return network_.pass(kCannotPreempt);
  if (can_hold_back(holders, used, fits_then)) return network_.pass(kBehindHolder);
  report(5, name_of(owner) + " could preempt in its queue");
}

/// Adds the slots that have no pod, and the nodes that are held for open slots.
void Checker::add_held_room(Usage& used) {
  for (const auto& [node, gpus] : past_.booked_gpus())
    used.by_node[node] = std::max(used.by_node[node], gpus);
  for (const auto& [queue, gpus] : past_.charged_gpus())
    used.by_queue[queue] = std::max(used.by_queue[queue], gpus);
  for (const auto& [name, gang] : server_.all("gangs")) {
    for (const std::string& node : hosts_in(promise_of(gang))) used.by_node[node] += kGpusPerNode;
  }
}

/// A Gang does not name its reserved hosts, so this tries each set that its pods could use.
bool Checker::can_hold_back(Holders holders, const Usage& used, const FitTest& fits) {
  if (Usage taken = used; holders.empty()) return !fits(taken);
  const Json& holder = *holders.front();
  const std::string app = app_of_gang(holder);
  std::vector<Json> pods;  // Those of a StatefulSet may differ from its present template.
  for (const std::string& name : workloads_.pods_of(app)) pods.push_back(server_.get("pods", name));
  if (!workloads_.owner(app).is_null())
    pods.push_back(workloads_.next_pod(workloads_.owner(app), 0));
  std::map<std::string, std::vector<std::string>> domains;
  for (const auto& node : server_.all("nodes")) {
    const auto may_use = [&](const Json& pod) { return past_.may_use(pod, node.second); };
    if (std::any_of(pods.begin(), pods.end(), may_use))
      domains[part_of(pods.back()).empty() ? rack_of(node.second) : ""].push_back(node.first);
  }
  for (const auto& [rack, nodes] : domains) {
    std::vector<bool> is_reserved(nodes.size());
    std::fill_n(is_reserved.begin(),
                std::min(std::ssize(nodes), number(holder, {"status", "pods"})), true);
    do {
      Usage taken = used;
      for (std::size_t i = 0; i < nodes.size(); ++i)
        taken.by_node[nodes[i]] += is_reserved[i] ? kGpusPerNode : 0;
      if (can_hold_back(holders.subspan(1), taken, fits)) return true;
    } while (std::prev_permutation(is_reserved.begin(), is_reserved.end()));
  }
  return false;
}

void Checker::check_progress() {
  std::map<std::string, Json> gangs;
  for (const auto& [name, gang] : server_.all("gangs")) gangs[owner_of(gang)] = gang;
  const auto holders_beside = [&](const std::string& owner) {
    std::vector<const Json*> holders;
    for (const auto& [name, gang] : gangs) {
      if (name != owner && !text(gang, {"status", "requeueState", "startsAt"}).empty())
        holders.push_back(&gang);
    }
    return holders;
  };
  for (const auto& [name, pod] : server_.all("pods")) {
    if (node_of(pod).empty() && !has_ended(pod) &&
        text(gangs[gangs.contains(name) ? name : owner_of(pod)], {"status", "reason"}).empty())
      report(6, "pod " + name + " waits without a reason");
    // A pod that started without a queue joins the queue of the workload that adopts it.
    if (charged_[name].empty())
      charged_[name] = text(gangs[owner_of(pod)], {"status", "admission", "clusterQueue"});
  }
  changed_nodes_.clear();
  Usage used = usage();
  add_held_room(used);
  for (const char* resource : {"jobs", "statefulsets"}) {
    for (const auto& [name, owner] : server_.all(resource))
      check_workload(owner, gangs[name], holders_beside(name), used);
  }
  for (const auto& [name, group] : server_.all("podgroups")) {
    const bool is_native = !field(group, {"spec", "schedulingPolicy"}).is_null();
    if (!is_native) check_tree(group, gangs[name], holders_beside(name), used);
  }
}

void Checker::check_usage(const std::map<std::string, std::int64_t>& planned) {
  std::map<std::string, std::int64_t> booked = past_.booked_gpus();
  for (const auto& [name, node] : server_.all("nodes")) {
    if (!is_usable(node)) continue;
    const std::int64_t gpus = planned.contains(name) ? planned.at(name) : -1;
    if (gpus != booked[name])
      report(1, "the planner counts " + std::to_string(gpus) + " GPUs on " + name +
                    ", but its pods and slots have " + std::to_string(booked[name]));
  }
}

void Checker::check_workload(const Json& owner, const Json& gang, Holders holders, Usage& used) {
  const std::string &phase = text(gang, {"status", "phase"}),
                    &reason = text(gang, {"status", "reason"});
  const std::string what = name_of(owner) + " (" + phase + ", " + reason + ")";
  const std::int64_t runs = past_.running(name_of(owner)), slots = slots_in(gang);
  if (wanted_pods(owner) == 0 && slots == 0) return;
  // A gang that runs may lack pods that it can do without, and a service may lack any.
  const bool may_lack = runs > 0 && !reason.empty() &&
                        (is_service(owner) || runs >= past_.workload(name_of(owner)).least ||
                         workloads_.is_limited(name_of(owner)));
  if (runs > slots || (runs < slots && !may_lack))
    report(5,
           what + " runs " + std::to_string(runs) + " pods in " + std::to_string(slots) + " slots");
  if (slots > wanted_pods(owner)) report(5, what + " holds slots that it cannot use");
  // Only its owner can resolve a conflict between spec.active and a budget.
  const bool is_kept = field(gang, {"spec", "active"}) == false &&
                       !server_.get("poddisruptionbudgets", name_of(owner)).is_null();
  if (phase != "Admitted" && !is_kept && (phase != "Waiting" || reason == "Preempting"))
    report(5, what + " has not settled");
  if (slots == 0 && gang.is_object() && gang["spec"]["active"] == true) {
    const bool has_room = fits(owner, used);
    network_.pass(has_room ? kBehindHolder : kDoesNotFit);
    if (has_room && !can_hold_back(holders, used, [&](Usage& taken) { return fits(owner, taken); }))
      report(5, what + " fits");
    if (!has_room) check_reclaim(owner, holders, used);
    if (!has_room) check_preemption(owner, gang, holders, used);
  }
  if (text(gang, {"status", "ready"}) !=
      std::to_string(runs) + "/" + std::to_string(wanted_pods(owner)))
    report(6, what + " shows " + text(gang, {"status", "ready"}) + " as ready");
}

}  // namespace tessera::simulation
