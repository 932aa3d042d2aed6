// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/free_room.h"

#include <algorithm>
#include <ranges>

#include "solver/search/level_scan.h"

namespace tessera::core {
namespace {

using topology::DomainId;

/// These two are what the solver asks for the same pods, so the index needs no further key.
solver::CountRequest count_request_of(const RoomNeed& need, const topology::Capacity& capacity) {
  solver::CountRequest request;
  request.view = need.view;
  request.worker_filter = need.filter;
  request.worker.set(topology::pods_resource(), 1);
  for (const auto& [row, amount] : need.per_pod)
    request.worker.set(capacity.resources()[row], amount);
  return request;
}

solver::ResolvedRequest slices_of(const RoomNeed& need) {
  const topology::DomainTree& tree = need.view->tree();
  solver::ResolvedRequest request;
  request.slice_level = need.slice > 1 ? need.rack_level : tree.leaf_level();
  request.slice_size = need.slice;
  request.unit = solver::Units(tree.topology().levels.size());
  return request;
}

}  // namespace

FreeRoom::FreeRoom(const RoomNeed& need, ClusterUsage& usage)
    : need_(need),
      tree_(need.view->tree()),
      capacity_(usage.capacity()),
      request_(slices_of(need)),
      counted_(count_request_of(need, capacity_), request_, capacity_, topology::Basis::kFree,
               usage.live_index().enabled() ? &usage.live_index() : nullptr) {}

/// This leaves out the pod slots, so it is an upper bound.
std::int64_t FreeRoom::pods_after(std::span<const Change> of_leaf) const {
  const std::uint32_t leaf = of_leaf[0].leaf;
  if (need_.filter->verdict[leaf] != 0 || std::ranges::contains(of_leaf, nullptr, &Change::request))
    return 0;
  std::int64_t pods = INT32_MAX;
  for (const auto& [row, amount] : need_.per_pod) {
    std::int64_t free = capacity_.left(row, need_.view->cells()[leaf]);
    for (const Change& each : of_leaf) {
      for (const auto& [own_row, own] : each.request->rows.entries) {
        if (own_row == row)
          free = topology::saturating_add(free, topology::saturating_mul(own, each.pods));
      }
    }
    if (free < amount) return 0;
    pods = std::min(pods, free / amount);
  }
  return pods;
}

/// Returns the slices of the best required domain, or of the whole cluster if none is required.
std::int64_t FreeRoom::most_slices() const {
  if (need_.level) {
    solver::SearchProblem problem;
    problem.tree = &tree_;
    problem.table = &counted_.table();
    problem.request = &request_;
    problem.pods = need_.pods;
    return solver::most_slices(problem, *need_.level);
  }
  std::int64_t sum = 0;
  counted_.table().for_each_with_room(tree_.level(0), [&](DomainId top) { sum += slices_in(top); });
  return sum;
}

bool FreeRoom::may_fit_without(std::span<const Held* const> gangs,
                               std::span<const topology::CellId> closed) const {
  std::vector<Change> changes;
  for (const topology::CellId cell : closed) changes.push_back({need_.view->leaf_of(cell)});
  for (const Held* held : gangs) {
    for (const Held::Pods& part : held->pods)
      changes.push_back(
          {need_.view->leaf_of(part.cell), held->requests[part.pod_set].get(), part.pods});
  }
  std::erase_if(changes, [](const Change& each) { return each.leaf == UINT32_MAX; });
  std::ranges::sort(changes, {}, &Change::leaf);
  const auto above = [this](const Change& change, int level) {
    return tree_.ancestor(tree_.domain_of(topology::LeafId{change.leaf}), level);
  };
  const auto by_level = [&](int level) {
    return std::views::chunk_by([&above, level](const Change& a, const Change& b) {
      return above(a, level) == above(b, level);
    });
  };
  const auto gained_slices = [&](std::span<const Change> of_domain) {
    std::int64_t slices = 0;
    for (const std::span<const Change> of_rack : of_domain | by_level(need_.rack_level)) {
      const std::int64_t before = pods_in(above(of_rack[0], need_.rack_level));
      std::int64_t after = before;
      for (const std::span<const Change> of_leaf : of_rack | by_level(tree_.leaf_level()))
        after += pods_after(of_leaf) - pods_in(above(of_leaf[0], tree_.leaf_level()));
      slices += after / need_.slice - before / need_.slice;
    }
    return slices;
  };
  const std::int64_t wanted = need_.pods / need_.slice;
  if (!need_.level) return most_slices() + gained_slices(changes) >= wanted;
  const auto holds_all = [&](std::span<const Change> of_domain) {
    return slices_in(above(of_domain[0], *need_.level)) + gained_slices(of_domain) >= wanted;
  };
  return most_slices() >= wanted ||
         std::ranges::any_of(changes | by_level(*need_.level), holds_all);
}

}  // namespace tessera::core
