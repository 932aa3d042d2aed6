// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/owner_forest.h"

#include <algorithm>
#include <span>
#include <unordered_set>
#include <utility>

namespace tessera::ingest {
namespace {

std::size_t name_hash(std::string_view kind, std::string_view namespace_name,
                      std::string_view name) {
  const std::hash<std::string_view> hash;
  return (hash(kind) * 31 + hash(namespace_name)) * 31 + hash(name);
}

}  // namespace

const ObjectHeader::Owner* controller_of(const ObjectHeader& header) {
  for (const ObjectHeader::Owner& owner : header.owners) {
    if (owner.controller) return &owner;
  }
  return header.owners.size() == 1 ? &header.owners[0] : nullptr;
}

OwnerForest::OwnerForest(const ReadContext& context) : jobs_(context.jobs), pods_(context.pods) {
  const auto size = static_cast<Node>(jobs_.size() + pods_.size());
  // Few pods own anything, and a dump has hundreds of thousands.
  std::unordered_set<std::string_view> owning_pods;
  for (Node n = 0; n < size; ++n) {
    for (const ObjectHeader::Owner& owner : header(n).owners) {
      if (owner.kind == "Pod") owning_pods.insert(owner.name);
    }
  }
  for (Node n = 0; n < size; ++n) {
    if (job(n) != nullptr || owning_pods.contains(header(n).name)) index(n);
  }
  std::vector<Node> parents(size);
  std::vector<std::pair<Node, Node>> moved;  // a pod, and the owner that it left
  for (Node n = 0; n < size; ++n) {
    const Node owner = owner_of(n), group = named_by_labels(n, true);
    parents[n] = group == kNone ? owner : group;
    if (group != kNone && owner != kNone && job(n) == nullptr) moved.emplace_back(n, owner);
  }
  trees_ = topology::ParentForest(parents);
  if (!trees_.circles().empty()) {
    for (const std::vector<Node>& circle : trees_.circles()) parents[circle.back()] = kNone;
    trees_ = topology::ParentForest(parents);
  }
  lost_.resize(size);
  for (const auto& [member, owner] : moved) {
    if (trees_.root(member) != trees_.root(owner)) lost_[trees_.root(owner)] = true;
  }
  walk();
}

void OwnerForest::index(Node node) {
  const ObjectHeader& own = header(node);
  if (find(own.group, own.kind, own.namespace_name, own.name) != kNone) return;
  if (!own.uid.empty()) by_uid_.emplace(own.uid, node);
  by_name_.emplace(name_hash(own.kind, own.namespace_name, own.name), node);
  const WorkloadKind* kind = job(node) == nullptr ? nullptr : job(node)->kind;
  if (kind == nullptr || kind->named_by == nullptr) return;
  const auto at = std::lower_bound(naming_.begin(), naming_.end(), kind);
  if (at == naming_.end() || *at != kind) naming_.insert(at, kind);
}

OwnerForest::Node OwnerForest::find(std::string_view group, std::string_view kind,
                                    std::string_view namespace_name, std::string_view name) const {
  const auto [begin, end] = by_name_.equal_range(name_hash(kind, namespace_name, name));
  for (auto at = begin; at != end; ++at) {
    const ObjectHeader& other = header(at->second);
    if (other.name == name && other.kind == kind && other.group == group &&
        other.namespace_name == namespace_name)
      return at->second;
  }
  return kNone;
}

OwnerForest::Node OwnerForest::owner_of(Node node) const {
  const ObjectHeader& own = header(node);
  Node first = kNone;
  for (const ObjectHeader::Owner& owner : own.owners) {
    const auto known = by_uid_.find(owner.uid);
    const Node found = known != by_uid_.end() ? known->second
                                              : find(split_api_version(owner.api_version).group,
                                                     owner.kind, own.namespace_name, owner.name);
    if (found == kNone || found == node) continue;
    if (known == by_uid_.end() && !owner.uid.empty() && !header(found).uid.empty()) continue;
    if (first == kNone || owner.controller) first = found;
  }
  return first != kNone ? first : named_by_labels(node, false);
}

OwnerForest::Node OwnerForest::named_by_labels(Node node, bool as_member) const {
  const ObjectHeader& own = header(node);
  for (const WorkloadKind* kind : naming_) {
    if ((kind->owns == Owns::kMembers) != as_member) continue;
    const std::string_view name = kind->named_by(own);
    // A reference to that name knows better: it has the uid.
    if (name.empty() || own.refers_to(kind->kind, name)) continue;
    const Node found = find(kind->group, kind->kind, own.namespace_name, name);
    if (found != kNone && found != node) return found;
  }
  return kNone;
}

void OwnerForest::walk() {
  const std::span<const Node> by_depth = trees_.order();
  sizes_.assign(by_depth.size(), 1);
  for (auto at = by_depth.rbegin(); at != by_depth.rend(); ++at) {
    if (trees_.parent(*at) != kNone) sizes_[trees_.parent(*at)] += sizes_[*at];
  }
  order_.resize(by_depth.size());
  begins_.resize(by_depth.size());
  Node next_root = 0;
  for (const Node node : by_depth) {
    if (trees_.parent(node) == kNone)
      begins_[node] = std::exchange(next_root, next_root + sizes_[node]);
    order_[begins_[node]] = node;
    Node next = begins_[node] + 1;
    for (const Node child : trees_.children(node))
      begins_[child] = std::exchange(next, next + sizes_[child]);
  }
}

}  // namespace tessera::ingest
