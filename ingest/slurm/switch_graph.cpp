// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/switch_graph.h"

#include <algorithm>
#include <boost/graph/adjacency_list.hpp>
#include <boost/graph/strong_components.hpp>
#include <map>
#include <numeric>
#include <set>
#include <unordered_map>

#include "ingest/fields/shown_names.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

class SwitchGraph {
 public:
  SwitchGraph(const Site& site, const WrittenLayout& tree)
      : site_(site), tree_(tree), graph_(tree.units.size()) {
    add_links();
    join_twins();
    choose_parents();
  }

  SwitchPaths paths() const {
    SwitchPaths out;
    std::vector<Hosts> above(tree_.units.size());
    std::size_t depth = 0;
    for (std::size_t host = above.size(); host < names_.size(); ++host) {
      Hosts& path = above[parents_[host]];
      if (path.empty()) path = path_to(parents_[host]);
      depth = std::max(depth, path.size());
    }
    if (depth > kMostLevels) {
      site_.context.errors.push_back(
          {ErrorCode::kLimit,
           "Too many: topology " + tree_.name + " has more than 12 levels of switches",
           tree_.where});
      return out;
    }
    out.levels.resize(depth);
    for (std::size_t host = above.size(); host < names_.size(); ++host) {
      const Hosts& path = above[parents_[host]];
      out.hosts.push_back(names_[host]);
      for (std::size_t level = 0; level < depth; ++level)
        out.levels[level].push_back(path[std::min(level, path.size() - 1)]);
    }
    return out;
  }

 private:
  using Graph = boost::adjacency_list<boost::vecS, boost::vecS, boost::directedS>;
  static constexpr std::size_t kMostLevels = 12, kNone = SIZE_MAX;

  void warn(const std::string& what, const std::vector<std::string>& names) const {
    if (!names.empty())
      site_.warn("topology " + tree_.name + ": " + what + ": " + shown_names(names), tree_.where);
  }
  std::string link_text(std::size_t from, Symbol to) const {
    return names_[from].str() + " > " + to.str();
  }

  /// Vertices: the switches, then the hosts.
  void add_links() {
    std::unordered_map<Symbol, std::size_t> switches, hosts;
    for (const Unit& unit : tree_.units) {
      switches.emplace(unit.name, names_.size());
      names_.push_back(unit.name);
    }
    std::vector<std::string> loose;
    for (std::size_t s = 0; s < tree_.units.size(); ++s) {
      for (const Symbol child : tree_.units[s].children) {
        if (switches.contains(child)) {
          boost::add_edge(s, switches[child], graph_);
        } else {
          loose.push_back(link_text(s, child));
        }
      }
      for (const Symbol host : tree_.units[s].hosts) {
        if (hosts.try_emplace(host, names_.size()).second) names_.push_back(host);
        boost::add_edge(s, hosts[host], graph_);
      }
    }
    warn("links to switches that no line defines give no level", loose);
  }

  /// Components are numbered from the hosts upwards, so children are joined before their parents.
  void join_twins() {
    std::vector<std::size_t> component(names_.size()), stands_for(names_.size());
    if (!names_.empty()) boost::strong_components(graph_, component.data());
    std::iota(stands_for.begin(), stands_for.end(), 0);
    std::vector<std::size_t> order(stands_for.begin(),
                                   stands_for.begin() + std::ssize(tree_.units));
    std::stable_sort(order.begin(), order.end(),
                     [&](std::size_t a, std::size_t b) { return component[a] < component[b]; });
    std::map<std::set<std::size_t>, std::size_t> by_children;
    std::vector<std::string> circle, twins, empty;
    children_.resize(order.size());
    for (const std::size_t s : order) {
      std::set<std::size_t> below;
      for (const std::size_t child :
           boost::make_iterator_range(boost::adjacent_vertices(s, graph_))) {
        if (component[child] == component[s]) {
          circle.push_back(link_text(s, names_[child]));
        } else if (stands_for[child] != kNone) {
          below.insert(stands_for[child]);
        }
      }
      stands_for[s] = below.empty() ? kNone : by_children.try_emplace(below, s).first->second;
      if (stands_for[s] == s) {
        children_[s] = std::move(below);
      } else if (below.empty()) {
        empty.push_back(names_[s].str());
      } else {
        twins.push_back(names_[s].str() + " as " + names_[stands_for[s]].str());
      }
    }
    if (!circle.empty())
      site_.context.errors.push_back(
          {ErrorCode::kInvalidInput,
           "Invalid value: topology " + tree_.name +
               ": links in a circle give no level: " + shown_names(circle),
           tree_.where});
    warn("switches without nodes give no level", empty);
    warn("switches over the same children count as one", twins);
  }

  void choose_parents() {
    parents_.assign(names_.size(), kNone);
    std::vector<std::pair<std::size_t, std::size_t>> further;  // parent, child
    for (std::size_t s = 0; s < children_.size(); ++s) {
      for (const std::size_t child : children_[s]) {
        if (parents_[child] != kNone) further.emplace_back(s, child);
        if (parents_[child] == kNone) parents_[child] = s;
      }
    }
    const auto text = [&](std::size_t parent, std::size_t child) {
      std::string path;
      for (const Symbol name : path_to(parent)) path += name.str() + "/";
      return path + names_[child].str() + " (line " +
             std::to_string(tree_.units[parent].where.line) + ")";
    };
    constexpr std::size_t kShown = 5;
    std::vector<std::string> both(further.size());
    for (std::size_t i = 0; i < std::min(kShown, both.size()); ++i) {
      const auto [parent, child] = further[i];
      both[i] = text(parents_[child], child) + " and " + text(parent, child);
    }
    warn("of two ways up the first counts", both);
  }

  Hosts path_to(std::size_t vertex) const {
    Hosts path;
    for (; vertex != kNone && path.size() <= kMostLevels; vertex = parents_[vertex])
      path.insert(path.begin(), names_[vertex]);
    return path;
  }

  const Site& site_;
  const WrittenLayout& tree_;
  Graph graph_;
  std::vector<Symbol> names_;
  std::vector<std::set<std::size_t>> children_;  // empty for a switch that another stands for
  std::vector<std::size_t> parents_;
};

}  // namespace

SwitchPaths switch_paths(const Site& site, const WrittenLayout& tree) {
  return SwitchGraph(site, tree).paths();
}

}  // namespace tessera::ingest::slurm
