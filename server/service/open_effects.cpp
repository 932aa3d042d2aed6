// SPDX-License-Identifier: Apache-2.0
#include "server/service/open_effects.h"

#include "server/objects/object.h"
#include "topology/text/printable.h"

namespace tessera::server {

void OpenEffects::open(const LifeEvent& effect) {
  const std::lock_guard lock(mutex_);
  effects_.try_emplace(key_of(effect), effect.name());
}

void OpenEffects::note_failure(const LifeEvent& effect, const std::string& fault) {
  const std::lock_guard lock(mutex_);
  if (const auto found = effects_.find(key_of(effect)); found != effects_.end())
    found->second.last_error = fault;
}

void OpenEffects::close(const LifeEvent& effect) {
  const std::lock_guard lock(mutex_);
  effects_.erase(key_of(effect));
}

void OpenEffects::clear() {
  const std::lock_guard lock(mutex_);
  effects_.clear();
}

std::string OpenEffects::added_to(std::string explanation, const std::string& gang,
                                  bool json) const {
  const std::lock_guard lock(mutex_);
  const auto first = effects_.lower_bound({gang, 0});
  if (first == effects_.end() || first->first.first != gang) return explanation;
  const auto& [name, error] = first->second;
  const std::string id = std::to_string(first->first.second);
  const std::string message = "the receiver has not acknowledged the effect " + std::string(name) +
                              " (id " + id + ")" +
                              (error.empty() ? " yet" : ". The last error was: " + error);
  if (!json) return explanation + printable(message) + "\n";
  return explanation.insert(explanation.rfind('}'),
                            R"(,"openEffect":{"id":")" + id + R"(","what":)" +
                                live::json_string(name) + R"(,"lastError":)" +
                                live::json_string(error) + R"(,"message":)" +
                                live::json_string(message) + "}");
}

}  // namespace tessera::server
