// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/takeover.h"

#include <algorithm>
#include <tuple>

#include "ingest/kinds/registry.h"
#include "ingest/workloads/workload_admission.h"
#include "server/kubernetes/acting/overbooking.h"
#include "server/kubernetes/acting/repair_terms.h"
#include "server/objects/members.h"
#include "topology/nodes/locks.h"

namespace tessera::kubernetes {
namespace {

using Booked = std::unordered_map<std::string, topology::Amounts>;  // by node

/// Adds the slots that no released pod has. Unless it `must`, it does so only if all of them fit.
bool book(const core::Admission& admission, const Members& members, const NodeRoom& room, bool must,
          Booked& booked) {
  std::unordered_map<std::string, std::int64_t> released;
  for (const auto& [name, pod] : members) ++released[pod->node];
  Booked with;
  for (const core::Slot& slot : core::slots_of(admission)) {
    const std::string node = room.of_host(slot.host);
    if (slot.wanted || released[node]-- > 0) continue;
    const topology::Amounts request = topology::without_locks(slot.charged->request);
    topology::Amounts& used = with.try_emplace(node, booked[node]).first->second;
    if (!must && room.room_for(node, request, used) != core::NodeSpace::kNow) return false;
    used.add(request);
  }
  for (auto& [node, used] : with) booked[node] = std::move(used);
  return true;
}

/// A new leader repairs before it admits, so the adoption says which slots need which nodes. All
/// other changes are left to the gang's actor.
void open_broken_slots(const Mirror& mirror, const core::WorkloadState& gang,
                       const core::Admission& held, core::GangProgress progress,
                       const config::Profile& profile, std::int64_t now,
                       core::GangOrder& adoption) {
  SlotTracker tracker(mirror);
  tracker.review(gang, held, true, progress, {});
  std::map<std::pair<std::size_t, std::int64_t>, core::ShapePtr> wanted;
  for (const core::Slot& slot : tracker.result().slots) {
    if (slot.wanted) wanted[{slot.pod_set, slot.rank}] = slot.wanted;
  }
  if (wanted.empty()) return;
  std::vector<core::Slot> slots = core::slots_of(held);
  for (core::Slot& slot : slots) {
    if (wanted.contains({slot.pod_set, slot.rank}))
      slot.wanted = wanted.at({slot.pod_set, slot.rank});
  }
  adoption.admission = std::make_shared<core::Admission>(core::with_slots(held, std::move(slots)));
  if (progress.size == 0) progress.size = held.pods();
  const Census pods = count_pods(tracker, mirror.nodes());
  const core::GangCondition condition =
      condition_of(mirror, gang, tracker, pods, progress, profile);
  adoption.in_repair = condition.in_repair;
  adoption.facts->repair = repair_terms(tracker, pods, condition, progress, profile, now);
}

/// The Gang does not say whether the gang has given idle slots back. If it has no pods to grow
/// with, it is taken to have done so, and grows when one of them waits for a slot.
bool awaits_pods(const Mirror& mirror, const core::WorkloadState& gang,
                 const core::GangOrder& adoption) {
  const core::GangFacts& facts = adoption.facts.value();
  if (!adoption.admission) return awaits_its_pods(mirror, gang, facts);
  return !adoption.evicting && makes_all_pods_at_once(*gang.workload) && facts.never_preempts;
}

/// A role may have begun to run again while nobody led. Its ranks count as finished once more, so
/// that the gang's actor sees them return, and opens their slots.
void restore_finished_ranks(const GangRecord& record, const core::Workload& workload,
                            const core::Admission& held, core::GangFacts& facts) {
  std::int64_t returned = record.finished_pods - finished_in(facts);
  if (returned <= 0 || ingest::control_of(workload).completions != nullptr) return;
  std::map<std::string, core::FinishedPods> finished;
  for (const core::FinishedPods& each : facts.finished) finished[each.pod_set] = each;
  for (const core::PodSetAssignment& each : held.pod_sets) {
    const solver::PodSet* asked = ingest::find_pod_set(workload, each.name);
    if (asked == nullptr) continue;
    const std::int64_t without_slot =
        asked->count - each.count - facts.finished_of(each.name).count;
    if (without_slot <= 0 || returned == 0) continue;
    finished[each.name].pod_set = each.name;
    finished[each.name].count += std::min(without_slot, returned);
    returned -= std::min(without_slot, returned);
  }
  facts.finished.clear();
  for (const auto& [name, each] : finished) facts.finished.push_back(each);
}

/// Finds the gang for which an earlier leader began to evict a victim.
class EarlierPreemptors {
 public:
  EarlierPreemptors(const Mirror& mirror,
                    const std::unordered_map<std::string, live::GangPtr>& gangs)
      : mirror_(mirror) {
    if (std::ranges::none_of(mirror.records(), [](const auto& each) {
          return each.second.preempted_for.has_value();
        }))
      return;
    for (const auto& [key, gang] : gangs)
      by_id_[preemptor_id(gang->workload->key())] = gang->workload.get();
    // A Gang of 0.10.0 names nobody. Of the gangs that wait for it, the highest one has the most
    // rights.
    for (const auto& [key, record] : mirror.records()) {
      if (!gangs.contains(key)) continue;
      const core::Workload* waiter = gangs.at(key)->workload.get();
      for (const std::string& victim : record.awaited) {
        const core::Workload*& first = by_victim_[victim];
        if (first == nullptr || std::pair(-waiter->priority, waiter->created) <
                                    std::pair(-first->priority, first->created))
          first = waiter;
      }
    }
  }

