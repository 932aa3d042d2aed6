// SPDX-License-Identifier: Apache-2.0
#include "output/text/explanation.h"

#include <algorithm>
#include <numeric>

#include "actors/explain/tree_evidence.h"
#include "actors/queues/gang_profile.h"
#include "ingest/annotations/group_annotations.h"
#include "ingest/fields/timestamp.h"
#include "ingest/objects/not_honoured.h"
#include "model/nvlink_domains.h"
#include "output/text/binding_text.h"
#include "output/text/decision_text.h"
#include "output/text/names.h"
#include "output/text/preemption_text.h"
#include "output/text/refusal_text.h"
#include "output/text/rejection_text.h"
#include "output/text/summary.h"
#include "output/text/table.h"
#include "topology/nodes/device_sets.h"
#include "topology/nodes/locks.h"
#include "topology/text/hostlist.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

using core::ClusterView;
using core::Decision;
using core::Evidence;
using core::Outcome;

constexpr std::int64_t kNano = 1'000'000'000;

/// Returns a line with its label in the first column. A line without a label continues the last.
std::string labelled(const std::string& label, const std::string& text) {
  constexpr std::size_t kLabelWidth = 12;
  std::string out = label;
  out.resize(kLabelWidth, ' ');
  return out + printable(text) + "\n";
}

/// Lists are whole with `-o wide` and with `--hostlist off`.
std::size_t most_characters(const ExplanationOptions& options) {
  return options.node_names || !options.fold_hosts ? SIZE_MAX : kMostHostText;
}

std::size_t most_blockers(const ExplanationOptions& options) {
  constexpr std::size_t kMost = 5;
  return options.node_names ? SIZE_MAX : kMost;
}

/// The nodes are sorted by name, except for those that have joined a running engine.
const topology::NodeRecord* record_of(topology::Symbol name,
                                      std::span<const topology::NodeRecord> nodes) {
  std::size_t from = 0;
  for (std::size_t to = nodes.size(); from < to;) {
    const std::size_t middle = std::midpoint(from, to);
    nodes[middle].name.view() < name.view() ? from = middle + 1 : to = middle;
  }
  if (from < nodes.size() && nodes[from].name == name) return &nodes[from];
  const auto joined = std::find_if(nodes.rbegin(), nodes.rend(),
                                   [name](const auto& each) { return each.name == name; });
  return joined == nodes.rend() ? nullptr : &*joined;
}

std::string shown_nodes(const std::vector<topology::Symbol>& nodes, const solver::FlavorView* view,
                        const ExplanationOptions& options) {
  std::vector<std::string> names;
  for (topology::Symbol node : nodes) {
    std::string name = node.str();
    if (view != nullptr && !options.node_names) {
      const topology::NodeRecord* record = record_of(node, view->nodes());
      if (record != nullptr) {
        if (auto host = record->labels.find(topology::hostname_label())) name = host->str();
      }
    }
    names.push_back(std::move(name));
  }
  return shown_hosts(std::move(names), options.fold_hosts, most_characters(options));
}

std::string causes_text(const std::vector<core::NodeCause>& causes, const solver::FlavorView* view,
                        const ExplanationOptions& options) {
  std::string out;
  for (const core::NodeCause& cause : causes) {
    out += (out.empty() ? "" : "; ") + std::to_string(cause.count) + " " + cause.text + ": " +
           shown_nodes(cause.nodes, view, options);
  }
  return out;
}

std::string levels_table(const solver::FlavorView& view, const Evidence& evidence) {
  using Align = Table::Align;
  Table table({{"LEVEL"},
               {"NEED", Align::kRight},
               {"BEST"},
               {"HAVE", Align::kRight},
               {"SHORT", Align::kRight},
               {"WHEN EMPTY", Align::kRight}});
  for (const core::LevelEvidence& level : evidence.levels) {
    table.add({row_name(view, level), amount_of_pods(level.need, evidence),
               level.best ? domain_name(view, *level.best) : "(all)", std::to_string(level.have),
               std::to_string(core::short_of(level)), std::to_string(level.healthy_have)});
  }
  return table.text();
}

