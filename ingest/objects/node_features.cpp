// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/node_features.h"

#include "ingest/devices/catalog.h"
#include "topology/nodes/device_sets.h"

namespace tessera::ingest {
namespace {

constexpr std::string_view kRestartFeature = "RestartAllContainersOnContainerExits",
                           kUserFeature = "UserNamespacesHostNetworkSupport",
                           kMountFeature = "VolumeBindMountOptions";

topology::Symbol feature_label(std::string_view name) {
  return topology::Symbol(std::string(topology::kFeaturePrefix).append(name));
}

topology::Symbol any_feature_label() {
  static const topology::Symbol kLabel = feature_label("any");
  return kLabel;
}

bool restarts_all_containers(reader::Value container) {
  for (reader::Value rule = container["restartPolicyRules"].first(); rule; rule = rule.next()) {
    if (rule["action"].text() == "RestartAllContainers") return true;
  }
  return false;
}

}  // namespace

void add_feature_labels(reader::Value status, topology::Labels& labels) {
  for (reader::Value each = status["declaredFeatures"].first(); each; each = each.next()) {
    const std::string_view name = each.text();
    labels.set(any_feature_label(), topology::Symbol(kDeviceLabelValue));
    if (name == kRestartFeature || name == kUserFeature || name == kMountFeature)
      labels.set(feature_label(name), topology::Symbol(kDeviceLabelValue));
  }
}

bool declares_features(const topology::Labels& labels) {
  return labels.find(any_feature_label()).has_value();
}

bool has_bind_mount_options(reader::Value volume_mounts) {
  for (reader::Value each = volume_mounts.first(); each; each = each.next()) {
    if (each["bindMountOptions"].size() > 0) return true;
  }
  return false;
}

std::vector<topology::Symbol> needed_features(reader::Value spec) {
  bool restarts = false, has_options = false;
  for (const char* list : {"containers", "initContainers"}) {
    for (reader::Value each = spec[list].first(); each; each = each.next()) {
      restarts = restarts || restarts_all_containers(each);
      has_options = has_options || has_bind_mount_options(each["volumeMounts"]);
    }
  }
  std::vector<topology::Symbol> labels;
  if (restarts) labels.push_back(feature_label(kRestartFeature));
  if (spec["hostNetwork"].text() == "true" && spec["hostUsers"].text() == "false")
    labels.push_back(feature_label(kUserFeature));
  if (has_options) labels.push_back(feature_label(kMountFeature));
  return labels;
}

}  // namespace tessera::ingest
