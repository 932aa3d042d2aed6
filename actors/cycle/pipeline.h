// SPDX-License-Identifier: Apache-2.0
// Pipeline: takes a plan through steps 3 to 6 of a cycle (docs/internals/engine.md). Owners reserve
// the plan, and the record of its accepted prefix goes to the sink. When the sink has it, owners
// commit, and the record is published.
//
// One owner: Cycle. At most one plan is with the owners; several cycles may wait for the sink. Does
// not know queues or phases of gangs.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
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
  /// The ports and the counters outlive the pipeline. At most `most` cycles are on their way.
  Pipeline(CyclePorts& ports, std::size_t most, EngineCounters& counters)
      : ports_(&ports), most_(most), counters_(&counters) {}

  /// True if no plan is with the owners.
  bool is_free() const { return reserving_ == nullptr; }
  /// Cycles with the owners or the sink.
  std::size_t on_their_way() const { return flights_.size() + (reserving_ ? 1 : 0); }
  bool is_full() const { return on_their_way() >= most_; }
  /// Cycles that wait for the sink.
  std::size_t in_flight() const { return flights_.size(); }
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
  /// Sends the complete record of a settled plan to the sink.
  void close(const Settlement& done);
  void on_recorded(CycleNumber cycle, const std::array<std::uint8_t, 32>& hash);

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
  /// A cycle on its way to being recorded.
  struct Flight {
    std::shared_ptr<CycleRecord> record;
    TouchedOwners owners = {};
    bool recorded = false;
  };

  Settlement settle();
  void publish();

  CyclePorts* ports_;
  std::size_t most_;
  EngineCounters* counters_;
  std::unique_ptr<Reserving> reserving_;
  std::deque<Flight> flights_;
};

}  // namespace tessera::core
