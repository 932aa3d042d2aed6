// SPDX-License-Identifier: Apache-2.0
#include "server/service/journal_actor.h"

#include <utility>

#include "actors/preemption/displacement.h"
#include "server/http/clocks.h"

namespace tessera::server {

void JournalActor::open(std::unique_ptr<Journal> store, Commit recovered) {
  store_ = std::move(store);
  recovered_ = std::move(recovered);
  worker_.post([this] { shared_.catalogue.take(recovered_, 0); });
}

void JournalActor::start(Parcel first, std::vector<LifeEvent> open_effects) {
  worker_.run([&] {
    if (!open_effects.empty()) effects_.deliver(std::move(open_effects));
    // Reads need settings, even if a new journal cannot take its first row.
    if (!shared_.catalogue.mark().basis) {
      recovered_.basis = first.commit.basis;
      shared_.catalogue.take(recovered_, 0);
    }
    recovered_ = {};
    queue(std::move(first));
    commit();
  });
  saver_.give_way();
  tick();
}

void JournalActor::add(Parcel parcel) {
  worker_.post([this, own = std::make_shared<Parcel>(std::move(parcel))] {
    queue(std::move(*own));
    commit_soon();
  });
}

void JournalActor::rows(std::uint64_t from, std::size_t most,
                        std::function<void(Result<Rows>)> done) {
  worker_.post([=, this, done = std::move(done)] { done(store_->rows(from, most)); });
}

bool JournalActor::stop() {
  flush();
  saver_.run([] {});
  bool is_durable = false;
  worker_.run([&] {
    store_->checkpoint(true);
    is_durable = rows_.empty();
    decisions_.advance(INT64_MAX);
    finished_ = true;
  });
  return is_durable;
}

void JournalActor::queue(Parcel parcel) {
  Rows rows = std::exchange(parcel.commit.rows, {});
  std::move(rows.begin(), rows.end(), std::back_inserter(rows_));
  if (!rows.empty()) commits_.push_back(std::move(parcel.commit));
  std::move(parcel.replies.begin(), parcel.replies.end(), std::back_inserter(replies_));
  if (parcel.snapshot) snapshot_ = std::move(parcel.snapshot);
}

void JournalActor::commit() {
  if (!rows_.empty()) {
    const bool is_durable = append();
    for (const Reply& reply : std::exchange(replies_, {})) reply(is_durable);
    at("answered");
    // After a failure, a checkpoint lets the log start again at its beginning.
    if (store_->checkpoint(!is_durable)) watch_size();
    if (!is_durable) return;
    rows_ = {};
    commits_.clear();
  }
  for (const Reply& reply : std::exchange(replies_, {})) reply(true);
  if (!snapshot_) return;
  newest_snapshot_ = snapshot_->head.seq;
  saver_.post([this, snapshot = std::move(snapshot_)] { save(*snapshot); });
}

bool JournalActor::append() {
  commit_began_ = steady_nanoseconds();
  at("append");
  const Result<void> appended = store_->append(rows_);
  if (appended) shared_.metrics.time(Metrics::Timed::kFsync, steady_nanoseconds() - commit_began_);
  if (shared_.writable.exchange(appended.has_value()) != appended.has_value()) {
    appended ? write_log(LogLevel::kInfo, "the journal can be written again")
             : write_log(LogLevel::kError, appended.error().message + ". New work is refused");
  }
  if (!appended) return false;
  at("durable");
  for (Commit& each : commits_) publish(each);
  return true;
}

void JournalActor::publish(Commit& commit) {
  shared_.catalogue.take(commit, static_cast<std::size_t>(shared_.settings()->watch_events));
  for (const LifeEvent& event : commit.events) {
    shared_.metrics.count(event);
    decisions_.add(event, commit_began_);
  }
  for (const auto& [before, after] : commit.gangs)
    shared_.metrics.note_gang(before, after, commit_began_);
  for (const auto& [gang, warning] : commit.split_domains)
    write_log(LogLevel::kWarning, gang->workload->key() + ": " + warning);
  if (commit.basis) warn_of_settings(*commit.basis);
  if (commit.tells_events) effects_.deliver(std::move(commit.events));
  if (commit.basis && !commit.tells_events) effects_.forget();
  if (shared_.options.on_commit) shared_.options.on_commit(commit);
  if (shared_.options.on_change) shared_.options.on_change();
}

void JournalActor::watch_size() {
  const Result<Journal::Room> room = store_->room();
  if (!room) return;
  if (cleanup_.note_size(*room, shared_.settings()->max_journal_bytes,
                         shared_.catalogue.mark().seq)) {
    write_log(LogLevel::kWarning,
              "the journal has " + std::to_string(room->used / config::kMebibyte) + " MiB, and " +
                  std::to_string(room->free / config::kMebibyte) +
                  " MiB are free: its older rows are deleted (store.maxJournalBytes)");
    ask_for_snapshot_();
  }
  shared_.makes_room = cleanup_.is_urgent();
}

void JournalActor::warn_of_settings(const Basis& basis) {
  const std::set<std::string> logged = std::exchange(setting_warnings_, {});
  std::vector<std::string> all = fair_use_warnings(basis);
  if (const config::Profile* profile = basis.settings->find_profile(basis.setup.profile))
    all.push_back(core::displacement_warning(*basis.definitions, profile->protected_gpus));
  std::erase(all, "");
  for (const std::string& each : all) {
    if (!logged.contains(each)) write_log(LogLevel::kWarning, each);
    setting_warnings_.insert(each);
  }
}

/// A few clients gain less from a shared commit than they lose by the wait.
void JournalActor::commit_soon() {
  constexpr std::size_t kCrowd = 5;
  if (std::exchange(commit_open_, true)) return;
  const std::int64_t wait =
      commit_began_ + shared_.settings()->group_commit_delay - steady_nanoseconds();
  worker_.post_after(crowded_ ? wait : 0, [this] {
    commit_open_ = false;
    crowded_ = replies_.size() >= kCrowd;
    commit();
  });
}

/// It runs on the saver, and gives up as soon as a newer snapshot waits.
void JournalActor::save(Snapshot& snapshot) {
  constexpr std::size_t kPartBytes = 512 * std::size_t{1024};
  Result<void> saved;
  for (Rows rows; saved && snapshot.head.seq == newest_snapshot_ &&
                  !(rows = snapshot.next(kPartBytes, true)).empty();) {
    const SnapshotPart part(rows);
    saved = fail(ErrorCode::kConflict, "the server stops");
    worker_.run([&] {
      saved = store_->add_to_snapshot(part);
      at("snapshot");
      if (saved && part.last) at("saved");
      store_->checkpoint();
    });
  }
  shared_.saves = false;
  worker_.post([this, seq = snapshot.head.seq] {
    cleanup_.note_snapshot(seq);
    if (!compacts_) compact();
  });
  if (!saved) write_log(LogLevel::kWarning, "no snapshot: " + saved.error().message);
}

void JournalActor::compact() {
  const std::int64_t retain = cleanup_.deletes() ? 0 : shared_.settings()->retain_journal;
  compacts_ = !finished_ && store_->compact(shared_.clock.now(), retain).value_or(false);
  if (compacts_) {
    at("compact");
    store_->checkpoint();
    return worker_.post([this] { compact(); });
  }
  if (!cleanup_.deletes()) return;
  store_->checkpoint(true);
  cleanup_.finish(store_->room().value_or(Journal::Room()).used);
  shared_.makes_room = false;
}

void JournalActor::tick() {
  constexpr std::int64_t kTicksToCompact = 60;
  worker_.post_after(config::kNanosPerSecond / 2, [this] {
    if (finished_) return;
    surveys_.drop_idle_survey();
    decisions_.advance(steady_nanoseconds());
    if (!shared_.writable) {
      commit_soon();
      cleanup_.note_unwritable();
    }
    if (!compacts_ && (!shared_.writable || ++ticks_ % kTicksToCompact == 0)) compact();
    tick();
  });
}

}  // namespace tessera::server
