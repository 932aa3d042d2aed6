// SPDX-License-Identifier: Apache-2.0
// AllowedDomains: the domains that the siblings of a gang leave to it (docs/internals/engine.md).
//
// Siblings count once they are admitted or have room promised, and no longer once they are being
// evicted. An answer holds only until the next admission, promise or eviction.
#pragma once

#include <vector>

#include "actors/planner/evaluation/plan_context.h"
#include "actors/queues/window.h"
#include "model/sibling_census.h"

namespace tessera::core {

/// What one rule does to the pod sets that it binds.
struct DomainLimit {
  const SiblingRule* rule = nullptr;
  std::vector<Symbol> domains = {};  // These are closed. If the rule joins(), all others are.
  friend bool operator==(const DomainLimit&, const DomainLimit&) = default;
};
/// It is valid as long as the AllowedDomains that has made it.
using Confinement = std::vector<DomainLimit>;

/// Adds node affinity to the pod sets, so that every search keeps the limits.
void confine(const Confinement& limits, Workload& workload);

/// Returns a rule kRepelled for each anti-affinity of others that selects pods of the workload.
std::vector<SiblingRule> repelling_rules(const PlanContext& context, const Workload& workload);
/// Returns true if the domains that the workload may use depend on where others are.
bool is_confined(const PlanContext& context, const Workload& workload);

class AllowedDomains {
 public:
  /// All arguments outlive this. If the gang is admitted, `held` is its admission, and the domains
  /// that it uses stay allowed.
  AllowedDomains(const PlanContext& context, const Workload& workload, const PlanQueue& queue,
                 const Admission* held = nullptr);
  AllowedDomains(const AllowedDomains&) = delete;
  AllowedDomains& operator=(const AllowedDomains&) = delete;

  bool has_rules() const { return !rules_.empty(); }
  /// Returns Hope::repelled_by.
  std::uint64_t repelled_by() const;
  Confinement required() const;
  /// Returns the confinements to try in turn. The first keeps all preferred rules, and the last is
  /// required().
  std::vector<Confinement> choices() const;
  /// The first gang of those that stay together prefers a domain that also has room for the others.
  /// Some of them may wait in `windows`.
  void leave_room_for_siblings(const std::vector<Window>& windows);

  std::vector<SiblingCensus> census() const;
  /// Returns the reason of a gang that required() keeps from starting, and says what binds it.
  std::pair<Reason, std::string> obstacle() const;

 private:
  struct Counted {
    const SiblingRule* rule = nullptr;
    DomainCounts siblings = {};
    DomainNames own = {};
    std::int64_t most = 0;             // A domain with more siblings is closed.
    DomainCounts most_by_parent = {};  // These domains stay open up to so many, if that is more.
    std::optional<Symbol> roomy_domain = {};

    bool is_over(const DomainCounts::Entry& domain, std::int64_t limit) const {
      return domain.second > limit && domain.second > most_by_parent.at(domain.first);
    }
  };

  DomainCounts count(const SiblingRule& rule, const EligibleNodes& eligible = {}) const;
  DomainNames own_domains(const SiblingRule& rule) const;
  EligibleNodes eligible_nodes(const SiblingRule& rule) const;
  void limit_by_share(Counted& counted) const;
  std::int64_t fewest_siblings(const Counted& counted, const EligibleNodes& eligible) const;
  static void add_limit(const Counted& counted, std::int64_t most, Confinement& limits);

  const PlanContext& context_;
  const Workload& workload_;
  const PlanQueue& queue_;
  const Admission* held_;
  std::optional<SiblingRule> claim_rule_;  // It follows from Workload::claimed_domain.
  std::vector<SiblingRule> repelling_;
  std::vector<Counted> rules_;
};

/// Returns true if the node has the labels of a flavor of the queue, and those that the pods
/// select.
bool is_selected_node(const PlanContext& context, const PlanQueue& queue,
                      const topology::NodeFilter& filter, topology::NodeId node);

}  // namespace tessera::core
