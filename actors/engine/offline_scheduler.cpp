// SPDX-License-Identifier: Apache-2.0
#include "actors/engine/offline_scheduler.h"

#include <algorithm>
#include <map>
#include <unordered_set>

#include "actors/engine/admitted_changes.h"
#include "actors/engine/local_engine.h"
#include "actors/engine/rehearsal.h"
#include "actors/engine/report.h"
#include "actors/explain/competition.h"
#include "actors/explain/ending.h"
#include "actors/explain/explain.h"
#include "actors/explain/node_causes.h"
#include "actors/explain/outlook.h"
#include "actors/explain/planner_view.h"
#include "actors/explain/preemption_advice.h"
#include "actors/explain/remedies.h"
#include "actors/explain/tree_evidence.h"
#include "actors/feasibility/counted_pods.h"
#include "actors/feasibility/held_parts.h"
#include "actors/planner/evaluation/as_planned.h"
#include "actors/queues/shape.h"
#include "model/held_at_start.h"

namespace tessera::core {
namespace {

/// One cycle takes all workloads that are handed over, and plans them in one global order. An
/// engine that rehearses plans in batches, because each of its many cycles would list the whole
/// backlog.
CycleLimits limits_of(const EngineOptions& options) {
  CycleLimits limits;
  limits.inputs = limits.batch = SIZE_MAX;
  if (options.live && options.rounds == 0)
    limits.batch = static_cast<std::size_t>(options.profile.batch);
  limits.plans = options.rounds;
  limits.state_grows = false;  // only the request is planned
  limits.evictions =
      options.ends_evictions ? CycleLimits::Evictions::kPaused : CycleLimits::Evictions::kSupposed;
  return limits;
}

EngineOptions offline_options(EngineOptions options, const Inventory& inventory) {
  if (options.now == INT64_MIN) options.now = latest_time(inventory);
  options.predicts = !options.live;
  return options;
}

}  // namespace

class OfflineScheduler::State {
 public:
  State(std::shared_ptr<const Inventory> inventory, const EngineOptions& options,
        std::shared_ptr<LiveInventory> live = nullptr)
      : live_(std::move(live)),
        inventory_(std::move(inventory)),
        definitions_(std::make_shared<const Definitions>(inventory_)),
        engine_(definitions_, offline_options(options, *inventory_), limits_of(options)),
        judge_(new_judge()),
        view_(*inventory_, engine_.planner(), positions_) {
    for (const HeldAtStart& held : held_at_start(inventory_)) {
      positions_.emplace(held.admitted.gang, held.position);
      if (live_) holding_.emplace(held.position, held.admitted.gang);
    }
  }

  std::vector<Replaced> replace() {
    std::vector<Replaced> all;
    for (const bool listed : {true, false}) {
      std::vector<Input> ends;  // a failure is final for this run, whatever a later input frees
      engine_.submit(replace_inputs(*definitions_, options().profile, listed));
      for (const auto& record : engine_.settle()) {
        for (const Replacement& each : record->replacements) {
          all.push_back({positions_.at(each.gang), each});
          if (!each.hosts.empty()) ends.emplace_back(Replace{each.gang, {}});
        }
      }
      engine_.submit(std::move(ends));
      engine_.settle();
    }
    return all;
  }

