// SPDX-License-Identifier: Apache-2.0
#include "topology/derive.h"

#include <algorithm>
#include <array>
#include <map>
#include <unordered_map>
#include <utility>

#include "topology/topology_graph.h"

namespace tessera::topology {
namespace {

constexpr std::string_view kRegion = "topology.kubernetes.io/region";
constexpr std::string_view kZone = "topology.kubernetes.io/zone";
constexpr std::string_view kClique = "nvidia.com/gpu.clique";
constexpr std::string_view kAccelerator = "network.topology.nvidia.com/accelerator";
constexpr std::size_t kNamesInNote = 10;

/// The labels of one source. Labels of two sources are never mixed.
struct Family {
  std::string_view name;
  std::vector<std::string_view> fabric;  // coarsest first
  std::string_view nvlink;               // label of the NVLink domain; empty: none
  bool ordered = true;                   // false: `fabric` is ordered by refinement
};

/// Ties go to the earlier family. OKE nodes carry both families of Oracle; the RDMA labels say
/// more.
const std::vector<Family>& families() {
  static const std::vector<Family> kTable = {
      {"topograph",
       {"fabric.topograph.run/tier-5", "fabric.topograph.run/tier-4", "fabric.topograph.run/tier-3",
        "fabric.topograph.run/tier-2", "fabric.topograph.run/tier-1",
        "fabric.topograph.run/tier-0"},
       "accelerator.topograph.run/domain"},
      {"network.topology.nvidia.com",
       {"network.topology.nvidia.com/datacenter", "network.topology.nvidia.com/core",
        "network.topology.nvidia.com/spine", "network.topology.nvidia.com/block",
        "network.topology.nvidia.com/leaf"},
       kAccelerator},
      {"AWS",
       {"topology.k8s.aws/network-node-layer-1", "topology.k8s.aws/network-node-layer-2",
        "topology.k8s.aws/network-node-layer-3", "topology.k8s.aws/network-node-layer-4"},
       "topology.k8s.aws/ultraserver-id"},
      // gce-topology-host names the machine below the node, so it is no level between clique and
      // node.
      {"GKE", {"cloud.google.com/gce-topology-block"}, "cloud.google.com/gce-topology-subblock"},
      {"OCI RDMA",
       {"oci.oraclecloud.com/rdma.hpc_island_id", "oci.oraclecloud.com/rdma.network_block_id",
        "oci.oraclecloud.com/rdma.local_block_id"},
       ""},
      {"OCI host",
       {"oci.oraclecloud.com/host.network_block_id", "oci.oraclecloud.com/host.rack_id"},
       ""},
      {"CoreWeave backend",
       {"backend.coreweave.cloud/fabric", "backend.coreweave.cloud/superpod",
        "backend.coreweave.cloud/leafgroup"},
       "ds.coreweave.com/nvlink.domain",
       false},
      {"CoreWeave ib",
       {"ib.coreweave.cloud/fabric", "ib.coreweave.cloud/superpod", "ib.coreweave.cloud/leafgroup"},
       "ds.coreweave.com/nvlink.domain",
       false},
  };
  return kTable;
}

std::vector<const NodeRecord*> usable_nodes(std::span<const NodeRecord> nodes) {
  std::vector<const NodeRecord*> usable;
  for (const NodeRecord& node : nodes) {
    if (node.usable()) usable.push_back(&node);
  }
  return usable;
}

/// How many nodes carry at least one of the labels. A label that no node has is not interned, so
/// Symbol::find() does not know it.
std::size_t count_with_any(const std::vector<const NodeRecord*>& nodes,
                           const std::vector<std::string_view>& labels) {
  std::vector<Symbol> known;
  for (const std::string_view label : labels) {
    if (const Symbol symbol = Symbol::find(label); !symbol.empty()) known.push_back(symbol);
  }
  if (known.empty()) return 0;
  const auto count = std::count_if(nodes.begin(), nodes.end(), [&](const NodeRecord* node) {
    return std::any_of(known.begin(), known.end(),
                       [&](Symbol label) { return node->labels.find(label).has_value(); });
  });
  return static_cast<std::size_t>(count);
}

bool any_has(const std::vector<const NodeRecord*>& nodes, std::string_view label) {
  const Symbol symbol = Symbol::find(label);
  return !symbol.empty() && std::any_of(nodes.begin(), nodes.end(), [&](const NodeRecord* node) {
    return node->labels.find(symbol).has_value();
  });
}

struct FamilyChoice {
  const Family* family = nullptr;  // none: no node has a fabric or NVLink label of any family
  std::size_t nodes = 0;
  std::vector<std::string> passed_over;  // "AWS on 3 nodes"
};

/// The family whose fabric labels are on the most nodes. If no node has a fabric label: the family
/// whose NVLink label is on the most nodes.
FamilyChoice choose_family(const std::vector<const NodeRecord*>& nodes) {
  FamilyChoice choice;
  std::vector<std::size_t> counts;
  for (const Family& family : families()) counts.push_back(count_with_any(nodes, family.fabric));
  if (std::all_of(counts.begin(), counts.end(), [](std::size_t count) { return count == 0; })) {
    counts.clear();
    for (const Family& family : families()) {
      counts.push_back(count_with_any(nodes, {family.nvlink}));
    }
  }
  const auto best = std::max_element(counts.begin(), counts.end());
  if (*best == 0) return choice;
  choice.family = &families()[static_cast<std::size_t>(best - counts.begin())];
  choice.nodes = *best;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    if (counts[i] == 0 || &families()[i] == choice.family) continue;
    choice.passed_over.push_back(std::string(families()[i].name) + " on " +
                                 std::to_string(counts[i]));
  }
  return choice;
}

std::vector<Symbol> level_labels(const std::vector<const NodeRecord*>& usable,
                                 std::span<const NodeRecord> nodes, const Family* family,
                                 std::vector<std::string>& notes) {
  std::vector<Symbol> labels;
  const auto keep = [&](std::string_view label) {
    const bool kept = any_has(usable, label);
    if (kept) labels.emplace_back(label);
    return kept;
  };
  keep(kRegion);
  keep(kZone);
  if (family != nullptr) {
    const std::size_t begin = labels.size();
    for (const std::string_view label : family->fabric) keep(label);
    if (!family->ordered) {
      const auto fabric = labels.begin() + static_cast<std::ptrdiff_t>(begin);
      const auto ordered = order_by_refinement({fabric, labels.end()}, nodes);
      if (ordered) {
        std::copy(ordered->begin(), ordered->end(), fabric);
      } else {
        notes.push_back(ordered.error().message);
      }
    }
  }
  if (!keep(kClique) && family != nullptr) keep(family->nvlink);
  labels.push_back(hostname_label());
  return labels;
}

std::string join(const std::vector<std::string>& texts) {
  std::string joined;
  for (const std::string& text : texts) joined += (joined.empty() ? "" : ", ") + text;
  return joined;
}

std::string counted_nodes(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " node" : " nodes");
}

