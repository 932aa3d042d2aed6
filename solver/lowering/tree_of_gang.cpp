// SPDX-License-Identifier: Apache-2.0
#include "solver/lowering/tree_of_gang.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "solver/lowering/bounded_parts.h"
#include "solver/lowering/tree_members.h"
#include "solver/packing/tree_state.h"
#include "solver/search/place.h"

namespace tessera::solver {
namespace {

std::int64_t parts_of(std::int64_t count, std::int64_t most) {
  return count / most + (count % most != 0 ? 1 : 0);
}

/// The fewest parts of at most `most`, as equal as can be, the larger ones first.
std::vector<std::int64_t> even_parts(std::int64_t count, std::int64_t most) {
  std::vector<std::int64_t> sizes;
  for (std::int64_t parts = parts_of(count, most); parts > 0; count -= sizes.back(), --parts) {
    sizes.push_back(parts_of(count, parts));
  }
  return sizes;
}

class Maker {
 public:
  explicit Maker(const TreeOfGang& from)
      : from_(from), gang_(*from.gang), problem_(from.cluster), have_(gang_.groups.size(), 0) {
    std::map<std::tuple<Need, Need, const void*>, std::uint32_t> numbers;
    for (std::size_t p = 0; p < gang_.pod_sets.size(); ++p) {
      PodClass pods = from.pod_sets[p].pods;
      pods.need = need_of(gang_.pod_sets[p].request);
      const auto [at, fresh] = numbers.try_emplace({pods.need, pods.quota, pods.barred.get()},
                                                   static_cast<std::uint32_t>(numbers.size()));
      if (fresh) problem_.classes.push_back(std::move(pods));
      class_of_.push_back(at->second);
      held_.push_back(pods_in(from.pod_sets[p].held));
    }
    for (std::size_t g = gang_.groups.size(); g-- > 0;) {
      have_[g] += std::ssize(from.groups[g].running);
      for (std::uint32_t p = gang_.groups[g].pods_begin; p < gang_.groups[g].pods_end; ++p)
        have_[g] += held_[p];
      if (g > 0) have_[gang_.groups[g].parent] += have_[g];
    }
  }

  GangTree make() {
    add_group(0, 0, {});
    for (std::size_t g = problem_.groups.size(); g-- > 0;) {
      TreeGroup& group = problem_.groups[g];
      sort_unique(group.running);
      problem_.groups[group.parent].end = std::max(problem_.groups[group.parent].end, group.end);
    }
    return {std::move(problem_), std::move(names_)};
  }

 private:
  TreeLevel level(std::uint32_t group, std::optional<Symbol> name) const {
    if (!name) return {};
    const int topology = from_.groups[group].topology;
    return {topology,
            from_.topologies[static_cast<std::size_t>(topology)]->find_level(name->view()).value()};
  }

  /// What one pod takes, slot included. Rows are added as they are first asked for.
  Need need_of(const Amounts& request) {
    Need need;
    for (const topology::Amount& amount : pod_amounts(request)) {
      if (amount.value == 0) continue;
      const int row = problem_.capacity->row(amount.resource);
      if (row < 0) {
        need.unknown = true;
        continue;
      }
      std::vector<std::uint32_t>& rows = problem_.rows;
      auto at = std::find(rows.begin(), rows.end(), static_cast<std::uint32_t>(row));
      if (at == rows.end()) at = rows.insert(at, static_cast<std::uint32_t>(row));
      need.parts.push_back({static_cast<std::uint32_t>(at - rows.begin()), amount.value});
    }
    return need;
  }

  std::uint32_t new_group(std::uint32_t parent, std::uint32_t stands_for, TreeLevel required,
                          std::int64_t min_children) {
    const auto self = static_cast<std::uint32_t>(problem_.groups.size());
    TreeGroup& group = problem_.groups.emplace_back();
    group.parent = parent;
    group.end = self + 1;
    group.required = required;
    group.min_children = min_children;
    names_.group_of.push_back(stands_for);
    return self;
  }

