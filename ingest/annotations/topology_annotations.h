// SPDX-License-Identifier: Apache-2.0
// Reads the topology annotations of a pod template into a topology request, and
// checks them as Kueue's webhook does.
//
// Called by the reader of pod templates. The keys are in annotation_keys.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "ingest/fields/field_reader.h"
#include "solver/gang/gang.h"

namespace tessera::ingest {

/// What the annotations of a pod template ask for. `invalid` lists the broken rules,
/// `not_honoured` the phrases for a warning.
struct TopologyReading {
  solver::TopologyRequest request;
  std::string group;
  std::vector<std::string> not_honoured;
  std::vector<Error> invalid;
  std::vector<Error> grouped_slices;  // Only Kueue before 0.20 has these rules.
};
/// Reads metadata.annotations of a pod template. An unknown key under a known prefix gets a warning
/// that names the nearest key. `path`: where `metadata` is ("spec.template.metadata"). `count`:
/// pods of the pod set, which bounds a slice. `default_slice_size`: the slice size if only a level
/// is given, for kinds that have a natural slice (JobSet: the pods of one child job); without it
/// the rule that a slice needs a size refuses the level.
TopologyReading read_topology_annotations(FieldReader& context, const ObjectHeader& header,
                                          reader::Value metadata, const std::string& path,
                                          std::int64_t count,
                                          std::optional<std::int64_t> default_slice_size = {});

/// Reads tessera.dev/balance of the `annotations` at `path`, after the slices of the request.
void read_balance(FieldReader& context, const ObjectHeader& header, reader::Value annotations,
                  const std::string& path, std::vector<Error>& invalid,
                  solver::TopologyRequest& request);

}  // namespace tessera::ingest
