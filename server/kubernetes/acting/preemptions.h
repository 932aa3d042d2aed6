// SPDX-License-Identifier: Apache-2.0
// Preemptions: the owner of each preemption between the scheduler's decision and the end of its
// victims' pods (docs/internals/kubernetes.md).
//
// A stop cannot be undone, so the decision is tested again as a whole on the mirror's present state
// before the first one. All calls come from actors that share the mirror's thread.
#pragma once

#include <map>
#include <set>

#include "actors/slots/preemption_stages.h"
#include "server/kubernetes/acting/leadership.h"

namespace tessera::kubernetes {

/// How far the stop of the pods that a gang loses has come.
enum class StopState : std::uint8_t {
  kPending,
  kUnderWay,
  kRefused,
  kSuspended,  // Its job is suspended, which is not taken back, but some pods still run.
  kOver,       // None of those pods runs.
};

/// Returns true if the gang loses pods only because a preemptor needs them.
bool is_victim(const core::WorkloadState& gang);

/// What a preemption needs from the actor of a victim or a preemptor.
class Participant {
 public:
  virtual ~Participant() = default;

  /// The gang may stop its pods now, or it keeps them.
  virtual void note_verdict() = 0;
  virtual StopState stop_state() const = 0;
  /// Returns nothing while a write to a Workload leaves open whether it is evicted.
  virtual std::optional<core::Order> cancel_eviction() = 0;
  virtual core::GangOrder give_up_preemption(const core::AbortCause& cause) = 0;
};

class Preemptions {
 public:
  /// Returns null if the gang has no actor.
  using ActorOf = std::function<Participant*(const core::WorkloadState&)>;

  Preemptions(const Leadership& shared, ActorPtr actor, ActorOf actor_of)
      : shared_(shared), actor_(std::move(actor)), actor_of_(std::move(actor_of)) {}

  /// A gang has changed. One of the two is null if it came or went.
  void take(const live::GangPtr& before, const live::GangPtr& after);
  /// Something has changed on which a preemption may depend.
  void wake();
  /// The gang's Gang shows its admission, or the API server refuses it for good.
  void note_recorded(const core::WorkloadState& gang);

  /// The victim's actor is woken when this becomes true.
  bool may_stop(const core::WorkloadState& victim) const;
  /// Cancels the eviction of any gang, and aborts the preemptions that count on it.
  void spare(const core::WorkloadState& gang, bool was_refused);
  /// Returns true until the scheduler has taken that order. The gang's actor is woken then.
  bool is_being_spared(const core::WorkloadState& gang) const {
    return !being_spared_.empty() && being_spared_.contains(gang.workload->key());
  }

 private:
  /// All keys are those of Workload::key().
  using Keys = std::set<std::string>;

  struct Preemption {
    core::PreemptionStage stage = core::PreemptionStage::kProposed;
    std::int64_t proposed_at = 0;              // This is a steady time.
    std::map<std::string, bool> victims = {};  // The value is true if that one may stop.
  };
  /// What a review has found about one preemption.
  struct Finding {
    core::PreemptionCondition condition = {};
    Keys guarded = {};
    Keys awaited = {};  // It counts on evictions for these other preemptors.
  };
  using Findings = std::map<std::string, Finding>;

  void follow_admission(const live::GangPtr& before, const live::GangPtr& after);
  bool has_unrecorded_admission(const std::string& queue, std::int64_t until) const;
  void follow_victim(const live::GangPtr& before, const live::GangPtr& after);
  void propose(Preemption& preemption) const;
  StopState state_of(const core::WorkloadState& gang) const;
  bool awaits(const std::string& preemptor, const std::string& victim) const;
  Keys revocable_victims(const std::string& preemptor) const;

  void review();
  void spare_needless_victims();
  Finding examine(const std::string& preemptor, const Preemption& preemption) const;
  void examine_preemptor(const core::WorkloadState& preemptor, Finding& finding) const;
  bool commits_with_others(const std::string& preemptor, const Findings& findings) const;
  void enter(Preemption& preemption, core::PreemptionStage stage, const Keys& guarded);
  void abort(Keys spared, core::AbortCause cause);
  Keys preemptors_awaiting(const Keys& gangs) const;
  void finish_abort(const Keys& spared, const Keys& aborted);

  const Leadership& shared_;
  const ActorPtr actor_;
  const ActorOf actor_of_;
  const std::shared_ptr<Calls> calls_ = std::make_shared<Calls>(
      shared_.runtime, shared_.api, shared_.sources, actor_, [this] { wake(); });
  std::map<std::string, Preemption> all_;  // by preemptor
  /// These gangs have a promise. Without `preemption.hold`, all waiting gangs are here.
  std::map<std::string, live::GangPtr> preemptors_;
  std::unordered_map<std::string, live::GangPtr> losing_;  // These are evicted, or shed pods.
  /// The scheduler has not confirmed yet that the evictions of these gangs are cancelled.
  std::map<std::string, live::GangPtr> being_spared_;
  /// This has the queue and the steady time of each admission that its Gang does not show yet.
  std::unordered_map<std::string, std::pair<std::string, std::int64_t>> unrecorded_;
  bool woken_ = false;
  std::int64_t rests_until_ = 0;
};

}  // namespace tessera::kubernetes
