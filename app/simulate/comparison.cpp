// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/comparison.h"

#include <algorithm>
#include <map>
#include <span>

#include "topology/text/wording.h"

namespace tessera::core {
namespace {

/// By how many the GPUs in use change at each time.
std::map<std::int64_t, std::int64_t> gpu_changes(const std::vector<Arrival>& trace,
                                                 const StartTimes& starts) {
  std::map<std::int64_t, std::int64_t> changes;
  for (std::size_t i = 0; i < trace.size(); ++i) {
    if (!starts[i]) continue;
    const std::int64_t gpus = std::min<std::int64_t>(trace[i].workload->total_gpus(), INT32_MAX);
    changes[*starts[i]] += gpus;
    changes[topology::saturating_add(*starts[i], trace[i].run)] -= gpus;
  }
  return changes;
}

/// Sorts. Returns the number of pairs that stood in the wrong order.
std::int64_t count_swaps(std::span<std::int64_t> times) {
  if (times.size() < 2) return 0;
  const auto left = times.first(times.size() / 2), right = times.subspan(left.size());
  std::int64_t swaps = count_swaps(left) + count_swaps(right);
  for (const std::int64_t time : right)
    swaps += left.end() - std::upper_bound(left.begin(), left.end(), time);
  std::inplace_merge(times.begin(), times.begin() + std::ssize(left), times.end());
  return swaps;
}

double order_kept(const StartTimes& observed, const StartTimes& simulated) {
  std::vector<std::pair<std::int64_t, std::int64_t>> both;
  for (std::size_t i = 0; i < observed.size(); ++i) {
    if (observed[i]) both.emplace_back(*observed[i], *simulated[i]);
  }
  std::sort(both.begin(), both.end());
  std::vector<std::int64_t> times;
  std::int64_t pairs = 0, earlier = 0;
  for (std::size_t i = 0; i < both.size(); ++i) {
    if (i > 0 && both[i - 1].first < both[i].first) earlier = std::ssize(times);
    pairs += earlier;
    times.push_back(both[i].second);
  }
  return pairs == 0 ? 1 : 1 - static_cast<double>(count_swaps(times)) / static_cast<double>(pairs);
}

std::string why_not_comparable(const std::vector<Arrival>& trace, const StartTimes& observed,
                               const StartTimes& simulated, const ClusterGpus& cluster) {
  std::int64_t started = 0, lost = 0, held = 0, most = 0;
  for (std::size_t i = 0; i < trace.size(); ++i) {
    if (observed[i]) ++(simulated[i] ? started : lost);
  }
  for (const auto& change : gpu_changes(trace, observed))
    most = std::max(most, held += change.second);
  if (most > cluster.usable - cluster.in_use) {
    return "the history used " + std::to_string(most) + " GPUs at once, and the cluster has " +
           std::to_string(cluster.usable - cluster.in_use) + " that are usable and free";
  }
  if (lost > 0)
    return counted(lost, "job that ran never starts", "jobs that ran never start") +
           " in the simulation: the nodes or queues are not those of the history";
  return started == 0 ? "no job of the history has started" : "";
}

}  // namespace

Comparison compare(const std::vector<Arrival>& trace, const StartTimes& observed,
                   const StartTimes& simulated, const ClusterGpus& cluster) {
  Comparison out{why_not_comparable(trace, observed, simulated, cluster)};
  if (!out.not_comparable.empty()) return out;
  std::int64_t end = trace.back().at;
  for (const auto& change : gpu_changes(trace, observed)) {
    if (change.first != INT64_MAX) end = std::max(end, change.first);
  }
  const auto side = [&](const StartTimes& starts) {
    std::vector<std::int64_t> waits;
    for (std::size_t i = 0; i < trace.size(); ++i) {
      if (observed[i]) waits.push_back(*starts[i] - trace[i].at);
    }
    const auto until_end = [&](std::int64_t time, std::int64_t gpus) {
      return static_cast<double>(std::max<std::int64_t>(end - time, 0)) * static_cast<double>(gpus);
    };
    const double all = until_end(trace.front().at, cluster.usable);
    double held = until_end(trace.front().at, cluster.in_use);
    for (const auto& [time, gpus] : gpu_changes(trace, starts)) held += until_end(time, gpus);
    return Comparison::Side{percentiles(std::move(waits)), all > 0 ? held / all : 0};
  };
  return {"", side(observed), side(simulated), order_kept(observed, simulated)};
}

}  // namespace tessera::core
