// SPDX-License-Identifier: Apache-2.0
// Setup: all of a configuration that decisions depend on, and the engine that it asks for.
//
// A value. It is the body of the row `settings`, so recovery and replay need no file.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "actors/engine/engine.h"
#include "actors/engine/engine_setup.h"
#include "config/settings.h"

namespace tessera::server {

/// What a server does in a Kubernetes cluster.
enum class ClusterRole : std::uint8_t { kNone, kObserver, kStandby, kLeader };

/// What a leader cannot read of its cluster.
struct Visibility {
  bool sees_claims = true;  // false: the cluster does not show its claims, so no gang waits for one
  /// The kinds that define queues and cannot be listed, such as "queues.scheduling.run.ai".
  std::set<std::string> unreadable = {};
  bool expects_queues =
      false;  // The cluster has had queues, so their absence does not turn quota off.
  friend bool operator==(const Visibility&, const Visibility&) = default;
};

struct Setup {
  std::string configuration;  // the text of a file, without the server's parts
  std::string profile = "default";
  bool effects = false;     // somebody is told of admissions, evictions and ends
  std::string writer = {};  // version of the program
  ClusterRole role = ClusterRole::kNone;
  Visibility visibility = {};

  /// False: no gang is admitted.
  bool places() const { return role == ClusterRole::kNone || role == ClusterRole::kLeader; }
  bool manages_pods() const { return role >= ClusterRole::kStandby; }

  /// Gives `profile` to all workloads.
  void drop_partial_rules();

  /// Leaves `writer` empty. `profile` is in `settings`.
  static Setup of(config::Settings settings, std::string profile);
  static Setup of_row(std::string_view body);
  /// Also spells out every default, for those who read the journal.
  std::string row_body(const config::Settings& settings) const;
  friend bool operator==(const Setup&, const Setup&) = default;
};

using core::EngineSetup;
using MakeEngine = std::function<std::unique_ptr<core::Engine>(
    std::shared_ptr<const core::Inventory>, const EngineSetup&)>;

/// A MakeEngine whose engine runs in the calling thread.
std::unique_ptr<core::Engine> local_engine(std::shared_ptr<const core::Inventory> state,
                                           const EngineSetup& setup);

}  // namespace tessera::server
