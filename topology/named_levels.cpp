// SPDX-License-Identifier: Apache-2.0
#include "topology/named_levels.h"

#include <algorithm>
#include <set>
#include <utility>

#include "topology/derive.h"
#include "topology/text/wording.h"
#include "topology/topology_graph.h"

namespace tessera::topology {
namespace {

class LevelAdder {
 public:
  LevelAdder(TopologySpec& derived, std::span<const NodeRecord> nodes,
             std::span<const NamedLevel> named)
      : spec_(derived), nodes_(nodes) {
    const CarriedLabels carried = carried_labels(nodes);
    const auto label_of = [&](Symbol name) {
      if (const std::optional<int> known = spec_.find_level(name.view()))
        return label(static_cast<std::size_t>(*known));
      const auto found = carried.find(name);
      return found == carried.end() ? Symbol() : found->second;
    };
    for (const NamedLevel& each : named) {
      const Symbol own = label_of(each.name);
      if (own.empty()) continue;
      labels_.insert(own);
      nestings_.insert({own, label_of(each.inside)});
    }
  }

  std::vector<std::string> add_all() {
    const std::size_t before = spec_.levels.size();
    for (const Symbol each : labels_) {
      if (!spec_.find_level(each.view())) add(each);
    }
    if (spec_.levels.size() == before) return std::move(notes_);
    add_default_names(spec_, nodes_);
    std::vector<std::string_view> all;
    for (const TopologyLevel& level : spec_.levels) all.push_back(level.label.view());
    notes_.insert(
        notes_.begin(),
        "topology \"" + spec_.name +
            "\" also gets the labels that workloads name, coarsest first: " + joined(all));
    return std::move(notes_);
  }

 private:
  Symbol label(std::size_t level) const { return spec_.levels[level].label; }
  bool lies_within(Symbol fine, Symbol coarse) const { return !crossing_of(fine, coarse, nodes_); }

  void add(Symbol added) {
    constexpr std::size_t kMostLevels = 16;
    if (spec_.levels.size() == kMostLevels)
      return notes_.push_back("topology \"" + spec_.name + "\" has no level " + added.str() +
                              ": a topology has at most 16 levels" + kNameTheLevels);
    std::vector<std::string> lacking;
    for (const NodeRecord& node : nodes_) {
      if (node.usable() && !node.labels.find(added)) lacking.push_back(node.name.str());
    }
    if (!lacking.empty()) notes_.push_back(missing_label_note(added.str(), lacking));
    const std::size_t at = position(added);
    spec_.levels.insert(spec_.levels.begin() + static_cast<std::ptrdiff_t>(at), {added, "", ""});
  }

  /// Returns true if the nodes of each domain of `level` have one value of the label, or all lack
  /// it.
  bool keeps_whole(Symbol added, Symbol level) const {
    std::unordered_map<Symbol, std::optional<Symbol>> values;
    for (const NodeRecord& node : nodes_) {
      const std::optional<Symbol> domain = node.labels.find(level), value = node.labels.find(added);
      if (!node.usable() || !domain) continue;
      values.emplace(*domain, value);
      if (values.at(*domain) != value) return false;
    }
    return true;
  }

  /// Below all levels that hold each value of the label whole, and below all that it must not cut.
  std::size_t position(Symbol added) {
    const std::size_t host = spec_.levels.size() - 1;
    std::size_t at = 0;
    while (at < host && lies_within(added, label(at))) ++at;
    for (std::size_t kept = host; kept-- > at;) {
      if (!is_nvlink_label(label(kept)) && !labels_.contains(label(kept))) continue;
      if (keeps_whole(added, label(kept))) continue;
      notes_.push_back(cut_note(added, label(at), nodes_));
      return kept + 1;
    }
    return position_among_equals(added, at);
  }

  /// Where labels divide the nodes alike, requests decide their order. Else the NVLink domain stays
  /// the finest.
  std::size_t position_among_equals(Symbol added, std::size_t lowest) const {
    std::size_t at = lowest;
    for (std::size_t above = lowest; above-- > 0;) {
      const Symbol other = label(above);
      if (nestings_.contains({added, other}) || !keeps_whole(added, other)) break;
      if (is_nvlink_label(other) || nestings_.contains({other, added})) at = above;
    }
    return at;
  }

  TopologySpec& spec_;
  const std::span<const NodeRecord> nodes_;
  std::set<Symbol, ByText> labels_;  // all that are named
  std::set<NamedLevel> nestings_;    // by labels
  std::vector<std::string> notes_;
};

}  // namespace

CarriedLabels carried_labels(std::span<const NodeRecord> nodes) {
  std::set<Symbol, ByText> labels;
  std::vector<bool> seen(Symbol::count() + 1);
  for (const NodeRecord& node : nodes) {
    if (!node.usable()) continue;
    for (const auto& [key, value] : node.labels) {
      if (!seen[key.id()]) labels.insert(key);
      seen[key.id()] = true;
    }
  }
  CarriedLabels carried;
  for (const Symbol label : labels) {
    carried[label] = label;
    if (const std::string alias = default_alias(label.view()); !alias.empty())
      carried.try_emplace(Symbol(alias), label);
  }
  return carried;
}

std::vector<std::string> add_named_levels(TopologySpec& derived, std::span<const NodeRecord> nodes,
                                          std::span<const NamedLevel> named) {
  const bool known = std::all_of(named.begin(), named.end(), [&](const NamedLevel& each) {
    return derived.find_level(each.name.view()).has_value();
  });
  if (known) return {};
  return LevelAdder(derived, nodes, named).add_all();
}

}  // namespace tessera::topology
