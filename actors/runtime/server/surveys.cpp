// SPDX-License-Identifier: Apache-2.0
#include "actors/runtime/server/surveys.h"

#include <utility>

#include "actors/runtime/server/engines.h"
#include "actors/runtime/server/log.h"

namespace tessera::actors {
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

void Surveys::explain(const std::string& key, bool json,
                      std::function<void(api::Answer<std::string>)> done) {
  constexpr std::int64_t kMostWaiting = 16;
  if (actor_.depth() >= kMostWaiting)
    return done(api::refuse(429, "too many explanations are asked for: try again"));
  actor_.post([this, key, json, done = std::move(done)] {
    done(surveyed<std::string>(
        [&] { return explain_gang(catalogue_.state(true), key, json, wall_time()); }));
  });
}

void Surveys::count_room(const std::function<void()>& done) {
  constexpr std::size_t kFewNodes = 5000;
  const Catalogue::Mark mark = catalogue_.mark();
  const bool small = mark.nodes <= kFewNodes;
  if (mark.seq == room_seq_ || actor_.depth() > 0 || (!small && steady_time() < room_due_))
    return done();
  room_due_ = steady_time() + 15 * config::kNanosPerSecond;
  if (!small) done();
  actor_.post([this, done, small] {
    const ClusterState state = catalogue_.state(true);
    auto counted = surveyed<std::vector<FreeRoom>>([&] { return free_room(state); });
    {
      const std::lock_guard lock(mutex_);
      room_ = std::move(counted).value_or(std::vector<FreeRoom>());
    }
    room_seq_ = state.seq;
    if (small) done();
  });
}

std::vector<FreeRoom> Surveys::room() {
  const std::lock_guard lock(mutex_);
  return room_;
}

}  // namespace tessera::actors
