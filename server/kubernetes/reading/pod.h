// SPDX-License-Identifier: Apache-2.0
// Pod: what the connector knows of one pod that has not ended. A value.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ingest/objects/pod_terms.h"
#include "model/document/value.h"
#include "model/gang_seat.h"
#include "model/pod_shape.h"
#include "model/workload.h"
#include "server/kubernetes/ports/resource.h"
#include "server/kubernetes/reading/predecessors.h"
#include "server/kubernetes/reading/request_parameters.h"
#include "topology/nodes/amounts.h"

namespace tessera::kubernetes {

using core::label_in;
using core::packed_labels;
using ingest::PodSelector;
using ingest::PodTerm;

// Annotations that Tessera writes on pods.
inline constexpr const char* kGangAnnotation = "tessera.dev/gang";
inline constexpr const char* kFenceAnnotation = "tessera.dev/term";
/// How many tolerations at the end of the pod's list are those of its flavor.
inline constexpr const char* kTolerationsAnnotation = "tessera.dev/flavor-tolerations";

/// The pod set and rank, as in "main/3", on a pod whose success means that this rank has finished.
inline constexpr const char* kSlotAnnotation = "tessera.dev/slot";

inline constexpr const char* kSafeToEvictAnnotation =
    "cluster-autoscaler.kubernetes.io/safe-to-evict";

/// The queue and the flavors that a released pod is charged to, as its annotations have them.
struct Charge {
  std::string cluster_queue, flavors;
  bool provisional = false;  // It is not known yet whether the pod's namespace may use the queue.
};

struct Pod {
  Name name;
  std::string uid, version;
  topology::Amounts request;  // with its slot of the resource "pods"
  topology::Amounts in_use;   // set only while its status differs from `request`
  std::string labels;         // These are packed_labels().
  std::vector<PodTerm> repels;
  std::vector<std::string> volume_claims;
  std::int64_t ends_at = 0;  // The grace period of a terminating pod ends at this wall time.
  std::string node;          // that it is bound or restricted to; empty: it is not released
  bool bound = false, terminating = false, ready = false;
  bool started = false;  // Its phase is Running.

  bool managed = false;  // Tessera schedules it
  bool gated = false;    // it has Tessera's gate
  bool binds = false;    // it names Tessera as its scheduler

  bool has_claims = false;
  /// A managed pod whose preemptionPolicy is Never has the lowest value, so that nobody yields to
  /// it.
  std::int64_t priority = 0;

  std::string native_group;  // This is the PodGroup of scheduling.k8s.io that it names.

  // Of a pod that names Tessera, or that Tessera has adopted, and that Kueue or KAI has handled.
  bool of_predecessor = false;   // Tessera has replaced that scheduler, which may have started it.
  std::string workload;          // This is the Workload of a Kueue that runs.
  bool prepaid = false;          // It is managed, but that Workload holds its quota.
  bool awaits_workload = false;  // It is not managed, and starts once that Workload is admitted.
  std::string host;              // Kueue has put this in its node selector.

  // Of a managed pod.
  std::string record;  // This is the name of the Gang that released it.
  Charge charge;
  std::string
      trouble;  // It says why a released pod is not bound, or why a container does not start.
  std::string controller;                            // This is its uid.
  std::shared_ptr<const core::Origin> unread_owner;  // No rule or document reads its controller.
  bool rejected = false;                             // Its kubelet has failed it at admission.
  bool can_succeed = false;
  /// kube-scheduler may refuse it once it is restricted to one node (misjudges_restricted_pod()).
  bool has_min_domains = false;
  bool needs_kube_scheduler = false;  // This is set only with `has_min_domains`.
  bool may_be_forced = false;         // Its annotation allows a deletion by force.
  /// This is the hash of what its spec asks of the labels and devices of nodes, or 0 if nothing.
  std::uint32_t selectors = 0;
  bool runs_in_turn = false;  // It got its slot while its Job had more completions than pods.

  // Of a managed pod that is not released.
  std::vector<std::string> other_gates;
  std::string terms, tolerations;  // JSON: its required node affinity terms; empty: none
  std::string condition;           // the message of PodScheduled
  std::string nominated;           // node
  std::string refusal;             // why it cannot start
  /// The gang must have a rule of each of these kinds and levels, or the pod cannot start.
  std::vector<std::pair<core::SiblingRule::Kind, std::string>> sibling_rules;
  std::string repelled_by;  // Anti-affinity keeps it away from the pod of this Name::key().
  std::string text;         // This is the whole object, if its constraints depend on other objects.
  RequestParameters request_parameters;
  bool is_outranked = false;  // Pods that yield to others, but not to it, close a node to it.
  bool has_scale_down_hint = false;  // It has kSafeToEvictAnnotation.
  bool was_outdated = false;         // Another object has changed its constraints before.

  /// Its whole node affinity, if its volumes restrict it more than the scheduler knows.
  std::optional<std::vector<topology::NodeSelectorTerm>> own_nodes;

  // What the API server does not know.
  bool stale = false;            // What it depends on has changed, so it is being read again.
  bool overdue = false;          // It is still terminating after its grace period.
  bool abandoned = false;        // It is overdue on a node that is not ready.
  bool is_left_behind = false;   // It terminates on a node that broke, and uses no quota.
  std::uint64_t seen = 0;        // Mirror::tick() when this version was read
  std::string claim;             // node of a release of this version that may still arrive
  std::string claimant;          // This is the uid of the job for which that release was sent.
  std::int64_t since = 0;        // This is the steady time of its first reading.
  std::int64_t bound_since = 0;  // This is the steady time of its first reading with a node.
  std::string gang, pod_set;     // as of core::GangSeat
  std::int64_t rank = -1;
  core::ShapePtr shape;
  std::shared_ptr<const core::LeafPlace> place;

  bool released() const { return !node.empty(); }
  bool runs() const { return released() && !terminating; }
  /// Returns true if it has started without a release.
  bool bypassed() const {
    return bound && !terminating && record.empty() && claim.empty() && !of_predecessor;
  }
  bool leaves() const { return terminating && !overdue; }
  /// For Calls. All other writes to the pod have its uid as their purpose.
  std::string status_purpose() const { return uid + "/status"; }
  const topology::Amounts& usage() const { return in_use.empty() ? request : in_use; }
  /// Empty: none.
  const std::string& used_node() const { return released() ? node : claim; }
};

struct KueueView {
  KueueState state = KueueState::kAbsent;
  bool has_admitted = false;  // This is said of the Workload that the pod names.
};
/// An empty `scheduler_name` makes no pod managed.
Pod pod_of(const Name& name, reader::Value object, const std::string& scheduler_name,
           KueueView kueue = {});

bool has_ended(reader::Value pod);
/// A pod that has ended still counts towards the size of its pod group, or shows that its group of
/// a LeaderWorkerSet will not restart.
bool outlasts_its_end(reader::Value pod);
/// Kueue's gates count as Tessera's in a gang that Tessera has taken over.
bool is_own_gate(std::string_view name, bool of_predecessor);
bool has_our_gate(reader::Value gates);
/// spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms
reader::Value required_terms(reader::Value pod);
/// The node to which Tessera has restricted the pod; empty: none.
std::string_view restricted_node(reader::Value pod);

/// What a pod needs that only kube-scheduler provides; empty: nothing. Volumes are not looked at.
std::string needs_of_kube_scheduler(reader::Value pod);

}  // namespace tessera::kubernetes
