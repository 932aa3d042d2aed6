// SPDX-License-Identifier: Apache-2.0
#include "server/journal/journal.h"

#include <algorithm>
#include <future>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>

#include "server/journal/data_folder.h"
#include "server/journal/sql.h"

namespace tessera::server {
namespace {

using std::to_string;

constexpr const char* kTables =
    "CREATE TABLE journal (seq INTEGER PRIMARY KEY, cycle INTEGER, time INTEGER, kind TEXT, "
    "version INTEGER, body TEXT, crc INTEGER);"
    "CREATE TABLE snapshot (seq INTEGER, time INTEGER, last INTEGER, crc INTEGER, body BLOB);";
constexpr std::size_t kBytesAtOnce = std::size_t{4} << 20U;  // of rows that are handed over

constexpr int kCrcColumn = 5;  // of rows_from()

Row row_of(const Sql::Statement& from) {
  return {from.number(0), from.number(1), static_cast<std::int64_t>(from.number(2)),
          std::string(from.text(3)), std::string(from.text(4))};
}

std::string rows_from(std::uint64_t seq) {
  return "SELECT seq, cycle, time, kind, body, crc FROM journal WHERE seq >= " + to_string(seq) +
         " ORDER BY seq";
}

std::string parts_of(std::uint64_t seq) {
  return "SELECT crc, body, last FROM snapshot WHERE seq = " + to_string(seq) + " ORDER BY rowid";
}

Result<Rows> unpacked(const std::vector<std::string>& parts) {
  Rows all;
  for (const std::string& part : parts) {
    Result<Rows> rows = rows_of_part(part);
    if (!rows) return rows;
    std::move(rows->begin(), rows->end(), std::back_inserter(all));
  }
  return all;
}

void need(const Result<void>& done) {
  if (!done) throw StoreFault{done.error().message, done.error().code};
}

}  // namespace

class Journal::State {
 public:
  template <class Task>
  auto guarded(Task task) -> Result<decltype(task())> {
    try {
      if constexpr (std::is_void_v<decltype(task())>) {
        task();
        return {};
      } else {
        return task();
      }
    } catch (const StoreFault& fault) {
      insert_.reset();
      if (sql_) sql_->roll_back();
      return fail(fault.code, path_ + ": " + fault.message);
    }
  }

  void open(const std::string& path, const JournalOptions& options) {
    path_ = path;
    options_ = options;
    folder_.emplace(path, !options.only_reads);
    folder_->refuse_lone_log();
    connect();
    format_ = sql_->ask("PRAGMA user_version");
    if (format_ > kStoreFormat)
      throw StoreFault{"the store has format " + to_string(format_) +
                       "; this program reads format " + to_string(kStoreFormat) +
                       ". Use the version that wrote it, or load a snapshot of this version"};
  }

  Stored read(From from, const RowSink& take) {
    Stored found;
    const Link mark = folder_->watermark();
    last_ = {};
    if (format_ > 0) {
      read_snapshot(from, take, found);
      read_turns(mark, take);
      found.cut = static_cast<std::int64_t>(
          sql_->ask("SELECT count(*) FROM journal WHERE seq > " + to_string(last_.seq)));
    }
    if (last_.seq < mark.seq)
      throw StoreFault{"the journal is intact up to row " + to_string(last_.seq) + ", but row " +
                       to_string(mark.seq) + " was durable"};
    found.last = last_.seq;
    cuts_ = found.cut > 0;
    return found;
  }

  Rows rows(std::uint64_t from, std::size_t most) {
    Rows out;
    std::size_t bytes = 0;
    if (format_ == 0 || from > last_.seq) return out;
    std::optional<Link> link;
    for (Sql::Statement query(connection(), rows_from(from));
         out.size() < most && bytes < kBytesAtOnce && query.next() &&
         query.number(0) <= last_.seq;) {
      Row row = row_of(query);
      if (out.empty())
        link = link_before(std::max(from, sql_->ask("SELECT min(seq) FROM journal")));
      if (link) link->add(row);
      if (link && link->crc != query.number(kCrcColumn)) {
        if (!out.empty()) break;
        throw StoreFault{"row " + to_string(row.seq) +
                         " is damaged, or the one before it is missing"};
      }
      link = Link{row.seq, query.number(kCrcColumn)};
      bytes += out.emplace_back(std::move(row)).body.size();
    }
    return out;
  }

