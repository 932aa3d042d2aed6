// SPDX-License-Identifier: Apache-2.0
#include "model/slots.h"

#include <unordered_map>
#include <unordered_set>

namespace tessera::core {
namespace {

void append_slot(std::int64_t rank, const ShapePtr& charged, const ShapePtr& wanted,
                 std::vector<SlotRun>& runs) {
  if (runs.empty() || runs.back().rank + runs.back().count != rank ||
      !same_shape(runs.back().charged, charged) || !same_shape(runs.back().wanted, wanted))
    runs.push_back({rank, 0, charged, wanted});
  ++runs.back().count;
}

void add_missing_runs(const PodShape& shape, const FinishedPods& finished, PodSetAssignment& held) {
  std::int64_t missing = held.names_hosts() ? held.count - pods_in(held.slots) : 0;
  if (missing <= 0) return;
  std::unordered_set<std::int64_t> taken;
  for (const SlotRun& run : held.slots) {
    for (std::int64_t i = 0; i < run.count; ++i) taken.insert(run.rank + i);
  }
  const ShapePtr charged = charge_for(shape);
  for (std::int64_t rank = 0; missing > 0; ++rank) {
    if (taken.contains(rank) || finished.has(rank)) continue;
    append_slot(rank, charged, nullptr, held.slots);
    --missing;
  }
}

}  // namespace

std::vector<Slot> slots_of(const Admission& admission) {
  std::vector<Slot> slots;
  for (std::size_t p = 0; p < admission.pod_sets.size(); ++p) {
    const PodSetAssignment& held = admission.pod_sets[p];
    auto run = held.slots.begin();
    std::int64_t used = 0;
    for (const DomainList::Domain domain : held.domains) {
      for (std::int64_t i = 0; i < domain.pods && run != held.slots.end(); ++i) {
        slots.push_back({p, run->rank + used, domain.values.back(), run->charged, run->wanted});
        if (++used < run->count) continue;
        ++run;
        used = 0;
      }
    }
  }
  return slots;
}

Admission with_slots(const Admission& like, std::vector<Slot> slots) {
  std::stable_sort(slots.begin(), slots.end(), [](const Slot& a, const Slot& b) {
    return std::tie(a.pod_set, a.rank) < std::tie(b.pod_set, b.rank);
  });
  Admission out{like.cluster_queue, {}};
  auto slot = slots.begin();
  for (const PodSetAssignment& old : like.pod_sets) {
    const std::size_t p = out.pod_sets.size();
    PodSetAssignment& held = out.pod_sets.emplace_back();
    held.name = old.name;
    while (slot != slots.end() && slot->pod_set == p) {
      const auto first = slot;
      for (; slot != slots.end() && slot->pod_set == p && slot->host == first->host; ++slot)
        append_slot(slot->rank, slot->charged, slot->wanted, held.slots);
      held.domains.add({&first->host, 1}, slot - first);
    }
    held.count = pods_in(held.slots);
    if (held.count == 0) continue;
    held.flavors = old.flavors;
    held.levels = {topology::hostname_label()};
    held.usage = usage_of(held.slots, held.flavors);
  }
  return out;
}

Admission with_all_runs(const Workload& workload, const GangFacts& facts, const Admission& held) {
  std::unordered_map<std::string_view, const PodSetAssignment*> assigned;
  for (const PodSetAssignment& each : held.pod_sets) assigned.emplace(each.name, &each);
  Admission out{held.cluster_queue, {}};
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    const Amounts& quota = workload.quota_requests[out.pod_sets.size()];
    PodSetAssignment& own = out.pod_sets.emplace_back();
    if (const auto found = assigned.find(pods.name); found != assigned.end()) own = *found->second;
    own.name = pods.name;
    add_missing_runs({pods.request, quota}, facts.finished_of(pods.name), own);
  }
  return out;
}

std::vector<SlotRun> runs_between(std::span<const SlotRun> runs, std::int64_t begin,
                                  std::int64_t end) {
  std::vector<SlotRun> part;
  std::int64_t position = 0;
  for (const SlotRun& run : runs) {
    const std::int64_t from = std::max(begin, position), to = std::min(end, position + run.count);
    if (from < to) part.push_back({run.rank + from - position, to - from, run.charged, run.wanted});
    position += run.count;
  }
  return part;
}

