// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "solver/lowering/tree_of_gang.h"
#include "solver/packing/tree_state.h"
#include "solver/search/place.h"
#include "solver/trees/place_tree.h"
#include "solver/trees/tree_reasons.h"
#include "tests/support/trees/tree_inventory.h"
#include "tests/support/trees/tree_vector.h"

namespace tessera::test {

using topology::Symbol;

namespace {

solver::TreeOptions options_of(solver::TreePart part, std::int64_t max_steps) {
  solver::TreeOptions out;
  out.part = part;
  out.max_steps = max_steps;
  return out;
}

constexpr const char* kHostLabel = "test.example.com/host";

}  // namespace

struct TreeWorld::Parts {
  TreeVector vector;
  topology::TopologySpec topology, rows{"rows", {{Symbol(TreeVector::kRow), "", ""}}};
  std::unique_ptr<topology::DomainRuns> runs, row_runs;
  std::unique_ptr<topology::DomainTree> hosts;
  std::shared_ptr<const topology::CellMap> cells;
  std::unique_ptr<topology::Capacity> capacity;
  std::map<std::string, std::uint32_t> host_by_name;
  std::vector<topology::CellId> host_cells;

  std::map<std::string, std::vector<std::vector<solver::HostPods>>> held;  // by gang and pod set

  /// Hosts with pods of nobody: all of them, or those that repel.
  solver::HostTest with_pods(bool all) const {
    std::vector<bool> found(vector.nodes.size());
    for (const TreeBound& bound : vector.bound) {
      if (bound.gang.empty() && (all || bound.repels)) found[host_by_name.at(bound.node)] = true;
    }
    return [found](std::uint32_t host) { return found[host]; };
  }

