// SPDX-License-Identifier: Apache-2.0
// Writes why a workload is placed where it is, or why it is not placed, as `kind: Explanation`.
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "actors/explain/cluster_view.h"
#include "actors/explain/evidence.h"
#include "model/decision.h"
#include "model/replacement.h"
#include "output/text/wait_record.h"

namespace tessera::output {

/// {"apiVersion": "tessera.dev/v1alpha1", "kind": "Explanation", ...}; fields are added, never
/// renamed. Lists at most `most_listed` nodes for each cause and so many of what holds the room,
/// since an annotation holds 256 KiB; `count` is always the number of all nodes, and
/// `blockedByCount` says how many hold the room if not all of them are listed.
nlohmann::ordered_json explanation_json(const core::ClusterView& cluster,
                                        const core::Decision& decision,
                                        const core::Evidence& evidence,
                                        std::size_t most_listed = SIZE_MAX);
/// The same for people: with short lists, and with names and `sentences` as `explain` prints them.
nlohmann::ordered_json brief_explanation_json(const core::ClusterView& cluster,
                                              const core::Decision& decision,
                                              const core::Evidence& evidence);
/// All of it as one line of text.
std::string explanation_line(const core::ClusterView& cluster, const core::Decision& decision,
                             const core::Evidence& evidence);
/// Of an admitted workload after the search for the pods that it lacks.
nlohmann::ordered_json replacement_json(const core::ClusterView& cluster, std::size_t workload,
                                        const core::Replacement& replacement);
/// The line of a workload that is not planned, since it runs or has finished.
std::string explanation_line(const core::ClusterView& cluster, std::size_t workload,
                             const std::string& message);

/// Of an admitted workload of the input. `evictions`: its own, at least one.
nlohmann::ordered_json victim_json(const core::ClusterView& cluster,
                                   std::span<const core::Eviction> evictions);

/// Returns the Explanation of a workload of which there is no evidence.
nlohmann::ordered_json explanation_json(const WaitRecord& record,
                                        const core::Competition& competition);

}  // namespace tessera::output
