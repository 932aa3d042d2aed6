// SPDX-License-Identifier: Apache-2.0
#include "server/service/worker.h"

#include <sys/resource.h>
#include <unistd.h>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <cstdlib>
#include <future>
#include <memory>

#include "server/service/log.h"

namespace tessera::server {

struct Task {
  std::shared_ptr<std::function<void()>> call;
  std::int64_t delay = 0;  // nanoseconds
  bool counted = true;     // in Worker::depth()
};

}  // namespace tessera::server

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(tessera::server::Task)

namespace tessera::server {
namespace {

caf::behavior worker_shell(caf::event_based_actor* self, const char* name,
                           const std::shared_ptr<std::atomic<std::int64_t>>& depth) {
  return {[=](const Task& message) {
    if (message.counted) --*depth;
    if (message.delay > 0)
      return self->delayed_send(self, std::chrono::microseconds(message.delay / 1000),
                                Task{message.call, 0, false});
    try {
      (*message.call)();
    } catch (const std::exception& error) {
      write_log(LogLevel::kError, std::string("broken invariant in ") + name + ": " + error.what());
      std::abort();
    }
  }};
}

}  // namespace

std::unique_ptr<caf::actor_system_config> one_pooled_thread() {
  auto config = std::make_unique<caf::actor_system_config>();
  config->set("scheduler.max-threads", std::size_t{1});
  config->set("scheduler.policy", caf::atom("sharing"));
  return config;
}

Worker::Worker(caf::actor_system& system, const char* name, bool pooled)
    : actor_(pooled ? system.spawn(worker_shell, name, depth_)
                    : system.spawn<caf::detached>(worker_shell, name, depth_)) {}

void Worker::post(std::function<void()> call) { post_after(0, std::move(call)); }

void Worker::post_after(std::int64_t nanoseconds, std::function<void()> call) {
  ++*depth_;
  caf::anon_send(actor_,
                 Task{std::make_shared<std::function<void()>>(std::move(call)), nanoseconds});
}

void Worker::run(const std::function<void()>& call) {
  auto done = std::make_shared<std::promise<void>>();
  std::future<void> awaited = done->get_future();
  post([&call, done = std::move(done)] {
    call();
    done->set_value();
  });
  awaited.wait();
}

void Worker::give_way() {
  constexpr int kNice = 10;
  post([] { setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), kNice); });
}

void Worker::end() { caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown); }

}  // namespace tessera::server
