// SPDX-License-Identifier: Apache-2.0
// PodIndex: finds the mirror's pods by their gang, their Gang object, their job or their state.
// A pod is removed before it changes, and added again afterwards. Mirror owns the index and the
// pods.
#pragma once

#include <map>
#include <string>
#include <unordered_map>

#include "server/kubernetes/reading/pod.h"

namespace tessera::kubernetes {

using Members = std::map<std::string, Pod*>;

/// The pods that one Gang has released, by name.
struct Released {
  Members live;
  std::map<std::string, std::string> succeeded;  // The values are those of kSlotAnnotation.
};

class PodIndex {
 public:
  void add(Pod& pod);
  void remove(const Pod& pod);
  // These two take a change of a pod that stays in the index.
  void note_claim(Pod& pod) { claiming_[pod.claimant][pod.name.key()] = &pod; }
  void note_bound(const Pod& pod) { waiting_.erase(pod.name.key()); }
  /// A pod that has succeeded keeps its slot until it is deleted.
  void add_success(const Pod& pod, std::string_view slot);
  void remove_success(const Name& name);
  bool has_succeeded(const std::string& key) const { return succeeded_.contains(key); }

  // The keys of these pods are their names.
  const Members& members(const std::string& gang_uid) const;
  const Members& awaiting(const Name& workload) const;
  const Members& of_workload(const Name& workload) const;
  const Released& released(const Name& record) const;

  // The keys of these pods are their Name::key().
  const Members& claiming(const std::string& job_uid) const;
  const Members& waiting() const { return waiting_; }
  const Members& terminating() const { return terminating_; }

  /// Returns a pod that Tessera schedules, or null.
  const Pod* any_own_pod() const;

 private:
  void erase_if_empty(const std::string& record);

  std::unordered_map<std::string, Members> members_, awaiting_, of_workload_, claiming_;
  std::unordered_map<std::string, Released> released_;
  std::unordered_map<std::string, std::string> succeeded_;  // The values are keys of `released_`.
  Members waiting_, terminating_;
};

}  // namespace tessera::kubernetes
