// SPDX-License-Identifier: Apache-2.0
// PodNeeds: what a pod needs of its node and its neighbours besides the requests of its containers:
// resource claims, host ports, and required affinity or anti-affinity to pods like itself.
//
// Read with a pod and kept until objects are linked (ingest/link/claims.h), because the objects
// that a claim names may come later in the input.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "ingest/fields/field_reader.h"

namespace tessera::ingest {

/// Phrases of PodSpecReading::not_honoured. Linking removes those that it has honoured.
inline constexpr const char *kClaimsPhrase = "resource claims", *kPortsPhrase = "host ports",
                            *kAffinityPhrase = "pod affinity",
                            *kGroupClaimsPhrase = "resource claims of a PodGroup",
                            *kAntiAffinityPhrase = "pod anti-affinity",
                            *kSpreadPhrase = "topology spread constraints",
                            *kLeafLabelPhrase = "label kai.scheduler/subgroup-name";
/// A name follows each of these.
inline constexpr const char *kGatePhrase = "scheduling gate ", *kPodGroupPhrase = "pod group ";

struct ClaimName {
  bool of_template = false;  // else the name of a ResourceClaim
  std::string name;
  std::string generated = {};  // This is the ResourceClaim that Kubernetes has made for the pod.
};

struct PodNeeds {
  std::vector<ClaimName> claims;
  std::string compute_domain;              // whose channel a controller will add to the claims
  topology::Amounts locks;                 // of host ports and of anti-affinity by hostname
  std::vector<topology::Symbol> together;  // node labels of required affinity
  std::string peers;  // This stands for the selectors of those terms, if other gangs can have them.
  std::vector<topology::Symbol> near;        // node labels of preferred affinity
  std::vector<topology::Symbol> features;    // The node must have these labels (node_features.h).
  bool binds_ports = false, repels = false;  // where the locks come from
  bool other_affinity = false, other_anti_affinity = false;  // terms that are none of these

  bool empty() const {
    return claims.empty() && compute_domain.empty() && locks.empty() && together.empty() &&
           near.empty() && features.empty() && !other_affinity && !other_anti_affinity;
  }

  /// Equal for equal needs. Empty if there are none.
  std::string key() const;
};

/// The two halves of a pod template or of a Pod, with their field paths.
struct WrittenPod {
  reader::Value metadata, spec;
  const std::string &metadata_path, &spec_path;
  std::string_view role = {};  // of a template: the name that its controller puts into a label
};

/// `header` is of the pod, or of the object that holds the template.
PodNeeds read_pod_needs(FieldReader& context, const ObjectHeader& header, const WrittenPod& pod);

}  // namespace tessera::ingest
