// SPDX-License-Identifier: Apache-2.0
#include "tests/support/trees/tree_oracle.h"

#include <algorithm>
#include <random>
#include <set>

namespace tessera::test {
namespace {

using topology::Amounts;
using topology::Symbol;

/// Pods to place, each with the groups above it, outermost first.
struct Wanted {
  const TreePod* pod;
  const TreeVectorGroup* leaf;
  std::vector<const TreeVectorGroup*> above;
};
using WantedList = std::vector<Wanted>;

bool holds(const Amounts& free, const Amounts& total) {
  return std::all_of(total.begin(), total.end(),
                     [&](const auto& each) { return each.value <= free.get(each.resource); });
}

class BruteForce {
 public:
  BruteForce(const TreeVector& vector, const TreeVectorGang& gang) : vector_(vector), gang_(gang) {
    for (const topology::NodeRecord& node : vector.nodes) free_[node.name.str()] = node.allocatable;
    for (const TreeBound& bound : vector.bound) free_[bound.node].subtract(bound.total);
    list_pods(gang.tree, {});
  }

  /// Tries every set of pods that meets the minima and holds no smaller such set.
  bool run() {
    std::vector<std::uint32_t> tried;
    for (std::uint32_t chosen = 0; chosen < (1U << pods_.size()); ++chosen) {
      if (std::any_of(tried.begin(), tried.end(),
                      [&](std::uint32_t set) { return (set & chosen) == set; }))
        continue;
      WantedList list;
      std::int64_t gpus = 0;
      for (std::size_t i = 0; i < pods_.size(); ++i) {
        if ((chosen >> i & 1U) == 0) continue;
        list.push_back(pods_[i]);
        gpus += pods_[i].pod->total.get(topology::gpu_resource());
      }
      bool whole = true;
      if (!met(gang_.tree, list, whole) || !whole) continue;
      tried.push_back(chosen);
      if (gpus <= vector_.gpu_quota.value_or(gpus) && place(list, 0)) return true;
    }
    return false;
  }

 private:
  using Path = std::vector<std::string>;
  /// A group, a level of it, and the number of a slice or -1.
  using Bound = std::tuple<const TreeVectorGroup*, std::string, std::int64_t>;

  /// The domain of a node at a level; nothing if it lacks a label.
  std::optional<Path> path(const topology::NodeRecord& node, const std::string& level) const {
    Path out;
    for (const std::string& key : vector_.levels_with(level)) {
      const auto value = node.labels.find(Symbol(key));
      if (!value) return std::nullopt;
      out.push_back(value->str());
      if (key == level) break;
    }
    return out;
  }

  void list_pods(const TreeVectorGroup& group, std::vector<const TreeVectorGroup*> above) {
    above.push_back(&group);
    for (const TreePod& pod : group.pods) pods_.push_back({&pod, &group, above});
    for (const TreeVectorGroup& child : group.children) list_pods(child, above);
    for (const TreeBound& bound : vector_.bound) {
      if (bound.gang != gang_.name || bound.group != group.name) continue;
      where_[&group].push_back(bound.node);
      const auto node =
          std::find_if(vector_.nodes.begin(), vector_.nodes.end(),
                       [&](const auto& each) { return each.name.view() == bound.node; });
      std::vector<Bound> fresh;
      for (std::size_t g = 0; g < above.size(); ++g) {
        ++running_[above[g]];
        if (!enter_group(*node, above, g, fresh)) torn_.insert(above[g]);
      }
    }
  }

  /// `whole` becomes false if a group gets pods without being met, or a part of a slice.
  bool met(const TreeVectorGroup& group, const WantedList& list, bool& whole) {
    std::int64_t fresh = 0, children = 0;
    for (const Wanted& each : list) {
      if (each.leaf == &group && !group.slices.empty() && each.pod - group.pods.data() != fresh)
        whole = false;
      fresh += std::count(each.above.begin(), each.above.end(), &group);
    }
    if (!group.slices.empty() && fresh < std::ssize(group.pods) &&
        fresh % group.slices[0].second != 0)
      whole = false;
    for (const TreeVectorGroup& child : group.children) children += met(child, list, whole) ? 1 : 0;
    const bool enough = fresh + running_[&group] >= group.min_pods.value_or(0) &&
                        children >= group.min_children.value_or(std::ssize(group.children));
    if (fresh > 0 && !enough) whole = false;
    return enough;
  }

