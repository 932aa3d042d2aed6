// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/connector.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <climits>
#include <mutex>
#include <optional>
#include <utility>

#include "ingest/annotations/annotation_keys.h"
#include "server/http/clocks.h"
#include "server/kubernetes/gang_actors.h"
#include "server/kubernetes/takeover.h"
#include "server/service/log.h"
#include "server/service/service.h"

namespace tessera::kubernetes {
namespace {

using server::LogLevel;
using server::write_log;

std::string new_identity() {
  std::array<char, HOST_NAME_MAX + 1> host{};
  gethostname(host.data(), HOST_NAME_MAX);
  return host.data() +
         ("_" + server::hash_text(static_cast<std::uint64_t>(random_up_to(INT64_MAX))));
}

}  // namespace

/// Logs a missing permission once, and any other kind of failure once a minute. Any thread.
class FailureLog {
 public:
  void note(const std::string& verb, const std::string& resource, const Answer& answer) {
    const bool is_routine =
        answer.code == 409 || answer.code == 410 ||
        (answer.code == 404 && verb != "list" && !resource.starts_with("leases")) ||
        (answer.code == 404 && verb == "get");
    if (answer.ok() || is_routine) return;
    const bool of_server = answer.code == 0 || answer.code == 401 || answer.code >= 500;
    const std::string what = verb + " " + resource;
    const std::lock_guard lock(mutex_);
    std::int64_t& quiet_until = quiet_[std::to_string(answer.code) + (of_server ? "" : what)];
    if (steady_nanoseconds() < quiet_until) return;
    quiet_until =
        answer.code == 403 && !answer.rejected() ? INT64_MAX : steady_nanoseconds() + 60 * kSecond;
    write_log(LogLevel::kWarning,
              "cannot " + what + ": " + answer.message +
                  (answer.code == 404 && resource == gang_resource().name()
                       ? " (install the CustomResourceDefinition of the Helm chart)"
                       : ""));
  }

 private:
  std::mutex mutex_;
  std::map<std::string, std::int64_t> quiet_;
};

class Connector::State : public Mirror::Listener {
  friend class Connector;

 public:
  State(ConnectorConfig config, config::ServerSettings settings)
      : config_(std::move(config)), settings_(std::move(settings)) {}

  void on_change(const std::string& uid) override { gangs_->wake(uid); }
  void on_record(const Name& name) override { gangs_->wake_record(name); }
  void on_node_lost() override { gangs_->check_nodes(); }
  void on_room() override { gangs_->wake_blocked(); }
  void on_kinds() override {
    kinds_changed_ = true;
    actor_->post([this] { advance(); });
  }
  void on_stale_pod(const Name& name) override { read_pod_again(name, {}); }

 private:
  enum class Phase : std::uint8_t { kStandby, kWon, kListing, kAdopting, kLeading };

  bool observes() const { return settings_.mode == "Observe"; }

  void start(server::Service& service) {
    service_ = &service;
    metrics_ = &service.meters();
    metrics_->set_leader(false);
    feed_.emplace(
        Feed::Ports{service, actor_, [this] { advance(); }, std::bind_front(&State::report, this)});
    mirror_.emplace(Mirror::Options{observes() ? "" : settings_.scheduler_name}, *feed_, *this);
    sources_.emplace(
        Sources::Ports{{api_, actor_, *mirror_, [this] { advance(); },
                        [this](const Resource& each) { metrics_->count_relist(each.name()); }},
                       actors_.spawn("discovery", true),
                       std::bind_front(&State::follow_kueue, this)},
        observes());
    lease_.emplace(
        settings_, identity_,
        Lease::Ports{lease_api_, actors_.spawn("lease", true),
                     [this](std::int64_t term) { actor_->post([this, term] { win(term); }); },
                     std::bind_front(&State::lose, this)});
    gangs_.emplace(actors_, actor_,
                   Leadership{settings_,
                              identity_,
                              api_,
                              *sources_,
                              *mirror_,
                              *feed_,
                              *lease_,
                              {service, actor_},
                              *metrics_,
                              service.catalogue().mark().basis->definitions});
    calls_ = std::make_shared<Calls>(api_, *sources_, actor_, [this] { send_events(); });
    started_ = true;
    actor_->post([this] {
      feed_->forget_recovered();
      for (const live::Manifest& each : config_.queue_objects) mirror_->put_default(each);
      sources_->discover();
      tick(1);
    });
    if (!observes()) lease_->start();
  }

