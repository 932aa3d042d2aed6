// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>
#include <map>

#include "app/client/saved_state.h"
#include "app/commands/verb_flags.h"
#include "app/console/file_writer.h"
#include "server/http/clocks.h"
#include "topology/text/printable.h"
#include "topology/text/shell_word.h"

namespace tessera::app {
namespace {

struct SnapshotFlags : VerbFlags {
  std::string file, other_file, data_dir;
};

void write_snapshot_of(const std::string& data_dir, FileWriter& file) {
  constexpr std::size_t kBytesAtOnce = std::size_t{1} << 20U;
  server::Scheduler scheduler(server::local_engine, TESSERA_VERSION);
  const auto stored = open_store(data_dir, true)
                          ->read(server::Journal::From::kLastSnapshot,
                                 [&](const server::Rows& rows, bool of_snapshot) {
                                   return scheduler.recover(rows, of_snapshot);
                                 });
  if (!stored) throw_store_error(stored.error());
  if (stored->last == 0) throw CommandError(Exit::kNotFound, data_dir + ": the journal is empty");
  server::Snapshot snapshot = scheduler.snapshot();
  for (server::Rows rows; !(rows = snapshot.next(kBytesAtOnce)).empty();) {
    std::string text;
    for (const server::Row& row : rows) append_line(row, text);
    file.write(text);
  }
}

/// An answer without a length ends well wherever a proxy cuts it, so its last row is checked.
void download_snapshot(const ServerFlags& flags, FileWriter& file) {
  std::string last;  // line
  Remote(flags).call({"GET", "/-/snapshot"}, [&](std::string_view piece) {
    last += piece;
    if (last.size() > 1) last.erase(0, last.rfind('\n', last.size() - 2) + 1);
    return file.write(piece), file.good();
  });
  const Result<server::Row> row = server::row_of_line(last.substr(0, last.find('\n')));
  if (file.good() && (!row || row->kind != server::kBoundary))
    throw CommandError(Exit::kUnreachable,
                       "the server's snapshot came incomplete: nothing is saved");
}

int save_snapshot(const SnapshotFlags& flags) {
  start_messages(flags.run);
  FileWriter file(flags.file, true);
  if (flags.data_dir.empty()) {
    download_snapshot(flags.server, file);
  } else {
    write_snapshot_of(flags.data_dir, file);
  }
  if (const Result<void> written = file.finish(); !written)
    throw CommandError(Exit::kInternal, written.error().text());
  return 0;
}

/// Clients have seen resourceVersions and effect ids beyond the snapshot, perhaps also after an
/// earlier restore. No server writes a row each microsecond, so the clock gives an unused number.
/// It stays below 2^53, which every JSON parser can read.
std::uint64_t restored_seq(std::uint64_t saved) {
  constexpr std::uint64_t kLeastGap = std::uint64_t{1} << 32U;  // for a clock that is behind
  return std::max(saved + kLeastGap, static_cast<std::uint64_t>(wall_time() / 1000));
}

int load_snapshot(const SnapshotFlags& flags) {
  Messages messages = start_messages(flags.run);
  // Nothing is written unless all of it can be read.
  const std::uint64_t seq = restored_seq(scheduler_of_snapshot(flags.file)->seq());
  const std::unique_ptr<server::Journal> store = open_store(flags.data_dir, false);
  const auto stored = store->read(server::Journal::From::kLastSnapshot,
                                  [](const server::Rows&, bool) { return Result<void>(); });
  if (!stored || stored->last > 0)
    throw CommandError(
        Exit::kConflict,
        flags.data_dir + " holds a journal already: move it away, or name a new folder");
  read_snapshot_file(flags.file, [&](server::Rows rows, bool) {
    for (server::Row& row : rows) row.seq = seq;
    if (const Result<void> added = store->add_to_snapshot(server::SnapshotPart(rows)); !added)
      throw_store_error(added.error());
    store->checkpoint(rows.back().kind == server::kBoundary);
    return Result<void>();
  });
  messages.note("loaded; go on with: tessera serve --data-dir " + shell_word(flags.data_dir));
  return 0;
}

int diff_snapshots(const SnapshotFlags& flags) {
  start_messages(flags.run);
  std::map<std::string, std::pair<api::Item, api::Item>> items;
  const auto key_of = [](const api::Item& item) {
    return item.kind().key(item.namespace_name(), item.name());
  };
  for (const server::ItemChange& each : scheduler_of_snapshot(flags.file)->everything().items)
    items[key_of(each.item)].first = each.item;
  for (const server::ItemChange& each : scheduler_of_snapshot(flags.other_file)->everything().items)
    items[key_of(each.item)].second = each.item;
  std::string text;
  for (const auto& [key, both] : items) {
    const auto& [first, second] = both;
    if (!first || !second || first.hash() != second.hash())
      text += (!first ? "+ " : !second ? "- " : "~ ") + printable(key) + "\n";
  }
  print(text);
  return static_cast<int>(text.empty() ? Exit::kDone : Exit::kWrong);
}

}  // namespace

void add_snapshot(CLI::App& app, Run& run) {
  CLI::App* parent =
      app.add_subcommand("snapshot", "Back up, restore and compare the state of a server")
          ->require_subcommand(0, 1);
  const auto [saves, of_save] = add_command(
      *parent, run, "save", "Write the state to a file",
      "  tessera snapshot save backup.jsonl\n  tessera rackmap --snapshot backup.jsonl\n",
      save_snapshot);
  saves
      ->add_option("FILE", of_save->file,
                   "The file to write. It contains all objects as they were applied")
      ->required()
      ->check(named_path());
  add_verb_flags(*saves, *of_save);
  saves->add_option("--data-dir", of_save->data_dir, "The data folder of a stopped server")
      ->excludes("--server");

  const auto [loads, of_load] = add_command(
      *parent, run, "load", "Make a new data folder from a file",
      "  tessera snapshot load backup.jsonl --data-dir /var/lib/tessera\n", load_snapshot);
  loads->add_option("FILE", of_load->file, "A file that snapshot save wrote")->required();
  loads
      ->add_option("--data-dir", of_load->data_dir,
                   "The new data folder, which must not contain a journal")
      ->required()
      ->check(named_path());
  add_message_flags(*loads, of_load->run);

  const auto [diffs, of_diff] = add_command(
      *parent, run, "diff", "List the objects that were added (+), removed (-) or changed (~)",
      "  tessera snapshot diff monday.jsonl friday.jsonl\nExit: 0 equal, 12 something differs\n",
      diff_snapshots);
  diffs->add_option("FIRST", of_diff->file, "A file that snapshot save wrote")->required();
  diffs->add_option("SECOND", of_diff->other_file, "A file that snapshot save wrote")->required();
  add_message_flags(*diffs, of_diff->run);
}

}  // namespace tessera::app
