// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/fake_api_server.h"

#include <algorithm>
#include <set>
#include <utility>

namespace tessera::simulation {
namespace {

struct ServedKind {
  std::string api_version, kind;
  bool namespaced = false, optional = false;
};

const std::map<std::string, ServedKind>& served_kinds() {
  static const std::map<std::string, ServedKind> kKinds = {
      {"nodes", {"v1", "Node"}},
      {"pods", {"v1", "Pod", true}},
      {"persistentvolumeclaims", {"v1", "PersistentVolumeClaim", true}},
      {"persistentvolumes", {"v1", "PersistentVolume"}},
      {"storageclasses", {"storage.k8s.io/v1", "StorageClass"}},
      {"poddisruptionbudgets", {"policy/v1", "PodDisruptionBudget", true}},
      {"statefulsets", {"apps/v1", "StatefulSet", true}},
      {"deployments", {"apps/v1", "Deployment", true, true}},
      {"replicasets", {"apps/v1", "ReplicaSet", true, true}},
      {"namespaces", {"v1", "Namespace", false, true}},
      {"jobs", {"batch/v1", "Job", true}},
      {"jobsets", {"jobset.x-k8s.io/v1alpha2", "JobSet", true}},
      {"priorityclasses", {"scheduling.k8s.io/v1", "PriorityClass"}},
      {"resourceslices", {"resource.k8s.io/v1", "ResourceSlice"}},
      {"deviceclasses", {"resource.k8s.io/v1", "DeviceClass", false, true}},
      {"resourceclaims", {"resource.k8s.io/v1", "ResourceClaim", true, true}},
      {"resourceclaimtemplates", {"resource.k8s.io/v1", "ResourceClaimTemplate", true, true}},
      {"topologies", {"kueue.x-k8s.io/v1beta2", "Topology"}},
      {"resourceflavors", {"kueue.x-k8s.io/v1beta2", "ResourceFlavor"}},
      {"clusterqueues", {"kueue.x-k8s.io/v1beta2", "ClusterQueue"}},
      {"localqueues", {"kueue.x-k8s.io/v1beta2", "LocalQueue", true}},
      {"workloads", {"kueue.x-k8s.io/v1beta2", "Workload", true, true}},
      {"admissionchecks", {"kueue.x-k8s.io/v1beta2", "AdmissionCheck", false, true}},
      {"provisioningrequestconfigs",
       {"kueue.x-k8s.io/v1beta2", "ProvisioningRequestConfig", false, true}},
      {"provisioningrequests", {"autoscaling.x-k8s.io/v1", "ProvisioningRequest", true, true}},
      {"podtemplates", {"v1", "PodTemplate", true}},
      {"workloadpriorityclasses", {"kueue.x-k8s.io/v1beta2", "WorkloadPriorityClass", false, true}},
      {"podgroups", {"scheduling.k8s.io/v1", "PodGroup", true, true}},
      {"queues", {"scheduling.run.ai/v2", "Queue", false, true}},
      {"customresourcedefinitions", {"apiextensions.k8s.io/v1", "CustomResourceDefinition"}},
      {"gangs", {"tessera.dev/v1alpha1", "Gang", true}},
      {"configmaps", {"v1", "ConfigMap", true}},
      {"leases", {"coordination.k8s.io/v1", "Lease", true}},
      {"events", {"events.k8s.io/v1", "Event", true}}};
  return kKinds;
}

std::vector<std::string> split(const std::string& whole, char separator) {
  std::vector<std::string> parts;
  for (std::size_t from = 0, to = 0; from < whole.size(); from = to + 1) {
    to = std::min(whole.find(separator, from), whole.size());
    parts.push_back(whole.substr(from, to - from));
  }
  return parts;
}

ServedKind served_kind(const std::string& plural,
                       const std::map<std::string, std::string>& installed) {
  ServedKind kind = served_kinds().at(plural);
  if (installed.contains(plural) && !installed.at(plural).empty())
    kind.api_version = installed.at(plural);
  return kind;
}

Answer discovery(const std::string& api_version,
                 const std::map<std::string, std::string>& installed) {
  Json out = Json::object();
  std::set<std::string> groups;
  for (const auto& [plural, usual] : served_kinds()) {
    const ServedKind kind = served_kind(plural, installed);
    if (kind.api_version == api_version && (!kind.optional || installed.contains(plural)))
      out["resources"].push_back({{"name", plural}, {"kind", kind.kind}});
    if (!api_version.empty() || kind.api_version == "v1" || !groups.insert(kind.api_version).second)
      continue;
    const std::vector<std::string> parts = split(kind.api_version, '/');
    out["groups"].emplace_back(Json{{"name", parts[0]}})["versions"][0]["version"] = parts[1];
  }
  return {200, out.dump()};
}

bool has_uid(const Json& object, const Json& wanted) {
  return !wanted.contains("uid") || wanted["uid"] == object["metadata"]["uid"];
}

bool has_version(const Json& object, const Json& wanted) {
  const std::int64_t version = number(wanted, {"resourceVersion"});
  return version == 0 || version == number(object, {"metadata", "resourceVersion"});
}

bool meets(const Json& object, const Json& preconditions) {
  return has_uid(object, preconditions) && has_version(object, preconditions);
}

Answer conflict() { return {409, "", "the object has been modified"}; }

bool changes_immutable_field(const std::string& resource, const Json& old, const Json& object) {
  const auto changes = [&](const char* key) {
    return field(old, {"spec", key}) != field(object, {"spec", key});
  };
  if (resource == "pods") return !is_gated(old) && (is_gated(object) || changes("affinity"));
  return resource == "jobs" && changes("template") &&
         (field(old, {"spec", "suspend"}) != true ||
          !field(old, {"status", "startTime"}).is_null());
}

}  // namespace

Target::Target(const std::string& path) {
  const std::vector<std::string> halves = split(path, '?');
  for (const std::string& pair : split(halves.size() > 1 ? halves[1] : "", '&'))
    query[pair.substr(0, pair.find('='))] = pair.substr(pair.find('=') + 1);
  std::vector<std::string> parts = split(halves[0], '/');
  if (parts.size() < 3) return;
  parts.resize(9);
  std::size_t at = parts[1] == "api" ? 3 : 4;
  api_version = at == 3 ? parts[2] : parts[2] + "/" + parts[3];
  if (parts[at] == "namespaces" && !parts[at + 2].empty()) at += 2;
  std::tie(resource, name, subresource) = std::tie(parts[at], parts[at + 1], parts[at + 2]);
}

Answer FakeApiServer::handle(const Request& request) {
  constexpr std::size_t kEtcdLimit = std::size_t{1536} * 1024;
  Target target(request.path);
  if (target.resource.empty()) return discovery(target.api_version, installed_);
  if (request.verb == "list") return list(target);
  if (request.body.size() > kEtcdLimit) return {500, "", "etcdserver: request is too large"};
  Json body = request.body.empty() ? Json() : Json::parse(request.body);
  if (target.name.empty()) return create(target, std::move(body));
  const Json& old = get(target.resource, target.name);
  if (old.is_null()) return {404, "", "not found"};
  if (request.verb == "get") return {200, stores_[target.resource].texts[target.name]};
  if (target.query.contains("dryRun")) return {200, stores_[target.resource].texts[target.name]};
  if (target.subresource == "binding") return bind(old, body);
  if (const bool evicts = target.subresource == "eviction"; evicts || request.verb == "delete") {
    if (!meets(old, (evicts ? body["deleteOptions"] : body)["preconditions"])) return conflict();
    if (evicts && !take_disruption(old)) {
      on_refused_eviction(old);
      return {429, "", "the eviction would violate the pod's disruption budget", 0, true};
    }
    target.resource == "pods" ? delete_pod(target.name) : erase(target.resource, target.name);
    return {evicts ? 201 : 200, R"({"kind":"Status"})"};
  }
  if (request.verb == "update") {
    if (!body["metadata"].contains("resourceVersion")) return {422, "", "a version is needed"};
    return update(target, old, std::move(body));
  }
  if (request.content_type == "application/apply-patch+yaml")
    return apply_status(target, old, body);
  // Pods have one condition here, so a strategic merge is the same as a plain one.
  Json object = old;
  try {
    body.is_array() ? object.patch_inplace(body) : object.merge_patch(body);
  } catch (const Json::exception& error) {
    return {422, "", error.what()};
  }
  return update(target, old, std::move(object));
}

/// A token is a number and the last name of its page. As with a real server, the answer to an
/// expired one has a token without a number, which continues with the present objects.
Answer FakeApiServer::list(Target& target) {
  const std::string& token = target.query["continue"];
  const std::string last_name = token.substr(token.find('.') + 1);
  Listing rest{version_, {}};
  if (token.empty() || token.starts_with('.')) {
    const auto& texts = stores_[target.resource].texts;
    rest.items.assign(texts.upper_bound(last_name), texts.end());
  } else if (listings_.contains(token)) {
    rest = listings_[token];
  } else {
    return {410, R"({"kind":"Status","metadata":{"continue":".)" + last_name + R"("},"code":410})",
            "the token is too old"};
  }
  const std::size_t count =
      std::min({rest.items.size(), page_size_, std::stoul(target.query["limit"])});
  const std::string next = count < rest.items.size()
                               ? std::to_string(++tokens_) + "." + rest.items[count - 1].first
                               : "";
  std::string page = R"({"metadata":{"resourceVersion":")" + std::to_string(rest.version) +
                     R"(","continue":")" + next + R"("},"items":[)";
  for (std::size_t i = 0; i < count; ++i)
    page.append(i == 0 ? "" : ",").append(rest.items[i].second);
  rest.items.erase(rest.items.begin(), rest.items.begin() + static_cast<std::ptrdiff_t>(count));
  if (!next.empty()) listings_[next] = std::move(rest);
  return {200, page + "]}"};
}

