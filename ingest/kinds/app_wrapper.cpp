// SPDX-License-Identifier: Apache-2.0
// AppWrapper: one gang of all its components. Each is read by the rule of its own kind, unless the
// wrapper declares its pod sets.
#include <memory>
#include <nlohmann/json.hpp>

#include "ingest/annotations/foreign_requests.h"
#include "ingest/drafts/shapes.h"
#include "ingest/kinds/registry.h"
#include "ingest/objects/job_parts.h"
#include "topology/nodes/integer.h"

namespace tessera::ingest {
namespace {

/// Follows "template.spec.jobs[0].template".
Cursor follow_path(Cursor at, std::string_view path) {
  while (!path.empty() && at) {
    const std::string_view step = path.substr(0, path.find_first_of(".[", 1));
    path.remove_prefix(step.size());
    if (step[0] != '[') {
      at = at[step.substr(step[0] == '.' ? 1 : 0)];
      continue;
    }
    at.path += step;
    at.value = at.value.first();
    for (auto i = topology::parse_integer(step.substr(1, step.size() - 2)).value_or(-1);
         i != 0 && at.value; --i)
      at.value = at.value.next();
  }
  return at;
}

SharedShape declared_shape(Reading& in, const Cursor& component) {
  GangShape shape;
  for (const Cursor& declared : component.list("podSets")) {
    const Cursor pod = follow_path(component, declared.text("path"));
    if (!pod["spec"]) {
      declared["path"].invalid("must lead to a pod template of the component");
      continue;
    }
    PodRole& role = add_role(in, shape, "pods-" + std::to_string(shape.roles.size()),
                             declared.count("replicas").value_or(1), template_parts(in, pod));
    if (const Cursor label =
            declared.annotation("workload.codeflare.dev.appwrapper/tas-pod-index-label")) {
      set_index(role, label.scalar());
      role.pods.index->sub_label =
          declared.annotation("workload.codeflare.dev.appwrapper/tas-sub-group-index-label")
              .scalar();
      role.pods.index->sub_count =
          declared.annotation("workload.codeflare.dev.appwrapper/tas-sub-group-count")
              .number(0)
              .value_or(0);
      role.kueue.index = role.pods.index;
    }
    add_leaf(shape);
  }
  return finish_shape(in, std::move(shape));
}

/// The gang of a component becomes a group of the wrapper's.
void graft(const GangShape& part, const std::string& name, GangShape& shape) {
  for_each_group(shape.root.children.emplace_back(part.root), [&](GroupDraft& group) {
    group.name = dns_label(name + "-" + group.name);
    if (group.is_leaf()) group.role += shape.roles.size();
  });
  for (const PodRole& role : part.roles) shape.roles.emplace_back(role).has_own_levels = true;
}

/// Returns the pods below the object that was created from a component.
PodList pods_of_component(const Reading& in, reader::Value object, std::string_view created_name) {
  const OwnerForest& owners = in.input.owners;
  const std::string_view name =
      created_name.empty() ? object["metadata"]["name"].text() : created_name;
  PodList pods;
  for (const OwnerForest::Node child : in.children(object["kind"].text())) {
    if (owners.header(child).name != name) continue;
    for (const OwnerForest::Node each : owners.below(child)) {
      if (owners.job(each) == nullptr && !owners.pod(each).ended) pods.push_back(&owners.pod(each));
    }
  }
  return pods;
}

void add_component(Reading& in, const Cursor& component, reader::Value status, GangShape& shape) {
  const Cursor object = component.map("template");
  const std::string version = object.text("apiVersion");
  const WorkloadKind* kind =
      find_workload_kind(split_api_version(version).group, object.text("kind"));
  Reading inner(in.input, in.node, *in.header, kind, in.dialect);
  inner.wrapped = true;
  inner.pods = pods_of_component(in, object.value, status["name"].text());
  inner.root = inner.at(object.value, object.path);
  inner.overlay(object.value["metadata"]);
  inner.not_honoured = kai_requests(object.value["metadata"]);
  if (component.value["podSets"].size() > 0) {
    inner.add_gang(declared_shape(inner, inner.at(component.value, component.path)), {});
  } else if (kind == in.kind) {
    object["kind"].invalid("an AppWrapper cannot hold another one");
  } else if (kind != nullptr && kind->read != nullptr && kind->owns != Owns::kMembers) {
    kind->read(inner);
  }
  const std::size_t first_role = shape.roles.size();
  for (const GangDraft& gang : inner.gangs) {
    for (const GangMember& each : gang.members) {
      if (each.leaf != nullptr) shape.role_of_pod[each.pod] = shape.roles.size() + each.leaf->role;
    }
    graft(*gang.shape, "component-" + std::to_string(shape.root.children.size()), shape);
  }
  if (shape.roles.size() == first_role + 1) {
    for (const PodObject* pod : inner.pods) shape.role_of_pod[pod] = first_role;
  }
  const auto append = [](auto& to, const auto& from) {
    to.insert(to.end(), from.begin(), from.end());
  };
  append(in.findings.invalid, inner.findings.invalid);
  append(in.findings.annotations_read, inner.findings.annotations_read);
  append(in.not_honoured, inner.not_honoured);
}

/// An AppWrapper tells Kueue of sidecars as if they were init containers, and of nothing that an
/// operator adds. The gang has the true numbers.
void note_what_kueue_sees(Reading& in, PodRole& role) {
  PodResources seen = in.context.pod_resources[role.kueue.resources.value_or(role.resources)];
  for (ContainerResources& init : seen.inits) init.sidecar = false;
  role.kueue.resources = in.context.pod_resources.number_of(seen);
  if (in.kai() || (seen.effective_request() == role.pods.request &&
                   role.kueue.count.value_or(role.pods.count) == role.pods.count))
    return;
  in.at(role.spec, role.metadata_path)
      .warn("Kueue counts other pods or requests for this component than it will have");
}

void read_app_wrapper(Reading& in) {
  if (in.kai() && in.input.owners.below(in.node).size() > 1 && !in.is_scheduled())
    return in.hand_off();
  const Cursor spec = in.root.map("spec");
  GangShape shape;
  reader::Value status = in.root.value["status"]["componentStatus"].first();
  for (const Cursor& component : spec.list("components")) {
    add_component(in, component, std::exchange(status, status.next()), shape);
    const std::size_t faults = in.findings.invalid.size();
    checked_replicas(component, 1, shape);
    if (in.findings.invalid.size() > faults ||
        !in.context.few_enough(*in.header, component.value, component.path, shape.roles.size()))
      return;
  }
  if (shape.roles.empty()) spec["components"].invalid("needs a component with pods");
  // Kueue numbers the pod sets, and labels their pods.
  shape.role_label = "kueue.x-k8s.io/podset";
  for (std::size_t r = 0; r < shape.roles.size(); ++r)
    shape.roles[r].label = shape.roles[r].pods.name = in.header->name + "-" + std::to_string(r);
  for (PodRole& role : shape.roles) note_what_kueue_sees(in, role);
  if (in.kai()) add_dialect_constraints(in, shape);
  warn_annotations_above_pods(in, shape);
  in.add_gang(std::make_shared<GangShape>(std::move(shape)), in.pods);
}

JobProgress app_wrapper_progress(reader::Value status) {
  const std::string_view phase = status["phase"].text();
  return {.running = phase == "Running",
          .finished = phase == "Succeeded" || phase == "Failed",
          .failed = phase == "Failed"};
}

/// Components cannot change, so the controller merges podSetInfos into their templates. It lists
/// the pod sets that it has inferred in the status.
ResumeStep gate_app_wrapper(nlohmann::json& wrapper, const Gating& how) {
  using nlohmann::json;
  json inferred = wrapper.value(json::json_pointer("/status/componentStatus"), json::array());
  const std::string name = wrapper["metadata"].value("name", "");
  std::size_t position = 0, number = 0;
  for (json& component : wrapper["spec"]["components"]) {
    json& status = inferred[position++];
    std::size_t pod_sets = component.value("podSets", json()).size();
    if (pod_sets == 0) {
      if (status.is_null() && component.dump().find(R"("containers":)") != std::string::npos)
        return ResumeStep::kWait;
      pod_sets = status["podSets"].size();
    }
    for (std::size_t i = 0; i < pod_sets; ++i) {
      json& info = component["podSetInfos"][i];
      info["labels"][kPodSetLabel] = name + "-" + std::to_string(number++);
      add_gate(info, how.scheduler_name);
    }
  }
  return ResumeStep::kResume;
}

}  // namespace

void register_app_wrapper(WorkloadKinds& kinds) {
  kinds.push_back(
      {.group = "workload.codeflare.dev",
       .kind = "AppWrapper",
       .versions = {"v1beta2"},
       .fields = R"(@object status spec{
        components[annotations podSetInfos podSets[annotations path replicas] template] managedBy
        suspend})",
       .read = read_app_wrapper,
       .progress = app_wrapper_progress,
       .named_by =
           [](const ObjectHeader& below) {
             return below.label("workload.codeflare.dev/appwrapper");
           },
       .pod_name = [](const core::Origin&, const solver::PodSet& pods,
                      std::int64_t rank) { return pods.name + "-" + std::to_string(rank); },
       .suspend = {"spec", "suspend"},
       .status_keys = {"componentStatus", "name"},
       .control = {.controllers = {"workload.codeflare.dev/appwrapper-controller"},
                   .gate = gate_app_wrapper,
                   .gate_advice = "add the gate to its pod template, or list that template in the "
                                  "podSets of its component",
                   .claims_field = "components",
                   .is_batch = true,
                   .may_lack_gate = true}});
}

}  // namespace tessera::ingest
