// SPDX-License-Identifier: Apache-2.0
// GangActors: the gangs of the scheduler by their records, and an actor for each that a leader must
// look after. All calls come from actors that share a thread.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <unordered_map>

#include "server/kubernetes/gang_actor.h"

namespace tessera::kubernetes {

class GangActors {
 public:
  GangActors(ActorPtr parent, Leadership shared);

  /// A gang has changed. One of the two is null if it came or went.
  void take(const live::GangPtr& before, const live::GangPtr& after);
  void set_definitions(std::shared_ptr<const core::Inventory> definitions) {
    shared_.definitions = std::move(definitions);
  }
  /// By the keys of their records.
  const std::unordered_map<std::string, live::GangPtr>& all() const { return gangs_; }
  /// Until this call there are no actors.
  void lead(std::int64_t term);

  /// `uid`: of a gang, or of the job of some.
  void wake(const std::string& uid);
  void wake_record(const Name& name) { follow(name.key()); }
  void wake_blocked();
  void check_nodes();

 private:
  void follow(const std::string& key, bool inherited = false);

  const ActorPtr parent_;
  Leadership shared_;
  bool leads_ = false;
  std::unordered_map<std::string, live::GangPtr> gangs_;
  std::unordered_map<std::string, std::set<std::string>> keys_;  // by the uids of gangs and of jobs
  std::unordered_map<std::string, std::unique_ptr<GangActor>> running_;
};

}  // namespace tessera::kubernetes
