// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/cluster_dump.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>
#include <unordered_set>

#include "actors/capacity/state_hash.h"
#include "ingest/fields/object_header.h"
#include "ingest/reader/reader.h"
#include "model/delegation.h"
#include "server/kubernetes/reading/discovery.h"
#include "server/kubernetes/reading/gang_record.h"
#include "server/kubernetes/reading/predecessors.h"
#include "server/objects/canonical_text.h"
#include "server/objects/object.h"

namespace tessera::kubernetes {
namespace {

using Dumped = std::expected<void, Answer>;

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

bool lists_kai_groups(const Resource& resource) {
  return resource.is("scheduling.run.ai", "PodGroup");
}

std::string key_of(const live::ApiKind& kind, reader::Value object) {
  const std::string written(object["metadata"]["namespace"].text());
  const std::string own = !kind.reader.namespaced ? "" : written.empty() ? "default" : written;
  return kind.key(own, std::string(object["metadata"]["name"].text()));
}

/// Decides which record stands for a job. A Gang wins over a Workload, unless the Workload holds
/// its quota. A Workload whose owners are gone holds nothing. Workloads must be read last, and
/// PodGroups after Gangs.
class Records {
 public:
  /// Returns the text for the loader, or nothing if that is the page as it is.
  std::optional<std::string> take(const Resource& resource, reader::Value items) {
    std::string text;
    bool changed = resource == gang_resource();
    for (reader::Value item = items.first(); item; item = item.next()) {
      if (resource == gang_resource()) {
        text += take_gang(item);
        continue;
      }
      const bool is_workload = resource.stored->is_workload();
      if (resource.stored->part == live::ApiKind::Part::kDefinition)
        definitions_.insert(key_of(*resource.stored, item));
      has_queues_ = has_queues_ || resource.stored->reader.role == ingest::KindRole::kQueue;
      if (!is_workload) uids_.insert(core::text_hash(item["metadata"]["uid"].text()));
      if (!is_workload && !lists_kai_groups(resource)) continue;
      if (is_workload ? stands_for_its_owner(item) : !was_taken_over(item)) {
        live::append_json(item, text);
        text += '\n';
      } else {
        changed = true;
      }
    }
    return changed ? std::optional(std::move(text)) : std::nullopt;
  }
  void note_listed(const Resource& resource) { listed_.insert(resource.stored); }
  /// Takes an object of a queue file. One of the same name in the cluster wins.
  bool is_in_cluster(reader::Value object) const {
    const live::ApiKind* kind = live::find_api_kind(
        ingest::split_api_version(object["apiVersion"].text()).group, object["kind"].text());
    return kind != nullptr && definitions_.contains(key_of(*kind, object));
  }
  bool has_queues() const { return has_queues_; }

 private:
  std::string take_gang(reader::Value gang) {
    if (gang["status"]["queue"].text() == core::kPrepaidQueue) return {};
    for (auto owner = gang["metadata"]["ownerReferences"].first(); owner; owner = owner.next())
      with_gangs_.emplace(owner["uid"].text());
    return as_workload(gang) + "\n";
  }

  /// Returns true if KAI has generated the PodGroup for a job that now has a Gang.
  bool was_taken_over(reader::Value group) const {
    const reader::Value metadata = group["metadata"];
    return is_generated_group(metadata["name"].text()) &&
           with_gangs_.contains(metadata["ownerReferences"].first()["uid"].text());
  }

  bool stands_for_its_owner(reader::Value workload) const {
    const reader::Value owners = workload["metadata"]["ownerReferences"];
    bool has_owner = owners.size() == 0;
    for (reader::Value owner = owners.first(); owner; owner = owner.next()) {
      if (with_gangs_.contains(owner["uid"].text())) return false;
      const live::ApiKind* kind = live::find_api_kind(
          ingest::split_api_version(owner["apiVersion"].text()).group, owner["kind"].text());
      has_owner = has_owner || kind == nullptr || kind->is_workload() || !listed_.contains(kind) ||
                  uids_.contains(core::text_hash(owner["uid"].text()));
    }
    return has_owner;
  }

