// SPDX-License-Identifier: Apache-2.0
// Builds and reads the objects of a simulated cluster. It shares no code with the product.
#pragma once

#include <nlohmann/json.hpp>
#include <set>
#include <string>

namespace tessera::simulation {

using Json = nlohmann::json;

inline constexpr const char* kGpu = "nvidia.com/gpu";
inline constexpr const char* kRackLabel = "nvidia.com/gpu.clique";
inline constexpr const char* kQueueLabel = "kueue.x-k8s.io/queue-name";
inline constexpr const char* kLimitLabel = "kueue.x-k8s.io/max-exec-time-seconds";
inline constexpr const char* kIndexLabel = "batch.kubernetes.io/job-completion-index";
inline constexpr const char* kUnreachableTaint = "node.kubernetes.io/unreachable";
/// Its value is 0 or 1, by the number of the node in its rack.
inline constexpr const char* kParityLabel = "parity";
/// Its value is "ok" on a healthy node, and some pods select that.
inline constexpr const char* kHealthLabel = "health";
inline constexpr const char* kHardwareCondition = "AcceleratedHardwareReady";
inline constexpr const char* kForceAnnotation = "kueue.x-k8s.io/safe-to-forcefully-delete";
inline constexpr const char* kSliceAnnotation = "kueue.x-k8s.io/podset-slice-size";
inline constexpr std::int64_t kGpusPerNode = 4;

using Path = std::initializer_list<std::string_view>;
/// Returns null if the field is absent. A list on the way stands for its first item.
const Json& field(const Json& object, Path path);
/// These return an empty text and 0 if the field is absent.
const std::string& text(const Json& object, Path path);
std::int64_t number(const Json& object, Path path);
std::string timestamp(std::int64_t wall_time);

inline const std::string& name_of(const Json& object) { return text(object, {"metadata", "name"}); }
inline const std::string& owner_of(const Json& object) {
  return text(object, {"metadata", "ownerReferences", "name"});
}
/// Returns the name of the workload that made the pod, even if that no longer owns it.
inline const std::string& app_of(const Json& pod) {
  return text(pod, {"metadata", "labels", "app"});
}
inline bool is_idle_check(const Json& pod) { return app_of(pod) == "idle"; }
inline const std::string& rack_of(const Json& node) {
  return text(node, {"metadata", "labels", kRackLabel});
}
/// Each pool of nodes is the flavor of that name.
inline const std::string& pool_of(const Json& node) {
  return text(node, {"metadata", "labels", "pool"});
}
inline bool is_deployment(const Json& owner) { return text(owner, {"kind"}) == "Deployment"; }
inline bool is_service(const Json& owner) {
  return text(owner, {"kind"}) == "StatefulSet" || is_deployment(owner);
}
inline const char* resource_of(const Json& owner) {
  return is_deployment(owner) ? "deployments" : is_service(owner) ? "statefulsets" : "jobs";
}
inline std::int64_t size_of(const Json& owner) {
  return number(owner, {"spec", is_service(owner) ? "replicas" : "parallelism"});
}
inline bool is_terminating(const Json& pod) {
  return !text(pod, {"metadata", "deletionTimestamp"}).empty();
}
inline bool is_gated(const Json& pod) { return !field(pod, {"spec", "schedulingGates"}).empty(); }
inline std::int64_t index_of(const Json& pod) {
  return number(pod, {"metadata", "labels", kIndexLabel});
}
inline bool is_complete(const Json& job) {
  return text(job, {"status", "conditions", "type"}) == "Complete";
}
/// Returns the number of pods that a Job or StatefulSet still wants at once, and the least that it
/// can work with.
std::int64_t wanted_pods(const Json& owner);
std::int64_t least_pods(const Json& owner);
bool has_ended(const Json& pod);
bool is_running(const Json& pod);
bool is_ready(const Json& pod);
inline bool is_live(const Json& pod) {
  return !pod.is_null() && !has_ended(pod) && !is_terminating(pod);
}
bool is_usable(const Json& node);
/// Adds the toleration of the admission plugin ExtendedResourceToleration.
void tolerate_gpu_nodes(Json& pod);
/// Returns true if the node is usable, has all its GPUs and its label of health, and has no taint
/// that evicts pods.
bool is_healthy(const Json& node);
/// Takes a pod or a template.
std::int64_t gpus_of(const Json& pod);
/// Returns the node that a pod is bound or restricted to, until the pod has ended.
std::string node_of(const Json& pod);

/// Returns null if the object has no such condition.
const Json& condition_of(const Json& object, std::string_view type);
inline bool is_true(const Json& object, const std::string& condition) {
  return text(condition_of(object, condition), {"status"}) == "True";
}

/// Takes a Gang or a Workload.
inline const Json& admission_of(const Json& record) {
  return field(record, {"status", "admission"});
}
inline const Json& promise_of(const Json& gang) {
  return field(gang, {"status", "requeueState", "promise", "admission"});
}
inline bool awaits_victims(const Json& gang) {
  return !field(gang, {"status", "requeueState", "promise", "waitsFor"}).empty();
}
inline std::int64_t priority_of(const Json& gang) {
  return number(admission_of(gang), {"terms", "priority"});
}
inline bool is_admitted(const Json& gang) { return text(gang, {"status", "phase"}) == "Admitted"; }
/// Returns the nominal GPUs of a ClusterQueue, which are those of its last flavor.
std::int64_t nominal_gpus(const Json& queue);
/// The name of a pod begins with that of its workload, and a hyphen.
inline std::string app_of_gang(const Json& gang) {
  constexpr std::string_view kGroupPrefix = "group-of-";
  const std::string owner = owner_of(gang);
  return owner.starts_with(kGroupPrefix) ? owner.substr(kGroupPrefix.size())
                                         : owner.substr(0, owner.find('-'));
}
/// Returns the items of that list of each assignment.
std::vector<std::reference_wrapper<const Json>> of_all_pod_sets(const Json& admission, Path list);
/// Returns the host of each pod in the order of their ranks, or else the domain of the last level.
std::vector<std::string> hosts_in(const Json& admission);

struct RecordedSlot {
  std::string node;
  std::int64_t gpus = 0;
  bool open = false;
  std::int64_t rank = 0;
};
std::vector<RecordedSlot> slots_of(const Json& admission);
std::int64_t open_slots(const std::vector<RecordedSlot>& slots);

/// How the pods of a Job reach Tessera.
enum class Way : std::uint8_t { kGate, kBind, kSuspend };

/// An Indexed Job whose pods require one rack.
struct JobSpec {
  std::string name;
  std::int64_t pods = 1;
  Way way = Way::kGate;
  std::string queue = "a";
  std::int64_t gpus = kGpusPerNode;
  std::string priority_class = {};
  std::int64_t limit_seconds = 0;
  std::int64_t minimum = 0;  // 0 means all pods.
  std::int64_t more_completions = 0;
  std::string claim = {};
  std::int64_t slice = 0;  // If it is set, only each slice of this many pods requires one rack.
  std::string pool = {};   // The pods select it. Without one, they use the pool "gpu".
  std::int64_t locality_wait = 0;  // With so many seconds, the rack is only preferred.
};

void tolerate_cordon(Json& pod);
/// Returns true if the node is ready, and has no cordon that the pod does not tolerate by its key.
bool is_open_to(const Json& node, const Json& pod);

Json named(const std::string& name);
/// Returns the ownerReferences of an object that this one controls.
Json reference_to(const Json& owner);
Json node_manifest(const std::string& name, const std::string& rack,
                   const std::string& pool = "gpu");
Json job_manifest(const JobSpec& job);
Json stateful_set_manifest(const JobSpec& set);
Json deployment_manifest(const JobSpec& deployment);
/// Returns a pod without an owner.
Json pod_manifest(const JobSpec& pod);
Json cluster_queue_manifest(const std::string& name, std::int64_t gpus, bool in_cohort);

}  // namespace tessera::simulation
