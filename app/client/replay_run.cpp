// SPDX-License-Identifier: Apache-2.0
#include "app/client/replay_run.h"

#include <nlohmann/json.hpp>

#include "app/client/saved_state.h"
#include "app/console/file_writer.h"
#include "output/json/decision_log.h"
#include "output/text/table.h"
#include "server/api/item_table.h"
#include "server/scheduler/replay.h"
#include "server/service/engines.h"
#include "server/views/watch_cache.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

/// One difference leads to many, so the first ones tell most.
constexpr std::size_t kMostListed = 1000;

std::string holding_of(const live::GangPtr& gang) {
  if (!gang) return "nothing";
  const std::string places = api::places_of(*gang);
  return (places.empty() ? "quota" : places) + (gang->evicting ? " (evicting)" : "");
}

class ReplayReport {
 public:
  void add(const server::Replay::Difference& each) {
    if (table_.rows() == kMostListed) return;
    table_.add({std::to_string(each.seq), each.workload, holding_of(each.recorded),
                holding_of(each.replayed)});
    api::Json& item = items_.emplace_back();
    item["seq"] = each.seq;
    item["workload"] = each.workload;
    item["recorded"] = holding_of(each.recorded);
    item["replayed"] = holding_of(each.replayed);
  }

  std::string json(const server::Replay::Counts& counts) const {
    api::Json out = api::json_of(R"({"apiVersion":"tessera.dev/v1alpha1","kind":"Replay"})");
    out["turns"] = counts.turns;
    out["decisions"] = counts.decisions;
    out["differences"] = counts.differences;
    out["recordedHash"] = server::hash_text(counts.recorded_hash);
    out["replayedHash"] = server::hash_text(counts.replayed_hash);
    out["items"] = items_;
    return api::text_of(out) + "\n";
  }

  std::string text(const server::Replay::Counts& counts, bool headers) const {
    const auto number = [](std::uint64_t value) { return static_cast<std::int64_t>(value); };
    return (table_.rows() == 0 ? "" : table_.text(headers)) +
           counted(number(counts.decisions), "decision", "decisions") + " in " +
           counted(number(counts.turns), "turn", "turns") + ": " +
           (counts.differences == 0
                ? "identical, hash " + server::hash_text(counts.replayed_hash)
                : counted(number(counts.differences), "difference", "differences")) +
           (counts.differences > kMostListed
                ? ", of which the first " + std::to_string(kMostListed) + " are listed\n"
                : "\n");
  }

 private:
  output::Table table_{{{"ROW"}, {"WORKLOAD"}, {"RECORDED"}, {"REPLAYED"}}};
  api::Json items_ = api::Json::array();
};

void need_written(const Result<void>& done) {
  if (!done) throw CommandError(Exit::kInternal, done.error().text());
}

}  // namespace

Exit run_replay(const ReplayOptions& options) {
  const std::unique_ptr<server::Journal> store = open_store(options.data_dir, true);
  ReplayReport report;
  std::optional<FileWriter> log;
  std::uint64_t lines = 0;
  std::unordered_map<std::string, std::uint64_t> gangs;  // numbers, by uid
  server::Replay::Listener listener{[&](const auto& each) { report.add(each); }};
  if (!options.decisions_file.empty()) {
    log.emplace(options.decisions_file);
    listener.happens = [&](std::int64_t time, const server::LifeEvent& event) {
      using enum server::LifeEvent::What;
      const core::Workload& workload = *event.gang->workload;
      const std::uint64_t gang = gangs.try_emplace(workload.uid, ++lines).first->second;
      log->write(output::decision_line(
          {time, lines, gang, workload.key(),
           event.what == kAdmit ? event.gang->admission.get() : nullptr, event.what == kEvict}));
      if (event.what == kEnd) gangs.erase(workload.uid);
    };
  }
  server::Replay replay(
      options.behind_actors ? server::engine_behind_actors : server::local_engine,
      {options.settings ? server::Setup::of(*options.settings, "").configuration : "",
       options.profile},
      listener);
  const auto read = store->read(
      server::Journal::From::kOldestRow,
      [&](const server::Rows& rows, bool of_snapshot) { return replay.take(rows, of_snapshot); });
  if (!read) throw_store_error(read.error());
  if (log) need_written(log->finish());
  if (!options.summary_file.empty())
    need_written(write_file(options.summary_file, report.json(replay.counts())));
  print(options.json ? report.json(replay.counts())
                     : report.text(replay.counts(), options.headers));
  return replay.counts().differences == 0 ? Exit::kDone : Exit::kWrong;
}

}  // namespace tessera::app
