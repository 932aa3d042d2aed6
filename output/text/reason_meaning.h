// SPDX-License-Identifier: Apache-2.0
// What each reason means, in one sentence: for `tessera help reasons`, and for conditions. Pure.
#pragma once

#include <string_view>

#include "model/reason.h"

namespace tessera::output {

// NOLINTNEXTLINE(readability-function-size): in one switch, the compiler finds a missing reason
constexpr std::string_view reason_meaning(core::Reason reason) {
  using core::Reason;
  switch (reason) {
    case Reason::kNone:
      return "not evaluated yet";
    case Reason::kTopologyFit:
      return "no domain of the level has room for the pods";
    case Reason::kQuota:
      return "the queue's quota is used up, or smaller than the request";
    case Reason::kQuotaParent:
      return "a queue or cohort above is used up, too small, missing, or below itself";
    case Reason::kQueueMissing:
      return "the LocalQueue or ClusterQueue is not there";
    case Reason::kQueueStopped:
      return "the queue is held";
    case Reason::kFragmented:
      return "enough is free, but not inside one domain";
    case Reason::kNodeHealth:
      return "only cordoned, down or degraded nodes stand in the way";
    case Reason::kTaint:
      return "a taint is not tolerated";
    case Reason::kAffinity:
      return "node affinity excludes the nodes";
    case Reason::kNodeSelector:
      return "the node selector excludes the nodes";
    case Reason::kFlavor:
      return "no flavor suits the request";
    case Reason::kTopologyMissing:
      return "the topology or its level is not there";
    case Reason::kExclusive:
      return "asks for a domain of its own, and none is empty";
    case Reason::kSpread:
      return "too few domains to spread over";
    case Reason::kMinMembers:
      return "a group gets fewer members than its minimum";
    case Reason::kBehindHead:
      return "the head of a StrictFIFO queue is refused";
    case Reason::kDeferred:
      return "not used: every search ends in its cycle";
    case Reason::kBudget:
      return "the search ended at its limit";
    case Reason::kNamespace:
      return "the namespace does not match the queue's selector";
    case Reason::kInactive:
      return "the workload is not active";
    case Reason::kGated:
      return "an admission gate is set";
    case Reason::kAdmissionCheck:
      return "an admission check asks to retry or rejects";
    case Reason::kBackoff:
      return "waits before the next attempt";
    case Reason::kLimitRange:
      return "outside a limit of the namespace";
    case Reason::kPreempting:
      return "waits for evicted gangs to end";
    case Reason::kReserved:
      return "it fits only on hosts that are reserved for another gang";
    case Reason::kPatience:
      return "it could evict other gangs, but first waits for room to come free";
    case Reason::kInvalid:
      return "the request contradicts itself";
  }
  return {};
}

}  // namespace tessera::output
