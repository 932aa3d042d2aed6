// SPDX-License-Identifier: Apache-2.0
#include "server/service/journal_cleanup.h"

#include <gtest/gtest.h>

namespace tessera::server {
namespace {

struct Cleanup : testing::Test {
  /// The sizes are in MiB, and the limit is 100 MiB.
  bool begins(std::int64_t used, std::int64_t free, std::uint64_t last_row = 50) {
    return cleanup.note_size({used * config::kMebibyte, free * config::kMebibyte},
                             100 * config::kMebibyte, last_row);
  }

  JournalCleanup cleanup;
};

TEST_F(Cleanup, BeginsOnceAboveTheLimitAndDeletesOnlyAfterANewSnapshot) {
  EXPECT_FALSE(begins(100, 1000));
  EXPECT_TRUE(begins(101, 1000));
  EXPECT_FALSE(begins(120, 1000, 70));
  cleanup.note_snapshot(49);
  EXPECT_FALSE(cleanup.deletes());
  cleanup.note_snapshot(50);
  EXPECT_TRUE(cleanup.deletes());
  cleanup.finish(0);
  EXPECT_FALSE(cleanup.deletes());
}

TEST_F(Cleanup, BeginsWithAQuarterOfTheDiskFreeAndIsUrgentWithAnEighth) {
  EXPECT_FALSE(begins(60, 20));
  EXPECT_TRUE(begins(61, 19));
  EXPECT_FALSE(cleanup.is_urgent());
  begins(71, 9);
  EXPECT_TRUE(cleanup.is_urgent());
  cleanup.finish(0);
  EXPECT_FALSE(cleanup.is_urgent());
}

TEST_F(Cleanup, IsNotRepeatedUntilALargeStateHasGrownByAnEighth) {
  cleanup.finish(160 * config::kMebibyte);
  EXPECT_FALSE(begins(179, 1000));
  EXPECT_TRUE(begins(180, 1000));
}

TEST_F(Cleanup, DoesWithoutANewSnapshotIfTheJournalCannotBeWritten) {
  cleanup.note_unwritable();
  EXPECT_FALSE(cleanup.deletes());
  begins(101, 0);
  cleanup.note_unwritable();
  EXPECT_TRUE(cleanup.deletes());
}

}  // namespace
}  // namespace tessera::server
