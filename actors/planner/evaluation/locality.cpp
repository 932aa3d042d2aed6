// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/locality.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include "actors/capacity/tree_hosts.h"
#include "actors/queues/gang_profile.h"
#include "topology/derive.h"

namespace tessera::core {
namespace {

/// Returns how many of the largest domains hold the pods in parts of that size, or INT64_MAX.
std::int64_t domains_for(const TreeHosts::Rooms& rooms, std::int64_t pods, std::int64_t part) {
  std::int64_t domains = 0;
  for (const auto& [room, number] : rooms) {
    const std::int64_t each = room - room % part;
    if (pods <= 0 || each == 0) break;
    const std::int64_t taken = std::min(number, (pods - 1) / each + 1);
    domains += taken;
    pods -= taken * each;
  }
  return pods > 0 ? INT64_MAX : domains;
}

/// Counts the domains of some pod sets of a gang.
class DomainTally {
 public:
  DomainTally(const PlacedGang& placed, std::vector<std::size_t> members)
      : placed_(placed), members_(std::move(members)) {
    std::erase_if(members_, [&](std::size_t p) { return placed.pod_sets[p].placement.empty(); });
    if (members_.empty()) return;
    main_ = *std::ranges::max_element(members_, {}, [&](std::size_t p) {
      return std::pair(topology::saturating_mul(gpus_of(p), placed.pod_sets[p].count),
                       placed.pod_sets[p].count);
    });
    if (gpus_of(main_) > 0) std::erase_if(members_, [&](std::size_t p) { return gpus_of(p) == 0; });
  }

  bool has_several_nodes() const {
    return std::ranges::any_of(members_, [&](std::size_t p) {
      const solver::PodSetPlacement& own = placed_.pod_sets[p].placement;
      return own.size() > 1 || own[0].leaf != placed_.pod_sets[main_].placement[0].leaf;
    });
  }
  const Flavor& flavor() const { return placed_.flavors[index(flavor_of(main_))]; }
  std::size_t main_pod_set() const { return main_; }

  RackCount count(int level, bool without_spares) const {
    const std::int64_t used = domains_in_use(level);
    if (used <= 1) return {used, used};
    const TreeHosts::Rooms& rooms = placed_.cluster.tree_hosts().rooms(
        {flavor(), level, placed_.gang.pod_sets[main_], without_spares});
    const std::map<std::int64_t, std::int64_t> parts = parts_at(level);
    std::int64_t fewest = 1;
    for (auto size = parts.begin(); size != parts.end(); ++size) {
      std::int64_t pods = 0;
      for (auto each = size; each != parts.end(); ++each)
        pods += (each->first - each->first % size->first) * each->second;
      fewest = std::max(fewest, domains_for(rooms, pods, size->first));
    }
    return {used, std::min(used, fewest)};
  }

 private:
  std::int64_t gpus_of(std::size_t p) const {
    return placed_.gang.pod_sets[p].request.get(topology::gpu_resource());
  }
  FlavorId flavor_of(std::size_t p) const {
    return find_flavor(placed_.flavors, placed_.pod_sets[p].topology_flavor).value();
  }
  /// Returns how many pods of the main pod set have the GPUs of so many pods of this one.
  std::int64_t as_main_pods(std::size_t p, std::int64_t pods) const {
    return gpus_of(main_) == 0 ? pods : topology::saturating_mul(pods, gpus_of(p)) / gpus_of(main_);
  }

  /// Pod sets may lie in the trees of different flavors, so a domain is known by its path.
  std::int64_t domains_in_use(int level) const {
    const Symbol label = flavor().topology.value().levels[static_cast<std::size_t>(level)].label;
    std::set<std::string> paths;
    for (const std::size_t p : members_) {
      const topology::DomainTree& tree =
          placed_.cluster.view(flavor_of(p), placed_.pod_sets[p].open)->tree();
      const std::optional<int> own = tree.topology().find_level(label.view());
      std::vector<topology::DomainId> domains;
      for (const solver::LeafPods& each :
           own ? placed_.pod_sets[p].placement : solver::PodSetPlacement()) {
        const topology::DomainId domain = tree.ancestor(tree.domain_of(each.leaf), *own);
        if (domains.empty() || domains.back() != domain) domains.push_back(domain);
      }
      if (members_.size() == 1) {
        std::ranges::sort(domains);
        return std::ranges::unique(domains).begin() - domains.begin();
      }
      for (const topology::DomainId domain : domains) paths.insert(tree.path_text(domain));
    }
    return std::ssize(paths);
  }

