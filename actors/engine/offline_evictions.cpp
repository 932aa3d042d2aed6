// SPDX-License-Identifier: Apache-2.0
#include "actors/engine/offline_evictions.h"

#include <algorithm>

#include "model/codec/record_text.h"
#include "model/grown.h"
#include "model/withdrawals.h"

namespace tessera::core {
namespace {

/// Who holds what, and who is being evicted.
std::size_t holdings_hash(const LocalEngine& engine) {
  std::size_t sum = 0;
  for (const auto& [gang, held] : engine.planner().worlds().live()) {
    const bool evicting = engine.cycle().look().preemptions.evicting.contains(gang);
    sum += std::hash<std::string>()(text(gang) + (evicting ? "-" : "+") +
                                    text_of_value(*held.admission));
  }
  return sum;
}

std::string path_of(const Ledger& ledger, const std::string& queue) {
  std::string path;
  for (std::optional<QuotaNode> at = ledger.queue(queue); at; at = ledger.parent(*at))
    path.insert(0, "/" + ledger.name(*at));
  return path;
}

void add_instant(LocalEngine& engine, OfflineRun& run) {
  const CycleRecords all = engine.settle(), kept = without_withdrawn(all);
  std::vector<LocalEngine::Placed> placed = engine.take_placed();
  auto next = placed.begin();  // They are in the order of the admissions.
  for (std::size_t r = 0; r < all.size(); ++r) {
    auto stays = kept[r]->admitted.begin();
    for (const Admitted& each : all[r]->admitted) {
      LocalEngine::Placed& own = *next++;
      if (stays == kept[r]->admitted.end() || stays->admission != each.admission) continue;
      run.placed.push_back(std::move(own));
      ++stays;
    }
  }
  run.records.insert(run.records.end(), kept.begin(), kept.end());
}

}  // namespace

/// Equal holdings may come with other states of the queues, so only their third time ends the run.
OfflineRun settle_run(LocalEngine& engine) {
  OfflineRun run;
  std::map<std::size_t, std::vector<int>> seen;
  for (int pass = 1;; ++pass) {
    add_instant(engine, run);
    run.passes.resize(run.records.size(), pass);
    if (!engine.planner().options().ends_evictions) return run;
    const auto& evicting = engine.cycle().look().preemptions.evicting;
    if (evicting.empty()) break;
    if (!engine.planner().options().profile.hold) {
      std::vector<int>& rounds = seen[holdings_hash(engine)];
      rounds.push_back(static_cast<int>(engine.counters().cycles));
      if (rounds.size() == 3) {
        run.repeats = {rounds[1] + 1, rounds[2]};
        engine.stop_planning();
      }
    }
    std::multimap<std::string, GangId> by_name;
    for (const auto& [gang, by] : evicting)
      by_name.emplace(engine.cycle().look().gangs.find(gang)->workload->key(), gang);
    const auto& shedding = engine.cycle().look().preemptions.shedding;
    std::erase_if(run.placed, [&](const auto& each) {
      return evicting.contains(each.gang) && !shedding.contains(each.gang);
    });
    std::vector<Input> ends;
    for (const auto& [name, gang] : by_name)
      ends.push_back(shedding.contains(gang) ? Input(PodsGone{gang}) : Evict{gang});
    engine.submit(std::move(ends));
  }
  engine.stop_planning();
  return run;
}

std::vector<Eviction> evictions_of(const OfflineRun& run, const Positions& positions,
                                   const Ledger& ledger, std::int64_t now) {
  std::vector<Eviction> all;
  std::set<std::tuple<int, GangId, GangId>> told;  // pass, preemptor, victim
  std::set<GangId> chosen;
  for (std::size_t r = 0; r < run.records.size(); ++r) {
    for (const GangId gang : run.records[r]->evicted) chosen.erase(gang);
    for (const RefusedWorkload& refused : run.records[r]->refused) {
      if (!refused.preemption) continue;
      for (const Victim& victim : refused.preemption->victims) {
        const Admitted& held = victim.held;
        if (!told.emplace(run.passes[r], refused.gang, held.gang).second) continue;
        const bool already = victim.already && !chosen.contains(held.gang);
        if (!already) chosen.insert(held.gang);
        all.push_back(
            {positions.at(held.gang), positions.at(refused.gang), held.admission->cluster_queue,
             path_of(ledger, held.admission->cluster_queue), path_of(ledger, refused.cluster_queue),
             victim.reason, refused.round ? refused.round->round : run.passes[r], already,
             !victim.already, victim.lost().admission->pods(), victim.lost().gpus(),
             held.since == INT64_MAX
                 ? -1
                 : std::max<std::int64_t>(0, topology::saturating_sub(now, held.since))});
        if (victim.shed)
          all.back().keeps = std::make_shared<Admission>(unmerged(*held.admission, *victim.shed));
      }
    }
  }
  // Positions are in the order of names.
  std::sort(all.begin(), all.end(), [](const Eviction& a, const Eviction& b) {
    return std::tie(a.round, a.by, a.victim) < std::tie(b.round, b.by, b.victim);
  });
  return all;
}

std::int64_t latest_time(const Inventory& inventory) {
  std::int64_t latest = 0;
  for (const Workload& each : inventory.workloads)
    latest = std::max({latest, each.made, each.status.admitted_at});
  return latest;
}

}  // namespace tessera::core