  /// To the group that was made last.
  void add_leaf(std::uint32_t pod_set, std::int64_t must, std::int64_t more, std::uint32_t run) {
    if (must + more == 0) return;
    problem_.pods.push_back(
        {static_cast<std::uint32_t>(problem_.groups.size() - 1), class_of_[pod_set], must, more});
    names_.leaves.push_back({pod_set, run});
  }

  std::int64_t waiting(std::uint32_t pod_set) const {
    return std::max<std::int64_t>(gang_.pod_sets[pod_set].count - held_[pod_set], 0);
  }

  /// `within`: a level at which its parent wants it in one domain.
  void add_group(std::uint32_t group, std::uint32_t parent, TreeLevel within) {
    const GangGroup& each = gang_.groups[group];
    const TreeLevel exclusive = level(group, each.exclusive.level);
    if (within && within.runs != from_.groups[group].topology)
      parent = new_group(parent, group, std::exchange(within, {}), 1);
    const std::uint32_t self = new_group(
        parent, group, std::max({level(group, each.topology.required), exclusive, within}),
        each.min_children);
    TreeGroup& made = problem_.groups[self];
    made.preferred = level(group, each.topology.preferred);
    if (exclusive) {
      const auto [at, fresh] =
          foreign_.try_emplace(each.exclusive.scope, static_cast<std::uint32_t>(foreign_.size()));
      if (fresh) problem_.foreign.push_back(from_.foreign(each.exclusive.scope));
      made.exclusive = {exclusive, each.exclusive.scope == ExclusiveScope::kEveryone, at->second};
    }
    made.min_pods = std::max<std::int64_t>(each.min_pods - have_[group], 0);
    if (each.end == group + 1) return add_pods(group, self);
    if (each.balance && have_[group] == 0) return add_balanced_children(group, self);
    made.spread = {level(group, each.spread.level), each.spread.most};
    const TreeLevel together = each.balance ? level(group, each.balance) : made.spread.level;
    for (std::uint32_t c = group + 1; c < each.end; c = gang_.groups[c].end)
      add_group(c, self, together);
  }

  /// Makes the group one of parts in different domains, and returns their sizes.
  std::vector<std::int64_t> divide(std::uint32_t group, std::uint32_t self, std::int64_t count) {
    std::vector<std::int64_t> sizes = even_parts(count, from_.groups[group].promised);
    problem_.groups[self].spread = {level(group, gang_.groups[group].balance), 1};
    problem_.groups[self].min_children = std::ssize(sizes);
    return sizes;
  }

  void add_balanced_children(std::uint32_t group, std::uint32_t self) {
    std::uint32_t child = group + 1;
    for (std::int64_t size : divide(group, self, gang_.child_count(group))) {
      const std::uint32_t part = new_group(self, group, problem_.groups[self].spread.level, size);
      for (; size > 0; --size, child = gang_.groups[child].end) add_group(child, part, {});
    }
  }

  /// Each domain where pods run keeps a part. False: they do not run as parts would.
  bool add_balanced_pods(std::uint32_t group, std::uint32_t self, std::uint32_t pod_set) {
    const TreeLevel over = level(group, gang_.groups[group].balance);
    std::map<std::uint32_t, std::vector<std::uint32_t>> by_domain;
    for (const std::uint32_t host : from_.groups[group].running)
      by_domain[problem_.runs_of(over).domain_of(over.level, host)].push_back(host);
    std::vector<std::vector<std::uint32_t>> running;
    running.reserve(by_domain.size());
    for (auto& [domain, hosts] : by_domain) running.push_back(std::move(hosts));
    std::stable_sort(running.begin(), running.end(),
                     [](const auto& a, const auto& b) { return a.size() > b.size(); });
    const std::int64_t count = have_[group] + waiting(pod_set);
    const std::vector<std::int64_t> sizes = even_parts(count, from_.groups[group].promised);
    const auto holds = [](const auto& hosts, std::int64_t size) {
      return std::ssize(hosts) <= size;
    };
    if (running.size() > sizes.size() ||
        !std::equal(running.begin(), running.end(), sizes.begin(), holds))
      return false;
    running.resize(divide(group, self, count).size());
    for (std::size_t k = 0; k < sizes.size(); ++k) {
      problem_.groups[new_group(self, group, over, 0)].running = running[k];
      add_leaf(pod_set, sizes[k] - std::ssize(running[k]), 0, ++run_);
    }
    return true;
  }