  std::vector<Decision> run(const std::vector<std::size_t>& to_place,
                            const std::set<std::size_t>& sparing) {
    told_.clear();
    outlook_.reset();
    if (holders_) holders_->ending.books.reset();
    if (live_) suppose_use(options().past_use);
    std::vector<Input> inputs;
    std::set<std::size_t> slices;
    const auto outdated = outdated_slices(*inventory_, to_place);
    for (const std::size_t position : to_place) {
      if (outdated.contains(position)) {
        inputs.emplace_back(Submit{outdated.at(position)});
      } else if (submit_slice(inventory_->workloads[position], inputs)) {
        slices.insert(position);
      } else if (sparing.contains(position)) {
        const auto copy = std::make_shared<Workload>(inventory_->workloads[position]);
        copy->status.spares_others = true;
        inputs.emplace_back(Submit{copy});
      } else {
        inputs.emplace_back(Submit{{inventory_, &inventory_->workloads[position]}});
      }
    }
    engine_.submit(std::move(inputs));
    OfflineRun run = settle_run(engine_);
    const std::vector<GangId> gangs = learn(run.records, to_place);
    note_reservations(run.records);
    std::vector<Decision> decisions =
        Report(*inventory_, positions_, engine_, judge_, run).decisions();
    evicted_ = {evictions_of(run, positions_, definitions_->ledger, options().now), run.repeats};
    if (!slices.empty()) add_slices(gangs, slices, run, decisions);
    add_evictions(decisions);
    end_waiting(gangs, decisions);
    stage_.reset();
    backlog_.clear();
    waiting_.clear();
    for (const Decision& each : decisions) {
      if (each.outcome != Outcome::kPlaced && !each.grows_from) backlog_.push_back(each.workload);
      if (lacks_room_or_quota(each)) waiting_.push_back(each.workload);
    }
    return decisions;
  }

  bool stands_alone(const Workload& workload) const {
    const PlanQueue* queue = definitions_->directory.enter(workload).queue;
    return options().profile.rounds != config::Rounds::kKueue && workload.base_gang.empty() &&
           (queue == nullptr || queue->strategy == QueueStrategy::kBestEffortFifo) &&
           engine_.cycle().look().preemptions.evicting.empty();
  }

  void suppose_waiting(std::vector<std::size_t> waiting) { backlog_ = std::move(waiting); }

  /// More quota would also help the gangs that are too large for the present one.
  Competition competition(std::size_t position, bool with_more_quota = false) {
    const std::vector<Waiting> others = waiting_of(backlog_);
    return competition_of(
        engine_.planner().context(), waiting_of(position), others, [&](const Workload& each) {
          const Reason reason = never_reason(each);
          const bool lacks_quota = reason == Reason::kQuota || reason == Reason::kQuotaParent;
          return lacks_quota ? !with_more_quota : reason != Reason::kNone;
        });
  }

  std::vector<QueuePosition> positions(const std::vector<std::size_t>& waiting) {
    return queue_positions(engine_.planner().context(), waiting_of(waiting));
  }

  Reason never_reason(const Workload& workload) {
    const Directory::Entry entry = definitions_->directory.enter(workload);
    if (!entry.stands || entry.reason != Reason::kNone) return Reason::kNone;
    return judge_.never_reason(
        *AsPlanned::without_siblings(workload, *entry.queue, engine_.planner().context()),
        *entry.queue);
  }

  bool follow(const InventoryChanges& changes) {
    with_reservation_.reset();
    return may_follow(changes) && apply(changes);
  }

  std::uint64_t rebuilds() const { return engine_.counters().rebuilds; }

  /// Returns false if the planner has built its state anew.
  bool apply(const InventoryChanges& changes) {
    told_.clear();
    outlook_.reset();
    waiting_.clear();
    if (!placed_.empty()) holders_.reset();
    std::set<std::size_t> pods = live_->pods_near(changes);
    if (holders_) {
      for (const std::size_t pod : pods) holders_->pods.forget(pod);
    }
    std::vector<Input> inputs = ends_of(changes);
    live_->apply(changes);
    if (!changes.nodes.empty()) judge_.forget_best_cases();
    const std::vector<std::size_t> adopted = add_beginnings(changes, inputs);
    const std::uint64_t earlier_rebuilds = rebuilds();
    engine_.submit(std::move(inputs));
    const std::vector<GangId> gangs = learn(engine_.settle(), adopted);
    for (const GangId gang : gangs) holding_.emplace(positions_.at(gang), gang);
    if (rebuilds() != earlier_rebuilds) {
      live_->sort_nodes();
      holders_.reset();
      judge_ = new_judge();
      return false;
    }
    if (!holders_) return true;
    for (const GangId gang : gangs) holders_->gangs.note(gang);
    pods.merge(live_->pods_near(changes));
    for (const std::size_t pod : pods) holders_->pods.note(pod);
    return true;
  }

