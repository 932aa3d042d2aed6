// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/template_gates.h"

#include <algorithm>

#include "ingest/drafts/gang_draft.h"

namespace tessera::ingest {

void hold_for_template_gates(const GangDraft& gang, core::Workload& workload) {
  const auto is_live = [](const GangMember& each) {
    return !each.pod->ended && !each.pod->header.deleted;
  };
  for (const std::string& phrase : workload.not_honoured) {
    if (workload.held_by.empty() && phrase.starts_with("scheduling gate ") &&
        std::none_of(gang.members.begin(), gang.members.end(), is_live)) {
      workload.held_by = phrase + " of its pod template";
      workload.held_by_template = true;
    }
  }
}

}  // namespace tessera::ingest
