// SPDX-License-Identifier: Apache-2.0
// ClusterObjects: the records of nodes and definitions, and what the engine was last told of them.
//
// One owner: LiveObjects. A change replaces one record. derive() settles the definitions as the
// loader does, and only if something that they depend on has changed. A node whose record stays
// the same (a heartbeat) gives no input.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "actors/records/input.h"
#include "ingest/live/family_reader.h"

namespace tessera::live {

/// Which waiting gangs must be read anew.
struct Stale {
  bool all = false;
  bool trees = false;  // their queue chooses their topology
  std::set<std::string> namespaces;

  bool any() const { return all || trees || !namespaces.empty(); }
};

class ClusterObjects {
 public:
  ClusterObjects();
  void configure(std::shared_ptr<const config::Settings> settings);

  /// Nothing: the node is gone.
  void set_node(topology::Symbol name, std::optional<topology::NodeRecord> record);
  /// False if the node would bring one kind of resource too many.
  bool has_room_for(const topology::NodeRecord& record);
  void set_definition(const Object& object, bool deleted);
  /// Appends NodeUpdate, NodeDelete and at most one Redefine.
  Stale derive(std::vector<core::Input>& inputs);
  /// Hostnames of the nodes that derive() has deleted since the last call.
  std::unordered_set<topology::Symbol> take_lost_hosts() { return std::exchange(lost_hosts_, {}); }
  bool settled() const { return changed_nodes_.empty() && !redefines_; }

  // As of the last derive().
  FamilyReader& reader() { return *reader_; }
  const std::vector<topology::NodeRecord>& nodes() const { return labelled_ ? *labelled_ : nodes_; }
  const std::shared_ptr<const core::Inventory>& definitions() const { return definitions_; }
  /// What is wrong with the definitions together, such as a circle of queues.
  const std::vector<Error>& faults() const { return faults_; }

 private:
  void move_nodes(std::vector<core::Input>& inputs);
  void redefine(std::vector<core::Input>& inputs);

  std::shared_ptr<const config::Settings> settings_;
  std::vector<topology::NodeRecord> nodes_;                    // by name
  std::optional<std::vector<topology::NodeRecord>> labelled_;  // by HyperNodes, if there are any
  std::map<topology::Symbol, std::optional<topology::NodeRecord>, topology::ByText> changed_nodes_;
  ingest::ReadContext read_;  // definitions as they were read
  std::map<decltype(ingest::Shelf::remove), std::vector<std::string>>
      keys_;  // of each list's records
  bool redefines_ = false, follows_nodes_ = false;
  Stale stale_;
  std::unordered_set<topology::Symbol> lost_hosts_;
  std::unique_ptr<FamilyReader> reader_;
  std::shared_ptr<const core::Inventory> definitions_ = std::make_shared<core::Inventory>();
  std::vector<Error> faults_;
};

}  // namespace tessera::live
