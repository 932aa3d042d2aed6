// SPDX-License-Identifier: Apache-2.0
// DeviceCatalog: what the requests of a claim amount to before they are allocated. It is a small
// value that DeviceIndex makes, and it changes only when such an amount does.
#pragma once

#include <map>
#include <set>

#include "config/resource_rules.h"
#include "ingest/devices/records.h"
#include "topology/nodes/node_filter.h"

namespace tessera::ingest {

/// Phrases of Workload::not_honoured that begin with these make a waiting gang Invalid.
inline constexpr const char *kUnevaluatedTermPhrase = "a term outside Tessera's subset of CEL",
                            *kTooManySelectorsPhrase = "a selector or constraint beyond the limit";

/// What claims use of a node, and which part of that counts against quota.
struct DeviceUse {
  topology::Amounts room = {}, quota = {};
  std::set<std::string> drivers = {};   // The node must publish a device of each.
  std::vector<NodeTerms> reaches = {};  // Allocated claims hold the pod to these nodes.

  void add(const DeviceUse& other);
};

struct DeviceCatalog {
  /// How a set's selectors fare on its devices.
  enum class Doubt : std::uint8_t {
    kNone,
    kSameForAll,  // They cannot be evaluated, but the devices do not differ in what they read.
    kByDevice,
  };

  struct Set {
    topology::Symbol resource;
    std::string extended_resource;
    bool has_only_gpus = false;
    Doubt doubt = Doubt::kNone;
    /// These are the fewest and the most devices on a node that has any. They are 0 unless some
    /// request takes all of them.
    std::int64_t least = 0, most = 0;
    std::string failure = {};  // This says why its selector fails on a device.
    bool stands_for_subsets = false, has_fractions = false;  // DeviceSet describes these.
    topology::Amounts further = {};  // Each of its devices also uses these, whichever it is.
    friend bool operator==(const Set&, const Set&) = default;
  };

  std::map<DeviceSetKey, Set> sets;  // A set that cannot be counted by node is absent.
  std::set<std::string> drivers;     // These have published a ResourceSlice.
  std::vector<std::string> classes;  // These are all DeviceClasses.
  /// Slices offer these resources to claims, but no class makes them available to containers.
  std::set<std::string> only_for_claims;

  /// Returns the part of each of the pods that share the claim. Adds to `ignored` what it could not
  /// honor.
  DeviceUse use_of(const ClaimObject::Request& request, const config::ResourceRules& rules,
                   std::vector<std::string>& ignored, std::int64_t pods = 1) const;
  /// Returns true if a request of the claim is for devices that belong to one node.
  bool is_on_one_node(const ClaimObject& claim) const;
  /// Removes the implicit names of classes from a request, and returns what they ask for. The name
  /// of a class that does not exist stays, and no node has it.
  DeviceUse take_implicit(topology::Amounts& request, const config::ResourceRules& rules,
                          std::vector<std::string>& ignored) const;
  /// Keeps a pod from the nodes that have its amounts, but not in the form in which it asks.
  void restrict(const topology::Amounts& of_containers, const DeviceUse& claims,
                topology::NodeFilter& filter) const;

  friend bool operator==(const DeviceCatalog&, const DeviceCatalog&) = default;
};

/// Returns what one device uses of the resources that stand for the set.
topology::Amounts one_of(const DeviceCatalog::Set& set);

/// Lets the filter pass only nodes that also match one of the terms.
void require_one_of(const NodeTerms& terms, topology::NodeFilter& filter);

/// Tessera's record of a node has this label. It is never written to a Node or a pod.
std::string driver_label(std::string_view driver);
inline constexpr std::string_view kDeviceLabelValue = "available";

/// Returns 1 of each resource whose quota a device uses that is claimed through this class.
topology::Amounts quota_of_device(const config::ResourceRules& rules, std::string_view device_class,
                                  bool is_gpu);

}  // namespace tessera::ingest
