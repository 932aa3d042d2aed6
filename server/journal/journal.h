// SPDX-License-Identifier: Apache-2.0
// Start here. Journal: the journal and its snapshots, in one SQLite file
// (docs/internals/journal.md).
//
// One owner and one connection, which also checkpoints: SQLite 3.40 can corrupt a log that another
// connection checkpoints. SQLite drops damaged frames without a word, so rows carry a CRC chain,
// and a second file names the last durable row. Does not know what a row means.
//
// Errors: kConflict, the folder is in use. kNotFound, there is no store to read. kNoRoom, the disk
// or a permission stands in the way. kInternal, the store is damaged or has a newer format.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "server/journal/row.h"
#include "server/journal/snapshot_part.h"

namespace tessera::server {

struct JournalOptions {
  bool only_reads = false;  // no row changes, and no store is created
  bool syncs = true;        // false: for the test that shows what a power cut then loses
  int page_bytes = 4096;    // It applies to a new file. Larger pages suit large commits.
};

/// What read() found.
struct Stored {
  std::uint64_t snapshot = 0;  // number of the row that the snapshot stands for; 0: none was used
  std::uint64_t last = 0;      // number of the last row
  std::int64_t cut = 0;        // rows of a torn tail: the next append removes them
  std::int64_t damaged_snapshots = 0;  // that were passed over
};

class Journal {
 public:
  /// Takes the lock, and creates the folder if need be. A store that may not be written opens too:
  /// then append() fails until it may.
  static Result<std::unique_ptr<Journal>> open(const std::string& folder,
                                               const JournalOptions& options = {});
  ~Journal();
  /// Moves the files of a store that is not open into a subfolder, in place of any that were moved
  /// there before. Returns that subfolder.
  static Result<std::string> set_aside(const std::string& folder);

  enum class From : std::uint8_t { kLastSnapshot, kOldestRow };
  /// Hands over a snapshot, if one is needed, and all whole turns after it. Before any write.
  Result<Stored> read(From from, const RowSink& take);
  /// At most `most` durable rows, from number `from` or the oldest that is kept. Fewer, if they are
  /// long or a damaged one follows. It fails if the first is damaged.
  Result<Rows> rows(std::uint64_t from, std::size_t most);

  /// Whole turns, in one transaction. They are durable on return. After an error, append them
  /// again.
  Result<void> append(const Rows& rows);
  /// The next part of a snapshot of a durable row. The snapshot counts once its last part is there.
  /// Turns may be appended in between.
  Result<void> add_to_snapshot(const SnapshotPart& part);
  /// Checkpoints, if the log has grown enough or if `now`. For the time after clients have their
  /// answers. True: it was tried.
  bool checkpoint(bool now = false);
  struct Room {
    std::int64_t used = 0, free = 0;  // bytes; the second in the file and on its disk
  };
  Result<Room> room();
  /// Removes a few rows that are older than `retain` nanoseconds and that a snapshot stands for,
  /// or a part of a snapshot that is not needed. True: there is more to remove.
  Result<bool> compact(std::int64_t now, std::int64_t retain);

 private:
  class State;
  Journal();
  std::unique_ptr<State> state_;
};

}  // namespace tessera::server
