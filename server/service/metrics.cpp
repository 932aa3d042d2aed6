// SPDX-License-Identifier: Apache-2.0
#include "server/service/metrics.h"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <array>
#include <atomic>
#include <mutex>

#include "output/text/topology_census.h"
#include "server/service/stall_meter.h"

namespace tessera::server {
namespace {

using prometheus::Labels;
using prometheus::Registry;

double seconds(std::int64_t nanoseconds) { return static_cast<double>(nanoseconds) / 1e9; }

template <class Builder>
auto& family(Builder builder, Registry& registry, const std::string& name, const char* help) {
  return builder.Name("tessera_" + name).Help(help).Register(registry);
}

prometheus::Histogram* short_times(Registry& registry, const char* name, const char* help) {
  return &family(prometheus::BuildHistogram(), registry, name, help)
              .Add({}, std::vector<double>{0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01,
                                           0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10});
}

prometheus::Counter& total(Registry& registry, const char* name, const char* help) {
  return family(prometheus::BuildCounter(), registry, name, help).Add({});
}

/// Sets gauges of one family.
auto gauges_of(Registry& registry, const char* name, const char* help) {
  return [gauges = &family(prometheus::BuildGauge(), registry, name, help)](const Labels& labels,
                                                                            auto value) {
    gauges->Add(labels).Set(static_cast<double>(value));
  };
}

void add_queues(const std::map<std::string, QueueUsage>& queues, Registry& registry) {
  const auto pending = gauges_of(registry, "pending_workloads", "Workloads that wait.");
  const auto used = gauges_of(registry, "resource_used", "Quota of workloads that may start.");
  const auto reserved =
      gauges_of(registry, "resource_reserved", "Quota of all workloads that hold some.");
  const auto nominal =
      gauges_of(registry, "resource_nominal_quota", "The nominal quota of a queue.");
  const auto active =
      gauges_of(registry, "admitted_active_workloads", "Workloads that hold quota.");
  const auto within_quota =
      gauges_of(registry, "pending_within_quota_since_timestamp_seconds",
                "When the longest wait of a workload that fits its queue's unused quota began.");
  for (const auto& [queue, usage] : queues) {
    if (usage.waits_within_quota_since)
      within_quota({{"queue", queue}}, seconds(*usage.waits_within_quota_since));
    active({{"queue", queue}}, usage.admitted);
    pending({{"queue", queue}, {"reason", "Pending"}}, 0);
    for (const auto& [reason, count] : usage.pending)
      pending({{"queue", queue}, {"reason", reason}}, count);
    for (const auto& [column, quota] : usage.quotas) {
      const Labels labels{{"queue", queue}, {"flavor", column.first}, {"resource", column.second}};
      const double unit = column.second == "cpu" ? 1000 : 1;
      used(labels, static_cast<double>(quota.used) / unit);
      reserved(labels, static_cast<double>(quota.reserved) / unit);
      if (quota.nominal && *quota.nominal != topology::kUnlimited)
        nominal(labels, static_cast<double>(*quota.nominal) / unit);
    }
  }
}

void add_accounts(const std::vector<core::AccountShare>& accounts, Registry& registry) {
  const auto use = gauges_of(registry, "queue_recent_use",
                             "The decayed average of what a queue or cohort has held.");
  auto& held = family(prometheus::BuildCounter(), registry, "queue_gpu_seconds_total",
                      "The GPU time that a queue or cohort has held.");
  for (const core::AccountShare& each : accounts) {
    const Labels labels{{"kind", std::string(each.account.kind_name())},
                        {"queue", each.account.name}};
    use(labels, each.recent_use);
    held.Add(labels).Increment(each.gpu_seconds);
  }
}

void add_room(const Metrics::Gauges& gauges, Registry& registry) {
  const auto slots = gauges_of(registry, "free_slots", "Hosts with all their GPUs free.");
  const auto startable = gauges_of(registry, "startable_segments",
                                   "Segments of so many free hosts, each in one domain.");
  const auto fragmented = gauges_of(registry, "fragmentation_ratio",
                                    "Share of the free hosts that such segments cannot use.");
  std::map<std::pair<std::string_view, std::string_view>, FreeRoom> sums;
  for (const FreeRoom& each : gauges.room) {
    FreeRoom& sum = sums[{each.topology, gauges.per_domain ? each.domain : std::string_view()}];
    sum.slots += each.slots;
    for (std::size_t i = 0; i < sum.segments.size(); ++i) sum.segments[i] += each.segments[i];
  }
  for (const auto& [place, sum] : sums) {
    Labels labels{{"topology", std::string(place.first)}};
    if (gauges.per_domain) labels["domain"] = place.second;
    slots(labels, sum.slots);
    for (std::size_t i = 0; i < sum.segments.size(); ++i) {
      Labels sized = labels;
      sized["size"] = std::to_string(output::kSegments[i]);
      startable(sized, sum.segments[i]);
      const auto left = static_cast<double>(sum.slots - sum.segments[i] * output::kSegments[i]);
      fragmented(sized, sum.slots == 0 ? 0 : left / static_cast<double>(sum.slots));
    }
  }
}

}  // namespace

struct Metrics::State {
  struct Queue {
    std::string label;
    prometheus::Counter* admitted;
    prometheus::Histogram *waits, *rack_ratios;
    prometheus::Counter *displaced, *stalled;
  };

