// SPDX-License-Identifier: Apache-2.0
#include "server/service/intake_actor.h"

#include <utility>

#include "server/http/clocks.h"
#include "server/service/log.h"
#include "topology/text/wording.h"

namespace tessera::server {

Result<Parcel> IntakeActor::start(std::unique_ptr<Scheduler> scheduler, std::uint64_t rows,
                                  const Setup& setup) {
  intake_.emplace(std::move(scheduler), rows, shared_.arrivals);
  return configure(setup, *shared_.settings()).transform([this] {
    return intake_->end_turn(shared_.clock.now(), Intake::Save::kNo);
  });
}

/// A start without the URL may be a mistake. If its effects were dropped, the receiver would keep
/// pods on nodes that the server gives to other gangs.
Result<void> IntakeActor::configure(Setup setup, const config::ServerSettings& settings) {
  const Liveness::Turn turn(*shared_.options.liveness);
  const bool has_lost_url =
      intake_->has_effects() && !setup.effects && setup.role == ClusterRole::kNone;
  const bool keeps_effects = has_lost_url && !shared_.options.drops_effects;
  const std::string open =
      counted(static_cast<std::int64_t>(intake_->open_effects()), "open effect", "open effects");
  setup.effects = setup.effects || keeps_effects;
  return intake_->configure(setup, settings, shared_.clock.now()).transform([&] {
    if (keeps_effects) {
      write_log(LogLevel::kWarning,
                "effects.url is not set, but this data folder has used it. The server keeps " +
                    open +
                    " and all new ones until it is set again, and evicted workloads keep their "
                    "nodes. To do without effects, start once with --drop-effects");
    } else if (has_lost_url) {
      write_log(LogLevel::kWarning, "effects.url is not set, so the server gives up " + open);
    }
  });
}

void IntakeActor::in_turn(std::function<void(Intake&)> call) {
  worker_.post([this, call = std::move(call)] {
    if (stopped_) return;
    if (!std::exchange(turn_open_, true)) {
      turn_began_ = steady_nanoseconds();
      worker_.post([this] { end_turn(shared_.saves ? Intake::Save::kNo : Intake::Save::kIfDue); });
    }
    const Liveness::Turn turn(*shared_.options.liveness);
    call(*intake_);
  });
}

void IntakeActor::reload(const Setup& setup, const config::ServerSettings& settings) {
  worker_.run([&] {
    end_turn(Intake::Save::kNo);
    shared_.reloaded = configure(setup, settings).has_value();
    end_turn(Intake::Save::kNo);
  });
}

void IntakeActor::stop() {
  worker_.run([this] {
    end_turn(Intake::Save::kNo);
    end_turn(Intake::Save::kIfChanged);
    stopped_ = true;
  });
}

void IntakeActor::end_turn(Intake::Save save) {
  if (stopped_) return;
  const Liveness::Turn turn(*shared_.options.liveness);
  if (!std::exchange(turn_open_, false)) turn_began_ = steady_nanoseconds();
  Parcel parcel = intake_->end_turn(shared_.clock.now(), save);
  plan_tick();
  if (!parcel.commit.rows.empty())
    shared_.metrics.time(Metrics::Timed::kCycle, steady_nanoseconds() - turn_began_);
  if (parcel.commit.rows.empty() && parcel.replies.empty() && !parcel.snapshot) return;
  if (parcel.snapshot) shared_.saves = true;
  if (shared_.options.answers_early) {
    for (const Reply& reply : std::exchange(parcel.replies, {})) reply(true);
  }
  deliver_(std::move(parcel));
}

/// An idle server wakes once a second, and more often only when a deadline is near.
void IntakeActor::plan_tick() {
  constexpr std::int64_t kTick = config::kNanosPerSecond / 10;  // Deadlines are this exact.
  const std::int64_t now = shared_.clock.now();
  const std::int64_t delay =
      std::clamp(intake_->next_deadline(), now + kTick, now + config::kNanosPerSecond) - now;
  const std::int64_t due = steady_nanoseconds() + delay;
  if (due + kTick > tick_due_) return;
  tick_due_ = due;
  worker_.post_after(delay, [this, due] {
    if (due != tick_due_) return;
    tick_due_ = INT64_MAX;
    shared_.writable ? in_turn([](Intake&) {}) : plan_tick();
  });
}

}  // namespace tessera::server
