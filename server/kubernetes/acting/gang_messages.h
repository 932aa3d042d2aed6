// SPDX-License-Identifier: Apache-2.0
// The reasons and messages of a gang that holds nodes (docs/reference/kubernetes.md).
#pragma once

#include "server/kubernetes/acting/slot_tracker.h"

namespace tessera::kubernetes {

/// Returns what the message of a waiting gang adds if the gang may displace others.
std::string recovery_clause(const core::WorkloadState& gang, std::int64_t protected_gpus);

std::string admitted_note(const Name& gang, const core::Admission& admission, std::int64_t racks);
std::string moves_note(const core::WorkloadState& gang, const NodeRoom& room);
std::string eviction_meaning(const core::WorkloadState& gang, core::EvictionReason reason);
std::string unbound_text(const Pod& pod);
std::string overdue_text(const Pod& pod);
std::string bypassed_text(const core::Workload& workload, const Pod& pod);

struct Trouble {
  core::Reason reason = core::Reason::kNone;
  std::string message = {};

  bool exists() const { return reason != core::Reason::kNone; }
  /// An earlier reason stays.
  void add(core::Reason other, const std::string& text) {
    message += (exists() ? "; " : "") + text;
    if (!exists()) reason = other;
  }
};

Trouble shedding_trouble(const core::WorkloadState& gang, bool is_victim);
/// Says why an admitted gang gets no further slots.
Trouble growth_trouble(const core::WorkloadState& gang);

/// Returns what most keeps the gang from working. Unless it `has_lasted`, that leaves out what is
/// usual for a short time.
Trouble trouble_of(const core::WorkloadState& gang, const SlotTracker& slots, const NodeRoom& nodes,
                   bool has_lasted);

/// Says which other pods keep the waiting gang away from nodes, or returns an empty text.
std::string anti_affinity_text(const Mirror& mirror, const core::Workload& workload);

}  // namespace tessera::kubernetes
