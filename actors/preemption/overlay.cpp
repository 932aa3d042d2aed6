// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/overlay.h"

#include <algorithm>
#include <unordered_set>

#include "model/grown.h"
#include "model/surplus.h"

namespace tessera::core {

std::int64_t gpus_on_nodes(const Held& held) {
  std::int64_t gpus = 0;
  for (const Held::Pods& part : held.pods) {
    const std::int64_t each = held.requests[part.pod_set]->request.get(topology::gpu_resource());
    gpus = topology::saturating_add(gpus, topology::saturating_mul(each, part.pods));
  }
  return gpus;
}

Overlay::Overlay(ClusterUsage& books, const Demand& demand)
    : books_(books),
      demand_(demand),
      trial_(books, demand.place ? Trial::Scope::kAll : Trial::Scope::kOnlyQuota),
      keeps_placements_(books.finds_any_placement(demand.workload->gang)) {}

/// If an admission leaves open where its pods run, it is not known what some of them would free.
std::int64_t Overlay::surplus(const Holder& holder) const {
  return holder.surplus == 0 || holder.held->follows_pods ? 0 : holder.surplus;
}

void Overlay::take_only(Candidate& candidate, std::int64_t pods) {
  const Admitted& gang = candidate.holder->admitted;
  auto& [shed, held] =
      parts_.emplace_back(surplus_of(*gang.workload, *gang.admission, pods), Held{});
  held = books_.held_of_part(*gang.workload, shed);
  candidate.shed = &shed;
  candidate.held = &held;
  candidate.gpus = gpus_on_nodes(held);
  placed_on_.reset();
}

const Overlay::Split& Overlay::split(const Holder& holder, const Admission& growth,
                                     std::int64_t now) {
  const Workload& workload = *holder.admitted.workload;
  const auto narrow = [&](Holder& part, Held& held, Admission pods) {
    held = books_.held_of_part(workload, pods);
    part.admitted.admission = std::make_shared<Admission>(std::move(pods));
    part.gpus = part.admitted.gpus();
    part.held = &held;
  };
  Split& own = splits_.emplace_back(Split{holder, holder, {}, {}});
  narrow(own.growth, own.of_growth, last_ranks(*holder.admitted.admission, growth));
  own.growth.surplus = 0;
  own.growth.since = own.growth.admitted.since = now;
  narrow(own.older_pods, own.of_older_pods, unmerged(*holder.admitted.admission, growth));
  own.older_pods.surplus = surplus_of(workload, *own.older_pods.admitted.admission).pods();
  own.of_older_pods.claims = holder.held->claims;
  return own;
}

void Overlay::take_off(Candidate& candidate) {
  candidate.off = true;
  touched_.push_back(&candidate);
  std::erase(returned_, &candidate);
  trial_.release(*candidate.held);
}

void Overlay::restore(Candidate& candidate) {
  const Held& held = *candidate.held;
  candidate.off = false;
  trial_.restore(held);
  const auto is_used = [&](const Held::Pods& part) {
    return std::binary_search(placed_on_->begin(), placed_on_->end(), part.cell);
  };
  if (placed_on_ &&
      (!held.claims.empty() || std::any_of(held.pods.begin(), held.pods.end(), is_used)))
    returned_.push_back(&candidate);
}

void Overlay::restore_all() {
  placed_on_.reset();
  trial_.undo();
  for (Candidate* each : std::exchange(touched_, {})) each->off = false;
}

Candidates Overlay::taken() const {
  Candidates all;
  std::unordered_set<const Candidate*> seen;
  for (Candidate* each : touched_) {
    if (each->off && seen.insert(each).second) all.push_back(each);
  }
  return all;
}

void Overlay::move_quota(const Candidate& candidate, int sign) {
  for (const Held::Quota& part : candidate.held->quota) {
    sign > 0 ? ledger().add(part.queue, part.column, part.amount)
             : ledger().remove(part.queue, part.column, part.amount);
  }
}

bool Overlay::has_quota(bool borrows) const {
  const Ledger& ledger = books_.ledger();
  const auto is_available = [&](const auto& each) {
    return each.second <= ledger.available(demand_.queue, each.first);
  };
  return std::all_of(demand_.use.begin(), demand_.use.end(), is_available) &&
         (borrows || ledger.fits_nominal(demand_.queue, demand_.use));
}

/// A gang of the preemptor's own queue lowers the available quota by exactly what it holds. That
/// often settles the question without booking the gang.
void Overlay::restore_if_spare(Candidate& candidate, bool borrows) {
  const auto lacks_quota = [&](const Held::Quota& part) {
    const auto use = demand_.use.find(part.column);
    return part.queue == demand_.queue && use != demand_.use.end() && use->second > 0 &&
           ledger().available(part.queue, part.column) - part.amount < use->second;
  };
  if (std::any_of(candidate.held->quota.begin(), candidate.held->quota.end(), lacks_quota)) {
    ++tests_;
    return;
  }
  restore(candidate);
  if (!fits(borrows)) take_off(candidate);
}

bool Overlay::has_room() {
  if (!demand_.place || (placed_on_ && returned_.empty())) return true;
  const std::optional<PodSetDecisions> placed = place();
  if (!placed || !keeps_placements_) return placed.has_value();
  returned_.clear();
  placed_on_.emplace();
  for (const Held::Pods& part : books_.room_of(*demand_.workload, *placed).pods)
    placed_on_->push_back(part.cell);
  std::sort(placed_on_->begin(), placed_on_->end());
  return true;
}

}  // namespace tessera::core
