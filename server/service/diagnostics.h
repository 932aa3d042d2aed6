// SPDX-License-Identifier: Apache-2.0
// Diagnostics: the actor `survey`. It explains and counts on copies of what the catalogue has.
//
// Any thread may ask. Answers come on the actor's thread, or at once.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "server/service/worker.h"
#include "server/views/overview.h"
#include "server/views/server_clock.h"
#include "server/views/survey.h"

namespace tessera::server {

class Diagnostics {
 public:
  /// `catalogue` and `clock` outlive this.
  Diagnostics(caf::actor_system& system, const WatchCache& catalogue, ServerClock& clock)
      : catalogue_(catalogue), clock_(clock), actor_(system, "survey") {}

  /// As Survey::explain(). 429 if many wait.
  void explain(const std::string& key, bool json,
               std::function<void(api::Answer<std::string>)> done);
  /// As Survey::summarize(). 429 if many wait.
  void summarize(std::set<std::string> keys, std::function<void(api::Answer<Summaries>)> done);
  /// As Survey::reasons(). 429 if many wait.
  void judge(std::function<void(api::Answer<Summaries>)> done);
  /// As Survey::preview_drain(). 429 if many wait.
  void preview_drain(DrainQuestion question, std::function<void(api::Answer<std::string>)> done);
  /// As Overview::answer(). 429 if many wait.
  void overview(OverviewQuestion question, std::function<void(api::Answer<std::string>)> done);
  /// Counting visits every node. So a large cluster is counted at most every 15 s, and `done` does
  /// not wait for it.
  void count_room(const std::function<void()>& done);
  /// As last counted.
  std::vector<FreeRoom> room();
  std::shared_ptr<const Summaries> reasons();
  /// Frees the engine, if the last question was a minute ago. To be called now and then.
  void drop_idle_survey();
  Worker& actor() { return actor_; }

 private:
  template <class T>
  void ask(std::function<api::Answer<T>()> survey, std::function<void(api::Answer<T>)> done);

  /// What the question has used stays for a minute.
  template <class Question>
  auto keeping(Question question);

  const WatchCache& catalogue_;
  ServerClock& clock_;
  // Of the actor.
  SharedSurvey survey_{catalogue_, clock_};
  Overview overview_{catalogue_, survey_};

  std::mutex mutex_;  // of room_ and reasons_
  std::shared_ptr<const Summaries> reasons_ = std::make_shared<Summaries>();
  std::vector<FreeRoom> room_;
  std::atomic<std::uint64_t> room_seq_ = 0;
  std::atomic<std::int64_t> room_due_ = 0, kept_until_ = INT64_MAX;
  Worker actor_;
};

}  // namespace tessera::server
