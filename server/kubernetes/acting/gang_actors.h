// SPDX-License-Identifier: Apache-2.0
// GangActors: the gangs of the scheduler by their records, and an actor for each that a leader must
// look after. All calls come from actors that share a thread.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <unordered_map>

#include "server/kubernetes/acting/gang_actor.h"

namespace tessera::kubernetes {

class GangActors {
 public:
  /// `node_orders` is empty unless kubernetes.provisioning is enabled.
  GangActors(ActorPtr parent, Leadership shared, NodeOrdersFactory node_orders);

  /// A gang has changed. One of the two is null if it came or went.
  void take(const live::GangPtr& before, const live::GangPtr& after);
  void configure(const server::Basis& basis);
  /// By the keys of their records.
  const std::unordered_map<std::string, live::GangPtr>& all() const { return gangs_; }
  /// Until this call there are no actors.
  void lead(std::int64_t term);

  /// `uid`: of a gang, or of the job of some.
  void wake(const std::string& uid, bool all_pods);
  /// An empty name stands for all namespaces.
  void wake_namespace(const std::string& name);
  void note_budget_count(const std::string& namespace_name);
  void note_pod(const Pod& pod);
  void wake_record(const Name& name);
  void wake_workload(const Name& name);
  void wake_blocked();
  /// A list has ended or failed.
  void note_sources() { preemptions_.wake(); }
  void note_node(topology::Symbol host);
  const config::Profile& profile() const { return shared_.profile; }

 private:
  GangActor* actor_of(const core::WorkloadState& gang) const;
  void follow(const std::string& key, bool inherited = false);
  void count_gang(const live::GangPtr& gang, bool comes);
  void wake_first_preemptors(const core::WorkloadState& admitted);
  void for_each_of(const std::string& uid, const std::function<void(GangActor&)>& call);

  const ActorPtr parent_;
  Leadership shared_;
  const NodeOrdersFactory node_orders_;
  bool leads_ = false;
  std::unordered_map<std::string, live::GangPtr> gangs_;
  std::unordered_map<std::string, std::set<std::string>> keys_;  // by the uids of gangs and of jobs
  std::unordered_map<std::string, std::unique_ptr<GangActor>> running_;
  Preemptions preemptions_{shared_, parent_, std::bind_front(&GangActors::actor_of, this)};
  /// Each entry has the queue, the priority and the uid of a gang that waits for quota.
  std::multiset<std::tuple<std::string, std::int64_t, std::string>> awaiting_quota_;
};

}  // namespace tessera::kubernetes
