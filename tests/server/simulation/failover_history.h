// SPDX-License-Identifier: Apache-2.0
// FailoverHistory: what the short random histories share: two replicas, and faults of their leader.
#pragma once

#include <array>

#include "tests/server/simulation/cluster.h"
#include "tests/server/simulation/history.h"

namespace tessera::simulation {

class FailoverHistory : public Cluster {
 public:
  using Cluster::Cluster;

  /// Plays the history. An exception counts as a violation.
  Outcome outcome_of(const std::function<void()>& play) {
    try {
      play();
    } catch (const std::exception& error) {
      network.findings.violation = std::string("crash: ") + error.what();
    }
    return {std::move(network.findings), std::move(network.log)};
  }

 protected:
  void sometime(std::function<void()> event, std::int64_t percent = 100) {
    if (!loop.percent(percent)) return;
    loop.after(loop.between(0, 90 * kSecond), [this, event = std::move(event)] {
      if (!resting_) event();
    });
  }

  /// The leader is killed, paused or stalled. The writes of a stalled leader may arrive after the
  /// failover, and `when_stalled` can give it work.
  void harm_leader(const std::function<void()>& when_stalled = [] {}) {
    Replica& replica = *current_.at(current_[0]->leads() ? 0 : 1);
    if (!replica.process().alive() || replica.process().paused()) return;
    const std::int64_t duration = loop.between(kSecond, 30 * kSecond);
    network.note(replica.process().identity() + " suffers");
    network.lag.add_fault(duration + options_.settings.lease_duration);
    if (loop.percent(30)) return replica.kill();
    if (loop.percent(30)) return replica.process().pause(duration, true);
    replica.api().stall(duration);
    when_stalled();
    loop.after(loop.between(0, 2 * kSecond),
               [&replica, duration] { replica.lease_api().stall(duration); });
  }

  void keep_replicas_running() {
    for (Replica*& replica : current_) {
      if (replica == nullptr || !replica->process().alive()) replica = &start(options_);
    }
    loop.after(loop.between(kSecond, 10 * kSecond), [this] { keep_replicas_running(); });
  }

  ReplicaOptions options_;
  bool resting_ = false;

 private:
  std::array<Replica*, 2> current_{};
};

}  // namespace tessera::simulation
