// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/notices.h"

#include <algorithm>

namespace tessera::kubernetes {

namespace {

bool lacks_capacity(core::Reason reason) {
  using enum core::Reason;
  return reason == kTopologyFit || reason == kNodeSelector || reason == kAffinity ||
         reason == kTaint || reason == kExclusive || reason == kSpread || reason == kFragmented ||
         reason == kNodeHealth;
}

/// Such a message changes with the cluster, which is not worth a write to each pod.
bool has_numbers(core::Reason reason) {
  using enum core::Reason;
  return (lacks_capacity(reason) && reason != kNodeHealth) || reason == kQuota ||
         reason == kQuotaParent;
}

void set_conditions(const std::vector<const Pod*>& pods, std::string_view reason,
                    const std::string& why, bool orders_nodes, Calls& calls) {
  constexpr std::size_t kAtOnce = 8, kLongest = 1000;
  std::string message = std::string(reason) + ": " + why;
  const bool is_unschedulable = !orders_nodes && lacks_capacity(core::reason_named(reason));
  if (message.size() > kLongest) message.resize(message.rfind(' ', kLongest));
  for (const Pod* pod : pods) {
    if (calls.in_background() >= kAtOnce) return;
    if (pod->released() || pod->terminating || pod->condition == message ||
        !calls.may_send(pod->status_purpose()))
      continue;
    calls.send(pod->status_purpose(),
               {condition_request(*pod, message, is_unschedulable, calls.runtime().wall_time()),
                &pod_resource(), pod->name});
  }
}

}  // namespace

void Events::add(Event event) {
  waiting_.push_back(std::move(event));
  if (waiting_.size() > most_) waiting_.pop_front();
}

void Events::send(Calls& calls) {
  // They go in batches, because a single request costs more in thread wake-ups than in work.
  const bool begins_batch = std::none_of(sending_.begin(), sending_.end(),
                                         [](const auto& each) { return each.has_value(); });
  for (std::size_t i = 0; i < sending_.size(); ++i) {
    std::optional<Event>& event = sending_[i];
    if (begins_batch && !waiting_.empty()) {
      event = std::move(waiting_.front());
      waiting_.pop_front();
    }
    if (!event) continue;
    const std::string purpose = "event " + std::to_string(i);
    if (!calls.may_send(purpose)) continue;
    const auto answered = [&event](const Answer& answer) {
      const bool exists = answer.code == 409 && event && !event->name.empty();
      if (answer.ok() || exists || answer.rejected() || answer.code == 403 || answer.code == 404)
        event.reset();
    };
    calls.send(purpose, {.request = event_request(*event, calls.runtime().identity(),
                                                  calls.runtime().wall_time()),
                         .answered = answered});
  }
}

void Notices::assume(const GangRecord& record) {
  reason_ = record.reason;
  message_ = record.message;
}

void Notices::tell(const GangStatus& status, Event event, Calls& calls) {
  const core::Reason reason = core::reason_named(status.reason);
  const bool has_other_message =
      status.message != message_ && (!has_numbers(reason) || status.never_fits != never_fits_);
  if (status.reason.empty()) {
    reason_.clear();
  } else if (status.reason != reason_ || has_other_message) {
    const auto last = told_.find(status.reason);
    if (last != told_.end() && calls.now() < last->second + 60 * kSecond) {
      calls.wake_at(last->second + 60 * kSecond);
    } else {
      told_[status.reason] = calls.now();
      event.reason = reason_ = status.reason;
      event.note = message_ = status.message;
      never_fits_ = status.never_fits;
      event.warning = never_fits_ || status.phase == RecordPhase::kEvicting ||
                      reason == core::Reason::kInvalid || reason == core::Reason::kBypassed;
      events_.add(std::move(event));
    }
  }
  events_.send(calls);
}

void Notices::write_conditions(const Members& members, Calls& calls, bool orders_nodes) const {
  if (reason_.empty()) return;
  std::vector<const Pod*> pods;
  pods.reserve(members.size());
  for (const auto& [name, pod] : members) pods.push_back(pod);
  set_conditions(pods, reason_, message_, orders_nodes, calls);
}

void Notices::write_growth_conditions(const SlotTracker& slots, Trouble why, Calls& calls) {
  std::vector<const Pod*> pods;
  for (std::size_t i = 0; i < slots.pods().size(); ++i) {
    if (slots.result().steps[i] == core::PodStep::kAwaitSlot) pods.push_back(slots.pods()[i]);
  }
  if (pods.empty()) return;
  if (why.message != growth_.message) {
    if (calls.now() < next_growth_change_) return calls.wake_at(next_growth_change_);
    growth_ = std::move(why);
    next_growth_change_ = calls.now() + 60 * kSecond;
  }
  set_conditions(pods, core::reason_name(growth_.reason), growth_.message, false, calls);
}

}  // namespace tessera::kubernetes
