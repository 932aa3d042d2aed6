// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/exclusive_pods.h"

#include <array>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "ingest/annotations/annotation_keys.h"
#include "topology/nodes/integer.h"

namespace tessera::ingest {
namespace {

constexpr std::string_view kJobSetKind = "JobSet", kLwsKind = "LeaderWorkerSet";

/// Empty: the pod owns no domain.
std::string_view exclusive_label_of(const ObjectHeader& pod) {
  for (const std::string_view key : {annotation::kJobSetExclusive, annotation::kLwsExclusive}) {
    if (!pod.annotation(key).empty()) return pod.annotation(key);
  }
  const bool in_no_subgroup = pod.annotation(annotation::kLwsSubgroupType) == "LeaderExcluded" &&
                              pod.label("leaderworkerset.sigs.k8s.io/worker-index") == "0";
  return in_no_subgroup ? "" : pod.annotation(annotation::kLwsSubgroupExclusive);
}

/// Sets repel each other if they agree in this: the kind, and then the priority of a JobSet or the
/// namespace of a LeaderWorkerSet.
using Neighbourhood = std::pair<std::string_view, std::string>;

std::optional<Neighbourhood> neighbourhood_of(const core::Workload& workload) {
  if (workload.status.finished || !workload.invalid.empty()) return std::nullopt;
  if (workload.origin.kind == kLwsKind) return Neighbourhood(kLwsKind, workload.namespace_name);
  if (workload.origin.kind != kJobSetKind) return std::nullopt;
  return Neighbourhood(kJobSetKind, std::to_string(workload.priority));
}

/// "ml/jobset/x"
std::string set_name(const core::Workload& workload) {
  core::Origin whole = workload.origin;
  whole.replica.clear();
  return workload.namespace_name + "/" + whole.display();
}

/// The names of the sets of each neighbourhood: those that are not exclusive, and those that are.
std::map<Neighbourhood, std::array<std::set<std::string>, 2>> neighbours_of(
    const ReadContext& context) {
  std::map<Neighbourhood, std::array<std::set<std::string>, 2>> all;
  for (const core::Workload& each : context.inventory.workloads) {
    if (const auto where = neighbourhood_of(each))
      all[*where][each.gang.has_exclusive_group() ? 1 : 0].insert(set_name(each));
  }
  if (all.empty()) return all;
  for (const PodObject& each : context.pods) {
    const ObjectHeader& pod = each.header;
    const std::string_view jobset = pod.label("jobset.sigs.k8s.io/jobset-name"),
                           lws = pod.label("leaderworkerset.sigs.k8s.io/name");
    if (each.ended || (jobset.empty() && lws.empty())) continue;
    const std::int64_t priority =
        topology::parse_integer(pod.label("jobset.sigs.k8s.io/priority")).value_or(0);
    const Neighbourhood where = lws.empty() ? Neighbourhood(kJobSetKind, std::to_string(priority))
                                            : Neighbourhood(kLwsKind, pod.namespace_name);
    all[where][exclusive_label_of(pod).empty() ? 0 : 1].insert(
        (pod.namespace_name + (lws.empty() ? "/jobset/" : "/leaderworkerset/"))
            .append(lws.empty() ? jobset : lws));
  }
  return all;
}

}  // namespace

void read_exclusive_label(const ObjectHeader& pod, core::PodRecord& record) {
  const std::string_view label = exclusive_label_of(pod);
  if (label.empty()) return;
  record.exclusive_label = topology::AskedText(label);
  record.exclusive_in_all_namespaces = !pod.annotation(annotation::kJobSetExclusive).empty();
}

void warn_of_exclusive_neighbours(ReadContext& context, std::span<const std::size_t> waiting) {
  if (waiting.empty()) return;
  const auto neighbours = neighbours_of(context);
  std::set<std::string> told;
  for (const std::size_t at : waiting) {
    const core::Workload& workload = context.inventory.workloads[at];
    const auto where = neighbourhood_of(workload);
    if (!where) continue;
    const bool exclusive = workload.gang.has_exclusive_group();
    const std::string own = set_name(workload);
    const std::set<std::string>& others = neighbours.at(*where)[exclusive ? 0 : 1];
    auto other = others.begin();
    if (other != others.end() && *other == own) ++other;
    if (other == others.end() || !told.insert(own).second) continue;
    context.warnings.push_back(
        {ErrorCode::kInvalidInput,
         own +
             (exclusive ? " has an exclusive topology and " + *other + " has none"
                        : " has no exclusive topology and " + *other + " has one") +
             ": they are not kept apart, but in a shared domain the later pods stay pending"});
  }
}

}  // namespace tessera::ingest
