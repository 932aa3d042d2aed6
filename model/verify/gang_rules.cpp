// SPDX-License-Identifier: Apache-2.0
#include "model/verify/gang_rules.h"

#include <algorithm>
#include <set>
#include <utility>

namespace tessera::core {
namespace {

using Nodes = std::vector<std::string>;
using topology::Symbol;

/// The value of a level's label; the name of a node stands for a hostname label that it lacks.
std::optional<std::string> value_of(const topology::NodeRecord& node,
                                    const topology::TopologySpec& topology, std::size_t level) {
  const auto found = topology.value(node, level);
  return found ? std::optional(found->str()) : std::nullopt;
}

/// By pod set, the node of each rank.
using Ranks = std::map<std::int64_t, std::string>;
std::vector<Ranks> ranks_of(const GangPlaces& places) {
  std::vector<Ranks> ranks(places.workload().gang.pod_sets.size());
  for (const AnsweredPod& pod : places.pods()) ranks[pod.pod_set][pod.rank] = pod.node;
  return ranks;
}

/// Checks pods against the levels of one topology.
struct LevelRules {
  const GangPlaces& places;
  std::string topology, subject;
  std::vector<BrokenRule>& broken;

  void one_domain(const char* rule, const Nodes& nodes, std::optional<Symbol> level) const {
    if (level && !places.share(nodes, topology, *level))
      broken.push_back({rule, subject, "is not in one domain of " + level->str()});
  }

  void slices(const Ranks& ranks, const std::vector<solver::SliceLayer>& layers) const {
    for (const solver::SliceLayer& layer : layers) {
      if (layer.size < 1) continue;
      std::map<std::int64_t, Nodes> by_first;
      for (const auto& [rank, node] : ranks) by_first[rank - rank % layer.size].push_back(node);
      for (const auto& [first, nodes] : by_first) {
        if (places.share(nodes, topology, layer.level)) continue;
        broken.push_back({"Slice", subject,
                          "pods " + std::to_string(first) + " to " +
                              std::to_string(first + std::ssize(nodes) - 1) +
                              " are not in one domain of " + layer.level.str()});
      }
    }
  }

  /// The fewest and the most parts in a domain that has any. Each part must lie in one domain.
  std::pair<std::int64_t, std::int64_t> parts_in_a_domain(const char* rule,
                                                          const std::vector<Nodes>& parts,
                                                          Symbol level) const {
    std::map<std::optional<std::string>, std::int64_t> counts;
    for (const Nodes& part : parts) {
      if (!places.share(part, topology, level))
        broken.push_back({rule, subject, "has a part that is not in one domain of " + level.str()});
      ++counts[places.domain(part.front(), topology, level)];
    }
    std::pair<std::int64_t, std::int64_t> out{std::ssize(parts), 0};
    for (const auto& [domain, count] : counts)
      out = {std::min(out.first, count), std::max(out.second, count)};
    return out;
  }

  void spread(const std::vector<Nodes>& children, const solver::GroupSpread& asked) const {
    if (!asked.level) return;
    const std::int64_t most = parts_in_a_domain("Spread", children, *asked.level).second;
    if (most > asked.most)
      broken.push_back(
          {"Spread", subject,
           std::to_string(most) + " of its groups are in one domain of " + asked.level->str()});
  }

  void max_domains(const Nodes& nodes, const solver::GroupMaxDomains& asked) const {
    if (!asked.level) return;
    std::set<std::optional<std::string>> domains;
    for (const auto& node : nodes) domains.insert(places.domain(node, topology, *asked.level));
    if (std::ssize(domains) > asked.most || domains.contains(std::nullopt))
      broken.push_back({"MaxDomains", subject,
                        "does not lie in at most " + std::to_string(asked.most) + " domains of " +
                            asked.level->str()});
  }

