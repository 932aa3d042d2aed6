// SPDX-License-Identifier: Apache-2.0
// Collects the labels by which the rules of other gangs select a gang or a bound pod.
#pragma once

#include "ingest/fields/object_header.h"
#include "model/workload.h"

namespace tessera::ingest {

std::string packed_labels(const TextMap& labels);
/// Returns the labels of a job, or of a pod that stands for one.
topology::AskedText job_labels(const ObjectHeader& job);
void add_role_labels(const std::string& pod_set, const topology::AskedText& labels,
                     core::Workload& workload);
/// Returns true for a pod of a DaemonSet, or a static one. A cluster has many of these.
bool is_of_node(const ObjectHeader& pod);
/// `gang` is null if the pod belongs to none.
core::SiblingLabels labels_of_bound_pod(const ObjectHeader& pod, const core::Workload* gang);

}  // namespace tessera::ingest
