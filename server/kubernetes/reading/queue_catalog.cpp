// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/queue_catalog.h"

#include "actors/flavors/flavor_problem.h"
#include "model/slots.h"
#include "server/kubernetes/reading/delegation_risks.h"
#include "topology/derive.h"

namespace tessera::kubernetes {

bool QueueCatalog::set(std::shared_ptr<const core::Inventory> inventory) {
  const auto same = [](const auto& a, const auto& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                      [](const auto& x, const auto& y) { return x.name == y.name; });
  };
  const auto old = std::exchange(inventory_, std::move(inventory));
  definitions_.reset();
  return !same(old->flavors, inventory_->flavors) ||
         !same(old->cluster_queues, inventory_->cluster_queues) ||
         !same(old->local_queues, inventory_->local_queues) ||
         !same(old->kai_queues, inventory_->kai_queues);
}

void QueueCatalog::put(const Resource& resource, const std::string& name, reader::Value object) {
  if (resource.is("kueue.x-k8s.io", "ClusterQueue")) {
    objects_[name] = {{resource.api_version(), resource.kind, name,
                       std::string(object["metadata"]["uid"].text())},
                      unsupported_features(object)};
    if (!object) objects_.erase(name);
  } else if (resource.is("kueue.x-k8s.io", "Topology")) {
    std::vector<std::string>& levels = levels_above_host_[name] = {};
    for (reader::Value each = object["spec"]["levels"].first(); each; each = each.next())
      levels.emplace_back(each["nodeLabel"].text());
    if (levels.empty() || levels.back() == topology::hostname_label().view())
      levels_above_host_.erase(name);
  }
}

const QueueCatalog::QueueObject* QueueCatalog::object_of(const std::string& cluster_queue) const {
  const auto found = objects_.find(cluster_queue);
  return found == objects_.end() ? nullptr : &found->second;
}

std::vector<std::string> QueueCatalog::levels_above_host(const core::PodSetAssignment& held) const {
  for (const auto& each : held.flavors) {
    const core::Flavor* own = flavor(each.flavor);
    if (own != nullptr && levels_above_host_.contains(own->record.topology))
      return levels_above_host_.at(own->record.topology);
  }
  return {};
}

const core::Definitions& QueueCatalog::definitions() const {
  return definitions_ ? *definitions_ : definitions_.emplace(inventory_);
}

const core::Flavor* QueueCatalog::flavor(topology::Symbol name) const {
  const auto found = core::find_flavor(definitions().flavors, name.view());
  return found ? &definitions().flavors[index(*found)] : nullptr;
}

const core::PlanQueue* QueueCatalog::find(const std::string& cluster_queue) const {
  const auto& all = definitions().directory.queues();
  const auto found = all.find(cluster_queue);
  return found == all.end() ? nullptr : &found->second;
}

bool QueueCatalog::may_use(const std::string& namespace_name,
                           const std::string& cluster_queue) const {
  const core::Directory& directory = definitions().directory;
  const auto queue = directory.queues().find(cluster_queue);
  if (queue == directory.queues().end()) return false;
  return queue->second.is_kai ||
         std::any_of(
             inventory_->local_queues.begin(), inventory_->local_queues.end(),
             [&](const auto& each) {
               if (each.namespace_name != namespace_name || each.cluster_queue != cluster_queue)
                 return false;
               core::Workload probe;
               std::tie(probe.namespace_name, probe.queue) = std::tie(namespace_name, each.name);
               return directory.enter(probe).reason != core::Reason::kNamespace;
             });
}

bool QueueCatalog::is_uncertain(const std::string& cluster_queue) const {
  if (unlisted_.empty() || cluster_queue.empty()) return false;
  return unlisted_.contains("localqueues.kueue.x-k8s.io") ||
         !definitions().directory.queues().contains(cluster_queue);
}

