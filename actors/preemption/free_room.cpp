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

/// They are sorted by leaf, so those of one domain are neighbors.
std::vector<FreeRoom::Change> FreeRoom::changes_of(std::span<const Held* const> gangs,
                                                   std::span<const topology::CellId> closed) const {
  std::vector<Change> changes;
  const auto add = [&](topology::CellId cell, const PodRequest* request, std::int64_t pods) {
    const std::uint32_t leaf = need_.view->leaf_of(cell);
    if (leaf == UINT32_MAX) return;
    const DomainId rack = tree_.ancestor(tree_.domain_of(topology::LeafId{leaf}), need_.rack_level);
    changes.push_back({leaf, rack, request, pods});
  };
  for (const topology::CellId cell : closed) add(cell, nullptr, 0);
  for (const Held* held : gangs) {
    for (const Held::Pods& part : held->pods)
      add(part.cell, held->requests[part.pod_set].get(), part.pods);
  }
  if (!std::ranges::is_sorted(changes, {}, &Change::leaf))
    std::ranges::sort(changes, {}, &Change::leaf);
  return changes;
}

std::int64_t FreeRoom::gained_slices(std::span<const Change> changes) const {
  const auto same_rack = [](const Change& a, const Change& b) { return a.rack == b.rack; };
  const auto same_leaf = [](const Change& a, const Change& b) { return a.leaf == b.leaf; };
  std::int64_t slices = 0;
  for (const std::span<const Change> of_rack : changes | std::views::chunk_by(same_rack)) {
    const std::int64_t before = pods_in(of_rack[0].rack);
    std::int64_t after = before;
    for (const std::span<const Change> of_leaf : of_rack | std::views::chunk_by(same_leaf))
      after += pods_after(of_leaf) - pods_in(tree_.domain_of(topology::LeafId{of_leaf[0].leaf}));
    slices += after / need_.slice - before / need_.slice;
  }
  return slices;
}

bool FreeRoom::may_fit_without(std::span<const Held* const> gangs,
                               std::span<const topology::CellId> closed) const {
  const std::int64_t wanted = need_.pods / need_.slice, now = most_slices();
  if (gangs.empty() && now < wanted) return false;
  if (!need_.level) return now + gained_slices(changes_of(gangs, closed)) >= wanted;
  if (now >= wanted) return true;
  const auto domain_of = [this](const Change& each) {
    return tree_.ancestor(each.rack, *need_.level);
  };
  const auto same = [&](const Change& a, const Change& b) { return domain_of(a) == domain_of(b); };
  const auto holds_all = [&](std::span<const Change> of_domain) {
    return slices_in(domain_of(of_domain[0])) + gained_slices(of_domain) >= wanted;
  };
  return std::ranges::any_of(changes_of(gangs, closed) | std::views::chunk_by(same), holds_all);
}

}  // namespace tessera::core
