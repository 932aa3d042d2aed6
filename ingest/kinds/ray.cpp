// SPDX-License-Identifier: Apache-2.0
// RayCluster, RayJob and RayService: the head and a role for each worker group, counted as KubeRay
// does.
#include <algorithm>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/shapes.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/field_text.h"
#include "ingest/objects/job_parts.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

constexpr const char* kRayClusterLabel = "ray.io/cluster";

topology::Amounts cpu_and_memory(std::int64_t millicores, std::int64_t mebibytes) {
  return {{topology::cpu_resource(), millicores}, {topology::Symbol("memory"), mebibytes << 20}};
}

void add_submitter_container(PodResources& all) {
  all.containers.push_back({cpu_and_memory(500, 200), {}});
}

void add_ray_head(Reading& in, const Cursor& cluster, GangShape& shape) {
  const TemplateParts parts = template_parts(in, cluster.map("headGroupSpec").map("template"));
  PodRole& head = add_role(in, shape, "head", 1, parts);
  if (in.wrapped) head.kueue.resources = head.resources;
  GroupDraft& leaf = add_leaf(shape);
  leaf.name = head.label = "headgroup";
  leaf.topology = kai_constraint(in, parts.metadata);
  head.has_own_levels = true;
  // The job that cleans up Redis runs in the room of the head.
  if (cluster["gcsFaultToleranceOptions"] ||
      lower_case(in.header->annotation("ray.io/ft-enabled")) == "true") {
    change_resources(in, head, [](PodResources& all) {
      if (all.containers.empty()) return;
      ContainerResources& ray = all.containers[0];
      ray = {ray.asked(), {}};
      ray.requests.raise_to(cpu_and_memory(200, 256));
    });
  }
  if (!cluster.flag("enableInTreeAutoscaling")) return;
  const Cursor asked = cluster.map("autoscalerOptions").map("resources");
  const auto amounts = [&](const char* key) {
    return in.context.asked_amounts(*in.header, asked.value, key, asked.path);
  };
  change_resources(in, head, [&](PodResources& all) {
    all.containers.push_back(
        {asked ? amounts("requests") : cpu_and_memory(500, 512), amounts("limits")});
  });
}

void add_ray_workers(Reading& in, const Cursor& group, bool autoscaling, GangShape& shape) {
  std::string name = group.text("groupName");
  if (name.empty()) name = "worker-group-" + std::to_string(shape.roles.size() - 1);
  if (name == "head")
    in.kueue_refuses(group["groupName"], "Forbidden: \"head\" is reserved for the head group");
  bool taken = false;
  for (const PodRole& other : shape.roles) {
    taken = taken || dns_label(other.pods.name) == dns_label(name);
    if (other.label == name)
      group["groupName"].refuse("Duplicate value: " + ingest::in_quotes(name) +
                                ": also the group of " + other.metadata_path);
  }
  const std::int64_t most =
      group.flag("suspend") ? 0 : group.count("maxReplicas").value_or(INT32_MAX);
  const std::int64_t least = std::min(group.count("minReplicas").value_or(0), most);
  const std::optional<std::int64_t> written = group.count("replicas");
  const std::int64_t replicas = std::clamp(written.value_or(0), least, most),
                     hosts = group.count("numOfHosts").value_or(1);
  const TemplateParts parts = template_parts(in, group.map("template"));
  // Slice sizes are checked against what is written: a group may be scaled down or suspended.
  const std::int64_t checked =
      pod_count(in, group["replicas"], std::max(replicas, written.value_or(0)), hosts);
  PodRole& role =
      add_role(in, shape, name, replicas == 0 && checked == 0 ? INT32_MAX : checked, parts);
  role.pods.count = std::min(role.pods.count, replicas * hosts);
  if (taken) role.pods.name = with_hash(role.pods.name, name);
  if (taken) role.kueue.name = lower_case(name);
  if (in.wrapped) role.kueue.count = written.value_or(1);
  if (hosts > 1)
    role.pods.index = {"ray.io/replica-host-index", "ray.io/worker-group-replica-index", replicas,
                       0};
  if (autoscaling && least > 0 && least < replicas) role.pods.min_count = least * hosts;
  if (replicas == 0) return;
  GroupDraft& leaf = add_leaf(shape);
  leaf.name = name;
  if (hosts > 1) leaf.replica_size = hosts;
  if (autoscaling) leaf.min_pods = least * hosts;
  leaf.topology = kai_constraint(in, parts.metadata);
  role.has_own_levels = true;
}

