// SPDX-License-Identifier: Apache-2.0
#include "actors/slots/slot_review.h"

#include <set>

#include "actors/slots/gang_rules.h"

namespace tessera::core {
namespace {

/// Returns the keys of the taints on the nodes of those slots that are not open, without those of
/// node conditions and drains.
std::set<std::string_view> site_taint_keys(const GangView& view, const std::vector<Slot>& slots) {
  std::set<std::string_view> keys;
  for (const Slot& slot : slots) {
    const topology::NodeRecord* node = view.node_of(slot.host);
    if (node == nullptr || slot.wanted) continue;
    for (const topology::Taint& taint : node->taints) {
      const std::string_view key = taint.key.view();
      if (key != kDrainTaint && !key.starts_with("node.kubernetes.io/")) keys.insert(key);
    }
  }
  return keys;
}

class SlotReviewer {
 public:
  using State = ObservedPod::State;

  explicit SlotReviewer(const GangView& view)
      : view_(view),
        match_(match_slots(view)),
        slots_(match_.slots),
        freed_(slots_.size()),
        disputed_(disputed_domains(view, match_)),
        restarts_(restarting_slices(view, match_)),
        beside_orphan_(slots_beside_orphans(view, match_)) {
    out_.changed = match_.changed;
    out_.seated = out_.sound = view.left_out;
    for (std::size_t i = 0; i < view.pods.size(); ++i) {
      const ObservedPod& pod = view.pods[i];
      out_.steps.push_back(match_.slot_of[i] == kNoPosition ? step_without_slot(pod)
                                                            : PodStep::kNone);
      if (match_.slot_of[i] != kNoPosition && !pod.shape->filter.tolerations.empty())
        tolerations_[slots_[match_.slot_of[i]].pod_set] = &pod.shape->filter.tolerations;
      const bool shows_selectors = pod.state == State::kWaiting && !pod.has_own_nodes &&
                                   view.has_same_selectors(pod.pod_set);
      if (shows_selectors) returned_[pod.pod_set] = &pod.shape->filter;
    }
  }

  SlotReview run() {
    if (!view_.sheds) {
      free_unneeded();
      if (view_.began) expect_tolerations();
      for (std::size_t s = 0; s < slots_.size(); ++s) {
        if (match_.pod_of[s] != kNoPosition)
          out_.steps[match_.pod_of[s]] = review_pod(s, match_.pod_of[s]);
      }
      for (std::size_t s = 0; s < slots_.size(); ++s) {
        if (!freed_[s] && (match_.pod_of[s] == kNoPosition || view_.pods[match_.pod_of[s]].held))
          review_empty(s);
      }
      if (!out_.changed) shrink();
    }
    return finish();
  }

 private:
  PodStep step_without_slot(const ObservedPod& pod) const {
    if (pod.state == State::kWaiting) return PodStep::kAwaitSlot;
    if (pod.state == State::kReleasing) return PodStep::kFence;
    return view_.sheds ? PodStep::kStop : PodStep::kNone;
  }

  /// Obsolete ranks go first, and then the highest.
  void free_unneeded() {
    for (const bool any : {false, view_.takes_turns}) {
      for (std::size_t s = slots_.size(); s-- > 0;) {
        const std::size_t p = slots_[s].pod_set;
        if (freed_[s] || match_.pod_of[s] != kNoPosition || match_.held[p] <= view_.wanted(p))
          continue;
        if (!any && !view_.is_obsolete(slots_[s]) && view_.wanted(p) > 0) continue;
        freed_[s] = out_.changed = true;
        --match_.held[p];
      }
    }
  }

  /// Adds what the gang requires of the slot. A pod that has left a tainted node must not return
  /// there.
  topology::NodeFilter filter_for(std::size_t s, topology::NodeFilter filter) const {
    if (view_.began)
      std::erase_if(filter.tolerations, [](const auto& each) { return each.seconds.has_value(); });
    if (const auto labels = disputed_.find(s); labels != disputed_.end())
      filter.node_selector.insert(filter.node_selector.end(), labels->second.begin(),
                                  labels->second.end());
    avoid_nodes(view_.avoided_nodes, filter);
    return filter;
  }

  bool can_use(std::size_t s, const topology::NodeFilter& own) const {
    const topology::NodeRecord* node = view_.node_of(slots_[s].host);
    const topology::NodeFilter& flavor = view_.flavors[slots_[s].pod_set];
    return node != nullptr && topology::is_open_to(*node, own, view_.tolerated_cordons) &&
           has_labels_of_flavor(view_, slots_[s], *node) &&
           topology::test_node(*node, filter_for(s, own), flavor.tolerations).cause ==
               topology::FilterCause::kNone;
  }

  SliceRestart restart_of(std::size_t s) const {
    return restarts_.empty() ? SliceRestart::kNone : restarts_[s];
  }

