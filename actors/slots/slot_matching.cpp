// SPDX-License-Identifier: Apache-2.0
#include "actors/slots/slot_matching.h"

#include <map>
#include <numeric>
#include <unordered_map>

namespace tessera::core {
namespace {

class SlotMatcher {
 public:
  using State = ObservedPod::State;

  explicit SlotMatcher(const GangView& view)
      : view_(view),
        out_{view.slots, std::vector(view.slots.size(), kNoPosition),
             std::vector(view.pods.size(), kNoPosition), std::vector<bool>(view.slots.size()),
             view.left_out},
        order_(view.pods.size()) {
    for (std::size_t s = 0; s < out_.slots.size(); ++s) {
      const Slot& slot = out_.slots[s];
      by_rank_[{slot.pod_set, slot.rank}] = s;
      by_host_[slot.host].push_back(s);
      ++out_.held[slot.pod_set];
    }
    std::iota(order_.begin(), order_.end(), 0);
    // A pod without a rank comes last.
    const auto place = [&](std::size_t i) {
      return std::pair(view.pods[i].pod_set, static_cast<std::uint64_t>(view.pods[i].rank));
    };
    std::stable_sort(order_.begin(), order_.end(),
                     [&](auto a, auto b) { return place(a) < place(b); });
  }

  SlotMatching run() {
    for (const State state : {State::kReleased, State::kReleasing}) {
      seat_all(state, [&](const ObservedPod& pod) { return slot_on_host(pod, true); });
      seat_all(state, [&](const ObservedPod& pod) {
        const bool needs_rank = !view_.takes_turns && pod.rank >= 0 && own_slot(pod) == kNoPosition;
        return needs_rank ? kNoPosition : slot_on_host(pod, false);
      });
      if (view_.sheds) continue;
      if (state == State::kReleased)
        seat_all(state, [&](const ObservedPod& pod) { return adopt(pod); });
      // The ranks of pods can change before the gang's size does. No slot is freed under such a
      // pod.
      seat_all(state, [&](const ObservedPod& pod) { return slot_on_host(pod, false); });
    }
    if (!view_.takes_turns && !view_.sheds) follow_surviving_ranks();
    for (const ObservedPod& pod : view_.pods) {
      if (pod.state != State::kTerminating) continue;
      std::size_t slot = slot_on_host(pod, true);
      if (slot == kNoPosition && view_.takes_turns) slot = slot_on_host(pod, false);
      if (slot != kNoPosition) out_.vacating[slot] = true;
    }
    seat_all(State::kWaiting, [&](const ObservedPod& pod) {
      return is_free(own_slot(pod)) ? own_slot(pod) : kNoPosition;
    });
    seat_all(State::kWaiting, [&](const ObservedPod& pod) { return other_slot(pod); });
    if (!restarted_ranks_.empty() && !view_.sheds)
      seat_all(State::kWaiting, [&](const ObservedPod& pod) { return reopen(pod); });
    return std::move(out_);
  }

 private:
  enum class Fit : std::uint8_t { kObsolete, kSameRequest, kAny };

  template <class Find>
  void seat_all(State state, Find find) {
    for (const std::size_t i : order_) {
      const ObservedPod& pod = view_.pods[i];
      if (pod.state != state || out_.slot_of[i] != kNoPosition) continue;
      if (state != State::kWaiting && view_.node_of(pod.host) == nullptr) continue;
      const std::size_t slot = out_.slot_of[i] = find(pod);
      if (slot != kNoPosition) out_.pod_of[slot] = i;
    }
  }

  bool is_free(std::size_t slot) const {
    return slot != kNoPosition && out_.pod_of[slot] == kNoPosition;
  }

  std::size_t own_slot(const ObservedPod& pod) const {
    const auto found = by_rank_.find({pod.pod_set, pod.rank});
    return found == by_rank_.end() ? kNoPosition : found->second;
  }

  static bool may_join(const ObservedPod& pod, std::size_t pod_set) {
    return pod.pod_set == kNoPosition || pod.pod_set == pod_set;
  }

  std::size_t slot_on_host(const ObservedPod& pod, bool own) {
    const auto serves = [&](std::size_t s) {
      return is_free(s) && !out_.vacating[s] && out_.slots[s].host == pod.host &&
             may_join(pod, out_.slots[s].pod_set);
    };
    if (own) return serves(own_slot(pod)) ? own_slot(pod) : kNoPosition;
    std::size_t best = kNoPosition;
    const auto cost = [&](std::size_t s) {
      return std::pair(out_.slots[s].wanted != nullptr,
                       out_.slots[s].charged->request != pod.shape->request);
    };
    for (const std::size_t s : by_host_[pod.host]) {
      if (serves(s) && (best == kNoPosition || cost(s) < cost(best))) best = s;
    }
    return best;
  }

  /// Each kind of search continues where it last stopped, because no slot becomes free again.
  std::size_t first_free(const ObservedPod& pod, Fit fit) {
    for (std::size_t& s =
             cursors_[{pod.pod_set, fit, fit == Fit::kSameRequest ? pod.shape.get() : nullptr}];
         s < out_.slots.size(); ++s) {
      const Slot& slot = out_.slots[s];
      if (!is_free(s) || !may_join(pod, slot.pod_set)) continue;
      if (fit == Fit::kObsolete && !view_.is_obsolete(slot)) continue;
      if (fit != Fit::kSameRequest ||
          (!slot.wanted && !out_.vacating[s] && slot.charged->request == pod.shape->request))
        return s;
    }
    return kNoPosition;
  }

