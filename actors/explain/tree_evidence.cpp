// SPDX-License-Identifier: Apache-2.0
#include "actors/explain/tree_evidence.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "actors/explain/node_causes.h"
#include "actors/feasibility/counted_pods.h"
#include "actors/feasibility/held_parts.h"
#include "solver/lowering/tree_members.h"
#include "solver/packing/domain_counts.h"

namespace tessera::core {
namespace {

using solver::TreeCause;
using topology::NodeId;

const FlavorRejection* tree_rejection(const Decision& decision) {
  const auto& all = decision.outcome == Outcome::kNever && !decision.never_rejections.empty()
                        ? decision.never_rejections
                        : decision.rejections;
  const auto at = std::find_if(
      all.begin(), all.end(), [](const FlavorRejection& each) { return each.refusal.has_value(); });
  return at == all.end() || !solver::is_of_tree(at->refusal->obstacle) ? nullptr : &*at;
}

Evidence explain_growth(const RefusedCase& placed, const Admission& held) {
  const auto grows = [&](QuotaRule rule) {
    Allowance unlimited;
    return placed.planner
        ->grow(placed.workload(), *placed.queue, placed.worlds->current(), held, rule, unlimited)
        .placed;
  };
  Evidence evidence;
  evidence.growth_obstacle = !grows(QuotaRule::kIgnore)
                                 ? "the domains that they may use have no room"
                             : !grows(placed.now()) ? "the queue has no quota for them"
                                                    : "other gangs go first";
  return evidence;
}

solver::TreeOptions options_of(const RefusedCase& refused) {
  solver::TreeOptions options;
  options.max_steps = refused.profile->search_tree_steps;
  options.workers = &refused.worlds->current().live_index().workers();
  return options;
}

TreeEvidence too_few(const solver::Gang& gang, const solver::ShortGroup& lacks) {
  TreeEvidence told;
  told.group = group_path(gang, lacks.group);
  told.cause = lacks.children ? TreeCause::kFewGroups : TreeCause::kFewPods;
  told.need = lacks.need;
  told.fits = lacks.have;
  return told;
}

TreeEvidence by_names(const Planner::TreeProblem& of, const solver::TreeReasons& reasons) {
  const solver::TreeProblem& problem = of.tree.problem;
  const std::vector<std::uint32_t>& group_of = of.tree.names.group_of;
  const std::uint32_t group = group_of[reasons.group];
  TreeEvidence told;
  told.group = group_path(of.gang, group);
  told.cause = reasons.cause;
  told.need = reasons.need;
  told.fits = reasons.fits;
  told.beside = reasons.beside;
  told.siblings_needed = reasons.siblings_needed;
  told.exhaustive = reasons.cause != TreeCause::kUnknown;
  told.several_topologies = problem.runs.size() > 1;
  if (reasons.leaf)
    told.pod_set = of.gang.pod_sets[of.tree.names.leaves[*reasons.leaf].pod_set].name;
  for (const std::uint32_t each : reasons.blocked_by) {
    if (group_of[each] != group) told.blocked_by.push_back(group_path(of.gang, group_of[each]));
  }
  if (!reasons.level) return told;
  const topology::TopologySpec& topology =
      *of.tree.topologies[static_cast<std::size_t>(reasons.level.runs)];
  const topology::TopologyLevel& level =
      topology.levels[static_cast<std::size_t>(reasons.level.level)];
  told.level = level.alias.empty() ? level.label.str() : level.alias;
  told.topology = topology.name;
  if (const solver::GangGroup& own = of.gang.groups[group];
      own.max_domains.level &&
      topology.find_level(own.max_domains.level->view()) == reasons.level.level) {
    told.all_pods = own.min_pods;
    told.most_domains = own.max_domains.most;
  }
  if (reasons.best)
    told.best = problem.runs_of(reasons.level).path_text(reasons.level.level, *reasons.best);
  return told;
}

/// Who has pods on these hosts; the one with the most comes first.
std::vector<Blocker> holders_of(const RefusedCase& refused, std::span<const std::uint32_t> hosts) {
  std::map<std::pair<std::string, std::string>, Blocker> found;
  std::set<std::uint32_t> parts;  // one on a leaf above the host is on several hosts
  for (const std::uint32_t host : hosts) {
    for (const std::uint32_t at : refused.held_parts->on(NodeId{host})) {
      if (!parts.insert(at).second) continue;
      const HeldParts::Part& part = refused.held_parts->all()[at];
      const std::size_t position = refused.positions->at(part.gang);
      const Workload& workload = refused.inventory->workloads[position];
      Blocker& blocker = found[{workload.namespace_name, display_name(workload)}];
      blocker.gang = part.gang;
      blocker.workload = position;
      blocker.pods += part.pods->pods;
    }
    for (const std::size_t position : refused.counted_pods->on(NodeId{host})) {
      Blocker& blocker = found[{refused.inventory->pods[position].namespace_name,
                                refused.counted_pods->name_of(position)}];
      if (!blocker.workload) blocker.workload = refused.counted_pods->workload_of(position);
      ++blocker.pods;
    }
  }
  std::vector<Blocker> out;
  for (auto& [name, blocker] : found) {
    if (blocker.workload == refused.decision->workload) continue;
    std::tie(blocker.namespace_name, blocker.name) = name;
    const auto bound = refused.counted_pods->of(name.first, name.second);
    blocker.bound.assign(bound.begin(), bound.end());
    out.push_back(std::move(blocker));
  }
  std::stable_sort(out.begin(), out.end(),
                   [](const Blocker& a, const Blocker& b) { return a.pods > b.pods; });
  return out;
}

/// The highest groups that are not met.
std::vector<std::uint32_t> unmet_groups(const solver::Gang& gang, const Decision& decision) {
  std::vector<std::int64_t> pods(gang.groups.size()), met_children(gang.groups.size());
  const auto met = [&](std::size_t g) {
    return pods[g] >= gang.groups[g].min_pods && met_children[g] >= gang.groups[g].min_children;
  };
  for (std::size_t g = gang.groups.size(); g-- > 1;) {
    const solver::GangGroup& each = gang.groups[g];
    pods[g] += std::ssize(each.running);
    for (std::uint32_t p = each.pods_begin; p < each.pods_end; ++p)
      pods[g] += decision.pod_sets[p].count;
    pods[each.parent] += pods[g];
    if (met(g)) ++met_children[each.parent];
  }
  std::vector<std::uint32_t> out;
  for (std::uint32_t g = 1; g < gang.groups.size(); ++g) {
    if (met(g)) continue;
    out.push_back(g);
    g = gang.groups[g].end - 1;
  }
  return out;
}

}  // namespace

std::string group_path(const solver::Gang& gang, std::uint32_t group) {
  std::string path;
  for (std::uint32_t g = group; g != 0; g = gang.groups[g].parent) {
    path = path.empty() ? gang.groups[g].name : gang.groups[g].name + "/" + path;
  }
  return path.empty() ? "." : path;
}

bool refused_as_tree(const Decision& decision) { return tree_rejection(decision) != nullptr; }

Evidence explain_left_out(const RefusedCase& placed) {
  const solver::Gang& gang = placed.workload().gang;
  const std::vector<std::uint32_t> groups = unmet_groups(gang, *placed.decision);
  std::int64_t pods = 0;
  for (const PodSetDecision& each : placed.decision->pod_sets) pods += each.count;
  if (groups.empty() && pods == placed.workload().total_pods()) return {};
  ClusterUsage& books = placed.worlds->current();
  const Admission held =
      admission_of(*placed.decision, placed.workload(), books.cluster(), placed.flavors);
  if (groups.empty()) return explain_growth(placed, held);
  const auto posed =
      placed.planner->tree_problem(placed.workload(), *placed.queue, books, placed.now(), &held);
  if (!posed) return {};
  const std::vector<std::uint32_t>& group_of = posed->tree.names.group_of;
  std::vector<std::uint32_t> in_problem;
  auto at = group_of.begin();
  for (const std::uint32_t group : groups) {
    at = std::find(at, group_of.end(), group);
    in_problem.push_back(static_cast<std::uint32_t>(at - group_of.begin()));
  }
  const auto reasons = solver::why_left_out(posed->tree.problem, in_problem, options_of(placed));
  Evidence evidence;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const auto lacks = solver::short_of_pods(gang, groups[i]);
    evidence.groups_left_out.push_back(lacks ? too_few(gang, *lacks)
                                             : by_names(*posed, reasons[i]));
    evidence.groups_left_out.back().left_out = group_path(gang, groups[i]);
  }
  return evidence;
}

