// SPDX-License-Identifier: Apache-2.0
// A gang as a tree: an object of kind GangTree, rows of a table, a graph for Graphviz. Pure.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "output/views/group_report.h"

namespace tessera::output {

nlohmann::ordered_json gang_tree_json(const ShownGang& gang);

/// NAMESPACE WORKLOAD GROUP MINIMUM PODS TOPOLOGY RULE: a row for each group.
void write_tree_table(const std::vector<ShownGang>& gangs, bool headers, const TextSink& out);

/// WORKLOAD GROUP FIELD VALUE PATH FROM: a row for each value that a ResourceInterface gave.
void write_source_table(const std::vector<ShownGang>& gangs, bool headers, const TextSink& out);

void write_tree_graph(const std::vector<ShownGang>& gangs, const TextSink& out);

/// Calls `visit(group, path)` in pre-order. The path of the root is ".", others "worker/worker-0".
void for_each_path(const ingest::GroupDraft& group,
                   const std::function<void(const ingest::GroupDraft&, const std::string&)>& visit,
                   const std::string& path = ".");

}  // namespace tessera::output
