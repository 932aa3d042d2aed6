// SPDX-License-Identifier: Apache-2.0
// The queue, priority class and eviction terms of a gang under KAI's rules.
//
// Called by the grouping step. The object decides first, then its pods in the order of their roles
// and ranks, or its templates: the order of the input does not matter. A wrong value gets a
// warning, and the next source counts.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/drafts/reading.h"

namespace tessera::ingest {

/// The priority classes that come with KAI.
inline constexpr std::pair<std::string_view, std::int64_t> kKaiClasses[] = {
    {"train", 50}, {"build-preemptible", 75}, {"build", 100}, {"inference", 125}};
inline constexpr std::string_view kKaiDefaultQueue = "default-queue";

/// Adds the labels and annotations that `below` lacks: those of an owner that hands off, then the
/// defaults of its kind.
void inherit_metadata(const ObjectHeader& owner, const config::KindSettings& settings,
                      ObjectHeader& below);

/// `classes`: the names of the priority classes that exist, sorted.
void settle_kai_terms(Reading& in, const std::vector<std::string>& classes, GangDraft& gang);

}  // namespace tessera::ingest
