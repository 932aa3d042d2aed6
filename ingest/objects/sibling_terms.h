// SPDX-License-Identifier: Apache-2.0
// Reads what a pod says about the domains of its siblings: Kueue's spreading annotation, topology
// spread constraints, and the selectors of pod affinity.
//
// Called by read_pod_needs(). Whether a rule suits the whole gang is decided when it is linked
// (ingest/link/sibling_rules.h).
#pragma once

#include <functional>

#include "ingest/fields/field_reader.h"
#include "ingest/objects/written_pod.h"
#include "model/sibling_rule.h"

namespace tessera::ingest {

/// A selector has at most so many keys and values together.
inline constexpr std::size_t kMostSelectorEntries = 256;

using PodSelector = std::vector<topology::LabelRequirement>;
/// Returns the value that a label of the pod has or will have.
using OwnLabel = std::function<std::optional<std::string>(std::string_view key)>;

/// Reads the labelSelector and matchLabelKeys of a term or constraint. Returns nothing unless it
/// selects pods of the pod's own namespace in a way that a SiblingRule can.
std::optional<PodSelector> sibling_selector(const ObjectHeader& header, reader::Value term,
                                            const OwnLabel& own_label);

/// Adds the constraints to `rules`. Returns false if some constraint can be no such rule.
bool read_spread_constraints(FieldReader& context, const ObjectHeader& header,
                             const WrittenPod& pod, const OwnLabel& own_label,
                             std::vector<core::SiblingRule>& rules);
/// Adds the rules of the annotation to `rules`, or returns what is wrong with it.
std::optional<Error> read_spreading_annotation(FieldReader& context, const ObjectHeader& header,
                                               const WrittenPod& pod,
                                               std::vector<core::SiblingRule>& rules);

/// Returns the fault of a spread constraint with `DoNotSchedule` whose selector exceeds the limit.
std::optional<Error> oversized_selector(FieldReader& context, const ObjectHeader& header,
                                        const WrittenPod& pod);

}  // namespace tessera::ingest
