// SPDX-License-Identifier: Apache-2.0
// What the waits of a gang depend on: the annotations checkpoint-interval, max-patience and
// locality-wait and the label run of tessera.dev, and whether the workload is a service.
#pragma once

#include "ingest/fields/field_reader.h"
#include "model/workload.h"

namespace tessera::ingest {

/// Sets the values that the object declares, and leaves the others as they are.
void read_preemption_hints(const ObjectHeader& header, core::Workload& workload);

/// Returns true if the workloads of that kind are Workload::is_service.
bool is_service_kind(std::string_view group, std::string_view kind);

/// Warns of the values that read_preemption_hints() ignores.
void check_preemption_hints(FieldReader& context, const ObjectHeader& header,
                            reader::Value metadata);

}  // namespace tessera::ingest
