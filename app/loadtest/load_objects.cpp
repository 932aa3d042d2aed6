// SPDX-License-Identifier: Apache-2.0
#include "app/loadtest/load_objects.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "app/client/saved_state.h"
#include "app/console/command_error.h"
#include "app/console/signals.h"
#include "ingest/load/load.h"
#include "ingest/reader/load_settings.h"
#include "ingest/tables/trace_row.h"
#include "server/objects/object.h"
#include "server/objects/workload_store.h"

namespace tessera::app {
namespace {

using live::json_string;

constexpr const char* kBatchPath = "/apis/tessera.dev/v1alpha1/batch";

std::string deletion_line(const RemoteKind& kind, const std::string& namespace_name,
                          const std::string& name) {
  return R"({"type":"DELETED","object":{"apiVersion":")" +
         (kind.group.empty() ? "" : kind.group + "/") + kind.version + R"(","kind":")" + kind.kind +
         R"(","metadata":{"name":)" + json_string(name) + R"(,"namespace":)" +
         json_string(namespace_name) + "}}}\n";
}

/// Throws if an object is refused for another reason than that it is gone.
void send_batch(Remote& remote, std::string lines) {
  constexpr int kSomeRefused = 207;
  const http::Response response =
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
       {std::pair("Workload", "workloads"), std::pair("LocalQueue", "localqueues"),
        std::pair("ClusterQueue", "clusterqueues"), std::pair("Cohort", "cohorts"),
        std::pair("ResourceFlavor", "resourceflavors"), std::pair("Topology", "topologies")})
    deleted += delete_all(remote, {"kueue.x-k8s.io", "v1beta2", kind, plural}, run);
  return deleted + delete_all(remote, {"scheduling.run.ai", "v2", "Queue", "queues"}, run);
}

}  // namespace

ServerState state_of_server(const ServerFlags& server) {
  const StateDump dump = dump_of_server(server);
  config::Settings settings =
      config::parse_settings(dump.setup.configuration, "of the server").settings;
  settings.named_profile = dump.setup.profile;
  ingest::Loader loader(settings);
  loader.read_text(dump.objects, "server", ingest::Role::kState);
  return {loader.finish().inventory, settings.profile_with_rules()};
}

void add_cluster(Remote& remote, const TestInput& input, Progress& progress) {
  send_batches(
      remote, input.nodes - 1, [&](std::int64_t i) { return input.node_line(i, false); },
      [&](double share) {
        progress.reach(share);
        return !Interruption::came();
      });
  // After a small change the server has its engine ready, so the first gangs do not wait for it.
  send_batches(remote, 1 + std::ssize(input.definitions), [&](std::int64_t i) {
    return i == 0 ? input.node_line(input.nodes - 1, false)
                  : input.definitions[static_cast<std::size_t>(i - 1)];
  });
}

void remove_objects(Remote& remote, const TestInput& input, Progress& progress) {
  delete_all_but_nodes(remote, input.run);
  send_batches(
      remote, input.nodes,
      [&](std::int64_t i) { return deletion_line(kNodeKind, "", input.node_name(i)); },
      [&](double share) {
        progress.reach(share);
        return true;
      });
}

std::int64_t clean_up(Remote& remote, const std::string& run) {
  const std::int64_t others = delete_all_but_nodes(remote, run);
  return others + delete_all(remote, kNodeKind, run);
}

http::Request submission_of(const TestInput& input, std::string lines, std::int64_t gangs) {
  return {"POST",
          gangs == 1 ? input.gang_kind.path(input.name) : kBatchPath,
          {},
          std::move(lines),
          "application/jsonl"};
}

void delete_gangs(Remote& remote, const TestInput& input, std::span<const std::int64_t> gangs) {
  send_batches(remote, std::ssize(gangs), [&](std::int64_t i) {
    return deletion_line(input.gang_kind, input.name,
                         ingest::RowCluster::job_name(gangs[static_cast<std::size_t>(i)]));
  });
}

void change_nodes(Remote& remote, const TestInput& input,
                  std::span<const TestInput::NodeChange> changes) {
  send_batches(remote, std::ssize(changes), [&](std::int64_t i) {
    const TestInput::NodeChange& change = changes[static_cast<std::size_t>(i)];
    return input.node_line(change.node, change.fails);
  });
}

}  // namespace tessera::app
