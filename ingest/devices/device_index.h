// SPDX-License-Identifier: Apache-2.0
// Start here. DeviceIndex: the devices of all nodes, the sets that each belongs to, and the claim
// that has it (docs/internals/devices.md). It has one owner.
//
// Selectors are evaluated only in settle(), for the nodes and sets that have changed. All answers
// are valid after settle(), and depend only on the objects that exist and the templates in use.
#pragma once

#include <functional>
#include <unordered_map>

#include "ingest/devices/catalog.h"
#include "ingest/devices/counter_room.h"
#include "ingest/devices/overlaps.h"
#include "ingest/devices/wanted_sets.h"

namespace tessera::ingest {

class DeviceIndex {
 public:
  using Name = std::pair<std::string, std::string>;  // This is a namespace and a name.
  struct Changes {
    std::set<std::string> nodes;  // These may offer something else.
    std::set<Name> claims;        // These may use something else.
  };

  DeviceIndex() = default;
  DeviceIndex(const DeviceIndex&) = delete;
  DeviceIndex& operator=(const DeviceIndex&) = delete;

  void configure(const config::ResourceRules& rules);
  /// Each of these adds or replaces the object of that name, or removes it if there is no record.
  void set_class(const std::string& name, std::optional<DeviceClassObject> record);
  void set_slice(const std::string& name, std::optional<SliceObject> record);
  void set_rule(const std::string& name, std::optional<TaintRuleObject> record);
  void set_template(const Name& name, std::optional<ClaimObject> record);
  void set_claim(const Name& name, std::optional<ClaimObject> record);
  /// The sets of a template are counted from this call until the template is removed.
  void use_template(const Name& name);
  /// Uses the templates that would give nodes this resource.
  void use_resource(topology::Symbol resource);
  bool has_unused_template(const Name& name) const { return unused_templates_.contains(name); }

  bool is_settled() const {
    return !has_other_sets_ && changes_.nodes.empty() && changes_.claims.empty();
  }
  Changes settle();

  DeviceCatalog catalog() const;
  bool has_slices(const std::string& node) const { return nodes_.contains(node); }
  /// Returns true if a DeviceClass offers its devices to containers under this name.
  bool is_extended_resource(std::string_view resource) const;
  /// Adds the resources and labels that the node has because of its slices.
  void equip(topology::NodeRecord& node) const;
  /// Returns null if there is no such ResourceClaim.
  const ClaimObject* find_claim(const Name& name) const;
  std::set<Name> claims_on(const std::string& node) const;
  /// Counts the allocated devices of a claim, in every set that has them.
  DeviceUse use_of(const ClaimObject& claim) const;

 private:
  struct CountedSet : DeviceSet {
    std::map<std::int64_t, std::int64_t> nodes_by_size = {};
    // These are numbers of devices.
    std::int64_t devices = 0, other_than_gpus = 0, uncountable = 0;
    std::map<std::string, std::int64_t> failures = {};  // They are by why a selector fails.
    std::map<std::uint64_t, std::int64_t> doubts = {};  // They are by doubt_about().
    /// They are by counter_resource(), and by how much of it a request takes with the device.
    std::map<topology::Symbol, std::map<std::int64_t, std::int64_t>, topology::ByText> takers = {};

    DeviceCatalog::Doubt doubt() const;
    /// Returns what a request takes of the counters with any device.
    topology::Amounts least_counters() const;
  };
  using Sets = std::vector<CountedSet*>;
  /// A device of the newest generation of its pool.
  struct Entry {
    const SliceObject* slice;
    const Device* device;
    bool is_offered = true;
    Sets sets = {};
    Sets possible_sets = {};  // It may be in these when its pod has given it back.
    Sets failing_sets = {};   // A selector of these fails on it.

    bool is_gpu() const { return slice->driver == kGpuDriver && device->is_ordinary; }
  };
  struct Node {
    std::map<std::string, SliceObject> slices;
    std::vector<Entry> entries;  // They are empty from a change until settle().
  };

  void replace(std::map<Name, ClaimObject>& all, const Name& name,
               std::optional<ClaimObject> record, bool is_used);
  void note_allocation(const Name& name, bool holds);
  void mark(const std::string& node);
  void follow_sets();
  void mark_others_of_pool(const SliceObject& slice);
  void list_entries(Node& node) const;
  bool is_pool_complete(const Node& node, const SliceObject& slice) const;
  /// Returns what the allocated devices leave.
  CounterRoom counter_room(const Node& node) const;
  void limit_by_counters(const Node& node, topology::Amounts& offered) const;
  void classify(Entry& entry, const Sets& sets) const;
  void count(const Node& node, int sign);
  static void count_in_set(const Entry& entry, CountedSet& set, int sign);
  bool is_countable(const DeviceSetKey& key) const;
  void add_overlaps(DeviceCatalog& catalog) const;

  topology::Amounts counters_of(const Node& node) const;
  /// Only the devices of the claims for which `is_taken` holds count as allocated.
  std::int64_t claims_served(const Node& node, const DeviceConstraint& constraint,
                             const std::function<bool(const ClaimObject&)>& is_taken) const;
  void add_constraints_broken(const ClaimObject& claim, DeviceUse& use) const;
  std::vector<std::string> nodes_of_pool(const std::string& pool,
                                         std::size_t most = SIZE_MAX) const;
  const Entry* find_entry(const ClaimObject::Allocated& device) const;
  const ClaimObject* holder_of(const Entry& entry) const;
  std::vector<const CountedSet*> sets_of(const ClaimObject::Request* request) const;
  topology::Amounts resources_of(const CountedSet& set) const;
  topology::Amounts resources_of(const Entry& entry) const;
  topology::Amounts unions_of(const Entry& entry) const;

  config::ResourceRules rules_;
  DeviceClasses classes_;
  std::map<std::string, TaintRuleObject> taint_rules_;
  std::map<Name, ClaimObject> claims_, templates_;
  std::set<Name> unused_templates_;
  WantedSets wanted_;
  SetOverlaps overlaps_;
  std::map<DeviceSetKey, CountedSet> sets_;
  std::unordered_map<std::string, Node> nodes_;
  // The texts of these two are those of the slices in `nodes_`.
  std::unordered_map<std::string_view, const SliceObject*> slices_;
  std::multiset<std::pair<std::string_view, std::string_view>>
      pools_;  // Each slice adds its pool and node.
  std::map<std::string, std::int64_t> slices_of_driver_;
  std::set<std::pair<std::string, Name>> holders_;  // Each has the path of a device, and a claim.
  Changes changes_;
  bool has_other_sets_ = false;
};

}  // namespace tessera::ingest
