// SPDX-License-Identifier: Apache-2.0
// Start here. Store: the journal and the last snapshot, in one SQLite file (docs/journal.md).
//
// One owner and one connection, which also checkpoints: SQLite 3.40 can corrupt a log that another
// connection checkpoints. SQLite drops damaged frames without a word, so rows carry a CRC chain,
// and a second file names the last durable row. Does not know what a row means.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "actors/store/row.h"
#include "topology/text/result.h"

namespace tessera::actors {

/// What recovery starts from.
struct Stored {
  Rows snapshot;
  Rows tail;             // the whole turns after the snapshot
  std::int64_t cut = 0;  // rows of a torn tail that were removed
};

class Store {
 public:
  /// Creates the folder if need be. kConflict, with the pid: it is in use. Any other error: the
  /// store is damaged, has a newer format, or cannot be opened.
  static Result<std::unique_ptr<Store>> open(const std::string& folder, Stored& stored);
  ~Store();

  /// Whole turns, in one transaction. They are durable on return. After an error, append them
  /// again.
  Result<void> append(const Rows& rows);
  /// Replaces the snapshot. `rows`: the state as of the last appended row.
  Result<void> save_snapshot(const Rows& rows);

 private:
  class State;
  Store();
  std::unique_ptr<State> state_;
};

}  // namespace tessera::actors
