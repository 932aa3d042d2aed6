// SPDX-License-Identifier: Apache-2.0
// The Kubeflow jobs with replica specs: PyTorchJob, TFJob, XGBoostJob, JAXJob, PaddleJob, MPIJob. A
// role for each replica type.
#include <algorithm>
#include <map>

#include "ingest/drafts/shapes.h"
#include "ingest/fields/conditions.h"
#include "ingest/fields/fields.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

constexpr const char* kReplicaIndex = "training.kubeflow.org/replica-index";
constexpr const char* kKubeflowJobLabel = "training.kubeflow.org/job-name";

struct Framework {
  std::string_view kind;
  std::string specs;
  std::vector<std::string> types;  // in the order of their ranks
  std::string fields;              // its own; then the whole table
};

const std::vector<Framework>& frameworks() {
  static const std::vector<Framework> kAll = [] {
    std::vector<Framework> all = {
        {"PyTorchJob", "pytorchReplicaSpecs", {"Master", "Worker"}, R"(nprocPerNode elasticPolicy{
           maxReplicas maxRestarts metrics minReplicas nProcPerNode rdzvBackend rdzvConf rdzvHost
           rdzvId rdzvPort standalone})"},
        {"TFJob",
         "tfReplicaSpecs",
         {"Chief", "Master", "PS", "Worker", "Evaluator"},
         "enableDynamicWorker successPolicy"},
        {"XGBoostJob", "xgbReplicaSpecs", {"Master", "Worker"}, ""},
        {"JAXJob", "jaxReplicaSpecs", {"Worker"}, ""},
        {"PaddleJob", "paddleReplicaSpecs", {"Master", "Worker"}, "elasticPolicy"},
        {"MPIJob", "mpiReplicaSpecs", {"Launcher", "Worker"}, R"(
           cleanPodPolicy launcherCreationPolicy mainContainer mpiImplementation runLauncherAsWorker
           slotsPerWorker sshAuthMountPath)"}};
    for (Framework& each : all) {
      each.fields = R"(@object status spec{runPolicy{
          activeDeadlineSeconds backoffLimit cleanPodPolicy managedBy suspend ttlSecondsAfterFinished
          schedulingPolicy{minAvailable minResources priorityClass queue scheduleTimeoutSeconds}} )" +
                    each.fields + " " + each.specs + "{";
      for (const std::string& type : each.types) {
        for (const std::string& key : {type, lower_case(type)})  // The operators take both.
          each.fields += key + "{replicas restartPolicy template{@podTemplate}} ";
      }
      each.fields += "}}";
    }
    return all;
  }();
  return kAll;
}

void add_replica_types(Reading& in, const Cursor& specs, const Framework& framework,
                       GangShape& shape) {
  std::map<std::string, std::string_view> written;  // the operators take any case
  for (reader::Value v = specs.value.first(); v; v = v.next())
    written.emplace(lower_case(v.key()), v.key());
  for (const std::string& type : framework.types) {
    const auto key = written.extract(lower_case(type));
    if (!key) continue;
    Cursor at = specs.map(key.mapped());
    at.path = specs.path + "[" + std::string(key.mapped()) + "]";
    std::optional<std::int64_t> replicas = at.count("replicas");
    const std::int64_t to_kueue = replicas.value_or(1);  // it checks slice sizes against this
    if (!replicas && framework.kind == "MPIJob" && type == "Worker") {
      replicas = 0;
      at["replicas"].warn("is missing: the operator starts no workers");
    }
    if ((type == "Master" || type == "Launcher") && replicas.value_or(1) != 1)
      at["replicas"].warn("the operator takes only 1");
    set_index(add_role(in, shape, key.key(), to_kueue, template_parts(in, at.map("template"))),
              kReplicaIndex);
    shape.roles.back().pods.count = replicas.value_or(1);
    shape.roles.back().segmented_by_index = type != "Master" && type != "Launcher";
    if (replicas != 0) add_leaf(shape);
  }
  for (const auto& other : written)
    specs[other.second].refuse("Unsupported value: " + unknown_word(other.second, framework.types));
  if (shape.roles.empty() && written.empty())
    specs.invalid("needs a replica type: " + joined(framework.types));
}

void number_mpi_pods(Reading& in, const Cursor& spec, GangShape& shape) {
  shape.role_label = "training.kubeflow.org/job-role";
  check_pod_set_groups(in, shape);
  if (shape.roles.size() != 2) return;
  if (spec.flag("runLauncherAsWorker")) {
    set_first_index(in, shape.roles[1], 1, shape.roles[0].pods.unit.empty());
  } else {
    shape.roles[0].pods.index.reset();
  }
}

