// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/repair/slot_moves.h"

#include <map>

namespace tessera::core {
namespace {

using RunsByRank = std::map<std::int64_t, std::pair<solver::RankRun, Slot*>>;

/// The searches need whole slices. A rank without a slot counts as lying beside a kept pod of its
/// smallest slice that has slots. If all of those move, it is open too.
solver::RankRun filler_for(std::int64_t rank, const RunsByRank& runs,
                           std::span<const solver::SliceLayer> layers) {
  for (auto layer = layers.rbegin(); layer != layers.rend(); ++layer) {
    const std::int64_t size = std::max<std::int64_t>(1, layer->size), begin = rank / size * size;
    const auto first = runs.lower_bound(begin), last = runs.lower_bound(begin + size);
    if (first == last) continue;
    const auto kept =
        std::find_if(first, last, [](const auto& each) { return !each.second.first.open; });
    return (kept == last ? first : kept)->second.first;
  }
  return {1, true};
}

}  // namespace

SlotMoves::SlotMoves(const Workload& workload, const Admission& held, std::size_t round,
                     SlotFilter chosen)
    : workload_(workload),
      held_(held),
      slots_(slots_of(held)),
      chosen_(std::move(chosen)),
      shapes_(held.pod_sets.size()),
      counts_(shapes_.size()),
      new_flavors_(shapes_.size()),
      opened_(shapes_.size()) {
  std::vector<std::vector<ShapePtr>> seen(shapes_.size());
  for (const Slot& slot : slots_) {
    std::vector<ShapePtr>& own = seen[slot.pod_set];
    const auto is_same = [&](const ShapePtr& each) { return same_shape(each, slot.wanted); };
    if (slot.wanted && own.size() <= round && chosen_(slot) &&
        std::none_of(own.begin(), own.end(), is_same))
      own.push_back(slot.wanted);
  }
  for (std::size_t p = 0; p < shapes_.size(); ++p) {
    if (seen[p].size() <= round) continue;
    const PodShape& shape = *(shapes_[p] = seen[p].back());
    workload_.gang.pod_sets[p].request = shape.request;
    workload_.gang.pod_sets[p].filter = shape.filter;
    workload_.quota_requests[p] = shape.quota;
  }
  for (const Slot& slot : slots_) counts_[slot.pod_set] += moves(slot) ? 1 : 0;
}

/// Only the increase is checked, so a queue that is over its quota can still replace a node.
std::optional<FlavorRejection> SlotMoves::charge(const PlanContext& context, const PlanQueue& queue,
                                                 const PassedOver& tried) {
  std::vector<Amounts> more(counts_.size());
  std::vector<std::int64_t> grows(counts_.size());
  for (const Slot& slot : slots_) {
    if (!moves(slot) || !exceeds(slot.wanted->quota, slot.charged->quota)) continue;
    more[slot.pod_set].add(excess_over(slot.wanted->quota, slot.charged->quota));
    grows[slot.pod_set] = 1;
  }
  if (std::count(grows.begin(), grows.end(), 1) == 0) return std::nullopt;
  Workload increase = workload_;
  increase.quota_requests = std::move(more);
  PlanQueue without_pods = queue;  // The number of pods stays the same.
  for (PlanGroup& group : without_pods.groups) std::erase(group.covered, topology::pods_resource());
  const std::span<const Flavor> flavors = context.definitions->flavors;
  PassedOver passed_over = flavors_not_held(&held_, flavors);
  std::erase_if(passed_over, [&](const auto& each) { return runs_again(each.first); });
  passed_over.insert(tried.begin(), tried.end());
  const auto chosen = choose_flavors({&increase, grows, &without_pods, flavors,
                                      &context.worlds->current().ledger(), context.rule()},
                                     passed_over);
  if (const auto* refusal = std::get_if<FlavorRefusal>(&chosen))
    return refusal->rejections.empty() ? FlavorRejection() : refusal->rejections.front();
  for (std::size_t p = 0; p < grows.size(); ++p) {
    const PodSetFlavors& own = std::get<FlavorChoice>(chosen).pod_sets[p];
    if (grows[p] == 1 && runs_again(p)) new_flavors_[p] = own.topology;
    for (const auto& [resource, flavor] : own.by_resource) {
      if (!held_.pod_sets[p].flavors.has(resource))
        held_.pod_sets[p].flavors.set(resource, flavors[index(flavor)].name);
    }
  }
  return std::nullopt;
}

bool SlotMoves::runs_again(std::size_t pod_set) const {
  const PodSetAssignment& held = held_.pod_sets[pod_set];
  return held.flavors.empty() &&
         std::all_of(held.slots.begin(), held.slots.end(),
                     [](const SlotRun& run) { return run.wanted && run.charged->quota.empty(); });
}

void SlotMoves::open_ranks(Refit& refit) {
  for (auto first = slots_.begin(), last = first; first != slots_.end(); first = last) {
    const std::size_t p = first->pod_set;
    last = std::find_if(first, slots_.end(), [p](const Slot& each) { return each.pod_set != p; });
    if (refit.choice().pod_sets[p].topology) refit.set_ranks(p, ranks_of(refit, {first, last}));
  }
}

/// Slots of other rounds, and pods that run outside the flavor, constrain nothing.
solver::Ranks SlotMoves::ranks_of(const Refit& refit, std::span<Slot> slots) {
  const std::size_t p = slots[0].pod_set;
  const topology::DomainTree& tree = refit.tree(p);
  RunsByRank runs;
  for (Slot& slot : slots) {
    if (moves(slot)) {
      runs[slot.rank] = {{1, true, refit.rack_of(tree, slot.host)}, &slot};
    } else if (const auto leaf = tree.find_host(slot.host); leaf && !slot.wanted) {
      runs[slot.rank] = {{1, false, tree.domain_of(*leaf)}, nullptr};
    }
  }
  const solver::PodSet& pods = workload_.gang.pod_sets[p];
  const std::int64_t slice = slice_size(pods);
  solver::Ranks ranks;
  for (auto next = runs.begin(); next != runs.end();) {
    const std::int64_t begin = next->first / slice * slice;
    for (std::int64_t rank = begin; rank < begin + slice; ++rank) {
      const bool has_slot = next != runs.end() && next->first == rank;
      const solver::RankRun run =
          has_slot ? next->second.first : filler_for(rank, runs, pods.topology.layers);
      if (run.open) opened_[p].push_back(has_slot ? next->second.second : nullptr);
      if (has_slot) ++next;
      if (ranks.empty() || ranks.back().open != run.open || ranks.back().domain != run.domain)
        ranks.push_back({0, run.open, run.domain});
      ++ranks.back().pods;
    }
  }
  return ranks;
}

void SlotMoves::take(const Refit& refit, solver::Placement placement, Replacement& out) {
  for (std::size_t p = 0; p < opened_.size(); ++p) {
    auto leaf = placement.pod_sets[p].begin();
    for (Slot* slot : opened_[p]) {
      const Symbol host = refit.tree(p).value(refit.tree(p).domain_of(leaf->leaf));
      if (--leaf->pods == 0) ++leaf;
      if (slot == nullptr) continue;
      if (host != slot->host)
        out.moves.push_back({held_.pod_sets[p].name, slot->rank, 1, slot->host, host});
      *slot = {p, slot->rank, host, charge_for(*shapes_[p])};
    }
  }
  out.result = Replacement::Result::kReplaced;
  out.rejection.reset();
  out.admission = std::make_shared<Admission>(with_slots(held_, std::move(slots_)));
}

}  // namespace tessera::core
