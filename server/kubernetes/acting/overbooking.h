// SPDX-License-Identifier: Apache-2.0
// Checks an admission that this leader did not decide against all other admissions.
#pragma once

#include <string>
#include <unordered_map>

#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

/// Charges the admission to its queue. Returns false if the queue had less available.
bool add_quota(const core::Admission& admission, core::Ledger& ledger);

/// Returns the quota or the node that has no room for the gang, or an empty text. It visits every
/// gang, and does not count pods that belong to none.
std::string overbooked_by(const core::WorkloadState& gang,
                          const std::unordered_map<std::string, live::GangPtr>& gangs,
                          const Mirror& mirror);

}  // namespace tessera::kubernetes