  void complete(const GangRecord& victim, core::GangOrder& adoption) const {
    const bool is_named = !victim.preemptor.empty();
    const auto& known = is_named ? by_id_ : by_victim_;
    const auto found = known.find(is_named ? victim.preemptor : adoption.workload);
    if (!adoption.preempted || found == known.end()) return;
    const core::Workload& preemptor = *found->second;
    adoption.preempted->workload = preemptor.key();
    adoption.preempted->origin = preemptor.origin.display();
    const GangRecord* record = mirror_.record(record_name(preemptor));
    adoption.preempted->is_successor = record != nullptr && record->is_successor;
  }

 private:
  const Mirror& mirror_;
  std::unordered_map<std::string, const core::Workload*> by_id_, by_victim_;
};

void adopt_from_predecessors(const Mirror& mirror,
                             const std::unordered_map<std::string, live::GangPtr>& gangs,
                             std::vector<core::Order>& orders) {
  const auto was_started = [](const auto& each) {
    return each.second->of_predecessor && each.second->runs();
  };
  std::map<std::string, const core::WorkloadState*> found;
  for (const auto& [key, gang] : gangs) {
    const Members& members = mirror.members(gang->workload->uid);
    const Job* job = mirror.job(*gang->workload);
    if (!gang->finished() && !mirror.records().contains(key) &&
        (job == nullptr || !(job->suspended || job->terminating)) &&
        std::any_of(members.begin(), members.end(), was_started))
      found.emplace(key, gang.get());
  }
  for (const auto& [key, gang] : found) {
    SlotTracker slots(mirror);
    if (auto order = adoption_of_pods(mirror, *gang, slots)) orders.emplace_back(*std::move(order));
  }
}

}  // namespace

core::GangOrder adoption_of_record(const Mirror& mirror, const GangRecord& record,
                                   core::WorkloadState& gang) {
  core::GangOrder adoption = adoption_of(record, gang);
  if (adoption.admission && gang.workload->is_made_of_pods()) {
    const auto restored = std::make_shared<core::Workload>(*gang.workload);
    live::restore_pod_sets(*restored, *adoption.admission);
    gang.workload = restored;
  }
  gang.admission = adoption.admission;
  gang.in_repair = adoption.in_repair;
  gang.requeues = adoption.requeues;
  adoption.facts =
      with_recorded_facts(facts_of(mirror, gang, adoption.admission != nullptr), record);
  if (adoption.admission && !gang.workload->is_made_of_pods())
    restore_finished_ranks(record, *gang.workload, *adoption.admission, *adoption.facts);
  adoption.facts->awaits_pods = awaits_pods(mirror, gang, adoption);
  return adoption;
}

std::optional<core::GangOrder> adoption_of_pods(const Mirror& mirror,
                                                const core::WorkloadState& gang,
                                                SlotTracker& slots) {
  const core::Workload& workload = *gang.workload;
  core::Admission held = core::with_all_runs(workload, {}, {});
  if (slots.with_adopted(gang, held).empty()) return {};
  core::GangOrder order{core::GangOrder::What::kAdopt, workload.key(), workload.uid,
                        gang.admissions};
  const auto charged = std::find_if(slots.pods().begin(), slots.pods().end(), [](const Pod* pod) {
    return !pod->charge.cluster_queue.empty();
  });
  if (charged != slots.pods().end()) {
    // The queue in a Gang is trusted. Until it is verified, the pods use quota by themselves.
    if ((*charged)->charge.provisional) return {};
    held.cluster_queue = (*charged)->charge.cluster_queue;
    if (const GangRecord* earlier = mirror.record({workload.namespace_name, (*charged)->record}))
      order.terms = earlier->terms;
    if (order.terms) order.terms->levels.clear();
  }
  held = core::with_slots(held, slots.result().slots);
  complete_admission(mirror, gang, held);
  order.admission = std::make_shared<core::Admission>(std::move(held));
  order.facts = slots.facts();
  // Its other pods may run too, as orphans that its controller is about to adopt.
  if (ingest::control_of(workload).has_stable_pods &&
      order.admission->pods() < workload.total_pods())
    order.facts->awaits_pods = true;
  order.active = !gang.deactivated;
  order.started = true;
  return order;
}

std::vector<core::Order> adoptions(const Mirror& mirror,
                                   const std::unordered_map<std::string, live::GangPtr>& gangs,
                                   const config::Profile& profile, std::int64_t now) {
  std::vector<std::tuple<bool, std::int64_t, std::string>> order;  // released, term, key
  for (const auto& [key, record] : mirror.records()) {
    const auto gang = gangs.find(key);
    if (gang == gangs.end() || gang->second->finished()) continue;
    const Members& members = mirror.members(gang->second->workload->uid);
    order.emplace_back(std::any_of(members.begin(), members.end(),
                                   [](const auto& each) { return each.second->released(); }),
                       record.term, key);
  }
  std::sort(order.rbegin(), order.rend());
  std::int64_t last_term = 0;
  for (const auto& [key, record] : mirror.records()) last_term = std::max(last_term, record.term);
  std::vector<core::Order> orders;
  const EarlierPreemptors preemptors(mirror, gangs);
  Booked booked;
  core::Ledger quota = mirror.queues().unused_quota();
  for (const auto& [released, term, key] : order) {
    core::WorkloadState gang = *gangs.at(key);
    const Members& members = mirror.members(gang.workload->uid);
    auto& adoption = std::get<core::GangOrder>(
        orders.emplace_back(adoption_of_record(mirror, mirror.records().at(key), gang)));
    preemptors.complete(mirror.records().at(key), adoption);
    if (adoption.admission && adoption.evicting && released) add_quota(*adoption.admission, quota);
    if (!adoption.admission || adoption.evicting) continue;
    const auto held = std::make_shared<core::Admission>(
        core::with_all_runs(*gang.workload, {}, *adoption.admission));
    if (complete_admission(mirror, gang, *held)) adoption.admission = held;
    adoption.reason = core::EvictionReason::kWithdrawn;
    const core::GangProgress& progress = mirror.records().at(key).progress;
    const bool has_begun = released || progress.ran;
    if (has_begun && !adoption.shed && profile.open_slots != config::OpenSlots::kMove)
      open_broken_slots(mirror, gang, *held, progress, profile, now, adoption);
    const core::Admission& kept =
        adoption.admission->has_open_slots() && !released ? *adoption.admission : *held;
    // A deposed leader may have written it after its successor gave the quota to another gang.
    const bool may_be_late = !released && term < last_term;
    const bool has_quota = add_quota(*held, quota);
    adoption.evicting = (may_be_late && (!has_begun || !has_quota)) ||
                        !book(kept, members, mirror.nodes(), has_begun, booked);
  }
  adopt_from_predecessors(mirror, gangs, orders);
  return orders;
}

void StandIns::add(const std::unordered_map<std::string, live::GangPtr>& gangs,
                   const std::map<std::string, std::string>& unavailable) {
  for (const auto& [key, record] : mirror_.records()) {
    if (gangs.contains(key)) continue;
    const live::ApiKind* kind = live::find_api_kind(
        ingest::split_api_version(record.owner.api_version).group, record.owner.kind);
    if (kind == nullptr || !unavailable.contains(kind->resource())) continue;
    const auto workload = stand_in_for(Name::of_key(key), record);
    if (!workload) continue;
    mirror_.set_stand_in(Name::of_key(key), true);
    feed_.put(live::workload_kind().key(workload->namespace_name, workload->name),
              workloads_[key] = *workload, Feed::Urgency::kSoon);
  }
}

void StandIns::follow(const Name& record, std::int64_t term) {
  const GangRecord* current = mirror_.record(record);
  if (current != nullptr && current->has_admission && current->term != term &&
      !current->owner.kind.empty())
    return;
  if (ending_.insert(workloads_.extract(record.key())).inserted)
    mirror_.set_stand_in(record, false);
}

void StandIns::sweep() {
  std::erase_if(ending_, [&](const auto& each) {
    const auto& [key, workload] = each;
    const Members& pods = mirror_.released(Name::of_key(key)).live;
    if (std::any_of(pods.begin(), pods.end(), [](const auto& pod) { return pod.second->stale; }))
      return false;
    feed_.erase(live::workload_kind().key(workload.namespace_name, workload.name), workload,
                Feed::Urgency::kSoon);
    return true;
  });
}

}  // namespace tessera::kubernetes
