// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/hard_constraints.h"

#include <algorithm>

#include "ingest/fields/field_text.h"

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

/// Takes an entry of Workload::not_honoured. Returns an empty text for one that is no hard
/// constraint.
std::string refusal_for(const std::string& phrase) {
  for (const std::string key : {"gpu-fraction", "gpu-memory"}) {
    if (phrase == "annotation " + key)
      return "metadata.annotations[" + key + "]" + kSharedGpuRefusal;
  }
  if (phrase == "spec.nodeName")
    return "spec.nodeName: a pod that names its node is not scheduled: use a node selector";
  if (phrase.starts_with("firstAvailable in "))
    return "spec.resourceClaims: " + phrase +
           " cannot be counted: request an exact number of devices";
  return {};
}

}  // namespace

void settle_hard_constraints(const ReadContext& context, core::Workload& workload) {
  for (std::size_t p = 0; !context.runtime_classes.empty() && p < workload.templates.size(); ++p) {
    const auto runtime = std::ranges::find(
        context.runtime_classes, context.pod_resources[workload.templates[p]].runtime_class,
        &RuntimeClassObject::name);
    if (runtime != context.runtime_classes.end())
      add_runtime_class(*runtime, workload.gang.pod_sets[p].filter, workload);
  }
  for (const std::string& phrase : workload.not_honoured) {
    std::string refusal = refusal_for(phrase);
    if (!refusal.empty() && workload.invalid.empty())
      refuse_constraint(std::move(refusal), workload);
  }
}

}  // namespace tessera::ingest
