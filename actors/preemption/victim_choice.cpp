// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/victim_choice.h"

namespace tessera::core {
namespace {

Chosen search_by_policy(const Contest& contest, Rules& rules, const config::Profile& profile) {
  Overlay& overlay = *contest.overlay;
  if (profile.victims == config::Victims::kKueue) return victims_as_kueue(rules, overlay);
  if (profile.victims == config::Victims::kLeastAtRisk)
    return least_at_risk_victims(rules, overlay);
  return fewest_victims(rules, overlay, contest.now, profile.victim_steps);
}

/// A preemptor may have to evict from its own queue before it can reclaim. If withdrawing the new
/// admissions frees enough, it starts at once by borrowing, and that eviction would be in vain.
void spare_running_gangs(const NewAdmissions& recent, Overlay& overlay, Chosen& chosen) {
  std::vector<Candidate> unstarted = chosen.victims;
  std::erase_if(unstarted, [&](const Candidate& each) {
    return !recent.has_admitted(each.holder->admitted.gang);
  });
  if (unstarted.empty() || unstarted.size() == chosen.victims.size()) return;
  for (Candidate& each : unstarted) overlay.take_off(each);
  const bool is_enough = overlay.fits(true);
  overlay.restore_all();
  if (is_enough) chosen = {std::move(unstarted), chosen.bounded, true, chosen.end};
}

}  // namespace

VictimChoice choose_victims(const Contest& contest, Rules& rules, const config::Profile& profile,
                            bool shrinks) {
  Overlay& overlay = *contest.overlay;
  Chosen chosen = search_by_policy(contest, rules, profile);
  VictimChoice choice{{}, chosen.end};
  if (chosen.victims.empty()) return choice;
  if (contest.new_admissions != nullptr)
    spare_running_gangs(*contest.new_admissions, overlay, chosen);
  if (shrinks) spare_pods(chosen, overlay);
  for (Candidate& each : chosen.victims) overlay.take_off(each);
  std::optional<PodSetDecisions> placed = overlay.place();
  overlay.restore_all();
  if (!placed) return choice;
  for (const Candidate& each : chosen.victims)
    choice.found.victims.push_back(
        {each.holder->admitted, each.reason, each.evicting, nullptr,
         each.shed == nullptr ? nullptr : std::make_shared<Admission>(*each.shed)});
  choice.found.pod_sets = *std::move(placed);
  choice.found.bounded = chosen.bounded;
  return choice;
}

}  // namespace tessera::core
