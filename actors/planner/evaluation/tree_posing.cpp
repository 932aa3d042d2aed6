// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/tree_posing.h"

#include <algorithm>
#include <map>

#include "actors/cache/places.h"
#include "actors/flavors/quota_check.h"
#include "solver/packing/domain_counts.h"

namespace tessera::core {
namespace {

bool names_a_level(const solver::Gang& gang, const solver::GangGroup& group) {
  const auto levels = group.levels();
  return std::any_of(levels.begin(), levels.end(),
                     [](const auto& each) { return each.has_value(); }) ||
         std::any_of(gang.pod_sets.begin() + group.pods_begin,
                     gang.pod_sets.begin() + group.pods_end,
                     [](const solver::PodSet& each) { return !each.topology.layers.empty(); });
}

class Poser {
 public:
  Poser(const TreeRules& rules, const TreeCase& of)
      : rules_(rules),
        of_(of),
        gang_(*of.gang),
        cluster_(of.books->cluster()),
        hosts_(cluster_.tree_hosts()) {}

  PosedTree run() {
    constexpr std::int64_t kLeastStepsOfSlice = 8, kMostSlices = 1'000'000;
    from_.gang = &gang_;
    from_.elastic_slices = rules_.elastic_slices;
    from_.cluster.basis = of_.basis;
    from_.cluster.choice = rules_.domains;
    add_groups();
    find_needed_levels();
    add_pod_sets();
    for (std::uint32_t g = 0; g < gang_.groups.size(); ++g) {
      if (gang_.groups[g].balance) from_.groups[g].promised = promised(g);
    }
    from_.with_slices =
        solver::slice_count(from_) <= std::min(rules_.max_steps / kLeastStepsOfSlice, kMostSlices);
    const Claims::List own = of_.books->claims().own(*of_.workload, add_held());
    std::unique_ptr<topology::Capacity> opened;
    if (std::any_of(own.begin(), own.end(), [](const auto& claim) {
          return claim->scope == solver::ExclusiveScope::kEveryone;
        })) {
      opened = std::make_unique<topology::Capacity>(of_.books->capacity());
      close_claimed(own, *opened, -1);
    } else {
      add_counts();
    }
    const topology::Capacity* capacity = from_.cluster.capacity =
        opened ? opened.get() : &of_.books->capacity();
    from_.cluster.in_use = [hosts = &hosts_, capacity](std::uint32_t host) {
      return hosts->in_use(host, *capacity);
    };
    from_.foreign = [&](solver::ExclusiveScope scope) {
      return of_.books->claims().foreign(*of_.workload, scope, own, cluster_, *capacity);
    };
    if (of_.quota != nullptr) {
      from_.cluster.quota = quota_of(*of_.quota);
    } else if (of_.growth_quota != nullptr) {
      from_.cluster.growth_quota = quota_of(*of_.growth_quota);
    }
    return PosedTree{solver::tree_of_gang(from_), from_.topologies, std::move(opened),
                     from_.with_slices};
  }

 private:
  /// -1: the gang does not name it.
  int number_of(const topology::TopologySpec& topology) const {
    const auto at = std::find_if(from_.topologies.begin(), from_.topologies.end(),
                                 [&](const auto* each) { return each->name == topology.name; });
    return at == from_.topologies.end() ? -1 : static_cast<int>(at - from_.topologies.begin());
  }

  int add_topology(const topology::TopologySpec& topology) {
    if (number_of(topology) < 0) {
      from_.topologies.push_back(&topology);
      from_.cluster.runs.push_back(&hosts_.runs(topology));
    }
    return number_of(topology);
  }

  void add_groups() {
    for (const solver::GangGroup& group : gang_.groups) {
      solver::TreeOfGang::OfGroup& made = from_.groups.emplace_back();
      if (const auto* topology = rules_.topology_of(gang_, group))
        made.topology = add_topology(*topology);
      for (const std::string& name : group.running) {
        if (const auto node = cluster_.find_node(name); node && !hosts_.is_deleted(*node))
          made.running.push_back(topology::index(*node));
      }
    }
  }

