// SPDX-License-Identifier: Apache-2.0
#include "output/text/preemption_text.h"

#include <cmath>

#include "config/server_settings.h"
#include "ingest/fields/timestamp.h"
#include "output/text/names.h"
#include "output/text/table.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

constexpr std::int64_t kNanosOfSecond = 1'000'000'000;

}  // namespace

std::vector<std::string> first_few(std::vector<std::string> names) {
  constexpr std::size_t kMost = 5;
  const std::size_t all = names.size();
  if (all <= kMost) return names;
  names.resize(kMost);
  names.back() = std::to_string(all - kMost + 1) + " more";
  return names;
}

std::string preempting_text(const core::Preemption& preemption) {
  if (preemption.victims.empty()) return "starts when " + awaited_text(*preemption.promise);
  std::vector<std::shared_ptr<const core::Workload>> names;
  std::int64_t pods = 0;
  std::string shrinks;
  for (const core::Victim& each : preemption.victims) {
    if (each.shed) {
      shrinks += (shrinks.empty() ? "takes " : ", ") + counted(each.shed->pods(), "pod", "pods") +
                 " from " + each.held.workload->origin.display();
      continue;
    }
    names.push_back(each.held.workload);
    pods += each.held.admission->pods();
  }
  if (names.empty()) return shrinks;
  return (shrinks.empty() ? "" : shrinks + "; ") + "evicts " +
         counted(std::ssize(names), "gang", "gangs") + ", " + counted(pods, "pod", "pods") + ": " +
         victims_text(names);
}

std::string awaited_text(const core::Promise& promise) {
  return joined_with_and(first_few(promise.waits_for)) +
         (promise.waits_for.size() == 1 ? " has ended" : " have ended");
}

std::string awaited_text(core::Promise promise, const std::string& namespace_name) {
  const std::size_t hidden = std::erase_if(promise.waits_for, [&](const std::string& key) {
    return !key.starts_with(namespace_name + "/");
  });
  if (hidden == 0) return awaited_text(promise);
  std::vector<std::string> names = first_few(promise.waits_for);
  names.push_back(counted(static_cast<std::int64_t>(hidden), "gang of another namespace",
                          "gangs of other namespaces"));
  return joined_with_and(names) +
         (promise.waits_for.size() + hidden == 1 ? " has ended" : " have ended");
}

std::string evicted_text(const std::string& origin, core::PreemptionReason reason,
                         bool is_successor) {
  const char* const cause =
      is_successor ? ", which was submitted again" : ", which has lost a node";
  return "evicted for " + origin + (reason == core::PreemptionReason::kRepair ? cause : "") + " (" +
         std::string(core::preemption_name(reason)) + ")";
}

std::string predecessor_text(const core::Predecessor& predecessor,
                             std::optional<std::int64_t> now_seconds) {
  using enum core::Predecessor::Outcome;
  const std::int64_t age = now_seconds.value_or(0) - predecessor.ended / config::kNanosPerSecond;
  const std::string ended = now_seconds ? age_text(std::max<std::int64_t>(0, age)) + " ago"
                                        : "at " + ingest::timestamp_text(predecessor.ended);
  const std::string named = predecessor.origin + ", which ended " + ended;
  if (predecessor.outcome == kExpired)
    return "It does not continue " + named + ", because replacement.successorWindow has passed.";
  if (predecessor.outcome == kTooSmall)
    return "It does not continue " + named + " and had only " +
           counted(predecessor.gpus, "GPU", "GPUs") + ".";
  return "It continues " + named + "." +
         (predecessor.displaces_older_from == INT64_MAX
              ? " Its pods have changed, so it displaces only gangs that have started since."
              : "") +
         (predecessor.yields_until == 0
              ? ""
              : " A gang that has waited for backfill.maxDelay goes before it.");
}

std::string victim_lines(const core::ClusterView& cluster,
                         std::span<const core::Eviction> evictions) {
  std::string out;
  for (const core::Eviction& each : evictions) {
    const core::Workload& by = cluster.workload(each.by);
    out += (each.keeps ? counted(each.pods, "pod ", "pods ") : "") +
           printable(evicted_text(by.origin.display(), each.reason,
                                  core::is_continued(by.status.predecessor))) +
           ": held until its pods end\n";
  }
  return out;
}

std::string victims_text(const std::vector<std::shared_ptr<const core::Workload>>& victims) {
  std::vector<std::string> names;
  names.reserve(victims.size());
  for (const auto& each : victims) names.push_back(each->origin.display());
  return joined(first_few(names));
}

std::string kueue_eviction_text(const core::ClusterView& cluster, const core::Eviction& eviction) {
  constexpr std::array kCauses = {"prioritization in the ClusterQueue",
                                  "reclamation within the cohort",
                                  "reclamation within the cohort while borrowing",
                                  "Fair Sharing within the cohort",
                                  "prioritization in the Queue",
                                  "reclamation between Queues",
                                  "consolidation",
                                  "the repair of a workload that has lost a node"};
  const core::Workload& by = cluster.workload(eviction.by);
  const auto or_unknown = [](const std::string& id) { return id.empty() ? "UNKNOWN" : id; };
  return "Preempted to accommodate a workload (UID: " + or_unknown(by.uid) +
         ", JobUID: " + or_unknown(by.job_uid) + ") due to " +
         kCauses.at(static_cast<std::size_t>(eviction.reason)) +
         "; preemptor path: " + eviction.by_path + "; preemptee path: " + eviction.path;
}

std::string eviction_table(const core::ClusterView& cluster, std::span<const core::Eviction> all,
                           bool headers) {
  using Align = Table::Align;
  Table table({{"EVICTED"},
               {"QUEUE"},
               {"PODS", Align::kRight},
               {"GPUS", Align::kRight},
               {"PRIORITY", Align::kRight},
               {"RAN"},
               {"BY"},
               {"REASON"}});
  for (const core::Eviction& each : all) {
    const core::Workload& victim = cluster.workload(each.victim);
    table.add({victim.origin.display(), victim.queue, std::to_string(each.pods),
               std::to_string(each.gpus), std::to_string(victim.priority),
               each.ran < 0 ? "-" : age_text(each.ran / kNanosOfSecond),
               cluster.workload(each.by).origin.display(),
               std::string(core::preemption_name(each.reason)) +
                   (each.keeps     ? " (surplus pods only)"
                    : each.already ? " (being evicted already)"
                                   : "")});
  }
  return table.text(headers);
}

EvictionTotals total(std::span<const core::Eviction> all) {
  EvictionTotals totals;
  for (const core::Eviction& each : all) {
    if (!each.begins) continue;
    totals.pods += each.pods;
    totals.gpus = topology::saturating_add(totals.gpus, each.gpus);
    if (each.keeps) continue;
    ++totals.gangs;
    const std::int64_t seconds = std::max<std::int64_t>(0, each.ran) / kNanosOfSecond;
    totals.lost_gpu_seconds += static_cast<double>(seconds) * static_cast<double>(each.gpus);
  }
  return totals;
}

std::string totals_text(const EvictionTotals& totals) {
  return "evicts " + counted(totals.gangs, "gang", "gangs") + ", " +
         counted(totals.gpus, "GPU", "GPUs") + ", " +
         counted(std::llround(totals.lost_gpu_seconds / 3600), "GPU-hour", "GPU-hours") +
         " of work";
}

}  // namespace tessera::output
