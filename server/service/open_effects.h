// SPDX-License-Identifier: Apache-2.0
// OpenEffects: the effects that the receiver has not acknowledged, for explanations. Any thread.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "server/scheduler/life_event.h"

namespace tessera::server {

class OpenEffects {
 public:
  void open(const LifeEvent& effect);
  void note_failure(const LifeEvent& effect, const std::string& fault);
  void close(const LifeEvent& effect);
  void clear();

  /// Returns the explanation of a gang, as JSON or as text, with its first open effect if it has
  /// one.
  std::string added_to(std::string explanation, const std::string& gang, bool json) const;

 private:
  struct Effect {
    std::string_view name;
    std::string last_error = {};
  };
  using Key = std::pair<std::string, std::uint64_t>;  // the key of the gang, and the id
  static Key key_of(const LifeEvent& effect) { return {effect.gang->workload->key(), effect.id}; }

  mutable std::mutex mutex_;
  std::map<Key, Effect> effects_;
};

}  // namespace tessera::server
