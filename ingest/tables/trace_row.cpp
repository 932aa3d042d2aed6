// SPDX-License-Identifier: Apache-2.0
#include "ingest/tables/trace_row.h"

#include <algorithm>
#include <bit>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "ingest/fields/api_names.h"
#include "ingest/fields/field_text.h"
#include "topology/derive.h"
#include "topology/nodes/device_sets.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

std::int64_t divided_up(std::int64_t a, std::int64_t b) { return (a + b - 1) / b; }

/// Of equally common values, the last.
template <class T>
T commonest(const std::map<T, std::int64_t>& counts, T otherwise) {
  std::int64_t most = 0;
  for (const auto& [value, count] : counts) {
    if (count < most) continue;
    most = count;
    otherwise = value;
  }
  return otherwise;
}

topology::TopologySpec main_topology(const core::Inventory& inventory) {
  std::map<std::string, std::int64_t> flavors;
  for (const core::FlavorRecord& flavor : inventory.flavors) {
    if (!flavor.topology.empty()) ++flavors[flavor.topology];
  }
  const std::string name = commonest(flavors, std::string());
  for (const topology::TopologySpec& each : inventory.topologies) {
    if (each.name == name) return each;
  }
  return inventory.topologies.empty() ? topology::TopologySpec() : inventory.topologies[0];
}

/// The NVLink level, or else the level above the host.
std::string rack_label_of(const topology::TopologySpec& spec) {
  if (const auto label = topology::nvlink_level(spec)) return label->str();
  const std::size_t above = spec.levels.size() - (spec.host_level() ? 1 : 0);
  return above == 0 ? "" : spec.levels[above - 1].label.str();
}

std::string as_json(const std::string& text) {
  return nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string member(const std::string& key, const std::string& value) {
  return as_json(key) + ":" + as_json(value);
}

/// `,"key":{members}`, or nothing without members.
std::string map_text(const char* key, const std::vector<std::string>& members) {
  return members.empty() ? "" : std::string(",\"") + key + "\":{" + joined(members, ",") + "}";
}

std::string seconds_of_row(std::int64_t nanoseconds) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  std::string fraction = "." + std::to_string(kSecond + nanoseconds % kSecond).substr(1);
  fraction.erase(fraction.find_last_not_of(".0") + 1);
  return std::to_string(nanoseconds / kSecond) + fraction;
}

std::vector<std::string> topology_request(const RowGang& gang, const std::string& rack_label) {
  const std::string prefix = "kueue.x-k8s.io/podset-";
  if (rack_label.empty()) return {};
  if (gang.prefers_rack) return {member(prefix + "preferred-topology", rack_label)};
  if (gang.slice == 0) return {member(prefix + "required-topology", rack_label)};
  return {member(prefix + "slice-required-topology", rack_label),
          member(prefix + "slice-size", std::to_string(gang.slice))};
}

using QueueName = std::pair<std::string, std::string>;

/// Returns the namespace and the name of each queue of the cluster that a row may mean by `text`.
std::vector<QueueName> queues_named(const RowCluster& cluster, const std::string& text) {
  const std::size_t slash = text.find('/');
  const std::string name = text.substr(slash == std::string::npos ? 0 : slash + 1);
  const std::string space = slash == std::string::npos ? "" : text.substr(0, slash);
  if (cluster.queues.empty()) return {{space.empty() ? cluster.namespace_name : space, name}};
  std::vector<QueueName> all;
  for (const QueueName& each : cluster.queues) {
    // A KAI Queue belongs to no namespace.
    const bool has_namespace = space.empty() || space == each.first || cluster.has_kai_queues;
    if (each.second == name && has_namespace)
      all.emplace_back(space.empty() ? each.first : space, name);
  }
  return all;
}

/// A row becomes a Job in that namespace, with the name of the queue as a label.
std::string name_fault(const QueueName& queue, const std::string& text) {
  std::vector<std::string> faults = label_value_faults(queue.second);
  if (queue.second.empty()) faults = {"a name must follow the slash"};
  if (faults.empty()) faults = namespace_name_faults(queue.first);
  return faults.empty() ? "" : in_quotes(text) + " is not the name of a queue (" + faults[0] + ")";
}

}  // namespace

