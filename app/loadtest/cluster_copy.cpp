// SPDX-License-Identifier: Apache-2.0
#include "app/loadtest/cluster_copy.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <unordered_map>

#include "app/loadtest/test_copies.h"
#include "ingest/tables/trace_row.h"

namespace tessera::app {
namespace {

std::int64_t at_speed(std::int64_t time, double speed) {
  constexpr double kNever = 9e18;
  const double scaled = static_cast<double>(time) / speed;
  return time == INT64_MAX || scaled > kNever ? INT64_MAX : std::llround(scaled);
}

bool is_empty(const core::Inventory& server) {
  return server.nodes.empty() && server.workloads.empty() && !server.has_queues &&
         !server.has_flavors;
}

/// The first queue or flavor of a server changes the rules for all its gangs.
void require_same_kinds(const core::Inventory& server, const core::Inventory& cluster) {
  std::string why;
  if (server.has_flavors != cluster.has_flavors)
    why = "only one of the server and the test's cluster has ResourceFlavors";
  if (server.has_queues != cluster.has_queues)
    why = "only one of the server and the test's cluster has queues";
  if (!cluster.kai_queues.empty()) why = "KAI Queues share all nodes of a server";
  if (!why.empty())
    throw CommandError(Exit::kConflict,
                       "this test cannot stay apart from the server's own objects, because " + why +
                           ": use an empty server");
}

void note_what_is_left_out(const ingest::Loaded& input, Messages& messages) {
  if (!input.inventory.workloads.empty() || !input.inventory.pods.empty())
    messages.note("the workloads and pods of -C are not copied, so the test starts on idle nodes");
  if (std::ranges::any_of(input.trace, [](const auto& each) { return each.resubmit.every > 0; }))
    messages.note("gangs with resubmit run without an end");
  const auto has_other_rules = [](const ingest::TraceEntry& each) {
    const core::Workload& gang = *each.workload;
    return !gang.sibling_rules.empty() || !gang.compute_domain.empty() || asks_for_locks(gang);
  };
  if (std::ranges::any_of(input.trace, has_other_rules))
    messages.warning("the test leaves out resource claims, host ports, and rules between gangs");
}

std::vector<TestInput::NodeChange> node_changes(const ingest::Loaded& input, double speed) {
  const std::vector<topology::NodeRecord>& nodes = input.inventory.nodes;
  const std::int64_t begin = input.trace.front().arrival;
  std::multimap<std::int64_t, std::pair<std::int64_t, int>> steps;  // by time: a node, and 1 or -1
  for (const ingest::NodeFailure& each : input.failures) {
    const std::int64_t node =
        std::ranges::partition_point(
            nodes, [&](const auto& other) { return other.name.view() < each.node.view(); }) -
        nodes.begin();
    const std::int64_t end = topology::saturating_add(each.at, each.down);
    if (end <= begin) continue;
    steps.insert({at_speed(std::max<std::int64_t>(0, each.at - begin), speed), {node, 1}});
    if (end != INT64_MAX) steps.insert({at_speed(end - begin, speed), {node, -1}});
  }
  std::vector<TestInput::NodeChange> changes;
  std::unordered_map<std::int64_t, int> open_failures;  // Those of one node may overlap.
  for (const auto& [time, step] : steps) {
    const auto [node, more] = step;
    const int before = std::exchange(open_failures[node], open_failures[node] + more);
    if (before == 0 || before + more == 0) changes.push_back({time, node, before == 0});
  }
  return changes;
}

class CopiedCluster {
 public:
  CopiedCluster(std::shared_ptr<const ingest::Loaded> input, const std::string& run,
                TestCopies::Resources resources, double speed, const config::Profile& profile)
      : input_(std::move(input)),
        racks_(input_->inventory),
        copies_(input_->inventory, run, resources, speed, profile),
        speed_(speed) {
    std::unordered_map<std::string, std::int64_t> numbers;
    for (const topology::NodeRecord& each : input_->inventory.nodes) {
      rack_of_host_[copies_.own_name(each.hostname().view())] =
          numbers.try_emplace(racks_.rack_of(each).value_or(""), std::ssize(numbers)).first->second;
    }
  }

