// SPDX-License-Identifier: Apache-2.0
// The rules of a gang, applied to its slots: its minimum and its required domains.
#pragma once

#include <map>

#include "actors/slots/deadlines.h"
#include "actors/slots/slot_matching.h"

namespace tessera::core {

/// `pods` are by pod set. Finished pods count too.
bool meets_minimum(const solver::Gang& gang, const GangFacts& facts,
                   std::span<const std::int64_t> pods);

/// Returns true if the tree has its minimum with `pods`, but an optional group that still has some
/// of them is below its own, which it would meet with all its `slots`. Both are by pod set.
bool has_broken_group(const solver::Gang& gang, const GangFacts& facts,
                      std::span<const std::int64_t> pods, std::span<const std::int64_t> slots);

/// Extends the marked slots by the rest of their slices, and of the groups that fall below their
/// minimum. Returns false if the gang cannot do without them. A PodGroup whose minimum has risen
/// needs only as many slots as it last ran with.
bool extend_to_whole_groups(const GangView& view, std::span<const Slot> slots,
                            std::vector<bool>& dropped);

/// Why a slot is open. If several causes hold, the last of them counts.
enum class OpenCause : std::uint8_t {
  kNoRoom,      // Its pod could use the node, but not the room there.
  kChangedPod,  // Its pod asks for more than the slot has, or for other nodes.
  /// The node is ready, but has lost resources, a label or a driver, is under pressure, or rejects
  /// pods.
  kDegradedNode,
  kBrokenNode,  // The node is not ready, or is tainted.
  kGoneNode,    // The node is deleted, cordoned or drained, so it is not expected back.
};
/// A taint breaks a node only if neither the pod nor its template tolerates it. If the selectors of
/// the pod refuse the node, it is the node that has changed unless they have.
OpenCause why_open(const GangView& view, const Slot& open_slot);
/// Returns true if the slot is open and its pod has changed. A larger pod counts on any node.
bool has_changed_pod(const GangView& view, const Slot& slot);

bool has_labels_of_flavor(const GangView& view, const Slot& slot, const topology::NodeRecord& node);
/// Returns true if the node has less than the slot was charged.
bool has_shrunk(const Slot& slot, const topology::NodeRecord& node);

/// Fills in what the table of deadlines asks about the nodes of the open slots.
void note_lost_nodes(const GangView& view, std::span<const Slot> slots, GangCondition& condition);

/// Slots share a domain of `level` if they have the same owner and the same quotient of rank and
/// size.
struct SharedDomain {
  std::string owner;
  Symbol level;
  std::int64_t size = INT64_MAX;
};
/// Returns for each pod set its slices, its own required level, and those of the groups above it.
std::vector<std::vector<SharedDomain>> shared_domains(const solver::Gang& gang);

/// Where the slots that keep their hosts require an open slot to go.
struct SlotAnchor {
  /// It must share the domain of this level with that host. Both are empty if no slot binds it.
  Symbol level, host;
  /// All slots that must share some domain with it are open, so the first to move would choose it.
  bool chooses_domain = false;
};
/// The result has an entry for each slot.
std::vector<SlotAnchor> anchors_of(const solver::Gang& gang, std::span<const Slot> slots);

/// A slice or group restarts if it has an open slot and no running pod, while other pods of the
/// gang run and the gang is below its minimum.
enum class SliceRestart : std::uint8_t {
  kNone,
  kPinned,  // An old pod still terminates, or a new one needs certain nodes.
  kMovable,
};
/// The result has an entry for each slot, or is empty if no slice restarts.
std::vector<SliceRestart> restarting_slices(const GangView& view, const SlotMatching& matching);

/// A deleted node may register again with its pod, which then decides the domain of its slice or
/// group. This marks the slots that must share a domain with such a pod and with no other pod that
/// runs. The result is empty if no pod is on a deleted node.
std::vector<bool> slots_beside_orphans(const GangView& view, const SlotMatching& matching);

using NodeLabels = decltype(topology::NodeFilter::node_selector);

/// Nodes can change their domain. Where slots that must share a domain no longer do, this returns
/// for each of them the labels of the domain with most of their running pods.
std::map<std::size_t, NodeLabels> disputed_domains(const GangView& view,
                                                   const SlotMatching& matching);

}  // namespace tessera::core
