// SPDX-License-Identifier: Apache-2.0
// ChosenDomains: the domain of each group that has one, and what follows for other groups:
// exclusive domains and spread.
//
// Part of one TreeState. A group whose pods run has their domain from the start. No call costs more
// with more groups. Does not know room, nor other gangs.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "solver/packing/domain_counts.h"

namespace tessera::solver {

class ChosenDomains {
 public:
  explicit ChosenDomains(const TreeProblem& problem);

  /// True if the group has a required level and no domain of it yet.
  bool lacks_domain(std::uint32_t group) const {
    return problem_->groups[group].required && !domains_[group];
  }
  /// True if pods of the group run outside one domain of its level: it can take no more.
  bool torn(std::uint32_t group) const { return torn_[group]; }
  /// False if exclusive groups, pods that run, or the spread of its parent keep the group from
  /// there.
  bool allows(std::uint32_t group, std::uint32_t domain) const;
  void choose(std::uint32_t group, std::uint32_t domain);
  void take_back(std::uint32_t group);

  /// The narrowest domain of the group and the groups above. `runs`: of this topology alone.
  Scope scope(std::uint32_t group, std::optional<int> runs = std::nullopt) const;
  /// What an exclusive group owns if it has this domain.
  Scope owned(std::uint32_t group, std::uint32_t domain) const;
  /// True if a scope alone says where pods may go: one topology, and no group keeps everyone out.
  bool plain() const { return plain_; }
  /// True if pods of the group may go to this host of its scope.
  bool admits(std::uint32_t group, std::uint32_t host) const {
    return plain_ || (in_domains(group, host) && !repels(group, host));
  }
  /// Domains that hold the domain of some group, each with the number of such groups.
  const std::map<Scope, std::int64_t>& touched() const { return touched_; }

 private:
  void pin(std::uint32_t group, std::uint32_t host);
  void count(std::uint32_t group, std::int64_t times);
  std::optional<std::pair<std::uint32_t, std::uint32_t>> spread_slot(std::uint32_t group,
                                                                     std::uint32_t domain) const;
  bool in_domains(std::uint32_t group, std::uint32_t host) const;
  bool repels(std::uint32_t group, std::uint32_t host) const;

  const TreeProblem* problem_;
  bool plain_;
  std::vector<std::optional<std::uint32_t>> domains_;  // by group
  std::vector<bool> torn_;                             // by group
  std::map<Scope, std::int64_t> touched_;
  std::map<std::pair<std::uint32_t, std::uint32_t>, std::int64_t>
      spread_;  // children, by parent and domain
  /// By host: the exclusive groups that own it; the groups that run on it (only if not plain).
  std::unordered_multimap<std::uint32_t, std::uint32_t> owners_, running_;
};

}  // namespace tessera::solver