/// "job/a, 4 pods in r1, priority 10, created 5m ago"
std::string blocker_text(const ClusterView& cluster, const solver::FlavorView& view,
                         const core::Blocker& blocker, const std::string& namespace_name,
                         std::int64_t now_seconds) {
  const bool elsewhere = blocker.namespace_name != namespace_name;
  std::string text = (elsewhere ? blocker.namespace_name + "/" : "") + blocker.name + ", " +
                     counted(blocker.pods, "pod", "pods");
  if (blocker.domain) text += " in " + domain_name(view, *blocker.domain);
  if (!blocker.workload) return text;
  const core::Workload& holder = cluster.workload(*blocker.workload);
  text += ", priority " +
          (holder.priority_class.empty() ? std::to_string(holder.priority) : holder.priority_class);
  if (now_seconds > 0 && holder.created > 0)
    text += ", created " + age_text(now_seconds - holder.created / kNano) + " ago";
  return text;
}

std::string placed_text(const ClusterView& cluster, const Decision& decision,
                        const Evidence& evidence, const ExplanationOptions& options) {
  const core::Workload& workload = cluster.workload(decision.workload);
  std::string out;
  for (std::size_t i = 0; i < decision.pod_sets.size(); ++i) {
    const core::PodSetDecision& placed = decision.pod_sets[i];
    const solver::FlavorView* view = cluster.view(placed.topology_flavor, placed.open);
    std::string where =
        counted(placed.count, "pod", "pods") + " of " + workload.gang.pod_sets[i].name;
    if (view != nullptr && !placed.placement.empty()) {
      const HostNames names = options.node_names ? HostNames::kNodeName : HostNames::kHostnameLabel;
      where += " on " + placement_text(*view, placed.placement, names, options.fold_hosts,
                                       most_characters(options));
    }
    if (placed.delayed) where += "  (its nodes are assigned when they have been provisioned)";
    if (view == nullptr && placed.count > 0 && !placed.delayed)
      where += "  (only quota was checked: its flavor names no topology)";
    out += labelled(i == 0 ? "placed" : "", where);
  }
  for (std::size_t i = 0; i < evidence.groups_left_out.size(); ++i) {
    const core::TreeEvidence& each = evidence.groups_left_out[i];
    const std::string why =
        (each.group == each.left_out ? "" : "group " + each.left_out + ": ") + tree_text(each);
    out += labelled(i == 0 ? "left out" : "", why);
  }
  if (!evidence.growth_obstacle.empty()) {
    std::int64_t pods = workload.total_pods();
    for (const core::PodSetDecision& each : decision.pod_sets) pods -= each.count;
    out += labelled("left out", counted(pods, "pod", "pods") + ": " + evidence.growth_obstacle);
  }
  for (const std::string& check : decision.waits_for_checks)
    out += labelled("", "admission waits for check " + check);
  return out;
}

/// "worker/worker-0  needs 4 pods; required rack"
std::string group_text(const solver::Gang& gang, std::uint32_t group) {
  const solver::GangGroup& each = gang.groups[group];
  const std::int64_t children = gang.child_count(group);
  std::string out = core::group_path(gang, group) + "  needs ";
  const auto running = static_cast<std::int64_t>(each.running.size());
  std::int64_t pods = running;
  for (std::uint32_t p = each.pods_begin; p < each.pods_end; ++p) pods += gang.pod_sets[p].count;
  if (children > 0) {
    out += std::to_string(each.min_children) + " of " + counted(children, "group", "groups");
    if (each.min_pods > 0) out += " and " + counted(each.min_pods, "pod", "pods");
  } else {
    out += std::to_string(each.min_pods) + " of " + counted(pods, "pod", "pods");
    if (running > 0) out += ", " + std::to_string(running) + " running";
  }
  if (each.topology.required) out += "; required " + each.topology.required->str();
  if (each.topology.preferred) out += "; preferred " + each.topology.preferred->str();
  if (each.exclusive.level)
    out += "; exclusive " + ingest::annotation_value(each, ingest::GroupWord::kExclusive);
  if (each.spread.level)
    out += "; at most " + std::to_string(each.spread.most) + " in one " + each.spread.level->str();
  if (each.max_domains.level)
    out += "; in at most " + std::to_string(each.max_domains.most) + " of " +
           each.max_domains.level->str();
  if (each.balance) out += "; balanced over " + each.balance->str();
  return out;
}

