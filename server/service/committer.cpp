// SPDX-License-Identifier: Apache-2.0
#include "server/service/committer.h"

#include <iterator>
#include <utility>

namespace tessera::server {

void Committer::add(Parcel parcel) {
  Rows rows = std::exchange(parcel.commit.rows, {});
  std::move(rows.begin(), rows.end(), std::back_inserter(rows_));
  if (!rows.empty()) commits_.push_back(std::move(parcel.commit));
  std::move(parcel.replies.begin(), parcel.replies.end(), std::back_inserter(replies_));
  if (parcel.snapshot) snapshot_ = std::move(parcel.snapshot);
}

void Committer::commit() {
  if (!rows_.empty()) {
    listener_.at("append");
    const Result<void> appended = store_->append(rows_);
    listener_.on_append(appended);
    if (appended) {
      listener_.at("durable");
      for (Commit& each : commits_) listener_.on_durable(each);
    }
    for (const Reply& reply : std::exchange(replies_, {})) reply(appended.has_value());
    listener_.at("answered");
    // After a failure, a checkpoint lets the log start again at its beginning.
    if (store_->checkpoint(!appended)) listener_.on_checkpoint();
    if (!appended) return;
    rows_ = {};
    commits_.clear();
  }
  for (const Reply& reply : std::exchange(replies_, {})) reply(true);
  if (snapshot_) listener_.on_snapshot(std::exchange(snapshot_, nullptr));
}

Result<void> Committer::save(const SnapshotPart& part) {
  Result<void> saved = store_->add_to_snapshot(part);
  listener_.at("snapshot");
  if (saved && part.last) listener_.at("saved");
  store_->checkpoint();
  return saved;
}

bool Committer::compact(std::int64_t now, std::int64_t retain) {
  if (!store_->compact(now, retain).value_or(false)) return false;
  listener_.at("compact");
  store_->checkpoint();
  return true;
}

}  // namespace tessera::server