  Evidence explain(const Decision& decision, Depth depth) {
    Evidence evidence = decision.preemption ? Evidence() : explain_refusal(decision, depth);
    if (decision.reason == Reason::kQueueMissing)
      evidence.local_queues = local_queues_of(inventory_->workloads[decision.workload]);
    if (depth != Depth::kReason) evidence.siblings = census_of(decision);
    if (depth != Depth::kRemedies) return evidence;
    if (decision.preemption || decision.outcome == Outcome::kPlaced) {
      evidence.domain_levels = domain_levels(decision);
      return evidence;
    }
    const Waiting gang = waiting_of(decision.workload);
    if (decision.outcome == Outcome::kWaits) {
      if (!outlook_) reserve_for({});
      if (options().profile.backfill &&
          !item_of(gang).may_reserve(engine_.planner().context().time()))
        evidence.due = gang.due;
      if (gang.insists_until != INT64_MIN) evidence.insists_until = gang.insists_until;
      if (decision.reason != Reason::kLocality)
        add_preemption_advice(engine_.planner().context(), gang, decision, evidence);
      if (lacks_room_or_quota(decision) && !evidence.insists_until)
        outlook_->explain(gang, decision.reason, evidence);
    }
    const bool advises_quota = std::any_of(
        evidence.remedies.begin(), evidence.remedies.end(),
        [](const Remedy& each) { return each.enough && each.kind == Remedy::Kind::kQuota; });
    evidence.competition = competition(decision.workload, advises_quota);
    check_promises(*gang.workload, std::bind_front(&State::would_start, this, decision.workload),
                   evidence);
    return evidence;
  }

  void suppose_time(std::int64_t now) {
    outlook_.reset();
    engine_.suppose_time(now);
  }

  void suppose_use(std::shared_ptr<const UseLedger> past) {
    engine_.planner().suppose_use(std::move(past));
  }

  void suppose_budgets(BudgetCountsPtr counts) {
    engine_.planner().suppose_budgets(std::move(counts));
  }

  bool may_reserve(const std::vector<std::size_t>& positions) {
    const config::Profile& profile = options().profile;
    if (profile.backfill || !profile.reserves()) return profile.backfill;
    const std::int64_t latest = engine_.planner().context().time() - profile.max_delay;
    return std::ranges::any_of(positions, [&](std::size_t position) {
      const Workload& each = inventory_->workloads[position];
      return each.status.in_repair || (each.created != INT64_MIN && each.created <= latest);
    });
  }

  void reserve_for(std::vector<std::size_t> positions) {
    if (may_reserve(waiting_)) positions.insert(positions.end(), waiting_.begin(), waiting_.end());
    outlook_.emplace(engine_.planner().context(), waiting_of(positions));
  }
  std::vector<ReservedHosts> reserved() const {
    return outlook_ ? outlook_->reserved() : std::vector<ReservedHosts>();
  }