  void add_bounded_pods(std::uint32_t group, std::uint32_t self, std::uint32_t pod_set) {
    const GroupMaxDomains& bound = gang_.groups[group].max_domains;
    const TreeLevel over = level(group, bound.level);
    const std::int64_t count = waiting(pod_set);
    std::vector<std::int64_t> sizes =
        bounded_parts(problem_, {&problem_.classes[class_of_[pod_set]], count, bound.most, over,
                                 problem_.groups[self].required.level});
    // No parts fit then. The search refuses these, and finds the evidence.
    if (sizes.empty()) sizes = even_parts(count, parts_of(count, bound.most));
    problem_.groups[self].min_children = std::ssize(sizes);
    if (over.level > problem_.groups[self].required.level) problem_.groups[self].spread = {over, 1};
    for (const std::int64_t size : sizes) {
      new_group(self, group, over, 0);
      add_leaf(pod_set, size, 0, run_);
    }
  }

  void add_pods(std::uint32_t group, std::uint32_t self) {
    const GangGroup& each = gang_.groups[group];
    TreeGroup& made = problem_.groups[self];
    made.running = from_.groups[group].running;
    std::int64_t surplus = -made.min_pods, certain = 0;
    for (std::uint32_t p = each.pods_begin; p < each.pods_end; ++p) {
      surplus += waiting(p);
      for (const HostPods& on : from_.pod_sets[p].held) made.running.push_back(on.host);
    }
    for (std::uint32_t p = each.pods_begin; p < each.pods_end; ++p)
      certain += certain_pods(waiting(p), surplus);
    made.short_of_pods = surplus < 0;
    if (certain >= made.min_pods) made.min_pods = 0;  // nothing is left to choose
    if (from_.with_slices && each.max_domains.level && waiting(each.pods_begin) > 0)
      return add_bounded_pods(group, self, each.pods_begin);
    const bool balanced =
        each.balance && each.pods_end == each.pods_begin + 1 && held_[each.pods_begin] == 0;
    if (from_.with_slices && balanced && add_balanced_pods(group, self, each.pods_begin)) return;
    for (const bool sliced : {false, true}) {  // leaves stand in the order of their groups
      for (std::uint32_t p = each.pods_begin; p < each.pods_end; ++p) {
        if (sliced != (from_.with_slices && !gang_.pod_sets[p].topology.layers.empty())) continue;
        const std::int64_t must = certain_pods(waiting(p), surplus);
        if (sliced) {
          ++problem_.groups[self].min_children;
          add_slices(new_group(self, group, {}, 0), {p, 0, 0, gang_.pod_sets[p].count},
                     must > 0 ? held_[p] + must : 0);
        } else {
          add_leaf(p, must, waiting(p) - must, 0);
        }
      }
    }
  }

  /// Pods [begin, end) of a pod set, which are cut by `layer` next.
  struct Ranks {
    std::uint32_t pod_set;
    std::size_t layer;
    std::int64_t begin, end;
  };

