// SPDX-License-Identifier: Apache-2.0
// What the gang API of Kubernetes adds to the gang of a job: the fields of its PodGroups, and those
// of its `spec.scheduling`. docs/reference/workload-kinds.md has the rules.
#pragma once

#include "ingest/drafts/constraints.h"

namespace tessera::ingest {

/// Returns the required level, or null. `spec` is the spec of a PodGroup, or a map like it.
SharedTopology native_level(Reading& in, const Cursor& spec);

/// Notes the disruption mode and the claims. Pods use a claim of their group by naming it too, so
/// it is counted for each pod. That is right for the channel of a ComputeDomain, and too much for
/// any other device.
void note_native_terms(Reading& in, const Cursor& spec);

/// Makes the group require the level. If it has a constraint already, it moves below a new group,
/// and gets `name` unless it has one.
void require_level(GroupDraft& group, SharedTopology level, const std::string& name);

/// Applies Reading::native_groups, and the PodGroups that the job owns or names.
void add_native_groups(Reading& in, GangShape& shape);

/// A job takes the queue of its PodGroup, and a PodGroup without a queue takes that of its jobs.
/// Returns `header`, or a copy of it with those labels.
const ObjectHeader& with_shared_labels(const RuleInput& input, OwnerForest::Node node,
                                       const ObjectHeader& header);

/// Reads `minCount` of a PodGroup's gang policy. Only the policy of a job may omit it.
std::optional<std::int64_t> required_min_count(const Cursor& gang);

}  // namespace tessera::ingest
