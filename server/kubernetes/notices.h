// SPDX-License-Identifier: Apache-2.0
// Notices: tells users why a gang waits or is evicted, by an Event on its job and by the condition
// PodScheduled of its pods. One owner: the gang's actor.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "server/kubernetes/calls.h"
#include "server/kubernetes/mirror.h"
#include "server/kubernetes/pod_requests.h"

namespace tessera::kubernetes {

/// Events that wait to be sent. Each is tried until it arrives or is rejected.
class Events {
 public:
  /// Of more than `most`, the oldest are dropped.
  Events(std::string reporter, std::size_t most) : reporter_(std::move(reporter)), most_(most) {}
  void add(Event event);
  /// Sends the next one, if it may.
  void send(Calls& calls);

 private:
  const std::string reporter_;
  const std::size_t most_;
  std::deque<std::pair<std::uint64_t, Event>> waiting_;  // by their numbers
  std::uint64_t numbers_ = 0;
};

class Notices {
 public:
  explicit Notices(std::string reporter) : events_(std::move(reporter), 8) {}

  /// An earlier leader has told this already.
  void assume(const GangRecord& record);
  /// The gang has that reason now; an empty one means none. Each reason is told at most once a
  /// minute. `event` is filled in but for reason and note.
  void tell(const GangStatus& status, Event event, Calls& calls);
  /// An event that changes no reason. The next tell() sends it.
  void announce(Event event) { events_.add(std::move(event)); }
  /// Brings the conditions of pods that wait up to what was told, a few at a time.
  void write_conditions(const Mirror::Members& members, Calls& calls) const;

 private:
  Events events_;
  std::string reason_, message_;              // as told
  std::map<std::string, std::int64_t> told_;  // steady times, by reason
};

}  // namespace tessera::kubernetes
