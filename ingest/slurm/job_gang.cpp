// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/job_gang.h"

#include <algorithm>
#include <utility>

#include "ingest/drafts/gang_draft.h"
#include "ingest/slurm/job_filter.h"

namespace tessera::ingest::slurm {
namespace {

/// What holds the nodes of a job together.
struct Binding {
  std::optional<Symbol> required, preferred;
  solver::GroupMaxDomains max_domains;
  std::optional<solver::SliceLayer> segment;
  bool spread = false, exclusive = false;
};

/// The finest block or aggregate that Slurm plans for so many nodes; null: there is none.
const Layout::Level* level_for(const Layout& layout, std::int64_t nodes) {
  const auto found = std::find_if(layout.levels.rbegin(), layout.levels.rend(),
                                  [&](const Layout::Level& level) { return level.size >= nodes; });
  return found == layout.levels.rend() ? nullptr : &*found;
}

/// Slurm lets so many nodes touch only the fewest domains of the next smaller size that can hold
/// them (its llblocks). There is no level if the size of the whole already ensures that.
solver::GroupMaxDomains bound_for(const Layout& layout, std::int64_t nodes) {
  const auto smaller = std::find_if(
      layout.levels.begin(), layout.levels.end(),
      [&](const Layout::Level& level) { return level.size > 0 && level.size < nodes; });
  const Layout::Level& level = smaller == layout.levels.end() ? layout.levels.back() : *smaller;
  const Layout::Level* whole = level_for(layout, nodes);
  const std::int64_t most = divided_up(nodes, level.size);
  if (whole != nullptr && whole->size <= most * level.size) return {};
  return {level.label, most};
}

Field segment_field(const Job& job) {
  return {job.takes_default_segment ? "DefSegmentSize" : "--segment", std::to_string(job.segment),
          0};
}

Binding in_blocks(Job& job, const Layout& layout, std::int64_t nodes) {
  const Layout::Level& base = layout.levels.back();
  Binding binding;
  binding.exclusive = job.exclusive_blocks;
  const Layout::Level* whole = level_for(layout, nodes);
  if (job.segment == 0 || job.segment >= nodes) {
    binding.max_domains = bound_for(layout, nodes);
    if (binding.max_domains.level) binding.preferred = base.label;
    if (binding.exclusive && binding.max_domains.level.value_or(base.label) != base.label)
      job.not_honoured.emplace_back("the fewest aggregates of blocks with --exclusive=topo");
  } else {
    const Layout::Level* level =
        job.segment <= base.size + base.spares ? &base : level_for(layout, job.segment);
    if (level == nullptr)
      segment_field(job).refuse("no block size of topology " + layout.name + " is so large");
    const std::int64_t planned = divided_up(job.segment, base.size) * base.size;
    if (level != &base && bound_for(layout, job.segment).level)
      job.not_honoured.emplace_back("the fewest blocks or aggregates for each segment");
    binding.segment = {level->label, job.segment};
    binding.spread = job.spread;
    whole = !job.consolidate ? nullptr
            : job.spread     ? level_for(layout, planned * (nodes / job.segment))
                             : whole;
  }
  if (whole != nullptr) binding.required = whole->label;
  return binding;
}

Binding binding_of(Job& job, const Layout& layout, std::int64_t nodes) {
  if (job.segment > 0 && nodes > job.segment && nodes % job.segment != 0) {
    const std::int64_t fewer = nodes - nodes % job.segment;
    segment_field(job).refuse("must divide the " + std::to_string(nodes) + " nodes: ask for " +
                              std::to_string(fewer) + " or " + std::to_string(fewer + job.segment));
  }
  const bool tree = layout.kind == WrittenLayout::Kind::kTree;
  if (job.switches > 0 && !tree)
    job.not_honoured.emplace_back("--switches without a tree topology");
  if (layout.kind == WrittenLayout::Kind::kBlock) return in_blocks(job, layout, nodes);
  if (job.segment > 0) job.not_honoured.emplace_back("--segment without a block topology");
  if (job.exclusive_blocks)
    job.not_honoured.emplace_back("--exclusive=topo without a block topology");
  Binding binding;
  if (layout.levels.empty()) return binding;
  const Symbol leaf = layout.levels.back().label;
  if (!tree || job.switches == 1 || nodes == 1 || layout.levels.size() == 1) {
    binding.required = leaf;
    return binding;
  }
  binding.preferred = leaf;
  if (layout.forest) binding.required = layout.levels[0].label;
  if (job.switches > 0) binding.max_domains = {leaf, job.switches};
  return binding;
}

/// A group for each segment, or for each block that the job owns.
void add_parts(const Layout& layout, const Binding& binding, solver::Gang& gang) {
  const solver::PodSet all = std::exchange(gang.pod_sets, {})[0];
  const Layout::Level& base = layout.levels.back();
  const solver::SliceLayer unit = binding.segment.value_or(solver::SliceLayer{base.label, 1});
  std::int64_t units = all.count / unit.size;
  std::int64_t parts =
      binding.spread ? units : divided_up(units, std::max<std::int64_t>(1, base.size / unit.size));
  if (parts > kMostSegments)
    Field{"--nodes", std::to_string(all.count), 0}.refuse(
        "makes more than " + std::to_string(kMostSegments) + " groups");
  gang.groups[0].min_children = parts;
  gang.groups[0].end += static_cast<std::uint32_t>(parts);
  if (binding.spread) gang.groups[0].spread.level = unit.level;
  for (std::uint32_t k = 0; parts > 0; ++k, --parts) {
    solver::PodSet& pods = gang.pod_sets.emplace_back(all);
    solver::GangGroup& group = gang.groups.emplace_back();
    pods.name = group.name = (binding.spread ? "segment-" : "block-") + std::to_string(k);
    pods.count = group.min_pods = divided_up(units, parts) * unit.size;
    units -= pods.count / unit.size;
    group.pods_begin = k;
    group.pods_end = k + 1;
    group.end = k + 2;
    group.topology = {gang.groups[0].topology.topology, unit.level, {}};
    if (binding.exclusive) group.exclusive = {unit.level, solver::ExclusiveScope::kEveryone};
  }
}

}  // namespace

solver::Gang gang_of(Job& job, const Layout& layout, solver::PodSet pods,
                     const std::vector<topology::AskedText>& among) {
  const Binding binding = binding_of(job, layout, pods.count);
  const bool in_parts = binding.spread || binding.exclusive;
  const bool two_sets =
      !among.empty() && !in_parts && !binding.segment && !binding.max_domains.level;
  if (!among.empty() && !two_sets)
    job.not_honoured.emplace_back(
        "--nodelist for a part of a job with segments, or with a bound on its blocks or switches");
  if (!in_parts && !two_sets && !binding.max_domains.level &&
      !(binding.required && binding.preferred)) {
    pods.topology.required = binding.required;
    pods.topology.preferred = binding.preferred;
    if (binding.segment) pods.topology.layers = {*binding.segment};
    return {{std::move(pods)}};
  }
  solver::Gang gang{{pods}, std::vector<solver::GangGroup>(1)};
  solver::GangGroup& root = gang.groups[0];
  root.end = 1;
  root.topology = {layout.name, binding.required, binding.preferred};
  if (in_parts) {
    add_parts(layout, binding, gang);
    return gang;
  }
  root.min_pods = pods.count;
  root.max_domains = binding.max_domains;
  if (two_sets) {
    pods.name = "listed";
    gang.pod_sets[0].count -= pods.count = std::ssize(among);
    narrow(pods.filter, topology::LabelOperator::kIn, among);
    narrow(gang.pod_sets[0].filter, topology::LabelOperator::kNotIn, among);
    gang.pod_sets.insert(gang.pod_sets.begin(), std::move(pods));
  }
  root.pods_end = static_cast<std::uint32_t>(gang.pod_sets.size());
  return gang;
}

}  // namespace tessera::ingest::slurm