GangShape ray_shape(Reading& in, const Cursor& cluster) {
  GangShape shape;
  shape.role_label = "ray.io/group";
  add_ray_head(in, cluster, shape);
  const bool autoscaling = cluster.flag("enableInTreeAutoscaling");
  for (const Cursor& group : cluster.list("workerGroupSpecs"))
    add_ray_workers(in, group, autoscaling, shape);
  if (autoscaling && !is_elastic(*in.header)) {
    in.kueue_refuses(cluster["enableInTreeAutoscaling"],
                     "Invalid value: true: a kueue-managed " + in.header->kind +
                         " can use autoscaling only as an elastic job: enable the "
                         "ElasticJobsViaWorkloadSlices feature gate and set the " +
                         ingest::in_quotes(annotation::kElastic) + ": \"true\" annotation");
  }
  if (shape.roles.size() > kMostKueuePodSets) {
    in.kueue_refuses(
        cluster["workerGroupSpecs"],
        "Too many: " + std::to_string(shape.roles.size()) + ": must have at most 18 items");
  }
  // A flat group of an older KAI stays flat.
  const PodGroupObject* old = in.kai_group(in.kai_name());
  shape.flat_in_kai = old != nullptr && old->workload.gang.groups.size() == 1;
  return shape;
}

void add_ray_gang(Reading& in, GangShape shape, PodSpan pods, const std::string& replica = {}) {
  check_pod_set_groups(in, shape);
  // The node type tells the head too, if it lacks the label of its group.
  for (const PodObject* pod : pods) {
    if (pod->header.label("ray.io/node-type") == "head" &&
        !pod->header.labels.contains(shape.role_label))
      shape.roles[0].pods.pods = {pod->header.name};
  }
  GangDraft& gang = in.add_gang(finish_shape(in, std::move(shape)), pods, replica);
  if (in.kai()) gang.priority_class = in.header->label("ray.io/priority-class-name");
}

/// The spec of the RayCluster that was made, which an autoscaler changes; else `written`.
Cursor made_cluster(Reading& in, std::string_view name, const Cursor& written) {
  const OwnerForest::Node made =
      in.input.owners.find("ray.io", "RayCluster", in.header->namespace_name, name);
  const bool own = made != OwnerForest::kNone && in.input.owners.trees().parent(made) == in.node;
  return !own ? written : in.at(*in.input.owners.job(made)).map("spec");
}

/// KAI finds the cluster of a pod by the status of its owner.
bool refuses_pods_of_unnamed_cluster(Reading& in, std::string_view name) {
  if (!name.empty() || in.pods.empty() || !in.input.settings.kai_cluster()) return false;
  for (const PodObject* pod : in.pods)
    in.refuse(*pod, kRayClusterLabel,
              "the status of " + in.header->display() + " names no cluster yet");
  return true;
}

void add_submitter(Reading& in, const Cursor& spec, GangShape& shape) {
  const Cursor own = spec.map("submitterPodTemplate");
  const std::size_t faults = in.findings.invalid.size();
  PodRole& role =
      add_role(in, shape, "submitter", 1, own ? template_parts(in, own) : TemplateParts{own, own});
  in.only_warn(faults);  // Kueue does not check this template
  role.label.clear();
  if (!own) change_resources(in, role, add_submitter_container);
  add_leaf(shape).min_pods = in.kai() ? 0 : 1;
}

