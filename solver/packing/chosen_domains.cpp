// SPDX-License-Identifier: Apache-2.0
#include "solver/packing/chosen_domains.h"

#include <algorithm>

namespace tessera::solver {
namespace {

template <class Test>
bool any_at(const std::unordered_multimap<std::uint32_t, std::uint32_t>& groups, std::uint32_t host,
            Test test) {
  const auto [first, last] = groups.equal_range(host);
  return std::any_of(first, last, [&](const auto& each) { return test(each.second); });
}

}  // namespace

ChosenDomains::ChosenDomains(const TreeProblem& problem)
    : problem_(&problem),
      plain_(problem.runs.size() == 1 &&
             std::none_of(problem.groups.begin(), problem.groups.end(),
                          [](const TreeGroup& group) { return group.exclusive.everyone; })),
      domains_(problem.groups.size()),
      torn_(problem.groups.size(), false) {
  for (std::uint32_t group = 0; group < problem.groups.size(); ++group) {
    for (const std::uint32_t host : problem.groups[group].running) {
      if (!plain_) running_.emplace(host, group);
      for (std::uint32_t g = group; g != 0; g = problem.groups[g].parent) pin(g, host);
      pin(0, host);
    }
  }
}

/// A pod at or below the group runs on the host.
void ChosenDomains::pin(std::uint32_t group, std::uint32_t host) {
  const TreeLevel level = problem_->groups[group].required;
  if (!level) return;
  const std::uint32_t domain = problem_->runs_of(level).domain_of(level.level, host);
  if (domain != topology::DomainRuns::kNone && !domains_[group]) choose(group, domain);
  if (domains_[group] != domain) torn_[group] = true;
}

std::optional<std::pair<std::uint32_t, std::uint32_t>> ChosenDomains::spread_slot(
    std::uint32_t group, std::uint32_t domain) const {
  const TreeGroup& each = problem_->groups[group];
  const TreeLevel level = problem_->groups[each.parent].spread.level;
  if (group == 0 || !level) return std::nullopt;
  return std::pair(each.parent,
                   problem_->runs_of(level).above(each.required.level, domain, level.level));
}

Scope ChosenDomains::owned(std::uint32_t group, std::uint32_t domain) const {
  const TreeGroup& each = problem_->groups[group];
  const TreeLevel level = each.exclusive.level;
  return {level, problem_->runs_of(level).above(each.required.level, domain, level.level)};
}

bool ChosenDomains::allows(std::uint32_t group, std::uint32_t domain) const {
  if (const auto slot = spread_slot(group, domain)) {
    const auto there = spread_.find(*slot);
    if (there != spread_.end() && there->second >= problem_->groups[slot->first].spread.most)
      return false;
  }
  const TreeExclusive& exclusive = problem_->groups[group].exclusive;
  if (!exclusive.level) return true;
  const auto outside = [&](std::uint32_t other) { return !problem_->holds(group, other); };
  const auto unrelated = [&](std::uint32_t other) {
    return outside(other) && !problem_->holds(other, group);
  };
  const auto hosts = hosts_of(*problem_, owned(group, domain));
  return std::none_of(hosts.begin(), hosts.end(), [&](std::uint32_t host) {
    return any_at(owners_, host, unrelated) ||
           (exclusive.everyone && any_at(running_, host, outside));
  });
}

void ChosenDomains::count(std::uint32_t group, std::int64_t times) {
  const auto add = [times](auto& counts, const auto& key) {
    const auto at = counts.try_emplace(key, 0).first;
    at->second += times;
    if (at->second == 0) counts.erase(at);
  };
  if (const auto slot = spread_slot(group, *domains_[group])) add(spread_, *slot);
  for (Scope at{problem_->groups[group].required, *domains_[group]}; at.level; --at.level.level) {
    add(touched_, at);
    at.domain = problem_->runs_of(at.level).level(at.level.level)[at.domain].parent;
  }
}

void ChosenDomains::choose(std::uint32_t group, std::uint32_t domain) {
  domains_[group] = domain;
  count(group, 1);
  if (!problem_->groups[group].exclusive.level) return;
  for (const std::uint32_t host : hosts_of(*problem_, owned(group, domain)))
    owners_.emplace(host, group);
}

void ChosenDomains::take_back(std::uint32_t group) {
  count(group, -1);
  const std::uint32_t domain = *std::exchange(domains_[group], std::nullopt);
  if (!problem_->groups[group].exclusive.level) return;
  for (const std::uint32_t host : hosts_of(*problem_, owned(group, domain))) {
    const auto [first, last] = owners_.equal_range(host);
    owners_.erase(
        std::find_if(first, last, [&](const auto& each) { return each.second == group; }));
  }
}

Scope ChosenDomains::scope(std::uint32_t group, std::optional<int> runs) const {
  Scope out{{runs.value_or(0), -1}, 0};
  for (std::uint32_t g = group;; g = problem_->groups[g].parent) {
    const TreeLevel level = problem_->groups[g].required;
    if (domains_[g] && level.runs == runs.value_or(level.runs)) {
      const Scope own{level, *domains_[g]};
      const bool narrower = level.runs == out.level.runs
                                ? level.level > out.level.level
                                : hosts_of(*problem_, own).size() < hosts_of(*problem_, out).size();
      if (narrower) out = own;
    }
    if (g == 0) return out;
  }
}

bool ChosenDomains::in_domains(std::uint32_t group, std::uint32_t host) const {
  for (std::uint32_t g = group;; g = problem_->groups[g].parent) {
    const TreeLevel level = problem_->groups[g].required;
    if (domains_[g] && problem_->runs_of(level).domain_of(level.level, host) != *domains_[g])
      return false;
    if (g == 0) return true;
  }
}

bool ChosenDomains::repels(std::uint32_t group, std::uint32_t host) const {
  return any_at(owners_, host, [&](std::uint32_t owner) {
    return problem_->groups[owner].exclusive.everyone && !problem_->holds(owner, group);
  });
}

}  // namespace tessera::solver
