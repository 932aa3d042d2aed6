// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/tune/race.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "config/schema.h"

namespace tessera::app {
namespace {

bool is_in_bounds(const Standing& each) { return each.broken.empty() && !each.objective.strands; }
bool is_eligible(const Standing& each) { return each.dropped_by == nullptr && is_in_bounds(each); }

bool ranks_before(const Standing& a, const Standing& b) {
  const auto rank = [](const Standing& each) {
    return std::tuple(!is_eligible(each), each.objective.loss(), each.changes);
  };
  return rank(a) < rank(b);
}

bool dominates(const Standing& a, const Standing& b) {
  const std::pair x(a.objective.loss(), a.use.loss()), y(b.objective.loss(), b.use.loss());
  return !a.objective.strands && x.first <= y.first && x.second <= y.second && x != y;
}

class Race {
 public:
  Race(const RacePlan& plan, const RacePorts& ports) : plan_(plan), ports_(ports) {}

  RaceResult run() {
    result_.interrupted = !enter_candidates();
    for (std::size_t seen = kLeastSamples; seen < plan_.training() && !result_.interrupted;
         ++seen) {
      drop_losers(seen);
      do {
        result_.interrupted = !advance(seen + 1);
      } while (!result_.interrupted && bring_back());
    }
    std::stable_sort(field_.begin(), field_.end(), ranks_before);
    for (Standing& each : field_) {
      each.front = !each.objective.strands &&
                   std::none_of(field_.begin(), field_.end(),
                                [&](const Standing& other) { return dominates(other, each); });
    }
    result_.has_best = !result_.interrupted && is_eligible(field_[0]);
    if (result_.has_best) {
      result_.interrupted = !simulate({field_[0].profile}, plan_.training(), plan_.samples, 0);
      if (!result_.interrupted) judge_held_back(field_[0].profile);
    }
    if (plan_.peer && !result_.interrupted) result_.interrupted = !compare_with(*plan_.peer);
    for (const auto& [cell, found] : known_)
      result_.never_start += cell.first == &plan_.baseline ? found.left_waiting : 0;
    return std::move(result_);
  }

 private:
  /// If no candidate drops out.
  std::size_t still_needed(std::size_t candidates, std::size_t seen) const {
    return (candidates + 1) * (plan_.training() - seen) + 2 * plan_.held_back;
  }

  /// A few at a time, so that an interruption leaves results and the time limit is checked often.
  bool enter_candidates() {
    const std::size_t all = plan_.candidates.size();
    const std::size_t step = std::max<std::size_t>(1, ports_.at_once);
    for (std::size_t from = 0; from < all; from += step) {
      const std::size_t to = std::min(all, from + step);
      const std::size_t needed = kLeastSamples * (to - from) + still_needed(to, kLeastSamples);
      if (from > 0 && ports_.affords && !ports_.affords(needed)) break;
      std::vector<const config::Profile*> entering;
      for (std::size_t i = from; i < to; ++i) entering.push_back(&plan_.candidates[i]);
      if (!simulate(entering, 0, kLeastSamples,
                    kLeastSamples * (all - to) + still_needed(all, kLeastSamples)))
        return false;
      for (const config::Profile* each : entering) field_.push_back(judge(each, 0, kLeastSamples));
    }
    return true;
  }

  void drop_losers(std::size_t seen) {
    const Standing& leader = *std::min_element(field_.begin(), field_.end(), ranks_before);
    if (!is_eligible(leader)) return;
    const std::vector<Figures> led = figures(leader.profile, 0, seen);
    for (Standing& each : field_) {
      if (each.dropped_by == nullptr &&
          pair_up(plan_.objective.metric, figures(each.profile, 0, seen), led).verdict ==
              Verdict::kWorse)
        each.dropped_by = leader.profile;
    }
  }

  /// Judges the remaining candidates on so many samples. Returns false at an interruption.
  bool advance(std::size_t samples) {
    std::vector<const config::Profile*> left;
    for (const Standing& each : field_) {
      if (each.dropped_by == nullptr) left.push_back(each.profile);
    }
    if (!simulate(left, 0, samples, still_needed(left.size(), samples))) return false;
    for (Standing& each : field_) {
      if (each.dropped_by == nullptr) each = judge(each.profile, 0, samples);
    }
    return true;
  }

  /// Returns true if a candidate was dropped by a leader that has since left the bounds.
  bool bring_back() {
    bool has_returned = false;
    for (Standing& each : field_) {
      const auto leader = std::ranges::find(field_, each.dropped_by, &Standing::profile);
      if (leader == field_.end() || is_in_bounds(*leader)) continue;
      each.dropped_by = nullptr;
      has_returned = true;
    }
    return has_returned;
  }

