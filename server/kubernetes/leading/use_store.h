// SPDX-License-Identifier: Apache-2.0
// UseStore: keeps the leader's ledger of use and its holders in the ConfigMap LEASE-usage.
//
// It runs on the connector's thread. A failure is logged, and never stops scheduling.
//
// The leader writes with the resourceVersion that it has just read, after a change and when it
// shuts down. While it fails to write, it notes on the Lease since when the stored amounts are out
// of date, and they are charged only until then. If it cannot read the ConfigMap, it starts from 0
// and does not write. Once a read succeeds, it adds the stored use.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "config/fair_use.h"
#include "server/kubernetes/leading/lease.h"
#include "server/kubernetes/leading/stored_use.h"
#include "server/scheduler/commit.h"

namespace tessera::kubernetes {

class UseStore {
 public:
  struct Ports {
    Runtime& runtime;
    ApiClient& api;
    ActorPtr actor;
    Lease& lease;
    /// It is called after each try to read, with the record of an earlier leader if there is one.
    std::function<void(std::shared_ptr<const core::UseRecord>)> read;
  };

  UseStore(const Name& lease, Ports ports)
      : path_(stored_use_path(lease)), ports_(std::move(ports)) {}

  /// Follows the settings, the ledger and the holders.
  void take(const server::Commit& commit);
  void lead(std::int64_t term);
  /// Returns true while a takeover should wait for the first answer.
  bool is_loading() const { return phase_ == Phase::kFirstRead; }
  /// The scheduler has added the record of the earlier leader to its ledger.
  void note_inherited() { phase_ = Phase::kCurrent; }
  /// Reads or writes, if that is due.
  void tick();
  /// Writes the last changes, and waits for the answer. The actor must have stopped.
  void flush(ApiClient& api);

 private:
  /// Only kCurrent writes, since any other ledger lacks the stored use.
  enum class Phase : std::uint8_t { kStandby, kFirstRead, kUnread, kInheriting, kCurrent };

  bool has_news() const { return phase_ == Phase::kCurrent && changes_ != written_; }
  Request request(const char* verb, std::string body = {}) const;
  std::optional<Request> write_request(const Answer& read) const;
  void load(const Answer& answer);
  void accept_higher_term(std::int64_t term);
  void write(const Answer& read);
  void finish(const Answer& answer);

  const std::string path_;
  const Ports ports_;
  std::optional<config::FairUse> settings_;
  core::UseLedger ledger_;
  std::set<std::string> holders_;
  Phase phase_ = Phase::kStandby;
  std::int64_t term_ = 0;
  std::int64_t inherited_term_ = 0;  // It is a term above `term_` that may be overwritten.
  std::uint64_t changes_ = 1, written_ = 0;
  std::int64_t next_try_ = INT64_MIN;  // It is a steady time, and INT64_MAX during a request.
  std::int64_t unsaved_since_ = 0;     // A write has been due since this wall time, or it is 0.
  int last_code_ = 200;
};

}  // namespace tessera::kubernetes