  Evidence explain_refusal(const Decision& decision, Depth depth) {
    const auto& queues = definitions_->directory.queues();
    const auto queue = queues.find(decision.cluster_queue);
    const bool evaluated = !decision.rejections.empty() || decision.uncovered_resource;
    const bool placed = decision.outcome == Outcome::kPlaced;
    if ((placed ? !inventory_->workloads[decision.workload].gang.is_tree() : !evaluated) ||
        queue == queues.end() || decision.grows_from) {
      return {};
    }
    const Workload& given = inventory_->workloads[decision.workload];
    const PlanContext context = engine_.planner().context();
    const AsPlanned planned = decision.outcome == Outcome::kWaits
                                  ? AsPlanned(given, queue->second, context)
                                  : AsPlanned::without_siblings(given, queue->second, context);
    engine_.planner().worlds().current().open_locks(planned->gang);
    RemedyProblem problem;
    problem.planned = &*planned;
    problem.inventory = inventory_.get();
    problem.flavors = definitions_->flavors;
    problem.planner = &engine_.planner().planner();
    problem.profile = &options().profile;
    problem.worlds = &engine_.planner().worlds();
    problem.positions = &positions_;
    if (!holders_) {
      holders_.emplace(*inventory_, engine_.planner().worlds().current(),
                       live_ ? &live_->workloads() : nullptr);
    }
    problem.counted_pods = &holders_->pods;
    problem.held_parts = &holders_->gangs;
    problem.last_ending = &holders_->ending;
    problem.decision = &decision;
    problem.queue = &queue->second;
    problem.ignore_quota = options().ignore_quota;
    if (placed) return explain_left_out(problem);
    Evidence evidence;
    if (problem.workload().gang.is_tree() || refused_as_tree(decision)) {
      evidence = explain_tree(problem, depth);
    } else {
      problem.scene = find_scene(problem);
    }
    if (problem.scene) {
      const Told& told = tell(problem, *problem.scene, depth);
      evidence = told.evidence;
      problem.contested = told.contested;
    }
    evidence.domain_levels = planned.levels();
    add_closed(problem, depth, evidence);
    if (depth == Depth::kRemedies) evidence.remedies = find_remedies(problem, evidence);
    return evidence;
  }

  const Inventory& inventory() const { return *inventory_; }
  const EngineOptions& options() const { return engine_.planner().options(); }
  const Accounting& accounting() const { return engine_.planner().accounting(); }
  const PlannerView& view() const { return view_; }
  const Evicted& evicted() const { return evicted_; }

 private:
  struct Holders {
    Holders(const Inventory& inventory, const ClusterUsage& books,
            const std::unordered_map<std::string, std::size_t>* workloads)
        : pods(inventory, books, workloads), gangs(books) {}
    CountedPods pods;
    HeldParts gangs;
    LastEnding ending;
  };
  struct Told {
    Evidence evidence;
    std::optional<topology::DomainId> contested;
  };

  Judge new_judge() {
    return {engine_.planner().planner(), definitions_->flavors, engine_.planner().worlds(),
            options().ignore_quota};
  }

  std::vector<std::string> local_queues_of(const Workload& workload) const {
    std::vector<std::string> names;
    for (const LocalQueueRecord& each : inventory_->local_queues) {
      if (each.namespace_name == workload.namespace_name) names.push_back(each.name);
    }
    return names;
  }

  /// Returns an engine that can follow changes, and that holds what this one holds.
  State& stage() {
    if (live_) return *this;
    if (stage_) return *stage_;
    const auto records = std::make_shared<LiveInventory>(
        with_admissions(*inventory_, engine_.planner().context(), positions_));
    EngineOptions changing = options();
    changing.live = true;
    stage_ = std::make_unique<State>(records->inventory(), changing, records);
    return *stage_;
  }

  bool would_start(std::size_t position, const Scenario& scenario) {
    if (backlog_.size() > most_rehearsed(engine_.planner().context())) return false;
    const auto own = scenario.request ? scenario.request : waiting_of(position).workload;
    std::vector<Submit> others;
    for (const std::size_t each : backlog_) {
      if (each != position) others.push_back({{inventory_, &inventory_->workloads[each]}});
    }
    return stage().rehearse(scenario, Submit{own}, others);
  }

  bool rehearse(const Scenario& scenario, const Submit& gang, std::span<const Submit> others) {
    for (const std::string& key : scenario.finished) {
      if (!holding_.contains(live_->workloads().at(key))) return false;
    }
    const InventoryChanges changes = changes_of(scenario, *live_), undo = live_->undoing(changes);
    if (!may_follow(undo)) return false;
    apply(changes);
    const bool starts = starts_beside(engine_, gang, others);
    apply(undo);
    return starts;
  }

  static bool lacks_room_or_quota(const Decision& decision) {
    return decision.outcome == Outcome::kWaits && !decision.preemption && !decision.grows_from &&
           (!decision.rejections.empty() || decision.reason == Reason::kReserved ||
            decision.reason == Reason::kLocality);
  }