Answer FakeApiServer::create(const Target& target, Json object) {
  if (name_of(object).empty())
    object["metadata"]["name"] =
        text(object, {"metadata", "generateName"}) + std::to_string(version_);
  if (!get(target.resource, name_of(object)).is_null()) return {409, "", "it already exists"};
  if (target.query.contains("dryRun")) return {201, object.dump()};
  return {201, put(target.resource, std::move(object))};
}

Answer FakeApiServer::update(const Target& target, const Json& old, Json object) {
  if (!has_version(old, object["metadata"])) return conflict();
  if (!has_uid(old, object["metadata"]) || changes_immutable_field(target.resource, old, object))
    return {422, "", "a field is immutable"};
  return {200, put(target.resource, std::move(object))};
}

/// Kueue's manager owns the whole status of a Workload, and its webhook guards the admission.
Answer FakeApiServer::apply_status(const Target& target, const Json& old, const Json& body) {
  const auto fixed_part = [](const Json& workload) {
    Json admission = field(workload, {"status", "admission"});
    if (admission.is_null()) return admission;
    for (Json& each : admission["podSetAssignments"]) {
      for (const char* key : {"topologyAssignment", "delayedTopologyRequest"}) each.erase(key);
    }
    return admission;
  };
  if (!has_version(old, body["metadata"]) || target.query.at("fieldManager") != "kueue-admission")
    return conflict();
  if (!fixed_part(old).is_null() && fixed_part(old) != fixed_part(body))
    return {403, "", "denied: status.admission is immutable"};
  Json object = old;
  object["status"] = body["status"];
  return {200, put(target.resource, std::move(object))};
}