bool is_fabric_label(Symbol label) {
  return std::any_of(families().begin(), families().end(), [&](const Family& family) {
    return std::find(family.fabric.begin(), family.fabric.end(), label.view()) !=
           family.fabric.end();
  });
}

/// Drops the switches that would cut an NVLink domain, and returns the notes. Zones and regions
/// stay: NVLink does not reach that far, so the value stands for two domains.
std::vector<std::string> keep_nvlink_whole(std::vector<Symbol>& labels,
                                           std::span<const NodeRecord> nodes) {
  std::vector<std::string> notes;
  const auto found = std::find_if(labels.begin(), labels.end(), is_nvlink_label);
  if (found == labels.end()) return notes;
  const Symbol nvlink = *found;
  for (const Symbol above : std::vector(labels.begin(), found)) {
    const std::optional<std::string> crossing = crossing_of(nvlink, above, nodes);
    if (!crossing) continue;
    if (is_fabric_label(above)) {
      std::erase(labels, above);
      notes.push_back(above.str() +
                      " would cut an NVLink domain and is no level above it: " + *crossing);
    } else {
      notes.push_back(cut_note(nvlink, above, nodes));
    }
  }
  return notes;
}

/// Returns true if each zone is one NVLink domain, and a domain of `fabric` has several of them.
bool spans_rack_zones(Symbol fabric, Symbol nvlink, const std::vector<const NodeRecord*>& nodes) {
  const Symbol zone_label = Symbol::find(kZone);
  std::unordered_map<Symbol, Symbol> rack_of_zone, rack_of_switch;
  bool spans = false;
  for (const NodeRecord* node : nodes) {
    const auto zone = node->labels.find(zone_label), rack = node->labels.find(nvlink),
               above = node->labels.find(fabric);
    if (!zone || !rack || !above) continue;
    rack_of_zone.emplace(*zone, *rack);
    rack_of_switch.emplace(*above, *rack);
    if (rack_of_zone.at(*zone) != *rack) return false;
    spans = spans || rack_of_switch.at(*above) != *rack;
  }
  return spans;
}

