// SPDX-License-Identifier: Apache-2.0
// Where the pods of one admission are booked: on the domains that it names, wherever these are now
// (Places), and on the nodes where its bound pods run if a domain leaves the node open (Seats).
//
// Called by ClusterUsage. Pure: the same admission, pods and nodes give the same answer, whatever
// else is booked. Bound pods that run where no domain names them are strays: the caller counts them
// where they run, beside the admission.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "actors/cache/accounting.h"
#include "actors/cache/held.h"
#include "actors/cache/places.h"
#include "model/workload.h"

namespace tessera::core {

struct Seating {
  std::vector<Held::Pods> pods;
  bool follows_pods = false;  // see Held
  std::vector<const PodRecord*> strays;
  std::vector<Mismatch> mismatches;
};

/// `held` has the requests and their variants. `pods`: the bound pods of the workload that count by
/// where they run, by name.
Seating seat(const Places& places, const Cluster& cluster, const Workload& workload,
             const Admission& admission, const Held& held, std::span<const PodRecord* const> pods);

/// The strays among `pods` of a workload that holds `held` for `admission`. If each part is on a
/// host, the strays of one node depend on the pods of that node only.
std::vector<const PodRecord*> find_strays(const Cluster& cluster, const Held& held,
                                          const Workload& workload, const Admission& admission,
                                          std::span<const PodRecord* const> pods);

/// Those of the workload's bound pods for which its admission may stand. The members of a gang tree
/// that ran before are in no pod set: they stand for themselves.
std::vector<const PodRecord*> pods_to_seat(const Workload& workload,
                                           std::span<const PodRecord* const> pods);

/// Returns the position in Held::requests for such a pod of that pod set, or their number if none
/// matches.
std::uint32_t request_position(const Held& held, std::uint32_t pod_set, const Amounts& request);

/// The pod set of `workload` that an assignment is about: by name, else by position.
std::size_t pod_set_of(const Workload& workload, const PodSetAssignment& assignment,
                       std::size_t position);

}  // namespace tessera::core
