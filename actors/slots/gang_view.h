// SPDX-License-Identifier: Apache-2.0
// GangView: the slots of an admitted gang, and what is known of its pods and nodes.
#pragma once

#include <functional>

#include "model/broken_hosts.h"
#include "model/slots.h"

namespace tessera::core {

inline constexpr std::size_t kNoPosition = SIZE_MAX;

struct ObservedPod {
  enum class State : std::uint8_t { kWaiting, kReleasing, kReleased, kTerminating };

  State state = State::kWaiting;
  std::size_t pod_set = kNoPosition;
  std::int64_t rank = -1;
  ShapePtr shape = {};
  Symbol host = {};            // A waiting pod has none.
  bool held = false;           // It waits for something other than a node.
  bool has_own_nodes = false;  // Its filter says nothing about the other pods of its pod set.
};

/// Whether a node has room for a pod. With kLater, it has once its terminating pods are gone.
enum class NodeSpace : std::uint8_t { kNow, kLater, kNever };

struct GangView {
  const Workload* workload = nullptr;
  const GangFacts* facts = nullptr;
  std::vector<Slot> slots = {};
  std::vector<ObservedPod> pods = {};
  /// A view may leave out slots whose pods run as they should. These are their numbers by pod set.
  std::vector<std::int64_t> left_out = {};
  std::vector<topology::NodeFilter> flavors =
      {};  // These are the labels and tolerations by pod set.
  std::vector<std::string> avoided_nodes = {};
  /// The kubelets of these hosts have just rejected a pod, so its slot looks for another host once.
  std::vector<Symbol> rejecting_hosts = {};
  /// By pod set, this many finished ranks run again after a restart. It may be empty.
  std::vector<std::int64_t> restarted_ranks = {};
  /// These pod sets have run, and their pods still select the nodes that they did then.
  std::vector<bool> same_selectors = {};
  NodeOfHost node_of = {};
  /// Takes the room for the pod at that position, unless the answer is kNever.
  std::function<NodeSpace(std::size_t pod, Symbol host)> take_room = {};
  std::int64_t size = 0;          // This is GangProgress::size.
  bool tolerated_cordons = true;  // This is the setting of the profile.
  bool takes_turns = true;        // A pod may use the slot of another rank.
  bool began = false;             // A pod has been released.
  bool sheds = false;             // Its pods without a slot are being stopped.
  bool has_run = false;           // This is GangProgress::ran.
  bool restarts_slices = false;   // A slice without a running pod starts only as a whole.

  /// The rank of a member of a PodGroup is only its position among the pods that exist.
  bool has_fixed_ranks() const { return !workload->is_made_of_pods(); }

  bool has_same_selectors(std::size_t pod_set) const {
    return pod_set < same_selectors.size() && same_selectors[pod_set];
  }
  /// Returns the number of slots that the pod set can still use.
  std::int64_t wanted(std::size_t pod_set) const {
    const solver::PodSet& own = workload->gang.pod_sets[pod_set];
    return std::max<std::int64_t>(0, own.count - facts->finished_of(own.name).count);
  }
  /// Returns true if the slot's rank has finished or was scaled away.
  bool is_obsolete(const Slot& slot) const {
    const solver::PodSet& own = workload->gang.pod_sets[slot.pod_set];
    return (has_fixed_ranks() && slot.rank >= own.count) ||
           facts->finished_of(own.name).has(slot.rank);
  }
};

}  // namespace tessera::core
