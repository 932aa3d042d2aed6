// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/claims.h"

#include <algorithm>
#include <map>
#include <set>

#include "ingest/devices/device_index.h"
#include "ingest/link/hard_constraints.h"
#include "ingest/link/quota_request.h"
#include "ingest/link/sibling_rules.h"
#include "ingest/link/together.h"
#include "ingest/objects/device_objects.h"
#include "ingest/objects/job_parts.h"
#include "model/siblings.h"
#include "model/slots.h"
#include "topology/nodes/device_sets.h"
#include "topology/nodes/locks.h"

namespace tessera::ingest {
namespace {

// The phrase about a claim whose object is missing.
constexpr std::string_view kClaimsOf = "resource claims of ",
                           kLacksClaim = ", which is not in the input";

constexpr const char* kSharedPhrase = "devices that several pods share";

/// Null if it is not in the input. A ComputeDomain goes before the template that is made from it.
const ClaimObject* find_claim(const ReadContext& context, const std::string& namespace_name,
                              const ClaimName& claim) {
  const auto key = std::tie(namespace_name, claim.name);
  const auto name_of = [](const ClaimObject& each) {
    return std::tie(each.namespace_name, each.name);
  };
  auto at = std::partition_point(context.claims.begin(), context.claims.end(),
                                 [&](const ClaimObject& each) { return name_of(each) < key; });
  for (; at != context.claims.end() && name_of(*at) == key; ++at) {
    if ((at->kind != ClaimObject::Kind::kClaim) == claim.of_template) return &*at;
  }
  return nullptr;
}

/// What the needs of one pod amount to. Its locks are part of `use.room`.
struct CountedNeeds {
  DeviceUse use;
  std::string compute_domain = {};
  std::vector<std::string> not_honoured = {};
  std::int64_t domain_nodes = 0;
  std::vector<topology::Symbol> features = {};
  std::vector<std::string> unallocated = {};  // Other pods may name these ResourceClaims too.
  bool shares_node = false;                   // Other pods of its gang do so.
};

/// `name` is empty for a template, from which `pods` are made.
struct Claimant {
  const std::string& namespace_name;
  std::string_view name;
  std::int64_t pods = 1;
  const core::Workload* workload = nullptr;  // This is not set for a bound pod.
};

/// The admission of a workload counts in place of its pods, so it must include their devices.
bool is_held_by_own_pod(const ReadContext& context, const Claimant& pod, const ClaimObject& claim) {
  if (!pod.name.empty() || pod.pods > 1) return false;
  const core::PodList& pods = context.inventory.pods;
  const std::size_t holder = pods.find({claim.namespace_name, claim.first_pod});
  return holder < pods.size() && pods.pointers()[holder]->workload == pod.workload->key();
}

/// Returns how many pods of the gang name this ResourceClaim.
std::int64_t pods_with_claim(const ReadContext& context, const core::Workload& workload,
                             const std::string& name) {
  const auto is_it = [&](const ClaimName& each) { return !each.of_template && each.name == name; };
  std::int64_t pods = 0;
  for (std::size_t p = 0; p < workload.templates.size(); ++p) {
    if (std::ranges::any_of(context.pod_resources[workload.templates[p]].needs.claims, is_it))
      pods += workload.gang.pod_sets[p].count;
  }
  return pods;
}

/// A template can be replaced while its pods exist, so a pod's own claim says more.
void count_claim(const ReadContext& context, const config::ResourceRules& rules,
                 const Claimant& pod, const ClaimName& name, CountedNeeds& out) {
  const std::string shown =
      (name.of_template ? "ResourceClaimTemplate " : "ResourceClaim ") + name.name;
  const ClaimObject* named = find_claim(context, pod.namespace_name, name);
  const ClaimObject* own =
      context.allocations && !name.generated.empty()
          ? context.allocations->find_claim({pod.namespace_name, name.generated})
          : nullptr;
  const ClaimObject* claim = own != nullptr ? own : named;
  if (claim == nullptr)
    return out.not_honoured.push_back(std::string(kClaimsOf).append(shown).append(kLacksClaim));
  if (named != nullptr) out.domain_nodes = std::max(out.domain_nodes, named->nodes);
  std::vector<std::string> ignored = claim->not_honoured;
  const bool is_shared = !name.of_template && pod.pods > 1;
  const bool is_allocated = !claim->devices.empty() && !name.of_template;
  const bool is_on_one_node =
      !name.of_template && !is_allocated && context.devices.is_on_one_node(*claim);
  std::int64_t sharers = name.of_template ? 1 : pod.pods;
  if (is_on_one_node && pod.workload != nullptr)
    sharers = std::max(sharers, pods_with_claim(context, *pod.workload, name.name));
  if (is_on_one_node) out.unallocated.push_back(name.name);
  out.shares_node = out.shares_node || (is_on_one_node && sharers > 1);
  if (is_shared && !is_allocated && !is_on_one_node) ignored.emplace_back(kSharedPhrase);
  if (claim->reach) out.use.reaches.push_back(*claim->reach);
  for (const ClaimObject* each : {own, named}) {
    if (each != nullptr && !is_shared && !each->compute_domain.empty())
      out.compute_domain = each->compute_domain;
  }
  if (!pod.name.empty() && !claim->devices.empty() && context.allocations) {
    if (claim->first_pod.empty() || claim->first_pod == pod.name)
      out.use.add(context.allocations->use_of(*claim));
  } else if ((!is_shared || is_on_one_node) && claim->source != ClaimObject::Source::kContainers &&
             (!is_allocated || is_held_by_own_pod(context, pod, *claim))) {
    for (const ClaimObject::Request& each : claim->requests)
      out.use.add(context.devices.use_of(each, rules, ignored, std::max<std::int64_t>(1, sharers)));
  }
  for (std::string& what : ignored) out.not_honoured.push_back(what.append(" in ").append(shown));
}

bool has_implicit_resource(const topology::Amounts& request) {
  return std::any_of(request.begin(), request.end(),
                     [](const auto& each) { return is_implicit_resource(each.resource); });
}

/// Once Kubernetes has allocated a claim for the containers, that claim counts in the device sets.
void count_implicit(const ReadContext& context, const config::ResourceRules& rules,
                    const Claimant& pod, const PodNeeds& needs, topology::Amounts& request,
                    CountedNeeds& out) {
  DeviceUse use = context.devices.take_implicit(request, rules, out.not_honoured);
  const bool is_allocated = std::any_of(needs.claims.begin(), needs.claims.end(), [&](auto& each) {
    const ClaimObject* claim =
        context.allocations ? context.allocations->find_claim({pod.namespace_name, each.generated})
                            : nullptr;
    return claim != nullptr && claim->source == ClaimObject::Source::kContainers &&
           !claim->devices.empty();
  });
  for (const topology::Amount& each : topology::Amounts(use.room)) {
    if (is_allocated && topology::is_device_set(each.resource)) use.room.erase(each.resource);
  }
  out.use.add(use);
}

/// `request` is that of the containers. It loses the implicit names of device classes.
CountedNeeds counted_needs(const ReadContext& context, const config::ResourceRules& rules,
                           const Claimant& pod, const PodNeeds& needs, topology::Amounts& request) {
  CountedNeeds out{{needs.locks}, needs.compute_domain};
  if (context.matches_features) out.features = needs.features;
  if (has_implicit_resource(request)) count_implicit(context, rules, pod, needs, request, out);
  for (const ClaimName& name : needs.claims) count_claim(context, rules, pod, name, out);
  if (!out.compute_domain.empty()) {
    out.use.room.set(topology::channel_lock(), 1);
    out.use.drivers.emplace(kChannelDriver);
  }
  return out;
}

/// `request` is that of the containers at first. Returns the request as quota counts it.
topology::Amounts add_use(const ReadContext& context, const config::ResourceRules& rules,
                          const CountedNeeds& needs, topology::Amounts& request,
                          topology::NodeFilter& filter) {
  const DeviceUse& use = needs.use;
  for (const topology::Symbol label : needs.features)
    core::require_label({topology::AskedText(label.view()), topology::LabelOperator::kExists, {}},
                        filter);
  context.devices.restrict(request, use, filter);
  topology::Amounts charged = request;
  charged.add(use.quota);
  request.add(use.room);
  return quota_request(charged, rules);
}

/// A Workload that `schedule -o json` wrote has its claims, and their sum among its requests.
void remove_written_use(const DeviceUse& use, topology::Amounts& request) {
  for (const auto& [resource, amount] : topology::Amounts(request)) {
    const std::int64_t claimed =
        topology::is_device_set(resource) ? amount : use.room.get(resource);
    request.set(resource, amount - claimed);
    if (claimed > 0 && claimed >= amount) request.erase(resource);
  }
}

bool has_needs(const ReadContext& context, const core::Workload& workload) {
  for (std::size_t i = 0; i < workload.templates.size(); ++i) {
    if (!context.pod_resources[workload.templates[i]].needs.empty() ||
        has_implicit_resource(workload.gang.pod_sets[i].request))
      return true;
  }
  return !context.devices.only_for_claims.empty();
}

/// All pods that name a ResourceClaim must be on the node that it will be allocated on.
void join_other_users(const PodSetsByName& unallocated, core::Workload& workload) {
  for (const auto& [claim, pod_sets] : unallocated) {
    workload.sibling_rules.push_back(
        {.kind = core::SiblingRule::Kind::kTogether,
         .level = topology::hostname_label(),
         .selector = {core::label_is(core::kUsesKey, "the shared ResourceClaim " + claim)},
         .pod_sets = {pod_sets.begin(), pod_sets.end()}});
  }
}

void limit_locks(core::Workload& workload) {
  std::set<std::uint32_t> locks;
  for (const solver::PodSet& pod_set : workload.gang.pod_sets) {
    for (const topology::Amount& amount : pod_set.request) {
      if (topology::is_lock(amount.resource)) locks.insert(amount.resource.id());
    }
  }
  if (locks.size() <= topology::kMostLocksOfGang) return;
  workload.invalid.push_back(
      {ErrorCode::kLimit,
       "Too many: " + std::to_string(locks.size()) +
           " different host ports and anti-affinity terms; a gang has at most " +
           std::to_string(topology::kMostLocksOfGang),
       workload.where});
}

}  // namespace

void settle_devices(ReadContext& context, const config::Settings& settings) {
  if (!settings.profile_for().pod_constraints) return;
  const auto index = std::make_shared<DeviceIndex>();
  index->configure(settings.resources);
  for (const DeviceClassObject& each : context.device_classes) index->set_class(each.name, each);
  for (std::size_t i = 0; i < context.taint_rules.size(); ++i)
    index->set_rule(std::to_string(i), context.taint_rules[i]);
  for (const ClaimObject& each : context.claims) {
    if (each.kind == ClaimObject::Kind::kClaim)
      index->set_claim({each.namespace_name, each.name}, each);
    if (each.kind != ClaimObject::Kind::kTemplate) continue;
    index->set_template({each.namespace_name, each.name}, each);
    index->use_template({each.namespace_name, each.name});
  }
  for (std::size_t i = 0; i < context.slices.size(); ++i)
    index->set_slice(std::to_string(i), std::move(context.slices[i]));
  index->settle();
  if (!context.slices.empty()) {
    for (topology::NodeRecord& node : context.inventory.nodes) index->equip(node);
  }
  context.slices.clear();
  context.devices = index->catalog();
  context.allocations = index;
}

void count_needs_of_pods(ReadContext& context, const config::Settings& settings) {
  for (PodObject& pod : context.pods) {
    const bool has_needs = pod.needs || has_implicit_resource(pod.record.request);
    if ((!has_needs && pod.in_use.empty()) || !settings.profile_for().pod_constraints) continue;
    if (!pod.in_use.empty()) pod.record.request = pod.in_use;
    if (!has_needs || pod.record.node.empty()) continue;
    const CountedNeeds counted =
        counted_needs(context, settings.resources, {pod.header.namespace_name, pod.header.name},
                      pod.needs ? *pod.needs : context.pod_resources[0].needs, pod.record.request);
    pod.record.request.add(counted.use.room);
  }
}

void count_needs(const ReadContext& context, const config::Settings& settings,
                 core::Workload& workload) {
  const auto needs_of = [&](std::uint32_t number) -> const PodNeeds& {
    return context.pod_resources[number].needs;
  };
  const std::vector<std::uint32_t>& templates = workload.templates;
  const auto any = [&](const auto& test) {
    return std::any_of(templates.begin(), templates.end(),
                       [&](std::uint32_t number) { return test(needs_of(number)); });
  };
  if (!has_needs(context, workload)) return limit_locks(workload);
  const config::Profile& profile = settings.profile_for();
  if (!profile.pod_constraints) return;
  const bool draws_others = any([](const PodNeeds& needs) { return needs.other_affinity; });
  const bool repels_others = any([](const PodNeeds& needs) { return needs.other_anti_affinity; });
  std::erase_if(workload.not_honoured, [&](const std::string& phrase) {
    return phrase == kClaimsPhrase || phrase == kPortsPhrase ||
           (phrase == kAntiAffinityPhrase && !repels_others) ||
           (phrase == kSpreadPhrase && !any(std::mem_fn(&PodNeeds::other_spread)));
  });
  PodSetsByName domains, labels, preferred, unallocated;
  std::string claimed;
  for (std::size_t i = 0; i < templates.size(); ++i) {
    solver::PodSet& pod_set = workload.gang.pod_sets[i];
    const PodNeeds& needs = needs_of(templates[i]);
    CountedNeeds own = counted_needs(context, settings.resources,
                                     {workload.namespace_name, "", pod_set.count, &workload}, needs,
                                     pod_set.request);
    if (workload.origin_label.empty()) remove_written_use(own.use, pod_set.request);
    workload.quota_requests[i] =
        add_use(context, settings.resources, own, pod_set.request, pod_set.filter);
    // A controller that adds the claim makes a ComputeDomain for each base gang.
    if (!own.compute_domain.empty() &&
        (needs.compute_domain.empty() || !workload.base_gang.empty()))
      claimed =
          own.compute_domain + (needs.compute_domain.empty() ? "" : " of " + workload.base_gang);
    if (context.expects_pods && own.use.room.get(topology::gpu_resource()) > 0)
      workload.claims_gpus = true;
    workload.claimed_nodes = std::max(workload.claimed_nodes, own.domain_nodes);
    for (std::string& phrase : own.not_honoured) add_not_honoured(workload, std::move(phrase));
    if (!own.compute_domain.empty()) domains[own.compute_domain].insert(pod_set.name);
    if (own.shares_node) labels[topology::hostname_label().str()].insert(pod_set.name);
    for (const std::string& claim : own.unallocated) unallocated[claim].insert(pod_set.name);
    for (const topology::Symbol label : needs.together) labels[label.str()].insert(pod_set.name);
    for (const topology::Symbol label : needs.near) preferred[label.str()].insert(pod_set.name);
  }
  limit_locks(workload);
  const bool has_required = require_levels(context, labels, workload);
  if (profile.compute_domain_placement) prefer_nvlink_domains(context.inventory, domains, workload);
  const bool has_preferred = prefer_finest_level(context, preferred, workload);
  if (has_required && has_preferred && !draws_others)
    std::erase(workload.not_honoured, kAffinityPhrase);
  if (!domains.empty()) std::erase(workload.not_honoured, kGroupClaimsPhrase);
  add_sibling_rules(context, workload);
  add_volume_rules(context, workload);
  join_other_users(unallocated, workload);
  if (profile.compute_domain_placement && domains.size() == 1 && !claimed.empty())
    workload.claimed_domain = workload.namespace_name + "/" + claimed;
}

void note_shared_claims(const ReadContext& context, std::vector<core::Workload>& workloads) {
  if (context.claims.empty()) return;
  std::map<const ClaimObject*, std::set<core::Workload*>> users;
  for (core::Workload& workload : workloads) {
    for (const std::uint32_t number : workload.templates) {
      for (const ClaimName& name : context.pod_resources[number].needs.claims) {
        const ClaimObject* claim =
            name.of_template ? nullptr : find_claim(context, workload.namespace_name, name);
        if (claim != nullptr && claim->devices.empty()) users[claim].insert(&workload);
      }
    }
  }
  for (const auto& [claim, all] : users) {
    for (core::Workload* each : all) {
      if (all.size() > 1)
        add_not_honoured(*each, kSharedPhrase + (" in ResourceClaim " + claim->name));
    }
  }
}

void add_needs(const ReadContext& context, const config::Settings& settings,
               const core::Workload& workload, const PodNeeds& needs, const std::string& pod,
               std::int64_t pods, core::PodShape& shape) {
  if (!settings.profile_for().pod_constraints) {
    shape.quota = quota_request(shape.request, settings.resources);
    return;
  }
  const CountedNeeds counted =
      counted_needs(context, settings.resources, {workload.namespace_name, pod, pods, &workload},
                    needs, shape.request);
  shape.quota = add_use(context, settings.resources, counted, shape.request, shape.filter);
}

std::string_view missing_claim(const core::Workload& workload) {
  for (const std::string_view phrase : workload.not_honoured) {
    if (phrase.starts_with(kClaimsOf) && phrase.ends_with(kLacksClaim))
      return phrase.substr(kClaimsOf.size(), phrase.size() - kClaimsOf.size() - kLacksClaim.size());
  }
  return {};
}

}  // namespace tessera::ingest
