// SPDX-License-Identifier: Apache-2.0
// Counts how many claims with one DeviceConstraint a node can serve at once. Pure.
#pragma once

#include "ingest/devices/records.h"

namespace tessera::ingest {

/// A device that a claim could get.
struct DeviceCandidate {
  std::string_view driver;
  const Device* device = nullptr;
  std::vector<bool> serves = {};  // It has an entry for each of DeviceConstraint::parts.
};

/// Takes the devices in their order, which may find fewer claims than the best choice would.
std::int64_t claims_served(const DeviceConstraint& constraint,
                           const std::vector<DeviceCandidate>& devices);

}  // namespace tessera::ingest