  /// Returns the rule of the ComputeDomain of a gang that preempts or is placed. For a placed gang,
  /// this is the rule that its replacements follow.
  std::optional<DomainLevels> domain_levels(const Decision& decision) {
    const Workload& workload = inventory_->workloads[decision.workload];
    const auto& queues = definitions_->directory.queues();
    const auto queue = queues.find(decision.cluster_queue);
    if (workload.compute_domain.empty() || queue == queues.end() || decision.grows_from)
      return std::nullopt;
    const PlanContext& context = engine_.planner().context();
    if (decision.outcome != Outcome::kPlaced)
      return AsPlanned(workload, queue->second, context).levels();
    const Admission held =
        admission_of(decision, workload, context.worlds->cluster(), definitions_->flavors);
    return AsPlanned(workload, queue->second, context, held, AsPlanned::For::kReplacement).levels();
  }

  std::vector<SiblingCensus> census_of(const Decision& decision) {
    const auto& queues = definitions_->directory.queues();
    const auto queue = queues.find(decision.cluster_queue);
    if (decision.outcome != Outcome::kWaits || queue == queues.end()) return {};
    const PlanContext context = engine_.planner().context();
    return AllowedDomains(context, inventory_->workloads[decision.workload], queue->second)
        .census();
  }

  Waiting waiting_of(std::size_t position) const {
    Gang gang;
    gang.workload = {inventory_, &inventory_->workloads[position]};
    Waiting waiting = engine_.cycle().waiting_of(kNoGang, gang);
    if (with_reservation_ && waiting.competes)
      waiting.is_holder = with_reservation_->contains(position);
    return waiting;
  }

  std::vector<Waiting> waiting_of(const std::vector<std::size_t>& positions) const {
    std::vector<Waiting> all;
    all.reserve(positions.size());
    for (const std::size_t each : positions) all.push_back(waiting_of(each));
    return all;
  }

  void note_reservations(const CycleRecords& records) {
    std::set<std::size_t>& holders = with_reservation_.emplace();
    for (const auto& record : records) {
      if (!record->starts) continue;
      holders.clear();
      for (const ReservedStart& each : *record->starts) holders.insert(positions_.at(each.gang));
    }
  }

  /// A new engine may no longer find the pods of an admission on such a node, so it would name
  /// other blockers than this one.
  bool moves_while_in_use(const topology::NodeRecord& node) const {
    const std::optional<topology::NodeId> known = live_->find_node(node.name.view());
    if (!known) return false;
    const auto labels = changed_labels(inventory_->nodes[index(*known)].labels, node.labels);
    const auto is_placing = [this](Symbol label) {
      return is_placing_label(label, inventory_->topologies, definitions_->flavors);
    };
    const topology::Capacity& capacity = view_.capacity();
    const auto has_pods = [&](topology::CellId cell) {
      return capacity.amount(topology::Basis::kFree, topology::pods_resource(), cell) !=
             capacity.amount(topology::Basis::kEmpty, topology::pods_resource(), cell);
    };
    const auto cells = capacity.cells().cells_of_node(*known);
    return std::any_of(labels.begin(), labels.end(), is_placing) &&
           std::any_of(cells.begin(), cells.end(), has_pods);
  }

  /// Exclusive groups own domains from the start, and without queues each name of one is defined.
  bool may_follow(const InventoryChanges& changes) const {
    const auto is_plain = [&](const auto& change) {
      const auto& [key, workload] = change;
      const auto old = live_->workloads().find(key);
      if (old != live_->workloads().end() &&
          inventory_->workloads[old->second].gang.has_exclusive_group())
        return false;
      return !workload || (!workload->gang.has_exclusive_group() &&
                           (inventory_->has_queues ||
                            definitions_->directory.queues().contains(workload->queue)));
    };
    const auto moves_pods = [this](const auto& node) { return moves_while_in_use(node); };
    return live_->has_room(changes) &&
           std::none_of(changes.nodes.begin(), changes.nodes.end(), moves_pods) &&
           std::all_of(changes.workloads.begin(), changes.workloads.end(), is_plain);
  }