Answer FakeApiServer::bind(const Json& pod, const Json& binding) {
  if (!meets(pod, binding["metadata"]) || is_gated(pod) || !text(pod, {"spec", "nodeName"}).empty())
    return conflict();
  Json bound = pod;
  bound["spec"]["nodeName"] = binding["target"]["name"];
  for (const auto& each : field(binding, {"metadata", "annotations"}).items())
    bound["metadata"]["annotations"][each.key()] = each.value();
  put("pods", std::move(bound));
  return {201, R"({"kind":"Status"})"};
}

void FakeApiServer::watch(const Request& request, Watcher watcher) {
  Target target(request.path);
  Store& store = stores_[target.resource];
  const std::int64_t from = std::stoll(target.query["resourceVersion"]);
  if (from < store.compacted) {
    watcher(R"({"type":"ERROR","object":{"kind":"Status","code":410}})"
            "\n");
    return;
  }
  for (auto each = store.events.upper_bound(from); each != store.events.end(); ++each)
    watcher(each->second);
  store.watchers.push_back(std::move(watcher));
}

void FakeApiServer::compact() {
  expire_lists();
  for (auto& [resource, store] : stores_) {
    store.compacted = version_;
    store.events.clear();
  }
}

const Json& FakeApiServer::get(const std::string& resource, const std::string& name) {
  static const Json kNull;
  const Objects& objects = all(resource);
  const auto found = objects.find(name);
  return found == objects.end() ? kNull : found->second;
}

