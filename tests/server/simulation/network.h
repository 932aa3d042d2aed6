// SPDX-License-Identifier: Apache-2.0
// Network: what lies between the replicas and the API server, with its faults and the log of all
// requests. Connection is one ApiClient of one replica.
#pragma once

#include <optional>

#include "tests/server/simulation/fake_api_server.h"
#include "tests/server/simulation/findings.h"
#include "tests/server/simulation/lag.h"

namespace tessera::simulation {

/// Bugs that the simulation must find. They are planted in the ports, so the product has no hook.
enum class PlantedBug : std::uint8_t {
  kNone,
  kNoFence,           // A fence only reads its pod.
  kNoConfirmation,    // A leader reads the Lease from its memory.
  kNoAdoption,        // A new leader ignores the recorded admissions.
  kEarlyBookmark,     // A watch that catches up says so before its events.
                      // There is one of these for each guarantee, in their order.
  kNoVolumeAffinity,  // The node affinity of volumes is not read.
  kNoPodCharge,       // A pod without a slot uses no quota.
  kEvictsForOneSlot,  // Each change of slots evicts the gang.
  kIgnoresMinimum,    // Each Job is taken to work with one pod.
  kNoDeadline,        // bindTimeout never ends.
  kNoReason,          // The reason of a gang that lacks quota is lost.
  kRewritesGangs,     // A field of each Gang is changed, and written again.
  kReclaimsByAge,     // A reclaim takes its victims in the order of Kueue.
  kNoHeldNodes,       // Open slots hold no nodes.
  // These break guarantee 3.
  kEvictsAtTakeover,    // A new leader evicts the running gangs.
  kIgnoresSpares,       // An open slot fits no node.
  kWholeBudget,         // A disruption budget is taken to let all its pods stop.
  kDisplacesProtected,  // The protected size is taken to be one node larger.
  kDisplacesHigher,     // All priorities are taken to be equal.
  kReusesHandover,      // A handover that was taken is offered again.
  kLongWindow,          // Handovers do not expire.
  // This one doubles orders of nodes.
  kKeepsRequests,  // The deletion of a ProvisioningRequest has no effect.
};

/// Misspells each occurrence of the key.
void hide(std::string_view key, std::string& text);

/// Each is a percentage of the requests, or of the events of watches.
struct FaultRates {
  std::int64_t refused = 0;      // with 429 or 500
  std::int64_t late = 0;         // It arrives long after its connection has failed.
  std::int64_t late_to_pod = 0;  // This is added for writes to pods.
  std::int64_t repeated = 0, lost_response = 0, lagging_watch = 0, broken_watch = 0;
};

struct Network {
  void note(const std::string& line) {
    log += std::to_string(loop.now() / kMillisecond) + " " + line + "\n";
  }
  void report(int guarantee, const std::string& violation);
  void fail(const std::string& violation);
  void pass(const Verdict& verdict);
  /// This number stays the same while Tessera is at rest.
  std::int64_t activity() const { return workload_writes + orders + pod_reads; }
  /// Lets the late requests arrive now, because this is a bad moment for them.
  void deliver_late_requests();

  EventLoop& loop;
  FakeApiServer& server;
  FaultRates rates = {};
  PlantedBug bug = PlantedBug::kNone;
  /// A test can answer a request in place of the server.
  std::function<std::optional<Answer>(const Request&)> intercept = {};
  Lag lag{loop};
  Findings findings = {};
  bool serves_replica = false;              // A request of a replica is taking effect.
  bool serves_deletion = false;             // That request is a DELETE.
  std::int64_t sent = 0;                    // The replica sent it at this time.
  std::string client = {};                  // This is the identity of that replica.
  bool denies_releases = false;             // An admission policy denies changes to pods.
  std::int64_t denied_release = INT64_MIN;  // It has last done so at this time.
  /// Returns true if the leader may not have tried again since such a denial.
  bool seems_to_deny() const { return denied_release >= loop.now() - Lag::kLongestRetry; }
  bool denies_gangs = false;        // The `intercept` forbids writes of Gangs.
  bool refusals_are_faults = true;  // They extend the lag.
  bool sends_bookmarks = true;
  std::int64_t pod_lag = 0;      // Each replica hears of pods this much later.
  std::int64_t standby_lag = 0;  // A standby hears of pods this much later.
  std::int64_t page_time = 0;    // Each page of pods takes this long.
  bool silent_watches = false;   // They stay open, but deliver nothing.
  std::vector<std::function<void()>> late_requests = {};
  std::string log = {};
  std::int64_t workload_writes = 0;  // requests that would change anything but the Lease
  std::int64_t orders = 0, pod_reads = 0;
};

class Connection final : public kubernetes::ApiClient {
 public:
  Connection(Network& network, Process& process)
      : network_(network), loop_(network.loop), process_(process) {}

  using ApiClient::send;
  std::uint64_t send(Request request, std::function<void(Answer)> done) override;
  Answer call(Request request) override { return serve(std::move(request), loop_.now()); }
  void cancel(std::uint64_t id) override { open_.erase(id); }
  void stop() override { open_.clear(); }

  /// Holds back the requests that are sent during that time, and then delivers them.
  void stall(std::int64_t duration) { stalled_until_ = loop_.now() + duration; }

 private:
  std::int64_t latency() { return loop_.between(kMillisecond, 10 * kMillisecond); }
  /// Returns true with that chance in percent, and then records a fault of that duration.
  bool fails(std::int64_t chance, std::int64_t duration = 0);
  std::optional<Answer> refusal(const Request& request);
  void deliver(std::uint64_t id, const Request& request, std::int64_t sent);
  Answer serve(Request request, std::int64_t sent);
  void open_watch(std::uint64_t id, const Request& request);
  void answer_after(std::int64_t delay, std::uint64_t id, Answer answer);

  Network& network_;
  EventLoop& loop_;
  Process& process_;
  std::map<std::uint64_t, std::function<void(Answer)>> open_;
  std::uint64_t last_id_ = 0;
  std::int64_t stalled_until_ = 0;
  std::optional<Answer> own_lease_;  // for PlantedBug::kNoConfirmation
};

}  // namespace tessera::simulation