  void append(const Rows& rows) {
    for (std::size_t i = 0; i < rows.size(); ++i) {
      if (rows[i].seq != last_.seq + 1 + i || rows.back().kind != kBoundary)
        throw StoreFault{"the rows are not the next whole turns"};
    }
    begin();
    if (cuts_) sql_->run("DELETE FROM journal WHERE seq > " + to_string(last_.seq));
    if (!insert_)
      insert_.emplace(*sql_,
                      "INSERT OR REPLACE INTO journal (seq, cycle, time, version, crc, kind, body) "
                      "VALUES (?, ?, ?, ?, ?, ?, ?)");
    Link link = last_;
    for (const Row& row : rows) {
      link.add(row);
      insert_->run({row.seq, row.cycle, static_cast<std::uint64_t>(row.time), kRowFormat, link.crc},
                   {row.kind, row.body});
    }
    sql_->run("COMMIT");
    cuts_ = false;
    folder_->set_watermark(last_ = link);
  }

  void add_to_snapshot(const SnapshotPart& part) {
    // A snapshot in an empty store was loaded from a file: the journal goes on after it.
    if (last_.seq != 0 && part.seq > last_.seq)
      throw StoreFault{"the snapshot is of a row that is not durable"};
    Link link = std::exchange(snapshot_, {});
    begin();
    // The first part marks a file of format 1, so that an older program says why it cannot read it.
    if (format_ < kStoreFormat) sql_->run("PRAGMA user_version=" + to_string(kStoreFormat));
    if (link.seq != part.seq) {
      link = {part.seq};
      sql_->run("DELETE FROM snapshot WHERE seq = " + to_string(part.seq));
    }
    link.add(part.packed);
    Sql::Statement(*sql_, "INSERT INTO snapshot VALUES (?, ?, ?, ?, ?)")
        .run({part.seq, static_cast<std::uint64_t>(part.time), part.last ? 1U : 0U, link.crc},
             {part.packed}, true);
    sql_->run("COMMIT");
    format_ = kStoreFormat;
    if (!part.last) snapshot_ = link;
  }

  Room room() {
    const auto bytes = [&](const char* pages) {
      return static_cast<std::int64_t>(connection().ask(pages) * sql_->ask("PRAGMA page_size"));
    };
    const std::int64_t unused = bytes("PRAGMA freelist_count");
    return {bytes("PRAGMA page_count") - unused, unused + folder_->free_bytes()};
  }

  bool checkpoint(bool now) {
    constexpr int kBytes = 250 * 4096;  // the next commit waits meanwhile
    const bool due =
        sql_ && writes_ && (now || sql_->logged_pages() >= kBytes / options_.page_bytes);
    if (due) sql_->checkpoint();
    return due;
  }

  /// The journal must go on from the oldest snapshot. So a few snapshots are kept over the time.
  bool compact(std::int64_t now, std::int64_t retain) {
    constexpr std::int64_t kSpans = 4;
    if (!writes_ || format_ == 0) return false;
    std::vector<std::pair<std::uint64_t, std::int64_t>> kept;  // number and time
    for (Sql::Statement query(connection(),
                              "SELECT seq, time FROM snapshot WHERE last ORDER BY seq");
         query.next();) {
      const auto time = static_cast<std::int64_t>(query.number(1));
      if (time <= now - retain) kept.clear();
      if (kept.size() > 1 && kept.back().second - kept[kept.size() - 2].second < retain / kSpans)
        kept.pop_back();
      kept.emplace_back(query.number(0), time);
    }
    std::string names = to_string(snapshot_.seq);
    for (const auto& [seq, time] : kept) names += "," + to_string(seq);
    sql_->run("DELETE FROM snapshot WHERE rowid IN (SELECT rowid FROM snapshot WHERE seq NOT IN (" +
              names + ") ORDER BY rowid DESC LIMIT 8)");
    if (sql_->changes() > 0) return true;
    if (kept.empty() || kept[0].second > now - retain) return false;
    // The snapshot's own row stays: the chain goes on from its CRC.
    sql_->run("DELETE FROM journal WHERE seq IN (SELECT seq FROM journal WHERE seq < " +
              to_string(kept[0].first) + " ORDER BY seq LIMIT 2000)");
    return sql_->changes() > 0;
  }

