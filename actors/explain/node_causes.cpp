// SPDX-License-Identifier: Apache-2.0
#include "actors/explain/node_causes.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "config/kind_settings.h"
#include "topology/closed_cells.h"
#include "topology/nodes/device_sets.h"

namespace tessera::core {
namespace {

std::string cause_text(const solver::CauseCount& cause) {
  switch (cause.kind) {
    case solver::CauseCount::Kind::kResource:
      return "resource " + cause.detail;
    case solver::CauseCount::Kind::kTaint:
      return "taint " + cause.detail;
    case solver::CauseCount::Kind::kNodeSelector:
      return "node selector";
    case solver::CauseCount::Kind::kAffinity:
      return "node affinity";
    case solver::CauseCount::Kind::kDomain:
      return cause.detail.empty() ? "another domain" : "no " + cause.detail;
  }
  return "";
}

std::string left_out_text(const topology::LeftOutNode& node, const Flavor& flavor) {
  switch (node.cause) {
    case topology::LeftOut::kCordoned:
      return "cordoned";
    case topology::LeftOut::kNotReady:
      return "not ready";
    case topology::LeftOut::kFlavorLabels:
      return "not of flavor " + flavor.record.name;
    case topology::LeftOut::kMissingLevel:
      return "no " + flavor.topology->levels[static_cast<std::size_t>(node.level)].label.str();
  }
  return "";
}

/// Nodes that a cause excludes.
struct Excluded {
  std::string text;
  std::vector<topology::NodeId> nodes;
};

/// Those that exclude nodes, in the order of their texts. Causes of one text are one cause.
std::vector<NodeCause> in_order(const std::vector<Excluded>& causes,
                                std::span<const topology::NodeRecord> records,
                                std::size_t most_named) {
  std::map<std::string_view, std::vector<topology::NodeId>> by_text;
  for (const Excluded& cause : causes) {
    if (cause.nodes.empty()) continue;
    std::vector<topology::NodeId>& all = by_text[cause.text];
    all.insert(all.end(), cause.nodes.begin(), cause.nodes.end());
  }
  const auto by_name = [records](topology::NodeId a, topology::NodeId b) {
    return records[topology::index(a)].name.view() < records[topology::index(b)].name.view();
  };
  std::vector<NodeCause> out;
  for (auto& [text, nodes] : by_text) {
    NodeCause& cause = out.emplace_back();
    cause.text = text;
    cause.count = nodes.size();
    if (most_named < nodes.size()) {
      const auto end = nodes.begin() + static_cast<std::ptrdiff_t>(most_named);
      std::partial_sort(nodes.begin(), end, nodes.end(), by_name);
      nodes.erase(end, nodes.end());
    } else if (!std::is_sorted(nodes.begin(), nodes.end(), by_name)) {
      std::sort(nodes.begin(), nodes.end(), by_name);
    }
    cause.nodes.reserve(nodes.size());
    for (const topology::NodeId node : nodes) {
      cause.nodes.push_back(records[topology::index(node)].name);
    }
  }
  return out;
}

/// Describes a node that fails this term because of a rule that Tessera may have added to it.
std::string added_rule_of(const topology::NodeSelectorTerm& term,
                          const topology::NodeRecord& node) {
  for (const topology::LabelRequirement& each : term.expressions) {
    const std::string_view key = each.key.view();
    if (each.matches(node.labels.find(each.key))) continue;
    if (const std::string resource = topology::resource_without_plugin(key); !resource.empty())
      return "offer " + resource + " only to resource claims";
    if (key.starts_with(topology::kFeaturePrefix))
      return "do not declare the feature " +
             std::string(key.substr(topology::kFeaturePrefix.size()));
    if (key == config::kNodePoolLabel) return "are in another node pool of KAI";
  }
  const auto ties_to_other_node = [&](const topology::LabelRequirement& each) {
    return each.op == topology::LabelOperator::kIn && !each.matches(node.name);
  };
  return std::any_of(term.fields.begin(), term.fields.end(), ties_to_other_node)
             ? "are not the node that its allocated claim or its node affinity names"
             : "";
}

}  // namespace

std::string added_rule_text(const solver::FlavorView& view, const solver::FilterClass& filter,
                            std::uint32_t leaf) {
  const std::uint16_t verdict = filter.verdict[leaf];
  if (verdict == 0 || verdict == solver::FilterClass::kAbsentLeaf) return {};
  const solver::CauseCount::Kind kind = filter.causes[verdict - 1U].kind;
  const topology::NodeRecord& node =
      view.nodes()[topology::index(view.tree().nodes(topology::LeafId{leaf}).front())];
  const auto& terms = filter.filter.required;
  // An added rule is part of every term.
  if (kind == solver::CauseCount::Kind::kAffinity && terms && !terms->empty())
    return added_rule_of(terms->front(), node);
  if (kind != solver::CauseCount::Kind::kNodeSelector) return {};
  for (const auto& [key, value] : filter.filter.node_selector) {
    if (key.view().starts_with(topology::kDevicePrefix) && !node.labels.find(key))
      return "offer no devices of the driver " +
             std::string(key.view().substr(topology::kDevicePrefix.size()));
  }
  return {};
}

std::vector<NodeCause> nodes_without_room(const UnitRoom& now, const Amounts& per_pod,
                                          std::size_t most_named) {
  const LimitingResource limiting(now.capacity(), per_pod);
  const solver::FlavorView& view = now.view();
  const solver::FilterClass& filter = now.filter();
  std::vector<Excluded> causes;
  for (const solver::CauseCount& cause : filter.causes) causes.push_back({cause_text(cause), {}});
  for (const LimitingResource::Resource& each : limiting.resources()) {
    causes.push_back({"resource " + each.name.str(), {}});
  }
  for (std::uint32_t leaf = 0; leaf < filter.verdict.size(); ++leaf) {
    const std::uint16_t verdict = filter.verdict[leaf];
    if (verdict == solver::FilterClass::kAbsentLeaf || now.on_leaf(leaf) > 0) continue;
    if (topology::closure_of(now.capacity(), view.cells()[leaf]) != topology::Closure::kOpen)
      continue;
    const std::size_t cause =
        verdict != 0 ? verdict - 1U : filter.causes.size() + limiting.at(view.cells()[leaf]);
    const auto nodes = view.tree().nodes(topology::LeafId{leaf});
    if (std::string obstacle = added_rule_text(view, filter, leaf); !obstacle.empty()) {
      causes.push_back({std::move(obstacle), {nodes.begin(), nodes.end()}});
      continue;
    }
    causes[cause].nodes.insert(causes[cause].nodes.end(), nodes.begin(), nodes.end());
  }
  return in_order(causes, view.nodes(), most_named);
}

std::vector<NodeCause> nodes_closed(const solver::FlavorView& view,
                                    const topology::Capacity& capacity, std::size_t most_named) {
  std::vector<Excluded> causes;
  const auto shown = view.filter_class({});
  for (const topology::Closure why : {topology::Closure::kSpare, topology::Closure::kExclusive}) {
    causes.push_back({std::string(topology::closure_text(why)), {}});
    for (std::uint32_t leaf = 0; leaf < shown->verdict.size(); ++leaf) {
      if (shown->verdict[leaf] == solver::FilterClass::kAbsentLeaf ||
          topology::closure_of(capacity, view.cells()[leaf]) != why)
        continue;
      const auto nodes = view.tree().nodes(topology::LeafId{leaf});
      causes.back().nodes.insert(causes.back().nodes.end(), nodes.begin(), nodes.end());
    }
  }
  return in_order(causes, view.nodes(), most_named);
}

std::vector<NodeCause> nodes_left_out(const solver::FlavorView& view, const Flavor& flavor,
                                      std::size_t most_named) {
  std::map<std::pair<topology::LeftOut, int>, Excluded> causes;
  const topology::DomainTree& tree = view.tree();
  std::vector<topology::LeftOutNode> left_out = tree.left_out();
  for (std::uint32_t leaf = 0; tree.live() && leaf < tree.leaf_count(); ++leaf) {
    if (tree.shown(topology::LeafId{leaf})) continue;
    for (const topology::NodeId node : tree.nodes(topology::LeafId{leaf})) {
      const bool ready = view.nodes()[topology::index(node)].ready;
      left_out.push_back(
          {node, ready ? topology::LeftOut::kCordoned : topology::LeftOut::kNotReady});
    }
  }
  for (const topology::LeftOutNode& node : left_out) {
    Excluded& cause = causes[{node.cause, node.level}];
    if (cause.nodes.empty()) cause.text = left_out_text(node, flavor);
    cause.nodes.push_back(node.node);
  }
  std::vector<Excluded> list;
  for (auto& [key, cause] : causes) list.push_back(std::move(cause));
  return in_order(list, view.nodes(), most_named);
}

}  // namespace tessera::core
