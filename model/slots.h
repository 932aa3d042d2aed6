// SPDX-License-Identifier: Apache-2.0
// Slot: one rank of one pod set in an admission, with its host and the request that was charged for
// it (docs/internals/slots.md). An admission stores slots as runs. These pure functions convert
// them.
#pragma once

#include <span>
#include <vector>

#include "model/gang_facts.h"

namespace tessera::core {

struct Slot {
  std::size_t pod_set = 0;  // This is a position in the admission.
  std::int64_t rank = 0;
  Symbol host;
  ShapePtr charged = {}, wanted = {};  // SlotRun describes these.
};

/// Returns the slots that the runs describe, in their order.
std::vector<Slot> slots_of(const Admission& admission);
/// Returns an admission with the queue, pod sets and flavors of `like`, and with these slots in the
/// order of their ranks. Its domains name only hosts.
Admission with_slots(const Admission& like, std::vector<Slot> slots);
/// Returns the admission with one assignment for each pod set of the workload, and with runs for
/// all pods. Pods without a run get the lowest ranks that are neither taken nor finished.
Admission with_all_runs(const Workload& workload, const GangFacts& facts, const Admission& held);

/// Returns the runs of the pods at the positions from `begin` up to `end`.
std::vector<SlotRun> runs_between(std::span<const SlotRun> runs, std::int64_t begin,
                                  std::int64_t end);
std::int64_t pods_in(std::span<const SlotRun> runs);
/// Returns the quota that the runs use of the resources that have a flavor.
Amounts usage_of(std::span<const SlotRun> runs, const ResourceFlavors& flavors);

/// Returns true if `asked` has more of any resource than `granted`.
bool exceeds(const Amounts& asked, const Amounts& granted);
/// Returns how much more it has of those resources.
Amounts excess_over(const Amounts& asked, const Amounts& granted);
/// Returns the shape without its filter.
ShapePtr charge_for(const PodShape& shape);
/// Returns what an open slot wants while its pod's filter is not known. It matches no node.
ShapePtr with_unknown_filter(PodShape shape);
bool has_unknown_filter(const PodShape& shape);
/// Makes the filter refuse the nodes of these names.
void avoid_nodes(const std::vector<std::string>& nodes, topology::NodeFilter& filter);
/// Makes the filter refuse the nodes that do not meet the requirement.
void require_label(const topology::LabelRequirement& rule, topology::NodeFilter& filter);
/// Makes all pod sets refuse the suspect nodes of the workload.
void avoid_suspect_nodes(Workload& workload);
/// Returns the size of the largest slices, or 1 if there are none.
std::int64_t slice_size(const solver::PodSet& pods);

/// Lowers the counts and minima of the gang by its finished pods. It keeps at least the pods of
/// `held`, or whole slices if that is null.
void leave_out_finished(const GangFacts& facts, const Admission* held, solver::Gang& gang);

}  // namespace tessera::core
