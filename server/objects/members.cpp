// SPDX-License-Identifier: Apache-2.0
#include "server/objects/members.h"

#include <map>
#include <unordered_map>

#include "model/resize.h"
#include "server/objects/resizing.h"

namespace tessera::live {
namespace {

struct MemberSet {
  solver::PodSet pods;
  topology::Amounts quota;
};
using MembersByLeaf = std::map<std::string, std::vector<MemberSet>>;

/// A leaf group's first pod set has this name, and the others add a number to it.
std::string base_name(const std::string& leaf) { return leaf.empty() ? "default" : leaf; }

MembersByLeaf members_by_leaf(const core::Workload& workload) {
  MembersByLeaf leaves;
  for (std::uint32_t g = 0; g < workload.gang.groups.size(); ++g) {
    const solver::GangGroup& group = workload.gang.groups[g];
    if (group.end != g + 1) continue;
    std::vector<MemberSet>& own = leaves[base_name(group.name)];
    for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p)
      own.push_back({workload.gang.pod_sets[p], workload.quota_requests[p]});
  }
  return leaves;
}

void write_members(MembersByLeaf leaves, core::Workload& workload) {
  solver::Gang& gang = workload.gang;
  gang.pod_sets.clear();
  workload.quota_requests.clear();
  workload.templates.clear();
  for (std::uint32_t g = 0; g < gang.groups.size(); ++g) {
    solver::GangGroup& group = gang.groups[g];
    group.pods_begin = group.pods_end = static_cast<std::uint32_t>(gang.pod_sets.size());
    if (group.end != g + 1) continue;
    for (MemberSet& each : leaves[base_name(group.name)]) {
      gang.pod_sets.push_back(std::move(each.pods));
      workload.quota_requests.push_back(std::move(each.quota));
      ++group.pods_end;
    }
  }
}

/// Assigns the pods of a reading to the pod sets of an admitted gang, one leaf group at a time.
class MemberAssigner {
 public:
  MemberAssigner(const solver::Gang& kept, const solver::Gang& read, const core::Admission& held,
                 const core::GangFacts& facts)
      : facts_(facts) {
    for (const core::PodSetAssignment& each : held.pod_sets) slots_[each.name] = each.count;
    for (const solver::PodSet& each : kept.pod_sets) pod_set_names_.insert(each.name);
    for (const solver::GangGroup& each : kept.groups) group_names_.insert(each.name);
    for (const solver::PodSet& each : read.pod_sets)
      pod_names_.insert(each.pods.begin(), each.pods.end());
  }

  std::vector<MemberSet> assign(const std::string& leaf, std::vector<MemberSet> kept,
                                const std::vector<MemberSet>& read) {
    for (const MemberSet& each : read) {
      for (const std::string& pod : each.pods.pods) unassigned_.emplace(pod, &each);
    }
    for (MemberSet& each : kept) keep_known_pods(std::move(each));
    for (const Fit fit : {Fit::kSameName, Fit::kSameRequest, Fit::kEmptySlot, Fit::kGrowth}) {
      for (const MemberSet& each : read) add_new_pods(leaf, each, fit);
    }
    kept.clear();
    for (Draft& each : std::exchange(drafts_, {})) kept.push_back(finish(std::move(each)));
    return kept;
  }

 private:
  /// The first three look for an empty slot.
  enum class Fit : std::uint8_t { kSameName, kSameRequest, kEmptySlot, kGrowth };

  struct Draft {
    MemberSet set;
    std::int64_t slots = 0;
    std::set<std::size_t> gone = {};          // The pods at these positions no longer exist.
    std::set<const MemberSet*> sources = {};  // The reading has its pods in these pod sets.

    std::int64_t members() const { return std::ssize(set.pods.pods) - std::ssize(gone); }
    bool takes(const MemberSet& source, Fit fit) const {
      if (fit == Fit::kGrowth)
        return sources.empty() || (sources.size() == 1 && sources.contains(&source));
      if (members() >= slots) return false;
      if (fit == Fit::kEmptySlot) return true;
      return set.pods.request == source.pods.request &&
             (fit == Fit::kSameRequest || set.pods.name == source.pods.name);
    }
  };

  void keep_known_pods(MemberSet set) {
    const std::int64_t slots = slots_[set.pods.name];
    Draft& draft = drafts_.emplace_back(Draft{std::move(set), slots});
    std::vector<std::string>& names = draft.set.pods.pods;
    for (std::size_t i = 0; i < names.size(); ++i) {
      const auto known = unassigned_.extract(names[i]);
      if (known) {
        draft.sources.insert(known.mapped());
        continue;
      }
      draft.gone.insert(i);
      if (pod_names_.contains(names[i])) names[i] = placeholder(draft, i);
    }
  }

  void add_new_pods(const std::string& leaf, const MemberSet& source, Fit fit) {
    for (const std::string& pod : source.pods.pods) {
      if (!unassigned_.contains(pod)) continue;
      auto draft = std::find_if(drafts_.begin(), drafts_.end(),
                                [&](const Draft& each) { return each.takes(source, fit); });
      if (draft == drafts_.end()) {
        if (fit != Fit::kGrowth) return;
        draft = drafts_.emplace(draft);
        draft->set.pods.name = unused_name(leaf);
      }
      unassigned_.erase(pod);
      draft->sources.insert(&source);
      if (draft->gone.empty()) {
        draft->set.pods.pods.push_back(pod);
      } else {
        draft->set.pods.pods[draft->gone.extract(draft->gone.begin()).value()] = pod;
      }
    }
  }

