// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/pod_requests.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "ingest/fields/timestamp.h"
#include "output/json/pod_set_json.h"
#include "server/api/api_json.h"

namespace tessera::kubernetes {
namespace {

using api::Json;

Request to_pod(const char* verb, const Pod& pod, const std::string& part, const Json& body,
               const char* type = "application/json") {
  return {verb, "pods" + part, pod_resource().path(pod.name.namespace_name, pod.name.name) + part,
          api::text_of(body), type};
}

Request status_patch(const Pod& pod, Json status) {
  // Without the version, a late patch would overwrite the condition of a pod that runs.
  Request request =
      to_pod("patch", pod, "/status",
             {{"metadata", {{"resourceVersion", pod.version}}}, {"status", std::move(status)}},
             "application/strategic-merge-patch+json");
  request.lane = Lane::kBackground;
  return request;
}

/// A restriction by the node's name costs kube-scheduler far less than one by a label.
Json terms_for(const Pod& pod, const std::string& node) {
  Json terms = pod.terms.empty() ? Json::array({Json::object()}) : api::json_of(pod.terms);
  for (Json& term : terms)
    term["matchFields"].push_back(
        {{"key", "metadata.name"}, {"operator", "In"}, {"values", Json::array({node})}});
  return terms;
}

/// Adds those that the pod lacks to the patch.
void add_tolerations(const Pod& pod, std::span<const topology::Toleration> tolerations,
                     Json& patch) {
  if (tolerations.empty()) return;
  Json all = pod.tolerations.empty() ? Json::array() : api::json_of(pod.tolerations);
  const std::size_t own = all.size();
  for (const topology::Toleration& each : tolerations) {
    const Json wanted = output::toleration_json(each);
    if (std::find(all.begin(), all.end(), wanted) == all.end()) all.push_back(wanted);
  }
  if (all.size() == own) return;
  patch["metadata"]["annotations"][kTolerationsAnnotation] = std::to_string(all.size() - own);
  patch["spec"]["tolerations"] = std::move(all);
}

}  // namespace

Request release_request(const Pod& pod, const std::string& node,
                        const std::map<std::string, std::string>& annotations,
                        std::span<const topology::Toleration> tolerations) {
  Json body{{"metadata", {{"resourceVersion", pod.version}, {"annotations", annotations}}}};
  add_tolerations(pod, tolerations, body);
  if (pod.gated) body["spec"]["schedulingGates"] = Json::array();
  if (!pod.binds)
    body["spec"]["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
        ["nodeSelectorTerms"] = terms_for(pod, node);
  if (body.contains("spec")) return to_pod("patch", pod, "", body, kMergePatch);
  return binding_request(pod, node, annotations);
}

Request binding_request(const Pod& pod, const std::string& node,
                        const std::map<std::string, std::string>& annotations) {
  return to_pod("create", pod, "/binding",
                {{"apiVersion", "v1"},
                 {"kind", "Binding"},
                 {"metadata",
                  {{"name", pod.name.name},
                   {"uid", pod.uid},
                   {"resourceVersion", pod.version},
                   {"annotations", annotations}}},
                 {"target", {{"kind", "Node"}, {"name", node}}}});
}

Request fence_request(const Pod& pod, std::int64_t term) {
  // A patch that changes nothing keeps the version. The pod cannot have this value yet.
  const std::string value = std::to_string(term) + "." + pod.version;
  return to_pod("patch", pod, "",
                {{"metadata", {{"uid", pod.uid}, {"annotations", {{kFenceAnnotation, value}}}}}},
                kMergePatch);
}

Request touch_request(const Name& pod, std::int64_t term, std::int64_t wall_time) {
  const std::string value = std::to_string(term) + "." + std::to_string(wall_time);
  return {"patch", "pods", pod_resource().path(pod.namespace_name, pod.name),
          api::text_of({{"metadata", {{"annotations", {{kFenceAnnotation, value}}}}}}),
          kMergePatch};
}

/// A pod that is evicted because it is not bound may have been bound since that version.
Request evict_request(const Pod& pod) {
  Json preconditions{{"uid", pod.uid}};
  if (!pod.bound) preconditions["resourceVersion"] = pod.version;
  return to_pod("create", pod, "/eviction",
                {{"apiVersion", "policy/v1"},
                 {"kind", "Eviction"},
                 {"metadata", {{"name", pod.name.name}}},
                 {"deleteOptions", {{"preconditions", std::move(preconditions)}}}});
}

Request delete_request(const Pod& pod) {
  return to_pod("delete", pod, "", {{"preconditions", {{"uid", pod.uid}}}});
}

Request condition_request(const Pod& pod, const std::string& message, bool lacks_capacity,
                          std::int64_t wall_time) {
  const bool gated = pod.gated || !pod.other_gates.empty();
  const Json condition{{"type", "PodScheduled"},
                       {"status", "False"},
                       {"reason", gated            ? "SchedulingGated"
                                  : lacks_capacity ? "Unschedulable"
                                                   : "Waiting"},
                       {"message", message},
                       {"lastTransitionTime", ingest::timestamp_text(wall_time)}};
  return status_patch(pod, {{"conditions", Json::array({condition})}});
}

Request nominate_request(const Pod& pod, const std::string& node) {
  return status_patch(pod, {{"nominatedNodeName", node.empty() ? Json() : Json(node)}});
}

Request event_request(const Event& event, const std::string& reporter, std::int64_t wall_time) {
  // A character that is cut in two grows to three bytes.
  constexpr std::size_t kLongestNote = 1020, kLongestReporter = 128;
  const core::Origin& object = event.regarding;
  Json regarding{{"apiVersion", object.api_version},
                 {"kind", object.kind},
                 {"name", object.name},
                 {"uid", object.uid}};
  if (!event.namespace_name.empty()) regarding["namespace"] = event.namespace_name;
  const Json metadata =
      event.name.empty() ? Json{{"generateName", "tessera-"}} : Json{{"name", event.name}};
  const Json body{{"metadata", metadata},
                  {"eventTime", micro_time(wall_time)},
                  {"reportingController", "tessera.dev/scheduler"},
                  {"reportingInstance", reporter.substr(0, kLongestReporter)},
                  {"action", "Scheduling"},
                  {"type", event.warning ? "Warning" : "Normal"},
                  {"reason", event.reason},
                  {"note", event.note.substr(0, kLongestNote)},
                  {"regarding", std::move(regarding)}};
  const Resource events{"events.k8s.io", "v1", "Event", "events"};
  Request request{"create", events.name(),
                  events.path(event.namespace_name.empty() ? "default" : event.namespace_name),
                  api::text_of(body)};
  request.lane = Lane::kBackground;
  return request;
}

}  // namespace tessera::kubernetes
