// SPDX-License-Identifier: Apache-2.0
// log tail, log export, log verify, and replay.
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "app/client/replay_run.h"
#include "app/client/saved_state.h"
#include "app/commands/verb_flags.h"
#include "app/console/usage_error.h"
#include "app/session.h"
#include "ingest/fields/timestamp.h"
#include "server/api/item_table.h"
#include "server/scheduler/row_bodies.h"
#include "server/views/watch_cache.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

struct LogFlags : VerbFlags {
  std::string data_dir, profile;
  OutputFlags output{"json"};
  std::uint64_t from = 1, rows = 20;
  bool watch = false;
};

/// The journal of a data folder, or else of the server.
class JournalSource {
 public:
  explicit JournalSource(const LogFlags& flags) {
    if (flags.data_dir.empty()) {
      remote_.emplace(flags.server);
      return;
    }
    store_ = open_store(flags.data_dir, true);
    stored_ = store_->read(server::Journal::From::kLastSnapshot,
                           [](const server::Rows&, bool) { return Result<void>(); });
  }

  std::uint64_t last() {
    if (remote_) return remote_->json({"GET", "/statez"}).value("seq", std::uint64_t{0});
    finish();
    return stored_->last;
  }

  server::Rows rows(std::uint64_t from) {
    Result<server::Rows> read =
        store_ ? store_->rows(from, SIZE_MAX)
               : server::rows_of_lines(
                     remote_->call({"GET", "/-/journal", {{"from", std::to_string(from)}}}).body);
    if (!read) throw_store_error(read.error());
    return *std::move(read);
  }

  /// The whole rows of a damaged journal can be read before this throws.
  void finish() const {
    if (!stored_) throw_store_error(stored_.error());
  }

 private:
  std::optional<Remote> remote_;
  std::unique_ptr<server::Journal> store_;
  Result<server::Stored> stored_;
};

std::string subject_of(const server::Row& row) {
  if (holds_object(row)) {
    const auto read = server::read_object_row(row);
    return read ? read->change.object->key() +
                      (row.kind == "pod-event" && read->change.deleted ? " deleted" : "")
                : "?";
  }
  if (holds_gang(row)) {
    const auto gang = server::read_gang_row(row.body);
    if (!gang) return "?";
    return gang->workload->key() + " " + api::state_of(*gang) + " " +
           (gang->waits() ? std::string(core::reason_name(gang->reason)) : api::places_of(*gang));
  }
  if (row.kind == "order") {
    const core::Order order = server::read_order_row(row.body, {}).value_or(core::Order());
    const auto* of_gang = std::get_if<core::GangOrder>(&order);
    return of_gang != nullptr ? of_gang->workload : "";
  }
  if (row.kind == "settings") return "profile " + server::Setup::of_row(row.body).profile;
  return row.kind == "end" || row.kind == "effect-acked" ? only_value(row) : "";
}

/// The widths are fixed, since more lines may follow.
std::string log_line(std::string seq, std::string cycle, std::string time, std::string kind,
                     const std::string& subject) {
  std::string line;
  for (const auto& [cell, width] : {std::pair(&seq, 10U), std::pair(&cycle, 9U),
                                    std::pair(&time, 20U), std::pair(&kind, 14U)}) {
    cell->resize(std::max<std::size_t>(cell->size(), width), ' ');
    line += *cell + "  ";
  }
  line += printable(subject);
  return line.erase(line.find_last_not_of(' ') + 1) + "\n";
}

int print_rows(const LogFlags& flags, JournalSource& source, std::uint64_t from) {
  const bool table = flags.output.format == "table";
  if (table && !flags.output.no_headers) print(log_line("SEQ", "CYCLE", "TIME", "KIND", "WHAT"));
  const std::uint64_t last = flags.watch || !flags.data_dir.empty() ? UINT64_MAX : source.last();
  while (from <= last) {
    const server::Rows rows = source.rows(from);
    if (rows.empty() && !flags.watch) break;
    if (rows.empty()) pause_for(200);
    std::string text;
    for (const server::Row& row : rows) {
      if (row.seq > last) break;
      if (!table) append_line(row, text);
      if (table)
        text += log_line(std::to_string(row.seq), std::to_string(row.cycle),
                         ingest::timestamp_text(row.time), row.kind, subject_of(row));
    }
    if (!rows.empty()) from = rows.back().seq + 1;
    print(text);
  }
  source.finish();
  return 0;
}

int log_tail(const LogFlags& flags) {
  start_messages(flags.run);
  if (flags.watch && !flags.data_dir.empty())
    throw UsageError("-w follows a server, not --data-dir");
  JournalSource source(flags);
  const std::uint64_t last = source.last();
  return print_rows(flags, source, last - std::min(last, flags.rows) + 1);
}

int log_export(const LogFlags& flags) {
  start_messages(flags.run);
  JournalSource source(flags);
  return print_rows(flags, source, flags.from);
}

