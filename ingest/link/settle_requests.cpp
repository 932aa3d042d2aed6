// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/settle_requests.h"

#include <algorithm>
#include <map>

#include "ingest/fields/field_text.h"
#include "ingest/link/claims.h"
#include "ingest/link/quota_request.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/limit_ranges.h"
#include "ingest/objects/not_honoured.h"
#include "ingest/objects/pod_request.h"
#include "ingest/objects/pod_template.h"
#include "model/delegation.h"

namespace tessera::ingest {
namespace {

using topology::Amounts;

/// Everything that changes the requests of pods, looked up once.
class Settling {
 public:
  Settling(const ReadContext& context, const config::ResourceRules& rules)
      : context_(context), rules_(rules) {
    for (const RuntimeClassObject& each : context.runtime_classes) {
      overheads_[each.name] = &each.overhead;
    }
    std::vector<const LimitRangeObject*> ranges;
    for (const LimitRangeObject& each : context.limit_ranges) ranges.push_back(&each);
    std::sort(ranges.begin(), ranges.end(),
              [](const auto* a, const auto* b) { return a->name < b->name; });
    for (const LimitRangeObject* each : ranges) {
      merge_limits(*each, limits_[each->namespace_name]);
    }
  }

  void settle(core::Workload& workload) const {
    const auto limits = limits_.find(workload.namespace_name);
    std::string range_faults;
    bool overheads_known = true, overheads_asked = false;
    for (std::size_t i = 0; i < workload.templates.size(); ++i) {
      PodResources resources = context_.pod_resources[workload.templates[i]];
      overheads_asked = overheads_asked || !resources.runtime_class.empty();
      overheads_known = add_overhead(resources) && overheads_known;
      const std::string path = item("spec.podSets", i) + ".template.spec";
      if (limits != limits_.end() && !workload.settled) {
        apply_defaults(limits->second, resources);
        if (range_faults.empty()) range_faults = range_fault(limits->second, resources, path);
      }
      if (workload.resources_fault.empty()) {
        workload.resources_fault = request_fault(resources, path);
      }
      workload.gang.pod_sets[i].request = resources.effective_request();
      if (workload.status.admission && rules_.empty()) keep_admitted_defaults(workload, i);
      workload.quota_requests[i] = quota_request(workload.gang.pod_sets[i].request, rules_);
    }
    if (workload.resources_fault.empty()) workload.resources_fault = std::move(range_faults);
    workload.settled = workload.settled || limits != limits_.end();
    // A Workload that `-o json` wrote names no class, and may carry the phrase.
    if (overheads_known && overheads_asked) drop_phrase(workload);
  }

  Amounts request(const std::string& namespace_name, std::uint32_t number) const {
    PodResources resources = context_.pod_resources[number];
    add_overhead(resources);
    if (const auto limits = limits_.find(namespace_name); limits != limits_.end())
      apply_defaults(limits->second, resources);
    return resources.effective_request();
  }

 private:
  /// An admitted pod has the defaults of its time, and resourceUsage tells them. Resource rules
  /// make that another amount than the pod's, so with them today's defaults stand in.
  void keep_admitted_defaults(core::Workload& workload, std::size_t position) const {
    solver::PodSet& pod_set = workload.gang.pod_sets[position];
    const Amounts own = context_.pod_resources[workload.templates[position]].effective_request();
    if (own == pod_set.request) return;
    for (const core::PodSetAssignment& held : workload.status.admission->pod_sets) {
      if (held.name != pod_set.name) continue;
      if (held.count == 0) pod_set.request = own;  // a tree whose running pods sufficed
      if (held.count <= 0 || held.usage.empty()) continue;
      for (const topology::Amount& today : std::exchange(pod_set.request, own)) {
        const std::int64_t then = held.usage.get(today.resource) / held.count;
        if (today.value != own.get(today.resource) && then > own.get(today.resource))
          pod_set.request.set(today.resource, then);
      }
    }
  }

  /// False if the RuntimeClass of the pod is not in the input.
  bool add_overhead(PodResources& resources) const {
    if (resources.runtime_class.empty() || !resources.overhead.empty()) return true;
    const auto found = overheads_.find(resources.runtime_class);
    if (found == overheads_.end()) return false;
    resources.overhead = *found->second;
    return true;
  }

  static void drop_phrase(core::Workload& workload) {
    std::vector<std::string>& phrases = workload.not_honoured;
    phrases.erase(std::remove(phrases.begin(), phrases.end(), kOverheadPhrase), phrases.end());
  }

  const ReadContext& context_;
  const config::ResourceRules& rules_;
  std::map<std::string, const Amounts*> overheads_;  // by runtime class
  std::map<std::string, LimitRangeObject> limits_;   // by namespace
};

/// KAI counts these resources as GPUs of a queue, but Tessera counts only nvidia.com/gpu.
void name_uncounted_gpus(core::Workload& workload) {
  if (!workload.queue_is_kai || workload.queue == core::kPrepaidQueue) return;
  for (const Amounts& request : workload.quota_requests) {
    for (const auto& [resource, amount] : request) {
      const bool is_gpu =
          resource.view().starts_with("nvidia.com/mig-") || resource.view() == "amd.com/gpu";
      if (is_gpu && amount > 0)
        add_not_honoured(workload, "the GPU quota of a KAI Queue for " + resource.str());
    }
  }
}

}  // namespace

void settle_requests(const ReadContext& context, const config::Settings& settings,
                     std::vector<core::Workload>& workloads) {
  const Settling settling(context, settings.resources);
  for (core::Workload& workload : workloads) {
    settling.settle(workload);
    count_needs(context, settings, workload);
    if (workload.compute_domain.empty()) workload.replicas.clear();
    name_uncounted_gpus(workload);
  }
  if (settings.profile_for().pod_constraints) note_shared_claims(context, workloads);
}

void settle_requests(const ReadContext& context, Grouping& grouping) {
  const config::ResourceRules none;
  const Settling settling(context, none);
  const bool changes = !context.limit_ranges.empty() || !context.runtime_classes.empty();
  for (GangDraft& gang : grouping.gangs) {
    const std::string& namespace_name = gang.header->namespace_name;
    std::erase_if(gang.not_honoured, depends_on_profile);
    for (PodRole& role : gang.shape->roles) {
      // No profile honours these terms.
      const PodNeeds& needs = context.pod_resources[role.resources].needs;
      if (needs.other_affinity) gang.not_honoured.emplace_back(kAffinityPhrase);
      if (needs.other_anti_affinity) gang.not_honoured.emplace_back(kAntiAffinityPhrase);
      if (needs.other_spread) gang.not_honoured.emplace_back(kSpreadPhrase);
      if (changes) role.pods.request = settling.request(namespace_name, role.resources);
      if (role.kueue.resources)
        role.kueue.request = settling.request(namespace_name, *role.kueue.resources);
    }
  }
}

}  // namespace tessera::ingest
