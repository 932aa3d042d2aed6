// SPDX-License-Identifier: Apache-2.0
#include "server/views/survey.h"

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>

#include "actors/engine/offline_scheduler.h"
#include "actors/queues/gang_profile.h"
#include "config/schema.h"
#include "model/reason.h"
#include "output/json/explanation_json.h"
#include "output/json/json_text.h"
#include "output/text/decision_text.h"
#include "output/text/explanation.h"
#include "output/text/preemption_text.h"
#include "output/text/replacement_text.h"
#include "output/text/state_text.h"
#include "output/text/summary.h"
#include "output/text/topology_census.h"
#include "server/api/item.h"
#include "server/api/item_table.h"
#include "server/objects/gang_update.h"
#include "server/views/drain_preview.h"
#include "server/views/kept_census.h"

namespace tessera::server {
namespace {

core::Workload workload_of(const core::WorkloadState& gang, std::int64_t now) {
  core::Workload workload = live::engine_workload(gang);
  if (workload.status.requeue_at > now)
    workload.status.backs_off = true;  // the engine has no clock
  return workload;
}

/// Its workloads are the gangs of the state, in their order.
core::Inventory inventory_of(const ClusterState& state, std::int64_t now) {
  core::Inventory inventory = *state.basis->definitions;
  inventory.nodes.reserve(state.nodes.size());
  for (const auto& node : state.nodes) inventory.nodes.push_back(*node);
  inventory.pods.pointers() = state.pods;
  for (const live::GangPtr& gang : state.gangs)
    inventory.workloads.push_back(workload_of(*gang, now));
  return inventory;
}

core::EngineOptions options_of(const ClusterState& state, std::int64_t now) {
  core::EngineOptions options;
  if (now != INT64_MAX) options.now = now;
  options.profile = state.basis->settings->profile_with_rules();
  options.fair_sharing = state.basis->settings->fair_sharing;
  options.fair_use = state.basis->settings->fair_use;
  options.past_use = state.use;
  options.budget_counts = state.budget_counts;
  options.solver_threads = 1;
  return options;
}

std::string profile_for_clients(const core::EngineOptions& options) {
  if (options.fair_use || !options.profile.gang_rules.empty()) return kCustomProfile;
  const config::Settings settings = config::built_in_settings();
  for (const config::Profile& each : settings.profiles) {
    if (options.fair_sharing.empty() && config::differences(each, options.profile).empty())
      return each.name == "default" ? "" : each.name;
  }
  return kCustomProfile;
}

/// The survey knows neither the promises of the live engine nor what makes it hold back admissions.
/// It takes the nodes that other pods close to a gang to be closed for good.
bool contradicts(const core::Decision& decision, const core::WorkloadState& gang) {
  if (gang.reason == core::Reason::kNone) return false;
  if (gang.facts.awaits_pods || gang.facts.obstacle != core::Reason::kNone) return true;
  return decision.outcome == core::Outcome::kPlaced ||
         (decision.reason == core::Reason::kPreempting) !=
             (gang.reason == core::Reason::kPreempting);
}

bool affects_others(const core::WorkloadState& gang) {
  return gang.starts_at != INT64_MIN || gang.reason == core::Reason::kPreempting;
}

/// Such a gang has victims, and may keep the quota for them from the later gangs of its queue.
bool may_keep_quota(const core::WorkloadState& gang) {
  return gang.reason == core::Reason::kPatience || gang.reason == core::Reason::kQuotaKept;
}

bool names_other_workloads(const core::Decision& decision) {
  return decision.preemption || decision.reason == core::Reason::kReserved ||
         decision.reason == core::Reason::kQuotaKept ||
         decision.reason == core::Reason::kBehindHead;
}

output::WaitRecord wait_record(const core::WorkloadState& gang, const config::Profile& profile) {
  const core::Reason reason = api::recorded_reason(gang);
  output::WaitRecord record{.workload = gang.workload->key(),
                            .origin = gang.workload->origin.display(),
                            .reason = api::reason_of(gang),
                            .message = std::string(core::reason_meaning(reason)),
                            .profile = core::profile_of(*gang.workload, profile).name,
                            .cluster_queue = gang.cluster_queue};
  if (reason == core::Reason::kInvalid) record.outcome = core::Outcome::kInvalid;
  if (!gang.workload->gang.pod_sets.empty()) record.pod_set = gang.workload->gang.pod_sets[0].name;
  if (!gang.message.empty()) record.message += ": " + gang.message;
  if (gang.facts.obstacle == core::Reason::kAffinity)
    record.message += "; other pods keep it away from some nodes";
  record.predecessor = gang.predecessor;
  if (gang.predecessor) record.message += ". " + output::predecessor_text(*gang.predecessor);
  return record;
}

/// Returns null unless a lost node keeps the gang from running.
const char* repair_state(const core::WorkloadState& gang, const config::Profile& profile) {
  if (gang.finished()) return nullptr;
  if (gang.in_repair && live::engine_form(gang)->has_protected_size(profile.protected_gpus))
    return "Recovering";
  const bool lacks_nodes =
      gang.admission && (gang.admission->has_open_slots() || !live::lost_hosts(gang).empty());
  return lacks_nodes ? "Damaged" : nullptr;
}

/// Returns the status text for a gang that is not waiting to be scheduled.
std::string held_text(const core::OfflineScheduler& engine, std::size_t position, bool json) {
  const core::Workload& workload = engine.workload(position);
  const std::string message = output::state_text(engine.inventory(), position, true);
  if (!json)
    return workload.origin.display() + " " + message + "\n" +
           output::broken_line(engine.inventory(), position, 0);
  return output::explanation_line(engine, position, message);
}

}  // namespace

struct Survey::Planned {
  Planned(const ClusterState& state, std::int64_t now)
      : inventory(std::make_shared<core::LiveInventory>(inventory_of(state, now))),
        engine(inventory, options_of(state, now)) {
    for (std::size_t i = 0; i < state.gangs.size(); ++i) add(i, state.gangs[i]);
  }

