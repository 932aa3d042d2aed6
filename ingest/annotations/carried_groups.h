// SPDX-License-Identifier: Apache-2.0
// The annotation tessera.dev/groups: the groups of a gang tree on a Kueue Workload, which has no
// field for them. With it `schedule -o json` reads back as the same tree, and a trace can hold
// trees.
//
// Written by output/json, read by the reader of Workload objects. One JSON object for the root,
// with `children` or `podSets` (docs/guide/gang-trees.md). Input may be hostile: a fault makes the
// workload Invalid and leaves its gang flat.
#pragma once

#include <string>
#include <string_view>

#include "ingest/fields/field_reader.h"
#include "model/workload.h"

namespace tessera::ingest {

inline constexpr std::string_view kCarriedGroups = "tessera.dev/groups";

/// The gang is a tree.
std::string carried_groups_text(const solver::Gang& gang);

/// Gives the gang, whose pod sets are read, the groups that the annotation of the object `root`
/// names.
void read_carried_groups(FieldReader& context, const ObjectHeader& header, reader::Value root,
                         core::Workload& workload);

}  // namespace tessera::ingest
