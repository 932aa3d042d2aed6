// SPDX-License-Identifier: Apache-2.0
// Random lives of services with rules about their siblings, beside other gangs, preemption,
// reservations, failing nodes and restarts of the engine. The verifier reads only the records of
// the cycles, and shares no code with the planner.
#include <gmock/gmock.h>

#include <map>
#include <random>
#include <set>

#include "actors/engine/local_engine.h"
#include "config/settings.h"
#include "tests/support/cluster_builder.h"
#include "tests/support/soak.h"

namespace tessera::core::sibling_oracle_test {
namespace {

using Kind = SiblingRule::Kind;
using Counts = std::map<std::string, std::int64_t>;
constexpr std::int64_t kSecond = 1'000'000'000;
constexpr int kRacks = 4, kHosts = 4, kServices = 3;

struct Service {
  Kind kind = Kind::kShare;
  bool is_required = true;
  std::int64_t percent = 0, max_skew = 0, pods = 1;

  bool allows(const std::string& rack, Counts siblings) const {
    std::int64_t all = 0, fewest = INT64_MAX;
    for (int r = 0; r < kRacks; ++r) {
      all += siblings[std::to_string(r)];
      fewest = std::min(fewest, siblings[std::to_string(r)]);
    }
    if (kind == Kind::kShare) return 100 * siblings[rack] <= percent * all;
    if (kind == Kind::kSkew) return siblings[rack] + 1 - fewest <= max_skew;
    if (kind == Kind::kApart) return siblings[rack] == 0;
    return all == 0 || siblings[rack] > 0;
  }
};

struct Gang {
  Workload workload;
  int service = -1;
  GangId id = kNoGang;
  std::shared_ptr<const Admission> held = {};
  bool is_ending = false;
  std::string promised_rack = {};  // The records do not say when a promise lapses.
};

/// The host "2-3" is the fourth of rack "2".
std::vector<std::string> hosts_of(const Admission& admission) {
  std::vector<std::string> hosts;
  for (const auto domain : admission.pod_sets[0].domains)
    hosts.push_back(domain.values.back().str());
  return hosts;
}

std::string rack_of(const Admission& admission) { return hosts_of(admission)[0].substr(0, 1); }

class World {
 public:
  /// With `is_planted`, the engine does not get the rules.
  World(std::uint64_t seed, const std::string& profile, bool is_planted, Counts& seen)
      : random_(seed), is_planted_(is_planted), seen_(seen) {
    options_.profile = *config::built_in_settings().find_profile(profile);
    options_.live = true;
    test::ClusterBuilder builder;
    for (int n = 0; n < kRacks * kHosts; ++n) {
      const std::string rack = std::to_string(n / kHosts);
      builder.hosts("b/" + rack + "/" + rack + "-" + std::to_string(n % kHosts) + ":4");
    }
    builder.flavor("f");
    builder.queue("q", {"f"}, 4L * kRacks * kHosts).preemption.within_queue =
        PreemptionPolicy::Whom::kLowerPriority;
    inventory_ = builder.build();
    for (int i = 0; i < kServices; ++i) {
      const auto kind = static_cast<Kind>(below(4));
      services_.push_back({kind, below(4) > 0, 25 + 10 * below(4), 1 + below(2),
                           kind == Kind::kSkew ? 1 : 1 + below(2)});
    }
    start_engine();
  }

  /// Returns the first fault, or an empty text.
  std::string play() {
    for (int step = 0; step < 120 && fault_.empty(); ++step) {
      const std::int64_t event = below(100);
      if (event < 45) submit(event < 33 ? static_cast<int>(below(kServices)) : -1);
      if (event >= 45 && event < 62) finish();
      if (event >= 62 && event < 80) end_evictions();
      if (event >= 80 && event < 88) flip_node();
      if (event >= 88 && event < 97) tell({Advance{now_ += below(7200) * kSecond}});
      if (event >= 97) fail_over();
      if (!options_.profile.backfill) check_sleepers();
    }
    return fault_;
  }

 private:
  std::int64_t below(std::int64_t limit) {
    return static_cast<std::int64_t>(random_() % static_cast<std::uint64_t>(limit));
  }

  void start_engine() {
    engine_ = std::make_unique<LocalEngine>(
        std::make_shared<const Definitions>(std::make_shared<const Inventory>(inventory_)),
        options_, CycleLimits{});
  }

