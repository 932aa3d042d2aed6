// SPDX-License-Identifier: Apache-2.0
// ForeignPods: the pods of other schedulers that only use their nodes. They are most of a cluster's
// pods, so each keeps a few fields of a Pod, and shares those that are equal. Mirror owns it.
//
// The scheduler stores and reads their common text once, and its store and API share one record of
// each pod. An engine shares the records that exist when it is built, and copies later ones. The
// journal still has a whole row for each, which `log` and `replay` need.
#pragma once

#include <functional>
#include <unordered_map>

#include "server/kubernetes/reading/pod.h"

namespace tessera::kubernetes {

class ForeignPods {
 public:
  /// Returns true if no field of the pod would be lost here.
  static bool can_hold(const Pod& pod);

  void add(const Pod& pod);
  bool contains(const std::string& key) const { return pods_.contains(key); }
  bool has_uid(const std::string& key, const std::string& uid) const {
    return contains(key) && pods_.at(key).uid_hash == std::hash<std::string>()(uid);
  }
  /// Removes and returns the pod with that Name::key(), if it is here. Its uid is empty unless it
  /// is the given one.
  std::optional<Pod> extract(const std::string& key, const std::string& uid);
  using Visit = std::function<void(const std::string& key, const std::string& node)>;
  void for_each_selected(const PodTerm& term, const Visit& visit) const;

 private:
  struct Shared {
    std::string namespace_name, labels;
    topology::Amounts request;
    std::int64_t priority = 0;
    bool ready = false;
  };
  struct Own {
    std::shared_ptr<const Shared> shared;
    std::size_t uid_hash = 0;
    std::int64_t version = 0;
    topology::AskedText node;
    std::int64_t bound_since = 0;
  };

  std::unordered_map<std::string, Own> pods_;
  std::unordered_map<std::string, std::shared_ptr<const Shared>> recent_;  // The keys are labels.
};

}  // namespace tessera::kubernetes
