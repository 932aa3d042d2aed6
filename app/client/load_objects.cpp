// SPDX-License-Identifier: Apache-2.0
#include "app/client/load_objects.h"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>

#include "app/client/saved_state.h"
#include "app/console/command_error.h"
#include "app/console/signals.h"
#include "ingest/load/load.h"
#include "ingest/reader/load_settings.h"
#include "server/objects/object.h"
#include "server/objects/workload_store.h"

namespace tessera::app {
namespace {

using live::json_string;

constexpr const char* kBatchPath = "/apis/tessera.dev/v1alpha1/batch";
constexpr const char* kTestGpu = "tessera.dev/loadtest-gpu";

core::Inventory state_of_server(const ServerFlags& server) {
  const StateDump dump = dump_of_server(server);
  const config::Settings settings =
      config::parse_settings(dump.setup.configuration, "of the server").settings;
  ingest::Loader loader(settings);
  loader.read_text(dump.objects, "server", ingest::Role::kState);
  return loader.finish().inventory;
}

/// Twice what the gangs need in the mean, and enough for the largest.
std::int64_t racks_for(const Mix& mix, const ingest::RowCluster& cluster, double at_once) {
  double weights = 0, gpus = 0, largest = 0;
  for (const GangClass& each : mix.classes) {
    const auto size = static_cast<double>(cluster.gang_of(each.row).gpus());
    weights += each.weight;
    gpus += each.weight * size;
    largest = std::max(largest, size);
  }
  const auto of_rack = static_cast<double>(cluster.slice_trays() * cluster.tray_gpus);
  return std::llround(std::ceil((2 * at_once * gpus / weights + largest) / of_rack));
}

std::string deletion_line(const RemoteKind& kind, const std::string& namespace_name,
                          const std::string& name) {
  return R"({"type":"DELETED","object":{"apiVersion":")" +
         (kind.group.empty() ? "" : kind.group + "/") + kind.version + R"(","kind":")" + kind.kind +
         R"(","metadata":{"name":)" + json_string(name) + R"(,"namespace":)" +
         json_string(namespace_name) + "}}}\n";
}

/// Throws if an object is refused for another reason than that it is gone.
std::string send_batch(Remote& remote, std::string lines) {
  constexpr int kSomeRefused = 207;
  http::Response response =
      remote.call({"POST", kBatchPath, {}, std::move(lines), "application/jsonl"});
  const api::Json answer =
      response.code == kSomeRefused ? api::json_of(response.body) : api::Json();
  for (const api::Json& item : api::at(answer, "items")) {
    if (api::text_at(item, "result") != "refused" ||
        api::text_at(item, "status.reason") == "NotFound")
      continue;
    throw CommandError(exit_of_status(item["status"].value("code", 500)),
                       api::text_at(item, "status.message"));
  }
  return std::move(response.body);
}

/// `line` gives the lines 0 to `count` - 1. False from `sent` ends it early.
void send_batches(Remote& remote, std::int64_t count,
                  const std::function<std::string(std::int64_t)>& line,
                  const std::function<bool(double share)>& sent = {}) {
  for (std::int64_t number = 0; number < count;) {
    std::string lines;
    for (std::size_t i = 0; i < kMostInBatch && number < count; ++i) lines += line(number++);
    send_batch(remote, std::move(lines));
    if (sent && !sent(static_cast<double>(number) / static_cast<double>(count))) return;
  }
}

/// Lists before it deletes, since a list expires after many changes.
std::int64_t delete_listed(Remote& remote, const RemoteKind& kind, const std::string& run) {
  std::vector<std::string> lines;
  try {
    remote.list(
        {"GET", kind.path(""), {{"labelSelector", std::string(live::kLoadTestLabel) + "=" + run}}},
        [&](api::Json& page) {
          for (const api::Json& item : page["items"])
            lines.push_back(deletion_line(kind, api::text_at(item, "metadata.namespace"),
                                          api::text_at(item, "metadata.name")));
        });
  } catch (const CommandError& error) {
    if (error.exit() != Exit::kConflict || lines.empty()) throw;  // the next list has the rest
  }
  send_batches(remote, std::ssize(lines),
               [&](std::int64_t i) { return lines[static_cast<std::size_t>(i)]; });
  return std::ssize(lines);
}

const RemoteKind kJobKind{"batch", "v1", "Job", "jobs", true}, kNodeKind{"", "v1", "Node", "nodes"};

/// Requests of a killed test may arrive after the first list.
std::int64_t delete_all(Remote& remote, const RemoteKind& kind, const std::string& run) {
  std::int64_t deleted = 0;
  for (std::int64_t found = 0; (found = delete_listed(remote, kind, run)) > 0;) deleted += found;
  return deleted;
}

/// Each kind goes before the kinds that it uses.
std::int64_t delete_all_but_nodes(Remote& remote, const std::string& run) {
  std::int64_t deleted = delete_all(remote, kJobKind, run);
  for (const auto& [kind, plural] :
       {std::pair("LocalQueue", "localqueues"), std::pair("ClusterQueue", "clusterqueues"),
        std::pair("ResourceFlavor", "resourceflavors")})
    deleted += delete_all(remote, {"kueue.x-k8s.io", "v1beta2", kind, plural}, run);
  return deleted;
}

}  // namespace

