// SPDX-License-Identifier: Apache-2.0
#include "actors/store/store.h"

#include <gtest/gtest.h>
#include <sqlite3.h>
#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <memory>

namespace tessera::test {
namespace {

/// A store with two turns of two rows.
struct StoreFile : testing::Test {
  StoreFile() {
    std::filesystem::remove_all(folder);
    EXPECT_EQ(reopen(), "");
    EXPECT_TRUE(store->append(turn(1)));
    EXPECT_TRUE(store->append(turn(2)));
  }
  ~StoreFile() override { std::filesystem::remove_all(folder); }

  static actors::Rows turn(std::uint64_t n) {
    return {{2 * n - 1, n, 5, "decision", std::string(50'000, 'x')},
            {2 * n, n, 5, "boundary", "{}"}};
  }
  /// Runs `sql` on the closed file first. Returns the error.
  std::string reopen(const char* sql = nullptr) {
    store = nullptr;
    if (sql != nullptr) {
      sqlite3* db = nullptr;
      sqlite3_open((folder + "/journal.db").c_str(), &db);
      EXPECT_EQ(sqlite3_exec(db, sql, nullptr, nullptr, nullptr), SQLITE_OK);
      sqlite3_close(db);
    }
    auto opened = actors::Store::open(folder, stored);
    if (!opened) return opened.error().message.substr(folder.size() + 2);
    store = std::move(*opened);
    return "";
  }

  std::string folder = testing::TempDir() + "tessera-store-" + std::to_string(getpid());
  actors::Stored stored;
  std::unique_ptr<actors::Store> store;
};

TEST_F(StoreFile, GivesTheSnapshotAndTheTurnsAfterIt) {
  ASSERT_TRUE(store->save_snapshot(turn(2)));
  ASSERT_TRUE(store->append(turn(3)));
  ASSERT_EQ(reopen(), "");
  EXPECT_TRUE(stored.snapshot == turn(2) && stored.tail == turn(3));
  ASSERT_EQ(reopen("UPDATE snapshot SET body = ''"), "");
  EXPECT_TRUE(stored.snapshot.empty() && stored.tail.size() == 6);
}

TEST_F(StoreFile, CutsATornTail) {
  ASSERT_EQ(reopen("INSERT INTO journal VALUES (5, 3, 5, 'boundary', 1, '{}', 0)"), "");
  EXPECT_EQ(stored.cut, 1);
  EXPECT_TRUE(store->append(turn(3)));
}

TEST_F(StoreFile, RefusesADamagedRowThatWasDurable) {
  EXPECT_EQ(reopen("UPDATE journal SET time = 6 WHERE seq = 3"),
            "the journal is whole up to row 2, but row 4 was durable");
}

TEST_F(StoreFile, NoticesALostLog) {
  store = nullptr;
  std::filesystem::remove(folder + "/journal.db-wal");
  EXPECT_EQ(reopen(), "the journal is whole up to row 2, but row 4 was durable");
}

TEST_F(StoreFile, RefusesANewerFormat) {
  EXPECT_EQ(reopen("PRAGMA user_version = 7"),
            "the store has format 7; this program reads format 1");
}

TEST_F(StoreFile, NamesTheProcessThatUsesIt) {
  EXPECT_EQ(actors::Store::open(folder, stored).error().message,
            folder + ": is in use by process " + std::to_string(getpid()));
}

TEST_F(StoreFile, GoesOnWhenTheDiskHasRoomAgain) {
  std::signal(SIGXFSZ, SIG_IGN);
  rlimit usual{};
  getrlimit(RLIMIT_FSIZE, &usual);
  const rlimit small{80'000, usual.rlim_max};
  setrlimit(RLIMIT_FSIZE, &small);
  const bool written = store->append(turn(3)).has_value();
  setrlimit(RLIMIT_FSIZE, &usual);
  EXPECT_FALSE(written);
  EXPECT_TRUE(store->append(turn(3)));
  ASSERT_EQ(reopen(), "");
  EXPECT_EQ(stored.tail.size(), 6U);
}

}  // namespace

}  // namespace tessera::test
