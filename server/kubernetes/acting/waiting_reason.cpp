// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/waiting_reason.h"

#include <tuple>

#include "output/text/reason_meaning.h"
#include "server/api/item.h"

namespace tessera::kubernetes {
namespace {

constexpr std::int64_t kPatience = 3 * kSecond, kFreshTime = 120 * kSecond;

std::string message_of(const core::WorkloadState& gang) {
  std::string meaning(output::reason_meaning(gang.reason));
  if (gang.message.empty()) return meaning;
  if (gang.reason == core::Reason::kInvalid || gang.reason == core::Reason::kPreempting)
    return gang.message;
  if (gang.reason == core::Reason::kReserved)
    return "it fits only on hosts that are reserved for " + gang.message;
  return (gang.reason == core::Reason::kGated ? "held by " : meaning + ": ") + gang.message;
}

}  // namespace

std::optional<GangStatus> WaitingReason::status(const core::WorkloadState& gang,
                                                Summaries& summaries, Calls& calls,
                                                const std::string& anti_affinity) {
  if (gang.deactivated)
    return GangStatus{"Waiting", "Inactive", "spec.active of the Gang is false"};
  GangStatus status{"Waiting", api::waiting_reason(gang), message_of(gang)};
  if (!gang.message.empty() || gang.reason == core::Reason::kBackoff ||
      gang.reason == core::Reason::kBehindHead)
    return status;
  // The scheduler sees an anti-affinity as a node affinity, which no end of a pod could change.
  if (!anti_affinity.empty()) {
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
                    numbers_ = summary;
                    owner->wake();
                  });
  }
  if (!numbers_ && !calls.is_past(first_asked_ + kPatience)) return std::nullopt;
  calls.wake_at(asked_ + kFreshTime);
  if (numbers_ && !numbers_->text.empty()) status.message = numbers_->text;
  status.never_fits = numbers_ && numbers_->never_fits;
  return status;
}

}  // namespace tessera::kubernetes