  /// False: the workload replaces no admitted slice.
  bool submit_slice(const Workload& slice, std::vector<Input>& inputs) {
    if (slice.replaces.empty() || live_) return false;
    for (const auto& [gang, held] : engine_.planner().worlds().live()) {
      if (!positions_.contains(gang) ||
          (held.workload->key() != slice.replaces && held.workload->replaces != slice.replaces))
        continue;
      const auto successor = as_successor(engine_.planner().context(), slice, held);
      if (!successor) return false;
      inputs.push_back(finish(gang));
      inputs.emplace_back(Submit{successor, kNoGang, true});
      return true;
    }
    return false;
  }

  /// Slices come first. The report knows only what they got besides.
  void add_slices(const std::vector<GangId>& gangs, const std::set<std::size_t>& slices,
                  const OfflineRun& run, std::vector<Decision>& decisions) {
    std::vector<Decision> own;
    for (const GangId gang : gangs) {
      if (!slices.contains(positions_.at(gang)) ||
          !engine_.planner().worlds().live().contains(gang))
        continue;
      std::erase_if(decisions,
                    [&](const Decision& each) { return each.workload == positions_.at(gang); });
      own.push_back(slice_decision(engine_.planner().context(),
                                   engine_.planner().worlds().live().at(gang), run.records));
      own.back().workload = positions_.at(gang);
    }
    decisions.insert(decisions.begin(), own.begin(), own.end());
  }

  void add_evictions(std::vector<Decision>& decisions) const {
    if (evicted_.all.empty()) return;
    std::map<std::size_t, Decision*> by_position;
    for (Decision& each : decisions) by_position[each.workload] = &each;
    for (const auto& [gang, by] : engine_.cycle().look().preemptions.evicting) {
      if (by_position.contains(positions_.at(gang)))
        by_position[positions_.at(gang)]->evicting = true;
    }
    for (const Eviction& each : evicted_.all) {
      if (by_position.contains(each.by)) by_position[each.by]->evicts.push_back(each);
      if (by_position.contains(each.victim)) by_position[each.victim]->evictions.push_back(each);
    }
  }

  Input finish(GangId gang) {
    positions_.erase(gang);
    return Finish{gang};
  }

  /// Of what earlier runs placed, and of what the changed workloads held.
  std::vector<Input> ends_of(const InventoryChanges& changes) {
    std::vector<Input> ends;
    for (const GangId gang : std::exchange(placed_, {})) ends.push_back(finish(gang));
    for (const auto& [key, workload] : changes.workloads) {
      const auto old = live_->workloads().find(key);
      if (old == live_->workloads().end() || !holding_.contains(old->second)) continue;
      const GangId gang = holding_.extract(old->second).mapped();
      if (holders_) holders_->gangs.forget(gang);
      ends.push_back(finish(gang));
    }
    return ends;
  }

  /// Adds the nodes, pods and admissions of applied changes. Returns the positions of the latter.
  std::vector<std::size_t> add_beginnings(const InventoryChanges& changes,
                                          std::vector<Input>& inputs) const {
    for (const topology::NodeRecord& node : changes.nodes) inputs.emplace_back(NodeUpdate{node});
    for (const auto& [key, pod] : changes.pods)
      inputs.push_back(pod ? Input(PodUpdate{*pod}) : PodDelete{key.first, key.second});
    std::vector<std::size_t> adopted;
    for (const auto& [key, workload] : changes.workloads) {
      if (!workload || workload->status.finished || !workload->status.admission) continue;
      adopted.push_back(live_->workloads().at(key));
      inputs.emplace_back(
          Submit{{inventory_, &inventory_->workloads[adopted.back()]}, kNoGang, true});
    }
    return adopted;
  }

