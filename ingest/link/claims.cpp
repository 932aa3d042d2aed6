// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/claims.h"

#include <algorithm>
#include <map>
#include <set>

#include "ingest/link/together.h"
#include "ingest/objects/device_objects.h"
#include "ingest/objects/job_parts.h"
#include "topology/nodes/locks.h"

namespace tessera::ingest {
namespace {

// The phrase about a claim whose object is missing.
constexpr std::string_view kClaimsOf = "resource claims of ",
                           kLacksClaim = ", which is not in the input";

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
  return claim.generated.empty() ? nullptr
                                 : find_claim(context, namespace_name, {false, claim.generated});
}

/// What the needs of one pod amount to.
struct CountedNeeds {
  topology::Amounts request;
  std::string compute_domain = {};
  std::vector<std::string> not_honoured = {};
  std::set<std::string_view> drivers = {};
};

CountedNeeds counted_needs(const ReadContext& context, const config::ResourceRules& rules,
                           const std::string& namespace_name, const PodNeeds& needs,
                           std::int64_t pods) {
  CountedNeeds out{needs.locks, needs.compute_domain};
  for (const ClaimName& name : needs.claims) {
    const std::string shown =
        (name.of_template ? "ResourceClaimTemplate " : "ResourceClaim ") + name.name;
    const ClaimObject* claim = find_claim(context, namespace_name, name);
    if (claim == nullptr) {
      out.not_honoured.push_back(std::string(kClaimsOf).append(shown).append(kLacksClaim));
      continue;
    }
    const auto tell = [&](const std::string& what) {
      out.not_honoured.push_back(std::string(what).append(" in ").append(shown));
    };
    std::for_each(claim->not_honoured.begin(), claim->not_honoured.end(), tell);
    if (!name.of_template && pods > 1) {
      tell("devices that several pods share");
      continue;
    }
    if (!claim->compute_domain.empty()) out.compute_domain = claim->compute_domain;
    for (const ClaimObject::Request& each : claim->requests) {
      out.drivers.insert(each.device_class);
      const std::string_view resource = rules.resource_of(each.device_class);
      if (resource.empty()) {
        tell("device class " + each.device_class + " (resources.deviceClassMappings lacks it)");
      } else {
        out.request.add({{topology::Symbol(resource), each.count}});
      }
    }
  }
  if (!out.compute_domain.empty()) {
    out.request.set(topology::channel_lock(), 1);
    out.drivers.insert(kChannelDriver);
  }
  return out;
}

constexpr std::string_view kDriverLabelPrefix = "devices.tessera.dev/";

/// Kubernetes allocates claims only from ResourceSlices. An input without any slice of a driver is
/// taken to have left them out. A Workload that Tessera wrote may have such selectors already.
void select_devices(const ReadContext& context, const CountedNeeds& needs,
                    topology::NodeFilter& filter) {
  auto& selector = filter.node_selector;
  std::erase_if(selector,
                [](const auto& each) { return each.first.view().starts_with(kDriverLabelPrefix); });
  for (const std::string_view driver : needs.drivers) {
    if (context.drivers.contains(driver))
      selector.emplace_back(std::string(kDriverLabelPrefix).append(driver),
                            std::string_view("available"));
  }
  std::sort(selector.begin(), selector.end(),
            [](const auto& a, const auto& b) { return a.first.view() < b.first.view(); });
}

std::int64_t untainted_devices(const SliceObject& slice, std::span<const TaintRuleObject> rules) {
  const auto matches = [](const std::string& wanted, const std::string& name) {
    return wanted.empty() || wanted == name;
  };
  return std::count_if(slice.devices.begin(), slice.devices.end(), [&](const std::string& device) {
    return std::none_of(rules.begin(), rules.end(), [&](const TaintRuleObject& rule) {
      return matches(rule.pool, slice.pool) && matches(rule.driver, slice.driver) &&
             matches(rule.device, device);
    });
  });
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

void add_devices(std::span<const SliceObject> slices, std::span<const TaintRuleObject> rules,
                 const config::Settings& settings, topology::NodeRecord& node) {
  if (!settings.profile_for().pod_constraints) return;
  // While a driver replaces the slices of a pool, only those of the newest generation count.
  std::map<std::pair<std::string_view, std::string_view>, std::int64_t> newest;
  for (const SliceObject& each : slices) {
    std::int64_t& generation = newest[{each.driver, each.pool}];
    generation = std::max(generation, each.generation);
  }
  topology::Amounts devices;
  for (const SliceObject& each : slices) {
    const std::string_view resource = settings.resources.resource_of(each.driver);
    if (each.generation != newest[{each.driver, each.pool}]) continue;
    const std::int64_t count = untainted_devices(each, rules);
    if (!resource.empty()) devices.add({{topology::Symbol(resource), count}});
    if (count > 0)
      node.labels.set(topology::Symbol(std::string(kDriverLabelPrefix) + each.driver),
                      topology::Symbol("available"));
  }
  node.allocatable.raise_to(devices);
}

void settle_devices(ReadContext& context, const config::Settings& settings) {
  std::sort(context.claims.begin(), context.claims.end(),
            [](const auto& a, const auto& b) { return a.key() < b.key(); });
  std::vector<SliceObject>& slices = context.slices;
  std::sort(slices.begin(), slices.end(),
            [](const auto& a, const auto& b) { return a.node < b.node; });
  for (const SliceObject& each : slices) context.drivers.insert(each.driver);
  auto first = slices.begin();
  for (topology::NodeRecord& node : context.inventory.nodes) {
    if (first == slices.end()) break;
    first = std::find_if(first, slices.end(),
                         [&](const auto& each) { return each.node >= node.name.view(); });
    const auto end = std::find_if(first, slices.end(),
                                  [&](const auto& each) { return each.node != node.name.view(); });
    if (first != end) add_devices({first, end}, context.taint_rules, settings, node);
  }
}

void count_needs_of_pods(ReadContext& context, const config::Settings& settings) {
  for (PodObject& pod : context.pods) {
    if ((!pod.needs && pod.in_use.empty()) || !settings.profile_for().pod_constraints) continue;
    if (!pod.in_use.empty()) pod.record.request = pod.in_use;
    if (!pod.needs) continue;
    pod.record.request.add(
        counted_needs(context, settings.resources, pod.header.namespace_name, *pod.needs, 1)
            .request);
  }
}

bool count_needs(const ReadContext& context, const config::Settings& settings,
                 core::Workload& workload) {
  const auto needs_of = [&](std::uint32_t number) -> const PodNeeds& {
    return context.pod_resources[number].needs;
  };
  const std::vector<std::uint32_t>& templates = workload.templates;
  const auto any = [&](const auto& test) {
    return std::any_of(templates.begin(), templates.end(),
                       [&](std::uint32_t number) { return test(needs_of(number)); });
  };
  if (!any([](const PodNeeds& needs) { return !needs.empty(); })) {
    limit_locks(workload);
    return false;
  }
  const config::Profile& profile = settings.profile_for(workload.queue, workload.origin.kind);
  if (!profile.pod_constraints) return false;
  const bool draws_others = any([](const PodNeeds& needs) { return needs.other_affinity; });
  const bool repels_others = any([](const PodNeeds& needs) { return needs.other_anti_affinity; });
  std::erase_if(workload.not_honoured, [&](const std::string& phrase) {
    return phrase == kClaimsPhrase || phrase == kPortsPhrase ||
           (phrase == kAntiAffinityPhrase && !repels_others);
  });
  PodSetsByName domains, labels, preferred;
  std::string claimed;
  for (std::size_t i = 0; i < templates.size(); ++i) {
    solver::PodSet& pod_set = workload.gang.pod_sets[i];
    const PodNeeds& needs = needs_of(templates[i]);
    CountedNeeds own =
        counted_needs(context, settings.resources, workload.namespace_name, needs, pod_set.count);
    // A Workload that `schedule -o json` wrote has its claims, and their sum among its requests.
    workload.origin_label.empty() ? pod_set.request.raise_to(own.request)
                                  : pod_set.request.add(own.request);
    select_devices(context, own, pod_set.filter);
    // A controller that adds the claim makes a ComputeDomain for each base gang.
    if (!own.compute_domain.empty() &&
        (needs.compute_domain.empty() || !workload.base_gang.empty()))
      claimed =
          own.compute_domain + (needs.compute_domain.empty() ? "" : " of " + workload.base_gang);
    for (std::string& phrase : own.not_honoured) add_not_honoured(workload, std::move(phrase));
    if (!own.compute_domain.empty()) domains[own.compute_domain].insert(pod_set.name);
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
  if (profile.compute_domain_placement && domains.size() == 1 && !claimed.empty())
    workload.claimed_domain = workload.namespace_name + "/" + claimed;
  return true;
}

void add_needs(const ReadContext& context, const config::Settings& settings,
               const core::Workload& workload, const PodNeeds& needs, std::int64_t pods,
               core::PodShape& shape) {
  if (needs.empty() || !settings.profile_for(workload.queue, workload.origin.kind).pod_constraints)
    return;
  const CountedNeeds counted =
      counted_needs(context, settings.resources, workload.namespace_name, needs, pods);
  shape.request.add(counted.request);
  select_devices(context, counted, shape.filter);
}

std::string_view missing_claim(const core::Workload& workload) {
  for (const std::string_view phrase : workload.not_honoured) {
    if (phrase.starts_with(kClaimsOf) && phrase.ends_with(kLacksClaim))
      return phrase.substr(kClaimsOf.size(), phrase.size() - kClaimsOf.size() - kLacksClaim.size());
  }
  return {};
}

}  // namespace tessera::ingest