  /// Without queues, users choose the names. So only the first ones get series of their own.
  const Queue& queue(const std::string& name) {
    constexpr std::size_t kMostQueues = 2000;
    const std::lock_guard lock(mutex);
    if (const auto at = queues.find(name); at != queues.end()) return at->second;
    const std::string label = queues.size() < kMostQueues ? name : "(other)";
    const std::vector<double> buckets{0.01, 0.1, 1, 10, 60, 300, 900, 3600, 14400, 86400};
    return queues[label] = {
               label,
               &admitted.Add({{"queue", label}}),
               &waits.Add({{"queue", label}}, buckets),
               &rack_ratios.Add({{"queue", label}}, std::vector<double>{1, 1.25, 1.5, 2, 4}),
               &displaced.Add({{"queue", label}}),
               &stalled.Add({{"queue", label}})};
  }

  /// Only the leader counts, so that sums over replicas are right.
  void count_stalls(std::int64_t now) {
    std::unique_lock lock(mutex);
    const std::map<std::string, double> by_queue = stalls.take(now);
    lock.unlock();
    if (role != ClusterRole::kLeader) return;
    for (const auto& [name, gpu_seconds] : by_queue)
      queue(shown_queue(name)).stalled->Increment(gpu_seconds);
  }

  void add_idle_gangs(Registry& scrape) {
    const auto idle = gauges_of(scrape, "kubernetes_idle_gang_since_timestamp_seconds",
                                "Since when a gang has held nodes without working.");
    std::map<std::string, std::int64_t> earliest;  // by queue
    const std::lock_guard lock(mutex);
    for (const auto& [gang, each] : idle_gangs) {
      std::int64_t& since = earliest.try_emplace(each.queue, each.since).first->second;
      since = std::min(since, each.since);
    }
    for (const auto& [name, since] : earliest) idle({{"queue", name}}, seconds(since));
  }

  void add_sources(Registry& scrape) {
    const auto age =
        gauges_of(scrape, "kubernetes_watch_age_seconds",
                  "Time since the API server last showed that the view of a kind is current.");
    const auto missing =
        gauges_of(scrape, "kubernetes_resource_unavailable", "1 while a kind cannot be listed.");
    const std::lock_guard lock(mutex);
    for (const auto& [resource, nanoseconds] : watch_ages) {
      age({{"resource", resource}}, seconds(nanoseconds));
      missing({{"resource", resource}}, 0);
    }
    for (const std::string& resource : unavailable) missing({{"resource", resource}}, 1);
  }

