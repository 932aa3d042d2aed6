// SPDX-License-Identifier: Apache-2.0
// AsPlanned: a workload with the levels by which it is planned.
//
// These differ from its own only if they come from a ComputeDomain. If the whole gang fits the
// empty cluster with its NVLink domains required, they are required. Otherwise they stay preferred,
// so that it takes few of them. If even that does not fit, its nodes have no NVLink domains, and it
// is planned without levels. A gang that takes several domains requires one for each replica that
// fits one.
//
// Its node filters also keep it in the domains that the required rules about its siblings allow.
// Whoever evaluates, judges or explains a workload uses this form.
#pragma once

#include <memory>
#include <optional>

#include "actors/planner/evaluation/allowed_domains.h"

namespace tessera::core {

class AsPlanned {
 public:
  /// `workload` outlives this. `queue` is its queue.
  AsPlanned(const Workload& workload, const PlanQueue& queue, const PlanContext& context);
  /// Siblings come and go, so they have no part in whether a gang can ever start.
  static AsPlanned without_siblings(const Workload& workload, const PlanQueue& queue,
                                    const PlanContext& context);
  /// `planned` has its levels already.
  AsPlanned(const Workload& planned, const Confinement& limits) : given_(&planned) {
    confine_to(limits);
  }
  enum class For : std::uint8_t { kReplacement, kGrowth };
  /// An admitted gang that lies in one NVLink domain stays there, however many nodes have failed.
  /// Only growth beyond the number of that domain's nodes may leave it.
  AsPlanned(const Workload& workload, const PlanQueue& queue, const PlanContext& context,
            const Admission& held, For purpose);

  const Workload& operator*() const { return changed_ ? *changed_ : *given_; }
  const Workload* operator->() const { return &**this; }

  /// Returns nothing if the levels do not come from a ComputeDomain.
  std::optional<DomainLevels> levels() const { return levels_; }

 private:
  void choose_levels(const PlanQueue& queue, const PlanContext& context, const Admission* held,
                     bool grows);
  void keep_required_rules(const PlanQueue& queue, const PlanContext& context,
                           const Admission* held);
  void confine_to(const Confinement& limits);

  const Workload* given_;
  std::unique_ptr<Workload> changed_;
  std::optional<DomainLevels> levels_;
};

}  // namespace tessera::core