  void add(std::size_t position, const live::GangPtr& gang) {
    if (gang->waits()) waiting.emplace(position, gang);
    if (repair_state(*gang, engine.profile()) != nullptr)
      in_repair.emplace(gang->workload->key(), gang);
  }

  /// Plans all waiting gangs. The last plan stays if it has the answer for those asked about.
  void plan_all(const std::set<std::size_t>& asked) {
    if (has_answers(asked)) return;
    // Gangs of one shape share their search and its result, so all or none of them must search.
    const auto likeness = [](const core::WorkloadState& gang) {
      return std::pair(std::string_view(gang.cluster_queue), gang.workload->total_gpus());
    };
    std::set<std::pair<std::string_view, std::int64_t>> searching;
    asked_queues.clear();
    for (const std::size_t position : asked)
      asked_queues.insert(waiting.at(position)->cluster_queue);
    for (const auto& [position, gang] : waiting) {
      const bool keeps_quota = may_keep_quota(*gang) && asked_queues.contains(gang->cluster_queue);
      if (asked.contains(position) || affects_others(*gang) || keeps_quota)
        searching.insert(likeness(*gang));
    }
    const bool needs_all = engine.profile().rounds == config::Rounds::kKueue;
    sparing.clear();
    for (const auto& [position, gang] : waiting) {
      if (!needs_all && !searching.contains(likeness(*gang))) sparing.insert(position);
    }
    plan(backlog());
    has_all = true;
  }

  /// Plans all waiting gangs, and searches for those whose reason says that they have victims.
  void plan_for_reasons() {
    std::set<std::size_t> asked;
    for (const auto& [position, gang] : waiting) {
      if (gang->reason == core::Reason::kPatience || gang->reason == core::Reason::kLocality ||
          gang->reason == core::Reason::kQuotaKept)
        asked.insert(position);
    }
    plan_all(asked);
  }

  void plan_one(std::size_t asked) {
    if (has_answers({asked})) return;
    const auto may_keep_its_quota = [&](const auto& each) {
      return may_keep_quota(*each.second) &&
             each.second->cluster_queue == waiting.at(asked)->cluster_queue;
    };
    if (!engine.stands_alone(asked) || may_reserve() ||
        std::ranges::any_of(waiting, may_keep_its_quota))
      return plan_all({asked});
    sparing.clear();
    plan({asked});
  }

  bool has_answers(const std::set<std::size_t>& asked) const {
    return has_all && std::ranges::all_of(asked, [&](std::size_t each) {
             return !sparing.contains(each) &&
                    asked_queues.contains(waiting.at(each)->cluster_queue);
           });
  }

  void plan(const std::vector<std::size_t>& positions) {
    is_counted = is_counted && !may_reserve();  // a plan ends the reservations
    take_plan_back();
    decisions = engine.run(positions, sparing);
    engine.suppose_waiting(backlog());
  }

  std::vector<std::size_t> backlog() const {
    std::vector<std::size_t> positions;
    positions.reserve(waiting.size());
    for (const auto& each : waiting) positions.push_back(each.first);
    return positions;
  }

