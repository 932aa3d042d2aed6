// SPDX-License-Identifier: Apache-2.0
// YieldingPods: the pods of other schedulers whose room counts as free, because their priority is
// below kubernetes.evictPodsBelowPriority. The mirror owns it.
//
// The scheduler has no copy of a pod while it yields. Of the pods under a disruption budget, only
// as many yield as the budget allows, so that any set of them can be evicted. Victims of a
// preemption get the rest of the budget.
//
// The mirror still counts them, and room_for_pod() picks those that must go before a release. A pod
// whose priority is too low to evict them gets a node affinity against the nodes that they fill. If
// it still meets one, or if an eviction fails, the pods of that node are shown to the scheduler for
// a while.
#pragma once

#include "server/kubernetes/reading/feed.h"
#include "server/kubernetes/reading/node_room.h"
#include "server/kubernetes/reading/pod.h"

namespace tessera::kubernetes {

struct DisruptionBudget {
  PodSelector selector;
  std::int64_t allowed = 0;
  bool guards_unready = false;  // A pod that runs but is not ready needs a disruption too.

  /// An absent value gives a budget that selects nothing.
  static DisruptionBudget of(reader::Value object);
  /// Returns true if the API server looks at this budget when the pod is evicted.
  bool covers(const Pod& pod) const {
    return (pod.started || pod.ready) && !pod.terminating && selector.matches(pod.labels);
  }
  /// Returns true if the eviction of the pod needs one of the allowed disruptions.
  bool guards(const Pod& pod) const { return (pod.ready || guards_unready) && covers(pod); }
  friend bool operator==(const DisruptionBudget&, const DisruptionBudget&) = default;
};
using BudgetsByNamespace = std::unordered_map<std::string, std::map<std::string, DisruptionBudget>>;

class YieldingPods {
 public:
  struct Ports {
    Runtime& runtime;
    Feed& feed;
    const NodeRoom& nodes;
    const BudgetsByNamespace& budgets;
    std::function<void()> outdated;                         // It asks for a call of settle() soon.
    std::function<void(const Name& budget)> share_changed;  // settle() may have changed it.
  };
  struct Candidate {
    const Pod* pod = nullptr;
    std::string node;
    live::Manifest copy;
    bool may_hold_locks = false;  // It has claims, host ports or an anti-affinity.
    bool yields = false;
  };

  YieldingPods(std::int64_t threshold, Ports ports)
      : threshold_(threshold), ports_(std::move(ports)) {}

  bool is_candidate(const Pod& pod, reader::Value object) const;
  /// Feeds the copy whenever the pod does not yield. The pod lives until erase().
  void put(const Pod& pod, reader::Value object, live::Manifest copy);
  void erase(const Name& name);
  void note_budgets(const std::string& namespace_name);
  /// Tessera does not start the pods of a delegated queue, so no pod yields while there is one.
  void set_delegating(bool delegates);
  /// The pod and its budget show an eviction in any order. For a moment, the pod therefore keeps
  /// yielding, and no other pod gets a disruption that the budget may no longer allow.
  void note_eviction(const Pod& pod);
  void note_refused_eviction(const Name& name);
  /// No pod of the node yields for that time, which doubles with each repetition up to an hour.
  void protect(const std::string& node, std::int64_t duration);
  /// Ends what the last two have begun, if it is due.
  void expire();
  /// Returns the keys of all pods that have asked for closed_hosts(), and forgets them.
  std::set<std::string> forget_readers() { return std::exchange(readers_, {}); }
  /// Returns the keys of the pods whose closed_hosts() may have changed.
  std::set<std::string> settle();

  std::vector<const Candidate*> on(const std::string& node) const;
  /// Returns the number of disruptions that are set aside for yielding pods.
  std::int64_t share_of(const Name& budget) const;
  /// Returns the hosts on which the pod has no room beside the pods that yield, but not to it.
  std::set<std::string> closed_hosts(const Pod& pod);

 private:
  struct Protection {
    std::int64_t duration = 0, until = 0;  // The second is a steady time.
    bool has_ended = false;
  };

  bool is_unprotected(const Candidate& each) const;
  std::vector<const DisruptionBudget*> budgets_of(const Pod& pod) const;
  void decide(Candidate& each);
  void mark_outdated(const std::string& namespace_name);
  void share_budgets(const std::string& namespace_name);
  void set_yields(Candidate& each, bool yields);
  void note_change();

  const std::int64_t threshold_;
  const Ports ports_;
  bool delegates_ = false;
  std::map<std::string, Candidate> candidates_;  // by Name::key()
  std::map<std::string, std::set<std::string>> keys_by_node_;
  std::map<std::string, std::int64_t> evicted_until_;  // by Name::key()
  /// The budgets of these namespaces may not show an eviction yet.
  std::map<std::string, std::int64_t> uncertain_until_;
  std::map<std::string, Protection> protections_;                      // by node
  std::map<std::string, std::map<std::string, std::int64_t>> shares_;  // by namespace and budget
  std::set<std::string> outdated_namespaces_, readers_, outdated_readers_;
};

}  // namespace tessera::kubernetes