/// Recovers twice: from the oldest row, and from the last snapshot. Both must end in one state.
int log_verify(const LogFlags& flags) {
  Messages messages = start_messages(flags.run);
  const std::unique_ptr<server::Journal> store = open_store(flags.data_dir, true);
  std::vector<std::string> differences;
  const auto recover = [&](server::Journal::From from) {
    server::Scheduler scheduler(server::local_engine, TESSERA_VERSION);
    const auto stored = store->read(from, [&](const server::Rows& rows, bool of_snapshot) {
      return scheduler.recover(rows, of_snapshot);
    });
    if (!stored) throw_store_error(stored.error());
    if (from == server::Journal::From::kOldestRow) differences = scheduler.differences();
    return std::pair(*stored, state_hash(scheduler.everything()));
  };
  const auto [stored, hash] = recover(server::Journal::From::kOldestRow);
  if (stored.damaged_snapshots > 0)
    throw CommandError(Exit::kStoreDamaged,
                       flags.data_dir + ": " +
                           counted(stored.damaged_snapshots, "snapshot is", "snapshots are") +
                           " damaged. The journal stands in, so a server can start");
  for (const std::string& each : differences) messages.warning(each);
  if (recover(server::Journal::From::kLastSnapshot).second != hash)
    throw CommandError(
        Exit::kStoreDamaged,
        flags.data_dir + ": the last snapshot and the journal end in different states");
  if (stored.cut > 0)
    messages.warning("a torn tail of " + counted(stored.cut, "row", "rows") +
                     " follows; the next start cuts it");
  const std::string last = std::to_string(stored.last), first = std::to_string(stored.snapshot + 1);
  print(flags.output.format == "json"
            ? R"({"first":)" + first + R"(,"seq":)" + last + R"(,"torn":)" +
                  std::to_string(stored.cut) + R"(,"hash":")" + server::hash_text(hash) + "\"}\n"
            : "the journal is intact up to row " + last + "; state hash " +
                  server::hash_text(hash) + "\n");
  return 0;
}

int replay(const LogFlags& flags) {
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  ReplayOptions options{flags.data_dir, {}, flags.profile};
  if (!flags.run.config.empty()) options.settings = read_settings(flags.run.config, messages, exit);
  options.json = flags.output.format == "json";
  options.headers = !flags.output.no_headers;
  if (messages.errors() == 0) exit.add(run_replay(options));
  return exit.value();
}

}  // namespace

void add_journal_commands(CLI::App& app, Run& run) {
  CLI::App* parent =
      app.add_subcommand("log", "Read or check the journal of a server")->require_subcommand(0, 1);
  const auto add_source = [](CLI::App& command, LogFlags& flags) {
    add_verb_flags(command, flags);
    command.add_option("--data-dir", flags.data_dir, "The data folder of a stopped server")
        ->excludes("--server");
  };
  const auto [tails, of_tail] = add_command(
      *parent, run, "tail", "Print the last rows of the journal",
      "  tessera log tail -w\n  tessera log tail --data-dir /var/lib/tessera -n 100\n", log_tail);
  tails->add_option("-n,--lines", of_tail->rows, "The number of rows (default: 20)");
  tails->add_flag("-w,--watch,-f,--follow", of_tail->watch, "Keep running, and print each new row");
  add_output_flag(*tails, of_tail->output, {"table", "json"});
  add_source(*tails, *of_tail);

  const auto [exports, of_export] =
      add_command(*parent, run, "export", "Print all rows as JSON lines",
                  "  tessera log export | jq 'select(.kind == \"eviction\")'\n", log_export);
  exports->add_option("--from", of_export->from, "The number of the first row");
  add_source(*exports, *of_export);

  const auto [verifies, of_verify] = add_command(
      *parent, run, "verify", "Check that the journal and its snapshots are intact",
      "  tessera log verify --data-dir /var/lib/tessera\nExit: 0 intact, 11 damaged\n", log_verify);
  verifies->add_option("--data-dir", of_verify->data_dir, "The data folder of a stopped server")
      ->required();
  add_output_flag(*verifies, of_verify->output, {"text", "json"});
  add_message_flags(*verifies, of_verify->run);

  const auto [replays, of_replay] = add_command(
      app, run, "replay", "Replay a journal, and list the decisions that differ",
      "  tessera replay --data-dir copy/                    would this version decide the same?\n"
      "  tessera replay --data-dir copy/ --profile kueue\nExit: 0 identical, 12 something "
      "differs\n",
      replay);
  replays
      ->add_option("--data-dir,--against", of_replay->data_dir,
                   "The data folder of a stopped server")
      ->required();
  replays->add_option("--config", of_replay->run.config,
                      "Use this configuration file instead of the recorded one");
  replays->add_option("--profile", of_replay->profile,
                      "Use this profile instead of the recorded one");
  add_output_flag(*replays, of_replay->output, {"table", "json"});
  add_message_flags(*replays, of_replay->run);
}

}  // namespace tessera::app
