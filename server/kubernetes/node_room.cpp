// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/node_room.h"

#include <algorithm>
#include <tuple>

#include "ingest/fields/conditions.h"
#include "ingest/fields/field_reader.h"
#include "ingest/link/claims.h"
#include "ingest/objects/device_objects.h"
#include "topology/nodes/labels.h"
#include "topology/nodes/node_record.h"

namespace tessera::kubernetes {

NodeRoom::Change NodeRoom::put(const std::string& name, reader::Value node) {
  ingest::FieldReader unused;  // the scheduler reads the node too, and reports its faults
  Node read{true,
            ingest::condition_is_true(node["status"], "Ready") &&
                node["spec"]["unschedulable"].text() != "true",
            std::string(node["metadata"]["labels"][topology::hostname_label().view()].text()),
            unused.amounts({}, node["status"], "allocatable", "status"), nodes_[name].used};
  const Node& old = nodes_[name];
  const auto parts = [](const Node& n) {
    return std::tie(n.exists, n.usable, n.host, n.allocatable);
  };
  if (parts(old) == parts(read)) return Change::kNone;
  const Change change = old.usable && !read.usable ? Change::kLost : Change::kOther;
  erase(name);
  by_host_[read.host].insert(name);
  nodes_[name] = std::move(read);
  return change;
}

void NodeRoom::erase(const std::string& name) {
  const auto found = nodes_.find(name);
  if (found == nodes_.end()) return;
  Node& node = found->second;
  if (std::set<std::string>& names = by_host_[node.host]; names.erase(name), names.empty())
    by_host_.erase(node.host);
  node.exists = node.usable = false;
  if (node.used.get(topology::pods_resource()) == 0) nodes_.erase(found);
}

void NodeRoom::put_slice(const std::string& name, reader::Value slice) {
  ingest::ReadContext read;
  if (slice) ingest::read_resource_slice(read, {}, slice);
  devices_.set(name, read.slices.empty() ? std::nullopt : std::optional(read.slices[0]));
}

void NodeRoom::add(const std::string& name, const topology::Amounts& request) {
  if (!name.empty()) nodes_[name].used.add(request);
}

void NodeRoom::subtract(const std::string& name, const topology::Amounts& request) {
  const auto found = nodes_.find(name);
  if (found == nodes_.end()) return;
  Node& node = found->second;
  node.used.subtract(request);
  if (!node.exists && node.used.get(topology::pods_resource()) == 0) nodes_.erase(found);
}

bool NodeRoom::exists(const std::string& name) const {
  const auto found = nodes_.find(name);
  return found != nodes_.end() && found->second.exists;
}

bool NodeRoom::usable(const std::string& name) const {
  const auto found = nodes_.find(name);
  return found != nodes_.end() && found->second.usable;
}

bool NodeRoom::has_room(const std::string& name, const topology::Amounts& request,
                        const topology::Amounts& besides, bool uses_slices) const {
  const auto found = nodes_.find(name);
  if (found == nodes_.end() || !found->second.usable) return false;
  const Node& node = found->second;
  topology::NodeRecord offered;
  offered.allocatable = node.allocatable;
  if (const auto slices = devices_.slices_of(name); uses_slices && settings_ && !slices.empty())
    ingest::add_devices(slices, *settings_, offered);
  return std::all_of(request.begin(), request.end(), [&](const topology::Amount& each) {
    const std::int64_t used =
        topology::saturating_add(node.used.get(each.resource), besides.get(each.resource));
    return each.value == 0 ||
           topology::saturating_add(used, each.value) <= offered.allocatable.get(each.resource);
  });
}

const std::string& NodeRoom::of_host(const std::string& host) const {
  const auto found = by_host_.find(host);
  if (found == by_host_.end()) return host;
  // A node that replaces another may come with its hostname before the old one is deleted.
  const std::set<std::string>& names = found->second;
  const auto first =
      std::find_if(names.begin(), names.end(), [&](const auto& each) { return usable(each); });
  return first == names.end() ? *names.begin() : *first;
}

}  // namespace tessera::kubernetes