  solver::GangTree pose(const std::string& name, const solver::Gang& gang) {
    solver::TreeOfGang from;
    from.gang = &gang;
    from.topologies = {&topology, &rows};
    from.cluster.runs = {runs.get()};
    if (vector.has_rows) from.cluster.runs.push_back(row_runs.get());
    from.cluster.capacity = capacity.get();
    from.cluster.choice = vector.choice;
    from.cluster.cells = host_cells;
    from.cluster.in_use = with_pods(true);
    if (vector.gpu_quota) from.cluster.quota = {*vector.gpu_quota};
    from.foreign = [this](solver::ExclusiveScope scope) {
      return with_pods(scope == solver::ExclusiveScope::kEveryone);
    };
    for (const solver::GangGroup& group : gang.groups) {
      from.groups.emplace_back().topology = group.topology.topology == rows.name ? 1 : 0;
      for (const std::string& node : group.running)
        from.groups.back().running.push_back(host_by_name.at(node));
    }
    held[name].resize(gang.pod_sets.size());
    for (std::size_t p = 0; p < gang.pod_sets.size(); ++p) {
      from.pod_sets.push_back({{}, held[name][p]});
      const std::int64_t gpus = gang.pod_sets[p].request.get(topology::gpu_resource());
      if (vector.gpu_quota && gpus > 0) from.pod_sets.back().pods.quota.parts = {{0, gpus}};
    }
    return solver::tree_of_gang(from);
  }
};

TreeWorld::TreeWorld(const TreeVector& vector) : parts_(std::make_unique<Parts>()) {
  parts_->vector = vector;
  for (const std::string& label : vector.levels)
    parts_->topology.levels.push_back({Symbol(label), "", ""});
  parts_->runs = std::make_unique<topology::DomainRuns>(parts_->topology, vector.nodes);
  parts_->row_runs = std::make_unique<topology::DomainRuns>(parts_->rows, vector.nodes);
  std::vector<topology::NodeRecord> nodes = vector.nodes;
  for (topology::NodeRecord& node : nodes) node.labels.set(Symbol(kHostLabel), node.name);
  topology::TopologySpec flat;
  flat.levels.push_back({Symbol(kHostLabel), "", ""});
  parts_->hosts = std::make_unique<topology::DomainTree>(
      flat, nodes, std::vector<std::pair<Symbol, Symbol>>{}, false);
  const topology::DomainTree* tree = parts_->hosts.get();
  const std::uint32_t scope = 0;
  parts_->cells = std::make_shared<const topology::CellMap>(
      std::span(&tree, 1), std::span(&scope, 1), static_cast<std::uint32_t>(nodes.size()),
      topology::CellPolicy{});
  parts_->capacity = std::make_unique<topology::Capacity>(parts_->cells, nodes);
  for (std::uint32_t i = 0; i < nodes.size(); ++i) {
    parts_->host_by_name[nodes[i].name.str()] = i;
    parts_->host_cells.push_back(parts_->cells->cells_of_node(topology::NodeId{i}).front());
  }
  for (const TreeBound& bound : vector.bound) {
    parts_->capacity->add_pod(topology::NodeId{parts_->host_by_name.at(bound.node)}, bound.total);
  }
}

TreeWorld::~TreeWorld() = default;

TreeWorld::Result TreeWorld::place(const TreeVectorGang& gang, std::int64_t max_steps) {
  return run(gang, options_of(solver::TreePart::kMinimum, max_steps));
}

TreeWorld::Result TreeWorld::extend(const TreeVectorGang& gang, std::int64_t max_steps) {
  return run(gang, options_of(solver::TreePart::kElastic, max_steps));
}

TreeWorld::Result TreeWorld::place_in_waves(const TreeVectorGang& gang, std::int64_t max_steps,
                                            solver::Workers* workers,
                                            std::function<void(std::size_t)> delay) {
  solver::TreeOptions options = options_of(solver::TreePart::kMinimum, max_steps);
  options.patience = INT32_MIN;  // the first failure starts the waves
  options.workers = workers;
  options.at_start = std::move(delay);
  return run(gang, options);
}

std::string TreeWorld::why(const TreeVectorGang& gang, std::int64_t max_steps,
                           solver::Workers* workers) {
  const solver::Gang made = gang_of(parts_->vector, gang);
  const solver::GangTree tree = parts_->pose(gang.name, made);
  solver::TreeOptions options = options_of(solver::TreePart::kMinimum, max_steps);
  options.workers = workers;
  const solver::TreeReasons reasons = solver::why_refused(tree.problem, options);
  const auto name = [&](std::uint32_t group) {
    return made.groups[tree.names.group_of[group]].name;
  };
  std::string out =
      "group " + name(reasons.group) + " needs " + std::to_string(reasons.need) + " pods";
  if (reasons.leaf) out += " of leaf " + std::to_string(*reasons.leaf);
  if (reasons.level) {
    const auto level = static_cast<std::size_t>(reasons.level.level);
    out += " in " + parts_->vector.levels[level] + ", best " +
           (reasons.best
                ? tree.problem.runs_of(reasons.level).path_text(reasons.level.level, *reasons.best)
                : "none");
  }
  out += " has room for " + std::to_string(reasons.fits);
  for (const std::uint32_t each : reasons.blocked_by) {
    out += (each == reasons.blocked_by[0] ? "; blocked by " : " ") + name(each);
  }
  return out;
}

TreeWorld::Result TreeWorld::run(const TreeVectorGang& gang, const solver::TreeOptions& options) {
  const solver::Gang made = gang_of(parts_->vector, gang);
  const solver::GangTree tree = parts_->pose(gang.name, made);
  const solver::TreeAnswer answer = solver::place_tree(tree.problem, options);
  Result out{answer.verdict, {}, answer.steps};
  const auto by_set = solver::pods_by_set(answer, tree, made.pod_sets.size(), parts_->vector.nodes);
  for (std::size_t p = 0; p < by_set.size(); ++p) {
    std::vector<solver::HostPods>& held = parts_->held[gang.name][p];
    auto rank = static_cast<std::size_t>(solver::pods_in(held));
    for (const solver::HostPods& on : by_set[p]) {
      for (std::int64_t k = 0; k < on.pods; ++k)
        out.places[made.pod_sets[p].pods.at(rank++)] = parts_->vector.nodes[on.host].name.str();
      const topology::Amounts total = solver::pod_amounts(made.pod_sets[p].request).times(on.pods);
      parts_->capacity->book(parts_->host_cells[on.host], total);
      if (parts_->vector.gpu_quota)
        *parts_->vector.gpu_quota -= total.get(topology::gpu_resource());
      held.push_back(on);
    }
  }
  return out;
}

}  // namespace tessera::test
