// SPDX-License-Identifier: Apache-2.0
#include "server/journal/sql.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

namespace tessera::server {

Sql::Sql(const std::string& file, bool writes) {
  // SQLite would create the file for everybody to read. It gives the log the mode of this file.
  if (const int made =
          writes ? open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR)
                 : -1;
      made >= 0)
    close(made);
  const int flags = writes ? SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE : SQLITE_OPEN_READONLY;
  const int code = sqlite3_open_v2(file.c_str(), &db_, flags | SQLITE_OPEN_NOMUTEX,
                                   writes ? nullptr : "unix-none");
  if (code != SQLITE_OK) {
    sqlite3_close(db_);
    throw StoreFault{sqlite3_errstr(code), ErrorCode::kNoRoom};
  }
  // A damaged store stays as it is.
  sqlite3_db_config(db_, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  // This hook also turns SQLite's own checkpoints off.
  sqlite3_wal_hook(
      db_,
      [](void* pages, sqlite3*, const char*, int now) {
        *static_cast<int*>(pages) = now;
        return SQLITE_OK;
      },
      &logged_pages_);
}

Sql::~Sql() { sqlite3_close(db_); }

int Sql::check(int code) const {
  if (code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE) return code;
  const bool of_disk = code == SQLITE_FULL || code == SQLITE_IOERR || code == SQLITE_CANTOPEN ||
                       code == SQLITE_READONLY || code == SQLITE_PERM;
  throw StoreFault{sqlite3_errmsg(db_), code == SQLITE_BUSY ? ErrorCode::kConflict
                                        : of_disk           ? ErrorCode::kNoRoom
                                                            : ErrorCode::kInternal};
}

void Sql::run(const std::string& text) const {
  check(sqlite3_exec(db_, text.c_str(), nullptr, nullptr, nullptr));
}

std::uint64_t Sql::ask(const std::string& text) const {
  Statement query(*this, text);
  return query.next() ? query.number(0) : 0;
}

int Sql::changes() const { return sqlite3_changes(db_); }

void Sql::roll_back() const { sqlite3_exec(db_, "ROLLBACK", nullptr, nullptr, nullptr); }

bool Sql::checkpoint() const {
  logged_pages_ = 0;
  return sqlite3_wal_checkpoint(db_, nullptr) == SQLITE_OK;
}

bool Sql::has_moved() const {
  int moved = 0;
  sqlite3_file_control(db_, "main", SQLITE_FCNTL_HAS_MOVED, &moved);
  return moved != 0;
}

Sql::Statement::Statement(const Sql& sql, const std::string& text) : sql_(sql) {
  sql.check(sqlite3_prepare_v2(sql.db_, text.c_str(), -1, &statement_, nullptr));
}

Sql::Statement::~Statement() { sqlite3_finalize(statement_); }

void Sql::Statement::run(std::initializer_list<std::uint64_t> numbers,
                         std::initializer_list<std::string_view> texts, bool blob) {
  sqlite3_reset(statement_);
  int at = 0;
  for (const std::uint64_t number : numbers)
    sqlite3_bind_int64(statement_, ++at, static_cast<std::int64_t>(number));
  for (const std::string_view& text : texts) {
    sql_.check(blob && &text + 1 == texts.end()
                   ? sqlite3_bind_blob64(statement_, ++at, text.data(), text.size(), nullptr)
                   : sqlite3_bind_text64(statement_, ++at, text.data(), text.size(), nullptr,
                                         SQLITE_UTF8));
  }
  next();
}

bool Sql::Statement::next() { return sql_.check(sqlite3_step(statement_)) == SQLITE_ROW; }

std::uint64_t Sql::Statement::number(int column) const {
  return static_cast<std::uint64_t>(sqlite3_column_int64(statement_, column));
}

std::string_view Sql::Statement::text(int column) const {
  const auto* bytes = static_cast<const char*>(sqlite3_column_blob(statement_, column));
  return {bytes, static_cast<std::size_t>(sqlite3_column_bytes(statement_, column))};
}

}  // namespace tessera::server
