// SPDX-License-Identifier: Apache-2.0
// Sharing: which of the fair orders apply to a queue (docs/internals/fair-use.md).
#pragma once

#include <string>
#include <vector>

#include "actors/planner/evaluation/engine_options.h"
#include "actors/queues/directory.h"

namespace tessera::core {

inline bool shares_across_queues(const EngineOptions& options) {
  return options.fair_use && options.fair_use->across_queues &&
         options.profile.rounds == config::Rounds::kSequential;
}

struct Sharing {
  Sharing(const EngineOptions& options, const PlanQueue& queue) {
    if (!queue.quota || options.ignore_quota) return;
    within_queue = options.fair_use && queue.shares_by_use;
    if (shares_across_queues(options)) {
      across_queues = queue.is_kai || queue.has_cohort;
    } else {
      by_share = queue.is_kai ? options.profile.kai_actions != 0 : !options.fair_sharing.empty();
    }
  }

  bool by_use() const { return within_queue || across_queues; }
  bool any() const { return by_use() || by_share; }

  bool within_queue = false;   // Its LocalQueues compete by past use.
  bool across_queues = false;  // It competes with its siblings by past use.
  bool by_share = false;       // It competes with its siblings by what they hold now.
};

/// Says why past use cannot order a queue that asks for it, or returns an empty text.
std::string sharing_warning(const ClusterQueueRecord& queue,
                            const std::optional<config::FairUse>& settings);

/// Returns all those warnings, each with the name of its queue, and those about the whole block.
std::vector<std::string> sharing_warnings(const Inventory& inventory,
                                          const std::optional<config::FairUse>& settings,
                                          const config::Profile& profile);

}  // namespace tessera::core
