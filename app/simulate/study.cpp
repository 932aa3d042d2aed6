// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/study.h"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <map>
#include <nlohmann/json.hpp>
#include <ranges>

#include "app/simulate/figure_text.h"
#include "app/simulate/paired.h"
#include "output/json/json_text.h"

namespace tessera::app {
namespace {

constexpr const char* kWaitNote =
    "Waits are compared after 15 minutes are added to both, so that short waits do not decide.";

std::string study_heading(const Study& study, std::int64_t wall_nanoseconds) {
  std::int64_t gangs = 0;
  for (const Trial& trial : study[0]) gangs += trial.report.result.gangs;
  const SimulationReport& first = study[0][0].report;
  return grouped(first.nodes, "node", "nodes") + ", " + grouped(first.gpus, "GPU", "GPUs") + ", " +
         grouped(gangs, "gang", "gangs") + " in " +
         grouped(std::ssize(study[0]), "sample", "samples") + ", " +
         grouped(std::ssize(study), "profile", "profiles") + ": " +
         fixed(seconds(wall_nanoseconds), 1) + " s";
}

/// Sums over all samples. Without rows if no node failed.
output::Table losses_of(const Study& study) {
  constexpr auto kRight = output::Table::Align::kRight;
  output::Table table({{"PROFILE"},
                       {"NODE FAILURES", kRight},
                       {"REPLACEMENTS", kRight},
                       {"EVICTIONS", kRight},
                       {"DISPLACED", kRight},
                       {"LOST GPU-HOURS", kRight}});
  for (const std::vector<Trial>& trials : study) {
    core::SimulationResult sum;
    std::int64_t displaced = 0;
    for (const Trial& trial : trials) {
      sum.node_failures += trial.report.result.node_failures;
      sum.replacements += trial.report.result.replacements;
      sum.evictions += trial.report.result.evictions;
      displaced += trial.report.result.displaced();
      sum.lost_gpu_seconds += trial.report.result.lost_gpu_seconds;
    }
    if (sum.node_failures == 0) continue;
    table.add({trials[0].report.profile, with_commas(sum.node_failures),
               with_commas(sum.replacements), with_commas(sum.evictions), with_commas(displaced),
               with_commas(sum.lost_gpu_hours())});
  }
  return table;
}

/// Returns the mean over the samples, in percent.
double percent_of(const std::vector<Trial>& trials, std::size_t part) {
  double sum = 0;
  for (const Trial& trial : trials) sum += trial.report.result.account.share(part);
  return 100 * sum / static_cast<double>(trials.size());
}

output::Table account_table(const Study& study) {
  std::vector<output::Table::Column> columns{{"% OF GPU-HOURS"}};
  for (const char* word : core::GpuAccount::kWords)
    columns.push_back({boost::to_upper_copy(std::string(word)), output::Table::Align::kRight});
  output::Table table(columns);
  for (const std::vector<Trial>& trials : study) {
    std::vector<std::string> cells{trials[0].report.profile};
    for (std::size_t part = 0; part < core::GpuAccount::kParts; ++part)
      cells.push_back(fixed(percent_of(trials, part), 1));
    table.add(std::move(cells));
  }
  return table;
}

output::Plot account_plot(const Study& study) {
  constexpr std::array<std::size_t, core::GpuAccount::kParts> kColors = {
      2, 5, 1, 4, 3, 0, 7, 6, 8};  // The idle parts are gray.
  output::Plot plot{"Where the GPU-hours went", "% of all GPU-hours", "profile"};
  for (const std::vector<Trial>& trials : study) plot.bars.push_back(trials[0].report.profile);
  for (std::size_t part = 0; part < kColors.size(); ++part) {
    plot.series.push_back({std::string(part >= core::GpuAccount::kIdleFragmented ? "idle: " : "") +
                               core::GpuAccount::kWords.at(part),
                           {},
                           kColors.at(part)});
    for (const std::vector<Trial>& trials : study)
      plot.series.back().points.emplace_back(percent_of(trials, part), 0);
  }
  return plot;
}

/// The first bar divides the weight among the queues, and each further bar the GPU-hours of a
/// profile.
output::Plot shares_plot(const Study& study) {
  constexpr std::size_t kMostNamed = 8;
  output::Plot plot{"GPU-hours of the queues against their weights", "%", "profile"};
  plot.bars = {"weight"};
  std::map<std::string, std::vector<double>> parts;  // by queue and bar
  std::vector<double> totals(study.size() + 1);
  const auto add = [&](const QueueFigures& queue, std::size_t bar, double amount) {
    parts.try_emplace(queue.account.name, totals.size()).first->second[bar] += amount;
    totals[bar] += amount;
  };
  for (const std::vector<Trial>& trials : study) {
    for (const Trial& trial : trials) {
      for (const QueueFigures& each : trial.report.by_queue) {
        if (!each.weight_share) continue;
        add(each, 0, *each.weight_share);
        add(each, plot.bars.size(), each.gpu_hours);
      }
    }
    plot.bars.push_back(trials[0].report.profile);
  }
  std::multimap<double, std::string, std::greater<>> by_use;
  for (const auto& [name, own] : parts) by_use.emplace(own[1], name);
  for (const auto& [use, name] : by_use) {
    const std::size_t color = plot.series.size();
    if (color <= kMostNamed)
      plot.series.push_back({color < kMostNamed ? name : "others", {totals.size(), {0, 0}}, color});
    for (std::size_t bar = 0; bar < totals.size(); ++bar)
      plot.series.back().points[bar].first +=
          totals[bar] > 0 ? 100 * parts[name][bar] / totals[bar] : 0;
  }
  return plot;
}

output::Series cumulative_waits(const std::vector<Trial>& trials, std::size_t size) {
  constexpr std::size_t kPoints = 200;
  constexpr double kMinute = 60;
  std::vector<std::int64_t> waits;
  for (const Trial& trial : trials)
    waits.insert(waits.end(), trial.waits[size].begin(), trial.waits[size].end());
  std::sort(waits.begin(), waits.end());
  output::Series out{trials[0].report.profile + ", " + kSizeNames[size] + " GPUs"};
  for (std::size_t i = 1; i <= kPoints && !waits.empty(); ++i) {
    const double minutes =
        std::max(1.0, seconds(waits[(waits.size() * i - 1) / kPoints]) / kMinute);
    if (!out.points.empty() && out.points.back().first == minutes) out.points.pop_back();
    out.points.emplace_back(minutes, 100.0 * static_cast<double>(i) / kPoints);
  }
  return out;
}

/// Plots how many hours the gang at that position of the first sample has trained. A flat part of
/// a line is time that a failure has cost.
output::Plot training_plot(const Study& study, std::size_t position, const std::string& of_first) {
  constexpr double kHour = 3600;
  const core::Workload& workload = *study[0][0].report.result.permanent.at(position).workload;
  output::Plot plot{"Training of " + workload.key() + " (" +
                        grouped(workload.total_gpus(), "GPU", "GPUs") + ")" + of_first,
                    "hours since its arrival", "hours of work that was not lost"};
  for (std::size_t color = 0; color < study.size(); ++color) {
    const SimulationReport& report = study[color][0].report;
    const auto own = report.result.permanent.find(position);
    if (own == report.result.permanent.end()) continue;
    const auto hours = [&](std::int64_t time) {
      return seconds(time - own->second.arrival) / kHour;
    };
    output::Series series{report.profile, {{0, 0}}, color};
    double trained = 0;
    for (const auto& [begin, end] : own->second.work) {
      series.points.emplace_back(hours(begin), trained);
      trained += hours(end) - hours(begin);
      series.points.emplace_back(hours(end), trained);
    }
    series.points.emplace_back(hours(report.result.account.until), trained);
    plot.series.push_back(std::move(series));
  }
  return plot;
}

/// A trace may have thousands of gangs that never end, so only the largest get a plot.
std::vector<output::Plot> training_plots(const Study& study, const std::string& of_first) {
  constexpr std::size_t kMostPlots = 12;
  const core::SimulationResult& first = study[0][0].report.result;
  std::multimap<std::int64_t, std::size_t, std::greater<>> by_size;
  for (const auto& [position, gang] : first.permanent) {
    if (gang.training_share(first.account.until))
      by_size.emplace(gang.workload->total_gpus(), position);
  }
  std::vector<output::Plot> plots;
  for (const auto& [gpus, position] : by_size) {
    if (plots.size() < kMostPlots) plots.push_back(training_plot(study, position, of_first));
  }
  return plots;
}

Metric p95_wait(std::size_t size, Metric::Kind kind) {
  return {&core::Waits::p95, size, false, kind};
}

nlohmann::ordered_json comparisons_json(const Study& study) {
  using enum Metric::Kind;
  std::vector<std::vector<Metric>> groups{
      {p95_wait(0, kWait), p95_wait(1, kWait), p95_wait(2, kWait), Metric()},
      {p95_wait(0, kTotalWait), p95_wait(1, kTotalWait), p95_wait(2, kTotalWait),
       Metric{.kind = kUsefulShare}}};
  for (const Metric& each : shown_metrics(study)) {
    if (each.kind == kTrainingShare || each.kind == kRackRatio) groups.push_back({each});
  }
  const std::vector<Figures> base = figures_by_sample(study[0]);
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const std::vector<Metric>& metrics : groups) {
    for (const std::vector<Trial>& trials : std::span(study).subspan(1)) {
      for (const Metric& metric : metrics)
        all.push_back(pair_up(metric, figures_by_sample(trials), base)
                          .json(trials[0].report.profile, study[0][0].report.profile));
    }
  }
  return all;
}

}  // namespace

