// SPDX-License-Identifier: Apache-2.0
#include "server/service/service.h"

#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <mutex>
#include <optional>
#include <utility>

#include "actors/planner/sharing.h"
#include "actors/preemption/displacement.h"
#include "server/http/clocks.h"
#include "server/service/committer.h"
#include "server/service/decision_log.h"
#include "server/service/diagnostics.h"
#include "server/service/effects.h"
#include "server/service/engines.h"
#include "server/service/log.h"
#include "server/service/metrics.h"
#include "server/service/server_clock.h"
#include "server/service/worker.h"
#include "topology/text/wording.h"

namespace tessera::server {
namespace {

using config::kNanosPerSecond;
using std::to_string;

constexpr std::int64_t kTick = kNanosPerSecond / 10;  // deadlines fire so exactly
constexpr std::int64_t kJournalTick = kNanosPerSecond / 2, kTicksToCompact = 60;

}  // namespace

class Service::State : public Committer::Listener {
  friend class Service;

 public:
  explicit State(ServiceOptions options) : options_(std::move(options)) {}
  ~State() override {
    for (Worker* worker :
         {&reader_actor_, &intake_actor_, &journal_actor_, &saver_actor_, &surveys_.actor()})
      worker->end();
    effects_.end();
    system_.await_all_actors_done();
  }

  Result<void> start(std::unique_ptr<Journal> store, const Setup& setup,
                     const config::ServerSettings& settings) {
    settings_ = std::make_shared<config::ServerSettings>(settings);
    mirrors_cluster_ = setup.role != ClusterRole::kNone;
    auto scheduler = std::make_unique<Scheduler>(measured_engines(metrics_), options_.version);
    const Result<Stored> stored = store->read(
        Journal::From::kLastSnapshot,
        [&](const Rows& rows, bool of_snapshot) { return scheduler->recover(rows, of_snapshot); });
    if (!stored) return fail(stored.error());
    if (!scheduler->objects().entries().empty() &&
        (scheduler->setup().role == ClusterRole::kNone) != (setup.role == ClusterRole::kNone))
      return fail(ErrorCode::kConflict,
                  settings.data_dir + " holds the objects of a server that ran " +
                      (setup.role == ClusterRole::kNone ? "with" : "without") +
                      " a Kubernetes cluster: name another folder");
    tell_recovery(*stored);
    for (const std::string& each : scheduler->differences()) write_log(LogLevel::kWarning, each);
    clock_.resume(scheduler->now());
    Commit found = scheduler->everything();
    std::vector<LifeEvent> open = std::move(found.events);
    intake_.emplace(std::move(scheduler), stored->last - stored->snapshot, arrivals_);
    committer_.emplace(std::move(store), *this);
    journal_actor_.post([&] { catalogue_.take(found, 0); });  // while the engine starts
    Result<void> started = configure(setup, settings);
    journal_actor_.run([&] {
      if (!started) return;
      if (setup.effects) effects_.deliver(std::move(open));
      Parcel first = intake_->end_turn(clock_.now(), Intake::Save::kNo);
      // Reads need settings, even if a new journal cannot take its first row.
      if (!catalogue_.mark().basis) {
        found.basis = first.commit.basis;
        catalogue_.take(found, 0);
      }
      committer_->add(std::move(first));
      committer_->commit();
    });
    if (!started) return started;
    for (Worker* worker : {&saver_actor_, &surveys_.actor()}) worker->give_way();
    intake_actor_.post([this] { plan_tick(); });
    tick_journal();
    return {};
  }

  void on_append(const Result<void>& appended) override {
    if (appended) metrics_.time(Metrics::Timed::kFsync, steady_nanoseconds() - committed_at_);
    if (writable_.exchange(appended.has_value()) == appended.has_value()) return;
    appended ? write_log(LogLevel::kInfo, "the journal can be written again")
             : write_log(LogLevel::kError, appended.error().message + ". New work is refused");
  }

  void on_durable(Commit& commit) override {
    catalogue_.take(commit, static_cast<std::size_t>(settings()->watch_events));
    for (const LifeEvent& event : commit.events) {
      metrics_.count(event);
      decisions_.add(event, committed_at_);
    }
    for (const auto& [before, after] : commit.gangs)
      metrics_.note_gang(before, after, committed_at_);
    for (const auto& [gang, warning] : commit.split_domains)
      write_log(LogLevel::kWarning, gang->workload->key() + ": " + warning);
    if (commit.basis) warn_of_settings(*commit.basis);
    if (commit.tells_events) effects_.deliver(std::move(commit.events));
    if (commit.basis && !commit.tells_events) effects_.forget();
    if (options_.on_commit) options_.on_commit(commit);
    if (options_.on_change) options_.on_change();
  }

