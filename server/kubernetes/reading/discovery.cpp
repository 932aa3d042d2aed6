// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/discovery.h"

#include <algorithm>
#include <set>

#include "server/http/curl_setup.h"
#include "server/objects/canonical_text.h"

namespace tessera::kubernetes {
namespace {

using Asked = std::expected<void, Answer>;

Asked get_document(const CallApi& call, const std::string& path, reader::Document& out) {
  Answer answer =
      call({.verb = "get", .resource = "discovery", .path = path, .timeout = 30 * kSecond});
  if (!answer.ok()) return std::unexpected(std::move(answer));
  if (live::read_shallow(std::move(answer.body), out)) return {};
  return std::unexpected(Answer{0, "", path + " does not answer as a Kubernetes API server does"});
}

Asked add_served(const CallApi& call, const std::string& group, const std::string& version,
                 std::vector<Resource>& found) {
  reader::Document list;
  Asked got =
      get_document(call, group.empty() ? "/api/v1" : "/apis/" + group + "/" + version, list);
  if (!got) return got.error().code == 404 ? Asked() : got;
  for (reader::Value each = list.root()["resources"].first(); each; each = each.next()) {
    const std::string plural(each["name"].text());
    const live::ApiKind* kind = live::find_api_kind(group, each["kind"].text());
    if (kind == nullptr || plural.find('/') != std::string::npos || !kind->takes(version) ||
        plural == "daemonsets" || plural == "replicationcontrollers")
      continue;
    if (std::none_of(found.begin(), found.end(),
                     [&](const auto& known) { return known.stored == kind; }))
      found.push_back({group, version, kind->kind, plural, kind});
  }
  return {};
}

/// The API server would drop such a field from each write, and a new leader would then lack it. A
/// user who may not read the definition learns of no field.
Asked check_gang_definition(const CallApi& call, Discovery& found) {
  constexpr std::string_view kStatusFields[] = {
      "admission",  "lostNode",     "message",  "phase",          "pods",  "predecessor",
      "preemptor",  "provisioning", "queue",    "racks",          "ready", "reason",
      "recovering", "requeueState", "restarts", "selectorHashes", "term"};
  reader::Document definition;
  Asked got = get_document(
      call, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/gangs.tessera.dev",
      definition);
  if (!got) return got.error().code == 403 || got.error().code == 404 ? Asked() : got;
  const reader::Value schema = definition.root()["spec"]["versions"].first()["schema"];
  const reader::Value fields = schema["openAPIV3Schema"]["properties"]["status"]["properties"];
  for (const std::string_view each : kStatusFields) {
    if (!fields[each]) found.missing_gang_field = each;
  }
  return {};
}

}  // namespace

bool Discovery::hides(const live::ApiKind& kind) const {
  return std::any_of(failures.begin(), failures.end(),
                     [&](const Failure& each) {
                       return each.group == kind.group && kind.takes(each.version);
                     }) &&
         std::none_of(served.begin(), served.end(),
                      [&](const Resource& each) { return each.stored == &kind; });
}

std::expected<Discovery, Answer> discover(const CallApi& call) {
  std::set<std::string> wanted;
  for (const live::ApiKind* kind : live::api_kinds()) wanted.insert(kind->group);
  Discovery found;
  reader::Document groups;
  Asked asked = add_served(call, "", "v1", found.served).and_then([&] {
    return get_document(call, "/apis", groups);
  });
  for (reader::Value group = groups.root()["groups"].first(); asked && group;
       group = group.next()) {
    const std::string name(group["name"].text());
    if (name == "tessera.dev") asked = check_gang_definition(call, found);
    if (!wanted.contains(name)) continue;
    for (reader::Value each = group["versions"].first(); each; each = each.next()) {
      const std::string version(each["version"].text());
      if (const Asked added = add_served(call, name, version, found.served); !added)
        found.failures.push_back({name, version, added.error().message});
    }
  }
  return asked.transform([&] { return found; });
}

Request list_request(const Resource& resource, std::string_view after) {
  return {
      "list", resource.name(),
      resource.path() + "?limit=500" + (after.empty() ? "" : "&continue=" + http::escaped(after))};
}

}  // namespace tessera::kubernetes
