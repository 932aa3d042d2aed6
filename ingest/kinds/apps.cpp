// SPDX-License-Identifier: Apache-2.0
// StatefulSet, Deployment and ReplicaSet of apps/v1, and the owners whose pods
// run beside workloads.
#include <algorithm>

#include "ingest/drafts/shapes.h"
#include "ingest/drafts/volcano_requests.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/not_honoured.h"
#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

constexpr std::string_view kPodIndexLabel = "apps.kubernetes.io/pod-index";

/// `one_suffices`: unless an annotation says more, one pod is needed and the others ride along.
void add_one_gang_of_replicas(Reading& in, GangShape shape, bool one_suffices) {
  GroupDraft& all = make_root_leaf(shape);
  if (all.count == 0 && in.pods.empty() && !in.wrapped) return;
  if (one_suffices && !in.wrapped) all.min_pods = 1;
  // Kueue admits all pods of its workloads or none.
  const auto least = topology::parse_integer(in.header->annotation(kVolcanoMinMember));
  if (least && *least > 0 && in.header->label(kQueueLabel).empty())
    all.min_pods = std::min(*least, all.count);
  in.add_gang(finish_shape(in, std::move(shape)), in.pods).kueue.of_pods = true;
}

void read_stateful_set(Reading& in) {
  const Cursor spec = in.root.map("spec");
  GangShape shape;
  PodRole& role = add_role(in, shape, "main", spec.count("replicas").value_or(1),
                           template_parts(in, spec.map("template")));
  role.segmented_by_index = false;  // KAI knows no index label for it
  set_index(role, kPodIndexLabel);
  if (const auto start = spec.map("ordinals").count("start"); start > 0)
    set_first_index(in, role, *start, true);
  add_one_gang_of_replicas(in, std::move(shape), in.kai());
}

/// True if Volcano's annotations make one gang of the replicas. `made`: those that exist.
bool is_volcano_gang(Reading& in, reader::Value metadata, std::int64_t made) {
  const bool has_tier = asks_for_tier(metadata);
  if (!has_tier && !in.header->annotations.contains(kVolcanoMinMember)) return false;
  // Kueue admits each pod alone. In a cluster, a gang would have no place for the pods that a
  // rolling update adds.
  const bool apart = !in.header->label(kQueueLabel).empty() || metadata["labels"][kQueueLabel] ||
                     (made > 0 && in.pods.empty()) ||
                     std::any_of(in.pods.begin(), in.pods.end(),
                                 [](const PodObject* pod) { return pod->managed; });
  const bool is_soft =
      lower_case(metadata["annotations"]["volcano.sh/network-topology-mode"].text()) == "soft";
  if (apart && has_tier)
    in.not_honoured.push_back(std::string("annotations volcano.sh/network-topology-*") +
                              (is_soft ? "" : kHardTierPhrase));
  return !apart;
}

/// A gang for each pod, and for each replica that has no pod yet.
void read_replicas(Reading& in) {
  const Cursor spec = in.root.map("spec"), scheduling = spec.map("scheduling");
  const std::int64_t replicas = spec.count("replicas").value_or(1);
  std::int64_t made = std::ssize(in.pods);
  if (!in.input.everything)
    made = std::max(made, in.root.value["status"]["replicas"].integer().value_or(0));
  const bool is_group = scheduling["schedulingPolicy"]["gang"] ||
                        scheduling["schedulingConstraints"].value.size() > 0;
  // Its controller makes a PodGroup, which is then the gang.
  if (is_group && in.pods.empty() && (made > 0 || in.context.expects_pods)) return;
  if (is_group) in.native_groups.push_back({scheduling, {}});
  const bool together = in.wrapped || is_group || (in.kai() && in.kind->kind == "ReplicaSet") ||
                        is_volcano_gang(in, spec.value["template"]["metadata"], made);
  if (!together) {
    for (const PodObject* pod : in.pods) add_pod_gang(in, *pod);
    if (made >= replicas || (made > 0 && !spec["template"]["spec"])) return;
  }
  const TemplateParts parts = template_parts(in, spec.map("template"));
  // Kueue reads the queue from each pod, so the template may name it.
  if (in.header->label(kQueueLabel).empty() && parts.metadata.value["labels"][kQueueLabel])
    in.overlay(parts.metadata.value);
  GangShape shape;
  PodRole& role = add_role(in, shape, "main", replicas, parts);
  if (together) return add_one_gang_of_replicas(in, std::move(shape), true);
  role.pods.count = 1;
  role.kueue.offset.clear();
  role.kueue.index = {std::string(kPodGroupIndexLabel), "", 0, 0};
  make_root_leaf(shape);
  const SharedShape each = finish_shape(in, std::move(shape));
  const std::int64_t missing = checked_replicas(spec["replicas"], replicas - made, *each);
  for (std::int64_t i = 0; i < missing; ++i)
    in.add_gang(each, {}, std::to_string(made + i)).kueue = {.named_by_owner = false,
                                                             .copies_run_limit = false};
}