LoadObjects::LoadObjects(const ServerFlags& server, std::string run, const Mix& mix,
                         std::int64_t racks, double at_once)
    : run_(std::move(run)), name_("loadtest-" + run_) {
  const core::Inventory state = state_of_server(server);
  has_queues_ = state.has_queues;
  has_flavors_ = state.has_flavors;
  const ingest::RowCluster real(state);
  cluster_.topology = real.topology;
  cluster_.rack_label = real.rack_label;
  if (real.topology.levels.empty()) {
    cluster_.rack_label = "nvidia.com/gpu.clique";
    cluster_.topology.name = "default";
    for (const char* label : {"topology.kubernetes.io/zone", "nvidia.com/gpu.clique"})
      cluster_.topology.levels.push_back({topology::Symbol(label), {}, {}});
  }
  cluster_.resource = kTestGpu;
  cluster_.namespace_name = name_;
  cluster_.mark = {std::string(live::kLoadTestLabel), run_};
  cluster_.tolerated = {cluster_.mark.first};
  if (std::exchange(cluster_.has_kai_queues, false)) cluster_.queues.clear();
  if (has_queues_) cluster_.queues = {{name_, name_}};
  if (racks == 0) racks = racks_for(mix, cluster_, at_once);
  if (racks > kMostTestRacks)
    throw CommandError(Exit::kUsage, "the load needs " + std::to_string(racks) +
                                         " racks, and at most " + std::to_string(kMostTestRacks) +
                                         " are added: lower --rate or --hold");
  cluster_.racks.assign(static_cast<std::size_t>(racks), cluster_.rack_trays);
  cluster_.usable_gpus = nodes() * cluster_.tray_gpus;
  Mix own = mix;
  for (GangClass& each : own.classes)
    each.row.queue = each.row.priority = "";  // these are of real work
  const Result<Mix> fitted = fit_mix(own, cluster_);
  if (!fitted) throw CommandError(Exit::kInvalid, fitted.error().text());
  next_gang_ = gang_source(*fitted, 1);
}

std::string LoadObjects::metadata_text(const std::string& name,
                                       const std::string& more_labels) const {
  return R"("metadata":{"name":")" + name + R"(","namespace":")" + name_ + R"(","labels":{")" +
         cluster_.mark.first + "\":\"" + run_ + "\"" + more_labels + "}}";
}

