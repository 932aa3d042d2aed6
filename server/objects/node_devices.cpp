// SPDX-License-Identifier: Apache-2.0
#include "server/objects/node_devices.h"

#include <algorithm>

#include "ingest/link/claims.h"

namespace tessera::live {

std::vector<topology::Symbol> NodeDevices::set_rule(
    const std::string& name, const std::vector<ingest::TaintRuleObject>& read) {
  std::set<std::string> pools;
  if (const auto old = std::find(rule_names_.begin(), rule_names_.end(), name);
      old != rule_names_.end()) {
    const auto rule = rules_.begin() + (old - rule_names_.begin());
    pools.insert(rule->pool);
    rules_.erase(rule);
    rule_names_.erase(old);
  }
  for (const ingest::TaintRuleObject& rule : read) {
    pools.insert(rules_.emplace_back(rule).pool);
    rule_names_.push_back(name);
  }
  std::vector<topology::Symbol> nodes;
  for (const auto& [node, slices] : slices_) {
    if (pools.contains("") || std::any_of(slices.begin(), slices.end(), [&](const auto& each) {
          return pools.contains(each.second.pool);
        }))
      nodes.emplace_back(node);
  }
  return nodes;
}

std::set<std::string, std::less<>> NodeDevices::drivers() const {
  std::set<std::string, std::less<>> names;
  for (const auto& [driver, slices] : slices_of_driver_) names.insert(driver);
  return names;
}

std::vector<topology::Symbol> NodeDevices::set(std::string_view kind, const std::string& name,
                                               const ingest::ReadContext& read) {
  if (kind == "DeviceTaintRule") return set_rule(name, read.taint_rules);
  std::vector<topology::Symbol> nodes;
  if (const auto old = node_of_.extract(name)) {
    nodes.emplace_back(old.mapped());
    const auto of_node = slices_.find(old.mapped());
    const std::string& driver = of_node->second.at(name).driver;
    if (--slices_of_driver_[driver] == 0) slices_of_driver_.erase(driver);
    of_node->second.erase(name);
    if (of_node->second.empty()) slices_.erase(of_node);
  }
  if (read.slices.empty()) return nodes;
  const ingest::SliceObject& slice = read.slices[0];
  ++slices_of_driver_[slice.driver];
  const std::string& node = node_of_[name] = slice.node;
  nodes.emplace_back(node);
  slices_[node][name] = slice;
  return nodes;
}

std::vector<ingest::SliceObject> NodeDevices::slices_of(std::string_view node) const {
  std::vector<ingest::SliceObject> all;
  if (const auto found = slices_.find(node); found != slices_.end()) {
    for (const auto& [name, slice] : found->second) all.push_back(slice);
  }
  return all;
}

NodePtr NodeDevices::equip(topology::Symbol name, NodePtr bare, const config::Settings& settings) {
  const std::vector<ingest::SliceObject> slices = slices_of(name.view());
  if (!bare || slices.empty()) {
    if (!bare_.empty()) bare_.erase(name.str());
    return bare;
  }
  auto node = std::make_shared<topology::NodeRecord>(*bare);
  ingest::add_devices(slices, rules_, settings, *node);
  bare_[name.str()] = std::move(bare);
  return node;
}

}  // namespace tessera::live
