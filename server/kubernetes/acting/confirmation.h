// SPDX-License-Identifier: Apache-2.0
// Confirmation: a gang's proof that this process still led after it had read an object. A write
// that starts or stops pods needs one. One owner: the gang's actor.
#pragma once

#include <cstdint>
#include <utility>

#include "server/kubernetes/acting/calls.h"
#include "server/kubernetes/leading/lease.h"
#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

class Confirmation {
 public:
  Confirmation(Lease& lease, const Mirror& mirror, Calls& calls)
      : lease_(lease), mirror_(mirror), calls_(calls) {}

  /// True if the Lease was ours after the mirror had that tick. Otherwise it asks, and the actor
  /// wakes with the answer.
  bool covers(std::uint64_t tick) {
    if (tick <= confirmed_) return true;
    if (std::exchange(asking_, true)) return false;
    lease_.confirm(calls_.in_actor([this, now = mirror_.tick()] {
      asking_ = false;
      confirmed_ = now;
      calls_.wake();
    }));
    return false;
  }
  /// The next batch of writes needs a new one.
  void use_up() { confirmed_ = 0; }

 private:
  Lease& lease_;
  const Mirror& mirror_;
  Calls& calls_;
  std::uint64_t confirmed_ = 0;
  bool asking_ = false;
};

}  // namespace tessera::kubernetes
