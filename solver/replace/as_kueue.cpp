// SPDX-License-Identifier: Apache-2.0
#include "solver/replace/as_kueue.h"

#include <algorithm>
#include <deque>
#include <map>

#include "solver/counting/request.h"
#include "solver/search/assumed_use.h"
#include "solver/search/place.h"

namespace tessera::solver {
namespace {

using topology::DomainId;

/// The domain in which the lost pods complete a slice, or else that of the required level.
std::optional<DomainId> replacement_domain(const topology::DomainTree& tree, const Ranks& ranks,
                                           const ResolvedRequest& request) {
  const std::optional<DomainId> first = first_kept(ranks);
  const std::int64_t lost = open_pods(ranks);
  if (!first) return std::nullopt;
  if (lost % request.slice_size == 0)
    return request.required ? std::optional(tree.ancestor(*first, request.level)) : std::nullopt;
  const Layer layer = *std::find_if(request.layers.rbegin(), request.layers.rend(),
                                    [&](const Layer& each) { return lost % each.size != 0; });
  std::map<DomainId, std::int64_t> kept;
  for (const RankRun& run : ranks) {
    if (!run.open) kept[tree.ancestor(*run.domain, layer.level)] += run.pods;
  }
  for (const auto& [domain, pods] : kept) {
    if ((pods + lost) % layer.size == 0) return domain;
  }
  return std::nullopt;
}

std::shared_ptr<const FilterClass> only_in(DomainId domain, const FlavorView& view,
                                           const topology::NodeFilter& filter) {
  const topology::DomainTree& tree = view.tree();
  const auto narrowed = std::make_shared<FilterClass>(*view.filter_class(filter));
  CauseCount& outside = narrowed->causes.emplace_back(CauseCount{CauseCount::Kind::kDomain, "", 0});
  const int level = tree.level_of(domain);
  for (std::uint32_t leaf = 0; leaf < tree.leaf_count(); ++leaf) {
    if (narrowed->verdict[leaf] != 0 ||
        tree.ancestor(tree.domain_of(topology::LeafId{leaf}), level) == domain)
      continue;
    narrowed->verdict[leaf] = static_cast<std::uint16_t>(narrowed->causes.size());
    ++outside.leaves;
    ++narrowed->excluded;
  }
  return narrowed;
}

/// The lost pods as a gang. As a part of a slice, they keep the innermost layer that divides them.
Gang lost_part(PodSet pods, std::int64_t lost, bool in_domain) {
  TopologyRequest& request = pods.topology;
  const bool sliced = !request.layers.empty();
  const auto splits = [&](const SliceLayer& each) { return lost % each.size != 0; };
  if (in_domain && std::erase_if(request.layers, splits) > 0 && !request.layers.empty())
    request.layers.erase(request.layers.begin(), request.layers.end() - 1);
  // Kueue refuses a request that has lost its only constraint.
  if (sliced && !request.explicit_request()) request.unconstrained = false;
  pods.count = lost;
  pods.unit.clear();
  return {{std::move(pods)}};
}

}  // namespace

Answer replace_as_kueue(const Gang& gang, std::span<const Ranks> ranks,
                        std::span<const PodSetTarget> targets, topology::Capacity& capacity,
                        const SearchOptions& options) {
  Placement all{std::vector<PodSetPlacement>(ranks.size())};
  std::deque<topology::RowAmounts> requests;
  AssumedUse assumed(capacity);
  for (std::uint32_t p = 0; p < ranks.size(); ++p) {
    const std::int64_t lost = open_pods(ranks[p]);
    if (lost == 0) continue;
    const PodSet& pods = gang.pod_sets[p];
    PodSetTarget target = targets[p];
    const auto request = resolve(pods.topology, target.view->tree().topology());
    const auto* valid = std::get_if<ResolvedRequest>(&request);
    const auto domain =
        valid == nullptr ? std::nullopt : replacement_domain(target.view->tree(), ranks[p], *valid);
    if (domain) target.filter = only_in(*domain, *target.view, pods.filter);
    Answer answer = place_gang(lost_part(pods, lost, domain.has_value()), {&lost, 1}, {&target, 1},
                               capacity, topology::Basis::kFree, options);
    if (auto* refusal = std::get_if<Refusal>(&answer)) {
      refusal->pod_set = p;
      return answer;
    }
    all.pod_sets[p] = std::move(std::get<Placement>(answer).pod_sets[0]);
    requests.push_back(capacity.rows_of(pod_amounts(pods.request)));
    for (const LeafPods& leaf : all.pod_sets[p])
      assumed.take(target.view->cells()[index(leaf.leaf)], requests.back(), leaf.pods);
  }
  return all;
}

}  // namespace tessera::solver
