// SPDX-License-Identifier: Apache-2.0
// What the groups of a draft ask of the topology: from KAI's annotations, from Kueue's, and from
// fields of a kind.
//
// Called by the rules of kinds. Levels stay as written; ingest/groups/group_levels.h looks them up.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "ingest/drafts/reading.h"

namespace tessera::ingest {

using SharedTopology = std::shared_ptr<const WrittenTopology>;

inline constexpr std::string_view kKaiTopology = "kai.scheduler/topology",
                                  kKaiRequired = "kai.scheduler/topology-required-placement",
                                  kKaiPreferred = "kai.scheduler/topology-preferred-placement";
inline constexpr const char* kNoTopologyNamed =
    "has no effect: no annotation kai.scheduler/topology names the topology of this level "
    "[TopologyMissing]";

/// The topology that the object names, else the only one.
std::optional<Cursor> default_topology(Reading& in);

/// The level that a field names; nothing if it is absent or empty.
std::optional<topology::Symbol> level_at(Reading& in, const Cursor& field);

/// Null without a level. `name` may be absent: then the flavor's topology is meant.
SharedTopology constraint_of(Reading& in, const Cursor& name, const Cursor& required,
                             const Cursor& preferred);

/// The same under KAI's rules. Without `name`: the topology that the object names, else the only
/// one, else a warning and no constraint.
SharedTopology kai_constraint(Reading& in, const Cursor& name, const Cursor& required,
                              const Cursor& preferred);

/// KAI's three annotations in `metadata`; null under Kueue's rules.
SharedTopology kai_constraint(Reading& in, const Cursor& metadata);

/// Gives the levels to the smallest group that holds all pods of the `wanted` roles, which is made
/// under `name` if need be. Returns that group; null if the roles have no leaf.
GroupDraft* constrain_roles(GangShape& shape, const std::function<bool(std::size_t)>& wanted,
                            const std::string& name, SharedTopology levels);

/// True if pod sets alone say all that the shape asks for.
bool is_flat(const GangShape& shape);

/// The level of each role, or of roles with one group name, goes to the group that holds their
/// pods.
void add_kueue_constraints(GangShape& shape, const Where& object);

/// That; under KAI's rules instead, the annotations of the object go to the root, and those of each
/// pod template to the group that holds its pods.
void add_dialect_constraints(Reading& in, GangShape& shape);

}  // namespace tessera::ingest
