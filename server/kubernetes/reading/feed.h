// SPDX-License-Identifier: Apache-2.0
// Feed: hands the copies of objects and the orders about gangs to the scheduler, one batch at a
// time.
//
// A copy that equals the last one is dropped, and of several that wait only the last is sent. An
// order follows all copies that were put before it, and never waits for later ones. All calls come
// from actors that share a thread.
//
// An object that the store has no room for is sent again with backoff.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "model/gang_order.h"
#include "server/api/write.h"
#include "server/kubernetes/ports/api_client.h"
#include "server/kubernetes/ports/scheduler_port.h"

namespace tessera::kubernetes {

class Feed {
 public:
  struct Ports {
    Runtime& runtime;
    SchedulerPort& scheduler;
    ActorPtr actor;

    /// The scheduler cannot read the object, or can make no gang of it.
    std::function<void(const live::Manifest&, const std::string& why)> fault;
    /// The scheduler has read or deleted the object with that key, and these are its warnings now.
    std::function<void(const std::string& key, const live::Manifest&,
                       const std::vector<std::string>&)>
        warnings;
  };
  /// A change that no pod waits for may wait for others, which saves the journal a commit.
  enum class Urgency : std::uint8_t { kSoon, kLater };

  explicit Feed(Ports ports) : ports_(std::move(ports)) {}

  /// Deletes what the scheduler has recovered from its journal: the cluster is the truth.
  void forget_recovered();
  /// `key`: as of live::ApiKind::key().
  void put(const std::string& key, live::Manifest manifest, Urgency urgency);
  /// Only the names of `manifest` count.
  void erase(const std::string& key, live::Manifest manifest, Urgency urgency);
  /// `done` is called when the scheduler has acted, after the commit has been posted to the actor.
  void order(std::vector<core::Order> orders, std::optional<server::Visibility> lead,
             std::function<void()> done);
  /// Calls `done` when the scheduler has taken all that was put so far, which may be at once.
  void after_pending(std::function<void()> done);
  /// Returns true if the copies that wait would fill more than the next batch.
  bool is_behind() const;
  /// Returns true if the scheduler has not answered the last copy of that object yet.
  bool is_pending(const std::string& key) const {
    return writes_.contains(key) || round_.contains(key) || (sent_ && sent_->contains(key));
  }

 private:
  struct Orders {
    std::vector<core::Order> orders;
    std::optional<server::Visibility> lead;
    std::function<void()> done;
    bool only_waits = false;  // The scheduler does not hear of it.
  };
  /// Two unrelated hashes stand for a key, which would take three times the memory.
  struct KeyHash {
    std::uint64_t first = 0, second = 0;
    bool operator==(const KeyHash&) const = default;
  };
  struct ByFirst {
    std::size_t operator()(const KeyHash& key) const { return key.first; }
  };
  using Hashes = tsl::robin_map<KeyHash, std::uint64_t, ByFirst>;
  using Writes = std::map<std::string, api::Write>;

  static KeyHash hash_of(const std::string& key);
  void add(const std::string& key, api::Write write, Urgency urgency);
  bool idle() const { return !busy_ && writes_.empty() && round_.empty() && orders_.empty(); }
  void plan(std::int64_t delay);
  void flush();
  void take_results(const Writes& sent, const server::Results& results);
  void retry_refused();
  void send_orders(std::vector<Orders> all);
  void end_batch(std::int64_t pause);

  const Ports ports_;
  Hashes hashes_ = live::dense_map<Hashes>();  // of the last copies
  Writes writes_;
  // A round is all that waited at one time. Its orders follow its last batch.
  Writes round_;
  std::vector<Orders> round_orders_;
  std::shared_ptr<Writes> sent_;
  Writes refused_;  // The scheduler had no room for these, so they are sent again.
  Backoff refusals_;
  std::vector<Orders> orders_;
  bool busy_ = false, urgent_ = false, retry_planned_ = false;
  std::int64_t flushed_ = 0, due_ = INT64_MAX;  // steady times
};

}  // namespace tessera::kubernetes