bool QueueCatalog::complete(const core::Workload& workload, const core::NodeOfHost& node_of,
                            core::Admission& admission) const {
  const core::Directory& directory = definitions().directory;
  const std::string before = admission.cluster_queue;
  if (!inventory_->has_queues && before.empty()) admission.cluster_queue = workload.queue;
  if (inventory_->has_queues && !directory.queues().contains(before)) {
    core::Workload probe;
    std::tie(probe.namespace_name, probe.queue, probe.queue_is_kai) =
        std::tie(workload.namespace_name, workload.queue, workload.queue_is_kai);
    const core::Directory::Entry entry = directory.enter(probe);
    if (entry.queue != nullptr && entry.reason != core::Reason::kNamespace)
      admission.cluster_queue = entry.queue->name;
  }
  core::PlanQueue any;
  any.groups.emplace_back().covers_all = true;
  for (std::uint32_t f = 0; f < definitions().flavors.size(); ++f)
    any.groups[0].flavors.push_back(core::FlavorId{f});
  const auto queue = directory.queues().find(admission.cluster_queue);
  bool changed = admission.cluster_queue != before;
  for (core::PodSetAssignment& held : admission.pod_sets) {
    if (awaits_flavors() && held.flavors.begin() != held.flavors.end()) continue;
    const topology::NodeRecord* node = nullptr;
    for (std::size_t i = 0; node == nullptr && i < held.domains.size(); ++i)
      node = node_of(held.domains[i].values.back());
    if (node != nullptr &&
        complete(queue == directory.queues().end() ? any : queue->second, *node, held))
      changed = true;
  }
  return changed;
}

bool QueueCatalog::complete(const core::PlanQueue& queue, const topology::NodeRecord& node,
                            core::PodSetAssignment& held) const {
  topology::Amounts resources{{topology::pods_resource(), 1}};
  for (const core::SlotRun& run : held.slots) resources.raise_to(run.charged->quota);
  for (const auto& each : held.flavors) {
    if (flavor(each.flavor) != nullptr) resources.erase(each.resource);
  }
  bool changed = false;
  for (const auto& [resource, amount] : resources) {
    const core::PlanGroup* group = core::group_of(queue, resource);
    if (group == nullptr || amount == 0) continue;
    for (const core::FlavorId id : group->flavors) {
      const core::Flavor& each = definitions().flavors[index(id)];
      const auto& labels = each.record.node_labels;
      if (each.is_any_node()) continue;
      if (!std::all_of(labels.begin(), labels.end(), [&](const auto& label) {
            return node.labels.find(label.first) == label.second;
          }))
        continue;
      held.flavors.set(resource, each.name);
      changed = true;
      break;
    }
  }
  if (changed) held.usage = core::usage_of(held.slots, held.flavors);
  return changed;
}

topology::NodeFilter QueueCatalog::filter_of(const core::PodSetAssignment& held) const {
  topology::NodeFilter filter;
  for (const core::FlavorRecord& each : inventory_->flavors) {
    if (std::none_of(held.flavors.begin(), held.flavors.end(),
                     [&](const auto& own) { return own.flavor.view() == each.name; }))
      continue;
    filter.tolerations.insert(filter.tolerations.end(), each.tolerations.begin(),
                              each.tolerations.end());
    if (each.topology.empty()) continue;
    for (const auto& [key, value] : each.node_labels)
      filter.node_selector.emplace_back(key.view(), value.view());
  }
  return filter;
}

bool QueueCatalog::tolerates(const topology::Taint& taint, const topology::NodeFilter& pod) const {
  const std::vector<core::Flavor>& all = definitions().flavors;
  return std::any_of(all.begin(), all.end(), [&](const core::Flavor& each) {
    return topology::first_untolerated({taint}, pod.tolerations, each.record.tolerations) ==
           nullptr;
  });
}

std::int64_t QueueCatalog::racks_of(const core::Admission& admission,
                                    const core::NodeOfHost& node_of) const {
  std::set<std::string> racks;
  for (const core::PodSetAssignment& held : admission.pod_sets) {
    std::span<const topology::TopologyLevel> levels;
    for (const auto& each : held.flavors) {
      const core::Flavor* own = flavor(each.flavor);
      if (own == nullptr || !own->topology) continue;
      const auto top = own->topology->levels.begin();
      levels = {top, top + (topology::rack_level(*own->topology) + 1)};
    }
    for (const auto domain : held.domains) {
      std::string path;
      const std::size_t above =
          std::min(domain.values.size() - 1, levels.empty() ? SIZE_MAX : levels.size());
      for (const topology::Symbol value : domain.values.first(above))
        path.append(value.view()) += '/';
      const topology::NodeRecord* node = path.empty() ? node_of(domain.values.back()) : nullptr;
      for (std::size_t i = 0; node != nullptr && i < levels.size(); ++i)
        path.append(node->labels.find(levels[i].label).value_or(topology::Symbol()).view()) += '/';
      if (!path.empty()) racks.insert(std::move(path));
    }
  }
  return std::ssize(racks);
}

}  // namespace tessera::kubernetes
