// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/takeover.h"

#include <algorithm>
#include <tuple>

#include "ingest/workloads/workload_admission.h"
#include "server/kubernetes/booking.h"

namespace tessera::kubernetes {
namespace {

using Booked = std::unordered_map<std::string, topology::Amounts>;  // by node

/// The pod sets of a gang that is made of its pods, or that may grow, differ from time to time.
bool matches_request(const core::WorkloadState& gang, const core::Admission& admission) {
  const solver::Gang& asked = gang.workload->gang;
  if (gang.of_pods || asked.is_tree()) return true;
  return admission.pod_sets.size() == asked.pod_sets.size() &&
         std::all_of(admission.pod_sets.begin(), admission.pod_sets.end(), [&](const auto& held) {
           return ingest::find_pod_set(*gang.workload, held.name) != nullptr;
         });
}

/// Adds the places of the booking that no released pod has. Unless it `must`, it does so only if
/// all of them fit.
bool book(const Booking& booking, const Mirror::Members& members, const NodeRoom& room, bool must,
          Booked& booked) {
  const Booking::Seating seating = booking.seat(members);
  Booked with;
  for (std::size_t i = 0; i < seating.open.size(); ++i) {
    for (const auto& [place, count] : seating.open[i]) {
      const std::string node(place);
      const topology::Amounts request = booking.request(i).times(count);
      topology::Amounts& used = with.try_emplace(node, booked[node]).first->second;
      if (!must && !room.has_room(node, request, used)) return false;
      used.add(request);
    }
  }
  for (auto& [node, used] : with) booked[node] = std::move(used);
  return true;
}

}  // namespace

std::vector<core::GangOrder> adoptions(
    const Mirror& mirror, const std::unordered_map<std::string, live::GangPtr>& gangs) {
  std::vector<std::tuple<bool, std::int64_t, std::string>> order;  // released, term, key
  for (const auto& [key, record] : mirror.records()) {
    const auto gang = gangs.find(key);
    if (gang == gangs.end() || gang->second->finished()) continue;
    const Mirror::Members& members = mirror.members(gang->second->workload->uid);
    order.emplace_back(std::any_of(members.begin(), members.end(),
                                   [](const auto& each) { return each.second->released(); }),
                       record.term, key);
  }
  std::sort(order.rbegin(), order.rend());
  std::vector<core::GangOrder> orders;
  Booked booked;
  for (const auto& [released, term, key] : order) {
    const core::WorkloadState& gang = *gangs.at(key);
    const Mirror::Members& members = mirror.members(gang.workload->uid);
    core::GangOrder& adoption = orders.emplace_back(adoption_of(mirror.records().at(key), gang));
    if (!adoption.admission || adoption.evicting) continue;
    adoption.started = std::any_of(members.begin(), members.end(),
                                   [](const auto& each) { return each.second->ready; });
    adoption.reason = core::EvictionReason::kWithdrawn;
    adoption.evicting = !matches_request(gang, *adoption.admission) ||
                        !book({gang.workload, adoption.admission, mirror.nodes()}, members,
                              mirror.nodes(), released, booked);
  }
  return orders;
}

void StandIns::add(const std::unordered_map<std::string, live::GangPtr>& gangs,
                   const std::map<std::string, std::string>& unavailable) {
  for (const auto& [key, record] : mirror_.records()) {
    if (gangs.contains(key)) continue;
    const live::ApiKind* kind = live::find_api_kind(
        ingest::split_api_version(record.owner.api_version).group, record.owner.kind);
    if (kind == nullptr || !unavailable.contains(kind->resource())) continue;
    if (const auto workload = stand_in_for(Name::of_key(key), record))
      feed_.put(live::workload_kind().key(workload->namespace_name, workload->name),
                workloads_[key] = *workload, Feed::Urgency::kSoon);
  }
}

void StandIns::follow(const Name& record, std::int64_t term) {
  const GangRecord* current = mirror_.record(record);
  if (current != nullptr && current->has_admission && current->term != term &&
      !current->owner.kind.empty())
    return;
  if (const auto ended = workloads_.extract(record.key())) {
    const live::Manifest& workload = ended.mapped();
    feed_.erase(live::workload_kind().key(workload.namespace_name, workload.name), workload,
                Feed::Urgency::kSoon);
  }
}

}  // namespace tessera::kubernetes
