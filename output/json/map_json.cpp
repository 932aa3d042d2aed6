// SPDX-License-Identifier: Apache-2.0
#include "output/json/map_json.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <unordered_map>

#include "ingest/fields/timestamp.h"
#include "output/text/node_summary.h"

namespace tessera::output {
namespace {

using Json = nlohmann::ordered_json;

/// A browser draws this many cells at once, and a person can still find one.
constexpr std::size_t kMostHostsShown = 2500;

bool is_within(const Domain& inner, const Domain& outer) {
  return std::equal(outer.path.begin(), outer.path.end(), inner.path.begin());
}

class MapWriter {
 public:
  MapWriter(const core::ClusterView& cluster, const Census& census, std::span<const HostUse> uses)
      : cluster_(cluster), census_(census), uses_(uses), racks_(census.levels.size() - 1) {
    for (const core::ReservedHosts& each : cluster.reserved()) {
      for (const topology::CellId cell : each.cells) {
        for (const topology::NodeId node : cluster.capacity().cells().nodes(cell))
          holders_[node] = each.holder.get();
      }
    }
  }

  /// False: there is no such domain.
  bool write(const MapScope& scope, Json& out) const {
    std::size_t level = 0;
    const Domain* outer = nullptr;
    if (!scope.level.empty() && (outer = find(scope, level)) == nullptr) return false;
    std::vector<const Domain*> racks = within(racks_, outer);
    if (!scope.workload.empty()) keep_those_of(scope.workload, racks);
    std::erase_if(racks, [&](const Domain* rack) { return !matches(*rack, scope); });
    const bool is_filtered =
        !scope.workload.empty() || !scope.search.empty() || scope.only_unhealthy;
    std::size_t hosts = 0;
    Domain all;
    for (const Domain* rack : racks) {
      hosts += rack->hosts.size();
      all.usable += rack->usable;
      all.devices += rack->devices;
      all.free += rack->free;
      for (std::size_t i = 0; i < kSegments.size(); ++i) all.starts.at(i) += rack->starts.at(i);
    }
    out["totals"] = {{"hosts", hosts}, {"racks", racks.size()}};
    add_figures(all, out["totals"]);
    out["totals"]["queues"] = hosts_by_queue(racks);
    out["queues"] = Json::array();
    const Json everywhere = hosts_by_queue(within(racks_, nullptr));
    for (const auto& each : everywhere.items()) out["queues"].push_back(each.key());
    if (scope.only_unhealthy) out["unhealthy"] = unhealthy_hosts(racks);
    const bool with_hosts = hosts <= kMostHostsShown || racks.size() == 1;
    std::size_t shown = racks_;
    if (!with_hosts && !is_filtered && racks_ > 0 && (outer == nullptr || level + 1 < racks_) &&
        within(racks_ - 1, outer).size() > 1)
      shown = racks_ - 1;
    out["level"] = census_.levels[shown].name;
    if (shown > 0) out["parentLevel"] = census_.levels[shown - 1].name;
    out["domains"] = domains(shown, shown == racks_ ? racks : within(shown, outer), with_hosts);
    return true;
  }

 private:
  bool is_unhealthy(std::size_t position) const {
    return uses_[index(census_.hosts[position].node)].health != HostUse::Health::kHealthy;
  }

  bool matches(const Domain& rack, const MapScope& scope) const {
    const auto any_host = [&](const auto& test) {
      return std::any_of(rack.hosts.begin(), rack.hosts.end(), test);
    };
    if (scope.only_unhealthy && !any_host([&](std::size_t host) { return is_unhealthy(host); }))
      return false;
    return rack.short_name == scope.search || rack.name.find(scope.search) != std::string::npos ||
           any_host([&](std::size_t host) {
             return cluster_.nodes()[index(census_.hosts[host].node)].hostname().view().find(
                        scope.search) != std::string_view::npos;
           });
  }

  /// Returns a map from the name of each queue to the hosts that its gangs hold, sorted by name.
  Json hosts_by_queue(const std::vector<const Domain*>& domains) const {
    std::unordered_map<topology::Symbol, std::int64_t> counts;
    for (const Domain* domain : domains) {
      for (const std::size_t position : domain->hosts) {
        const HostUse& use = uses_[index(census_.hosts[position].node)];
        if (use.workload != HostUse::kNobody) ++counts[use.queue];
      }
    }
    std::map<std::string, std::int64_t> by_name;
    for (const auto& [queue, hosts] : counts) by_name.emplace(queue.str(), hosts);
    return by_name;
  }

  Json unhealthy_hosts(const std::vector<const Domain*>& racks) const {
    Json all = Json::array();
    for (const Domain* rack : racks) {
      for (const std::size_t position : rack->hosts) {
        if (is_unhealthy(position) && all.size() < kMostHostsShown)
          all.emplace_back(host(census_.hosts[position]))["rack"] = rack->name;
      }
    }
    return all;
  }

  const Domain* find(const MapScope& scope, std::size_t& level) const {
    for (level = 0; level < census_.levels.size(); ++level) {
      if (census_.levels[level].name != scope.level) continue;
      for (const Domain& each : census_.levels[level].domains) {
        if (each.name == scope.domain) return &each;
      }
    }
    return nullptr;
  }

  std::vector<const Domain*> within(std::size_t level, const Domain* outer) const {
    std::vector<const Domain*> all;
    for (const Domain& each : census_.levels[level].domains) {
      if (outer == nullptr || is_within(each, *outer)) all.push_back(&each);
    }
    return all;
  }

