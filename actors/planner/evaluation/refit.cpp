// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/refit.h"

#include <algorithm>

#include "actors/cache/places.h"
#include "actors/cache/seating.h"
#include "actors/planner/evaluation/pod_counts.h"
#include "actors/planner/evaluation/tree_placing.h"
#include "solver/lowering/flat_gang.h"
#include "solver/replace/as_kueue.h"
#include "solver/replace/fill_gaps.h"
#include "solver/replace/rest_tree.h"
#include "solver/search/assumed_use.h"
#include "topology/nodes/locks.h"

namespace tessera::core {
namespace {

/// A Workload of Kueue names no hosts if its Topology ends above them. Any host of the domain then
/// stands for its pods.
topology::LeafId leaf_at(const Place& place, const Cluster& cluster, const solver::FlavorView& view,
                         const PodSetAssignment& held) {
  if (place.cell) return topology::LeafId{view.leaf_of(*place.cell)};
  const topology::LeafId unknown{UINT32_MAX};
  if (held.names_hosts() || !view.tree().topology().host_level()) return unknown;
  for (const topology::NodeId node : place.nodes) {
    if (const auto leaf = view.tree().find_host(cluster.nodes()[topology::index(node)].hostname()))
      return *leaf;
  }
  return unknown;
}

}  // namespace

solver::Refusal stale_refusal(std::size_t pod_set, Symbol domain) {
  solver::Refusal refusal;
  refusal.pod_set = static_cast<std::uint32_t>(pod_set);
  refusal.obstacle = solver::Obstacle::kStaleDomain;
  refusal.level_a = domain;
  return refusal;
}

Refit::Refit(const PlanContext& context, const Workload& workload, const Admission& held,
             std::span<const Symbol> lost)
    : context_(context), workload_(workload), held_(held), books_(context.worlds->current()) {
  const std::size_t pod_sets = workload.gang.pod_sets.size();
  choice_.pod_sets.resize(pod_sets);
  targets_.resize(pod_sets);
  ranks_.resize(pod_sets);
  unknown_.resize(pod_sets);
  hidden_.resize(pod_sets);
  for (std::size_t i = 0; i < held.pod_sets.size(); ++i) {
    const std::size_t p = pod_set_of(workload, held.pod_sets[i], i);
    const bool has_ranks = held.pod_sets[i].delayed || !held.pod_sets[i].domains.empty();
    if (p < pod_sets && has_ranks && ranks_[p].empty()) take(p, held.pod_sets[i], lost);
  }
}

void Refit::use(std::size_t pod_set, FlavorId flavor, bool open) {
  choice_.pod_sets[pod_set].topology = flavor;
  choice_.pod_sets[pod_set].open = open;
  targets_[pod_set] = {books_.cluster().view(flavor, open),
                       context_.definitions->flavors[index(flavor)].record.name};
}

void Refit::take(std::size_t p, const PodSetAssignment& held, std::span<const Symbol> lost) {
  const Places places(books_.cluster(), context_.definitions->flavors);
  // A pod set that requests nothing has no flavor, and lies on that of the others.
  std::optional<FlavorId> flavor = places.flavor_of(held);
  for (std::size_t i = 0; held.flavors.empty() && !flavor && i < held_.pod_sets.size(); ++i)
    flavor = places.flavor_of(held_.pod_sets[i]);
  if (!flavor) {
    unknown_[p] = hidden_[p] = held.delayed ? Symbol(held.name) : held.domains[0].values.back();
    return;
  }
  const solver::Gang& gang = workload_.gang;
  use(p, *flavor, gang.is_tree() || books_.cluster().is_open_to(*flavor, gang.pod_sets[p]));
  const solver::FlavorView& view = *targets_[p].view;
  if (held.delayed && held.count > 0) return ranks_[p].push_back({held.count, true});
  ranks_[p].reserve(held.domains.size());
  for (const DomainList::Domain domain : held.domains) {
    const Symbol name = domain.values.back();
    if (held.names_hosts() && std::find(lost.begin(), lost.end(), name) != lost.end()) {
      ranks_[p].push_back({domain.pods, true, rack_of(view.tree(), name)});
      continue;
    }
    const topology::LeafId leaf = leaf_at(places.find(held, domain), books_.cluster(), view, held);
    const bool known = topology::index(leaf) != UINT32_MAX;
    if (!known && !unknown_[p]) unknown_[p] = name;
    if (!(known && view.is_open_to(leaf, workload_.gang.pod_sets[p].filter)) && !hidden_[p])
      hidden_[p] = name;
    if (known) ranks_[p].push_back({domain.pods, false, view.tree().domain_of(leaf)});
  }
}

/// A deleted node has none, although its leaf may still be there: a new engine would not know it.
std::optional<topology::DomainId> Refit::rack_of(const topology::DomainTree& tree,
                                                 Symbol host) const {
  const Cluster& cluster = books_.cluster();
  if (const auto leaf = tree.find_host(host)) {
    if (cluster.tree_hosts().is_deleted(tree.nodes(*leaf).front())) return std::nullopt;
    return tree.parent(tree.domain_of(*leaf));
  }
  const auto node = tree.live() ? std::nullopt : cluster.find_host(host);
  std::vector<Symbol> path;
  if (!node || !tree.path_of(cluster.nodes()[topology::index(*node)], path)) return std::nullopt;
  return tree.find_domain(std::span(path).first(path.size() - 1));
}

void Refit::add(std::size_t pod_set, std::int64_t pods, const PodSetFlavors& flavors) {
  if (!flavors.topology || pods == 0) return;
  use(pod_set, *flavors.topology,
      targets_[pod_set].view == nullptr ? flavors.open : choice_.pod_sets[pod_set].open);
  ranks_[pod_set].push_back({pods, true});
}

void Refit::ignore_unrelated_hosts() {
  const std::vector<solver::PodSet>& pod_sets = workload_.gang.pod_sets;
  for (std::size_t p = 0; p < pod_sets.size(); ++p) {
    bool is_related = false;
    for (std::size_t other = 0; unknown_[p] && other < pod_sets.size(); ++other) {
      const solver::TopologyRequest& asked = pod_sets[other].topology;
      const bool is_same_unit =
          !pod_sets[p].unit.empty() && pod_sets[p].unit == pod_sets[other].unit;
      const bool needs_domain = asked.required || asked.balance || !asked.layers.empty();
      if ((other == p || is_same_unit) && needs_domain && solver::open_pods(ranks_[other]) > 0)
        is_related = true;
    }
    if (!is_related) unknown_[p].reset();
  }
}

std::vector<PodSetDecision> Refit::decided() const {
  std::vector<PodSetDecision> all(ranks_.size());
  for (std::size_t i = 0; i < held_.pod_sets.size(); ++i) {
    const PodSetAssignment& held = held_.pod_sets[i];
    const std::size_t p = pod_set_of(workload_, held, i);
    if (p >= all.size()) continue;
    all[p] = {held.count, held.flavors, targets_[p].flavor, choice_.pod_sets[p].open,
              {},         held.usage};
    for (const solver::RankRun& run : ranks_[p]) {
      if (!run.open) all[p].placement.push_back({tree(p).leaf_of(*run.domain), run.pods});
    }
  }
  return all;
}

bool Refit::can_use_its_hosts() const {
  if (is_stale()) return false;
  for (std::size_t p = 0; p < ranks_.size(); ++p) {
    if (ranks_[p].empty()) continue;
    const auto filter = targets_[p].view->filter_class_of(workload_.gang.pod_sets[p]);
    for (const solver::RankRun& run : ranks_[p]) {
      if (!run.open && filter->verdict[index(tree(p).leaf_of(*run.domain))] != 0) return false;
    }
  }
  return true;
}

solver::Answer Refit::search_as_kueue() {
  for (std::size_t p = 0; p < ranks_.size(); ++p) {
    if (hidden_[p] && (solver::open_pods(ranks_[p]) > 0 || targets_[p].view == nullptr))
      return stale_refusal(p, *hidden_[p]);
  }
  books_.open_locks(workload_.gang);
  return solver::replace_as_kueue(workload_.gang, ranks_, targets_, books_.scratch_capacity(),
                                  context_.planner->for_gang(workload_).options());
}

solver::Answer Refit::search() {
  const solver::Gang& gang = workload_.gang;
  books_.open_locks(gang);
  // The lock that keeps the pods of one gang apart is never booked.
  const Symbol apart = topology::distinct_nodes_lock();
  topology::RowAmounts one_lock;
  solver::AssumedUse locks(books_.scratch_capacity());
  std::vector<std::int64_t> counts;
  for (std::size_t p = 0; p < ranks_.size(); ++p) {
    if (unknown_[p]) return stale_refusal(p, *unknown_[p]);
    counts.push_back(solver::all_pods(ranks_[p]));
    if (gang.pod_sets[p].request.get(apart) == 0) continue;
    if (one_lock.entries.empty()) one_lock = books_.capacity().rows_of({{apart, 1}});
    for (const solver::RankRun& run : ranks_[p]) {
      if (run.open) continue;
      locks.take(targets_[p].view->cells()[index(tree(p).leaf_of(*run.domain))], one_lock, 1);
    }
  }
  if (gang.is_tree()) return search_tree(gang);
  if (std::optional<solver::Answer> answer = search_flat(counts)) return *std::move(answer);
  auto tree =
      solver::tree_of_flat(gang, counts, targets_, context_.planner->for_gang(workload_).options());
  if (auto* fault = std::get_if<solver::Refusal>(&tree)) return std::move(*fault);
  return search_tree(std::get<solver::Gang>(tree));
}

/// Nothing: it takes the search of trees to know.
std::optional<solver::Answer> Refit::search_flat(std::span<const std::int64_t> counts) {
  std::vector<std::size_t> open;
  bool keeps = false;
  for (std::size_t p = 0; p < ranks_.size(); ++p) {
    const std::int64_t pods = solver::open_pods(ranks_[p]);
    if (pods > 0) open.push_back(p);
    keeps = keeps || pods < counts[p];
  }
  if (open.empty()) return solver::Placement{std::vector<solver::PodSetPlacement>(counts.size())};
  const solver::TopologyRequest& asked = workload_.gang.pod_sets[open[0]].topology;
  if (open.size() == 1 && !asked.balance &&
      counts[open[0]] % slice_size_of(workload_.gang, open[0]) == 0)
    return search_one(open[0]);
  if (keeps) return std::nullopt;
  solver::Answer answer =
      context_.planner->place(workload_, counts, choice_, books_, topology::Basis::kFree);
  if (!std::holds_alternative<solver::Placement>(answer)) return std::nullopt;
  return answer;
}

std::optional<solver::Answer> Refit::search_one(std::size_t p) {
  const std::vector<solver::PodSet>& pod_sets = workload_.gang.pod_sets;
  solver::GapProblem problem{
      &pod_sets[p], &targets_[p], &ranks_[p], solver::first_kept(ranks_[p]),
      context_.options->profile.replacement_place == config::ReplacementPlace::kSame};
  solver::PodSet leader;
  for (std::size_t other = 0; !pod_sets[p].unit.empty() && other < pod_sets.size(); ++other) {
    if (other == p || pod_sets[other].unit != pod_sets[p].unit || ranks_[other].empty()) continue;
    if (targets_[other].view != targets_[p].view) return std::nullopt;
    if (!problem.pin) problem.pin = solver::first_kept(ranks_[other]);
    if (!is_leader(workload_.gang, p)) continue;
    problem.pod_set = &(leader = pod_sets[p]);
    leader.topology = {
        pod_sets[other].topology.required, pod_sets[other].topology.preferred, {}, {}};
  }
  solver::Answer answer =
      solver::fill_gaps(problem, books_.scratch_capacity(),
                        context_.planner->for_gang(workload_).options(), &books_.live_index());
  if (auto* refusal = std::get_if<solver::Refusal>(&answer)) {
    refusal->pod_set = static_cast<std::uint32_t>(p);
    return answer;
  }
  std::vector<solver::PodSetPlacement>& placed = std::get<solver::Placement>(answer).pod_sets;
  placed.resize(pod_sets.size());
  std::swap(placed[0], placed[p]);
  return answer;
}

solver::Answer Refit::search_tree(const solver::Gang& tree) {
  const solver::RestTree rest = solver::rest_of_tree(tree, ranks_, targets_);
  solver::Placement all{std::vector<solver::PodSetPlacement>(ranks_.size())};
  if (rest.origin.empty()) return all;
  FlavorChoice choice;
  for (const std::uint32_t p : rest.origin) choice.pod_sets.push_back(choice_.pod_sets[p]);
  const TreeCase of{&workload_, &rest.gang, &choice, &books_, topology::Basis::kFree,
                    &held_,     nullptr,    true};
  solver::Answer answer =
      place_case(context_.planner->for_gang(workload_).tree_rules(), of, solver::TreePart::kMinimum,
                 context_.planner->for_gang(workload_).options());
  if (auto* refusal = std::get_if<solver::Refusal>(&answer)) {
    refusal->pod_set = rest.origin.at(refusal->pod_set);
    refusal->group = 0;
    return answer;
  }
  for (std::size_t part = 0; part < rest.origin.size(); ++part) {
    const solver::PodSetPlacement& leaves = std::get<solver::Placement>(answer).pod_sets[part];
    solver::PodSetPlacement& own = all.pod_sets[rest.origin[part]];
    own.insert(own.end(), leaves.begin(), leaves.end());
  }
  return all;
}

}  // namespace tessera::core
