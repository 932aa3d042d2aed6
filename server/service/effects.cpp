// SPDX-License-Identifier: Apache-2.0
#include "server/service/effects.h"

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <deque>
#include <memory>
#include <unordered_map>

#include "server/api/item.h"

namespace tessera::server {

// To the parent.
struct EffectsDue {
  std::shared_ptr<const std::vector<LifeEvent>> effects;  // null: give up all
};
struct EffectDone {
  std::string gang;
};
// To a gang.
struct EffectDue {
  LifeEvent effect;
};
struct EffectTried {
  std::string fault;
};
struct TryAgain {};

}  // namespace tessera::server

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(tessera::server::EffectsDue)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(tessera::server::EffectDone)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(tessera::server::EffectDue)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(tessera::server::EffectTried)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(tessera::server::TryAgain)

namespace tessera::server {
namespace {

constexpr std::chrono::seconds kFirstPause{1}, kLongestPause{300};

std::string effect_text(const LifeEvent& effect) {
  return R"({"id":")" + std::to_string(effect.id) + R"(","what":")" + std::string(effect.name()) +
         R"(","workload":)" + api::Item{nullptr, effect.gang}.text() + "}";
}

class GangEffects : public caf::event_based_actor {
 public:
  GangEffects(caf::actor_config& config, const Effects::Ports* ports, caf::actor_addr parent)
      : caf::event_based_actor(config), ports_(ports), parent_(std::move(parent)) {}

  caf::behavior make_behavior() override {
    return {[this](const EffectDue& message) {
              open_.push_back(message.effect);
              if (open_.size() == 1) try_first();
            },
            [this](const EffectTried& message) { hear(message.fault); },
            [this](const TryAgain&) { try_first(); }};
  }

 private:
  void try_first() {
    ports_->courier([effect = open_.front()] { return effect_text(effect); },
                    [self = caf::actor_cast<caf::actor>(this)](std::string fault) {
                      caf::anon_send(self, EffectTried{std::move(fault)});
                    });
  }

  void hear(const std::string& fault) {
    ports_->tried(open_.front(), fault);
    if (!fault.empty()) {
      delayed_send(this, pause_, TryAgain{});
      pause_ = std::min(2 * pause_, kLongestPause);
      return;
    }
    if (const auto parent = caf::actor_cast<caf::actor>(parent_))
      send(parent, EffectDone{open_.front().gang->workload->key()});
    open_.pop_front();
    pause_ = kFirstPause;
    if (!open_.empty()) try_first();
  }

  const Effects::Ports* ports_;
  caf::actor_addr parent_;
  std::deque<LifeEvent> open_;
  std::chrono::seconds pause_ = kFirstPause;
};

/// Gangs count by name: the end of one comes before the admission of the next of that name.
class EffectsParent : public caf::event_based_actor {
 public:
  EffectsParent(caf::actor_config& config, const Effects::Ports* ports)
      : caf::event_based_actor(config), ports_(ports) {}

  caf::behavior make_behavior() override {
    return {
        [this](const EffectsDue& message) {
          if (!message.effects) return end_gangs();
          for (const LifeEvent& effect : *message.effects) pass_on(effect);
        },
        [this](const EffectDone& message) {
          const auto at = gangs_.find(message.gang);
          if (at != gangs_.end() && at->second.actor == current_sender() && --at->second.open == 0)
            gangs_.erase(at);
        }};
  }
  void on_exit() override { end_gangs(); }

 private:
  struct Child {
    caf::actor actor;
    std::size_t open = 0;
  };

  void pass_on(const LifeEvent& effect) {
    Child& child = gangs_[effect.gang->workload->key()];
    if (child.open++ == 0) child.actor = spawn<GangEffects>(ports_, address());
    send(child.actor, EffectDue{effect});
  }
  void end_gangs() {
    for (const auto& [key, child] : gangs_) send_exit(child.actor, caf::exit_reason::user_shutdown);
    gangs_.clear();
  }

  const Effects::Ports* ports_;
  std::unordered_map<std::string, Child> gangs_;
};

}  // namespace

Effects::Effects(caf::actor_system& system, Ports ports)
    : ports_(std::move(ports)), parent_(system.spawn<EffectsParent>(&ports_)) {}

void Effects::deliver(std::vector<LifeEvent> effects) {
  if (effects.empty()) return;
  caf::anon_send(parent_, EffectsDue{std::make_shared<std::vector<LifeEvent>>(std::move(effects))});
}

void Effects::forget() { caf::anon_send(parent_, EffectsDue{}); }

void Effects::end() { caf::anon_send_exit(parent_, caf::exit_reason::user_shutdown); }

}  // namespace tessera::server
