// SPDX-License-Identifier: Apache-2.0
// Times decisions on gang trees: the planner's whole evaluation (flavor, search, quota) and the
// booking of what it found, on a cluster that gangs of the timed shapes use to 85 %. Gangs end at
// random between two timings, untimed.
#include <tbb/global_control.h>
#include <tbb/parallel_invoke.h>

#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/planner_state.h"
#include "bench/rows.h"
#include "bench/world.h"
#include "topology/nodes/locks.h"

namespace tessera::bench {
namespace {

using core::GangId;
using topology::Symbol;

constexpr double kUsedShare = 0.85;

solver::GangGroup group(std::string name, std::uint32_t pod_set, std::uint32_t end,
                        const char* required) {
  solver::GangGroup out;
  out.name = std::move(name);
  out.end = end;
  out.topology.topology = "nvl";
  if (required != nullptr) out.topology.required = Symbol(required);
  out.pods_begin = out.pods_end = pod_set;
  return out;
}

void add_leaf(core::Workload& workload, const char* name, const char* required, std::int64_t pods,
              std::int64_t gpus, std::int64_t cpu, std::uint32_t parent = 0) {
  solver::Gang& gang = workload.gang;
  const auto self = static_cast<std::uint32_t>(gang.groups.size());
  gang.groups.push_back(group(std::string(name) + std::to_string(self),
                              static_cast<std::uint32_t>(gang.pod_sets.size()), self + 1,
                              required));
  gang.groups.back().parent = parent;
  gang.groups.back().min_pods = pods;
  gang.groups.back().pods_end = gang.groups.back().pods_begin + 1;
  gang.groups[0].end = self + 1;
  ++gang.groups[parent].min_children;
  solver::PodSet pod_set;
  pod_set.name = gang.groups.back().name;
  pod_set.count = pods;
  pod_set.request.set(topology::cpu_resource(), cpu);
  if (gpus > 0) pod_set.request.set(topology::gpu_resource(), gpus);
  pod_set.topology.unconstrained = true;
  workload.quota_requests.push_back(pod_set.request);
  gang.pod_sets.push_back(std::move(pod_set));
}

core::Workload tree_workload(const char* required) {
  core::Workload workload;
  workload.namespace_name = "default";
  workload.name = "gang";
  workload.queue = "team";
  workload.queue_is_kai = true;
  workload.gang.groups.push_back(group("", 0, 1, required));
  return workload;
}

/// 16 segments of as many whole trays, each in one rack.
core::Workload segments(std::int64_t trays) {
  core::Workload workload = tree_workload(nullptr);
  for (int i = 0; i < 16; ++i) add_leaf(workload, "segment-", "rack", trays, 4, 64'000);
  return workload;
}

/// A serving gang in one block: prefill and decode groups in a rack each, a cache, and routers.
core::Workload serving() {
  core::Workload workload = tree_workload("block");
  add_leaf(workload, "prefill-", "rack", 4, 4, 64'000);
  add_leaf(workload, "decode-", "rack", 8, 2, 32'000);
  add_leaf(workload, "cache-", "rack", 3, 1, 16'000);
  add_leaf(workload, "router-", nullptr, 2, 0, 8'000);
  return workload;
}

/// Fits nowhere, and no bound says so: the five large groups take a rack each, and the three other
/// racks of a block take six of the seven small ones. Each size alone would fit, and so would the
/// sums.
core::Workload unplaceable() {
  core::Workload workload = tree_workload("block");
  for (int i = 0; i < 5; ++i) add_leaf(workload, "large-", "rack", 12 + i % 2, 4, 64'000);
  for (int i = 0; i < 7; ++i) add_leaf(workload, "small-", "rack", 7 + i % 2, 4, 64'000);
  return workload;
}

/// Replicas of a leader and its workers, each in one rack.
core::Workload replicas(std::uint32_t count) {
  core::Workload workload = tree_workload(nullptr);
  std::vector<solver::GangGroup>& groups = workload.gang.groups;
  for (std::uint32_t i = 0; i < count; ++i) {
    const auto self = static_cast<std::uint32_t>(groups.size());
    groups.push_back(group("replica-" + std::to_string(i), 2 * i, self + 3, "rack"));
    ++groups[0].min_children;
    add_leaf(workload, "leader-", nullptr, 1, 0, 8'000, self);
    add_leaf(workload, "workers-", nullptr, 4, 4, 64'000, self);
  }
  return workload;
}

/// The planner's books of a cluster of the shape kNvl, with gangs in it.
class TreeWorld {
 public:
  explicit TreeWorld(std::uint32_t nodes, std::int64_t steps = config::Profile().search_tree_steps)
      : state_(definitions_of(nodes), options_of(steps)), queue_(queue_of(state_)) {}

  bool decide(const core::Workload& workload, std::vector<core::PodSetDecision>& out) {
    const core::AsPlanned planned(workload, *queue_, state_.context());
    core::Attempt attempt =
        state_.planner().evaluate(*planned, *queue_, books(), core::QuotaRule::kAvailable);
    if (!attempt.placed) return false;
    out = std::move(attempt.pod_sets);
    return true;
  }
  GangId book(const core::Workload& workload, std::vector<core::PodSetDecision> pod_sets) {
    core::Decision decision;
    decision.cluster_queue = queue_->name;
    decision.pod_sets = std::move(pod_sets);
    const GangId gang{next_++};
    for (const auto& pod_set : decision.pod_sets) {
      used_ += pod_set.usage.get(topology::gpu_resource());
    }
    books().place(gang, workload, decision);
    return gang;
  }
  void end(GangId gang, const core::Workload& workload) {
    books().release(gang);
    for (const auto& each : workload.gang.pod_sets) {
      used_ -= each.request.get(topology::gpu_resource()) * each.count;
    }
  }
  double used_share() const { return static_cast<double>(used_) / static_cast<double>(all_gpus_); }
  std::uint32_t random_below(std::uint32_t bound) {
    return static_cast<std::uint32_t>(random_() % bound);
  }

 private:
  static core::EngineOptions options_of(std::int64_t steps) {
    core::EngineOptions options;
    options.profile.search_tree_steps = steps;
    return options;
  }
  std::shared_ptr<const core::Definitions> definitions_of(std::uint32_t nodes) {
    const Cluster cluster({WorldSpec::Shape::kNvl, nodes, 0});
    core::Inventory inventory;
    inventory.nodes = cluster.nodes;
    for (const auto& node : inventory.nodes) {
      if (node.usable()) all_gpus_ += node.allocatable.get(topology::gpu_resource());
    }
    inventory.topologies.push_back(topology_of_worlds());
    inventory.topologies.back().unlabelled = topology::UnlabelledNodes::kKept;
    core::KaiQueueRecord queue;
    queue.name = "team";
    queue.cpu.limit = queue.memory.limit = queue.gpu.limit = topology::kUnlimited;
    inventory.kai_queues.push_back(std::move(queue));
    inventory.has_queues = true;
    return std::make_shared<const core::Definitions>(std::move(inventory));
  }
  static const core::PlanQueue* queue_of(core::PlannerState& state) {
    return &state.definitions().directory.queues().at("team");
  }
  core::ClusterUsage& books() { return state_.worlds().current(); }

  std::int64_t all_gpus_ = 0, used_ = 0;
  core::PlannerState state_;
  const core::PlanQueue* queue_;
  std::uint32_t next_ = 1;
  std::mt19937 random_{17};
};

/// Fills the cluster with gangs of all shapes in turn. Returns them by shape.
std::vector<std::vector<GangId>> fill_with(const std::vector<core::Workload>& shapes,
                                           TreeWorld& world) {
  std::vector<std::vector<GangId>> running(shapes.size());
  std::vector<core::PodSetDecision> found;
  for (std::size_t k = 0, refused = 0; world.used_share() < kUsedShare && refused < shapes.size();
       ++k) {
    const std::size_t shape = k % shapes.size();
    if (world.decide(shapes[shape], found)) {
      running[shape].push_back(world.book(shapes[shape], std::move(found)));
      refused = 0;
    } else {
      ++refused;
    }
  }
  return running;
}

/// Times decisions on the first shape in a cluster that gangs of all shapes fill.
void decide(benchmark::State& state, std::uint32_t nodes, std::vector<core::Workload> shapes) {
  TreeWorld world(nodes);
  std::vector<std::vector<GangId>> running = fill_with(shapes, world);
  std::vector<core::PodSetDecision> found;
  const std::size_t before = running[0].size();
  const std::size_t batch = std::clamp<std::size_t>(before / 32, 1, 32);
  std::int64_t placed = 0;
  double used = 0;
  std::size_t next_end = 0;
  Timings timings(state);
  for (auto _ : state) {
    if (next_end-- == 0) {
      while (running[0].size() + (batch + 1) / 2 > before && !running[0].empty()) {
        const std::uint32_t which =
            world.random_below(static_cast<std::uint32_t>(running[0].size()));
        world.end(running[0][which], shapes[0]);
        running[0][which] = running[0].back();
        running[0].pop_back();
      }
      next_end = batch - 1;
    }
    used += world.used_share();
    bool fits = false;
    GangId gang{};
    timings.time([&] {
      fits = world.decide(shapes[0], found);
      if (fits) gang = world.book(shapes[0], std::move(found));
    });
    if (!fits) continue;
    ++placed;
    running[0].push_back(gang);
  }
  timings.report();
  state.counters["used_share"] = used / static_cast<double>(state.iterations());
  state.counters["placed_share"] =
      static_cast<double>(placed) / static_cast<double>(state.iterations());
}

/// A flat gang of whole trays that prefers one rack, by its own request or through a ComputeDomain.
core::Workload trays(std::int64_t pods, bool claims_channel) {
  core::Workload workload = tree_workload(nullptr);
  add_leaf(workload, "main-", nullptr, pods, 4, 64'000);
  workload.gang.groups.clear();
  solver::PodSet& only = workload.gang.pod_sets[0];
  only.topology = {};
  only.topology.preferred = Symbol("rack");
  if (!claims_channel) return workload;
  only.request.set(topology::channel_lock(), 1);
  workload.compute_domain = "domain";
  return workload;
}

/// Times a gang with a channel claim and the same gang without it in turn, each in a cluster that
/// gangs like it fill. The counter `ratio` compares the medians.
void compare_channel(benchmark::State& state, std::uint32_t nodes, std::int64_t pods) {
  struct Side {
    Side(std::uint32_t size, core::Workload of)
        : world(size), gang(std::move(of)), running(fill_with({gang}, world)[0]) {}

    std::chrono::steady_clock::duration replace_one() {
      GangId& slot = running[world.random_below(static_cast<std::uint32_t>(running.size()))];
      world.end(slot, gang);
      std::vector<core::PodSetDecision> found;
      const auto start = std::chrono::steady_clock::now();
      if (world.decide(gang, found)) slot = world.book(gang, std::move(found));
      return taken.emplace_back(std::chrono::steady_clock::now() - start);
    }
    double median() {
      std::sort(taken.begin(), taken.end());
      return std::chrono::duration<double>(taken.at(taken.size() / 2)).count();
    }

    TreeWorld world;
    core::Workload gang;
    std::vector<GangId> running;
    std::vector<std::chrono::steady_clock::duration> taken;
  };
  Side with(nodes, trays(pods, true)), without(nodes, trays(pods, false));
  Timings timings(state);
  for (auto _ : state) {
    without.replace_one();
    timings.add(with.replace_one());
  }
  timings.report();
  state.counters["ratio"] = with.median() / without.median();
}

/// The speed-up that this machine gives two threads now for work that shares nothing. It is far
/// below 2 while they are two threads of one core.
double gain_of_machine() {
  const auto work = [] {
    std::set<std::uint32_t> numbers;
    for (std::uint32_t i = 0; i < 200'000; ++i) {
      if (!numbers.insert(i * 7 % 64).second) numbers.erase(i * 7 % 64);
    }
    benchmark::DoNotOptimize(numbers);
  };
  const auto start = std::chrono::steady_clock::now();
  work();
  const auto middle = std::chrono::steady_clock::now();
  tbb::parallel_invoke(work, work);
  return 2 * std::chrono::duration<double>(middle - start) /
         (std::chrono::steady_clock::now() - middle);
}

/// Times refusals of a gang that fits nowhere, on one thread and on two in turn. The row's time is
/// that of one thread; its counters have the speed-up of two: median, least and most.
void refuse(benchmark::State& state, std::uint32_t nodes, bool full, std::int64_t steps) {
  TreeWorld world(nodes, steps);
  if (full) fill_with({serving(), segments(16)}, world);
  std::vector<core::PodSetDecision> found;
  const core::Workload gang = unplaceable();
  const auto time_on = [&](std::size_t threads) {
    const tbb::global_control most(tbb::global_control::max_allowed_parallelism, threads);
    const auto start = std::chrono::steady_clock::now();
    if (world.decide(gang, found)) state.SkipWithError("the gang was placed");
    return std::chrono::steady_clock::now() - start;
  };
  time_on(2);  // starts the second thread
  std::vector<double> gains, baselines;
  Timings timings(state);
  for (auto _ : state) {
    const double one = timings.add(time_on(1));
    gains.push_back(one / std::chrono::duration<double>(time_on(2)).count());
    baselines.push_back(gain_of_machine());
  }
  timings.report();
  std::sort(gains.begin(), gains.end());
  state.counters["used_share"] = world.used_share();
  std::sort(baselines.begin(), baselines.end());
  state.counters["speedup_baseline"] = baselines.at(baselines.size() / 2);
  state.counters["speedup"] = gains.at(gains.size() / 2);
  state.counters["speedup_min"] = gains.front();
  state.counters["speedup_max"] = gains.back();
}

}  // namespace

void add_tree_rows(std::uint32_t nodes) {
  constexpr int kTimings = 5'000, kRefusals = 20;
  add_row("BM_TreeSegments16", nodes, "random", kTimings, [=](benchmark::State& state) {
    decide(state, nodes, {segments(16), serving()});
  });
  add_row("BM_TreeSegments4", nodes, "random", kTimings, [=](benchmark::State& state) {
    decide(state, nodes, {segments(4), serving()});
  });
  add_row("BM_TreeServing", nodes, "random", kTimings, [=](benchmark::State& state) {
    decide(state, nodes, {serving(), segments(4)});
  });
  add_row("BM_TreeReplicas", nodes, "random", kTimings, [=](benchmark::State& state) {
    decide(state, nodes, {replicas(32), serving()});
  });
  for (const std::int64_t pods : {16, 64}) {
    add_row("BM_Channel" + std::to_string(pods), nodes, "random", kTimings,
            [=](benchmark::State& state) { compare_channel(state, nodes, pods); });
  }
  const auto add_refusal = [&](const char* name, bool full, std::int64_t steps) {
    add_row("BM_TreeCannotFit", nodes, name, kRefusals,
            [=](benchmark::State& state) { refuse(state, nodes, full, steps); });
  };
  const std::int64_t budget = config::Profile().search_tree_steps;
  add_refusal("used", true, budget);
  add_refusal("empty", false, budget);
  add_refusal("short", false, budget / 8);
}

}  // namespace tessera::bench
