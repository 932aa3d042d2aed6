// SPDX-License-Identifier: Apache-2.0
// StoredUse: the data of the ConfigMap LEASE-usage (docs/internals/fair-use.md).
#pragma once

#include <optional>
#include <string>

#include "config/fair_use.h"
#include "model/use_ledger.h"
#include "server/kubernetes/ports/resource.h"

namespace tessera::kubernetes {

struct StoredUse {
  core::UseRecord record;
  std::optional<config::FairUse> settings = {};
  std::int64_t term = 0;  // The leader of this term wrote it.
};

std::string stored_use_path(const Name& lease);

/// Returns an empty value for a ConfigMap without data. Returns nothing if the data is damaged, or
/// has a time after `latest`.
std::optional<StoredUse> read_stored_use(const std::string& config_map,
                                         std::int64_t latest = INT64_MAX);

/// Returns the ConfigMap with that data. Beyond 512 KiB, it leaves out the idle entries with the
/// least use.
std::string with_stored_use(const std::string& config_map, StoredUse data);

}  // namespace tessera::kubernetes
