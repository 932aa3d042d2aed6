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
#include <unordered_set>

#include "server/api/item.h"
#include "server/service/handovers.h"

namespace tessera::server {

// To the parent.
struct EffectsDue {
  std::shared_ptr<const std::vector<LifeEvent>> effects;  // null: give up all
};
struct EffectDone {
  std::string gang;
  std::uint64_t id;
};
// To a gang.
struct EffectDue {
  LifeEvent effect;
  bool held;  // until a NodesFree
};
struct NodesFree {
  std::uint64_t id;
};
struct EffectTried {
  std::string fault;
  bool permanent;
};
struct TryAgain {};

}  // namespace tessera::server

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(tessera::server::EffectsDue)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(tessera::server::EffectDone)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(tessera::server::EffectDue)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(tessera::server::EffectTried)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(tessera::server::NodesFree)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(tessera::server::TryAgain)

namespace tessera::server {
namespace {

constexpr std::chrono::seconds kFirstPause{1}, kLongestPause{300};

std::string effect_text(const LifeEvent& effect) {
  return R"({"id":")" + std::to_string(effect.id) + R"(","what":")" + std::string(effect.name()) +
         R"(","workload":)" + api::Item{nullptr, effect.gang}.text() + "}";
}

class GangActor : public caf::event_based_actor {
 public:
  GangActor(caf::actor_config& config, const Effects::Ports* ports, caf::actor_addr parent)
      : caf::event_based_actor(config), ports_(ports), parent_(std::move(parent)) {}

  caf::behavior make_behavior() override {
    return {[this](const EffectDue& message) {
              open_.push_back(message.effect);
              if (message.held) held_.insert(message.effect.id);
              if (open_.size() == 1) try_first();
            },
            [this](const NodesFree& message) {
              held_.erase(message.id);
              if (open_.front().id == message.id) try_first();
            },
            [this](const EffectTried& message) { hear(message); },
            [this](const TryAgain&) { try_first(); }};
  }

 private:
  void try_first() {
    if (held_.contains(open_.front().id)) return;
    ports_->courier([effect = open_.front()] { return effect_text(effect); },
                    [self = caf::actor_cast<caf::actor>(this)](std::string fault, bool permanent) {
                      caf::anon_send(self, EffectTried{std::move(fault), permanent});
                    });
  }

  void hear(const EffectTried& tried) {
    using enum Effects::Outcome;
    const LifeEvent& effect = open_.front();
    const bool rejected = tried.permanent && effect.what == LifeEvent::What::kAdmit;
    const Effects::Outcome outcome = tried.fault.empty() ? kAcknowledged
                                     : rejected          ? kRejected
                                                         : kFailed;
    ports_->tried(effect, outcome, tried.fault);
    if (outcome == kFailed) {
      delayed_send(this, pause_, TryAgain{});
      pause_ = std::min(2 * pause_, kLongestPause);
      return;
    }
    if (const auto parent = caf::actor_cast<caf::actor>(parent_))
      send(parent, EffectDone{effect.gang->workload->key(), effect.id});
    open_.pop_front();
    pause_ = kFirstPause;
    if (!open_.empty()) try_first();
  }

  const Effects::Ports* ports_;
  caf::actor_addr parent_;
  std::deque<LifeEvent> open_;
  std::unordered_set<std::uint64_t> held_;
  std::chrono::seconds pause_ = kFirstPause;
};

/// Gangs count by name: the end of one comes before the admission of the next of that name.
class EffectsParent : public caf::event_based_actor {
 public:
  EffectsParent(caf::actor_config& config, const Effects::Ports* ports)
      : caf::event_based_actor(config), ports_(ports) {}

  caf::behavior make_behavior() override {
    return {[this](const EffectsDue& message) {
              if (!message.effects) return end_gangs();
              for (const LifeEvent& effect : *message.effects) pass_on(effect);
            },
            [this](const EffectDone& message) { take(message); }};
  }
  void on_exit() override { end_gangs(); }

 private:
  struct Child {
    caf::actor actor;
    std::size_t open = 0;
  };

  void pass_on(const LifeEvent& effect) {
    Child& child = gangs_[effect.gang->workload->key()];
    if (child.open++ == 0) child.actor = spawn<GangActor>(ports_, address());
    send(child.actor, EffectDue{effect, !handovers_.open(effect)});
  }
  void take(const EffectDone& message) {
    const auto at = gangs_.find(message.gang);
    if (at == gangs_.end() || at->second.actor != current_sender()) return;
    for (const Handovers::Admit& admit : handovers_.close(message.id))
      send(gangs_.at(admit.gang).actor, NodesFree{admit.id});
    if (--at->second.open == 0) gangs_.erase(at);
  }
  void end_gangs() {
    for (const auto& [key, child] : gangs_) send_exit(child.actor, caf::exit_reason::user_shutdown);
    gangs_.clear();
    handovers_ = {};
  }

  const Effects::Ports* ports_;
  std::unordered_map<std::string, Child> gangs_;
  Handovers handovers_;
};

}  // namespace

Effects::Effects(caf::actor_system& system, Ports ports)
    : ports_{std::move(ports.courier),
             [this, tried = std::move(ports.tried)](const LifeEvent& effect, Outcome outcome,
                                                    const std::string& fault) {
               outcome == Outcome::kFailed ? open_.note_failure(effect, fault)
                                           : open_.close(effect);
               tried(effect, outcome, fault);
             }},
      parent_(system.spawn<EffectsParent>(&ports_)) {}

void Effects::deliver(std::vector<LifeEvent> effects) {
  std::erase_if(effects, [](const LifeEvent& event) { return !event.is_effect(); });
  if (effects.empty()) return;
  for (const LifeEvent& each : effects) open_.open(each);
  caf::anon_send(parent_, EffectsDue{std::make_shared<std::vector<LifeEvent>>(std::move(effects))});
}

void Effects::forget() {
  open_.clear();
  caf::anon_send(parent_, EffectsDue{});
}

void Effects::end() { caf::anon_send_exit(parent_, caf::exit_reason::user_shutdown); }

}  // namespace tessera::server
