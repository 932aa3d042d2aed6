// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/hard_constraints.h"

#include <algorithm>

#include "ingest/fields/field_text.h"
#include "ingest/objects/not_honoured.h"
#include "ingest/objects/pod_template.h"
#include "model/siblings.h"

namespace tessera::ingest {
namespace {

void refuse_constraint(std::string message, core::Workload& workload) {
  Where where = workload.where;
  where.field.clear();
  workload.invalid.push_back({ErrorCode::kConflict, std::move(message), std::move(where)});
}

void add_runtime_class(const RuntimeClassObject& runtime, topology::NodeFilter& filter,
                       core::Workload& workload) {
  auto& own = filter.node_selector;
  for (const auto& label : runtime.scheduling.node_selector) {
    const auto at = std::ranges::lower_bound(own, label.first.view(), {},
                                             [](const auto& each) { return each.first.view(); });
    if (at == own.end() || at->first != label.first) {
      own.insert(at, label);
    } else if (at->second != label.second) {
      refuse_constraint(member("spec.nodeSelector", label.first.view()) + ": RuntimeClass " +
                            runtime.name + " selects another value",
                        workload);
    }
  }
  for (const topology::Toleration& each : runtime.scheduling.tolerations) {
    if (!std::ranges::contains(filter.tolerations, each)) filter.tolerations.push_back(each);
  }
}

core::SiblingRule rule_of_volume_claim(const std::string& claim) {
  return {core::SiblingRule::Kind::kAlone,
          true,
          topology::hostname_label(),
          {core::label_is(core::kUsesKey, "the ReadWriteOncePod volume claim " + claim)}};
}

/// Returns false if the filter would become too large.
bool require_nodes(const std::optional<NodeTerms>& nodes, topology::NodeFilter& filter) {
  if (!nodes || filter.required == nodes) return true;
  if (filter.required && filter.required->size() * nodes->size() > kMostVolumeTerms) return false;
  require_one_of(*nodes, filter);
  return true;
}

void add_volumes(const ReadContext& context, const PodNeeds& needs, solver::PodSet& pods,
                 core::Workload& workload) {
  for (const std::string& claim : needs.volume_claims) {
    const VolumeIndex::Access access =
        context.volumes->access(workload.namespace_name, claim, pods.count);
    const bool has_room = require_nodes(access.nodes, pods.filter);
    const bool may_come = needs.may_create_claims && !access.is_for_one_pod;
    if (has_room && (access.fault.empty() || may_come)) continue;
    context.lacks_object = true;
    refuse_constraint(has_room ? volume_refusal(claim, access.fault) : kVolumeTermsRefusal,
                      workload);
  }
}

/// Pods with different claims can stay in one pod set, unless a claim needs more than its nodes.
void add_volumes(ReadContext& context, PodObject& pod) {
  const auto asked = std::make_shared<PodSetReading>(*pod.asked);
  PodResources resources = context.pod_resources[asked->spec.resources];
  for (const std::string& claim : pod.volume_claims) {
    const VolumeIndex::Access access = context.volumes->access(pod.header.namespace_name, claim);
    if (!require_nodes(access.nodes, asked->pod_set.filter) || !access.fault.empty() ||
        access.is_for_one_pod)
      resources.needs.volume_claims.push_back(claim);
  }
  asked->spec.filter = asked->pod_set.filter;
  asked->spec.resources = context.pod_resources.number_of(resources);
  pod.asked = asked;
}

/// Takes an entry of Workload::not_honoured. Returns an empty text for one that is no hard
/// constraint.
std::string refusal_for(const std::string& phrase) {
  for (const std::string key : {"gpu-fraction", "gpu-memory"}) {
    if (phrase == "annotation " + key)
      return "metadata.annotations[" + key + "]" + kSharedGpuRefusal;
  }
  if (phrase == "spec.nodeName")
    return "spec.nodeName: a pod that names its node is not scheduled: use a node selector";
  if (phrase.starts_with("slices of "))
    return phrase + " cannot be kept together: make the size of a slice divide each group";
  if (phrase == kPeersPhrase || phrase == kSetConstraintPhrase)
    return phrase + " needs a topology that ends at kubernetes.io/hostname";
  if (phrase.ends_with(kHardTierPhrase))
    return phrase + " is not supported: require the level with the annotation " +
           std::string(annotation::kRequired) + " instead";
  if (phrase.starts_with(kUnevaluatedTermPhrase))
    return "spec.resourceClaims: " + phrase +
           " cannot be evaluated, and the devices differ in what it reads: simplify the selector";
  if (phrase.starts_with(kTooManySelectorsPhrase))
    return "spec.resourceClaims: " + phrase + " cannot be counted: use fewer different selectors";
  if (phrase.starts_with("firstAvailable in "))
    return "spec.resourceClaims: " + phrase +
           " cannot be counted: request an exact number of devices";
  return {};
}

}  // namespace

void settle_constraints_of_pods(ReadContext& context) {
  for (PodObject& pod : context.pods) {
    const bool has_volumes = context.volumes && !pod.volume_claims.empty();
    if (pod.record.node.empty()) {
      if (has_volumes && pod.asked) add_volumes(context, pod);
      continue;
    }
    std::vector<core::SiblingRule>& rules = pod.record.rules;
    if (pod.needs)
      std::ranges::copy_if(pod.needs->sibling_rules, std::back_inserter(rules),
                           &core::SiblingRule::avoids);
    for (const std::string& claim : pod.volume_claims) {
      if (has_volumes && context.volumes->access(pod.header.namespace_name, claim).is_for_one_pod)
        rules.push_back(rule_of_volume_claim(claim));
    }
  }
}

void add_volume_rules(const ReadContext& context, core::Workload& workload) {
  for (std::size_t p = 0; context.volumes && p < workload.templates.size(); ++p) {
    for (const std::string& claim :
         context.pod_resources[workload.templates[p]].needs.volume_claims) {
      if (!context.volumes->access(workload.namespace_name, claim).is_for_one_pod) continue;
      core::SiblingRule rule = rule_of_volume_claim(claim);
      if (!std::ranges::contains(workload.sibling_rules, rule))
        workload.sibling_rules.push_back(std::move(rule));
    }
  }
}

void settle_hard_constraints(const ReadContext& context, core::Workload& workload) {
  for (std::size_t p = 0; context.volumes && p < workload.templates.size(); ++p)
    add_volumes(context, context.pod_resources[workload.templates[p]].needs,
                workload.gang.pod_sets[p], workload);
  for (std::size_t p = 0; !context.runtime_classes.empty() && p < workload.templates.size(); ++p) {
    const auto runtime = std::ranges::find(
        context.runtime_classes, context.pod_resources[workload.templates[p]].runtime_class,
        &RuntimeClassObject::name);
    if (runtime != context.runtime_classes.end())
      add_runtime_class(*runtime, workload.gang.pod_sets[p].filter, workload);
  }
  if (!workload.held_by.empty())
    std::erase_if(workload.not_honoured,
                  [](const auto& each) { return each.starts_with(kGatePhrase); });
  for (const std::string& phrase : workload.not_honoured) {
    std::string refusal = refusal_for(phrase);
    if (!refusal.empty() && workload.invalid.empty())
      refuse_constraint(std::move(refusal), workload);
  }
}

}  // namespace tessera::ingest
