// SPDX-License-Identifier: Apache-2.0
#include "actors/gangs/handovers.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "actors/capacity/state_hash.h"
#include "config/server_settings.h"

namespace tessera::core {
namespace {

/// An expired handover is kept for a while, so that a gang that comes too late can be told.
constexpr std::int64_t kHandoverMemory = 48 * config::kNanosPerHour;

bool has_overdue_rival(const Workload& successor, std::span<const ProtectedWaiter> waiting,
                       const config::Profile& profile, std::int64_t now) {
  const auto is_overdue_rival = [&](const ProtectedWaiter& each) {
    return now - each.since >= profile.max_delay && each.workload->priority >= successor.priority &&
           run_of(*each.workload) != run_of(successor);
  };
  return profile.reserves() && profile.max_delay > 0 &&
         std::any_of(waiting.begin(), waiting.end(), is_overdue_rival);
}

/// Pods with the same hash can use the same nodes. Further tolerations close no node to them.
std::string hash_of_pods(const Workload& workload) {
  std::set<std::string> shapes;
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    const topology::NodeFilter filter{{}, pods.filter.node_selector, pods.filter.required, {}};
    shapes.insert(filter.key() + std::to_string(amounts_hash(pods.request)));
  }
  std::uint64_t sum = 0;
  for (const std::string& each : shapes) sum += text_hash(each);
  return std::to_string(sum);
}

Predecessor::Outcome outcome_for(const Workload& workload, const Handover& handover,
                                 const config::Profile& profile, std::int64_t now) {
  using enum Predecessor::Outcome;
  if (workload.least_gpus() > handover.gpus) return kTooSmall;
  return now - handover.ended > profile.successor_window ? kExpired : kContinued;
}

}  // namespace

bool uses_handovers(const Workload& workload, const config::Profile& profile) {
  return profile.successor_window > 0 && !workload.is_delegated &&
         workload.has_protected_size(profile.protected_gpus);
}

std::string run_of(const Workload& workload) {
  const std::string name =
      workload.run.empty() ? "name " + workload.origin.display() : "label " + workload.run;
  return workload.namespace_name + (workload.queue_is_kai ? "/kai-" : "/") +
         std::to_string(text_hash(workload.queue + "\n" + name));
}

bool has_reached_limit(std::int64_t limit, std::int64_t admitted_at, std::int64_t now) {
  return limit > 0 && now - admitted_at >= limit - config::kNanosPerSecond;
}

Handover Handovers::leave(const Workload& workload, std::int64_t now) {
  Handover handover{run_of(workload), workload.origin.display(), workload.least_gpus(), now};
  handover.priority = workload.priority;
  handover.pods_end = topology::saturating_add(
      now, topology::saturating_mul(workload.grace_seconds, config::kNanosPerSecond));
  handover.pods = hash_of_pods(workload);
  put(handover);
  return handover;
}

void Handovers::put(const Handover& handover) {
  Handover& kept = by_run_.try_emplace(handover.run, handover).first->second;
  if (handover.ended >= kept.ended) kept = handover;
  const auto [oldest, newest] = std::minmax_element(
      by_run_.begin(), by_run_.end(),
      [](const auto& a, const auto& b) { return a.second.ended < b.second.ended; });
  const std::int64_t forgotten = newest->second.ended - kHandoverMemory;
  if (by_run_.size() > kMost) by_run_.erase(oldest);
  std::erase_if(by_run_, [&](const auto& each) { return each.second.ended < forgotten; });
}

bool Handovers::has_untaken(const Workload& workload) const {
  const auto found = by_run_.find(run_of(workload));
  return found != by_run_.end() && !found->second.is_taken;
}

std::vector<Handover> Handovers::offer(std::span<ProtectedWaiter> waiting,
                                       const config::Profile& profile, std::int64_t now) {
  std::vector<ProtectedWaiter*> heirs;
  for (ProtectedWaiter& each : waiting) {
    if (!each.in_repair && has_untaken(*each.workload)) heirs.push_back(&each);
  }
  std::stable_sort(heirs.begin(), heirs.end(), [](const auto* a, const auto* b) {
    return std::tie(a->workload->created, a->workload->name) <
           std::tie(b->workload->created, b->workload->name);
  });
  std::vector<Handover> taken;
  for (ProtectedWaiter* heir : heirs) {
    Handover& handover = by_run_.at(run_of(*heir->workload));
    if (handover.is_taken || now - handover.ended > kHandoverMemory) continue;
    Predecessor found{handover.origin, handover.gpus, handover.ended,
                      outcome_for(*heir->workload, handover, profile, now)};
    if (found.outcome == Predecessor::Outcome::kContinued) {
      handover.is_taken = true;
      taken.push_back(handover);
      found.priority = handover.priority;
      const bool has_changed =
          !handover.pods.empty() && handover.pods != hash_of_pods(*heir->workload);
      found.displaces_older_from = has_changed ? INT64_MAX : handover.pods_end;
      if (has_overdue_rival(*heir->workload, waiting, profile, now)) found.yields_until = now;
    }
    heir->offered = std::make_shared<Predecessor>(std::move(found));
  }
  return taken;
}

std::vector<Handover> Handovers::all() const {
  std::vector<Handover> all;
  all.reserve(by_run_.size());
  for (const auto& [run, handover] : by_run_) all.push_back(handover);
  return all;
}

}  // namespace tessera::core
