// SPDX-License-Identifier: Apache-2.0
// Makes the copy of a cluster's object that the scheduler gets. Pure.
//
// The copy has only what the scheduler reads, so a heartbeat changes nothing in it, and
// no secret reaches the journal. It also lacks what a release adds to a pod, so a released pod asks
// for the same as one that waits.
//
// - A Node keeps its labels, topograph's annotations, taints, `unschedulable`, capacity,
//   allocatable resources and the value of Ready.
// - A pod that Tessera schedules keeps its labels, annotations, owners and scheduling fields, but
//   not Tessera's gate. It has a nodeName from its release on, even before it is bound.
// - A bound pod of another scheduler keeps its labels, owners, group membership, Kueue's
//   annotations, requests and node, and in a gang the value of Ready. A waiting one has a copy only
//   in observe mode.
// - A job keeps its labels, annotations and owners, and its spec without the texts that nothing
//   reads (read_texts.h). Its status keeps the values of conditions, the phase, and the status_keys
//   of its kind.
#pragma once

#include <string>

#include "ingest/kinds/declared/declared_fields.h"
#include "server/kubernetes/reading/pod.h"
#include "server/objects/object.h"

namespace tessera::kubernetes {

struct Trimming {
  std::string_view scheduled = {}, refused = {};     // the annotations of these names; empty: none
  const ingest::DeclaredFields* declared = nullptr;  // The ResourceInterfaces read these.
  bool keeps_owners = true;
  std::string_view cluster_queue = {}, flavors = {};  // These are annotations too.
  bool of_predecessor = false;  // Kueue's gates and the name of KAI's own PodGroup are left out.
  bool waiting_pods = false;    // also pods that are not managed may have to be placed
  bool is_unhealthy = false;    // The copy of the node is then not ready.
};

live::Manifest trimmed(const Resource& resource, reader::Value object, const Trimming& how);
live::Manifest trimmed_pod(const Pod& pod, reader::Value object, const Trimming& how);

}  // namespace tessera::kubernetes