  void on_checkpoint() override { watch_size(); }

  void on_snapshot(std::shared_ptr<Snapshot> snapshot) override {
    newest_snapshot_ = snapshot->head.seq;
    saver_actor_.post([this, snapshot = std::move(snapshot)] { save(*snapshot); });
  }

  void at(const char* point) override {
    if (std::string_view(point) == "append") committed_at_ = steady_nanoseconds();
    if (options_.failpoint) options_.failpoint(point);
  }

 private:
  void warn_of_settings(const Basis& basis) {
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

  static void tell_recovery(const Stored& stored) {
    if (stored.cut > 0)
      write_log(LogLevel::kWarning, "the journal has a torn tail: " + to_string(stored.cut) +
                                        " rows after row " + to_string(stored.last) + " are cut");
    if (stored.damaged_snapshots > 0)
      write_log(LogLevel::kWarning, "a snapshot is damaged: older rows stand in for it");
    write_log(LogLevel::kInfo, "recovered up to row " + to_string(stored.last) + ", " +
                                   to_string(stored.last - stored.snapshot) +
                                   " rows after the snapshot");
  }

  std::shared_ptr<const config::ServerSettings> settings() {
    const std::lock_guard lock(mutex_);
    return settings_;
  }

  Result<void> configure(const Setup& setup, const config::ServerSettings& settings) {
    const Liveness::Turn turn(*options_.liveness);
    const std::size_t open = intake_->open_effects();
    return intake_->configure(setup, settings, clock_.now()).map([&] {
      if (open > 0 && !setup.effects)
        write_log(LogLevel::kWarning, "effects.url is not set, so " +
                                          counted(static_cast<std::int64_t>(open), "open effect is",
                                                  "open effects are") +
                                          " given up");
    });
  }

  /// All that reaches the intake before the end of the turn does is one instant.
  void in_turn(std::function<void()> call) {
    intake_actor_.post([this, call = std::move(call)] {
      if (stopped_) return;
      if (!std::exchange(turn_open_, true)) {
        turn_began_ = steady_nanoseconds();
        intake_actor_.post([this] { end_turn(saves_ ? Intake::Save::kNo : Intake::Save::kIfDue); });
      }
      const Liveness::Turn turn(*options_.liveness);
      call();
    });
  }

  void end_turn(Intake::Save save) {
    if (stopped_) return;
    const Liveness::Turn turn(*options_.liveness);
    turn_open_ = false;
    auto parcel = std::make_shared<Parcel>(intake_->end_turn(clock_.now(), save));
    plan_tick();
    if (!parcel->commit.rows.empty())
      metrics_.time(Metrics::Timed::kCycle, steady_nanoseconds() - turn_began_);
    if (parcel->commit.rows.empty() && parcel->replies.empty() && !parcel->snapshot) return;
    if (parcel->snapshot) saves_ = true;
    if (options_.answers_early) {
      for (const Reply& reply : std::exchange(parcel->replies, {})) reply(true);
    }
    journal_actor_.post([this, parcel] {
      committer_->add(std::move(*parcel));
      commit_soon();
    });
  }

  /// An idle server wakes once a second, and more often only when a deadline is near.
  void plan_tick() {
    const std::int64_t now = clock_.now();
    const std::int64_t delay =
        std::clamp(intake_->next_deadline(), now + kTick, now + kNanosPerSecond) - now;
    const std::int64_t due = steady_nanoseconds() + delay;
    if (due + kTick > tick_due_) return;
    tick_due_ = due;
    intake_actor_.post_after(delay, [this, due] {
      if (due != tick_due_) return;
      tick_due_ = INT64_MAX;
      writable_ ? in_turn([] {}) : plan_tick();
    });
  }

  /// A few clients gain less from a shared commit than they lose by the wait.
  void commit_soon() {
    constexpr std::size_t kCrowd = 5;
    if (std::exchange(commit_open_, true)) return;
    const std::int64_t wait = committed_at_ + settings()->group_commit_delay - steady_nanoseconds();
    journal_actor_.post_after(crowded_ ? wait : 0, [this] {
      commit_open_ = false;
      crowded_ = committer_->waiting() >= kCrowd;
      committer_->commit();
    });
  }

  /// Gives up as soon as a newer snapshot waits.
  void save(Snapshot& snapshot) {
    constexpr std::size_t kPartBytes = 512 * std::size_t{1024};
    Result<void> saved;
    for (Rows rows; saved && snapshot.head.seq == newest_snapshot_ &&
                    !(rows = snapshot.next(kPartBytes, true)).empty();) {
      const SnapshotPart part(rows);
      saved = fail(ErrorCode::kConflict, "the server stops");
      journal_actor_.run([&] { saved = committer_->save(part); });
    }
    saves_ = false;
    journal_actor_.post([this, seq = snapshot.head.seq] {
      if (cleanup_ == Cleanup::kSaves && seq >= cleanup_from_) cleanup_ = Cleanup::kDeletes;
      if (!compacts_) compact();
    });
    if (!saved) write_log(LogLevel::kWarning, "no snapshot: " + saved.error().message);
  }

  void compact() {
    const bool all = cleanup_ == Cleanup::kDeletes;
    compacts_ =
        !finished_ && committer_->compact(clock_.now(), all ? 0 : settings()->retain_journal);
    if (compacts_) journal_actor_.post([this] { compact(); });
    if (compacts_ || !all) return;
    committer_->store().checkpoint(true);
    cleaned_bytes_ = committer_->store().room().value_or(Journal::Room()).used;
    cleanup_ = Cleanup::kNone;
    makes_room_ = false;
  }

  /// A journal that outgrows its limit or its disk loses all rows before a new snapshot. That
  /// begins early, since the snapshot and the deletion need room too.
  void watch_size() {
    const Result<Journal::Room> room = committer_->store().room();
    if (!room) return;
    const std::int64_t all = room->used + room->free;
    cleaned_bytes_ = std::min(cleaned_bytes_, room->used);
    const bool too_large = room->used > settings()->max_journal_bytes || room->free < all / 4;
    // If the state itself is that large, deleting rows again and again would gain nothing.
    const std::int64_t least_gain = std::max(config::kMebibyte, cleaned_bytes_ / 8);
    if (cleanup_ == Cleanup::kNone && too_large && room->used - cleaned_bytes_ >= least_gain) {
      write_log(LogLevel::kWarning,
                "the journal has " + to_string(room->used / config::kMebibyte) + " MiB, and " +
                    to_string(room->free / config::kMebibyte) +
                    " MiB are free: its older rows are deleted (store.maxJournalBytes)");
      cleanup_ = Cleanup::kSaves;
      cleanup_from_ = catalogue_.mark().seq;
      intake_actor_.post([this] {
        turn_began_ = steady_nanoseconds();
        end_turn(Intake::Save::kAlways);
      });
    }
    makes_room_ = cleanup_ != Cleanup::kNone && room->free < all / 8;
  }

  void tick_journal() {
    journal_actor_.post_after(kJournalTick, [this] {
      if (finished_) return;
      surveys_.drop_idle_survey();
      decisions_.advance(steady_nanoseconds());
      if (!writable_) commit_soon();
      // No snapshot can follow rows that are not durable, so the last one must do.
      if (!writable_ && cleanup_ == Cleanup::kSaves) cleanup_ = Cleanup::kDeletes;
      if (!compacts_ && (!writable_ || ++journal_ticks_ % kTicksToCompact == 0)) compact();
      tick_journal();
    });
  }

  void hear_of_effect(const LifeEvent& effect, Effects::Outcome outcome, const std::string& fault) {
    metrics_.count_effect(outcome == Effects::Outcome::kAcknowledged);
    if (outcome != Effects::Outcome::kFailed) {
      const bool rejected = outcome == Effects::Outcome::kRejected;
      if (rejected)
        write_log(LogLevel::kWarning, "the admission of " + effect.gang->workload->key() +
                                          " is rejected, so the workload is deactivated: " + fault);
      return in_turn(
          [this, id = effect.id, rejected] { intake_->acknowledge(id, clock_.now(), rejected); });
    }
    // One line a minute: every gang fails while the receiver is down.
    if (steady_nanoseconds() < effects_quiet_until_) return;
    effects_quiet_until_ = steady_nanoseconds() + 60 * kNanosPerSecond;
    write_log(LogLevel::kWarning, "effect " + std::string(effect.name()) + " of " +
                                      effect.gang->workload->key() + " is tried again: " + fault);
  }

  std::string metrics_text() {
    Metrics::Gauges gauges{queue_usage_with_kai(catalogue_.state(false), *surveys_.reasons()),
                           surveys_.room(),
                           settings()->per_domain == "true",
                           writable_,
                           reloaded_,
                           {{"reader", reader_actor_.depth()},
                            {"intake", intake_actor_.depth()},
                            {"journal", journal_actor_.depth()},
                            {"survey", surveys_.actor().depth()}}};
    gauges.accounts = core::shares_at(*catalogue_.use(), clock_.now());
    gauges.now = steady_nanoseconds();
    return metrics_.text(gauges);
  }

  // Any thread.
  const ServiceOptions options_;
  Metrics metrics_{options_.version};
  ServerClock clock_;
  WatchCache catalogue_;
  Arrivals arrivals_;
  std::mutex mutex_;  // of settings_
  std::shared_ptr<const config::ServerSettings> settings_;
  std::atomic<std::uint64_t> newest_snapshot_ = 0;
  std::atomic<std::int64_t> effects_quiet_until_ = 0;
  std::atomic<std::int64_t> open_changes_ = 0, open_bytes_ = 0;  // taken, and not answered yet
  std::atomic<std::int64_t> unread_ = 0;  // requests that the reader has not handed on
  std::atomic<bool> writable_ = true, reloaded_ = true, saves_ = false, mirrors_cluster_ = false;
  std::atomic<bool> makes_room_ = false;  // the disk is nearly full until the cleanup ends

  // Of the intake.
  std::optional<Intake> intake_;
  bool turn_open_ = false, stopped_ = false;
  std::int64_t turn_began_ = 0, tick_due_ = INT64_MAX;

  // Of the journal.
  std::optional<Committer> committer_;
  std::set<std::string> setting_warnings_;
  DecisionLog decisions_{[](const std::string& line) { write_log(LogLevel::kInfo, line); }};
  bool commit_open_ = false, crowded_ = false, compacts_ = false, finished_ = false;
  std::int64_t committed_at_ = 0;  // when the last commit began
  std::int64_t journal_ticks_ = 0;
  enum class Cleanup : std::uint8_t { kNone, kSaves, kDeletes } cleanup_ = Cleanup::kNone;
  std::uint64_t cleanup_from_ = 0;  // it waits for a snapshot of this row or a later one
  std::int64_t cleaned_bytes_ = 0;  // what the last one left

  std::unique_ptr<caf::actor_system_config> config_ = one_pooled_thread();
  caf::actor_system system_{*config_};
  Worker reader_actor_{system_, "reader"}, intake_actor_{system_, "intake"},
      journal_actor_{system_, "journal"}, saver_actor_{system_, "saver"};
  Diagnostics surveys_{system_, catalogue_, clock_};
  Effects effects_{system_, {options_.courier, std::bind_front(&State::hear_of_effect, this)}};
};

Service::Service(std::unique_ptr<State> state) : state_(std::move(state)) {}
Service::~Service() = default;

Result<std::unique_ptr<Service>> Service::start(std::unique_ptr<Journal> store, const Setup& setup,
                                                const config::ServerSettings& settings,
                                                ServiceOptions options) {
  auto state = std::make_unique<State>(std::move(options));
  if (const Result<void> started = state->start(std::move(store), setup, settings); !started)
    return fail(started.error());
  return std::unique_ptr<Service>(new Service(std::move(state)));
}

void Service::write(std::vector<api::Write> writes, std::size_t bytes,
                    std::function<void(Results)> done) {
  State* const s = state_.get();
  if (!s->writable_)
    return done(api::refuse(503, "the journal cannot be written: the server is read-only"));
  if (s->makes_room_ && !writes.empty())
    return done(
        api::refuse(429, "the disk is nearly full, and old rows are being deleted: try again"));
  const auto settings = s->settings();
  const std::int64_t changes = std::ssize(writes), size = static_cast<std::int64_t>(bytes);
  const std::int64_t changes_before = s->open_changes_.fetch_add(changes),
                     bytes_before = s->open_bytes_.fetch_add(size);
  auto answer = [=, done = std::move(done)](Results results) {
    s->open_changes_ -= changes;
    s->open_bytes_ -= size;
    done(std::move(results));
  };
  if (changes_before > 0 && (changes_before + changes > settings->max_undurable_changes ||
                             bytes_before + size > settings->max_undurable_bytes))
    return answer(api::refuse(429, "too many changes wait for the disk: try again"));
  s->arrivals_.stamp(writes, s->clock_.now());
  for (api::Write& each : writes) each.allows_load_test = s->options_.allows_load_test;
  const auto all = std::make_shared<std::vector<api::Write>>(std::move(writes));
  auto take = [s, all, answer = std::move(answer)] {
    s->intake_->write(std::move(*all), answer, s->clock_.now());
  };
  if (all->size() < Arrivals::kLargeBatch && s->unread_ == 0) return s->in_turn(std::move(take));
  ++s->unread_;
  s->reader_actor_.post([=, take = std::move(take)] {
    if (all->size() >= Arrivals::kLargeBatch)
      s->arrivals_.read(*all, bounds_of(*settings), s->catalogue_, changes_before == 0);
    s->in_turn(take);
    --s->unread_;
  });
}

void Service::order(std::vector<core::GangOrder> orders, std::optional<Visibility> lead,
                    std::function<void(bool)> done) {
  state_->in_turn([s = state_.get(), orders = std::move(orders), lead = std::move(lead),
                   done = std::move(done)] {
    s->intake_->order(orders, lead, s->clock_.now());
    s->intake_->write(
        {}, [done](const Results& results) { done(results.has_value()); }, s->clock_.now());
  });
}

void Service::reload(const Setup& setup, const config::ServerSettings& settings) {
  State* const s = state_.get();
  s->intake_actor_.run([&] {
    s->turn_began_ = steady_nanoseconds();
    s->end_turn(Intake::Save::kNo);
    s->reloaded_ = s->configure(setup, settings).has_value();
    s->end_turn(Intake::Save::kNo);
  });
  s->journal_actor_.run([&] { s->committer_->commit(); });
  const std::lock_guard lock(s->mutex_);
  s->settings_ = std::make_shared<config::ServerSettings>(settings);
}

void Service::note_refused_reload() { state_->reloaded_ = false; }

void Service::snapshot(std::function<void(std::shared_ptr<Snapshot>)> done) {
  state_->in_turn([s = state_.get(), done = std::move(done)] { s->intake_->take_snapshot(done); });
}

void Service::rows(std::uint64_t from, std::size_t most, std::function<void(Result<Rows>)> done) {
  state_->journal_actor_.post([=, s = state_.get(), done = std::move(done)] {
    done(s->committer_->store().rows(from, most));
  });
}

void Service::explain(const std::string& key, bool json,
                      std::function<void(api::Answer<std::string>)> done) {
  state_->surveys_.explain(key, json, std::move(done));
}

void Service::summarize(std::set<std::string> keys,
                        std::function<void(api::Answer<Summaries>)> done) {
  state_->surveys_.summarize(std::move(keys), std::move(done));
}

void Service::overview(OverviewQuestion question,
                       std::function<void(api::Answer<std::string>)> done) {
  state_->surveys_.overview(std::move(question), std::move(done));
}

void Service::preview_drain(DrainQuestion question,
                            std::function<void(api::Answer<std::string>)> done) {
  state_->surveys_.preview_drain(std::move(question), std::move(done));
}

void Service::judge(std::function<void(api::Answer<Summaries>)> done) {
  state_->surveys_.judge(
      [s = state_.get(), done = std::move(done)](api::Answer<Summaries> reasons) {
        done(std::move(reasons));
        if (s->options_.on_change) s->options_.on_change();  // A watch may wait for this answer.
      });
}

void Service::metrics(std::function<void(std::function<std::string()>)> done) {
  state_->surveys_.count_room(
      [s = state_.get(), done = std::move(done)] { done([s] { return s->metrics_text(); }); });
}

const WatchCache& Service::catalogue() const { return state_->catalogue_; }
Metrics& Service::meters() { return state_->metrics_; }
bool Service::mirrors_cluster() const { return state_->mirrors_cluster_; }
bool Service::writable() const { return state_->writable_; }

bool Service::settled() const {
  return state_->open_changes_ == 0 && state_->writable_ && state_->catalogue_.mark().settled;
}

bool Service::stop() {
  State* const s = state_.get();
  s->reader_actor_.run([] {});
  s->intake_actor_.run([s] {
    s->turn_began_ = steady_nanoseconds();
    s->end_turn(Intake::Save::kNo);
    s->end_turn(Intake::Save::kIfChanged);
    s->stopped_ = true;
  });
  s->journal_actor_.run([s] { s->committer_->commit(); });
  s->saver_actor_.run([] {});
  bool whole = false;
  s->journal_actor_.run([&] {
    s->committer_->store().checkpoint(true);
    whole = s->committer_->is_durable();
    s->decisions_.advance(INT64_MAX);
    s->finished_ = true;
  });
  s->surveys_.actor().run([] {});
  return whole;
}

}  // namespace tessera::server