  const TestCopies& copies() const { return copies_; }
  std::int64_t gpus() const { return racks_.usable_gpus; }
  std::string node_name(std::int64_t number) const {
    return copies_.own_name(node(number).name.view());
  }
  std::string node_line(std::int64_t number, bool has_failed) const {
    return copies_.node_line(node(number), has_failed);
  }
  std::int64_t rack_of(std::string_view host) const {
    const auto found = rack_of_host_.find(std::string(host));
    return found == rack_of_host_.end() ? -1 : found->second;
  }

  TestInput::Submission submission(std::int64_t number) const {
    const ingest::TraceEntry& entry = input_->trace[static_cast<std::size_t>(number)];
    const core::Workload& workload = *entry.workload;
    TestGang gang{.gpus = workload.total_gpus(),
                  .priority = workload.priority,
                  .fewest_racks = fewest_racks(workload),
                  .start = at_speed(entry.start, speed_),
                  .run = at_speed(entry.run, speed_),
                  .checkpoint = at_speed(entry.checkpoint, speed_)};
    for (const solver::PodSet& pods : workload.gang.pod_sets)
      gang.gpus_of_pod.push_back(pods.request.get(topology::gpu_resource()));
    return {copies_.workload_line(workload, ingest::RowCluster::job_name(number)), std::move(gang)};
  }

 private:
  const topology::NodeRecord& node(std::int64_t number) const {
    return input_->inventory.nodes[static_cast<std::size_t>(number)];
  }

  /// All pods count as pods of the pod set with the most GPUs.
  std::int64_t fewest_racks(const core::Workload& workload) const {
    if (workload.total_gpus() <= racks_.tray_gpus) return 0;
    const auto gpus_of_pod = [](const solver::PodSet& pods) {
      return pods.request.get(topology::gpu_resource());
    };
    const solver::PodSet& main =
        *std::ranges::max_element(workload.gang.pod_sets, {}, [&](const solver::PodSet& pods) {
          return topology::saturating_mul(pods.count, gpus_of_pod(pods));
        });
    const auto slices = std::ranges::find(main.topology.layers, topology::Symbol(racks_.rack_label),
                                          &solver::SliceLayer::level);
    const std::int64_t slice =
        slices == main.topology.layers.end() ? 1 : std::max<std::int64_t>(1, slices->size);
    return racks_.fewest_racks(
        {workload.total_gpus() / gpus_of_pod(main), gpus_of_pod(main), slice});
  }

  std::shared_ptr<const ingest::Loaded> input_;
  ingest::RowCluster racks_;
  TestCopies copies_;
  double speed_;
  std::unordered_map<std::string, std::int64_t> rack_of_host_;
};

}  // namespace

std::vector<std::int64_t> arrival_times(const ingest::Loaded& input, double speed) {
  std::vector<std::int64_t> times;
  times.reserve(input.trace.size());
  for (const ingest::TraceEntry& each : input.trace)
    times.push_back(at_speed(each.arrival - input.trace.front().arrival, speed));
  return times;
}

TestInput cluster_copy(const ServerState& server, const std::string& run,
                       const std::shared_ptr<const ingest::Loaded>& input, double speed,
                       Messages& messages) {
  using enum TestCopies::Resources;
  const bool is_alone = is_empty(server.inventory);
  if (!is_alone) {
    require_same_kinds(server.inventory, input->inventory);
    messages.note(
        "the server has objects of its own, so the test's GPUs have another resource name, and "
        "rules that count GPUs do not apply: an empty server is more exact");
  }
  note_what_is_left_out(*input, messages);
  if (speed != 1 && server.profile.backfill)
    messages.note("the speed does not shorten the times of the backfill keys in the profile " +
                  server.profile.name);
  const auto copy = std::make_shared<const CopiedCluster>(input, run, is_alone ? kReal : kRenamed,
                                                          speed, server.profile);
  return {.run = run,
          .name = copy->copies().namespace_name(),
          .nodes = std::ssize(input->inventory.nodes),
          .gpus = copy->gpus(),
          .definitions = copy->copies().definitions(),
          .gang_kind = {"kueue.x-k8s.io", "v1beta2", "Workload", "workloads", true},
          .node_changes = node_changes(*input, speed),
          .node_name = std::bind_front(&CopiedCluster::node_name, copy),
          .node_line = std::bind_front(&CopiedCluster::node_line, copy),
          .rack_of = std::bind_front(&CopiedCluster::rack_of, copy),
          .submission = std::bind_front(&CopiedCluster::submission, copy)};
}

}  // namespace tessera::app
