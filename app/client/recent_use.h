// SPDX-License-Identifier: Apache-2.0
// Reads the past use of queues from a server or a cluster, and shows it.
//
// Only the main thread calls this, and every failure is thrown as a CommandError.
#pragma once

#include "app/client/live_cluster.h"
#include "app/client/remote.h"
#include "server/kubernetes/leading/stored_use.h"

namespace tessera::app {

/// With kOptional, a ledger that is missing, damaged or forbidden counts as empty.
enum class LedgerNeed : std::uint8_t { kOptional, kRequired };

kubernetes::StoredUse stored_use(Remote& cluster, const LiveFlags& flags, LedgerNeed need);

/// Returns a RecentUseList.
api::Json recent_use(Remote& remote, const LiveFlags& flags, LedgerNeed need);

/// Gives the queues of a QueueUsageList the field recentUse.
void add_recent_use(const api::Json& accounts, api::Json& queues);

/// Shows at least three digits, because the use of a young ledger is a small fraction.
std::string use_text(const api::Json& number);

std::string recent_use_table(const api::Json& accounts, bool headers);

}  // namespace tessera::app
