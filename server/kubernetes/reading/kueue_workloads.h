// SPDX-License-Identifier: Apache-2.0
// KueueWorkloads: the unfinished Workloads of a Kueue that runs. Mirror owns it.
//
// The scheduler gets a copy of each Workload that holds quota, and of each that a delegated queue
// may admit (docs/internals/delegation.md).
#pragma once

#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>

#include "server/kubernetes/ports/resource.h"
#include "server/kubernetes/reading/feed.h"
#include "server/kubernetes/reading/pod_index.h"

namespace tessera::kubernetes {

struct KueueWorkload {
  Resource resource;
  Name name;
  std::string version;
  live::Manifest trimmed;  // It has the whole status.
  std::string queue, cluster_queue;
  std::string replaces;  // This is the Name::key() of the slice whose pods it takes over.
  std::int64_t generation = 0;

  bool holds = false, admitted = false, evicted = false, preempted = false;
  bool admissible = false;  // It waits, and nothing but room and quota keeps it from an admission.
  bool refused = false;     // Kueue has written why it does not admit it.
  bool delegated = false;
  bool has_unhealthy_nodes = false;

  std::uint64_t seen = 0;  // This is the Mirror::tick() of this version.
  /// This is the tick at which it was seen to get its admission in a delegated queue, or 0.
  std::uint64_t admitted_in = 0;
  std::int64_t waits_since = 0;  // This is a steady time.
};

class KueueWorkloads {
 public:
  /// `changed` gets the name of each Workload that may need a write.
  KueueWorkloads(std::string scheduler_name, Feed& feed, std::function<void(const Name&)> changed)
      : scheduler_name_(std::move(scheduler_name)), feed_(feed), changed_(std::move(changed)) {}

  void put(const Resource& resource, const Name& name, reader::Value object, std::uint64_t tick,
           std::int64_t now);
  void erase(const Name& name);
  bool has_delegated_queue() const { return !delegation_.cluster_queues.empty(); }
  void configure(const core::Inventory& definitions, bool holds_room_for_preemptors);
  /// Kueue removes a victim's admission while its pods still terminate, and the preemptor would
  /// then lose its room. Such a change is therefore postponed until this call, and until the
  /// pods of the Workload are gone.
  void finish_preemptions(const PodIndex& pods, std::int64_t now);
  /// A Gang books the nodes of the Workload's pods, so its copy must book only the quota.
  void leave_nodes_to_gang(const Name& name);

  /// These return null if there is no such Workload.
  const KueueWorkload* find(const std::string& key) const;
  /// Returns the slice that has replaced this one, or else the latest that waits to do so.
  const KueueWorkload* successor_of(const KueueWorkload& slice) const;
  /// Returns true if the scheduler has decided on the last version of the Workload.
  bool is_current(const KueueWorkload& workload) const;

 private:
  struct Delegation {
    std::set<std::string> cluster_queues, local_queues;  // The second has Name::key().
    std::set<std::string> marked_namespaces;
    friend bool operator==(const Delegation&, const Delegation&) = default;
  };

  bool is_delegated(const KueueWorkload& workload) const;
  bool is_awaited_victim(const Name& name) const;
  void store(KueueWorkload read);
  void forget(const Name& name);
  void feed(const std::string& key);
  void feed_relatives(const KueueWorkload& slice);

  const std::string scheduler_name_;
  Feed& feed_;
  const std::function<void(const Name&)> changed_;
  Delegation delegation_;
  bool holds_room_for_preemptors_ = false;
  // These are by Name::key().
  std::map<std::string, KueueWorkload> all_;
  std::map<std::string, std::optional<KueueWorkload>> postponed_;  // An empty value is a deletion.
  std::unordered_map<std::string, std::set<std::string>> successors_;
  std::unordered_set<std::string> with_gangs_;
};

/// Parses a part of a live::Body.
nlohmann::json json_of_members(const std::string& members);

}  // namespace tessera::kubernetes