RowCluster::RowCluster(const core::Inventory& inventory)
    : topology(main_topology(inventory)), rack_label(rack_label_of(topology)) {
  struct Rack {
    std::int64_t built = 0;
    std::vector<std::int64_t> usable;  // GPUs of each tray
  };
  std::map<std::string, Rack> by_path;
  std::map<std::int64_t, std::int64_t> tray_sizes, rack_sizes;
  std::map<std::string, std::int64_t> taints;
  std::int64_t trays = 0;
  const topology::Symbol no_plugin(topology::no_plugin_label(topology::gpu_resource().str()));
  for (const topology::NodeRecord& node : inventory.nodes) {
    const std::int64_t gpus =
        std::min(node.allocatable.get(topology::gpu_resource()), kMostGpusOfRow);
    const std::optional<std::string> path = rack_of(node);
    if (gpus <= 0 || !path) continue;
    Rack& rack = by_path[*path];
    ++rack.built;
    has_claim_only_nodes = has_claim_only_nodes || node.labels.find(no_plugin);
    if (!node.usable()) continue;
    rack.usable.push_back(gpus);
    usable_gpus += gpus;
    ++tray_sizes[gpus];
    ++trays;
    for (const topology::Taint& taint : node.taints) ++taints[taint.key.str()];
  }
  tray_gpus = commonest(tray_sizes, tray_gpus);
  for (const auto& [path, rack] : by_path) {
    ++rack_sizes[rack.built];
    racks.push_back(std::count_if(rack.usable.begin(), rack.usable.end(),
                                  [&](std::int64_t gpus) { return gpus >= tray_gpus; }));
  }
  std::ranges::sort(racks, std::greater());
  rack_trays = commonest(rack_sizes, rack_trays);
  for (const auto& [key, count] : taints) {
    if (2 * count > trays) tolerated.push_back(key);
  }
  for (const core::LocalQueueRecord& queue : inventory.local_queues)
    queues.emplace_back(queue.namespace_name, queue.name);
  has_kai_queues = queues.empty() && !inventory.kai_queues.empty();
  std::set<std::string_view> parents;
  for (const core::KaiQueueRecord& queue : inventory.kai_queues) parents.insert(queue.parent);
  for (const core::KaiQueueRecord& queue : inventory.kai_queues) {
    if (has_kai_queues && !parents.contains(queue.name))
      queues.emplace_back(namespace_name, queue.name);
  }
}

std::int64_t RowCluster::slice_trays() const {
  return static_cast<std::int64_t>(std::bit_floor(static_cast<std::uint64_t>(rack_trays)));
}

RowGang RowCluster::gang_of(const TraceRow& row) const {
  if (row.pods > 0) return {row.pods, divided_up(row.gpus, row.pods), 0, row.prefers_rack};
  if (row.gpus <= tray_gpus) return {1, row.gpus};
  const std::int64_t trays = divided_up(row.gpus, tray_gpus),
                     slice = row.slice > 0 ? row.slice : slice_trays();
  const bool takes_one_rack = trays <= (row.slice > 0 ? row.slice : rack_trays);
  if (takes_one_rack || row.prefers_rack || rack_label.empty())
    return {trays, tray_gpus, 0, row.prefers_rack};
  return {divided_up(trays, slice) * slice, tray_gpus, slice};
}

std::int64_t RowCluster::fewest_racks(const RowGang& gang) const {
  const std::int64_t slice = gang.prefers_rack ? 1 : gang.slice == 0 ? gang.pods : gang.slice;
  std::int64_t pods = 0, used = 0;
  for (const std::int64_t trays : racks) {
    const std::int64_t room = trays * (tray_gpus / gang.gpus_per_pod);
    pods += room - room % slice;
    ++used;
    if (pods >= gang.pods) return used;
  }
  return 0;
}

std::optional<std::string> RowCluster::rack_of(const topology::NodeRecord& node) const {
  std::string path;
  for (std::size_t i = 0; !rack_label.empty(); ++i) {
    const auto value = topology.value(node, i);
    if (!value) return std::nullopt;
    path.append(value->view()).append("/");
    if (topology.levels[i].label.view() == rack_label) break;
  }
  return path;
}

std::string RowCluster::form_of(const TraceRow& row, std::int64_t number) const {
  const RowGang gang = gang_of(row);
  const std::int64_t turn = queues.empty() ? 0 : number % std::ssize(queues);
  std::string form;
  for (const std::int64_t part :
       {gang.pods, gang.gpus_per_pod, gang.prefers_rack ? -1 : gang.slice, row.limit_seconds,
        row.checkpoint.value_or(0), turn, std::ssize(row.queue)})
    form.append(std::to_string(part)).append(1, ' ');
  return form + row.queue + row.priority;
}