  std::string version;
  Registry registry;
  std::array<prometheus::Histogram*, 3> times{
      short_times(registry, "cycle_seconds",
                  "A turn, from its first change until its rows are made."),
      short_times(registry, "plan_seconds", "The part of a turn in which the engine decides."),
      short_times(registry, "fsync_seconds", "A commit of the journal: write and fsync.")};
  prometheus::Family<prometheus::Counter>&admitted =
      family(prometheus::BuildCounter(), registry, "admitted_workloads_total", "Admissions."),
  &evicted = family(prometheus::BuildCounter(), registry, "evicted_workloads_total", "Evictions."),
  &effects =
      family(prometheus::BuildCounter(), registry, "effect_posts_total", "POSTs of effects.");
  prometheus::Family<prometheus::Counter>& displaced =
      family(prometheus::BuildCounter(), registry, "displaced_workloads_total",
             "Evictions for a gang that has lost a node or was submitted again.");
  prometheus::Family<prometheus::Counter>& stalled =
      family(prometheus::BuildCounter(), registry, "stalled_gpu_seconds_total",
             "The GPU time for which gangs have stood still because they lost a node.");
  prometheus::Family<prometheus::Histogram>& waits =
      family(prometheus::BuildHistogram(), registry, "admission_wait_seconds",
             "Time in the queue before an admission.");
  prometheus::Family<prometheus::Histogram>& rack_ratios =
      family(prometheus::BuildHistogram(), registry, "admission_rack_ratio",
             "The racks of a gang of several nodes, divided by the fewest on the empty cluster.");
  prometheus::Counter& retries = total(registry, "retries_avoided_total",
                                       "Waiting workloads that a cycle did not need to evaluate.");
  prometheus::Counter& solves = total(registry, "evaluations_total", "Evaluations of a workload.");
  prometheus::Counter& rebuilds = total(registry, "planner_rebuilds_total",
                                        "Changes that the planner could not follow in place.");
  prometheus::Counter& parallel_searches =
      total(registry, "parallel_searches_total", "Searches that ran as tasks on several threads.");
  // These have no series outside Kubernetes.
  prometheus::Family<prometheus::Counter>& requests =
      family(prometheus::BuildCounter(), registry, "kubernetes_requests_total",
             "Requests to the API server.");
  prometheus::Family<prometheus::Counter>& relists =
      family(prometheus::BuildCounter(), registry, "kubernetes_relists_total",
             "Lists after the first one.");
  prometheus::Family<prometheus::Histogram>& releases =
      family(prometheus::BuildHistogram(), registry, "kubernetes_release_seconds",
             "Time from an admission until its last pod is released.");
  prometheus::Family<prometheus::Gauge>& leader =
      family(prometheus::BuildGauge(), registry, "kubernetes_leader", "1 if this replica leads.");
  std::mutex mutex;
  std::map<std::string, Queue> queues;
  StallMeter stalls;
  std::map<std::string, IdleGang> idle_gangs;
  std::map<std::string, std::int64_t> watch_ages;
  std::set<std::string> unavailable;
  std::atomic<ClusterRole> role = ClusterRole::kNone;
};

Metrics::Metrics(std::string version) : state_(std::make_unique<State>()) {
  state_->version = std::move(version);
}
Metrics::~Metrics() = default;

void Metrics::time(Timed what, std::int64_t nanoseconds) {
  state_->times[static_cast<std::size_t>(what)]->Observe(seconds(nanoseconds));
}

void Metrics::count(const LifeEvent& event) {
  if (event.what == LifeEvent::What::kEnd || event.grows) return;
  const State::Queue& queue = state_->queue(shown_queue(event.gang->admission->cluster_queue));
  if (event.what == LifeEvent::What::kEvict) {
    state_->evicted
        .Add({{"queue", queue.label}, {"reason", core::eviction_name(*event.gang->eviction)}})
        .Increment();
    if (event.is_displaced) queue.displaced->Increment();
    return;
  }
  queue.admitted->Increment();
  queue.waits->Observe(seconds(event.waited));
  if (event.gang->racks.is_known()) queue.rack_ratios->Observe(event.gang->racks.ratio());
}

void Metrics::note_gang(const live::GangPtr& before, const live::GangPtr& after, std::int64_t now) {
  const std::lock_guard lock(state_->mutex);
  state_->stalls.note(before, after, now);
}

void Metrics::count_work(const core::EngineCounters& before, const core::EngineCounters& now) {
  state_->retries.Increment(static_cast<double>(now.retries_avoided - before.retries_avoided));
  state_->solves.Increment(static_cast<double>(now.solves - before.solves));
  state_->rebuilds.Increment(static_cast<double>(now.rebuilds - before.rebuilds));
  state_->parallel_searches.Increment(
      static_cast<double>(now.parallel_searches - before.parallel_searches));
}

void Metrics::count_effect(bool acknowledged) {
  state_->effects.Add({{"result", acknowledged ? "acknowledged" : "failed"}}).Increment();
}

void Metrics::count_request(const std::string& verb, int code) {
  state_->requests.Add({{"verb", verb}, {"code", code == 0 ? "none" : std::to_string(code)}})
      .Increment();
}

void Metrics::count_relist(const std::string& resource) {
  state_->relists.Add({{"resource", resource}}).Increment();
}

void Metrics::time_release(std::int64_t nanoseconds) {
  state_->releases
      .Add({}, std::vector<double>{0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, 60, 300})
      .Observe(seconds(nanoseconds));
}

void Metrics::set_sources(std::map<std::string, std::int64_t> ages,
                          std::set<std::string> unavailable) {
  const std::lock_guard lock(state_->mutex);
  state_->watch_ages = std::move(ages);
  state_->unavailable = std::move(unavailable);
}

void Metrics::set_idle_gang(const std::string& key, std::optional<IdleGang> gang) {
  const std::lock_guard lock(state_->mutex);
  gang ? void(state_->idle_gangs[key] = *std::move(gang)) : void(state_->idle_gangs.erase(key));
}

void Metrics::set_role(ClusterRole role) {
  state_->role = role;
  state_->leader.Add({}).Set(role == ClusterRole::kLeader ? 1 : 0);
  state_->relists.Add({{"resource", "pods"}});  // a counter that begins at 0 shows its first step
}

std::string Metrics::text(const Gauges& gauges) const {
  // A counter that begins at 0 shows its first step in rate().
  for (const auto& [name, usage] : gauges.queues) {
    if (!name.empty()) state_->queue(name);
  }
  state_->count_stalls(gauges.now);
  Registry now;
  if (state_->role != ClusterRole::kStandby) {
    add_queues(gauges.queues, now);
    add_room(gauges, now);
    add_accounts(gauges.accounts, now);
    state_->add_idle_gangs(now);
  }
  state_->add_sources(now);
  const auto depth = gauges_of(now, "mailbox_depth", "Messages that wait for an actor.");
  for (const auto& [actor, count] : gauges.mailboxes) depth({{"actor", actor}}, count);
  gauges_of(now, "store_writable", "0 while the journal cannot be written.")({}, gauges.writable);
  gauges_of(now, "config_last_reload_successful", "0 if the last reload was refused.")(
      {}, gauges.reloaded);
  gauges_of(now, "build_info", "Always 1.")({{"version", state_->version}}, 1);
  const prometheus::TextSerializer serializer;
  return serializer.Serialize(state_->registry.Collect()) + serializer.Serialize(now.Collect());
}

}  // namespace tessera::server
