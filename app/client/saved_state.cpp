// SPDX-License-Identifier: Apache-2.0
#include "app/client/saved_state.h"

#include <cstring>
#include <fstream>

#include "app/daemon/daemon.h"
#include "ingest/reader/load_settings.h"
#include "model/codec/record_text.h"

namespace tessera::app {

void throw_store_error(const Error& error) {
  throw CommandError(server::exit_of(error), error.text());
}

std::unique_ptr<server::Journal> open_store(const std::string& folder, bool only_reads) {
  auto store = server::Journal::open(folder, {only_reads});
  if (store) return *std::move(store);
  if (store.error().code == ErrorCode::kConflict && only_reads)
    store.error().message +=
        ". Stop it, use a copy of the folder, or use --server where the command has it";
  throw_store_error(store.error());
}

void read_snapshot_file(const std::string& path, const server::RowSink& take) {
  constexpr std::size_t kBytesAtOnce = std::size_t{1} << 20U;
  std::ifstream file(path);
  if (!file) throw CommandError(Exit::kNotFound, path + ": " + std::strerror(errno));
  const auto damaged = [&](const std::string& why) {
    return CommandError(Exit::kStoreDamaged, path + ": " + why);
  };
  server::Rows rows;
  std::size_t bytes = 0, lines = 0;
  std::uint64_t seq = 0;
  bool ended = false;
  for (std::string line; std::getline(file, line);) {
    Result<server::Row> row = server::row_of_line(line);
    if (++lines == 1 && row) seq = row->seq;
    if (!row || ended || row->seq != seq)
      throw damaged("line " + std::to_string(lines) + " " +
                    (row ? "is no part of this snapshot" : row.error().message));
    ended = row->kind == server::kBoundary;
    rows.push_back(*std::move(row));
    if ((bytes += line.size()) < kBytesAtOnce && !ended) continue;
    if (const Result<void> taken = take(std::exchange(rows, {}), true); !taken)
      throw damaged(taken.error().message);
    bytes = 0;
  }
  if (!ended) throw damaged("the snapshot is not whole: its last line is missing");
}

std::unique_ptr<server::Scheduler> scheduler_of_snapshot(const std::string& path) {
  auto scheduler = std::make_unique<server::Scheduler>();
  read_snapshot_file(
      path, [&](const server::Rows& rows, bool) { return scheduler->recover(rows, true); });
  return scheduler;
}

StateDump dump_of_server(const ServerFlags& flags) {
  Remote remote(flags);
  StateDump out{server::Setup::of_row(remote.call({"GET", "/-/settings"}).body),
                remote.call({"GET", "/-/dump"}).body};
  if (config::parse_settings(out.setup.configuration, "").settings.fair_use)
    out.use = core::read_use_record(remote.call({"GET", "/-/ledger"}).body).value_or(out.use);
  return out;
}

StateDump dump_of_snapshot(const std::string& path) {
  const std::unique_ptr<server::Scheduler> scheduler = scheduler_of_snapshot(path);
  const server::Commit all = scheduler->everything();
  StateDump out{scheduler->setup(), "", all.use.at(0)};
  for (const server::ItemChange& each : all.items) {
    out.objects += each.item.text() + "\n";
    if (each.item.gang && each.item.gang->starts_at != INT64_MIN)
      out.use.holders.push_back(each.item.gang->workload->key());
  }
  return out;
}

}  // namespace tessera::app
