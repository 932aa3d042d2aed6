// SPDX-License-Identifier: Apache-2.0
// Lease: the election of the leader, on an actor and connections of its own.
//
// A replica competes only while it can work. A leader that cannot work for one lease duration
// resigns, and resumes its term if it recovers before another replica has taken the Lease.
//
// Any thread may call. The callbacks run in the lease's actor.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "config/server_settings.h"
#include "server/kubernetes/leading/handover_note.h"
#include "server/kubernetes/ports/api_client.h"

namespace tessera::kubernetes {

class Lease {
 public:
  struct Ports {
    Runtime& runtime;
    ApiClient& api;
    ActorPtr actor;
    std::function<void(std::int64_t term)> won;
    std::function<void(const std::string& holder)> lost;
    std::function<void(bool held)> changed;
    /// Says why this replica cannot work, or returns an empty text.
    std::function<std::string()> trouble;
  };

  Lease(const config::ServerSettings& settings, Ports ports);

  void start();
  /// Returns true if this process leads, and has renewed the Lease within its duration.
  bool is_held() const { return ports_.runtime.now() < held_until_; }
  /// Returns the holder that was seen last.
  std::string holder() const;
  /// Returns the wall time until which the last leader before this one led with a stored ledger of
  /// use that was up to date, or 0.
  std::int64_t earlier_use_end() const { return earlier_use_end_; }
  /// Each renewal notes that the stored ledger has been out of date since that wall time. 0 ends
  /// that.
  void note_unsaved_use(std::int64_t since) { unsaved_use_since_ = since; }
  /// Returns the handovers that an earlier leader has noted, until this one notes its own.
  core::HandoverList earlier_handovers() const;
  /// Each renewal writes this note.
  HandoverNote& handovers() { return handovers_; }
  /// Calls `confirmed` once a GET that is sent after this call has shown that this process leads.
  /// One GET serves all who wait.
  void confirm(std::function<void()> confirmed);
  /// Clears the holder if it is this process, and waits for the answer. Its actor must have
  /// stopped.
  void give_back();

 private:
  struct Seen {
    std::string text, version, holder;
    std::int64_t term = 0, duration = 0;
  };

  static Seen seen_in(const Answer& answer);
  Request request(const char* verb, std::string body = {}) const;
  Request write_request(const Seen& old, const std::string& holder) const;
  void read();
  void write(const std::string& holder);
  void hear(const Answer& answer, std::optional<std::int64_t> written_at);
  void take_turn();
  bool must_resign(const std::string& trouble);
  void hold_until(std::int64_t time);
  void notify();
  bool still_leads(const Seen& seen);
  void send_confirmation();

  const config::ServerSettings settings_;
  const std::string identity_;
  const Ports ports_;
  std::atomic<std::int64_t> held_until_ = INT64_MIN, earlier_use_end_ = 0, unsaved_use_since_ = 0;
  mutable std::mutex mutex_;  // for writing seen_, and for reading it on other threads
  Seen seen_;
  std::int64_t changed_ = 0;          // steady time at which that version was first seen
  std::optional<std::int64_t> term_;  // set once this process has won
  std::optional<std::int64_t> troubled_since_;
  std::int64_t patient_until_ = INT64_MIN;
  bool lost_ = false, confirming_ = false, has_resigned_ = false, was_held_ = false;
  std::vector<std::function<void()>> waiting_;
  Backoff backoff_;
  HandoverNote handovers_;
};

}  // namespace tessera::kubernetes
