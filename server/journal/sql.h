// SPDX-License-Identifier: Apache-2.0
// Sql: one connection to SQLite, and its statements. For Journal alone.
//
// Every failure is thrown as a StoreFault, which Journal turns into an Error. Not thread-safe.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "topology/text/result.h"

struct sqlite3;
struct sqlite3_stmt;

namespace tessera::server {

struct StoreFault {
  std::string message;
  ErrorCode code = ErrorCode::kInternal;
};

class Sql {
 public:
  /// Without `writes` the file must be there, and SQLite takes no lock.
  Sql(const std::string& file, bool writes);
  ~Sql();
  Sql(const Sql&) = delete;
  Sql& operator=(const Sql&) = delete;

  class Statement {
   public:
    Statement(const Sql& sql, const std::string& text);
    ~Statement();
    Statement(const Statement&) = delete;
    Statement& operator=(const Statement&) = delete;

    /// Runs it with these parameters: the numbers, then the texts. `blob`: the last text is one.
    void run(std::initializer_list<std::uint64_t> numbers,
             std::initializer_list<std::string_view> texts, bool blob = false);
    /// False: there is no further row.
    bool next();
    std::uint64_t number(int column) const;
    /// Valid until next().
    std::string_view text(int column) const;

   private:
    const Sql& sql_;
    sqlite3_stmt* statement_ = nullptr;
  };

  void run(const std::string& text) const;
  /// The first number of the answer; 0: there is none.
  std::uint64_t ask(const std::string& text) const;
  /// Rows that the last statement changed.
  int changes() const;
  void roll_back() const;
  /// Moves the write-ahead log into the file. False: that failed, and nothing is lost.
  bool checkpoint() const;
  /// True if its path leads to another file now, or to none.
  bool has_moved() const;
  /// Pages in the write-ahead log, as of the last commit.
  int logged_pages() const { return logged_pages_; }

 private:
  int check(int code) const;

  sqlite3* db_ = nullptr;
  mutable int logged_pages_ = 0;
};

}  // namespace tessera::server
