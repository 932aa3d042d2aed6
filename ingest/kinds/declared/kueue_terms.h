// SPDX-License-Identifier: Apache-2.0
// Takes Kueue's queue and levels from the pods or templates of a gang whose ResourceInterface gives
// none. Users often cannot label the owner itself, because a controller makes it.
#pragma once

#include "ingest/drafts/reading.h"

namespace tessera::ingest {

/// Returns the header of the object with that queue, unless it names one itself or `queue` is
/// empty.
const ObjectHeader& with_queue_label(Reading& in, std::string_view queue);
/// Leaves that share a podset-group-name give their level to their parent. Returns false if an
/// annotation is left without effect.
bool take_kueue_levels(Reading& in, const std::vector<GangMember>& members, GangShape& shape);

}  // namespace tessera::ingest
