// SPDX-License-Identifier: Apache-2.0
#include "output/json/decision_log.h"

#include <nlohmann/json.hpp>
#include <span>

#include "output/json/assignment_json.h"
#include "output/json/json_text.h"
#include "output/json/placed_assignment.h"

namespace tessera::output {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::int64_t kNano = 1'000'000'000;

}  // namespace

std::string seconds_text(std::int64_t nanoseconds) {
  const bool negative = nanoseconds < 0;
  // The sign is taken off each part, since INT64_MIN has no positive counterpart.
  const std::int64_t whole = nanoseconds / kNano, rest = nanoseconds % kNano;
  std::string text = negative && whole == 0 ? "-0" : std::to_string(whole);
  if (rest == 0) return text;
  std::string digits = std::to_string(kNano + (negative ? -rest : rest)).substr(1);
  digits.erase(digits.find_last_not_of('0') + 1);
  return text + "." + digits;
}

std::string decision_line(const LoggedDecision& decision) {
  Json rest{{"seq", decision.seq}, {"gang", decision.gang}, {"workload", decision.workload}};
  rest["event"] = decision.replaced               ? "Replaced"
                  : decision.shrunk               ? "Shrunk"
                  : decision.admission != nullptr ? "Admitted"
                  : decision.released             ? "Released"
                  : decision.evicted              ? "Evicted"
                                                  : "Finished";
  if (!decision.by.empty()) rest["by"] = decision.by;
  if (!decision.reason.empty()) {
    rest["reason"] = decision.reason;
    rest["lostSeconds"] = decision.lost_seconds;
  }
  if (decision.grows) rest["grows"] = true;
  if (decision.admission != nullptr) {
    Json& assignment = rest["assignment"] = Json::object();
    for (const core::PodSetAssignment& pod_set : decision.admission->pod_sets) {
      if (!pod_set.levels.empty())
        assignment[pod_set.name] =
            assignment_json(assignment_of(pod_set), AssignmentVersion::kV1Beta2);
    }
  }
  // The time goes before the rest as text: a double would round it.
  return "{\"time\":" + seconds_text(decision.time) + "," + json_line(rest).substr(1);
}

}  // namespace tessera::output
