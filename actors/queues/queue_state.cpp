// SPDX-License-Identifier: Apache-2.0
#include "actors/queues/queue_state.h"

#include <algorithm>
#include <iterator>
#include <queue>
#include <tuple>

#include "actors/queues/shape.h"

namespace tessera::core {
namespace {

template <class T>
bool overlap(const std::vector<T>& a, const std::vector<T>& b) {
  auto x = a.begin();
  auto y = b.begin();
  while (x != a.end() && y != b.end()) {
    if (*x == *y) return true;
    *x < *y ? ++x : ++y;
  }
  return false;
}

std::string text_of(const ScanRecord& record) {
  std::string text;
  for (const auto& [key, stopped] : record.stopped) text += std::to_string(stopped) + ',';
  return text;
}

}  // namespace

bool Wake::helps(const Hope& hope) const {
  return all || (quota && hope.quota) || (provisional && hope.is_provisional) ||
         overlap(flavors, hope.flavors);
}

void Wake::add_room(const std::vector<FlavorId>& freed) {
  std::vector<FlavorId> both;
  std::set_union(flavors.begin(), flavors.end(), freed.begin(), freed.end(),
                 std::back_inserter(both));
  flavors = std::move(both);
}

bool plans_before(const QueueOrder& a, const QueueOrder& b) {
  const Workload &x = *a.workload, &y = *b.workload;
  return std::tie(y.priority, b.recovers, a.grows, a.due, a.since, x.uid, x.namespace_name,
                  x.name) <
         std::tie(x.priority, a.recovers, b.grows, b.due, b.since, y.uid, y.namespace_name, y.name);
}

bool QueueState::Before::operator()(const Row* a, const Row* b) const {
  if (a->waiting.lane != b->waiting.lane) return a->waiting.lane < b->waiting.lane;
  if (a->sticky != b->sticky) return a->sticky;
  if (a->priority != b->priority) return a->priority > b->priority;
  if (a->recovers != b->recovers) return a->recovers;
  if (a->grows != b->grows) return b->grows;
  if (a->due != b->due) return a->due < b->due;
  if (a->since != b->since) return a->since < b->since;
  const QueueOrder x{a->since, a->waiting.workload.get()}, y{b->since, b->waiting.workload.get()};
  if (plans_before(x, y)) return true;
  return !plans_before(y, x) && a->waiting.gang < b->waiting.gang;
}

QueueState::QueueState(const PlanQueue& queue, std::uint32_t position, config::Rounds order)
    : queue_(&queue), position_(position), order_(order) {}

Window QueueState::step(const QueueStep& step) {
  const bool ends_back_off = next_deadline() <= step.now;
  if (step.cycle > last_cycle_) {
    last_cycle_ = step.cycle;
    moved_ = false;
    // Before the outcomes: a workload that they refuse was refused after these placements.
    if (step.placed || step.reservations_changed) wake_hoping_for_placements();
    if (step.reservations_changed) release_held_back();
    for (const TurnOutcome& outcome : step.outcomes) take_turn(outcome);
    for (const GangId gang : step.lapsed) {
      if (rows_.contains(gang)) rows_.at(gang).shape->hope.reserves = false;
    }
    for (const GangId gang : step.removed) remove(gang);
    if (step.wake.any()) wake(step.wake);
    end_back_offs(step.now);
    for (const Waiting& waiting : step.submitted) submit(waiting, step.now);
    end_locality_waits(step.now);
    for (const auto& [gang, is_holder] : step.holders) set_holder(gang, is_holder);
    if (step.is_reordered) release_held_back();
  }
  const std::int64_t patient_until = end_patience(step.now);
  if (std::exchange(has_lost_owner_, false)) wake_kept_out();
  if (refused_head_ != kNoGang) review_head(step, ends_back_off || !step.submitted.empty());
  Window next = window(step.most);
  next.next_deadline = std::min(next.next_deadline, patient_until);
  if (step.due_by != INT64_MIN) add_blocked(step.due_by, next);
  if (step.lists_sleepers) add_sleepers(next);
  return next;
}

std::string QueueState::shape_text(const Waiting& waiting) const {
  // No other shape begins like this: they begin with a priority or with the length of a name.
  if (waiting.grows) return "grows " + core::text(waiting.gang);
  const bool shuns_new_nodes = waiting.in_repair && !queue_->provisioning.empty() && !in_rounds();
  if (waiting.recovers || shuns_new_nodes) return "recovers " + core::text(waiting.gang);
  const Workload& workload = *waiting.workload;
  // The first row of a shape is to be the first that is due.
  const char* const mark = waiting.insists_until != INT64_MIN ? " insists" : "";
  if (waiting.reserves_from != INT64_MAX)
    return shape_of(workload, *queue_) + std::to_string(workload.priority) + mark;
  return in_rounds() ? bulk_shape_of(workload, *queue_) : shape_of(workload, *queue_) + mark;
}

void QueueState::lift_head(Shape& shape) {
  const bool offered = !shape.closed || (strict() && !in_rounds() && !shape.grows);
  if (offered && !shape.active.empty()) heads_.insert(*shape.active.begin());
}

void QueueState::drop_head(Shape& shape) {
  if (!shape.active.empty()) heads_.erase(*shape.active.begin());
}

void QueueState::submit(const Waiting& waiting, std::int64_t now, const std::string& mark) {
  const auto [at, added] = rows_.try_emplace(waiting.gang);
  if (!added) return;
  Row& row = at->second;
  row.waiting = waiting;
  row.priority = waiting.workload->priority;
  row.since = waiting.order().since;
  row.grows = waiting.grows;
  row.recovers = waiting.order().recovers;
  if (!strict()) row.due = waiting.due;
  row.sticky = waiting.is_holder && !strict();
  if (waiting.lane > 0) ++lanes_[waiting.lane];
  const auto [shape, first] =
      shapes_.try_emplace(shape_text(waiting).insert(0, mark).append(waiting.profile));
  if (first) {
    shape->second.id = next_shape_++;
    shape->second.text = &shape->first;
    shape->second.sample = waiting.workload;
    shape->second.grows = waiting.grows;
  }
  row.shape = &shape->second;
  ++row.shape->rows;
  row.shape->patient_until = INT64_MIN;
  count_request(row, 1);
  if (waiting.insists_until != INT64_MIN) insisting_.emplace(waiting.insists_until, waiting.gang);
  // The workload waits for its back-off first. A later step activates it in end_back_offs().
  if (waiting.not_before > now) {
    row.aside = true;
    aside_.insert(&row);
    back_offs_.emplace(waiting.not_before, waiting.gang);
    return;
  }
  drop_head(*row.shape);
  row.shape->active.insert(&row);
  lift_head(*row.shape);
}

void QueueState::remove(GangId gang) {
  const auto at = rows_.find(gang);
  if (at == rows_.end()) return;
  Row& row = at->second;
  Shape& shape = *row.shape;
  if (row.aside) {
    aside_.erase(&row);
  } else {
    drop_head(shape);
    shape.active.erase(&row);
    lift_head(shape);
  }
  count_request(row, -1);
  if (const auto lane = lanes_.find(row.waiting.lane); lane != lanes_.end()) {
    --lane->second;
    if (lane->second == 0) lanes_.erase(lane);
  }
  back_offs_.erase({row.waiting.not_before, gang});
  insisting_.erase({row.waiting.insists_until, gang});
  unfinished_.erase(gang);
  blocked_.erase(gang);
  shape.patient_until = INT64_MIN;
  has_lost_owner_ = has_lost_owner_ || owners_.contains(shape.id);
  if (--shape.rows == 0) {
    owners_.erase(shape.id);
    closed_.erase(&shape);
    shapes_.erase(*shape.text);
  }
  rows_.erase(at);
}

void QueueState::take_turn(const TurnOutcome& outcome) {
  if (outcome.turn == Turn::kNotReached) return;
  const auto at = rows_.find(outcome.gang);
  if (at == rows_.end()) return;
  if ((outcome.turn == Turn::kAdmitted && !outcome.grows) || outcome.turn == Turn::kPromised)
    return remove(outcome.gang);
  const bool is_shared = outcome.turn == Turn::kRefused || outcome.turn == Turn::kReserved;
  Row& row = outcome.grows ? begin_to_grow(at->second)
             : is_shared   ? join_equally_repelled(at->second, outcome.hope.repelled_by)
                           : at->second;
  if (in_rounds() && !outcome.grows) return take_turn_in_round(row, outcome);
  moved_ = moved_ || in_rounds();
  if (outcome.turn == Turn::kAdmitted) return;  // it may grow again
  row.evaluated = outcome.evaluated;
  if (head_follows_use() && !row.grows) refused_head_ = outcome.gang;
  if (outcome.turn == Turn::kReserved) return hold_back(row, outcome);
  if (outcome.turn == Turn::kNotNominated) {
    // A head that cannot be planned blocks a StrictFIFO queue, unless it is placed already.
    if (!strict() || row.grows) return set_aside(row);
    row.blocked = true;
    blocked_.insert(outcome.gang);
    return;
  }
  if (outcome.stale) return;
  // Another gang of the shape may have found victims in this plan, on hosts that are reserved for
  // it.
  const auto patience = row.shape->closed ? row.shape->hope.patience : nullptr;
  if (outcome.hope.patience != row.shape->hope.patience) row.shape->patient_until = INT64_MIN;
  row.shape->hope = outcome.hope;
  set_patience(*row.shape, outcome.hope.patience ? outcome.hope.patience : patience);
  close(*row.shape, outcome.evaluated);
}

void QueueState::set_patience(Shape& shape, std::shared_ptr<const Patience> patience) {
  if (patience && !patience->own_quota.empty()) {
    owners_[shape.id] = &shape;
  } else if (owners_.erase(shape.id) > 0) {
    has_lost_owner_ = true;
  }
  shape.hope.patience = std::move(patience);
}

void QueueState::hold_back(Row& row, const TurnOutcome& outcome) {
  if (outcome.evaluated != outcome.gang) return;  // that one has come first
  // It keeps no quota any more, or it and the gang that holds it back could wait for each other.
  if (!row.shape->closed && owners_.contains(row.shape->id)) set_patience(*row.shape, nullptr);
  holds_back_ = true;
  const Rows& alike = row.shape->active;
  for (auto each = alike.find(&row); each != alike.end(); ++each) {
    if ((*each)->waiting.lane != row.waiting.lane) break;
    const std::int64_t limit = (*each)->waiting.workload->limit;
    if (*each != &row && limit > 0 && limit <= outcome.longest_limit) continue;
    (*each)->held_back = held_back_;
    (*each)->evaluated = outcome.gang;
  }
}

void QueueState::release_held_back() {
  ++held_back_;
  holds_back_ = false;
}

/// The row of a gang that was placed. It stays as it is if the gang grew before.
QueueState::Row& QueueState::begin_to_grow(Row& row) {
  if (row.grows) return row;
  Waiting waiting = row.waiting;
  waiting.not_before = waiting.insists_until = INT64_MIN;
  waiting.grows = true;
  waiting.is_holder = waiting.recovers = waiting.in_repair = false;
  remove(waiting.gang);
  submit(waiting, INT64_MIN);
  return rows_.at(waiting.gang);
}

QueueState::Row& QueueState::join_equally_repelled(Row& row, std::uint64_t repelled_by) {
  if (row.shape->repelled_by == repelled_by || row.shape->text->starts_with("alone ")) return row;
  const Waiting waiting = row.waiting;
  remove(waiting.gang);
  submit(waiting, INT64_MAX, repelled_by == 0 ? "" : "repelled " + std::to_string(repelled_by));
  Row& moved = rows_.at(waiting.gang);
  moved.shape->repelled_by = repelled_by;
  return moved;
}

/// Kueue's rules of requeueing.
void QueueState::take_turn_in_round(Row& row, const TurnOutcome& outcome) {
  row.record = outcome.record;
  row.record_cycle = last_cycle_;
  row.record_generation = generation_;
  row.evaluated = outcome.gang;
  if (row.record.unfinished()) {
    unfinished_[outcome.gang] = text_of(row.record);
  } else {
    unfinished_.erase(outcome.gang);
  }
  if (outcome.turn == Turn::kPreempting && !strict() && !row.sticky) {
    const auto before = rows_.find(std::exchange(sticky_, outcome.gang));
    if (before != rows_.end()) set_sticky(before->second, false);
    set_sticky(row, true);
  }
  const bool stays = row.record.unfinished() || outcome.turn == Turn::kSkipped ||
                     outcome.turn == Turn::kPreempting ||
                     (strict() && outcome.turn != Turn::kNamespace);
  if (stays) return;
  moved_ = true;
  if (!strict() && outcome.turn == Turn::kRefused) close(*row.shape, outcome.gang);
  set_aside(row);
}

void QueueState::set_sticky(Row& row, bool sticky) {
  const bool was_aside = row.aside;
  set_aside(row);
  aside_.erase(&row);
  row.sticky = sticky;
  aside_.insert(&row);
  if (!was_aside) activate(row);
}

void QueueState::set_holder(GangId gang, bool is_holder) {
  const auto found = rows_.find(gang);
  if (found == rows_.end() || found->second.grows) return;
  found->second.waiting.is_holder = is_holder;
  if (!strict()) set_sticky(found->second, is_holder);
}

void QueueState::review_head(const QueueStep& step, bool has_new_rows) {
  const auto head = rows_.find(refused_head_);
  const bool stands = head != rows_.end() && is_refused(head->second);
  if (stands && !has_new_rows && step.removed.empty() && !step.is_reordered && !step.wake.any())
    return;
  if (head != rows_.end()) head->second.evaluated.reset();
  refused_head_ = kNoGang;
  wake({.all = true, .flavors = {}, .shapes = {}});
}

void QueueState::count_request(const Row& row, std::int64_t sign) {
  const Workload& workload = *row.waiting.workload;
  for (std::size_t p = 0; queue_->is_kai && !row.grows && p < workload.quota_requests.size(); ++p)
    asked_.add(workload.quota_requests[p].times(sign * workload.gang.pod_sets[p].count));
}

void QueueState::set_aside(Row& row) {
  if (row.aside) return;
  drop_head(*row.shape);
  row.shape->active.erase(&row);
  lift_head(*row.shape);
  row.aside = true;
  aside_.insert(&row);
}

void QueueState::activate(Row& row) {
  if (!row.aside) return;
  aside_.erase(&row);
  row.aside = false;
  row.shape->patient_until = INT64_MIN;
  drop_head(*row.shape);
  row.shape->active.insert(&row);
  lift_head(*row.shape);
}

void QueueState::close(Shape& shape, GangId evaluated) {
  drop_head(shape);
  shape.closed = true;
  shape.evaluated = evaluated;
  closed_.insert(&shape);
  lift_head(shape);
}

void QueueState::open(Shape& shape) {
  shape.closed = false;
  closed_.erase(&shape);
  lift_head(shape);
}

void QueueState::wake_hoping_for_placements() {
  const std::vector<Shape*> closed(closed_.begin(), closed_.end());
  for (Shape* shape : closed) {
    if (shape->hope.placements) open(*shape);
  }
}

/// Some of the quota that was kept for patient gangs may be free for others now.
void QueueState::wake_kept_out() {
  release_held_back();
  for (Shape* shape : std::vector(std::from_range, closed_)) {
    if (shape->hope.is_kept_out) open(*shape);
  }
}

void QueueState::wake(const Wake& wake) {
  release_held_back();
  if (wake.quota) ++generation_;
  if (wake.all) {
    for (const GangId gang : blocked_) rows_.at(gang).blocked = false;
    blocked_.clear();
  }
  std::vector<Shape*> helped;
  const std::set<std::uint32_t> named(wake.shapes.begin(), wake.shapes.end());
  for (Shape* shape : closed_) {
    if (in_rounds() ? wake.all || wake.quota : wake.helps(shape->hope) || named.contains(shape->id))
      helped.push_back(shape);
  }
  for (Shape* shape : helped) open(*shape);
  // A workload that is set aside by itself waits for new definitions. In rounds any release in the
  // queue's tree activates it too.
  if (!(wake.all || (in_rounds() && wake.quota))) return;
  const std::vector<Row*> aside(aside_.begin(), aside_.end());
  for (Row* row : aside) {
    if (back_offs_.count({row->waiting.not_before, row->waiting.gang}) == 0) activate(*row);
  }
}

std::int64_t QueueState::end_patience(std::int64_t now) {
  std::int64_t next = INT64_MAX;
  std::vector<Waiting> ended;
  for (Shape* shape : closed_) {
    if (!shape->hope.patience) continue;
    if (shape->patient_until <= now) {
      shape->patient_until = INT64_MAX;
      for (const Row* row : shape->active) {
        const std::int64_t end = shape->hope.patience->end(row->waiting.queued_since);
        if (end <= now) ended.push_back(row->waiting);
        if (end > now) shape->patient_until = std::min(shape->patient_until, end);
      }
    }
    next = std::min(next, shape->patient_until);
  }
  for (const Waiting& waiting : ended) {
    const std::shared_ptr<const Patience> patience = rows_.at(waiting.gang).shape->hope.patience;
    remove(waiting.gang);
    submit(waiting, now, "alone " + core::text(waiting.gang));
    // It keeps its quota until its turn, which may come after that of later gangs.
    if (!patience->own_quota.empty()) set_patience(*rows_.at(waiting.gang).shape, patience);
  }
  return next;
}

void QueueState::end_back_offs(std::int64_t now) {
  while (!back_offs_.empty() && back_offs_.begin()->first <= now) {
    const GangId gang = back_offs_.begin()->second;
    back_offs_.erase(back_offs_.begin());
    activate(rows_.at(gang));
  }
}

void QueueState::end_locality_waits(std::int64_t now) {
  while (!insisting_.empty() && insisting_.begin()->first <= now) {
    Waiting waiting = rows_.at(insisting_.begin()->second).waiting;
    remove(waiting.gang);
    waiting.insists_until = INT64_MIN;
    submit(waiting, now);
  }
}

std::int64_t QueueState::next_deadline() const {
  const auto first = [](const auto& times) {
    return times.empty() ? INT64_MAX : times.begin()->first;
  };
  return std::min(first(back_offs_), first(insisting_));
}

/// A record is void if it is older than the last release, unless the last cycle made it.
ScanRecord QueueState::record_of(const Row& row) const {
  const bool old = row.record_generation != generation_ && row.record_cycle < last_cycle_;
  return old ? ScanRecord{} : row.record;
}

WindowItem QueueState::item_of(const Row& row) const {
  WindowItem item = core::item_of(row.waiting);
  item.shape = row.shape->id;
  item.record = record_of(row);
  item.patience = row.shape->hope.patience;
  return item;
}

/// A gang that a reservation holds back fits now, so less room matters to it as much as more.
void QueueState::add_sleepers(Window& window) const {
  const auto add = [&](const Shape& shape, const Hope& hope) {
    window.sleeping.push_back({{position_, shape.id}, shape.sample, hope, shape.grows});
  };
  for (const Shape* shape : closed_) add(*shape, shape->hope);
  for (auto each = shapes_.begin(); holds_back_ && each != shapes_.end(); ++each) {
    if (!each->second.closed) add(each->second, {true, true, {}});
  }
}

/// Returns the rows that could be holders: for each lane of a refused shape, its present holders
/// and one row for each flavor.
std::vector<const QueueState::Row*> QueueState::first_refused() const {
  std::vector<const Row*> first;
  if (strict()) {
    if (heads_.empty()) return first;
    const auto waiting =
        std::find_if(heads_.begin(), heads_.end(), [](const Row* row) { return !row->grows; });
    const bool holds = waiting != heads_.end() && (*waiting)->waiting.is_holder;
    const Row* next = holds ? *waiting : *heads_.begin();
    const Row* head = refused_head_ == kNoGang ? next : &rows_.at(refused_head_);
    if (head->shape->closed && head->shape->hope.reserves) first.push_back(head);
    return first;
  }
  for (const Shape* shape : closed_) {
    if (!shape->hope.reserves) continue;
    const Rows& rows = shape->active;
    for (auto each = rows.begin(); each != rows.end();) {
      const auto end = rows.upper_bound((*each)->waiting.lane);
      for (auto left = std::max<std::ptrdiff_t>(1, std::ssize(shape->hope.flavors));
           each != end && left > 0; ++each) {
        first.push_back(*each);
        left -= (*each)->waiting.is_holder ? 0 : 1;
      }
      each = end;
    }
  }
  std::sort(first.begin(), first.end(), Before());
  return first;
}

/// Of the gangs of a lane that lack room in the same flavors, only one for each flavor can become a
/// holder.
void QueueState::add_blocked(std::int64_t now, Window& window) const {
  for (const Row* row : first_refused()) {
    const Waiting& gang = row->waiting;
    if (gang.reserves_from > now) {
      window.next_deadline = std::min(window.next_deadline, gang.reserves_from);
      continue;
    }
    const std::vector<FlavorId>& flavors = row->shape->hope.flavors;
    std::ptrdiff_t taken = 0;
    for (auto each = window.blocked.rbegin();
         each != window.blocked.rend() && each->item.lane == gang.lane; ++each)
      taken += each->flavors == flavors && !each->item.is_holder ? 1 : 0;
    if (taken < std::max<std::ptrdiff_t>(1, std::ssize(flavors)))
      window.blocked.push_back({position_, item_of(*row), flavors});
  }
}

Window QueueState::window(std::size_t most) const {
  Window window;
  window.queue = position_;
  window.moved = moved_;
  window.asked = asked_;
  window.next_deadline = next_deadline();
  window.waiting = rows_.size();
  window.sleepers = !closed_.empty() || !aside_.empty() || !blocked_.empty() || holds_back_;
  window.holds_back = holds_back_;
  for (const auto& [gang, scan] : unfinished_) {
    window.unfinished += text(gang) + ':' + scan + ';';
  }
  window.waits_for_placement = std::any_of(
      closed_.begin(), closed_.end(), [](const Shape* shape) { return shape->hope.placements; });
  window.head_follows_use = head_follows_use();
  for (const auto& [id, shape] : owners_) {
    if (!shape->active.empty())
      window.owners.push_back({item_of(**shape->active.begin()), std::ssize(shape->active)});
  }
  if (refused_head_ == kNoGang) add_items(most, window);
  return window;
}

/// Merges the rows of all shapes in the queue's order: starts from the head of each shape, and adds
/// the next row of a shape when the row before it has been taken.
void QueueState::add_items(std::size_t most, Window& window) const {
  // A plan ends with the last row that a lane shows, so each lane shows at least two.
  if (!lanes_.empty() && !in_rounds()) most = std::max<std::size_t>(2, most / lanes_.size());
  window.items.reserve(std::min(
      std::min(most, rows_.size()) * std::max<std::size_t>(1, lanes_.size()), rows_.size()));
  const auto is_later = [](Rows::const_iterator a, Rows::const_iterator b) {
    return Before()(*b, *a);
  };
  std::priority_queue<Rows::const_iterator, std::vector<Rows::const_iterator>, decltype(is_later)>
      behind(is_later);
  std::size_t in_lane = 0;
  for (auto head = heads_.begin(); head != heads_.end() || !behind.empty();) {
    const bool from_heads =
        behind.empty() || (head != heads_.end() && Before()(*head, *behind.top()));
    const auto at = from_heads ? (*head)->shape->active.cbegin() : behind.top();
    from_heads ? void(++head) : behind.pop();
    const Row& row = **at;
    if (row.shape->closed || row.blocked || (strict() && is_held_back(row)))
      return;  // the blocked head of a StrictFIFO queue
    if (window.items.empty() || window.items.back().lane != row.waiting.lane) in_lane = 0;
    const Rows& alike = row.shape->active;
    auto next = std::next(at);
    if (in_lane == most) {
      if (most > 0) window.items.back().hides_more = true;
      if (lanes_.empty()) return;
      next = alike.upper_bound(row.waiting.lane);
    } else if (!is_held_back(row)) {
      window.items.push_back(item_of(row));
      const bool may_hide_holder = row.grows && strict() && !in_rounds();
      in_lane += row.waiting.is_holder || may_hide_holder ? 0 : 1;
    }
    while (holds_back_ && !strict() && next != alike.end() && is_held_back(**next)) ++next;
    if (next != alike.end()) behind.push(next);
  }
}

std::vector<QueueState::Standing> QueueState::standing() const {
  std::vector<const Row*> rows;
  for (const auto& [gang, row] : rows_) rows.push_back(&row);
  std::sort(rows.begin(), rows.end(), Before());
  std::stable_partition(rows.begin(), rows.end(),
                        [&](const Row* row) { return row->waiting.gang == refused_head_; });
  std::vector<Standing> standing;
  for (const Row* row : rows) {
    Standing each{row->waiting.gang,
                  !row->aside && !row->blocked && !row->shape->closed && !is_held_back(*row),
                  row->evaluated, row->grows};
    if (!each.active && !each.evaluated && row->shape->closed) {
      each.evaluated = row->shape->evaluated;
    }
    standing.push_back(each);
  }
  return standing;
}

std::shared_ptr<const Workload> QueueState::find(GangId gang) const {
  const auto at = rows_.find(gang);
  return at == rows_.end() ? nullptr : at->second.waiting.workload;
}

std::vector<std::shared_ptr<QueueState>> make_queues(const Definitions& definitions,
                                                     config::Rounds order) {
  std::vector<std::shared_ptr<QueueState>> queues;
  for (std::uint32_t q = 0; q < definitions.queues.size(); ++q) {
    queues.push_back(std::make_shared<QueueState>(*definitions.queues[q], q, order));
  }
  return queues;
}

}  // namespace tessera::core
