// SPDX-License-Identifier: Apache-2.0
#include "output/text/refusal_text.h"

#include <algorithm>
#include <map>
#include <optional>

#include "actors/explain/node_causes.h"
#include "model/flavor_nodes.h"
#include "output/text/binding_text.h"
#include "output/text/names.h"
#include "output/text/preemption_text.h"
#include "topology/nodes/device_sets.h"
#include "topology/nodes/planned_taint.h"
#include "topology/text/hostlist.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

using core::ClusterView;
using core::Decision;
using core::Evidence;
using core::FlavorRejection;
using core::Outcome;
using core::Reason;
using Kind = FlavorRejection::Kind;

/// Returns an empty text unless plans of Slurm close nodes to the workload.
std::string planned_text(const core::ClusterView& cluster, const core::Decision& decision) {
  if (decision.reason != Reason::kTaint || decision.outcome != Outcome::kWaits) return {};
  const topology::NodeFilter& filter = cluster.workload(decision.workload).gang.pod_sets[0].filter;
  std::vector<std::string> closed;
  for (const topology::NodeRecord& node : cluster.nodes()) {
    if (topology::is_planned(node) &&
        test_node(node, filter, {}).cause == topology::FilterCause::kTaint)
      closed.push_back(node.name.str());
  }
  return closed.empty()
             ? ""
             : "it needs nodes that Slurm has planned for pending jobs: " + fold_hosts(closed);
}

/// "taint k=v:NoSchedule" or "node selector": what kept leaves out, as a reason names it.
std::optional<std::string> filter_of(const solver::CauseCount& cause, Reason reason) {
  using CauseKind = solver::CauseCount::Kind;
  switch (cause.kind) {
    case CauseKind::kTaint:
      return reason == Reason::kTaint ? std::optional("taint " + cause.detail) : std::nullopt;
    case CauseKind::kNodeSelector:
      return reason == Reason::kNodeSelector ? std::optional<std::string>("its node selector")
                                             : std::nullopt;
    case CauseKind::kAffinity:
      return reason == Reason::kAffinity ? std::optional<std::string>("its node affinity")
                                         : std::nullopt;
    case CauseKind::kResource:
    case CauseKind::kDomain:
      break;
  }
  return std::nullopt;
}

/// The first placement that failed; null: none did.
const FlavorRejection* failed_placement(const Decision& decision) {
  const std::vector<FlavorRejection>& all = standing(decision);
  const auto at = std::find_if(all.begin(), all.end(), [](const FlavorRejection& r) {
    return r.kind == Kind::kPlacement && r.refusal;
  });
  return at == all.end() ? nullptr : &*at;
}

/// " beside a and b", " beside 2 of its 3 slices"
std::string beside_text(const core::TreeEvidence& tree) {
  constexpr std::size_t kNamed = 4;
  if (tree.beside == 0) return "";
  if (tree.blocked_by.empty())
    return " beside " + std::to_string(tree.beside) + " of its " +
           std::to_string(tree.siblings_needed) + " slices";
  std::vector<std::string> names = tree.blocked_by;
  if (names.size() > kNamed) {
    names.resize(kNamed - 1);
    names.push_back(std::to_string(tree.blocked_by.size() - names.size()) + " more");
  }
  return " beside " + joined_with_and(names);
}

std::string room_text(const core::TreeEvidence& tree) {
  using Cause = solver::TreeCause;
  const std::string where = tree.level.empty() ? "the cluster" : tree.best;
  if (where.empty()) return "none has room for a pod";
  if (tree.cause == Cause::kRoom)
    return (tree.level.empty() ? where : "the best, " + where + ",") + " has room for " +
           std::to_string(tree.fits);
  if (tree.cause == Cause::kExclusive)
    return where + " has room, but the group cannot have it to itself";
  if (tree.cause == Cause::kSpread) return where + " has room, but they must lie apart";
  if (tree.several_topologies)
    return where + " has room for them, but none has that the groups above allow";
  return "its parts fit one by one in " + where + ", but not together";
}

/// Returns a pair of the node selector that no node has, or an empty text.
std::string unknown_label(const ClusterView& cluster, const solver::PodSet& pod_set) {
  for (const auto& wanted : pod_set.filter.node_selector) {
    const auto has_it = [&](const topology::NodeRecord& node) {
      const auto value = node.labels.find(wanted.first);
      return value && value->view() == wanted.second.view();
    };
    const bool is_own = !wanted.first.view().starts_with(topology::kDevicePrefix);
    if (is_own && std::none_of(cluster.nodes().begin(), cluster.nodes().end(), has_it))
      return std::string(wanted.first.view()).append("=").append(wanted.second.view());
  }
  return {};
}

