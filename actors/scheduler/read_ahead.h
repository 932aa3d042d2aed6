// SPDX-License-Identifier: Apache-2.0
// ReadAhead: reads the new objects of a large batch on several threads, before the writes are
// checked one by one. No answer depends on it.
//
// One owner: Scheduler. The objects stand still meanwhile.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "ingest/api/write.h"

namespace tessera::actors {

class ReadAhead {
 public:
  /// Sets Write::ahead. The writes have their uids.
  void read(live::LiveObjects& objects, std::vector<api::Write>& writes,
            const api::WriteBounds& bounds, std::int64_t now);

 private:
  std::vector<std::shared_ptr<live::FamilyReader>> readers_;  // of the other threads
  std::shared_ptr<const core::Inventory> definitions_;        // that these know
};

}  // namespace tessera::actors
