// SPDX-License-Identifier: Apache-2.0
// One to four nodes of an admitted gang are lost. Their pods are replaced if and only if some
// choice of nodes keeps the gang's rules, and no other pod moves. The oracle tries every choice.
// Otherwise an elastic gang may drop its last pods.
#include <gtest/gtest.h>

#include <cstdlib>
#include <functional>
#include <random>
#include <set>

#include "actors/engine/local_engine.h"
#include "tests/support/cluster_builder.h"
#include "tests/support/trees/tree_inventory.h"
#include "tests/support/trees/tree_oracle.h"

namespace tessera::test {
namespace {

using topology::Symbol;
/// By pod set and rank.
using PodHosts = std::vector<std::vector<std::string>>;
using KeepsRules = std::function<bool(const PodHosts&)>;

PodHosts pod_hosts(const core::Admission& admission) {
  PodHosts all;
  for (const core::PodSetAssignment& pod_set : admission.pod_sets) {
    all.emplace_back();
    for (const auto domain : pod_set.domains)
      all.back().insert(all.back().end(), static_cast<std::size_t>(domain.pods),
                        domain.values.back().str());
  }
  return all;
}

bool some_choice_holds(PodHosts& hosts, std::span<std::string* const> open,
                       const std::vector<std::string>& alive, const KeepsRules& holds) {
  if (open.empty()) return holds(hosts);
  return std::any_of(alive.begin(), alive.end(), [&](const std::string& host) {
    *open[0] = host;
    return some_choice_holds(hosts, open.subspan(1), alive, holds);
  });
}

struct Losses {
  int replaced = 0, failed = 0, of_several = 0;

  /// Admits the first workload, takes nodes from it in one of three ways, and checks the answer.
  void check(core::Inventory inventory, std::uint64_t seed, const KeepsRules& holds) {
    const auto workload = std::make_shared<const core::Workload>(inventory.workloads.at(0));
    inventory.workloads.clear();
    core::EngineOptions options;
    options.live = true;
    if (seed % 5 == 0) options.profile.replacement_place = config::ReplacementPlace::kAny;
    core::LocalEngine engine(std::make_shared<const core::Definitions>(inventory), options, {});
    engine.submit({core::Submit{workload}});
    engine.settle();
    if (engine.planner().worlds().live().empty()) return;
    const core::Admitted held = engine.planner().worlds().live().begin()->second;
    for (const core::PodSetAssignment& each : held.admission->pod_sets) {
      if (each.count > 0 && !each.names_hosts()) return;
    }
    const PodHosts before = pod_hosts(*held.admission);
    std::mt19937_64 random(seed);
    const std::set<std::string> lost = draw_lost(before, inventory, random);
    if (lost.empty()) return;

    std::vector<core::Input> inputs;
    core::Replace asked{held.gang, {}};
    std::vector<std::string> alive;
    for (topology::NodeRecord node : inventory.nodes) {
      if (!lost.contains(node.name.str())) {
        alive.push_back(node.name.str());
        continue;
      }
      asked.hosts.push_back(node.name);
      node.ready = false;
      if (seed % 3 == 1) inputs.emplace_back(core::NodeUpdate{node});
      if (seed % 3 == 2) inputs.emplace_back(core::NodeDelete{node.name});
    }
    inputs.emplace_back(asked);
    engine.submit(inputs);
    const core::Replacement found = engine.settle().at(0)->replacements.at(0);

    PodHosts tried = before;
    std::vector<std::string*> open;
    for (std::vector<std::string>& ranks : tried) {
      for (std::string& host : ranks) {
        if (lost.contains(host)) open.push_back(&host);
      }
    }
    ASSERT_EQ(found.admission != nullptr && found.dropped == 0,
              some_choice_holds(tried, open, alive, holds));
    ++(found.admission ? replaced : failed);
    if (!found.admission) return;
    of_several += lost.size() > 1 ? 1 : 0;
    EXPECT_EQ(found.admission->pods() + found.dropped, held.admission->pods());
    check_moves(before, pod_hosts(*found.admission), lost);
    EXPECT_TRUE(holds(pod_hosts(*found.admission)));
  }

 private:
  /// At most five pods are on them, which bounds the oracle. No pod without an assignment is.
  static std::set<std::string> draw_lost(const PodHosts& hosts, const core::Inventory& inventory,
                                         std::mt19937_64& random) {
    std::vector<std::string> all;
    for (const auto& ranks : hosts) all.insert(all.end(), ranks.begin(), ranks.end());
    std::set<std::string> lost;
    std::int64_t pods = 0;
    for (std::uint64_t i = 1 + random() % 4; i > 0 && !all.empty(); --i) {
      const std::string& host = all[random() % all.size()];
      const std::int64_t here = std::count(all.begin(), all.end(), host);
      const bool has_member =
          std::any_of(inventory.pods.begin(), inventory.pods.end(), [&](const auto& pod) {
            return pod.node.view() == host && !pod.name.starts_with("bound");
          });
      if (pods + here <= 5 && !has_member && lost.insert(host).second) pods += here;
    }
    return lost;
  }

