// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/kueue_workloads.h"

#include <nlohmann/json.hpp>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/conditions.h"
#include "model/delegation.h"
#include "server/api/api_json.h"
#include "server/kubernetes/reading/trim.h"

namespace tessera::kubernetes {
namespace {

using api::Json;
using reader::Value;

std::string members_of(const Json& object) {
  const std::string text = api::text_of(object);
  return "," + text.substr(1, text.size() - 2);
}

bool is_admissible(Value object) {
  const Value status = object["status"];
  for (Value check = status["admissionChecks"].first(); check; check = check.next()) {
    if (check["state"].text() == "Retry" || check["state"].text() == "Rejected") return false;
  }
  return object["spec"]["active"].text() != "false" && !object["metadata"]["deletionTimestamp"] &&
         !ingest::condition_is_false(status, "Requeued") &&
         !ingest::condition_is_true(status, "DeactivationTarget") &&
         !ingest::condition_is_true(status, "WaitingForReplacementPods") &&
         ingest::find_condition(status, "QuotaReserved")["reason"].text() != "OnHold";
}

/// The scheduler neither repairs nor completes the admissions of a queue that is not delegated, so
/// it does not see their unhealthy nodes or their checks.
Json status_of_copy(const KueueWorkload& workload, bool with_nodes) {
  Json whole = json_of_members(workload.trimmed.body.status), status = Json::object();
  for (const char* type : {"QuotaReserved", "Evicted"}) {
    const Json& condition = api::condition_of(whole, type);
    if (api::text_at(condition, "status") == "True") status["conditions"].push_back(condition);
  }
  const auto keep = [&](const char* key) {
    if (!api::at(whole, std::string("status.") + key).is_null())
      status[key] = std::move(whole["status"][key]);
  };
  keep("reclaimablePods");
  if (workload.holds) keep("admission");
  if (workload.delegated) {
    for (const char* key : {"admissionChecks", "unhealthyNodes", "requeueState"}) keep(key);
  }
  if (with_nodes || !api::at(status, "admission.podSetAssignments").is_array()) return status;
  for (Json& each : status["admission"]["podSetAssignments"]) {
    if (each.is_object()) each.erase("topologyAssignment");
  }
  return status;
}

/// A slice that waits to replace the Workload makes it grow to that slice's size.
live::Manifest copy_of(const KueueWorkload& workload, const KueueWorkload* grows_to,
                       bool with_nodes) {
  live::Manifest copy = workload.trimmed;
  Json metadata = json_of_members(copy.body.metadata);
  Json& annotations = metadata["annotations"];
  annotations[ingest::annotation::kScheduled] =
      workload.delegated ? core::kDelegatedWorkload : core::kKueuesWorkload;
  annotations.erase(ingest::annotation::kReplacesSlice);
  copy.body.metadata = members_of(metadata);
  copy.body.status = members_of({{"status", status_of_copy(workload, with_nodes)}});
  if (grows_to == nullptr) return copy;
  Json spec = json_of_members(copy.body.spec);
  const Json larger = json_of_members(grows_to->trimmed.body.spec);
  for (const Json& wanted : api::at(larger, "spec.podSets")) {
    for (Json& own : spec["spec"]["podSets"]) {
      if (own.is_object() && api::at(own, "name") == api::at(wanted, "name"))
        own["count"] = api::at(wanted, "count");
    }
  }
  copy.body.spec = members_of(spec);
  return copy;
}

std::string feed_key(const Name& name) {
  return live::workload_kind().key(name.namespace_name, name.name);
}

}  // namespace

Json json_of_members(const std::string& members) {
  return members.empty() ? Json::object() : api::json_of("{" + members.substr(1) + "}");
}

void KueueWorkloads::put(const Resource& resource, const Name& name, Value object,
                         std::uint64_t tick, std::int64_t now) {
  const Value metadata = object["metadata"], status = object["status"];
  if (ingest::condition_is_true(status, "Finished")) return erase(name);
  KueueWorkload read{
      resource,
      name,
      std::string(metadata["resourceVersion"].text()),
      trimmed(resource, object, {}),
      std::string(object["spec"]["queueName"].text()),
      std::string(status["admission"]["clusterQueue"].text()),
      std::string(metadata["annotations"][ingest::annotation::kReplacesSlice].text()),
      metadata["generation"].integer().value_or(0)};
  if (!read.replaces.starts_with(name.namespace_name + "/") || read.replaces == name.key())
    read.replaces.clear();
  read.holds = ingest::condition_is_true(status, "QuotaReserved") && !read.cluster_queue.empty();
  read.admitted = read.holds && ingest::condition_is_true(status, "Admitted");
  read.evicted = read.holds && ingest::condition_is_true(status, "Evicted");
  read.preempted = read.evicted && ingest::condition_is_true(status, "Preempted");
  read.admissible = !read.holds && is_admissible(object);
  read.refused = status["resourceRequests"].size() > 0;
  read.has_unhealthy_nodes = status["unhealthyNodes"].size() > 0;
  read.seen = tick;
  read.waits_since = now;
  if (!read.holds && is_awaited_victim(name)) {
    postponed_[name.key()] = std::move(read);
    return;
  }
  if (auto skipped = postponed_.extract(name.key()); skipped && skipped.mapped())
    store(*std::move(skipped.mapped()));
  store(std::move(read));
}

void KueueWorkloads::erase(const Name& name) {
  if (!is_awaited_victim(name)) return forget(name);
  postponed_[name.key()].reset();
}

bool KueueWorkloads::is_awaited_victim(const Name& name) const {
  if (postponed_.contains(name.key())) return true;
  const KueueWorkload* known = find(name.key());
  return holds_room_for_preemptors_ && known != nullptr && known->delegated && known->preempted;
}

void KueueWorkloads::finish_preemptions(const PodIndex& pods, std::int64_t now) {
  // Kueue has seen the pods stop, so one that still seems to run means that the watch lags.
  constexpr std::int64_t kLongestLag = 60 * kSecond;
  for (auto& [key, next] : std::exchange(postponed_, {})) {
    const bool may_lag = next && now < next->waits_since + kLongestLag;
    const auto will_end = [may_lag](const auto& each) {
      const Pod& pod = *each.second;
      return pod.released() && (pod.terminating ? !pod.overdue : may_lag);
    };
    const Members& own = pods.of_workload(Name::of_key(key));
    if (std::any_of(own.begin(), own.end(), will_end)) {
      postponed_[key] = std::move(next);
    } else if (next) {
      store(*std::move(next));
    } else {
      forget(Name::of_key(key));
    }
  }
}

void KueueWorkloads::store(KueueWorkload read) {
  const Name name = read.name;
  const KueueWorkload* old = find(name.key());
  if (old != nullptr && old->trimmed.uid != read.trimmed.uid) {
    forget(name);
    old = nullptr;
  }
  if (old != nullptr && old->admissible) read.waits_since = old->waits_since;
  if (old != nullptr && read.holds && is_delegated(read))
    read.admitted_in = old->holds ? old->admitted_in : read.seen;
  if (old != nullptr) read.replaces = old->replaces;
  if (!read.replaces.empty()) successors_[read.replaces].insert(name.key());
  if (!read.holds) with_gangs_.erase(name.key());
  const KueueWorkload& kept = all_.insert_or_assign(name.key(), std::move(read)).first->second;
  feed(name.key());
  feed_relatives(kept);
}

void KueueWorkloads::forget(const Name& name) {
  with_gangs_.erase(name.key());
  const auto gone = all_.extract(name.key());
  if (!gone) return;
  const KueueWorkload& workload = gone.mapped();
  if (const auto rivals = successors_.find(workload.replaces); rivals != successors_.end()) {
    rivals->second.erase(name.key());
    if (rivals->second.empty()) successors_.erase(rivals);
  }
  feed_.erase(feed_key(name), workload.trimmed, Feed::Urgency::kSoon);
  changed_(name);
  feed_relatives(workload);
}

void KueueWorkloads::configure(const core::Inventory& definitions, bool holds_room_for_preemptors) {
  holds_room_for_preemptors_ = holds_room_for_preemptors;
  Delegation now;
  for (const core::ClusterQueueRecord& queue : definitions.cluster_queues) {
    if (core::delegate_of(queue) == scheduler_name_) now.cluster_queues.insert(queue.name);
  }
  for (const core::LocalQueueRecord& queue : definitions.local_queues) {
    if (now.cluster_queues.contains(queue.cluster_queue))
      now.local_queues.insert(Name{queue.namespace_name, queue.name}.key());
  }
  const topology::Symbol mark(core::kDelegationMark);
  for (const core::NamespaceRecord& each : definitions.namespaces) {
    if (const auto value = each.labels.find(mark); value && value->view() == scheduler_name_)
      now.marked_namespaces.insert(each.name);
  }
  if (now == delegation_) return;
  delegation_ = std::move(now);
  for (const auto& [key, workload] : all_) {
    if (workload.delegated != is_delegated(workload)) feed(key);
  }
}

void KueueWorkloads::leave_nodes_to_gang(const Name& name) {
  if (with_gangs_.insert(name.key()).second) feed(name.key());
}

const KueueWorkload* KueueWorkloads::find(const std::string& key) const {
  const auto found = all_.find(key);
  return found == all_.end() ? nullptr : &found->second;
}

const KueueWorkload* KueueWorkloads::successor_of(const KueueWorkload& slice) const {
  const auto keys = successors_.find(slice.name.key());
  if (keys == successors_.end()) return nullptr;
  const KueueWorkload* best = nullptr;
  for (const std::string& key : keys->second) {
    const KueueWorkload& each = all_.at(key);
    if ((each.holds || each.admissible) &&
        (best == nullptr || std::tie(each.holds, each.trimmed.created) >=
                                std::tie(best->holds, best->trimmed.created)))
      best = &each;
  }
  return best;
}

bool KueueWorkloads::is_current(const KueueWorkload& workload) const {
  return !feed_.is_pending(feed_key(workload.name));
}

bool KueueWorkloads::is_delegated(const KueueWorkload& workload) const {
  const std::string& namespace_name = workload.name.namespace_name;
  return !delegation_.marked_namespaces.contains(namespace_name) &&
         (workload.holds
              ? delegation_.cluster_queues.contains(workload.cluster_queue)
              : delegation_.local_queues.contains(Name{namespace_name, workload.queue}.key()));
}

/// Of two slices, the scheduler sees only one: the later one once it holds quota, and else the
/// earlier one while that does.
void KueueWorkloads::feed(const std::string& key) {
  const auto found = all_.find(key);
  if (found == all_.end()) return;
  KueueWorkload& workload = found->second;
  workload.delegated = is_delegated(workload);
  const KueueWorkload *earlier = find(workload.replaces), *later = successor_of(workload);
  const bool shown = workload.holds ? later == nullptr || !later->holds
                                    : workload.delegated && workload.admissible &&
                                          (earlier == nullptr || !earlier->holds);
  const bool grows = workload.holds && workload.delegated && !workload.evicted;
  if (shown) {
    feed_.put(feed_key(workload.name),
              copy_of(workload, grows ? later : nullptr, !with_gangs_.contains(key)),
              Feed::Urgency::kSoon);
  } else {
    feed_.erase(feed_key(workload.name), workload.trimmed, Feed::Urgency::kSoon);
  }
  changed_(workload.name);
}

void KueueWorkloads::feed_relatives(const KueueWorkload& slice) {
  feed(slice.replaces);
  if (const auto keys = successors_.find(slice.name.key()); keys != successors_.end()) {
    for (const std::string& key : keys->second) feed(key);
  }
}

}  // namespace tessera::kubernetes
