// SPDX-License-Identifier: Apache-2.0
// GangSeat: where in its gang a pod belongs that Tessera schedules in a Kubernetes cluster. A
// value.
#pragma once

#include <cstdint>
#include <string>

#include "model/pod_shape.h"

namespace tessera::core {

struct GangSeat {
  std::string namespace_name, pod, pod_uid;
  std::string gang;        // from the linking step, the workload's key; from the server, its uid
  std::string pod_set;     // empty: unknown
  std::int64_t rank = -1;  // in the pod set; -1: it has none
  ShapePtr shape = {};
  friend bool operator==(const GangSeat&, const GangSeat&) = default;
};

}  // namespace tessera::core