  void keep_those_of(const std::string& key, std::vector<const Domain*>& racks) const {
    std::vector<bool> has(uses_.size());
    std::size_t last = HostUse::kNobody;
    bool is_it = false;
    for (const core::Holding& each : cluster_.holdings()) {
      if (std::exchange(last, each.workload) != each.workload)
        is_it = cluster_.workload(last).key() == key;
      if (!is_it) continue;
      for (const topology::NodeId node : cluster_.capacity().cells().nodes(each.cell))
        has[index(node)] = true;
    }
    for (const auto& [node, holder] : holders_)
      has[index(node)] = has[index(node)] || holder->key() == key;
    std::erase_if(racks, [&](const Domain* rack) {
      return std::none_of(rack->hosts.begin(), rack->hosts.end(),
                          [&](std::size_t host) { return has[index(census_.hosts[host].node)]; });
    });
  }

  static void add_figures(const Domain& domain, Json& out) {
    out["usableHosts"] = domain.usable;
    out["devices"] = domain.devices;
    out["free"] = domain.free;
    out["segments"] = domain.starts;
  }

  /// All levels are in path order.
  Json domains(std::size_t level, const std::vector<const Domain*>& shown, bool with_hosts) const {
    Json all = Json::array();
    std::size_t parent = 0;
    for (const Domain* domain : shown) {
      Json& out = all.emplace_back(Json{{"name", domain->name}});
      if (domain->short_name != domain->name) out["shortName"] = domain->short_name;
      if (level > 0) {
        const std::vector<Domain>& above = census_.levels[level - 1].domains;
        while (!is_within(*domain, above[parent])) ++parent;
        out["parent"] = above[parent].name;
      }
      add_figures(*domain, out);
      std::int64_t unhealthy = 0, reserved = 0;
      for (const std::size_t position : domain->hosts) {
        const HostUse& use = uses_[index(census_.hosts[position].node)];
        unhealthy += is_unhealthy(position) ? 1 : 0;
        reserved += use.hold == HostUse::Hold::kReserved ? 1 : 0;
        if (with_hosts) out["hosts"].push_back(host(census_.hosts[position]));
      }
      out["unhealthyHosts"] = unhealthy;
      out["reservedHosts"] = reserved;
      if (!with_hosts) out["queues"] = hosts_by_queue({domain});
    }
    return all;
  }

  Json host(const Host& host) const {
    constexpr std::array kHealth = {"Healthy", "Degraded", "Cordoned", "Down"};
    constexpr std::array kHolds = {"", "Reserved", "Spare", "Exclusive"};
    const HostUse& use = uses_[index(host.node)];
    Json out{{"name", node_name(cluster_.nodes()[index(host.node)], HostNames::kHostnameLabel)},
             {"devices", host.devices},
             {"used", host.used()},
             {"health", kHealth.at(static_cast<std::size_t>(use.health))}};
    if (use.hold != HostUse::Hold::kNone)
      out["hold"] = kHolds.at(static_cast<std::size_t>(use.hold));
    if (use.hold == HostUse::Hold::kReserved) out["reservedFor"] = holders_.at(host.node)->key();
    if (use.workload != HostUse::kNobody) {
      out["workload"] = cluster_.workload(use.workload).key();
      out["origin"] = cluster_.workload(use.workload).origin.display();
      out["queue"] = use.queue.str();
    }
    if (use.sharers.empty()) return out;
    out["several"] = true;
    std::vector<std::string> origins;
    origins.reserve(use.sharers.size());
    for (const std::size_t each : use.sharers)
      origins.push_back(cluster_.workload(each).origin.display());
    std::ranges::sort(origins);
    out["origins"] = origins;
    return out;
  }

  const core::ClusterView& cluster_;
  const Census& census_;
  std::span<const HostUse> uses_;
  std::size_t racks_;                                          // the last level
  std::map<topology::NodeId, const core::Workload*> holders_;  // of reservations
};

}  // namespace

std::optional<Json> map_json(const core::ClusterView& cluster, std::span<const Census> censuses,
                             std::span<const HostUse> uses, const MapScope& scope) {
  Json out{{"flavors", Json::array()}, {"reservations", Json::array()}, {"domains", Json::array()}};
  for (const Census& each : censuses) out["flavors"].push_back(each.flavors.front());
  for (const core::ReservedHosts& each : cluster.reserved()) {
    out["reservations"].push_back({{"workload", each.holder->key()},
                                   {"origin", each.holder->origin.display()},
                                   {"start", ingest::timestamp_text(each.start)},
                                   {"basis", each.is_guess ? "Guess" : "Limits"}});
  }
  for (const Census& each : censuses) {
    if (!scope.flavor.empty() &&
        std::find(each.flavors.begin(), each.flavors.end(), scope.flavor) == each.flavors.end())
      continue;
    Json own = out;
    own["flavor"] = each.flavors.front();
    own["device"] = each.device.str();
    own["hostsOutside"] = each.outside.size();
    const bool found = MapWriter(cluster, each, uses).write(scope, own);
    // A workload or a domain may be in any topology.
    const bool is_elsewhere = own["domains"].empty() && !scope.workload.empty() &&
                              scope.flavor.empty() && &each != &censuses.back();
    if (found && !is_elsewhere) return own;
  }
  return censuses.empty() && scope.level.empty() ? std::optional(out) : std::nullopt;
}

}  // namespace tessera::output
