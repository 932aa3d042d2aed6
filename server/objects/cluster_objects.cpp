// SPDX-License-Identifier: Apache-2.0
#include "server/objects/cluster_objects.h"

#include <algorithm>
#include <array>
#include <memory>
#include <tuple>
#include <unordered_set>
#include <utility>

#include "ingest/devices/device_index.h"
#include "ingest/kinds/declared/resource_interface.h"
#include "ingest/kinds/registry.h"
#include "ingest/link/batch.h"
#include "ingest/link/caps.h"
#include "ingest/link/topologies.h"
#include "ingest/objects/device_objects.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/node_features.h"
#include "model/codec/record_text.h"
#include "topology/derive.h"

namespace tessera::live {
namespace {

using topology::NodeRecord;

bool same_node(const NodeRecord& a, const NodeRecord& b) {
  const auto parts = [](const NodeRecord& n) {
    return std::tie(n.name, n.labels, n.taints, n.ready, n.unschedulable, n.allocatable,
                    n.capacity);
  };
  return parts(a) == parts(b);
}

bool has_queue_objects(const core::Inventory& inventory) {
  return !inventory.cluster_queues.empty() || !inventory.local_queues.empty() ||
         !inventory.kai_queues.empty();
}

Nodes differences(const Nodes& before, const Nodes& after) {
  Nodes changed;
  for (const auto& [name, node] : before) {
    if (!after.contains(name)) changed[name] = nullptr;
  }
  for (const auto& [name, node] : after) {
    const auto was = before.find(name);
    if (was == before.end() || !same_node(*was->second, *node)) changed[name] = node;
  }
  return changed;
}

std::string definitions_text(std::shared_ptr<const core::Inventory> of) {
  return core::text_of_value(core::Input(core::Redefine{std::move(of)}));
}

std::string topologies_text(const core::Inventory& all) {
  const auto part = std::make_shared<core::Inventory>();
  part->topologies = all.topologies;
  return definitions_text(part);
}

/// Texts of all that the books are made of, and of everything.
std::array<std::string, 2> texts_of(const std::shared_ptr<const core::Inventory>& all) {
  const auto part = std::make_shared<core::Inventory>();
  part->topologies = all->topologies;
  part->flavors = all->flavors;
  part->cluster_queues = all->cluster_queues;
  part->cohorts = all->cohorts;
  part->kai_queues = all->kai_queues;
  return {definitions_text(part), definitions_text(all)};
}

}  // namespace

std::vector<NodeRecord> records_of(const Nodes& nodes) {
  std::vector<NodeRecord> records;
  records.reserve(nodes.size());
  for (const auto& [name, node] : nodes) records.push_back(*node);
  return records;
}

ClusterObjects::ClusterObjects() : devices_(std::make_shared<ingest::DeviceIndex>()) {
  read_.allocations = devices_;
  configure(std::make_shared<config::Settings>(config::built_in_settings()));
  reader_ = std::make_unique<FamilyReader>(read_, settings_, 0);
}

void ClusterObjects::configure(std::shared_ptr<const config::Settings> settings,
                               bool assigns_nodes) {
  settings_ = std::move(settings);
  assigns_nodes_ = assigns_nodes;
  devices_->configure(settings_->resources);
  mark_claims();
}

void ClusterObjects::expect_queues(bool expects) {
  const bool has_effect = expects != expects_queues_ && !has_queue_objects(read_.inventory);
  expects_queues_ = expects;
  if (has_effect) mark_claims();
}

void ClusterObjects::mark_claims() {
  redefines_ = stale_.all = true;
  for (const ingest::ClaimObject& each : read_.claims)
    stale_.claims.push_back(claim_tie(each.namespace_name, each.name));
}

/// Takes the name of a PersistentVolume or of a StorageClass.
void ClusterObjects::mark_claims_of(const std::string& name) {
  for (const ingest::VolumeObject& each : read_.volume_objects) {
    const auto& [kind, namespace_name, claim] = each.key;
    if (each.volume == name || each.storage_class == name)
      stale_.claims.push_back(claim_tie(namespace_name, claim));
  }
}

void ClusterObjects::set_node(topology::Symbol name, NodePtr record) {
  if (record) has_room_for(*record);
  changed_nodes_.insert_or_assign(changed_nodes_.end(), name, std::move(record));
}

bool ClusterObjects::has_room_for(const NodeRecord& record) {
  return std::all_of(record.allocatable.begin(), record.allocatable.end(),
                     [this](const auto& each) { return read_.node_resources.add(each.resource); });
}

/// Returns true if jobs may name the object, so that it is a definition too. A cluster has slices
/// for each node and claims for each pod, and a change of one must touch only that node or pod.
bool ClusterObjects::set_devices(const Object& object, bool deleted) {
  ingest::ReadContext alone;
  if (!deleted) read_object(alone, object);
  const auto is_of_user = [](const ingest::ClaimObject* claim) {
    return claim != nullptr && claim->source == ingest::ClaimObject::Source::kUser;
  };
  const bool was_of_user = is_of_user(devices_->find_claim({object.namespace_name, object.name}));
  ingest::update_index(object.kind->kind, object.namespace_name, object.name, std::move(alone),
                       *devices_);
  if (object.kind->kind == "ResourceClaimTemplate") {
    const ingest::DeviceIndex::Name name{object.namespace_name, object.name};
    const std::uint64_t tie = claim_tie(object.namespace_name, object.name);
    unused_templates_.erase(tie);
    if (devices_->has_unused_template(name)) unused_templates_[tie] = name;
  }
  if (object.kind->kind != "ResourceClaim") return object.kind->is_claim();
  return was_of_user || is_of_user(devices_->find_claim({object.namespace_name, object.name}));
}

void ClusterObjects::set_slice(const std::string& name, ingest::SliceObject slice) {
  devices_->set_slice(name, std::move(slice));
}

void ClusterObjects::use_templates(const Ties& wanted) {
  if (unused_templates_.empty()) return;
  for (const std::uint64_t tie : wanted) {
    if (const auto found = unused_templates_.extract(tie)) devices_->use_template(found.mapped());
  }
}

void ClusterObjects::use_all_templates() {
  for (const auto& each : std::exchange(unused_templates_, {})) devices_->use_template(each.second);
}

void ClusterObjects::settle_devices() {
  if (std::exchange(has_new_rules_, false)) use_all_templates();
  if (devices_->is_settled()) return;
  const ingest::DeviceIndex::Changes changes = devices_->settle();
  for (const std::string& each : changes.nodes) {
    const topology::Symbol name = topology::Symbol::find(each);
    if (nodes_.contains(name))
      changed_nodes_.try_emplace(name, (bare_.contains(name) ? bare_ : nodes_).at(name));
  }
  for (const auto& [namespace_name, name] : changes.claims)
    stale_.allocations.push_back(claim_tie(namespace_name, name));
  ingest::DeviceCatalog catalog =
      settings_->profile_for().pod_constraints ? devices_->catalog() : ingest::DeviceCatalog();
  if (catalog == read_.devices) return;
  read_.devices = std::move(catalog);
  mark_claims();
}

NodePtr ClusterObjects::with_devices(topology::Symbol name, NodePtr bare) {
  bare_.erase(name);
  if (!bare || !devices_->has_slices(name.str()) || !settings_->profile_for().pod_constraints)
    return bare;
  const auto node = std::make_shared<NodeRecord>(*bare);
  devices_->equip(*node);
  bare_[name] = std::move(bare);
  return node;
}

bool ClusterObjects::settled() const {
  return changed_nodes_.empty() && !redefines_ && devices_->is_settled();
}

bool ClusterObjects::has_default_priority_class() const {
  return ingest::has_default_priority_class(read_);
}

bool ClusterObjects::is_default_class(const std::string& name) const {
  return std::any_of(read_.priority_classes.begin(), read_.priority_classes.end(),
                     [&](const auto& each) { return each.global_default && each.name == name; });
}

void ClusterObjects::set_definition(const Object& object, bool deleted) {
  const ingest::KindReader& kind = object.kind->reader;
  if (object.kind->is_of_devices()) {
    const bool is_definition = set_devices(object, deleted);
    if (!is_definition) return;
  }
  const bool of_claims = object.kind->is_claim();
  const bool is_class = kind.kind == "PriorityClass" || kind.kind == "WorkloadPriorityClass";
  const bool was_default = is_class && is_default_class(object.name);
  const auto note_claim = [&](std::size_t at) {
    if (of_claims) stale_.claims.push_back(claim_tie(object.namespace_name, read_.claims[at].name));
  };
  std::vector<std::string>& keys = keys_[kind.shelf.remove];
  if (const auto at = std::find(keys.begin(), keys.end(), object.key()); at != keys.end()) {
    std::vector<bool> gone(keys.size());
    gone[static_cast<std::size_t>(at - keys.begin())] = true;
    note_claim(static_cast<std::size_t>(at - keys.begin()));
    kind.shelf.remove(read_, gone);
    keys.erase(at);
  }
  if (!deleted) read_object(read_, object);
  if (kind.shelf.size(read_) > keys.size()) {
    note_claim(keys.size());
    keys.push_back(object.key());
  }
  read_.errors.clear();
  read_.warnings.clear();
  read_.name_faults.clear();
  for (const auto& document : read_.interfaces)
    add_api_kind(document->group, document->kind, document->version);
  redefines_ = true;
  if (of_claims) return;
  if (kind.kind == ingest::kVolumeClaimKind)
    return stale_.claims.push_back(claim_tie(object.namespace_name, object.name));
  if (object.kind->is_of_volumes()) return mark_claims_of(object.name);
  has_new_rules_ = has_new_rules_ || kind.kind == "ResourceInterface" ||
                   ingest::find_workload_kind(object.kind->group, object.kind->kind) != nullptr;
  if (!unreadable_.empty() && defines_queues(*object.kind)) stale_.all = true;
  const bool is_default_queue = kind.kind == "LocalQueue" && object.name == ingest::kDefaultName;
  if (kind.kind == "LimitRange" || is_default_queue) {
    stale_.namespaces.insert(object.namespace_name);
  } else if (is_class && !was_default && !is_default_class(object.name)) {
    stale_.classes.insert(object.name);
  } else if (kind.kind == "LocalQueue") {
    stale_.local_queues.emplace(object.namespace_name, object.name);
  } else if (kind.role != ingest::KindRole::kOther) {
    stale_.trees = true;
  } else if (kind.kind != "Namespace" && kind.kind != "Cohort" && kind.kind != "AdmissionCheck") {
    stale_.all = true;
  }
}

const NodeRecord* ClusterObjects::node_of(topology::Symbol host) const {
  const auto named = nodes_.find(host);
  const NodeRecord* found =
      named != nodes_.end() && named->second->hostname() == host ? named->second.get() : nullptr;
  for (auto [at, end] = names_.equal_range(host); at != end; ++at) {
    const NodeRecord& other = *nodes_.at(at->second);
    const auto rank = [](const NodeRecord& node) {
      return std::pair(!node.usable(), node.name.view());
    };
    if (found == nullptr || rank(other) < rank(*found)) found = &other;
  }
  return found;
}

void ClusterObjects::follow_host(const NodePtr& old, const NodePtr& record,
                                 ClusterChanges& changes) {
  const bool leaves = old && (!record || record->hostname() != old->hostname());
  if (old && !record) changes.lost_hosts.insert(old->hostname());
  if (leaves) {
    const auto [first, last] = names_.equal_range(old->hostname());
    const auto own =
        std::find_if(first, last, [&](const auto& e) { return e.second == old->name; });
    if (own != last) names_.erase(own);
  }
  if (record && (!old || leaves) && record->hostname() != record->name)
    names_.emplace(record->hostname(), record->name);
  if (old && (leaves || std::tie(old->ready, old->unschedulable, old->taints) !=
                            std::tie(record->ready, record->unschedulable, record->taints)))
    changes.changed_hosts.insert(old->hostname());
}

void ClusterObjects::follow_features(const NodePtr& old, const NodePtr& record) {
  if (old && ingest::declares_features(old->labels)) --declaring_nodes_;
  if (record && ingest::declares_features(record->labels)) ++declaring_nodes_;
  if (std::exchange(read_.matches_features, declaring_nodes_ > 0) != (declaring_nodes_ > 0))
    redefines_ = stale_.all = true;
}

void ClusterObjects::move_nodes(ClusterChanges& changes) {
  changes.nodes = std::exchange(changed_nodes_, {});
  for (auto each = changes.nodes.begin(); each != changes.nodes.end();) {
    auto& [name, record] = *each;
    record = with_devices(name, std::move(record));
    const auto at = nodes_.try_emplace(nodes_.end(), name);
    const NodePtr old = std::exchange(at->second, record);
    if (!record) nodes_.erase(at);
    if (old && record ? same_node(*old, *record) : old == record) {
      each = changes.nodes.erase(each);
      continue;
    }
    follow_host(old, record, changes);
    follow_features(old, record);
    if (!old || !record || old->labels != record->labels || old->usable() != record->usable()) {
      const bool first = record && samples_.count(*record, 1, samples_by_);
      const bool last = old && samples_.count(*old, -1, samples_by_);
      redefines_ = redefines_ || first || last || needs_all_nodes_ || definitions_ != settled_;
    }
    ++each;
  }
  if (!changes.nodes.empty() && (labelled_ || caps_flavors())) redefines_ = true;
}

bool ClusterObjects::caps_flavors() const {
  return read_.inventory.flavors.size() * nodes_.size() > ingest::Caps().flavor_nodes;
}

void ClusterObjects::redefine(bool labels_nodes, ClusterChanges& changes) {
  ingest::ReadContext context = read_;
  core::Inventory& inventory = context.inventory;
  const bool has_queues = expects_queues_ || has_queue_objects(inventory);
  const bool has_topology = inventory.topologies.size() + context.kai_topologies.size() > 0;
  const bool derives = !has_topology && settings_->topologies.empty();
  samples_by_ = derives ? NodeSamples::By::kPlace : NodeSamples::By::kSort;
  inventory.nodes = samples_.nodes(samples_by_);
  needs_all_nodes_ =
      labels_nodes || caps_flavors() || (derives && !derives_from_samples(inventory.nodes));
  if (needs_all_nodes_) inventory.nodes = records_of(nodes_);
  Batch(context, *settings_)
      .settle_cluster({.has_queues = has_queues,
                       .has_flavors = !inventory.flavors.empty(),
                       .has_topology = has_topology,
                       .counts_devices = false});
  if (assigns_nodes_) ingest::assign_every_pod_a_node(inventory);
  labelled_ = labels_nodes ? std::optional(Nodes()) : std::nullopt;
  for (NodeRecord& node : std::exchange(inventory.nodes, {})) {
    const topology::Symbol name = node.name;
    if (labelled_) (*labelled_)[name] = std::make_shared<NodeRecord>(std::move(node));
  }
  faults_ = context.errors;
  context.expects_pods = assigns_nodes_;
  stale_.all = stale_.all || topologies_text(*settled_) != topologies_text(inventory);
  stale_.trees = stale_.trees || further_levels_ != context.further_levels ||
                 settled_->has_queues != inventory.has_queues;
  further_levels_ = context.further_levels;
  settled_ = std::make_shared<core::Inventory>(inventory);
  changes.definitions = publish_definitions();
  reader_ = std::make_unique<FamilyReader>(std::move(context), settings_, reader_->edition() + 1);
  redefines_ = false;
}

bool ClusterObjects::lacks_named_level() const {
  return std::any_of(named_.begin(), named_.end(), [&](const topology::NamedLevel& each) {
    return further_levels_.contains(each.name) &&
           !settled_->topologies[0].find_level(each.name.view());
  });
}

/// Nothing: they say the same as before. Then they keep their address, by which others know that.
std::optional<core::Redefine> ClusterObjects::publish_definitions() {
  std::shared_ptr<const core::Inventory> next = settled_;
  if (lacks_named_level()) {
    const auto extended = std::make_shared<core::Inventory>(*settled_);
    topology::add_named_levels(extended->topologies[0], records_of(nodes()), named_);
    next = extended;
  }
  const auto before = texts_of(definitions_), after = texts_of(next);
  if (before[1] != after[1]) return core::Redefine{definitions_ = next, before[0] == after[0]};
  if (next == settled_) settled_ = definitions_;
  return std::nullopt;
}

std::optional<core::Redefine> ClusterObjects::name_levels(std::vector<topology::NamedLevel> named) {
  if (named == named_) return std::nullopt;
  named_ = std::move(named);
  if (definitions_ == settled_ && !lacks_named_level()) return std::nullopt;
  return publish_definitions();
}

ClusterChanges ClusterObjects::derive() {
  ClusterChanges changes;
  if (settled()) return changes;
  const bool labels_nodes =
      std::any_of(read_.references.begin(), read_.references.end(),
                  [](const ingest::JobObject& each) { return each.kind->prepare != nullptr; });
  if (labels_nodes && !labelled_) labelled_ = nodes_;
  settle_devices();
  move_nodes(changes);
  if (redefines_) {
    const std::optional<Nodes> told = std::move(labelled_);
    redefine(labels_nodes, changes);
    if (told) changes.nodes = differences(*told, nodes());
  }
  changes.stale = std::exchange(stale_, {});
  return changes;
}

}  // namespace tessera::live