  void submit(int service) {
    const std::string name = "g" + std::to_string(++submitted_);
    const Service* own = service < 0 ? nullptr : &services_[static_cast<std::size_t>(service)];
    const solver::PodSet pods = test::pods("main", own ? own->pods : 1 + below(kHosts), 4);
    Workload workload = test::ClusterBuilder().workload(name, {test::required(pods, test::kRack)});
    workload.created = submitted_;
    workload.priority = below(3);
    if (below(2) == 0) workload.limit = (1 + below(20)) * 3600 * kSecond;
    if (own != nullptr) {
      const std::string app = std::to_string(service);
      workload.labels.of_pods = topology::AskedText("app=" + app + "\n");
      SiblingRule rule{own->kind, own->is_required, Symbol(test::kRack)};
      rule.selector = {
          {topology::AskedText("app"), topology::LabelOperator::kIn, {topology::AskedText(app)}}};
      rule.share = own->percent * kWholeShare / 100;
      rule.max_skew = own->max_skew;
      if (!is_planted_) workload.sibling_rules = {rule};
    }
    gangs_[name] = {workload, service};
    tell({Submit{std::make_shared<const Workload>(workload)}});
  }

  void finish() {
    if (gangs_.empty()) return;
    const auto gang = std::next(gangs_.begin(), below(std::ssize(gangs_)));
    const GangId id = gang->second.id;
    gangs_.erase(gang);
    tell({Finish{id}});
  }

  void end_evictions() {
    for (auto& [name, gang] : gangs_) {
      if (gang.is_ending && below(4) > 0) tell({PodsGone{gang.id}});
    }
  }

  void flip_node() {
    auto node = std::next(inventory_.nodes.begin(), below(std::ssize(inventory_.nodes)));
    const auto down = std::find_if(inventory_.nodes.begin(), inventory_.nodes.end(),
                                   [](const auto& each) { return !each.ready; });
    if (down != inventory_.nodes.end() && below(2) == 0) node = down;
    node->ready = !node->ready;
    std::vector<Input> inputs{NodeUpdate{*node}};
    for (const auto& [name, gang] : gangs_) {
      if (node->ready || !gang.held || gang.is_ending) continue;
      const std::vector<std::string> hosts = hosts_of(*gang.held);
      if (std::count(hosts.begin(), hosts.end(), node->name.str()) > 0)
        inputs.emplace_back(Replace{gang.id, {node->name}});
    }
    tell(std::move(inputs));
  }

  /// The new engine knows only the admissions. The pods of the victims have ended by then.
  void fail_over() {
    start_engine();
    std::vector<Input> inputs{Advance{now_}};
    for (auto& [name, gang] : gangs_) {
      gang = {gang.workload, gang.service, kNoGang, gang.is_ending ? nullptr : gang.held};
      auto workload = std::make_shared<Workload>(gang.workload);
      if (gang.held) workload->status.admission = *gang.held;
      if (gang.held) workload->status.admitted_at = now_;
      inputs.emplace_back(Submit{workload, kNoGang, gang.held != nullptr});
    }
    std::stable_partition(inputs.begin(), inputs.end(), [](const Input& each) {
      return !std::holds_alternative<Submit>(each) || std::get<Submit>(each).holds;
    });
    tell(std::move(inputs));
    ++seen_["failover"];
  }

  void tell(std::vector<Input> inputs) {
    engine_->submit(std::move(inputs));
    for (const auto& record : engine_->settle()) follow(*record);
  }

  Gang& gang_of(GangId id) {
    for (auto& [name, gang] : gangs_) {
      if (gang.id == id) return gang;
    }
    return finished_;
  }

  void follow(const CycleRecord& record) {
    for (const Submitted& each : record.submitted()) gangs_.at(each.workload->name).id = each.gang;
    for (const LifeChange& each : record.changes) {
      const bool is_evicted =
          each.kind == LifeChange::Kind::kEvicting && each.reason != EvictionReason::kPreempted;
      if (is_evicted || each.kind == LifeChange::Kind::kSpared)
        gang_of(each.gang).is_ending = is_evicted;
    }
    std::set<GangId> released(record.evicted.begin(), record.evicted.end());
    for (const RefusedWorkload& refused : record.refused) {
      if (!refused.preemption) continue;
      for (const Withdrawal& each : refused.preemption->withdrawals) released.erase(each.gang);
    }
    for (const GangId id : released) {
      gang_of(id).held = nullptr;
      gang_of(id).is_ending = false;
    }
    for (const Replacement& each : record.replacements) {
      if (each.admission) place(gang_of(each.gang), each.admission, "repair");
    }
    for (std::size_t i = 0; i <= record.admitted.size(); ++i) {
      for (const RefusedWorkload& each : record.refused) {
        if (std::min<std::size_t>(each.placed_before, record.admitted.size()) == i) follow(each);
      }
      if (i < record.admitted.size())
        place(gang_of(record.admitted[i].gang), record.admitted[i].admission, "admission");
    }
  }

