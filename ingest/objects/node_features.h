// SPDX-License-Identifier: Apache-2.0
// The features that a node declares, and that a pod needs because of its spec (KEP 5328).
// Tessera's record of a node has them as labels, which are never written to a Node or a pod.
#pragma once

#include <vector>

#include "model/document/value.h"
#include "topology/nodes/labels.h"

namespace tessera::ingest {

/// Takes the status of a Node.
void add_feature_labels(reader::Value status, topology::Labels& labels);
/// Returns true if the node declares any feature. Only then does its cluster match them.
bool declares_features(const topology::Labels& labels);

/// Takes the spec of a pod, and returns the labels that its node must have.
std::vector<topology::Symbol> needed_features(reader::Value spec);
bool has_bind_mount_options(reader::Value volume_mounts);

}  // namespace tessera::ingest
