// SPDX-License-Identifier: Apache-2.0
// Owners whose templates are not read: wrappers that hand off to what they made, and kinds whose
// pods KAI groups by a rule of their own.
#include <map>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/shapes.h"
#include "ingest/fields/field_text.h"

namespace tessera::ingest {
namespace {

/// Kueue has no rule for these kinds: to it, what they own is the workload.
template <void (*rule)(Reading&)>
void only_for_kai(Reading& in) {
  if (in.kai() && !in.pods.empty()) return rule(in);
  in.hand_off();
}

void read_aml_job(Reading& in) {
  const Cursor nodes = in.root["spec"]["job"]["options"]["envs"]["AZUREML_NODE_COUNT"];
  if (!nodes) nodes.invalid("the number of pods of the job");
  add_gang_of_pods(in, in.pods, nodes.number(0).value_or(1));
}

/// Pods whose names differ only in their last part are one gang.
void read_runai_job(Reading& in) {
  std::map<std::string, PodList> gangs;
  for (const PodObject* pod : in.pods)
    gangs[pod->header.name.substr(0, pod->header.name.rfind('-'))].push_back(pod);
  for (const auto& [name, pods] : gangs)
    add_gang_of_pods(in, pods, 1, gangs.size() == 1 ? "" : name).kai.name = in.kai_name(name);
}

void read_knative_service(Reading& in) {
  for (const char* part : {"labels", "annotations"}) {
    for (reader::Value v = in.root.value["metadata"][part].first(); v; v = v.next()) {
      if (!v.key().starts_with("kai.scheduler/") && v.key() != "priorityClassName") continue;
      in.at(v, member(std::string("metadata.") + part, v.key()))
          .warn(
              "has no effect here: it is read from the Revision (write it in "
              "spec.template.metadata)");
    }
  }
  in.hand_off(Handoff::kWithoutLabels);
}

void read_knative_revision(Reading& in) {
  constexpr const char* kRevisionLabel = "serving.knative.dev/revision";
  PodList pods;
  bool alone = !in.input.settings.gang_knative;
  for (const PodObject* pod : in.pods) {
    if (pod->header.label(kRevisionLabel).empty()) {
      in.refuse(*pod, kRevisionLabel, "must name the revision of the pod");
      continue;
    }
    pods.push_back(pod);
    alone = alone || in.kai_group("pg-" + pod->header.name + "-" + pod->header.uid) != nullptr;
  }
  if (alone || pods.empty()) {
    for (const PodObject* pod : pods) add_pod_gang(in, *pod);
    return;
  }
  const Cursor scale = in.annotation("autoscaling.knative.dev/min-scale");
  const bool readable = parse_go_int32(scale.scalar()).has_value();
  if (scale && !readable) scale.warn("is no number: the minimum is 1");
  add_gang_of_pods(in, pods, readable ? scale.number(0).value_or(1) : 1);
}

}  // namespace

void register_platforms(WorkloadKinds& kinds) {
  const auto add = [&](std::string_view group, std::string_view kind, void (*read)(Reading&),
                       std::string_view kai_class = "train") {
    kinds.push_back({.group = group,
                     .kind = kind,
                     .owns = Owns::kWorkloads,
                     .read = read,
                     .kai_class = kai_class,
                     .building_block = true});
  };
  const auto wrapper = [](Reading& in) { in.hand_off(); };
  add("argoproj.io", "Workflow", wrapper);
  add("nvidia.com", "DynamoGraphDeployment", wrapper);
  for (const char* kind : {"TrainingWorkload", "DistributedWorkload", "InferenceWorkload",
                           "InteractiveWorkload", "DistributedInferenceWorkload"})
    add("run.ai", kind, wrapper);
  for (const char* kind : {"Service", "Configuration"}) {
    add("serving.knative.dev", kind, read_knative_service);
  }
  add("serving.knative.dev", "Revision", only_for_kai<read_knative_revision>, "inference");
  add("run.ai", "RunaiJob", only_for_kai<read_runai_job>);
  add("amlarc.azureml.com", "AmlJob", only_for_kai<read_aml_job>);
  add("kubeflow.org", "Notebook", nullptr, "build");
  add("egx.nvidia.io", "SPOTRequest", nullptr, "inference");
}

}  // namespace tessera::ingest
