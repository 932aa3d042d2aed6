// SPDX-License-Identifier: Apache-2.0
// Reads a PersistentVolumeClaim, a PersistentVolume or a StorageClass.
#pragma once

#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// Adds the object to ReadContext::volume_objects.
void read_volume_object(ReadContext& context, const ObjectHeader& header, reader::Value root);

}  // namespace tessera::ingest