  bool was_rejected(std::size_t s) const {
    return std::count(view_.rejecting_hosts.begin(), view_.rejecting_hosts.end(), slots_[s].host) >
           0;
  }

  void open(std::size_t s, PodShape wanted) {
    wanted.filter = filter_for(s, std::move(wanted.filter));
    if (slots_[s].wanted && *slots_[s].wanted == wanted) return;
    slots_[s].wanted = std::make_shared<PodShape>(std::move(wanted));
    out_.changed = out_.opens = true;
  }

  void charge(Slot& slot, const PodShape& shape) {
    if (!slot.wanted && slot.charged->request == shape.request &&
        slot.charged->quota == shape.quota)
      return;
    slot.charged = charge_for(shape);
    slot.wanted = nullptr;
    out_.changed = true;
  }

  PodStep review_pod(std::size_t s, std::size_t i) {
    Slot& slot = slots_[s];
    const ObservedPod& pod = view_.pods[i];
    if (pod.state == State::kReleased) charge(slot, *pod.shape);
    if (pod.state == State::kReleased || pod.held) return PodStep::kNone;
    if (pod.state == State::kReleasing)
      return !slot.wanted && can_use(s, {pod.shape->filter.tolerations, {}, {}, {}})
                 ? PodStep::kRelease
                 : PodStep::kFence;
    const bool stays = !slot.wanted && !was_rejected(s) && can_use(s, pod.shape->filter);
    if (stays && match_.vacating[s]) return PodStep::kAwaitPredecessor;
    const bool is_paid = !exceeds(pod.shape->request, slot.charged->request) &&
                         !exceeds(pod.shape->quota, slot.charged->quota);
    if (stays && is_paid && restart_of(s) != SliceRestart::kNone) return PodStep::kAwaitSlice;
    const NodeSpace room = stays && is_paid ? view_.take_room(i, slot.host) : NodeSpace::kNever;
    if (room != NodeSpace::kNever) {
      charge(slot, *pod.shape);
      if (!beside_orphan_.empty() && beside_orphan_[s]) return PodStep::kAwaitOrphan;
      return room == NodeSpace::kNow ? PodStep::kRelease : PodStep::kAwaitRoom;
    }
    if (pod.has_own_nodes && !slot.wanted) in_the_way_.insert(slot.pod_set);
    open(s, *pod.shape);
    return PodStep::kAwaitHost;
  }

  /// The selectors of the expected pod are not known yet, so only a broken node counts.
  bool is_broken(std::size_t s) const {
    return !can_use(s, {forecast(slots_[s]).filter.tolerations, {}, {}, {}});
  }

  /// Only a pod shows the tolerations that it gets. While a pod set of a running gang has none, it
  /// is expected to tolerate the taints of the gang's nodes.
  void expect_tolerations() {
    std::vector<std::int64_t> pods = view_.left_out;
    for (std::size_t s = 0; s < slots_.size(); ++s)
      pods[slots_[s].pod_set] += match_.pod_of[s] == kNoPosition ? 0 : 1;
    std::set<std::size_t> empty_sets;
    for (const Slot& slot : slots_) {
      if (pods[slot.pod_set] == 0) empty_sets.insert(slot.pod_set);
    }
    if (empty_sets.empty()) return;
    const std::set<std::string_view> keys = site_taint_keys(view_, slots_);
    for (const std::size_t p : empty_sets) {
      auto& expected = expected_[p] = view_.workload->gang.pod_sets[p].filter.tolerations;
      tolerations_[p] = &expected;
      for (const std::string_view key : keys)
        expected.push_back(
            {topology::AskedText(key), topology::TolerationOperator::kExists, {}, {}, {}});
    }
  }

  /// The first pod that returns shows which nodes the others will refuse. They must not find their
  /// slice already started around such a node.
  bool has_become_unfit(std::size_t s) const {
    const auto filter = returned_.find(slots_[s].pod_set);
    return is_broken(s) || (filter != returned_.end() && !can_use(s, *filter->second)) ||
           (view_.has_run && has_shrunk(slots_[s], *view_.node_of(slots_[s].host)));
  }

  PodShape forecast(const Slot& slot) const {
    if (const auto filter = returned_.find(slot.pod_set); filter != returned_.end())
      return {slot.charged->request, slot.charged->quota, *filter->second};
    PodShape shape{slot.charged->request, slot.charged->quota,
                   view_.workload->gang.pod_sets[slot.pod_set].filter};
    if (const auto seen = tolerations_.find(slot.pod_set); seen != tolerations_.end())
      shape.filter.tolerations = *seen->second;
    return shape;
  }