std::string RowCluster::job_text(const TraceRow& row, std::int64_t number) const {
  QueueName queue{namespace_name, row.queue};
  if (row.queue.empty() && !queues.empty()) {
    queue = queues[static_cast<std::size_t>(number) % queues.size()];
  } else if (const std::vector<QueueName> named = queues_named(*this, row.queue); !named.empty()) {
    queue = named[0];
  }
  std::vector<std::string> selector, tolerations, annotations;
  if (row.checkpoint > 0)
    annotations.push_back(
        member("tessera.dev/checkpoint-interval", seconds_of_row(*row.checkpoint) + "s"));
  if (!mark.first.empty()) selector.push_back(member(mark.first, mark.second));
  std::vector<std::string> labels = selector;
  if (!queue.second.empty())
    labels.push_back(
        member(has_kai_queues ? "kai.scheduler/queue" : "kueue.x-k8s.io/queue-name", queue.second));
  if (!row.priority.empty())
    labels.push_back(member("kueue.x-k8s.io/priority-class", row.priority));
  for (const std::string& key : tolerated)
    tolerations.push_back("{" + member("key", key) + R"(,"operator":"Exists"})");

  const RowGang gang = gang_of(row);
  const std::string pods = std::to_string(gang.pods);
  const std::string gpus = member(resource, std::to_string(gang.gpus_per_pod));
  std::string out = R"({"apiVersion":"batch/v1","kind":"Job","metadata":{"name":")" +
                    job_name(number) + "\"," + member("namespace", queue.first) +
                    map_text("labels", labels) + map_text("annotations", annotations) +
                    R"(},"spec":{"suspend":true,"parallelism":)" + pods + R"(,"completions":)" +
                    pods + R"(,"completionMode":"Indexed")";
  if (row.limit_seconds > 0)
    out += R"(,"activeDeadlineSeconds":)" + std::to_string(row.limit_seconds);
  out += R"(,"template":{"metadata":{"annotations":{)" +
         joined(topology_request(gang, rack_label), ",") + R"(}},"spec":{"restartPolicy":"Never")" +
         map_text("nodeSelector", selector);
  if (!tolerations.empty()) out += R"(,"tolerations":[)" + joined(tolerations, ",") + "]";
  return out + R"(,"containers":[{"name":"main","image":"pause","resources":{"requests":{)" + gpus +
         R"(},"limits":{)" + gpus + "}}}]}}}}";
}

std::string RowCluster::line_text(const TraceRow& row, std::int64_t number) const {
  return R"({"time":)" + seconds_of_row(row.arrival) +
         (row.run == INT64_MAX ? "" : R"(,"runSeconds":)" + seconds_of_row(row.run)) +
         (row.start > 0 ? R"(,"startSeconds":)" + seconds_of_row(*row.start) : "") +
         (row.checkpoint > 0 ? R"(,"checkpointSeconds":)" + seconds_of_row(*row.checkpoint) : "") +
         (row.resubmit.every == 0
              ? ""
              : R"(,"resubmit":{"everySeconds":)" + seconds_of_row(row.resubmit.every) +
                    R"(,"gapSeconds":)" + seconds_of_row(row.resubmit.gap) + "}") +
         (has_claim_only_nodes ? R"(,"anyGpus":true)" : "") + R"(,"workload":)" +
         job_text(row, number) + "}\n";
}

std::string RowCluster::queue_fault(const TraceRow& row) const {
  if (row.queue.empty()) return {};
  if (const std::vector<QueueName> named = queues_named(*this, row.queue); !named.empty())
    return queues.empty() ? name_fault(named[0], row.queue) : "";
  const bool has_namespace = row.queue.find('/') != std::string::npos && !has_kai_queues;
  std::vector<std::string> known;
  known.reserve(queues.size());
  for (const auto& [space, name] : queues)
    known.push_back((has_namespace ? space + "/" : "") + name);
  return std::string("the cluster has no ") + (has_kai_queues ? "leaf Queue " : "LocalQueue ") +
         in_quotes(row.queue) + did_you_mean(row.queue, known);
}

std::string RowCluster::queue_doubt(const TraceRow& row) const {
  const std::vector<QueueName> named = queues_named(*this, row.queue);
  if (named.size() < 2) return {};
  return std::to_string(named.size()) + " namespaces have a LocalQueue " + in_quotes(row.queue) +
         ", and all its gangs go to " + named[0].first + "/" + row.queue +
         ": write NAMESPACE/NAME to choose";
}

}  // namespace tessera::ingest