/// Returns the rest of a sentence whose subject is the ComputeDomain.
const char* domain_rule(const core::Workload& workload, const Evidence& evidence) {
  if (!evidence.domain_levels) return " requires one NVLink domain if the gang fits an empty one";
  if (evidence.domain_levels == core::DomainLevels::kRequired) return " requires one NVLink domain";
  if (evidence.domain_levels == core::DomainLevels::kPreferred && !workload.replicas.empty())
    return " requires one NVLink domain for each replica that fits one, and prefers few for the "
           "gang";
  if (evidence.domain_levels == core::DomainLevels::kPreferred)
    return " prefers few NVLink domains, because the gang takes more than one";
  return " sets no level, because the gang does not fit the nodes that have an NVLink domain";
}

std::string sibling_lines(const core::SiblingCensus& census) {
  constexpr std::size_t kMostDomains = 32;
  std::vector<std::string> parts;
  for (const core::SiblingCensus::Domain& each : census.domains) {
    if (parts.size() < kMostDomains)
      parts.push_back(std::to_string(each.siblings) + " in " + each.name +
                      (each.is_allowed ? "" : " (not allowed)"));
  }
  if (census.domains.size() > kMostDomains)
    parts.push_back("others in " + std::to_string(census.domains.size() - kMostDomains) +
                    " more domains");
  return labelled("rule", census.rule + (census.is_required ? " (required)" : " (preferred)")) +
         labelled("siblings", parts.empty() ? "none" : joined(parts));
}

std::string host_lines(const solver::FlavorView* view, const Evidence& evidence,
                       const ExplanationOptions& options) {
  constexpr std::string_view kResource = "resource ";
  std::string out;
  for (const core::NodeCause& cause : evidence.without_room) {
    const std::string what = cause.text.starts_with("offer ")     ? cause.text
                             : !cause.text.starts_with(kResource) ? "are excluded by " + cause.text
                             : cause.text.ends_with(topology::gpu_resource().view())
                                 ? "have too few free GPUs"
                                 : "have too little free " + cause.text.substr(kResource.size());
    out += labelled(out.empty() ? "hosts" : "",
                    std::to_string(cause.count) + " of " + std::to_string(evidence.looked_at) +
                        " hosts " + what + ": " + shown_nodes(cause.nodes, view, options));
  }
  return out;
}

std::string refused_text(const ClusterView& cluster, const Decision& decision,
                         const Evidence& evidence, const ExplanationOptions& options) {
  const solver::FlavorView* view = cluster.view(evidence.flavor, evidence.open);
  std::string out;
  const std::size_t blockers = std::min(evidence.blockers.size(), most_blockers(options));
  for (std::size_t i = 0; i < blockers && view != nullptr; ++i) {
    out += labelled(
        i == 0 ? "blocked by" : "",
        blocker_text(cluster, *view, evidence.blockers[i],
                     cluster.workload(decision.workload).namespace_name, options.now_seconds));
  }
  if (const std::size_t rest = evidence.blockers.size() - blockers; rest > 0)
    out += labelled("", "and " + std::to_string(rest) + " more");
  if (!evidence.left_out.empty())
    out += labelled("left out", causes_text(evidence.left_out, view, options));
  if (!evidence.closed.empty())
    out += labelled("closed", causes_text(evidence.closed, view, options));
  if (!evidence.preemption_limit.empty()) out += labelled("preemption", evidence.preemption_limit);
  if (options.verbose) {
    if (evidence.binding && !evidence.binding->resource.empty() &&
        !topology::is_lock(evidence.binding->resource))
      out += labelled("scarcest", topology::resource_phrase(evidence.binding->resource));
    out += host_lines(view, evidence, options);
    if (const std::string kueue = kueue_message(cluster, decision); !kueue.empty())
      out += labelled("kueue", kueue);
  }
  if (view != nullptr && !evidence.levels.empty()) out += "\n" + levels_table(*view, evidence);
  if (decision.preemption && !decision.evicts.empty())
    out += "\n" + eviction_table(cluster, decision.evicts, true);
  return out;
}

