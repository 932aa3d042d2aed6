// SPDX-License-Identifier: Apache-2.0
#include "app/trials.h"

#include <algorithm>
#include <future>
#include <system_error>

#include "actors/explain/planner_view.h"
#include "actors/runtime/decision_hash.h"
#include "app/console/signals.h"
#include "app/engine.h"
#include "app/simulate/packing.h"
#include "output/text/node_summary.h"
#include "server/http/clocks.h"
#include "topology/cores.h"
#include "topology/thread_probe.h"

namespace tessera::app {
namespace {

/// The engine is told when pods are ready only if it waits for them (waitForPodsReady).
std::vector<core::Arrival> arrivals(const Session& session,
                                    std::span<const ingest::TraceEntry> trace) {
  std::vector<core::Arrival> out;
  out.reserve(trace.size());
  for (const ingest::TraceEntry& entry : trace) {
    out.push_back({entry.workload,
                   entry.arrival,
                   entry.run,
                   {},
                   entry.checkpoint,
                   entry.recovers_from_memory,
                   entry.resubmit});
    if (session.settings.pods_ready || entry.start > 0) out.back().start = entry.start;
  }
  return out;
}

std::vector<core::Outage> outages_of(const Session& session,
                                     std::span<const ingest::TraceEntry> trace) {
  const ingest::Loaded& input = *session.input;
  const std::vector<topology::NodeRecord>& nodes = input.inventory.nodes;
  std::vector<core::Outage> out;
  for (const ingest::NodeFailure& failure : input.failures) {
    if (failure.first_gang && &input.trace[*failure.first_gang] != trace.data()) continue;
    const auto node = std::partition_point(nodes.begin(), nodes.end(), [&](const auto& each) {
      return each.name.view() < failure.node.view();
    });
    out.push_back({&*node, failure.at, topology::saturating_add(failure.at, failure.down),
                   failure.drained && session.repairs_as_cluster});
  }
  return out;
}

class TrialWatch : public core::SimulationObserver {
 public:
  TrialWatch(const core::ClusterView& cluster, const core::EngineStart& start,
             const std::vector<core::Arrival>& trace, const TrialOptions& options)
      : cluster_(cluster),
        start_(start),
        trace_(trace),
        options_(options),
        listener_(options.listener != nullptr ? *options.listener : deaf_) {
    if (!options.keeps_moments || trace.empty()) return;
    // Each moment looks at every node.
    constexpr std::int64_t kNodeVisits = 2'000'000;
    wanted_ = std::clamp<std::int64_t>(kNodeVisits / (1 + std::ssize(cluster.nodes())), 20, 300);
    begin_ = trace.front().at;
    step_ = (trace.back().at - begin_) / (wanted_ - 1);
    if (step_ == 0) wanted_ = 1;
  }

  void admitted(std::int64_t now, const core::Admitted& gang) override {
    listener_.admitted(now, gang);
  }
  void evicted(std::int64_t now, const core::SimulatedEviction& eviction) override {
    listener_.evicted(now, eviction);
  }
  void released(std::int64_t now, core::GangId gang, const core::Workload& workload) override {
    listener_.released(now, gang, workload);
  }
  void shrunk(std::int64_t now, const core::Admitted& lost, const std::string& by) override {
    listener_.shrunk(now, lost, by);
  }
  void finished(std::int64_t now, core::GangId gang, const core::Workload& workload) override {
    listener_.finished(now, gang, workload);
  }
  void replaced(std::int64_t now, const core::Replacement& replacement,
                const core::Workload& workload) override {
    listener_.replaced(now, replacement, workload);
  }
  void recorded(const std::shared_ptr<const core::CycleRecord>& record) override {
    if (hash) hash->add(record);
  }
  bool goes_on(std::int64_t next, double done) override {
    look_before(next);
    if (options_.reach) options_.reach(done);
    return !Interruption::came();
  }

  std::set<std::size_t> hopeless(std::span<const std::size_t> waiting) override {
    if (waiting.empty() || Interruption::came()) return {};
    std::vector<std::shared_ptr<const core::Workload>> workloads;
    for (const std::size_t position : waiting) workloads.push_back(trace_[position].workload);
    outlooks = core::outlooks(start_, workloads);
    std::set<std::size_t> found;
    for (std::size_t i = 0; i < waiting.size(); ++i) {
      if (outlooks[i].outcome != core::Outcome::kWaits) found.insert(waiting[i]);
    }
    return found;
  }

  /// Takes the moments that are due. The cluster does not change until `next`.
  void look_before(std::int64_t next) {
    std::optional<Room> room;
    while (std::ssize(moments) < wanted_ && begin_ + std::ssize(moments) * step_ < next) {
      if (!room) room = room_of(cluster_);
      const double use = static_cast<double>(room->gpus - room->free_gpus) /
                         static_cast<double>(std::max<std::int64_t>(1, room->gpus));
      moments.push_back({std::ssize(moments) * step_, use, 0, room->startable16});
    }
  }

  std::vector<Moment> moments;
  std::vector<core::Outlook> outlooks;
  std::optional<actors::TrailingHash> hash;

