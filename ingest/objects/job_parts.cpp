// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/job_parts.h"

#include <algorithm>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/annotations/foreign_requests.h"
#include "ingest/annotations/preemption_hints.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/field_errors.h"
#include "ingest/objects/gang_labels.h"
#include "topology/nodes/integer.h"

namespace tessera::ingest {
constexpr const char* kLongestRun = "kueue.x-k8s.io/max-exec-time-seconds";

bool has_default_queue(const core::Inventory& inventory, std::string_view namespace_name) {
  using Key = std::pair<std::string_view, std::string_view>;
  const Key wanted(namespace_name, kDefaultName);
  const auto key = [](const auto& queue) { return Key(queue.namespace_name, queue.name); };
  const auto& all = inventory.local_queues;
  const auto at = std::partition_point(all.begin(), all.end(),
                                       [&](const auto& each) { return key(each) < wanted; });
  return at != all.end() && key(*at) == wanted;
}

bool has_default_priority_class(const ReadContext& context) {
  const auto& all = context.workload_priority_classes;
  return std::any_of(all.begin(), all.end(),
                     [](const auto& each) { return each.name == kDefaultName; });
}

std::string_view kueue_pod_group(reader::Value metadata) {
  const std::string_view annotated = metadata["annotations"][kPodGroupNameLabel].text();
  return annotated.empty() ? metadata["labels"][kPodGroupNameLabel].text() : annotated;
}

std::string kai_queue_of(const ObjectHeader& header) {
  const auto kueue = header.labels.find(kQueueLabel);
  if (kueue != header.labels.end() && !kueue->second.empty()) return {};
  for (const std::string_view key : kKaiQueueLabels) {
    const auto queue = header.labels.find(std::string(key));
    if (queue != header.labels.end() && !queue->second.empty()) return queue->second;
  }
  return {};
}

std::int64_t limit_by_label(const ObjectHeader& header) {
  return core::limit_of_seconds(topology::parse_integer(header.label(kLongestRun)));
}

core::Workload start_workload(const ObjectHeader& header) {
  core::Workload workload;
  workload.namespace_name = header.namespace_name;
  workload.origin = {header.api_version, header.kind, header.name, header.uid};
  const auto queue = header.labels.find(kQueueLabel);
  if (queue != header.labels.end()) workload.queue = queue->second;
  if (std::string kai = kai_queue_of(header); !kai.empty()) {
    workload.queue = std::move(kai);
    workload.queue_is_kai = true;
  }
  workload.created = header.created;
  workload.made = header.created;
  workload.where = header.where;
  workload.labels.of_job = job_labels(header);
  workload.elastic = is_elastic(header);
  workload.limit = limit_by_label(header);
  read_preemption_hints(header, workload);
  // Kueue copies the gate to the Workload that it makes of the object.
  workload.admission_gated_by = header.annotation(annotation::kAdmissionGatedBy);
  return workload;
}

void note_grace(std::int64_t seconds, core::Workload& workload) {
  workload.grace_seconds =
      workload.gang.pod_sets.empty() ? seconds : std::max(workload.grace_seconds, seconds);
}

void add_pod_set(core::Workload& workload, PodSetReading reading) {
  note_grace(reading.spec.grace_seconds, workload);
  if (workload.priority_class.empty()) workload.priority_class = reading.spec.priority_class;
  for (const std::string& gate : reading.spec.gates) {
    add_not_honoured(workload, kGatePhrase + gate);
  }
  for (std::string& phrase : reading.spec.not_honoured) {
    add_not_honoured(workload, std::move(phrase));
  }
  workload.invalid.insert(workload.invalid.end(), reading.invalid.begin(), reading.invalid.end());
  workload.templates.push_back(reading.spec.resources);
  workload.quota_requests.push_back(std::move(reading.spec.request));
  workload.gang.pod_sets.push_back(std::move(reading.pod_set));
}

void add_not_honoured(core::Workload& workload, std::string phrase) {
  std::vector<std::string>& known = workload.not_honoured;
  if (std::find(known.begin(), known.end(), phrase) == known.end()) {
    known.push_back(std::move(phrase));
  }
}

void add_kai_requests(core::Workload& workload, reader::Value metadata) {
  for (std::string& phrase : kai_requests(metadata)) {
    add_not_honoured(workload, std::move(phrase));
  }
}

void check_job_labels(const ReadContext& context, const ObjectHeader& header, reader::Value root,
                      std::vector<Error>& invalid) {
  FieldErrors errors(context, header, invalid);
  const reader::Value labels = root["metadata"]["labels"];
  for (const char* key : {kQueueLabel, "kueue.x-k8s.io/prebuilt-workload-name"}) {
    const auto name = header.labels.find(key);
    if (name == header.labels.end()) continue;
    for (const std::string& fault : object_name_faults(name->second)) {
      errors.invalid(labels[key], member("metadata.labels", key), name->second, fault);
    }
  }
  const auto seconds = header.labels.find(kLongestRun);
  if (seconds == header.labels.end()) return;
  const std::optional<std::int64_t> number = topology::parse_integer(seconds->second);
  if (number && *number > 0) return;
  errors.invalid(labels[kLongestRun], member("metadata.labels", kLongestRun), seconds->second,
                 number ? "should be greater than 0" : "must be an integer");
}

bool is_elastic(const ObjectHeader& header) {
  return parse_go_bool(header.annotation(annotation::kElastic)) == true;
}

}  // namespace tessera::ingest
