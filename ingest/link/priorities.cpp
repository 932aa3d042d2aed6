// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/priorities.h"

#include <string_view>
#include <tuple>
#include <utility>

#include "ingest/fields/field_text.h"
#include "ingest/groups/kai_terms.h"
#include "ingest/objects/job_parts.h"

namespace tessera::ingest {
namespace {

constexpr std::int64_t kPriorityOfPodGroups = 50;

}  // namespace

Priorities::Priorities(ReadContext& context, const config::KindSettings& settings)
    : context_(context), uses_default_class_(settings.newer_manifests) {
  // Built into every cluster.
  of_pods_.values = {{"system-cluster-critical", 2'000'000'000},
                     {"system-node-critical", 2'000'001'000}};
  for (const PriorityClassObject& one : context.priority_classes) {
    of_pods_.values[one.name] = one.value;
    if (one.never_preempts) never_preempting_.insert(one.name);
    // If several classes are the default, Kubernetes takes the lowest value. Of equal values, the
    // first name counts here.
    const bool first = default_name_.empty();
    if (one.global_default &&
        (first || std::tie(one.value, one.name) < std::tie(default_, default_name_))) {
      default_ = one.value;
      default_name_ = one.name;
    }
  }
  for (const PriorityClassObject& one : context.workload_priority_classes) {
    of_workloads_.values[one.name] = one.value;
  }
}

/// The API server writes the global default into each pod, so that class counts as none.
bool Priorities::takes_default_class(const core::Workload& workload) {
  const bool has_class =
      !workload.priority_class.empty() && workload.priority_class != default_name_;
  if (!uses_default_class_ || has_class || workload.queue_is_kai) return false;
  context_.asked_classes.emplace(kDefaultName);
  return of_workloads_.values.contains(kDefaultName);
}

bool Priorities::never_preempts(const std::string& pod_class) {
  if (!pod_class.empty()) context_.asked_classes.insert(pod_class);
  return never_preempting_.contains(pod_class.empty() ? default_name_ : pod_class);
}

void Priorities::take(const ObjectHeader& header, core::Workload& workload, Classes& classes,
                      const std::string& kind) {
  context_.asked_classes.insert(workload.priority_class);
  const auto found = classes.values.find(workload.priority_class);
  if (found != classes.values.end()) {
    workload.priority = found->second;
    return;
  }
  workload.priority = 0;
  if (classes.names.empty()) {
    for (const auto& [name, value] : classes.values) classes.names.push_back(name);
  }
  context_.warning(header, {}, "",
                   kind + " " + in_quotes(workload.priority_class) +
                       " is not in the input: its priority counts as 0" +
                       speller_.did_you_mean(workload.priority_class, classes.names));
}

void Priorities::resolve(GangDraft& gang, core::Workload& workload) {
  const ObjectHeader& header = *gang.header;
  const std::size_t warnings = context_.warnings.size();
  const auto label = header.labels.find(kPriorityClassLabel);
  workload.never_preempts = never_preempts(workload.priority_class);
  if (label != header.labels.end() && !label->second.empty()) {
    // A WorkloadPriorityClass replaces the global default, together with its policy.
    if (workload.priority_class.empty()) workload.never_preempts = false;
    workload.priority_class = label->second;
    take(header, workload, of_workloads_, "WorkloadPriorityClass");
  } else if (gang.priority) {
    workload.priority = *gang.priority;
    workload.pod_priority_class = !workload.priority_class.empty();
  } else if (gang.dialect == Dialect::kKai && workload.queue_is_kai) {
    resolve_pod_group(header, workload);
  } else if (takes_default_class(workload)) {
    workload.never_preempts = false;
    workload.priority_class = kDefaultName;
    take(header, workload, of_workloads_, "WorkloadPriorityClass");
  } else if (!workload.priority_class.empty()) {
    workload.pod_priority_class = true;
    take(header, workload, of_pods_, "PriorityClass");
  } else {
    workload.priority = default_;
    workload.priority_class = default_name_;
    workload.pod_priority_class = !default_name_.empty();
  }
  workload.never_preempts = gang.never_preempts.value_or(workload.never_preempts);
  gang.kueue.lacks_class = context_.warnings.size() > warnings;
}

void Priorities::resolve_object(const ObjectHeader& header, core::Workload& workload) {
  workload.never_preempts = workload.pod_priority_class && never_preempts(workload.priority_class);
  if (workload.priority != kNoPriority) return;
  workload.priority = 0;
  if (workload.priority_class.empty()) return;
  if (of_workloads_.values.count(workload.priority_class) == 0 &&
      of_pods_.values.count(workload.priority_class) > 0) {
    workload.pod_priority_class = true;  // v1beta1 need not say which class it is
  }
  if (workload.pod_priority_class) {
    take(header, workload, of_pods_, "PriorityClass");
  } else {
    take(header, workload, of_workloads_, "WorkloadPriorityClass");
  }
}

void Priorities::resolve_pod_group(const ObjectHeader& header, core::Workload& workload) {
  const std::string asked = workload.priority_class;
  workload.pod_priority_class = true;
  context_.asked_classes.insert(asked);
  workload.never_preempts = never_preempts(asked);
  const auto found = of_pods_.values.find(asked);
  if (found != of_pods_.values.end()) {
    workload.priority = found->second;
    return;
  }
  for (const auto& [name, value] : kKaiClasses) {
    if (name != asked) continue;
    workload.priority = value;
    return;
  }
  workload.priority = default_name_.empty() ? kPriorityOfPodGroups : default_;
  workload.priority_class = default_name_;
  workload.pod_priority_class = !default_name_.empty();
  if (asked.empty()) return;
  std::vector<std::string> names;
  for (const auto& [name, value] : of_pods_.values) names.push_back(name);
  for (const auto& each : kKaiClasses) names.emplace_back(each.first);
  context_.warning(header, {}, "spec.priorityClassName",
                   "PriorityClass " + in_quotes(asked) +
                       " is not in the input: its priority counts " + "as " +
                       std::to_string(workload.priority) + speller_.did_you_mean(asked, names));
}

}  // namespace tessera::ingest
