// SPDX-License-Identifier: Apache-2.0
// Flavor scan: which flavors a workload takes in Kueue's rounds. For each pod set
// it says whether the flavors fit now, fit only if others release quota, or do not fit; why flavors
// were not taken; and where each search stopped.
//
// Called by the Nominator. Does not know capacity: placement comes after.
#pragma once

#include <functional>
#include <vector>

#include "actors/flavors/flavor_walk.h"

namespace tessera::core {

/// What the scan found for one pod set.
struct PodSetScan {
  std::vector<FlavorRejection> reasons;  // why flavors were not taken; none: the pod set fits
  bool has_flavors = false;
  bool error = false;                  // its flavors and topology request clash
  FlavorFit worst = FlavorFit::kFits;  // of the flavors that it takes
  std::vector<Symbol> lacking;         // resources whose quota is in use
  UnfitFlavors unfit;                  // of its unit
  bool tried = false;                  // at least one flavor was tried

  bool fits() const { return reasons.empty(); }
  bool refused() const {
    return !reasons.empty() && (error || !has_flavors || worst == FlavorFit::kNone);
  }
};

struct FlavorScan {
  FlavorChoice choice;
  std::vector<PodSetScan>
      pod_sets;  // in spec order; those after a unit that found nothing are empty
  ScanRecord record;
};

/// What a scan knows of preemption.
struct VictimOracle {
  /// The rank of a flavor whose quota evictions can free. Nothing, or empty: they cannot.
  std::function<std::optional<FlavorRank>(const FlavorProblem&, const QuotaCheck&)> rank = {};
  bool fair_sharing = false;
  bool level_first = false;  // as of FlavorRank::worse_than()
  bool displaces = false;    // The gang may evict even if it then borrows.
};

/// `from`: where to start. `pinned`: only these flavors (recomputation within a round); null: all.
FlavorScan scan_flavors(const FlavorProblem& problem, const ScanRecord& from,
                        const FlavorChoice* pinned, const VictimOracle& victims = {});

}  // namespace tessera::core
