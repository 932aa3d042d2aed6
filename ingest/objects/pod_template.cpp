// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/pod_template.h"

#include <algorithm>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/annotations/foreign_requests.h"
#include "ingest/fields/field_text.h"
#include "ingest/objects/node_filter_reader.h"
#include "ingest/objects/pod_request.h"

namespace tessera::ingest {
namespace {

// Kueue removes its own gates when it admits a workload.
constexpr std::string_view kKueuePrefix = "kueue.x-k8s.io/";

/// What placement does not look at, as phrases for a warning.
std::vector<std::string> not_honoured(reader::Value spec, const PodNeeds& needs) {
  std::vector<std::string> phrases;
  if (needs.other_affinity || !needs.together.empty() ||
      needs.has_rule(core::SiblingRule::Kind::kBeside))
    phrases.emplace_back(kAffinityPhrase);
  if (needs.other_anti_affinity || needs.has_rule(core::SiblingRule::Kind::kLocked) ||
      needs.has_rule(core::SiblingRule::Kind::kApart))
    phrases.emplace_back(kAntiAffinityPhrase);
  if (needs.spreading_fault || needs.has_rule(core::SiblingRule::Kind::kShare))
    phrases.emplace_back(kSpreadingPhrase);
  if (spec["topologySpreadConstraints"].size() > 0) {
    phrases.emplace_back(kSpreadPhrase);
  }
  if (needs.binds_ports) phrases.emplace_back(kPortsPhrase);
  if (!needs.claims.empty()) phrases.emplace_back(kClaimsPhrase);
  if (!spec["runtimeClassName"].text().empty() && spec["overhead"].size() == 0) {
    phrases.emplace_back(kOverheadPhrase);
  }
  // For a bound pod the phrase is not used: the pod is use of its node. A template that names a
  // node does not get that node, and the phrase says so.
  if (!spec["nodeName"].text().empty()) phrases.emplace_back("spec.nodeName");
  return phrases;
}

std::vector<std::string> foreign_gates(reader::Value spec) {
  std::vector<std::string> gates;
  for (reader::Value gate = spec["schedulingGates"].first(); gate; gate = gate.next()) {
    const std::string_view name = gate["name"].text();
    if (!name.starts_with(kKueuePrefix) && name != kSchedulingGate) gates.emplace_back(name);
  }
  return gates;
}

}  // namespace

PodSpecReading read_pod_spec(ReadContext& context, const ObjectHeader& header,
                             const WrittenPod& pod) {
  const reader::Value spec = pod.spec;
  const std::string& path = pod.spec_path;
  PodSpecReading read;
  PodResources resources = read_pod_resources(context, header, spec, path);
  warn_of_lost_requests(context, header, spec, path);
  resources.needs = read_pod_needs(context, header, pod);
  read.request = resources.effective_request();
  read.resources = context.pod_resources.number_of(resources);
  read.filter = read_node_filter(context, header, spec, path);
  read.node_name = context.text(header, spec, "nodeName", path).value_or("");
  read.priority_class = context.text(header, spec, "priorityClassName", path).value_or("");
  read.priority = context.integer(header, spec, "priority", path, INT32_MIN, INT32_MAX);
  read.grace_seconds = std::clamp<std::int64_t>(
      spec["terminationGracePeriodSeconds"].integer().value_or(read.grace_seconds), 0, INT32_MAX);
  read.scheduler = context.text(header, spec, "schedulerName", path).value_or("");
  read.gates = foreign_gates(spec);
  read.not_honoured = not_honoured(spec, resources.needs);
  return read;
}

void add_foreign_requests(reader::Value metadata, reader::Value spec,
                          std::vector<std::string>& phrases) {
  for (std::string& phrase : kai_requests(metadata)) phrases.push_back(std::move(phrase));
  if (const auto group = foreign_pod_group(metadata, spec)) {
    phrases.push_back(kPodGroupPhrase + group->name + " (" + group->mark + ")");
  }
}

PodSetReading read_pod_template(ReadContext& context, const ObjectHeader& header,
                                const WrittenPod& pod, std::int64_t count,
                                std::optional<std::int64_t> default_slice_size) {
  PodSetReading read;
  read.spec = read_pod_spec(context, header, pod);
  TopologyReading topology = read_topology_annotations(
      context, header, pod.metadata, pod.metadata_path, count, default_slice_size);
  read.invalid = std::move(topology.invalid);
  read.grouped_slices = std::move(topology.grouped_slices);
  read.spec.not_honoured.insert(read.spec.not_honoured.end(), topology.not_honoured.begin(),
                                topology.not_honoured.end());
  add_foreign_requests(pod.metadata, pod.spec, read.spec.not_honoured);
  for (const std::string_view key : kKaiQueueLabels) {
    if (read.kai_queue.empty()) read.kai_queue = pod.metadata["labels"][key].text();
  }
  read.pod_set.count = count;
  read.pod_set.request = std::move(read.spec.request);
  read.pod_set.filter = std::move(read.spec.filter);
  read.pod_set.topology = std::move(topology.request);
  read.pod_set.unit = std::move(topology.group);
  return read;
}

}  // namespace tessera::ingest
