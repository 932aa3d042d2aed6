// SPDX-License-Identifier: Apache-2.0
// Items as the rows of a meta.k8s.io Table, which kubectl and `tessera get` print. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "server/api/item.h"

namespace tessera::api {

/// The annotation of a Node in which `tessera drain` keeps its reason.
inline constexpr const char* kDrainReason = "tessera.dev/drain-reason";

/// The value of `columnDefinitions`. Columns of priority 1 are for `-o wide`.
std::string table_columns(const live::ApiKind& kind);
/// One entry of `rows`. `now`: nanoseconds since the epoch. `whole`: with all of the object, and
/// not its metadata alone. A `reason` replaces that of the item's gang.
std::string table_row(const Item& item, std::uint64_t version, std::int64_t now, bool whole,
                      core::Reason reason = core::Reason::kNone, bool never_fits = false);

/// Waits, Placed, Running, Evicting, Finished or Invalid.
std::string state_of(const core::WorkloadState& gang);
/// Why it waits or is evicted. Empty: it does neither.
std::string reason_of(const core::WorkloadState& gang);
/// Its hosts or other leaves, folded, and cut after 200 characters.
std::string places_of(const core::WorkloadState& gang);

}  // namespace tessera::api