 private:
  const core::ClusterView& cluster_;
  const core::EngineStart& start_;
  const std::vector<core::Arrival>& trace_;
  const TrialOptions& options_;
  core::SimulationObserver deaf_;
  core::SimulationObserver& listener_;
  std::int64_t wanted_ = 0, begin_ = 0, step_ = 0;
};

void add_waits(const std::vector<core::Arrival>& trace, Trial& trial) {
  const core::StartTimes& starts = trial.report.result.starts;
  for (std::size_t i = 0; i < starts.size(); ++i) {
    const std::int64_t gpus = trace[i].workload->total_gpus();
    if (starts[i])
      trial.waits[static_cast<std::size_t>(core::size_class(gpus))].push_back(
          trial.report.result.total_wait_of[i]);
    for (Moment& moment : trial.moments) {
      const std::int64_t time = trace[0].at + moment.time;
      if (trace[i].at <= time && time < starts[i].value_or(INT64_MAX))
        moment.waiting_gpus = topology::saturating_add(moment.waiting_gpus, gpus);
    }
  }
}

std::optional<core::Comparison> compare_with_history(const ingest::Loaded& input,
                                                     const std::vector<core::Arrival>& trace,
                                                     const core::SimulationResult& result,
                                                     const core::ClusterGpus& cluster) {
  if (!input.of_history || result.starts.size() != input.trace.size() || result.stopped)
    return std::nullopt;
  if (!input.history_fault.empty()) return core::Comparison{input.history_fault};
  core::StartTimes observed;
  for (const ingest::TraceEntry& entry : input.trace) observed.push_back(entry.observed);
  return core::compare(trace, observed, result.starts, cluster);
}

}  // namespace

Trial run_trial(const Session& session, const core::EngineStart& start,
                std::span<const ingest::TraceEntry> trace, const TrialOptions& options) {
  const core::Positions unused;  // nothing here says who holds what
  const core::PlannerView cluster(session.input->inventory, *start.planner, unused);
  const output::NodeSummary nodes =
      output::summarize_nodes(cluster, output::HostNames::kHostnameLabel);
  const core::ClusterGpus gpus{nodes.gpus, nodes.gpus_in_use};
  const std::vector<core::Arrival> gangs = arrivals(session, trace);
  TrialWatch watch(cluster, start, gangs, options);
  if (options.hashes) watch.hash.emplace(session.settings.solver_threads != 1);
  Trial trial;
  SimulationReport& report = trial.report;
  report.profile = session.profile.name;
  report.nodes = nodes.usable;
  report.gpus = nodes.gpus;
  const std::unique_ptr<core::Engine> engine = make_engine(session, start);
  const std::int64_t began = steady_nanoseconds();
  std::optional<core::ClusterRepairs> repairs;
  if (session.repairs_as_cluster) repairs.emplace(session.profile, session.input->inventory.nodes);
  report.result = core::simulate(*engine, gangs, gpus, &watch, outages_of(session, trace),
                                 session.profile, repairs ? &*repairs : nullptr);
  if (watch.hash) report.result.hash = watch.hash->finish();
  report.wall_nanoseconds = steady_nanoseconds() - began;
  report.comparison = compare_with_history(*session.input, gangs, report.result, gpus);
  report.by_queue = figures_by_queue(*start.definitions, gangs, report.result);
  watch.look_before(INT64_MAX);
  trial.moments = std::move(watch.moments);
  trial.outlooks = std::move(watch.outlooks);
  for (const core::Outlook& each : trial.outlooks)
    report.never += each.outcome == core::Outcome::kNever ? 1 : 0;
  if (options.keeps_waits) add_waits(gangs, trial);
  return trial;
}

Session in_one_thread(const Session& session, const config::Profile& profile) {
  Session out = session.under(profile);
  out.settings.actor_threads = 0;
  out.settings.solver_threads = 1;
  return out;
}

Workers::Workers(int jobs, const Messages& messages)
    : jobs_(static_cast<std::size_t>(jobs > 0 ? jobs : topology::usable_cores())),
      progress_("simulating", messages.volume() != Volume::kQuiet) {
  // jemalloc crashes in a thread that has a stack but no room for an arena.
  constexpr std::size_t kRoomOfThread = std::size_t{32} << 20U;
  while (jobs_ > 1 && topology::try_threads(static_cast<int>(jobs_) - 1, jobs_ * kRoomOfThread))
    jobs_ /= 2;
}

void Workers::run(std::size_t count, std::size_t later, const Task& task) {
  const double all = done_ + static_cast<double>(count + later);
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    for (std::size_t number = next++; number < count && !Interruption::came(); number = next++) {
      double told = 0;
      const std::function<void(double)> reach = [&](double share) {
        constexpr double kLeastStep = 0.001;
        if (share - told >= kLeastStep)
          progress_.reach((done_ += share - std::exchange(told, share)) / all);
      };
      try {
        task(number, reach);
      } catch (...) {
        next = count;
        throw;
      }
      reach(1);
    }
  };
  std::vector<std::future<void>> others;
  try {
    while (others.size() + 1 < std::min(jobs_, count))
      others.push_back(std::async(std::launch::async, work));
  } catch (const std::system_error&) {
    // The system gives no further thread: the others do its tasks.
  }
  work();
  for (std::future<void>& other : others) other.get();
}

}  // namespace tessera::app