std::string LoadObjects::node_text(std::int64_t number) const {
  constexpr std::int64_t kRacksInBlock = 8;
  const std::int64_t rack = number / cluster_.rack_trays;
  const std::string name = node_name(number);
  std::string labels = R"(,"kubernetes.io/hostname":")" + name + "\"";
  std::string value = name_ + "-b" + std::to_string(rack / kRacksInBlock);
  for (const topology::TopologyLevel& level : cluster_.topology.levels) {
    if (level.label.view() == cluster_.rack_label) value = name_ + "-r" + std::to_string(rack);
    if (level.label != topology::hostname_label())
      labels += "," + json_string(level.label.view()) + ":\"" + value + "\"";
  }
  return R"({"apiVersion":"v1","kind":"Node",)" + metadata_text(name, labels) +
         R"(,"spec":{"taints":[{"key":")" + cluster_.mark.first +
         R"(","effect":"NoSchedule"}]},"status":{"allocatable":{"pods":"110",")" + kTestGpu +
         "\":\"" + std::to_string(cluster_.tray_gpus) +
         R"("},"conditions":[{"type":"Ready","status":"True"}]}})"
         "\n";
}

/// The first flavor or queue would change how the server places real gangs.
std::string LoadObjects::definitions_text() const {
  std::string out;
  const auto add = [&](const char* kind, const std::string& spec) {
    out += std::string(R"({"apiVersion":"kueue.x-k8s.io/v1beta2","kind":")") + kind + "\"," +
           metadata_text(name_) + R"(,"spec":{)" + spec + "}}\n";
  };
  if (has_flavors_)
    add("ResourceFlavor", R"("nodeLabels":{")" + cluster_.mark.first + "\":\"" + run_ +
                              R"("},"topologyName":)" + json_string(cluster_.topology.name));
  if (!has_queues_) return out;
  add("ClusterQueue", R"("namespaceSelector":{},"resourceGroups":[{"coveredResources":[")" +
                          cluster_.resource + R"("],"flavors":[{"name":")" +
                          (has_flavors_ ? name_ : "default") + R"(","resources":[{"name":")" +
                          cluster_.resource + R"(","nominalQuota":)" +
                          std::to_string(cluster_.usable_gpus) + "}]}]}]");
  add("LocalQueue", R"("clusterQueue":")" + name_ + "\"");
  return out;
}

void LoadObjects::add_cluster(Remote& remote, Progress& progress) const {
  send_batches(
      remote, nodes() - 1, [this](std::int64_t i) { return node_text(i); },
      [&](double share) {
        progress.reach(share);
        return !Interruption::came();
      });
  // After a small change the server has its engine ready, so the first gangs do not wait for it.
  send_batch(remote, node_text(nodes() - 1) + definitions_text());
}

void LoadObjects::remove(Remote& remote, Progress& progress) const {
  delete_all_but_nodes(remote, run_);
  send_batches(
      remote, nodes(),
      [this](std::int64_t i) { return deletion_line(kNodeKind, "", node_name(i)); },
      [&](double share) {
        progress.reach(share);
        return true;
      });
}

http::Request LoadObjects::jobs(std::int64_t first, std::int64_t count) {
  std::string lines;
  const std::lock_guard<std::mutex> lock(drawing_);
  for (std::int64_t i = 0; i < count; ++i)
    lines += cluster_.job_text(next_gang_(), first + i) + "\n";
  return {"POST",
          count == 1 ? kJobKind.path(name_) : kBatchPath,
          {},
          std::move(lines),
          "application/jsonl"};
}

std::int64_t LoadObjects::delete_jobs(Remote& remote,
                                      const std::vector<std::int64_t>& gangs) const {
  if (gangs.empty()) return 0;
  std::string lines;
  for (const std::int64_t gang : gangs)
    lines += deletion_line(kJobKind, name_, ingest::RowCluster::job_name(gang));
  const std::string answer = send_batch(remote, std::move(lines));
  std::int64_t admitted = 0;
  for (std::size_t at = 0; (at = answer.find(R"("released":true)", at)) != std::string::npos; ++at)
    ++admitted;
  return admitted;
}

std::int64_t clean_up(Remote& remote, const std::string& run) {
  const std::int64_t others = delete_all_but_nodes(remote, run);
  return others + delete_all(remote, kNodeKind, run);
}

}  // namespace tessera::app