  /// A host without the finest label is in no such domain, so the search itself avoids it.
  void find_needed_levels() {
    levels_.resize(gang_.pod_sets.size());
    if (rules_.topologies.empty() || !rules_.topologies[0].derived) return;
    const topology::TopologySpec& derived = rules_.topologies[0];
    std::vector<solver::LevelMask> of_groups(gang_.groups.size());
    for (std::size_t g = 0; g < of_groups.size(); ++g) {
      const solver::GangGroup& group = gang_.groups[g];
      of_groups[g] = of_groups[group.parent] | solver::needed_levels(derived, group);
      for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p) {
        if (of_.view(p) == nullptr || !of_.view(p)->tree().topology().derived) continue;
        levels_[p] = (of_groups[g] | solver::needed_levels(derived, gang_.pod_sets[p])) &
                     ~solver::finest_level(derived);
      }
    }
  }

  void add_pod_sets() {
    static const topology::TopologySpec kWithoutLevels;
    std::vector<const solver::FlavorView*> views;
    std::shared_ptr<const std::vector<bool>> everywhere;
    for (std::size_t p = 0; p < gang_.pod_sets.size(); ++p) {
      solver::PodClass& pods = from_.pod_sets.emplace_back().pods;
      const solver::FlavorView* view = of_.view(p);
      if (view != nullptr && from_.topologies.empty()) add_topology(view->tree().topology());
      if (view == nullptr || !serves(view->tree().topology())) {
        if (!everywhere)
          everywhere = std::make_shared<const std::vector<bool>>(cluster_.nodes().size(), true);
        pods.barred = everywhere;
        continue;
      }
      pods.barred = hosts_.barred(*view, gang_.pod_sets[p].filter, levels_[p]);
      if (std::find(views.begin(), views.end(), view) == views.end()) views.push_back(view);
    }
    if (from_.topologies.empty()) add_topology(kWithoutLevels);
    from_.cluster.cells = hosts_.cells(views);
  }

  /// The groups of a flat gang name the topologies of their own flavors.
  bool serves(const topology::TopologySpec& of_flavor) const {
    return of_flavor.host_level() || !of_.workload->gang.is_tree() ||
           (from_.topologies.size() == 1 && number_of(of_flavor) == 0);
  }

  /// How many of its pods, or of its children, one domain promises a balanced group.
  std::int64_t promised(std::uint32_t group) {
    const solver::GangGroup& each = gang_.groups[group];
    const std::uint32_t unit = each.end == group + 1 ? group : group + 1;
    TreeHosts::Promise asked{
        from_.topologies[static_cast<std::size_t>(from_.groups[group].topology)],
        *each.balance,
        {},
        nullptr};
    for (std::uint32_t g = unit; g < gang_.groups[unit].end; ++g) {
      for (std::uint32_t p = gang_.groups[g].pods_begin; p < gang_.groups[g].pods_end; ++p) {
        if (gang_.pod_sets[p].count == 0) continue;
        asked.pods.emplace_back(solver::pod_amounts(gang_.pod_sets[p].request),
                                unit == group ? 1 : gang_.pod_sets[p].count);
        asked.barred = from_.pod_sets[p].pods.barred;
      }
    }
    return asked.pods.empty() ? INT32_MAX : hosts_.promised(asked);
  }

  /// Returns the hosts, ascending.
  std::vector<std::uint32_t> add_held() {
    std::vector<std::uint32_t> hosts;
    for (std::size_t i = 0; of_.held != nullptr && i < of_.held->pod_sets.size(); ++i) {
      const PodSetAssignment& held = of_.held->pod_sets[i];
      const std::size_t p = pod_set_of(*of_.workload, held, i);
      for (const DomainList::Domain domain : held.domains) {
        const Place place = Places(cluster_, rules_.flavors).find(held, domain);
        const std::span<const topology::NodeId> nodes =
            place.cell ? cluster_.cells()->nodes(*place.cell) : place.nodes;
        if (nodes.empty() || hosts_.is_deleted(nodes.front())) continue;
        hosts.push_back(topology::index(nodes.front()));
        if (!of_.lacks_held && p < from_.pod_sets.size())
          from_.pod_sets[p].held.push_back({hosts.back(), domain.pods});
      }
    }
    solver::sort_unique(hosts);
    return hosts;
  }

