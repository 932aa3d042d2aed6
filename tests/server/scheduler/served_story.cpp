// SPDX-License-Identifier: Apache-2.0
#include "tests/server/scheduler/served_story.h"

#include <gtest/gtest.h>

#include "model/grown.h"
#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

class StoryServer : public Served {
 public:
  static constexpr int kStep = 10;
  static constexpr std::int64_t kHalfStep = kStep * config::kNanosPerSecond / 2;

  explicit StoryServer(const Story& story)
      : Served(false, story.settings(), "story"), story_(story), jobs_(story.jobs.size()) {
    EXPECT_EQ(write(story.cluster()), 200);
    settles = acknowledges_evicts = false;
  }

  void step(int at, bool restarts) {
    at_ = at;
    now += kHalfStep;
    for (const Story::Failure& each : story_.failures) {
      if (at == each.at || at == each.at + each.down) write(story_.node(each.node, at != each.at));
    }
    for (std::size_t j = 0; j < jobs_.size(); ++j) {
      if (story_.jobs[j].at == at) write(story_.job(j));
      if (!jobs_[j].nodes.empty() && !jobs_[j].is_evicted &&
          (jobs_[j].ran += kStep) >= story_.jobs[j].run) {
        remove(story_.job(j));
        log.push_back({at, "ends", j});
        jobs_[j] = {};
        ++ended;
      }
    }
    std::erase_if(open_effects_, [&](const auto& each) {
      if (each.second <= at) scheduler->acknowledge(each.first, now);
      return each.second <= at;
    });
    settle();
    observe();
    now += kHalfStep;
    at_ += kStep / 2;
    if (!restarts) return;
    if (at % 3 == 0) take_snapshot();
    restart();
    observe();
  }

  StoryLog log;
  std::size_t ended = 0;

 private:
  struct Progress {
    int ran = 0, by = -1;
    std::int64_t since = 0;
    bool is_evicted = false;
    std::vector<int> nodes;
  };

  void observe() {
    for (const server::LifeEvent& each : std::exchange(events, {})) {
      const int grace = static_cast<int>(each.gang->workload->grace_seconds);
      if (each.stops_pods()) open_effects_.emplace(each.id, at_ - at_ % kStep + grace);
    }
    for (std::size_t j = 0; j < jobs_.size(); ++j) {
      if (const live::GangPtr own = gang("job-j" + std::to_string(j))) observe(j, *own);
    }
  }

  void observe(std::size_t j, const core::WorkloadState& own) {
    Progress& job = jobs_[j];
    if (std::exchange(job.since, own.since) != own.since && !job.nodes.empty()) {
      log.push_back({at_, "released", j});
      job.nodes.clear();
      job.is_evicted = false;
    }
    if (!own.admission) return;
    const std::vector<int> held =
        nodes_of(core::merged(*own.admission, own.shed ? *own.shed : core::Admission()));
    const bool shrinks = held.size() < job.nodes.size() && job.by >= 0;
    if (held != job.nodes)
      log.push_back({at_,
                     job.nodes.empty()                ? "starts"
                     : held.size() > job.nodes.size() ? "grows"
                     : shrinks                        ? "shrinks"
                                                      : "moves",
                     j, held, shrinks ? job.by : -1});
    job.nodes = held;
    job.by = own.preempted ? job_number(own.preempted->workload) : -1;
    if (own.evicting && !std::exchange(job.is_evicted, true))
      log.push_back({at_, "evicted", j, held,
                     own.eviction == core::EvictionReason::kPreempted ? job.by : -1,
                     own.preempted && own.preempted->reason == core::PreemptionReason::kRepair});
  }

  const Story& story_;
  std::vector<Progress> jobs_;
  std::map<std::uint64_t, int> open_effects_;  // Each is acknowledged at its time.
  int at_ = 0;
};

}  // namespace

StoryLog serve_story(const Story& story, int until, int period) {
  StoryServer server(story);
  for (int step = 0; step * StoryServer::kStep <= until && server.ended < story.jobs.size(); ++step)
    server.step(step * StoryServer::kStep, step % period == 0 && step / period < 20);
  return server.log;
}

}  // namespace tessera::test
