// SPDX-License-Identifier: Apache-2.0
// What a new leader takes over from the Gangs that it finds (docs/internals/kubernetes.md). All
// calls come from actors that share a thread.
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "server/kubernetes/acting/slot_tracker.h"
#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

/// An order for each record that has a gang. Gangs with a released pod are booked first, and then
/// the others by descending term. One of the others that no longer fits, or is not of the last
/// term, is evicted. A gang without a record is adopted if Kueue or KAI has started its pods.
/// `gangs`: by the key of their records.
std::vector<core::Order> adoptions(const Mirror& mirror,
                                   const std::unordered_map<std::string, live::GangPtr>& gangs,
                                   const config::Profile& profile, std::int64_t now);

/// `gang` is a copy, which gets the recorded admission.
core::GangOrder adoption_of_record(const Mirror& mirror, const GangRecord& record,
                                   core::WorkloadState& gang);

/// Returns the order that makes an admission of the pods that run, or nothing if none can be made.
std::optional<core::GangOrder> adoption_of_pods(const Mirror& mirror,
                                                const core::WorkloadState& gang,
                                                SlotTracker& slots);

/// Keeps the nodes and quota of Gangs booked while the kind of their owner cannot be listed.
class StandIns {
 public:
  StandIns(Mirror& mirror, Feed& feed) : mirror_(mirror), feed_(feed) {}

  /// Books each recorded admission that has no gang, if its owner is of an `unavailable` kind.
  void add(const std::unordered_map<std::string, live::GangPtr>& gangs,
           const std::map<std::string, std::string>& unavailable);
  /// Ends the booking once the Gang or its admission is gone, or the leader of that term has
  /// rewritten it.
  void follow(const Name& record, std::int64_t term);
  /// Removes the bookings that have ended, once their pods are charged by themselves again.
  void sweep();

 private:
  Mirror& mirror_;
  Feed& feed_;
  std::unordered_map<std::string, live::Manifest> workloads_, ending_;  // by the key of the record
};

}  // namespace tessera::kubernetes
