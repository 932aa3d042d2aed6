// SPDX-License-Identifier: Apache-2.0
// QueueTracks: what the coordinator knows of each queue, and the next message to it.
//
// One owner: Cycle. Gathers everything for a queue in one QueueStep until the next cycle; a queue
// with such a step is touched. The queue's last Window decides what is worth a message: a queue
// without sleepers is not woken. Does not know which gangs wait in a queue.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <vector>

#include "actors/planner/evaluation/plan.h"
#include "actors/queues/definitions.h"
#include "actors/queues/window.h"

namespace tessera::core {

class QueueTracks {
 public:
  /// Begins with the queues of these definitions, which are empty: all waiting gangs must be
  /// submitted again.
  void reset(std::shared_ptr<const Definitions> definitions);
  std::size_t size() const { return tracks_.size(); }

  void submit(std::uint32_t queue, Waiting waiting);
  /// The gang waits no longer. If the queue knows the gang, it will hear that the gang has gone.
  void remove(std::uint32_t queue, GangId gang);
  /// Hands each queue the outcomes of its last window. `placed`: how many workloads were placed.
  void hand_over(std::vector<QueueOutcomes> outcomes, std::size_t placed);
  /// The queue will get all its waiting gangs again. Any other news for it is forgotten.
  void restore(std::uint32_t queue, std::vector<Waiting> waiting);

  /// A gang gave back quota of `queue` (Gang::kNoQueue: of no queue that exists) and its room.
  /// Queues hear of it by wake_for_freed().
  void note_freed(std::uint32_t queue, const Admission* admission);
  void wake_for_freed();
  /// Asks the queues for their sleepers, so that the planner can say whom an update helps.
  void list_sleepers();
  void wake(std::span<const SleeperId> helped);
  /// Anything may fit.
  void wake_sleepers();
  /// Anything that was refused may fit now.
  void wake_all();
  /// Tells the queues what a plan has found out about reservations.
  void follow_reservations(const Plan& plan);
  void set_holder(std::uint32_t queue, GangId gang, bool is_holder);
  /// The gangs that a reservation holds back have another turn.
  void note_other_holders();
  /// The StrictFIFO queues with lanes may have other heads.
  void note_other_use();
  /// The gangs that may be holders. Those in the plain order of planning come last, in that order.
  std::vector<Blocked> blocked() const;
  bool has_blocked() const { return !blocked_.empty(); }
  /// True if those are others than at the last call.
  bool take_blocked_change() { return std::exchange(blocked_changed_, false); }
  /// Touches the queues with a back-off that has ended, or a gang that has become due.
  void wake_due(std::int64_t now);

  /// Queues that will get a message.
  const std::set<std::uint32_t>& touched() const { return touched_; }
  void touch(std::uint32_t queue) { touched_.insert(queue); }
  std::set<std::uint32_t> take_touched();
  QueueStep take_step(std::uint32_t queue);
  void note(const Window& window);
  /// The head of the queue is not tried again until something wakes it.
  void note_sleeper(std::uint32_t queue) { tracks_[queue].sleepers = true; }

  /// Gangs in all queues, by their last windows.
  std::size_t waiting() const { return waiting_; }
  /// The earliest end of a back-off in the queues, or due time.
  std::int64_t next_deadline() const;

 private:
  static constexpr std::uint32_t kNoTree = UINT32_MAX;
  struct Track {
    std::uint32_t tree = kNoTree;  // root of the queue's tree in the ledger
    bool sleepers = false, waits_for_placement = false, holds_back = false,
         head_follows_use = false;
    std::int64_t next_deadline = INT64_MAX;
    std::size_t waiting = 0;
    QueueStep next;
    std::map<GangId, std::size_t> places;  // in next.submitted; a gang that left has kNoGang there

    /// Some gang of the queue may wait for a change.
    bool may_sleep() const { return sleepers || !next.outcomes.empty(); }
  };
  /// What the inputs of a cycle freed, until the queues hear of it.
  struct Freed {
    std::vector<FlavorId> flavors;          // ascending
    std::set<std::uint32_t> queues, trees;  // whose quota came free
    bool any = false;
  };

  std::shared_ptr<const Definitions> definitions_;
  std::vector<Track> tracks_;
  std::set<std::uint32_t> touched_;
  std::size_t waiting_ = 0;
  Freed freed_;
  std::map<std::uint32_t, std::vector<Blocked>> blocked_;  // by queue; no list is empty
  bool blocked_changed_ = false;
};

}  // namespace tessera::core