  bool may_reserve() const { return engine.may_reserve(backlog()); }

  std::optional<Summary> summary_of(const core::Decision& decision) const {
    const core::WorkloadState& gang = *waiting.at(decision.workload);
    const bool never_fits = decision.outcome == core::Outcome::kNever;
    const bool is_unevaluated = gang.reason == core::Reason::kNone && !never_fits;
    if (is_unevaluated || contradicts(decision, gang)) return std::nullopt;
    return Summary{decision.reason, never_fits};
  }

  /// Testing the remedies uses up the plan.
  core::Evidence evidence_of(const core::Decision& decision) {
    has_all = false;
    is_counted = is_counted && !may_reserve();
    return engine.explain(decision, core::Depth::kRemedies);
  }

  /// Null: it was not evaluated.
  const core::Decision* decision_of(std::size_t position) {
    plan_one(position);
    const auto found =
        std::find_if(decisions.begin(), decisions.end(),
                     [&](const core::Decision& each) { return each.workload == position; });
    return found == decisions.end() ? nullptr : &*found;
  }

  /// The engine is as the state says again.
  void take_plan_back() {
    if (!decisions.empty()) engine.follow({});
    decisions.clear();
    has_all = false;
  }

  const std::vector<output::Census>& counted_censuses() {
    if (std::exchange(has_censuses, true)) return censuses.all();
    take_plan_back();
    censuses.count();
    return censuses.all();
  }

