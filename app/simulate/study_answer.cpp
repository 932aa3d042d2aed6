// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/study_answer.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>

#include "app/simulate/figure_text.h"

namespace tessera::app {
namespace {

std::string single_profile_answer(const std::vector<Trial>& trials) {
  const std::vector<Figures> figures = figures_by_sample(trials);
  const auto mean = [&](const Metric& metric) { return pair_up(metric, figures, figures); };
  const Paired useful = mean({.kind = Metric::Kind::kUsefulShare}),
               training = mean({.kind = Metric::Kind::kTrainingShare}),
               wait = mean({&core::Waits::p95, kAllSizes, false, Metric::Kind::kTotalWait});
  const std::string start = "With the profile " + trials[0].report.profile + ", ";
  if (wait.samples == 0) return start + "no gang started.";
  const std::string first = training.samples > 0
                                ? "the long jobs trained " + percent(training.ours) + " of the time"
                                : percent(useful.ours) + " of the GPU-hours were useful";
  std::int64_t left = 0, never = 0;
  for (const Figures& each : figures) left += each.left_waiting;
  for (const Trial& each : trials)
    never += std::ranges::count(each.outlooks, core::Outcome::kNever, &core::Outlook::outcome);
  std::vector<std::string> left_out;
  if (never > 0) left_out.push_back(with_commas(never) + " that can never fit");
  if (left > never) left_out.push_back(with_commas(left - never) + " that still waited at the end");
  return start + first + ", and 95 % of the gangs " +
         (wait.ours < 1 ? "started at once"
                        : "waited at most " + wait.metric.value_text(wait.ours)) +
         (left_out.empty() ? "." : ", not counting " + joined_with_and(left_out) + ".");
}

/// The most telling gain and loss of one profile.
struct Difference {
  const std::string* profile = nullptr;
  std::optional<Paired> gain = {}, loss = {};
  int balance = 0;      // This is the number of gains minus the number of losses.
  double training = 0;  // This is the clear change in the share of time that long jobs train.
};

/// A later metric says more, and with too few samples for a test any clear change counts.
Difference difference_of(const Study& study, const std::vector<Trial>& trials) {
  constexpr double kClearChange = 0.01;
  const std::vector<Figures> own = figures_by_sample(trials), base = figures_by_sample(study[0]);
  Difference out{&trials[0].report.profile};
  for (const Metric& metric : shown_metrics(study)) {
    const Paired each = pair_up(metric, own, base);
    const bool counts = std::abs(each.difference) > each.margin.value_or(kClearChange);
    if (!counts || metric.kind == Metric::Kind::kGpuUse) continue;
    if (metric.kind == Metric::Kind::kTrainingShare) out.training = -each.loss();
    out.balance += each.loss() < 0 ? 1 : -1;
    std::optional<Paired>& kept = each.loss() < 0 ? out.gain : out.loss;
    if (!kept || metric.kind != Metric::Kind::kUsefulShare) kept = each;
  }
  return out;
}

struct QueueSum {
  double gpu_hours = 0, waited = 0, p95 = 0;  // The two waits are multiplied by their gangs.
  std::int64_t gangs = 0;
};

std::map<std::string, QueueSum> sums_by_queue(const std::vector<Trial>& trials) {
  std::map<std::string, QueueSum> sums;
  for (const Trial& trial : trials) {
    for (const QueueFigures& each : trial.report.by_queue) {
      if (!each.is_leaf) continue;
      QueueSum& sum = sums[each.account.name];
      const auto gangs = static_cast<double>(each.total_waits.gangs);
      sum.gpu_hours += each.gpu_hours;
      sum.waited += gangs * seconds(each.total_waits.mean);
      sum.p95 += gangs * seconds(each.total_waits.p95);
      sum.gangs += each.total_waits.gangs;
    }
  }
  return sums;
}

}  // namespace

std::string study_answer(const Study& study) {
  if (study.size() == 1) return single_profile_answer(study[0]);
  const std::string& baseline = study[0][0].report.profile;
  std::optional<Difference> best;
  for (const std::vector<Trial>& trials : std::span(study).subspan(1)) {
    const Difference own = difference_of(study, trials);
    if ((own.gain || own.loss) &&
        (!best || std::tie(own.training, own.balance) > std::tie(best->training, best->balance)))
      best = own;
  }
  if (!best) return "No profile differs clearly from " + baseline + " on these jobs.";
  const bool is_tested = study[0].size() >= kLeastSamples;
  return "Compared with " + baseline + ", the profile " + *best->profile + " " +
         (best->gain ? best->gain->effect_text() : "") +
         (best->gain && best->loss ? ", but " : "") +
         (best->loss ? best->loss->effect_text() : "") +
         (is_tested ? "." : "; there are too few samples to rule out chance.");
}

void add_queue_table(const Study& study, output::Report& report) {
  constexpr std::size_t kMostQueues = 20;
  constexpr auto kRight = output::Table::Align::kRight;
  std::multimap<double, std::string, std::greater<>> by_use;
  for (const auto& [name, sum] : sums_by_queue(study[0])) by_use.emplace(sum.gpu_hours, name);
  if (by_use.size() < 2) return;
  std::vector<std::string> shown;
  for (const auto& [use, name] : by_use) {
    if (shown.size() < kMostQueues) shown.push_back(name);
  }
  std::sort(shown.begin(), shown.end());
  output::Table table({{"PROFILE"},
                       {"QUEUE"},
                       {"STARTED", kRight},
                       {"MEAN WAIT", kRight},
                       {"WAIT p95", kRight},
                       {"SHARE OF GPU-HOURS", kRight}});
  for (const std::vector<Trial>& trials : study) {
    std::map<std::string, QueueSum> sums = sums_by_queue(trials);
    double total = 0;
    for (const auto& [name, sum] : sums) total += sum.gpu_hours;
    for (const std::string& name : shown) {
      const QueueSum& sum = sums[name];
      const auto each = [&](double wait) {
        const auto gangs = static_cast<double>(sum.gangs);
        return sum.gangs == 0 ? "" : output::age_text(std::llround(wait / gangs));
      };
      table.add({trials[0].report.profile, name, with_commas(sum.gangs), each(sum.waited),
                 each(sum.p95), total > 0 ? percent(sum.gpu_hours / total) : ""});
    }
  }
  report.parts.insert(report.parts.end(), {std::string(), table});
  if (by_use.size() > shown.size())
    report.parts.emplace_back("and " + std::to_string(by_use.size() - shown.size()) +
                              " more queues with less use, which -o json lists");
}

}  // namespace tessera::app