/// Some clouds make each rack a zone. That level must not cut the switches above the racks.
void move_zone_below_switches(std::vector<Symbol>& labels,
                              const std::vector<const NodeRecord*>& nodes) {
  const auto zone = std::find(labels.begin(), labels.end(), Symbol::find(kZone));
  const auto nvlink = std::find_if(zone, labels.end(), is_nvlink_label);
  if (nvlink == labels.end()) return;
  if (std::any_of(zone + 1, nvlink,
                  [&](Symbol each) { return spans_rack_zones(each, *nvlink, nodes); }))
    std::rotate(zone, zone + 1, nvlink);
}

void add_notes(DerivedTopology& derived, const FamilyChoice& choice,
               std::span<const NodeRecord> nodes) {
  std::vector<std::string> levels;
  for (const TopologyLevel& level : derived.spec.levels) levels.push_back(level.label.str());
  std::string first =
      "topology \"default\" is derived from node labels, coarsest first: " + join(levels);
  if (choice.family != nullptr) {
    first += "; fabric labels of " + std::string(choice.family->name) + " (on " +
             counted_nodes(choice.nodes) + ")";
    if (!choice.passed_over.empty()) first += ", not of " + join(choice.passed_over);
  }
  derived.notes.push_back(first);

  std::map<std::string, std::vector<std::string>> by_missing_labels;
  for (const NodeRecord* node : usable_nodes(nodes)) {
    std::vector<std::string> missing;
    for (std::size_t level = 0; level + 1 < levels.size(); ++level) {
      if (!node->labels.find(derived.spec.levels[level].label)) missing.push_back(levels[level]);
    }
    if (!missing.empty()) by_missing_labels[join(missing)].push_back(node->name.str());
  }
  for (const auto& [missing, names] : by_missing_labels)
    derived.notes.push_back(missing_label_note(missing, names));
}

}  // namespace

DerivedTopology derive_topology(std::span<const NodeRecord> nodes) {
  const std::vector<const NodeRecord*> usable = usable_nodes(nodes);
  const FamilyChoice choice = choose_family(usable);
  std::vector<std::string> cuts;
  std::vector<Symbol> labels = level_labels(usable, nodes, choice.family, cuts);
  for (std::string& note : keep_nvlink_whole(labels, nodes)) cuts.push_back(std::move(note));
  move_zone_below_switches(labels, usable);

  DerivedTopology derived;
  derived.spec.name = "default";
  derived.spec.unlabelled = UnlabelledNodes::kKept;
  derived.spec.derived = true;
  for (const Symbol label : labels) derived.spec.levels.push_back({label, "", ""});
  add_default_names(derived.spec, nodes);
  add_notes(derived, choice, nodes);
  derived.notes.insert(derived.notes.end(), cuts.begin(), cuts.end());
  return derived;
}

std::vector<Symbol> nesting_keys(const Labels& labels) {
  std::vector<Symbol> nvlink, all;
  for (const auto& [key, value] : labels) {
    if (is_nvlink_label(key)) nvlink.push_back(key);
    if (is_fabric_label(key)) all.push_back(key);
  }
  if (nvlink.empty() || all.empty()) return {};
  all.insert(all.end(), nvlink.begin(), nvlink.end());
  if (const Symbol zone = Symbol::find(kZone); labels.find(zone)) all.push_back(zone);
  return all;
}

bool derives_from_samples(std::span<const NodeRecord> nodes) {
  const FamilyChoice choice = choose_family(usable_nodes(nodes));
  return choice.family == nullptr || (choice.family->ordered && choice.passed_over.empty());
}

Symbol clique_label() {
  static const Symbol kLabel(kClique);
  return kLabel;
}

bool is_nvlink_label(Symbol label) {
  return label.view() == kClique ||
         std::any_of(families().begin(), families().end(),
                     [&](const Family& family) { return family.nvlink == label.view(); });
}

std::optional<Symbol> nvlink_level(const TopologySpec& topology) {
  std::optional<Symbol> found;
  for (const TopologyLevel& level : topology.levels) {
    if (level.label.view() == kClique) return level.label;
    if (level.alias == "rack" || default_alias(level.label.view()) == "rack") found = level.label;
  }
  return found;
}

