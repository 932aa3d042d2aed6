// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/scheduler.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "ingest/reader/load_settings.h"
#include "model/codec/record_text.h"
#include "server/objects/gang_life.h"
#include "server/scheduler/evictions.h"
#include "server/scheduler/row_bodies.h"
#include "server/scheduler/successions.h"

namespace tessera::server {
namespace {

/// What an open effect counts in WriteBounds::total_bytes.
constexpr std::size_t kEffectBytes = 2048;

bool is_same_gang(const live::GangPtr& a, const live::GangPtr& b) {
  return a && b && a->workload->uid == b->workload->uid;
}

bool is_shown_finished(const live::GangPtr& gang) {
  return gang && gang->finished() && gang->shown();
}

api::Write deletion_of(const live::ApiKind& kind, const std::string& namespace_name,
                       const std::string& name) {
  api::Write request{api::Write::Verb::kDelete};
  request.manifest.api_version = kind.api_version(kind.versions.back());
  request.manifest.kind = kind.kind;
  request.manifest.namespace_name = namespace_name;
  request.manifest.name = name;
  return request;
}

}  // namespace

void Scheduler::add_row(std::string_view kind, std::string body) {
  commit_.rows.push_back({++seq_, turns_ + 1, now_, std::string(kind), std::move(body)});
}

void Scheduler::end_turn() {
  add_row(kBoundary, "{}");
  ++turns_;
}

Result<void> Scheduler::configure(Setup setup) {
  std::shared_ptr<const config::Settings> settings = settings_;
  if (!settings || setup.configuration != setup_.configuration || setup.profile != setup_.profile) {
    config::LoadedSettings loaded = config::parse_settings(setup.configuration, "configuration");
    if (!loaded.errors.empty()) return fail(loaded.errors[0]);
    loaded.settings.named_profile = setup.profile;
    settings = std::make_shared<config::Settings>(std::move(loaded.settings));
  }
  if (settings->find_profile(setup.profile) == nullptr)
    return fail(ErrorCode::kInvalidInput, "there is no profile \"" + setup.profile + "\"");
  const bool takes_over = settings == settings_ && setup_.role == ClusterRole::kStandby &&
                          setup.role == ClusterRole::kLeader;
  if (settings != settings_ || setup.manages_pods() != setup_.manages_pods())
    objects_.cluster().configure(settings_ = settings, setup.manages_pods());
  if (setup.visibility.sees_claims != setup_.visibility.sees_claims ||
      setup.visibility.unreadable != setup_.visibility.unreadable)
    objects_.cluster().mark_claims();
  setup_ = std::move(setup);
  objects_.queue_only_managed(setup_.manages_pods());
  objects_.await_claims(setup_.visibility.sees_claims);
  objects_.cluster().set_unreadable(setup_.visibility.unreadable);
  objects_.cluster().expect_queues(setup_.visibility.expects_queues);
  objects_.gangs().await_orders(setup_.manages_pods());
  objects_.gangs().watch_recovery(settings_->pods_ready &&
                                  settings_->pods_ready->recovery_timeout > 0);
  hosts_ = {};
  if (!setup_.places()) {  // Only the leader's ledger, handovers and budgets count.
    use_ = {};
    handovers_ = {};
    has_inherited_use_ = false;
    commit_.clears_use = true;
    commit_.use.clear();
    commit_.budget_counts = budget_counts_ = std::make_shared<core::BudgetCounts>();
  }
  if (!setup_.effects) effects_.clear();
  objects_.gangs().await_acknowledgements(setup_.effects);
  if (!takes_over) feed_ = nullptr;
  basis_ = nullptr;
  return {};
}

Result<void> Scheduler::start(Setup setup, std::int64_t now) {
  setup.writer = version_;
  return configure(std::move(setup)).transform([&] {
    now_ = std::max(now_, now);
    add_row("settings", setup_.row_body(*settings_));
    turn();
  });
}

void Scheduler::end_loading(std::int64_t now) {
  if (!is_loading_) return;
  is_loading_ = false;
  now_ = std::max(now_, now);
  turn();
}

std::vector<api::Answer<api::Written>> Scheduler::write(std::vector<api::Write> writes,
                                                        std::int64_t now, api::WriteBounds bounds) {
  now_ = std::max(now_, now);
  bounds.total_bytes -= std::min(bounds.total_bytes, effects_.size() * kEffectBytes);
  for (std::size_t i = 0; i < writes.size(); ++i) {
    now_ = std::max(now_, writes[i].time);
    if (!writes[i].uid.empty()) continue;
    writes[i].uid = live::new_uid(now_, seq_ + 1, i);
    writes[i].time = now_;
  }
  std::vector<api::Answer<api::Written>> answers;
  answers.reserve(writes.size());
  for (api::Write& each : writes) {
    make_room(each, bounds);
    answers.push_back(write_one(std::move(each),
                                {bounds.object_bytes, bounds.total_bytes + deleted_gang_bytes_}));
  }
  return answers;
}

void Scheduler::note_urgency(const api::Checked& checked, bool bound) {
  if (checked.changes.empty()) return;
  const live::Object& object = *checked.changes[0].object;
  const bool is_new = checked.written.result == api::Written::Result::kCreated;
  if (is_new && !bound && !checked.probe.pod_group.empty() &&
      incomplete_.add_pod(objects_.gangs(), object.namespace_name, checked.probe.pod_group)) {
    turn_due_ = std::min(turn_due_.value_or(INT64_MAX), now_ + config::kNanosPerSecond);
  } else {
    turn_due_ = 0;
  }
}

api::Answer<api::Written> Scheduler::write_one(api::Write request, const api::WriteBounds& bounds) {
  const bool dry_run = request.dry_run, bound = request.manifest.bound;
  api::Answer<api::Checked> checked =
      api::check_write(objects_, std::move(request), bounds, seq_ + 1);
  if (!checked) return std::unexpected(checked.error());
  if (dry_run) return std::move(checked->written);
  note_urgency(*checked, bound);
  checked->written.stored = !checked->changes.empty() && !checked->changes[0].deleted;
  for (const live::Change& change : checked->changes) {
    const live::Object& object = *change.object;
    add_row(object.kind->is_pod() ? "pod-event"
            : change.deleted      ? "object-deleted"
                                  : "object-applied",
            object_row_text(change));
    if (change.deleted || !object.kind->is_workload()) {
      const bool named = &change == checked->changes.data();
      commit_.items.push_back(
          {named ? checked->written.item : api::Item{change.object}, seq_, change.deleted});
    } else {  // its status is known at the end of the turn
      workloads_.insert(object.namespace_name + "/" + object.name);
    }
    if (object.kind->part == live::ApiKind::Part::kMember) finished_jobs_.note_object(object.key());
    objects_.take(change, std::exchange(checked->probe, {}));
  }
  return std::move(checked->written);
}

void Scheduler::acknowledge(std::uint64_t effect, std::int64_t now, bool rejected) {
  now_ = std::max(now_, now);
  if (const auto done = close_effect(effect, rejected)) add_row("effect-acked", done->text());
}

void Scheduler::order(const core::Order& order, std::int64_t now) {
  now_ = std::max(now_, now);
  if (follow(order)) add_row("order", order_row_text(order));
}

/// The connector may repeat an order, but the earlier use must be added only once.
bool Scheduler::inherit(const core::UseRecord& earlier) {
  if (has_inherited_use_) return false;
  has_inherited_use_ = true;
  use_.inherit(earlier);
  commit_.use.push_back(use_.record());
  for (const std::string& key : earlier.holders) {
    const live::GangPtr gang = objects_.gangs().find(key);
    if (gang && gang->waits() && !setup_.places()) objects_.gangs().edit(key).starts_at = now_;
  }
  if (setup_.places()) feed_ = nullptr;
  return true;
}

void Scheduler::take_budget_counts(const std::vector<core::BudgetCount>& changes) {
  const auto counts = std::make_shared<core::BudgetCounts>(*budget_counts_);
  for (const core::BudgetCount& each : changes) core::set_count(each, *counts);
  commit_.budget_counts = budget_counts_ = counts;
  has_new_budget_counts_ = true;
}

bool Scheduler::follow(const core::Order& any) {
  if (const auto* earlier = std::get_if<core::InheritedUse>(&any)) return inherit(*earlier->use);
  if (const auto* back = std::get_if<core::TakeBack>(&any))
    return objects_.gangs().take(*back, now_);
  if (const auto* budgets = std::get_if<core::BudgetChanges>(&any)) {
    take_budget_counts(budgets->counts);
    return true;
  }
  if (const auto* earlier = std::get_if<core::HandoverList>(&any)) {
    inherit_handovers(handovers_, *earlier, objects_.gangs());
    return has_new_handovers_ = true;
  }
  const auto& order = std::get<core::GangOrder>(any);
  if (!objects_.take(order, now_)) return false;
  if (order.what == core::GangOrder::What::kEvict)
    ordered_[order.workload] = {order.reason, order.requeue_at};
  return true;
}

void Scheduler::open_effect(const LifeEvent& effect) {
  if (effects_.emplace(effect.id, effect).second && effect.stops_pods())
    objects_.gangs().count_evict(effect.gang->workload->key(), 1);
}

/// Nothing: the effect is not open.
std::optional<Acknowledgement> Scheduler::close_effect(std::uint64_t id, bool rejected) {
  const auto closed = effects_.extract(id);
  if (!closed) return std::nullopt;
  const core::WorkloadState& told = *closed.mapped().gang;
  const std::string key = told.workload->key();
  Acknowledgement done{id};
  if (closed.mapped().stops_pods()) done.stopped = key;
  // The rejection of an earlier admission says nothing about the present one.
  const live::GangPtr gang = rejected ? objects_.gangs().find(key) : nullptr;
  if (live::may_run(gang) && gang->workload->uid == told.workload->uid && gang->since == told.since)
    done.rejected = key;
  follow(done);
  return done;
}

void Scheduler::follow(const Acknowledgement& done) {
  if (!done.stopped.empty()) objects_.gangs().count_evict(done.stopped, -1);
  if (!done.rejected.empty()) objects_.gangs().reject(done.rejected);
}

void Scheduler::expire(std::int64_t now, std::int64_t retain, std::size_t most) {
  while (!finished_.empty() &&
         (finished_.size() > most || finished_.begin()->first <= now - retain)) {
    const live::GangPtr gang =
        objects_.gangs().find(finished_.extract(finished_.begin()).value().second);
    // Without its Workload, a job would be queued again.
    if (!is_shown_finished(gang) || (gang->stored && objects_.find(job_key(*gang->workload))))
      continue;
    const core::Workload& workload = *gang->workload;
    (void)write({deletion_of(live::workload_kind(), workload.namespace_name, workload.name)}, now);
  }
}

void Scheduler::expire_jobs(std::int64_t now, std::int64_t retain) {
  constexpr int kMostInTurn = 4096;  // Other writes wait meanwhile.
  now_ = std::max(now_, now);
  for (int deleted = 0; deleted < kMostInTurn; ++deleted) {
    const std::optional<FinishedJobs::Job> job = finished_jobs_.take_expired(now_, retain);
    if (!job) return;
    delete_job(*job);
  }
}

void Scheduler::delete_job(const FinishedJobs::Job& job) {
  const live::Object& object = *job.object;
  if (write_one(deletion_of(*object.kind, object.namespace_name, object.name), {}))
    deleted_gang_bytes_ += job.gang_bytes;
}

void Scheduler::make_room(const api::Write& request, const api::WriteBounds& bounds) {
  if (request.dry_run || request.verb == api::Write::Verb::kDelete) return;
  const std::size_t most = bounds.total_bytes / 5 * 4;
  const std::size_t asked = std::min(request.manifest.body.size(), bounds.object_bytes);
  while (objects_.bytes() + asked > most + deleted_gang_bytes_) {
    const std::optional<FinishedJobs::Job> job = finished_jobs_.take_oldest();
    if (!job) return;
    delete_job(*job);
  }
}

std::int64_t Scheduler::engine_deadline() const {
  if (is_loading_) return INT64_MAX;
  if (has_new_budget_counts_) return now_;
  if (!feed_) return engine_due_;
  return std::min(
      {feed_->next_deadline(), hosts_.next_deadline(), objects_.gangs().next_deadline()});
}

std::int64_t Scheduler::next_deadline() const {
  return objects_.settled() ? engine_deadline() : now_;
}

Commit Scheduler::settle(std::int64_t now, bool all) {
  now_ = std::max(now_, now);
  if (now_ >= engine_deadline()) turn();
  // Each eviction that ends at once takes a turn. A longer chain continues in the next call.
  constexpr int kMostTurns = 256;
  for (int turns = 0; turns < kMostTurns && !objects_.settled(); ++turns) {
    if (!all && now_ < turn_due_.value_or(0) && objects_.gangs().settled()) break;
    turn();
  }
  if (!commit_.rows.empty() && commit_.rows.back().kind != kBoundary) end_turn();
  std::stable_sort(commit_.items.begin(), commit_.items.end(),
                   [](const ItemChange& a, const ItemChange& b) { return a.version < b.version; });
  commit_.seq = seq_;
  commit_.settled = objects_.settled();
  commit_.tells_events = setup_.effects;
  const auto& definitions = objects_.cluster().definitions();
  if (!basis_ || basis_->definitions != definitions)
    commit_.basis = basis_ = std::make_shared<Basis>(Basis{setup_, settings_, definitions});
  return std::exchange(commit_, {});
}

void Scheduler::turn() {
  live::Derived derived = objects_.derive(now_, seq_, !is_loading_);
  add_row("advance", AdvanceRow{derived.hash, {}, is_loading_}.text());
  turn_due_.reset();
  incomplete_.clear();
  objects_.gangs().advance(now_);
  if (derived.restarts) feed_ = nullptr;
  const live::ClusterChanges& cluster = derived.cluster;
  for (const auto& [name, node] : cluster.nodes)
    commit_.nodes.insert_or_assign(commit_.nodes.end(), name, node);
  note_pods(derived);
  if (std::exchange(has_new_budget_counts_, false))
    derived.inputs.emplace_back(core::BudgetUpdate{budget_counts_});
  const std::size_t advance_row = commit_.rows.size() - 1;
  const auto read_again = [&](const std::vector<std::string>& released) {
    commit_.rows[advance_row].body = AdvanceRow{derived.hash, released}.text();
    live::Derived again = objects_.read_again(released);
    note_pods(again);
    return std::move(again.inputs);
  };
  if (setup_.places()) {
    objects_.gangs().replace_slices(now_);
    write_handovers();
    if (!setup_.manages_pods()) hosts_.mark(objects_, cluster, now_, !feed_);
  }
  EngineFeed::Turn turn{now_, setup_.places(),
                        evictions_for(cluster, objects_.gangs(), setup_.places()), read_again};
  turn.evictions.merge(std::exchange(ordered_, {}));
  run_engine(derived, turn);
  if (setup_.role == ClusterRole::kNone) hosts_.note_admissions(objects_, now_);
  write_gangs();
  finished_jobs_.review(objects_);
  deleted_gang_bytes_ = 0;
  write_use();
  end_turn();
}

void Scheduler::run_engine(live::Derived& derived, const EngineFeed::Turn& turn) {
  // In place, each new rack costs a pass over the tree, so a cluster that is loaded batch by batch
  // would take quadratic time. Without gangs nothing is decided, and the engine can wait.
  constexpr std::size_t kManyNodes = 1000;
  const bool loads_nodes = setup_.role == ClusterRole::kNone &&
                           derived.cluster.nodes.size() >= kManyNodes &&
                           objects_.gangs().all().empty();
  if (is_loading_ || loads_nodes) {
    feed_ = nullptr;
    objects_.gangs().end_observations();
    engine_due_ = now_ + 2 * config::kNanosPerSecond;
  } else if (!feed_) {
    // In a cluster, the gangs have no reasons yet, or only those of a standby.
    feed_ = std::make_unique<EngineFeed>(objects_, make_, engine_setup(), turn,
                                         derived.cluster.definitions ||
                                             setup_.role != ClusterRole::kNone ||
                                             !objects_.gangs().touched().empty());
  } else if (feed_->places() == turn.places) {
    feed_->follow(std::move(derived.inputs), turn);
  } else {
    feed_->take_over(std::move(derived.inputs), use_, turn);
  }
}

EngineSetup Scheduler::engine_setup() const {
  EngineSetup engine(*settings_, settings_->profile_with_rules());
  engine.options.explains_growth = setup_.manages_pods();
  engine.options.past_use = std::make_shared<core::UseLedger>(use_);
  engine.options.budget_counts = budget_counts_;
  if (setup_.role == ClusterRole::kObserver) engine.options.fair_use.reset();
  return engine;
}

void Scheduler::write_handovers() {
  const SuccessionTurn turn{*settings_->find_profile(setup_.profile), now_,
                            setup_.manages_pods() || settings_->pods_ready,
                            std::exchange(has_new_handovers_, false)};
  const core::HandoverList changed = hand_over(handovers_, objects_.gangs(), turn);
  if (!changed.handovers.empty()) add_row("handovers", core::text_of_value(changed));
  if (!changed.handovers.empty() || turn.has_new_handovers) commit_.handovers = handovers_.all();
}

void Scheduler::write_use() {
  std::vector<core::UseRecord> changes = feed_ ? feed_->take_use() : std::vector<core::UseRecord>();
  if (!settings_->fair_use) {
    const bool had_charges = use_.stop(now_);
    if (had_charges) changes.push_back(use_.record());
  }
  for (core::UseRecord& each : changes) {
    add_row("usage", core::text_of_value(each));
    use_.apply(each);
    commit_.use.push_back(std::move(each));
  }
}

void Scheduler::note_pods(live::Derived& derived) {
  std::move(derived.seats.begin(), derived.seats.end(), std::back_inserter(commit_.seats));
  std::move(derived.pods.begin(), derived.pods.end(), std::back_inserter(commit_.pods));
}

/// Admissions come last, so that an effect that frees nodes has a lower id than one that uses them.
void Scheduler::write_gangs() {
  live::WorkloadStore& gangs = objects_.gangs();
  std::vector<const std::pair<const std::string, live::GangPtr>*> admitted;
  for (const auto& touched : gangs.touched()) {
    const auto& [key, was] = touched;
    const live::GangPtr after = gangs.find(key);
    const bool same = is_same_gang(was, after);
    if (was && !same) {
      // Recovery knows it from the objects. The row gives the end a number.
      add_row("end", R"({"workload":)" + live::json_string(key) + "}");
      if (!was->stored) commit_.items.push_back({{nullptr, was}, seq_, true});
      note_gang(was, nullptr, seq_);
    }
    if (live::may_run(after) &&
        (!same || !live::may_run(was) || after->admissions != was->admissions)) {
      admitted.push_back(&touched);
    } else {
      write_gang(key, was);
    }
  }
  for (const auto* each : admitted) write_gang(each->first, each->second);
  while (!workloads_.empty()) show_workload(std::string(*workloads_.begin()), 0);
  gangs.end_turn();
}

/// `was`: the gang of that key before this turn.
void Scheduler::write_gang(const std::string& key, const live::GangPtr& was) {
  const live::GangPtr after = objects_.gangs().find(key);
  if (after) {
    objects_.gangs().edit(key).version = seq_ + 1;
    add_row(after->evicting ? "eviction" : "decision", core::text_of_value(*after));
    note_gang(is_same_gang(was, after) ? was : nullptr, after, seq_);
  }
  if (after || (was && was->stored)) show_workload(key, seq_);
  const bool unshown = after && after->runs && !after->shown();
  if (unshown || (was && was->runs)) commit_.unshown.emplace_back(key, unshown ? after : nullptr);
}

/// `seq`: the last row of its gang; 0: it has none in this turn.
void Scheduler::show_workload(const std::string& key, std::uint64_t seq) {
  workloads_.erase(key);
  const std::size_t slash = key.find('/');
  if (api::Item item = api::find_item(objects_, live::workload_kind(), key.substr(0, slash),
                                      key.substr(slash + 1))) {
    const std::uint64_t version = std::max(item.version(), seq);
    commit_.items.push_back({std::move(item), version});
  } else if (live::GangPtr gang = objects_.gangs().find(key); gang && seq > 0) {
    commit_.items.push_back({{nullptr, std::move(gang)}, seq, true});
  }
}

void Scheduler::note_gang(const live::GangPtr& before, const live::GangPtr& after,
                          std::uint64_t seq) {
  if (setup_.manages_pods()) commit_.gangs.push_back({before, after});
  if (std::string warning = domain_watch_.note(before, after, objects_); !warning.empty())
    commit_.split_domains.emplace_back(after, std::move(warning));
  if (is_shown_finished(before)) finished_.erase({before->since, before->workload->key()});
  if (is_shown_finished(after)) finished_.emplace(after->since, after->workload->key());
  for (const live::GangPtr& each : {before, after}) {
    if (each && each->finished() && setup_.role == ClusterRole::kNone)
      finished_jobs_.note_gang(*each->workload);
  }
  for (LifeEvent& event : life_events(before, after, seq, setup_.manages_pods())) {
    if (setup_.effects && event.is_effect()) open_effect(event);
    event.adopted = event.what == LifeEvent::What::kAdmit && !event.grows &&
                    setup_.manages_pods() && after->since < now_;
    commit_.events.push_back(std::move(event));
  }
}

Snapshot Scheduler::snapshot() {
  Snapshot out{{seq_, turns_, now_, "settings", setup_.row_body(*settings_)}};
  out.entries.reserve(objects_.entries().size());
  for (const auto& [key, entry] : objects_.entries())
    out.entries.push_back({static_cast<const live::ObjectStore::Kept&>(*entry), entry->ties()});
  for (const auto& [key, gang] : objects_.gangs().all()) out.gangs.push_back(gang);
  for (const auto& [id, effect] : effects_) out.effects.push_back(effect);
  out.use = use_.record();
  out.budgets = core::order_with(*budget_counts_);
  out.handovers = {handovers_.all()};
  return out;
}

Commit Scheduler::everything() {
  Commit out;
  out.seq = seq_;
  out.settled = false;
  out.tells_events = true;
  out.use = {use_.record()};
  out.budget_counts = budget_counts_;
  out.items.reserve(objects_.entries().size() + objects_.gangs().all().size());
  for (const auto& [id, effect] : effects_) out.events.push_back(effect);
  const auto show = [&](api::Item item) {
    const std::uint64_t version = item.version();
    out.items.push_back({std::move(item), version});
  };
  for (const auto& [key, entry] : objects_.entries()) {
    const live::Object& object = *entry->object;
    show(object.kind->is_workload()
             ? api::find_item(objects_, *object.kind, object.namespace_name, object.name)
             : api::Item{entry->object});
    if (entry->pod) out.pods.push_back({entry->pod});
  }
  for (const auto& [key, gang] : objects_.gangs().all()) {
    if (!gang->stored && gang->shown()) show({nullptr, gang});
    if (gang->runs && !gang->shown()) out.unshown.emplace_back(key, gang);
  }
  // Neighbours by version are mostly neighbours in memory and in the catalogue.
  std::sort(out.items.begin(), out.items.end(),
            [](const ItemChange& a, const ItemChange& b) { return a.version < b.version; });
  out.nodes = objects_.cluster().nodes();
  if (settings_)
    out.basis = std::make_shared<Basis>(Basis{setup_, settings_, objects_.cluster().definitions()});
  return out;
}

}  // namespace tessera::server
