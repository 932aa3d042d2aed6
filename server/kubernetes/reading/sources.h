// SPDX-License-Identifier: Apache-2.0
// Sources: a Reflector for each kind that Tessera reads and the cluster serves, also for one that
// comes later.
//
// Jobs and pods are listed only when all else is loaded, since how they are read depends on it. All
// calls come from actors that share a thread.
//
// It discovers again when a CustomResourceDefinition or ResourceInterface changes, every five
// minutes, and every ten seconds while a group fails.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/kubernetes/reading/discovery.h"
#include "server/kubernetes/reading/reflector.h"
#include "server/scheduler/setup.h"

namespace tessera::kubernetes {

class Sources {
 public:
  struct Ports {
    Reflector::Ports reflector;
    ActorPtr asker;  // with a thread of its own, which may wait for answers
    /// Called before any reflector starts for the resources that were found.
    std::function<void(const Discovery&)> discovered;
    /// This is called after those reflectors have started.
    std::function<void()> followed;
  };

  /// An observer reads no Gangs, volumes or disruption budgets, and always reads Kueue's Workloads.
  Sources(Ports ports, bool observes, bool reads_workloads)
      : ports_(std::move(ports)), observes_(observes), reads_workloads_(reads_workloads) {}

  /// Asks which kinds are served. The first call starts everything.
  void discover();
  /// Asks again. Unlike discover(), it does not make loaded() wait for the answer.
  void refresh();
  bool has_skipped_groups() const { return !found_.failures.empty(); }
  /// Ports::discovered may name further kinds, which the scheduler does not read.
  void watch_also(std::vector<Resource> kinds) { further_ = std::move(kinds); }
  /// Lists jobs, pods and Gangs from now on; if it does so already, it lists them again.
  void list_members();
  /// Has them catch up with the cluster, as Reflector::catch_up() says.
  void catch_up_members();
  /// Erases the jobs of the kinds that could not be listed again, because they may be out of date.
  void drop_unlisted_members();
  bool has_members() const { return members_; }
  /// Nothing is being discovered or listed, and nodes, pods and Gangs are available.
  bool loaded() const;
  /// Says why nodes, pods or Gangs are not known as they are now, or returns an empty text.
  std::string trouble() const;
  /// Returns true while the pods are listed again, because their watch has missed changes.
  bool has_outdated_pods() const;
  /// Returns the kinds that cannot be listed or discovered, each with the failure.
  std::map<std::string, std::string> unavailable() const;
  /// Takes a key of unavailable(), and returns true if that kind is forbidden or not served.
  bool is_denied(const std::string& kind) const;
  server::Visibility visibility() const;
  /// Returns Reflector::age() of each kind.
  std::map<std::string, std::int64_t> ages() const;
  /// Says how many nodes, pods and other objects are known.
  std::string progress() const;
  /// Null: the resource is not watched.
  Reflector* find(const Resource& resource) const;

 private:
  void take(Discovery found);
  void follow();

  const Ports ports_;
  const bool observes_, reads_workloads_;
  bool asking_ = false, awaited_ = false, ask_again_ = false, members_ = false;
  Backoff backoff_;
  Discovery found_;
  std::vector<Resource> wanted_, further_;
  std::map<std::string, std::shared_ptr<Reflector>> reflectors_;  // by Resource::name()
};

}  // namespace tessera::kubernetes
