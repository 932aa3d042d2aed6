// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/gang_facts.h"

#include <set>

#include "actors/slots/gang_rules.h"
#include "ingest/kinds/registry.h"
#include "ingest/objects/pod_flavors.h"
#include "ingest/workloads/workload_admission.h"
#include "model/slots.h"
#include "topology/nodes/integer.h"

namespace tessera::kubernetes {
namespace {

using RanksByPodSet = std::map<std::string, std::set<std::int64_t>>;

/// The pod sets of a Job divide its indexes in their order.
void add_indexes(const std::string& indexes, const solver::Gang& gang, RanksByPodSet& ranks) {
  const auto ranges = ingest::ranges_in(indexes);
  std::int64_t begin = 0;
  for (const solver::PodSet& pods : gang.pod_sets) {
    for (const auto& [first, last] : ranges) {
      for (std::int64_t i = std::max(first, begin); i <= last && i < begin + pods.count; ++i)
        ranks[pods.name].insert(i - begin);
    }
    begin += pods.count;
  }
}

/// Other kinds than Job may run a finished rank again after an eviction, and do not say what has
/// finished once its pod is deleted.
RanksByPodSet succeeded_ranks(const Mirror& mirror, const core::WorkloadState& gang,
                              const Job* batch_job, bool admitted) {
  RanksByPodSet ranks;
  if (!admitted) return ranks;
  for (const auto& [pod, slot] : mirror.released(record_name(*gang.workload)).succeeded) {
    const std::size_t slash = slot.rfind('/');
    if (const auto rank = topology::parse_integer(slot.substr(slash + 1)); rank >= 0)
      ranks[slot.substr(0, slash)].insert(*rank);
  }
  for (const core::FinishedPods& each : gang.facts.finished) {
    if (batch_job == nullptr) ranks[each.pod_set].insert(each.ranks.begin(), each.ranks.end());
  }
  return ranks;
}

/// A PodGroup has no fixed size, so a new pod does not take the place of one that has succeeded.
std::vector<core::FinishedPods> finished_members(const core::Workload& workload,
                                                 const RanksByPodSet& ranks) {
  std::vector<core::FinishedPods> all;
  for (const auto& [name, own] : ranks) {
    if (ingest::find_pod_set(workload, name) != nullptr)
      all.push_back({name, std::ssize(own), {own.begin(), own.end()}});
  }
  return all;
}

std::vector<core::FinishedPods> finished_pods(const Mirror& mirror, const core::WorkloadState& gang,
                                              bool admitted) {
  const std::vector<solver::PodSet>& pod_sets = gang.workload->gang.pod_sets;
  const Job* job = mirror.job(*gang.workload);
  if (job != nullptr && job->control->completions == nullptr) job = nullptr;
  const auto completions = job == nullptr ? ingest::Completions() : job->completions;
  RanksByPodSet ranks = succeeded_ranks(mirror, gang, job, admitted);
  if (gang.workload->is_made_of_pods()) return finished_members(*gang.workload, ranks);
  if (ranks.empty() && completions.left == INT64_MAX && completions.indexes.size() <= 1) return {};
  const PodPlaces places(gang);
  std::vector<std::int64_t> live(pod_sets.size());
  for (const auto& [name, pod] : mirror.members(gang.workload->uid)) {
    const auto [p, rank] = places.of(*pod);
    if (p == core::kNoPosition || pod->terminating) continue;
    ++live[p];
    ranks[pod_sets[p].name].erase(rank);
  }
  add_indexes(completions.indexes, gang.workload->gang, ranks);
  std::vector<core::FinishedPods> all;
  for (std::size_t p = 0; p < pod_sets.size(); ++p) {
    const solver::PodSet& pods = pod_sets[p];
    const std::set<std::int64_t>& own = ranks[pods.name];
    core::FinishedPods finished{pods.name, 0, {own.begin(), own.lower_bound(pods.count)}};
    if (!completions.in_turns)
      finished.count = std::min(std::ssize(finished.ranks),
                                completions.indexed ? pods.count : pods.count - live[p]);
    finished.count = std::max<std::int64_t>({0, finished.count, pods.count - completions.left});
    if (finished.count > 0 || !finished.ranks.empty()) all.push_back(std::move(finished));
  }
  std::sort(all.begin(), all.end(),
            [](const auto& a, const auto& b) { return a.pod_set < b.pod_set; });
  return all;
}

/// Returns true if the gang waits for quota that its queue has lent, or that a lower priority has.
bool could_evict_for_quota(const Mirror& mirror, const core::WorkloadState& gang,
                           bool outranks_others) {
  using enum core::PreemptionPolicy::Whom;
  const bool is_lent = gang.reason == core::Reason::kQuotaParent;
  const core::PlanQueue* queue = mirror.queues().find(gang.cluster_queue);
  if (queue == nullptr || (!is_lent && gang.reason != core::Reason::kQuota)) return false;
  return (is_lent && queue->preemption.within_cohort != kNever) ||
         (outranks_others && queue->preemption.within_queue != kNever);
}

/// Returns true if the pods select a usable node whose taints they all tolerate, or if `tolerated`
/// is false, one that has a taint which they do not tolerate.
bool selects_node(const Mirror& mirror, const solver::PodSet& pods, bool tolerated) {
  topology::Toleration everything;
  everything.op = topology::TolerationOperator::kExists;
  const auto tolerates = [&](const topology::Taint& taint) {
    return mirror.queues().tolerates(taint, pods.filter);
  };
  return mirror.nodes().any_of([&](const topology::NodeRecord& node) {
    return node.usable() && std::ranges::all_of(node.taints, tolerates) == tolerated &&
           topology::test_node(node, pods.filter, {everything}).cause ==
               topology::FilterCause::kNone;
  });
}

bool selects_tainted_node(const Mirror& mirror, const solver::PodSet& pods) {
  return selects_node(mirror, pods, false);
}

/// Returns true if the pods cannot start without a toleration, however much room there is.
bool lacks_toleration(const Mirror& mirror, const solver::PodSet& pods) {
  const auto has_closed_nodes = [&](const topology::Amount& each) {
    const topology::Taint* taint = mirror.nodes().taint_with_key(each.resource);
    return taint != nullptr && !mirror.queues().tolerates(*taint, pods.filter);
  };
  return std::ranges::any_of(pods.request, has_closed_nodes) ||
         (!selects_node(mirror, pods, true) && selects_tainted_node(mirror, pods));
}

}  // namespace

PodPlaces::PodPlaces(const core::WorkloadState& gang) : workload_(gang.workload) {
  const std::vector<solver::PodSet>& all = workload_->gang.pod_sets;
  for (std::size_t p = 0; p < all.size(); ++p) {
    // The pod sets of a pod group have no lasting names.
    if (!gang.of_pods) pod_sets_.emplace(all[p].name, p);
    std::int64_t rank = 0;
    for (const std::string& pod : all[p].pods) named_.try_emplace(pod, p, rank++);
  }
}

std::pair<std::size_t, std::int64_t> PodPlaces::of(const Pod& pod) const {
  if (const auto named = named_.find(pod.name.name); named != named_.end()) return named->second;
  if (const auto known = pod_sets_.find(pod.pod_set); known != pod_sets_.end())
    return {known->second, pod.rank};
  const bool needs_leaf = workload_->is_made_of_pods() && workload_->gang.groups.size() > 1;
  return {workload_->gang.pod_sets.size() == 1 && !needs_leaf ? 0 : core::kNoPosition, -1};
}

const Job* suspendable_job(const Mirror& mirror, const core::Workload& workload) {
  const Job* job = mirror.job(workload);
  return job != nullptr && job->suspendable && workload.origin.replica.empty() ? job : nullptr;
}

bool needs_its_pods(const Mirror& mirror, const core::WorkloadState& gang, bool outranks_others) {
  if (gang.reason == core::Reason::kGated) return gang.workload->held_by_template;
  if (ingest::control_of(*gang.workload).may_lack_gate) return false;
  const std::vector<solver::PodSet>& pod_sets = gang.workload->gang.pod_sets;
  if (gang.reason == core::Reason::kNodeSelector || gang.reason == core::Reason::kAffinity)
    return std::ranges::any_of(pod_sets, std::bind_front(selects_tainted_node, std::cref(mirror)));
  if (gang.reason != core::Reason::kTopologyFit &&
      !could_evict_for_quota(mirror, gang, outranks_others))
    return gang.reason == core::Reason::kTaint;
  return std::ranges::any_of(pod_sets, std::bind_front(lacks_toleration, std::cref(mirror)));
}

const Pod* dead_pod_of(const Mirror& mirror, const core::Workload& workload) {
  if (workload.origin.kind != "Pod") return nullptr;
  const Members& members = mirror.members(workload.uid);
  return members.size() == 1 && members.begin()->second->abandoned ? members.begin()->second
                                                                   : nullptr;
}

bool makes_all_pods_at_once(const core::Workload& workload) {
  return ingest::control_of(workload).makes_all_pods_at_once;
}

bool lacks_pods(const Mirror& mirror, const core::WorkloadState& gang,
                const core::GangFacts& facts) {
  if (const Job* job = mirror.job(*gang.workload); job != nullptr && job->suspended) return false;
  const PodPlaces places(gang);
  std::vector<std::int64_t> pods(gang.workload->gang.pod_sets.size());
  for (const auto& [name, pod] : mirror.members(gang.workload->uid)) {
    if (pod->terminating) continue;
    if (!makes_all_pods_at_once(*gang.workload)) return false;
    if (const std::size_t p = places.of(*pod).first; p != core::kNoPosition) ++pods[p];
  }
  return !core::meets_minimum(gang.workload->gang, facts, pods);
}

bool awaits_its_pods(const Mirror& mirror, const core::WorkloadState& gang,
                     const core::GangFacts& facts) {
  const Members& members = mirror.members(gang.workload->uid);
  const bool is_held_up =
      gang.in_repair && std::any_of(members.begin(), members.end(),
                                    [](const auto& each) { return each.second->abandoned; });
  return (gang.requeues > 0 || is_held_up) && lacks_pods(mirror, gang, facts);
}

bool lacks_pods_to_grow(const Mirror& mirror, const core::WorkloadState& gang,
                        const core::GangFacts& facts, std::int64_t slots) {
  if (slots >= gang.workload->total_pods() - finished_in(facts)) return false;
  const Members& members = mirror.members(gang.workload->uid);
  const auto pods = std::count_if(members.begin(), members.end(),
                                  [](const auto& each) { return !each.second->terminating; });
  return pods <= slots || lacks_pods(mirror, gang, facts);
}

bool complete_admission(const Mirror& mirror, const core::WorkloadState& gang,
                        core::Admission& admission) {
  bool changed = false;
  if (mirror.queues().awaits_flavors()) {
    const PodPlaces places(gang);
    for (const auto& [name, pod] : mirror.members(gang.workload->uid)) {
      const std::size_t p = places.of(*pod).first;
      if (p >= admission.pod_sets.size()) continue;
      core::PodSetAssignment& held = admission.pod_sets[p];
      if (held.slots.empty() || !held.flavors.empty()) continue;
      held.flavors = ingest::flavors_in(pod->charge.flavors);
      held.usage = core::usage_of(held.slots, held.flavors);
      changed = changed || !held.flavors.empty();
    }
  }
  return mirror.queues().complete(*gang.workload, mirror.nodes().by_host(), admission) || changed;
}

std::int64_t labeled_limit(const Mirror& mirror, const core::Workload& workload) {
  if (workload.limit == 0) return 0;
  if (const Job* job = mirror.job(workload); job != nullptr && job->max_exec_time > 0)
    return job->max_exec_time;
  const Members& members = mirror.members(workload.uid);
  if (members.empty()) return 0;
  return core::limit_of_seconds(topology::parse_integer(
      label_in(members.begin()->second->labels, kMaxExecTimeLabel).value_or("")));
}

bool has_time_limit(const core::WorkloadState& gang) {
  return gang.workload->limit > 0 || gang.facts.enforced_limit(0) > 0;
}

std::vector<core::BudgetUse> budgets_of(const Mirror& mirror, const core::WorkloadState& gang) {
  const core::Workload& workload = *gang.workload;
  std::vector<core::BudgetUse> all;
  std::set<const Pod*> covered;
  for (const auto& [name, budget] : mirror.budgets(workload.namespace_name)) {
    core::BudgetUse use{Name{workload.namespace_name, name}.key(), core::BudgetUse::kShared, 0,
                        suspendable_job(mirror, workload) != nullptr,
                        mirror.options().reclaim_ignores_budgets};
    for (const auto& [own, pod] : mirror.members(workload.uid)) {
      if (!pod->runs() || !budget.covers(*pod)) continue;
      // The eviction API refuses every pod that has several budgets.
      const bool has_other_budget = !covered.insert(pod).second;
      if (has_other_budget) use.allowed = 0;
      use.pods += has_other_budget || budget.guards(*pod) ? 1 : 0;
    }
    use.is_exceeded = has_time_limit(gang) && forbids_stop(mirror, use);
    if (use.pods > 0) all.push_back(std::move(use));
  }
  return all;
}

bool forbids_stop(const Mirror& mirror, const core::BudgetUse& budget) {
  return !budget.can_suspend && budget.pods > budget.allowed_by(mirror.budget_counts());
}

std::int64_t finished_in(const core::GangFacts& facts) {
  std::int64_t pods = 0;
  for (const core::FinishedPods& each : facts.finished) pods += each.count;
  return pods;
}

core::GangFacts facts_of(const Mirror& mirror, const core::WorkloadState& gang, bool admitted) {
  core::GangFacts facts{finished_pods(mirror, gang, admitted)};
  if (mirror.is_terminating(gang.workload->namespace_name))
    facts.held_by = "the deletion of its namespace";
  facts.never_preempts =
      admitted ? gang.admission && lacks_pods_to_grow(mirror, gang, facts, gang.admission->pods())
               : lacks_pods(mirror, gang, facts);
  facts.suspect_nodes = gang.facts.suspect_nodes;
  if (!admitted) return facts;
  facts.budgets = budgets_of(mirror, gang);
  // The gang may have got reserved nodes because of its limit, so its owner cannot raise that.
  facts.admitted_limit = gang.facts.admitted_limit;
  facts.max_exec_time = gang.facts.max_exec_time > 0 ? gang.facts.max_exec_time
                                                     : labeled_limit(mirror, *gang.workload);
  return facts;
}

}  // namespace tessera::kubernetes