  void balance(const std::vector<Nodes>& parts, std::optional<Symbol> level) const {
    if (!level) return;
    const auto [fewest, most] = parts_in_a_domain("Balance", parts, *level);
    if (most > fewest + 1)
      broken.push_back({"Balance", subject,
                        "has " + std::to_string(most) + " in one domain of " + level->str() +
                            " and " + std::to_string(fewest) + " in another"});
  }
};

/// Walks a gang tree and checks every group.
class GroupRules {
 public:
  explicit GroupRules(const GangPlaces& places)
      : places_(places), gang_(places.workload().gang), ranks_(ranks_of(places)) {}

  std::vector<BrokenRule> run() {
    check(0);
    return std::move(broken_);
  }

 private:
  /// What a subtree has. `all`: with the pods that run already.
  struct Found {
    Nodes all;
    std::int64_t fresh = 0;
    bool met = false;
  };

  Found check(std::uint32_t group) {
    const solver::GangGroup& each = gang_.groups[group];
    const LevelRules rules{places_, each.topology.topology, of_group(places_.workload(), group),
                           broken_};
    Found found{each.running, 0, false};
    std::vector<Nodes> parts;  // its pods, or its children with new pods
    for (std::uint32_t p = each.pods_begin; p < each.pods_end; ++p) {
      for (const auto& [rank, node] : ranks_[p]) {
        found.all.push_back(node);
        parts.push_back({node});
      }
      found.fresh += std::ssize(ranks_[p]);
      rules.slices(ranks_[p], gang_.pod_sets[p].topology.layers);
    }
    std::int64_t children = 0;
    std::vector<std::string> old;  // a node of each child that only ran before
    for (std::uint32_t c = group + 1; c < each.end; c = gang_.groups[c].end) {
      Found child = check(c);
      found.all.insert(found.all.end(), child.all.begin(), child.all.end());
      found.fresh += child.fresh;
      if (child.met) ++children;
      if (child.fresh == 0 && !child.all.empty()) old.push_back(child.all.front());
      if (child.fresh > 0) parts.push_back(std::move(child.all));
    }
    found.met = std::ssize(found.all) >= each.min_pods && children >= each.min_children;
    if (found.fresh == 0) return found;
    if (!found.met) note_minimum(group, std::ssize(found.all), children);
    rules.one_domain("Required", found.all, each.topology.required);
    rules.one_domain("Exclusive", found.all, each.exclusive.level);
    if (found.fresh == std::ssize(found.all)) rules.balance(parts, each.balance);
    if (each.spread.level) add_neighbours(old, each, parts);
    rules.max_domains(found.all, each.max_domains);
    rules.spread(parts, each.spread);
    return found;
  }

  /// Children that ran before count for a spread where the answer adds to their domain.
  void add_neighbours(const Nodes& old, const solver::GangGroup& group,
                      std::vector<Nodes>& parts) const {
    const auto domain = [&](const std::string& node) {
      return places_.domain(node, group.topology.topology, *group.spread.level);
    };
    std::set<std::optional<std::string>> added;
    for (const Nodes& part : parts) added.insert(domain(part.front()));
    for (const std::string& node : old) {
      if (added.contains(domain(node))) parts.push_back({node});
    }
  }

  void note_minimum(std::uint32_t group, std::int64_t pods, std::int64_t children) {
    const solver::GangGroup& each = gang_.groups[group];
    const bool short_of_pods = pods < each.min_pods;
    broken_.push_back({"Minimum", of_group(places_.workload(), group),
                       "has " + std::to_string(short_of_pods ? pods : children) + " of the " +
                           std::to_string(short_of_pods ? each.min_pods : each.min_children) +
                           (short_of_pods ? " pods" : " groups") + " that it needs"});
  }

