// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/orders.h"

#include <algorithm>
#include <unordered_set>

#include "actors/preemption/stakes.h"

namespace tessera::core {

bool Orders::Stake::operator<(const Stake& other) const {
  return std::tie(other.candidate->evicting, other.amount, lost, candidate) <
         std::tie(candidate->evicting, amount, other.lost, other.candidate);
}

Orders::Orders(Overlay& overlay, const Candidates& pool, std::int64_t now, bool lacks_room)
    : overlay_(overlay), pool_(pool), now_(now), resource_(topology::gpu_resource()) {
  const Demand& demand = overlay.demand();
  const solver::PodSet& pods = demand.workload->gang.pod_sets[demand.pod_set];
  if (pods.request.get(resource_) == 0 && !pods.request.empty())
    resource_ = pods.request.begin()->resource;
  const auto level_of = [&](const std::optional<Symbol>& label) {
    return label && demand.view != nullptr
               ? demand.view->tree().topology().find_level(label->view())
               : std::nullopt;
  };
  const auto& layers = pods.topology.layers;
  const std::optional<int> required =
      level_of(required_level(demand.workload->gang, demand.pod_set).first);
  const std::optional<int> sliced = layers.empty() ? std::nullopt : level_of(layers[0].level);
  if (lacks_room && (sliced || required)) {
    const std::int64_t size = std::max<std::int64_t>(1, sliced ? layers[0].size : demand.pods);
    slices_ = static_cast<std::size_t>(std::max<std::int64_t>(1, demand.pods / size));
    add_stakes(sliced ? *sliced : *required);
    add_offers(required, topology::saturating_mul(pods.request.get(resource_), size));
    add_scopes();
  }
  if (scopes_.empty()) scopes_.emplace_back();
}

void Orders::add_stakes(int level) {
  const solver::FlavorView& view = *overlay_.demand().view;
  const Stakes stakes(pool_, view, level);
  const topology::DomainRange domains = view.tree().level(level);
  stakes_.reserve(pool_.size());
  for (std::uint32_t d = domains.begin; d < domains.end; ++d) {
    const topology::DomainId domain{d};
    const topology::DomainRange leaves = leaves_below(view.tree(), domain);
    for (const Stakes::Stake& each : stakes.in(domain)) {
      Candidate* candidate = pool_[each.member];
      std::int64_t amount = 0;
      for (const Held::Pods& part : each.pods) {
        const std::uint32_t leaf = view.leaf_of(part.cell);
        if (leaf < leaves.begin || leaf >= leaves.end) continue;
        const std::int64_t per_pod =
            candidate->held->requests[part.pod_set]->request.get(resource_);
        amount = topology::saturating_add(amount, topology::saturating_mul(per_pod, part.pods));
      }
      stakes_.push_back({domain, candidate, amount, lost_work(*candidate, now_)});
    }
  }
}

std::int64_t Orders::free_in(topology::DomainId domain) const {
  const solver::FlavorView& view = *overlay_.demand().view;
  const topology::DomainTree& tree = view.tree();
  std::int64_t sum = 0;
  if (tree.level_of(domain) == tree.leaf_level()) {
    if (!tree.exists(domain)) return 0;
    return std::max<std::int64_t>(
        0, overlay_.books().capacity().amount(topology::Basis::kFree, resource_,
                                              view.cells()[index(tree.leaf_of(domain))]));
  }
  for (std::uint32_t d = tree.children(domain).begin; d < tree.children(domain).end; ++d)
    sum = topology::saturating_add(sum, free_in(topology::DomainId{d}));
  return sum;
}

void Orders::add_offers(std::optional<int> required, std::int64_t need) {
  const topology::DomainTree& tree = overlay_.demand().view->tree();
  for (auto begin = stakes_.begin(), end = begin; begin != stakes_.end(); begin = end) {
    const topology::DomainId domain = begin->domain;
    end = std::find_if(begin, stakes_.end(),
                       [&](const Stake& each) { return each.domain != domain; });
    std::sort(begin, end);
    Offer offer;
    if (required && *required <= tree.level_of(domain))
      offer.scope = tree.ancestor(domain, *required);
    offer.enough = offer.begin = static_cast<std::size_t>(begin - stakes_.begin());
    offer.end = static_cast<std::size_t>(end - stakes_.begin());
    std::int64_t free = free_in(domain);
    for (; free < need && offer.enough < offer.end; ++offer.enough) {
      const Stake& stake = stakes_[offer.enough];
      free = topology::saturating_add(free, stake.amount);
      offer.gangs += stake.candidate->evicting ? 0 : 1;
      offer.lost += stake.lost;
    }
    if (free >= need) offers_.push_back(offer);
  }
  std::sort(offers_.begin(), offers_.end(), [](const Offer& a, const Offer& b) {
    return std::tie(a.scope, a.gangs, a.lost, a.begin) <
           std::tie(b.scope, b.gangs, b.lost, b.begin);
  });
}

void Orders::add_scopes() {
  for (std::size_t i = 0; i < offers_.size(); ++i) {
    if (i == 0 || offers_[i].scope != offers_[i - 1].scope) scopes_.push_back({0, 0, i, i});
    Scope& scope = scopes_.back();
    if (scope.end++ - scope.begin >= slices_) continue;
    scope.gangs += offers_[i].gangs;
    scope.lost += offers_[i].lost;
  }
  std::sort(scopes_.rbegin(), scopes_.rend());
}

std::optional<Orders::Order> Orders::next() {
  if (scopes_.empty()) return std::nullopt;
  const Scope scope = scopes_.back();
  scopes_.pop_back();
  Order order;
  std::unordered_set<const Candidate*> seen;
  for (std::size_t o = scope.begin; o < scope.end; ++o) {
    const Offer& offer = offers_[o];
    for (std::size_t s = offer.begin; s < offer.end; ++s) {
      Candidate* each = stakes_[s].candidate;
      if (s < offer.enough) order.first.push_back(each);
      if (!seen.insert(each).second) continue;
      order.near.push_back(each);
      if (s >= offer.enough || o - scope.begin >= slices_ || each->evicting) continue;
      ++order.gangs;
      order.lost += stakes_[s].lost;
    }
  }
  return order;
}

const Candidates& Orders::rest() {
  if (!rest_.empty()) return rest_;
  std::vector<Stake> all;
  for (Candidate* each : pool_) {
    Stake& stake = all.emplace_back(Stake{{}, each, 0, lost_work(*each, now_)});
    for (const PodSetAssignment& pod_set : each->holder->admitted.admission->pod_sets)
      stake.amount = topology::saturating_add(stake.amount, pod_set.usage.get(resource_));
  }
  std::sort(all.begin(), all.end());
  for (const Stake& each : all) rest_.push_back(each.candidate);
  return rest_;
}

/// Whole seconds, so that sums are exact in any order.
double lost_work(const Candidate& candidate, std::int64_t now) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  const Holder& holder = *candidate.holder;
  if (candidate.evicting || candidate.shed != nullptr || holder.since >= now) return 0;
  const std::int64_t seconds = topology::saturating_sub(now, holder.since) / kSecond;
  return static_cast<double>(seconds) * static_cast<double>(holder.gpus);
}

}  // namespace tessera::core