  std::set<const live::ApiKind*> listed_;
  std::unordered_set<std::uint64_t> uids_;
  std::set<std::string, std::less<>> with_gangs_;
  std::set<std::string> definitions_;
  bool has_queues_ = false;
};

Dumped dump_resource(ApiServer& api, const Resource& resource, Records& records,
                     const DumpSink& sink) {
  std::string after;
  do {
    Answer answer = call_patiently(api, list_request(resource, after));
    reader::Document page;
    // After a slow list has expired, the API server offers the rest as it is now.
    if (answer.code == 410 && live::read_shallow(answer.body, page)) {
      if (const std::string_view rest = page.root()["metadata"]["continue"].text(); !rest.empty())
        answer = call_patiently(api, list_request(resource, rest));
    }
    if (answer.ok() && !live::read_shallow(answer.body, page))
      answer = {0, "", "the list is malformed"};
    if (!answer.ok()) return std::unexpected(std::move(answer));
    after = page.root()["metadata"]["continue"].text();
    const reader::Value items = page.root()["items"];
    for (reader::Value item = items.first(); item; item = item.next()) {
      if (resource.kind == "ResourceInterface") add_declared_kind(item);
    }
    const std::optional<std::string> text = records.take(resource, items);
    if (items.size() > 0) sink.page(resource.name(), text ? *text : answer.body, items.size());
  } while (!after.empty());
  records.note_listed(resource);
  return {};
}

/// A kind whose conversion webhook is down gets 429 or a server error.
bool may_skip(const Resource& resource, int code) {
  if (resource.is("", "Node") || resource == pod_resource()) return false;
  return code == 403 || code == 429 || code >= 500;
}

bool defines_quota(const Resource& resource) {
  const ingest::KindRole role =
      resource.stored == nullptr ? ingest::KindRole::kOther : resource.stored->reader.role;
  return role == ingest::KindRole::kQueue || role == ingest::KindRole::kFlavor;
}

/// The chart keeps its `queueFiles` in the ConfigMap that is named after the release.
Dumped dump_queue_files(ApiServer& api, const Name& release, const Records& records,
                        const DumpSink& sink) {
  const Resource maps{"", "v1", "ConfigMap", "configmaps"};
  Answer answer =
      call_patiently(api, {"get", maps.name(), maps.path(release.namespace_name, release.name)});
  reader::Document map;
  if (answer.code == 404) return {};
  if (!answer.ok()) return std::unexpected(std::move(answer));
  live::read_shallow(std::move(answer.body), map);
  for (reader::Value file = map.root()["data"].first(); file; file = file.next()) {
    if (!file.key().starts_with("queue-")) continue;
    std::string text;
    std::size_t objects = 0;
    const auto read = live::for_each_value(file.text(), [&](const reader::Object& each) {
      if (records.is_in_cluster(each.root)) return;
      live::append_json(each.root, text);
      text += '\n';
      ++objects;
    });
    sink.page(std::string(file.key()), read ? std::string_view(text) : file.text(), objects);
  }
  return {};
}

}  // namespace

std::expected<std::string, Answer> dump_cluster(const Access& access, const Name& release,
                                                const DumpSink& sink) {
  ApiServer api(std::make_shared<Credentials>(access, Credentials::kNoTimeout), 1);
  std::set<std::string> done;
  Records records;
  std::string unknown_queues;
  bool has_scheduler = false;
  const auto dump = [&](const Resource& resource) -> Dumped {
    Dumped dumped = dump_resource(api, resource, records, sink);
    if (resource == gang_resource()) has_scheduler = dumped.has_value();
    if (dumped || dumped.error().code == 404) return {};
    if (!may_skip(resource, dumped.error().code)) return dumped;
    if (defines_quota(resource)) unknown_queues = dumped.error().message;
    sink.skipped(resource.name() + " are left out: " + dumped.error().message);
    return {};
  };
  std::optional<Resource> workloads;
  for (std::size_t kinds = 0; kinds != live::api_kinds().size();) {
    kinds = live::api_kinds().size();
    auto found = discover([&](const Request& request) { return call_patiently(api, request); });
    if (!found) return std::unexpected(found.error());
    for (const Discovery::Failure& each : found->failures) {
      if (done.insert(each.group + "/" + each.version).second) sink.skipped(each.text());
    }
    std::vector<Resource>& served = found->served;
    served.push_back(gang_resource());
    std::stable_partition(served.begin(), served.end(), std::not_fn(lists_kai_groups));
    std::stable_partition(served.begin(), served.end(),
                          [](const Resource& each) { return each.kind == "ResourceInterface"; });
    for (const Resource& resource : served) {
      if (!done.insert(resource.name()).second) continue;
      if (resource.stored == &live::workload_kind()) {
        workloads = resource;
      } else if (Dumped dumped = dump(resource); !dumped) {
        return std::unexpected(dumped.error());
      }
    }
  }
  // Beside the cluster's own queues, a missing one makes a workload wait, and never lets it start.
  const Dumped files = has_scheduler ? dump_queue_files(api, release, records, sink) : Dumped();
  if (!files && !records.has_queues()) unknown_queues = files.error().message;
  return (workloads ? dump(*workloads) : Dumped()).transform([&] { return unknown_queues; });
}

}  // namespace tessera::kubernetes
