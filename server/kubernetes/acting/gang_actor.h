// SPDX-License-Identifier: Apache-2.0
// GangActor: the actor of one gang in a cluster. It does all the writes for that gang
// (docs/internals/kubernetes.md).
//
// Whenever something about the gang changes, it asks its Supervisor what is to be done, and sends
// the orders and requests that are missing. Only a leader has such actors, and they share one
// thread with the mirror.
#pragma once

#include "server/kubernetes/acting/fence.h"
#include "server/kubernetes/acting/kueue_record.h"
#include "server/kubernetes/acting/node_orders.h"
#include "server/kubernetes/acting/notices.h"
#include "server/kubernetes/acting/supervisor.h"
#include "server/kubernetes/acting/waiting_reason.h"

namespace tessera::kubernetes {

class GangActor final : public Participant {
 public:
  /// `inherited`: an earlier leader may still have releases of this gang on their way.
  GangActor(Leadership& shared, Name name, ActorPtr actor, bool inherited,
            const NodeOrdersFactory& node_orders);
  ~GangActor() override;

  /// Null: the record has no gang.
  void set_gang(live::GangPtr gang);
  /// With `all_pods`, the next review leaves no pod out.
  void wake(bool all_pods = false);
  /// A disruption budget of its namespace allows another number.
  void note_budget_count();
  void note_pod(const Pod& pod);
  void note_node(topology::Symbol host);
  bool is_of(const core::WorkloadState& gang) const {
    return gang_ && gang_->workload->uid == gang.workload->uid;
  }

  void note_verdict() override { wake(true); }
  StopState stop_state() const override;
  std::optional<core::Order> cancel_eviction() override;
  core::GangOrder give_up_preemption(const core::AbortCause& cause) override;

  /// It has said so, and has not been woken since.
  bool is_idle() const { return idle_; }

 private:
  /// What holds for one admission. Times are steady.
  struct Start {
    std::int64_t admitted_at = INT64_MIN;
    std::shared_ptr<const core::Admission> shown = {};
    GangStatus status = {};
    bool recorded = false, complete = false, marked_groups = false;
    std::int64_t delayed_since = 0, outdated_since = 0, bound = 0;
  };

  /// An order that frees quota, and the state of the gang after it.
  struct Reduction {
    core::GangOrder order;
    core::WorkloadState gang;
    GangStatus status;
  };

  bool awaits_responses();
  void pass();
  void report_idleness();
  void reconcile();
  void retire() { idle_ = true, shared_.idle(record_.name()); }
  void follow_workload();
  void forget();
  bool follow_activity();
  void wait();
  std::optional<GangStatus> waiting_status();
  void run();
  bool awaits_nodes();
  bool end_provisioning() { return !provisioner_ || provisioner_->end_attempt(); }
  void describe_trouble();
  void evict();
  void show_admission(const core::WorkloadState& gang, GangStatus& status) const;
  void refresh_status(std::int64_t ready);
  void carry_out(Directive directive);

  bool record(const GangStatus& status, Lane lane);
  std::string denial() const {
    return record_.refusal().empty() ? writer_.denial() : record_.refusal();
  }
  void order(core::GangOrder order);
  void begin_reduction(core::GangOrder order);
  void record_reduction();
  void send(core::Order order);
  void announce(std::string reason, std::string note, bool warning);
  void tell(const GangStatus& status);
  const Members& members() const { return shared_.mirror.members(gang_->workload->uid); }

  Leadership& shared_;
  const ActorPtr actor_;
  const std::shared_ptr<Calls> calls_;
  Confirmation confirmation_;
  RecordWriter record_;
  WorkloadWriter writer_;
  Supervisor supervisor_;
  Fence fence_;
  Notices notices_;
  WaitingReason waiting_reason_;
  std::unique_ptr<KueueRecord> kueue_record_;  // It takes the place of the Gang for a Workload.
  std::unique_ptr<NodeOrders> provisioner_;    // It is null unless provisioning is enabled.

  live::GangPtr gang_;
  Start start_;
  std::unique_ptr<Reduction> reduction_;  // It waits until the Gang shows it.
  std::string why_evicted_;
  std::optional<bool> active_;  // spec.active as the scheduler last heard it
  bool idle_ = false, woken_ = false, ordering_ = false, had_gang_ = false;
  bool had_job_ = false, has_warned_of_force_ = false, holds_idle_nodes_ = false;
  bool announced_;  // This leader or an earlier one has recorded the admission, and has sent its
                    // Event.
  std::int64_t changed_at_ = 0, passed_at_ = 0, rests_until_ = 0, announced_moves_ = 0;
};

}  // namespace tessera::kubernetes
