// SPDX-License-Identifier: Apache-2.0
// What every object that becomes a workload shares: Kueue's labels, the workload that it starts as,
// and its pod sets.
//
// Names, labels and priorities are settled when objects are linked (ingest/link/link.h).
#pragma once

#include <string>

#include "ingest/objects/pod_template.h"
#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// The label by which a job names its LocalQueue.
inline constexpr const char* kQueueLabel = "kueue.x-k8s.io/queue-name";
inline constexpr std::string_view kPrebuiltLabel = "kueue.x-k8s.io/prebuilt-workload-name";
inline constexpr std::string_view kPodGroupNameLabel = "kueue.x-k8s.io/pod-group-name";
inline constexpr std::string_view kPodGroupIndexLabel = "kueue.x-k8s.io/pod-group-pod-index";
inline constexpr std::string_view kPodSetLabel = "kueue.x-k8s.io/podset";
inline constexpr std::string_view kWorkloadAnnotation = "kueue.x-k8s.io/workload";
inline constexpr std::string_view kPriorityClassLabel = "kueue.x-k8s.io/priority-class";
inline constexpr std::size_t kMostKueuePodSets = 18;
/// A job that names no LocalQueue or no WorkloadPriorityClass gets the one with this name.
inline constexpr std::string_view kDefaultName = "default";

bool has_default_queue(const core::Inventory& inventory, std::string_view namespace_name);
bool has_default_priority_class(const ReadContext& context);

/// Returns the pod group of Kueue that the metadata of a pod names, or an empty text.
std::string_view kueue_pod_group(reader::Value metadata);

/// A workload without pods for the object of `header`.
core::Workload start_workload(const ObjectHeader& header);

/// As Workload::limit, by Kueue's label.
std::int64_t limit_by_label(const ObjectHeader& header);

/// The KAI Queue that the labels of an object name, if they name no queue of Kueue; else empty.
std::string kai_queue_of(const ObjectHeader& header);

/// Appends the pod set with its requests, its broken rules and the phrases of what is not honoured
/// (each phrase once). The workload gets the priority class of the first pod set that names a
/// class.
void add_pod_set(core::Workload& workload, PodSetReading reading);

/// Call it before the pod set with that grace period is added.
void note_grace(std::int64_t seconds, core::Workload& workload);

/// Adds a phrase of what is not honoured, once.
void add_not_honoured(core::Workload& workload, std::string phrase);

/// Adds what `metadata` asks of KAI (ingest/annotations/foreign_requests.h).
void add_kai_requests(core::Workload& workload, reader::Value metadata);

/// Checks the labels by which Kueue takes a job: queue, prebuilt workload, longest run. Faults go
/// into `invalid`.
void check_job_labels(const ReadContext& context, const ObjectHeader& header, reader::Value root,
                      std::vector<Error>& invalid);

/// True if it is marked as an elastic job of Kueue.
bool is_elastic(const ObjectHeader& header);

}  // namespace tessera::ingest
