// SPDX-License-Identifier: Apache-2.0
// Warnings: the Events about objects that have no gang actor to speak for them.
#pragma once

#include <set>
#include <vector>

#include "config/fair_use.h"
#include "server/kubernetes/acting/pod_requests.h"
#include "server/kubernetes/reading/delegation_risks.h"
#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

class Warnings {
 public:
  /// All arguments outlive this.
  Warnings(const Mirror& mirror, const std::unordered_map<std::string, live::GangPtr>& gangs,
           Runtime& runtime, const std::string& scheduler_name)
      : mirror_(mirror), gangs_(gangs), runtime_(runtime), scheduler_name_(scheduler_name) {}

  void configure(std::optional<config::FairUse> fair_use) { fair_use_ = std::move(fair_use); }
  /// Returns the warnings that did not apply at the last call.
  std::vector<Event> check(const std::shared_ptr<const core::Inventory>& definitions);

 private:
  void add_pods_without_gang(std::vector<Event>& all) const;
  void add_lone_pods(std::vector<Event>& all) const;
  void add_unsuspended_jobs(std::vector<Event>& all);
  void add_delegation_risks(std::vector<Event>& all);

  const Mirror& mirror_;
  const std::unordered_map<std::string, live::GangPtr>& gangs_;
  Runtime& runtime_;
  const std::string& scheduler_name_;
  std::shared_ptr<const core::Inventory> definitions_;
  std::optional<DelegationRisks> risks_;  // Making this visits every node, so it is kept.
  std::int64_t risks_expire_ = 0;
  std::optional<config::FairUse> fair_use_;
  std::set<std::pair<std::string, std::string>> sent_;  // Each has a uid and a note.
  std::set<std::string> unsuspended_;                   // These are the uids of jobs.
};

}  // namespace tessera::kubernetes