  void follow(const RefusedWorkload& refused) {
    Gang& gang = gang_of(refused.gang);
    if (refused.reason == Reason::kReserved && gang.service >= 0) ++seen_["reservation"];
    if (refused.reason == Reason::kSpread) ++seen_["wait"];
    if (!refused.preemption) return;
    const std::string rack = rack_of(refused.preemption->promise->admission);
    check(gang, rack, "preemption");
    gang.promised_rack = rack;
    for (const Victim& victim : refused.preemption->victims) {
      gang_of(victim.held.gang).is_ending = true;
      if (victim.promise)
        gang_of(victim.held.gang).promised_rack = rack_of(victim.promise->admission);
    }
    for (const Withdrawal& each : refused.preemption->withdrawals)
      gang_of(each.gang).held = nullptr;
  }

  void place(Gang& gang, const std::shared_ptr<const Admission>& admission, const char* event) {
    check(gang, rack_of(*admission), event);
    gang.held = admission;
    gang.is_ending = false;
    gang.promised_rack.clear();
  }

  /// A rule is checked when room is promised, and a gang may keep the rack that it has. Only
  /// anti-affinity must hold again at the start.
  void check(const Gang& gang, const std::string& rack, const char* event) {
    if (gang.service < 0) return;
    const Service& service = services_[static_cast<std::size_t>(gang.service)];
    if (!service.is_required) return;
    ++seen_[event];
    const bool has_rack = gang.promised_rack == rack || (gang.held && rack_of(*gang.held) == rack);
    if (has_rack && service.kind != Kind::kApart) return;
    const auto is_allowed = [&](const Counts& each) { return service.allows(rack, each); };
    const std::vector<Counts> possible = possible_siblings(gang);
    if (std::none_of(possible.begin(), possible.end(), is_allowed) && fault_.empty())
      fault_ = std::string(event) + " of " + gang.workload.name + " in rack " + rack;
  }

  /// Returns the counts with each subset of the promises.
  std::vector<Counts> possible_siblings(const Gang& of) const {
    std::vector<Counts> all(1);
    for (const auto& [name, gang] : gangs_) {
      if (&gang == &of || gang.service != of.service) continue;
      const bool runs = gang.held && !gang.is_ending;
      for (std::size_t i = all.size(); i-- > 0;) {
        if (runs) ++all[i][rack_of(*gang.held)];
        if (!runs && !gang.promised_rack.empty()) ++all.emplace_back(all[i])[gang.promised_rack];
      }
    }
    return all;
  }

  /// No replica waits while a rack that it may use has room.
  void check_sleepers() {
    std::set<std::string> free;
    for (const topology::NodeRecord& node : inventory_.nodes) {
      if (node.ready) free.insert(node.name.str());
    }
    for (const auto& [name, gang] : gangs_) {
      if (gang.is_ending || !gang.promised_rack.empty()) return;
      for (const std::string& host : gang.held ? hosts_of(*gang.held) : std::vector<std::string>())
        free.erase(host);
    }
    Counts room;
    for (const std::string& host : free) ++room[host.substr(0, 1)];
    for (const auto& [name, gang] : gangs_) {
      if (gang.held || gang.service < 0) continue;
      const Service& service = services_[static_cast<std::size_t>(gang.service)];
      for (const auto& [rack, hosts] : room) {
        const bool may_start =
            !service.is_required || service.allows(rack, possible_siblings(gang)[0]);
        if (may_start && hosts >= service.pods && fault_.empty())
          fault_ = name + " waits beside rack " + rack;
      }
    }
  }

  std::mt19937_64 random_;
  bool is_planted_;
  Counts& seen_;
  EngineOptions options_;
  Inventory inventory_;
  std::unique_ptr<LocalEngine> engine_;
  std::vector<Service> services_;
  std::map<std::string, Gang> gangs_;
  Gang finished_;
  std::int64_t submitted_ = 0, now_ = 0;
  std::string fault_;
};

TEST(SiblingOracle, EachRequiredRuleHoldsAndNoReplicaWaitsInVain) {
  Counts seen;
  for (const char* profile : {"default", "general", "backfill", "kueue-0.19"}) {
    for (std::uint64_t seed = 1; seed <= test::soaked(300U, 20U); ++seed)
      EXPECT_EQ(World(seed, profile, false, seen).play(), "") << profile << ", seed " << seed;
  }
  for (const char* event : {"admission", "preemption", "reservation", "repair", "failover", "wait"})
    EXPECT_GT(seen[event], test::soaked(20, 1)) << event;
}

TEST(SiblingOracle, FindsAnEngineThatIgnoresTheRules) {
  Counts seen;
  int found = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed)
    found += World(seed, "default", true, seen).play().empty() ? 0 : 1;
  EXPECT_GT(found, 15);
}

}  // namespace
}  // namespace tessera::core::sibling_oracle_test