  MemberSet finish(Draft draft) const {
    solver::PodSet& pods = draft.set.pods;
    if (draft.sources.size() == 1) {
      const MemberSet& source = **draft.sources.begin();
      std::tie(pods.request, pods.filter, draft.set.quota) =
          std::tie(source.pods.request, source.pods.filter, source.quota);
    }
    pods.count = std::max(draft.members(), draft.slots) + facts_.finished_of(pods.name).count;
    auto last_gone = draft.gone.rbegin();
    for (std::int64_t size = std::ssize(pods.pods); size > pods.count; --size)
      pods.pods[*last_gone++].clear();
    std::erase(pods.pods, "");
    while (std::ssize(pods.pods) < pods.count)
      pods.pods.push_back(placeholder(draft, pods.pods.size()));
    return std::move(draft.set);
  }

  static std::string placeholder(const Draft& draft, std::size_t position) {
    return draft.set.pods.name + ".missing." + std::to_string(position);
  }

  std::string unused_name(const std::string& leaf) {
    std::string name = leaf;
    for (int n = 2; pod_set_names_.contains(name) || (name != leaf && group_names_.contains(name));
         ++n)
      name = leaf + "-" + std::to_string(n);
    return *pod_set_names_.insert(name).first;
  }

  const core::GangFacts& facts_;
  std::map<std::string, std::int64_t> slots_;
  std::set<std::string> pod_set_names_, group_names_;
  std::set<std::string_view> pod_names_;
  // These two belong to the current leaf group.
  std::unordered_map<std::string_view, const MemberSet*> unassigned_;
  std::vector<Draft> drafts_;
};

}  // namespace

void follow_groups(core::Workload& kept, const core::Workload& read) {
  std::map<std::string, const solver::GangGroup*> before;
  for (const solver::GangGroup& each : kept.gang.groups) before[each.name] = &each;
  std::vector<solver::GangGroup> groups = read.gang.groups;
  for (std::uint32_t g = 0; g < groups.size(); ++g) {
    solver::GangGroup& group = groups[g];
    const auto old = before.find(group.name);
    if (old == before.end()) continue;
    // The reading also lists the pods that run because of this admission.
    if (group.end == g + 1) group.running = old->second->running;
    group.pods_begin = old->second->pods_begin;
    group.pods_end = old->second->pods_end;
  }
  if (groups == kept.gang.groups) return;
  MembersByLeaf leaves = members_by_leaf(kept);
  kept.gang.groups = std::move(groups);
  write_members(std::move(leaves), kept);
}

void follow_members(core::Workload& kept, const core::Workload& read, const core::Admission& held,
                    const core::GangFacts& facts) {
  follow_groups(kept, read);
  MembersByLeaf leaves = members_by_leaf(kept);
  MemberAssigner assigner(kept.gang, read.gang, held, facts);
  for (const auto& [leaf, sets] : members_by_leaf(read))
    leaves[leaf] = assigner.assign(leaf, std::move(leaves[leaf]), sets);
  write_members(std::move(leaves), kept);
}

void restore_pod_sets(core::Workload& workload, const core::Admission& held) {
  const core::Workload read = workload;
  MembersByLeaf leaves = members_by_leaf(read);
  for (auto& [name, sets] : leaves) sets.clear();
  for (const core::PodSetAssignment& each : held.pod_sets) {
    auto leaf = leaves.find(each.name);
    const std::size_t hyphen = each.name.find_last_not_of("0123456789");
    if (leaf == leaves.end() && hyphen != std::string::npos && each.name[hyphen] == '-')
      leaf = leaves.find(each.name.substr(0, hyphen));
    if (leaf == leaves.end()) continue;
    MemberSet& set = leaf->second.emplace_back();
    set.pods.name = each.name;
    if (each.slots.empty()) continue;
    set.pods.request = each.slots[0].charged->request;
    set.quota = each.slots[0].charged->quota;
  }
  write_members(std::move(leaves), workload);
  follow_members(workload, read, held, {});
}

void remove_members(core::Workload& kept, core::Admission& held, const core::Workload& read,
                    std::set<std::string> bound) {
  std::set<std::string> existing = std::move(bound);
  for (const solver::PodSet& each : read.gang.pod_sets)
    existing.insert(each.pods.begin(), each.pods.end());
  std::map<std::string_view, std::int64_t> members;
  for (const solver::GangGroup& each : read.gang.groups)
    members[each.name] = members_of(read.gang, each);
  for (const solver::GangGroup& group : kept.gang.groups) {
    std::int64_t surplus =
        members_of(kept.gang, group) - std::max(group.min_pods, members[group.name]);
    for (std::uint32_t p = group.pods_end; p-- > group.pods_begin;) {
      solver::PodSet& pods = kept.gang.pod_sets[p];
      std::set<std::int64_t> ranks;
      for (std::size_t i = pods.pods.size(); i-- > 0 && std::ssize(ranks) < surplus;) {
        if (existing.contains(pods.pods[i])) continue;
        pods.pods[i].clear();
        ranks.insert(static_cast<std::int64_t>(i));
      }
      std::erase(pods.pods, "");
      pods.count -= std::ssize(ranks);
      surplus -= std::ssize(ranks);
      held.pod_sets[p] = core::without_ranks(held.pod_sets[p], ranks);
    }
  }
}

}  // namespace tessera::live
