// SPDX-License-Identifier: Apache-2.0
// ClusterObjects: the records of nodes and definitions, and what the engine was last told of them.
//
// One owner: ObjectStore. A change replaces one record. derive() settles the definitions as the
// loader does, and only if something that they depend on has changed. A node whose record stays
// the same (a heartbeat) gives no input.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "model/input.h"
#include "server/objects/family_reader.h"
#include "server/objects/node_samples.h"
#include "server/objects/unreadable_queues.h"

namespace tessera::live {

using NodePtr = std::shared_ptr<const topology::NodeRecord>;
using Nodes = std::map<topology::Symbol, NodePtr, topology::ByText>;
/// Copies, by name.
std::vector<topology::NodeRecord> records_of(const Nodes& nodes);

/// Which waiting gangs must be read anew.
struct Stale {
  bool all = false;
  bool trees = false;  // their queue chooses their topology
  std::set<std::string> namespaces;
  std::set<std::string> classes;                               // priority classes by name
  std::set<std::pair<std::string, std::string>> local_queues;  // trees that name them
  Ties claims;       // the objects that want these names, also bound pods
  Ties allocations;  // Only the pods that want these names are stale, and any() leaves them out.

  bool any() const {
    return all || trees || !namespaces.empty() || !claims.empty() || !classes.empty() ||
           !local_queues.empty();
  }
};

/// What differs from the last derive().
struct ClusterChanges {
  Nodes nodes;                                      // null: it is gone
  std::unordered_set<topology::Symbol> lost_hosts;  // hostnames of those that are gone
  /// The same, and those of the nodes whose health, taints or hostname have changed.
  std::unordered_set<topology::Symbol> changed_hosts;
  std::optional<core::Redefine> definitions;
  Stale stale;
};

class ClusterObjects {
 public:
  ClusterObjects();
  /// `assigns_nodes`: see assign_every_pod_a_node().
  void configure(std::shared_ptr<const config::Settings> settings, bool assigns_nodes = false);
  /// Names the kinds that define queues and cannot be listed. A change needs mark_claims() too.
  void set_unreadable(std::set<std::string> kinds) { unreadable_ = std::move(kinds); }
  /// If this is set, quota stays on while no queue exists.
  void expect_queues(bool expects);
  /// Has the waiting gangs and all objects with claims read again.
  void mark_claims();
  std::string unreadable_queue_of(const core::Workload& workload) const {
    return unreadable_queue(workload, read_.inventory, unreadable_);
  }

  /// Null: the node is gone.
  void set_node(topology::Symbol name, NodePtr record);
  /// False if the node would bring one kind of resource too many.
  bool has_room_for(const topology::NodeRecord& record);
  void set_definition(const Object& object, bool deleted);
  /// Does the same for a ResourceSlice that has been read.
  void set_slice(const std::string& name, ingest::SliceObject slice);
  /// Nodes offer the device sets of a claim template only once an object wants its claim_tie().
  void use_templates(const Ties& wanted);
  void use_all_templates();
  ClusterChanges derive();
  /// After derive(): the levels that all gangs name, sorted. Gives the new definitions if that
  /// changes a derived topology. How objects are read does not depend on it.
  std::optional<core::Redefine> name_levels(std::vector<topology::NamedLevel> named);
  const std::vector<topology::NamedLevel>& named_levels() const { return named_; }
  bool settled() const;
  bool has_default_priority_class() const;

  // As of the last derive().
  FamilyReader& reader() { return *reader_; }
  const Nodes& nodes() const { return labelled_ ? *labelled_ : nodes_; }
  /// The node with that hostname, preferably a usable one. Null: there is none.
  const topology::NodeRecord* node_of(topology::Symbol host) const;
  const std::shared_ptr<const core::Inventory>& definitions() const { return definitions_; }
  /// What is wrong with the definitions together, such as a circle of queues.
  const std::vector<Error>& faults() const { return faults_; }

 private:
  bool is_default_class(const std::string& name) const;

  void mark_claims_of(const std::string& name);
  bool set_devices(const Object& object, bool deleted);
  void settle_devices();
  NodePtr with_devices(topology::Symbol name, NodePtr bare);
  void follow_host(const NodePtr& old, const NodePtr& record, ClusterChanges& changes);
  void move_nodes(ClusterChanges& changes);
  void follow_features(const NodePtr& old, const NodePtr& record);
  bool caps_flavors() const;
  void redefine(bool labels_nodes, ClusterChanges& changes);
  bool lacks_named_level() const;
  std::optional<core::Redefine> publish_definitions();

  std::shared_ptr<const config::Settings> settings_;
  Nodes nodes_, changed_nodes_;
  std::optional<Nodes> labelled_;  // by HyperNodes, if there are any
  /// Names by hostname, of the nodes whose name is not their hostname.
  std::unordered_multimap<topology::Symbol, topology::Symbol> names_;
  const std::shared_ptr<ingest::DeviceIndex> devices_;
  /// These are namespaces and names, by claim_tie().
  std::unordered_map<std::uint64_t, std::pair<std::string, std::string>> unused_templates_;
  bool has_new_rules_ = false;  // Jobs may name other templates than when they were probed.
  Nodes bare_;                  // These are the nodes that have slices, as they were read.
  NodeSamples samples_;         // of nodes_
  ingest::ReadContext read_;    // definitions as they were read
  std::map<decltype(ingest::Shelf::remove), std::vector<std::string>>
      keys_;  // of each list's records
  bool assigns_nodes_ = false, expects_queues_ = false, redefines_ = false;
  std::int64_t declaring_nodes_ = 0;  // This many nodes declare features.
  bool needs_all_nodes_ = false;      // the definitions were not settled on the samples
  NodeSamples::By samples_by_ = NodeSamples::By::kSort;
  std::vector<topology::NamedLevel> named_;
  topology::CarriedLabels further_levels_;  // as of ReadContext
  /// The definitions without the levels that gangs add to a derived topology.
  std::shared_ptr<const core::Inventory> settled_ = std::make_shared<core::Inventory>();
  std::set<std::string> unreadable_;
  Stale stale_;
  std::unique_ptr<FamilyReader> reader_;
  std::shared_ptr<const core::Inventory> definitions_ = settled_;
  std::vector<Error> faults_;
};

}  // namespace tessera::live