  const GangPlaces& places_;
  const solver::Gang& gang_;
  const std::vector<Ranks> ranks_;
  std::vector<BrokenRule> broken_;
};

}  // namespace

std::string of_group(const Workload& workload, std::uint32_t group) {
  std::string path;
  for (std::uint32_t g = group; g != 0; g = workload.gang.groups[g].parent) {
    path = workload.gang.groups[g].name + (path.empty() ? "" : "/" + path);
  }
  return workload.key() + (path.empty() ? "" : " group " + path);
}

bool passes_filter(const topology::NodeFilter& filter,
                   const std::vector<topology::Toleration>& tolerated,
                   const topology::NodeRecord& node) {
  for (const auto& [key, value] : filter.node_selector) {
    const auto has = node.labels.find(Symbol(key.view()));
    if (!has || has->view() != value.view()) return false;
  }
  if (filter.required) {
    const bool some = std::any_of(filter.required->begin(), filter.required->end(),
                                  [&](const auto& term) { return term.matches(node); });
    if (!some) return false;
  }
  return topology::first_untolerated(node.taints, filter.tolerations, tolerated) == nullptr;
}

std::optional<std::string> GangPlaces::domain(std::string_view node, const std::string& topology,
                                              Symbol level) const {
  const auto record = nodes_->find(node);
  if (record == nodes_->end()) return std::nullopt;
  for (const topology::TopologySpec& each : *topologies_) {
    if (!topology.empty() && each.name != topology) continue;
    const std::optional<int> at = each.find_level(level.view());
    if (!at) continue;
    std::string path;
    for (std::size_t l = 0; l <= static_cast<std::size_t>(*at); ++l) {
      const auto value = value_of(*record->second, each, l);
      if (!value) return std::nullopt;
      path += std::to_string(value->size()) + ":" + *value + "/";
    }
    const Symbol label = each.levels[static_cast<std::size_t>(*at)].label;
    if (label != topology::hostname_label() && !record->second->labels.find(label))
      return std::nullopt;
    return path;
  }
  return std::nullopt;
}

bool GangPlaces::share(const Nodes& nodes, const std::string& topology, Symbol level) const {
  std::set<std::optional<std::string>> domains;
  for (const std::string& node : nodes) domains.insert(domain(node, topology, level));
  return domains.size() <= 1 && domains.count(std::nullopt) == 0;
}

std::vector<BrokenRule> check_tree(const GangPlaces& places) { return GroupRules(places).run(); }

std::vector<BrokenRule> check_flat(const GangPlaces& places) {
  std::vector<BrokenRule> broken;
  const Workload& workload = places.workload();
  const std::vector<Ranks> ranks = ranks_of(places);
  std::map<std::string, Nodes> of_unit;
  std::map<std::string, Symbol> level_of_unit;
  for (std::size_t p = 0; p < workload.gang.pod_sets.size(); ++p) {
    const solver::PodSet& pod_set = workload.gang.pod_sets[p];
    Nodes nodes;
    std::vector<Nodes> one_by_one;
    for (const auto& [rank, node] : ranks[p]) {
      nodes.push_back(node);
      one_by_one.push_back({node});
    }
    const std::string subject = workload.key() + " pod set " + pod_set.name;
    const std::int64_t least = pod_set.min_count.value_or(pod_set.count);
    if (static_cast<std::int64_t>(nodes.size()) < least) {
      broken.push_back(
          {"Minimum", subject,
           "has " + std::to_string(nodes.size()) + " of " + std::to_string(least) + " pods"});
    }
    const LevelRules rules{places, "", subject, broken};
    rules.one_domain("Required", nodes, pod_set.topology.required);
    rules.slices(ranks[p], pod_set.topology.layers);
    rules.balance(one_by_one, pod_set.topology.balance);
    if (pod_set.unit.empty()) continue;
    if (pod_set.topology.required) level_of_unit.emplace(pod_set.unit, *pod_set.topology.required);
    of_unit[pod_set.unit].insert(of_unit[pod_set.unit].end(), nodes.begin(), nodes.end());
  }
  for (const auto& [unit, nodes] : of_unit) {
    const auto level = level_of_unit.find(unit);
    if (level == level_of_unit.end() || places.share(nodes, "", level->second)) continue;
    broken.push_back({"Unit", workload.key() + " pod set group " + unit,
                      "is not in one domain of " + level->second.str()});
  }
  return broken;
}

}  // namespace tessera::core
