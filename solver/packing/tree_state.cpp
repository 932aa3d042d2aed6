// SPDX-License-Identifier: Apache-2.0
#include "solver/packing/tree_state.h"

#include <algorithm>
#include <utility>

#include "solver/packing/packing.h"

namespace tessera::solver {
namespace {

/// Takes so many pods off the end of a list.
std::vector<HostPods> take_last(std::vector<HostPods>& list, std::int64_t pods) {
  std::vector<HostPods> out;
  while (pods > 0) {
    out.push_back({list.back().host, std::min(pods, list.back().pods)});
    pods -= out.back().pods;
    list.back().pods -= out.back().pods;
    if (list.back().pods == 0) list.pop_back();
  }
  merge_hosts(out);
  return out;
}

}  // namespace

void merge_hosts(std::vector<HostPods>& list) {
  std::sort(list.begin(), list.end(),
            [](const HostPods& a, const HostPods& b) { return a.host < b.host; });
  std::size_t size = 0;
  for (const HostPods& each : list) {
    if (size > 0 && list[size - 1].host == each.host) {
      list[size - 1].pods += each.pods;
    } else {
      list[size++] = each;
    }
  }
  list.resize(size);
}

std::int64_t pods_in(std::span<const HostPods> list) {
  std::int64_t pods = 0;
  for (const HostPods& each : list) pods += each.pods;
  return pods;
}

TreeState::TreeState(const TreeProblem& problem)
    : problem_(&problem),
      domains_(problem),
      counts_(problem),
      room_(problem),
      quota_(problem.quota),
      placed_(problem.pods.size()),
      below_(problem.groups.size(), 0) {
  for (std::uint32_t leaf = 0; leaf < problem.unbooked.size(); ++leaf) {
    for (const HostPods& on : problem.unbooked[leaf])
      room_.take(on.host, problem.class_of(leaf).need, on.pods);
  }
}

std::int64_t TreeState::room_in(std::uint32_t leaf, Scope scope) {
  const PodClass& pods = problem_->class_of(leaf);
  std::int64_t sum = 0;
  for (const std::uint32_t host : hosts_of(*problem_, scope)) {
    if (!pods.bars(host) && domains_.admits(problem_->pods[leaf].group, host))
      sum += room_.fits(host, pods.need);
  }
  return sum;
}

TreeVerdict TreeState::choose_domain(std::uint32_t group, std::uint32_t domain, Steps& steps,
                                     std::int64_t patience) {
  if ((hasty_ && crowded_.contains({problem_->groups[group].required, domain})) ||
      !domains_.allows(group, domain))
    return TreeVerdict::kRefused;
  domains_.choose(group, domain);
  log_.push_back({group, false, {}});
  const TreeExclusive& exclusive = problem_->groups[group].exclusive;
  if (!exclusive.level) return TreeVerdict::kPlaced;
  const Scope owned = domains_.owned(group, domain);
  steps.spend(std::ssize(hosts_of(*problem_, owned)));
  if (!exclusive.everyone) return TreeVerdict::kPlaced;
  // Pods of other groups must leave the domain.
  const Wanted near = competitors(owned);
  steps.spend(std::ssize(near));
  for (const auto& [leaf, pods] : near) {
    for (const HostPods& on : placed_[leaf]) {
      if (domains_.admits(problem_->pods[leaf].group, on.host)) continue;
      if (!hasty_) return pack_again(near, steps, patience);
      pass_over({problem_->groups[group].required, domain});
      return TreeVerdict::kRefused;
    }
  }
  return TreeVerdict::kPlaced;
}

std::int64_t TreeState::quota_allows(std::uint32_t leaf) const {
  return quota_.empty() ? INT64_MAX
                        : PrivateRoom::pods_that_fit(quota_, problem_->class_of(leaf).quota);
}

std::int64_t TreeState::place_up_to(std::uint32_t leaf, std::int64_t most, Steps& steps) {
  std::vector<HostPods> found = choose_hosts({*problem_, domains_, counts_, room_, filled_}, leaf,
                                             std::min(most, quota_allows(leaf)), steps);
  const std::int64_t pods = pods_in(found);
  if (pods == 0) return 0;
  for (const HostPods& on : found) room_.take(on.host, problem_->class_of(leaf).need, -on.pods);
  found.insert(found.end(), placed_[leaf].begin(), placed_[leaf].end());
  merge_hosts(found);
  steps.spend(std::ssize(found) / 2 + 4);
  set_placed(leaf, std::move(found));
  return pods;
}

TreeVerdict TreeState::place(std::uint32_t leaf, std::int64_t pods, Steps& steps,
                             std::int64_t patience) {
  if (pods > quota_allows(leaf)) return TreeVerdict::kRefused;
  const std::int64_t in_all = pods_in(placed_[leaf]) + pods;
  if (place_up_to(leaf, pods, steps) == pods) return TreeVerdict::kPlaced;
  if (!hasty_) return make_room(leaf, in_all, steps, patience);
  constexpr std::int64_t kLongPacking = 500, kNoPacking = 50;
  const std::int64_t before = steps.spent();
  const TreeVerdict verdict = make_room(leaf, in_all, steps, kLongPacking);
  const Scope scope = domains_.scope(problem_->pods[leaf].group);
  const std::int64_t spent = steps.spent() - before;
  if (verdict == TreeVerdict::kBounded ||
      (spent > kNoPacking && (packed_[scope] += spent) > kLongPacking))
    pass_over(scope);
  return verdict == TreeVerdict::kBounded ? TreeVerdict::kRefused : verdict;
}

/// Moves other pods, so that the leaf gets so many in all.
TreeVerdict TreeState::make_room(std::uint32_t leaf, std::int64_t in_all, Steps& steps,
                                 std::int64_t patience) {
  const Scope scope = domains_.scope(problem_->pods[leaf].group);
  Wanted inside = placed_inside(scope), all = competitors(scope);
  inside[leaf] = all[leaf] = in_all;
  steps.spend(4 * std::ssize(all));
  const auto equal = [&](const auto& each) {
    return problem_->pods[each.first].pod_class == problem_->pods[leaf].pod_class;
  };
  if (all.size() > inside.size()) {
    // The pods that cannot leave the scope are few: they are packed first, without the others.
    for (const auto& [other, count] : all) set_placed(other, {});
    const TreeVerdict alone = pack_again(inside, steps, patience);
    if (alone != TreeVerdict::kPlaced) return alone;
  } else if (domains_.plain() && std::all_of(all.begin(), all.end(), equal)) {
    return TreeVerdict::kRefused;  // equal pods take the same room however they lie
  }
  return pack_again(all, steps, patience);
}

/// The leaves with pods whose scope is this one, or inside it.
TreeState::Wanted TreeState::placed_inside(Scope scope) const {
  Wanted out;
  for (TreeLevel level = scope.level; level.level < problem_->runs_of(level).level_count();
       ++level.level) {
    const topology::DomainRange range =
        level ? domains_of(*problem_, scope, level.level) : topology::DomainRange{0, 1};
    const Scope end{level, range.end};
    for (auto at = by_scope_.lower_bound({{level, range.begin}, 0});
         at != by_scope_.end() && at->first < end; ++at) {
      out.emplace(at->second, pods_in(placed_[at->second]));
    }
  }
  return out;
}

/// The leaves with pods that may use a host of the scope, or a host of another such leaf.
TreeState::Wanted TreeState::competitors(Scope scope) const {
  if (by_scope_.empty()) return {};
  const int runs = scope.level.runs;
  if (by_scope_.begin()->first.level.runs != runs || by_scope_.rbegin()->first.level.runs != runs) {
    Wanted all;  // domains of two topologies may always have hosts in common
    for (const auto& [where, leaf] : by_scope_) all.emplace(leaf, pods_in(placed_[leaf]));
    return all;
  }
  for (int level = -1; level < scope.level.level; ++level) {
    const Scope above{{runs, level}, level < 0 ? 0 : domains_of(*problem_, scope, level).begin};
    const auto at = by_scope_.lower_bound({above, 0});
    if (at != by_scope_.end() && at->first == above) return placed_inside(above);
  }
  return placed_inside(scope);
}

TreeState::Lot TreeState::lot_of(std::uint32_t leaf) const {
  const TreePods& pods = problem_->pods[leaf];
  return {domains_.scope(pods.group), pods.pod_class, domains_.plain() ? 0 : pods.group};
}

TreeVerdict TreeState::pack_again(const Wanted& wanted, Steps& steps, std::int64_t patience) {
  constexpr std::int64_t kStepsOfHost = 3, kPasses = 4, kMostHostsInHaste = 1'000;
  std::map<Lot, std::int64_t> lots;
  for (const auto& [leaf, pods] : wanted) lots[lot_of(leaf)] += pods;
  if (own_memo_.contains(lots) || shared_memo_->contains(lots)) return TreeVerdict::kRefused;
  std::vector<PackItem> items;
  std::map<Lot, std::size_t> item_of;
  std::int64_t hosts = 0;
  for (const auto& [lot, count] : lots) {
    const auto& [scope, pod_class, group] = lot;
    const PodClass& pods = problem_->classes[pod_class];
    if (hasty_ && hosts + std::ssize(hosts_of(*problem_, scope)) > kMostHostsInHaste)
      return TreeVerdict::kBounded;
    item_of.emplace(lot, items.size());
    items.push_back({&pods.need, count, {}});
    for (const std::uint32_t host : hosts_of(*problem_, scope)) {
      if (!pods.bars(host) && domains_.admits(group, host)) items.back().hosts.push_back(host);
    }
    hosts += std::ssize(items.back().hosts);
    if (!steps.spend(kStepsOfHost * std::ssize(items.back().hosts))) return TreeVerdict::kBounded;
  }
  for (const auto& [leaf, pods] : wanted) set_placed(leaf, {});
  filled_.clear();
  Steps own = steps.part(topology::saturating_add(patience, kPasses * hosts));
  auto found = pack(items, room_, own);
  steps.spend(own.spent());
  if (own.over()) return TreeVerdict::kBounded;
  if (!found) {
    if (domains_.plain()) own_memo_.insert(std::move(lots));
    return TreeVerdict::kRefused;
  }
  for (auto at = wanted.rbegin(); at != wanted.rend(); ++at) {
    set_placed(at->first, take_last((*found)[item_of.at(lot_of(at->first))], at->second));
  }
  return TreeVerdict::kPlaced;
}

/// Adds the pods of a leaf to all sums, or with -1 takes them out.
void TreeState::apply(std::uint32_t leaf, std::int64_t times) {
  if (placed_[leaf].empty()) return;
  const PodClass& of = problem_->class_of(leaf);
  for (const HostPods& on : placed_[leaf]) room_.take(on.host, of.need, on.pods * times);
  const std::int64_t pods = pods_in(placed_[leaf]) * times;
  if (!quota_.empty()) {
    for (const Need::Part& part : of.quota.parts) quota_[part.row] -= part.value * pods;
  }
  const std::uint32_t group = problem_->pods[leaf].group;
  for (std::uint32_t g = group; g != 0; g = problem_->groups[g].parent) below_[g] += pods;
  below_[0] += pods;
  if (times > 0) {
    by_scope_.emplace(domains_.scope(group), leaf);
  } else {
    by_scope_.erase({domains_.scope(group), leaf});
  }
}

void TreeState::set_placed(std::uint32_t leaf, std::vector<HostPods> pods) {
  apply(leaf, -1);
  log_.push_back({leaf, true, std::exchange(placed_[leaf], std::move(pods))});
  apply(leaf, 1);
}

void TreeState::undo(Mark mark) {
  for (; log_.size() > mark; log_.pop_back()) {
    Undo& last = log_.back();
    if (!last.is_leaf) {
      domains_.take_back(last.number);
      continue;
    }
    apply(last.number, -1);
    placed_[last.number] = std::move(last.before);
    apply(last.number, 1);
    filled_.clear();
  }
}

}  // namespace tessera::solver
