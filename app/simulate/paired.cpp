// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/paired.h"

#include <algorithm>
#include <boost/math/distributions/students_t.hpp>
#include <boost/math/statistics/univariate_statistics.hpp>
#include <cmath>
#include <nlohmann/json.hpp>
#include <vector>

#include "app/simulate/figure_text.h"
#include "app/simulate/simulation_report.h"

namespace tessera::app {
namespace {

/// Is added to each wait, so that waits near zero do not decide a comparison of ratios.
constexpr double kWaitOffsetSeconds = 900;

nlohmann::ordered_json percentile_of(const Metric& metric) {
  if (metric.wait == &core::Waits::mean) return "mean";
  if (metric.wait == &core::Waits::max) return "max";
  return metric.wait == &core::Waits::p50 ? 50 : metric.wait == &core::Waits::p95 ? 95 : 99;
}

double change_of(const Metric& metric, double difference) {
  return metric.is_share() ? difference : std::expm1(difference);
}

std::string with_sign(double share) { return (share >= 0 ? "+" : "") + fixed(100 * share, 1); }

const char* unit_of_change(const Metric& metric) { return metric.is_share() ? " points" : " %"; }

}  // namespace

Figures figures_of(const core::SimulationResult& result) {
  Figures out{{}, result.gpu_use_loaded, std::ssize(result.waiting)};
  std::copy(result.waits_by_size.begin(), result.waits_by_size.end(), out.waits.begin());
  out.waits[kAllSizes] = result.waits;
  std::copy(result.total_waits_by_size.begin(), result.total_waits_by_size.end(),
            out.total_waits.begin());
  out.total_waits[kAllSizes] = result.total_waits;
  out.useful_share = result.account.share(core::GpuAccount::kUseful);
  out.training_share = result.training_share().value_or(out.training_share);
  if (result.racks) {
    out.rack_ratio = result.racks->ratio;
    out.fewest_racks_share = result.racks->fewest_share;
  }
  return out;
}

std::optional<double> Metric::of(const Figures& figures) const {
  if (kind == Kind::kGpuUse) return figures.gpu_use_loaded;
  if (kind == Kind::kUsefulShare) return figures.useful_share;
  const auto if_known = [](double value) {
    return value < 0 ? std::nullopt : std::optional(value);
  };
  if (kind == Kind::kTrainingShare) return if_known(figures.training_share);
  if (kind == Kind::kRackRatio) return if_known(figures.rack_ratio);
  if (kind == Kind::kFewestRacksShare) return if_known(figures.fewest_racks_share);
  const core::Waits& waits = (kind == Kind::kTotalWait ? figures.total_waits : figures.waits)[size];
  if (waits.gangs == 0) return std::nullopt;
  return seconds(waits.*wait);
}

std::string Metric::name() const {
  if (kind == Kind::kGpuUse) return "GPU use under load";
  if (kind == Kind::kUsefulShare) return "useful share";
  if (kind == Kind::kTrainingShare) return "training share";
  if (kind == Kind::kRackRatio) return "rack ratio";
  if (kind == Kind::kFewestRacksShare) return "share of gangs with the fewest racks";
  const nlohmann::ordered_json rank = percentile_of(*this);
  return (rank.is_string() ? rank.get<std::string>() : "p" + rank.dump()) +
         (kind == Kind::kTotalWait ? " total wait" : " wait") +
         (size == kAllSizes ? "" : std::string(" of ") + kSizeNames[size] + " GPUs");
}

std::string Metric::plain_name() const {
  constexpr std::array kGangs = {"small", "mid-size", "large", "all"};
  if (kind == Kind::kUsefulShare) return "the useful share of the GPU-hours";
  if (kind == Kind::kTrainingShare) return "the share of time in which long jobs train";
  if (wait == nullptr) return "the " + name();
  const std::string full = name();
  return "the " + full.substr(0, full.find(' ')) + " wait of " + kGangs.at(size) + " gangs";
}

std::string Metric::value_text(double value) const {
  if (kind == Kind::kRackRatio) return fixed(value, 3);
  return wait != nullptr ? output::age_text(std::llround(value)) : percent(value);
}

const char* verdict_name(Verdict verdict) {
  return verdict == Verdict::kBetter ? "better" : verdict == Verdict::kWorse ? "worse" : "noise";
}

double Paired::change() const { return change_of(metric, difference); }

std::string Paired::change_text() const {
  if (samples == 0) return {};
  const auto shown = [&](double value) { return with_sign(change_of(metric, value)); };
  return shown(difference) + unit_of_change(metric) +
         (margin ? " [" + shown(difference - *margin) + ", " + shown(difference + *margin) + "]"
                 : "");
}

std::string Paired::effect_text() const {
  const double size = 100 * std::abs(change());
  if (metric.wait == nullptr)
    return (change() < 0 ? "lowers " : "raises ") + metric.plain_name() + " by " + fixed(size, 1) +
           unit_of_change(metric);
  if (change() >= 2)
    return "makes " + metric.plain_name() + " " + fixed(1 + change(), 0) + " times as long";
  return (change() < 0 ? "shortens " : "lengthens ") + metric.plain_name() + " by " +
         fixed(size, size < 10 ? 1 : 0) + " %";
}

std::string Paired::verdict_text() const {
  if (strands) return "worse (more gangs never start)";
  if (verdict != Verdict::kNoise) return verdict_name(verdict);
  if (samples == 0) return "noise (no such gangs)";
  if (!margin) return "not tested: add --windows 6, or --seeds 6 for a mix";
  if (*margin == 0) return "noise (equal in every sample)";
  return "noise (could show " + fixed(100 * change_of(metric, *margin), 1) +
         unit_of_change(metric) + ")";
}

nlohmann::ordered_json Paired::json(const std::string& profile,
                                    const std::string& baseline_profile) const {
  using Tree = nlohmann::ordered_json;
  Tree out{{"profile", profile}, {"baseline", baseline_profile}, {"metric", metric.key()}};
  if (metric.wait != nullptr) out["percentile"] = percentile_of(metric);
  if (metric.size != kAllSizes) out["gpus"] = kSizeNames[metric.size];
  out["samples"] = samples;
  out["value"] = samples > 0 ? Tree(ours) : Tree();
  out["baselineValue"] = samples > 0 ? Tree(baseline) : Tree();
  out["change"] = samples > 0 ? Tree(change()) : Tree();
  out["low"] = margin ? Tree(change_of(metric, difference - *margin)) : Tree();
  out["high"] = margin ? Tree(change_of(metric, difference + *margin)) : Tree();
  out["verdict"] = verdict_name(verdict);
  if (strands) out["leavesMoreWaiting"] = true;
  return out;
}

Paired pair_up(const Metric& metric, std::span<const Figures> ours,
               std::span<const Figures> baseline) {
  namespace statistics = boost::math::statistics;
  std::vector<double> own, base, differences;
  std::int64_t more_waiting = 0;
  for (std::size_t i = 0; i < ours.size(); ++i) {
    more_waiting += ours[i].left_waiting - baseline[i].left_waiting;
    const std::optional<double> a = metric.of(ours[i]), b = metric.of(baseline[i]);
    if (!a || !b) continue;
    own.push_back(*a);
    base.push_back(*b);
    const double offset = metric.wait != nullptr ? kWaitOffsetSeconds : 0;
    differences.push_back(metric.is_share() ? *a - *b : std::log((*a + offset) / (*b + offset)));
  }
  Paired out{metric, differences.size()};
  if (out.samples > 0) {
    out.ours = statistics::mean(own);
    out.baseline = statistics::mean(base);
    out.difference = statistics::mean(differences);
  }
  if (out.samples >= kLeastSamples) {
    constexpr double kUpperEnd = 0.975;
    const auto n = static_cast<double>(out.samples);
    // With long double, Boost fails under valgrind before the program starts.
    using Plain = boost::math::policies::policy<boost::math::policies::promote_double<false>>;
    out.margin = quantile(boost::math::students_t_distribution<double, Plain>(n - 1), kUpperEnd) *
                 std::sqrt(statistics::sample_variance(differences) / n);
    if (std::abs(out.difference) > *out.margin)
      out.verdict = out.loss() < 0 ? Verdict::kBetter : Verdict::kWorse;
  }
  out.strands = more_waiting > 0;
  if (out.strands) out.verdict = Verdict::kWorse;
  return out;
}

}  // namespace tessera::app
