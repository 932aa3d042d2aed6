// SPDX-License-Identifier: Apache-2.0
// WantedSets: the device sets that claims and templates name, and which of them are counted. The
// choice does not depend on the order of the objects. A template that nothing uses keeps its place
// within the limits, but its sets are not counted.
#pragma once

#include <map>

#include "ingest/devices/records.h"
#include "topology/nodes/device_sets.h"

namespace tessera::ingest {

struct DeviceSet {
  /// A set with selectors becomes a resource of nodes once it is requested. A class always is one,
  /// because any container can ask for it by its implicit name.
  enum class Demand : std::uint8_t { kNone, kSome, kAll };

  std::shared_ptr<const DeviceClassObject> device_class;
  DeviceSelector selector = {};
  Demand demand = Demand::kNone;
  topology::Symbol resource = {};
  bool stands_for_subsets = false;  // Requests of this class have selectors beyond the limits.
  bool has_fractions = false;       // Several pods could share a ResourceClaim of this set.
  Counters capacity = {};           // ClaimObject::Request describes these two.
  std::shared_ptr<const DeviceConstraint> constraint = {};

  /// Returns what one device counts as.
  topology::Amounts counting() const {
    topology::Amounts amounts{{resource, 1}};
    if (has_fractions) amounts.set(topology::fraction_resource(resource), topology::kPartsOfDevice);
    return amounts;
  }
  bool may_match(std::string_view driver, const Device& device, FieldTrust trust) const {
    return !constraint && device_class->selector.may_match(driver, device.fields, trust) &&
           selector.may_match(driver, device.fields, trust);
  }
  /// Returns 0 if the device is certain to match. Otherwise, the result is equal for devices that
  /// either all match or all do not.
  std::uint64_t doubt_about(std::string_view driver, const Device& device) const {
    std::uint64_t hash = 0;
    for (const DeviceSelector* each : {&device_class->selector, &selector}) {
      if (each->is_undecided(driver, device.fields))
        hash += each->hash_of_inputs(driver, device.fields);
    }
    return hash;
  }
  /// Says why a selector fails on a device. The request sees only the devices of its class.
  std::string failure(std::string_view driver, const Device& device) const {
    if (constraint) return {};
    if (selector.empty()) return device_class->selector.failure(driver, device.fields);
    return device_class->selector.may_match(driver, device.fields)
               ? selector.failure(driver, device.fields)
               : "";
  }
};

using DeviceClasses = std::map<std::string, std::shared_ptr<const DeviceClassObject>>;

class WantedSets {
 public:
  /// These limit the sets with selectors. The namespaces take turns until the second is reached.
  static constexpr std::size_t kMostOfNamespace = 32, kMostInAll = 256;

  /// A claim has come (1) or gone (-1). Returns true if that may change choose().
  bool count(const ClaimObject& claim, int sign, bool is_used);
  /// The result also has a set without selectors for every class.
  std::map<DeviceSetKey, DeviceSet> choose(const DeviceClasses& classes) const;

 private:
  struct Wanted {
    ClaimObject::Request sample;
    std::int64_t requests = 0;
    std::int64_t named_claims = 0;
    std::int64_t uses = 0, uses_of_all = 0;  // These leave out the templates that nothing uses.
  };

  std::map<std::string, std::map<DeviceSetKey, Wanted>> by_namespace_;
};

}  // namespace tessera::ingest