int rack_level(const TopologySpec& topology) {
  const int last = static_cast<int>(topology.levels.size()) - (topology.host_level() ? 2 : 1);
  const std::optional<Symbol> label = nvlink_level(topology);
  return label ? std::min(last, topology.find_level(label->view()).value_or(last)) : last;
}

std::string cut_note(Symbol label, Symbol above, std::span<const NodeRecord> nodes) {
  return "a domain of " + label.str() +
         " counts as several: " + crossing_of(label, above, nodes).value_or("") + kNameTheLevels;
}

std::string missing_label_note(const std::string& labels, const std::vector<std::string>& nodes) {
  return counted_nodes(nodes.size()) + " without " + labels +
         ", closed to pods that require such a level: " + folded_names(nodes);
}

std::string folded_names(const std::vector<std::string>& names) {
  if (names.size() <= kNamesInNote) return join(names);
  const auto end = names.begin() + static_cast<std::ptrdiff_t>(kNamesInNote);
  return join({names.begin(), end}) + " and " + std::to_string(names.size() - kNamesInNote) +
         " more";
}

std::string default_alias(std::string_view label) {
  using Pair = std::pair<std::string_view, std::string_view>;
  static constexpr auto kAliases = std::to_array<Pair>({
      {kRegion, "region"},
      {kZone, "zone"},
      {kClique, "rack"},
      {"kubernetes.io/hostname", "host"},
      {"fabric.topograph.run/tier-2", "core"},
      {"fabric.topograph.run/tier-1", "spine"},
      {"fabric.topograph.run/tier-0", "leaf"},
      {"accelerator.topograph.run/domain", "rack"},
      {"network.topology.nvidia.com/datacenter", "datacenter"},
      {"network.topology.nvidia.com/core", "core"},
      {"network.topology.nvidia.com/spine", "spine"},
      {"network.topology.nvidia.com/block", "block"},
      {"network.topology.nvidia.com/leaf", "leaf"},
      {kAccelerator, "rack"},
      {"topology.k8s.aws/network-node-layer-1", "layer-1"},
      {"topology.k8s.aws/network-node-layer-2", "layer-2"},
      {"topology.k8s.aws/network-node-layer-3", "layer-3"},
      {"topology.k8s.aws/network-node-layer-4", "layer-4"},
      {"topology.k8s.aws/ultraserver-id", "rack"},
      {"cloud.google.com/gce-topology-block", "block"},
      {"cloud.google.com/gce-topology-subblock", "rack"},
      {"oci.oraclecloud.com/rdma.hpc_island_id", "island"},
      {"oci.oraclecloud.com/rdma.network_block_id", "block"},
      {"oci.oraclecloud.com/rdma.local_block_id", "local-block"},
      {"oci.oraclecloud.com/host.network_block_id", "block"},
      {"oci.oraclecloud.com/host.rack_id", "rack"},
      {"ds.coreweave.com/nvlink.domain", "rack"},
      {"backend.coreweave.cloud/fabric", "fabric"},
      {"backend.coreweave.cloud/superpod", "superpod"},
      {"backend.coreweave.cloud/leafgroup", "leafgroup"},
      {"ib.coreweave.cloud/fabric", "fabric"},
      {"ib.coreweave.cloud/superpod", "superpod"},
      {"ib.coreweave.cloud/leafgroup", "leafgroup"},
      {"cloud.provider.com/topology-block", "block"},
      {"cloud.provider.com/topology-rack", "rack"},
  });
  const auto found = std::find_if(kAliases.begin(), kAliases.end(),
                                  [&](const auto& pair) { return pair.first == label; });
  return found == kAliases.end() ? std::string() : std::string(found->second);
}

void add_default_names(TopologySpec& topology, std::span<const NodeRecord> nodes) {
  const auto taken = [&](std::string_view alias) {
    return std::any_of(topology.levels.begin(), topology.levels.end(),
                       [&](const TopologyLevel& level) { return level.alias == alias; });
  };
  for (auto level = topology.levels.rbegin(); level != topology.levels.rend(); ++level) {
    if (const std::string alias = default_alias(level->label.view());
        level->alias.empty() && !alias.empty() && !taken(alias)) {
      level->alias = alias;
    }
    if (level->display.empty() && level->label.view() == kClique) {
      const Symbol accelerator = Symbol::find(kAccelerator);
      const bool carried = !accelerator.empty() &&
                           std::any_of(nodes.begin(), nodes.end(), [&](const NodeRecord& node) {
                             return node.labels.find(accelerator).has_value();
                           });
      if (carried) level->display = kAccelerator;
    }
  }
}

}  // namespace tessera::topology
