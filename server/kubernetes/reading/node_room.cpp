// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/node_room.h"

#include <algorithm>

#include "ingest/fields/conditions.h"
#include "ingest/kinds/registry.h"
#include "ingest/objects/device_objects.h"
#include "ingest/objects/node_features.h"
#include "topology/nodes/device_sets.h"

namespace tessera::kubernetes {

topology::NodeRecord node_record_of(const std::string& name, reader::Value node) {
  using topology::Symbol;
  using enum topology::TaintEffect;
  ingest::FieldReader unused;  // The scheduler reads the node too, and reports its faults.
  topology::NodeRecord record;
  record.name = Symbol(name);
  record.ready = ingest::condition_is_true(node["status"], "Ready");
  record.unschedulable = node["spec"]["unschedulable"].text() == "true";
  record.allocatable = unused.amounts({}, node["status"], "allocatable", "status");
  std::vector<topology::Labels::Entry> labels;
  for (reader::Value each = node["metadata"]["labels"].first(); each; each = each.next())
    labels.emplace_back(each.key(), each.text());
  record.labels = topology::Labels(std::move(labels));
  ingest::add_feature_labels(node["status"], record.labels);
  for (reader::Value each = node["spec"]["taints"].first(); each; each = each.next()) {
    const std::string_view effect = each["effect"].text();
    if (effect != "PreferNoSchedule")
      record.taints.push_back({Symbol(each["key"].text()), Symbol(each["value"].text()),
                               effect == "NoExecute" ? kNoExecute : kNoSchedule});
  }
  return record;
}

bool NodeRoom::put(topology::NodeRecord record) {
  const std::string name = record.name.str();
  const auto parts = [](const topology::NodeRecord& n) {
    return std::tie(n.ready, n.unschedulable, n.allocatable, n.labels, n.taints);
  };
  if (find_bare(name) != nullptr && parts(*nodes_.at(name).bare) == parts(record)) return false;
  count_resources(record, 1);
  erase(name);
  by_host_[record.hostname()].insert(name);
  for (const topology::Taint& each : record.taints) taints_[each.key] = each;
  ready_lead_ += record.ready ? 1 : -1;
  nodes_[name].bare = std::make_shared<topology::NodeRecord>(std::move(record));

  return true;
}

void NodeRoom::count_resources(const topology::NodeRecord& node, int sign) {
  for (const auto& [resource, amount] : node.allocatable) {
    if (amount == 0) continue;
    const std::size_t known = offering_.size();
    if ((offering_[resource] += sign) == 0) offering_.erase(resource);
    if (offering_.size() != known) ++resource_changes_;
  }
}

void NodeRoom::erase(const std::string& name) {
  const topology::NodeRecord* record = find_bare(name);
  if (record == nullptr) return;
  if (auto& names = by_host_[record->hostname()]; names.erase(name), names.empty())
    by_host_.erase(record->hostname());
  ready_lead_ -= record->ready ? 1 : -1;
  count_resources(*record, -1);
  nodes_[name].bare = nodes_[name].record = nullptr;
  subtract(name, {});
}

const topology::NodeRecord& NodeRoom::equipped(const Node& node) const {
  if (node.record) return *node.record;
  node.record = node.bare;
  if (settings_ && settings_->profile_for().pod_constraints &&
      devices_.has_slices(node.bare->name.str())) {
    const auto record = std::make_shared<topology::NodeRecord>(*node.bare);
    devices_.equip(*record);
    node.record = record;
  }
  return *node.record;
}

void NodeRoom::configure(std::shared_ptr<const config::Settings> settings) {
  if (settings_ == settings) return;
  settings_ = std::move(settings);
  devices_.configure(settings_->resources);
  devices_.settle();
  for (auto& [name, node] : nodes_) {
    if (std::exchange(node.record, nullptr)) equipped(node);
  }
}

std::vector<topology::Symbol> NodeRoom::put_devices(std::string_view kind,
                                                    const std::string& namespace_name,
                                                    const std::string& name,
                                                    ingest::ReadContext read) {
  ingest::update_index(kind, namespace_name, name, std::move(read), devices_);
  if (kind == "ResourceClaimTemplate") {
    for (const auto& each : requested_) devices_.use_resource(each.first);
  }
  return settle_devices();
}

void NodeRoom::note_request(const topology::Amounts& request, int gangs) {
  for (const topology::Amount& each : request) {
    if (!topology::is_device_set(each.resource)) continue;
    const auto [known, is_new] = requested_.try_emplace(each.resource);
    if (is_new && gangs >= 0) devices_.use_resource(each.resource);
    if ((known->second += gangs) <= 0) requested_.erase(known);
  }
  if (!devices_.is_settled()) settle_devices();
}

std::vector<topology::Symbol> NodeRoom::settle_devices() {
  std::vector<topology::Symbol> hosts;
  for (const std::string& each : devices_.settle().nodes) {
    if (find_bare(each) == nullptr) continue;
    const Node& node = nodes_.at(each);
    const auto old = std::exchange(node.record, nullptr);
    if (old && old->labels != equipped(node).labels) hosts.push_back(old->hostname());
  }
  return hosts;
}

void NodeRoom::add(const std::string& name, const topology::Amounts& request, bool leaves) {
  if (name.empty()) return;
  Node& node = nodes_[name];
  node.used.add(request);
  if (leaves) node.leaving.add(request);
}

void NodeRoom::subtract(const std::string& name, const topology::Amounts& request, bool leaves) {
  const auto found = nodes_.find(name);
  if (found == nodes_.end()) return;
  Node& node = found->second;
  node.used.subtract(request);
  if (leaves) node.leaving.subtract(request);
  if (!node.bare && node.used.get(topology::pods_resource()) == 0) nodes_.erase(found);
}

const topology::NodeRecord* NodeRoom::find(const std::string& name) const {
  const auto found = nodes_.find(name);
  return found != nodes_.end() && found->second.bare ? &equipped(found->second) : nullptr;
}

const topology::NodeRecord* NodeRoom::find_bare(const std::string& name) const {
  const auto found = nodes_.find(name);
  return found == nodes_.end() ? nullptr : found->second.bare.get();
}

core::NodeSpace NodeRoom::room_for(const std::string& name, const topology::Amounts& request,
                                   const topology::Amounts& besides, bool uses_slices) const {
  if (!is_ready(name)) return core::NodeSpace::kNever;
  const Node& node = nodes_.at(name);
  const topology::NodeRecord& offered = uses_slices ? equipped(node) : *node.bare;
  core::NodeSpace room = core::NodeSpace::kNow;
  for (const auto& [resource, amount] : request) {
    const std::int64_t used =
        topology::saturating_add(node.used.get(resource), besides.get(resource));
    const std::int64_t lacking =
        topology::saturating_add(used, amount) - offered.allocatable.get(resource);
    // The shape of such a pod has the resources that the implicit name stands for.
    if (amount == 0 || lacking <= 0 || ingest::is_implicit_resource(resource)) continue;
    if (lacking > node.leaving.get(resource)) return core::NodeSpace::kNever;
    room = core::NodeSpace::kLater;
  }
  return room;
}

std::string NodeRoom::of_host(topology::Symbol host) const {
  const auto found = by_host_.find(host);
  if (found == by_host_.end()) return host.str();
  // A node that replaces another may come with its hostname before the old one is deleted.
  const std::set<std::string>& names = found->second;
  return *std::find_if(names.begin(), std::prev(names.end()),
                       [&](const auto& each) { return usable(each); });
}

}  // namespace tessera::kubernetes