std::string position_line(const core::Competition& competition) {
  if (competition.position == 0) return {};
  return labelled("position", std::to_string(competition.position) + " of " +
                                  std::to_string(competition.queue_length) + " in its queue");
}

/// Returns the first lines: the summary, the reason and the queue.
std::string head_text(const ClusterView& cluster, const Decision& decision,
                      const Evidence& evidence, const ExplanationOptions& options) {
  const bool lacks_nodes = std::any_of(decision.pod_sets.begin(), decision.pod_sets.end(),
                                       std::mem_fn(&core::PodSetDecision::delayed));
  const char* const placed = !options.why_unscheduled.empty() ? " would be placed."
                             : lacks_nodes ? " has its quota, and waits for its nodes."
                                           : " is placed.";
  std::vector<std::string> lines{cluster.workload(decision.workload).origin.display() + placed};
  if (decision.outcome != Outcome::kPlaced)
    lines = summary(cluster, decision, evidence, options.verbose);
  if (const auto& predecessor = cluster.workload(decision.workload).status.predecessor;
      predecessor && options.record == nullptr)
    lines.push_back(predecessor_text(*predecessor, options.now_seconds));
  if (!options.why_unscheduled.empty()) lines.push_back(options.why_unscheduled);
  std::string out, reason(core::reason_name(decision.reason));
  if (options.record != nullptr) {
    lines[0] = options.record->sentence();
    reason = options.record->reason;
  }
  for (const std::string& line : lines) out += printable(line) + "\n";
  if (decision.evicting) out += victim_lines(cluster, decision.evictions);
  out += "\n";
  const bool bounded = (evidence.tree && !evidence.tree->exhaustive) ||
                       (decision.preemption && decision.preemption->bounded);
  if (decision.reason != core::Reason::kNone)
    out += labelled("reason", reason + (bounded         ? " (the search was bounded)"
                                        : evidence.tree ? " (the search was exhaustive)"
                                                        : ""));
  const std::string& profile =
      core::profile_of(cluster.workload(decision.workload), cluster.profile()).name;
  if (decision.cluster_queue.empty()) return out + labelled("profile", profile);
  // Tables show the queue that the workload names, so that name comes first here too.
  const std::string& named = cluster.workload(decision.workload).queue;
  const bool is_local = !named.empty() && named != decision.cluster_queue;
  return out +
         labelled("queue", (is_local ? named + " (ClusterQueue " + decision.cluster_queue + ", "
                                     : decision.cluster_queue + " (") +
                               "profile " + profile + ")");
}

}  // namespace

