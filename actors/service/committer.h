// SPDX-License-Identifier: Apache-2.0
// Committer: owns the Store of a server. It makes parcels durable, several in one transaction, and
// only then lets clients see them.
//
// One owner: the actor `journal`. If the journal cannot be written, the parcels stay and are the
// first that is written later; their clients hear that the outcome is unknown.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/service/intake.h"
#include "actors/store/store.h"

namespace tessera::actors {

class Committer {
 public:
  /// Is called on the owner's thread.
  class Listener {
   public:
    virtual ~Listener() = default;
    /// After each try.
    virtual void on_append(const Result<void>& appended) = 0;
    /// Before the replies. May take the commit apart.
    virtual void on_durable(Commit& commit) = 0;
    /// A snapshot is stored, or was given up.
    virtual void on_snapshot(const Result<std::uint64_t>& seq) = 0;
    /// A failpoint, where tests kill the process: "append", "durable", "answered", "snapshot",
    /// "compact".
    virtual void at(const char* point) = 0;
  };

  /// `store` has been read.
  Committer(std::unique_ptr<Store> store, Listener& listener)
      : store_(std::move(store)), listener_(listener) {}

  void add(Parcel parcel);
  /// Clients that wait for commit().
  std::size_t waiting() const { return replies_.size(); }
  void commit();
  /// Does a few milliseconds of what can wait: a part of a snapshot, or of removing what is older
  /// than `retain`. True: there is more.
  bool tidy(std::int64_t now, std::int64_t retain);
  /// Before the process ends: commits, completes the snapshot and checkpoints. False: not all is
  /// durable.
  bool finish();
  Store& store() { return *store_; }

 private:
  void save_part();

  std::unique_ptr<Store> store_;
  Listener& listener_;
  Rows rows_;
  std::vector<Commit> commits_;  // without their rows
  std::vector<Reply> replies_;
  std::shared_ptr<Snapshot> next_snapshot_, snapshot_;  // the second is of a durable row
};

}  // namespace tessera::actors