  bool compare_with(const config::Profile& peer) {
    if (!simulate({&peer}, plan_.training(), plan_.samples, 0)) return false;
    const auto to_peer = [&](const config::Profile* own) {
      return pair_up(plan_.objective.metric, figures(own, plan_.training(), plan_.samples),
                     figures(&peer, plan_.training(), plan_.samples));
    };
    result_.baseline_to_peer = to_peer(&plan_.baseline);
    if (result_.held_back) result_.best_to_peer = to_peer(result_.held_back->profile);
    return true;
  }

  const config::Profile* owner(const config::Profile* profile) const {
    const auto [known, is_new] = owners_.try_emplace(profile);
    if (is_new) known->second = plan_.first_alike(*profile);
    return known->second;
  }

  /// Also the baseline.
  bool simulate(std::vector<const config::Profile*> profiles, std::size_t from, std::size_t to,
                std::size_t later) {
    profiles.insert(profiles.begin(), &plan_.baseline);
    std::vector<Cell> cells;
    for (const config::Profile* profile : profiles) {
      for (std::size_t sample = from; sample < to; ++sample) {
        if (known_.try_emplace({owner(profile), sample}).second)
          cells.push_back({owner(profile), sample});
      }
    }
    const std::optional<std::vector<Figures>> found = ports_.simulate(cells, later);
    for (std::size_t i = 0; found && i < cells.size(); ++i)
      known_[{cells[i].profile, cells[i].sample}] = (*found)[i];
    return found.has_value();
  }

  std::vector<Figures> figures(const config::Profile* profile, std::size_t from,
                               std::size_t to) const {
    std::vector<Figures> out;
    for (std::size_t sample = from; sample < to; ++sample)
      out.push_back(known_.at({owner(profile), sample}));
    return out;
  }

  void judge_held_back(const config::Profile* best) {
    using enum Metric::Kind;
    result_.held_back = judge(best, plan_.training(), plan_.samples);
    std::vector<Metric> metrics{{.kind = kUsefulShare},
                                {.kind = kTrainingShare},
                                Metric::of_kind(kRackRatio),
                                {&core::Waits::mean, kAllSizes, false, kTotalWait}};
    for (std::size_t size = 0; size < kAllSizes; ++size)
      metrics.push_back({&core::Waits::p95, size, false, kTotalWait});
    for (const Metric& metric : metrics) {
      const Paired paired = pair_up(metric, figures(best, plan_.training(), plan_.samples),
                                    figures(&plan_.baseline, plan_.training(), plan_.samples));
      if (paired.verdict == Verdict::kWorse && paired.loss() > 0) result_.costs.push_back(paired);
    }
  }

  Standing judge(const config::Profile* profile, std::size_t from, std::size_t to) const {
    const std::vector<Figures> own = figures(profile, from, to),
                               base = figures(&plan_.baseline, from, to);
    Standing out{profile, config::differences(*profile, plan_.baseline).size(),
                 pair_up(plan_.objective.metric, own, base), pair_up({}, own, base)};
    for (const Constraint& each : plan_.objective.constraints) {
      const Paired paired = pair_up(each.metric, own, base);
      if (each.holds(paired)) continue;
      out.broken.push_back(each.text());
      out.missed.push_back(paired);
    }
    return out;
  }

  const RacePlan& plan_;
  const RacePorts& ports_;
  RaceResult result_;
  std::vector<Standing>& field_ = result_.candidates;
  std::map<std::pair<const config::Profile*, std::size_t>, Figures> known_;
  mutable std::map<const config::Profile*, const config::Profile*> owners_;
};

}  // namespace

const config::Profile* RacePlan::first_alike(const config::Profile& profile) const {
  const auto is_alike = [&](config::Profile other) {
    if (!may_preempt && profile.protected_gpus == 0) other.max_patience = profile.max_patience;
    return config::differences(other, profile).empty() &&
           other.gang_rules.size() == profile.gang_rules.size();
  };
  if (is_alike(baseline)) return &baseline;
  const auto first = std::ranges::find_if(candidates, is_alike);
  return first == candidates.end() ? &profile : &*first;
}

std::vector<Cell> all_cells(const RacePlan& plan) {
  std::vector<const config::Profile*> profiles{&plan.baseline};
  for (const config::Profile& each : plan.candidates) {
    if (plan.first_alike(each) == &each) profiles.push_back(&each);
  }
  std::vector<Cell> cells;
  for (const config::Profile* profile : profiles) {
    for (std::size_t sample = 0; sample < plan.samples; ++sample)
      cells.push_back({profile, sample});
  }
  if (plan.peer && plan.first_alike(*plan.peer) == &*plan.peer) {
    for (std::size_t sample = plan.training(); sample < plan.samples; ++sample)
      cells.push_back({&*plan.peer, sample});
  }
  return cells;
}

RaceResult race(const RacePlan& plan, const RacePorts& ports) { return Race(plan, ports).run(); }

}  // namespace tessera::app
