// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/not_honoured.h"

#include <vector>

#include "ingest/objects/pod_needs.h"
#include "ingest/objects/pod_request.h"
#include "topology/text/wording.h"

namespace tessera::ingest {

std::string with_cause(const std::string& phrase) {
  if (phrase == kClaimsPhrase || phrase == kPortsPhrase || phrase == kSpreadingPhrase)
    return phrase + " (the profile has podConstraints: false)";
  if (phrase == kOverheadPhrase) return phrase + " (the RuntimeClass is not in the input)";
  if (phrase.starts_with(kPodGroupPhrase) && phrase.ends_with("(annotation pod-group-name)"))
    return phrase + ", which needs its PodGroup and pods with schedulerName: kai-scheduler";
  return phrase;
}

std::string not_honoured_text(std::span<const std::string> phrases) {
  std::vector<std::string> all;
  for (const std::string& each : phrases) all.push_back(with_cause(each));
  return "not honoured: " + joined(all);
}

bool is_said_by_group(const std::string& phrase) {
  return phrase.starts_with("annotation kai.scheduler/") || phrase.starts_with(kPodGroupPhrase) ||
         phrase == kLeafLabelPhrase || phrase == "label kai.scheduler/preemptibility";
}

bool depends_on_profile(const std::string& phrase) {
  return phrase == kClaimsPhrase || phrase == kPortsPhrase || phrase == kAffinityPhrase ||
         phrase == kAntiAffinityPhrase || phrase == kSpreadPhrase || phrase == kSpreadingPhrase ||
         phrase == kGroupClaimsPhrase;
}

}  // namespace tessera::ingest
