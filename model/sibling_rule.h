// SPDX-License-Identifier: Apache-2.0
// SiblingRule: where a gang may be placed, given the domains of its siblings. These are the other
// gangs and bound pods that the rule selects (docs/guide/serving.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "topology/nodes/node_filter.h"

namespace tessera::core {

/// Selectors can test these keys too. None of them is a valid key of a label.
inline constexpr std::string_view kJobKey = "@job",  // Its value is "Kind/name".
    kGangKey = "@gang",                              // Its value is Origin::display().
    kClaimKey = "@claim";                            // Its value is Workload::claimed_domain.

/// A rule with this key selects the gangs and pods that have the same rule. Its value names a
/// claim.
inline constexpr std::string_view kUsesKey = "@uses";
inline constexpr std::string_view kAllNamespaces = "*";

inline constexpr std::int64_t kWholeShare = 1'000'000'000;
/// With this as its `min_domains`, a spread constraint allows each domain `max_skew` siblings.
inline constexpr std::int64_t kUnreachedDomains = INT32_MAX;

struct SiblingRule {
  enum class Kind : std::uint8_t {
    kShare,     // This is Kueue's spreading annotation.
    kSkew,      // This is a topology spread constraint.
    kApart,     // The gang avoids the domains of its siblings.
    kTogether,  // The gang joins them, if it has any.
    kBeside,    // The gang joins them, and waits until it has some.
    kLocked,    // This is kApart by host. A node lock keeps it from the pods with the same term.
    kAlone,     // The gang waits until it has no sibling.
    kRepelled,  // The siblings are those that have this term as kApart or kLocked.
  };

  Kind kind = Kind::kShare;
  bool is_required = true;
  topology::Symbol level = {};  // This is a node label.
  std::vector<topology::LabelRequirement> selector = {};
  std::int64_t share = 0;  // It is a part of kWholeShare.
  /// The share is of the siblings in the same domain of this level, or of all if it is empty.
  topology::Symbol parent = {};
  // These four are the fields of a topology spread constraint.
  std::int64_t max_skew = 0, min_domains = 0;
  bool honors_affinity = true, honors_taints = false;
  /// A spread constraint counts only on the nodes that pass this filter. It has no tolerations.
  topology::NodeFilter nodes = {};
  /// With kRepelled, the term also selects the pods that have it.
  bool is_mutual = false;
  /// With kTogether, a gang without siblings prefers a domain with room for so many GPUs.
  std::int64_t expected_gpus = 0;
  std::vector<std::string> pod_sets = {};    // If it is empty, the rule binds all pod sets.
  std::vector<std::string> namespaces = {};  // It is sorted, or empty for the gang's own.

  bool avoids() const { return kind == Kind::kApart || kind == Kind::kLocked; }
  bool joins() const { return kind == Kind::kTogether || kind == Kind::kBeside; }
  bool binds(std::string_view pod_set) const {
    return pod_sets.empty() ||
           std::find(pod_sets.begin(), pod_sets.end(), pod_set) != pod_sets.end();
  }
  friend bool operator==(const SiblingRule&, const SiblingRule&) = default;
};

/// What the rules of other gangs see of a gang or a bound pod. The texts are packed_labels().
struct SiblingLabels {
  struct Role {
    std::string pod_set;
    topology::AskedText labels;
  };

  topology::AskedText of_job = {};
  topology::AskedText of_pods = {};
  std::vector<Role> roles = {};  // These pod sets have other labels than `of_pods`.

  bool empty() const { return of_job.empty() && of_pods.empty() && roles.empty(); }
};

}  // namespace tessera::core
