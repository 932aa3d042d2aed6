// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/connector.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <optional>
#include <utility>

#include "ingest/annotations/annotation_keys.h"
#include "server/kubernetes/acting/forced_deletions.h"
#include "server/kubernetes/acting/gang_actors.h"
#include "server/kubernetes/acting/manifest_warnings.h"
#include "server/kubernetes/acting/pod_requests.h"
#include "server/kubernetes/acting/takeover.h"
#include "server/kubernetes/acting/warnings.h"
#include "server/kubernetes/leading/role_label.h"
#include "server/kubernetes/leading/use_store.h"
#include "server/kubernetes/provisioning/provisioner.h"
#include "server/service/log.h"

namespace tessera::kubernetes {
namespace {

using server::LogLevel;
using server::write_log;

}  // namespace

class Connector::State : public Mirror::Listener {
  friend class Connector;

 public:
  State(Ports ports, config::ServerSettings settings)
      : ports_(ports), settings_(std::move(settings)) {}

  void on_change(const std::string& uid, bool progress) override { gangs_.wake(uid, progress); }
  void on_pod(const Pod& pod) override { gangs_.note_pod(pod); }
  void on_ungated(const Pod& pod) override {
    if (phase_ != Phase::kLeading) return;
    events_.add({pod.name.namespace_name,
                 {"v1", "Pod", pod.name.name, pod.uid},
                 std::string(core::reason_name(core::Reason::kBypassed)),
                 "the scheduling gate tessera.dev/gang was removed without a release, so the pod "
                 "starts outside its gang's placement: leave that gate to Tessera"});
    actor_->post([this] { send_events(); });
  }
  /// Only a replica that does not know its own pod writes to that of a tenant.
  void on_quiet_watch(const Pod* scheduled) override {
    if (!lease_.is_held()) return;
    if (!settings_.labelled_pod.empty()) {
      ports_.api.send(
          touch_request(Name::of_key(settings_.labelled_pod), term_, ports_.runtime.wall_time()),
          [](const Answer&) {});
    } else if (scheduled != nullptr) {
      ports_.api.send(fence_request(*scheduled, term_), [](const Answer&) {});
    }
  }
  void on_namespace(const std::string& namespace_name) override {
    gangs_.wake_namespace(namespace_name);
  }
  void on_budget_counts(const std::string& namespace_name,
                        std::vector<core::BudgetCount> changes) override {
    if (phase_ < Phase::kAdopting) return;
    feed_.order({core::BudgetChanges{std::move(changes)}}, std::nullopt, [] {});
    gangs_.note_budget_count(namespace_name);
  }
  void on_record(const Name& name, bool admits) override {
    // The old leader may have used quota that ended pods freed after this one listed them.
    if (admits && (phase_ == Phase::kListing || phase_ == Phase::kListed)) phase_ = Phase::kWon;
    stand_ins_.follow(name, term_);
    gangs_.wake_record(name);
  }
  void on_workload(const Name& name) override { gangs_.wake_workload(name); }
  void on_node(topology::Symbol host) override { gangs_.note_node(host); }
  void on_room() override { gangs_.wake_blocked(); }
  void on_kinds() override {
    kinds_changed_ = true;
    ++loads_;
    actor_->post([this] { advance(); });
  }
  void on_kind_update() override {
    rediscover_ = true;
    sources_.refresh();
  }
  void on_stale(const Resource& resource, const Name& name) override {
    refresh(resource, name, {});
  }
  void on_outdated() override {
    actor_->post([this] { mirror_.evaluate_outdated(); });
  }

 private:
  enum class Phase : std::uint8_t { kStandby, kWon, kListing, kListed, kAdopting, kLeading };

  bool observes() const { return settings_.mode == config::ClusterMode::kObserve; }

  void start(const std::vector<live::Manifest>& queue_objects) {
    server::Commit first;
    first.basis = ports_.scheduler.basis();
    take(first);
    role_label_.set(false);  // The pod keeps its labels when its container restarts.
    feed_.forget_recovered();
    for (const live::Manifest& each : queue_objects) mirror_.put_default(each);
    sources_.discover();
    tick(1);
  }