 private:
  void connect() {
    insert_.reset();
    log_id_ = 0;
    writes_ = !options_.only_reads && folder_->writable();
    sql_.emplace(folder_->journal(), writes_);
    sql_->run("PRAGMA locking_mode=EXCLUSIVE");
    sql_->run(options_.syncs ? "PRAGMA synchronous=FULL" : "PRAGMA synchronous=OFF");
    sql_->run("PRAGMA secure_delete=OFF; PRAGMA journal_size_limit=67108864");
  }

  Sql& connection() {
    if (!sql_) connect();
    return *sql_;
  }

  void begin() {
    if (!sql_ || (!writes_ && folder_->writable())) connect();
    if (!writes_) throw StoreFault{"the folder is read-only", ErrorCode::kNoRoom};
    // The next start would not find what is written now.
    if (sql_->has_moved()) throw StoreFault{"the journal was moved or deleted", ErrorCode::kNoRoom};
    if (const std::uint64_t id = folder_->log_id(); log_id_ != 0 && id != log_id_) {
      if (id != 0) throw StoreFault{"journal.db-wal was replaced", ErrorCode::kNoRoom};
      // The connection still has the deleted log open, so its rows can be saved.
      if (!sql_->checkpoint()) throw StoreFault{"journal.db-wal was deleted", ErrorCode::kNoRoom};
      connect();
    }
    if (format_ == 0) {
      sql_->run("PRAGMA page_size=" + to_string(options_.page_bytes));
      sql_->run(std::string("PRAGMA journal_mode=WAL; BEGIN;") + kTables +
                "PRAGMA user_version=" + to_string(kStoreFormat) + "; COMMIT");
      format_ = kStoreFormat;
    }
    sql_->run("BEGIN IMMEDIATE");
    if (log_id_ == 0) log_id_ = folder_->log_id();
  }

  /// Where the chain stands before that row. Nothing: the rows before it have been deleted.
  std::optional<Link> link_before(std::uint64_t seq) const {
    const std::string of_last = " WHERE seq = " + to_string(seq - 1);
    if (Sql::Statement last(*sql_, "SELECT crc FROM journal" + of_last); last.next())
      return Link{seq - 1, last.number(0)};
    const bool follows_nothing =
        seq == 1 || sql_->ask("SELECT count(*) FROM snapshot" + of_last) > 0;
    if (follows_nothing || sql_->ask("SELECT min(seq) FROM journal") < seq) return Link();
    return std::nullopt;
  }

  bool is_whole(std::uint64_t seq) const {
    Link link;
    bool ended = false;
    for (Sql::Statement query(*sql_, parts_of(seq)); query.next(); ended = query.number(2) != 0) {
      link.add(query.text(1));
      if (link.crc != query.number(0)) return false;
    }
    return ended;
  }

  void read_snapshot(From from, const RowSink& take, Stored& found) {
    const std::uint64_t oldest = sql_->ask("SELECT min(seq) FROM journal");
    const bool all = from == From::kOldestRow;
    bool chosen = all && oldest == 1;
    for (Sql::Statement query(*sql_, std::string("SELECT seq FROM snapshot WHERE last ORDER BY ") +
                                         (all ? "seq" : "seq DESC"));
         (all || !chosen) && query.next();) {
      if (!is_whole(query.number(0))) {
        ++found.damaged_snapshots;
      } else if (!chosen && query.number(0) + 1 >= oldest) {
        found.snapshot = query.number(0);
        chosen = true;
      }
    }
    if (!chosen && (oldest > 1 || (oldest == 0 && found.damaged_snapshots > 0)))
      throw StoreFault{"no snapshot is whole, and the journal does not begin with row 1"};
    if (found.snapshot == 0) return;
    read_parts(found.snapshot, take);
    last_ = {found.snapshot,
             sql_->ask("SELECT crc FROM journal WHERE seq = " + to_string(found.snapshot))};
  }