  /// Returns the sizes of the parts that must each lie in one domain, with their numbers.
  std::map<std::int64_t, std::int64_t> parts_at(int level) const {
    const auto binds = [&](std::optional<Symbol> label) {
      return label && flavor().topology.value().find_level(label->view()) >= level;
    };
    const solver::Gang& gang = placed_.gang;
    std::vector<std::size_t> owner(gang.pod_sets.size(), SIZE_MAX);  // the widest group that binds
    for (std::size_t g = 0; g < gang.groups.size();) {
      const solver::GangGroup& group = gang.groups[g];
      const bool is_part = binds(group.topology.required) || binds(group.exclusive.level);
      if (is_part)
        std::fill(owner.begin() + group.pods_begin,
                  owner.begin() + gang.groups[group.end - 1].pods_end, g);
      g = is_part ? group.end : g + 1;
    }
    std::map<std::int64_t, std::int64_t> parts{{1, 0}};
    std::map<std::pair<std::size_t, std::string>, std::int64_t> shared;
    for (const std::size_t p : members_) {
      const solver::PodSet& own = gang.pod_sets[p];
      const std::int64_t count = placed_.pod_sets[p].count;
      const auto layer =
          std::ranges::find_if(own.topology.layers, binds, &solver::SliceLayer::level);
      if (owner[p] != SIZE_MAX) {
        shared[{owner[p], ""}] += as_main_pods(p, count);
      } else if (binds(own.topology.required)) {
        shared[{own.unit.empty() ? p : SIZE_MAX, own.unit}] += as_main_pods(p, count);
      } else if (layer != own.topology.layers.end() && layer->size > 0) {
        parts[as_main_pods(p, layer->size)] += count / layer->size;
        ++parts[as_main_pods(p, count % layer->size)];
      } else {
        parts[1] += as_main_pods(p, count);
      }
    }
    for (const auto& [key, size] : shared) ++parts[size];
    parts.erase(0);
    return parts;
  }

  const PlacedGang& placed_;
  std::vector<std::size_t> members_;
  std::size_t main_ = 0;
};

std::vector<std::size_t> pod_sets_between(std::size_t begin, std::size_t end) {
  return {std::from_range, std::views::iota(begin, end)};
}

std::optional<FlavorRejection> scattering_of(const DomainTally& tally, Symbol preferred) {
  if (!tally.has_several_nodes()) return std::nullopt;
  const topology::TopologySpec& topology = tally.flavor().topology.value();
  const std::optional<int> level = topology.find_level(preferred.view());
  const RackCount count = level ? tally.count(*level, true) : RackCount();
  if (count.used == count.fewest) return std::nullopt;
  FlavorRejection rejection;
  rejection.kind = FlavorRejection::Kind::kPlacement;
  rejection.pod_set = tally.main_pod_set();
  rejection.flavor = tally.flavor().record.name;
  solver::Refusal& refusal = rejection.refusal.emplace();
  refusal.pod_set = static_cast<std::uint32_t>(rejection.pod_set);
  refusal.obstacle = solver::Obstacle::kScattered;
  refusal.need = count.fewest;
  refusal.fits = count.used;
  refusal.level = *level;
  const topology::TopologyLevel& named = topology.levels[static_cast<std::size_t>(*level)];
  refusal.level_a = named.alias.empty() ? named.label : Symbol(named.alias);
  return rejection;
}

}  // namespace

RackCount count_racks(const PlacedGang& placed) {
  if (placed.pod_sets.size() == 1 && placed.pod_sets[0].placement.size() <= 1) return {};
  const DomainTally tally(placed, pod_sets_between(0, placed.pod_sets.size()));
  if (!tally.has_several_nodes()) return {};
  const int level = topology::rack_level(tally.flavor().topology.value());
  return level < 0 ? RackCount() : tally.count(level, false);
}

std::optional<FlavorRejection> scattering(const PlacedGang& placed) {
  const solver::Gang& gang = placed.gang;
  for (const solver::GangGroup& group : gang.groups) {
    if (!group.topology.preferred) continue;
    const DomainTally tally(
        placed, pod_sets_between(group.pods_begin, gang.groups[group.end - 1].pods_end));
    if (auto found = scattering_of(tally, *group.topology.preferred)) return found;
  }
  for (std::size_t p = 0; p < gang.pod_sets.size(); ++p) {
    const solver::PodSet& own = gang.pod_sets[p];
    if (!own.topology.preferred) continue;
    std::vector<std::size_t> unit{p};
    for (std::size_t other = 0; !own.unit.empty() && other < gang.pod_sets.size(); ++other) {
      if (other != p && gang.pod_sets[other].unit == own.unit) unit.push_back(other);
    }
    if (auto found = scattering_of({placed, std::move(unit)}, *own.topology.preferred))
      return found;
  }
  return std::nullopt;
}

bool is_scattering(const FlavorRejection& rejection) {
  return rejection.refusal && rejection.refusal->obstacle == solver::Obstacle::kScattered;
}

std::string scattering_text(const FlavorRejection& rejection) {
  const solver::Refusal& refusal = rejection.refusal.value();
  return "it could start now in " + std::to_string(refusal.fits) + " domains of the level " +
         refusal.level_a.str() + ", and waits for " + std::to_string(refusal.need);
}

std::int64_t insists_until(const Workload& workload, const config::Profile& profile,
                           std::int64_t now) {
  const std::int64_t wait = workload.locality_wait < 0 ? profile_of(workload, profile).locality_wait
                                                       : workload.locality_wait;
  const WorkloadStatus& status = workload.status;
  const bool restarts =
      status.evicted || status.requeues > 0 || status.in_repair || status.predecessor;
  if (wait == 0 || restarts || profile.rounds == config::Rounds::kKueue ||
      !workload.gang.has_preferred_level())
    return INT64_MIN;
  const std::int64_t end =
      topology::saturating_add(workload.created == INT64_MIN ? now : workload.created, wait);
  return end > now ? end : INT64_MIN;
}

}  // namespace tessera::core
