// SPDX-License-Identifier: Apache-2.0
#include "solver/packing/domain_counts.h"

#include <algorithm>

namespace tessera::solver {

void sort_unique(std::vector<std::uint32_t>& numbers) {
  std::sort(numbers.begin(), numbers.end());
  numbers.erase(std::unique(numbers.begin(), numbers.end()), numbers.end());
}

std::span<const std::uint32_t> hosts_of(const TreeProblem& problem, Scope scope) {
  const topology::DomainRuns& runs = problem.runs_of(scope.level);
  return scope.level ? runs.hosts(scope.level.level, scope.domain) : runs.order();
}

topology::DomainRange domains_of(const TreeProblem& problem, Scope scope, int level) {
  const topology::DomainRuns& runs = problem.runs_of(scope.level);
  if (!scope.level) return {0, static_cast<std::uint32_t>(runs.level(level).size())};
  if (scope.level.level < level) return runs.inside(scope.level.level, scope.domain, level);
  const std::uint32_t above = runs.above(scope.level.level, scope.domain, level);
  return {above, above + 1};
}

std::vector<std::uint32_t> domains_holding(const TreeProblem& problem, TreeLevel level,
                                           std::span<const std::uint32_t> hosts) {
  std::vector<std::uint32_t> out;
  for (const std::uint32_t host : hosts) {
    const std::uint32_t domain = problem.runs_of(level).domain_of(level.level, host);
    if (domain != topology::DomainRuns::kNone) out.push_back(domain);
  }
  sort_unique(out);
  return out;
}

DomainCounts::DomainCounts(const TreeProblem& problem) : problem_(&problem) {
  for (const TreeGroup& group : problem.groups) {
    running_.insert(running_.end(), group.running.begin(), group.running.end());
  }
  sort_unique(running_);
}

const std::vector<std::uint32_t>& DomainCounts::running_in(TreeLevel level) {
  const auto [at, fresh] = running_in_.try_emplace(level);
  if (fresh) at->second = domains_holding(*problem_, level, running_);
  return at->second;
}

std::int64_t DomainCounts::groups_in(std::uint32_t pod_class, std::int64_t pods, TreeLevel level,
                                     topology::DomainRange domains) {
  const CountedPods& known = problem_->classes[pod_class].counted;
  std::int64_t groups = 0;
  if (!known.has(level)) {
    for (std::uint32_t d = domains.begin; d < domains.end; ++d)
      groups += count(pod_class, {level, d}) / pods;
    return groups;
  }
  for (std::uint32_t d = domains.begin; d < domains.end; ++d) groups += known.in(level, d) / pods;
  return groups;
}

std::int64_t DomainCounts::on_host(std::uint32_t pod_class, std::uint32_t host) const {
  const PodClass& pods = problem_->classes[pod_class];
  if (pods.need.unknown || pods.bars(host)) return 0;
  std::int64_t most = INT32_MAX;
  for (const Need::Part& part : pods.need.parts) {
    const std::int64_t free = problem_->free(host, part.row);
    if (free < part.value) return 0;
    most = std::min(most, free / part.value);
  }
  return most;
}

std::int64_t DomainCounts::count(std::uint32_t pod_class, Scope scope) {
  std::span<const std::uint32_t> hosts = hosts_of(*problem_, scope);
  if (hosts.size() == 1) return on_host(pod_class, hosts[0]);
  const topology::DomainRuns& runs = problem_->runs_of(scope.level);
  std::vector<std::int64_t>& level = counted_[{pod_class, scope.level}];
  const std::vector<std::uint32_t>* only = problem_->classes[pod_class].only.get();
  if (level.empty()) {
    level.resize(scope.level ? runs.level(scope.level.level).size() : 1, only != nullptr ? 0 : -1);
    for (const std::uint32_t host : only != nullptr ? *only : std::vector<std::uint32_t>()) {
      const std::uint32_t domain = scope.level ? runs.domain_of(scope.level.level, host) : 0;
      if (domain != topology::DomainRuns::kNone) level[domain] += on_host(pod_class, host);
    }
  }
  if (level[scope.domain] >= 0) return level[scope.domain];
  std::int64_t pods = 0;
  const TreeLevel below{scope.level.runs, scope.level.level + 1};
  if (below.level < runs.levels_above_host()) {
    const topology::DomainRange inside = domains_of(*problem_, scope, below.level);
    for (std::uint32_t d = inside.begin; d < inside.end; ++d) {
      pods += fits(pod_class, {below, d});
      hosts = hosts.subspan(runs.level(below.level)[d].hosts());
    }
  }
  for (const std::uint32_t host : hosts) pods += on_host(pod_class, host);
  return level[scope.domain] = pods;
}

}  // namespace tessera::solver
