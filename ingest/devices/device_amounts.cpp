// SPDX-License-Identifier: Apache-2.0
// The members of DeviceIndex that turn devices into amounts of resources: what a node offers, and
// what an allocated claim uses.
#include <algorithm>
#include <ranges>

#include "ingest/devices/constraints.h"
#include "ingest/devices/device_index.h"
#include "topology/nodes/device_sets.h"

namespace tessera::ingest {
namespace {

using topology::Amounts;
using topology::Symbol;

/// Returns how many requests for this capacity a shared device serves.
std::int64_t claims_of_shared_device(const Device& device, const Counters& capacity) {
  std::int64_t claims = 1024;  // Any number can have a device of which they use nothing.
  for (const auto& [name, amount] : capacity) {
    const auto own = std::ranges::find(device.capacities, name, &Counters::value_type::first);
    if (amount > 0 && own != device.capacities.end())
      claims = std::min(claims, own->second / amount);
  }
  return claims;
}

}  // namespace

Amounts DeviceIndex::counters_of(const Node& node) const {
  std::map<std::string_view, std::int64_t> newest;  // These are generations, by pool.
  for (const auto& [name, slice] : node.slices)
    newest[slice.pool] =
        std::max(newest[slice.pool], slice.counters.empty() ? 0 : slice.generation);
  Amounts all;
  for (const auto& [name, slice] : node.slices) {
    if (slice.generation == newest[slice.pool])
      all.add(counter_amounts(slice.driver, slice.counters));
  }
  for (const Entry& entry : node.entries) {
    if (entry.is_offered) all.add(counter_amounts(entry.slice->driver, entry.device->capacities));
  }
  return all;
}

std::int64_t DeviceIndex::claims_served(
    const Node& node, const DeviceConstraint& constraint,
    const std::function<bool(const ClaimObject&)>& is_taken) const {
  std::vector<DeviceCandidate> devices;
  for (const Entry& entry : node.entries) {
    const ClaimObject* holder = entry.device->is_shared ? nullptr : holder_of(entry);
    if (!entry.is_offered || (holder != nullptr && is_taken(*holder))) continue;
    DeviceCandidate& own = devices.emplace_back(entry.slice->driver, entry.device);
    for (const DeviceConstraint::Part& part : constraint.parts) {
      const auto set = sets_.find(part.set);
      own.serves.push_back(set != sets_.end() && std::ranges::contains(entry.sets, &set->second));
    }
  }
  return ingest::claims_served(constraint, devices);
}

/// A node offers the claims that it would serve if it were idle, so that a gang can preempt for
/// them. Each allocated claim uses those that are lost to it, after the claims with earlier names.
void DeviceIndex::add_constraints_broken(const ClaimObject& claim, DeviceUse& use) const {
  const Entry* first = claim.devices.empty() ? nullptr : find_entry(claim.devices[0]);
  if (first == nullptr || first->slice->node.empty()) return;
  const Node& node = nodes_.at(first->slice->node);
  for (const auto& [key, set] : sets_) {
    if (!set.constraint) continue;
    const auto is_earlier = [&](const ClaimObject& each) { return each.key() < claim.key(); };
    const auto is_no_later = [&](const ClaimObject& each) { return each.key() <= claim.key(); };
    const std::int64_t lost = claims_served(node, *set.constraint, is_earlier) -
                              claims_served(node, *set.constraint, is_no_later);
    if (lost > 0) use.room.add(resources_of(set).times(lost));
  }
}

/// Free devices of one set can exclude each other. The smallest are taken first, which may still
/// find fewer than the best choice would.
void DeviceIndex::limit_by_counters(const Node& node, Amounts& offered) const {
  std::map<const CountedSet*, CounterRoom> rooms;
  std::multimap<std::int64_t, const Entry*> by_size;
  for (const Entry& entry : node.entries) {
    const auto amounts = std::views::values(entry.device->consumes);
    if (entry.is_offered && !amounts.empty() && holder_of(entry) == nullptr)
      by_size.emplace(std::ranges::fold_left(amounts, 0, topology::saturating_add), &entry);
  }
  for (const Entry* each : std::views::values(by_size)) {
    const Entry& entry = *each;
    for (const CountedSet* set : entry.sets) {
      const auto [at, is_new] = rooms.try_emplace(set);
      if (is_new) at->second = counter_room(node);
      if (at->second.fits(*entry.slice, *entry.device)) {
        at->second.take(*entry.slice, *entry.device);
      } else if (set->demand != DeviceSet::Demand::kNone) {
        offered.add(set->counting().times(-1));
      }
    }
  }
}

void DeviceIndex::equip(topology::NodeRecord& node) const {
  const auto found = nodes_.find(node.name.str());
  if (found == nodes_.end()) return;
  Amounts offered, possible, whole, blocked;
  const CounterRoom room = counter_room(found->second);
  for (const Entry& entry : found->second.entries) {
    offered.add(resources_of(entry).times(entry.is_offered ? 1 : 0));
    if (entry.is_offered && entry.device->is_ordinary)
      node.labels.set(Symbol(driver_label(entry.slice->driver)), Symbol(kDeviceLabelValue));
    const bool is_blocked = !entry.is_offered && holder_of(entry) == nullptr;
    if (is_blocked) blocked.add(resources_of(entry));
    if (is_blocked && !room.fits(*entry.slice, *entry.device))
      node.labels.set(Symbol(topology::kCountersInUseLabel), Symbol(kDeviceLabelValue));
    if (entry.is_offered && entry.device->is_shared)
      offered.add(unions_of(entry).times(claims_of_shared_device(*entry.device, {}) - 1));
    for (const CountedSet* set : entry.possible_sets) possible.add(resources_of(*set));
    for (const CountedSet* set : entry.sets) {
      if (set->demand == DeviceSet::Demand::kNone) continue;
      whole.add({{topology::whole_set_resource(set->resource), entry.is_offered ? 0 : -1}});
      if (entry.is_offered && entry.device->is_shared)
        offered.add(
            set->counting().times(claims_of_shared_device(*entry.device, set->capacity) - 1));
    }
  }
  limit_by_counters(found->second, offered);
  offered.add(counters_of(found->second));
  for (const auto& [key, set] : sets_) {
    if (!set.constraint) continue;
    const auto is_never_taken = [](const ClaimObject&) { return false; };
    offered.add(
        set.counting().times(claims_served(found->second, *set.constraint, is_never_taken)));
  }
  for (const auto& [resource, lacking] : whole)
    offered.set(resource, topology::kWholeSet + lacking);
  for (const auto& [resource, amount] : offered) {
    const std::int64_t of_plugin = node.allocatable.get(resource);
    // Without DeviceClasses, the larger number counts.
    if (of_plugin == 0 || classes_.empty())
      node.allocatable.set(resource, std::max(amount, of_plugin));
    if (of_plugin == 0 && !topology::is_device_set(resource))
      node.labels.set(Symbol(topology::no_plugin_label(resource.str())), Symbol(kDeviceLabelValue));
  }
  // A gang that needs these waits for the node to recover, and is not told that it never fits.
  for (const auto& [resource, amount] : possible) {
    if (node.allocatable.get(resource) == 0)
      node.capacity.set(resource, topology::is_whole_set(resource) ? topology::kWholeSet : amount);
  }
  for (const auto& [resource, amount] : blocked) {
    if (node.allocatable.get(resource) == offered.get(resource))
      node.capacity.set(resource, offered.get(resource) + amount);
  }
}

DeviceUse DeviceIndex::use_of(const ClaimObject& claim) const {
  DeviceUse use;
  for (const ClaimObject::Allocated& device : claim.devices) {
    const Entry* entry = find_entry(device);
    const ClaimObject::Request* request = claim.request_of(device);
    // A kubelet that restarts removes its slices. NVIDIA's driver names a MIG device as such.
    const bool is_gpu = entry != nullptr ? entry->is_gpu()
                                         : device.driver == kGpuDriver &&
                                               device.device.find("mig") == std::string::npos;
    Amounts room = quota_of_device(rules_, request == nullptr ? "" : request->device_class, is_gpu);
    use.quota.add(room);
    if (entry != nullptr && (!entry->is_offered || entry->slice->node.empty())) continue;
    if (entry != nullptr) room.raise_to(resources_of(*entry));
    for (const CountedSet* set : sets_of(request)) room.raise_to(resources_of(*set));
    use.room.add(room);
    if (entry != nullptr) use.room.add(counter_amounts(device.driver, entry->device->consumes));
    if (entry != nullptr) use.room.add(counter_amounts(device.driver, device.shares));
  }
  add_constraints_broken(claim, use);
  for (const ClaimObject::Request& request : claim.requests) {
    if (!request.takes_all || !sets_.contains(request.set())) continue;
    const CountedSet& set = sets_.at(request.set());
    if (set.doubt() == DeviceCatalog::Doubt::kNone)
      use.room.set(topology::whole_set_resource(set.resource), topology::kWholeSet);
  }
  if (claim.source != ClaimObject::Source::kContainers) return use;
  DeviceUse of_sets;  // The containers request the other resources themselves.
  for (const auto& [resource, amount] : use.room) {
    if (topology::is_device_set(resource)) of_sets.room.set(resource, amount);
  }
  return of_sets;
}

/// Returns 1 of each resource that a device counts as because it is in this set.
Amounts DeviceIndex::resources_of(const CountedSet& set) const {
  Amounts all = quota_of_device(rules_, set.device_class->name, false);
  if (!set.device_class->extended_resource.empty())
    all.set(Symbol(set.device_class->extended_resource), 1);
  if (set.demand != DeviceSet::Demand::kNone) all.raise_to(set.counting());
  if (set.demand == DeviceSet::Demand::kAll) all.set(topology::whole_set_resource(set.resource), 1);
  return all;
}

Amounts DeviceIndex::resources_of(const Entry& entry) const {
  const std::string& driver = entry.slice->driver;
  const bool stands_for_class = entry.device->is_ordinary && !classes_.contains(driver);
  Amounts all = quota_of_device(rules_, stands_for_class ? driver : "", entry.is_gpu());
  for (const CountedSet* set : entry.sets) all.raise_to(resources_of(*set));
  all.add(unions_of(entry));
  return all;
}

Amounts DeviceIndex::unions_of(const Entry& entry) const {
  Amounts all;
  for (const CountedSet* set : entry.sets) {
    for (const Symbol each : overlaps_.unions_of(set->resource)) all.set(each, 1);
  }
  return all;
}

}  // namespace tessera::ingest
