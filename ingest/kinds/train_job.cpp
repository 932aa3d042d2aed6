// SPDX-License-Identifier: Apache-2.0
// TrainJob of Kubeflow Trainer v2: the JobSet of its runtime, with its patches and its number of
// nodes.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "ingest/fields/conditions.h"
#include "ingest/kinds/jobset.h"
#include "ingest/objects/not_honoured.h"

namespace tessera::ingest {
namespace {

constexpr std::string_view kTrainerGroup = "trainer.kubeflow.org";

bool is_trainer(const ReplicatedJob& job) {
  return job.metadata.value["labels"]["trainer.kubeflow.org/trainjob-ancestor-step"].text() ==
         "trainer";
}

/// The operator counts like this, so these pods appear, even where the sum is not numNodes.
void count_trainer_pods(const Cursor& trainer, const Cursor& policy,
                        std::vector<ReplicatedJob>& jobs) {
  const std::optional<std::int64_t> asked = trainer.count("numNodes");
  std::optional<std::int64_t> of_runtime = policy.count("numNodes");
  if (!of_runtime && policy.value.size() > 0) of_runtime = 1;
  const bool mpi = static_cast<bool>(policy["mpi"]),
             launcher_works = policy.map("mpi").flag("runLauncherAsNode");
  std::int64_t nodes = 0;
  for (ReplicatedJob& job : jobs) {
    std::int64_t pods = job.size.parallelism;
    if (is_trainer(job)) pods = (asked && !mpi ? asked : of_runtime).value_or(pods);
    const bool mpi_node = mpi && job.name == "node";
    if (mpi_node && asked) pods = launcher_works ? std::max<std::int64_t>(*asked - 1, 1) : *asked;
    if (job.metadata.value["labels"]["trainer.kubeflow.org/trainjob-ancestor-step"])
      job.replicas = 1;
    job.size.completions = job.size.parallelism = pods;
    if (mpi_node || (is_trainer(job) && (!mpi || launcher_works))) nodes += pods;
  }
  if (asked && nodes != *asked)
    trainer["numNodes"].warn("the runtime makes " + std::to_string(nodes) + " training pods of it");
}

/// resourcesPerNode goes over the resources of the container "node".
void set_node_resources(Reading& in, const Cursor& asked, PodRole& role) {
  change_resources(in, role, [&](PodResources& all) {
    reader::Value written = role.spec["containers"].first();
    for (ContainerResources& container : all.containers) {
      if (written["name"].text() == "node") {
        for (const auto& [key, amounts] :
             {std::pair("requests", &container.requests), {"limits", &container.limits}}) {
          for (const topology::Amount& each :
               in.context.asked_amounts(*in.header, asked.value, key, asked.path))
            amounts->set(each.resource, each.value);
        }
      }
      written = written.next();
    }
  });
}

/// podTemplateOverrides, which came before runtimePatches.
void override_templates(Reading& in, const Cursor& change, std::vector<ReplicatedJob>& jobs) {
  std::set<std::string> targets;
  for (const Cursor& target : change.list("targetJobs")) targets.insert(target.text("name"));
  for (ReplicatedJob& job : jobs) {
    if (!targets.contains(job.name)) continue;
    job.pods.metadata.value = merged(in, job.pods.metadata.value, change.map("metadata").value);
    job.pods.spec.value = merged(in, job.pods.spec.value, change.map("spec").value);
  }
}

void read_with_runtime(Reading& in, const Cursor& spec, const JobObject& runtime) {
  constexpr std::size_t kMostPatches = 32;  // each makes a copy of the runtime
  const Cursor runtime_spec = in.at(runtime).map("spec"), trainer = spec.map("trainer");
  reader::Value set = merged(in, runtime_spec.map("template").value, {},
                             runtime.header.where.file != in.header->where.file);
  const std::vector<Cursor> patches = spec.list("runtimePatches"),
                            overrides = spec.list("podTemplateOverrides");
  if (patches.size() + overrides.size() > kMostPatches)
    return spec["runtimePatches"].refuse("Too many: at most 32 patches are read");
  for (const Cursor& patch : patches)
    set = merged(in, set, patch.map("trainingRuntimeSpec").map("template").value);
  const std::string path = "spec.runtimeRef(" + runtime.header.name + ")";
  for (const Cursor& metadata : {in.at(set["metadata"], path + ".template.metadata"), spec}) {
    if (metadata["annotations"] || metadata["labels"]) in.overlay_inner(metadata);
  }
  std::vector<ReplicatedJob> jobs =
      read_replicated_jobs(in, in.at(set, path + ".template").map("spec"));
  for (const Cursor& change : overrides) override_templates(in, change, jobs);
  for (ReplicatedJob& job : jobs) job.pods.metadata.path = path + ".job[" + job.name + "]";
  const Cursor policy = runtime_spec.map("mlPolicy"), resources = trainer.map("resourcesPerNode");
  count_trainer_pods(trainer, policy, jobs);
  GangShape shape = jobset_shape(in, jobs);
  for (Error& fault : in.findings.invalid) {
    if (!fault.where.field.starts_with(path + ".job[")) continue;
    fault.message +=
        ". Adjust either the \"TrainJob.spec.runtimePatches\" or the \"TrainingRuntime.Template\" "
        "annotations for the corresponding Job";
  }
  for (std::size_t i = 0; i < jobs.size() && resources; ++i) {
    const bool works = jobs[i].name == "node" && policy["mpi"].flag("runLauncherAsNode");
    if (is_trainer(jobs[i]) || works) set_node_resources(in, resources, shape.roles[i]);
  }
  if (spec["podSpecOverrides"]) in.not_honoured.emplace_back("spec.podSpecOverrides");
  if (const reader::Value tier = runtime_spec.value["podGroupPolicy"]["volcano"]["networkTopology"])
    in.not_honoured.push_back(std::string("podGroupPolicy.volcano.networkTopology of its runtime") +
                              (tier["mode"].text() == "soft" ? "" : kHardTierPhrase));
  in.add_gang(finish_shape(in, std::move(shape)), in.pods);
}

/// Trainer keeps the runtime as it was when the job began, so only the JobSet predicts the pods.
void read_made_jobset(Reading& in, const JobObject& made) {
  in.overlay(made.root()["metadata"]);
  GangShape shape = jobset_shape(in, read_replicated_jobs(in, in.at(made).map("spec")));
  in.add_gang(finish_shape(in, std::move(shape)), in.pods);
}

void read_train_job(Reading& in) {
  const Cursor spec = in.root.map("spec"), named = spec.map("runtimeRef");
  const bool own =
      named.text("kind", {"ClusterTrainingRuntime", "TrainingRuntime"}) == "TrainingRuntime";
  const std::string kind = own ? "TrainingRuntime" : "ClusterTrainingRuntime",
                    name = named.text("name");
  const JobObject* runtime = in.context.reference(kind, own ? in.header->namespace_name : "", name);
  if (const auto made = in.children("JobSet"); !made.empty()) {
    if (in.is_scheduled()) return read_made_jobset(in, *in.input.owners.job(made[0]));
    if (in.kai() || runtime == nullptr) return in.hand_off();
  }
  if (runtime != nullptr) return read_with_runtime(in, spec, *runtime);
  named["name"].refuse("Not found: the input has no such " + kind + ": runtime '" + name +
                       "' not found");
}

/// Its templates are those of its runtime. Its patches to them can change only while it stays
/// suspended.
ResumeStep gate_train_job(nlohmann::json& job, const Gating& how) {
  constexpr const char* kManager = "tessera.dev/scheduler";
  nlohmann::json& patches = job["spec"]["runtimePatches"];
  for (const nlohmann::json& each : patches) {
    if (each.value("manager", "") == kManager) return ResumeStep::kResume;
  }
  nlohmann::json& patch = patches.emplace_back();
  patch["manager"] = kManager;
  const solver::Gang& gang = how.workload.gang;
  std::set<std::string> names;
  for (const solver::PodSet& pods : gang.pod_sets)
    names.insert(
        pods.name.substr(0, gang.is_tree() ? pods.name.find("-replica-") : std::string::npos));
  for (const std::string& name : names) {
    nlohmann::json& child =
        patch["trainingRuntimeSpec"]["template"]["spec"]["replicatedJobs"].emplace_back();
    child["name"] = name;
    add_gate(child["template"]["spec"]["template"]["spec"], how.scheduler_name);
  }
  return ResumeStep::kWriteSpec;
}

}  // namespace

void register_train_job(WorkloadKinds& kinds) {
  kinds.push_back(
      {.group = kTrainerGroup,
       .kind = "TrainJob",
       .versions = {"v1alpha1"},
       .fields = R"(@object status spec{
        activeDeadlineSeconds annotations initializer labels managedBy podSpecOverrides
        podTemplateOverrides runtimePatches runtimeRef{apiGroup kind name} suspend
        trainer{args command env image numNodes numProcPerNode resourcesPerNode{@resources}}})",
       .read = read_train_job,
       .progress =
           [](reader::Value status) {
             const bool failed = condition_is_true(status, "Failed");
             return JobProgress{.finished = failed || condition_is_true(status, "Complete"),
                                .failed = failed};
           },
       .named_by =
           [](const ObjectHeader& below) { return below.label("jobset.sigs.k8s.io/jobset-name"); },
       .pod_name = jobset_pod_name,
       .suspend = {"spec", "suspend"},
       .limit = active_deadline,
       .control = {.controllers = {"trainer.kubeflow.org/trainjob-controller"},
                   .gate = gate_train_job,
                   .runs_as_jobset = true}});
  for (const bool namespaced : {false, true}) {
    kinds.push_back(
        {.group = kTrainerGroup,
         .kind = namespaced ? "TrainingRuntime" : "ClusterTrainingRuntime",
         .versions = {"v1alpha1"},
         .fields =
             "@object status spec{mlPolicy podGroupPolicy template{metadata{@metadata} spec}}",
         .namespaced = namespaced,
         .owns = Owns::kNothing});
  }
}

}  // namespace tessera::ingest
