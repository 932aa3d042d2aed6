// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/generated_trace.h"

#include <algorithm>
#include <boost/random/discrete_distribution.hpp>
#include <boost/random/exponential_distribution.hpp>
#include <boost/random/lognormal_distribution.hpp>
#include <boost/random/mersenne_twister.hpp>
#include <boost/random/uniform_int_distribution.hpp>
#include <boost/random/uniform_real_distribution.hpp>
#include <cmath>
#include <nlohmann/json.hpp>

#include "app/simulate/figure_text.h"
#include "ingest/tables/trace_options.h"
#include "output/json/decision_log.h"
#include "output/json/json_text.h"

namespace tessera::app {

std::function<ingest::TraceRow()> gang_source(const Mix& mix, std::uint64_t seed) {
  namespace random = boost::random;
  std::vector<double> weights;
  for (const GangClass& each : mix) weights.push_back(each.weight);
  return [mix, choose = random::discrete_distribution<std::size_t>(weights),
          bits = random::mt19937_64(seed), clock = std::int64_t{0}]() mutable {
    constexpr double kMeanGap = 1e6;
    const GangClass& drawn = mix[choose(bits)];
    const double run = drawn.mean > 0 ? random::exponential_distribution<>(1 / drawn.mean)(bits)
                                      : random::lognormal_distribution<>(std::log(drawn.median),
                                                                         drawn.sigma)(bits);
    ingest::TraceRow row = drawn.row;
    row.run = kNano * std::llround(std::clamp(run, 1.0, std::floor(drawn.longest)));
    row.arrival = clock;
    clock += 1 + std::llround(random::exponential_distribution<>(1 / kMeanGap)(bits));
    return row;
  };
}

std::function<void(ingest::TraceRow&)> limit_source(Limits limits, std::uint64_t seed) {
  return [limits, bits = boost::random::mt19937_64(~seed)](ingest::TraceRow& row) mutable {
    constexpr double kQuarterHour = 900;
    double limit = std::max(1.0, seconds(row.run));
    if (limits == Limits::kLoose) {
      limit *= boost::random::uniform_real_distribution<>(1, 5)(bits);
      limit = std::ceil(limit / kQuarterHour) * kQuarterHour;
    }
    row.limit_seconds = limits == Limits::kNone ? 0 : std::llround(std::ceil(limit));
  };
}

std::function<void(std::int64_t)> failure_source(std::span<const topology::NodeRecord> nodes,
                                                 FailurePlan plan, std::uint64_t seed,
                                                 std::function<void(std::string_view)> take) {
  namespace random = boost::random;
  constexpr double kDay = 86'400;
  const double per_second = plan.rate * static_cast<double>(nodes.size()) / kDay;
  if (per_second <= 0) return [](std::int64_t) {};
  random::mt19937_64 first(seed ^ 0x9e3779b97f4a7c15);
  random::exponential_distribution<> gap(per_second);
  const double begin = gap(first);
  return [nodes, plan, take = std::move(take), gap, bits = first,
          next = begin](std::int64_t until) mutable {
    while (next <= seconds(until)) {
      const auto& node =
          nodes[random::uniform_int_distribution<std::size_t>(0, nodes.size() - 1)(bits)];
      std::string name = output::json_line(nlohmann::ordered_json(node.name.str()));
      name.pop_back();
      take(R"({"time":)" + std::to_string(static_cast<std::int64_t>(next)) +
           R"(,"nodeFailure":{"node":)" + name + R"(,"downSeconds":)" +
           output::seconds_text(plan.repair) + "}}\n");
      next += gap(bits);
    }
  };
}

// The gangs are drawn twice: first to measure their load, and then to hand them over.
Result<std::string> generate_trace(const Mix& mix, const ingest::RowCluster& cluster,
                                   const TracePlan& plan,
                                   const std::function<void(const ingest::TraceRow&)>& take) {
  const Result<Mix> fitted = fit_mix(mix, cluster);
  if (!fitted) return fail(fitted.error());
  ingest::LoadMeter meter(cluster);
  auto next = gang_source(*fitted, plan.seed);
  for (std::int64_t i = 0; i < plan.gangs; ++i) {
    const ingest::TraceRow row = next();
    meter.add(row.arrival, row.run, cluster.gang_of(row).gpus());
  }
  const Result<ingest::Stretch> stretch =
      plan.gangs > 1 ? meter.stretch_to(plan.load) : ingest::Stretch();
  if (!stretch) return fail(stretch.error());
  next = gang_source(*fitted, plan.seed);
  const auto set_limit = limit_source(plan.limits, plan.seed);
  for (std::int64_t i = 0; i < plan.gangs; ++i) {
    ingest::TraceRow row = next();
    row.arrival = (*stretch)(row.arrival);
    set_limit(row);
    take(row);
  }
  return meter.slice_note(plan.load);
}

}  // namespace tessera::app