std::vector<Figures> figures_by_sample(const std::vector<Trial>& trials) {
  std::vector<Figures> out;
  for (const Trial& trial : trials) out.push_back(figures_of(trial.report.result));
  return out;
}

std::vector<Metric> shown_metrics(const Study& study) {
  using enum Metric::Kind;
  std::vector<Metric> all{p95_wait(0, kTotalWait), p95_wait(1, kTotalWait), p95_wait(2, kTotalWait),
                          Metric(), Metric{.kind = kUsefulShare}};
  const auto has_share = [](const Trial& each) {
    return each.report.result.training_share().has_value();
  };
  if (std::any_of(study[0].begin(), study[0].end(), has_share))
    all.push_back({.kind = kTrainingShare});
  const auto has_extra_racks = [](const Trial& each) {
    return each.report.result.racks && each.report.result.racks->ratio > 1;
  };
  if (std::ranges::any_of(study | std::views::join, has_extra_racks))
    all.push_back(Metric::of_kind(kRackRatio));
  return all;
}

output::Report study_summary(const Study& study, std::int64_t wall_nanoseconds, bool interrupted) {
  using Tree = nlohmann::ordered_json;
  constexpr auto kRight = output::Table::Align::kRight;
  Tree json{{"apiVersion", "tessera.dev/v1alpha1"},
            {"kind", "SimulationList"},
            {"runs", Tree::array()},
            {"comparisons", Tree::array()}};
  if (interrupted) json["interrupted"] = true;
  if (study[0].empty())
    return {"Simulation", {"no sample is complete"}, {}, output::json_text(json)};
  const std::vector<Metric> metrics = shown_metrics(study);
  std::vector<output::Table::Column> columns{{"PROFILE"},
                                             {"WAIT p95 <=8", kRight},
                                             {"WAIT p95 9-64", kRight},
                                             {"WAIT p95 >64", kRight},
                                             {"GPU USE LOADED", kRight},
                                             {"USEFUL", kRight}};
  for (const Metric& each : metrics) {
    if (each.kind == Metric::Kind::kTrainingShare) columns.push_back({"TRAINING", kRight});
    if (each.kind == Metric::Kind::kRackRatio) columns.push_back({"RACK RATIO", kRight});
  }
  columns.push_back({"LEFT WAITING", kRight});
  output::Table means(columns);
  const std::string& baseline = study[0][0].report.profile;
  output::Table verdicts(
      {{"PROFILE"}, {"METRIC"}, {"vs " + baseline + " (95 %)", kRight}, {"VERDICT"}});
  const std::vector<Figures> base = figures_by_sample(study[0]);
  for (const std::vector<Trial>& trials : study) {
    const std::string& profile = trials[0].report.profile;
    std::int64_t waiting = 0;
    for (std::size_t sample = 0; sample < trials.size(); ++sample) {
      json["runs"].emplace_back(simulation_tree(trials[sample].report))["sample"] = sample;
      waiting += std::ssize(trials[sample].report.result.waiting);
    }
    const std::vector<Figures> own = figures_by_sample(trials);
    std::vector<std::string> cells{profile};
    for (const Metric& metric : metrics) {
      const Paired alone = pair_up(metric, own, own), paired = pair_up(metric, own, base);
      cells.push_back(alone.samples > 0 ? metric.value_text(alone.ours) : "");
      if (&trials == study.data()) continue;
      verdicts.add({profile, metric.name(), paired.change_text(), paired.verdict_text()});
    }
    cells.push_back(with_commas(waiting));
    means.add(std::move(cells));
  }
  json["comparisons"] = comparisons_json(study);
  output::Report out{
      "Simulation",
      {study_heading(study, wall_nanoseconds), means, std::string(), account_table(study)},
      {},
      output::json_text(json)};
  if (const output::Table losses = losses_of(study); losses.rows() > 0)
    out.parts.insert(out.parts.end(), {std::string(), losses});
  if (verdicts.rows() > 0) out.parts.insert(out.parts.end(), {std::string(), verdicts, kWaitNote});
  return out;
}

