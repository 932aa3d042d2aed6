// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/managed_gangs.h"

#include <map>
#include <set>

#include "ingest/groups/group_levels.h"
#include "ingest/link/claims.h"
#include "ingest/link/quota_request.h"
#include "ingest/objects/pod_template.h"

namespace tessera::ingest {
namespace {

/// Pods cannot start before the objects of their claims exist, and only these say which nodes will
/// do.
void check_device_claims(core::Workload& workload) {
  const std::string_view missing = missing_claim(workload);
  if (!missing.empty() && workload.held_by.empty())
    workload.held_by = std::string(missing) + ", which does not exist yet";
  for (const std::string& phrase : workload.not_honoured) {
    if (phrase.starts_with("allocationMode All in "))
      workload.invalid.push_back(
          {ErrorCode::kConflict, "spec.resourceClaims: " + phrase +
                                     " cannot be counted: request an exact number of devices"});
  }
}

/// Returns null if the pod has no node.
core::PodRecord* bound_pod_of(const core::GangSeat& seat, core::PodList& pods) {
  const std::size_t position = pods.find({seat.namespace_name, seat.pod});
  return position == pods.size() ? nullptr : &pods.edit(position);
}

/// Adds the labels that `other` selects, unless `filter` selects other values of them.
void add_selector(const topology::NodeFilter& other, topology::NodeFilter& filter) {
  auto& own = filter.node_selector;
  for (const auto& label : other.node_selector) {
    const auto at = std::partition_point(own.begin(), own.end(), [&](const auto& each) {
      return each.first.view() < label.first.view();
    });
    if (at == own.end() || at->first != label.first) own.insert(at, label);
  }
}

/// If waiting pods differ, as during a rollout, the pod set takes their largest requests, all their
/// selectors that do not conflict, and the rest of the first pod's filter.
void follow_waiting_pod(const core::PodShape& shape, bool is_first, std::size_t p,
                        core::Workload& workload) {
  solver::PodSet& pods = workload.gang.pod_sets[p];
  if (is_first) {
    pods.filter = shape.filter;
    pods.request = workload.quota_requests[p] = {};
  }
  add_selector(shape.filter, pods.filter);
  pods.request.raise_to(shape.request);
  workload.quota_requests[p].raise_to(shape.quota);
}

/// A webhook may add a sidecar to each pod. A resource that neither the template requests nor the
/// queue covers needs no quota, unless the pod has it because of its GPUs.
void exempt_added_resources(const core::ClusterQueueRecord& queue,
                            const topology::Amounts& of_template,
                            const config::ResourceRules& rules, core::PodShape& shape) {
  const topology::Symbol gpu = topology::gpu_resource();
  const topology::Amounts of_gpus = quota_request({{gpu, shape.request.get(gpu)}}, rules);
  for (const topology::Amount& each : topology::Amounts(shape.quota)) {
    const auto covers = [&](const core::ResourceGroup& group) {
      return std::count(group.covered.begin(), group.covered.end(), each.resource) > 0;
    };
    const std::string_view name = each.resource.view();
    const bool is_gpu = of_gpus.get(each.resource) > 0 || name.ends_with("/gpu") ||
                        name.starts_with("nvidia.com/gpu") || name.starts_with("nvidia.com/mig-");
    if (!is_gpu && of_template.get(each.resource) == 0 &&
        std::none_of(queue.groups.begin(), queue.groups.end(), covers))
      shape.quota.erase(each.resource);
  }
}

/// The pods of a later role show their tolerations only after the gang is admitted. Until then,
/// they are taken to get those that the plugin ExtendedResourceToleration adds.
void assume_tolerations(const std::set<std::string_view>& seen, core::Workload& workload) {
  for (solver::PodSet& pods : workload.gang.pod_sets) {
    if (seen.contains(pods.name)) continue;
    for (const topology::Amount& each : pods.request) {
      if (!each.resource.view().contains('/')) continue;
      pods.filter.tolerations.push_back({each.resource,
                                         topology::TolerationOperator::kExists,
                                         {},
                                         topology::TaintEffect::kNoSchedule,
                                         {}});
    }
  }
}

void settle_seats(ReadContext& context, const config::Settings& settings, LinkedWorkloads& linked) {
  std::map<std::size_t, std::map<std::string_view, std::size_t>>
      positions;  // by workload and pod set
  std::set<const solver::PodSet*> followed;
  for (std::size_t i = 0; i < linked.seats.size(); ++i) {
    core::GangSeat& seat = linked.seats[i];
    const SeatedPod& pod = linked.seated[i];
    core::Workload& workload = context.inventory.workloads[pod.workload];
    auto& by_name = positions[pod.workload];
    for (std::size_t p = by_name.size(); p < workload.gang.pod_sets.size(); ++p)
      by_name.emplace(workload.gang.pod_sets[p].name, p);
    const auto named = by_name.find(seat.pod_set);
    solver::PodSet* pods =
        named == by_name.end() ? nullptr : &workload.gang.pod_sets[named->second];
    core::PodRecord* record = bound_pod_of(seat, context.inventory.pods);
    core::PodShape shape;
    if (pod.asked) {
      shape = {pod.asked->pod_set.request, {}, pod.asked->pod_set.filter};
      if (!pod.in_use.empty()) shape.request = pod.in_use;
      const PodNeeds& needs =
          pod.needs ? *pod.needs : context.pod_resources[pod.asked->spec.resources].needs;
      add_needs(context, settings, workload, needs, seat.pod, pods == nullptr ? 1 : pods->count,
                shape);
      if (record != nullptr) record->request = shape.request;
    } else if (record != nullptr) {
      shape.request = record->request;
      shape.quota = quota_request(shape.request, settings.resources);
    }
    const core::ClusterQueueRecord* queue = cluster_queue_of(context.inventory, workload);
    if (pods != nullptr && queue != nullptr && !workload.queue_is_kai)
      exempt_added_resources(*queue, workload.quota_requests[named->second], settings.resources,
                             shape);
    // The pod sets of a gang that is made of its pods have their shapes already.
    if (pods != nullptr && pod.asked && !pod.terminating && !pod.has_own_pod_set) {
      if (record == nullptr)
        follow_waiting_pod(shape, followed.insert(pods).second, named->second, workload);
      if (!followed.contains(pods)) pods->filter.tolerations = shape.filter.tolerations;
    }
    seat.shape = i > 0 && *linked.seats[i - 1].shape == shape
                     ? linked.seats[i - 1].shape
                     : std::make_shared<core::PodShape>(std::move(shape));
  }
}

}  // namespace

std::vector<std::string> ignored_in_cluster(const core::Workload& workload) {
  static constexpr std::array kHandled = {kAffinityPhrase, kAntiAffinityPhrase, kGatePhrase,
                                          kPodGroupPhrase, kLeafLabelPhrase};
  std::vector<std::string> phrases = workload.not_honoured;
  const std::string_view missing = missing_claim(workload);
  std::erase_if(phrases, [&](const std::string& phrase) {
    const bool awaits_claim = !missing.empty() && phrase.find(missing) != std::string::npos;
    return awaits_claim || std::any_of(kHandled.begin(), kHandled.end(), [&](const char* start) {
             return phrase.starts_with(start);
           });
  });
  return phrases;
}

void settle_managed_gangs(ReadContext& context, const config::Settings& settings,
                          LinkedWorkloads& linked) {
  for (std::size_t i = 0; i < linked.marks.size(); ++i) {
    if (linked.marks[i].managed) check_device_claims(context.inventory.workloads[i]);
  }
  settle_seats(context, settings, linked);
  std::map<std::size_t, std::set<std::string_view>> with_pods;  // pod sets by workload
  for (std::size_t i = 0; i < linked.seats.size(); ++i) {
    const std::size_t workload = linked.seated[i].workload;
    if (linked.marks[workload].starts_in_turn) with_pods[workload].insert(linked.seats[i].pod_set);
  }
  for (const auto& [workload, seen] : with_pods)
    assume_tolerations(seen, context.inventory.workloads[workload]);
  for (std::size_t i = 0; i < context.inventory.pods.size(); ++i) {
    if (!context.inventory.pods[i].charge) continue;
    core::PodRecord& pod = context.inventory.pods.edit(i);
    auto charge = std::make_shared<core::PodCharge>(*pod.charge);
    charge->quota = quota_request(pod.request, settings.resources);
    charge->quota.set(topology::pods_resource(), 1);
    pod.charge = std::move(charge);
  }
}

}  // namespace tessera::ingest