/// Under KAI's rules the job may name a minimum for all its roles together.
void lower_kubeflow_minimum(Reading& in, const Cursor& asked, bool torch, GangShape& shape) {
  std::vector<GroupDraft>& leaves = shape.root.children;
  std::int64_t all = 0, others = 0;
  bool segmented = in.header->annotations.contains(kSegmentSize);
  for (const GroupDraft& leaf : leaves) {
    all += leaf.count;
    others += leaf.name == "worker" ? 0 : leaf.count;
    segmented = segmented || shape.roles[leaf.role].metadata["annotations"][kSegmentSize];
  }
  std::int64_t least = asked.number(0).value_or(all);
  if (torch && all == others && least > all) {
    // KAI keeps a leaf for workers that the spec does not name.
    asked.warn("is more than the pods of the job: it waits for workers");
    add_given_role(shape, "worker");
    add_leaf(shape).min_pods = std::max<std::int64_t>(0, least - all);
    return;
  }
  least = checked_minimum(asked, least, all);
  if (least == all) return;
  for (GroupDraft& leaf : leaves) {
    if (!torch && !segmented) {
      leaf.min_pods = leaf.name == "launcher" ? std::min(least, leaf.count) : 0;
      shape.root.min_pods = least;
    } else if (leaf.name == "worker") {
      leaf.min_pods = std::max<std::int64_t>(0, least - others);
    }
  }
}

void read_kubeflow_job(Reading& in) {
  const Framework& framework =
      *std::find_if(frameworks().begin(), frameworks().end(),
                    [&](const Framework& each) { return each.kind == in.kind->kind; });
  const bool torch = framework.kind == "PyTorchJob";
  const Cursor spec = in.root.map("spec"), policy = spec.map("runPolicy").map("schedulingPolicy");
  GangShape shape;
  shape.role_label = "training.kubeflow.org/replica-type";
  shape.flat_in_kai = shape.last_role_takes_rest = !torch;
  add_replica_types(in, spec.map(framework.specs), framework, shape);
  if (framework.kind == "MPIJob") number_mpi_pods(in, spec, shape);
  const Cursor least = policy["minAvailable"] || !torch ? policy["minAvailable"]
                                                        : spec.map("elasticPolicy")["minReplicas"];
  if (in.kai()) {
    lower_kubeflow_minimum(in, least, torch, shape);
  } else if (least && least.value.integer() != least_pods(shape.root)) {
    in.not_honoured.push_back(least.path + " under Kueue's rules");
  }
  shape.describe = [](const core::Origin& origin, ExpectedPod& pod) {
    pod.labels[kKubeflowJobLabel] = origin.name;
  };
  GangDraft& gang = in.add_gang(finish_shape(in, std::move(shape)), in.pods);
  if (!in.kai()) gang.priority_class = policy.text("priorityClass");
  if (policy["queue"]) in.not_honoured.push_back(policy["queue"].path);
}

JobProgress kubeflow_progress(reader::Value status) {
  const bool failed = condition_is_true(status, "Failed");
  return {.running = condition_is_true(status, "Running"),
          .finished = failed || condition_is_true(status, "Succeeded"),
          .failed = failed};
}

/// A Job stands between an MPIJob and its launcher.
std::string_view mpi_job_of_labels(const ObjectHeader& below) {
  return below.label("training.kubeflow.org/job-role") == "launcher"
             ? below.label(kKubeflowJobLabel)
             : "";
}

}  // namespace

void register_kubeflow(WorkloadKinds& kinds) {
  for (const Framework& each : frameworks()) {
    kinds.push_back(
        {.group = "kubeflow.org",
         .kind = each.kind,
         .versions = {"v1"},
         .fields = each.fields,
         .read = read_kubeflow_job,
         .index_label = kReplicaIndex,
         .progress = kubeflow_progress,
         .suspend = {"spec", "runPolicy", "suspend"},
         .limit = [](reader::Value spec) { return active_deadline(spec["runPolicy"]); },
         .control = {.controllers = {"kubeflow.org/training-operator", "kubeflow.org/mpi-operator"},
                     .counts_old_pods = true}});
    if (each.kind != "MPIJob") continue;
    kinds.back().versions.emplace_back("v2beta1");
    kinds.back().named_by = mpi_job_of_labels;
  }
}

}  // namespace tessera::ingest
