// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/generated_trace.h"

#include <algorithm>
#include <boost/random/bernoulli_distribution.hpp>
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
namespace {

constexpr double kSecondsOfDay = 86'400;

/// Returns whole seconds, in nanoseconds.
std::int64_t draw(const Durations& from, boost::random::mt19937_64& bits) {
  namespace random = boost::random;
  const double drawn =
      from.mean > 0 ? random::exponential_distribution<>(1 / from.mean)(bits)
                    : random::lognormal_distribution<>(std::log(from.median), from.sigma)(bits);
  return kNano * std::llround(std::clamp(drawn, 1.0, std::floor(from.longest)));
}

/// Calls `fail` with the time in seconds and the node of each failure from `begin` on.
template <class Fail>
FailureSource poisson_failures(std::span<const topology::NodeRecord> nodes, double rate,
                               double begin, std::uint64_t seed, Fail fail) {
  namespace random = boost::random;
  const double per_second = rate * static_cast<double>(nodes.size()) / kSecondsOfDay;
  if (per_second <= 0) return [](std::int64_t) {};
  random::mt19937_64 first(seed);
  random::exponential_distribution<> gap(per_second);
  begin += gap(first);
  return
      [nodes, fail = std::move(fail), gap, bits = first, next = begin](std::int64_t until) mutable {
        while (next <= seconds(until)) {
          const std::size_t node =
              random::uniform_int_distribution<std::size_t>(0, nodes.size() - 1)(bits);
          fail(static_cast<std::int64_t>(next), nodes[node].name, bits);
          next += gap(bits);
        }
      };
}

double total_rate(const Mix& mix) {
  double sum = 0;
  for (const FailureClass& each : mix.failures) sum += each.rate;
  return sum;
}

std::vector<ingest::TraceRow> permanent_rows(const Mix& mix) {
  std::vector<ingest::TraceRow> rows;
  for (const GangClass& each : mix.permanent) {
    ingest::TraceRow row = each.row;
    row.run = INT64_MAX;
    rows.insert(rows.end(), static_cast<std::size_t>(each.permanent), row);
  }
  return rows;
}

}  // namespace

