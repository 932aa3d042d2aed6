// SPDX-License-Identifier: Apache-2.0
#include "actors/slots/gang_rules.h"

#include <numeric>
#include <set>

#include "actors/capacity/cluster.h"
#include "topology/nodes/locks.h"

namespace tessera::core {
namespace {

/// Returns for each group whether it and all groups above it are met.
std::vector<bool> met_groups(const solver::Gang& gang, const GangFacts& facts,
                             std::span<const std::int64_t> pods) {
  std::vector<std::int64_t> below(gang.groups.size()), children(gang.groups.size());
  std::vector<bool> met(gang.groups.size());
  for (std::size_t g = met.size(); g-- > 0;) {
    const solver::GangGroup& group = gang.groups[g];
    below[g] += std::ssize(group.running);
    for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p)
      below[g] += pods[p] + facts.finished_of(gang.pod_sets[p].name).count;
    met[g] = below[g] >= group.min_pods && children[g] >= group.min_children;
    if (g == 0 || !met[g]) continue;
    below[group.parent] += below[g];
    ++children[group.parent];
  }
  for (std::size_t g = 1; g < met.size(); ++g) met[g] = met[g] && met[gang.groups[g].parent];
  return met;
}

std::vector<std::uint32_t> groups_of_pod_sets(const solver::Gang& gang) {
  std::vector<std::uint32_t> groups(gang.pod_sets.size());
  for (std::uint32_t g = 0; g < gang.groups.size(); ++g)
    std::fill(groups.begin() + gang.groups[g].pods_begin, groups.begin() + gang.groups[g].pods_end,
              g);
  return groups;
}

std::vector<SharedDomain> shared_domains(const solver::Gang& gang, std::size_t p, std::uint32_t g) {
  const solver::PodSet& pods = gang.pod_sets[p];
  std::vector<SharedDomain> all;
  for (const solver::SliceLayer& layer : pods.topology.layers)
    all.push_back({"slice " + pods.name, layer.level, std::max<std::int64_t>(1, layer.size)});
  if (pods.topology.required)
    all.push_back(
        {pods.unit.empty() ? "set " + pods.name : "unit " + pods.unit, *pods.topology.required});
  for (; gang.is_tree(); g = gang.groups[g].parent) {
    for (const auto& level : {gang.groups[g].topology.required, gang.groups[g].exclusive.level}) {
      if (level) all.push_back({std::to_string(g), *level});
    }
    if (g == 0) break;
  }
  return all;
}

bool has_foreign_taint(const GangView& view, const Slot& slot, const topology::NodeRecord& node) {
  topology::NodeFilter tolerant{slot.wanted->filter.tolerations, {}, {}, {}};
  for (const auto& each : view.workload->gang.pod_sets[slot.pod_set].filter.tolerations) {
    if (!each.seconds) tolerant.tolerations.push_back(each);
  }
  return topology::test_node(node, tolerant, view.flavors[slot.pod_set].tolerations).cause !=
         topology::FilterCause::kNone;
}

bool is_degraded(const GangView& view, const Slot& slot, const topology::NodeRecord& node) {
  const std::vector<std::string>& suspects = view.facts->suspect_nodes;
  const bool rejects_pods =
      std::count(suspects.begin(), suspects.end(), node.name.view()) > 0 ||
      std::count(view.rejecting_hosts.begin(), view.rejecting_hosts.end(), slot.host) > 0;
  return !is_healthy(node) || rejects_pods || has_shrunk(slot, node) ||
         !has_labels_of_flavor(view, slot, node);
}

/// A slot without a charge is that of a rank that had finished.
bool has_larger_pod(const Slot& slot) {
  return !slot.charged->request.empty() && exceeds(slot.wanted->request, slot.charged->request);
}

/// Returns true if the gang is below its minimum without its open slots.
bool lacks_open_slots(const GangView& view, std::span<const Slot> slots) {
  const auto is_open = [](const Slot& slot) { return slot.wanted != nullptr; };
  if (std::none_of(slots.begin(), slots.end(), is_open)) return false;
  std::vector<std::int64_t> sound = view.left_out;
  for (const Slot& slot : slots) sound[slot.pod_set] += is_open(slot) ? 0 : 1;
  return !meets_minimum(view.workload->gang, *view.facts, sound);
}

/// Returns true if all the other slots of a PodGroup run, and are as many as it last ran with. Such
/// a gang has no deadline, so it must be able to grow again in place of its open slots.
bool has_only_a_higher_minimum(const GangView& view, std::int64_t other_slots) {
  const auto is_released = [](const ObservedPod& pod) {
    return pod.state == ObservedPod::State::kReleased;
  };
  const std::int64_t running = std::reduce(view.left_out.begin(), view.left_out.end()) +
                               std::count_if(view.pods.begin(), view.pods.end(), is_released);
  return view.workload->is_made_of_pods() && view.has_run && view.size > 0 &&
         other_slots >= view.size && running >= other_slots;
}

}  // namespace

