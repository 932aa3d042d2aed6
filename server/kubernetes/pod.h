// SPDX-License-Identifier: Apache-2.0
// Pod: what the connector knows of one pod that has not ended. A value.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "model/document/value.h"
#include "server/kubernetes/resource.h"
#include "topology/nodes/amounts.h"

namespace tessera::kubernetes {

// Annotations that Tessera writes on pods.
inline constexpr const char* kGangAnnotation = "tessera.dev/gang";
inline constexpr const char* kFenceAnnotation = "tessera.dev/term";
/// How many tolerations at the end of the pod's list are those of its flavor.
inline constexpr const char* kTolerationsAnnotation = "tessera.dev/flavor-tolerations";

struct Pod {
  Name name;
  std::string uid, version;
  topology::Amounts request;  // with its slot of the resource "pods"
  topology::Amounts in_use;   // set only while its status shows more than `request`
  bool has_claims = false;    // their devices are not in `request`
  std::string node;           // that it is bound or restricted to; empty: it is not released
  bool bound = false, terminating = false, ready = false;

  bool managed = false;  // Tessera schedules it
  bool gated = false;    // it has Tessera's gate
  bool binds = false;    // it names Tessera as its scheduler

  // Of a managed pod that is not released.
  std::vector<std::string> other_gates;
  std::string terms, tolerations;  // JSON: its required node affinity terms; empty: none
  std::string condition;           // the message of PodScheduled
  std::string nominated;           // node
  std::string refusal;             // why it cannot start

  // What the API server does not know.
  std::uint64_t seen = 0;     // Mirror::tick() when this version was read
  std::string claim;          // node of a release of this version that may still arrive
  std::int64_t since = 0;     // steady time of its release, or since when it waits for its node
  std::string gang, pod_set;  // as of core::GangSeat
  std::int64_t rank = -1;

  bool released() const { return !node.empty(); }
  /// For Calls. All other writes to the pod have its uid as their purpose.
  std::string status_purpose() const { return uid + "/status"; }
  const topology::Amounts& usage() const { return in_use.empty() ? request : in_use; }
  /// Empty: none.
  const std::string& used_node() const { return released() ? node : claim; }
};

/// An empty `scheduler_name` makes no pod managed.
Pod pod_of(const Name& name, reader::Value object, const std::string& scheduler_name);

bool has_ended(reader::Value pod);
bool has_our_gate(reader::Value gates);
/// spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms
reader::Value required_terms(reader::Value pod);
/// The node to which Tessera has restricted the pod; empty: none.
std::string_view restricted_node(reader::Value pod);

/// What a pod needs that only kube-scheduler provides; empty: nothing. Volumes are not looked at.
std::string needs_of_kube_scheduler(reader::Value pod);
/// The names of the PersistentVolumeClaims of a pod.
std::vector<std::string> volume_claims(reader::Value pod);

}  // namespace tessera::kubernetes