void read_ray_job(Reading& in) {
  const Cursor spec = in.root.map("spec"), cluster = spec.map("rayClusterSpec");
  const std::string mode =
      spec.text("submissionMode", {"K8sJobMode", "HTTPMode", "InteractiveMode", "SidecarMode"});
  const bool selects = spec.value["clusterSelector"].size() > 0,
             submits = mode.empty() || mode == "K8sJobMode";
  if (selects && cluster && !in.header->label(kQueueLabel).empty())
    return spec["clusterSelector"].invalid(
        "a kueue managed job should not use an existing cluster");
  if (!selects && !cluster)
    return cluster.invalid(
        "rayClusterSpec is required for Kueue-managed jobs that don't use clusterSelector");
  if (selects) {
    spec["clusterSelector"].warn("the job runs on a cluster that exists: it is no gang");
    return in.hand_off(Handoff::kWithoutLabels);
  }
  if (!spec.flag("shutdownAfterJobFinishes")) {
    in.kueue_refuses(
        spec["shutdownAfterJobFinishes"],
        "Invalid value: false: a kueue managed job should delete the cluster after finishing");
  }
  const std::string_view name = in.root.value["status"]["rayClusterName"].text();
  if (refuses_pods_of_unnamed_cluster(in, name)) return;
  GangShape shape = ray_shape(in, made_cluster(in, name, cluster));
  if (mode == "SidecarMode") change_resources(in, shape.roles[0], add_submitter_container);
  // To KAI the submitter is no part of the gang: it rides along once it exists.
  if (submits && (!in.kai() || in.pods_by(shape.role_label).contains("")))
    add_submitter(in, spec, shape);
  add_ray_gang(in, std::move(shape), in.pods);
}

/// KubeRay gives each cluster the labels and the suspend field of its service, and then leaves that
/// field to the scheduler. A scheduler therefore admits the clusters themselves.
bool hands_off_to_clusters(Reading& in) {
  const OwnerForest& owners = in.input.owners;
  bool is_admitted = false;
  for (const OwnerForest::Node cluster : in.children("RayCluster")) {
    for (const auto& [header, workload] : in.context.workload_objects)
      is_admitted = is_admitted || (header.namespace_name == in.header->namespace_name &&
                                    header.refers_to("RayCluster", owners.header(cluster).name));
  }
  if (in.wrapped || (!is_admitted && !in.is_scheduled())) return false;
  for (const OwnerForest::Node pod : in.children("Pod")) {
    if (owners.job(pod) == nullptr)
      in.refuse(owners.pod(pod), kRayClusterLabel, "must name a RayCluster of the input");
  }
  in.hand_off(Handoff::kWithoutLabels);
  return true;
}

/// During an upgrade it has two clusters: each is a gang.
void read_ray_service(Reading& in) {
  if (hands_off_to_clusters(in)) return;
  const Cursor written = in.root.map("spec").map("rayClusterConfig");
  const reader::Value status = in.root.value["status"];
  std::string_view active = status["activeServiceStatus"]["rayClusterName"].text(),
                   pending = status["pendingServiceStatus"]["rayClusterName"].text();
  if (active.empty()) std::swap(active, pending);
  if (refuses_pods_of_unnamed_cluster(in, active)) return;
  const bool two = !pending.empty() && pending != active;
  PodList of_active, of_pending;
  for (const PodObject* pod : in.pods)
    (two && pod->header.label(kRayClusterLabel) == pending ? of_pending : of_active).push_back(pod);
  add_ray_gang(in, ray_shape(in, made_cluster(in, active, written)), of_active);
  if (two)
    add_ray_gang(in, ray_shape(in, made_cluster(in, pending, written)), of_pending, "pending");
  if (!in.root.map("spec").flag("suspend")) return;
  for (GangDraft& gang : in.gangs) gang.held_by = "its field spec.suspend";
}

