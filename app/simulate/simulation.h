// SPDX-License-Identifier: Apache-2.0
// A simulation in virtual time: runs a trace of gangs through an Engine and sums up the outcome.
//
// Called by `simulate` and `tune`. Hands over whole each instant at which gangs arrive or
// end, or at which the driver has a deadline. The driver settles before time goes on, so the
// outcome does not depend on how fast anything ran. Reads no clock. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "actors/engine/engine.h"
#include "app/simulate/cluster_repairs.h"
#include "app/simulate/outages.h"
#include "app/simulate/simulation_result.h"

namespace tessera::core {

Waits percentiles(std::vector<std::int64_t> waits);
SizeClass size_class(std::int64_t gpus);

struct SimulatedEviction {
  GangId gang{};
  const Workload* workload = nullptr;
  std::string reason;
  std::string by = {};  // key() of its preemptor
  double lost_seconds = 0;
};

/// Hears of admissions, evictions and ends when they become durable, in their order.
class SimulationObserver {
 public:
  virtual ~SimulationObserver() = default;
  virtual void admitted(std::int64_t /*now*/, const Admitted& /*gang*/) {}
  virtual void evicted(std::int64_t /*now*/, const SimulatedEviction& /*eviction*/) {}
  /// The grace period of a preempted gang is over.
  virtual void released(std::int64_t /*now*/, GangId /*gang*/, const Workload& /*workload*/) {}
  /// The pods that a preemptor has taken from a gang are gone.
  virtual void shrunk(std::int64_t /*now*/, const Admitted& /*lost*/, const std::string& /*by*/) {}
  virtual void replaced(std::int64_t /*now*/, const Replacement& /*replacement*/,
                        const Workload& /*workload*/) {}
  virtual void finished(std::int64_t /*now*/, GangId /*gang*/, const Workload& /*workload*/) {}
  virtual void recorded(const std::shared_ptr<const CycleRecord>& /*record*/) {}
  /// Before each instant, while the engine stands still. `done` is the share of arrivals and ends
  /// that have happened. False stops the simulation.
  virtual bool goes_on(std::int64_t /*next*/, double /*done*/) { return true; }
  /// Is asked at the end which of these positions in the trace have a gang that could never start.
  virtual std::set<std::size_t> hopeless(std::span<const std::size_t> /*waiting*/) { return {}; }
};

/// `trace` is sorted by time; gangs of one instant arrive in the order of the trace. `observer` may
/// be null. Only gangs of the trace lose pods to `outages`. Without `repairs`, lost nodes are
/// replaced as in the standalone server.
SimulationResult simulate(Engine& driver, const std::vector<Arrival>& trace,
                          const ClusterGpus& cluster, SimulationObserver* observer = nullptr,
                          std::span<const Outage> outages = {}, const config::Profile& profile = {},
                          ClusterRepairs* repairs = nullptr);

}  // namespace tessera::core
