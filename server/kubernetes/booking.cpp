// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/booking.h"

#include <algorithm>
#include <tuple>

#include "ingest/workloads/workload_admission.h"
#include "model/wants_more.h"
#include "topology/nodes/locks.h"

namespace tessera::kubernetes {

Booking::Booking(std::shared_ptr<const core::Workload> workload,
                 std::shared_ptr<const core::Admission> admission, const NodeRoom& room)
    : workload_(std::move(workload)), admission_(std::move(admission)) {
  for (const core::PodSetAssignment& pod_set : admission_->pod_sets) {
    pod_sets_.emplace(pod_set.name, nodes_.size());
    std::vector<std::string>& nodes = nodes_.emplace_back();
    for (const auto domain : pod_set.domains)
      nodes.insert(nodes.end(), static_cast<std::size_t>(domain.pods),
                   room.of_host(domain.values.back().str()));
    requests_.push_back(ingest::request_of_use(pod_set));
  }
  for (const solver::PodSet& asked : workload_->gang.pod_sets) {
    const auto held = pod_sets_.find(asked.name);
    if (held == pod_sets_.end()) continue;
    requests_[held->second] = topology::without_locks(asked.request);
    std::int64_t rank = 0;
    for (const std::string& pod : asked.pods)
      named_pods_.try_emplace(pod, Place{held->second, rank++});
  }
  for (topology::Amounts& request : requests_) request.set(topology::pods_resource(), 1);
}

std::int64_t Booking::places() const {
  std::int64_t sum = 0;
  for (const std::vector<std::string>& nodes : nodes_) sum += std::ssize(nodes);
  return sum;
}

Booking::Place Booking::place_of(const Pod& pod) const {
  if (const auto named = named_pods_.find(pod.name.name); named != named_pods_.end())
    return named->second;
  if (const auto known = pod_sets_.find(pod.pod_set); known != pod_sets_.end())
    return {known->second, pod.rank};
  // An elastic gang may be admitted without some of its groups.
  if (ingest::find_pod_set(*workload_, pod.pod_set) != nullptr) return {};
  // The pod sets of a gang that is made of its pods have no lasting names.
  auto equal = std::find(requests_.begin(), requests_.end(), pod.request);
  // The request of a pod set also has the devices that its pods claim.
  const auto has_claims_besides = [&](const topology::Amounts& request) {
    return pod.has_claims &&
           std::all_of(pod.request.begin(), pod.request.end(),
                       [&](const auto& each) { return request.get(each.resource) == each.value; });
  };
  if (equal == requests_.end())
    equal = std::find_if(requests_.begin(), requests_.end(), has_claims_besides);
  return {equal == requests_.end() ? SIZE_MAX
                                   : static_cast<std::size_t>(equal - requests_.begin())};
}

Booking::Seating Booking::seat(const std::map<std::string, Pod*>& members) const {
  Seating out;
  out.open.resize(nodes_.size());
  out.open_places = places();
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    for (const std::string& node : nodes_[i]) ++out.open[i][node];
  }
  Counts leaving(nodes_.size());
  std::vector<std::pair<Place, Pod*>> waiting;
  std::vector<std::pair<Place, Pod*>> all;
  all.reserve(members.size());
  for (const auto& [name, pod] : members) all.emplace_back(place_of(*pod), pod);
  // Of the pods on one node, those of the admission's ranks get the places.
  std::stable_partition(all.begin(), all.end(), [&](const auto& each) {
    return each.first.pod_set != SIZE_MAX &&
           each.first.rank < std::ssize(nodes_[each.first.pod_set]);
  });
  for (const auto& [place, pod] : all) {
    if (pod->released()) out.placeless.push_back(pod);
    if (place.pod_set == SIZE_MAX) continue;
    if (!pod->released()) {
      if (!pod->terminating) waiting.emplace_back(place, pod);
    } else if (pod->terminating) {
      ++leaving[place.pod_set][pod->node];
    } else if (const auto open = out.open[place.pod_set].find(pod->node);
               open != out.open[place.pod_set].end() && open->second > 0) {
      --open->second;
      --out.open_places;
      out.placeless.pop_back();
    }
  }
  if (!waiting.empty()) out.targets = targets_of(std::move(waiting), out.open, leaving);
  return out;
}

std::vector<Booking::Target> Booking::targets_of(std::vector<std::pair<Place, Pod*>> waiting,
                                                 Counts open, Counts& leaving) const {
  std::stable_sort(waiting.begin(), waiting.end(), [](const auto& a, const auto& b) {
    return std::tie(a.first.pod_set, a.first.rank) < std::tie(b.first.pod_set, b.first.rank);
  });
  std::vector<Target> targets(waiting.size());
  const auto take = [&](std::size_t i, std::string_view node) {
    const auto& [place, pod] = waiting[i];
    const auto left = open[place.pod_set].find(node);
    if (targets[i].pod != nullptr || left == open[place.pod_set].end() || left->second == 0) return;
    targets[i] = {pod, std::string(node), place.pod_set,
                  left->second <= leaving[place.pod_set][left->first]};
    --left->second;
  };
  for (std::size_t i = 0; i < waiting.size(); ++i) take(i, waiting[i].second->claim);
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    const Place& place = waiting[i].first;
    if (place.rank >= 0 && place.rank < std::ssize(nodes_[place.pod_set]))
      take(i, nodes_[place.pod_set][static_cast<std::size_t>(place.rank)]);
  }
  // The pods of a Job take turns. In other gang trees a rank beyond the admission waits for growth,
  // unless only a ComputeDomain has made the gang a tree.
  const bool take_turns =
      !workload_->gang.is_tree() || workload_->origin.kind == "Job" ||
      (!workload_->compute_domain.empty() && !core::wants_more(*workload_, *admission_));
  std::vector<std::size_t> next(nodes_.size());
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    const Place& place = waiting[i].first;
    const std::vector<std::string>& nodes = nodes_[place.pod_set];
    if (place.rank >= std::ssize(nodes) && !take_turns) continue;
    for (std::size_t& rank = next[place.pod_set]; targets[i].pod == nullptr && rank < nodes.size();
         ++rank)
      take(i, nodes[rank]);
  }
  std::erase_if(targets, [](const Target& each) { return each.pod == nullptr; });
  return targets;
}

}  // namespace tessera::kubernetes
