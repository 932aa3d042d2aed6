// SPDX-License-Identifier: Apache-2.0
// PodRecord, and its containers. They share their records, which any thread may read, so a server
// holds each pod once for its store, its API and its two engines.
#pragma once

#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "model/sibling_rule.h"
#include "model/workload.h"

namespace tessera::core {

/// This is a namespace and a name.
using PodName = std::pair<std::string_view, std::string_view>;

/// The quota that a pod which Tessera has released uses while no slot stands for it.
struct PodCharge {
  std::string cluster_queue;
  ResourceFlavors flavors = {};
  Amounts quota = {};
};

/// A bound, unfinished pod: use of its node unless its workload's assignment is in the input.
struct PodRecord {
  std::string namespace_name, name;
  topology::AskedText node;
  Amounts request;                // effective, without the pod slot
  std::string workload;           // key() of the workload it belongs to, if that is in the input
  topology::AskedText owner;      // "job/x" of a workload that is not in the input; empty: none
  topology::AskedText kai_queue;  // KAI Queue that its workload names; empty: none
  /// The node label whose domain the pod keeps exclusive groups out of. Empty: there is none, or
  /// the groups of its workload say so.
  topology::AskedText exclusive_label = {};
  bool exclusive_in_all_namespaces = false;
  bool tas_annotated = false;  // carries one of the five TAS annotations
  bool terminating = false;
  std::shared_ptr<const PodCharge> charge = {};
  SiblingLabels labels = {};            // It is empty if an admission stands for the pod.
  std::vector<SiblingRule> rules = {};  // These keep other pods away. The same holds for them.

  PodName key() const { return {namespace_name, name}; }
  bool may_be_sibling() const { return !labels.empty() || !rules.empty(); }
  bool uses_quota() const { return charge || !kai_queue.empty(); }
};

using PodPtr = std::shared_ptr<const PodRecord>;

struct ByPodName {
  using is_transparent =  // NOLINT(readability-identifier-naming): std::set asks for this name.
      void;
  bool operator()(const PodPtr& a, const PodPtr& b) const { return a->key() < b->key(); }
  bool operator()(const PodPtr& a, const PodName& b) const { return a->key() < b; }
  bool operator()(const PodName& a, const PodPtr& b) const { return a < b->key(); }
};
using SortedPods = std::set<PodPtr, ByPodName>;

/// It reads like a vector of records.
class PodList {
 public:
  struct Iterator {
    // NOLINTBEGIN(readability-identifier-naming): std::iterator_traits asks for these names.
    using iterator_category = std::forward_iterator_tag;
    using value_type = PodRecord;
    using reference = const PodRecord&;
    using difference_type = std::ptrdiff_t;
    // NOLINTEND(readability-identifier-naming)

    reference operator*() const { return **at; }
    Iterator& operator++() {
      ++at;
      return *this;
    }
    bool operator==(const Iterator&) const = default;

    std::vector<PodPtr>::const_iterator at;
  };

  Iterator begin() const { return {pods_.begin()}; }
  Iterator end() const { return {pods_.end()}; }
  std::size_t size() const { return pods_.size(); }
  bool empty() const { return pods_.empty(); }
  const PodRecord& operator[](std::size_t position) const { return *pods_[position]; }
  /// Returns the position of the pod, or size(). The list must be sorted.
  std::size_t find(const PodName& name) const;

  void push_back(PodRecord pod);
  /// Replaces the record by a copy, which the caller may change until the list is shared.
  PodRecord& edit(std::size_t position);
  void sort();
  std::vector<PodPtr>& pointers() { return pods_; }
  const std::vector<PodPtr>& pointers() const { return pods_; }

 private:
  std::vector<PodPtr> pods_;
};

}  // namespace tessera::core
