// SPDX-License-Identifier: Apache-2.0
#include "server/views/drain_preview.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <unordered_set>

#include "model/broken_hosts.h"
#include "output/json/json_text.h"
#include "output/text/preemption_text.h"
#include "output/text/replacement_text.h"
#include "output/text/short_names.h"
#include "topology/text/wording.h"

namespace tessera::server {
namespace {

using Json = nlohmann::ordered_json;

bool is_named(const output::Domain& domain, const std::string& name) {
  return domain.name == name || domain.short_name == name || domain.path.back().view() == name;
}

bool is_abbreviated(const output::Domain& domain, const std::string& name) {
  const std::string_view value = domain.path.back().view();
  // A longer text could be the whole name of a rack that is gone, such as UUID.1 beside UUID.12.
  return name.size() >= output::kShortestPrefix && name.size() <= output::kLongestWholeName &&
         value.size() > output::kLongestWholeName && value.starts_with(name);
}

/// A domain is named as `rackmap` shows it, by its value, or by the beginning of a long value.
api::Answer<void> add_domain(const std::vector<output::Census>& censuses, const std::string& level,
                             const std::string& name, DrainedNodes& nodes) {
  std::set<std::string> levels, matches;
  for (const output::Census& census : censuses) {
    const std::optional<int> known = census.topology.find_level(level);
    for (const output::CensusLevel& each : census.levels) {
      levels.insert(each.name);
      if (!known ||
          census.topology.levels[static_cast<std::size_t>(*known)].label.view() != each.label)
        continue;
      const bool is_exact = std::any_of(each.domains.begin(), each.domains.end(),
                                        [&](const auto& domain) { return is_named(domain, name); });
      for (const output::Domain& domain : each.domains) {
        if (is_exact ? !is_named(domain, name) : !is_abbreviated(domain, name)) continue;
        matches.insert(domain.name);
        for (const std::size_t host : domain.hosts) nodes.insert(index(census.hosts[host].node));
      }
    }
  }
  if (matches.size() > 1)
    return api::refuse(409,
                       level + "/" + name + " may mean " +
                           joined_with_and(output::first_few({matches.begin(), matches.end()})));
  if (!matches.empty()) return {};
  levels.insert("node");
  return api::refuse(
      404, "the server has no " + level + " \"" + name + "\" (levels: " + joined(levels) + ")");
}

std::string domain_hint(const std::vector<output::Census>& censuses, const std::string& name) {
  const auto has_name = [&](const output::Domain& domain) {
    return !domain.path.empty() && is_named(domain, name);
  };
  for (const output::Census& census : censuses) {
    for (const output::CensusLevel& level : census.levels) {
      if (std::ranges::any_of(level.domains, has_name))
        return " (did you mean \"" + level.name + "/" + name + "\"?)";
    }
  }
  return {};
}

/// Returns the replacements by the positions of their workloads.
std::map<std::size_t, core::Replacement> replace_pods(core::OfflineScheduler& engine,
                                                      const DrainedNodes& nodes) {
  core::InventoryChanges changes;
  for (const std::size_t position : nodes) {
    topology::NodeRecord& node = changes.nodes.emplace_back(engine.inventory().nodes[position]);
    node.unschedulable = true;
    node.taints.push_back({topology::Symbol(core::kDrainTaint), topology::Symbol("0")});
  }
  if (!engine.follow(changes)) throw std::logic_error("the engine could not follow a cordon");
  std::map<std::size_t, core::Replacement> plans;
  for (output::Replaced& each : engine.replace())
    plans[each.workload] = std::move(each.replacement);
  return plans;
}

std::int64_t pods_on(const core::WorkloadStatus& status,
                     const std::unordered_set<topology::Symbol>& hosts) {
  std::int64_t pods = 0;
  if (!status.admission || status.finished || status.evicted) return pods;
  for (const core::PodSetAssignment& pod_set : status.admission->pod_sets) {
    for (const core::DomainList::Domain domain : pod_set.domains)
      pods += hosts.contains(domain.values.back()) ? domain.pods : 0;
  }
  return pods;
}

std::string effect_text(const core::OfflineScheduler& engine, const core::Replacement& plan) {
  if (plan.admission) return "moves to " + output::targets_text(engine, plan, {});
  return plan.rejection ? "is evicted: " + output::failure_text(engine, *plan.rejection)
                        : "is evicted";
}

}  // namespace

api::Answer<DrainedNodes> named_nodes(
    const core::LiveInventory& inventory, const std::vector<std::string>& objects,
    const std::function<const std::vector<output::Census>&()>& censuses) {
  DrainedNodes named;
  for (const std::string& object : std::set(objects.begin(), objects.end())) {
    const std::size_t slash = object.find('/');
    const std::string level = slash == std::string::npos ? "node" : object.substr(0, slash);
    const std::string name = object.substr(slash + 1);
    if (level != "node" && level != "nodes" && level != "no" && level != "host") {
      if (const auto added = add_domain(censuses(), level, name, named); !added)
        return std::unexpected(added.error());
      continue;
    }
    const std::optional<topology::NodeId> node = inventory.find_node(name);
    if (!node)
      return api::refuse(404,
                         "the server has no node \"" + name + "\"" + domain_hint(censuses(), name));
    named.insert(index(*node));
  }
  return named;
}

std::string drain_preview(const core::LiveInventory& inventory, core::OfflineScheduler& engine,
                          const DrainedNodes& nodes, bool evict) {
  Json names = Json::array(), gangs = Json::array();
  std::unordered_set<topology::Symbol> hosts;
  for (const std::size_t position : nodes) {
    names.push_back(engine.inventory().nodes[position].name.view());
    hosts.insert(engine.inventory().nodes[position].hostname());
  }
  std::sort(names.begin(), names.end());
  std::map<std::string, std::size_t> touched;
  for (const auto& [key, position] : inventory.workloads()) {
    if (pods_on(engine.workload(position).status, hosts) > 0) touched.emplace(key, position);
  }
  std::map<std::size_t, core::Replacement> plans;
  if (evict && !touched.empty()) plans = replace_pods(engine, nodes);
  for (const auto& [key, position] : touched) {
    const core::Workload& workload = engine.workload(position);
    gangs.push_back({{"namespace", workload.namespace_name},
                     {"workload", workload.origin.display()},
                     {"pods", workload.status.admission->pods()},
                     {"drainedPods", pods_on(workload.status, hosts)},
                     {"effect", evict ? effect_text(engine, plans[position]) : "runs on"}});
  }
  return output::json_line({{"apiVersion", "tessera.dev/v1alpha1"},
                            {"kind", "DrainPreview"},
                            {"nodes", std::move(names)},
                            {"gangs", std::move(gangs)}});
}

}  // namespace tessera::server
