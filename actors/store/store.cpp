// SPDX-License-Identifier: Apache-2.0
#include "actors/store/store.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/file.h>
#include <unistd.h>
#include <zlib.h>

#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>

namespace tessera::actors {
namespace {

/// Ends an operation of the store. Never leaves this file.
struct StoreFault {
  std::string message;
  ErrorCode code = ErrorCode::kInternal;
};

using Statement = std::unique_ptr<sqlite3_stmt, decltype(&sqlite3_finalize)>;

std::uint64_t number_at(const Statement& from, int column) {
  return static_cast<std::uint64_t>(sqlite3_column_int64(from.get(), column));
}

Row row_of(const Statement& from) {
  const auto text = [&](int column) {
    const auto* bytes = static_cast<const char*>(sqlite3_column_blob(from.get(), column));
    return std::string(bytes, bytes + sqlite3_column_bytes(from.get(), column));
  };
  return {number_at(from, 0), number_at(from, 1), sqlite3_column_int64(from.get(), 2), text(3),
          text(5)};
}

constexpr int kCrcColumn = 6;

}  // namespace

class Store::State {
  /// A place in the chain.
  struct Link {
    std::uint64_t seq = 0, crc = 0;

    void add(const Row& row) {
      const std::string head = std::to_string(row.seq) + " " + std::to_string(row.cycle) + " " +
                               std::to_string(row.time) + " " + row.kind;
      for (const std::string* part : {&head, &row.body})
        crc = crc32_z(crc, reinterpret_cast<const Bytef*>(part->data()), part->size());
      seq = row.seq;
    }
  };

 public:
  ~State() {
    sqlite3_close(db_);
    for (const int file : {watermark_, lock_}) {
      if (file >= 0) close(file);
    }
  }

  template <class Task>
  Result<void> guarded(Task task) {
    try {
      task();
      return {};
    } catch (const StoreFault& fault) {
      if (db_ != nullptr) sqlite3_exec(db_, "ROLLBACK", nullptr, nullptr, nullptr);
      return fail(fault.code, folder_ + ": " + fault.message);
    }
  }

  void open(const std::string& folder, Stored& stored) {
    folder_ = folder;
    lock();
    check(sqlite3_open_v2((folder + "/journal.db").c_str(), &db_,
                          SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, nullptr));
    sqlite3_db_config(db_, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1,
                      nullptr);  // a damaged store stays as it is
    run("PRAGMA locking_mode=EXCLUSIVE; PRAGMA wal_autocheckpoint=0");
    run("PRAGMA synchronous=FULL");
    const std::uint64_t format = ask("PRAGMA user_version");
    if (format > kStoreFormat)
      throw StoreFault{"the store has format " + std::to_string(format) +
                       "; this program reads format " + std::to_string(kStoreFormat)};
    const Link mark = read_watermark();
    if (format > 0) read(mark, stored);
    if (last_.seq < mark.seq)
      throw StoreFault{"the journal is whole up to row " + std::to_string(last_.seq) +
                       ", but row " + std::to_string(mark.seq) + " was durable"};
    if (format == 0) {
      const std::string columns =
          ", cycle INTEGER, time INTEGER, kind TEXT, version INTEGER, body TEXT, crc INTEGER);";
      run("PRAGMA journal_mode=WAL; BEGIN; CREATE TABLE journal (seq INTEGER PRIMARY KEY" +
          columns + "CREATE TABLE snapshot (seq INTEGER" + columns +
          "PRAGMA user_version=" + std::to_string(kStoreFormat) + "; COMMIT");
    }
    run("DELETE FROM journal WHERE seq > " + std::to_string(last_.seq));
    stored.cut = sqlite3_changes(db_);
  }

  void append(const Rows& rows) {
    for (std::size_t i = 0; i < rows.size(); ++i) {
      if (rows[i].seq != last_.seq + 1 + i || rows.back().kind != kBoundary)
        throw StoreFault{"the rows are not the next whole turns"};
    }
    run("BEGIN");
    last_ = commit("journal", rows, last_);
    // The third number shows a torn write. If the write fails, the older mark is still true.
    std::string text = std::to_string(last_.seq) + " " + std::to_string(last_.crc) + " " +
                       std::to_string(last_.seq ^ last_.crc);
    text.resize(64, ' ');
    [[maybe_unused]] const ssize_t written = pwrite(watermark_, text.data(), text.size(), 0);
  }

  void save_snapshot(const Rows& rows) {
    if (rows.empty() || rows.back().seq != last_.seq)
      throw StoreFault{"the snapshot is not of the last row"};
    run("BEGIN; DELETE FROM snapshot");
    commit("snapshot", rows, {});
  }

