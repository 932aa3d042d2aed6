// SPDX-License-Identifier: Apache-2.0
// kueue.x-k8s.io Workload (v1beta1 and v1beta2): what it asks for, and the state it is in.
//
// Called through ingest/kinds/registry.cpp. One reader for both versions: fields that were renamed
// are read under either name. Of the rules for topology requests, only one applies here: a slice
// needs both a level and a size. The engine checks the others. Whether the queue, the flavors and
// the domains exist is checked later. State is read in ingest/workloads/workload_status.h.
#pragma once

#include "ingest/objects/read_context.h"

namespace tessera::ingest {

void read_workload(ReadContext& context, const ObjectHeader& header, reader::Value root);

}  // namespace tessera::ingest