/// Counts the leaves by their core::added_rule_text(), if the reason's filter excludes them.
std::map<std::string, std::int64_t> added_rule_counts(const solver::FlavorView* view,
                                                      const solver::PodSet& pod_set,
                                                      Reason reason) {
  std::map<std::string, std::int64_t> counts;
  if (view == nullptr || reason == Reason::kTaint) return counts;
  const auto filter = view->filter_class(pod_set.filter);
  for (std::uint32_t leaf = 0; leaf < filter->verdict.size(); ++leaf) {
    const std::string obstacle = core::added_rule_text(*view, *filter, leaf);
    if (!obstacle.empty() && filter_of(filter->causes[filter->verdict[leaf] - 1U], reason))
      ++counts[obstacle];
  }
  return counts;
}

/// Says why the flavor's topology has no host.
std::string no_hosts_text(const ClusterView& cluster, const std::string& flavor,
                          const solver::FlavorView& view) {
  core::FlavorRecord record;  // The input may have no flavor.
  record.name = flavor;
  for (const core::FlavorRecord& each : cluster.flavors()) {
    if (each.name == flavor) record = each;
  }
  if (std::string why = core::why_no_node_is_in(record, &view.tree().topology(), cluster.nodes());
      !why.empty())
    return why;
  return "no node of flavor " + flavor + " is ready and not cordoned";
}

std::string first_rejection_text(const ClusterView& cluster, const Decision& decision, Form form) {
  if (!standing(decision).empty())
    return clear_rejection(cluster, standing(decision).front(), form);
  return form == Form::kClause ? "it does not fit" : "does not fit";
}

}  // namespace

const std::vector<FlavorRejection>& standing(const Decision& decision) {
  return decision.outcome == Outcome::kNever && !decision.never_rejections.empty()
             ? decision.never_rejections
             : decision.rejections;
}

std::string cause_counts(const std::vector<core::NodeCause>& causes) {
  std::string out;
  for (const core::NodeCause& cause : causes) {
    out += (out.empty() ? "" : ", ") + std::to_string(cause.count) + " " + cause.text;
  }
  return out;
}

std::string filter_text(const ClusterView& cluster, const Decision& decision,
                        const Evidence& evidence, Form form) {
  const solver::Gang& gang = cluster.workload(decision.workload).gang;
  const FlavorRejection* failed = failed_placement(decision);
  if (failed == nullptr) return first_rejection_text(cluster, decision, form);
  if (std::string planned = planned_text(cluster, decision); !planned.empty()) return planned;
  const std::string label = decision.reason == Reason::kNodeSelector
                                ? unknown_label(cluster, gang.pod_sets[failed->pod_set])
                                : "";
  if (!label.empty()) return "no node has the label " + label + " of its node selector";
  const std::string of_all = " of " + counted(failed->refusal->leaves, "node", "nodes");
  std::vector<std::string> obstacles;
  std::int64_t of_added_rules = 0;
  for (const auto& [text, leaves] :
       added_rule_counts(cluster.view(failed->flavor, evidence.open),
                         gang.pod_sets[failed->pod_set], decision.reason)) {
    obstacles.push_back(std::to_string(leaves).append(of_all).append(" ").append(text));
    of_added_rules += leaves;
  }
  std::string out, room;
  for (const solver::CauseCount& cause : failed->refusal->causes) {
    if (const auto filter = filter_of(cause, decision.reason)) {
      if (cause.leaves <= of_added_rules) continue;
      out += (out.empty() ? "" : ", ") + *filter + " on " +
             std::to_string(cause.leaves - of_added_rules) + of_all;
    } else if (cause.kind == solver::CauseCount::Kind::kResource) {
      room += "; " + counted(cause.leaves, "has", "have") + " too little " + cause.detail;
    }
  }
  if (out.empty() && !obstacles.empty()) return joined_with_and(obstacles) + room;
  if (!obstacles.empty()) out += "; " + joined_with_and(obstacles);
  if (out.empty() && evidence.tree) return tree_text(*evidence.tree);
  const std::size_t pod_set = evidence.binding ? evidence.binding->pod_set : failed->pod_set;
  return "pod set " + gang.pod_sets[pod_set].name +
         (decision.reason == Reason::kTaint ? " does not tolerate " : " is kept out by ") + out +
         room;
}

std::string remainder_text(const core::Workload& workload, std::size_t pod_set, std::int64_t size,
                           std::int64_t pods) {
  const bool layers = workload.gang.pod_sets[pod_set].topology.layers.size() > 1;
  const bool object = workload.origin_label.empty();
  std::string field = object ? "podSetSliceSize" : "kueue.x-k8s.io/podset-slice-size";
  if (layers) {
    field = object ? "podsetSliceRequiredTopologyConstraints: slice size"
                   : "kueue.x-k8s.io/podset-slice-required-topology-constraints: slice size";
  }
  return field + " " + std::to_string(size) + " does not divide " + counted(pods, "pod", "pods") +
         " (a profile with sliceRemainder: SmallerLast allows that)";
}