std::function<ingest::TraceRow()> gang_source(const Mix& mix, std::uint64_t seed) {
  namespace random = boost::random;
  std::vector<double> weights;
  for (const GangClass& each : mix.classes) weights.push_back(each.weight);
  return [mix, choose = random::discrete_distribution<std::size_t>(weights),
          bits = random::mt19937_64(seed), clock = std::int64_t{0}]() mutable {
    constexpr double kMeanGap = 1e6;
    const GangClass& drawn = mix.classes[choose(bits)];
    ingest::TraceRow row = drawn.row;
    row.run = draw(drawn.run, bits);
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

FailureSource failure_source(std::span<const topology::NodeRecord> nodes, FailurePlan plan,
                             std::uint64_t seed, TakeFailure take) {
  return poisson_failures(nodes, plan.rate, 0, seed ^ 0x9e3779b97f4a7c15,
                          [plan, take = std::move(take)](std::int64_t second, topology::Symbol node,
                                                         boost::random::mt19937_64&) {
                            take({node, second * kNano, plan.repair});
                          });
}

FailureSource failure_source(std::span<const topology::NodeRecord> nodes, const Mix& mix,
                             std::uint64_t seed, TakeFailure take) {
  namespace random = boost::random;
  if (total_rate(mix) <= 0) return [](std::int64_t) {};
  std::vector<double> rates;
  rates.reserve(mix.failures.size());
  for (const FailureClass& each : mix.failures) rates.push_back(each.rate);
  const auto fail = [classes = mix.failures, take = std::move(take),
                     choose = random::discrete_distribution<std::size_t>(rates)](
                        std::int64_t second, topology::Symbol node, random::mt19937_64& bits) {
    const FailureClass& drawn = classes[choose(bits)];
    const std::int64_t end = second * kNano + draw(drawn.down, bits);
    const std::int64_t begin = std::max<std::int64_t>(0, second * kNano);
    const bool is_drained = random::bernoulli_distribution<>(drawn.drained)(bits);
    if (end > begin) take({node, begin, end - begin, {}, is_drained});
  };
  return poisson_failures(nodes, total_rate(mix), -kDaysOfEarlierFailures * kSecondsOfDay,
                          seed ^ 0xc2b2ae3d27d4eb4f, fail);
}

double expected_failures(std::size_t nodes, const Mix& mix, std::int64_t until) {
  return total_rate(mix) * static_cast<double>(nodes) *
         (kDaysOfEarlierFailures + seconds(until) / kSecondsOfDay);
}

std::string failure_line(const ingest::NodeFailure& failure) {
  std::string name = output::json_line(nlohmann::ordered_json(failure.node.str()));
  name.pop_back();
  return R"({"time":)" + std::to_string(failure.at / kNano) + R"(,"nodeFailure":{"node":)" + name +
         R"(,"downSeconds":)" + output::seconds_text(failure.down) +
         (failure.drained ? R"(,"drained":true)" : "") + "}}\n";
}

std::int64_t enough_gangs(const Mix& mix, const ingest::RowCluster& cluster, double load) {
  const Result<Mix> fitted = fit_mix(mix, cluster);
  if (!fitted) return kUsualGangs;
  ingest::LoadMeter meter(cluster);
  auto next = gang_source(*fitted, 1);
  for (std::int64_t i = 0; i < kUsualGangs; ++i) {
    const ingest::TraceRow row = next();
    meter.add(row.arrival, row.run, cluster.gang_of(row).gpus());
  }
  constexpr std::int64_t kRound = 1000;
  return std::max(kUsualGangs, (meter.gangs_to_fill(load) + kRound - 1) / kRound * kRound);
}

// The gangs are drawn twice: first to measure their load, and then to hand them over.
Result<std::string> generate_trace(const Mix& mix, const ingest::RowCluster& cluster,
                                   const TracePlan& plan,
                                   const std::function<void(const ingest::TraceRow&)>& take) {
  const Result<Mix> fitted = fit_mix(mix, cluster);
  if (!fitted) return fail(fitted.error());
  const std::vector<ingest::TraceRow> permanent = permanent_rows(*fitted);
  ingest::RowCluster rest = cluster;
  for (const ingest::TraceRow& row : permanent) rest.usable_gpus -= cluster.gang_of(row).gpus();
  const std::int64_t drawn = plan.gangs - std::ssize(permanent);
  if (!permanent.empty() && rest.usable_gpus <= 0)
    return fail(ErrorCode::kInvalidInput, "the permanent gangs leave no GPU for the other classes",
                fitted->permanent[0].where);
  if (!permanent.empty() && drawn < 2)
    return fail(ErrorCode::kUsage, "--gangs must be at least " +
                                       std::to_string(permanent.size() + 2) +
                                       ", because it includes the permanent gangs");
  ingest::LoadMeter meter(rest);
  auto next = gang_source(*fitted, plan.seed);
  for (std::int64_t i = 0; i < drawn; ++i) {
    const ingest::TraceRow row = next();
    meter.add(row.arrival, row.run, cluster.gang_of(row).gpus());
  }
  const Result<ingest::Stretch> stretch =
      plan.gangs > 1 ? meter.stretch_to(plan.load) : ingest::Stretch();
  if (!stretch) return fail(stretch.error());
  next = gang_source(*fitted, plan.seed);
  const auto set_limit = limit_source(plan.limits, plan.seed);
  for (const ingest::TraceRow& row : permanent) take(row);
  for (std::int64_t i = 0; i < drawn; ++i) {
    ingest::TraceRow row = next();
    // The permanent gangs get the empty cluster, whatever the order of the profile.
    row.arrival = (*stretch)(row.arrival) + (permanent.empty() ? 0 : kNano);
    set_limit(row);
    take(row);
  }
  return meter.slice_note(plan.load);
}

}  // namespace tessera::app