  /// Takes the next step of the start or of a takeover, if all that was asked for is loaded.
  void advance() {
    if (!feed_->idle()) return;
    if (kinds_changed_ && sources_->loaded()) {
      kinds_changed_ = false;
      rediscover_ = true;  // discovery may learn of a new kind a little later than a watch does
      return sources_->discover();
    }
    if (!sources_->loaded()) return;
    const bool reads_otherwise =
        std::exchange(knew_interfaces_, mirror_->has_interfaces()) != mirror_->has_interfaces();
    if (!sources_->has_members() || phase_ == Phase::kWon || std::exchange(relists_, false) ||
        reads_otherwise) {
      if (phase_ == Phase::kWon) phase_ = Phase::kListing;
      relists_ = false;
      return sources_->list_members();
    }
    if (!ready_.exchange(true)) write_log(LogLevel::kInfo, "the cluster is loaded");
    if (phase_ != Phase::kListing) return;
    phase_ = Phase::kAdopting;
    service_->set_sees_claims(sources_->shows_claims());
    feed_->order(adoptions(*mirror_, gangs_->all()), true, [this] {
      phase_ = Phase::kLeading;
      gangs_->lead(term_);
      send_events();
    });
  }

  void win(std::int64_t term) {
    write_log(LogLevel::kInfo, identity_ + " leads, in term " + std::to_string(term));
    metrics_->set_leader(true);
    term_ = term;
    phase_ = Phase::kWon;
    advance();
  }

  void lose(const std::string& holder) {
    write_log(LogLevel::kError, "the Lease is lost" + (holder.empty() ? "" : " to " + holder));
    metrics_->set_leader(false);
    deposed_ = true;
  }

  /// Kueue would resume the same jobs.
  void follow_kueue(const std::vector<Resource>& served) {
    const bool kueue = std::any_of(served.begin(), served.end(),
                                   [](const Resource& each) { return each.stored->is_workload(); });
    if (mirror_->set_resumes_queued(settings_.suspended_jobs == "Manage" ||
                                    (settings_.suspended_jobs == "Auto" && !kueue)))
      relists_ = true;
  }

  void tick(std::int64_t seconds) {
    constexpr std::int64_t kBetweenDiscoveries = 300, kBetweenSweeps = 10;
    if (std::exchange(rediscover_, false) || seconds % kBetweenDiscoveries == 0)
      sources_->discover();
    if (seconds % kBetweenSweeps == 0 && phase_ == Phase::kLeading) report_seatless();
    actor_->post_after(kSecond, [this, seconds] { tick(seconds + 1); });
  }

  void read_pod_again(const Name& name, Backoff backoff) {
    read_again(api_, *sources_, actor_, pod_resource(), name,
               [this, name, backoff](const Answer& answer) mutable {
                 if (answer.ok() || answer.code == 404) return;
                 const std::int64_t pause = backoff.next(answer);
                 actor_->post_after(pause,
                                    [this, name, backoff] { read_pod_again(name, backoff); });
               });
  }

