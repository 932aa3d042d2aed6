// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/ports/actors.h"

#include <oneapi/tbb/task_arena.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <climits>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <random>
#include <unordered_set>

#include "server/service/worker.h"
#include "server/views/watch_cache.h"
#include "topology/cores.h"
#include "topology/thread_probe.h"

namespace tessera::kubernetes {

struct Actors::Members {
  std::mutex mutex;
  std::unordered_set<server::Worker*> all;
  std::atomic<bool> stopped = false;
  std::shared_ptr<server::Liveness> liveness;
  std::deque<std::function<void()>> tasks;  // These have not begun.
  int open_tasks = 0;
  std::condition_variable task_ended;

  void run_task() {
    std::unique_lock lock(mutex);
    std::function<void()> task = std::move(tasks.front());
    tasks.pop_front();
    lock.unlock();
    if (!stopped) task();
    task = nullptr;
    lock.lock();
    --open_tasks;
    task_ended.notify_all();
  }
};

struct Actors::System {
  std::unique_ptr<caf::actor_system_config> config = server::one_pooled_thread();
  caf::actor_system system{*config};
  oneapi::tbb::task_arena arena{std::clamp(topology::usable_cores(), 2, 4)};
  // oneTBB crashes if the system gives it no thread.
  bool has_threads = !topology::try_threads(arena.max_concurrency() - 1, 0);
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

void Actors::compute(std::function<void()> task) {
  if (!system_->has_threads) return task();
  const std::lock_guard lock(members_->mutex);
  if (members_->stopped) return;
  members_->tasks.push_back(std::move(task));
  ++members_->open_tasks;
  system_->arena.enqueue([members = members_.get()] { members->run_task(); });
}

std::int64_t Actors::random_up_to(std::int64_t most) {
  thread_local std::mt19937_64 random{std::random_device()()};
  return std::uniform_int_distribution<std::int64_t>(0, most)(random);
}

void Actors::stop() {
  {
    std::unique_lock lock(members_->mutex);
    members_->stopped = true;
    for (server::Worker* worker : members_->all) worker->end();
    members_->all.clear();
    members_->task_ended.wait(lock, [this] { return members_->open_tasks == 0; });
  }
  system_->system.await_all_actors_done();
}

}  // namespace tessera::kubernetes
