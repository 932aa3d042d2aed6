// SPDX-License-Identifier: Apache-2.0
// Prepared: what the mirror needs of an object, as far as that depends on no other object. Any
// thread may make it. It covers the kinds that grow with a cluster, and is empty for all others.
#pragma once

#include <memory>
#include <optional>

#include "config/server_settings.h"
#include "ingest/objects/read_context.h"
#include "server/kubernetes/reading/pod.h"
#include "server/objects/object.h"

namespace tessera::kubernetes {

struct Prepared {
  std::optional<live::Manifest> copy;  // This is trimmed for the scheduler.
  std::optional<topology::NodeRecord> node;
  std::vector<ingest::SliceObject> slices;
  std::unique_ptr<Pod> pod;  // It is bound, and neither Tessera nor Kueue has marked it.
};

Name name_of(reader::Value object);
Prepared prepare_object(const Resource& resource, reader::Value object,
                        const std::string& scheduler_name, const config::NodeConditions& unhealthy);
/// Reads an object of the group resource.k8s.io.
ingest::ReadContext read_devices(const Resource& resource, reader::Value object);

}  // namespace tessera::kubernetes
