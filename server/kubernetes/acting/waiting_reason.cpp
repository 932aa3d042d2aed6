// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/waiting_reason.h"

#include <tuple>

#include "model/reason.h"
#include "output/text/preemption_text.h"
#include "server/api/item.h"

namespace tessera::kubernetes {
namespace {

constexpr std::int64_t kPatience = 3 * kSecond, kFreshTime = 120 * kSecond;

/// Returns true if a second evaluation could not add anything to that reason.
bool is_final(core::Reason reason) {
  using enum core::Reason;
  return reason == kInvalid || reason == kGated || reason == kPreempting || reason == kBackoff;
}

/// The detail names a gang that changes as the queue moves, and may be in another namespace.
bool names_other_gang(core::Reason reason) {
  return reason == core::Reason::kReserved || reason == core::Reason::kQuotaKept;
}

/// The live engine can know an obstacle that the survey does not, such as a disruption budget.
bool has_own_detail(const core::WorkloadState& gang, const server::Summary& survey) {
  return survey.text.find(gang.message) == std::string::npos && !names_other_gang(gang.reason) &&
         gang.reason != core::Reason::kQueueMissing;
}

std::string message_of(const core::WorkloadState& gang) {
  std::string meaning(core::reason_meaning(gang.reason));
  if (gang.message.empty() || names_other_gang(gang.reason)) return meaning;
  if (gang.reason == core::Reason::kInvalid) return gang.message;
  if (gang.reason == core::Reason::kPreempting)
    return gang.promise ? "it starts when " +
                              output::awaited_text(*gang.promise, gang.workload->namespace_name)
                        : meaning;
  return (gang.reason == core::Reason::kGated ? "held by " : meaning + ": ") + gang.message;
}

}  // namespace

std::optional<GangStatus> WaitingReason::status(const core::WorkloadState& gang,
                                                Summaries& summaries, Calls& calls,
                                                const std::string& anti_affinity) {
  if (gang.deactivated)
    return GangStatus::of(RecordPhase::kWaiting, core::Reason::kInactive,
                          "spec.active of the Gang is false");
  GangStatus status{RecordPhase::kWaiting, api::waiting_reason(gang), message_of(gang)};
  if (is_final(gang.reason)) return status;
  // The scheduler sees an anti-affinity as a node affinity, which no end of a pod could change.
  if (!anti_affinity.empty() && gang.message.empty() && gang.reason != core::Reason::kBehindHead) {
    const bool lacks_nodes =
        gang.reason == core::Reason::kAffinity || gang.reason == core::Reason::kTopologyFit;
    status.message = lacks_nodes ? anti_affinity + ", and it does not fit on the remaining nodes"
                                 : status.message + "; " + anti_affinity;
    return status;
  }
  const std::int64_t now = calls.now();
  const auto subject = std::tuple(gang.reason, gang.generation, gang.since);
  if (std::tie(reason_, generation_, since_) != subject) {
    std::tie(reason_, generation_, since_) = subject;
    numbers_.reset();
    first_asked_ = now;
  }
  if (first_asked_ == now || now >= asked_ + kFreshTime) {
    asked_ = now;
    summaries.ask(gang.workload->key(),
                  [this, now, weak = calls.weak_from_this()](const server::Summary& summary) {
                    const auto owner = weak.lock();
                    if (!owner || asked_ != now) return;
                    take(summary, now);
                    owner->wake();
                  });
  }
  if (!numbers_ && !calls.is_past(first_asked_ + kPatience)) return std::nullopt;
  calls.wake_at(asked_ + kFreshTime);
  if (!numbers_) return status;
  status.profile = numbers_->profile;
  if (numbers_->reason == core::Reason::kNone) return status;
  status.reason = core::reason_name(numbers_->reason);
  status.never_fits = numbers_->never_fits;
  if (status.never_fits || !has_own_detail(gang, *numbers_))
    status.message = numbers_->text.empty() ? std::string(core::reason_meaning(numbers_->reason))
                                            : numbers_->text;
  return status;
}

/// Every admission changes the numbers. They are taken ever more rarely, which saves writes.
void WaitingReason::take(const server::Summary& summary, std::int64_t now) {
  const auto verdict = [](const server::Summary& each) {
    return std::tie(each.reason, each.never_fits, each.profile);
  };
  const bool has_wait_doubled = now - taken_ >= taken_ - first_asked_;
  if (numbers_ && verdict(*numbers_) == verdict(summary) && !has_wait_doubled) return;
  numbers_ = summary;
  taken_ = now;
}

}  // namespace tessera::kubernetes
