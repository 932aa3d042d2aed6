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
    // A node without the label of a level is of no use to any topology request.
    std::vector<std::string> lacking;
    bool any_has = false;
    for (const NodeRecord& node : nodes_) {
      if (!node.usable() || spec_.first_missing(node) >= 0) continue;
      if (node.labels.find(added)) {
        any_has = true;
      } else {
        lacking.push_back(node.name.str());
      }
    }
    if (const std::string why = objection(any_has, lacking); !why.empty())
      return notes_.push_back("topology \"" + spec_.name + "\" has no level " + added.str() + ": " +
                              why + kNameTheLevels);
    if (!lacking.empty()) {
      notes_.push_back(counted(std::ssize(lacking), "node", "nodes") + " without " + added.str() +
                       ", only for pods without a topology request: " + folded_names(lacking));
    }
    const std::size_t at = position(added);
    // Otherwise a node with this label, and none of the fabric, would count as half labelled.
    spec_.unlabelled = UnlabelledNodes::kKept;
    spec_.levels.insert(spec_.levels.begin() + static_cast<std::ptrdiff_t>(at), {added, "", ""});
  }

  /// Empty: the label can be a level.
  std::string objection(bool any_has, const std::vector<std::string>& lacking) const {
    constexpr std::size_t kMostLevels = 16;
    if (spec_.levels.size() == kMostLevels) return "a topology has at most 16 levels";
    if (!any_has) return "each node with this label lacks that of another level";
    for (const TopologyLevel& level : spec_.levels) {
      if (!lacking.empty() && is_nvlink_label(level.label) && labels_.contains(level.label))
        return "workloads that name " + level.label.str() +
               " would lose the nodes that lack it: " + folded_names(lacking);
    }
    return {};
  }

  /// Below all levels that hold each value of the label whole, and below all that it must not cut.
  std::size_t position(Symbol added) {
    const std::size_t host = spec_.levels.size() - 1;
    std::size_t at = 0;
    while (at < host && lies_within(added, label(at))) ++at;
    for (std::size_t kept = host; kept-- > at;) {
      if (!is_nvlink_label(label(kept)) && !labels_.contains(label(kept))) continue;
      if (lies_within(label(kept), added)) continue;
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
      if (nestings_.contains({added, other}) || !lies_within(other, added)) break;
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
