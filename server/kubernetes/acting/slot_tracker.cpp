// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/slot_tracker.h"

#include "ingest/kinds/registry.h"
#include "server/kubernetes/reading/constraints.h"

namespace tessera::kubernetes {
namespace {

/// It keeps the requirements that the scheduler has added to all terms, such as a node pool.
core::ShapePtr shape_on_own_nodes(const Pod& pod) {
  const auto shape = std::make_shared<core::PodShape>(*pod.shape);
  const auto terms = std::exchange(shape->filter.required, pod.own_nodes);
  if (!terms || terms->empty()) return shape;
  for (const topology::LabelRequirement& rule : terms->front().expressions) {
    const auto has_rule = [&](const topology::NodeSelectorTerm& term) {
      return std::count(term.expressions.begin(), term.expressions.end(), rule) > 0;
    };
    if (std::all_of(terms->begin(), terms->end(), has_rule))
      core::require_label(rule, shape->filter);
  }
  return shape;
}

/// Returns by pod set how many ranks no longer count as finished, or nothing if there are none.
std::vector<std::int64_t> restarted_ranks(const core::WorkloadState& gang,
                                          const core::GangFacts& now) {
  if (finished_in(now) >= finished_in(gang.facts)) return {};
  std::vector<std::int64_t> ranks;
  for (const solver::PodSet& pods : gang.workload->gang.pod_sets)
    ranks.push_back(std::max<std::int64_t>(
        0, gang.facts.finished_of(pods.name).count - now.finished_of(pods.name).count));
  return ranks;
}

std::uint32_t selectors_of(const core::GangProgress& progress, const solver::PodSet& pods) {
  const auto found = progress.selectors.find(pods.name);
  return found == progress.selectors.end() ? 0 : found->second;
}

}  // namespace

void SlotTracker::note_pod(const std::string& name) {
  if (!is_partial_) return;
  other_pods_.insert(name);
  if (auto slot = steady_.extract(name)) {
    --steady_counts_[slot.mapped().pod_set];
    other_slots_.push_back(std::move(slot.mapped()));
  }
}

bool SlotTracker::review(const core::WorkloadState& gang, const core::Admission& held, bool began,
                         const core::GangProgress& progress,
                         std::vector<std::string> avoided_nodes) {
  view_.workload = gang.workload.get();
  view_.began = began;
  view_.has_run = progress.ran;
  view_.size = progress.size;
  view_.restarts_slices = progress.ran &&
                          mirror_.profile().open_slots != config::OpenSlots::kMove &&
                          gang.facts.repair.stage != core::RepairTerms::Stage::kOverdue &&
                          !ingest::control_of(*gang.workload).has_stable_pods;
  view_.avoided_nodes = std::move(avoided_nodes);
  if (is_partial_) look(gang, progress);
  // A pod can become ready or unready without a change of what its budget allows.
  const auto has_budget = [&](const Pod* pod) { return mirror_.has_budget(*pod); };
  if (is_partial_ &&
      (!facts_.budgets.empty() || std::any_of(pods_.begin(), pods_.end(), has_budget)))
    facts_.budgets = budgets_of(mirror_, gang);
  const bool is_whole = !is_partial_ || result_.needs_whole_view;
  if (is_whole) {
    start_over(gang, held);
    look(gang, progress);
  }
  is_partial_ = !result_.needs_whole_view;
  if (is_partial_) set_steady_aside();
  return is_whole;
}

const std::vector<core::Slot>& SlotTracker::with_adopted(const core::WorkloadState& gang,
                                                         const core::Admission& held) {
  reset();
  review(gang, held, true, {}, {});
  reset();
  return result_.slots;
}

void SlotTracker::start_over(const core::WorkloadState& gang, const core::Admission& held) {
  const Job* job = mirror_.job(*gang.workload);
  places_.emplace(gang);
  facts_ = facts_of(mirror_, gang, true);
  steady_.clear();
  steady_counts_.assign(held.pod_sets.size(), 0);
  other_slots_ = core::slots_of(held);
  hosts_.clear();
  for (const core::Slot& slot : other_slots_) hosts_.insert(slot.host);
  other_pods_.clear();
  for (const auto& [name, pod] : mirror_.members(gang.workload->uid))
    other_pods_.insert(other_pods_.end(), name);
  view_.facts = &facts_;
  view_.flavors.clear();
  for (const core::PodSetAssignment& each : held.pod_sets)
    view_.flavors.push_back(mirror_.queues().filter_of(each));
  view_.node_of = mirror_.nodes().by_host();
  view_.sheds = gang.shed != nullptr;
  view_.tolerated_cordons = mirror_.profile().tolerated_cordons;
  // A Job never runs a finished index again. Its count falls only when it is scaled up.
  const bool may_restart_ranks = job != nullptr && job->control->completions == nullptr &&
                                 mirror_.profile().open_slots != config::OpenSlots::kMove;
  view_.restarted_ranks =
      may_restart_ranks ? restarted_ranks(gang, facts_) : std::vector<std::int64_t>();
  view_.takes_turns = job == nullptr || !(job->control->has_stable_pods ||
                                          (job->completions.indexed && !job->completions.in_turns));
}

void SlotTracker::look(const core::WorkloadState& gang, const core::GangProgress& progress) {
  const Members& members = mirror_.members(gang.workload->uid);
  view_.slots = other_slots_;
  view_.left_out = steady_counts_;
  steady_in_view_ = std::ssize(steady_);
  view_.pods.clear();
  pods_.clear();
  outsiders_.clear();
  occupied_.clear();
  std::erase_if(other_pods_, [&](const std::string& name) {
    const auto found = members.find(name);
    if (found != members.end()) observe(*found->second);
    return found == members.end();
  });
  compare_selectors(gang, progress);
  std::unordered_map<topology::Symbol, topology::Amounts> taken;
  view_.take_room = [&](std::size_t i, topology::Symbol host) {
    const Pod& pod = *pods_[i];
    const std::string node = mirror_.nodes().of_host(host);
    const PodRoom room = room_for_pod(mirror_, pod, node, taken[host]);
    if (room.space != core::NodeSpace::kNever) taken[host].add(needs_of(pod));
    // The victims for the last pod of a node also make room for the earlier ones.
    if (!room.victims.empty() || room.is_outranked) occupied_[node] = room;
    return room.space;
  };
  result_ = core::review_slots(view_);
  view_.take_room = nullptr;
}

/// While no pod of a pod set waits, a gang in repair keeps the answer that began the repair.
void SlotTracker::compare_selectors(const core::WorkloadState& gang,
                                    const core::GangProgress& progress) {
  const std::vector<solver::PodSet>& pod_sets = gang.workload->gang.pod_sets;
  view_.same_selectors.assign(pod_sets.size(), progress.ran && gang.in_repair);
  std::vector<bool> has_changed(pod_sets.size());
  for (std::size_t i = 0; progress.ran && i < pods_.size(); ++i) {
    const Pod& pod = *pods_[i];
    const std::size_t p = view_.pods[i].pod_set;
    if (pod.released() || p == core::kNoPosition) continue;
    const bool avoids_other_pods = pod.is_outranked || !pod.repelled_by.empty();
    if (avoids_other_pods || pod.selectors != selectors_of(progress, pod_sets[p]))
      has_changed[p] = true;
    view_.same_selectors[p] = !has_changed[p];
  }
}

void SlotTracker::note_selectors(core::GangProgress& progress) const {
  constexpr std::size_t kMostPodSets = 1024;  // The Gang records them.
  const std::vector<solver::PodSet>& pod_sets = view_.workload->gang.pod_sets;
  std::vector<std::int64_t> unused(pod_sets.size());
  for (const core::Slot& slot : result_.slots) ++unused[slot.pod_set];
  std::map<std::size_t, std::set<std::uint32_t>> hashes;  // of the pod sets that have another one
  for (std::size_t i = 0; i < pods_.size(); ++i) {
    const std::size_t p = view_.pods[i].pod_set;
    if (p == core::kNoPosition || result_.slot_of[i] == core::kNoPosition || !pods_[i]->runs())
      continue;
    --unused[p];
    if (pods_[i]->selectors != selectors_of(progress, pod_sets[p])) hashes.try_emplace(p);
  }
  std::erase_if(hashes, [&](const auto& each) { return unused[each.first] > 0; });
  if (hashes.empty()) return;
  for (const auto& [name, pod] : mirror_.members(view_.workload->uid)) {
    const auto own = hashes.find(places_->of(*pod).first);
    if (own != hashes.end() && pod->runs()) own->second.insert(pod->selectors);
  }
  for (const auto& [p, own] : hashes) {
    progress.selectors.erase(pod_sets[p].name);
    if (own.size() == 1 && *own.begin() != 0 && progress.selectors.size() < kMostPodSets)
      progress.selectors[pod_sets[p].name] = *own.begin();
  }
}

void SlotTracker::observe(Pod& pod) {
  using enum core::ObservedPod::State;
  const auto [pod_set, rank] = places_->of(pod);
  if (pod.terminating && !pod.released()) return;
  // When a Job gets a pod for each index, the gang has its new size only a moment later.
  const bool is_out_of_range = rank < 0 && !view_.takes_turns && !pod.runs_in_turn &&
                               label_in(pod.labels, ingest::control_of(*view_.workload).rank_label);
  const bool has_no_leaf = pod_set == core::kNoPosition && !view_.has_fixed_ranks() &&
                           view_.workload->gang.groups.size() > 1;
  if (pod.overdue || is_out_of_range || has_no_leaf) return outsiders_.push_back(&pod);
  core::ObservedPod seen{pod.terminating     ? kTerminating
                         : pod.released()    ? kReleased
                         : pod.claim.empty() ? kWaiting
                                             : kReleasing,
                         pod_set, rank, pod.shape};
  if (const topology::NodeRecord* node = mirror_.nodes().find(pod.used_node()))
    seen.host = node->hostname();
  seen.held = seen.state == kWaiting &&
              (!pod.other_gates.empty() || !refusal_of(pod, *view_.workload).empty());
  if (pod.own_nodes) {
    seen.shape = shape_on_own_nodes(pod);
    seen.has_own_nodes = true;
  }
  view_.pods.push_back(std::move(seen));
  pods_.push_back(&pod);
}

void SlotTracker::set_steady_aside() {
  std::vector<bool> is_steady(view_.slots.size());
  for (std::size_t i = 0; i < pods_.size(); ++i) {
    const std::size_t s = result_.slot_of[i];
    if (s == core::kNoPosition || !pods_[i]->ready || !pods_[i]->bound || pods_[i]->bypassed())
      continue;
    is_steady[s] = true;
    steady_.emplace(pods_[i]->name.name, view_.slots[s]);
    ++steady_counts_[view_.slots[s].pod_set];
    other_pods_.erase(pods_[i]->name.name);
  }
  other_slots_.clear();
  for (std::size_t s = 0; s < is_steady.size(); ++s) {
    if (!is_steady[s]) other_slots_.push_back(view_.slots[s]);
  }
}

/// A pod without a slot is charged only once the scheduler has seen its release. The response to a
/// fence shows a binding that the watch has not delivered yet.
std::vector<const Pod*> pods_to_fence(const SlotTracker& slots) {
  std::vector<const Pod*> pods;
  for (std::size_t i = 0; i < slots.pods().size(); ++i) {
    const Pod* pod = slots.pods()[i];
    if (slots.result().steps[i] == core::PodStep::kFence ||
        (slots.result().slot_of[i] == core::kNoPosition && !pod->claim.empty()))
      pods.push_back(pod);
  }
  std::copy_if(slots.outsiders().begin(), slots.outsiders().end(), std::back_inserter(pods),
               [](const Pod* pod) { return !pod->claim.empty(); });
  return pods;
}

std::vector<core::Slot> slots_used_by(const std::vector<const Pod*>& pods,
                                      const std::vector<core::Slot>& slots, const PodPlaces& places,
                                      const NodeRoom& nodes) {
  std::map<std::string, std::vector<core::Slot>> unused;  // by node
  for (const core::Slot& slot : slots) {
    if (!slot.wanted) unused[nodes.of_host(slot.host)].push_back(slot);
  }
  std::vector<core::Slot> used;
  std::vector<const Pod*> left = pods;
  enum class Match : std::uint8_t { kRank, kPodSet, kNode };
  for (const Match match : {Match::kRank, Match::kPodSet, Match::kNode}) {
    std::erase_if(left, [&](const Pod* pod) {
      const auto place = places.of(*pod);
      std::vector<core::Slot>& here = unused[pod->node];
      const auto slot = std::find_if(here.begin(), here.end(), [&](const core::Slot& each) {
        return match == Match::kNode || (each.pod_set == place.first &&
                                         (match == Match::kPodSet || each.rank == place.second));
      });
      if (slot == here.end()) return false;
      used.push_back(*slot);
      here.erase(slot);
      return true;
    });
  }
  return used;
}

}  // namespace tessera::kubernetes
