// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/gang_actors.h"

#include "server/kubernetes/acting/overbooking.h"

namespace tessera::kubernetes {
namespace {

/// No Gang can have this name.
Name actor_name(const Name& workload) {
  return {workload.namespace_name, "workload/" + workload.name};
}

/// Returns the budgets that can refuse the victim's eviction for good.
std::vector<core::BudgetUse> enforced_budgets(const Mirror& mirror,
                                              const core::WorkloadState& victim) {
  std::vector<core::BudgetUse> budgets = budgets_of(mirror, victim);
  const bool is_reclaimed = victim.preempted && core::reclaims_quota(victim.preempted->reason);
  std::erase_if(budgets, [&](const core::BudgetUse& each) {
    return each.can_suspend || (is_reclaimed && each.yields_to_reclaim);
  });
  return budgets;
}

/// Returns true if the gang is a victim whose eviction a disruption budget can refuse for good.
/// The scheduler may not know of that budget yet.
bool may_be_refused(const Mirror& mirror, const core::WorkloadState& gang) {
  const bool is_victim = gang.evicting ? gang.eviction == core::EvictionReason::kPreempted
                                       : gang.shed && gang.preempted;
  return is_victim && !enforced_budgets(mirror, gang).empty();
}

bool cannot_be_stopped(const core::WorkloadState& gang) {
  return gang.admission && gang.facts.protection == core::Protection::kFull;
}

}  // namespace

GangActors::GangActors(ActorPtr parent, Leadership shared, NodeOrdersFactory node_orders)
    : parent_(std::move(parent)), shared_(std::move(shared)), node_orders_(std::move(node_orders)) {
  shared_.is_recorded = [this](const std::string& uid) {
    const auto keys = keys_.find(uid);
    if (uid.empty() || keys == keys_.end()) return false;
    const GangRecord* record = shared_.mirror.record(Name::of_key(*keys->second.begin()));
    return record != nullptr && record->has_admission;
  };
  shared_.overbooked_by = [this](const core::WorkloadState& gang) {
    return overbooked_by(gang, gangs_, shared_.mirror);
  };
  shared_.on_refused_eviction = std::bind_front(&GangActors::back_off_preemptors, this);
  shared_.can_stop_all_victims = std::bind_front(&GangActors::can_stop_all_victims, this);
  shared_.would_begin_in_vain = std::bind_front(&GangActors::would_begin_in_vain, this);
  shared_.follow_other_victims = std::bind_front(&GangActors::follow_other_victims, this);
  shared_.is_promise_uncertain = std::bind_front(&GangActors::is_promise_uncertain, this);
  shared_.idle = [this](const Name& name) {
    parent_->post([this, key = name.key()] {
      const auto found = running_.find(key);
      if (found != running_.end() && found->second->is_idle()) running_.erase(found);
    });
  };
}

void GangActors::back_off_preemptors(const core::WorkloadState& victim) {
  const std::string awaited = victim.workload->key();
  for (const auto& [key, gang] : gangs_) {
    const bool waits = gang->promise && std::binary_search(gang->promise->waits_for.begin(),
                                                           gang->promise->waits_for.end(), awaited);
    const bool has_chosen_it =
        victim.preempted && victim.preempted->workload == gang->workload->key();
    if ((waits || has_chosen_it) && !gang->stored && running_.contains(key))
      running_.at(key)->back_off();
  }
}

bool GangActors::can_stop_all_victims(const core::WorkloadState& victim) const {
  std::map<std::string, std::int64_t> pods;  // by budget
  for (const auto& [key, gang] : gangs_) {
    const bool has_same_preemptor = gang->evicting && gang->preempted &&
                                    gang->preempted->workload == victim.preempted->workload;
    if (!has_same_preemptor) continue;
    for (core::BudgetUse& use : enforced_budgets(shared_.mirror, *gang)) {
      use.pods = pods[use.name] += use.pods;
      if (forbids_stop(shared_.mirror, use)) return false;
    }
  }
  return true;
}

/// Only the first victim asks the budgets. Later, a budget may already count an eviction whose pod
/// still seems to run.
bool GangActors::would_begin_in_vain(const core::WorkloadState& victim) const {
  if (!victim.preempted || !may_be_refused(shared_.mirror, victim)) return false;
  const std::string& preemptor = victim.preempted->workload;
  const auto has_begun = [&](const std::pair<std::string, std::string>& each) {
    const auto actor = running_.find(each.second);
    return actor != running_.end() && actor->second->has_begun_to_stop();
  };
  return std::none_of(victims_.lower_bound({preemptor, ""}),
                      victims_.lower_bound({preemptor + '\0', ""}), has_begun) &&
         !can_stop_all_victims(victim);
}

/// After a failover, only the promises say for whom a gang is evicted.
bool GangActors::have_same_preemptor(const core::WorkloadState& victim,
                                     const core::WorkloadState& other) const {
  const std::string key = other.workload->key();
  if (victim.preempted) {
    const std::string& preemptor = victim.preempted->workload;
    return shared_.awaited.contains({key, preemptor}) ||
           (other.preempted && other.preempted->workload == preemptor);
  }
  for (auto each = shared_.awaited.lower_bound({key, ""});
       each != shared_.awaited.end() && each->first == key; ++each) {
    if (shared_.awaited.contains({victim.workload->key(), each->second})) return true;
  }
  return false;
}

VictimStep GangActors::follow_other_victims(const core::WorkloadState& victim) const {
  const bool goes_first = may_be_refused(shared_.mirror, victim);
  VictimStep step = VictimStep::kStop;
  for (const std::string& key : guarded_) {
    const core::WorkloadState& other = *gangs_.at(key);
    const auto actor = running_.find(key);
    const bool is_awaited = !goes_first && actor != running_.end() && !actor->second->has_stopped();
    const bool is_other = other.workload->uid != victim.workload->uid;
    if (!is_other || !(is_awaited || cannot_be_stopped(other)) ||
        !have_same_preemptor(victim, other))
      continue;
    if (cannot_be_stopped(other)) return VictimStep::kCancel;
    step = VictimStep::kWait;
  }
  return step;
}

bool GangActors::is_promise_uncertain(const core::WorkloadState& victim) const {
  if (!victim.preempted) return false;
  const std::string key = victim.workload->key(), &preemptor = victim.preempted->workload;
  if (!shared_.awaited.contains({key, preemptor})) return false;
  if (awaits_other_eviction(preemptor)) return true;
  const auto promised = promised_.lower_bound({preemptor, ""});
  if (promised == promised_.end() || promised->first != preemptor) return false;
  const GangRecord* record = shared_.mirror.record(Name::of_key(promised->second));
  return record == nullptr || !record->awaited.contains(key);
}

/// The preemptor's own victims are skipped, because there can be thousands of them.
bool GangActors::awaits_other_eviction(const std::string& preemptor) const {
  const auto can_be_cancelled = [&](const std::pair<std::string, std::string>& each) {
    const auto gang = gangs_.find(each.second);
    const auto actor = running_.find(each.second);
    return gang != gangs_.end() && actor != running_.end() && !actor->second->has_stopped() &&
           shared_.awaited.contains({gang->second->workload->key(), preemptor});
  };
  const auto own = victims_.lower_bound({preemptor, ""});
  const auto later = victims_.lower_bound({preemptor + '\0', ""});
  return std::any_of(victims_.begin(), own, can_be_cancelled) ||
         std::any_of(later, victims_.end(), can_be_cancelled);
}

void GangActors::configure(const server::Basis& basis) {
  shared_.profile = *basis.settings->find_profile(basis.setup.profile);
  shared_.waits_for_ready = basis.settings->pods_ready.has_value();
}

void GangActors::count_gang(const live::GangPtr& gang, bool comes) {
  const auto count = [comes](auto& keys, const auto& key) {
    if (comes) keys.insert(key);
    if (!comes) keys.extract(key);
  };
  if (gang && gang->admission)
    count(shared_.priorities, std::pair(gang->cluster_queue, gang->workload->priority));
  if (gang && !gang->stored && gang->preempted && (gang->evicting || gang->shed))
    count(victims_, std::pair(gang->preempted->workload, record_name(*gang->workload).key()));
  if (!gang || gang->deactivated || (!gang->waits() && !(gang->promise && gang->promise->grows)))
    return;
  count(shared_.queued, gang->workload->key());
  if (gang->reason == core::Reason::kQuota)
    count(awaiting_quota_,
          std::tuple(gang->cluster_queue, gang->workload->priority, gang->workload->uid));
  if (!gang->promise) return;
  if (!gang->stored)
    count(promised_, std::pair(gang->workload->key(), record_name(*gang->workload).key()));
  for (const std::string& victim : gang->promise->waits_for)
    count(shared_.awaited, std::pair(victim, gang->workload->key()));
}

/// A suspended job may be resumed once it has a victim, and nothing else about it changes then.
void GangActors::wake_first_preemptors(const core::WorkloadState& admitted) {
  const std::string& queue = admitted.cluster_queue;
  const std::int64_t own = admitted.workload->priority, lowest = shared_.lowest_priority(queue);
  if (own >= lowest) return;
  for (auto each = awaiting_quota_.lower_bound({queue, own + 1, ""}); each != awaiting_quota_.end();
       ++each) {
    const auto& [its_queue, priority, uid] = *each;
    if (its_queue != queue || priority > lowest) return;
    wake(uid, false);
  }
}

void GangActors::take(const live::GangPtr& before, const live::GangPtr& after) {
  if (after && after->admission) wake_first_preemptors(*after);
  count_gang(before, false);
  count_gang(after, true);
  const core::WorkloadState& gang = *(after ? after : before);
  const core::Workload& workload = *gang.workload;
  const std::string key =
      (gang.stored ? actor_name({workload.namespace_name, workload.name}) : record_name(workload))
          .key();
  if (after) {
    gangs_[key] = after;
    const bool is_guarded =
        !gang.stored && (may_be_refused(shared_.mirror, gang) || cannot_be_stopped(gang));
    is_guarded ? void(guarded_.insert(key)) : void(guarded_.erase(key));
    keys_[workload.uid].insert(key);
    keys_[workload.origin.uid].insert(key);
    return follow(key);
  }
  keys_.erase(workload.uid);
  // A new gang may have taken the record over already.
  const auto known = gangs_.find(key);
  if (known == gangs_.end() || known->second->workload->uid != workload.uid) return;
  if (std::set<std::string>& keys = keys_[workload.origin.uid]; keys.erase(key), keys.empty())
    keys_.erase(workload.origin.uid);
  gangs_.erase(known);
  guarded_.erase(key);
  follow(key);
}

void GangActors::lead(std::int64_t term) {
  shared_.term = term;
  shared_.leads_from = shared_.mirror.tick();
  shared_.inherited_pods.emplace(
      shared_.mirror, gangs_,
      std::make_shared<Calls>(shared_.runtime, shared_.api, shared_.sources, parent_, [] {}), term);
  for (const auto& [key, record] : shared_.mirror.records()) {
    if (!record.active && !gangs_.contains(key))
      shared_.inactive_records.push_back(Name::of_key(key));
  }
  leads_ = true;
  for (const auto& [key, record] : shared_.mirror.records()) follow(key, record.has_admission);
  for (const auto& [key, gang] : gangs_) follow(key);
}

void GangActors::follow(const std::string& key, bool inherited) {
  if (!leads_) return;
  const auto known = gangs_.find(key);
  const live::GangPtr gang = known == gangs_.end() ? nullptr : known->second;
  auto actor = running_.find(key);
  if (actor == running_.end()) {
    const Name name = Name::of_key(key);
    const bool has_work = gang && (gang->managed || gang->stored) && !gang->finished();
    if (!has_work && shared_.mirror.record(name) == nullptr) return;
    actor = running_
                .emplace(key, std::make_unique<GangActor>(shared_, name,
                                                          shared_.runtime.spawn("gang", false),
                                                          inherited, node_orders_))
                .first;
  }
  actor->second->set_gang(gang);
}

void GangActors::wake_record(const Name& name) {
  const auto actor = running_.find(name.key());
  actor == running_.end() ? follow(name.key()) : actor->second->wake();
}

void GangActors::wake_workload(const Name& name) { wake_record(actor_name(name)); }

void GangActors::wake(const std::string& uid, bool all_pods) {
  for_each_of(uid, [&](GangActor& actor) { actor.wake(all_pods); });
}

void GangActors::note_pod(const Pod& pod) {
  for_each_of(pod.gang, [&](GangActor& actor) { actor.note_pod(pod); });
}

void GangActors::wake_namespace(const std::string& name) {
  const std::string prefix = name.empty() ? "" : name + "/";
  for (const auto& [key, actor] : running_) {
    if (key.starts_with(prefix)) actor->wake(true);
  }
}

void GangActors::note_budget_count(const std::string& namespace_name) {
  const std::string prefix = namespace_name + "/";
  for (const auto& [key, actor] : running_) {
    if (key.starts_with(prefix)) actor->note_budget_count();
  }
}

void GangActors::for_each_of(const std::string& uid, const std::function<void(GangActor&)>& call) {
  const auto keys = keys_.find(uid);
  if (keys == keys_.end()) return;
  for (const std::string& key : keys->second) {
    if (const auto actor = running_.find(key); actor != running_.end()) call(*actor->second);
  }
}

void GangActors::wake_blocked() {
  for (const auto& [key, actor] : shared_.blocked) actor->wake();
}

void GangActors::note_node(topology::Symbol host) {
  for (const auto& [key, actor] : running_) actor->note_node(host);
}

}  // namespace tessera::kubernetes
