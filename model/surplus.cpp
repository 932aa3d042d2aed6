// SPDX-License-Identifier: Apache-2.0
#include "model/surplus.h"

#include <unordered_map>

#include "model/slots.h"

namespace tessera::core {
namespace {

using PodsByName = std::unordered_map<std::string_view, std::int64_t>;

PodsByName pods_by_name(const Admission& admission) {
  PodsByName pods;
  for (const PodSetAssignment& each : admission.pod_sets) pods[each.name] = each.count;
  return pods;
}

/// Takes pods off a gang tree while all its groups stay met.
class Shedding {
 public:
  Shedding(const solver::Gang& gang, const Admission& held, std::int64_t wanted)
      : gang_(gang), left_(pods_by_name(held)), pods_(gang.groups.size()), wanted_(wanted) {
    for (std::uint32_t g = 0; g < gang.groups.size(); ++g) {
      count(g, std::ssize(gang.groups[g].running));
      for (std::uint32_t p = gang.groups[g].pods_begin; p < gang.groups[g].pods_end; ++p)
        count(g, left_[gang.pod_sets[p].name]);
    }
  }

  Admission run() {
    const auto groups = static_cast<std::uint32_t>(gang_.groups.size());
    for (std::uint32_t g = groups; g-- > 0;) shed_pods(g);
    std::vector<std::int64_t> children(groups);  // that have pods, or need none
    for (std::uint32_t g = 1; g < groups; ++g) children[gang_.groups[g].parent] += is_met(g);
    for (std::uint32_t g = groups; g-- > 1 && wanted_ > 0;) {
      const std::uint32_t parent = gang_.groups[g].parent;
      if (children[parent] > gang_.groups[parent].min_children && shed_group(g)) --children[parent];
    }
    Admission shed;
    for (const auto& [name, pods] : shed_)
      shed.pod_sets.push_back({std::string(name), pods, {}, {}, {}, {}});
    return shed;
  }

 private:
  void count(std::uint32_t group, std::int64_t pods) {
    for (; group != 0; group = gang_.groups[group].parent) pods_[group] += pods;
    pods_[0] += pods;
  }

  int is_met(std::uint32_t group) const {
    const solver::GangGroup& own = gang_.groups[group];
    return pods_[group] > 0 || (own.min_pods == 0 && own.min_children == 0) ? 1 : 0;
  }

  /// How many pods the group and all above it can spare.
  std::int64_t slack(std::uint32_t group) const {
    const std::int64_t own = pods_[group] - gang_.groups[group].min_pods;
    return group == 0 ? own : std::min(own, slack(gang_.groups[group].parent));
  }

  void shed(std::uint32_t group, const std::string& pod_set, std::int64_t pods) {
    left_[pod_set] -= pods;
    shed_[pod_set] += pods;
    wanted_ -= pods;
    count(group, -pods);
  }

  void shed_pods(std::uint32_t g) {
    const solver::GangGroup& group = gang_.groups[g];
    for (std::uint32_t p = group.pods_end; p-- > group.pods_begin && wanted_ > 0;) {
      const solver::PodSet& pods = gang_.pod_sets[p];
      const std::int64_t slice = slice_size(pods);
      // Whole slices remain, so a smaller last slice goes first.
      const std::int64_t left = left_[pods.name],
                         least = std::max<std::int64_t>(0, left - slack(g));
      const std::int64_t keeps =
          std::max((least + slice - 1) / slice, std::max<std::int64_t>(0, left - wanted_) / slice) *
          slice;
      if (keeps < left) shed(g, pods.name, left - keeps);
    }
  }

  /// Pods that ran before the admission are not the scheduler's to end.
  bool shed_group(std::uint32_t g) {
    const solver::GangGroup& group = gang_.groups[g];
    if (pods_[g] == 0 || pods_[g] > slack(group.parent) ||
        std::any_of(gang_.groups.begin() + g, gang_.groups.begin() + group.end,
                    [](const solver::GangGroup& each) { return !each.running.empty(); }))
      return false;
    for (std::uint32_t below = g; below < group.end; ++below) {
      for (std::uint32_t p = gang_.groups[below].pods_begin; p < gang_.groups[below].pods_end; ++p)
        shed(below, gang_.pod_sets[p].name, left_[gang_.pod_sets[p].name]);
    }
    return true;
  }

  const solver::Gang& gang_;
  PodsByName left_, shed_;
  std::vector<std::int64_t> pods_;  // by group, at or below it
  std::int64_t wanted_;
};

}  // namespace

Admission surplus_of(const Workload& workload, const Admission& held, std::int64_t pods) {
  if (!workload.gang.is_tree() || workload.keeps_surplus || held.is_delayed() ||
      held.has_open_slots())
    return {};
  return last_ranks(held, Shedding(workload.gang, held, pods).run());
}

Admission last_ranks(const Admission& held, const Admission& like) {
  PodsByName wanted = pods_by_name(like);
  Admission last{held.cluster_queue, {}};
  for (const PodSetAssignment& own : held.pod_sets) {
    const std::int64_t count = std::min(own.count, wanted[own.name]);
    if (count <= 0) continue;
    PodSetAssignment& part = last.pod_sets.emplace_back(
        PodSetAssignment{own.name, count, own.flavors, {}, own.levels, {}});
    std::int64_t kept = own.count - count;
    part.slots = runs_between(own.slots, kept, own.count);
    if (const std::int64_t without_run = own.count - pods_in(own.slots); without_run > 0) {
      const Amounts of_runs = usage_of(own.slots, own.flavors);
      for (const auto& [resource, amount] : own.usage)
        part.usage.set(resource, (amount - of_runs.get(resource)) / without_run *
                                     std::min(count, without_run));
    }
    part.usage.add(usage_of(part.slots, own.flavors));
    for (const DomainList::Domain domain : own.domains) {
      if (domain.pods > kept) part.domains.add(domain.values, domain.pods - kept);
      kept = std::max<std::int64_t>(0, kept - domain.pods);
    }
  }
  return last;
}

}  // namespace tessera::core
