// SPDX-License-Identifier: Apache-2.0
// FreeRoom: how many equal pods each domain takes now, read from the count index.
//
// In a full cluster, few candidates change few domains. With this, a search need not count the
// others. It is valid until the usage changes or is searched.
#pragma once

#include <span>

#include "actors/cache/cluster_usage.h"
#include "actors/cache/rack_room.h"
#include "solver/search/counted.h"

namespace tessera::core {

class FreeRoom {
 public:
  /// The need has a filter. Both outlive this.
  FreeRoom(const RoomNeed& need, ClusterUsage& usage);

  std::int64_t pods_in(topology::DomainId domain) const { return counted_.table().at(domain).pods; }
  /// Returns false if the pods would not fit if these gangs left and these cells were closed. It
  /// costs what the gangs hold.
  bool may_fit_without(std::span<const Held* const> gangs,
                       std::span<const topology::CellId> closed) const;

 private:
  /// A closed leaf has one without a request.
  struct Change {
    std::uint32_t leaf = 0;
    topology::DomainId rack{};
    const PodRequest* request = nullptr;
    std::int64_t pods = 0;
  };

  std::vector<Change> changes_of(std::span<const Held* const> gangs,
                                 std::span<const topology::CellId> closed) const;
  std::int64_t pods_after(std::span<const Change> of_leaf) const;
  std::int64_t gained_slices(std::span<const Change> changes) const;
  std::int64_t slices_in(topology::DomainId domain) const {
    return counted_.table().at(domain).slices;
  }
  std::int64_t most_slices() const;

  const RoomNeed& need_;
  const topology::DomainTree& tree_;
  const topology::Capacity& capacity_;
  const solver::ResolvedRequest request_;
  const solver::Counted counted_;
};

}  // namespace tessera::core
