// SPDX-License-Identifier: Apache-2.0
#include "server/service/handovers.h"

#include <utility>

namespace tessera::server {
namespace {

/// The hosts of the admission, or its racks if the topology ends above the host.
std::vector<topology::Symbol> places_of(const core::WorkloadState& gang) {
  std::vector<topology::Symbol> places;
  if (!gang.admission) return places;
  for (const core::PodSetAssignment& pod_set : gang.admission->pod_sets) {
    for (const auto domain : pod_set.domains) places.push_back(domain.values.back());
  }
  return places;
}

}  // namespace

bool Handovers::open(const LifeEvent& effect) {
  std::vector<topology::Symbol> places = places_of(*effect.gang);
  if (effect.what != LifeEvent::What::kAdmit) {
    for (const topology::Symbol place : places) stops_by_place_[place].insert(effect.id);
    stops_[effect.id] = {std::move(places)};
    return true;
  }
  std::unordered_set<std::uint64_t> stops;
  for (const topology::Symbol place : places) {
    const auto at = stops_by_place_.find(place);
    if (at != stops_by_place_.end()) stops.insert(at->second.begin(), at->second.end());
  }
  if (stops.empty()) return true;
  for (const std::uint64_t stop : stops)
    stops_.at(stop).waiting.push_back({effect.id, effect.gang->workload->key()});
  awaited_[effect.id] = stops.size();
  return false;
}

std::vector<Handovers::Admit> Handovers::close(std::uint64_t id) {
  std::vector<Admit> due;
  auto stop = stops_.extract(id);
  if (!stop) return due;
  for (const topology::Symbol place : stop.mapped().places) {
    stops_by_place_[place].erase(id);
    if (stops_by_place_[place].empty()) stops_by_place_.erase(place);
  }
  for (Admit& admit : stop.mapped().waiting) {
    if (--awaited_.at(admit.id) > 0) continue;
    awaited_.erase(admit.id);
    due.push_back(std::move(admit));
  }
  return due;
}

}  // namespace tessera::server
