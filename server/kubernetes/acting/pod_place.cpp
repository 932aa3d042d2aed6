// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/pod_place.h"

#include "ingest/annotations/annotation_keys.h"

namespace tessera::kubernetes {
namespace {

/// A PodGroup has no templates, so the pod sets of its present pods give the place.
core::LeafPlace place_of_pod_set(const solver::Gang& gang, std::size_t pod_set) {
  core::LeafPlace place;
  for (std::size_t p = 0; p < pod_set; ++p) place.first_rank += gang.pod_sets[p].count;
  std::size_t leaf = 0;
  for (std::size_t g = 0; g < gang.groups.size(); ++g) {
    if (gang.groups[g].pods_begin <= pod_set && pod_set < gang.groups[g].pods_end) leaf = g;
  }
  for (std::size_t g = leaf; g != 0; g = gang.groups[g].parent)
    place.path = g == leaf ? gang.groups[g].name : gang.groups[g].name + "/" + place.path;
  return place;
}

}  // namespace

void add_place(const Pod& pod, const solver::Gang& gang, std::size_t pod_set, std::int64_t rank,
               Annotations& annotations) {
  const core::LeafPlace place = pod.place ? *pod.place : place_of_pod_set(gang, pod_set);
  annotations.emplace(ingest::annotation::kRank, std::to_string(place.first_rank + rank));
  annotations.emplace(ingest::annotation::kGangPath, place.path);
  if (const std::optional<std::int64_t> segment = place.segment_of(rank))
    annotations.emplace(ingest::annotation::kSegmentIndex, std::to_string(*segment));
}

void add_provisioning(const Pod& pod, const solver::PodSet& pods,
                      const ProvisioningAttempt& attempt, Annotations& annotations) {
  if (attempt.request.empty() || !uses_managed_resource(pods, attempt.managed_resources)) return;
  annotations["autoscaling.x-k8s.io/consume-provisioning-request"] = attempt.request;
  annotations["autoscaling.x-k8s.io/provisioning-class-name"] = attempt.class_name;
  if (!pod.has_scale_down_hint) annotations[kSafeToEvictAnnotation] = "false";
}

}  // namespace tessera::kubernetes
