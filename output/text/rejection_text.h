// SPDX-License-Identifier: Apache-2.0
// The rejection of one flavor in words: in Kueue's and in ours.
#pragma once

#include <cstdint>
#include <string>

#include "actors/explain/cluster_view.h"
#include "model/decision.h"

namespace tessera::output {

/// A reason is either short, for a table or a condition, or a clause that follows "because".
enum class Form : std::uint8_t { kShort, kClause };

/// Byte for byte as Kueue says it, without the wrapping that names the pod set.
std::string kueue_rejection(const core::ClusterView& cluster,
                            const core::FlavorRejection& rejection);

/// For people: "nvidia.com/gpu in flavor gb200: asks 128, can never get more than 64". If the
/// placement failed: what the flavor's topology refuses.
std::string clear_rejection(const core::ClusterView& cluster,
                            const core::FlavorRejection& rejection, Form form = Form::kShort);

/// The topology of a flavor; null if it has none.
const topology::TopologySpec* topology_of(const core::ClusterView& cluster,
                                          const std::string& flavor);

/// "ResourceFlavor f is not in the input", or that it was refused with an error. `kind`: as in the
/// object; `said`: how the text names it.
std::string absent_text(const core::ClusterView& cluster, const std::string& kind,
                        const std::string& namespace_name, const std::string& name,
                        const std::string& said);

/// Why pods find no place beside those that their gang keeps: "rack nvl-2 needs 2 pods, has room
/// for 1". `topology` is that of the rejection's flavor, or null.
std::string lacking_text(const solver::Refusal& refusal, const topology::TopologySpec* topology);
/// The same, in the words that the profile asks for.
std::string failure_text(const core::ClusterView& cluster, const core::FlavorRejection& rejection,
                         Form form = Form::kShort);

/// Returns true if the input has that object, but with an error.
bool was_refused(const core::ClusterView& cluster, const std::string& kind,
                 const std::string& namespace_name, const std::string& name);

}  // namespace tessera::output
