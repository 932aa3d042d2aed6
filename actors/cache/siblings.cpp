// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/siblings.h"

#include <set>

#include "model/nvlink_domains.h"
#include "model/siblings.h"

namespace tessera::core {
namespace {

bool is_before(const DomainCounts::Entry& entry, Symbol domain) {
  return entry.first.id() < domain.id();
}

/// A gang that is spread itself counts only with the pod sets that are spread.
bool is_spread_part(const Workload& workload, const std::string& pod_set) {
  const auto own =
      std::find_if(workload.sibling_rules.begin(), workload.sibling_rules.end(),
                   [](const SiblingRule& each) { return each.kind == SiblingRule::Kind::kShare; });
  return own == workload.sibling_rules.end() || own->binds(pod_set);
}

}  // namespace

void DomainCounts::add(Symbol domain, std::int64_t count) {
  auto at = std::lower_bound(entries_.begin(), entries_.end(), domain, is_before);
  if (at == entries_.end() || at->first != domain) at = entries_.emplace(at, domain, 0);
  at->second += count;
  if (at->second <= 0) entries_.erase(at);
}

void DomainCounts::add(const SiblingRule& rule, const Workload& workload,
                       const Admission& admission, const NodeOfHost& node_of, int sign) {
  const bool counts_gangs = rule.kind == SiblingRule::Kind::kShare;
  DomainNames of_gang;
  for (const solver::PodSet& pod_set : workload.gang.pod_sets) {
    std::int64_t left = selected_pods(rule, workload, pod_set, INT64_MAX);
    if (left == 0 || (counts_gangs && !is_spread_part(workload, pod_set.name))) continue;
    for_each_domain(pod_set, admission, rule.level, node_of, [&](Symbol domain, std::int64_t pods) {
      pods = std::min(pods, left);
      left -= pods;
      if (pods > 0 && !counts_gangs) add(domain, sign * pods);
      if (pods > 0 && counts_gangs) of_gang.insert(domain);
    });
  }
  for (const Symbol domain : of_gang) add(domain, sign);
}

std::int64_t DomainCounts::at(Symbol domain) const {
  const auto found = std::lower_bound(entries_.begin(), entries_.end(), domain, is_before);
  return found != entries_.end() && found->first == domain ? found->second : 0;
}

NodeOfHost EligibleNodes::among(const NodeOfHost& all) const {
  return [this, &all](Symbol host) {
    const topology::NodeRecord* node = all(host);
    return node == nullptr || !test || test(*node) ? node : nullptr;
  };
}

const DomainCounts& Siblings::counts(const std::string& namespace_name, const SiblingRule& rule,
                                     const EligibleNodes& eligible) {
  const std::string scope = rule.namespaces.empty() ? namespace_name : "";
  if (new_tallies_left_ == 0) drop_unasked();
  const auto [at, is_new] = tallies_[scope].try_emplace(counting_key(rule) + eligible.key);
  Tally& tally = at->second;
  tally.is_asked = true;
  if (!is_new) return tally.counts;
  --new_tallies_left_;
  tally.rule = rule;
  tally.eligible = eligible;
  follows_taints_ = follows_taints_ || rule.honors_taints;
  for (const auto& [id, gang] : gangs_) {
    if (reaches(rule, scope, gang.workload->namespace_name))
      tally.counts.add(rule, *gang.workload, *gang.admission, eligible.among(node_of_), 1);
  }
  for (auto pod = pods_.lower_bound(PodName(scope, ""));
       pod != pods_.end() && (scope.empty() || (*pod)->namespace_name == scope); ++pod) {
    if (reaches(rule, scope, (*pod)->namespace_name)) count(**pod, 1, tally);
  }
  return tally.counts;
}

void Siblings::forget_taints() {
  if (!std::exchange(follows_taints_, false)) return;
  for (auto& [scope, own] : tallies_)
    std::erase_if(own, [](const auto& each) { return each.second.rule.honors_taints; });
}

/// The rules of waiting gangs are asked for again and again, so they stay however many they are.
void Siblings::drop_unasked() {
  constexpr std::size_t kLeastBetweenDrops = 256;
  new_tallies_left_ = kLeastBetweenDrops;
  for (auto& [scope, own] : tallies_) {
    std::erase_if(own, [](const auto& each) { return !each.second.is_asked; });
    for (auto& [key, tally] : own) tally.is_asked = false;
    new_tallies_left_ += own.size() / 2;
  }
  std::erase_if(tallies_, [](const auto& each) { return each.second.empty(); });
}

std::vector<const SiblingRule*> Siblings::terms_about(const Workload& workload) {
  if (!terms_) {
    terms_.emplace();
    for (const auto& [id, gang] : gangs_) count_terms(reversed_terms(*gang.workload), 1);
    for (const PodPtr& pod : pods_) count_terms(reversed_terms(*pod), 1);
  }
  std::vector<const SiblingRule*> found;
  if (terms_->empty()) return found;
  std::set<std::string> values(std::from_range, label_values(workload));
  values.emplace();
  for (const std::string& value : values) {
    const auto alike = terms_->find(value);
    if (alike == terms_->end()) continue;
    for (const auto& [key, term] : alike->second) found.push_back(&term.reverse);
  }
  return found;
}

void Siblings::count_terms(const std::vector<SiblingRule>& rules, int sign) {
  const auto asks_for_one_value = [](const topology::LabelRequirement& each) {
    return each.op == topology::LabelOperator::kIn && each.values.size() == 1;
  };
  for (const SiblingRule& rule : rules) {
    const auto asking = std::ranges::find_if(rule.selector, asks_for_one_value);
    const std::string value = asking == rule.selector.end() ? "" : asking->values[0].str();
    std::map<std::string, Term>& alike = (*terms_)[value];
    const auto own = alike.try_emplace(counting_key(rule), Term{rule}).first;
    own->second.holders += sign;
    if (own->second.holders <= 0) alike.erase(own);
    if (alike.empty()) terms_->erase(value);
  }
}

void Siblings::for_each_tally(const std::string& namespace_name,
                              const std::function<void(Tally&)>& visit) {
  for (const std::string& scope : std::set<std::string>{namespace_name, ""}) {
    const auto own = tallies_.find(scope);
    if (own == tallies_.end()) continue;
    for (auto& [key, tally] : own->second) {
      if (reaches(tally.rule, scope, namespace_name)) visit(tally);
    }
  }
}

void Siblings::note(const Admitted& gang, int sign) {
  const Workload& workload = *gang.workload;
  if (terms_) count_terms(reversed_terms(workload), sign);
  if (tallies_.empty()) return;
  for_each_tally(workload.namespace_name, [&](Tally& tally) {
    tally.counts.add(tally.rule, workload, *gang.admission, tally.eligible.among(node_of_), sign);
  });
}

void Siblings::note(const PodRecord& pod, int sign) {
  if (terms_) count_terms(reversed_terms(pod), sign);
  if (tallies_.empty()) return;
  for_each_tally(pod.namespace_name, [&](Tally& tally) { count(pod, sign, tally); });
}

void Siblings::count(const PodRecord& pod, int sign, Tally& tally) {
  if (!selects(tally.rule, pod)) return;
  const std::optional<Symbol> host = pod.node.symbol();
  const topology::NodeRecord* node = host ? tally.eligible.among(node_of_)(*host) : nullptr;
  const auto domain = node == nullptr ? std::nullopt : node->labels.find(tally.rule.level);
  if (!domain) return;
  if (tally.rule.kind == SiblingRule::Kind::kShare && !pod.workload.empty()) {
    const auto at = tally.pods_of_gang.try_emplace({pod.workload, domain->id()}).first;
    const bool was_there = at->second > 0;
    at->second += sign;
    if (was_there && at->second > 0) return;
    if (at->second <= 0) tally.pods_of_gang.erase(at);
  }
  tally.counts.add(*domain, sign);
}

}  // namespace tessera::core