Evidence explain_tree(const RefusedCase& refused, Depth depth) {
  const FlavorRejection* rejection = tree_rejection(*refused.decision);
  if (rejection == nullptr || solver::is_invalid(rejection->refusal->obstacle)) return {};
  Evidence evidence;
  evidence.flavor = rejection->flavor;
  evidence.open = true;
  if (rejection->refusal->obstacle == solver::Obstacle::kTreeShortOfPods) {
    evidence.tree =
        too_few(refused.workload().gang, solver::short_of_pods(refused.workload().gang).value());
    return evidence;
  }
  const std::optional<FlavorId> flavor = find_flavor(refused.flavors, rejection->flavor);
  // A flavor whose Topology is absent has no view.
  if (const solver::FlavorView* view =
          flavor ? refused.worlds->cluster().view(*flavor, true) : nullptr) {
    evidence.left_out = nodes_left_out(*view, refused.flavors[index(*flavor)],
                                       depth == Depth::kRemedies ? SIZE_MAX : kMostNamedNodes);
  }
  const bool never = refused.decision->outcome == Outcome::kNever;
  ClusterUsage& books = never ? refused.worlds->healthy() : refused.worlds->current();
  TreeEvidence& told = evidence.tree.emplace();
  if (const auto posed = refused.planner->tree_problem(refused.workload(), *refused.queue, books,
                                                       never ? refused.ever() : refused.now())) {
    const solver::TreeReasons reasons =
        solver::why_refused(posed->tree.problem, options_of(refused));
    told = by_names(*posed, reasons);
    const auto hosts = solver::hosts_of(
        posed->tree.problem,
        reasons.best ? solver::Scope{reasons.level, *reasons.best} : solver::Scope{});
    if (depth != Depth::kReason) told.hosts.assign(hosts.begin(), hosts.end());
    // A live tree keeps unusable nodes. Who runs on them is not in the way.
    const auto& nodes = books.cluster().nodes();
    if (!never) std::erase_if(told.hosts, [&](std::uint32_t n) { return !nodes[n].usable(); });
  }
  told.exhaustive = rejection->refusal->obstacle == solver::Obstacle::kTreeDoesNotFit;
  if (!told.exhaustive && told.cause == TreeCause::kTogether) told.cause = TreeCause::kUnknown;
  if (!never) evidence.blockers = holders_of(refused, told.hosts);
  return evidence;
}

std::vector<Blocker> owners_in_the_way(const RefusedCase& refused) {
  const Workload& workload = refused.workload();
  std::optional<solver::ExclusiveScope> widest;
  for (const solver::GangGroup& group : workload.gang.groups) {
    if (group.exclusive.level) widest = std::max(widest, std::optional(group.exclusive.scope));
  }
  std::vector<std::uint32_t> hosts;
  std::set<std::string> owners;
  for (const auto& claim : refused.worlds->current().claims().all()) {
    const bool in_the_way = widest ? keeps_out(*claim, *widest, workload.namespace_name)
                                   : claim->scope == solver::ExclusiveScope::kEveryone;
    if (!in_the_way) continue;
    hosts.insert(hosts.end(), claim->hosts.begin(), claim->hosts.end());
    owners.insert(claim->workload);
  }
  solver::sort_unique(hosts);
  std::vector<Blocker> found = holders_of(refused, hosts);
  std::erase_if(found, [&](const Blocker& each) {
    return !each.workload || !owners.contains(refused.inventory->workloads[*each.workload].key());
  });
  return found;
}

}  // namespace tessera::core