  static void check_moves(const PodHosts& before, const PodHosts& after,
                          const std::set<std::string>& lost) {
    ASSERT_EQ(after.size(), before.size());
    for (std::size_t p = 0; p < before.size(); ++p) {
      ASSERT_LE(after[p].size(), before[p].size());
      for (std::size_t rank = 0; rank < after[p].size(); ++rank) {
        EXPECT_FALSE(lost.contains(after[p][rank]));
        EXPECT_TRUE(lost.contains(before[p][rank]) || after[p][rank] == before[p][rank]);
      }
    }
  }
};

/// Workers with or without slices, and with a leader, with another pod set, or alone.
class FlatLossWorld {
 public:
  explicit FlatLossWorld(std::uint64_t seed) : random_(seed) {
    for (int i = roll(4, 9); i > 0; --i) {
      const int rack = roll(0, 2);
      const std::string name = "h" + std::to_string(i), block = "b" + std::to_string(rack / 2);
      hosts_[name] = {block, block + "/r" + std::to_string(rack), roll(1, 4)};
      builder_.hosts(hosts_[name].rack + "/" + name + ":" + std::to_string(hosts_[name].gpus));
    }
    pod_sets_ = {draw_pod_set("workers")};
    if (const int other = roll(0, 2); other == 1) {
      pod_sets_.push_back(draw_pod_set("others"));
    } else if (const auto& asked = pod_sets_[0].topology; other == 2 && !asked.unconstrained) {
      solver::PodSet leader = pods("leader", 1, roll(1, 2));
      leader.topology = {asked.required, asked.preferred, {}, {}};
      leader.unit = pod_sets_[0].unit = "group";
      pod_sets_.insert(pod_sets_.begin(), leader);
    }
    builder_.workload("g", pod_sets_);
  }

  core::Inventory inventory() const { return builder_.build(); }

  bool holds(const PodHosts& all) const {
    std::map<std::string, std::int64_t> used;
    std::map<std::string, std::string> domains;  // by what must stay together
    const auto share = [&](const std::string& what, Symbol level, const std::string& host) {
      const Host& at = hosts_.at(host);
      const std::string& domain = level.view() == kBlock  ? at.block
                                  : level.view() == kRack ? at.rack
                                                          : host;
      return domains.emplace(what, domain).first->second == domain;
    };
    for (std::size_t p = 0; p < all.size(); ++p) {
      const solver::PodSet& own = pod_sets_[p];
      std::int64_t rank = 0;
      for (const std::string& host : all[p]) {
        if ((used[host] += own.request.get(topology::gpu_resource())) > hosts_.at(host).gpus)
          return false;
        if (own.topology.required &&
            !share(own.unit.empty() ? own.name : own.unit, *own.topology.required, host))
          return false;
        for (const auto& [level, size] : own.topology.layers) {
          if (!share(own.name + level.str() + std::to_string(rank / size), level, host))
            return false;
        }
        ++rank;
      }
    }
    return true;
  }

 private:
  int roll(int low, int high) { return std::uniform_int_distribution<>(low, high)(random_); }

  solver::PodSet draw_pod_set(const std::string& name) {
    solver::PodSet out = pods(name, roll(2, 6), roll(1, 2));
    const int level = roll(0, 3), slices = level == 0 ? 0 : roll(0, 3);
    if (level < 2) out.topology.required = Symbol(level == 0 ? kRack : kBlock);
    if (level == 2) out.topology.preferred = Symbol(kBlock);
    if (level == 3) out.topology.unconstrained = true;
    if (slices == 1) out.topology.layers = {{Symbol(kRack), roll(2, 3)}};
    if (slices == 2) out.topology.layers = {{Symbol(kHost), 2}};
    if (slices == 3) out.topology.layers = {{Symbol(kRack), 4}, {Symbol(kHost), 2}};
    if (slices > 0) out.count = out.topology.layers[0].size * roll(1, 2);
    return out;
  }

  struct Host {
    std::string block, rack;
    std::int64_t gpus = 0;
  };
  std::mt19937_64 random_;
  ClusterBuilder builder_;
  std::map<std::string, Host> hosts_;
  std::vector<solver::PodSet> pod_sets_;
};

std::uint64_t loss_worlds() { return std::getenv("TESSERA_SOAK") != nullptr ? 100'000 : 3'000; }

TEST(ReplacementOracle, SlicesAndGroupsOfFlatGangs) {
  Losses losses;
  for (std::uint64_t seed = 0; seed < loss_worlds() && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const FlatLossWorld world(seed);
    losses.check(world.inventory(), seed, [&](const PodHosts& all) { return world.holds(all); });
  }
  EXPECT_GT(std::min({losses.replaced, losses.failed, losses.of_several}), 100);
}

TEST(ReplacementOracle, GangTrees) {
  Losses losses;
  for (std::uint64_t seed = 0; seed < loss_worlds() && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    TreeVector vector = draw_tree_world(seed);
    for (TreeBound& bound : vector.bound) bound.repels = false;
    for (topology::NodeRecord& node : vector.nodes)
      node.labels.set(topology::hostname_label(), node.name);
    const core::Inventory inventory = inventory_of(vector);
    const solver::Gang& gang = inventory.workloads[0].gang;
    if (gang.pod_sets.empty()) continue;
    losses.check(inventory, seed, [&](const PodHosts& all) {
      TreePlaces places;
      for (std::size_t p = 0; p < all.size(); ++p) {
        for (std::size_t rank = 0; rank < all[p].size(); ++rank)
          places[gang.pod_sets[p].pods.at(rank)] = all[p][rank];
      }
      return broken_rules(vector, {{"g", places}}).empty();
    });
  }
  EXPECT_GT(std::min({losses.replaced, losses.failed, losses.of_several}), 30);
}

}  // namespace
}  // namespace tessera::test
