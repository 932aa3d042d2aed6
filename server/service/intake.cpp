// SPDX-License-Identifier: Apache-2.0
#include "server/service/intake.h"

#include <algorithm>
#include <utility>

namespace tessera::server {
namespace {

/// Recovery reads nothing for such a row.
bool tells_an_end(const Row& row) { return row.kind == "end" || row.kind == "object-deleted"; }

}  // namespace

std::unexpected<api::ApiError> outcome_unknown() {
  return api::refuse(503,
                     "the journal cannot be written: the outcome is unknown, and a repeat is safe");
}

api::WriteBounds bounds_of(const config::ServerSettings& settings) {
  return {static_cast<std::size_t>(settings.max_object_bytes),
          static_cast<std::size_t>(settings.max_total_bytes)};
}

Result<void> Intake::configure(Setup setup, const config::ServerSettings& settings,
                               std::int64_t now) {
  setup.writer = scheduler_->setup().writer;
  if (started_) {
    setup.role = scheduler_->setup().role;
    setup.visibility = scheduler_->setup().visibility;
  }
  if (!started_ && setup.role != ClusterRole::kNone) scheduler_->begin_loading();
  if (!started_ || setup != scheduler_->setup()) {
    if (Result<void> done = scheduler_->start(std::move(setup), now); !done) return done;
  }
  if (!std::exchange(started_, true)) saved_at_ = now;
  settings_ = settings;
  return {};
}

void Intake::write(std::vector<api::Write> writes, std::function<void(Results)> done,
                   std::int64_t now) {
  if (writes.size() >= Arrivals::kLargeBatch) arrivals_.follow(scheduler_->objects().cluster());
  open_.push_back(
      {scheduler_->write(std::move(writes), now, bounds_of(settings_)), std::move(done)});
}

void Intake::order(const std::vector<core::Order>& orders, const std::optional<Visibility>& lead,
                   std::int64_t now) {
  scheduler_->end_loading(now);
  for (const core::Order& each : orders) scheduler_->order(each, now);
  if (!lead) return;
  Setup setup = scheduler_->setup();
  setup.role = ClusterRole::kLeader;
  setup.visibility = *lead;
  if (setup == scheduler_->setup()) return;
  (void)scheduler_->start(std::move(setup), now);  // it cannot fail: its settings are in force
}

void Intake::take_snapshot(std::function<void(std::shared_ptr<Snapshot>)> done) {
  want_snapshot_.push_back(std::move(done));
}

/// Recovery reads a row of the journal five times as slowly as one of a snapshot.
bool Intake::is_due(std::int64_t now, Save save) {
  constexpr std::size_t kManyRows = 20'000, kSomeRows = 5000;
  constexpr std::int64_t kLeastPause = 30 * config::kNanosPerSecond,
                         kQuiet = config::kNanosPerSecond;
  if (save == Save::kAlways) return true;
  if (save == Save::kNo || unsaved_ == 0) return false;
  if (save == Save::kIfChanged || now - saved_at_ >= settings_.snapshot_interval) return true;
  // A replica loads its cluster again after a restart, so an early snapshot would gain little.
  if (scheduler_->setup().role != ClusterRole::kNone) return false;
  if (unsaved_ >= kSomeRows && open_.empty() && now - written_at_ >= kQuiet) return true;
  live::ObjectStore& objects = scheduler_->objects();
  return unsaved_ >= kManyRows &&
         (now - saved_at_ >= kLeastPause ||
          unsaved_ - ends_ >= objects.entries().size() + objects.gangs().all().size());
}

Parcel Intake::end_turn(std::int64_t now, Save save) {
  scheduler_->expire(now, settings_.retain_finished,
                     static_cast<std::size_t>(settings_.max_finished));
  scheduler_->expire_jobs(now, settings_.retain_finished_jobs);
  const bool saves = is_due(now, save);
  Parcel out{scheduler_->settle(now, saves || !want_snapshot_.empty())};
  arrivals_.follow(scheduler_->seq(), scheduler_->now());
  unsaved_ += out.commit.rows.size();
  ends_ += static_cast<std::uint64_t>(
      std::count_if(out.commit.rows.begin(), out.commit.rows.end(), tells_an_end));
  if (!out.commit.rows.empty()) written_at_ = now;
  if (saves) {
    out.snapshot = std::make_shared<Snapshot>(scheduler_->snapshot());
    unsaved_ = ends_ = 0;
    saved_at_ = now;
  }
  for (auto& done : std::exchange(want_snapshot_, {})) {
    out.replies.emplace_back(
        [done = std::move(done), made = std::make_shared<Snapshot>(scheduler_->snapshot())](
            bool durable) { done(durable ? made : nullptr); });
  }
  for (Open& open : std::exchange(open_, {})) {
    api::review_warnings(scheduler_->objects(), *open.results);
    // A Workload has its status only now.
    for (api::Answer<api::Written>& each : *open.results) {
      if (!each || !each->stored || !each->item.kind().is_workload()) continue;
      const api::Item& item = each->item;
      api::Item now_shown =
          api::find_item(scheduler_->objects(), item.kind(), item.namespace_name(), item.name());
      if (now_shown && now_shown.uid() == item.uid()) each->item = std::move(now_shown);
    }
    out.replies.emplace_back([open = std::move(open)](bool durable) mutable {
      open.done(durable ? std::move(open.results) : outcome_unknown());
    });
  }
  return out;
}

}  // namespace tessera::server
