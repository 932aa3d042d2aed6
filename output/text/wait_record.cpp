// SPDX-License-Identifier: Apache-2.0
#include "output/text/wait_record.h"

#include <map>

namespace tessera::output {

std::string WaitRecord::sentence() const {
  const std::string text = message.starts_with(origin + " ")
                               ? message
                               : origin + " is " + state + (message.empty() ? "" : ": " + message);
  return text.ends_with('.') ? text : text + ".";
}

std::string WaitRecord::kueue_reason() const {
  static const std::map<std::string, std::string> kNames = {
      {"AdmissionCheck", "PendingEvaluation"},
      {"Affinity", "TopologyPlacementFailed"},
      {"Flavor", "NoMatchingFlavor"},
      {"Fragmented", "TopologyPlacementFailed"},
      {"Inactive", "Deactivated"},
      {"Invalid", "Misconfigured"},
      {"LimitRange", "Misconfigured"},
      {"Namespace", "Misconfigured"},
      {"NodeHealth", "TopologyPlacementFailed"},
      {"Preempting", "WaitingForPreemptedWorkloads"},
      {"QueueMissing", "Misconfigured"},
      {"QueueStopped", "Suspended"},
      {"TopologyFit", "TopologyPlacementFailed"}};
  if (reason == "Quota" || reason == "QuotaParent")
    return outcome == core::Outcome::kNever ? "ExceedsMaxQuota" : "WaitingForQuota";
  return kNames.contains(reason) ? kNames.at(reason) : "Pending";
}

bool WaitRecord::agrees_with(const core::Decision& decision) const {
  // These two alternate as hosts come free in other domains.
  const auto lacks_room = [](std::string_view name) {
    return name == "TopologyFit" || name == "Fragmented";
  };
  const std::string_view computed = core::reason_name(decision.reason);
  return outcome == decision.outcome &&
         (reason == computed || (lacks_room(reason) && lacks_room(computed)));
}

}  // namespace tessera::output
