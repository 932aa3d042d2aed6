// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/read_texts.h"

#include <algorithm>

#include "ingest/kinds/declared/built_in.h"
#include "ingest/kinds/declared/resource_interface.h"

namespace tessera::kubernetes {
namespace {

constexpr std::string_view kReadMaps[] = {"affinity",
                                          "annotations",
                                          "clusterSelector",
                                          "labelSelector",
                                          "labels",
                                          "minResources",
                                          "networkTopology",
                                          "nodeSelector",
                                          "overhead",
                                          "placementPolicy",
                                          "podFailurePolicy",
                                          "podGroupTemplateRef",
                                          "ports",
                                          "resourceClaims",
                                          "resources",
                                          "resourcesPerNode",
                                          "scheduling",
                                          "schedulingConstraints",
                                          "schedulingGroup",
                                          "schedulingPolicy",
                                          "selector",
                                          "tolerations",
                                          "topologyAffinity",
                                          "topologyConstraint",
                                          "topologyConstraints",
                                          "topologySpreadConstraints",
                                          "workloadRef"};
constexpr std::string_view kReadTexts[] = {"AZUREML_NODE_COUNT",
                                           "action",
                                           "apiGroup",
                                           "apiVersion",
                                           "bindMountOptions",
                                           "claimName",
                                           "cliqueNames",
                                           "completionMode",
                                           "coreRequest",
                                           "disruptionMode",
                                           "generateName",
                                           "groupIdentity",
                                           "groupName",
                                           "image",
                                           "jobId",
                                           "kind",
                                           "managedBy",
                                           "matchLabelKeys",
                                           "maxSurge",
                                           "memory",
                                           "memoryOverhead",
                                           "memoryOverheadFactor",
                                           "name",
                                           "namespace",
                                           "nodeName",
                                           "parentCompositePodGroupName",
                                           "path",
                                           "phase",
                                           "podGroupNames",
                                           "preemptionPolicy",
                                           "priorityClassName",
                                           "queue",
                                           "restartPolicy",
                                           "runtimeClassName",
                                           "schedulerName",
                                           "startupPolicy",
                                           "startupPolicyOrder",
                                           "status",
                                           "subGroupPolicyType",
                                           "subdomainPolicy",
                                           "submissionMode",
                                           "targetReplicatedJobs",
                                           "tierName",
                                           "type"};
static_assert(std::ranges::is_sorted(kReadMaps) && std::ranges::is_sorted(kReadTexts));

/// A property of sparkConf is read if its name has one of these parts.
constexpr std::string_view kReadSparkProperties[] = {
    ".cores",          ".dynamicAllocation.", ".instances",    ".memory",
    ".node.selector.", ".podTemplateFile",    ".resource.gpu."};

}  // namespace

ingest::DeclaredFields::Extent built_in_extent(std::string_view kind, std::string_view key) {
  using enum ingest::DeclaredFields::Extent;
  static const ingest::DeclaredFields kDeclared = ingest::built_in_fields();
  if (std::ranges::binary_search(kReadMaps, key)) return kAllBelow;
  const bool is_read_property =
      key.starts_with("spark.") && !key.contains("Env.") &&
      std::ranges::any_of(kReadSparkProperties, [&](auto part) { return key.contains(part); });
  const bool is_read = is_read_property || std::ranges::binary_search(kReadTexts, key);
  return std::max(is_read ? kValue : kNothing, kDeclared.extent_of(kind, key));
}

ingest::DeclaredFields fields_of_interface(reader::Value object) {
  ingest::ReadContext read;
  ingest::read_resource_interface(read, {}, object);
  return read.interfaces.empty() ? ingest::DeclaredFields() : read.interfaces[0]->fields;
}

}  // namespace tessera::kubernetes
