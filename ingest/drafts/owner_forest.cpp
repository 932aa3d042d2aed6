// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/owner_forest.h"

#include <algorithm>
#include <span>
#include <unordered_set>
#include <utility>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/native_members.h"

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
  for (Node n = 0; n < size; ++n) parents[n] = owner_of(n);
  if (has_native_groups_) adopt_native_groups(parents);
  for (Node n = 0; n < size; ++n) {
    const Node owner = parents[n], group = named_by_labels(n, true);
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
  mark_jobs_of_native_groups();
  walk();
}

/// Returns the highest object at or above the node that is read as a gang.
OwnerForest::Node OwnerForest::job_at_or_above(Node node, std::span<const Node> parents) const {
  Node found = kNone;
  for (int i = 0; node != kNone && i <= kMostOwners; ++i, node = parents[node]) {
    const WorkloadKind* kind = job(node) == nullptr ? nullptr : job(node)->kind;
    if (kind != nullptr && kind->owns == Owns::kGangs) found = node;
  }
  return found;
}

void OwnerForest::find_native_users(std::span<const Node> parents) {
  for (Node node = 0; node < parents.size(); ++node) {
    for (const std::string_view name : named_native_groups(header(node), job(node))) {
      const Node group = find(kNativeApiGroup, "PodGroup", header(node).namespace_name, name);
      const Node user = job_at_or_above(node, parents);
      const bool is_live_pod = job(node) == nullptr && !pod(node).ended;
      if (group != kNone && (user != kNone || is_live_pod)) users_[group].insert(user);
    }
  }
  const auto has_finished = [&](Node user) {
    const JobObject* own = job(user);
    return own != nullptr && own->kind->progress != nullptr &&
           own->kind->progress(own->root()["status"]).finished;
  };
  for (auto& [group, users] : users_) {
    if (!std::all_of(users.begin(), users.end(), has_finished)) std::erase_if(users, has_finished);
  }
}

void OwnerForest::adopt_native_groups(std::vector<Node>& parents) {
  find_native_users(parents);
  for (const auto& [group, users] : users_) {
    const JobObject* only_job = users.size() == 1 ? job(*users.begin()) : nullptr;
    const bool is_free = parents[group] == kNone && header(group).member_of.empty();
    if (is_free && only_job != nullptr && leads_its_native_group(*only_job))
      parents[group] = *users.begin();
  }
}

/// In a cluster, the pods of a running job will join its PodGroup. The job must not take nodes as a
/// gang of its own until then.
void OwnerForest::mark_jobs_of_native_groups() {
  for (const auto& [group, users] : users_) {
    for (const Node user : users) {
      const JobObject* own = job(user);
      if (own == nullptr || trees_.root(user) == trees_.root(group)) continue;
      if (own->header.annotation(annotation::kScheduled) == "true" &&
          !own->kind->is_suspended(own->root()))
        lost_[user] = true;
    }
  }
}

const std::set<OwnerForest::Node>& OwnerForest::users_of(Node group) const {
  static const std::set<Node> kNobody;
  const auto found = users_.find(group);
  return found == users_.end() ? kNobody : found->second;
}

void OwnerForest::index(Node node) {
  const ObjectHeader& own = header(node);
  if (find(own.group, own.kind, own.namespace_name, own.name) != kNone) return;
  has_native_groups_ = has_native_groups_ || is_native_group(own);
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
