// SPDX-License-Identifier: Apache-2.0
// GangActor: the actor of one gang in a cluster. It does all the writes for that gang
// (docs/internals/kubernetes.md).
//
// Whenever something about the gang changes, it compares what the scheduler has decided with what
// the mirror shows, and sends the requests that are missing. It keeps no phase of its own. Only a
// leader has such actors, and they share one thread with the mirror.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "server/kubernetes/booking.h"
#include "server/kubernetes/fence.h"
#include "server/kubernetes/notices.h"
#include "server/kubernetes/record_writer.h"
#include "server/kubernetes/waiting_reason.h"
#include "server/service/metrics.h"

namespace tessera::kubernetes {

class GangActor;

/// What all gang actors share.
struct Leadership {
  const config::ServerSettings& settings;
  Runtime& runtime;
  ApiClient& api;
  Sources& sources;
  Mirror& mirror;
  Feed& feed;
  Lease& lease;
  Summaries summaries;
  server::Metrics& metrics;
  /// Sends an Event about a pod.
  std::function<void(Event)> announce;
  std::shared_ptr<const core::Inventory> definitions = {};
  std::int64_t term = 0;
  /// Ends the actor of that record, which has nothing left to do.
  std::function<void(const Name&)> idle = {};
  std::map<std::string, GangActor*> blocked = {};  // they wait for room on a node
};

class GangActor {
 public:
  /// `inherited`: an earlier leader may still have releases of this gang on their way.
  GangActor(Leadership& shared, Name name, ActorPtr actor, bool inherited);
  ~GangActor();

  /// Null: the record has no gang.
  void set_gang(live::GangPtr gang);
  void wake();
  /// It has said so, and has not been woken since.
  bool is_idle() const { return idle_; }
  /// A node takes no pods any more.
  void check_nodes();

 private:
  /// The pods of the gang, counted.
  struct Census {
    std::int64_t released = 0, running = 0, waiting = 0;  // running: released and not terminating
    std::int64_t on_nodes = 0;  // These run on a node that exists, or their release is in flight.
    const Pod* held = nullptr;  // one that another gate or a refusal holds
  };
  /// What holds for one admission.
  struct Start {
    std::int64_t admitted_at = INT64_MIN;
    std::optional<Booking> booking = {};
    GangStatus status = {};
    bool resumed = false;   // its job was seen not suspended
    bool began = false;     // a pod was released
    bool releases = false;  // this actor has sent a release
    bool recorded = false;  // its Gang has shown this admission
    bool complete = false, nodes_checked = false;
    std::int64_t delayed_since = 0;  // steady time; 0: its pods match its places
    std::int64_t blocked_since = 0;  // steady time; 0: no pod lacks room
  };

  void reconcile();
  void retire() { idle_ = true, shared_.idle(record_.name()); }
  Census census() const;
  void forget();
  bool follow_activity();
  void wait(const Census& pods);
  void stop_strays(const Census& pods);
  void follow_admission();
  void announce(std::string reason, std::string note, bool warning);
  void announce_moves();
  bool is_broken(const std::string& node) const;
  void recall_pods();
  void shed_pods();
  void evict(const Census& pods);
  void stop_pods();
  void start(const Census& pods);
  void note_delay(bool lacks_pods, std::int64_t surplus);
  void give_way();
  bool withdraw(const Census& pods);
  bool time_out(const std::string& node, std::int64_t since, const std::string& why);
  bool resume(const Job& job);
  void release(const Census& pods);
  std::vector<Booking::Target> with_room(std::vector<Booking::Target> targets);
  void release(const Booking::Target& target);

  bool record(const GangStatus& status, Lane lane) { return record_.write(*gang_, status, lane); }
  void order(core::GangOrder::What what, core::GangOrder order = {});
  void order_eviction(core::EvictionReason reason, std::string why, core::GangOrder order = {});
  void tell(const GangStatus& status);
  const Mirror::Members& members() const { return shared_.mirror.members(gang_->workload->uid); }

  Leadership& shared_;
  const ActorPtr actor_;
  const std::shared_ptr<Calls> calls_;
  Confirmation confirmation_;
  RecordWriter record_;
  Fence fence_;
  Notices notices_;
  WaitingReason waiting_reason_;
  live::GangPtr gang_;
  Start start_;
  std::string why_evicted_, trouble_;
  std::optional<bool> active_;  // spec.active as the scheduler last heard it
  bool idle_ = false, woken_ = false, ordering_ = false, had_gang_ = false, adopted_late_ = false;
  std::int64_t changed_at_ = 0, rests_until_ = 0;  // steady times
  Backoff withdrawals_;
  int refused_admissions_ = 0;  // in a row
};

}  // namespace tessera::kubernetes