std::string asks_text(const solver::PodSet& pod_set, const topology::TopologySpec* topology) {
  std::string out = counted(pod_set.count, "pod", "pods");
  std::string parts;
  for (const topology::Amount& amount : topology::without_locks(pod_set.request)) {
    if (topology::is_whole_set(amount.resource)) continue;
    const bool takes_all =
        topology::is_device_set(amount.resource) &&
        pod_set.request.get(topology::whole_set_resource(amount.resource)) >= topology::kWholeSet;
    parts += (parts.empty() ? "" : ", ") +
             (takes_all ? "all" : topology::amount_text(amount.resource.view(), amount.value)) +
             " " + topology::resource_phrase(amount.resource);
  }
  if (!parts.empty()) out += " of " + parts;
  const auto shown = [&](topology::Symbol label) { return shown_level(topology, label.view()); };
  const solver::TopologyRequest& request = pod_set.topology;
  if (request.required) out += "; required " + shown(*request.required);
  if (request.preferred) out += "; preferred " + shown(*request.preferred);
  if (request.unconstrained.value_or(false)) out += "; unconstrained";
  for (const solver::SliceLayer& layer : request.layers)
    out += "; slices of " + std::to_string(layer.size) + " at " + shown(layer.level);
  if (request.balance) out += "; balanced over " + shown(*request.balance);
  if (!pod_set.unit.empty()) out += "; group " + pod_set.unit;
  for (const topology::Amount& amount : pod_set.request) {
    if (topology::is_lock(amount.resource))
      out += "; one pod per node with " + topology::lock_text(amount.resource);
  }
  return out;
}

solver::Gang gang_as_planned(const core::Workload& workload, const Evidence& evidence) {
  solver::Gang gang = workload.gang;
  if (evidence.domain_levels) core::apply_domain_levels(gang, *evidence.domain_levels);
  return gang;
}

std::string explanation_text(const ClusterView& cluster, const Decision& decision,
                             const Evidence& evidence, const ExplanationOptions& options) {
  const core::Workload& workload = cluster.workload(decision.workload);
  const solver::Gang gang = gang_as_planned(workload, evidence);
  std::string out =
      head_text(cluster, decision, evidence, options) + position_line(evidence.competition);
  if (evidence.due)
    out += labelled("due",
                    ingest::timestamp_text(*evidence.due) + " (it reserves no hosts before then)");
  for (std::uint32_t g = 0; g < gang.groups.size(); ++g) {
    out += labelled(g == 0 ? "groups" : "", group_text(gang, g));
  }
  for (std::size_t i = 0; i < gang.pod_sets.size(); ++i) {
    const solver::PodSet& pod_set = gang.pod_sets[i];
    const std::string flavor = decision.outcome == Outcome::kPlaced && i < decision.pod_sets.size()
                                   ? decision.pod_sets[i].topology_flavor
                                   : evidence.flavor;
    const std::string name = gang.pod_sets.size() > 1 ? pod_set.name + ": " : "";
    out +=
        labelled(i == 0 ? "request" : "", name + asks_text(pod_set, topology_of(cluster, flavor)));
  }
  // A gang that fits nowhere has no level either, but its cause says more than that.
  const bool fits_nowhere =
      decision.outcome == Outcome::kNever && evidence.domain_levels == core::DomainLevels::kNone;
  if (!workload.compute_domain.empty() && !fits_nowhere)
    out +=
        labelled("", "ComputeDomain " + workload.compute_domain + domain_rule(workload, evidence));
  for (const core::SiblingCensus& each : evidence.siblings) out += sibling_lines(each);
  for (const std::string& phrase : workload.not_honoured)
    out += labelled("ignored", ingest::with_cause(phrase));
  if (decision.outcome == Outcome::kPlaced)
    return out + placed_text(cluster, decision, evidence, options);
  return out + refused_text(cluster, decision, evidence, options);
}

std::string explanation_text(const WaitRecord& record, const core::Competition& competition) {
  std::string out = printable(record.sentence()) + "\n";
  if (competition.account) out += printable(past_use_text(competition)) + "\n";
  if (!competition.ahead.empty())
    out +=
        printable(rivals_text(competition, record.workload.substr(0, record.workload.find('/')))) +
        ".\n";
  return record.reason.empty()
             ? out
             : out + "\n" + labelled("reason", record.reason) + position_line(competition);
}

}  // namespace tessera::output
