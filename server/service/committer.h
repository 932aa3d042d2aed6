// SPDX-License-Identifier: Apache-2.0
// Committer: owns the Journal of a server. It makes parcels durable, several in one transaction,
// and only then lets clients see them.
//
// One owner: the actor `journal`. If the journal cannot be written, the parcels stay and are the
// first that is written later; their clients hear that the outcome is unknown.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "server/journal/journal.h"
#include "server/service/intake.h"

namespace tessera::server {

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
    /// After a commit that has made the file grow, or has failed.
    virtual void on_checkpoint() = 0;
    /// The row of this snapshot is durable, so its parts may go to save().
    virtual void on_snapshot(std::shared_ptr<Snapshot> snapshot) = 0;
    /// A failpoint, where tests kill the process: "append", "durable", "answered", "snapshot",
    /// "saved" (its last part), "compact".
    virtual void at(const char* point) = 0;
  };

  /// `store` has been read.
  Committer(std::unique_ptr<Journal> store, Listener& listener)
      : store_(std::move(store)), listener_(listener) {}

  void add(Parcel parcel);
  /// Clients that wait for commit().
  std::size_t waiting() const { return replies_.size(); }
  void commit();
  /// Everything that was added is durable.
  bool is_durable() const { return rows_.empty(); }
  Result<void> save(const SnapshotPart& part);
  /// As Journal::compact(). It takes a few milliseconds.
  bool compact(std::int64_t now, std::int64_t retain);
  Journal& store() { return *store_; }

 private:
  std::unique_ptr<Journal> store_;
  Listener& listener_;
  Rows rows_;
  std::vector<Commit> commits_;  // without their rows
  std::vector<Reply> replies_;
  std::shared_ptr<Snapshot> snapshot_;
};

}  // namespace tessera::server