std::string tree_text(const core::TreeEvidence& tree) {
  using Cause = solver::TreeCause;
  const std::string group = tree.group == "." ? "the gang" : "group " + tree.group;
  if (tree.cause == Cause::kFewPods || tree.cause == Cause::kFewGroups) {
    const bool pods = tree.cause == Cause::kFewPods;
    return group + " has " + std::to_string(tree.fits) + " of the " +
           (pods ? counted(tree.need, "pod", "pods")
                 : counted(tree.need, "child group", "child groups")) +
           " that it needs";
  }
  if (tree.cause == Cause::kQuota) return group + " fits, but its queue has no quota for it";
  if (tree.cause == Cause::kUnknown)
    return "no place for " + group + " was found within search.treeSteps";
  if (tree.most_domains > 1) {
    return group + " needs " + counted(tree.all_pods, "pod", "pods") + " in at most " +
           std::to_string(tree.most_domains) + " domains of level " + tree.level +
           ", and no division fits; for " +
           (tree.beside > 0 ? "part " + std::to_string(tree.beside + 1) + " with " : "a part of ") +
           std::to_string(tree.need) + ", " + room_text(tree);
  }
  std::string out = group + " needs " + counted(tree.need, "pod", "pods");
  const bool named = tree.group == "." ? tree.pod_set == "default"
                                       : ("/" + tree.group).ends_with("/" + tree.pod_set);
  if (!tree.pod_set.empty() && !named) out += " of " + tree.pod_set;
  if (!tree.level.empty()) out += " in one " + tree.level;
  if (tree.cause == Cause::kTorn) return out + ", but its pods run in more than one already";
  out += beside_text(tree) + ": " + room_text(tree);
  return tree.exhaustive ? out : out + "; not proved: the search ran out of steps";
}

std::string failed_placement_text(const ClusterView& cluster, const Decision& decision,
                                  const Evidence& evidence, Form form) {
  const FlavorRejection* failed = failed_placement(decision);
  if (failed == nullptr) return first_rejection_text(cluster, decision, form);
  std::string nodes;
  if (decision.reason == Reason::kNodeHealth && !evidence.left_out.empty())
    nodes = "; " + cause_counts(evidence.left_out);
  if (!evidence.closed.empty()) nodes += "; hosts: " + cause_counts(evidence.closed);
  if (evidence.tree) return tree_text(*evidence.tree) + nodes;
  const core::Workload& workload = cluster.workload(decision.workload);
  const solver::Obstacle obstacle = failed->refusal->obstacle;
  if (obstacle == solver::Obstacle::kSliceRemainder) {
    return remainder_text(workload, failed->pod_set, failed->refusal->slice_size,
                          failed->refusal->need);
  }
  const solver::FlavorView* view = cluster.view(evidence.flavor, evidence.open);
  if (solver::is_invalid(obstacle) || view == nullptr) return kueue_rejection(cluster, *failed);
  if (obstacle == solver::Obstacle::kNoDomains)
    return no_hosts_text(cluster, failed->flavor, *view);
  std::string text = form == Form::kClause ? binding_clause(*view, workload.gang, evidence)
                                           : binding_text(*view, workload.gang, evidence);
  if (obstacle == solver::Obstacle::kOverbooked) text += ", less what overlapping flavors hold";
  return form == Form::kClause ? text : text + nodes;
}

std::string remedy_action(const core::Remedy& remedy, const topology::TopologySpec* topology) {
  using core::Remedy;
  std::string action;
  switch (remedy.kind) {
    case Remedy::Kind::kFinish:
      action = remedy.subject +
               (remedy.subject.find(" and ") == std::string::npos ? " finishes" : " finish");
      break;
    case Remedy::Kind::kUncordon:
      action = "uncordon " + remedy.subject;
      break;
    case Remedy::Kind::kRepair:
      action = "repair " + remedy.subject;
      break;
    case Remedy::Kind::kRelax:
      action = "make " + shown_level(topology, remedy.subject) + " preferred instead of required";
      break;
    case Remedy::Kind::kTolerate:
      action = "tolerate " + remedy.subject;
      break;
    case Remedy::Kind::kDrop:
      action = "its groups do without " + remedy.subject;
      break;
    case Remedy::Kind::kPolicy:
    case Remedy::Kind::kHead:
      action = remedy.kind == Remedy::Kind::kHead ? "it is the head of its queue"
                                                  : remedy.subject + " is LowerPriority";
      action += ": preempts " + victims_text(remedy.evicts);
      break;
    case Remedy::Kind::kQuota:
      action = "raise the quota of " + remedy.subject;
      break;
  }
  return action;
}

std::string remedy_text(const core::Remedy& remedy, const topology::TopologySpec* topology) {
  const std::string action = remedy_action(remedy, topology);
  if (remedy.enough) return "(checked) " + action;
  return "(checked, not enough) " + action + ": " + std::to_string(remedy.fits) + " of " +
         counted(remedy.need, "pod", "pods");
}

}  // namespace tessera::output
