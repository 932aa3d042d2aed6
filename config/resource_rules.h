// SPDX-License-Identifier: Apache-2.0
// ResourceRules: which resources of a pod count against quota, and as which resources (`resources`
// of the configuration file, as in Kueue's).
//
// Immutable. Applied by ingest when requests are settled.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "topology/nodes/quantity.h"

namespace tessera::config {

struct ResourceTransformation {
  std::string input;
  bool replaces = false;    // strategy Replace: the input itself is not counted
  std::string multiply_by;  // resource whose amount the input is first multiplied by; empty: none
  std::vector<std::pair<std::string, topology::Quantity>> outputs;  // resource, factor
};

/// The devices of these classes count as the resource `name`.
struct DeviceClassMapping {
  std::string name;
  std::vector<std::string> classes;
};

struct ResourceRules {
  std::vector<std::string> excluded_prefixes;
  std::vector<ResourceTransformation> transformations;

  std::vector<DeviceClassMapping> device_classes;

  /// The resource as which a device class counts; empty: none.
  std::string_view resource_of(std::string_view device_class) const {
    for (const DeviceClassMapping& each : device_classes) {
      if (std::find(each.classes.begin(), each.classes.end(), device_class) != each.classes.end())
        return each.name;
    }
    return device_class == "gpu.nvidia.com" ? "nvidia.com/gpu" : "";
  }

  /// True if quota counts every resource as itself.
  bool empty() const { return excluded_prefixes.empty() && transformations.empty(); }
};

}  // namespace tessera::config