  /// Names closed hosts, and who owns them.
  void add_closed(const RefusedCase& refused, Depth depth, Evidence& evidence) const {
    ClusterUsage& books = refused.worlds->current();
    const solver::FlavorView* of_flavor = view_.view(evidence.flavor, evidence.open);
    if (of_flavor == nullptr || (!books.spares().any() && books.claims().all().empty())) return;
    evidence.closed = nodes_closed(*of_flavor, books.capacity(),
                                   depth == Depth::kRemedies ? SIZE_MAX : kMostNamedNodes);
    if (depth == Depth::kReason || refused.decision->outcome != Outcome::kWaits ||
        refused.decision->reason != Reason::kExclusive)
      return;
    if (auto owners = owners_in_the_way(refused); !owners.empty())
      evidence.blockers = std::move(owners);
  }

  /// The ids that the engine gave to the submitted workloads, by position in `to_place`.
  std::vector<GangId> learn(const std::vector<std::shared_ptr<const CycleRecord>>& records,
                            const std::vector<std::size_t>& to_place) {
    std::vector<GangId> gangs;
    for (const auto& record : records) {
      for (const Submitted& submitted : record->submitted()) {
        positions_.emplace(submitted.gang, to_place[gangs.size()]);
        gangs.push_back(submitted.gang);
      }
    }
    return gangs;
  }

  /// Ends the gangs that still wait, so that they are not part of a later run.
  void end_waiting(const std::vector<GangId>& gangs, const std::vector<Decision>& decisions) {
    std::unordered_set<std::size_t> placed;
    for (const Decision& decision : decisions) {
      if (decision.outcome == Outcome::kPlaced || decision.grows_from)
        placed.insert(decision.workload);
    }
    std::vector<Input> ends;
    for (const GangId gang : gangs) {
      if (placed.contains(positions_.at(gang))) {
        placed_.push_back(gang);
      } else {
        ends.push_back(finish(gang));
      }
    }
    if (!placed.empty()) holders_.reset();
    engine_.submit(std::move(ends));
    engine_.settle();
  }

  /// Workloads of one shape that are refused on the same books share their evidence: a queue of
  /// thousands of equal jobs is counted once.
  const Told& tell(const RefusedCase& refused, const Scene& scene, Depth depth) {
    const std::string key =
        std::to_string(static_cast<int>(depth)) + " " + std::to_string(index(scene.flavor)) + " " +
        std::to_string(scene.pod_set) + " " + std::string(outcome_name(refused.decision->outcome)) +
        " " + refused.queue->name + "\n" + shape_of(refused.workload(), *refused.queue);
    const auto known = told_.find(key);
    if (known != told_.end()) return known->second;
    if (told_.size() >= kMostTold) told_.clear();
    const Explainer explainer(refused, scene);
    return told_[key] = {explainer.explain(depth), explainer.contested_domain()};
  }

