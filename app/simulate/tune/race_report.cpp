// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/tune/race_report.h"

#include <nlohmann/json.hpp>

#include "app/simulate/figure_text.h"
#include "config/schema.h"
#include "config/view.h"
#include "output/json/json_text.h"
#include "topology/text/printable.h"
#include "topology/text/shell_word.h"

namespace tessera::app {
namespace {

using RaceTree = nlohmann::ordered_json;

constexpr std::size_t kMostStandingsShown = 12;

RaceTree record_json(const RaceRecord& record, bool interrupted) {
  RaceTree out{{"apiVersion", "tessera.dev/v1alpha1"},
               {"kind", "Tuning"},
               {"traceHash", record.trace_hash},
               {"seed", record.seed},
               {"simulated", record.simulated},
               {"reused", record.reused},
               {"recommended", false}};
  if (interrupted) out["interrupted"] = true;
  return out;
}

std::string record_text(const RaceRecord& record) {
  return with_commas(record.simulated) + " simulated, " + with_commas(record.reused) +
         " reused: " + fixed(seconds(record.wall_nanoseconds), 1) + " s";
}

RaceTree standing_json(const Standing& each, const config::Profile& baseline) {
  const config::Profile& profile = *each.profile;
  RaceTree changes = RaceTree::object();
  for (const config::ProfileField* field : config::differences(profile, baseline)) {
    const bool is_text = field->form.type != config::Form::Type::kNumber && !field->form.is_flag();
    const std::string value = field->written(profile);
    changes[field->path] = is_text ? RaceTree(value) : RaceTree::parse(value);
  }
  return {{"profile", profile.name},
          {"changes", std::move(changes)},
          {"comparison", each.objective.json(profile.name, baseline.name)},
          {"gpuUseLoaded", each.use.json(profile.name, baseline.name)},
          {"brokenConstraints", each.broken},
          {"dropped", each.dropped_by != nullptr},
          {"front", each.front}};
}

std::string race_json(const RacePlan& plan, const RaceResult& result, const RaceRecord& record) {
  RaceTree out = record_json(record, result.interrupted);
  out["recommended"] = result.recommended();
  out["baseline"] = plan.baseline.name;
  for (std::size_t sample = 0; sample < plan.samples; ++sample)
    out[sample < plan.training() ? "trainingSamples" : "heldBackSamples"].push_back(sample);
  out["candidates"] = RaceTree::array();
  for (const Standing& each : result.candidates)
    out["candidates"].push_back(standing_json(each, plan.baseline));
  out["best"] = result.has_best ? standing_json(result.candidates[0], plan.baseline) : RaceTree();
  out["heldBack"] = nullptr;
  if (const std::optional<Standing>& held = result.held_back) {
    out["heldBack"] = held->objective.json(held->profile->name, plan.baseline.name);
    out["heldBack"]["brokenConstraints"] = held->broken;
    RaceTree& costs = out["heldBack"]["costs"] = RaceTree::array();
    for (const Paired& each : result.costs)
      costs.push_back(each.json(held->profile->name, plan.baseline.name));
  }
  out["gangs"] = record.gangs;
  if (record.is_too_short()) out["gangsNeeded"] = record.gangs_needed;
  if (plan.peer && result.baseline_to_peer)
    out["kueue"]["baseline"] = result.baseline_to_peer->json(plan.baseline.name, plan.peer->name);
  if (plan.peer && result.best_to_peer)
    out["kueue"]["best"] =
        result.best_to_peer->json(result.candidates[0].profile->name, plan.peer->name);
  return output::json_text(out);
}

/// A candidate that differs much from the baseline is described by the nearest built-in profile.
std::string changes_text(const config::Profile& profile, const config::Profile& baseline) {
  constexpr std::size_t kFew = 5;
  auto fields = config::differences(profile, baseline);
  std::vector<std::string> changes;
  if (fields.size() > kFew) {
    for (const config::Profile& each : config::built_in_settings().profiles) {
      auto others = config::differences(profile, each);
      if (others.size() >= fields.size()) continue;
      fields = std::move(others);
      changes = {each.name + (fields.empty() ? "" : " with")};
    }
  }
  for (const config::ProfileField* field : fields)
    changes.push_back(field->path + "=" + field->written(profile));
  return joined(changes, " ");
}

bool has_equal_figures(const Standing& a, const Standing& b) {
  const auto figures = [](const Standing& each) {
    return std::tie(each.use.samples, each.use.ours, each.objective.ours);
  };
  return figures(a) == figures(b);
}

/// Returns the named profiles, and the best candidates that do not repeat another's figures.
std::vector<const Standing*> shown_standings(const RaceResult& result) {
  std::vector<const Standing*> shown;
  for (const Standing& each : result.candidates) {
    const bool is_new = std::none_of(shown.begin(), shown.end(), [&](const Standing* other) {
      return has_equal_figures(each, *other);
    });
    const bool is_named = !each.profile->name.starts_with("candidate-");
    if (is_named || (is_new && shown.size() < kMostStandingsShown)) shown.push_back(&each);
  }
  return shown;
}

output::Table standings_table(const RacePlan& plan, const RaceResult& result) {
  constexpr auto kRight = output::Table::Align::kRight;
  output::Table table({{"PROFILE"},
                       {"SAMPLES", kRight},
                       {"OBJECTIVE", kRight},
                       {"vs BASELINE (95 %)", kRight},
                       {"GPU USE vs BASELINE", kRight},
                       {"VERDICT"},
                       {"FRONT"},
                       {"CHANGES"}});
  for (const Standing* shown : shown_standings(result)) {
    const Standing& each = *shown;
    const Paired& aim = each.objective;
    table.add(
        {each.profile->name, std::to_string(each.use.samples),
         aim.samples > 0 ? aim.metric.value_text(aim.ours) : "", aim.change_text(),
         (each.use.change() >= 0 ? "+" : "") + fixed(100 * each.use.change(), 1) + " points",
         verdict_name(aim.verdict) + std::string(each.broken.empty() ? "" : ", out of bounds"),
         each.front ? "*" : "", changes_text(*each.profile, plan.baseline)});
  }
  return table;
}

/// Names each bound that is broken, with the value and the change that the candidate has there.
std::string missed_bounds(const Standing& each) {
  std::vector<std::string> parts;
  for (std::size_t i = 0; i < each.missed.size(); ++i) {
    const Paired& own = each.missed[i];
    parts.push_back(each.broken[i] + " with " + own.metric.value_text(own.ours) + " against " +
                    own.metric.value_text(own.baseline) + ", " + own.change_text());
  }
  return joined(parts, ", and ");
}

std::string held_back_text(const Standing& held) {
  const Paired& aim = held.objective;
  if (aim.verdict == Verdict::kNoise && aim.loss() < 0 && held.broken.empty())
    return "held back  " + held.profile->name + " changed the " + aim.metric.name() + " by " +
           aim.change_text() + ", but " +
           counted(static_cast<std::int64_t>(aim.samples), "sample", "samples") +
           " cannot rule out chance.";
  return "held back  " + held.profile->name + ": " +
         (held.objective.samples > 0 ? held.objective.change_text() + ", " : "") +
         held.objective.verdict_text() +
         (held.broken.empty() ? "" : "; it breaks " + missed_bounds(held));
}

void add_costs(const RacePlan& plan, const RaceResult& result, output::Report& out) {
  std::vector<std::string> lines;
  for (const Paired& each : result.costs)
    lines.push_back(each.metric.name() + ": " + each.metric.value_text(each.ours) + " against " +
                    each.metric.value_text(each.baseline) + ", " + each.change_text());
  if (lines.empty()) lines.emplace_back("no wait and no share is clearly worse");
  const std::int64_t protected_gpus = result.held_back->profile->protected_gpus;
  if (protected_gpus > 0 && plan.baseline.protected_gpus == 0)
    lines.push_back("quota does not protect smaller gangs from the repair of one with " +
                    grouped(protected_gpus, "GPU", "GPUs") + " or more");
  for (const std::string& line : lines) out.parts.emplace_back("cost       " + line);
}

std::string too_short_text(const RacePlan& plan, const RaceRecord& record) {
  const std::int64_t each = record.gangs_needed / static_cast<std::int64_t>(plan.samples);
  return "the trace is too short to show a gain: it has " + grouped(record.gangs, "gang", "gangs") +
         ", and about " + with_commas(record.gangs_needed) + " would suffice (" +
         with_commas(each) + " in each sample). Use a longer trace, or --mix with more --gangs.";
}

void add_peer(const RacePlan& plan, const RaceResult& result, output::Report& out) {
  if (!plan.peer || !result.baseline_to_peer || result.baseline_to_peer->samples == 0) return;
  const Paired& own = *result.baseline_to_peer;
  std::string line =
      "Kueue      " + plan.peer->name + " has " + own.metric.value_text(own.baseline) +
      " on the held-back samples; against that, " + plan.baseline.name + ": " + own.change_text();
  if (result.best_to_peer && result.candidates[0].profile->name != plan.baseline.name)
    line += ", " + result.candidates[0].profile->name + ": " + result.best_to_peer->change_text();
  out.parts.emplace_back(std::move(line));
}

std::string conclusion(const RaceResult& result, const RaceRecord& record) {
  if (result.interrupted) return "interrupted before the verdict: no change is recommended";
  if (!result.has_best) return "no candidate meets the constraints: no change is recommended";
  if (!result.recommended()) return "no change is recommended";
  return result.held_back->profile->name + " is recommended" +
         (record.written.empty() ? "" : "; use it with --config " + shell_word(record.written));
}

std::string race_answer(const RacePlan& plan, const RaceResult& result) {
  const std::string keep = "Keep the profile " + plan.baseline.name;
  if (!result.has_best && !result.candidates.empty() && !result.candidates[0].missed.empty())
    return keep + ", because every candidate breaks a bound: the best one " +
           result.candidates[0].missed[0].effect_text() + ".";
  if (!result.held_back) return keep + ", because no candidate is better.";
  const Standing& held = *result.held_back;
  const std::string effect = held.objective.effect_text();
  if (result.recommended())
    return "Use the tuned profile: on jobs that the search did not see, it " + effect +
           ", compared with " + plan.baseline.name + ".";
  if (held.objective.verdict != Verdict::kBetter || held.missed.empty())
    return keep +
           ", because the best candidate is not clearly better on jobs that the search "
           "did not see.";
  return keep + ": the best candidate " + effect + ", but it " + held.missed[0].effect_text() +
         ", which is more than the objective allows.";
}

output::Plot standings_plot(const RacePlan& plan, const RaceResult& result) {
  const Metric& metric = plan.objective.metric;
  output::Plot plot{
      "Objective against GPU use, on the training samples",
      "change of GPU use under load, in points",
      "change of the " + metric.name() + (metric.is_share() ? ", in points" : ", in %")};
  plot.lines = false;
  plot.series = {
      {"best", {}, 1}, {"baseline", {{0, 0}}, 6}, {"front", {}, 0}, {"other candidates", {}, 5}};
  for (const Standing& each : result.candidates) {
    const bool is_best = result.has_best && &each == result.candidates.data();
    plot.series[is_best      ? 0
                : each.front ? 2
                             : 3]
        .points.emplace_back(100 * each.use.change(), 100 * each.objective.change());
  }
  return plot;
}

}  // namespace

output::Report race_report(const RacePlan& plan, const RaceResult& result,
                           const RaceRecord& record) {
  output::Report out{"Tuning", {}, {standings_plot(plan, result)}, race_json(plan, result, record)};
  out.parts.emplace_back(conclusion(result, record));
  out.answer = race_answer(plan, result);
  if (record.is_too_short()) {
    out.parts.emplace_back(too_short_text(plan, record));
    out.answer += " However, " + too_short_text(plan, record);
  }
  if (result.held_back) out.parts.emplace_back(held_back_text(*result.held_back));
  if (result.recommended()) add_costs(plan, result, out);
  if (!result.has_best && !result.candidates.empty() && !result.candidates[0].broken.empty())
    out.parts.emplace_back("best       " + result.candidates[0].profile->name + " breaks " +
                           missed_bounds(result.candidates[0]));
  const Objective& objective = plan.objective;
  out.parts.emplace_back((objective.metric.maximise ? "maximise   " : "minimise   ") +
                         objective.metric.name());
  for (const Constraint& each : objective.constraints)
    out.parts.emplace_back("subject to " + each.text());
  out.parts.emplace_back("baseline   " + plan.baseline.name + "; " +
                         grouped(std::ssize(result.candidates), "candidate", "candidates") +
                         " on " + std::to_string(plan.training()) + " samples, " +
                         std::to_string(plan.held_back) + " held back; " + record_text(record));
  add_peer(plan, result, out);
  out.parts.emplace_back(standings_table(plan, result));
  if (const std::size_t rest = result.candidates.size() - shown_standings(result).size(); rest > 0)
    out.parts.emplace_back("and " + std::to_string(rest) +
                           " more that are no better, which -o json lists");
  return out;
}

output::Report shard_report(const RaceRecord& record, bool interrupted) {
  return {"Tuning", {record_text(record)}, {}, output::json_text(record_json(record, interrupted))};
}

std::string tuned_configuration(config::Settings settings, const RacePlan& plan,
                                const RaceResult& result, const RaceRecord& record) {
  std::erase_if(settings.profiles,
                [](const config::Profile& each) { return each.name == "tuned"; });
  settings.profiles.emplace_back(*result.candidates[0].profile).name = "tuned";
  settings.profile_rules = {{"", "", "tuned"}};
  const std::string comments[] = {
      "The profile \"tuned\" was written by tessera " + record.version + ".",
      "Command: " + record.command,
      "Trace " + record.trace_hash + ", seed " + std::to_string(record.seed) + ", " +
          std::to_string(plan.training()) + " training samples and " +
          std::to_string(plan.held_back) + " held back.",
      "On the held-back samples, the " + plan.objective.metric.name() + " changed by " +
          result.held_back->objective.change_text() + " against " + plan.baseline.name + "."};
  std::string out;
  for (const std::string& line : comments) out += "# " + printable(line) + "\n";
  return out + config::view(settings, {.idle_keys = false, .derived = "tuned"});
}

}  // namespace tessera::app