  bool place(const WantedList& list, std::size_t next) {
    if (!apart(vector_, gang_.tree, where_)) return false;
    if (next == list.size()) return true;
    const Wanted& wanted = list[next];
    for (const topology::NodeRecord& node : vector_.nodes) {
      Amounts& free = free_[node.name.str()];
      std::vector<Bound> fresh;
      if (!holds(free, wanted.pod->total) || !enter(node, wanted, fresh)) {
        for (const Bound& each : fresh) domain_.erase(each);
        continue;
      }
      free.subtract(wanted.pod->total);
      where_[wanted.leaf].push_back(node.name.str());
      const bool placed = place(list, next + 1);
      where_[wanted.leaf].pop_back();
      free.add(wanted.pod->total);
      for (const Bound& each : fresh) domain_.erase(each);
      if (placed) return true;
    }
    return false;
  }

  /// Notes the domains that a pod on this node gives the groups above it. False: one of them has
  /// another.
  bool enter(const topology::NodeRecord& node, const Wanted& wanted, std::vector<Bound>& fresh) {
    for (std::size_t g = 0; g < wanted.above.size(); ++g) {
      if (torn_.contains(wanted.above[g]) || !enter_group(node, wanted.above, g, fresh))
        return false;
    }
    const std::int64_t rank = wanted.pod - wanted.leaf->pods.data();
    return std::all_of(wanted.leaf->slices.begin(), wanted.leaf->slices.end(),
                       [&](const auto& layer) {
                         return bind(node, {wanted.leaf, layer.first, rank / layer.second}, fresh);
                       });
  }

  bool enter_group(const topology::NodeRecord& node,
                   const std::vector<const TreeVectorGroup*>& above, std::size_t g,
                   std::vector<Bound>& fresh) {
    const std::vector<std::string> levels = levels_of(*above[g], g == 0 ? nullptr : above[g - 1]);
    return std::all_of(levels.begin(), levels.end(), [&](const std::string& level) {
      return bind(node, {above[g], level, -1}, fresh);
    });
  }

  bool bind(const topology::NodeRecord& node, const Bound& bound, std::vector<Bound>& fresh) {
    const std::optional<Path> at = path(node, std::get<1>(bound));
    if (!at) return false;
    const auto [known, added] = domain_.emplace(bound, *at);
    if (added) fresh.push_back(bound);
    return known->second == *at;
  }

  WantedList pods_;
  const TreeVector& vector_;
  const TreeVectorGang& gang_;
  std::map<std::string, Amounts> free_;
  std::map<const TreeVectorGroup*, std::int64_t> running_;
  std::map<Bound, Path> domain_;
  std::map<const TreeVectorGroup*, std::vector<std::string>> where_;  // by leaf group
  std::set<const TreeVectorGroup*> torn_;
};

/// Draws one world.
class Draw {
 public:
  explicit Draw(std::uint64_t seed) : random_(seed) {}

  TreeVector run() {
    TreeVector out;
    out.id = "drawn";
    out.choice = static_cast<solver::DomainChoice>(roll(0, 4));
    const int depth = roll(0, 3);
    const std::vector<std::string> labels{"block", "rack", "host"};
    out.levels.assign(labels.begin(), labels.begin() + depth);
    const int nodes = roll(1, 10), racks = roll(1, 4), blocks = roll(1, 2);
    for (int i = 0; i < nodes; ++i) out.nodes.push_back(node(i, roll(0, racks - 1), blocks, depth));
    // Equal hosts and equal groups are what the search does not try twice.
    const bool equal_hosts = roll(0, 2) == 0;
    for (topology::NodeRecord& each : out.nodes) {
      if (equal_hosts) each.capacity = each.allocatable = out.nodes[0].allocatable;
      each.labels.set(Symbol(TreeVector::kRow), Symbol(std::to_string(roll(0, 2))));
    }
    out.has_rows = rows_ = depth > 0 && roll(0, 4) == 0;
    if (roll(0, 4) == 0) out.gpu_quota = roll(0, 12);
    levels_ = out.levels;
    apart_ = !levels_.empty() && roll(0, 1) == 0;
    TreeVectorGang gang{"g", group(roll(1, 4), "g"), std::nullopt};
    for (const topology::NodeRecord& each : out.nodes) {
      const Amounts used = pod_of(roll(1, 2));
      if (roll(0, 2) == 0 && holds(each.allocatable, used))
        out.bound.push_back({each.name.str(), "", "", "", used, roll(0, 1) == 0});
    }
    out.gangs.push_back(std::move(gang));
    const TreeVector waiting = out;
    add_running(out.gangs[0].tree, out);
    // Pods that run may have left a required domain, but not the rules that keep groups apart.
    TreePlaces running;
    for (const TreeBound& bound : out.bound) {
      if (!bound.gang.empty()) running[bound.pod] = bound.node;
    }
    for (const std::string& rule : broken_rules(waiting, {{"g", running}})) {
      if (apart_ && rule != "minimum") out = waiting;
    }
    return out;
  }

 private:
  int roll(int low, int high) { return std::uniform_int_distribution<int>(low, high)(random_); }