  std::shared_ptr<core::LiveInventory> inventory;
  core::OfflineScheduler engine;
  std::map<std::size_t, live::GangPtr> waiting;  // by position
  /// The keys are names, because a test of a remedy gives admitted gangs new positions.
  std::map<std::string, live::GangPtr> in_repair;
  std::vector<core::Decision> decisions;
  std::set<std::size_t> sparing;       // These gangs have searched for no victims in `decisions`.
  std::set<std::string> asked_queues;  // Their patient gangs have.
  bool has_all = false;                // `decisions` are those of all waiting gangs
  KeptCensus censuses{engine};
  std::vector<output::HostUse> uses;
  bool has_censuses = false, is_counted = false;  // They are up to date; and `uses` too.
};

Survey::Survey(const ClusterState& state, std::int64_t now)
    : seq_(state.seq), planned_(std::make_unique<Planned>(state, now)) {}

Survey::~Survey() = default;

bool Survey::follow(const StateChanges& changes, std::int64_t now) {
  seq_ = changes.seq;
  planned_->engine.suppose_time(now);
  // The time moves reservations.
  if (planned_->may_reserve()) planned_->has_all = planned_->is_counted = false;
  if (changes.budget_counts != planned_->engine.options().budget_counts) {
    planned_->engine.suppose_budgets(changes.budget_counts);
    planned_->has_all = false;
  }
  if (changes.gangs.empty() && changes.pods.empty() && changes.nodes.empty()) return true;
  const auto& positions = planned_->inventory->workloads();
  core::InventoryChanges records;
  for (const auto& [name, node] : changes.nodes) {
    if (!node) return false;
    if (const auto known = planned_->inventory->find_node(name.view()))
      planned_->censuses.note(*known, *node);
    records.nodes.push_back(*node);
  }
  for (const auto& [key, gang] : changes.gangs) {
    if (positions.contains(key)) planned_->waiting.erase(positions.at(key));
    planned_->in_repair.erase(key);
    records.workloads[key] = gang ? std::optional(workload_of(*gang, now)) : std::nullopt;
  }
  for (const auto& [key, pod] : changes.pods)
    records.pods[key] = pod ? std::optional(*pod) : std::nullopt;
  if (!planned_->engine.follow(records)) return false;
  planned_->engine.suppose_use(changes.use);
  for (const auto& [key, gang] : changes.gangs) {
    if (gang) planned_->add(positions.at(key), gang);
  }
  planned_->decisions.clear();
  planned_->has_all = planned_->has_censuses = planned_->is_counted = false;
  return true;
}

api::Answer<std::string> Survey::explain(const std::string& key, bool json, std::int64_t now) {
  const auto found = planned_->inventory->workloads().find(key);
  if (found == planned_->inventory->workloads().end())
    return api::refuse(404, "workload " + key + " not found");
  core::OfflineScheduler& engine = planned_->engine;
  const std::size_t position = found->second;
  if (!planned_->waiting.contains(position)) return held_text(engine, position, json);
  const core::Decision* decision = planned_->decision_of(position);
  if (decision == nullptr) return api::refuse(404, "workload " + key + " was not evaluated");
  if (const core::WorkloadState& gang = *planned_->waiting.at(position);
      contradicts(*decision, gang)) {
    const core::Competition others = engine.competition(position);
    const output::WaitRecord record = wait_record(gang, engine.profile());
    return json ? output::json_line(output::explanation_json(record, others))
                : output::explanation_text(record, others);
  }
  const core::Evidence evidence = planned_->evidence_of(*decision);
  return json ? output::explanation_line(engine, *decision, evidence)
              : output::explanation_text(engine, *decision, evidence,
                                         {.now_seconds = now / config::kNanosPerSecond});
}

nlohmann::ordered_json Survey::brief_explanation(const std::string& key) {
  const auto found = planned_->inventory->workloads().find(key);
  if (found == planned_->inventory->workloads().end() || !planned_->waiting.contains(found->second))
    return nullptr;
  const core::Decision* decision = planned_->decision_of(found->second);
  if (decision == nullptr || contradicts(*decision, *planned_->waiting.at(found->second)))
    return nullptr;
  return output::brief_explanation_json(planned_->engine, *decision,
                                        planned_->evidence_of(*decision));
}

void Survey::count_hosts() {
  Planned& own = *planned_;
  if (std::exchange(own.is_counted, true)) return;
  own.take_plan_back();
  own.counted_censuses();
  if (own.may_reserve()) own.engine.reserve_for(own.backlog());
  own.uses = output::host_uses(own.engine);
}

std::optional<nlohmann::ordered_json> Survey::map(const output::MapScope& scope) {
  count_hosts();
  auto map = output::map_json(planned_->engine, planned_->censuses.all(), planned_->uses, scope);
  if (!map) return map;
  (*map)["waitingWorkloads"] = planned_->waiting.size();
  nlohmann::ordered_json& repairs = (*map)["repairs"] = nlohmann::ordered_json::array();
  for (const auto& [key, gang] : planned_->in_repair) {
    repairs.push_back({{"workload", key},
                       {"origin", gang->workload->origin.display()},
                       {"state", repair_state(*gang, planned_->engine.profile())}});
  }
  return map;
}

Summaries Survey::summarize(const std::set<std::string>& keys) {
  core::OfflineScheduler& engine = planned_->engine;
  std::set<std::size_t> asked;
  for (const auto& [position, gang] : planned_->waiting) {
    if (gang->reason != core::Reason::kNone && keys.contains(gang->workload->key()))
      asked.insert(position);
  }
  planned_->plan_all(asked);
  const std::string profile = profile_for_clients(engine.options());
  Summaries out;
  for (const core::Decision& decision : planned_->decisions) {
    const std::string key = engine.workload(decision.workload).key();
    if (!keys.contains(key)) continue;
    Summary& summary = out[key] = planned_->summary_of(decision).value_or(Summary());
    summary.profile = profile;
    if (summary.reason != core::Reason::kNone && !names_other_workloads(decision))
      summary.text =
          output::summary(engine, decision, engine.explain(decision, core::Depth::kReason))[0];
  }
  return out;
}

Summaries Survey::reasons() {
  Summaries out;
  if (planned_->waiting.empty()) return out;
  planned_->plan_for_reasons();
  for (const core::Decision& decision : planned_->decisions) {
    if (const auto summary = planned_->summary_of(decision))
      out.emplace(planned_->engine.workload(decision.workload).key(), *summary);
  }
  return out;
}

QueuePositions Survey::positions() {
  planned_->plan_for_reasons();
  const std::vector<std::size_t> waiting = planned_->backlog();
  const std::vector<core::QueuePosition> all = planned_->engine.positions(waiting);
  QueuePositions out;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i].position > 0) out.emplace(planned_->engine.workload(waiting[i]).key(), all[i]);
  }
  return out;
}

std::vector<FreeRoom> Survey::free_room() {
  std::vector<FreeRoom> out;
  for (const output::Census& census : planned_->counted_censuses()) {
    for (const output::Domain& domain : census.levels[census.rack_level].domains)
      out.push_back({census.topology.name, domain.name, domain.whole, domain.starts});
  }
  return out;
}

api::Answer<std::string> Survey::preview_drain(const DrainQuestion& question) {
  Planned& own = *planned_;
  return named_nodes(
             *own.inventory,
             question.objects, [&]() -> const auto& { return own.counted_censuses(); })
      .transform([&](const DrainedNodes& nodes) {
        return drain_preview(*own.inventory, own.engine, nodes, question.evict);
      });
}

}  // namespace tessera::server
