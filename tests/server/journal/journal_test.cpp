// SPDX-License-Identifier: Apache-2.0
#include "server/journal/journal.h"

#include <gtest/gtest.h>
#include <sqlite3.h>
#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <memory>

namespace tessera::test {
namespace {

using From = server::Journal::From;

/// A store with two turns of two rows. Turn n has the time 100 n.
struct StoreFile : testing::Test {
  StoreFile() {
    std::filesystem::remove_all(folder);
    EXPECT_EQ(reopen(), "");
    EXPECT_TRUE(store->append(turn(1)));
    EXPECT_TRUE(store->append(turn(2)));
  }
  ~StoreFile() override { std::filesystem::remove_all(folder); }

  static server::Rows turn(std::uint64_t n) {
    const auto time = static_cast<std::int64_t>(100 * n);
    return {{2 * n - 1, n, time, "decision", std::string(50'000, 'x')},
            {2 * n, n, time, "boundary", "{}"}};
  }
  /// Of the state after turn n.
  static server::Rows snapshot_of(std::uint64_t n) {
    server::Rows rows = turn(n);
    rows[0].seq = rows[1].seq;
    return rows;
  }
  bool save(const server::Rows& rows) const {
    return store->add_to_snapshot(server::SnapshotPart(rows)).has_value();
  }

  /// Runs `sql` on the closed file first. Returns the error.
  std::string reopen(const char* sql = nullptr, From from = From::kLastSnapshot) {
    store = nullptr;
    if (sql != nullptr) {
      sqlite3* db = nullptr;
      sqlite3_open((folder + "/journal.db").c_str(), &db);
      EXPECT_EQ(sqlite3_exec(db, sql, nullptr, nullptr, nullptr), SQLITE_OK);
      sqlite3_close(db);
    }
    snapshot = tail = {};
    const auto read = server::Journal::open(folder).and_then([&](auto opened) {
      store = std::move(opened);
      return store->read(from, [&](const server::Rows& rows, bool of_snapshot) {
        server::Rows& all = of_snapshot ? snapshot : tail;
        all.insert(all.end(), rows.begin(), rows.end());
        return Result<void>();
      });
    });
    if (!read) return read.error().message.substr(folder.size() + 2);
    stored = *read;
    return "";
  }

  std::string folder = testing::TempDir() + "tessera-store-" + std::to_string(getpid());
  server::Stored stored;
  server::Rows snapshot, tail;
  std::unique_ptr<server::Journal> store;
};

TEST_F(StoreFile, GivesTheSnapshotAndTheTurnsAfterIt) {
  ASSERT_TRUE(save({snapshot_of(2)[0]}));
  ASSERT_TRUE(store->append(turn(3)));
  ASSERT_TRUE(save({snapshot_of(2)[1]}));
  ASSERT_TRUE(save({snapshot_of(3)[0]}));  // never completed
  ASSERT_EQ(reopen(), "");
  EXPECT_TRUE(snapshot == snapshot_of(2) && tail == turn(3));
  ASSERT_EQ(reopen("UPDATE snapshot SET body = ''"), "");
  EXPECT_TRUE(snapshot.empty() && tail.size() == 6);
  EXPECT_EQ(stored.damaged_snapshots, 1);
}

TEST_F(StoreFile, APartKeepsPackedBodiesAsTheyAre) {
  server::Rows rows = snapshot_of(2);
  rows[0].packed = std::string("12:\n\0\xff", 6);
  ASSERT_TRUE(save(rows));
  ASSERT_EQ(reopen(), "");
  EXPECT_TRUE(snapshot == rows);
}

TEST_F(StoreFile, NoReaderGetsADamagedRowThatASnapshotCovers) {
  ASSERT_TRUE(save(snapshot_of(2)));
  ASSERT_EQ(reopen("UPDATE journal SET body = '{}' WHERE seq = 3"), "");
  EXPECT_TRUE(store->rows(0, 10).value() == turn(1));
  EXPECT_FALSE(store->rows(3, 10));
  ASSERT_EQ(reopen("DELETE FROM journal WHERE seq = 3"), "");
  EXPECT_FALSE(store->rows(3, 10));
}

TEST_F(StoreFile, ADeletedLogIsSavedBeforeTheNextAppend) {
  ASSERT_TRUE(std::filesystem::remove(folder + "/journal.db-wal"));
  ASSERT_TRUE(store->append(turn(3)));
  ASSERT_EQ(reopen(), "");
  EXPECT_EQ(tail.size(), 6U);
}

TEST_F(StoreFile, TheLogOfAnEmptiedFileIsKept) {
  store = nullptr;
  const auto size = std::filesystem::file_size(folder + "/journal.db-wal");
  std::filesystem::resize_file(folder + "/journal.db", 0);
  EXPECT_FALSE(server::Journal::open(folder, {.only_reads = true}));
  std::filesystem::remove(folder + "/journal.db");
  EXPECT_EQ(reopen(), "journal.db is empty or missing, but journal.db-wal is not");
  EXPECT_EQ(std::filesystem::file_size(folder + "/journal.db-wal"), size);
}

TEST_F(StoreFile, RemovesOnlyOldRowsThatASnapshotStandsFor) {
  for (std::uint64_t n = 3; n <= 9; ++n)
    ASSERT_TRUE(store->append(turn(n)) && save(snapshot_of(n)));
  while (store->compact(900, 450).value()) continue;
  EXPECT_EQ(store->rows(1, 1)->at(0).seq, 8U);
  ASSERT_EQ(reopen(nullptr, From::kOldestRow), "");
  EXPECT_TRUE(snapshot == snapshot_of(4) && tail.size() == 10);
  ASSERT_EQ(reopen("UPDATE snapshot SET crc = 0 WHERE seq = 18"), "");
  EXPECT_EQ(stored.snapshot, 16U);
  std::filesystem::remove(folder + "/watermark");
  EXPECT_EQ(reopen("UPDATE snapshot SET crc = 0"),
            "no snapshot is whole, and the journal does not begin with row 1");
}

TEST_F(StoreFile, CutsATornTail) {
  ASSERT_EQ(reopen("INSERT INTO journal VALUES (5, 3, 5, 'x', 1, '{}', 0), (7, 3, 5, 'boundary', "
                   "1, '{}', 0)"),
            "");
  EXPECT_EQ(stored.cut, 2);
  EXPECT_TRUE(store->append(turn(3)));
  ASSERT_EQ(reopen(), "");
  EXPECT_EQ(stored.cut, 0);
}

TEST_F(StoreFile, RefusesADamagedRowThatWasDurable) {
  EXPECT_EQ(reopen("UPDATE journal SET time = 6 WHERE seq = 3"),
            "the journal is intact up to row 2, but row 4 was durable");
}

TEST_F(StoreFile, NoticesALostLog) {
  store->checkpoint(true);
  ASSERT_TRUE(store->append(turn(3)));
  store = nullptr;
  std::filesystem::remove(folder + "/journal.db-wal");
  EXPECT_EQ(reopen(), "the journal is intact up to row 4, but row 6 was durable");
}

TEST_F(StoreFile, RefusesANewerFormat) {
  EXPECT_TRUE(reopen("PRAGMA user_version = 7")
                  .starts_with("the store has format 7; this program reads format 2"));
}

TEST_F(StoreFile, NamesTheProcessThatUsesIt) {
  EXPECT_EQ(server::Journal::open(folder).error().message,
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
  EXPECT_EQ(tail.size(), 6U);
}

TEST_F(StoreFile, TakesNothingWhileItsFolderIsGone) {
  std::filesystem::rename(folder, folder + "-away");
  const Result<void> appended = store->append(turn(3));
  std::filesystem::rename(folder + "-away", folder);
  ASSERT_FALSE(appended);
  EXPECT_EQ(appended.error().message, folder + ": the journal was moved or deleted");
  EXPECT_TRUE(store->append(turn(3)));
}

TEST_F(StoreFile, IsReadInAReadOnlyFolderAndWrittenOnceItMayBe) {
  constexpr uid_t kNobody = 65'534;
  const bool root = getuid() == 0;  // who may write anywhere
  store = nullptr;
  const auto allow = [&](bool writes) {
    using std::filesystem::perms;
    std::filesystem::permissions(folder, writes ? perms(0755) : perms(0555));
    for (const auto& file : std::filesystem::directory_iterator(folder))
      std::filesystem::permissions(file, writes ? perms(0644) : perms(0444));
  };
  allow(false);
  ASSERT_TRUE(!root || setresuid(kNobody, kNobody, 0) == 0);
  EXPECT_EQ(reopen(), "");
  EXPECT_EQ(tail.size(), 4U);
  EXPECT_TRUE(store && !store->append(turn(3)));
  ASSERT_TRUE(!root || setresuid(0, 0, 0) == 0);
  allow(true);
  EXPECT_TRUE(store && store->append(turn(3)));
  ASSERT_EQ(reopen(), "");
  EXPECT_EQ(tail.size(), 6U);
}

}  // namespace

}  // namespace tessera::test