  static Amounts pod_of(int gpus) {
    return {{topology::gpu_resource(), gpus},
            {topology::cpu_resource(), 1 + gpus % 3},
            {topology::pods_resource(), 1}};
  }

  topology::NodeRecord node(int number, int rack, int blocks, int depth) {
    topology::NodeRecord out;
    out.name = Symbol("n" + std::to_string(number));
    // Racks of two blocks may have equal names.
    const std::vector<std::pair<std::string, std::string>> labels{
        {"block", "b" + std::to_string(rack % blocks)},
        {"rack", "r" + std::to_string(roll(0, 3) == 0 ? 0 : rack)},
        {"host", out.name.str()}};
    for (int l = 0; l < depth; ++l) {
      if (roll(0, 15) == 0) continue;
      const auto& [key, value] = labels[static_cast<std::size_t>(l)];
      out.labels.set(Symbol(key), Symbol(value));
    }
    out.allocatable = {{topology::gpu_resource(), roll(0, 5)},
                       {topology::cpu_resource(), roll(2, 8)},
                       {topology::pods_resource(), roll(2, 6)}};
    out.capacity = out.allocatable;
    out.ready = true;
    return out;
  }

  TreeVectorGroup group(int depth, const std::string& name) {
    TreeVectorGroup out;
    out.name = name;
    in_rows_ = rows_ && roll(0, 2) == 0;
    if (!levels_.empty() && roll(0, 2) > 0) out.required = any_level();
    if (!levels_.empty() && roll(0, 3) == 0) out.preferred = any_level();
    if (apart_ && roll(0, 2) == 0) {
      out.exclusive = any_level();
      out.everyone = roll(0, 1) == 0;
    }
    if (depth == 1 || pods_ > 5) {
      add_pods(out);
      return out;
    }
    if (apart_ && roll(0, 1) == 0) {
      out.spread = any_level();
      out.most = roll(1, 2);
    }
    const int children = roll(1, 3);
    const bool equal = roll(0, 2) == 0;
    const std::mt19937_64 first = random_;
    const int before = pods_;
    for (int c = 0; c < children; ++c) {
      if (equal) random_ = first;
      out.children.push_back(
          group(roll(0, 3) == 0 ? 1 : depth - 1, name + "-" + std::to_string(c)));
    }
    if (roll(0, 3) == 0) out.min_pods = roll(0, pods_ - before);
    if (roll(0, 2) == 0) out.min_children = roll(0, children);
    return out;
  }

  std::string any_level() {
    if (in_rows_) return TreeVector::kRow;
    return levels_[static_cast<std::size_t>(roll(0, static_cast<int>(levels_.size()) - 1))];
  }

  void add_pods(TreeVectorGroup& out) {
    constexpr int kMostPods = 8;
    const bool sliced = !levels_.empty() && !in_rows_ && roll(0, 4) == 0;
    const int count = std::min(roll(0, sliced ? 7 : 3), kMostPods - pods_);
    const bool mixed = !sliced && roll(0, 1) == 0;
    if (sliced) out.slices = {{any_level(), roll(1, 4)}};
    if (sliced && out.slices[0].second == 4 && out.slices[0].first != levels_.back())
      out.slices.emplace_back(levels_.back(), 2);
    const int size = roll(1, 3);
    for (int i = 0; i < count; ++i) {
      out.pods.push_back({out.name + "." + std::to_string(i), pod_of(mixed ? roll(1, 4) : size)});
    }
    pods_ += count;
    out.min_pods = roll(0, 1) == 0 ? count : roll(0, count + (roll(0, 9) == 0 ? 1 : 0));
  }

  /// Some pods of the gang run already, wherever there was room.
  void add_running(TreeVectorGroup& group, TreeVector& out) {
    for (TreeVectorGroup& child : group.children) add_running(child, out);
    if (!group.is_leaf() || group.pods.empty() || !group.slices.empty() || roll(0, 4) > 0) return;
    const TreePod pod = group.pods.back();
    for (const topology::NodeRecord& node : out.nodes) {
      Amounts free = node.allocatable;
      for (const TreeBound& bound : out.bound) {
        if (bound.node == node.name.view()) free.subtract(bound.total);
      }
      if (!holds(free, pod.total)) continue;
      out.bound.push_back({node.name.str(), "g", group.name, pod.name, pod.total, false});
      group.pods.pop_back();
      return;
    }
  }

  std::mt19937_64 random_;
  std::vector<std::string> levels_;
  bool apart_ = false;                   // exclusive and spread groups
  bool rows_ = false, in_rows_ = false;  // there is a second topology; the group at hand names it
  int pods_ = 0;
};

}  // namespace

TreeVector draw_tree_world(std::uint64_t seed) { return Draw(seed).run(); }

bool tree_fits(const TreeVector& vector, const TreeVectorGang& gang) {
  return BruteForce(vector, gang).run();
}

}  // namespace tessera::test