  /// Makes the slices children of `parent`. It needs those that begin below rank `needed`, whole.
  void add_slices(std::uint32_t parent, Ranks ranks, std::int64_t needed) {
    const std::uint32_t p = ranks.pod_set, group = names_.group_of[parent];
    const std::vector<SliceLayer>& layers = gang_.pod_sets[p].topology.layers;
    const SliceLayer& layer = layers[ranks.layer];
    const TreeLevel within = level(group, layer.level);
    problem_.groups[parent].in_order = true;
    for (std::int64_t begin = ranks.begin, end = 0; begin < ranks.end; begin = end) {
      end = begin + std::min(layer.size, ranks.end - begin);
      const std::int64_t pods = end - std::max(begin, held_[p]);
      if (pods <= 0) continue;
      const bool whole = begin < needed || from_.elastic_slices == topology::ElasticSlices::kWhole;
      if (begin < needed || !whole) ++problem_.groups[parent].min_children;
      const std::uint32_t slice = new_group(parent, group, within, 0);
      if (begin < held_[p]) problem_.groups[slice].running = {from_.pod_sets[p].held.back().host};
      const std::uint32_t own_run = whole && pods == layer.size ? 0 : 1;
      run_ += own_run;
      if (ranks.layer + 1 < layers.size()) {
        add_slices(slice, {p, ranks.layer + 1, begin, end}, whole ? end : 0);
      } else {
        add_leaf(p, whole ? pods : 0, whole ? 0 : pods, run_);
      }
      run_ += own_run;
    }
  }

  const TreeOfGang& from_;
  const Gang& gang_;
  TreeProblem problem_;
  TreeNames names_;
  std::vector<std::int64_t> have_;       // by group: pods at or below it that run or are held
  std::vector<std::int64_t> held_;       // by pod set
  std::vector<std::uint32_t> class_of_;  // by pod set
  std::map<ExclusiveScope, std::uint32_t> foreign_;
  std::uint32_t run_ = 1;
};

}  // namespace

std::int64_t slice_count(const TreeOfGang& from) {
  std::int64_t slices = 0;
  for (std::size_t g = 0; g < from.groups.size(); ++g) {
    const GangGroup& group = from.gang->groups[g];
    for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p) {
      const PodSet& pods = from.gang->pod_sets[p];
      if (group.max_domains.level)
        slices = topology::saturating_add(slices, std::min(pods.count, group.max_domains.most));
      if (group.balance)
        slices = topology::saturating_add(slices, parts_of(pods.count, from.groups[g].promised));
      for (const SliceLayer& layer : pods.topology.layers)
        slices = topology::saturating_add(slices, parts_of(pods.count, layer.size));
    }
  }
  return slices;
}

GangTree tree_of_gang(const TreeOfGang& from) { return Maker(from).make(); }

/// In path order every domain holds whole slices of a run, so consecutive ranks share a domain.
std::vector<std::vector<HostPods>> pods_by_set(const TreeAnswer& answer, const GangTree& tree,
                                               std::size_t pod_sets,
                                               std::span<const topology::NodeRecord> nodes) {
  // By pod set, run, domain and the host's name.
  std::map<std::tuple<std::uint32_t, std::uint32_t, std::uint32_t, std::string_view>, HostPods>
      sliced;
  std::vector<std::vector<HostPods>> out(pod_sets);
  for (std::size_t leaf = 0; leaf < answer.pods.size(); ++leaf) {
    const auto [pod_set, run] = tree.names.leaves[leaf];
    if (run == 0) {
      out[pod_set] = answer.pods[leaf];
      continue;
    }
    const TreeLevel level = tree.problem.groups[tree.problem.pods[leaf].group].required;
    for (const HostPods& on : answer.pods[leaf]) {
      const std::uint32_t domain = tree.problem.runs_of(level).domain_of(level.level, on.host);
      HostPods& sum = sliced[{pod_set, run, domain, nodes[on.host].name.view()}];
      sum = {on.host, sum.pods + on.pods};
    }
  }
  for (const auto& [key, on] : sliced) {
    std::vector<HostPods>& hosts = out[std::get<0>(key)];
    if (hosts.empty() || hosts.back().host != on.host) hosts.push_back({on.host, 0});
    hosts.back().pods += on.pods;
  }
  return out;
}

}  // namespace tessera::solver