  void take(const server::Commit& commit) {
    if (commit.basis) follow(*commit.basis);
    use_store_.take(commit);
    if (commit.handovers)
      lease_.handovers().set(*commit.handovers, gangs_.profile().successor_window,
                             ports_.runtime.wall_time());
    for (const auto& [before, after] : commit.gangs) {
      mirror_.note_requests(after, 1);
      mirror_.note_requests(before, -1);
      gangs_.take(before, after);
      if (after && (!before || before->workload != after->workload)) manifest_warnings_.add(*after);
    }
    for (const core::GangSeat& seat : commit.seats) mirror_.seat(seat);
    for (const auto& [gang, warning] : commit.split_domains) report_split(*gang->workload, warning);
  }

  void follow(const server::Basis& basis) {
    warnings_.configure(basis.settings->fair_use);
    gangs_.configure(basis);
    const bool has_other_queues = mirror_.configure(basis);
    // A gang that waits for nodes must also hear of a change of its queue's checks.
    if (has_other_queues || mirror_.provisioning() != nullptr) gangs_.wake_namespace("");
    definitions_ = basis.definitions;
    had_queues_ = had_queues_ || (ready_ && definitions_->has_queues);
  }

  /// Queues that are deleted are usually about to be applied again, so quota stays on. A new
  /// process learns that there were queues from the flavors and the Gangs.
  server::Visibility visibility() {
    const auto& records = mirror_.records();
    if (phase_ == Phase::kAdopting && definitions_->has_flavors)
      had_queues_ =
          had_queues_ || std::any_of(records.begin(), records.end(), [](const auto& each) {
            return each.second.reason.starts_with("Quota") ||
                   each.second.reason.starts_with("Queue");
          });
    server::Visibility out = sources_.visibility();
    out.expects_queues = had_queues_ || (definitions_->has_flavors && !out.unreadable.empty());
    return out;
  }

  /// Any thread may call.
  std::string trouble() const {
    if (std::string text = ports_.scheduler.trouble(); !text.empty()) return text;
    const std::lock_guard lock(mutex_);
    return sources_trouble_;
  }

  /// Reports which kinds can be read, to the Lease, the log, the metrics and the scheduler.
  void check_sources() {
    {
      const std::lock_guard lock(mutex_);
      sources_trouble_ = sources_.trouble();
    }
    const auto before = std::exchange(unavailable_, sources_.unavailable());
    std::set<std::string> names;
    Volumes::Unreadable unreadable;
    for (const auto& [kind, failure] : unavailable_) {
      names.insert(kind);
      unreadable[kind] = sources_.is_denied(kind);
      if (!before.contains(kind))
        write_log(LogLevel::kWarning, kind + " are unavailable: " + failure +
                                          (kind == "deviceclasses.resource.k8s.io"
                                               ? "; each device class is taken for the name of a "
                                                 "driver, and selectors are ignored"
                                               : ""));
    }
    for (const auto& [kind, failure] : before) {
      if (!names.contains(kind)) write_log(LogLevel::kInfo, kind + " are no longer unavailable");
    }
    mirror_.set_unreadable(unreadable);
    if (ProvisioningCatalog* catalog = mirror_.provisioning();
        catalog != nullptr && catalog->set_unavailable(unavailable_))
      gangs_.wake_namespace("");
    ports_.metrics.set_sources(sources_.ages(), std::move(names));
    // A kind that has just been discovered counts as unreadable until its objects are known.
    if (phase_ == Phase::kLeading && sources_.loaded() && visibility() != visibility_)
      feed_.order({}, visibility_ = visibility(), [] {});
  }

  void note_source_state() {
    ++loads_;
    check_sources();
    gangs_.note_sources();
    advance();
  }

  /// Takes the next step of the start or of a takeover, when the scheduler has all that is loaded
  /// now. Later events do not delay that step, but a further list does.
  void advance() {
    if (!sources_.loaded() || awaited_loads_ == loads_) return;
    awaited_loads_ = loads_;
    const auto resume = [this, loads = loads_] {
      if (loads != loads_) return;
      awaited_loads_.reset();
      if (sources_.loaded()) take_step();
    };
    if (ready_ || !sources_.has_members()) return feed_.after_pending(resume);
    feed_.order({}, std::nullopt, resume);  // The first order ends the scheduler's load.
  }

