// SPDX-License-Identifier: Apache-2.0
// PodShape: what one pod asks for. It is shared, and never changes.
#pragma once

#include <memory>

#include "topology/nodes/amounts.h"
#include "topology/nodes/node_filter.h"

namespace tessera::core {

struct PodShape {
  topology::Amounts request;  // It includes locks, but not the resource "pods".
  topology::Amounts quota;    // This is the request as quota counts it.
  topology::NodeFilter filter = {};
  friend bool operator==(const PodShape&, const PodShape&) = default;
};
using ShapePtr = std::shared_ptr<const PodShape>;

/// Either may be null.
inline bool same_shape(const ShapePtr& a, const ShapePtr& b) {
  return a == b || (a && b && *a == *b);
}

}  // namespace tessera::core
