// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/ports/actors.h"

#include <unistd.h>

#include <array>
#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <climits>
#include <mutex>
#include <random>
#include <unordered_set>

#include "server/service/watch_cache.h"
#include "server/service/worker.h"

namespace tessera::kubernetes {

struct Actors::Members {
  std::mutex mutex;
  std::unordered_set<server::Worker*> all;
  std::atomic<bool> stopped = false;
  std::shared_ptr<server::Liveness> liveness;
};

struct Actors::System {
  std::unique_ptr<caf::actor_system_config> config = server::one_pooled_thread();
  caf::actor_system system{*config};
};

class Actors::Member : public Actor {
 public:
  Member(caf::actor_system& system, const char* name, bool own_thread,
         std::shared_ptr<Members> members)
      : worker_(system, name, !own_thread), members_(std::move(members)), own_thread_(own_thread) {
    const std::lock_guard lock(members_->mutex);
    if (members_->stopped) {
      worker_.end();
    } else {
      members_->all.insert(&worker_);
    }
  }
  ~Member() override {
    const std::lock_guard lock(members_->mutex);
    if (members_->all.erase(&worker_) > 0) worker_.end();
  }

  void post_after(std::int64_t delay, std::function<void()> call) override {
    if (members_->stopped) return;
    worker_.post_after(delay, [members = members_, own_thread = own_thread_,
                               call = std::move(call)] {
      if (members->stopped) return;
      if (own_thread) return call();
      const server::Liveness::Turn turn(*members->liveness, server::Liveness::Thread::kConnector);
      call();
    });
  }

 private:
  server::Worker worker_;
  std::shared_ptr<Members> members_;
  const bool own_thread_;
};

Actors::Actors(std::shared_ptr<server::Liveness> liveness)
    : members_(std::make_shared<Members>()), system_(std::make_unique<System>()) {
  members_->liveness = std::move(liveness);
  std::array<char, HOST_NAME_MAX + 1> host{};
  gethostname(host.data(), HOST_NAME_MAX);
  identity_ =
      host.data() + ("_" + server::hash_text(static_cast<std::uint64_t>(random_up_to(INT64_MAX))));
}

Actors::~Actors() { stop(); }

ActorPtr Actors::spawn(const char* name, bool own_thread) {
  return std::make_shared<Member>(system_->system, name, own_thread, members_);
}

std::int64_t Actors::random_up_to(std::int64_t most) {
  thread_local std::mt19937_64 random{std::random_device()()};
  return std::uniform_int_distribution<std::int64_t>(0, most)(random);
}

void Actors::stop() {
  {
    const std::lock_guard lock(members_->mutex);
    members_->stopped = true;
    for (server::Worker* worker : members_->all) worker->end();
    members_->all.clear();
  }
  system_->system.await_all_actors_done();
}

}  // namespace tessera::kubernetes