  void report(const live::Manifest& object, const std::string& why) {
    const live::ApiKind* kind =
        live::find_api_kind(ingest::split_api_version(object.api_version).group, object.kind);
    const bool of_others =
        kind->part == live::ApiKind::Part::kMember && !object.bound &&
        object.body.metadata.find(live::json_string(ingest::annotation::kScheduled) +
                                  R"(:"true")") == std::string::npos;
    write_log(of_others ? LogLevel::kDebug : LogLevel::kWarning,
              kind->key(object.namespace_name, object.name) + ": " + why);
    if (of_others || observes() || object.uid.empty()) return;
    events_.add({object.namespace_name,
                 {object.api_version, object.kind, object.name, object.uid},
                 "Invalid",
                 why});
    send_events();
  }

  void report_seatless() {
    std::unordered_set<std::string> known;
    for (const Pod* pod : mirror_->seatless()) {
      if (steady_nanoseconds() - pod->since < 10 * kSecond) continue;
      known.insert(pod->uid);
      if (seatless_.contains(pod->uid)) continue;
      events_.add({pod->name.namespace_name,
                   {"v1", "Pod", pod->name.name, pod->uid},
                   "Gated",
                   "the pod belongs to no gang: Tessera cannot read its owner or its pod group, or "
                   "has not seen it"});
    }
    seatless_ = std::move(known);
    send_events();
  }

  void send_events() {
    if (phase_ == Phase::kLeading) events_.send(*calls_);
  }

  ApiServer::Observer observer() {
    return [this](const std::string& verb, const std::string& resource, const Answer& answer) {
      metrics_->count_request(verb, answer.code);
      failures_.note(verb, resource, answer);
    };
  }

  // Any thread.
  const ConnectorConfig config_;
  const config::ServerSettings settings_;
  const std::string identity_ = new_identity();
  std::atomic<bool> started_ = false, ready_ = false, deposed_ = false;
  server::Metrics* metrics_ = nullptr;
  FailureLog failures_;
  Actors actors_;
  const ActorPtr actor_ = actors_.spawn("connector");
  const std::shared_ptr<Credentials> credentials_ = std::make_shared<Credentials>(config_.access);
  ApiServer api_{credentials_, static_cast<std::size_t>(settings_.max_requests_in_flight),
                 observer()};
  ApiServer lease_api_{credentials_, 1, observer()};
  std::optional<Lease> lease_;

  // Of the shared thread.
  std::optional<Feed> feed_;
  std::optional<Mirror> mirror_;
  server::Service* service_ = nullptr;
  std::optional<Sources> sources_;
  std::optional<GangActors> gangs_;
  std::shared_ptr<Calls> calls_;
  Events events_{identity_, 1000};
  std::unordered_set<std::string> seatless_;  // uids of pods that have got their Event
  Phase phase_ = Phase::kStandby;
  std::int64_t term_ = 0;
  bool kinds_changed_ = true, rediscover_ = false, relists_ = false, knew_interfaces_ = false;
};

Connector::Connector(ConnectorConfig config, const config::ServerSettings& settings)
    : state_(std::make_unique<State>(std::move(config), settings)) {}
Connector::~Connector() { stop(); }

void Connector::take(server::Commit& commit) {
  if (!state_->started_ || (commit.gangs.empty() && commit.seats.empty() && !commit.basis)) return;
  state_->actor_->post([s = state_.get(), gangs = std::move(commit.gangs),
                        seats = std::move(commit.seats), basis = commit.basis] {
    if (basis) s->gangs_->set_definitions(basis->definitions);
    for (const server::Commit::GangChange& change : gangs)
      s->gangs_->take(change.before, change.after);
    for (const core::GangSeat& seat : seats) s->mirror_->seat(seat);
  });
}

void Connector::start(server::Service& service) { state_->start(service); }
bool Connector::ready() const { return state_->ready_; }
bool Connector::deposed() const { return state_->deposed_; }

void Connector::stop() {
  state_->api_.stop();
  state_->actors_.stop();
  if (state_->started_.exchange(false) && !state_->observes()) state_->lease_->give_back();
  state_->lease_api_.stop();
}

}  // namespace tessera::kubernetes
