// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/cluster_repairs.h"

#include <algorithm>

#include "actors/slots/gang_rules.h"

namespace tessera::core {
namespace {

/// The table of deadlines takes the time 0 for a wait that has not begun, but a trace begins then.
constexpr std::int64_t kClockOffset = 1;

/// All pods of the gang exist, so its slots never wait for them.
RepairTerms terms_for(const GangCondition& gang, config::OpenSlots setting) {
  using enum RepairTerms::Stage;
  if (!gang.lacks_slots || setting == config::OpenSlots::kMove) return {};
  return {.stage = setting == config::OpenSlots::kPreempt ? kPreempts : kHolds,
          .moves_whole = gang.restarts};
}

std::vector<Symbol> hosts_of_open_slots(std::span<const Slot> slots) {
  std::vector<Symbol> hosts;
  for (const Slot& each : slots) {
    if (each.wanted) hosts.push_back(each.host);
  }
  return hosts;
}

}  // namespace

ClusterRepairs::ClusterRepairs(const config::Profile& profile,
                               std::span<const topology::NodeRecord> nodes)
    : profile_(profile) {
  for (const topology::NodeRecord& each : nodes) nodes_[each.hostname()] = &each;
}

void ClusterRepairs::note(const CycleRecord& record) {
  for (const Input& input : record.inputs) {
    const auto* update = std::get_if<NodeUpdate>(&input);
    if (update == nullptr) continue;
    const Symbol host = update->record.hostname();
    nodes_[host] = &changed_.insert_or_assign(host, update->record).first->second;
  }
  for (const RefusedWorkload& each : record.refused) {
    const auto damaged = gangs_.find(each.gang);
    if (damaged == gangs_.end()) continue;
    damaged->second.awaits_victims = each.preemption && each.preemption->promise->repairs &&
                                     !each.preemption->promise->waits_for.empty();
  }
}

GangView ClusterRepairs::view_of(const Workload& workload, const Admission& held) const {
  const auto node_of = [this](Symbol host) {
    const auto node = nodes_.find(host);
    return node == nodes_.end() ? nullptr : node->second;
  };
  return {.workload = &workload,
          .facts = &no_facts_,
          .slots = slots_of(held),
          .left_out = std::vector<std::int64_t>(held.pod_sets.size()),
          .flavors = std::vector<topology::NodeFilter>(held.pod_sets.size()),
          .node_of = node_of,
          .tolerated_cordons = profile_.tolerated_cordons,
          .began = true};
}

NextStep ClusterRepairs::step_for(const GangCondition& condition, std::int64_t now,
                                  Damage& damage) const {
  // Simulated pods are bound at once, so the time for that does not matter.
  const NextStep next =
      next_step(condition, wait_limits(profile_, 0), now + kClockOffset, damage.progress);
  damage.due = next.end || next.due == INT64_MAX ? INT64_MAX : next.due - kClockOffset;
  return next;
}

std::shared_ptr<const Admission> ClusterRepairs::review(GangId id, const Arrival& gang,
                                                        const Admission& held, std::int64_t now,
                                                        std::vector<Input>& inputs) {
  const Workload& workload = *gang.workload;
  const Admission with_runs = with_all_runs(workload, no_facts_, held);
  const GangView view = view_of(workload, with_runs);
  const SlotReview slots = review_slots(view);
  const std::vector<Symbol> lost = hosts_of_open_slots(slots.slots);
  Damage& damage = gangs_[id];
  GangCondition condition;
  // Any other job ends all its ranks when one fails.
  condition.runs = gang.recovers_from_memory && lost.size() < slots.slots.size();
  condition.restarts = !condition.runs && profile_.open_slots != config::OpenSlots::kMove;
  condition.lacks_slots = !meets_minimum(workload.gang, no_facts_, slots.sound);
  // Nothing creates a single pod again, so its slot does not open, and the gang is queued anew.
  if (lost.empty() && !slots.changed) condition = {.lacks_slots = true, .lost_node = true};
  condition.tried_moving = !slots.changed;
  condition.awaits_victims = damage.awaits_victims;
  note_lost_nodes(view, slots.slots, condition);
  if (const NextStep next = step_for(condition, now, damage); next.end) {
    inputs.emplace_back(Evict{id, INT64_MIN, true, next.end->reason});
    return nullptr;
  }
  if (!slots.changed) return nullptr;
  auto revised = std::make_shared<const Admission>(with_slots(with_runs, slots.slots));
  inputs.emplace_back(Replace{id, lost, revised, terms_for(condition, profile_.open_slots)});
  return revised;
}

void ClusterRepairs::note_whole(GangId id, std::int64_t now) {
  const auto damaged = gangs_.find(id);
  if (damaged == gangs_.end()) return;
  damaged->second.awaits_victims = false;
  step_for({.runs = true}, now, damaged->second);
}

std::int64_t ClusterRepairs::next_deadline() const {
  std::int64_t next = INT64_MAX;
  for (const auto& [id, damage] : gangs_) next = std::min(next, damage.due);
  return next;
}

}  // namespace tessera::core
