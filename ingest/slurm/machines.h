// SPDX-License-Identifier: Apache-2.0
// Machines: the nodes of a Site as nodes of the inventory, with partitions, features and
// topologies as their labels.
//
// A node of Kubernetes with the same hostname label, name or instance id is the same machine: it
// keeps its sizes and gets Slurm's labels and state.
#pragma once

#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "ingest/slurm/layouts.h"

namespace tessera::ingest::slurm {

/// The label that has Slurm's name of a node, where that is not its hostname label.
inline constexpr std::string_view kNameLabel = "slurm/name";
/// All nodes of Slurm have this label if Site::version is known.
inline constexpr std::string_view kVersionLabel = "slurm/version";
/// A node with this label is powered down, or is still powering up.
inline constexpr std::string_view kAsleepLabel = "slurm/asleep";

struct Machine {
  Symbol name;                               // Slurm's
  std::size_t position = 0;                  // in Inventory::nodes
  bool made = false;                         // Kubernetes does not know it
  std::vector<const NodeFacts*> facts = {};  // the best source first

  /// Null: no source says it.
  template <class T>
  const T* get(std::optional<T> NodeFacts::*field) const {
    for (const NodeFacts* each : facts) {
      if (each->*field) return &*(each->*field);
    }
    return nullptr;
  }
};

class Machines {
 public:
  /// Adds nodes and topologies. The nodes are sorted by name afterwards, and must stay so.
  explicit Machines(Site& site);

  /// Null: there is no such node.
  const Machine* find(Symbol name) const;
  topology::NodeRecord& node(const Machine& machine) const { return nodes_[machine.position]; }

  std::vector<Machine> all;  // of each node of the inventory
  std::vector<Layout> layouts;

 private:
  void index();
  void add_nodes();
  void describe(const Machine& machine) const;
  void join_partitions();
  void fill_flat_layouts();
  void add_topology(Layout& layout);

  Site& site_;
  std::vector<topology::NodeRecord>& nodes_;
  std::unordered_map<Symbol, std::size_t> positions_;  // by each name of a node
};

}  // namespace tessera::ingest::slurm
