// SPDX-License-Identifier: Apache-2.0
#include "output/text/start_text.h"

#include <algorithm>
#include <set>

#include "ingest/fields/timestamp.h"
#include "output/text/names.h"
#include "output/text/preemption_text.h"
#include "topology/derive.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

std::string basis_text(const core::EstimatedStart& start) {
  auto gangs = start.in_the_way;
  if (start.is_guess) std::erase_if(gangs, [](const auto& each) { return each->limit > 0; });
  if (gangs.empty()) return start.is_guess ? ", a guess" : "";
  const bool one = gangs.size() == 1;
  if (start.is_guess)
    return ", a guess: " + victims_text(gangs) + (one ? " has" : " have") + " no limit";
  return ", if " + victims_text(gangs) + (one ? " keeps its limit" : " keep their limits");
}

/// The domains above the hosts.
std::string reserved_text(const core::ClusterView& cluster, const core::EstimatedStart& start) {
  std::set<std::string> names;
  for (const core::PodSetDecision& pod_set : start.pod_sets) {
    for (const solver::LeafPods& leaf : pod_set.placement) {
      const solver::FlavorView& view = *cluster.view(pod_set.topology_flavor, pod_set.open);
      const topology::DomainId own = view.tree().domain_of(leaf.leaf);
      const int level = topology::rack_level(view.tree().topology());
      names.insert(domain_name(view, level < 0 ? own : view.tree().ancestor(own, level)));
    }
  }
  return "; hosts in " + joined_with_and(first_few({names.begin(), names.end()})) + " are reserved";
}

}  // namespace

std::string start_text(const core::ClusterView& cluster, const core::EstimatedStart& start) {
  const std::int64_t seconds = (start.time - start.now) / 1'000'000'000;
  return ingest::timestamp_text(start.time) +
         (start.time > start.now ? " (in " + age_text(seconds) + ")" : " (overdue)") +
         basis_text(start) + (start.reserved ? reserved_text(cluster, start) : "");
}

std::string start_sentence(const core::ClusterView& cluster, const core::EstimatedStart& start) {
  if (start.by_limits)
    return "It fits at " + start_text(cluster, *start.by_limits) +
           ". It may start earlier if a job without a limit ends, or later if others take the "
           "room" +
           (start.reserved ? reserved_text(cluster, start) : "") + ".";
  if (start.is_guess)
    return "The start time is unknown, because running jobs have no time limits" +
           (start.reserved ? reserved_text(cluster, start) : "") + ".";
  return (start.reserved ? "It should start by " : "It should start at about ") +
         start_text(cluster, start) + ".";
}

std::string longest_limit_text(const core::HeldBack& held_back) {
  return "its limit is at most " + counted(held_back.longest_limit, "second", "seconds") + " (" +
         age_text(held_back.longest_limit) + ")";
}

}  // namespace tessera::output
