// SPDX-License-Identifier: Apache-2.0
// Reads what a pod says about the domains of its siblings: Kueue's spreading annotation, topology
// spread constraints, and the selectors of pod affinity.
//
// Called by read_pod_needs(). Whether a rule suits the whole gang is decided when it is linked
// (ingest/link/sibling_rules.h).
#pragma once

#include "ingest/fields/field_reader.h"
#include "ingest/objects/pod_terms.h"
#include "ingest/objects/written_pod.h"
#include "model/sibling_rule.h"

namespace tessera::ingest {

/// A selector has at most so many keys and values together.
inline constexpr std::size_t kMostSelectorEntries = 256;

/// A spread constraint with this skew only demands its label.
inline constexpr std::int64_t kAnySkew = INT32_MAX;

/// Returns the required rule for a term of a pod in that namespace. Its selector is one that no pod
/// meets if that of the term is absent.
core::SiblingRule rule_of_term(core::SiblingRule::Kind kind, topology::Symbol level,
                               const PodTerm& term, const std::string& namespace_name);
/// Returns true if the rule of a term selects no pod of its own gang, whatever their labels are.
bool spares_own_gang(const core::SiblingRule& rule);
/// Returns why a rule cannot have the selector of this term, or an empty text.
std::string selector_fault(reader::Value written, const PodTerm& term);

/// In a cluster, the copy of a pod has these keys in each spread constraint. The first holds the
/// pod's node selector and affinity without what the connector has added. The second is true if
/// the connector knows that only kube-scheduler can bind the pod.
inline constexpr const char *kWrittenSpecKey = "tesseraWrittenSpec",
                            *kNeedsKubeSchedulerKey = "tesseraNeedsKubeScheduler";

/// Returns the rule of a topology spread constraint in the pod's `spec`, or nothing if it is
/// incomplete.
std::optional<core::SiblingRule> spread_rule(reader::Value spec, reader::Value constraint,
                                             const PodTerm& term, topology::Symbol level);
/// Returns true if the constraint makes kube-scheduler refuse a pod that is restricted to one node,
/// once that node has `maxSkew` siblings. It then sees fewer than `minDomains` domains.
bool misjudges_restricted_pod(reader::Value constraint);
/// Returns a rule that allows each node as many siblings as the `max_skew` of `spread`.
core::SiblingRule limit_for_each_node(const core::SiblingRule& spread);
/// Adds the rules of the annotation to `rules`, or returns what is wrong with it.
std::optional<Error> read_spreading_annotation(FieldReader& context, const ObjectHeader& header,
                                               const WrittenPod& pod,
                                               std::vector<core::SiblingRule>& rules);

}  // namespace tessera::ingest