  void take_step() {
    if (kinds_changed_) {
      kinds_changed_ = false;
      rediscover_ = true;  // discovery may learn of a new kind a little later than a watch does
      return sources_.discover();
    }
    mirror_.set_unlisted_queues(sources_.visibility().unreadable);
    const std::size_t declared = mirror_.declared_fields().changes();
    const bool reads_otherwise = std::exchange(listed_fields_, declared) != declared;
    const bool lists = !sources_.has_members() || relists_ || reads_otherwise;
    if (lists || phase_ == Phase::kWon) {
      if (phase_ == Phase::kWon) phase_ = Phase::kListing;
      relists_ = false;
      // Competing from here on saves a first leader from listing all pods twice.
      if (!sources_.has_members() && !observes()) lease_.start();
      return lists ? sources_.list_members() : sources_.catch_up_members();
    }
    if (!ready_.exchange(true)) write_log(LogLevel::kInfo, "the cluster is loaded");
    had_queues_ = had_queues_ || definitions_->has_queues;
    if (phase_ == Phase::kListing) {
      phase_ = Phase::kListed;
      sources_.drop_unlisted_members();
      return advance();
    }
    if (phase_ != Phase::kListed || use_store_.is_loading()) return;
    phase_ = Phase::kAdopting;
    stand_ins_.add(gangs_.all(), sources_.unavailable());
    send_earlier_use();
    std::vector<core::Order> orders =
        adoptions(mirror_, gangs_.all(), gangs_.profile(), ports_.runtime.wall_time());
    if (!mirror_.budget_counts().empty())
      orders.emplace_back(core::order_with(mirror_.budget_counts()));
    if (core::HandoverList earlier = lease_.earlier_handovers(); !earlier.handovers.empty())
      orders.emplace_back(std::move(earlier));
    feed_.order(std::move(orders), visibility_ = visibility(), [this] {
      phase_ = Phase::kLeading;
      gangs_.lead(term_);
      send_events();
    });
  }

  void take_earlier_use(std::shared_ptr<const core::UseRecord> record) {
    earlier_use_ = std::move(record);
    phase_ >= Phase::kAdopting ? send_earlier_use() : advance();
  }

  void send_earlier_use() {
    if (!earlier_use_) return;
    feed_.order({core::InheritedUse{std::exchange(earlier_use_, nullptr)}}, std::nullopt,
                [this] { use_store_.note_inherited(); });
  }

  void win(std::int64_t term) {
    write_log(LogLevel::kInfo,
              ports_.runtime.identity() + " leads, in term " + std::to_string(term));
    term_ = term;
    use_store_.lead(term);
    phase_ = Phase::kWon;
    if (ready_) return advance();
    // The first list may have begun too early. It starts again now, and not after its last page.
    phase_ = Phase::kListing;
    sources_.catch_up_members();
  }

  void lose(const std::string& holder) {
    write_log(LogLevel::kError, "the Lease is lost" + (holder.empty() ? "" : " to " + holder));
    deposed_ = true;
  }

  void follow_lease(bool held) {
    role_label_.set(held);
    ports_.metrics.set_role(held ? server::ClusterRole::kLeader : server::ClusterRole::kStandby);
    if (!held)
      write_log(LogLevel::kWarning, "the Lease is not renewed, so this replica stops acting");
    if (has_led_.exchange(true) && held) write_log(LogLevel::kInfo, "the Lease is renewed again");
  }

  /// Kueue would resume the same jobs.
  void follow_kueue(const Discovery& found) {
    const bool kueue = found.hides(live::workload_kind()) ||
                       std::any_of(found.served.begin(), found.served.end(),
                                   [](const Resource& each) { return each.stored->is_workload(); });
    const KueueState state =
        settings_.suspended_jobs == config::SuspendedJobs::kManage ? KueueState::kReplaced
        : kueue                                                    ? KueueState::kRuns
        : settings_.suspended_jobs == config::SuspendedJobs::kAuto ? KueueState::kReplaced
                                                                   : KueueState::kAbsent;
    if (ProvisioningCatalog* catalog = mirror_.provisioning())
      sources_.watch_also(catalog->follow_discovery(found.served, state == KueueState::kRuns));
    if (!mirror_.set_kueue(state)) return;
    relists_ = true;
    if (state == KueueState::kRuns && settings_.suspended_jobs == config::SuspendedJobs::kAuto &&
        !observes())
      write_log(LogLevel::kInfo,
                "Kueue is installed, so suspended jobs with a queue label are left to it: delegate "
                "their queue, or set kubernetes.suspendedJobs to Manage once Kueue is removed");
  }

