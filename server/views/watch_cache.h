// SPDX-License-Identifier: Apache-2.0
// WatchCache: what clients see: the items as of the last durable row, and the last changes.
//
// Only the journal's thread feeds it, with commits that are durable. Any thread reads it. A reader
// holds the lock only while it copies pointers; texts are made afterwards.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "server/scheduler/commit.h"

namespace tessera::server {

/// All that an engine needs to stand where the server stands.
struct ClusterState {
  std::uint64_t seq = 0;
  std::shared_ptr<const Basis> basis;
  std::vector<live::GangPtr> gangs;
  std::vector<live::NodePtr> nodes = {};  // by name
  std::vector<std::shared_ptr<const core::PodRecord>> pods = {};
  std::shared_ptr<const core::UseLedger> use = {};
  core::BudgetCountsPtr budget_counts = std::make_shared<core::BudgetCounts>();
};

/// The gangs, bound pods and nodes that differ from an earlier ClusterState. Null: it is gone.
struct StateChanges {
  std::uint64_t seq = 0;
  std::map<std::string, live::GangPtr> gangs = {};  // by key
  std::map<std::pair<std::string, std::string>, std::shared_ptr<const core::PodRecord>> pods = {};
  live::Nodes nodes = {};
  std::shared_ptr<const core::UseLedger> use = {};  // This is the whole ledger.
  core::BudgetCountsPtr budget_counts = {};         // These are all counts.
};

/// 16 hex digits.
std::string hash_text(std::uint64_t hash);

class WatchCache {
 public:
  struct Event {
    std::uint64_t version = 0;
    api::Item before, after;  // one is empty if the item came or went
  };
  struct Page {
    std::uint64_t version = 0;
    std::vector<api::Item> items;  // by namespace and name
  };
  /// Which items of a kind, and as of when.
  struct Range {
    std::string namespace_name = {};  // empty: all
    std::string after = {};           // a position(); empty: from the first
    std::uint64_t version = 0;        // 0: now
    std::size_t most = SIZE_MAX;
  };
  struct Mark {
    std::uint64_t seq = 0, hash = 0;  // the sum of Item::hash()
    bool settled = false;
    std::size_t nodes = 0;
    std::shared_ptr<const Basis> basis;
  };

  /// The first commit is what recovery found: it makes no events.
  void take(Commit& commit, std::size_t most_events);

  Mark mark() const;
  /// Empty: there is none.
  api::Item find(const live::ApiKind& kind, const std::string& namespace_name,
                 const std::string& name) const;
  /// Nothing: the changes since that version are not kept any more, or it is yet to come.
  std::optional<Page> list(const live::ApiKind& kind, const Range& range) const;
  /// The next changes after `version`, which moves on. Nothing: as for list().
  std::optional<std::vector<Event>> events(const live::ApiKind& kind, std::uint64_t& version,
                                           std::size_t most) const;
  /// The items of all kinds.
  std::vector<api::Item> all() const;
  /// Without `whole`: no nodes and no pods.
  ClusterState state(bool whole) const;
  /// Returns the ledger of use, which is empty without admissionFairSharing.
  std::shared_ptr<const core::UseLedger> use() const;
  /// Nothing: definitions or settings have changed since `seq`, or too much else.
  std::optional<StateChanges> changes_since(std::uint64_t seq) const;

  /// Sorts by namespace, then by name.
  static std::string position(const std::string& namespace_name, const std::string& name);

 private:
  struct Entry {
    api::Item item;
    std::uint64_t hash = 0;
  };
  struct Shelf {
    std::map<std::string, Entry> entries;  // by position()
    std::deque<Event> events;
    std::uint64_t dropped = 0;  // version of the last event that is gone
  };
  enum class Of : std::uint8_t { kGang, kPod, kNode };
  struct Touch {
    std::uint64_t seq = 0;
    std::string namespace_name, name;
    Of of = Of::kGang;
  };

  void touch(const std::string& namespace_name, const std::string& name, Of of);
  live::GangPtr gang_of(const Touch& touch) const;
  void take(ItemChange& change, std::uint64_t hash, bool makes_event);
  void take(const live::PodChange& change);
  const Shelf& shelf(const live::ApiKind& kind) const;
  std::shared_ptr<const core::UseLedger> shared_use() const;
  bool knows(const Shelf& shelf, std::uint64_t version) const;

  mutable std::mutex mutex_;
  Mark mark_;
  std::optional<std::uint64_t> first_;  // the version that recovery found
  std::map<const live::ApiKind*, Shelf> shelves_;
  std::deque<Shelf*> order_;  // of all events
  std::size_t event_bytes_ = 0;
  core::BudgetCountsPtr budget_counts_ = std::make_shared<core::BudgetCounts>();
  core::UseLedger use_;
  mutable std::shared_ptr<const core::UseLedger> shared_use_;  // It is null after a change.
  live::Nodes nodes_;
  core::SortedPods pods_;
  std::map<std::string, live::GangPtr> unshown_;
  std::deque<Touch> touches_;
  std::uint64_t touches_since_ = 0;  // they tell all that has changed after this row
};

}  // namespace tessera::server
