// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/pod_room.h"

#include "topology/nodes/locks.h"

namespace tessera::kubernetes {
namespace {

using core::NodeSpace;

/// The room for one pod on one node, as it would be without some of the pods there.
class RoomOnNode {
 public:
  RoomOnNode(const Mirror& mirror, const Pod& pod, const std::string& node, topology::Amounts taken)
      : nodes_(mirror.nodes()), pod_(pod), node_(node), taken_(std::move(taken)) {
    for (const auto& name : nodes_.devices().claims_on(node)) {
      const ingest::ClaimObject& claim = *nodes_.devices().find_claim(name);
      const Pod* holder = mirror.pod({claim.namespace_name, claim.first_pod});
      if (holder != nullptr && holder != &pod)
        devices_.emplace_back(holder, nodes_.devices().use_of(claim).room);
      if (mirror.foreign_pods().contains(Name{claim.namespace_name, claim.first_pod}.key()))
        taken_.add(nodes_.devices().use_of(claim).room);
    }
  }

  NodeSpace without(const std::vector<const Pod*>& victims) const {
    topology::Amounts used = taken_, leaving;
    for (const Pod* each : victims) used.subtract(each->usage());
    for (const auto& [holder, amounts] : devices_) {
      if (std::count(victims.begin(), victims.end(), holder) == 0)
        (holder->leaves() ? leaving : used).add(amounts);
    }
    const NodeSpace space = beside(used);
    if (space != NodeSpace::kNow || leaving.empty()) return space;
    used.add(leaving);
    return std::min(beside(used), NodeSpace::kLater);
  }

 private:
  NodeSpace beside(const topology::Amounts& used) const {
    return nodes_.room_for(node_, needs_of(pod_), used, !pod_.binds);
  }

  const NodeRoom& nodes_;
  const Pod& pod_;
  const std::string& node_;
  topology::Amounts taken_;
  std::vector<std::pair<const Pod*, topology::Amounts>> devices_;
};

}  // namespace

topology::Amounts needs_of(const Pod& pod) {
  topology::Amounts needs = pod.request;
  if (pod.has_claims && pod.shape) needs.raise_to(topology::without_locks(pod.shape->request));
  return needs;
}

PodRoom room_for_pod(const Mirror& mirror, const Pod& pod, const std::string& node,
                     const topology::Amounts& taken) {
  const RoomOnNode room(mirror, pod, node, taken);
  std::vector<const YieldingPods::Candidate*> others = mirror.yielding().on(node);
  if (others.empty()) return {room.without({})};
  // The locks of a pod that yields are not known, so any of them is taken to be in the way.
  const bool needs_lock = pod.shape && !topology::held_locks(pod.shape->request).empty();
  bool is_outranked = false, is_locked = false, is_locked_for_good = false;
  std::vector<const Pod*> victims, optional;
  for (const YieldingPods::Candidate* each : others) {
    const bool has_lock = needs_lock && each->may_hold_locks;
    is_locked = is_locked || has_lock;
    if (each->pod->terminating) continue;
    if (each->pod->priority >= pod.priority) {
      is_outranked = true;
      is_locked_for_good = is_locked_for_good || has_lock;
      continue;
    }
    victims.push_back(each->pod);
    if (!has_lock) optional.push_back(each->pod);
  }
  if (is_locked_for_good || room.without(victims) == NodeSpace::kNever)
    return {NodeSpace::kNever, {}, is_outranked};
  // As in kube-scheduler, the highest priorities are spared first.
  std::stable_sort(optional.begin(), optional.end(),
                   [](const Pod* a, const Pod* b) { return a->priority > b->priority; });
  for (const Pod* each : optional) {
    std::erase(victims, each);
    if (room.without(victims) == NodeSpace::kNever) victims.push_back(each);
  }
  return {victims.empty() && !is_locked ? room.without({}) : NodeSpace::kLater, victims};
}

}  // namespace tessera::kubernetes
