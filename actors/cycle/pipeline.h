// SPDX-License-Identifier: Apache-2.0
// Pipeline: takes a plan through steps 3 to 5 of a cycle (docs/internals/engine.md). Owners reserve
// the plan and commit its accepted prefix, and the record is published.
//
// One owner: Cycle. At most one plan is with the owners. Does not know queues or phases of gangs.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "actors/cycle/cycle_ports.h"

namespace tessera::core {

/// A plan that the owners have answered.
struct Settlement {
  CycleNumber cycle = 0;
  std::shared_ptr<CycleRecord> record;
  std::shared_ptr<PlanReply> reply;
  TouchedOwners owners;
  /// So many items of the plan are reserved everywhere. The owners gave back the rest.
  std::uint32_t accepted = 0;
};

class Pipeline {
 public:
  /// The ports and the counters outlive the pipeline.
  Pipeline(CyclePorts& ports, EngineCounters& counters) : ports_(&ports), counters_(&counters) {}

  /// True if no plan is with the owners.
  bool is_free() const { return reserving_ == nullptr; }
  /// The gangs of the plan that is with the owners: their admissions may still become void.
  std::vector<GangId> admitted() const;
  /// True if the plan with the owners replaces owners or moves nodes: then no other plan may be
  /// made.
  bool changes_owners() const;

  /// Begins with the plan. True if nodes move first; else to_owners() is next.
  bool begin(CycleNumber cycle, std::shared_ptr<CycleRecord> record,
             std::shared_ptr<PlanReply> reply);
  /// These three return the settlement if no answer is awaited any more.
  std::optional<Settlement> to_owners();
  std::optional<Settlement> on_moved();
  std::optional<Settlement> on_owner(const OwnerReply& reply);
  /// Commits a settled plan and publishes its complete record.
  void close(const Settlement& done);

 private:
  /// A cycle whose plan the owners reserve.
  struct Reserving {
    CycleNumber cycle = 0;
    std::shared_ptr<CycleRecord> record;
    std::shared_ptr<PlanReply> reply;
    TouchedOwners owners = {};
    std::size_t awaited = 0;  // replies
    std::uint32_t accepted = UINT32_MAX;
  };

  Settlement settle();

  CyclePorts* ports_;
  EngineCounters* counters_;
  std::unique_ptr<Reserving> reserving_;
};

}  // namespace tessera::core
