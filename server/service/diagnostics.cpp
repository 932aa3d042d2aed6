// SPDX-License-Identifier: Apache-2.0
#include "server/service/diagnostics.h"

#include <utility>

#include "server/http/clocks.h"
#include "server/service/engines.h"
#include "server/service/log.h"

namespace tessera::server {
namespace {

/// A fault on a copy has broken nothing, so the server goes on.
template <class T>
api::Answer<T> surveyed(const std::function<api::Answer<T>()>& survey) {
  try {
    return survey();
  } catch (const std::exception& error) {
    write_log(LogLevel::kError, std::string("a survey failed: ") + error.what());
    return api::refuse(500, error.what());
  }
}

}  // namespace

template <class T>
void Diagnostics::ask(std::function<api::Answer<T>()> survey,
                      std::function<void(api::Answer<T>)> done) {
  constexpr std::int64_t kMostWaiting = 16;
  if (actor_.depth() >= kMostWaiting)
    return done(api::refuse(429, "too many explanations are asked for: try again"));
  actor_.post([survey = std::move(survey), done = std::move(done)] { done(surveyed(survey)); });
}

template <class Question>
auto Diagnostics::keeping(Question question) {
  constexpr std::int64_t kKeptFor = 60 * config::kNanosPerSecond;
  kept_until_ = steady_nanoseconds() + kKeptFor;
  try {
    return question();
  } catch (...) {
    survey_.drop();  // the question may have spoilt it
    throw;
  }
}

void Diagnostics::drop_idle_survey() {
  if (steady_nanoseconds() < kept_until_) return;
  kept_until_ = INT64_MAX;
  actor_.post([this] {
    survey_.drop();
    overview_.drop();
  });
}

void Diagnostics::explain(const std::string& key, bool json,
                          std::function<void(api::Answer<std::string>)> done) {
  ask<std::string>(
      [this, key, json] {
        return keeping([&] { return survey_.up_to_date().explain(key, json, clock_.now()); });
      },
      std::move(done));
}

void Diagnostics::summarize(std::set<std::string> keys,
                            std::function<void(api::Answer<Summaries>)> done) {
  ask<Summaries>(
      [this, keys = std::move(keys)] {
        return keeping([&] { return survey_.up_to_date().summarize(keys); });
      },
      std::move(done));
}

void Diagnostics::overview(OverviewQuestion question,
                           std::function<void(api::Answer<std::string>)> done) {
  ask<std::string>(
      [this, question = std::move(question)] {
        return keeping([&] { return overview_.answer(question); });
      },
      std::move(done));
}

void Diagnostics::preview_drain(DrainQuestion question,
                                std::function<void(api::Answer<std::string>)> done) {
  ask<std::string>(
      [this, question = std::move(question)] {
        if (question.evict)
          return Survey(catalogue_.state(true), clock_.now()).preview_drain(question);
        return keeping([&] { return survey_.up_to_date().preview_drain(question); });
      },
      std::move(done));
}

void Diagnostics::judge(std::function<void(api::Answer<Summaries>)> done) {
  ask<Summaries>([this] { return keeping([&] { return survey_.up_to_date().reasons(); }); },
                 std::move(done));
}

void Diagnostics::count_room(const std::function<void()>& done) {
  constexpr std::size_t kFewNodes = 5000;
  const WatchCache::Mark mark = catalogue_.mark();
  const bool small = mark.nodes <= kFewNodes;
  if (mark.seq == room_seq_ || actor_.depth() > 0 || (!small && steady_nanoseconds() < room_due_))
    return done();
  room_due_ = steady_nanoseconds() + 15 * config::kNanosPerSecond;
  if (!small) done();
  actor_.post([this, done, small] {
    const std::uint64_t seq = catalogue_.mark().seq;
    auto counted = surveyed<std::vector<FreeRoom>>(
        [&] { return keeping([&] { return survey_.up_to_date().free_room(); }); });
    auto judged = surveyed<Summaries>(
        [&] { return keeping([&] { return survey_.up_to_date().reasons(); }); });
    {
      const std::lock_guard lock(mutex_);
      reasons_ = std::make_shared<Summaries>(std::move(judged).value_or(Summaries()));
      room_ = std::move(counted).value_or(std::vector<FreeRoom>());
    }
    room_seq_ = seq;
    if (small) done();
  });
}

std::vector<FreeRoom> Diagnostics::room() {
  const std::lock_guard lock(mutex_);
  return room_;
}

std::shared_ptr<const Summaries> Diagnostics::reasons() {
  const std::lock_guard lock(mutex_);
  return reasons_;
}

}  // namespace tessera::server
