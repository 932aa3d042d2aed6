// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/device_index.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "topology/nodes/device_sets.h"

namespace tessera::ingest {
namespace {

using topology::Amounts;
using topology::Symbol;

std::string device_path(const std::string& driver, const std::string& pool,
                        const std::string& device) {
  return driver + "/" + pool + "/" + device;
}

bool taints(const TaintRuleObject& rule, const SliceObject& slice, const Device& device) {
  const auto matches = [](const std::string& wanted, const std::string& name) {
    return wanted.empty() || wanted == name;
  };
  return matches(rule.pool, slice.pool) && matches(rule.driver, slice.driver) &&
         matches(rule.device, device.name) && rule.selector.may_match(slice.driver, device.fields);
}

bool is_same_device(const ClaimObject::Allocated& allocated, const SliceObject& slice,
                    const Device& device) {
  return allocated.device == device.name && allocated.pool == slice.pool &&
         allocated.driver == slice.driver;
}

template <class Key>
void add_count(const Key& key, int sign, std::map<Key, std::int64_t>& counts) {
  const auto own = counts.try_emplace(key).first;
  own->second += sign;
  if (own->second == 0) counts.erase(own);
}

}  // namespace

void DeviceIndex::configure(const config::ResourceRules& rules) {
  rules_ = rules;
  for (const auto& each : nodes_) mark(each.first);
}

void DeviceIndex::set_class(const std::string& name, std::optional<DeviceClassObject> record) {
  classes_.erase(name);
  if (record) classes_[name] = std::make_shared<DeviceClassObject>(*std::move(record));
  has_other_sets_ = true;
  for (const auto& each : nodes_) mark(each.first);
}

void DeviceIndex::set_slice(const std::string& name, std::optional<SliceObject> record) {
  if (const auto known = slices_.extract(name)) {
    const SliceObject& old = *known.mapped();
    mark(old.node);
    mark_others_of_pool(old);
    // Other slices can have equal entries, whose texts must stay.
    pools_.erase(
        std::find_if(pools_.lower_bound({old.pool, old.node}), pools_.end(),
                     [&](const auto& each) { return each.first.data() == old.pool.data(); }));
    if (!old.node.empty()) --slices_of_driver_[old.driver];
    nodes_.at(old.node).slices.erase(name);
  }
  if (!record) return;
  mark(record->node);
  mark_others_of_pool(*record);
  auto& of_node = nodes_[record->node].slices;
  const auto& [kept_name, slice] = *of_node.emplace(name, *std::move(record)).first;
  slices_.emplace(kept_name, &slice);
  pools_.emplace(slice.pool, slice.node);
  if (!slice.node.empty()) ++slices_of_driver_[slice.driver];
}

/// Only a pool on a single node can be incomplete, so it matters when a second node comes or goes.
void DeviceIndex::mark_others_of_pool(const SliceObject& slice) {
  for (const std::string& node : nodes_of_pool(slice.pool, 2)) {
    if (node != slice.node) mark(node);
  }
}

void DeviceIndex::set_rule(const std::string& name, std::optional<TaintRuleObject> record) {
  std::set<std::string, std::less<>> pools;
  if (const auto old = taint_rules_.extract(name)) pools.insert(old.mapped().pool);
  if (record) pools.insert((taint_rules_[name] = *std::move(record)).pool);
  for (const auto& [pool, node] : pools_) {
    if (pools.contains("") || pools.contains(pool)) mark(std::string(node));
  }
}

void DeviceIndex::set_template(const Name& name, std::optional<ClaimObject> record) {
  const bool is_used = templates_.contains(name) && unused_templates_.erase(name) == 0;
  if (record && !is_used) unused_templates_.insert(name);
  replace(templates_, name, std::move(record), is_used);
}

void DeviceIndex::use_template(const Name& name) {
  if (unused_templates_.erase(name) == 0) return;
  has_other_sets_ |= wanted_.count(templates_.at(name), 1, true);
  wanted_.count(templates_.at(name), -1, false);
}

void DeviceIndex::use_resource(Symbol resource) {
  const auto gives_it = [&](const ClaimObject::Request& each) {
    const auto set = topology::device_set_resource(each.device_class, each.set().second);
    return resource == (each.takes_all ? topology::whole_set_resource(set) : set);
  };
  for (const Name& name : std::set<Name>(unused_templates_)) {
    const std::vector<ClaimObject::Request>& requests = templates_.at(name).requests;
    if (std::any_of(requests.begin(), requests.end(), gives_it)) use_template(name);
  }
}

void DeviceIndex::set_claim(const Name& name, std::optional<ClaimObject> record) {
  note_allocation(name, false);
  replace(claims_, name, std::move(record), true);
  note_allocation(name, true);
  changes_.claims.insert(name);
}

void DeviceIndex::replace(std::map<Name, ClaimObject>& all, const Name& name,
                          std::optional<ClaimObject> record, bool is_used) {
  const auto old = all.extract(name);
  if (record) has_other_sets_ |= wanted_.count(all[name] = *std::move(record), 1, is_used);
  if (old) has_other_sets_ |= wanted_.count(old.mapped(), -1, is_used);
}

void DeviceIndex::note_allocation(const Name& name, bool holds) {
  const ClaimObject* claim = find_claim(name);
  if (claim == nullptr) return;
  for (const ClaimObject::Allocated& each : claim->devices) {
    for (const std::string& node : nodes_of_pool(each.pool)) mark(node);
    const std::pair holder(device_path(each.driver, each.pool, each.device), name);
    if (holds) holders_.insert(holder);
    if (!holds) holders_.erase(holder);
  }
}

void DeviceIndex::mark(const std::string& node) {
  changes_.nodes.insert(node);
  changes_.claims.merge(claims_on(node));
  Node& own = nodes_[node];
  count(own, -1);
  own.entries.clear();
}

DeviceIndex::Changes DeviceIndex::settle() {
  const std::set<std::string> marked = changes_.nodes;
  if (has_other_sets_) follow_sets();
  has_other_sets_ = false;
  Sets all;
  for (auto& each : sets_) all.push_back(&each.second);
  for (const std::string& name : marked) {
    Node& node = nodes_.at(name);
    list_entries(node);
    node.entries.shrink_to_fit();
    for (Entry& entry : node.entries) classify(entry, all);
    count(node, 1);
    if (node.slices.empty()) nodes_.erase(name);
  }
  if (overlaps_.settle()) changes_.nodes.insert_range(std::views::keys(nodes_));
  std::erase_if(slices_of_driver_, [](const auto& each) { return each.second == 0; });
  for (const std::string& node : changes_.nodes) changes_.claims.merge(claims_on(node));
  return std::exchange(changes_, {});
}

/// Evaluates only the sets that are new or have changed.
void DeviceIndex::follow_sets() {
  std::map<DeviceSetKey, CountedSet> outdated = std::exchange(sets_, {});
  Sets added;
  for (auto& [key, set] : wanted_.choose(classes_)) {
    const auto old = outdated.find(key);
    if (old != outdated.end() && old->second.device_class == set.device_class &&
        old->second.demand == set.demand && old->second.has_fractions == set.has_fractions) {
      old->second.stands_for_subsets = set.stands_for_subsets;
      sets_.insert(outdated.extract(old));
    } else {
      added.push_back(&(sets_[key] = {std::move(set)}));
    }
  }
  if (added.empty() && outdated.empty()) return;
  for (const auto& each : holders_) changes_.claims.insert(each.second);
  const auto is_constraint = [](const CountedSet& set) { return set.constraint != nullptr; };
  if (std::ranges::any_of(std::views::values(sets_), is_constraint) ||
      std::ranges::any_of(std::views::values(outdated), is_constraint))
    changes_.nodes.insert_range(std::views::keys(nodes_));
  for (auto& [name, node] : nodes_) {
    count(node, -1);
    for (Entry& entry : node.entries) {
      const Entry before = entry;
      for (auto& each : outdated) {
        std::erase(entry.sets, &each.second);
        std::erase(entry.possible_sets, &each.second);
        std::erase(entry.failing_sets, &each.second);
      }
      classify(entry, added);
      if (entry.sets != before.sets || entry.possible_sets != before.possible_sets)
        changes_.nodes.insert(name);
    }
    count(node, 1);
  }
}

void DeviceIndex::list_entries(Node& node) const {
  // While a driver replaces the slices of a pool, only those of the newest generation count.
  std::map<std::pair<std::string_view, std::string_view>, std::int64_t> newest;
  for (const auto& [name, slice] : node.slices) {
    std::int64_t& generation = newest[{slice.driver, slice.pool}];
    generation = std::max(generation, slice.generation);
  }
  for (const auto& each : node.slices) {
    const SliceObject& slice = each.second;
    if (slice.generation != newest[{slice.driver, slice.pool}]) continue;
    const bool is_complete = is_pool_complete(node, slice);
    for (const Device& device : slice.devices) {
      Entry& entry = node.entries.emplace_back(Entry{&slice, &device});
      const ClaimObject* holder = holder_of(entry);
      const bool is_available =
          holder == nullptr ? is_complete : device.is_shared || !holder->is_held_without_pod();
      entry.is_offered =
          !device.is_tainted && is_available &&
          std::none_of(taint_rules_.begin(), taint_rules_.end(),
                       [&](const auto& rule) { return taints(rule.second, slice, device); });
    }
  }
  const CounterRoom room = counter_room(node);
  for (Entry& entry : node.entries) {
    if (!room.fits(*entry.slice, *entry.device) && holder_of(entry) == nullptr)
      entry.is_offered = false;
  }
}

/// kube-scheduler allocates nothing from a pool that lacks a slice.
bool DeviceIndex::is_pool_complete(const Node& node, const SliceObject& slice) const {
  if (slice.slices_of_pool <= 1 || nodes_of_pool(slice.pool, 2).size() > 1) return true;
  const auto is_of_pool = [&](const auto& each) {
    return std::tie(each.second.driver, each.second.pool, each.second.generation) ==
           std::tie(slice.driver, slice.pool, slice.generation);
  };
  return std::count_if(node.slices.begin(), node.slices.end(), is_of_pool) >= slice.slices_of_pool;
}

CounterRoom DeviceIndex::counter_room(const Node& node) const {
  std::multimap<std::int64_t, const SliceObject*> by_generation;
  for (const auto& [name, slice] : node.slices) {
    if (!slice.counters.empty()) by_generation.emplace(slice.generation, &slice);
  }
  CounterRoom room;
  for (const auto& [generation, slice] : by_generation) room.add(*slice);
  for (const Entry& entry : node.entries) {
    if (!entry.device->consumes.empty() && holder_of(entry) != nullptr)
      room.take(*entry.slice, *entry.device);
  }
  return room;
}

/// An adapter loses attributes while a pod has it, but stays in the sets that it was allocated
/// from.
void DeviceIndex::classify(Entry& entry, const Sets& sets) const {
  const auto matches = [&](const CountedSet* set, FieldTrust trust = FieldTrust::kComplete) {
    return set->may_match(entry.slice->driver, *entry.device, trust);
  };
  const ClaimObject* holder = holder_of(entry);
  std::vector<const CountedSet*> own;
  for (std::size_t i = 0; holder != nullptr && i < holder->devices.size(); ++i) {
    if (is_same_device(holder->devices[i], *entry.slice, *entry.device))
      own = sets_of(holder->request_of(holder->devices[i]));
  }
  const bool may_have_changed = holder != nullptr && entry.slice->driver != kGpuDriver;
  const FieldTrust trust =
      own.empty() || matches(own.front()) ? FieldTrust::kSomeMissing : FieldTrust::kNone;
  for (CountedSet* set : sets) {
    if (std::count(own.begin(), own.end(), set) > 0 || matches(set)) {
      entry.sets.push_back(set);
    } else if (may_have_changed && set->demand != DeviceSet::Demand::kNone && matches(set, trust)) {
      entry.possible_sets.push_back(set);
    } else if (!may_have_changed && !set->failure(entry.slice->driver, *entry.device).empty()) {
      entry.failing_sets.push_back(set);
    }
  }
}

void DeviceIndex::count(const Node& node, int sign) {
  std::unordered_map<CountedSet*, std::int64_t> sizes;
  for (const Entry& entry : node.entries) {
    SetOverlaps::Sets requested;
    for (CountedSet* set : entry.sets) {
      ++sizes[set];
      count_in_set(entry, *set, sign);
      if (set->demand != DeviceSet::Demand::kNone) requested.insert(set->resource);
    }
    if (!entry.slice->node.empty()) overlaps_.count(requested, sign);
    for (CountedSet* set : entry.failing_sets)
      add_count(set->failure(entry.slice->driver, *entry.device), sign, set->failures);
  }
  for (const auto& [set, size] : sizes) add_count(size, sign, set->nodes_by_size);
}

void DeviceIndex::count_in_set(const Entry& entry, CountedSet& set, int sign) {
  set.devices += sign;
  set.other_than_gpus += entry.is_gpu() ? 0 : sign;
  set.uncountable += entry.slice->node.empty() ? sign : 0;
  add_count(set.doubt_about(entry.slice->driver, *entry.device), sign, set.doubts);
  Amounts taken = counter_amounts(entry.slice->driver, entry.device->consumes);
  taken.add(counter_amounts(entry.slice->driver, entry.device->shares_for(set.capacity)));
  for (const auto& [counter, amount] : taken) {
    add_count(amount, sign, set.takers[counter]);
    if (set.takers[counter].empty()) set.takers.erase(counter);
  }
}

DeviceCatalog::Doubt DeviceIndex::CountedSet::doubt() const {
  using enum DeviceCatalog::Doubt;
  return doubts.size() > 1 ? kByDevice : doubts.empty() || doubts.contains(0) ? kNone : kSameForAll;
}

Amounts DeviceIndex::CountedSet::least_counters() const {
  Amounts least;
  for (const auto& [counter, by_amount] : takers) {
    const auto counts = std::views::values(by_amount);
    if (std::ranges::fold_left(counts, 0, std::plus()) == devices && by_amount.begin()->first > 0)
      least.set(counter, by_amount.begin()->first);
  }
  return least;
}

bool DeviceIndex::is_countable(const DeviceSetKey& key) const {
  const auto set = sets_.find(key);
  if (set == sets_.end() || set->second.demand == DeviceSet::Demand::kNone) return false;
  const auto has_countable_set = [this](const auto& part) { return is_countable(part.set); };
  return set->second.constraint
             ? std::ranges::all_of(set->second.constraint->parts, has_countable_set)
             : set->second.uncountable == 0;
}

void DeviceIndex::add_overlaps(DeviceCatalog& catalog) const {
  std::unordered_map<Symbol, const DeviceCatalog::Set*> by_resource;
  for (const auto& [key, set] : catalog.sets) by_resource[set.resource] = &set;
  for (auto& [key, set] : catalog.sets) {
    for (const Symbol each : overlaps_.supersets_of(set.resource)) {
      if (by_resource.contains(each)) set.further.raise_to(one_of(*by_resource.at(each)));
    }
    for (const Symbol each : overlaps_.unions_of(set.resource)) set.further.set(each, 1);
  }
}

DeviceCatalog DeviceIndex::catalog() const {
  DeviceCatalog out;
  for (const auto& each : slices_of_driver_) out.drivers.insert(each.first);
  for (const auto& each : classes_) out.classes.push_back(each.first);
  if (out.drivers.empty()) return out;
  for (const auto& [key, set] : sets_) {
    const auto& sizes = set.nodes_by_size;
    const std::string_view mapped = rules_.resource_of(key.first);
    if (!sizes.empty() && !mapped.empty()) out.only_for_claims.emplace(mapped);
    if (!is_countable(key)) continue;
    DeviceCatalog::Set& own =
        out.sets[key] = {set.resource, set.device_class->extended_resource,
                         !sizes.empty() && set.other_than_gpus == 0, set.doubt()};
    own.further = set.least_counters();
    own.has_fractions = set.has_fractions;
    own.stands_for_subsets = set.stands_for_subsets;
    if (!set.failures.empty()) own.failure = set.failures.begin()->first;
    if (set.demand != DeviceSet::Demand::kAll) continue;
    own.least = sizes.empty() ? 1 : sizes.begin()->first;
    own.most = sizes.empty() ? 1 : sizes.rbegin()->first;
  }
  add_overlaps(out);
  for (const auto& each : classes_) out.only_for_claims.erase(each.second->extended_resource);
  return out;
}

bool DeviceIndex::is_extended_resource(std::string_view resource) const {
  return std::any_of(classes_.begin(), classes_.end(),
                     [&](const auto& each) { return each.second->extended_resource == resource; });
}

/// The set of the request's class comes first.
std::vector<const DeviceIndex::CountedSet*> DeviceIndex::sets_of(
    const ClaimObject::Request* request) const {
  std::vector<const CountedSet*> sets;
  if (request == nullptr) return sets;
  for (const DeviceSetKey& key : {DeviceSetKey(request->device_class, 0), request->set()}) {
    if (sets_.contains(key)) sets.push_back(&sets_.at(key));
  }
  return sets;
}

const ClaimObject* DeviceIndex::find_claim(const Name& name) const {
  const auto found = claims_.find(name);
  return found == claims_.end() ? nullptr : &found->second;
}

const ClaimObject* DeviceIndex::holder_of(const Entry& entry) const {
  if (holders_.empty()) return nullptr;
  const std::string path = device_path(entry.slice->driver, entry.slice->pool, entry.device->name);
  const auto found = holders_.lower_bound({path, {}});
  return found != holders_.end() && found->first == path ? find_claim(found->second) : nullptr;
}

std::set<DeviceIndex::Name> DeviceIndex::claims_on(const std::string& node) const {
  std::set<Name> names;
  if (holders_.empty() || !has_slices(node)) return names;
  for (const Entry& entry : nodes_.at(node).entries) {
    if (const ClaimObject* claim = holder_of(entry))
      names.emplace(claim->namespace_name, claim->name);
  }
  return names;
}

std::vector<std::string> DeviceIndex::nodes_of_pool(const std::string& pool,
                                                    std::size_t most) const {
  std::vector<std::string> nodes;
  for (auto at = pools_.lower_bound({pool, ""});
       at != pools_.end() && at->first == pool && nodes.size() < most; at = pools_.upper_bound(*at))
    nodes.emplace_back(at->second);
  return nodes;
}

const DeviceIndex::Entry* DeviceIndex::find_entry(const ClaimObject::Allocated& device) const {
  for (const std::string& node : nodes_of_pool(device.pool)) {
    for (const Entry& entry : nodes_.at(node).entries) {
      if (is_same_device(device, *entry.slice, *entry.device)) return &entry;
    }
  }
  return nullptr;
}

}  // namespace tessera::ingest
