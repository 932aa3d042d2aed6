// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/cluster_dump.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>

#include "server/kubernetes/reading/discovery.h"
#include "server/kubernetes/reading/gang_record.h"
#include "server/objects/canonical_text.h"

namespace tessera::kubernetes {
namespace {

using Dumped = tl::expected<void, Answer>;

Answer call_patiently(ApiServer& api, const Request& request) {
  constexpr int kMostTries = 5;
  for (Backoff backoff;;) {
    Answer answer = api.call(request);
    if ((answer.code != 429 && answer.code < 500) || backoff.failures() == kMostTries)
      return answer;
    std::this_thread::sleep_for(std::chrono::nanoseconds(backoff.next_exact(answer)));
  }
}

/// A ResourceInterface makes its kind one that discovery looks for.
void add_declared_kind(reader::Value interface) {
  const reader::Value kind = interface["spec"]["targetGVK"];
  if (kind) live::add_api_kind(kind["group"].text(), kind["kind"].text(), kind["version"].text());
}

Dumped dump_resource(ApiServer& api, const Resource& resource, const DumpSink& sink) {
  std::string after;
  do {
    Answer answer = call_patiently(api, list_request(resource, after));
    reader::Document page;
    if (answer.ok() && !live::read_shallow(answer.body, page))
      answer = {0, "", "the list is malformed"};
    if (!answer.ok()) return tl::unexpected(std::move(answer));
    after = page.root()["metadata"]["continue"].text();
    const reader::Value items = page.root()["items"];
    std::string text;
    for (reader::Value item = items.first(); item; item = item.next()) {
      if (resource == gang_resource()) text += as_workload(item) + "\n";
      if (resource.kind == "ResourceInterface") add_declared_kind(item);
    }
    if (items.size() > 0)
      sink.page(resource.name(), resource == gang_resource() ? text : answer.body, items.size());
  } while (!after.empty());
  return {};
}

/// A kind whose conversion webhook is down gets 429 or a server error.
bool may_skip(const Resource& resource, int code) {
  if (resource.is("", "Node")) return false;
  return code == 403 || ((code == 429 || code >= 500) && resource != pod_resource());
}

}  // namespace

Dumped dump_cluster(const Access& access, const DumpSink& sink) {
  ApiServer api(std::make_shared<Credentials>(access, Credentials::kNoTimeout), 1);
  std::set<std::string> done;
  bool has_workloads = false;
  const DumpSink noting{
      [&](const std::string& resource, std::string_view text, std::size_t objects) {
        has_workloads = has_workloads || resource == live::workload_kind().resource();
        sink.page(resource, text, objects);
      },
      sink.skipped};
  for (std::size_t kinds = 0; kinds != live::api_kinds().size();) {
    kinds = live::api_kinds().size();
    auto found = discover([&](const Request& request) { return call_patiently(api, request); });
    if (!found) return tl::unexpected(found.error());
    for (const Discovery::Failure& each : found->failures) {
      if (done.insert(each.group + "/" + each.version).second) sink.skipped(each.text());
    }
    std::vector<Resource>& served = found->served;
    served.push_back(gang_resource());
    std::stable_partition(served.begin(), served.end(),
                          [](const Resource& each) { return each.kind == "ResourceInterface"; });
    for (const Resource& resource : served) {
      // Where Kueue runs, its own Workloads stand for the jobs.
      if (!done.insert(resource.name()).second || (resource == gang_resource() && has_workloads))
        continue;
      Dumped dumped = dump_resource(api, resource, noting);
      if (dumped || dumped.error().code == 404) continue;
      if (!may_skip(resource, dumped.error().code)) return dumped;
      sink.skipped(resource.name() + " are left out: " + dumped.error().message);
    }
  }
  return {};
}

}  // namespace tessera::kubernetes
