// SPDX-License-Identifier: Apache-2.0
// Replica: one simulated process of `tessera serve`, with the real connector, intake and engine.
// Its journal is a list of rows in memory.
#pragma once

#include "server/kubernetes/connector.h"
#include "tests/server/simulation/network.h"

namespace tessera::core {
class LocalEngine;
}

namespace tessera::simulation {

struct ReplicaOptions {
  std::string profile = "default";
  config::ServerSettings settings = {};
  server::Rows journal = {};  // of an earlier process
  bool disk_full = false;
  std::string configuration = {};      // These are further lines of the file.
  std::string open_slots = "Preempt";  // It applies to the profiles that are not built in.
  std::int64_t least_commit_time = 0;
  std::int64_t protected_gpus = 0;     // It applies to the profiles that are not built in.
  std::int64_t max_wait_seconds = 40;  // It applies to the profiles that are not built in.
};

class Replica final : private kubernetes::SchedulerPort {
 public:
  Replica(Network& network, const std::string& identity, ReplicaOptions options);

  void kill();
  /// Stops as after SIGTERM.
  void terminate() { connector_.stop(); }
  void set_disk_full(bool full) { options_.disk_full = full; }

  Process& process() { return process_; }
  Connection& api() { return api_; }
  Connection& lease_api() { return lease_api_; }
  kubernetes::ReplicaStatus status() const { return connector_.status(); }
  bool leads() const { return process_.alive() && status().role == "leader"; }
  std::int64_t engines() const { return engines_; }
  std::string metrics() const { return metrics_.text({}); }
  const server::Rows& journal() const { return options_.journal; }
  /// Returns by usable node the GPUs that the planner counts as used, without its promises.
  std::map<std::string, std::int64_t> planned_gpus();

 private:
  std::vector<api::Item> recovered() override { return recovered_; }
  std::shared_ptr<const server::Basis> basis() override { return nullptr; }
  std::string trouble() override { return writable_ ? "" : "the journal cannot be written"; }
  void write(std::vector<api::Write> writes, std::size_t bytes,
             std::function<void(server::Results)> done) override;
  void order(std::vector<core::Order> orders, std::optional<server::Visibility> lead,
             std::function<void(bool)> done) override;
  /// The explaining engine takes part in no decision, so it is left out.
  void summarize(std::set<std::string>, std::function<void(Texts)> done) override { done({}); }

  void note_lease(const Json& before, const Json& after);
  void check_takeover();
  void tick();
  void end_turn();
  void commit();

  Network& network_;
  ReplicaOptions options_;
  Process process_;
  Connection api_{network_, process_}, lease_api_{network_, process_};
  server::Metrics metrics_{"simulation"};
  server::Arrivals arrivals_;
  std::optional<server::Intake> intake_;
  std::vector<api::Item> recovered_;
  std::vector<server::Parcel> undurable_;
  core::LocalEngine* engine_ = nullptr;     // The intake owns it.
  server::Scheduler* scheduler_ = nullptr;  // The intake owns it.
  std::int64_t engines_ = 0;
  std::map<std::string, std::string> released_before_;  // These are names and uids of pods.
  bool writable_ = true;
  kubernetes::Connector connector_{{process_, api_, lease_api_, *this, metrics_},
                                   options_.settings};
};

}  // namespace tessera::simulation