JobProgress ray_progress(reader::Value status) {
  const std::string_view job = status["jobDeploymentStatus"].text();
  const bool failed = job == "Failed" || job == "ValidationFailed";
  return {.running = job == "Running" || status["state"].text() == "ready" ||
                     status["serviceStatus"].text() == "Running",
          .finished = failed || job == "Complete",
          .failed = failed};
}

/// KubeRay names the cluster of a job or service "<name>-<five letters>".
std::string_view maker_of_ray_cluster(const ObjectHeader& below) {
  const std::string_view cluster = below.label(kRayClusterLabel);
  const std::size_t old = cluster.rfind("-raycluster-"), dash = cluster.rfind('-');
  if (dash == std::string_view::npos || dash + 6 != cluster.size()) return {};
  return cluster.substr(0, std::min(old, dash));
}

/// KubeRay fails a suspended job that keeps or borrows its cluster, and ignores the suspension of
/// one that waits for its user.
bool can_suspend_ray_job(reader::Value job) {
  const reader::Value spec = job["spec"];
  return spec["shutdownAfterJobFinishes"].text() == "true" && spec["clusterSelector"].size() == 0 &&
         (spec["submissionMode"].text() != "InteractiveMode" || !spec["jobId"].text().empty());
}

}  // namespace

void register_ray(WorkloadKinds& kinds) {
  static const std::string kCluster = R"({
      authOptions autoscalerOptions enableInTreeAutoscaling gcsFaultToleranceOptions
      headServiceAnnotations managedBy rayVersion suspend upgradeStrategy
      headGroupSpec{
        enableIngress headService labels rayStartParams resources serviceType template{@podTemplate}}
      workerGroupSpecs[
        groupName idleTimeoutSeconds labels maxReplicas minReplicas numOfHosts rayStartParams
        replicas resources scaleStrategy suspend template{@podTemplate}]})";
  static const std::string kFields[] = {"@object status spec" + kCluster,
                                        R"(@object status spec{
        activeDeadlineSeconds backoffLimit clusterSelector deletionPolicy deletionStrategy entrypoint
        entrypointNumCpus entrypointNumGpus entrypointResources jobId managedBy metadata
        preRunningDeadlineSeconds runtimeEnvYAML shutdownAfterJobFinishes submissionMode
        submitterConfig submitterPodTemplate{@podTemplate} suspend ttlSecondsAfterFinished
        rayClusterSpec)" + kCluster + "}",
                                        R"(@object status spec{
        deploymentUnhealthySecondThreshold excludeHeadPodFromServeSvc managedBy
        rayClusterDeletionDelaySeconds serveConfigV2 serveService serviceUnhealthySecondThreshold
        suspend upgradeStrategy rayClusterConfig)" +
                                            kCluster + "}"};
  const auto add = [&](std::string_view kind, std::string_view fields, void (*read)(Reading&)) {
    kinds.push_back(
        {.group = "ray.io",
         .kind = kind,
         .versions = {"v1", "v1alpha1"},
         .fields = fields,
         .read = read,
         .progress = ray_progress,
         .named_by = kind == "RayCluster" ? nullptr : maker_of_ray_cluster,
         .suspend = {"spec", "suspend"},
         .limit = active_deadline,
         .elastic = true,
         .status_keys = {"state", "jobStatus", "jobDeploymentStatus", "serviceStatus",
                         "rayClusterName", "activeServiceStatus", "pendingServiceStatus"},
         .control = {.controllers = {"ray.io/kuberay-operator"}}});
  };
  add("RayCluster", kFields[0],
      [](Reading& in) { add_ray_gang(in, ray_shape(in, in.root.map("spec")), in.pods); });
  add("RayJob", kFields[1], read_ray_job);
  kinds.back().control.can_suspend = can_suspend_ray_job;
  kinds.back().control.gate_advice =
      "add the gate to each pod template, including spec.submitterPodTemplate";
  add("RayService", kFields[2], read_ray_service);
  kinds.back().suspend = {"spec", "rayClusterConfig", "suspend"};
}

}  // namespace tessera::ingest
