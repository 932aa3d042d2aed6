// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/owners.h"

#include <algorithm>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/workload_kind.h"
#include "ingest/objects/job_parts.h"

namespace tessera::kubernetes {
namespace {

using reader::Value;

bool has_helper_label(Value labels) {
  const ingest::WorkloadKinds& kinds = ingest::workload_kinds();
  return std::any_of(kinds.begin(), kinds.end(), [&](const ingest::WorkloadKind& each) {
    return !each.control.helper_label.empty() && labels[each.control.helper_label];
  });
}

}  // namespace

const live::ApiKind* kind_named(std::string_view api_version, std::string_view kind) {
  return live::find_api_kind(ingest::split_api_version(api_version).group, kind);
}

bool has_unknown_controller(Value pod) {
  for (Value owner = pod["metadata"]["ownerReferences"].first(); owner; owner = owner.next()) {
    if (kind_named(owner["apiVersion"].text(), owner["kind"].text()) != nullptr) return false;
  }
  return true;
}

bool is_made_by_its_owner(const Resource& resource, Value object) {
  const Value labels = object["metadata"]["labels"];
  for (Value owner = object["metadata"]["ownerReferences"].first(); owner; owner = owner.next()) {
    const std::string_view kind = owner["kind"].text();
    const bool makes_only_pods =
        ingest::control_of(owner["apiVersion"].text(), kind).makes_only_pods;
    const bool has_own_queue = bool(labels[ingest::kQueueLabel]);
    const bool is_controlled = owner["controller"].text() == "true" || !has_own_queue;
    if (kind == "Pod") {
      // A leader of a LeaderWorkerSet owns its workers, and a Spark driver its executors.
      if (resource == pod_resource()
              ? !has_own_queue || has_helper_label(labels)
              : ingest::control_of(resource.api_version(), resource.kind).may_be_made_for_pod &&
                    is_controlled)
        return true;
    } else if (resource == pod_resource() ? !makes_only_pods || is_controlled
                                          : !makes_only_pods && is_controlled) {
      return true;
    }
  }
  return false;
}

}  // namespace tessera::kubernetes
