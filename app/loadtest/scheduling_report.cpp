// SPDX-License-Identifier: Apache-2.0
#include "app/loadtest/scheduling_report.h"

#include <array>
#include <functional>
#include <nlohmann/json.hpp>

#include "app/simulate/figure_text.h"
#include "app/simulate/simulation_report.h"

namespace tessera::app {
namespace {

constexpr double kSlowSeconds = 1, kSlowRank = 95;

double slow_seconds(const Latencies& latencies) {
  return latencies.percentile(kSlowRank).value_or(0);
}

output::Table add_waits(const SchedulingFigures& figures, nlohmann::ordered_json& json) {
  constexpr auto kRight = output::Table::Align::kRight;
  output::Table table({{"TIME TO ADMISSION"},
                       {"GANGS", kRight},
                       {"STILL WAIT", kRight},
                       {"p50", kRight},
                       {"p95", kRight},
                       {"p99", kRight},
                       {"MAX", kRight}});
  const auto add = [&](const std::string& label, const SchedulingFigures::Waits& waits,
                       nlohmann::ordered_json& own) {
    table.add(add_percentiles(waits.seconds,
                              {label, with_commas(waits.gangs), with_commas(waits.waiting)}, own));
    own["gangs"] = waits.gangs;
    own["waiting"] = waits.waiting;
  };
  add("all gangs", figures.all, json["submitToAdmissionSeconds"]);
  for (std::size_t size = 0; size < figures.by_size.size(); ++size) {
    const std::string name = kSizeNames[size];
    if (figures.by_size[size].gangs > 0)
      add(name + " GPUs", figures.by_size[size], json["submitToAdmissionSeconds"]["bySize"][name]);
  }
  for (const auto& [priority, waits] : figures.by_priority) {
    const std::string name = std::to_string(priority);
    add("priority " + name, waits, json["submitToAdmissionSeconds"]["byPriority"][name]);
  }
  return table;
}

std::vector<output::Plot> scheduling_plots(const SchedulingFigures& figures) {
  using Period = SchedulingFigures::Period;
  using Figure = std::optional<double>;
  const auto series = [&](const char* name, std::size_t color,
                          const std::function<Figure(const Period&)>& figure) {
    output::Series out{name, {}, color};
    for (std::int64_t i = 0; i < std::ssize(figures.periods); ++i) {
      const Period& period = figures.periods[static_cast<std::size_t>(i)];
      const bool is_a_sliver =
          period.seconds == 0 || (i > 0 && 2 * period.seconds < seconds(figures.period));
      if (const Figure value = is_a_sliver ? std::nullopt : figure(period))
        out.points.emplace_back(seconds(i * figures.period), *value);
    }
    return out;
  };
  const char* const time = "seconds after the warm-up";
  const auto gpus = static_cast<double>(std::max<std::int64_t>(1, figures.gpus));
  const auto mean_wait = [](const Period& each) {
    return each.first_admissions == 0 ? Figure()
                                      : each.waits / static_cast<double>(each.first_admissions);
  };
  return {
      {"Time to admission, of the gangs admitted then",
       time,
       "seconds",
       {series("mean", 0, mean_wait)}},
      {"Gangs that wait",
       time,
       "gangs",
       {series("mean", 0, [](const Period& each) { return each.waiting_seconds / each.seconds; })}},
      {"GPU use",
       time,
       "%",
       {series("mean", 0,
               [&](const Period& each) { return 100 * each.gpu_seconds / each.seconds / gpus; })}},
      {"Admissions and evictions",
       time,
       "gangs per second",
       {series(
            "admissions", 0,
            [](const Period& each) { return static_cast<double>(each.admissions) / each.seconds; }),
        series("evictions", 1,
               [](const Period& each) {
                 return static_cast<double>(each.evictions) / each.seconds;
               })}},
      {"Rack ratio",
       time,
       "racks in use, over the fewest",
       {series("mean by GPU time", 0, [](const Period& each) { return each.racks.ratio(); })}}};
}

}  // namespace

std::string latency_text(const std::optional<double>& seconds) {
  if (!seconds) return {};
  return *seconds < 1 ? fixed(1000 * *seconds, 1) + " ms" : fixed(*seconds, 2) + " s";
}

std::vector<std::string> add_percentiles(const Latencies& latencies, std::vector<std::string> cells,
                                         nlohmann::ordered_json& json) {
  constexpr std::array<std::pair<const char*, double>, 4> kRanks = {
      {{"p50", 50}, {"p95", 95}, {"p99", 99}, {"max", 100}}};
  for (const auto& [name, rank] : kRanks) {
    const std::optional<double> value = latencies.percentile(rank);
    json[name] = value ? nlohmann::ordered_json(*value) : nullptr;
    cells.push_back(latency_text(value));
  }
  return cells;
}

Limit limit_of(const LoadPlan& plan, const LoadFigures& figures) {
  const SchedulingFigures& own = figures.scheduling;
  const bool loses_gangs =
      figures.dropped > 0 || std::ranges::any_of(figures.failed_by_code, [](const auto& each) {
        return each.first == 0 || each.first == 429 || each.first >= 500;
      });
  const double slow = kSlowSeconds + plan.batch_seconds();
  if (loses_gangs || slow_seconds(figures.durable) > slow || slow_seconds(own.ends) > kSlowSeconds)
    return Limit::kServer;
  return own.all.waiting > 0 || own.all.seconds.percentile(100) >
                                    slow + figures.durable.percentile(100).value_or(0)
             ? Limit::kCapacity
             : Limit::kNone;
}

std::string limit_text(const LoadPlan& plan, const LoadFigures& figures) {
  const std::string answers =
      "95 % of the submissions were stored within " + latency_text(slow_seconds(figures.durable)) +
      ", and of the ends within " + latency_text(slow_seconds(figures.scheduling.ends));
  const std::int64_t lost = figures.offered() - figures.submitted;
  switch (limit_of(plan, figures)) {
    case Limit::kServer:
      return "The server was the limit: " +
             (lost > 0 ? "it did not take " + grouped(lost, "gang", "gangs") + "; " : "") +
             answers + ".";
    case Limit::kCapacity:
      return "The cluster's capacity was the limit: gangs waited for nodes or quota, while " +
             answers + ".";
    case Limit::kNone:
      break;
  }
  return "Neither the server nor the cluster's capacity was a limit.";
}

void add_scheduling(const LoadPlan& plan, const LoadFigures& figures, output::Report& report,
                    nlohmann::ordered_json& json) {
  const SchedulingFigures& own = figures.scheduling;
  const std::optional<double> ratio = own.racks.ratio();
  json["limit"] = std::array{"None", "Capacity", "Server"}.at(
      static_cast<std::size_t>(limit_of(plan, figures)));
  json["waiting"] = own.all.waiting;
  json["evictions"] = own.evictions;
  json["gpuUse"] = own.gpu_use;
  json["rackRatio"] = ratio ? nlohmann::ordered_json(*ratio) : nullptr;
  json["admissionsPerSecond"] = own.admissions_per_second;
  report.parts.emplace_back(fixed(own.admissions_per_second, 1) + " admissions/s, " +
                            grouped(own.evictions, "eviction", "evictions") + ", " +
                            grouped(own.all.waiting, "gang still waits", "gangs still wait") +
                            "; GPU use " + percent(own.gpu_use) +
                            (ratio ? ", rack ratio " + fixed(*ratio, 2) : ""));
  report.parts.emplace_back(limit_text(plan, figures));
  report.parts.insert(report.parts.end(), {std::string(), add_waits(own, json), std::string()});
  report.plots.insert_range(report.plots.begin(), scheduling_plots(own));
}

}  // namespace tessera::app
