// SPDX-License-Identifier: Apache-2.0
#include "output/json/explanation_json.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <span>

#include "actors/queues/gang_profile.h"
#include "ingest/fields/timestamp.h"
#include "model/preemption.h"
#include "output/json/assignment_json.h"
#include "output/json/json_text.h"
#include "output/json/placed_assignment.h"
#include "output/json/pod_set_json.h"
#include "output/json/predecessor_json.h"
#include "output/json/use_json.h"
#include "output/text/binding_text.h"
#include "output/text/decision_text.h"
#include "output/text/explanation.h"
#include "output/text/names.h"
#include "output/text/refusal_text.h"
#include "output/text/rejection_text.h"
#include "output/text/replacement_text.h"
#include "output/text/start_text.h"
#include "output/text/summary.h"

namespace tessera::output {
namespace {

using Json = nlohmann::ordered_json;
using core::ClusterView;
using core::Decision;
using core::Evidence;

Json path_json(const solver::FlavorView& view, topology::DomainId domain) {
  Json out = Json::array();
  for (topology::Symbol value : view.tree().path(domain)) out.push_back(value.str());
  return out;
}

Json levels_json(const solver::FlavorView& view, const Evidence& evidence) {
  Json out = Json::array();
  for (const core::LevelEvidence& level : evidence.levels) {
    const topology::TopologyLevel& named =
        view.tree().topology().levels[static_cast<std::size_t>(level.level)];
    Json entry{{"level", named.label.str()}};
    if (!named.alias.empty()) entry["alias"] = named.alias;
    if (level.cluster) entry["scope"] = "cluster";
    entry["need"] = level.need;
    entry["have"] = level.have;
    entry["short"] = core::short_of(level);
    if (level.slice > 1) entry["sliceSize"] = level.slice;
    if (level.best) entry["best"] = path_json(view, *level.best);
    entry["haveWhenEmptyAndHealthy"] = level.healthy_have;
    out.push_back(std::move(entry));
  }
  return out;
}

Json binding_json(const solver::FlavorView& view, const core::Workload& workload,
                  const Evidence& evidence) {
  const core::Binding& binding = *evidence.binding;
  const core::LevelEvidence& level = evidence.levels[binding.level];
  const std::int64_t lacks = binding.need > binding.have ? binding.need - binding.have : 0;
  Json out{{"podSet", workload.gang.pod_sets[binding.pod_set].name},
           {"level", row_name(view, level)},
           {"need", binding.need},
           {"have", binding.have},
           {"short", lacks}};
  if (level.slice > 1) out["sliceSize"] = level.slice;
  if (binding.leader_short) out["leader"] = workload.gang.pod_sets[*binding.leader].name;
  if (!binding.resource.empty()) out["resource"] = binding.resource.str();
  return out;
}

Json causes_json(const std::vector<core::NodeCause>& causes, std::size_t most_listed) {
  Json out = Json::array();
  for (const core::NodeCause& cause : causes) {
    Json nodes = Json::array();
    const std::size_t named = std::min(cause.nodes.size(), most_listed);
    for (std::size_t i = 0; i < named; ++i) nodes.push_back(cause.nodes[i].str());
    out.push_back(Json{{"cause", cause.text}, {"count", cause.count}, {"nodes", std::move(nodes)}});
  }
  return out;
}

Json remedies_json(const Evidence& evidence) {
  static constexpr const char* kKinds[] = {"Finish", "Uncordon", "Repair", "Relax", "Tolerate",
                                           "Quota",  "Drop",     "Policy", "Head"};
  Json out = Json::array();
  for (const core::Remedy& remedy : evidence.remedies) {
    Json entry{{"kind", kKinds[static_cast<std::size_t>(remedy.kind)]},
               {"subject", remedy.subject},
               {"checked", true},
               {"enough", remedy.enough},
               {"starts", remedy.starts}};
    if (remedy.fits_when_empty) entry["fitsWhenEmpty"] = true;
    for (const auto& victim : remedy.evicts) entry["evicts"].push_back(victim->key());
    if (!remedy.enough) {
      entry["fits"] = remedy.fits;
      entry["need"] = remedy.need;
    }
    out.push_back(std::move(entry));
  }
  return out;
}

Json tree_json(const core::TreeEvidence& tree) {
  Json out{{"group", tree.group}, {"need", tree.need}, {"fits", tree.fits}};
  if (!tree.left_out.empty()) out["leftOut"] = tree.left_out;
  using Cause = solver::TreeCause;
  static constexpr const char* kCauses[] = {"Room",    "Together",  "Torn",  "Exclusive", "Spread",
                                            "FewPods", "FewGroups", "Quota", "Unknown"};
  out["cause"] = kCauses[static_cast<std::size_t>(tree.cause)];
  if (tree.beside > 0) out["siblings"] = {{"need", tree.siblings_needed}, {"fit", tree.beside}};
  if (tree.cause == Cause::kFewPods || tree.cause == Cause::kFewGroups) out["shortOfPods"] = true;
  if (!tree.level.empty()) out["level"] = tree.level;
  if (!tree.topology.empty()) out["topology"] = tree.topology;
  if (!tree.best.empty()) out["best"] = tree.best;
  if (tree.cause == Cause::kTorn) out["runsInSeveralDomains"] = true;
  if (!tree.pod_set.empty()) out["podSet"] = tree.pod_set;
  out["blockedByGroups"] = tree.blocked_by;
  out["search"] = tree.exhaustive ? "exhaustive" : "bounded";
  return out;
}

Json census_json(const core::SiblingCensus& census, std::size_t most) {
  Json domains = Json::array();
  for (const auto& [name, siblings, is_allowed] :
       std::span(census.domains).first(std::min(most, census.domains.size())))
    domains.push_back({{"domain", name}, {"siblings", siblings}, {"allowed", is_allowed}});
  return {{"rule", census.rule},
          {"required", census.is_required},
          {"domains", std::move(domains)},
          {"domainCount", census.domains.size()}};
}

struct MostListed {
  std::size_t blockers, nodes;
};

void add_evidence(const ClusterView& cluster, const Decision& decision, const Evidence& evidence,
                  MostListed most, Json& out) {
  if (const solver::FlavorView* view = cluster.view(evidence.flavor, evidence.open)) {
    out["flavor"] = evidence.flavor;
    out["topology"] = view->tree().topology().name;
    out["unit"] = evidence.whole_hosts ? "host" : "pod";
    out["levels"] = levels_json(*view, evidence);
    const core::Workload& workload = cluster.workload(decision.workload);
    if (evidence.binding) out["binding"] = binding_json(*view, workload, evidence);
    Json blockers = Json::array();
    const std::size_t listed = std::min(evidence.blockers.size(), most.blockers);
    for (const core::Blocker& blocker : std::span(evidence.blockers).first(listed)) {
      Json entry{{"workload", blocker.workload ? cluster.workload(*blocker.workload).key()
                                               : blocker.namespace_name + "/" + blocker.name},
                 {"origin", blocker.name},
                 {"pods", blocker.pods}};
      if (blocker.domain) entry["domain"] = path_json(*view, *blocker.domain);
      blockers.push_back(std::move(entry));
    }
    out["blockedBy"] = std::move(blockers);
    if (listed < evidence.blockers.size()) out["blockedByCount"] = evidence.blockers.size();
  }
  if (evidence.tree) out["tree"] = tree_json(*evidence.tree);
  out["nodesLookedAt"] = evidence.looked_at;
  out["withoutRoom"] = causes_json(evidence.without_room, most.nodes);
  out["leftOut"] = causes_json(evidence.left_out, most.nodes);
  if (!evidence.closed.empty()) out["closed"] = causes_json(evidence.closed, most.nodes);
  for (const core::SiblingCensus& each : evidence.siblings)
    out["siblings"].push_back(census_json(each, most.nodes));
  out["remedies"] = remedies_json(evidence);
  if (evidence.preempts_in_vain) out["preemptionWouldHelp"] = false;
  if (!evidence.preemption_limit.empty()) out["preemptionLimit"] = evidence.preemption_limit;
  Json tried = Json::array();
  for (const core::FlavorRejection& rejection : decision.rejections)
    tried.push_back(clear_rejection(cluster, rejection));
  out["tried"] = std::move(tried);
}

Json explanation_head(const ClusterView& cluster, const Decision& decision) {
  const core::Workload& workload = cluster.workload(decision.workload);
  Json out{{"apiVersion", "tessera.dev/v1alpha1"},
           {"kind", "Explanation"},
           {"workload", workload.key()},
           {"origin", workload.origin.display()},
           {"result", core::outcome_name(decision.outcome)},
           {"reason", core::reason_name(decision.reason)},
           {"profile", core::profile_of(workload, cluster.profile()).name}};
  if (!decision.cluster_queue.empty()) out["clusterQueue"] = decision.cluster_queue;
  return out;
}

Json held_head(const ClusterView& cluster, std::size_t workload, core::Reason reason) {
  Decision held;
  held.workload = workload;
  held.outcome = core::Outcome::kPlaced;
  held.reason = reason;
  if (const auto& admission = cluster.workload(workload).status.admission)
    held.cluster_queue = admission->cluster_queue;
  return explanation_head(cluster, held);
}

void add_evictions(const ClusterView& cluster, std::span<const core::Eviction> all, Json& out) {
  for (const core::Eviction& each : all) {
    const core::Workload& by = cluster.workload(each.by);
    out["evictions"].push_back({{"by", by.key()},
                                {"origin", by.origin.display()},
                                {"reason", core::preemption_name(each.reason)},
                                {"round", each.round}});
    if (each.keeps) out["evictions"].back()["keepsPods"] = each.keeps->pods();
  }
}

void add_preemption(const ClusterView& cluster, const Decision& decision, Json& out) {
  if (decision.preemption) out["evicts"] = Json::array();
  for (const core::Eviction& each : decision.evicts) {
    const core::Workload& victim = cluster.workload(each.victim);
    out["evicts"].push_back({{"workload", victim.key()},
                             {"origin", victim.origin.display()},
                             {"clusterQueue", each.cluster_queue},
                             {"reason", core::preemption_name(each.reason)},
                             {"priority", victim.priority},
                             {"pods", each.pods},
                             {"round", each.round},
                             {"already", each.already}});
    if (each.keeps) out["evicts"].back()["keepsPods"] = each.keeps->pods();
  }
  add_evictions(cluster, decision.evictions, out);
  if (!decision.preemption) return;
  const core::Promise& promise = *decision.preemption->promise;
  out["waitsFor"] = promise.waits_for;
  out["planned"] =
      admission_json(promise.admission, AssignmentVersion::kV1Beta2)["podSetAssignments"];
  if (decision.preemption->bounded) out["search"] = "bounded";
}

constexpr std::size_t kMostGangsNamed = 64;

void add_competition(const core::Competition& competition, Json& out) {
  if (competition.account) {
    out["fairUse"] = account_json(*competition.account);
    Json& ahead = out["fairUse"]["ahead"] = Json::array();
    for (const auto& [name, why] : competition.accounts_ahead) ahead.push_back(name);
  }
  if (competition.position == 0) return;
  out["position"] = competition.position;
  out["queueLength"] = competition.queue_length;
  out["aheadCount"] = competition.ahead.size();
  Json& ahead = out["ahead"] = Json::array();
  for (std::size_t i = 0; i < std::min(kMostGangsNamed, competition.ahead.size()); ++i)
    ahead.push_back(competition.ahead[i]->key());
}

void add_start(const Evidence& evidence, Json& out) {
  if (const auto& start = evidence.start) {
    Json& own = out["estimatedStart"] = {
        {"time", ingest::timestamp_text(start->time)},
        {"basis", start->is_guess ? "Guess" : "Limits"},
        {"reserved", start->reserved},
        {"mayBeLater", core::may_start_later(*start, evidence.competition)},
        {"after", Json::array()}};
    if (start->by_limits) own["fitsByLimits"] = ingest::timestamp_text(start->by_limits->time);
    for (std::size_t i = 0; i < std::min(kMostGangsNamed, start->in_the_way.size()); ++i)
      own["after"].push_back(start->in_the_way[i]->key());
  }
  if (evidence.insists_until)
    out["localityWaitEnds"] = ingest::timestamp_text(*evidence.insists_until);
  if (evidence.due) out["due"] = ingest::timestamp_text(*evidence.due);
  if (const auto& patient = evidence.patient) {
    Json& own = out["patience"] = {{"costGpuHours", patient->gpu_hours},
                                   {"until", ingest::timestamp_text(patient->until)},
                                   {"latest", ingest::timestamp_text(patient->latest)}};
    for (const auto& victim : patient->victims) own["victims"].push_back(victim->key());
  }
  if (const auto& held_back = evidence.held_back) {
    out["reservation"] = {{"holder", held_back->holder->key()},
                          {"origin", held_back->holder->origin.display()},
                          {"start", ingest::timestamp_text(held_back->until)},
                          {"longestLimitSeconds", held_back->longest_limit}};
  }
}

Json explanation(const ClusterView& cluster, const Decision& decision, const Evidence& evidence,
                 MostListed most) {
  const core::Workload& workload = cluster.workload(decision.workload);
  Json out = explanation_head(cluster, decision);
  if (!workload.not_honoured.empty()) out["notHonoured"] = workload.not_honoured;
  if (workload.status.predecessor)
    out["predecessor"] = predecessor_json(*workload.status.predecessor);
  add_preemption(cluster, decision, out);
  if (decision.outcome == core::Outcome::kPlaced) {
    for (std::size_t i = 0; i < decision.pod_sets.size(); ++i) {
      const core::PodSetDecision& placed = decision.pod_sets[i];
      out["podSets"].push_back(
          Json{{"name", workload.gang.pod_sets[i].name},
               {"count", placed.count},
               {"flavors", flavors_json(placed.flavors)},
               {"topologyAssignment",
                assignment_json(assignment_of(cluster, placed), AssignmentVersion::kV1Beta1)}});
    }
    if (!evidence.growth_obstacle.empty()) out["growthObstacle"] = evidence.growth_obstacle;
    for (const core::TreeEvidence& group : evidence.groups_left_out) {
      out["groupsLeftOut"].push_back(tree_json(group));
    }
    return out;
  }
  out["message"] = clear_message(cluster, decision, evidence);
  out["kueueReason"] = kueue_reason(cluster, decision);
  out["kueueMessage"] = kueue_message(cluster, decision);
  const std::size_t pod_set =
      evidence.binding ? evidence.binding->pod_set : decision.failed_pod_set;
  if (pod_set < workload.gang.pod_sets.size()) out["podSet"] = workload.gang.pod_sets[pod_set].name;
  add_competition(evidence.competition, out);
  add_start(evidence, out);
  add_evidence(cluster, decision, evidence, most, out);
  return out;
}

/// Appends the names as the entries of a JSON array.
void append_names(const std::vector<topology::Symbol>& nodes, std::string& out) {
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  for (const topology::Symbol node : nodes) {
    const std::string_view name = node.view();
    if (std::all_of(name.begin(), name.end(), is_plain)) {
      out.append(1, '"').append(name).append("\",");
    } else {
      out += json_line(name);
      out.back() = ',';
    }
  }
  if (!nodes.empty()) out.pop_back();
}

}  // namespace

Json explanation_json(const ClusterView& cluster, const Decision& decision,
                      const Evidence& evidence, std::size_t most_listed) {
  return explanation(cluster, decision, evidence, {most_listed, most_listed});
}

Json brief_explanation_json(const ClusterView& cluster, const Decision& decision,
                            const Evidence& evidence) {
  constexpr std::size_t kMostListed = 20;
  Json out = explanation(cluster, decision, evidence, {kMostListed, kMostListed});
  const topology::TopologySpec* topology = topology_of(cluster, evidence.flavor);
  if (const solver::FlavorView* view = cluster.view(evidence.flavor, evidence.open)) {
    for (std::size_t i = 0; i < evidence.levels.size(); ++i) {
      if (const auto best = evidence.levels[i].best)
        out["levels"][i]["bestName"] = domain_name(*view, *best);
    }
    for (std::size_t i = 0; i < out["blockedBy"].size(); ++i) {
      if (const auto domain = evidence.blockers[i].domain)
        out["blockedBy"][i]["domainName"] = domain_name(*view, *domain);
    }
  }
  Json& sentences = out["sentences"] = {{"because", short_reason(cluster, decision, evidence)},
                                        {"asks", Json::array()},
                                        {"remedies", Json::array()}};
  const solver::Gang gang = gang_as_planned(cluster.workload(decision.workload), evidence);
  for (const solver::PodSet& each : gang.pod_sets) {
    if (sentences["asks"].size() < kMostListed)
      sentences["asks"].push_back(each.name + ": " + asks_text(each, topology));
  }
  if (decision.outcome != core::Outcome::kPlaced)
    sentences["summary"] = summary(cluster, decision, evidence);
  if (evidence.start) sentences["start"] = start_text(cluster, *evidence.start);
  if (evidence.held_back && evidence.held_back->longest_limit > 0)
    sentences["remedies"].push_back("(checked) " + longest_limit_text(*evidence.held_back));
  for (const core::Remedy& each : evidence.remedies)
    sentences["remedies"].push_back(remedy_text(each, topology));
  return out;
}

std::string explanation_line(const ClusterView& cluster, const Decision& decision,
                             const Evidence& evidence) {
  // The names of 100,000 nodes take 25 ms as JSON values, so they are written into the text.
  std::string frame = json_line(explanation(cluster, decision, evidence, {SIZE_MAX, 0}));
  if (decision.outcome == core::Outcome::kPlaced) return frame;
  constexpr std::string_view kList = R"(,"nodes":[)";  // in no string, where quotes are escaped
  std::string out;
  std::size_t copied = 0;
  for (const auto* causes : {&evidence.without_room, &evidence.left_out, &evidence.closed}) {
    for (const core::NodeCause& cause : *causes) {
      const std::size_t inside = frame.find(kList, copied) + kList.size();
      out.append(frame, copied, inside - copied);
      append_names(cause.nodes, out);
      copied = inside;
    }
  }
  out.append(frame, copied);
  return out;
}

std::string explanation_line(const ClusterView& cluster, std::size_t workload,
                             const std::string& message) {
  Json out = held_head(cluster, workload, core::Reason::kNone);
  out["message"] = message;
  return json_line(out);
}

Json victim_json(const ClusterView& cluster, std::span<const core::Eviction> evictions) {
  Json out = held_head(cluster, evictions.front().victim, core::Reason::kNone);
  add_evictions(cluster, evictions, out);
  return out;
}

Json replacement_json(const ClusterView& cluster, std::size_t position,
                      const core::Replacement& replacement) {
  const core::Workload& workload = cluster.workload(position);
  const std::optional<core::FlavorRejection>& failure = replacement.rejection;
  Json out =
      held_head(cluster, position, failure ? failure_reason(replacement) : core::Reason::kNone);
  const std::string message = failure ? failure_text(cluster, *failure) : "";
  if (failure) out["message"] = message;
  Json nodes = Json::array(), pod_sets = Json::array();
  for (const topology::Symbol host : replacement.hosts) nodes.push_back(host.str());
  for (const core::PodSetAssignment& held : workload.status.admission->pod_sets) {
    Json moves = Json::array();
    for (const core::Move& move : replacement.moves) {
      for (std::int64_t i = 0; move.pod_set == held.name && i < move.pods; ++i)
        moves.push_back(
            {{"rank", move.rank + i}, {"from", move.from.str()}, {"to", move.to.str()}});
    }
    const bool failed = failure && workload.gang.pod_sets[failure->pod_set].name == held.name;
    pod_sets.push_back({{"name", held.name},
                        {"moves", std::move(moves)},
                        {"kept", replacement.kept(held)},
                        {"message", failed ? message : ""}});
  }
  out["replacement"] = {
      {"result", core::kReplacementResults.at(static_cast<std::size_t>(replacement.result))},
      {"nodes", std::move(nodes)},
      {"podSets", std::move(pod_sets)}};
  if (replacement.dropped > 0) out["replacement"]["droppedPods"] = replacement.dropped;
  return out;
}

Json explanation_json(const WaitRecord& record, const core::Competition& competition) {
  Json out{{"apiVersion", "tessera.dev/v1alpha1"},
           {"kind", "Explanation"},
           {"workload", record.workload},
           {"origin", record.origin},
           {"result", core::outcome_name(record.outcome)},
           {"reason", record.reason},
           {"profile", record.profile}};
  if (!record.cluster_queue.empty()) out["clusterQueue"] = record.cluster_queue;
  const std::string message = record.message.empty() ? record.sentence() : record.message;
  out["message"] = message;
  if (record.outcome == core::Outcome::kPlaced) return out;
  out["kueueReason"] = record.kueue_reason();
  out["kueueMessage"] = message;
  if (!record.pod_set.empty()) out["podSet"] = record.pod_set;
  if (record.predecessor) out["predecessor"] = predecessor_json(*record.predecessor);
  out["nodesLookedAt"] = 0;
  for (const char* list : {"withoutRoom", "leftOut", "remedies", "tried"})
    out[list] = Json::array();
  add_competition(competition, out);
  return out;
}

}  // namespace tessera::output
