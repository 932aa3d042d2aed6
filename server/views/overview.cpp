// SPDX-License-Identifier: Apache-2.0
#include "server/views/overview.h"

#include <nlohmann/json.hpp>

#include "output/json/json_text.h"
#include "output/json/use_json.h"
#include "server/http/clocks.h"
#include "server/views/queue_tree.h"
#include "server/views/queue_usage.h"

namespace tessera::server {

Survey& SharedSurvey::up_to_date() {
  const std::optional<StateChanges> changes =
      survey_ ? catalogue_.changes_since(survey_->seq()) : std::nullopt;
  if (!changes || !survey_->follow(*changes, clock_.now())) drop();
  if (!survey_) survey_ = std::make_unique<Survey>(catalogue_.state(true), clock_.now());
  return *survey_;
}

Overview::Overview(const WatchCache& catalogue, SharedSurvey& survey)
    : catalogue_(catalogue), survey_(survey) {}
Overview::~Overview() = default;

void Overview::drop() {
  roster_.reset();
  queues_ = nullptr;
}

/// Time that it did not use is saved for a minute, so that a rare large change shows at once.
void Overview::catch_up(std::optional<std::uint64_t> seq, const std::function<void()>& count) {
  constexpr std::int64_t kRestFactor = 25, kSaved = 60 * config::kNanosPerSecond;
  const std::int64_t start = steady_nanoseconds();
  if (seq && (*seq == catalogue_.mark().seq || start < rests_until_)) return;
  count();
  if (!seq) return;  // The first answer cannot be put off, and must not delay the next ones.
  rests_until_ =
      std::max(rests_until_, start - kSaved) + kRestFactor * (steady_nanoseconds() - start);
}

Summaries Overview::reasons_in(const ClusterState& state) {
  return any_waits(state) ? survey_.up_to_date().reasons() : Summaries();
}

Survey& Overview::survey(bool counted) {
  const Survey* kept = survey_.as_it_is();
  catch_up(kept == nullptr ? std::nullopt : std::optional(kept->seq()), [&] {
    Survey& survey = survey_.up_to_date();
    if (counted) survey.count_hosts();
  });
  return *survey_.as_it_is();
}

api::Answer<Overview::Json> Overview::answer(const output::MapScope& scope) {
  Survey& own = survey(true);
  std::optional<Json> map = own.map(scope);
  if (!map) return api::refuse(404, "the cluster has no such flavor, level or domain");
  map->update({{"kind", "ClusterMap"}, {"seq", own.seq()}});
  return *std::move(map);
}

api::Answer<Overview::Json> Overview::answer(const RosterQuery& query) {
  catch_up(roster_ ? std::optional(roster_->seq()) : std::nullopt, [&] {
    ClusterState state = catalogue_.state(false);
    const Summaries reasons = reasons_in(state);
    const QueuePositions positions =
        any_waits(state) ? survey_.as_it_is()->positions() : QueuePositions();
    roster_.emplace(std::move(state), reasons, positions);
  });
  return roster_->workloads(query).transform([&](Json list) {
    std::uint64_t seq = roster_->seq();
    Json& items = list["items"];
    if (!query.key.empty() && !items.empty() && items[0]["placedPods"] == 0 &&
        items[0]["result"] != "Finished") {
      Survey& own = survey(false);
      if (Json brief = own.brief_explanation(query.key); !brief.is_null())
        items[0]["explanation"] = std::move(brief);
      seq = std::min(seq, own.seq());
    }
    list.update({{"kind", "WorkloadSummaryList"}, {"seq", seq}});
    return list;
  });
}

api::Answer<Overview::Json> Overview::answer(OverviewQuestion::Queues) {
  catch_up(queues_ ? std::optional(queues_->at("seq").get<std::uint64_t>()) : std::nullopt, [&] {
    const ClusterState state = catalogue_.state(false);
    queues_ = std::make_unique<Json>(Json{{"kind", "QueueTree"},
                                          {"seq", state.seq},
                                          {"items", queue_tree(state, reasons_in(state))}});
  });
  Json out = *queues_;
  out["accounts"] =
      output::recent_use_json(core::shares_at(*catalogue_.use(), wall_time()))["items"];
  out["warnings"] = fair_use_warnings(*catalogue_.mark().basis);
  return out;
}

api::Answer<std::string> Overview::answer(const OverviewQuestion& question) {
  const std::uint64_t latest = catalogue_.mark().seq;
  if (question.after == latest) return "";
  return std::visit([&](const auto& about) { return answer(about); }, question.about)
      .transform([&](Json out) {
        out["apiVersion"] = "tessera.dev/v1alpha1";
        out["behind"] = out["seq"] < latest;
        return output::json_line(out);
      });
}

}  // namespace tessera::server
