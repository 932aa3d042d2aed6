// SPDX-License-Identifier: Apache-2.0
// Calls: the requests of one actor that are under way or wait for another try.
//
// Each has a purpose, such as the release of one pod, and there is at most one request for each
// purpose. The owner decides anew after each answer what to send, so a request is never repeated
// without its preconditions. All calls come from actors that share a thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <unordered_map>

#include "server/kubernetes/reading/sources.h"

namespace tessera::kubernetes {

class Calls : public std::enable_shared_from_this<Calls> {
 public:
  struct Call {
    Request request;
    /// The object that is written. The answer, or after a conflict a GET, brings it up to date.
    const Resource* resource = nullptr;
    Name name = {};
    bool reads_back = false;  // also after a success, since the answer does not show the object
    std::function<void(const Answer&)> answered = {};
  };

  /// `wake` runs in `actor` after each answer, and at the times of wake_at().
  Calls(Runtime& runtime, ApiClient& api, Sources& sources, ActorPtr actor,
        std::function<void()> wake)
      : runtime_(runtime),
        api_(api),
        sources_(sources),
        actor_(std::move(actor)),
        wake_(std::move(wake)) {}

  /// False while a request for that purpose is under way, or must not be repeated yet.
  bool may_send(const std::string& purpose);
  bool is_under_way(const std::string& purpose) const;
  void send(const std::string& purpose, Call call);
  /// Gives up a request for that purpose that waits in the background.
  void drop_background(const std::string& purpose);
  /// Forgets the pauses of purposes that nobody has asked for lately.
  void sweep();
  std::size_t in_background() const { return in_background_; }
  bool has_urgent() const { return under_way_ > in_background_; }
  bool idle() const { return under_way_ == 0; }

  Runtime& runtime() const { return runtime_; }
  std::int64_t now() const { return runtime_.now(); }
  void wake() { wake_(); }
  /// If that steady time has not come yet, the actor wakes then.
  bool is_past(std::int64_t time);
  /// A steady time. Of several, only the earliest counts.
  void wake_at(std::int64_t time);
  /// Runs `call` in the actor, unless this object has ended. Any thread may call the result.
  std::function<void()> in_actor(std::function<void()> call);

 private:
  struct Attempt {
    std::uint64_t number = 0;  // of the request that is under way; 0: none
    std::uint64_t serial = 0;
    bool background = false;
    std::int64_t not_before = 0;
    Backoff backoff;
  };

  void hear(const std::string& purpose, std::uint64_t serial, const Call& call, Answer& answer);
  void finish(const std::string& purpose, std::uint64_t serial, const Answer& answer);
  void end(Attempt& attempt);

  Runtime& runtime_;
  ApiClient& api_;
  Sources& sources_;
  const ActorPtr actor_;
  const std::function<void()> wake_;
  std::unordered_map<std::string, Attempt> attempts_;
  std::uint64_t serials_ = 0;
  std::size_t under_way_ = 0, in_background_ = 0;
  std::int64_t due_ = INT64_MAX;
};

/// Reads the object again, and calls `done` in `actor` when the mirror has it.
void read_again(ApiClient& api, Sources& sources, const ActorPtr& actor, const Resource& resource,
                const Name& name, std::function<void(const Answer&)> done);

}  // namespace tessera::kubernetes