 private:
  int check(int code) const {
    if (code != SQLITE_OK && code != SQLITE_ROW && code != SQLITE_DONE)
      throw StoreFault{sqlite3_errmsg(db_)};
    return code;
  }
  void run(const std::string& sql) const {
    check(sqlite3_exec(db_, sql.c_str(), nullptr, nullptr, nullptr));
  }
  Statement prepare(const std::string& sql) const {
    sqlite3_stmt* made = nullptr;
    check(sqlite3_prepare_v2(db_, sql.c_str(), -1, &made, nullptr));
    return {made, sqlite3_finalize};
  }
  bool step(const Statement& statement) const {
    return check(sqlite3_step(statement.get())) == SQLITE_ROW;
  }
  std::uint64_t ask(const std::string& sql) const {
    const Statement query = prepare(sql);
    return step(query) ? number_at(query, 0) : 0;
  }

  int open_file(const std::string& name) const {
    const int file = ::open((folder_ + "/" + name).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0640);
    if (file < 0) throw StoreFault{name + ": " + std::strerror(errno)};
    return file;
  }

  void lock() {
    std::error_code told_below;
    std::filesystem::create_directories(folder_, told_below);
    lock_ = open_file("lock");
    if (flock(lock_, LOCK_EX | LOCK_NB) != 0) {
      std::string pid;
      std::ifstream(folder_ + "/lock") >> pid;
      throw StoreFault{"is in use by process " + pid, ErrorCode::kConflict};
    }
    std::ofstream(folder_ + "/lock") << getpid() << "\n";
    watermark_ = open_file("watermark");
  }

  Link read_watermark() const {
    Link mark;
    std::uint64_t both = 0;
    std::ifstream(folder_ + "/watermark") >> mark.seq >> mark.crc >> both;
    return both == (mark.seq ^ mark.crc) ? mark : Link();
  }

  /// The journal keeps every row, so a damaged snapshot is passed over.
  void read(const Link& mark, Stored& stored) {
    Link link;
    for (const Statement query = prepare("SELECT * FROM snapshot ORDER BY rowid"); step(query);) {
      link.add(stored.snapshot.emplace_back(row_of(query)));
      if (link.crc == number_at(query, kCrcColumn)) continue;
      stored.snapshot.clear();
      break;
    }
    if (!stored.snapshot.empty() && stored.snapshot.back().kind != kBoundary)
      stored.snapshot.clear();
    if (!stored.snapshot.empty())
      last_ = {link.seq, ask("SELECT crc FROM journal WHERE seq = " + std::to_string(link.seq))};
    link = last_;
    for (const Statement query = prepare("SELECT * FROM journal WHERE seq > " +
                                         std::to_string(link.seq) + " ORDER BY seq");
         step(query);) {
      link.add(stored.tail.emplace_back(row_of(query)));
      if (link.crc != number_at(query, kCrcColumn) ||
          (link.seq == mark.seq && link.crc != mark.crc))
        break;
      if (stored.tail.back().kind == kBoundary) last_ = link;
    }
    std::erase_if(stored.tail, [this](const Row& row) { return row.seq > last_.seq; });
  }

  Link commit(const std::string& table, const Rows& rows, Link link) {
    constexpr std::size_t kCheckpointBytes = 4'000'000, kPageBytes = 4096;
    const Statement insert =
        prepare("INSERT OR REPLACE INTO " + table + " VALUES (?, ?, ?, ?, ?, ?, ?)");
    for (const Row& row : rows) {
      link.add(row);
      sqlite3_bind_int64(insert.get(), 1, static_cast<std::int64_t>(row.seq));
      sqlite3_bind_int64(insert.get(), 2, static_cast<std::int64_t>(row.cycle));
      sqlite3_bind_int64(insert.get(), 3, row.time);
      sqlite3_bind_text(insert.get(), 4, row.kind.c_str(), -1, nullptr);
      sqlite3_bind_int(insert.get(), 5, kStoreFormat);
      check(sqlite3_bind_text64(insert.get(), 6, row.body.data(), row.body.size(), nullptr,
                                SQLITE_UTF8));
      sqlite3_bind_int64(insert.get(), 7, static_cast<std::int64_t>(link.crc));
      step(insert);
      sqlite3_reset(insert.get());
      logged_ += row.body.size();
    }
    run("COMMIT");
    logged_ += kPageBytes;
    // The rows are durable, also if the checkpoint fails.
    if (logged_ > kCheckpointBytes && sqlite3_wal_checkpoint(db_, nullptr) == SQLITE_OK)
      logged_ = 0;
    return link;
  }

  std::string folder_;
  sqlite3* db_ = nullptr;
  int lock_ = -1, watermark_ = -1;
  Link last_;
  std::size_t logged_ = INT32_MAX;  // bytes since the last checkpoint; at the start unknown
};

Store::Store() : state_(std::make_unique<State>()) {}
Store::~Store() = default;

Result<std::unique_ptr<Store>> Store::open(const std::string& folder, Stored& stored) {
  std::unique_ptr<Store> store(new Store);
  stored = {};
  const Result<void> opened = store->state_->guarded([&] { store->state_->open(folder, stored); });
  if (!opened) return fail(opened.error());
  return store;
}

Result<void> Store::append(const Rows& rows) {
  return state_->guarded([&] { state_->append(rows); });
}

Result<void> Store::save_snapshot(const Rows& rows) {
  return state_->guarded([&] { state_->save_snapshot(rows); });
}

}  // namespace tessera::actors
