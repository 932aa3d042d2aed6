// SPDX-License-Identifier: Apache-2.0
#include "server/api/discovery.h"

#include <algorithm>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <vector>

#include "server/api/api_json.h"
#include "server/objects/api_kind.h"
#include "topology/text/wording.h"

namespace tessera::api {
namespace {

/// kubectl takes the first group that has a name such as `jobs` or `workloads`.
std::vector<const live::ApiKind*> usual_kinds_first() {
  std::vector<const live::ApiKind*> kinds = live::api_kinds();
  for (const char* group : {"kueue.x-k8s.io", "batch", ""})
    std::stable_partition(kinds.begin(), kinds.end(),
                          [&](auto* each) { return each->group == group; });
  return kinds;
}

Json group_json(std::string_view group) {
  Json out;
  for (const live::ApiKind* kind : usual_kinds_first()) {
    if (kind->group != group) continue;
    for (auto version = kind->versions.rbegin(); version != kind->versions.rend(); ++version) {
      const Json entry = {{"groupVersion", kind->api_version(*version)}, {"version", *version}};
      Json& versions = out["versions"];
      if (std::find(versions.begin(), versions.end(), entry) == versions.end())
        versions.push_back(entry);
    }
    out["name"] = group;
    out["preferredVersion"] = out["versions"][0];
  }
  return out;
}

Json resource_json(const live::ApiKind& kind) {
  Json out = json_of(R"({"verbs":["create","delete","get","list","patch","update","watch"]})");
  out["name"] = kind.plural;
  out["singularName"] = lower_case(kind.kind);
  out["kind"] = kind.kind;
  out["namespaced"] = kind.reader.namespaced;
  if (!kind.short_name.empty()) out["shortNames"].push_back(kind.short_name);
  return out;
}

std::string resources_text(const std::string& api_version, const Json& resources) {
  return R"({"apiVersion":"v1","kind":"APIResourceList","groupVersion":)" + text_of(api_version) +
         R"(,"resources":)" + text_of(resources) + "}";
}

using Names = std::initializer_list<const char*>;

constexpr const char* kComponents = R"({
"securitySchemes": {"token": {"type": "http", "scheme": "bearer"}},
"schemas": {
 "Object": {"type": "object", "properties": {"apiVersion": {"type": "string"},
  "kind": {"type": "string"}, "metadata": {"type": "object"}}},
 "Status": {"type": "object", "required": ["code", "reason", "message"], "properties": {
  "code": {"type": "integer"}, "reason": {"type": "string"}, "message": {"type": "string"},
  "details": {"type": "object"}}}},
"parameters": {
 "namespace": {"in": "path", "required": true},
 "name": {"in": "path", "required": true},
 "seq": {"in": "path", "required": true, "schema": {"type": "integer", "minimum": 1}},
 "labelSelector": {}, "fieldSelector": {}, "continue": {}, "resourceVersion": {},
 "defaultNamespace": {},
 "limit": {"schema": {"type": "integer", "minimum": 0}},
 "from": {"schema": {"type": "integer", "minimum": 0}},
 "timeoutSeconds": {"schema": {"type": "integer", "minimum": 0}},
 "watch": {"schema": {"type": "boolean"}},
 "allowWatchBookmarks": {"schema": {"type": "boolean"}},
 "facts": {"schema": {"type": "boolean"}, "description": "What a cluster did. It keeps uid, time and status."},
 "force": {"schema": {"type": "boolean"}, "description": "Deletes what admitted workloads use."},
 "dryRun": {"schema": {"type": "string", "enum": ["All"]}},
 "fieldValidation": {"schema": {"type": "string", "enum": ["Ignore", "Warn", "Strict"]}}}})";

/// `bodies`: the media types that it takes.
Json operation(const std::string& summary, Names parameters = {}, Names bodies = {}) {
  static const Json kResponses = json_of(R"({"2XX": {"description": "Done"}, "default": {
    "description": "Refused", "content": {"application/json": {
    "schema": {"$ref": "#/components/schemas/Status"}}}}})");
  Json out;
  out["summary"] = summary;
  out["responses"] = kResponses;
  for (const char* name : parameters)
    out["parameters"].emplace_back()["$ref"] = std::string("#/components/parameters/") + name;
  for (const char* type : bodies)
    out["requestBody"]["content"][type]["schema"]["$ref"] = "#/components/schemas/Object";
  return out;
}

void add_paths(const live::ApiKind& kind, const std::string& version, Json& paths) {
  const Names lists = {"labelSelector", "fieldSelector",   "limit",          "continue",
                       "watch",         "resourceVersion", "timeoutSeconds", "allowWatchBookmarks"};
  const Names writes = {"dryRun", "fieldValidation", "facts"};
  const Names objects = {"application/json", "application/yaml"};
  const Names patches = {"application/merge-patch+json", "application/strategic-merge-patch+json",
                         "application/apply-patch+yaml"};
  const std::string base = (kind.group.empty() ? "/api/" : "/apis/") + kind.api_version(version);
  const std::string all =
      base + (kind.reader.namespaced ? "/namespaces/{namespace}/" : "/") + kind.plural;
  const std::string one = all + "/{name}";
  paths[all]["get"] = paths[base + "/" + kind.plural]["get"] =
      operation("List or watch " + kind.plural, lists);
  paths[all]["post"] = operation("Create a " + kind.kind, writes, objects);
  paths[one]["delete"] = operation("Delete a " + kind.kind, {"dryRun", "facts", "force"});
  for (const std::string& path : {one, one + "/status"}) {
    const std::string what = (path == one ? "a " : "the status of a ") + kind.kind;
    paths[path]["get"] = operation("Read " + what);
    paths[path]["put"] = operation("Replace " + what, writes, objects);
    paths[path]["patch"] = operation("Patch " + what, writes, patches);
  }
  if (kind.part != live::ApiKind::Part::kMember) return;
  paths[one + "/explain"]["get"] = operation("Why its workload waits, or where it is");
  paths[one + "/assignment"]["get"] = operation("The admission of its workload");
  paths[one + "/pods"]["get"] = operation("The node of each pod of its workload");
}

}  // namespace

