// SPDX-License-Identifier: Apache-2.0
// Notices: tells users why a gang waits or is evicted, by an Event on its job and by the condition
// PodScheduled of its pods. One owner: the gang's actor.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "server/kubernetes/acting/calls.h"
#include "server/kubernetes/acting/gang_messages.h"
#include "server/kubernetes/acting/pod_requests.h"
#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

/// Events that wait to be sent. Each is tried until it arrives or is rejected.
class Events {
 public:
  /// Of more than `most`, the oldest are dropped. They keep their order only if `at_once` is 1.
  explicit Events(std::size_t most, std::size_t at_once = 1) : most_(most), sending_(at_once) {}
  void add(Event event);
  /// Sends the next ones, if it may.
  void send(Calls& calls);

 private:
  const std::size_t most_;
  std::deque<Event> waiting_;
  std::vector<std::optional<Event>> sending_;
};

class Notices {
 public:
  /// An earlier leader has told this already.
  void assume(const GangRecord& record);
  /// The gang has that reason now; an empty one means none. Each reason is told at most once a
  /// minute. `event` is filled in but for reason and note.
  void tell(const GangStatus& status, Event event, Calls& calls);
  /// An event that changes no reason.
  void announce(Event event, Calls& calls) {
    events_.add(std::move(event));
    events_.send(calls);
  }
  /// Brings the conditions of pods that wait up to what was told, a few at a time.
  /// With `orders_nodes`, no pod is Unschedulable, because an autoscaler would add a second node.
  void write_conditions(const Members& members, Calls& calls, bool orders_nodes = false) const;
  /// Does the same for the pods of an admitted gang that wait for a slot. Their condition changes
  /// at most once a minute.
  void write_growth_conditions(const SlotTracker& slots, Trouble why, Calls& calls);
  /// The next reason is about another object, so it is not a repetition.
  void forget_reasons() {
    reason_.clear();
    told_.clear();
  }

 private:
  Events events_{8};
  std::string reason_, message_;              // as told
  std::map<std::string, std::int64_t> told_;  // steady times, by reason
  bool never_fits_ = false;
  Trouble growth_;
  std::int64_t next_growth_change_ = 0;  // This is a steady time.
};

}  // namespace tessera::kubernetes
