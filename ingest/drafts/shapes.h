// SPDX-License-Identifier: Apache-2.0
// From roles to a finished shape, and the shapes that several kinds share.
//
// Called by the rules of kinds. In a finished shape the groups have different names that are DNS
// labels, and the constraints and segments of the dialect.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "ingest/drafts/roles.h"
#include "ingest/drafts/segments.h"
#include "model/gang_seat.h"

namespace tessera::ingest {

/// A leaf that needs all pods of a role, under the role's name.
GroupDraft leaf_of(const GangShape& shape, std::size_t role);

/// The leaf of the last role, as a child of the root.
GroupDraft& add_leaf(GangShape& shape);

/// The only role is the whole gang.
GroupDraft& make_root_leaf(GangShape& shape);

/// The rule that gives the ranks inside a leaf; nothing if one label cannot.
std::optional<solver::IndexRule> leaf_index(const PodRole& role, const GroupDraft& leaf);

/// The name of a given pod, else the name that its controller will make. `kind` may be null.
std::string name_of_pod(const WorkloadKind* kind, const core::Origin& origin,
                        const solver::PodSet& pods, std::int64_t rank);

/// The pod of that rank in a role of the gang, as its controller will make it.
ExpectedPod expected_pod(const GangDraft& gang, const PodRole& role, std::int64_t rank);

/// Returns the leaves in the order of the gang's ranks.
std::vector<std::pair<const GroupDraft*, core::LeafPlace>> leaf_places(const GangDraft& gang);

/// `segments`: false if the rule has made them itself.
SharedShape finish_shape(Reading& in, GangShape shape, bool segments = true);
/// Warns of Kueue's annotations of pods on the object. finish_shape() calls this.
void warn_annotations_above_pods(Reading& in, const GangShape& shape);

/// `replicas`, if an object may have so many gangs of this shape. Else 1, and they are Invalid.
std::int64_t checked_replicas(const Cursor& field, std::int64_t replicas, const GangShape& shape);

/// A gang without groups of these pods, of which `least` are needed: KAI's default rule.
GangDraft& add_gang_of_pods(Reading& in, PodSpan pods, std::int64_t least,
                            std::string replica = {});

/// A gang for the pod alone. Null: it runs, or it names a group that it waits for.
GangDraft* add_pod_gang(Reading& in, const PodObject& pod);

/// In lower case, with "-" for what a DNS label cannot hold, cut at 63 with a hash.
std::string dns_label(std::string_view name);

}  // namespace tessera::ingest
