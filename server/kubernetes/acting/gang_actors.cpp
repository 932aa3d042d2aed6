// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/gang_actors.h"

#include "server/kubernetes/acting/overbooking.h"

namespace tessera::kubernetes {
namespace {

/// No Gang can have this name.
Name actor_name(const Name& workload) {
  return {workload.namespace_name, "workload/" + workload.name};
}

std::string actor_key(const core::WorkloadState& gang) {
  const core::Workload& workload = *gang.workload;
  return (gang.stored ? actor_name({workload.namespace_name, workload.name})
                      : record_name(workload))
      .key();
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
  shared_.preemptions = &preemptions_;
  shared_.idle = [this](const Name& name) {
    parent_->post([this, key = name.key()] {
      const auto found = running_.find(key);
      if (found != running_.end() && found->second->is_idle()) running_.erase(found);
    });
  };
}

GangActor* GangActors::actor_of(const core::WorkloadState& gang) const {
  const auto actor = running_.find(actor_key(gang));
  return actor != running_.end() && actor->second->is_of(gang) ? actor->second.get() : nullptr;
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
  if (!gang || gang->deactivated || (!gang->waits() && !(gang->promise && gang->promise->grows)))
    return;
  if (gang->reason == core::Reason::kQuota)
    count(awaiting_quota_,
          std::tuple(gang->cluster_queue, gang->workload->priority, gang->workload->uid));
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
  preemptions_.take(before, after);
  const core::WorkloadState& gang = *(after ? after : before);
  const core::Workload& workload = *gang.workload;
  const std::string key = actor_key(gang);
  if (after) {
    gangs_[key] = after;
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
  preemptions_.wake();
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
