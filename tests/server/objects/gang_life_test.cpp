// SPDX-License-Identifier: Apache-2.0
// Each transition leads from the phases that it names to the right one, and keeps the invariants.
#include "server/objects/gang_life.h"

#include <gtest/gtest.h>

namespace tessera::live {
namespace {

using LifePhase = core::WorkloadState::Phase;

AdmissionPtr admission_of_pods(std::int64_t pods) {
  core::Admission held;
  held.cluster_queue = "team";
  held.pod_sets.emplace_back().name = "main";
  held.pod_sets[0].count = pods;
  return std::make_shared<core::Admission>(std::move(held));
}

std::shared_ptr<const core::Promise> promise_of_pod(bool grows) {
  return std::make_shared<core::Promise>(core::Promise{*admission_of_pods(1), {"ml/low"}, grows});
}

/// The gang asks for four pods, and is admitted with two.
core::WorkloadState gang_in(LifePhase phase) {
  core::Workload workload;
  workload.gang.pod_sets.emplace_back().name = "main";
  workload.gang.pod_sets[0].count = 4;
  workload.quota_requests.resize(1);
  workload.status.finished = phase == LifePhase::kFinished;
  core::WorkloadState gang;
  gang.workload = std::make_shared<core::Workload>(std::move(workload));
  set_unqueued(gang, phase == LifePhase::kUnqueued);
  if (!gang.waits() || phase == LifePhase::kWaiting) return gang;
  admit(gang, {{}, gang.workload, admission_of_pods(2), {}}, 1);
  if (phase == LifePhase::kShedding) shed(gang, admission_of_pods(1));
  if (phase == LifePhase::kEvicting) begin_eviction(gang, {}, 2);
  return gang;
}

struct TransitionCase {
  const char* name;
  std::function<void(core::WorkloadState&)> apply;
  std::map<LifePhase, LifePhase> leads;  // It may begin in no other phase.
};

std::vector<TransitionCase> transition_cases() {
  using enum core::WorkloadState::Phase;
  return {
      {"admit",
       [](auto& gang) {
         admit(gang, {{}, gang.workload, admission_of_pods(2), {}}, 3);
       },
       {{kWaiting, kAdmitted}}},
      {"start", start, {{kAdmitted, kAdmitted}, {kShedding, kShedding}}},
      {"revise",
       [](auto& gang) { revise(gang, admission_of_pods(1), nullptr); },
       {{kAdmitted, kAdmitted}, {kShedding, kAdmitted}, {kEvicting, kEvicting}}},
      {"end_shedding", end_shedding, {{kShedding, kAdmitted}}},
      {"begin_eviction",
       [](auto& gang) { begin_eviction(gang, {}, 3); },
       {{kAdmitted, kEvicting}, {kShedding, kEvicting}}},
  };
}

TEST(GangLife, ATransitionBeginsOnlyInThePhasesThatItNames) {
  using enum core::WorkloadState::Phase;
  for (const TransitionCase& each : transition_cases()) {
    for (const LifePhase from : {kWaiting, kUnqueued, kAdmitted, kShedding, kEvicting, kFinished}) {
      SCOPED_TRACE(std::string(each.name) + " from " + std::to_string(static_cast<int>(from)));
      core::WorkloadState gang = gang_in(from);
      ASSERT_EQ(gang.phase(), from);
      each.apply(gang);
      const bool is_allowed = each.leads.contains(from);
      EXPECT_EQ(broken_invariant(gang), is_allowed ? "" : each.name);
      EXPECT_TRUE(!is_allowed || gang.phase() == each.leads.at(from));
    }
  }
}

TEST(GangLife, ACancelledEvictionRestoresAllPods) {
  for (const LifePhase from : {LifePhase::kShedding, LifePhase::kEvicting}) {
    core::WorkloadState gang = gang_in(from);
    cancel_eviction(gang);
    EXPECT_EQ(gang.phase(), LifePhase::kAdmitted);
    EXPECT_EQ(gang.admission->pods(), 2);
    EXPECT_EQ(broken_invariant(gang), "");
  }
}

TEST(GangLife, AStateThatNoTransitionMakesBreaksAnInvariant) {
  using Change = void (*)(core::WorkloadState&);
  const std::pair<LifePhase, Change> cases[] = {
      {LifePhase::kWaiting, [](auto& gang) { gang.started = true; }},
      {LifePhase::kAdmitted, [](auto& gang) { gang.runs = true; }},
      {LifePhase::kAdmitted, [](auto& gang) { gang.stopped = true; }},
      {LifePhase::kAdmitted, [](auto& gang) { gang.evicting = true; }},
      {LifePhase::kAdmitted, [](auto& gang) { gang.eviction.emplace(); }},
      {LifePhase::kEvicting, [](auto& gang) { gang.promise = promise_of_pod(true); }},
  };
  for (const auto& [phase, change] : cases) {
    core::WorkloadState gang = gang_in(phase);
    EXPECT_EQ(broken_invariant(gang), "");
    change(gang);
    EXPECT_NE(broken_invariant(gang), "");
  }
}

TEST(GangLife, EachNewAdmissionEndsTheLastEviction) {
  core::WorkloadState evicted = gang_in(LifePhase::kEvicting);
  choose_as_victim(evicted, {"ml/high", "job/high"});
  release(evicted, 3);
  core::WorkloadState adopted = evicted, slice = evicted, replaced = gang_in(LifePhase::kAdmitted);
  adopt(adopted, {.workload = {}, .uid = {}, .admission = admission_of_pods(2)}, 4);
  succeed(slice, replaced, 4);
  for (const core::WorkloadState& gang : {adopted, slice}) {
    EXPECT_EQ(gang.phase(), LifePhase::kAdmitted);
    EXPECT_FALSE(gang.eviction || gang.preempted);
  }
}

TEST(GangLife, AGangThatIsEvictedKeepsOnlyAPromiseToStartElsewhere) {
  for (const bool grows : {false, true}) {
    core::WorkloadState evicted = gang_in(LifePhase::kEvicting),
                        adopted = gang_in(LifePhase::kWaiting);
    set_promise(evicted, promise_of_pod(grows));
    adopt(adopted,
          {.workload = {},
           .uid = {},
           .admission = admission_of_pods(2),
           .promise = promise_of_pod(grows),
           .evicting = true},
          3);
    EXPECT_EQ(evicted.promise == nullptr, grows);
    EXPECT_EQ(adopted.promise == nullptr, grows);
  }
}

TEST(GangLife, AGangThatIsNotActiveHasNoPromise) {
  for (const LifePhase phase : {LifePhase::kWaiting, LifePhase::kAdmitted}) {
    core::WorkloadState gang = gang_in(phase);
    const auto promise = promise_of_pod(phase == LifePhase::kAdmitted);
    set_promise(gang, promise);
    EXPECT_EQ(gang.promise, promise);
    set_active(gang, false);
    EXPECT_EQ(gang.promise, nullptr);
    set_promise(gang, promise);
    EXPECT_EQ(gang.promise, nullptr);
  }
}

TEST(GangLife, AGangThatLeavesItsQueueDoesNotReturnWithItsPromise) {
  core::WorkloadState gang = gang_in(LifePhase::kWaiting);
  set_promise(gang, promise_of_pod(false));
  set_unqueued(gang, true);
  set_unqueued(gang, false);
  EXPECT_EQ(gang.promise, nullptr);
}

}  // namespace
}  // namespace tessera::live
