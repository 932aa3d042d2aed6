// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/simulation_report.h"

#include <nlohmann/json.hpp>

#include "app/simulate/figure_text.h"
#include "output/json/json_text.h"
#include "output/text/table.h"
#include "topology/text/printable.h"

namespace tessera::app {
namespace {

using core::Waits;
using Json = nlohmann::ordered_json;

std::int64_t per_second(std::int64_t count, std::int64_t nanoseconds) {
  return nanoseconds > 0
             ? static_cast<std::int64_t>(static_cast<double>(count) / seconds(nanoseconds))
             : 0;
}

Json waits_json(const Waits& waits) {
  const auto of = [&](std::int64_t wait) {
    return waits.gangs == 0 ? Json() : Json(seconds(wait));
  };
  return Json{{"p50", of(waits.p50)},
              {"p95", of(waits.p95)},
              {"p99", of(waits.p99)},
              {"mean", of(waits.mean)},
              {"max", of(waits.max)}};
}

Json class_json(const char* key, const Json& value, const Waits& waits) {
  Json out{{key, value}, {"gangs", waits.gangs}};
  out.update(waits_json(waits));
  return out;
}

Json sizes_json(const std::array<Waits, core::kSizeClasses>& by_size) {
  Json out = Json::array();
  for (std::size_t i = 0; i < by_size.size(); ++i)
    out.push_back(class_json("gpus", kSizeNames[i], by_size.at(i)));
  return out;
}

Json total_waits_json(const core::SimulationResult& result) {
  Json out{{"all", class_json("gpus", "all", result.total_waits)},
           {"bySize", sizes_json(result.total_waits_by_size)},
           {"byPriority", Json::array()}};
  for (const auto& [priority, waits] : result.total_waits_by_priority)
    out["byPriority"].push_back(class_json("priority", priority, waits));
  return out;
}

Json share_json(std::optional<double> share) { return share ? Json(*share) : Json(); }

Json permanent_json(const core::SimulationResult& result) {
  Json out = Json::array();
  for (const auto& [position, gang] : result.permanent)
    out.push_back({{"workload", gang.workload->key()},
                   {"gpus", gang.workload->total_gpus()},
                   {"evictions", gang.evictions},
                   {"replacements", gang.replacements},
                   {"resubmissions", gang.resubmissions},
                   {"trainingShare", share_json(gang.training_share(result.account.until))}});
  return out;
}

/// "9.0 % fragmented, 0.9 too few, 10.6 no demand"
std::string shares_text(const core::GpuAccount& account, std::size_t begin, std::size_t end) {
  std::string out;
  for (std::size_t part = begin; part < end; ++part)
    out += (part == begin ? "" : ", ") + fixed(100 * account.share(part), 1) +
           (part == begin ? " % " : " ") + core::GpuAccount::kWords.at(part);
  return out;
}

Json counters_json(const core::EngineCounters& counters) {
  return Json{{"cycles", counters.cycles},
              {"inputs", counters.inputs},
              {"messages", counters.messages},
              {"solves", counters.solves},
              {"retriesAvoided", counters.retries_avoided},
              {"admitted", counters.admitted},
              {"refused", counters.refused},
              {"retracted", counters.retracted}};
}

std::string p50_p95(const Waits& waits) {
  return waits.gangs == 0 ? "" : age(waits.p50) + "/" + age(waits.p95);
}

std::string p95(const Waits& waits) { return waits.gangs == 0 ? "" : age(waits.p95); }

Json comparison_json(const core::Comparison& both) {
  if (!both.not_comparable.empty())
    return Json{{"comparable", false}, {"reason", both.not_comparable}};
  const auto side = [](const core::Comparison::Side& one) {
    return Json{{"gpuUse", one.gpu_use}, {"waitSeconds", waits_json(one.waits)}};
  };
  return Json{{"comparable", true},
              {"gangs", both.observed.waits.gangs},
              {"observed", side(both.observed)},
              {"simulated", side(both.simulated)},
              {"sameStartOrder", both.same_order}};
}

void add_losses(const core::SimulationResult& result, output::Report& out) {
  const std::string evictions = grouped(result.evictions, "eviction, ", "evictions, ") +
                                with_commas(result.lost_gpu_hours()) + " GPU-hours lost";
  if (result.node_failures > 0)
    out.parts.emplace_back(grouped(result.node_failures, "node failure: ", "node failures: ") +
                           grouped(result.replacements, "replacement, ", "replacements, ") +
                           evictions);
  else if (result.evictions > 0)
    out.parts.emplace_back(evictions);
  if (const std::optional<double> share = result.training_share())
    out.parts.emplace_back("training share " + percent(*share) + " (" +
                           grouped(std::ssize(result.permanent), "gang", "gangs") +
                           " without a run time), " + grouped(result.displaced(), "gang", "gangs") +
                           " displaced");
}

std::string comparison_text(const core::Comparison& both) {
  if (!both.not_comparable.empty()) return "not comparable: " + printable(both.not_comparable);
  const auto points = [](double share) { return fixed(100 * share, 1); };
  const auto wait = [&](std::int64_t Waits::*rank) {
    return age(both.observed.waits.*rank) + "/" + age(both.simulated.waits.*rank);
  };
  return "GPU use " + points(both.observed.gpu_use) + "/" + points(both.simulated.gpu_use) +
         " %, wait p50 " + wait(&Waits::p50) + ", p95 " + wait(&Waits::p95) +
         ", same start order " + points(both.same_order) + " %";
}

}  // namespace

Json simulation_tree(const SimulationReport& report) {
  const core::SimulationResult& result = report.result;
  const auto waiting = static_cast<std::int64_t>(result.waiting.size());
  Json out{
      {"apiVersion", "tessera.dev/v1alpha1"},
      {"kind", "Simulation"},
      {"profile", report.profile},
      {"decisionHash", core::hash_text(result.hash)},
      {"nodes", report.nodes},
      {"gpus", report.gpus},
      {"gangs", result.gangs},
      {"admitted", result.admitted},
      {"finished", result.finished},
      {"evictions", result.evictions},
      {"evictionsByReason", result.evictions_by_reason},
      {"nodeFailures", result.node_failures},
      {"replacements", result.replacements},
      {"displaced", result.displaced()},
      {"lostGpuSeconds", result.lost_gpu_seconds},
      {"goodput", result.goodput},
      {"waiting", waiting},
      {"never", report.never},
      {"decisions", result.decisions},
      {"waitSeconds", waits_json(result.waits)},
      {"waitSecondsBySize", sizes_json(result.waits_by_size)},
      {"totalWaitSeconds", total_waits_json(result)},
      {"usefulShare", result.account.share(core::GpuAccount::kUseful)},
      {"trainingShare", share_json(result.training_share())},
      {"rackRatio", share_json(result.racks ? std::optional(result.racks->ratio) : std::nullopt)},
      {"fewestRacksShare",
       share_json(result.racks ? std::optional(result.racks->fewest_share) : std::nullopt)},
      {"permanentGangs", permanent_json(result)},
      {"gpuUse", result.gpu_use},
      {"gpuUseLoaded", result.gpu_use_loaded},
      {"makespanSeconds", seconds(result.end - result.begin)},
      {"wallSeconds", seconds(report.wall_nanoseconds)},
      {"decisionsPerSecond", per_second(result.decisions, report.wall_nanoseconds)},
      {"counters", counters_json(result.counters)},
      {"errors", report.errors},
      {"warnings", report.warnings}};
  for (std::size_t part = 0; part < core::GpuAccount::kParts; ++part)
    out["gpuHours"][core::GpuAccount::kKeys.at(part)] = result.account.hours.at(part);
  out["byQueue"] = Json::array();
  for (const QueueFigures& each : report.by_queue)
    out["byQueue"].push_back({{"kind", each.account.kind_name()},
                              {"name", each.account.name},
                              {"gpuHours", each.gpu_hours},
                              {"totalWaitSeconds", waits_json(each.total_waits)}});
  if (report.comparison) out["history"] = comparison_json(*report.comparison);
  for (const auto& workload : result.ring) out["evictionRing"].push_back(workload->key());
  if (result.stopped) out["interrupted"] = true;
  return out;
}

std::string simulation_json(const SimulationReport& report) {
  return output::json_text(simulation_tree(report));
}

output::Report simulation_summary(const SimulationReport& report) {
  using Align = output::Table::Align;
  constexpr std::size_t kHashShown = 12;
  const core::SimulationResult& result = report.result;
  const auto& by_size = result.total_waits_by_size;
  output::Table table({{"PROFILE"},
                       {"GPU USE", Align::kRight},
                       {"WAIT p50/p95 <=8", Align::kRight},
                       {"WAIT p95 9-64", Align::kRight},
                       {"WAIT p95 >64", Align::kRight},
                       {"WAIT p50/p95/p99", Align::kRight},
                       {"DECISIONS/S", Align::kRight}});
  const Waits& all = result.total_waits;
  const bool any_time = result.end > result.begin;
  table.add({report.profile, any_time ? percent(result.gpu_use) : "", p50_p95(by_size[0]),
             p95(by_size[1]), p95(by_size[2]),
             all.gangs == 0 ? "" : p50_p95(all) + "/" + age(all.p99),
             with_commas(per_second(result.decisions, report.wall_nanoseconds))});
  const auto waiting = static_cast<std::int64_t>(result.waiting.size());
  const std::string last =
      with_commas(result.finished) + " finished, " +
      with_commas(result.admitted - result.finished) + " still running, " +
      with_commas(waiting - report.never) + " waiting, " + with_commas(report.never) +
      " never fit; " +
      (result.evictions > 0 ? grouped(result.evictions, "eviction", "evictions") + ", " : "") +
      grouped(result.decisions, "decision", "decisions") + ", " +
      grouped(static_cast<std::int64_t>(result.counters.retries_avoided), "retry", "retries") +
      " avoided";
  const std::string first =
      age(result.end - result.begin) + ", " + grouped(report.nodes, "node", "nodes") + ", " +
      grouped(report.gpus, "GPU", "GPUs") + ", " + grouped(result.gangs, "gang", "gangs") + ": " +
      fixed(seconds(report.wall_nanoseconds), 1) + " s   hash " +
      core::hash_text(result.hash).substr(0, kHashShown);
  output::Report out{"Simulation", {first, table}, {}, simulation_json(report)};
  if (result.account.total() > 0) {
    using enum core::GpuAccount::Part;
    out.parts.emplace_back("GPU-hours  " + shares_text(result.account, kUseful, kIdleFragmented));
    out.parts.emplace_back("idle       " + shares_text(result.account, kIdleFragmented, kParts));
  }
  if (result.racks) {
    out.parts.emplace_back("racks      ratio " + fixed(result.racks->ratio, 2) + "; " +
                           percent(result.racks->fewest_share) +
                           " of the gangs of several nodes have the fewest");
  }
  out.parts.emplace_back(last);
  add_losses(result, out);
  if (report.comparison)
    out.parts.emplace_back("observed vs simulated: " + comparison_text(*report.comparison));
  return out;
}

}  // namespace tessera::app