bool meets_minimum(const solver::Gang& gang, const GangFacts& facts,
                   std::span<const std::int64_t> pods) {
  if (gang.is_tree()) return met_groups(gang, facts, pods)[0];
  return std::equal(pods.begin(), pods.end(), gang.pod_sets.begin(),
                    [&](std::int64_t count, const solver::PodSet& own) {
                      return count >= std::min(own.min_count.value_or(own.count),
                                               own.count - facts.finished_of(own.name).count);
                    });
}

bool has_broken_group(const solver::Gang& gang, const GangFacts& facts,
                      std::span<const std::int64_t> pods, std::span<const std::int64_t> slots) {
  const std::vector<bool> met = met_groups(gang, facts, pods),
                          was_met = met_groups(gang, facts, slots);
  const std::vector<std::uint32_t> groups = groups_of_pod_sets(gang);
  for (std::size_t p = 0; met[0] && p < pods.size(); ++p) {
    if (pods[p] > 0 && was_met[groups[p]] && !met[groups[p]]) return true;
  }
  return false;
}

bool extend_to_whole_groups(const GangView& view, std::span<const Slot> slots,
                            std::vector<bool>& dropped) {
  const solver::Gang& gang = view.workload->gang;
  const auto slice_of = [&](const Slot& slot) {
    return std::pair(slot.pod_set, slot.rank / slice_size(gang.pod_sets[slot.pod_set]));
  };
  std::set<std::pair<std::size_t, std::int64_t>> slices;
  for (std::size_t s = 0; s < slots.size(); ++s) {
    if (dropped[s]) slices.insert(slice_of(slots[s]));
  }
  std::vector<std::int64_t> left = view.left_out;
  for (std::size_t s = 0; s < slots.size(); ++s) {
    dropped[s] = slices.contains(slice_of(slots[s]));
    left[slots[s].pod_set] += dropped[s] ? 0 : 1;
  }
  if (!gang.is_tree()) return meets_minimum(gang, *view.facts, left);
  const std::vector<bool> met = met_groups(gang, *view.facts, left);
  if (!met[0] && has_only_a_higher_minimum(view, std::reduce(left.begin(), left.end())))
    return true;
  const std::vector<std::uint32_t> groups = groups_of_pod_sets(gang);
  for (std::size_t s = 0; s < slots.size(); ++s)
    dropped[s] = dropped[s] || !met[groups[slots[s].pod_set]];
  return met[0];
}

bool has_labels_of_flavor(const GangView& view, const Slot& slot,
                          const topology::NodeRecord& node) {
  const auto& labels = view.flavors[slot.pod_set].node_selector;
  return std::all_of(labels.begin(), labels.end(), [&](const auto& label) {
    return node.labels.find(label.first).value_or(Symbol()).view() == label.second.view();
  });
}

bool has_shrunk(const Slot& slot, const topology::NodeRecord& node) {
  return exceeds(topology::without_locks(slot.charged->request), node.allocatable);
}

