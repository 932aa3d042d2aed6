// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/pod.h"

#include <algorithm>
#include <array>

#include "actors/capacity/state_hash.h"
#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/conditions.h"
#include "ingest/fields/timestamp.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/pod_request.h"
#include "ingest/objects/pod_template.h"
#include "ingest/objects/sibling_terms.h"
#include "ingest/objects/volumes.h"
#include "server/objects/object.h"

namespace tessera::kubernetes {
namespace {

using reader::Value;

constexpr const char* kRequiredDuringScheduling = "requiredDuringSchedulingIgnoredDuringExecution";

/// A kubelet that lacks a resource gives the reason OutOf, followed by the name of that resource.
bool is_reason_of_rejection(std::string_view reason) {
  constexpr std::array kReasons = {"UnexpectedAdmissionError",
                                   "TopologyAffinityError",
                                   "SMTAlignmentError",
                                   "NodeAffinity",
                                   "NodePorts",
                                   "InvalidNodeInfo",
                                   "AppArmor",
                                   "SysctlForbidden",
                                   "PodFeatureUnsupported",
                                   "PodOSNotSupported"};
  return reason.starts_with("OutOf") || std::count(kReasons.begin(), kReasons.end(), reason) > 0;
}

/// Kubernetes makes a claim for a container that asks for a class by its implicit name.
bool uses_claims(Value spec, const topology::Amounts& request) {
  return spec["resourceClaims"].size() > 0 ||
         std::any_of(request.begin(), request.end(),
                     [](const auto& each) { return ingest::is_implicit_resource(each.resource); });
}

/// It leaves out the node to which Tessera has restricted the pod.
std::uint32_t hash_of_selectors(Value pod, bool is_restricted) {
  std::string text;
  for (const char* key : {"nodeSelector", "resourceClaims"}) {
    if (pod["spec"][key].size() > 0) live::append_json(pod["spec"][key], text);
  }
  for (Value term = required_terms(pod).first(); term; term = term.next()) {
    if (term["matchExpressions"].size() > 0) live::append_json(term["matchExpressions"], text);
    for (Value rule = term["matchFields"].first(); rule; rule = rule.next()) {
      if (!is_restricted || rule.next()) live::append_json(rule, text);
    }
  }
  return text.empty() ? 0 : static_cast<std::uint32_t>(core::text_hash(text));
}

void read_managed(Value object, Pod& pod) {
  const Value annotations = object["metadata"]["annotations"], status = object["status"];
  pod.has_scale_down_hint = static_cast<bool>(annotations[kSafeToEvictAnnotation]);
  pod.native_group = object["spec"]["schedulingGroup"]["podGroupName"].text();
  if (object["spec"]["preemptionPolicy"].text() == "Never") pod.priority = INT64_MIN;
  pod.selectors = hash_of_selectors(object, !pod.binds && !restricted_node(object).empty());
  pod.may_be_forced = annotations[ingest::annotation::kSafeToForce].text() == "true";
  pod.can_succeed = object["spec"]["restartPolicy"].text() != "Always";
  for (Value owner = object["metadata"]["ownerReferences"].first(); owner; owner = owner.next()) {
    if (owner["controller"].text() == "true") pod.controller = owner["uid"].text();
  }
  for (Value each = object["spec"]["topologySpreadConstraints"].first(); each; each = each.next())
    pod.has_min_domains = pod.has_min_domains || ingest::misjudges_restricted_pod(each);
  pod.needs_kube_scheduler =
      pod.has_min_domains &&
      (!needs_of_kube_scheduler(object).empty() ||
       !ingest::volume_claims(object["metadata"], object["spec"], true).empty());
  if (!pod.released()) return;
  pod.rejected = has_ended(object) && is_reason_of_rejection(status["reason"].text());
  pod.record = annotations[kGangAnnotation].text();
  pod.runs_in_turn = pod.can_succeed && !pod.record.empty() && !annotations[kSlotAnnotation];
  pod.charge = {std::string(annotations[ingest::annotation::kClusterQueue].text()),
                std::string(annotations[ingest::annotation::kFlavors].text())};
  for (Value each = status["conditions"].first(); each && !pod.bound; each = each.next()) {
    if (each["reason"].text() == "Unschedulable") pod.trouble = each["message"].text();
  }
  for (const char* list : {"containerStatuses", "initContainerStatuses"}) {
    for (Value each = status[list].first(); each; each = each.next()) {
      const std::string_view reason = each["state"]["waiting"]["reason"].text();
      if (!reason.empty() && reason != "ContainerCreating" && reason != "PodInitializing")
        pod.trouble = reason;
    }
  }
}

void read_unreleased(Value object, Pod& pod) {
  const Value spec = object["spec"], status = object["status"];
  for (Value gate = spec["schedulingGates"].first(); gate; gate = gate.next()) {
    if (!is_own_gate(gate["name"].text(), pod.of_predecessor))
      pod.other_gates.emplace_back(gate["name"].text());
  }
  if (const Value terms = required_terms(object); terms.size() > 0)
    live::append_json(terms, pod.terms);
  if (spec["tolerations"].size() > 0) live::append_json(spec["tolerations"], pod.tolerations);
  for (Value each = status["conditions"].first(); each; each = each.next()) {
    if (each["type"].text() == "PodScheduled") pod.condition = each["message"].text();
  }
  pod.request_parameters = request_parameters_in(object["metadata"]);
  pod.nominated = status["nominatedNodeName"].text();
}

/// Tessera schedules a pod of a Workload only if Kueue has admitted that without choosing a host.
void leave_to_kueue(Value object, bool has_admitted, Pod& pod) {
  pod.workload = kueue_workload_of(object);
  if (object["metadata"]["annotations"][kGangAnnotation]) return;
  pod.host = object["spec"]["nodeSelector"][topology::hostname_label().view()].text();
  pod.managed = pod.prepaid =
      has_admitted && !pod.bound && pod.host.empty() && !has_kueue_gate(object);
  pod.awaits_workload = !pod.managed && !pod.bound && !pod.terminating && !pod.workload.empty();
}

void follow_predecessors(Value object, const std::string& scheduler_name, KueueView kueue,
                         Pod& pod) {
  if (kueue.state == KueueState::kRuns && pod.managed && is_handled_by_kueue(object))
    return leave_to_kueue(object, kueue.has_admitted, pod);
  if (kueue.state == KueueState::kReplaced && !kueue_workload_of(object).empty()) {
    pod.gated = pod.gated || has_kueue_gate(object);
    pod.of_predecessor = pod.managed = pod.managed || pod.gated || pod.bound;
  } else if (pod.binds && replaces_kai(scheduler_name)) {
    pod.of_predecessor = static_cast<bool>(object["metadata"]["annotations"]["pod-group-name"]);
  }
}

}  // namespace

bool is_own_gate(std::string_view name, bool of_predecessor) {
  return name == ingest::kSchedulingGate || (of_predecessor && is_kueue_gate(name));
}

bool has_ended(Value pod) {
  const std::string_view phase = pod["status"]["phase"].text();
  return phase == "Succeeded" || phase == "Failed";
}

bool outlasts_its_end(Value pod) {
  return !ingest::kueue_pod_group(pod["metadata"]).empty() ||
         pod["metadata"]["annotations"][ingest::annotation::kLwsSpent];
}

bool has_our_gate(Value gates) {
  for (Value gate = gates.first(); gate; gate = gate.next()) {
    if (gate["name"].text() == ingest::kSchedulingGate) return true;
  }
  return false;
}

Value required_terms(Value pod) {
  return pod["spec"]["affinity"]["nodeAffinity"][kRequiredDuringScheduling]["nodeSelectorTerms"];
}

std::string_view restricted_node(Value pod) {
  if (!pod["metadata"]["annotations"][kGangAnnotation] ||
      has_our_gate(pod["spec"]["schedulingGates"]))
    return {};
  Value last = required_terms(pod).first()["matchFields"].first();
  while (last.next()) last = last.next();
  return last["operator"].text() == "In" ? last["values"].first().text() : "";
}

Pod pod_of(const Name& name, Value object, const std::string& scheduler_name, KueueView kueue) {
  const Value metadata = object["metadata"], spec = object["spec"];
  Pod pod;
  pod.name = name;
  pod.uid = metadata["uid"].text();
  pod.version = metadata["resourceVersion"].text();
  ingest::FieldReader unused;  // the scheduler reads the pod too, and reports its faults
  pod.request = ingest::effective_request(unused, {}, spec, "spec");
  pod.request.set(topology::pods_resource(), 1);
  if (spec["resources"] || object["status"]["containerStatuses"] ||
      object["status"]["initContainerStatuses"]) {
    topology::Amounts used = ingest::request_in_use(object);
    used.set(topology::pods_resource(), 1);
    if (used != pod.request) pod.in_use = std::move(used);
  }
  pod.node = spec["nodeName"].text();
  pod.bound = pod.released();
  pod.terminating = !metadata["deletionTimestamp"].text().empty();
  if (scheduler_name.empty()) return pod;
  if (pod.terminating)
    pod.ends_at = ingest::parse_timestamp(metadata["deletionTimestamp"].text()).value_or(0);
  pod.labels = packed_labels(metadata["labels"]);
  pod.repels = ingest::required_pod_terms(name.namespace_name, spec["affinity"]["podAntiAffinity"]);
  pod.volume_claims = ingest::volume_claims(metadata, spec, false);
  pod.has_claims = uses_claims(spec, pod.request);
  pod.priority = spec["priority"].integer().value_or(0);
  pod.gated = has_our_gate(spec["schedulingGates"]);
  pod.binds = spec["schedulerName"].text() == scheduler_name;
  if (!pod.bound && !pod.binds) pod.node = restricted_node(object);
  pod.managed =
      pod.gated || pod.binds || (pod.released() && metadata["annotations"][kGangAnnotation]);
  follow_predecessors(object, scheduler_name, kueue, pod);
  if (pod.managed) read_managed(object, pod);
  if (!pod.managed && pod.bound) pod.workload = kueue_workload_of(object);
  pod.started = object["status"]["phase"].text() == "Running";
  pod.ready = ingest::condition_is_true(object["status"], "Ready");
  if ((pod.managed || pod.awaits_workload) && !pod.released()) read_unreleased(object, pod);
  return pod;
}

std::string needs_of_kube_scheduler(Value pod) {
  const Value spec = pod["spec"], affinity = spec["affinity"];
  ingest::FieldReader unused;  // the scheduler reads the pod too, and reports its faults
  if (uses_claims(spec, ingest::effective_request(unused, {}, spec, "spec")))
    return "resource claims";
  if (ingest::read_pod_needs(unused, {}, {pod["metadata"], spec, "metadata", "spec"}).binds_ports)
    return "host ports";
  if (affinity["podAffinity"][kRequiredDuringScheduling].size() > 0 ||
      affinity["podAntiAffinity"][kRequiredDuringScheduling].size() > 0)
    return "required pod affinity or anti-affinity";
  return {};
}

}  // namespace tessera::kubernetes