  /// Another thread unpacks the next parts while these are taken.
  void read_parts(std::uint64_t seq, const RowSink& take) {
    constexpr std::size_t kPartsAtOnce = 8;
    std::future<Result<Rows>> next;
    const auto hand_over = [&](std::future<Result<Rows>> ready) {
      if (ready.valid())
        need(ready.get().and_then([&](const Rows& rows) { return take(rows, true); }));
    };
    std::vector<std::string> parts;
    for (Sql::Statement query(*sql_, parts_of(seq)); query.next();) {
      parts.emplace_back(query.text(1));
      if (parts.size() == kPartsAtOnce || query.number(2) != 0)
        hand_over(std::exchange(next, std::async(unpacked, std::exchange(parts, {}))));
    }
    hand_over(std::move(next));
  }

  /// Another thread fetches the next turns while these are taken.
  void read_turns(const Link& mark, const RowSink& take) {
    Sql::Statement query(*sql_, rows_from(last_.seq + 1));
    bool ended = false;
    const auto fetch = [&] { return ended ? Rows() : next_turns(query, mark, ended); };
    for (Rows rows = fetch(); !rows.empty();) {
      std::future<Rows> next = std::async(fetch);
      need(take(rows, false));
      rows = next.get();
    }
  }

  /// Whole turns with a good chain. `ended`: none follows them.
  Rows next_turns(Sql::Statement& query, const Link& mark, bool& ended) {
    Link link = last_;
    Rows rows;
    for (std::size_t bytes = 0; query.next();) {
      link.add(rows.emplace_back(row_of(query)));
      bytes += rows.back().body.size();
      if (link.crc != query.number(kCrcColumn) || (link.seq == mark.seq && link.crc != mark.crc))
        break;
      if (rows.back().kind != kBoundary) continue;
      last_ = link;
      if (bytes >= kBytesAtOnce) return rows;
    }
    ended = true;
    while (!rows.empty() && rows.back().seq > last_.seq) rows.pop_back();
    return rows;
  }

  std::string path_;
  JournalOptions options_;
  std::optional<DataFolder> folder_;
  std::optional<Sql> sql_;
  std::optional<Sql::Statement> insert_;
  std::uint64_t format_ = 0;  // 0: there are no tables yet
  std::uint64_t log_id_ = 0;  // of the file that the connection writes to; 0: unknown
  bool writes_ = false, cuts_ = false;
  Link last_;
  Link snapshot_;  // that is being written; row 0: none
};

Journal::Journal() : state_(std::make_unique<State>()) {}
Journal::~Journal() = default;

Result<std::unique_ptr<Journal>> Journal::open(const std::string& folder,
                                               const JournalOptions& options) {
  std::unique_ptr<Journal> store(new Journal);
  const Result<void> opened = store->state_->guarded([&] { store->state_->open(folder, options); });
  if (!opened) return fail(opened.error());
  return store;
}

Result<std::string> Journal::set_aside(const std::string& folder) try {
  return DataFolder(folder, true).set_aside();
} catch (const StoreFault& fault) {
  return fail(fault.code, folder + ": " + fault.message);
}

Result<Stored> Journal::read(From from, const RowSink& take) {
  return state_->guarded([&] { return state_->read(from, take); });
}

Result<Rows> Journal::rows(std::uint64_t from, std::size_t most) {
  return state_->guarded([&] { return state_->rows(from, most); });
}

Result<void> Journal::append(const Rows& rows) {
  return state_->guarded([&] { state_->append(rows); });
}

Result<void> Journal::add_to_snapshot(const SnapshotPart& part) {
  return state_->guarded([&] { state_->add_to_snapshot(part); });
}

bool Journal::checkpoint(bool now) { return state_->checkpoint(now); }

Result<Journal::Room> Journal::room() {
  return state_->guarded([&] { return state_->room(); });
}

Result<bool> Journal::compact(std::int64_t now, std::int64_t retain) {
  return state_->guarded([&] { return state_->compact(now, retain); });
}

}  // namespace tessera::server