OpenCause why_open(const GangView& view, const Slot& open_slot) {
  const topology::NodeRecord* node = view.node_of(open_slot.host);
  if (node == nullptr || node->unschedulable || drain_taint(*node) != nullptr)
    return OpenCause::kGoneNode;
  if (!node->ready) return OpenCause::kBrokenNode;
  // The slot of a rank that had finished has no charge, and names the host of another one.
  if (open_slot.charged->request.empty() && !open_slot.wanted->request.empty())
    return OpenCause::kNoRoom;
  if (has_foreign_taint(view, open_slot, *node)) return OpenCause::kBrokenNode;
  if (is_degraded(view, open_slot, *node)) return OpenCause::kDegradedNode;
  if (has_larger_pod(open_slot)) return OpenCause::kChangedPod;
  const std::size_t p = open_slot.pod_set;
  const topology::FilterCause cause =
      topology::test_node(*node, open_slot.wanted->filter, view.flavors[p].tolerations).cause;
  if (cause == topology::FilterCause::kNone || open_slot.charged->request.empty())
    return OpenCause::kNoRoom;
  const bool has_lost_label = cause != topology::FilterCause::kTaint && view.has_same_selectors(p);
  return has_lost_label ? OpenCause::kDegradedNode : OpenCause::kChangedPod;
}

bool has_changed_pod(const GangView& view, const Slot& slot) {
  return slot.wanted && (has_larger_pod(slot) || why_open(view, slot) == OpenCause::kChangedPod);
}

void note_lost_nodes(const GangView& view, std::span<const Slot> slots, GangCondition& condition) {
  OpenCause worst = OpenCause::kNoRoom;
  for (const Slot& slot : slots) {
    if (slot.wanted) worst = std::max(worst, why_open(view, slot));
  }
  if (worst < OpenCause::kDegradedNode) return;
  condition.lost_node = true;
  condition.lost_for_good = worst == OpenCause::kGoneNode;
  condition.is_only_degraded = worst == OpenCause::kDegradedNode;
}

std::vector<std::vector<SharedDomain>> shared_domains(const solver::Gang& gang) {
  const std::vector<std::uint32_t> groups = groups_of_pod_sets(gang);
  std::vector<std::vector<SharedDomain>> rules(groups.size());
  for (std::size_t p = 0; p < rules.size(); ++p) rules[p] = shared_domains(gang, p, groups[p]);
  return rules;
}

std::vector<SlotAnchor> anchors_of(const solver::Gang& gang, std::span<const Slot> slots) {
  const std::vector<std::vector<SharedDomain>> rules = shared_domains(gang);
  std::map<std::tuple<std::string_view, std::string_view, std::int64_t>, Symbol> kept;
  for (const Slot& slot : slots) {
    for (const SharedDomain& rule : rules[slot.pod_set]) {
      if (!slot.wanted) kept[{rule.level.view(), rule.owner, slot.rank / rule.size}] = slot.host;
    }
  }
  std::vector<SlotAnchor> anchors(slots.size());
  for (std::size_t s = 0; s < slots.size(); ++s) {
    if (!slots[s].wanted) continue;
    for (const SharedDomain& rule : rules[slots[s].pod_set]) {
      const auto host = kept.find({rule.level.view(), rule.owner, slots[s].rank / rule.size});
      if (host == kept.end()) {
        anchors[s].chooses_domain = true;
      } else if (anchors[s].host == Symbol()) {
        std::tie(anchors[s].level, anchors[s].host) = std::tie(rule.level, host->second);
      }
    }
  }
  return anchors;
}

std::vector<SliceRestart> restarting_slices(const GangView& view, const SlotMatching& matching) {
  const std::vector<Slot>& slots = matching.slots;
  const auto runs = [&](std::size_t pod) {
    return pod != kNoPosition && view.pods[pod].state != ObservedPod::State::kWaiting;
  };
  if (!view.restarts_slices || !lacks_open_slots(view, slots) ||
      std::none_of(matching.pod_of.begin(), matching.pod_of.end(), runs))
    return {};
  struct Slice {
    std::vector<std::size_t> slots;
    bool is_open = false, runs = false, is_pinned = false;
  };
  const std::vector<std::vector<SharedDomain>> rules = shared_domains(view.workload->gang);
  std::map<std::tuple<std::string_view, std::string_view, std::int64_t>, Slice> slices;
  for (std::size_t s = 0; s < slots.size(); ++s) {
    const std::size_t pod = matching.pod_of[s];
    for (const SharedDomain& rule : rules[slots[s].pod_set]) {
      Slice& slice = slices[{rule.level.view(), rule.owner, slots[s].rank / rule.size}];
      slice.slots.push_back(s);
      slice.is_open = slice.is_open || slots[s].wanted;
      slice.runs = slice.runs || runs(pod);
      slice.is_pinned = slice.is_pinned || matching.vacating[s] ||
                        (pod != kNoPosition && view.pods[pod].has_own_nodes);
    }
  }
  std::vector<SliceRestart> states(slots.size());
  for (const auto& [key, slice] : slices) {
    if (!slice.is_open || slice.runs) continue;
    for (const std::size_t s : slice.slots)
      states[s] =
          std::max(states[s], slice.is_pinned ? SliceRestart::kPinned : SliceRestart::kMovable);
  }
  return states;
}

