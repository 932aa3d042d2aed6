// SPDX-License-Identifier: Apache-2.0
// PodNeeds: what a pod needs of its node and its neighbours besides the requests of its containers:
// resource claims, volume claims, host ports, and pod affinity and anti-affinity.
//
// Read with a pod and kept until objects are linked (ingest/link/claims.h), because the objects
// that a claim names may come later in the input.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/fields/field_reader.h"
#include "ingest/objects/written_pod.h"
#include "model/sibling_rule.h"

namespace tessera::ingest {

/// Phrases of PodSpecReading::not_honoured. Linking removes those that it has honoured.
inline constexpr const char *kClaimsPhrase = "resource claims", *kPortsPhrase = "host ports",
                            *kAffinityPhrase = "pod affinity",
                            *kGroupClaimsPhrase = "resource claims of a PodGroup",
                            *kAntiAffinityPhrase = "pod anti-affinity",
                            *kSpreadPhrase = "topology spread constraints",
                            *kSpreadingPhrase = "spreading over topology domains",
                            *kLeafLabelPhrase = "label kai.scheduler/subgroup-name";
inline constexpr const char* kPeersPhrase = "pod affinity to the pods of other gangs";
/// A gang with such a required term cannot start.
inline constexpr const char
    *kSpreadRefusal =
        "spec.topologySpreadConstraints: DoNotSchedule must select exactly one pod of each gang, "
        "such as its leader, or be over kubernetes.io/hostname and select the pod itself. To "
        "spread the pods of one gang, use the annotations "
        "kueue.x-k8s.io/podset-slice-required-topology and kueue.x-k8s.io/podset-slice-size",
    *kAntiAffinityRefusal =
        "spec.affinity.podAntiAffinity: the pods of a gang can avoid each other only by "
        "kubernetes.io/hostname. To keep gangs apart, give the term to one pod of each, and select "
        "only those pods";
/// A name follows each of these.
inline constexpr const char *kGatePhrase = "scheduling gate ", *kPodGroupPhrase = "pod group ";

struct ClaimName {
  bool of_template = false;  // else the name of a ResourceClaim
  std::string name;
  std::string generated = {};  // This is the ResourceClaim that Kubernetes has made for the pod.
};

struct PodNeeds {
  std::vector<ClaimName> claims;
  std::vector<std::string> volume_claims;  // A Pod has these in PodObject instead.
  std::string compute_domain;              // whose channel a controller will add to the claims
  topology::Amounts locks;                 // of host ports and of anti-affinity by hostname
  std::vector<topology::Symbol> together;  // node labels of required affinity
  std::vector<topology::Symbol> near;      // node labels of preferred affinity
  std::vector<topology::Symbol> features;  // The node must have these labels (node_features.h).
  bool binds_ports = false;
  bool may_create_claims = false;  // Its controller creates volume claims once the job runs.
  std::vector<core::SiblingRule> sibling_rules;  // A selector of shares may still be empty.
  std::optional<Error> spreading_fault;          // A required rule cannot be read.
  // The pod has preferred terms or constraints that are none of these.
  bool other_affinity = false, other_anti_affinity = false, other_spread = false;

  bool has_rule(core::SiblingRule::Kind kind) const {
    return std::any_of(sibling_rules.begin(), sibling_rules.end(),
                       [kind](const auto& each) { return each.kind == kind; });
  }

  bool empty() const {
    return claims.empty() && volume_claims.empty() && compute_domain.empty() && locks.empty() &&
           together.empty() && near.empty() && features.empty() && sibling_rules.empty() &&
           !spreading_fault && !other_affinity && !other_anti_affinity && !other_spread;
  }

  /// Equal for equal needs. Empty if there are none.
  std::string key() const;
};

/// `header` is of the pod, or of the object that holds the template.
PodNeeds read_pod_needs(FieldReader& context, const ObjectHeader& header, const WrittenPod& pod);

}  // namespace tessera::ingest
