// SPDX-License-Identifier: Apache-2.0
// OwnerForest: who owns whom among the jobs and pods of the input.
//
// Built once when everything is read; the lists of the context must not change meanwhile. An owner
// is matched by uid, else by kind, namespace and name; two uids that differ are two objects. Labels
// bridge owners that are not in the input. A circle of owners is cut. A PodGroup of Kubernetes
// is below the job that stands for it (native_members.h).
#pragma once

#include <map>
#include <set>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "ingest/drafts/workload_kind.h"
#include "topology/parent_forest.h"

namespace tessera::ingest {

using PodList = std::vector<const PodObject*>;
using PodSpan = std::span<const PodObject* const>;

/// The owner that controls the object, or its only owner; null if there is none.
const ObjectHeader::Owner* controller_of(const ObjectHeader& header);

class OwnerForest {
 public:
  /// Jobs by their position, then pods.
  using Node = topology::ParentForest::Position;
  static constexpr Node kNone = topology::ParentForest::kNone;
  /// Labels and Workloads are looked for so many owners up.
  static constexpr int kMostOwners = 16;

  explicit OwnerForest(const ReadContext& context);

  const topology::ParentForest& trees() const { return trees_; }
  /// Null for a pod.
  const JobObject* job(Node node) const { return node < jobs_.size() ? &jobs_[node] : nullptr; }
  const PodObject& pod(Node node) const { return pods_[node - jobs_.size()]; }
  Node node_of(const PodObject& pod) const {
    return static_cast<Node>(std::ssize(jobs_) + (&pod - pods_.data()));
  }
  const ObjectHeader& header(Node node) const {
    return node < jobs_.size() ? jobs_[node].header : pod(node).header;
  }

  Node find(std::string_view group, std::string_view kind, std::string_view namespace_name,
            std::string_view name) const;
  /// The node and all below it, in pre-order.
  std::span<const Node> below(Node node) const {
    return std::span(order_).subspan(begins_[node], sizes_[node]);
  }
  /// True for a root whose pods are members of a pod group outside its tree.
  bool lost_its_pods(Node root) const { return lost_[root]; }
  bool has_native_groups() const { return has_native_groups_; }
  /// Returns the jobs that name a PodGroup of scheduling.k8s.io, directly or through their pods.
  /// kNone stands for pods without a job. A finished job counts only if the group has no other
  /// user.
  const std::set<Node>& users_of(Node group) const;

 private:
  void index(Node node);
  Node owner_of(Node node) const;
  Node named_by_labels(Node node, bool as_member) const;
  Node job_at_or_above(Node node, std::span<const Node> parents) const;
  void find_native_users(std::span<const Node> parents);
  void adopt_native_groups(std::vector<Node>& parents);
  void mark_jobs_of_native_groups();
  void walk();

  std::span<const JobObject> jobs_;
  std::span<const PodObject> pods_;
  std::vector<const WorkloadKind*> naming_;  // kinds of the input that labels can name
  std::unordered_map<std::string_view, Node> by_uid_;
  std::unordered_multimap<std::size_t, Node> by_name_;
  topology::ParentForest trees_;
  std::vector<Node> order_, begins_, sizes_;
  std::vector<bool> lost_;
  bool has_native_groups_ = false;
  std::map<Node, std::set<Node>> users_;
};

}  // namespace tessera::ingest