std::vector<bool> slots_beside_orphans(const GangView& view, const SlotMatching& matching) {
  const auto is_orphan = [&](const ObservedPod& pod) {
    return pod.state == ObservedPod::State::kReleased && view.node_of(pod.host) == nullptr;
  };
  if (std::ranges::none_of(view.pods, is_orphan)) return {};
  using Domain = std::tuple<std::string_view, std::string_view, std::int64_t>;
  const std::vector<std::vector<SharedDomain>> rules = shared_domains(view.workload->gang);
  const auto domains_of = [&](std::size_t pod_set, std::int64_t rank) {
    std::vector<Domain> domains;
    for (const SharedDomain& rule : rules[pod_set])
      domains.emplace_back(rule.level.view(), rule.owner, rank / rule.size);
    return domains;
  };
  std::set<Domain> undecided;
  for (const ObservedPod& pod : view.pods) {
    for (std::size_t p = 0; is_orphan(pod) && p < rules.size(); ++p) {
      if (pod.pod_set == kNoPosition || pod.pod_set == p)
        undecided.insert_range(domains_of(p, pod.rank));
    }
  }
  const std::vector<Slot>& slots = matching.slots;
  for (std::size_t s = 0; s < slots.size(); ++s) {
    const std::size_t pod = matching.pod_of[s];
    if (pod == kNoPosition || view.pods[pod].state == ObservedPod::State::kWaiting) continue;
    for (const Domain& domain : domains_of(slots[s].pod_set, slots[s].rank))
      undecided.erase(domain);
  }
  std::vector<bool> marked(slots.size());
  for (std::size_t s = 0; s < slots.size(); ++s)
    marked[s] = std::ranges::any_of(domains_of(slots[s].pod_set, slots[s].rank),
                                    [&](const Domain& each) { return undecided.contains(each); });
  return marked;
}

std::map<std::size_t, NodeLabels> disputed_domains(const GangView& view,
                                                   const SlotMatching& matching) {
  struct Vote {
    std::map<std::string_view, std::pair<std::int64_t, std::int64_t>>
        weights;  // running pods and slots
    std::vector<std::size_t> slots;
  };
  const solver::Gang& gang = view.workload->gang;
  const std::vector<std::uint32_t> groups = groups_of_pod_sets(gang);
  std::map<std::size_t, std::vector<SharedDomain>> rules;
  std::map<std::tuple<std::string_view, std::string_view, std::int64_t>, Vote> votes;
  for (std::size_t s = 0; s < matching.slots.size(); ++s) {
    const Slot& slot = matching.slots[s];
    const auto [own, is_new] = rules.try_emplace(slot.pod_set);
    if (is_new) own->second = shared_domains(gang, slot.pod_set, groups[slot.pod_set]);
    const topology::NodeRecord* node = slot.wanted ? nullptr : view.node_of(slot.host);
    const std::size_t pod = matching.pod_of[s];
    for (const SharedDomain& rule : own->second) {
      Vote& vote = votes[{rule.level.view(), rule.owner, slot.rank / rule.size}];
      vote.slots.push_back(s);
      if (node == nullptr) continue;
      auto& [running, all] = vote.weights[node->labels.find(rule.level).value_or(Symbol()).view()];
      running += pod != kNoPosition && view.pods[pod].state != ObservedPod::State::kWaiting ? 1 : 0;
      ++all;
    }
  }
  std::map<std::size_t, NodeLabels> disputed;
  for (auto& [key, vote] : votes) {
    if (vote.weights.size() < 2) continue;
    vote.weights.erase("");
    const auto most =
        std::max_element(vote.weights.begin(), vote.weights.end(),
                         [](const auto& a, const auto& b) { return a.second < b.second; });
    for (const std::size_t s : vote.slots) disputed[s].emplace_back(std::get<0>(key), most->first);
  }
  return disputed;
}

}  // namespace tessera::core
