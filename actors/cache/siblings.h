// SPDX-License-Identifier: Apache-2.0
// Siblings: how many siblings each domain has, for the rules that gangs have asked about.
//
// ClusterCache owns it, and reports each admitted gang and bound pod that comes or goes. The first
// question about a rule costs a pass over the gangs and pods. From then on, its counts follow by
// deltas until the labels of a node change.
#pragma once

#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "model/admitted.h"
#include "model/broken_hosts.h"
#include "model/pod_record.h"

namespace tessera::core {

/// The domains that have siblings, in the order of their Symbol::id().
class DomainCounts {
 public:
  using Entry = std::pair<Symbol, std::int64_t>;

  void add(Symbol domain, std::int64_t count);
  /// Adds the siblings that one gang stands for. `sign` is 1 or -1.
  void add(const SiblingRule& rule, const Workload& workload, const Admission& admission,
           const NodeOfHost& node_of, int sign);
  std::int64_t at(Symbol domain) const;
  const std::vector<Entry>& entries() const { return entries_; }

 private:
  std::vector<Entry> entries_;
};

/// The nodes on which a spread constraint counts. Equal keys stand for equal tests.
struct EligibleNodes {
  std::string key;
  std::function<bool(const topology::NodeRecord&)> test;  // If it is empty, all nodes pass.

  /// The result does not know the other nodes. It refers to this and to `all`.
  NodeOfHost among(const NodeOfHost& all) const;
};

class Siblings {
 public:
  using Gangs = std::unordered_map<GangId, Admitted>;

  /// Both containers outlive this.
  Siblings(const Gangs& gangs, const SortedPods& pods, NodeOfHost node_of)
      : gangs_(gangs), pods_(pods), node_of_(std::move(node_of)) {}

  /// The result is valid until the next call of any member.
  const DomainCounts& counts(const std::string& namespace_name, const SiblingRule& rule,
                             const EligibleNodes& eligible);
  /// Returns the reversed_terms() of all gangs and pods that may select the workload.
  std::vector<const SiblingRule*> terms_about(const Workload& workload);
  void note(const Admitted& gang, int sign);
  void note(const PodRecord& pod, int sign);
  void forget() { tallies_.clear(); }
  /// The taints or the health of a node have changed.
  void forget_taints();

 private:
  struct Tally {
    SiblingRule rule;
    EligibleNodes eligible = {};
    DomainCounts counts = {};
    /// Under a rule of shares, the pods of one gang in one domain are one sibling.
    std::map<std::pair<std::string, std::uint32_t>, std::int64_t> pods_of_gang = {};
    bool is_asked = true;  // Someone has asked for it since the last drop_unasked().
  };
  struct Term {
    SiblingRule reverse;
    std::int64_t holders = 0;
  };
  /// The first key is a label value that the term asks for, or empty. The second is counting_key().
  using Terms = std::unordered_map<std::string, std::map<std::string, Term>>;

  void drop_unasked();
  void count(const PodRecord& pod, int sign, Tally& tally);
  void count_terms(const std::vector<SiblingRule>& rules, int sign);
  void for_each_tally(const std::string& namespace_name, const std::function<void(Tally&)>& visit);

  const Gangs& gangs_;
  const SortedPods& pods_;
  NodeOfHost node_of_;
  /// They are by namespace and rule. The rules that name their namespaces have an empty one.
  std::unordered_map<std::string, std::map<std::string, Tally>> tallies_;
  std::size_t new_tallies_left_ = 0;  // At 0, drop_unasked() is due.
  bool follows_taints_ = false;       // Some tally may depend on them.
  std::optional<Terms> terms_;        // It exists from the first question on.
};

}  // namespace tessera::core
