// SPDX-License-Identifier: Apache-2.0
#include "ingest/live/cluster_objects.h"

#include <algorithm>
#include <array>
#include <memory>
#include <tuple>
#include <unordered_set>
#include <utility>

#include "actors/records/text/record_text.h"
#include "ingest/kinds/declared/resolution.h"
#include "ingest/link/settle_definitions.h"

namespace tessera::live {
namespace {

using topology::NodeRecord;

bool node_before(const NodeRecord& a, const NodeRecord& b) { return a.name.view() < b.name.view(); }

bool same_node(const NodeRecord& a, const NodeRecord& b) {
  const auto parts = [](const NodeRecord& n) {
    return std::tie(n.name, n.labels, n.taints, n.ready, n.unschedulable, n.allocatable,
                    n.capacity);
  };
  return parts(a) == parts(b);
}

void add_differences(const std::vector<NodeRecord>& before, const std::vector<NodeRecord>& after,
                     std::vector<core::Input>& inputs) {
  for (const NodeRecord& node : before) {
    if (!std::binary_search(after.begin(), after.end(), node, node_before))
      inputs.emplace_back(core::NodeDelete{node.name});
  }
  for (const NodeRecord& node : after) {
    const auto was = std::lower_bound(before.begin(), before.end(), node, node_before);
    if (was == before.end() || !same_node(*was, node)) inputs.emplace_back(core::NodeUpdate{node});
  }
}

/// Texts of the topologies, of all that the books are made of, and of everything.
std::array<std::string, 3> texts_of(const std::shared_ptr<const core::Inventory>& all) {
  const auto text = [](std::shared_ptr<const core::Inventory> of) {
    return core::text_of_value(core::Input(core::Redefine{std::move(of)}));
  };
  const auto part = std::make_shared<core::Inventory>();
  part->topologies = all->topologies;
  std::string topologies = text(part);
  part->flavors = all->flavors;
  part->cluster_queues = all->cluster_queues;
  part->cohorts = all->cohorts;
  part->kai_queues = all->kai_queues;
  return {std::move(topologies), text(part), text(all)};
}

}  // namespace

ClusterObjects::ClusterObjects() {
  configure(std::make_shared<config::Settings>(config::built_in_settings()));
  reader_ = std::make_unique<FamilyReader>(read_, settings_);
}

void ClusterObjects::configure(std::shared_ptr<const config::Settings> settings) {
  settings_ = std::move(settings);
  redefines_ = stale_.all = true;
}

void ClusterObjects::set_node(topology::Symbol name, std::optional<NodeRecord> record) {
  if (record) has_room_for(*record);
  changed_nodes_.insert_or_assign(changed_nodes_.end(), name, std::move(record));
}

bool ClusterObjects::has_room_for(const NodeRecord& record) {
  return std::all_of(record.allocatable.begin(), record.allocatable.end(),
                     [this](const auto& each) { return read_.node_resources.add(each.resource); });
}

void ClusterObjects::set_definition(const Object& object, bool deleted) {
  const ingest::KindReader& kind = object.kind->reader;
  std::vector<std::string>& keys = keys_[kind.shelf.remove];
  if (const auto at = std::find(keys.begin(), keys.end(), object.key()); at != keys.end()) {
    std::vector<bool> gone(keys.size());
    gone[static_cast<std::size_t>(at - keys.begin())] = true;
    kind.shelf.remove(read_, gone);
    keys.erase(at);
  }
  if (!deleted) read_object(read_, object);
  if (kind.shelf.size(read_) > keys.size()) keys.push_back(object.key());
  read_.errors.clear();
  read_.warnings.clear();
  read_.name_faults.clear();
  for (const auto& document : read_.interfaces)
    add_api_kind(document->group, document->kind, document->version);
  redefines_ = true;
  if (kind.kind == "LimitRange") {
    stale_.namespaces.insert(object.namespace_name);
  } else if (kind.role != ingest::KindRole::kOther) {
    stale_.trees = true;
  } else if (kind.kind != "Namespace" && kind.kind != "Cohort" && kind.kind != "AdmissionCheck") {
    stale_.all = true;
  }
}

void ClusterObjects::move_nodes(std::vector<core::Input>& inputs) {
  std::vector<NodeRecord> added;
  std::unordered_set<topology::Symbol> gone;
  for (auto& [name, record] : std::exchange(changed_nodes_, {})) {
    NodeRecord wanted;
    wanted.name = name;
    const auto at = std::lower_bound(nodes_.begin(), nodes_.end(), wanted, node_before);
    const bool known = at != nodes_.end() && at->name == name;
    if (record ? known && same_node(*at, *record) : !known) continue;
    redefines_ = redefines_ || follows_nodes_ || !known || !record || at->labels != record->labels;
    if (!record) {
      gone.insert(name);
      lost_hosts_.insert(at->labels.find(topology::hostname_label()).value_or(name));
      inputs.emplace_back(core::NodeDelete{name});
    } else {
      inputs.emplace_back(core::NodeUpdate{*record});
      (known ? *at : added.emplace_back()) = *std::move(record);
    }
  }
  if (!gone.empty())
    std::erase_if(nodes_, [&](const NodeRecord& node) { return gone.contains(node.name); });
  std::move(added.begin(), added.end(), std::back_inserter(nodes_));
  std::inplace_merge(nodes_.begin(), nodes_.end() - std::ssize(added), nodes_.end(), node_before);
}

void ClusterObjects::redefine(std::vector<core::Input>& inputs) {
  ingest::ReadContext context = read_;
  core::Inventory& inventory = context.inventory;
  inventory.has_queues = inventory.cluster_queues.size() + inventory.local_queues.size() +
                             inventory.kai_queues.size() >
                         0;
  inventory.has_flavors = !inventory.flavors.empty();
  const bool has_topology = inventory.topologies.size() + context.kai_topologies.size() > 0;
  follows_nodes_ = labelled_ || (!has_topology && settings_->topologies.empty());
  settle_interfaces(context);
  inventory.nodes.swap(labelled_ ? *labelled_ : nodes_);
  settle_definitions(context, *settings_, has_topology, false);
  inventory.nodes.swap(labelled_ ? *labelled_ : nodes_);
  faults_ = context.errors;
  const auto before = texts_of(definitions_);
  definitions_ = std::make_shared<core::Inventory>(inventory);
  const auto after = texts_of(definitions_);
  stale_.all = stale_.all || before[0] != after[0];
  if (before[2] != after[2])
    inputs.emplace_back(core::Redefine{definitions_, before[1] == after[1]});
  reader_ = std::make_unique<FamilyReader>(std::move(context), settings_);
  redefines_ = false;
}

Stale ClusterObjects::derive(std::vector<core::Input>& inputs) {
  if (settled()) return {};
  const bool labels_nodes =
      std::any_of(read_.references.begin(), read_.references.end(),
                  [](const ingest::JobObject& each) { return each.kind->prepare != nullptr; });
  if (!labels_nodes && !labelled_) {
    move_nodes(inputs);
    if (redefines_) redefine(inputs);
    return std::exchange(stale_, {});
  }
  if (!labelled_) labelled_ = nodes_;
  std::vector<core::Input> unlabelled;
  move_nodes(unlabelled);
  if (!redefines_) return {};
  const std::vector<NodeRecord> before = *std::exchange(labelled_, std::nullopt);
  if (labels_nodes) labelled_ = nodes_;
  redefine(inputs);
  add_differences(before, nodes(), inputs);
  return std::exchange(stale_, {});
}

}  // namespace tessera::live
