// SPDX-License-Identifier: Apache-2.0
#include "app/loadtest/workload_watch.h"

#include <set>

#include "ingest/annotations/topology_assignment.h"
#include "server/objects/object.h"
#include "topology/nodes/integer.h"
#include "topology/nodes/node_record.h"

namespace tessera::app {
namespace {

std::optional<GangMeter::Holding> holding_of(reader::Value status, const TestInput& input) {
  if (!status["admission"]) return std::nullopt;
  GangMeter::Holding holding;
  for (reader::Value each = status["conditions"].first(); each; each = each.next()) {
    if (each["type"].text() == "Evicted" && each["status"].text() == "True")
      holding.is_evicted = true;
  }
  std::set<std::int64_t> racks;
  for (reader::Value pods = status["admission"]["podSetAssignments"].first(); pods;
       pods = pods.next()) {
    holding.pods.push_back(pods["count"].integer().value_or(0));
    if (!pods["topologyAssignment"]) continue;
    std::vector<topology::Symbol> levels;
    const auto domains = ingest::decode_assignment(pods["topologyAssignment"], levels);
    if (!domains || levels.back() != topology::hostname_label()) continue;
    for (const auto domain : *domains) racks.insert(input.rack_of(domain.values.back().view()));
  }
  holding.racks = std::ssize(racks);
  return holding;
}

/// The name is "j7", or "job-j7" for the Workload of a Job.
std::optional<std::int64_t> number_of_gang(std::string_view name) {
  return topology::parse_digits(name.substr(name.rfind('j') + 1));
}

}  // namespace

void watch_gangs(const http::Target& server, const TestInput& input, const ObserveGang& observe,
                 const std::function<bool()>& goes_on) {
  constexpr int kPauseMilliseconds = 100;
  http::Client client(server);
  const RemoteKind workloads{"kueue.x-k8s.io", "v1beta2", "Workload", "workloads", true};
  // This is from the bookmark that ends a watch. Without one, the next watch begins with all
  // Workloads as they are.
  std::string version;
  const auto take_event = [&](const reader::Object& event) {
    const reader::Value workload = event.root["object"];
    const std::string_view type = event.root["type"].text();
    if (type == "BOOKMARK") version = workload["metadata"]["resourceVersion"].text();
    const std::optional<std::int64_t> number = number_of_gang(workload["metadata"]["name"].text());
    if (number && type != "DELETED") observe(*number, holding_of(workload["status"], input));
  };
  while (goes_on()) {
    http::Request request{
        "GET",
        workloads.path(input.name),
        {{"watch", "true"}, {"allowWatchBookmarks", "true"}, {"timeoutSeconds", "1"}}};
    if (!version.empty()) request.query["resourceVersion"] = std::exchange(version, {});
    std::string open;
    (void)client.call(request, [&](std::string_view piece) {
      open += piece;
      const std::size_t whole = open.rfind('\n') + 1;
      if (whole > 0)
        (void)live::for_each_value(std::string_view(open).substr(0, whole), take_event);
      open.erase(0, whole);
      return goes_on();
    });
    if (goes_on() && version.empty()) pause_for(kPauseMilliseconds);
  }
}

}  // namespace tessera::app
