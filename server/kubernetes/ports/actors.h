// SPDX-License-Identifier: Apache-2.0
// Actors: the Runtime of the program, with CAF actors, oneTBB tasks and the clocks of the machine.
// Both libraries stay behind this header. Any thread may call.
#pragma once

#include "server/kubernetes/ports/runtime.h"
#include "server/service/liveness.h"

namespace tessera::kubernetes {

class Actors final : public Runtime {
 public:
  /// `liveness` watches the thread that the actors share.
  explicit Actors(
      std::shared_ptr<server::Liveness> liveness = std::make_shared<server::Liveness>());
  ~Actors() override;

  ActorPtr spawn(const char* name, bool own_thread) override;
  void compute(std::function<void()> task) override;
  void stop() override;
  std::int64_t now() override { return steady_nanoseconds(); }
  std::int64_t wall_time() override { return tessera::wall_time(); }
  std::int64_t random_up_to(std::int64_t most) override;
  const std::string& identity() const override { return identity_; }

 private:
  struct Members;
  class Member;
  struct System;
  std::shared_ptr<Members> members_;
  std::unique_ptr<System> system_;
  std::string identity_;
};

}  // namespace tessera::kubernetes