  static constexpr std::size_t kMostTold = 64;  // evidence names nodes: it may be large
  std::map<std::string, Told> told_;
  Evicted evicted_;
  std::optional<Holders> holders_;                   // made when the first refusal is told
  std::vector<GangId> placed_;                       // by runs
  std::shared_ptr<LiveInventory> live_;              // null: the inventory never changes
  std::unordered_map<std::size_t, GangId> holding_;  // by position, the admitted ones of live_
  std::shared_ptr<const Inventory> inventory_;
  std::shared_ptr<const Definitions> definitions_;
  LocalEngine engine_;
  Judge judge_;
  Positions positions_;  // of gangs that were submitted or hold something from the start
  PlannerView view_;
  std::vector<std::size_t> waiting_;  // positions, after the last run
  std::vector<std::size_t> backlog_;  // It also has those that wait for other reasons.
  std::optional<std::set<std::size_t>> with_reservation_;  // positions, after the last run
  std::optional<StartOutlook> outlook_;
  std::unique_ptr<State> stage_;
};

OfflineScheduler::OfflineScheduler(std::shared_ptr<const Inventory> inventory,
                                   const EngineOptions& options)
    : state_(std::make_unique<State>(std::move(inventory), options)) {}
OfflineScheduler::OfflineScheduler(Inventory inventory, const EngineOptions& options)
    : OfflineScheduler(std::make_shared<const Inventory>(std::move(inventory)), options) {}
OfflineScheduler::OfflineScheduler(std::shared_ptr<LiveInventory> inventory,
                                   EngineOptions options) {
  options.live = true;
  std::shared_ptr<const Inventory> records = inventory->inventory();
  state_ = std::make_unique<State>(std::move(records), options, std::move(inventory));
}

OfflineScheduler::~OfflineScheduler() = default;

const Inventory& OfflineScheduler::inventory() const { return state_->inventory(); }
const EngineOptions& OfflineScheduler::options() const { return state_->options(); }
const Accounting& OfflineScheduler::accounting() const { return state_->accounting(); }

std::vector<OfflineScheduler::Replaced> OfflineScheduler::replace() { return state_->replace(); }

std::vector<Decision> OfflineScheduler::run(const std::vector<std::size_t>& to_place,
                                            const std::set<std::size_t>& sparing) {
  return state_->run(to_place, sparing);
}

const OfflineScheduler::Evicted& OfflineScheduler::evicted() const { return state_->evicted(); }

bool OfflineScheduler::stands_alone(std::size_t workload) const {
  return state_->stands_alone(inventory().workloads[workload]);
}

void OfflineScheduler::suppose_waiting(std::vector<std::size_t> waiting) {
  state_->suppose_waiting(std::move(waiting));
}

Competition OfflineScheduler::competition(std::size_t workload) {
  return state_->competition(workload);
}

std::vector<QueuePosition> OfflineScheduler::positions(const std::vector<std::size_t>& waiting) {
  return state_->positions(waiting);
}

bool OfflineScheduler::follow(const InventoryChanges& changes) { return state_->follow(changes); }
std::uint64_t OfflineScheduler::rebuilds() const { return state_->rebuilds(); }

void OfflineScheduler::suppose_time(std::int64_t now) { state_->suppose_time(now); }
void OfflineScheduler::suppose_use(std::shared_ptr<const UseLedger> past) {
  state_->suppose_use(std::move(past));
}
void OfflineScheduler::suppose_budgets(BudgetCountsPtr counts) {
  state_->suppose_budgets(std::move(counts));
}
bool OfflineScheduler::may_reserve(const std::vector<std::size_t>& waiting) const {
  return state_->may_reserve(waiting);
}
void OfflineScheduler::reserve_for(const std::vector<std::size_t>& waiting) {
  state_->reserve_for(waiting);
}
std::vector<ReservedHosts> OfflineScheduler::reserved() const { return state_->reserved(); }
Evidence OfflineScheduler::explain(const Decision& decision, Depth depth) {
  return state_->explain(decision, depth);
}

const Workload& OfflineScheduler::workload(std::size_t id) const {
  return state_->view().workload(id);
}
const config::Profile& OfflineScheduler::profile() const { return state_->view().profile(); }
std::span<const topology::NodeRecord> OfflineScheduler::nodes() const {
  return state_->view().nodes();
}
std::span<const FlavorRecord> OfflineScheduler::flavors() const { return state_->view().flavors(); }
const ClusterQueueRecord* OfflineScheduler::cluster_queue(const std::string& name) const {
  return state_->view().cluster_queue(name);
}
std::span<const RefusedObject> OfflineScheduler::refused() const {
  return state_->view().refused();
}
const solver::FlavorView* OfflineScheduler::view(const std::string& flavor, bool open) const {
  return state_->view().view(flavor, open);
}
std::vector<std::string> OfflineScheduler::topology_flavors() const {
  return state_->view().topology_flavors();
}
const topology::Capacity& OfflineScheduler::capacity() const { return state_->view().capacity(); }
std::vector<Holding> OfflineScheduler::holdings() const { return state_->view().holdings(); }

}  // namespace tessera::core
