// SPDX-License-Identifier: Apache-2.0
// QueueState: the waiting workloads of one ClusterQueue: which may be tried next, and which wait
// for a change that could help.
//
// One owner: the queue's actor, or the calling thread of `schedule`. Workloads of one shape stand
// together: when one is refused, all are, until something that could help them changes. In
// sequential order this is exact, and a change costs O(shapes). In rounds it is Kueue's bulk move,
// and a single workload may be inadmissible too. A StrictFIFO queue offers nothing behind a refused
// head. A gang that was placed and wants more stays as a row that grows, with a shape of its own:
// it never holds anybody back. Does not know quota or capacity, nor why a workload was refused.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "actors/queues/definitions.h"
#include "actors/queues/window.h"
#include "config/profile.h"

namespace tessera::core {

class QueueState {
 public:
  /// `queue` outlives the state; `position` is its place among the queues.
  QueueState(const PlanQueue& queue, std::uint32_t position, config::Rounds order);

  /// Applies the step and returns the next window. A repeated or earlier cycle changes nothing. The
  /// queue offers the same workloads again until an outcome says what became of them.
  Window step(const QueueStep& step);

  const PlanQueue& queue() const { return *queue_; }
  std::size_t size() const { return rows_.size(); }
  /// The earliest end of a back-off; INT64_MAX: none.
  std::int64_t next_deadline() const;

  /// How a workload waits, for reports.
  struct Standing {
    GangId gang{};
    bool active = false;              // it may be the head; false: it waits for a change
    std::optional<GangId> evaluated;  // the gang whose refusal counts for this one
    bool grows = false;               // it is placed, and wants more
  };
  /// All waiting workloads, in the order of the queue.
  std::vector<Standing> standing() const;
  std::shared_ptr<const Workload> find(GangId gang) const;

 private:
  struct Shape;
  struct Row {
    Waiting waiting;
    std::int64_t priority = 0, since = 0;  // of QueueOrder; compared first: most rows differ here
    std::int64_t due = INT64_MIN;          // of QueueOrder; a StrictFIFO queue keeps its own order
    std::uint64_t held_back = 0;           // it waits for a reservation if this is held_back_
    Shape* shape = nullptr;
    bool grows = false, recovers = false;  // of QueueOrder
    bool sticky = false;   // it has evicted others or is a holder, and comes first in its lane
    bool aside = false;    // inadmissible by itself, or in back-off
    bool blocked = false;  // the head of a StrictFIFO queue, which cannot be planned
    std::optional<GangId> evaluated;
    ScanRecord record;
    CycleNumber record_cycle = 0;
    std::uint64_t record_generation = 0;
  };
  struct Before {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): for std::set
    bool operator()(const Row* a, const Row* b) const;
    bool operator()(std::uint32_t lane, const Row* row) const { return lane < row->waiting.lane; }
  };
  using Rows = std::set<Row*, Before>;
  struct Shape {
    std::uint32_t id = 0;
    const std::string* text = nullptr;
    std::shared_ptr<const Workload> sample;
    Rows active;  // rows that are not aside
    std::size_t rows = 0;
    bool grows = false;   // of one row that grows
    bool closed = false;  // refused: no row is offered
    GangId evaluated{};
    std::uint64_t repelled_by = 0;  // Hope describes this.
    Hope hope;
    /// The patience of its first row ends then. INT64_MIN means that this is not known.
    std::int64_t patient_until = INT64_MIN;
  };

  bool strict() const { return queue_->strategy == QueueStrategy::kStrictFifo; }
  bool in_rounds() const { return order_ == config::Rounds::kKueue; }
  std::string shape_text(const Waiting& waiting) const;
  /// It shares its shape only with the gangs that have the same `mark`.
  void submit(const Waiting& waiting, std::int64_t now, const std::string& mark = {});
  void remove(GangId gang);
  void take_turn(const TurnOutcome& outcome);
  Row& begin_to_grow(Row& row);
  Row& join_equally_repelled(Row& row, std::uint64_t repelled_by);
  void take_turn_in_round(Row& row, const TurnOutcome& outcome);
  void hold_back(Row& row, const TurnOutcome& outcome);
  bool is_held_back(const Row& row) const { return row.held_back == held_back_; }
  void release_held_back();
  void set_patience(Shape& shape, std::shared_ptr<const Patience> patience);
  void set_sticky(Row& row, bool sticky);
  void set_holder(GangId gang, bool is_holder);
  bool head_follows_use() const { return strict() && !in_rounds() && !lanes_.empty(); }
  bool is_refused(const Row& row) const {
    return row.shape->closed || row.blocked || is_held_back(row);
  }
  /// Lets the planner choose the head of a StrictFIFO queue with lanes again, if that may differ.
  void review_head(const QueueStep& step, bool has_new_rows);
  void count_request(const Row& row, std::int64_t sign);
  void wake(const Wake& wake);
  void wake_hoping_for_placements();
  void wake_kept_out();
  /// Offers each gang whose patience has ended. Returns the next such end.
  std::int64_t end_patience(std::int64_t now);
  void end_back_offs(std::int64_t now);
  void end_locality_waits(std::int64_t now);
  void set_aside(Row& row);
  void activate(Row& row);
  void close(Shape& shape, GangId evaluated);
  void open(Shape& shape);
  /// Keeps heads_ right around a change of a shape's rows or state.
  void lift_head(Shape& shape);
  void drop_head(Shape& shape);
  ScanRecord record_of(const Row& row) const;
  WindowItem item_of(const Row& row) const;
  Window window(std::size_t most) const;
  void add_items(std::size_t most, Window& window) const;
  void add_sleepers(Window& window) const;
  std::vector<const Row*> first_refused() const;
  void add_blocked(std::int64_t now, Window& window) const;

  const PlanQueue* queue_;
  std::uint32_t position_;
  config::Rounds order_;
  CycleNumber last_cycle_ = 0;
  std::unordered_map<GangId, Row> rows_;
  std::unordered_map<std::string, Shape> shapes_;
  std::uint32_t next_shape_ = 0;
  Rows heads_;  // the first row of each open shape; in a StrictFIFO queue of sequential order also
                // the first row of each closed shape
  std::set<Shape*> closed_;
  std::map<std::uint32_t, const Shape*> owners_;  // Their patience keeps quota. The key is the id.
  std::set<Row*, Before> aside_;
  std::set<std::pair<std::int64_t, GangId>> back_offs_;  // (not_before, gang)
  std::set<std::pair<std::int64_t, GangId>> insisting_;  // (insists_until, gang)
  std::map<GangId, std::string> unfinished_;             // scan records as texts
  std::set<GangId> blocked_;
  std::uint64_t generation_ = 0;  // releases so far in the queue's cohort tree
  std::uint64_t held_back_ = 1;
  bool moved_ = false, holds_back_ = false, has_lost_owner_ = false;
  GangId sticky_ = kNoGang;
  GangId refused_head_ = kNoGang;                         // It is set only if head_follows_use().
  std::unordered_map<std::uint32_t, std::size_t> lanes_;  // It counts their rows.
  topology::Amounts asked_;                               // see Window
};

/// A state for each queue of the definitions, by position. The definitions outlive the states.
std::vector<std::shared_ptr<QueueState>> make_queues(const Definitions& definitions,
                                                     config::Rounds order);

}  // namespace tessera::core
