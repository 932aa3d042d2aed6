// SPDX-License-Identifier: Apache-2.0
#include "server/service/journal_actor.h"

#include <utility>

#include "actors/planner/evaluation/sharing.h"
#include "actors/preemption/displacement.h"
#include "server/http/clocks.h"
#include "server/service/log.h"

namespace tessera::server {

JournalActor::JournalActor(caf::actor_system& system, Ports ports)
    : shared_(ports.shared),
      ports_(std::move(ports)),
      decisions_([](const std::string& line) { write_log(LogLevel::kInfo, line); }),
      worker_(system, "journal"),
      saver_(system, "saver") {}

void JournalActor::open(std::unique_ptr<Journal> store, Commit recovered) {
  committer_.emplace(std::move(store), static_cast<Committer::Listener&>(*this));
  recovered_ = std::move(recovered);
  worker_.post([this] { shared_.catalogue.take(*recovered_, 0); });
}

void JournalActor::start(Parcel first, std::vector<LifeEvent> open_effects) {
  worker_.run([&] {
    if (!open_effects.empty()) ports_.effects.deliver(std::move(open_effects));
    // Reads need settings, even if a new journal cannot take its first row.
    if (!shared_.catalogue.mark().basis) {
      recovered_->basis = first.commit.basis;
      shared_.catalogue.take(*recovered_, 0);
    }
    recovered_.reset();
    committer_->add(std::move(first));
    committer_->commit();
  });
  saver_.give_way();
  tick();
}

void JournalActor::add(Parcel parcel) {
  worker_.post([this, own = std::make_shared<Parcel>(std::move(parcel))] {
    committer_->add(std::move(*own));
    commit_soon();
  });
}

void JournalActor::flush() {
  worker_.run([this] { committer_->commit(); });
}

void JournalActor::rows(std::uint64_t from, std::size_t most,
                        std::function<void(Result<Rows>)> done) {
  worker_.post([=, this, done = std::move(done)] { done(committer_->store().rows(from, most)); });
}

bool JournalActor::stop() {
  flush();
  saver_.run([] {});
  bool is_durable = false;
  worker_.run([&] {
    committer_->store().checkpoint(true);
    is_durable = committer_->is_durable();
    decisions_.advance(INT64_MAX);
    finished_ = true;
  });
  return is_durable;
}

void JournalActor::end() {
  worker_.end();
  saver_.end();
}

void JournalActor::on_append(const Result<void>& appended) {
  if (appended) shared_.metrics.time(Metrics::Timed::kFsync, steady_nanoseconds() - commit_began_);
  if (shared_.writable.exchange(appended.has_value()) == appended.has_value()) return;
  appended ? write_log(LogLevel::kInfo, "the journal can be written again")
           : write_log(LogLevel::kError, appended.error().message + ". New work is refused");
}

void JournalActor::on_durable(Commit& commit) {
  shared_.catalogue.take(commit, static_cast<std::size_t>(shared_.settings.get()->watch_events));
  for (const LifeEvent& event : commit.events) {
    shared_.metrics.count(event);
    decisions_.add(event, commit_began_);
  }
  for (const auto& [before, after] : commit.gangs)
    shared_.metrics.note_gang(before, after, commit_began_);
  for (const auto& [gang, warning] : commit.split_domains)
    write_log(LogLevel::kWarning, gang->workload->key() + ": " + warning);
  if (commit.basis) warn_of_settings(*commit.basis);
  if (commit.tells_events) ports_.effects.deliver(std::move(commit.events));
  if (commit.basis && !commit.tells_events) ports_.effects.forget();
  if (shared_.options.on_commit) shared_.options.on_commit(commit);
  if (shared_.options.on_change) shared_.options.on_change();
}

void JournalActor::on_checkpoint() {
  const Result<Journal::Room> room = committer_->store().room();
  if (!room) return;
  if (cleanup_.note_size(*room, shared_.settings.get()->max_journal_bytes,
                         shared_.catalogue.mark().seq)) {
    write_log(LogLevel::kWarning,
              "the journal has " + std::to_string(room->used / config::kMebibyte) + " MiB, and " +
                  std::to_string(room->free / config::kMebibyte) +
                  " MiB are free: its older rows are deleted (store.maxJournalBytes)");
    ports_.ask_for_snapshot();
  }
  shared_.makes_room = cleanup_.is_urgent();
}

void JournalActor::on_snapshot(std::shared_ptr<Snapshot> snapshot) {
  newest_snapshot_ = snapshot->head.seq;
  saver_.post([this, snapshot = std::move(snapshot)] { save(*snapshot); });
}

void JournalActor::at(const char* point) {
  if (std::string_view(point) == "append") commit_began_ = steady_nanoseconds();
  if (shared_.options.failpoint) shared_.options.failpoint(point);
}

void JournalActor::warn_of_settings(const Basis& basis) {
  const std::set<std::string> logged = std::exchange(setting_warnings_, {});
  std::vector<std::string> all =
      core::sharing_warnings(*basis.definitions, basis.settings->fair_use);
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
      commit_began_ + shared_.settings.get()->group_commit_delay - steady_nanoseconds();
  worker_.post_after(crowded_ ? wait : 0, [this] {
    commit_open_ = false;
    crowded_ = committer_->waiting() >= kCrowd;
    committer_->commit();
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
    worker_.run([&] { saved = committer_->save(part); });
  }
  shared_.saves = false;
  worker_.post([this, seq = snapshot.head.seq] {
    cleanup_.note_snapshot(seq);
    if (!compacts_) compact();
  });
  if (!saved) write_log(LogLevel::kWarning, "no snapshot: " + saved.error().message);
}

void JournalActor::compact() {
  const std::int64_t retain = cleanup_.deletes() ? 0 : shared_.settings.get()->retain_journal;
  compacts_ = !finished_ && committer_->compact(shared_.clock.now(), retain);
  if (compacts_) worker_.post([this] { compact(); });
  if (compacts_ || !cleanup_.deletes()) return;
  committer_->store().checkpoint(true);
  cleanup_.finish(committer_->store().room().value_or(Journal::Room()).used);
  shared_.makes_room = false;
}

void JournalActor::tick() {
  constexpr std::int64_t kTicksToCompact = 60;
  worker_.post_after(config::kNanosPerSecond / 2, [this] {
    if (finished_) return;
    ports_.surveys.drop_idle_survey();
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
