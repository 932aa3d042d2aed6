// SPDX-License-Identifier: Apache-2.0
// Overview: the map, the workloads and the queues as the page asks for them, once a second
// (docs/reference/http-api.md).
//
// One owner: the actor of Diagnostics. All pages share what it has counted. It spends at most 4 %
// of the time on catching up with the state, so a large, busy server answers with an older one.
#pragma once

#include <variant>

#include "server/views/roster.h"
#include "server/views/server_clock.h"

namespace tessera::server {

struct OverviewQuestion {
  struct Queues {};
  std::variant<output::MapScope, RosterQuery, Queues> about;
  std::uint64_t after = 0;  // the `seq` of the last answer that the caller has
};

/// The Survey that all questions to one server share. It is kept while it can follow the state.
class SharedSurvey {
 public:
  /// Both outlive this.
  SharedSurvey(const WatchCache& catalogue, ServerClock& clock)
      : catalogue_(catalogue), clock_(clock) {}

  Survey& up_to_date();
  /// Null: there is none.
  Survey* as_it_is() { return survey_.get(); }
  void drop() { survey_ = nullptr; }

 private:
  const WatchCache& catalogue_;
  ServerClock& clock_;
  std::unique_ptr<Survey> survey_;
};

class Overview {
 public:
  /// All outlive this.
  Overview(const WatchCache& catalogue, SharedSurvey& survey);
  ~Overview();

  /// JSON. Empty: nothing has changed since `after`.
  api::Answer<std::string> answer(const OverviewQuestion& question);
  /// Frees what it has counted.
  void drop();

 private:
  using Json = nlohmann::ordered_json;

  /// Runs `count` if there is nothing to answer with, or if that is old and there is time for it.
  void catch_up(std::optional<std::uint64_t> seq, const std::function<void()>& count);
  api::Answer<Json> answer(const output::MapScope& scope);
  api::Answer<Json> answer(const RosterQuery& query);
  api::Answer<Json> answer(OverviewQuestion::Queues);
  Survey& survey(bool counted);
  Summaries reasons_in(const ClusterState& state);

  const WatchCache& catalogue_;
  SharedSurvey& survey_;
  std::optional<Roster> roster_;
  std::unique_ptr<Json> queues_;
  std::int64_t rests_until_ = INT64_MIN;  // steady time
};

}  // namespace tessera::server