std::int64_t pods_in(std::span<const SlotRun> runs) {
  std::int64_t pods = 0;
  for (const SlotRun& run : runs) pods += run.count;
  return pods;
}

Amounts usage_of(std::span<const SlotRun> runs, const ResourceFlavors& flavors) {
  Amounts all, usage;
  if (runs.empty()) return usage;
  for (const SlotRun& run : runs) all.add(run.charged->quota.times(run.count));
  all.set(topology::pods_resource(), pods_in(runs));
  for (const auto& [resource, amount] : all) {
    if (flavors.has(resource)) usage.set(resource, amount);
  }
  return usage;
}

bool exceeds(const Amounts& asked, const Amounts& granted) {
  return std::any_of(asked.begin(), asked.end(), [&](const topology::Amount& each) {
    return each.value > granted.get(each.resource);
  });
}

Amounts excess_over(const Amounts& asked, const Amounts& granted) {
  Amounts excess;
  for (const auto& [resource, amount] : asked) {
    if (amount > granted.get(resource)) excess.set(resource, amount - granted.get(resource));
  }
  return excess;
}

ShapePtr charge_for(const PodShape& shape) {
  return std::make_shared<PodShape>(PodShape{shape.request, shape.quota});
}

ShapePtr with_unknown_filter(PodShape shape) {
  shape.filter = {};
  shape.filter.required.emplace(1);
  return std::make_shared<PodShape>(std::move(shape));
}

bool has_unknown_filter(const PodShape& shape) {
  return shape.filter == with_unknown_filter({})->filter;
}

void avoid_nodes(const std::vector<std::string>& nodes, topology::NodeFilter& filter) {
  if (nodes.empty()) return;
  if (!filter.required) filter.required.emplace(1);
  for (topology::NodeSelectorTerm& term : *filter.required) {
    for (const std::string& node : nodes)
      term.fields.push_back({topology::AskedText("metadata.name"),
                             topology::LabelOperator::kNotIn,
                             {topology::AskedText(node)}});
  }
}

void require_label(const topology::LabelRequirement& rule, topology::NodeFilter& filter) {
  if (!filter.required) filter.required = std::vector{topology::NodeSelectorTerm{{rule}, {}}};
  for (topology::NodeSelectorTerm& term : *filter.required) {
    const bool matches_no_node = term.expressions.empty() && term.fields.empty();
    if (!matches_no_node && std::count(term.expressions.begin(), term.expressions.end(), rule) == 0)
      term.expressions.push_back(rule);
  }
}

void avoid_suspect_nodes(Workload& workload) {
  for (solver::PodSet& pods : workload.gang.pod_sets)
    avoid_nodes(workload.status.suspect_nodes, pods.filter);
}

std::int64_t slice_size(const solver::PodSet& pods) {
  return pods.topology.layers.empty() ? 1 : std::max<std::int64_t>(1, pods.topology.layers[0].size);
}

void leave_out_finished(const GangFacts& facts, const Admission* held, solver::Gang& gang) {
  std::vector<std::int64_t> fewer;
  for (solver::PodSet& pods : gang.pod_sets) {
    const std::size_t p = fewer.size();
    const std::int64_t slice = held == nullptr ? slice_size(pods) : 1;
    const std::int64_t kept =
        held != nullptr && p < held->pod_sets.size() ? held->pod_sets[p].count : 0;
    const std::int64_t count =
        std::max(kept, pods.count - facts.finished_of(pods.name).count / slice * slice);
    fewer.push_back(std::max<std::int64_t>(0, pods.count - count));
    if (std::exchange(pods.count, count) != count) pods.pods.clear();
    if (pods.min_count) pods.min_count = std::min(*pods.min_count, count);
  }
  std::vector<std::int64_t> below(gang.groups.size());
  for (std::size_t g = gang.groups.size(); g-- > 0;) {
    solver::GangGroup& group = gang.groups[g];
    bool has_pods = false;
    for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p) {
      below[g] += fewer[p];
      has_pods = has_pods || gang.pod_sets[p].count > 0;
    }
    group.min_pods =
        std::max<std::int64_t>(has_pods && group.min_pods > 0 ? 1 : 0, group.min_pods - below[g]);
    if (g > 0) below[group.parent] += below[g];
  }
}

}  // namespace tessera::core
