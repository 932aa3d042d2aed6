// SPDX-License-Identifier: Apache-2.0
#include "server/service/service.h"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <utility>

#include "server/http/clocks.h"
#include "server/service/engines.h"
#include "server/service/intake_actor.h"
#include "server/service/journal_actor.h"
#include "server/service/log.h"

namespace tessera::server {
namespace {

void tell_recovery(const Stored& stored) {
  if (stored.cut > 0)
    write_log(LogLevel::kWarning, "the journal has a torn tail: " + std::to_string(stored.cut) +
                                      " rows after row " + std::to_string(stored.last) +
                                      " are cut");
  if (stored.damaged_snapshots > 0)
    write_log(LogLevel::kWarning, "a snapshot is damaged: older rows stand in for it");
  write_log(LogLevel::kInfo, "recovered up to row " + std::to_string(stored.last) + ", " +
                                 std::to_string(stored.last - stored.snapshot) +
                                 " rows after the snapshot");
}

}  // namespace

class Service::State {
  friend class Service;

 public:
  explicit State(ServiceOptions options) : shared_(std::move(options)) {}
  ~State() {
    reader_.end();
    intake_.end();
    journal_.end();
    surveys_.actor().end();
    effects_.end();
    system_.await_all_actors_done();
  }

  Result<void> start(std::unique_ptr<Journal> store, const Setup& setup,
                     const config::ServerSettings& settings) {
    shared_.set_settings(settings);
    mirrors_cluster_ = setup.role != ClusterRole::kNone;
    auto scheduler =
        std::make_unique<Scheduler>(measured_engines(shared_.metrics), shared_.options.version);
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
    shared_.clock.resume(scheduler->now());
    Commit found = scheduler->everything();
    std::vector<LifeEvent> open = std::move(found.events);
    journal_.open(std::move(store), std::move(found));
    Result<Parcel> first =
        intake_.start(std::move(scheduler), stored->last - stored->snapshot, setup);
    if (!first) return fail(first.error());
    if (!first->commit.tells_events) open.clear();
    journal_.start(*std::move(first), std::move(open));
    surveys_.actor().give_way();
    intake_.start_ticks();
    return {};
  }

 private:
  void hear_of_effect(const LifeEvent& effect, Effects::Outcome outcome, const std::string& fault) {
    shared_.metrics.count_effect(outcome == Effects::Outcome::kAcknowledged);
    if (outcome != Effects::Outcome::kFailed) {
      const bool rejected = outcome == Effects::Outcome::kRejected;
      if (rejected)
        write_log(LogLevel::kWarning, "the admission of " + effect.gang->workload->key() +
                                          " is rejected, so the workload is deactivated: " + fault);
      return intake_.in_turn([this, id = effect.id, rejected](Intake& intake) {
        intake.acknowledge(id, shared_.clock.now(), rejected);
      });
    }
    // One line a minute: every gang fails while the receiver is down.
    if (steady_nanoseconds() < effects_quiet_until_) return;
    effects_quiet_until_ = steady_nanoseconds() + 60 * config::kNanosPerSecond;
    write_log(LogLevel::kWarning, "effect " + std::string(effect.name()) + " of " +
                                      effect.gang->workload->key() + " is tried again: " + fault);
  }

  std::string metrics_text() {
    Metrics::Gauges gauges{
        queue_usage_with_kai(shared_.catalogue.state(false), *surveys_.reasons()),
        surveys_.room(),
        shared_.settings()->per_domain,
        shared_.writable,
        shared_.reloaded,
        {{"reader", reader_.depth()},
         {"intake", intake_.depth()},
         {"journal", journal_.depth()},
         {"survey", surveys_.actor().depth()}}};
    gauges.accounts = core::shares_at(*shared_.catalogue.use(), shared_.clock.now());
    gauges.now = steady_nanoseconds();
    return shared_.metrics.text(gauges);
  }

