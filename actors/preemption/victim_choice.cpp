// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/victim_choice.h"

#include <algorithm>

#include "model/grown.h"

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
void spare_running_gangs(const Contest& contest, Chosen& chosen) {
  Overlay& overlay = *contest.overlay;
  std::vector<Candidate> unstarted = chosen.victims;
  std::erase_if(unstarted, [&](const Candidate& each) { return !has_not_started(each, contest); });
  if (unstarted.empty() || unstarted.size() == chosen.victims.size()) return;
  for (Candidate& each : unstarted) overlay.take_off(each);
  const bool is_enough = overlay.fits(true);
  overlay.restore_all();
  if (is_enough) chosen = {std::move(unstarted), chosen.bounded, true, chosen.end};
}

/// Joins the parts of a gang that has just grown. It loses that growth in any case.
std::vector<Victim> victims_of(const Contest& contest, const std::vector<Candidate>& chosen) {
  using Part = Candidate::Part;
  std::vector<Victim> victims;
  for (const Candidate& each : chosen) {
    const GangId gang = each.holder->admitted.gang;
    const auto is_older_part = [&](const Candidate& other) {
      return other.part == Part::kOlderPods && other.holder->admitted.gang == gang;
    };
    if (each.part == Part::kGrowth && std::any_of(chosen.begin(), chosen.end(), is_older_part))
      continue;
    Victim& victim = victims.emplace_back(
        Victim{contest.holders->at(gang).admitted, each.reason, each.evicting});
    if (each.part == Part::kGrowth) {
      victim.shed = contest.new_admissions->growth_of(gang);
    } else if (each.shed != nullptr) {
      victim.shed = std::make_shared<Admission>(
          each.part == Part::kWhole ? *each.shed
                                    : merged(*each.shed, *contest.new_admissions->growth_of(gang)));
    }
  }
  return victims;
}

}  // namespace

VictimChoice choose_victims(const Contest& contest, Rules& rules, const config::Profile& profile,
                            bool shrinks) {
  Overlay& overlay = *contest.overlay;
  Chosen chosen = search_by_policy(contest, rules, profile);
  VictimChoice choice{{}, chosen.end};
  if (chosen.victims.empty()) return choice;
  spare_running_gangs(contest, chosen);
  if (shrinks) spare_pods(chosen, overlay);
  for (Candidate& each : chosen.victims) overlay.take_off(each);
  std::optional<PodSetDecisions> placed = overlay.place();
  overlay.restore_all();
  if (!placed) return choice;
  choice.found.victims = victims_of(contest, chosen.victims);
  choice.found.pod_sets = *std::move(placed);
  choice.found.bounded = chosen.bounded;
  return choice;
}

}  // namespace tessera::core