std::string FakeApiServer::put(const std::string& resource, Json object) {
  const ServedKind kind = served_kind(resource, installed_);
  const std::string name = name_of(object);
  Store& store = stores_[resource];
  Json& kept = store.objects[name];
  object["apiVersion"] = kind.api_version;
  object["kind"] = kind.kind;
  Json& metadata = object["metadata"];
  if (kind.namespaced) metadata["namespace"] = "ml";
  if (kept.is_null()) {
    metadata["uid"] = "uid-" + std::to_string(version_);
    metadata["creationTimestamp"] = timestamp(loop_.wall_time());
  } else {
    for (const char* key : {"uid", "creationTimestamp", "resourceVersion"})
      metadata[key] = kept["metadata"][key];
    if (object == kept) return store.texts[name];
  }
  metadata["resourceVersion"] = std::to_string(++version_);
  kept.swap(object);
  publish(resource, object, kept, store.texts[name] = kept.dump());
  return store.texts[name];
}

void FakeApiServer::restore(const std::string& resource, Json object) {
  const std::string name = name_of(object);
  Store& store = stores_[resource];
  object["metadata"]["resourceVersion"] = std::to_string(++version_);
  const Json& kept = store.objects[name] = std::move(object);
  publish(resource, {}, kept, store.texts[name] = kept.dump());
}

void FakeApiServer::patch(const std::string& resource, const std::string& name,
                          const Json& change) {
  Json object = get(resource, name);
  if (object.is_null()) return;
  object.merge_patch(change);
  put(resource, std::move(object));
}

void FakeApiServer::erase(const std::string& resource, const std::string& name) {
  const auto gone = stores_[resource].objects.extract(name);
  if (!gone) return;
  stores_[resource].texts.erase(name);
  gone.mapped()["metadata"]["resourceVersion"] = std::to_string(++version_);
  publish(resource, gone.mapped(), {}, gone.mapped().dump());
}

bool FakeApiServer::take_disruption(const Json& pod) {
  const Json& budget = get("poddisruptionbudgets", app_of(pod));
  if (budget.is_null() || !is_running(pod)) return true;
  const std::int64_t desired = number(budget, {"status", "desiredHealthy"});
  const bool lets_unready_go =
      text(budget, {"spec", "unhealthyPodEvictionPolicy"}) == "AlwaysAllow" ||
      (desired > 0 && number(budget, {"status", "currentHealthy"}) >= desired);
  if (!is_ready(pod) && lets_unready_go) return true;
  const std::int64_t allowed = number(budget, {"status", "disruptionsAllowed"});
  if (allowed > 0)
    patch("poddisruptionbudgets", app_of(pod), {{"status", {{"disruptionsAllowed", allowed - 1}}}});
  return allowed > 0;
}

void FakeApiServer::delete_pod(const std::string& name) {
  const Json& pod = get("pods", name);
  if (text(pod, {"spec", "nodeName"}).empty() || has_ended(pod)) return erase("pods", name);
  if (!is_terminating(pod))
    patch("pods", name,
          {{"metadata", {{"deletionTimestamp", timestamp(loop_.wall_time() + 10 * kSecond)}}}});
}

void FakeApiServer::publish(const std::string& resource, const Json& before, const Json& after,
                            const std::string& object) {
  Store& store = stores_[resource];
  const std::string type = before.is_null() ? "ADDED" : after.is_null() ? "DELETED" : "MODIFIED";
  const std::string& line = store.events[version_] =
      R"({"type":")" + type + R"(","object":)" + object + "}\n";
  std::erase_if(store.watchers, [&](const Watcher& each) { return !each(line); });
  for (const Observer& each : observers_) each(resource, before, after);
}

}  // namespace tessera::simulation