  void tick(std::int64_t seconds) {
    constexpr std::int64_t kBetweenDiscoveries = 300, kBetweenSweeps = 10;
    if (std::exchange(rediscover_, false) ||
        seconds % (sources_.has_skipped_groups() ? kBetweenSweeps : kBetweenDiscoveries) == 0)
      sources_.refresh();
    check_sources();
    if (!ready_) log_progress(seconds);
    mirror_.check_terminating();
    mirror_.yielding().expire();
    mirror_.check_deleted_jobs();
    stand_ins_.sweep();
    if (phase_ == Phase::kLeading) use_store_.tick();
    if (settings_.force_delete_stuck_pods && phase_ == Phase::kLeading && lease_.is_held())
      force_stuck_pods(mirror_, *calls_, [this](Event event) { events_.add(std::move(event)); });
    if (seconds % kBetweenDiscoveries == 0) mirror_.refresh_constraints();
    if (phase_ == Phase::kLeading) send_warnings(seconds % kBetweenSweeps == 0);
    actor_->post_after(kSecond, [this, seconds] { tick(seconds + 1); });
  }

  void log_progress(std::int64_t seconds) {
    constexpr std::int64_t kBetweenLines = 5;
    if (seconds % kBetweenLines != 0 || progress_ == sources_.progress()) return;
    progress_ = sources_.progress();
    write_log(LogLevel::kInfo, "loading the cluster: " + progress_ + " so far");
  }

  void send_warnings(bool sweeps) {
    for (Event& each : manifest_warnings_.take(sweeps)) events_.add(std::move(each));
    if (sweeps) {
      for (Event& each : warnings_.check(definitions_)) events_.add(std::move(each));
    }
    send_events();
  }