  void review_empty(std::size_t s) {
    // Nothing creates a single pod again, so another node would stay empty.
    if (view_.workload->origin.kind == "Pod" && view_.workload->total_pods() == 1) return;
    // Its last pod knew better than a forecast which taints it tolerates.
    const bool has_seen_pod = slots_[s].wanted && !has_unknown_filter(*slots_[s].wanted);
    if (has_seen_pod && expected_.contains(slots_[s].pod_set)) return;
    if (slots_[s].wanted || in_the_way_.contains(slots_[s].pod_set) || was_rejected(s) ||
        has_become_unfit(s))
      open(s, forecast(slots_[s]));
  }

  /// An optional replica of a PodGroup has no deadline, so it must not wait for a node that is
  /// merely full either. A pod that has become larger waits, while the others keep running.
  bool has_lost_its_node(std::size_t s) const {
    const Slot& slot = slots_[s];
    if (!slot.wanted || !view_.avoided_nodes.empty()) return false;
    if (view_.workload->is_made_of_pods() && !exceeds(slot.wanted->request, slot.charged->request))
      return true;
    return !disputed_.contains(s) && is_broken(s);
  }

  /// Gives up the slots on lost nodes that could not be moved, if the minimum allows it.
  /// Otherwise it tries the last of them, because the rest may then find hosts.
  void shrink() {
    std::vector<bool> dropped(slots_.size());
    std::size_t last = kNoPosition;
    for (std::size_t s = 0; s < slots_.size(); ++s) {
      if (has_lost_its_node(s)) dropped[last = s] = true;
    }
    if (last == kNoPosition || drop(dropped)) return;
    dropped.assign(slots_.size(), false);
    dropped[last] = true;
    drop(dropped);
  }

  bool drop(std::vector<bool> dropped) {
    if (!extend_to_whole_groups(view_, slots_, dropped)) return false;
    std::vector<Slot> shed;
    bool stays_open = false;
    for (std::size_t s = 0; s < slots_.size(); ++s) {
      const std::size_t pod = match_.pod_of[s];
      if (dropped[s] && pod != kNoPosition && view_.pods[pod].state != State::kWaiting)
        shed.push_back(slots_[s]);
      stays_open = stays_open || (!dropped[s] && slots_[s].wanted);
    }
    if (stays_open && !shed.empty()) return false;  // Those pods might be stopped in vain.
    out_.shed = std::move(shed);
    freed_ = std::move(dropped);
    out_.shrinks = true;
    out_.changed = out_.opens = true;
    return true;
  }

  SlotReview finish() {
    out_.needs_whole_view =
        out_.changed || view_.sheds || !disputed_.empty() || !beside_orphan_.empty() ||
        std::count(out_.steps.begin(), out_.steps.end(), PodStep::kAwaitSlot) > 0;
    for (std::size_t s = 0; s < slots_.size(); ++s) {
      if (freed_[s]) continue;
      const std::size_t pod = match_.pod_of[s];
      if (pod != kNoPosition) ++out_.seated[slots_[s].pod_set];
      if (!slots_[s].wanted && (pod == kNoPosition || !view_.pods[pod].held))
        ++out_.sound[slots_[s].pod_set];
      out_.needs_whole_view = out_.needs_whole_view || slots_[s].wanted;
      if (pod != kNoPosition && out_.steps[pod] == PodStep::kAwaitHost)
        out_.awaited_by_pods.emplace_back(slots_[s].pod_set, slots_[s].rank);
      if (!slots_[s].wanted && restart_of(s) == SliceRestart::kMovable)
        out_.stopped.emplace_back(slots_[s].pod_set, slots_[s].rank);
      out_.slots.push_back(std::move(slots_[s]));
    }
    std::sort(out_.awaited_by_pods.begin(), out_.awaited_by_pods.end());
    std::sort(out_.stopped.begin(), out_.stopped.end());
    out_.slot_of = std::move(match_.slot_of);
    return std::move(out_);
  }

  const GangView& view_;
  SlotMatching match_;
  std::vector<Slot>& slots_;
  std::vector<bool> freed_;
  const std::map<std::size_t, NodeLabels> disputed_;
  const std::vector<SliceRestart> restarts_;
  const std::vector<bool> beside_orphan_;
  std::map<std::size_t, const std::vector<topology::Toleration>*> tolerations_;  // by pod set
  std::map<std::size_t, std::vector<topology::Toleration>> expected_;  // for those without a pod
  /// By pod set, this is the filter of a waiting pod that selects the same nodes as before.
  std::map<std::size_t, const topology::NodeFilter*> returned_;
  /// The empty slots of these pod sets may hold the only node, or the wrong domain, for a pod.
  std::set<std::size_t> in_the_way_;
  SlotReview out_;
};

}  // namespace

SlotReview review_slots(const GangView& view) { return SlotReviewer(view).run(); }

}  // namespace tessera::core
