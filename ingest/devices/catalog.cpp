// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/catalog.h"

#include "ingest/fields/field_text.h"
#include "model/slots.h"
#include "topology/nodes/device_sets.h"
#include "topology/text/nearest.h"

namespace tessera::ingest {
namespace {

/// Without its DeviceClass, a class is taken for the name of a driver.
DeviceUse use_without_class(const ClaimObject::Request& request, const config::ResourceRules& rules,
                            const std::vector<std::string>& classes,
                            std::vector<std::string>& ignored) {
  if (request.constraint) {
    ignored.emplace_back("device constraints");
    return {};
  }
  if (request.takes_all) {
    ignored.emplace_back("allocationMode All");
    return {};
  }
  if (!request.selector.empty()) ignored.emplace_back("CEL selectors");
  const topology::Amounts amounts =
      quota_of_device(rules, request.device_class, false).times(request.count);
  const std::string& name = request.device_class;
  if (!classes.empty() && !std::binary_search(classes.begin(), classes.end(), name)) {
    ignored.push_back("the missing DeviceClass " + in_quotes(name) + did_you_mean(name, classes));
  } else if (amounts.empty()) {
    ignored.push_back("device class " + name + " (resources.deviceClassMappings lacks it)");
  }
  return {amounts, amounts, {request.device_class}};
}

/// Rounds down. The fraction_resource() of a set keeps the sum of the parts exact.
DeviceUse part_of(DeviceUse use, std::int64_t pods) {
  for (topology::Amounts* amounts : {&use.room, &use.quota}) {
    for (const auto& [resource, amount] : topology::Amounts(*amounts))
      amount < pods ? amounts->erase(resource) : amounts->set(resource, amount / pods);
  }
  return use;
}

}  // namespace

topology::Amounts one_of(const DeviceCatalog::Set& set) {
  topology::Amounts amounts{{set.resource, 1}};
  if (set.most > 0) amounts.set(topology::whole_set_resource(set.resource), 1);
  if (set.has_fractions)
    amounts.set(topology::fraction_resource(set.resource), topology::kPartsOfDevice);
  return amounts;
}

void require_one_of(const NodeTerms& terms, topology::NodeFilter& filter) {
  if (!filter.required) return void(filter.required = terms);
  const auto matches_no_node = [](const topology::NodeSelectorTerm& term) {
    return term.expressions.empty() && term.fields.empty();
  };
  const auto add_missing = [](const auto& rules, auto& to) {
    for (const topology::LabelRequirement& each : rules) {
      if (std::count(to.begin(), to.end(), each) == 0) to.push_back(each);
    }
  };
  for (const topology::NodeSelectorTerm& own : NodeTerms(std::exchange(*filter.required, {}))) {
    for (const topology::NodeSelectorTerm& other : terms) {
      if (matches_no_node(own) || matches_no_node(other)) continue;
      topology::NodeSelectorTerm& both = filter.required->emplace_back(own);
      add_missing(other.expressions, both.expressions);
      add_missing(other.fields, both.fields);
    }
  }
}

void DeviceUse::add(const DeviceUse& other) {
  room.add(other.room);
  quota.add(other.quota);
  drivers.insert(other.drivers.begin(), other.drivers.end());
  reaches.insert(reaches.end(), other.reaches.begin(), other.reaches.end());
}

DeviceUse DeviceCatalog::use_of(const ClaimObject::Request& request,
                                const config::ResourceRules& rules,
                                std::vector<std::string>& ignored, std::int64_t pods) const {
  if (!sets.contains({request.device_class, 0}))
    return part_of(use_without_class(request, rules, classes, ignored), pods);
  const bool has_own_set = sets.contains(request.set());
  const Set& of_class = sets.at({request.device_class, 0});
  const Set& own = has_own_set ? sets.at(request.set()) : of_class;
  if (!has_own_set && of_class.stands_for_subsets) ignored.emplace_back(kTooManySelectorsPhrase);
  if (request.constraint && !has_own_set)
    return use_without_class(request, rules, classes, ignored);
  if (request.constraint) return part_of({one_of(own)}, pods);
  if (own.doubt != Doubt::kNone) {
    ignored.push_back(
        (own.doubt == Doubt::kByDevice ? kUnevaluatedTermPhrase
                                       : "a CEL term outside Tessera's subset") +
        (of_class.doubt == Doubt::kNone ? "" : ", of DeviceClass " + request.device_class));
  }
  if (!own.failure.empty() || !of_class.failure.empty()) {
    ignored.push_back("a selector that fails (" +
                      (own.failure.empty() ? of_class.failure : own.failure) + ")");
  }

  const topology::Amounts quota =
      quota_of_device(rules, request.device_class, own.has_only_gpus || of_class.has_only_gpus);
  topology::Amounts room = quota;
  if (!own.extended_resource.empty()) room.set(topology::Symbol(own.extended_resource), 1);
  for (const Set* each : {&of_class, &own}) room.raise_to(one_of(*each));
  for (const auto& [resource, amount] : own.further) room.set(resource, amount);
  if (!request.takes_all)
    return part_of({room.times(request.count), quota.times(request.count)}, pods);
  // A set that may be too large must not be required to be unused.
  const bool is_known = has_own_set && own.doubt == Doubt::kNone;
  DeviceUse all{room.times(is_known ? own.least : 1), quota.times(own.most)};
  if (is_known) all.room.set(topology::whole_set_resource(own.resource), topology::kWholeSet);
  return part_of(all, pods);
}

bool DeviceCatalog::is_on_one_node(const ClaimObject& claim) const {
  return std::ranges::any_of(claim.requests, [&](const ClaimObject::Request& each) {
    return sets.contains({each.device_class, 0});
  });
}

DeviceUse DeviceCatalog::take_implicit(topology::Amounts& request,
                                       const config::ResourceRules& rules,
                                       std::vector<std::string>& ignored) const {
  DeviceUse use;
  for (const auto& [resource, amount] : topology::Amounts(request)) {
    if (!is_implicit_resource(resource)) continue;
    const std::string name(resource.view().substr(kImplicitPrefix.size()));
    const DeviceUse own = use_of({"", name, amount}, rules, ignored);
    if (!classes.empty() && !std::binary_search(classes.begin(), classes.end(), name)) continue;
    use.add(own);
    request.erase(resource);
  }
  return use;
}

/// An input without any slice of a driver is taken to have left them out. A Workload that Tessera
/// wrote may have such selectors already.
void DeviceCatalog::restrict(const topology::Amounts& of_containers, const DeviceUse& claims,
                             topology::NodeFilter& filter) const {
  auto& selector = filter.node_selector;
  std::erase_if(selector, [](const auto& each) {
    return each.first.view().starts_with(topology::kDevicePrefix);
  });
  for (const std::string& driver : claims.drivers) {
    if (drivers.contains(driver)) selector.emplace_back(driver_label(driver), kDeviceLabelValue);
  }
  std::sort(selector.begin(), selector.end(),
            [](const auto& a, const auto& b) { return a.first.view() < b.first.view(); });
  for (const NodeTerms& terms : claims.reaches) require_one_of(terms, filter);
  for (const std::string& resource : only_for_claims) {
    if (of_containers.get(topology::Symbol(resource)) > 0)
      core::require_label({topology::AskedText(topology::no_plugin_label(resource)),
                           topology::LabelOperator::kDoesNotExist,
                           {}},
                          filter);
  }
}

std::string driver_label(std::string_view driver) {
  return std::string(topology::kDevicePrefix).append(driver);
}

topology::Amounts quota_of_device(const config::ResourceRules& rules, std::string_view device_class,
                                  bool is_gpu) {
  topology::Amounts amounts;
  for (const std::string_view name :
       {rules.resource_of(device_class), is_gpu ? rules.resource_of(kGpuDriver) : ""}) {
    if (!name.empty()) amounts.set(topology::Symbol(name), 1);
  }
  return amounts;
}

}  // namespace tessera::ingest
