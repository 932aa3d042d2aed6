// SPDX-License-Identifier: Apache-2.0
// Booking: the nodes of an admission by rank, and which pod goes to which. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "model/workload_state.h"
#include "server/kubernetes/node_room.h"
#include "server/kubernetes/pod.h"

namespace tessera::kubernetes {

class Booking {
 public:
  using Counts =
      std::vector<std::unordered_map<std::string_view, std::int64_t>>;  // by pod set and node
  struct Target {
    Pod* pod = nullptr;
    std::string node = {};
    std::size_t pod_set = 0;  // position in the admission
    bool behind_own = false;  // a terminating pod of the gang still has its place
  };
  struct Seating {
    std::vector<Target> targets;  // of pods that are not released, by pod set and rank
    /// The places without a released pod.
    Counts open;
    std::int64_t open_places = 0;
    std::vector<Pod*> placeless;  // released pods that terminate, or for which no place is left
  };

  Booking(std::shared_ptr<const core::Workload> workload,
          std::shared_ptr<const core::Admission> admission, const NodeRoom& room);

  const std::shared_ptr<const core::Admission>& admission() const { return admission_; }
  /// By pod set and rank.
  const std::vector<std::vector<std::string>>& nodes() const { return nodes_; }
  /// Of one pod, with its slot.
  const topology::Amounts& request(std::size_t pod_set) const { return requests_[pod_set]; }
  std::int64_t places() const;

  /// A pod goes to the node of its rank. One without a rank, or whose place another pod has, takes
  /// the first open place. A pod for which none is left gets no target.
  Seating seat(const std::map<std::string, Pod*>& members) const;

 private:
  struct Place {
    std::size_t pod_set = SIZE_MAX;
    std::int64_t rank = -1;
  };
  Place place_of(const Pod& pod) const;
  std::vector<Target> targets_of(std::vector<std::pair<Place, Pod*>> waiting, Counts open,
                                 Counts& leaving) const;

  std::shared_ptr<const core::Workload> workload_;
  std::shared_ptr<const core::Admission> admission_;
  std::vector<std::vector<std::string>> nodes_;
  std::vector<topology::Amounts> requests_;
  std::unordered_map<std::string_view, std::size_t> pod_sets_;  // by name
  std::unordered_map<std::string_view, Place> named_pods_;
};

}  // namespace tessera::kubernetes