  SharedState shared_;
  std::atomic<std::int64_t> effects_quiet_until_ = 0;
  bool mirrors_cluster_ = false;
  std::unique_ptr<caf::actor_system_config> config_ = one_pooled_thread();
  caf::actor_system system_{*config_};
  Worker reader_{system_, "reader"};
  Diagnostics surveys_{system_, shared_.catalogue, shared_.clock};
  Effects effects_{system_,
                   {shared_.options.courier, std::bind_front(&State::hear_of_effect, this)}};
  IntakeActor intake_{system_, shared_, [this](Parcel parcel) { journal_.add(std::move(parcel)); }};
  JournalActor journal_{system_, shared_, effects_, surveys_, [this] { intake_.save(); }};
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
  if (!s->shared_.writable)
    return done(api::refuse(503, "the journal cannot be written: the server is read-only"));
  if (s->shared_.makes_room && !writes.empty())
    return done(
        api::refuse(429, "the disk is nearly full, and old rows are being deleted: try again"));
  const auto settings = s->shared_.settings();
  const std::int64_t changes = std::ssize(writes), size = static_cast<std::int64_t>(bytes);
  const std::int64_t changes_before = s->shared_.open_changes.fetch_add(changes),
                     bytes_before = s->shared_.open_bytes.fetch_add(size);
  auto answer = [=, done = std::move(done)](Results results) {
    s->shared_.open_changes -= changes;
    s->shared_.open_bytes -= size;
    done(std::move(results));
  };
  if (changes_before > 0 && (changes_before + changes > settings->max_undurable_changes ||
                             bytes_before + size > settings->max_undurable_bytes))
    return answer(api::refuse(429, "too many changes wait for the disk: try again"));
  s->shared_.arrivals.stamp(writes, s->shared_.clock.now());
  for (api::Write& each : writes) each.allows_load_test = s->shared_.options.allows_load_test;
  const auto all = std::make_shared<std::vector<api::Write>>(std::move(writes));
  auto take = [s, all, answer = std::move(answer)](Intake& intake) {
    intake.write(std::move(*all), answer, s->shared_.clock.now());
  };
  if (all->size() < Arrivals::kLargeBatch && s->shared_.unread == 0)
    return s->intake_.in_turn(std::move(take));
  ++s->shared_.unread;
  s->reader_.post([=, take = std::move(take)] {
    if (all->size() >= Arrivals::kLargeBatch)
      s->shared_.arrivals.read(*all, bounds_of(*settings), s->shared_.catalogue,
                               changes_before == 0);
    s->intake_.in_turn(take);
    --s->shared_.unread;
  });
}

void Service::order(std::vector<core::Order> orders, std::optional<Visibility> lead,
                    std::function<void(bool)> done) {
  state_->intake_.in_turn([&clock = state_->shared_.clock, orders = std::move(orders),
                           lead = std::move(lead), done = std::move(done)](Intake& intake) {
    intake.order(orders, lead, clock.now());
    intake.write(
        {}, [done](const Results& results) { done(results.has_value()); }, clock.now());
  });
}

void Service::reload(const Setup& setup, const config::ServerSettings& settings) {
  state_->intake_.reload(setup, settings);
  state_->journal_.flush();
  state_->shared_.set_settings(settings);
}

void Service::note_refused_reload() { state_->shared_.reloaded = false; }

void Service::snapshot(std::function<void(std::shared_ptr<Snapshot>)> done) {
  state_->intake_.in_turn([done = std::move(done)](Intake& intake) { intake.take_snapshot(done); });
}

void Service::rows(std::uint64_t from, std::size_t most, std::function<void(Result<Rows>)> done) {
  state_->journal_.rows(from, most, std::move(done));
}

void Service::explain(const std::string& key, bool json,
                      std::function<void(api::Answer<std::string>)> done) {
  state_->surveys_.explain(key, json,
                           [&effects = state_->effects_.open(), key, json,
                            done = std::move(done)](api::Answer<std::string> text) {
                             if (text) text = effects.added_to(*std::move(text), key, json);
                             done(std::move(text));
                           });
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
        if (s->shared_.options.on_change)
          s->shared_.options.on_change();  // A watch may wait for this answer.
      });
}

void Service::metrics(std::function<void(std::function<std::string()>)> done) {
  state_->surveys_.count_room(
      [s = state_.get(), done = std::move(done)] { done([s] { return s->metrics_text(); }); });
}

const WatchCache& Service::catalogue() const { return state_->shared_.catalogue; }
Metrics& Service::meters() { return state_->shared_.metrics; }
bool Service::mirrors_cluster() const { return state_->mirrors_cluster_; }
bool Service::writable() const { return state_->shared_.writable; }

bool Service::settled() const {
  return state_->shared_.open_changes == 0 && state_->shared_.writable &&
         state_->shared_.catalogue.mark().settled;
}

bool Service::stop() {
  state_->reader_.run([] {});
  state_->intake_.stop();
  const bool is_durable = state_->journal_.stop();
  state_->surveys_.actor().run([] {});
  return is_durable;
}

}  // namespace tessera::server