  void refresh(const Resource& resource, const Name& name, Backoff backoff) {
    read_again(ports_.api, sources_, actor_, resource, name,
               [this, resource, name, backoff](const Answer& answer) mutable {
                 if (answer.ok() || answer.code == 404) return;
                 const std::int64_t pause = backoff.next(ports_.runtime, answer);
                 actor_->post_after(
                     pause, [this, resource, name, backoff] { refresh(resource, name, backoff); });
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

  void report_split(const core::Workload& workload, const std::string& warning) {
    if (phase_ != Phase::kLeading) return;
    events_.add({workload.namespace_name, workload.origin, "ComputeDomainSplit", warning});
    send_events();
  }

  void send_events() {
    if (phase_ == Phase::kLeading && lease_.is_held()) events_.send(*calls_);
  }

  // Any thread.
  const Ports ports_;
  const config::ServerSettings settings_;
  std::atomic<bool> ready_ = false, deposed_ = false, has_led_ = false;
  mutable std::mutex mutex_;  // of sources_trouble_
  std::string sources_trouble_;
  const ActorPtr actor_ = ports_.runtime.spawn("connector", false);
  RoleLabel role_label_{observes() ? "" : settings_.labelled_pod, ports_.runtime, ports_.api,
                        actor_};
  Lease lease_{settings_,
               {ports_.runtime, ports_.lease_api, ports_.runtime.spawn("lease", true),
                [this](std::int64_t term) { actor_->post([this, term] { win(term); }); },
                std::bind_front(&State::lose, this), std::bind_front(&State::follow_lease, this),
                [this] { return trouble(); }}};

  // Of the shared thread.
  Feed feed_{{ports_.runtime, ports_.scheduler, actor_, std::bind_front(&State::report, this),
              std::bind_front(&ManifestWarnings::set, &manifest_warnings_)}};
  Mirror mirror_{{observes() ? "" : settings_.scheduler_name, settings_.reclaim_ignores_budgets,
                  settings_.evict_below_priority, settings_.provisions && !observes(),
                  settings_.unhealthy_node_conditions},
                 ports_.runtime,
                 feed_,
                 *this};
  Sources sources_{{{ports_.runtime, ports_.api, actor_, mirror_, [this] { note_source_state(); },
                     [this](const Resource& each) { ports_.metrics.count_relist(each.name()); }},
                    ports_.runtime.spawn("discovery", true),
                    std::bind_front(&State::follow_kueue, this),
                    [this] { check_sources(), advance(); }},
                   observes(),
                   settings_.suspended_jobs != config::SuspendedJobs::kManage};
  GangActors gangs_{actor_,
                    {settings_, ports_.runtime, ports_.api, sources_, mirror_, feed_, lease_,
                     Summaries(ports_.runtime, ports_.scheduler, actor_), ports_.metrics,
                     [this](Event event) { events_.add(std::move(event)), send_events(); }},
                    mirror_.provisioning() == nullptr ? NodeOrdersFactory() : make_provisioner};
  StandIns stand_ins_{mirror_, feed_};
  UseStore use_store_{{settings_.lease_namespace, settings_.lease_name},
                      {ports_.runtime, ports_.api, actor_, lease_,
                       std::bind_front(&State::take_earlier_use, this)}};
  std::shared_ptr<const core::UseRecord> earlier_use_;  // The scheduler does not have it yet.
  Warnings warnings_{mirror_, gangs_.all(), ports_.runtime, settings_.scheduler_name};
  ManifestWarnings manifest_warnings_{mirror_, gangs_.all()};
  const std::shared_ptr<Calls> calls_ = std::make_shared<Calls>(
      ports_.runtime, ports_.api, sources_, actor_, [this] { send_events(); });
  Events events_{10'000, 16};
  std::map<std::string, std::string> unavailable_;  // as of the last check
  server::Visibility visibility_;                   // as the scheduler knows it
  std::shared_ptr<const core::Inventory> definitions_ = std::make_shared<core::Inventory>();
  std::string progress_;  // This was logged last.
  bool had_queues_ = false;
  Phase phase_ = Phase::kStandby;
  std::int64_t term_ = 0;
  std::uint64_t loads_ = 0;  // It grows when a list ends or fails, and when the kinds change.
  std::optional<std::uint64_t> awaited_loads_;
  bool kinds_changed_ = true, rediscover_ = false, relists_ = false;
  std::size_t listed_fields_ = 0;  // The jobs were trimmed at this DeclaredFields::changes().
};

Connector::Connector(Ports ports, const config::ServerSettings& settings)
    : state_(std::make_unique<State>(ports, settings)) {
  ports.metrics.set_role(state_->observes() ? server::ClusterRole::kObserver
                                            : server::ClusterRole::kStandby);
}
Connector::~Connector() = default;

void Connector::take(server::Commit& commit) {
  if (commit.gangs.empty() && commit.seats.empty() && !commit.basis && commit.use.empty() &&
      !commit.handovers)
    return;
  server::Commit part;
  part.gangs = std::move(commit.gangs);
  part.seats = std::move(commit.seats);
  part.use = std::move(commit.use);
  part.handovers = std::move(commit.handovers);
  part.basis = commit.basis;
  part.split_domains = commit.split_domains;
  state_->actor_->post([s = state_.get(), part = std::move(part)] { s->take(part); });
}

void Connector::start(std::vector<live::Manifest> queue_objects) {
  state_->actor_->post(
      [s = state_.get(), objects = std::move(queue_objects)] { s->start(objects); });
}

ReplicaStatus Connector::status() const {
  const bool leads = state_->lease_.is_held();
  ReplicaStatus out{state_->observes() ? "observer"
                    : leads            ? "leader"
                                       : "standby",
                    state_->lease_.holder(), state_->trouble()};
  if (!leads && out.leader == state_->ports_.runtime.identity()) out.leader.clear();
  if (!out.trouble.empty()) return out;
  if (!state_->ready_) {
    out.trouble = "the cluster is not loaded yet";
  } else if (state_->has_led_ && !leads) {
    out.trouble = "the Lease cannot be renewed";
  }
  return out;
}

bool Connector::deposed() const { return state_->deposed_; }

void Connector::stop() {
  state_->ports_.api.stop();
  state_->ports_.runtime.stop();
  if (state_->phase_ == State::Phase::kLeading) state_->use_store_.flush(state_->ports_.lease_api);
  if (!state_->observes()) state_->lease_.give_back();
  state_->ports_.lease_api.stop();
}

}  // namespace tessera::kubernetes