std::string group_list() {
  Json groups = Json::array();
  for (const live::ApiKind* kind : usual_kinds_first()) {
    const auto same = [&](const Json& each) { return each["name"] == kind->group; };
    if (!kind->group.empty() && std::none_of(groups.begin(), groups.end(), same))
      groups.push_back(group_json(kind->group));
  }
  return R"({"apiVersion":"v1","kind":"APIGroupList","groups":)" + text_of(groups) + "}";
}

std::string group_text(std::string_view group) {
  const Json json = group_json(group);
  return json.is_null() ? "" : R"({"apiVersion":"v1","kind":"APIGroup",)" + text_of(json).substr(1);
}

std::string resource_list(std::string_view group, std::string_view version) {
  Json resources;
  std::string api_version;
  for (const live::ApiKind* kind : live::api_kinds()) {
    if (kind->group != group ||
        std::find(kind->versions.begin(), kind->versions.end(), version) == kind->versions.end())
      continue;
    api_version = kind->api_version(std::string(version));
    resources.push_back(resource_json(*kind));
    Json& status = resources.emplace_back(resource_json(*kind));
    status["name"] = kind->plural + "/status";
    status["singularName"] = "";
    status["verbs"] = json_of(R"(["get","patch","update"])");
    status.erase("shortNames");
  }
  return resources.is_null() ? "" : resources_text(api_version, resources);
}

std::string all_resources() {
  Json resources;
  for (const live::ApiKind* kind : usual_kinds_first()) {
    Json& resource = resources.emplace_back(resource_json(*kind));
    resource["group"] = kind->group;
    resource["version"] = kind->versions.back();
  }
  return resources_text("", resources);
}

std::string openapi_document(std::string_view version) {
  Json out = json_of(R"({"openapi":"3.0.3","info":{"title":"Tessera"},"security":[{"token":[]}]})");
  out["info"]["version"] = version;
  out["components"] = json_of(kComponents);
  for (const auto& each : out["components"]["parameters"].items()) {
    each.value().emplace("name", each.key());
    each.value().emplace("in", "query");
    each.value().emplace("schema", json_of(R"({"type":"string"})"));
  }
  Json& paths = out["paths"];
  for (const live::ApiKind* kind : live::api_kinds()) {
    for (const std::string& each : kind->versions) add_paths(*kind, each, paths);
  }
  paths["/apis/tessera.dev/v1alpha1/batch"]["post"] =
      operation("Apply at most 4096 objects or watch events in one instant",
                {"dryRun", "fieldValidation", "facts", "force", "defaultNamespace"},
                {"application/json", "application/yaml", "application/jsonl"});
  paths["/decisions/{seq}"]["get"] = operation("The decision in that row of the journal");
  paths["/statez"]["get"] = operation("The last durable row, and a hash of objects and holdings");
  paths["/livez"]["get"] = operation("The process answers");
  paths["/readyz"]["get"] = operation("Recovery is over");
  paths["/metrics"]["get"] = operation("Metrics for Prometheus");
  paths["/version"]["get"] = operation("The version");
  paths["/-/kinds"]["get"] = operation("All kinds in one list");
  paths["/-/usage"]["get"] = operation("What each queue holds, and what waits in it");
  paths["/-/map"]["get"] =
      operation("The racks and their hosts", {"flavor", "level", "domain", "workload", "after"});
  paths["/-/workloads"]["get"] = operation(
      "Workloads in brief, searched and sorted",
      {"workload", "search", "queue", "result", "sort", "descending", "offset", "limit", "after"});
  paths["/-/queues"]["get"] = operation("The tree of cohorts and queues", {"after"});
  paths["/ui"]["get"] = operation("A page that shows the cluster");
  paths["/-/dump"]["get"] = operation("All objects as JSON lines");
  paths["/-/settings"]["get"] = operation("The settings that decisions depend on");
  paths["/-/journal"]["get"] = operation("Rows of the journal as JSON lines", {"from", "limit"});
  paths["/-/snapshot"]["get"] = operation("A snapshot as JSON lines");
  paths["/-/drain-preview"]["post"] = operation("What a drain of nodes or domains would do");
  paths["/-/reload"]["post"] = operation("Read the configuration again");
  for (const auto& each : paths.items()) {
    for (const std::string name : {"namespace", "name", "seq"}) {
      if (each.key().find("{" + name + "}") != std::string::npos)
        each.value()["parameters"].emplace_back()["$ref"] = "#/components/parameters/" + name;
    }
  }
  return text_of(out);
}

}  // namespace tessera::api
