// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/growth_step.h"

#include "model/slots.h"
#include "model/wants_more.h"

namespace tessera::core {
namespace {

struct GrowthStep {
  std::int64_t gpus = 0;
  std::vector<std::pair<std::size_t, std::int64_t>> pods = {};  // Each has a pod set and a count.

  void add(const GrowthStep& other) {
    gpus = topology::saturating_add(gpus, other.gpus);
    pods.insert(pods.end(), other.pods.begin(), other.pods.end());
  }
  bool operator<(const GrowthStep& other) const {
    return std::tie(gpus, pods) < std::tie(other.gpus, other.pods);
  }
};

class GrowthSteps {
 public:
  GrowthSteps(const solver::Gang& tree, const Admission& held)
      : tree_(tree), missing_(missing_pods(tree, held)), to_meet_(tree.groups.size()) {
    for (auto g = static_cast<std::uint32_t>(to_meet_.size()); g-- > 0;)
      to_meet_[g] = tree.groups[g].end == g + 1 ? meet_leaf(tree.groups[g]) : meet_children(g);
  }

  /// A group that is not met gets its minimum before anything below it grows.
  std::optional<GrowthStep> smallest() const {
    std::vector<GrowthStep> steps;
    for (std::uint32_t g = 0; g < to_meet_.size();) {
      const solver::GangGroup& group = tree_.groups[g];
      const std::optional<GrowthStep>& needed = to_meet_[g];
      const bool is_met = needed && needed->pods.empty();
      if (needed && !is_met) steps.push_back(*needed);
      for (std::size_t p = group.pods_begin; is_met && p < group.pods_end; ++p) {
        if (missing_[p] > 0) steps.push_back(at_least(p, 1));
      }
      g = is_met ? g + 1 : group.end;
    }
    if (steps.empty()) return std::nullopt;
    return *std::min_element(steps.begin(), steps.end());
  }

 private:
  GrowthStep at_least(std::size_t p, std::int64_t wanted) const {
    const solver::PodSet& own = tree_.pod_sets[p];
    const std::int64_t pods = std::min(missing_[p], std::max(slice_size(own), wanted));
    return {topology::saturating_mul(pods, own.request.get(topology::gpu_resource())), {{p, pods}}};
  }

  std::optional<GrowthStep> meet_leaf(const solver::GangGroup& leaf) const {
    std::int64_t lacks = leaf.min_pods - std::ssize(leaf.running);
    for (std::size_t p = leaf.pods_begin; p < leaf.pods_end; ++p)
      lacks -= tree_.pod_sets[p].count - missing_[p];
    GrowthStep step;
    for (std::size_t p = leaf.pods_begin; p < leaf.pods_end && lacks > 0; ++p) {
      if (missing_[p] > 0) step.add(at_least(p, lacks));
      lacks -= missing_[p];
    }
    return lacks > 0 ? std::nullopt : std::optional(std::move(step));
  }

  std::optional<GrowthStep> meet_children(std::uint32_t g) const {
    std::vector<GrowthStep> children;
    for (std::uint32_t c = g + 1; c < tree_.groups[g].end; c = tree_.groups[c].end) {
      if (const std::optional<GrowthStep>& child = to_meet_[c]) children.push_back(*child);
    }
    const auto needed = static_cast<std::size_t>(tree_.groups[g].min_children);
    if (children.size() < needed) return std::nullopt;
    std::sort(children.begin(), children.end());
    GrowthStep step;
    for (std::size_t c = 0; c < needed; ++c) step.add(children[c]);
    return step;
  }

  const solver::Gang& tree_;
  std::vector<std::int64_t> missing_;
  /// These are the pods that each group lacks for its minimum, or nothing if too few wait.
  std::vector<std::optional<GrowthStep>> to_meet_;
};

}  // namespace

std::optional<std::vector<std::int64_t>> smallest_growth(const solver::Gang& gang,
                                                         const Admission& held) {
  if (!gang.is_tree()) return missing_pods(gang, held);
  const std::optional<GrowthStep> step = GrowthSteps(gang, held).smallest();
  if (!step) return std::nullopt;
  std::vector<std::int64_t> counts(gang.pod_sets.size());
  for (const auto& [p, pods] : step->pods) counts[p] = pods;
  return counts;
}

}  // namespace tessera::core