std::vector<output::Plot> study_plots(const Study& study) {
  constexpr double kHour = 3600;
  const std::string of_first = study[0].size() > 1 ? " in the first sample" : "";
  const char* const time = "hours since the first arrival";
  output::Plot waits{
      "Waits by gang size", "total wait in minutes", "% of gangs that waited no longer", {}, true};
  output::Plot use{"GPU use" + of_first, time, "% of usable GPUs"};
  output::Plot waiting{"Waiting GPUs" + of_first, time, "GPUs of waiting gangs"};
  output::Plot startable{"Startable segments" + of_first, time, "segments of 16 free hosts"};
  for (std::size_t color = 0; color < study.size(); ++color) {
    for (std::size_t size = 0; size < core::kSizeClasses; ++size) {
      output::Series& series = waits.series.emplace_back(cumulative_waits(study[color], size));
      series.color = color;
      series.dash = core::kSizeClasses - 1 - size;
    }
    for (output::Plot* plot : {&use, &waiting, &startable})
      plot->series.push_back({study[color][0].report.profile, {}, color});
    for (const Moment& moment : study[color][0].moments) {
      const double hours = seconds(moment.time) / kHour;
      use.series.back().points.emplace_back(hours, 100 * moment.gpu_use);
      waiting.series.back().points.emplace_back(hours, moment.waiting_gpus);
      startable.series.back().points.emplace_back(hours, moment.startable16);
    }
  }
  std::vector<output::Plot> plots = training_plots(study, of_first);
  // The first plot stands below the answer, which for several profiles is mostly about waits.
  plots.insert(plots.end(), {account_plot(study), use, waiting, startable});
  plots.insert(plots.end() - (study.size() > 1 ? 4 : 3), waits);
  if (output::Plot shares = shares_plot(study); shares.series.size() > 1)
    plots.push_back(std::move(shares));
  return plots;
}

}  // namespace tessera::app
