// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/tune/objective.h"

#include <charconv>
#include <cmath>

#include "app/simulate/simulation_report.h"
#include "ingest/reader/load_settings.h"

namespace tessera::app {
namespace {

constexpr std::string_view kDefaultObjective = R"(
minimise: {metric: totalWaitSeconds, percentile: 95, where: {gpus: ">64"}}
subjectTo:
- {metric: gpuUseLoaded, min: baseline-1.5%}
- {metric: totalWaitSeconds, percentile: 95, where: {gpus: "9-64"}, max: baseline*1.5}
)";

Metric read_metric(config::ValueReader& file, reader::Value map, const std::string& path) {
  using core::Waits;
  const auto chosen_kind =
      file.choice(map["metric"], path + ".metric", {Metric::kKeys.begin(), Metric::kKeys.end()});
  const auto kind = chosen_kind ? static_cast<Metric::Kind>(*chosen_kind) : Metric::Kind::kGpuUse;
  if (kind != Metric::Kind::kWait && kind != Metric::Kind::kTotalWait) {
    const Metric share = Metric::of_kind(kind);
    if (chosen_kind && (map["percentile"] || map["where"]))
      file.report(map, path, std::string(share.key()) + " has no percentile and no where");
    return share;
  }
  constexpr std::array kRanks = {&Waits::p50, &Waits::p95, &Waits::p99, &Waits::mean, &Waits::max};
  Metric out{.wait = &Waits::p95, .kind = kind};
  if (const reader::Value rank = map["percentile"]) {
    const auto chosen = file.choice(rank, path + ".percentile", {"50", "95", "99", "mean", "max"});
    out.wait = kRanks[static_cast<std::size_t>(chosen.value_or(1))];
  } else {
    file.report(map, path + ".percentile", "is missing (50, 95, 99, mean or max)");
  }
  if (map["where"] && file.is_map(map["where"], path + ".where", {"gpus"}, {"gpus"})) {
    const std::vector<std::string> sizes(std::begin(kSizeNames), std::end(kSizeNames));
    out.size = static_cast<std::size_t>(
        file.choice(map["where"]["gpus"], path + ".where.gpus", sizes).value_or(0));
  }
  return out;
}

/// A number without a sign, followed by exactly `unit`.
std::optional<double> number_with(std::string_view text, std::string_view unit) {
  double read = 0;
  const char* const end = text.data() + text.size();
  const auto [rest, fault] = std::from_chars(text.data(), end, read);
  if (fault != std::errc() || std::string_view(rest, end) != unit || !std::isfinite(read) ||
      read < 0)
    return std::nullopt;
  return read;
}

void read_bound(config::ValueReader& file, reader::Value value, const std::string& path,
                Constraint& out) {
  using enum Constraint::Form;
  out.written = value.text();
  std::erase(out.written, ' ');
  std::string_view text = out.written;
  const bool is_use = out.metric.is_share();
  if (constexpr std::string_view kBaseline = "baseline"; text.starts_with(kBaseline)) {
    text = text == kBaseline ? "*1" : text.substr(kBaseline.size());
    const char sign = text[0];
    const auto amount = number_with(text.substr(1), sign == '*' ? "" : "%");
    if (!amount || (sign != '*' && sign != '+' && sign != '-'))
      return file.report(value, path,
                         "expected baseline, baseline*1.5, baseline+10% or baseline-1.5%");
    const double share = (sign == '-' ? -*amount : *amount) / 100;
    out.form = is_use && sign != '*' ? kPoints : kFactor;
    out.value = sign == '*' ? *amount : is_use ? share : 1 + share;
  } else if (out.metric.kind == Metric::Kind::kRackRatio) {
    out.value = file.real(value, path, 1, 1000).value_or(1);
  } else if (!is_use) {
    out.value = file.seconds(value, path).value_or(0);
  } else if (const auto points = number_with(text, "%")) {
    out.value = *points / 100;
  } else {
    out.value = file.real(value, path, 0, 1).value_or(0);
  }
}

void read_constraints(config::ValueReader& file, reader::Value list, std::vector<Constraint>& out) {
  std::size_t position = 0;
  for (const reader::Value entry : file.entries(list, "subjectTo")) {
    const std::string path = config::ValueReader::numbered("subjectTo", position++);
    if (!file.is_map(entry, path, {"metric", "percentile", "where", "min", "max"}, {"metric"}))
      continue;
    const Metric metric = read_metric(file, entry, path);
    if (!entry["min"] && !entry["max"]) file.report(entry, path, "needs min or max");
    for (const std::string key : {"min", "max"}) {
      if (entry[key])
        read_bound(file, entry[key], path + "." + key,
                   out.emplace_back(Constraint{metric, key == "min"}));
    }
  }
}

}  // namespace

bool Constraint::holds(const Paired& paired) const {
  if (paired.samples == 0) return true;
  double over = paired.ours - value;
  if (form == Form::kPoints) over = paired.difference - value;
  if (form == Form::kFactor)
    over = !metric.is_share() ? std::exp(paired.difference) - value
                              : paired.ours - value * paired.baseline;
  return is_minimum ? over >= 0 : over <= 0;
}

Objective read_objective(const std::string& file, std::vector<Error>& errors) {
  Objective out;
  const auto read = [&](config::ValueReader& in, reader::Value root) {
    if (!in.is_map(root, "", {"minimise", "maximise", "subjectTo"})) return;
    if (bool(root["minimise"]) == bool(root["maximise"]))
      return in.report(root, "", "needs either minimise or maximise");
    const std::string aim = root["maximise"] ? "maximise" : "minimise";
    if (in.is_map(root[aim], aim, {"metric", "percentile", "where"}, {"metric"}))
      out.metric = read_metric(in, root[aim], aim);
    out.metric.maximise = bool(root["maximise"]);
    if (root["subjectTo"]) read_constraints(in, root["subjectTo"], out.constraints);
  };
  errors = config::read_document(file, read,
                                 file.empty() ? std::optional(kDefaultObjective) : std::nullopt);
  return out;
}

}  // namespace tessera::app
