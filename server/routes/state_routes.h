// SPDX-License-Identifier: Apache-2.0
// The routes about the server as a whole: its state, metrics, journal and snapshots.
#pragma once

#include <string_view>

#include "server/routes/call.h"

namespace tessera::server {

Routed read_statez(Call& call);
Routed read_metrics(Call& call);
Routed read_usage(Call& call);
Routed read_recent_use(Call& call);
Routed read_ledger(Call& call);
Routed read_dump(Call& call);
Routed read_setup(Call& call);
Routed read_journal(Call& call);
Routed read_snapshot(Call& call);
Routed preview_drain(Call& call);
/// /decisions/SEQ
Routed read_decision(Call& call, std::string_view seq);

}  // namespace tessera::server
