// SPDX-License-Identifier: Apache-2.0
// GangSeat: where in its gang a pod belongs that Tessera schedules in a Kubernetes cluster. A
// value.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "model/pod_shape.h"

namespace tessera::core {

/// Where the pods of one leaf stand in their gang.
struct LeafPlace {
  std::string path = ".";                    // The names of its groups are joined by slashes.
  std::int64_t first_rank = 0;               // in the whole gang
  std::optional<std::int64_t> segment = {};  // This is set if the leaf lies in a segment.
  std::int64_t first_of_role = 0, slice_size = 0;

  /// Returns the segment or the outermost slice of the pod that has this rank in the leaf.
  std::optional<std::int64_t> segment_of(std::int64_t rank) const {
    return segment || slice_size == 0 ? segment : (first_of_role + rank) / slice_size;
  }
};

struct GangSeat {
  std::string namespace_name, pod, pod_uid;
  std::string gang;        // from the linking step, the workload's key; from the server, its uid
  std::string pod_set;     // empty: unknown
  std::int64_t rank = -1;  // in the pod set; -1: it has none
  ShapePtr shape = {};
  std::shared_ptr<const LeafPlace> place = {};  // It is null if the gang is made of its pods.
  friend bool operator==(const GangSeat&, const GangSeat&) = default;
};

}  // namespace tessera::core
