// SPDX-License-Identifier: Apache-2.0
// Annotations of an owner that set one node of its trees, such as
// `topology-required.kai.scheduler/root.workers: rack`.
//
// They go before what a document or a built-in rule says, and count under KAI's rules only. A wrong
// one is a broken rule of the Reading.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "ingest/drafts/constraints.h"

namespace tessera::ingest {

bool is_tree_annotation(std::string_view key);

/// For the finished tree of a built-in rule.
void annotate_tree(Reading& in, GangShape& shape);

/// For the tree of a document. Also gives each level the name of its topology, gives the root the
/// levels of the owner if it has none, and checks all minima.
void settle_declared_tree(Reading& in, GangShape& shape, std::vector<ValueSource>& sources);

/// When all gangs of the owner are made: warns of annotations that found no node.
void warn_unused_tree_annotations(Reading& in);

enum class TopologyPart : std::uint8_t { kName, kRequired, kPreferred };
void set_part(Reading& in, WrittenTopology& topology, TopologyPart part, const Cursor& field);

}  // namespace tessera::ingest
