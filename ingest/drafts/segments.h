// SPDX-License-Identifier: Apache-2.0
// Segments: runs of consecutive ranks of a role, each a group of its own.
//
// KAI's annotations ask for them on any kind with an index. Kinds with runs of their own (child
// jobs, subgroups, partitions) cut their leaves with cut_leaf().
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "ingest/drafts/constraints.h"

namespace tessera::ingest {

inline constexpr std::string_view kSegmentSize = "kai.scheduler/segment-size";

/// Of the pods of a role, else of its template, else of the object.
Cursor role_annotation(Reading& in, const PodRole& role, std::string_view key);

/// Makes `leaf` a group of leaves "<stem>0", "<stem>1", ... of `size` pods, the last one smaller.
/// Each needs all its pods; the group needs those that its minimum touches. Too many are Invalid at
/// `field`, and the leaf stays.
void cut_leaf(GroupDraft& leaf, std::int64_t size, const std::string& stem, const Cursor& field);

/// cut_leaf() with the minima that the settings ask for, and a warning of a short last segment.
void cut_segments(Reading& in, PodRole& role, GroupDraft& leaf, std::int64_t size,
                  const std::string& stem, const Cursor& field);

/// The children of the group are segments of `size` pods, each with these levels.
void mark_segments(GroupDraft& group, std::int64_t size, const SharedTopology& levels);

/// The levels that KAI's annotations name for the segments of a role: the template's, else the
/// object's. Null under Kueue's rules.
SharedTopology segment_constraint(Reading& in, const PodRole& role);

/// Cuts a leaf of the role as KAI's annotations ask, if they do.
void add_segments(Reading& in, PodRole& role, GroupDraft& leaf, const std::string& stem);

}  // namespace tessera::ingest