/// The ReplicaSet of a Deployment is "<name>-<pod-template-hash>".
std::string_view deployment_of_labels(const ObjectHeader& below) {
  const ObjectHeader::Owner* owner = controller_of(below);
  if (owner == nullptr || owner->kind != "ReplicaSet") return {};
  const std::string_view name = owner->name, hash = below.label("pod-template-hash");
  return !hash.empty() && name.size() > hash.size() && name.ends_with(hash)
             ? name.substr(0, name.size() - hash.size() - 1)
             : "";
}

std::string replica_pod_name(const core::Origin& origin, const solver::PodSet& pods,
                             std::int64_t rank) {
  return origin.name + "-" +
         (origin.replica.empty() ? std::to_string(rank + (pods.index ? pods.index->offset : 0))
                                 : origin.replica);
}

JobProgress replicas_progress(reader::Value status) {
  return {status["readyReplicas"].integer() > 0, false};
}

std::pair<std::int64_t, std::int64_t> stateful_set_ordinals(reader::Value spec) {
  return {spec["ordinals"]["start"].integer().value_or(0), spec["replicas"].integer().value_or(1)};
}

}  // namespace

void register_apps(WorkloadKinds& kinds) {
  kinds.push_back({.group = "apps",
                   .kind = "StatefulSet",
                   .versions = {"v1"},
                   .fields = R"(@object status spec{
        minReadySeconds ordinals{start} persistentVolumeClaimRetentionPolicy podManagementPolicy
        replicas revisionHistoryLimit selector{@selector} serviceName template{@podTemplate}
        updateStrategy volumeClaimTemplates})",
                   .read = read_stateful_set,
                   .progress = replicas_progress,
                   .pod_name = replica_pod_name,
                   .serving = true,
                   .building_block = true,
                   .status_flag = "readyReplicas",
                   .control = {.ordinals = stateful_set_ordinals,
                               .rank_label = kPodIndexLabel,
                               .claims_field = "volumeClaimTemplates",
                               .makes_only_pods = true,
                               .may_be_made_for_pod = true,
                               .has_stable_pods = true}});
  kinds.push_back({.group = "apps",
                   .kind = "Deployment",
                   .versions = {"v1"},
                   .fields = R"(@object status spec{
        minReadySeconds paused progressDeadlineSeconds replicas revisionHistoryLimit
        *scheduling{@nativeTerms} selector{@selector} strategy template{@podTemplate}})",
                   .owns = Owns::kPods,
                   .read = read_replicas,
                   .named_by = deployment_of_labels,
                   .pod_name = replica_pod_name,
                   .kai_class = "inference",
                   .serving = true,
                   .building_block = true,
                   .status_keys = {"replicas"}});
  kinds.push_back({.group = "apps",
                   .kind = "ReplicaSet",
                   .versions = {"v1"},
                   .fields = "@object status spec{minReadySeconds replicas selector{@selector} "
                             "template{@podTemplate}}",
                   .owns = Owns::kPods,
                   .read = read_replicas,
                   .progress = replicas_progress,
                   .pod_name = replica_pod_name,
                   .serving = true,
                   .building_block = true,
                   .status_keys = {"replicas"},
                   .status_flag = "readyReplicas",
                   .control = {.makes_only_pods = true}});
  kinds.push_back({.group = "apps", .kind = "DaemonSet", .owns = Owns::kPods});
  kinds.push_back({.group = "", .kind = "ReplicationController", .owns = Owns::kPods});
}

}  // namespace tessera::ingest
