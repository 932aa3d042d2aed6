// SPDX-License-Identifier: Apache-2.0
// The annotations by which a gang tree asks for what KAI has no field for: exclusive domains,
// spread, balance, and a minimum in pods at a group of groups (docs/guide/gang-trees.md).
//
// `tessera.dev/exclusive: rack` is about the whole gang, `exclusive.tessera.dev/decode: rack` about
// one group. Called by the reader of PodGroups. A fault makes the workload Invalid. Levels are not
// looked up here.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "ingest/fields/field_errors.h"
#include "solver/gang/gang.h"

namespace tessera::ingest {

enum class GroupWord : std::uint8_t {
  kExclusive,
  kSpread,
  kBalance,
  kMinPods,
  kMaxDomains,  // no annotation of a PodGroup: only carried groups have it
};

/// Where each annotation stands, by group.
using AnnotationPlaces = std::map<std::pair<std::uint32_t, GroupWord>, Where>;

/// `annotations`: those of the object's metadata.
AnnotationPlaces read_group_annotations(FieldReader& context, const ObjectHeader& header,
                                        reader::Value annotations, FieldErrors& errors,
                                        std::vector<solver::GangGroup>& groups);

/// True if read_group_annotations() reads this key.
bool is_group_annotation(std::string_view key);

/// "rack:Everyone", "rack:2": the value of the annotation that asks for what the group has; empty:
/// none.
std::string annotation_value(const solver::GangGroup& group, GroupWord word);
/// Sets what such a value asks for. Returns what is wrong with it, if anything.
std::optional<std::string> set_from_value(GroupWord word, std::string_view value,
                                          topology::NameBudget& names, solver::GangGroup& group);

/// Why a group, with its pods, cannot have its spread or its balance.
std::optional<std::pair<GroupWord, std::string>> group_fault(const solver::Gang& gang,
                                                             std::uint32_t group);

}  // namespace tessera::ingest
