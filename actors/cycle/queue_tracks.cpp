// SPDX-License-Identifier: Apache-2.0
#include "actors/cycle/queue_tracks.h"

#include <algorithm>
#include <utility>

#include "actors/gangs/gang_table.h"

namespace tessera::core {

void QueueTracks::reset(std::shared_ptr<const Definitions> definitions) {
  definitions_ = std::move(definitions);
  tracks_.clear();
  tracks_.resize(definitions_->queues.size());
  touched_.clear();
  waiting_ = 0;
  blocked_.clear();
  freed_ = {};  // all waiting gangs are submitted again
  for (std::size_t q = 0; q < tracks_.size(); ++q) {
    const std::optional<QuotaNode>& quota = definitions_->queues[q]->quota;
    if (quota) tracks_[q].tree = static_cast<std::uint32_t>(definitions_->ledger.root(*quota));
  }
}

void QueueTracks::submit(std::uint32_t queue, Waiting waiting) {
  touched_.insert(queue);
  tracks_[queue].places[waiting.gang] = tracks_[queue].next.submitted.size();
  tracks_[queue].next.submitted.push_back(std::move(waiting));
}

void QueueTracks::remove(std::uint32_t queue, GangId gang) {
  touched_.insert(queue);
  QueueStep& next = tracks_[queue].next;
  if (const auto same = tracks_[queue].places.extract(gang)) {
    next.submitted[same.mapped()].gang = kNoGang;
  } else {
    next.removed.push_back(gang);
  }
}

void QueueTracks::hand_over(std::vector<QueueOutcomes> outcomes, std::size_t placed) {
  for (QueueOutcomes& queue : outcomes) {
    QueueStep& next = tracks_[queue.queue].next;
    next.outcomes = std::move(queue.outcomes);
    for (TurnOutcome& outcome : next.outcomes) {
      outcome.stale = outcome.hope.placements && outcome.placed_before < placed;
    }
    touched_.insert(queue.queue);
  }
  if (placed == 0) return;
  for (std::uint32_t q = 0; q < tracks_.size(); ++q) {
    if (!tracks_[q].waits_for_placement) continue;
    tracks_[q].next.placed = true;
    touched_.insert(q);
  }
}

void QueueTracks::restore(std::uint32_t queue, std::vector<Waiting> waiting) {
  tracks_[queue].next = {};
  tracks_[queue].places.clear();
  for (std::size_t i = 0; i < waiting.size(); ++i) tracks_[queue].places[waiting[i].gang] = i;
  tracks_[queue].next.submitted = std::move(waiting);
}

/// The end of a gang makes room in its flavors, and in the quota of its tree.
void QueueTracks::note_freed(std::uint32_t queue, const Admission* admission) {
  freed_.any = true;
  if (queue != Gang::kNoQueue) {
    freed_.queues.insert(queue);
    freed_.trees.insert(tracks_[queue].tree);
  }
  if (admission != nullptr) definitions_->add_room(*admission, freed_.flavors);
}

void QueueTracks::wake_for_freed() {
  if (!freed_.any) return;
  for (std::uint32_t q = 0; q < tracks_.size(); ++q) {
    Track& track = tracks_[q];
    if (!track.may_sleep()) continue;
    touched_.insert(q);
    Wake& wake = track.next.wake;
    wake.quota = wake.quota || freed_.queues.count(q) > 0 ||
                 (track.tree != kNoTree && freed_.trees.count(track.tree) > 0);
    wake.add_room(freed_.flavors);
  }
  freed_ = {};
}

void QueueTracks::list_sleepers() {
  for (std::uint32_t q = 0; q < tracks_.size(); ++q) {
    if (!tracks_[q].may_sleep()) continue;
    tracks_[q].next.lists_sleepers = true;
    touched_.insert(q);
  }
}

void QueueTracks::wake(std::span<const SleeperId> helped) {
  for (const auto& [queue, shape] : helped) {
    tracks_[queue].next.wake.shapes.push_back(shape);
    touched_.insert(queue);
  }
}

void QueueTracks::wake_sleepers() {
  for (std::uint32_t q = 0; q < tracks_.size(); ++q) {
    if (!tracks_[q].may_sleep()) continue;
    tracks_[q].next.wake.all = true;
    touched_.insert(q);
  }
}

void QueueTracks::wake_all() {
  for (std::uint32_t q = 0; q < tracks_.size(); ++q) {
    tracks_[q].next.wake.all = tracks_[q].next.wake.quota = true;
    touched_.insert(q);
  }
}

void QueueTracks::set_holder(std::uint32_t queue, GangId gang, bool is_holder) {
  tracks_[queue].next.holders.emplace_back(gang, is_holder);
  touched_.insert(queue);
}

void QueueTracks::note_other_holders() {
  blocked_changed_ = true;
  for (std::uint32_t q = 0; q < tracks_.size(); ++q) {
    if (!tracks_[q].holds_back && !tracks_[q].head_follows_use && tracks_[q].next.outcomes.empty())
      continue;
    tracks_[q].next.is_reordered = true;
    touched_.insert(q);
  }
}

void QueueTracks::note_other_use() {
  for (std::uint32_t q = 0; q < tracks_.size(); ++q) {
    if (!tracks_[q].head_follows_use) continue;
    tracks_[q].next.is_reordered = true;
    touched_.insert(q);
  }
}

void QueueTracks::follow_reservations(const Plan& plan) {
  blocked_changed_ = blocked_changed_ || plan.has_unreached_blocked;
  for (const auto& [queue, gang] : plan.lapsed) {
    tracks_[queue].next.lapsed.push_back(gang);
    touched_.insert(queue);
  }
  for (const std::uint32_t q : plan.unreserved_for) {
    if (!tracks_[q].may_sleep()) continue;
    tracks_[q].next.wake.provisional = true;
    touched_.insert(q);
  }
  for (std::uint32_t q = 0; plan.reservations_changed && q < tracks_.size(); ++q) {
    if (!tracks_[q].holds_back && !tracks_[q].waits_for_placement) continue;
    tracks_[q].next.reservations_changed = true;
    touched_.insert(q);
  }
}

std::vector<Blocked> QueueTracks::blocked() const {
  std::vector<Blocked> all;
  for (const auto& [queue, own] : blocked_) all.insert(all.end(), own.begin(), own.end());
  const auto plain = std::partition(all.begin(), all.end(), [](const Blocked& each) {
    return each.item.competes || each.item.is_holder;
  });
  std::sort(plain, all.end(), [](const Blocked& a, const Blocked& b) {
    if (plans_before(a.item.order(), b.item.order())) return true;
    return !plans_before(b.item.order(), a.item.order()) && a.item.gang < b.item.gang;
  });
  return all;
}

void QueueTracks::wake_due(std::int64_t now) {
  for (std::uint32_t q = 0; q < tracks_.size(); ++q) {
    if (tracks_[q].next_deadline <= now) touched_.insert(q);
  }
}

std::set<std::uint32_t> QueueTracks::take_touched() { return std::exchange(touched_, {}); }

QueueStep QueueTracks::take_step(std::uint32_t queue) {
  Track& track = tracks_[queue];
  track.places.clear();
  std::erase_if(track.next.submitted, [](const Waiting& each) { return each.gang == kNoGang; });
  return std::exchange(track.next, {});
}

void QueueTracks::note(const Window& window) {
  Track& track = tracks_[window.queue];
  waiting_ += window.waiting - track.waiting;
  track.waiting = window.waiting;
  track.sleepers = window.sleepers;
  track.waits_for_placement = window.waits_for_placement;
  track.next_deadline = window.next_deadline;
  track.holds_back = window.holds_back;
  track.head_follows_use = window.head_follows_use;
  if (window.blocked.empty() && !blocked_.contains(window.queue)) return;
  std::vector<Blocked>& own = blocked_[window.queue];
  const auto is_same = [](const Blocked& a, const Blocked& b) {
    return a.item.workload == b.item.workload && a.item.gang == b.item.gang;
  };
  if (!std::equal(own.begin(), own.end(), window.blocked.begin(), window.blocked.end(), is_same))
    blocked_changed_ = true;
  own = window.blocked;
  if (own.empty()) blocked_.erase(window.queue);
}

std::int64_t QueueTracks::next_deadline() const {
  std::int64_t next = INT64_MAX;
  for (const Track& track : tracks_) next = std::min(next, track.next_deadline);
  return next;
}

}  // namespace tessera::core
