// SPDX-License-Identifier: Apache-2.0
#include "app/loadtest/load_report.h"

#include <cmath>
#include <nlohmann/json.hpp>
#include <numeric>
#include <sstream>

#include "app/loadtest/scheduling_report.h"
#include "app/simulate/figure_text.h"
#include "app/simulate/simulation_report.h"
#include "output/json/json_text.h"

namespace tessera::app {
namespace {

using LoadTree = nlohmann::ordered_json;
constexpr auto kRightAligned = output::Table::Align::kRight;
constexpr double kMilliseconds = 1000;

LoadTree or_null(const std::optional<double>& value) {
  return value ? LoadTree(*value) : LoadTree();
}

std::string short_number(double value) {
  std::ostringstream text;
  text << value;
  return text.str();
}

output::Table add_latencies(const LoadFigures& figures, LoadTree& json) {
  output::Table table({{"TIME UNTIL STORED"},
                       {"p50", kRightAligned},
                       {"p95", kRightAligned},
                       {"p99", kRightAligned},
                       {"MAX", kRightAligned}});
  table.add(add_percentiles(figures.durable, {"submission, from the planned time"},
                            json["submitToDurableSeconds"]));
  table.add(add_percentiles(figures.service, {"submission, from sending"}, json["serviceSeconds"]));
  table.add(add_percentiles(figures.scheduling.ends, {"end"}, json["endToDurableSeconds"]));
  return table;
}

output::Table add_ramp(const LoadPlan& plan, const LoadFigures& figures, LoadTree& json) {
  output::Table table({{"GANGS/S", kRightAligned},
                       {"OFFERED", kRightAligned},
                       {"SUBMITTED", kRightAligned},
                       {"p50", kRightAligned},
                       {"p95", kRightAligned},
                       {"p99", kRightAligned},
                       {"MAX", kRightAligned}});
  const std::int64_t steps = std::ssize(figures.steps);
  for (std::int64_t i = 0; i < steps; ++i) {
    const LoadFigures::Step& step = figures.steps[static_cast<std::size_t>(i)];
    const double rate = plan.rate_at(plan.warmup + plan.duration * (2 * i + 1) / (2 * steps));
    LoadTree& entry = json["ramp"].emplace_back(
        LoadTree{{"rate", rate}, {"offered", step.offered}, {"submitted", step.submitted}});
    table.add(add_percentiles(
        step.durable, {fixed(rate, 1), with_commas(step.offered), with_commas(step.submitted)},
        entry["submitToDurableSeconds"]));
  }
  return table;
}

output::Table add_thresholds(const std::vector<Threshold>& thresholds, const LoadFigures& figures,
                             LoadTree& json) {
  output::Table table({{"THRESHOLD"},
                       {"MIN", kRightAligned},
                       {"MAX", kRightAligned},
                       {"VALUE", kRightAligned},
                       {"VERDICT"}});
  LoadTree& list = json["thresholds"] = LoadTree::array();
  for (const Threshold& each : thresholds) {
    LoadTree& entry = list.emplace_back(LoadTree{{"metric", each.metric}});
    if (each.percentile) entry["percentile"] = *each.percentile;
    std::string where;
    if (each.size_class) {
      entry["where"]["gpus"] = kSizeNames[*each.size_class];
      where = std::string(" of ") + kSizeNames[*each.size_class] + " GPUs";
    } else if (each.priority) {
      entry["where"]["priority"] = *each.priority;
      where = " of priority " + std::to_string(*each.priority);
    }
    if (each.min) entry["min"] = *each.min;
    if (each.max) entry["max"] = *each.max;
    entry["value"] = or_null(each.value(figures));
    entry["holds"] = each.holds(figures);
    const auto shown = [&](const std::optional<double>& value) {
      return each.percentile || !value ? latency_text(value) : short_number(*value);
    };
    table.add({each.metric + (each.percentile ? " p" + short_number(*each.percentile) : "") + where,
               shown(each.min), shown(each.max), shown(each.value(figures)),
               each.holds(figures) ? "holds" : "missed"});
  }
  return table;
}

std::vector<output::Plot> load_plots(const LoadRecord& record, const LoadFigures& figures) {
  const char* const time = "seconds after the warm-up";
  output::Plot ranks{"Latency by percentile",
                     "percentile",
                     "milliseconds",
                     {{"from the planned time"}, {"from sending", {}, 1, 1}}};
  ranks.x_ticks = {"p0", "p90", "p99", "p99.9", "p99.99", "p99.999", "p99.9999", "p99.99999"};
  constexpr int kStepsPerNine = 20;
  for (int step = 0; figures.submitted > 0 && step <= kStepsPerNine * std::log10(figures.submitted);
       ++step) {
    const double nines = static_cast<double>(step) / kStepsPerNine,
                 rank = 100 - 100 * std::pow(10, -nines);
    ranks.series[0].points.emplace_back(nines, kMilliseconds * *figures.durable.percentile(rank));
    ranks.series[1].points.emplace_back(nines, kMilliseconds * *figures.service.percentile(rank));
  }
  output::Plot rate{
      "Rate over time", time, "gangs per second", {{"answered"}, {"planned", {}, 1, 1}}};
  output::Plot latency{"Latency over time, from the planned time",
                       time,
                       "milliseconds",
                       {{"mean"}, {"maximum", {}, 1}}};
  for (std::int64_t i = 0; i < std::ssize(figures.periods); ++i) {
    const LoadFigures::Period& period = figures.periods[static_cast<std::size_t>(i)];
    const std::int64_t begin = i * figures.period;
    const double at = seconds(begin);
    if (begin < record.plan.duration && record.plan.times.empty())
      rate.series[1].points.emplace_back(
          at, record.plan.rate_at(
                  record.plan.warmup +
                  std::midpoint(begin, std::min(begin + figures.period, record.plan.duration))));
    if (i == 0 || begin + figures.period <= figures.span)
      rate.series[0].points.emplace_back(at, static_cast<double>(period.answered) /
                                                 seconds(std::min(figures.period, figures.span)));
    if (period.planned == 0) continue;
    latency.series[0].points.emplace_back(
        at, kMilliseconds * period.sum / static_cast<double>(period.planned));
    latency.series[1].points.emplace_back(at, kMilliseconds * period.most);
  }
  return {ranks, rate, latency};
}

std::vector<std::string> load_warnings(const LoadPlan& plan, const LoadFigures& figures) {
  std::vector<std::string> out;
  constexpr int kTooManyRequests = 429;
  if (figures.dropped > 0)
    out.emplace_back("the rate was not reached: " + with_commas(figures.dropped) + " of " +
                     grouped(figures.offered(), "gang", "gangs") + " could not be sent. Lower " +
                     (!plan.times.empty() ? "--speed"
                      : plan.batch > 1    ? "--rate"
                                          : "--rate, or use --batch"));
  if (figures.sent_late > figures.offered() / 100)
    out.emplace_back(
        "the client fell behind: it sent " + grouped(figures.sent_late, "gang", "gangs") +
        " over 10 ms late although a connection was free, so the latencies include its own delay");
  if (figures.failed_by_code.contains(kTooManyRequests))
    out.emplace_back(
        "the server refused requests with 429: raise --batch, or server.limits.requestsPerSecond");
  return out;
}

std::string load_answer(const LoadRecord& record, const LoadFigures& figures,
                        const std::vector<Threshold>& thresholds) {
  constexpr double kRank = 99;
  if (figures.submitted == 0) return "The server accepted no gang.";
  const auto missed = std::count_if(thresholds.begin(), thresholds.end(),
                                    [&](const Threshold& each) { return !each.holds(figures); });
  const double rate = figures.scheduling.admissions_per_second;
  return "On " + grouped(record.nodes, "node", "nodes") + ", the server admitted " +
         (rate < kRank ? fixed(rate, 1) : with_commas(std::llround(rate))) +
         " gangs per second, and 99 % of the gangs waited at most " +
         latency_text(figures.scheduling.all.seconds.percentile(kRank)) +
         (missed > 0 ? "; it missed " + grouped(missed, "threshold", "thresholds") : "") + ". " +
         limit_text(record.plan, figures);
}

}  // namespace

output::Report load_report(const LoadRecord& record, const LoadFigures& figures,
                           const std::vector<Threshold>& thresholds) {
  LoadTree json{{"apiVersion", "tessera.dev/v1alpha1"},
                {"kind", "LoadTest"},
                {"run", record.run},
                {"nodes", record.nodes},
                {"offered", figures.offered()},
                {"submitted", figures.submitted},
                {"admitted", figures.scheduling.admitted},
                {"failed", figures.failed},
                {"dropped", figures.dropped},
                {"failedByCode", LoadTree::object()},
                {"gangsPerSecond", figures.gangs_per_second()},
                {"clientCores", record.client_cores}};
  std::vector<std::string> codes;
  for (const auto& [code, gangs] : figures.failed_by_code) {
    json["failedByCode"][std::to_string(code)] = gangs;
    codes.push_back(with_commas(gangs) +
                    (code == 0 ? " without an answer" : " with " + std::to_string(code)));
  }
  if (record.interrupted) json["interrupted"] = true;
  const LoadPlan& plan = record.plan;
  if (record.speed > 0) json["speed"] = record.speed;
  const std::string planned =
      record.speed > 0 ? " gangs/s at the speed " + short_number(record.speed)
      : plan.ramps()   ? " gangs/s in a ramp from " + short_number(plan.rate) + " to " +
                           short_number(plan.final_rate)
                     : " of " + short_number(plan.rate) + " gangs/s";
  output::Report out{"Load test", {}, load_plots(record, figures)};
  out.parts.emplace_back("run " + record.run + ": " + grouped(record.nodes, "node", "nodes") +
                         ", " + fixed(figures.gangs_per_second(), 1) + planned + " for " +
                         fixed(seconds(figures.span), 1) + " s; the client used " +
                         fixed(record.client_cores, 2) + " cores");
  out.parts.emplace_back(
      with_commas(figures.offered()) + " offered: " + with_commas(figures.submitted) +
      " submitted (" + with_commas(figures.scheduling.admitted) + " admitted), " +
      with_commas(figures.failed) + " failed" + (codes.empty() ? "" : " (" + joined(codes) + ")") +
      ", " + with_commas(figures.dropped) + " dropped");
  add_scheduling(plan, figures, out, json);
  out.parts.emplace_back(add_latencies(figures, json));
  if (plan.ramps())
    out.parts.insert(out.parts.end(), {std::string(), add_ramp(plan, figures, json)});
  const output::Table verdicts = add_thresholds(thresholds, figures, json);
  if (verdicts.rows() > 0) out.parts.insert(out.parts.end(), {std::string(), verdicts});
  out.warnings = load_warnings(plan, figures);
  out.answer = load_answer(record, figures, thresholds);
  out.json = output::json_text(json);
  return out;
}

}  // namespace tessera::app