  /// Takes the pods that each domain can take from the index, where a pod set's flavor has a
  /// topology of the gang. Keys of a decision stay in memory together, so only the first few are
  /// asked for.
  void add_counts() {
    constexpr std::size_t kMostKeys = 16;
    solver::Index& index = of_.books->live_index();
    if (!index.enabled()) return;
    index.begin_decision();
    std::vector<std::size_t> counted;
    for (std::size_t p = 0; p < gang_.pod_sets.size() && counted.size() < kMostKeys; ++p) {
      const solver::FlavorView* view = of_.view(p);
      const solver::PodSet& pod_set = gang_.pod_sets[p];
      const auto same = [&](std::size_t other) {
        return from_.pod_sets[other].pods.barred == from_.pod_sets[p].pods.barred &&
               gang_.pod_sets[other].request == pod_set.request;
      };
      if (view == nullptr || std::any_of(counted.begin(), counted.end(), same)) continue;
      const topology::TopologySpec& topology = view->tree().topology();
      if (number_of(topology) < 0 || !serves(topology)) continue;
      solver::CountRequest request;
      request.view = view;
      request.worker = solver::pod_amounts(pod_set.request);
      request.worker_filter = view->filter_class(pod_set.filter, levels_[p]);
      const auto found =
          index.counts(request, std::get<solver::ResolvedRequest>(solver::resolve({}, topology)),
                       of_.books->capacity(), of_.basis);
      from_.pod_sets[p].pods.counted = {number_of(topology), &found.table.inner(),
                                        hosts_.domains(topology, *view)};
      counted.push_back(p);
    }
  }

  /// Also sets what each pod takes of it.
  std::vector<std::int64_t> quota_of(const FlavorProblem& problem) {
    std::vector<std::int64_t> quota;
    if (!problem.queue->quota || problem.rule == QuotaRule::kIgnore) return quota;
    std::map<std::optional<QuotaColumn>, std::uint32_t> rows;
    for (std::size_t p = 0; p < gang_.pod_sets.size(); ++p) {
      const Amounts one = quota_request(*of_.workload, *problem.queue, p, 1);
      std::map<std::uint32_t, std::int64_t> parts;  // several resources may share a column
      for (const auto& [resource, flavor] : of_.choice->pod_sets[p].by_resource) {
        const QuotaCheck check = check_quota(problem, flavor, {resource, one.get(resource)}, {});
        if (check.request <= 0 || check.left == topology::kUnlimited) continue;
        const auto [at, fresh] =
            rows.try_emplace(check.column, static_cast<std::uint32_t>(rows.size()));
        if (fresh) quota.push_back(std::min(check.left, check.most));
        parts[at->second] = topology::saturating_add(parts[at->second], check.request);
      }
      for (const auto& [row, value] : parts)
        from_.pod_sets[p].pods.quota.parts.push_back({row, value});
    }
    return quota;
  }

  const TreeRules& rules_;
  const TreeCase& of_;
  const solver::Gang& gang_;
  const Cluster& cluster_;
  TreeHosts& hosts_;
  solver::TreeOfGang from_;
  std::vector<solver::LevelMask> levels_;  // by pod set
};

}  // namespace

const topology::TopologySpec* TreeRules::topology_of(const solver::Gang& gang,
                                                     const solver::GangGroup& group) const {
  return names_a_level(gang, group) ? find_topology(topologies, group) : nullptr;
}

const solver::FlavorView* TreeCase::view(std::size_t pod_set) const {
  const PodSetFlavors& flavors = choice->pod_sets[pod_set];
  return flavors.topology ? books->cluster().view(*flavors.topology, flavors.open) : nullptr;
}

std::optional<solver::Refusal> tree_fault(const TreeRules& rules, const solver::Gang& gang) {
  for (std::uint32_t g = 0; g < gang.groups.size(); ++g) {
    const solver::GangGroup& group = gang.groups[g];
    const topology::TopologySpec* topology = rules.topology_of(gang, group);
    const auto unknown = [&](Symbol level) {
      solver::Refusal refusal;
      refusal.obstacle = solver::Obstacle::kTreeUnknownLevel;
      refusal.group = g;
      if (group.pods_begin < group.pods_end) refusal.pod_set = group.pods_begin;
      refusal.level_a = level;
      return refusal;
    };
    for (const std::optional<Symbol>& level : group.levels()) {
      if (level && (topology == nullptr || !topology->find_level(level->view())))
        return unknown(*level);
    }
    for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p) {
      const solver::TopologyRequest& request = gang.pod_sets[p].topology;
      if (request.layers.empty()) continue;
      if (topology == nullptr) return unknown(request.layers.front().level);
      auto resolved = solver::resolve(request, *topology);
      if (auto* refusal = std::get_if<solver::Refusal>(&resolved)) {
        refusal->pod_set = p;
        return std::move(*refusal);
      }
    }
  }
  return std::nullopt;
}

PosedTree pose_tree(const TreeRules& rules, const TreeCase& of) { return Poser(rules, of).run(); }

}  // namespace tessera::core
