// SPDX-License-Identifier: Apache-2.0
// Occupants: the pods of admitted gangs, by cell.
//
// Part of ClusterCache, which makes it when a search first asks for it. Any number of threads may
// read it while it does not change.
#pragma once

#include <span>
#include <vector>

#include "actors/cache/held.h"
#include "model/admitted.h"

namespace tessera::core {

/// It repeats what orders the victims, so that a pass over all racks reads no other memory.
struct Occupant {
  GangId gang{};
  QuotaNode queue{};
  bool is_base = false, has_protected_size = false;
  std::int64_t priority = 0, since = 0, checkpoint_interval = 0;
  const PodRequest* request = nullptr;
  std::int64_t pods = 0;
};

class Occupants {
 public:
  /// The queue of a gang whose queue does not exist.
  static constexpr QuotaNode kNoQueue{UINT32_MAX};

  /// `protected_gpus` is that of the profile.
  Occupants(std::uint32_t cells, std::int64_t protected_gpus)
      : by_cell_(cells), protected_gpus_(protected_gpus) {}

  /// `held` must stay as it is until remove().
  void add(const Admitted& gang, QuotaNode queue, const Held& held) {
    const Workload& workload = *gang.workload;
    const bool is_protected = workload.has_protected_size(protected_gpus_);
    for (const Held::Pods& part : held.pods) {
      by_cell_[index(part.cell)].push_back(
          {gang.gang, queue, workload.is_base_gang(), is_protected, workload.priority, gang.since,
           workload.checkpoint_interval, held.requests[part.pod_set].get(), part.pods});
    }
  }
  void remove(GangId gang, const Held& held) {
    for (const Held::Pods& part : held.pods)
      std::erase_if(by_cell_[index(part.cell)], [gang](const auto& on) { return on.gang == gang; });
  }
  std::span<const Occupant> on(topology::CellId cell) const { return by_cell_[index(cell)]; }

 private:
  std::vector<std::vector<Occupant>> by_cell_;
  std::int64_t protected_gpus_;
};

}  // namespace tessera::core