  /// A rank without a slot waits for growth, unless another rank no longer needs its slot. If ranks
  /// take turns and the gang cannot grow, it takes any empty slot.
  std::size_t other_slot(const ObservedPod& pod) {
    const std::size_t own = own_slot(pod);
    if (pod.rank >= 0 && own == kNoPosition && view_.has_fixed_ranks()) {
      if (view_.sheds || view_.is_obsolete({pod.pod_set, pod.rank, {}})) return kNoPosition;
      std::size_t s = first_free(pod, Fit::kObsolete);
      if (s == kNoPosition && view_.takes_turns &&
          out_.held[pod.pod_set] >= view_.wanted(pod.pod_set))
        s = first_free(pod, Fit::kAny);
      if (s != kNoPosition) set_rank(s, pod.rank);
      return s;
    }
    if (own != kNoPosition && !view_.takes_turns && view_.pods[out_.pod_of[own]].rank == pod.rank)
      return kNoPosition;
    const std::size_t equal = first_free(pod, Fit::kSameRequest);
    return equal != kNoPosition ? equal : first_free(pod, Fit::kAny);
  }

  void set_rank(std::size_t s, std::int64_t rank) {
    Slot& slot = out_.slots[s];
    by_rank_.erase({slot.pod_set, std::exchange(slot.rank, rank)});
    by_rank_[{slot.pod_set, rank}] = s;
    out_.changed = true;
  }

  /// The planner does not know which pod has survived on a node that returns, and may move the slot
  /// of that one. The two slots then exchange their ranks.
  void follow_surviving_ranks() {
    for (std::size_t i = 0; i < view_.pods.size(); ++i) {
      const std::size_t used = out_.slot_of[i], own = own_slot(view_.pods[i]);
      if (used == kNoPosition || !is_free(own)) continue;
      std::swap(out_.slots[used].rank, out_.slots[own].rank);
      for (const std::size_t s : {used, own})
        by_rank_[{out_.slots[s].pod_set, out_.slots[s].rank}] = s;
      out_.changed = true;
    }
  }

  /// An empty slot moves to where the pod runs. Without one, the gang gets a further slot if it can
  /// use that.
  std::size_t adopt(const ObservedPod& pod) {
    std::size_t s = is_free(own_slot(pod)) ? own_slot(pod) : other_slot(pod);
    if (s == kNoPosition) s = add_slot(pod, pod.host, charge_for(*pod.shape));
    if (s == kNoPosition) return s;
    out_.slots[s].host = pod.host;
    out_.changed = true;
    return s;
  }

  /// A rank that had finished gets a slot with no charge, which the review then opens. It names the
  /// host of another slot, near which the search begins.
  std::size_t reopen(const ObservedPod& pod) {
    if (pod.pod_set == kNoPosition || restarted_ranks_[pod.pod_set] == 0 || view_.slots.empty())
      return kNoPosition;
    const auto suitability = [&](const Slot& slot) {
      const topology::NodeRecord* node = view_.node_of(slot.host);
      return std::pair(node != nullptr && node->usable(), slot.pod_set == pod.pod_set);
    };
    const auto near = std::max_element(
        view_.slots.begin(), view_.slots.end(),
        [&](const Slot& a, const Slot& b) { return suitability(a) < suitability(b); });
    --restarted_ranks_[pod.pod_set];
    return add_slot(pod, near->host, charge_for({}));
  }

  std::size_t add_slot(const ObservedPod& pod, Symbol host, ShapePtr charged) {
    const std::vector<solver::PodSet>& pod_sets = view_.workload->gang.pod_sets;
    std::size_t p = pod.pod_set;
    for (std::size_t each = 0; pod.pod_set == kNoPosition && each < pod_sets.size(); ++each) {
      if (out_.held[each] < view_.wanted(each) &&
          (p == kNoPosition || pod_sets[each].request == pod.shape->request))
        p = each;
    }
    if (p == kNoPosition || out_.held[p] >= view_.wanted(p)) return kNoPosition;
    std::int64_t rank = pod.rank;
    while (rank < 0 || by_rank_.contains({p, rank})) rank = next_ranks_[p]++;
    ++out_.held[p];
    out_.slots.push_back({p, -1, host, std::move(charged)});
    out_.pod_of.push_back(kNoPosition);
    out_.vacating.push_back(false);
    set_rank(out_.slots.size() - 1, rank);
    return out_.slots.size() - 1;
  }

  const GangView& view_;
  SlotMatching out_;
  std::vector<std::size_t> order_;
  std::map<std::pair<std::size_t, std::int64_t>, std::size_t> by_rank_;
  std::unordered_map<Symbol, std::vector<std::size_t>> by_host_;
  std::map<std::tuple<std::size_t, Fit, const PodShape*>, std::size_t> cursors_;
  std::map<std::size_t, std::int64_t> next_ranks_;
  std::vector<std::int64_t> restarted_ranks_ = view_.restarted_ranks;
};

}  // namespace

SlotMatching match_slots(const GangView& view) { return SlotMatcher(view).run(); }

}  // namespace tessera::core
