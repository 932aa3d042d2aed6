// SPDX-License-Identifier: Apache-2.0
// RackPrices: what one more unit of a preemptor would cost in each domain of the unit's level,
// which is usually the rack.
//
// The candidates of a domain leave in the order of the pool until the unit fits, and those that it
// can spare return, the latest first. A price is computed when it is first asked for.
#pragma once

#include <optional>
#include <vector>

#include "actors/preemption/host_room.h"
#include "actors/preemption/stakes.h"

namespace tessera::core {

/// The cost of evicting some candidates. Earlier members weigh more.
struct VictimPrice {
  std::int64_t borrowed_gpus = 0;  // They are weighted by their queue, and 0 in the first pass.
  std::int64_t highest_rank = 0;
  std::int64_t lost_gpu_seconds = 0, gpus = 0;

  void add(const VictimPrice& more);
  // NOLINTNEXTLINE(modernize-use-nullptr): the 0 is in the comparison that the compiler writes
  friend auto operator<=>(const VictimPrice&, const VictimPrice&) = default;
};

/// The candidates of a search by racks. All three vectors have the same order.
struct VictimPool {
  Candidates candidates;
  std::vector<VictimPrice> prices;
  std::vector<bool> is_available;  // It is false for a candidate that is taken, or was refused.
};

class RackPrices {
 public:
  /// All outlive this. Call forget() when the pool or the room changes.
  RackPrices(const RoomUnit& unit, const VictimPool& pool, const solver::FlavorView& view,
             HostRoom& room, ClusterUsage& usage);

  const RoomUnit& unit() const { return unit_; }
  /// Returns nothing if the unit does not fit even without all available candidates.
  const std::optional<VictimPrice>& price(topology::DomainId domain);
  /// Returns the positions of the candidates that would go, which are not remembered.
  std::optional<std::vector<std::size_t>> victims(topology::DomainId domain);
  /// Forgets the price of the domain of that host, and returns the domain.
  topology::DomainId forget(std::uint32_t leaf);

 private:
  void rule_out_untouched(ClusterUsage& usage);
  bool find_victims(topology::DomainId domain);
  template <bool Counts>
  std::int64_t release(const Stakes::Stake& stake, topology::DomainRange leaves, std::int64_t sign);

  const RoomUnit& unit_;
  const VictimPool& pool_;
  const solver::FlavorView& view_;
  HostRoom& room_;
  const Stakes stakes_;
  const std::uint32_t first_domain_;
  std::vector<std::optional<VictimPrice>> prices_;
  std::vector<bool> is_known_;
  std::vector<const Stakes::Stake*> gone_;  // These are the result of find_victims().
};

}  // namespace tessera::core
