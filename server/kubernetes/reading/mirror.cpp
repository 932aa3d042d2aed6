// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/mirror.h"

#include "actors/capacity/state_hash.h"
#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/workload_kind.h"
#include "ingest/objects/job_parts.h"
#include "model/delegation.h"
#include "server/kubernetes/reading/owners.h"
#include "server/kubernetes/reading/read_texts.h"
#include "server/objects/canonical_text.h"

namespace tessera::kubernetes {
namespace {

using reader::Value;

/// Most pods have such a claim of their own, and its template says all that counts.
bool is_only_a_channel(const ingest::ClaimObject& claim) {
  return claim.source == ingest::ClaimObject::Source::kTemplate && claim.requests.empty() &&
         claim.not_honoured.empty() && !claim.has_binding_conditions;
}

bool is_admitted(const KueueWorkload* workload) {
  return workload != nullptr && workload->admitted;
}

}  // namespace

bool Mirror::configure(const server::Basis& basis) {
  nodes_.configure(basis.settings);
  profile_ = basis.settings->profile_for();
  workloads_.configure(*basis.definitions, profile_.hold);
  yielding_.set_delegating(workloads_.has_delegated_queue());
  return queues_.set(basis.definitions);
}

void Mirror::feed_definition(const std::string& key, live::Manifest copy) {
  if (provisioning_ && copy.kind == "AdmissionCheck")
    return provisioning_->put_check(key, std::move(copy));
  feed_.put(key, std::move(copy), Feed::Urgency::kSoon);
}

void Mirror::put_default(const live::Manifest& manifest) {
  if (manifest.kind == kProvisioningConfigKind)
    return provisioning_ ? provisioning_->put_default_config(manifest) : void();
  const std::string key =
      kind_named(manifest.api_version, manifest.kind)->key(manifest.namespace_name, manifest.name);
  if (manifest.kind == "ResourceInterface") {
    reader::Document document;
    live::read_shallow(R"({"kind":"")" + manifest.body.spec + "}", document);
    declared_.add(fields_of_interface(document.root()));
  }
  feed_definition(key, defaults_[key] = manifest);
}

void Mirror::put(const Resource& resource, const Name& name, Value object, Prepared&& prepared) {
  ++tick_;
  if (resource.stored == nullptr) return put_unstored(resource, name, object);
  if (resource.stored->is_pod()) return put_pod(name, object, prepared);
  if (resource.stored->is_of_devices()) return put_devices(resource, name, object, prepared);
  if (resource.stored->part == live::ApiKind::Part::kMember && !options_.scheduler_name.empty()) {
    return resource.stored->is_workload() ? put_workload(resource, name, object)
                                          : put_job(resource, name, object);
  }
  queues_.put(resource, name.name, object);
  feed_definition(resource.stored->key(name.namespace_name, name.name),
                  prepared.copy ? *std::move(prepared.copy)
                                : trimmed(resource, object, {.declared = &declared_}));
  if (resource.stored->part == live::ApiKind::Part::kNode) {
    if (provisioning_) provisioning_->put_node(name.name, object, runtime_.wall_time());
    put_node(name.name, std::move(prepared.node));
  } else if (resource.is("", "Namespace")) {
    put_namespace(name.name, object);
  } else if (resource.kind == "ResourceInterface") {
    declared_.add(fields_of_interface(object));
    listener_.on_kinds();
  }
}

/// Takes an object that the scheduler does not read. An absent value erases it.
void Mirror::put_unstored(const Resource& resource, const Name& name, Value object) {
  if (resource.kind == "CustomResourceDefinition") {
    if (!object) custom_kinds_.erase(name.name);
    const bool comes_or_goes = !object || custom_kinds_.insert(name.name).second;
    return comes_or_goes ? listener_.on_kinds() : listener_.on_kind_update();
  }
  if (resource == gang_resource()) {
    GangRecord& record = records_[name.key()];
    const GangRecord old = std::exchange(record, record_of(object));
    record.seen = tick_;
    const bool admits = record.has_admission && record.usage != old.usage;
    if (!object) records_.erase(name.key());
    return listener_.on_record(name, admits);
  }
  if (resource == provisioning_request_resource()) {
    const std::optional<Name> gang = provisioning_->put_request(name, object, tick_);
    return gang ? listener_.on_record(*gang, false) : void();
  }
  if (resource.kind == kProvisioningConfigKind) {
    provisioning_->put_config(name.name, object);
    return listener_.on_namespace("");
  }
  if (resource.kind == "PodDisruptionBudget") return put_budget(name, object);
  read_again(volumes_.put(resource, name, object));
}

void Mirror::put_budget(const Name& name, Value object) {
  const Budget budget = Budget::of(object);
  std::map<std::string, Budget>& all = budgets_[name.namespace_name];
  Budget old = std::exchange(all[name.name], budget);
  if (std::exchange(old.allowed, budget.allowed) != budget.allowed) {
    if (uncounted_budgets_.empty()) listener_.on_outdated();
    uncounted_budgets_.insert(name.key());
  }
  if (old != budget) listener_.on_namespace(name.namespace_name);
  if (!object) all.erase(name.name);
  if (all.empty()) budgets_.erase(name.namespace_name);
  yielding_.note_budgets(name.namespace_name);
}

/// The pods that yield must have got their share.
void Mirror::count_budgets() {
  std::map<std::string, std::vector<core::BudgetCount>> changes;
  for (const std::string& key : std::exchange(uncounted_budgets_, {})) {
    const Name name = Name::of_key(key);
    const std::map<std::string, Budget>& all = budgets(name.namespace_name);
    const std::int64_t allowed = all.contains(name.name) ? all.at(name.name).allowed : 0;
    const core::BudgetCount left{key,
                                 std::max<std::int64_t>(0, allowed - yielding_.share_of(name))};
    if (left.allowed == core::count_of(budget_counts_, key)) continue;
    core::set_count(left, budget_counts_);
    changes[name.namespace_name].push_back(left);
  }
  for (auto& [namespace_name, own] : changes)
    listener_.on_budget_counts(namespace_name, std::move(own));
}

/// A pod that has no host from Kueue becomes managed when its Workload is admitted.
void Mirror::put_workload(const Resource& resource, const Name& name, Value object) {
  const bool was_admitted = is_admitted(workloads_.find(name.key()));
  workloads_.put(resource, name, object, tick_, runtime_.now());
  if (was_admitted || !is_admitted(workloads_.find(name.key()))) return;
  for (const auto& [own, pod] : awaiting(name)) {
    if (pod->host.empty()) listener_.on_stale(pod_resource(), pod->name);
  }
}

/// Gives the scheduler the queue of a gang whose quota a Workload holds.
void Mirror::prepay(const Pod& pod) {
  workloads_.leave_nodes_to_gang({pod.name.namespace_name, pod.workload});
  constexpr std::string_view kUnlimited = R"({"limit":-1,"quota":-1})";
  live::Manifest queue;
  queue.api_version = "scheduling.run.ai/v2";
  queue.kind = "Queue";
  queue.name = core::kPrepaidQueue;
  for (const char* resource : {R"(,"spec":{"resources":{"cpu":)", R"(,"gpu":)", R"(,"memory":)"})
    queue.body.spec.append(resource).append(kUnlimited);
  queue.body.spec += "}}";
  put_default(queue);
}

void Mirror::put_namespace(const std::string& name, Value object) {
  const bool terminates = !object["metadata"]["deletionTimestamp"].text().empty();
  if (terminates == is_terminating(name)) return;
  terminating_namespaces_.erase(name);
  if (terminates) terminating_namespaces_.insert(name);
  listener_.on_namespace(name);
}

void Mirror::put_node(const std::string& name, std::optional<topology::NodeRecord> node) {
  const topology::NodeRecord* old = nodes_.find_bare(name);
  const auto host = old == nullptr ? std::nullopt : std::optional(old->hostname());
  const std::uint64_t resources = nodes_.resource_changes();
  if (!node) nodes_.erase(name);
  if (node && !nodes_.put(*std::move(node))) return;
  if (nodes_.resource_changes() != resources) read_binding_pods_again();
  if (host) listener_.on_node(*host);
  listener_.on_room();
}

void Mirror::put_devices(const Resource& resource, const Name& name, Value object,
                         Prepared& prepared) {
  ingest::ReadContext read = prepared.copy ? ingest::ReadContext() : read_devices(resource, object);
  read.slices = std::move(prepared.slices);
  if (!read.claims.empty() && is_only_a_channel(read.claims[0])) return;
  feed_.put(resource.stored->key(name.namespace_name, name.name),
            prepared.copy ? *std::move(prepared.copy) : trimmed(resource, object, {}),
            Feed::Urgency::kSoon);
  index_devices(resource, name, std::move(read));
}

void Mirror::index_devices(const Resource& resource, const Name& name, ingest::ReadContext read) {
  for (const topology::Symbol host :
       nodes_.put_devices(resource.kind, name.namespace_name, name.name, std::move(read)))
    listener_.on_node(host);
  if (resource.kind == "DeviceClass") read_binding_pods_again();
  listener_.on_room();
}

void Mirror::erase(const Resource& resource, const Name& name) {
  if (resource.stored == nullptr) return put_unstored(resource, name, {});
  if (resource.stored->is_workload() && !options_.scheduler_name.empty())
    return workloads_.erase(name);
  queues_.put(resource, name.name, {});
  const std::string key = resource.stored->key(name.namespace_name, name.name);
  if (resource.stored->is_pod()) {
    index_.remove_success(name);
    old_pods_.erase(name);
    stuck_pods_.erase(name);
    yielding_.erase(name);
    expand_pod(name.key(), {});
    if (auto gone = pods_.extract(name.key())) {
      remove(gone.mapped());
      count_neighbor(gone.mapped(), -1);
      note_volumes(gone.mapped(), false);
    }
  } else if (resource.stored->part == live::ApiKind::Part::kNode) {
    if (provisioning_) provisioning_->put_node(name.name, {}, 0);
    put_node(name.name, {});
  } else if (provisioning_ && resource.kind == "AdmissionCheck") {
    provisioning_->erase_check(name.name);
  } else if (resource.stored->is_of_devices()) {
    index_devices(resource, name, ingest::ReadContext());
  } else if (resource.is("", "Namespace")) {
    put_namespace(name.name, {});
  } else if (const auto job = jobs_.extract(key)) {
    listener_.on_change(job.mapped().uid, true);
    in_turns_.erase(job.mapped().uid);
    backoffs_.remove(job.mapped());
    keep_if_claiming(key, job.mapped());
  }
  if (deleted_jobs_.contains(key)) return;
  const auto fallback = defaults_.find(key);
  fallback == defaults_.end() ? unfeed(resource, name) : put_default(fallback->second);
}

void Mirror::provoke_event(const Resource& resource) {
  if (resource == pod_resource()) listener_.on_quiet_watch(index_.any_own_pod());
}

void Mirror::keep_if_claiming(const std::string& key, const Job& job) {
  if (!index_.claiming(job.uid).empty()) deleted_jobs_.try_emplace(key, job);
}

void Mirror::check_deleted_jobs() {
  std::erase_if(deleted_jobs_, [&](const auto& each) {
    const auto& [key, job] = each;
    const Members& pods = index_.claiming(job.uid);
    for (const auto& [name, pod] : pods) {
      if (!std::exchange(pod->stale, true)) listener_.on_stale(pod_resource(), pod->name);
    }
    if (!pods.empty()) return false;
    jobs_.contains(key) ? listener_.on_stale(job.resource, job.name)
                        : unfeed(job.resource, job.name);
    return true;
  });
}

void Mirror::unfeed(const Resource& resource, const Name& name) {
  live::Manifest names;
  names.api_version = resource.api_version();
  names.kind = resource.kind;
  names.namespace_name = name.namespace_name;
  names.name = name.name;
  feed_.erase(resource.stored->key(name.namespace_name, name.name), std::move(names),
              resource.stored->is_pod() ? Feed::Urgency::kLater : Feed::Urgency::kSoon);
}

void Mirror::add(Pod& pod) {
  nodes_.add(pod.used_node(), pod.usage(), pod.leaves());
  index_.add(pod);
  if (pod.awaits_workload) listener_.on_workload({pod.name.namespace_name, pod.workload});
  if (!pod.gang.empty()) listener_.on_pod(pod);
}

void Mirror::remove(Pod& pod) {
  nodes_.subtract(pod.used_node(), pod.usage(), pod.leaves());
  if (!pod.used_node().empty()) listener_.on_room();
  index_.remove(pod);
  if (!adopters_.empty()) {
    if (const auto adopter = adopters_.extract(pod.name.key())) read_again({adopter.mapped()});
  }
  if (!pod.gang.empty()) listener_.on_pod(pod);
}

/// A foreign pod is a whole Pod while it changes.
void Mirror::expand_pod(const std::string& key, const std::string& uid) {
  if (std::optional<Pod> pod = foreign_.extract(key, uid))
    (pods_[key] = *std::move(pod)).seen = tick_;
}

bool Mirror::only_uses_node(const Pod& pod, Value object) const {
  return ForeignPods::can_hold(pod) && !has_ended(object) && !yielding_.is_candidate(pod, object);
}

void Mirror::put_pod(const Name& name, Value object, Prepared& prepared) {
  std::string key = name.key();
  const bool is_known = pods_.contains(key) || foreign_.contains(key) || index_.has_succeeded(key);
  if (!is_known && prepared.pod && only_uses_node(*prepared.pod, object)) {
    Pod& pod = *prepared.pod;
    pod.bound_since = runtime_.now();
    old_pods_.put(pod, object);
    stuck_pods_.put(pod, object);
    count_neighbor(pod, 1);
    feed_pod(pod, object, prepared.copy);
    add(pod);
    return foreign_.add(pod);
  }
  const std::string_view workload = kueue_workload_of(object);
  const bool has_admitted =
      !workload.empty() &&
      is_admitted(workloads_.find(Name{name.namespace_name, std::string(workload)}.key()));
  Pod pod = prepared.pod
                ? std::move(*prepared.pod)
                : pod_of(name, object, options_.scheduler_name, {options_.kueue, has_admitted});
  pod.seen = tick_;
  pod.since = pod.bound_since = runtime_.now();
  std::tie(pod.overdue, pod.abandoned) = lateness(pod);
  expand_pod(key, pod.uid);
  const auto [at, is_new] = pods_.try_emplace(std::move(key));
  Pod& kept = at->second;
  if (!is_new) remove(kept);
  if (!pod.record.empty() && (kept.uid != pod.uid || kept.charge.cluster_queue.empty()))
    pod.charge = trusted_charge(pod);
  if (kept.uid == pod.uid) inherit(kept, pod);
  if (pod.charge.provisional) pod.charge = trusted_charge(pod);
  pod.is_left_behind = is_left_behind(pod);
  const Pod old = std::exchange(kept, std::move(pod));
  old_pods_.put(kept, object);
  stuck_pods_.put(kept, object);
  if (old.uid == kept.uid && old.gated && old.managed && !kept.managed && kept.workload.empty())
    listener_.on_ungated(kept);
  if (kept.rejected && !kept.gang.empty()) listener_.on_pod(kept);
  const bool ended = has_ended(object);
  const bool moves = ended || old.uid != kept.uid || old.used_node() != kept.used_node() ||
                     old.labels != kept.labels;
  if (moves) count_neighbor(old, -1);
  if (moves && !ended) count_neighbor(kept, 1);
  if (old.uid != kept.uid) note_volumes(old, false);
  note_volumes(kept, !ended && kept.runs());
  feed_pod(kept, object, prepared.copy);
  note_success(kept, object);
  if (!ended) add(kept);
  const bool is_foreign = only_uses_node(kept, object);
  if (is_foreign) foreign_.add(kept);
  if (ended || is_foreign) pods_.erase(at);
}

void Mirror::inherit(const Pod& old, Pod& pod) {
  // A user who edits the annotations of a running pod does not take it out of its queue.
  if (old.managed && old.released() && pod.bound) {
    pod.managed = true;
    if (!old.record.empty()) pod.record = old.record;
  }
  pod.was_outdated = old.was_outdated;
  pod.is_left_behind = old.is_left_behind;
  if (old.bound) pod.bound_since = old.bound_since;
  if (!old.charge.cluster_queue.empty()) pod.charge = old.charge;
  if (!pod.managed && !pod.bound) return;
  std::tie(pod.gang, pod.pod_set, pod.rank, pod.shape, pod.place, pod.since) =
      std::tie(old.gang, old.pod_set, old.rank, old.shape, old.place, old.since);
  // A release names the version that it was made for, so it cannot arrive after another version.
  if (old.version == pod.version)
    std::tie(pod.claim, pod.claimant, pod.node, pod.bound) =
        std::tie(old.claim, old.claimant, old.node, old.bound);
}

/// A user can edit the annotations of a pod, but not the status of its Gang.
Charge Mirror::trusted_charge(const Pod& pod) const {
  const GangRecord* gang = record({pod.name.namespace_name, pod.record});
  if (gang == nullptr || gang->flavors.empty()) {
    Charge charge = pod.charge;
    charge.provisional = !queues_.may_use(pod.name.namespace_name, charge.cluster_queue);
    return !charge.provisional || queues_.is_uncertain(charge.cluster_queue) ? charge : Charge();
  }
  return {gang->cluster_queue, gang->flavors.contains(pod.charge.flavors)
                                   ? pod.charge.flavors
                                   : *gang->flavors.rbegin()};
}

/// Returns whether the pod is overdue, and whether it is abandoned.
std::pair<bool, bool> Mirror::lateness(const Pod& pod) const {
  constexpr std::int64_t kCleanUp =
      10 * kSecond;  // A kubelet needs a moment after it has killed the containers.
  if (pod.ends_at == 0) return {false, false};
  const std::int64_t late = runtime_.wall_time() - pod.ends_at;
  const bool abandoned = late >= 0 && !nodes_.is_ready(pod.node);
  return {abandoned || late >= kCleanUp, abandoned};
}

/// If both the pod and its moved slot were charged, their queue would seem to borrow, and a reclaim
/// could evict the gang that has just been repaired. An overdue pod is not charged again when its
/// node returns, because its quota may have been promised by then.
bool Mirror::is_left_behind(const Pod& pod) const {
  const bool has_used_grace_period = pod.ends_at != 0 && pod.ends_at <= runtime_.wall_time();
  if (pod.abandoned || (pod.is_left_behind && has_used_grace_period)) return true;
  if (!pod.terminating || !pod.shape || pod.record.empty()) return false;
  const GangRecord* gang = record({pod.name.namespace_name, pod.record});
  const topology::NodeRecord* node = nodes_.find(pod.node);
  if (gang == nullptr || gang->phase != RecordPhase::kAdmitted || node == nullptr) return false;
  const topology::NodeFilter& filter = pod.shape->filter;
  const topology::Toleration any_taint{{}, topology::TolerationOperator::kExists, {}, {}, {}};
  return !topology::is_open_to(*node, filter, profile_.tolerated_cordons) ||
         topology::test_node(*node, filter, {any_taint}).cause != topology::FilterCause::kNone ||
         !std::all_of(node->taints.begin(), node->taints.end(),
                      [&](const topology::Taint& each) { return queues_.tolerates(each, filter); });
}

void Mirror::set_stand_in(const Name& record, bool exists) {
  if (exists) stand_ins_.insert(record.key());
  if (!exists) stand_ins_.erase(record.key());
  for (const auto& [name, pod] : released(record).live) {
    pod->stale = true;
    listener_.on_stale(pod_resource(), pod->name);
  }
}

void Mirror::check_terminating() {
  for (const auto& [key, pod] : index_.terminating()) {
    const bool is_unchanged = lateness(*pod) == std::pair(pod->overdue, pod->abandoned) &&
                              is_left_behind(*pod) == pod->is_left_behind;
    if (pod->stale || is_unchanged) continue;
    pod->stale = true;
    listener_.on_stale(pod_resource(), pod->name);
  }
  workloads_.finish_preemptions(index_, runtime_.now());
}

void Mirror::note_success(const Pod& pod, Value object) {
  index_.remove_success(pod.name);
  // A pod that is deleted may exit with 0 although its work is not done.
  if (pod.terminating || object["status"]["phase"].text() != "Succeeded") return;
  const std::string_view slot = object["metadata"]["annotations"][kSlotAnnotation].text();
  if (slot.empty()) return;
  index_.add_success(pod, slot);
  if (!pod.gang.empty()) listener_.on_change(pod.gang, true);
}

void Mirror::count_neighbor(const Pod& pod, int sign) {
  Neighbors::Change change = neighbors_.count(pod, sign);
  for (const PodTerm& term : change.terms) {
    for (const auto& [key, other] : waiting()) {
      if (term.selects(other->name.namespace_name, other->labels) &&
          !holds_lock(other->repels, term))
        change.readers.insert(key);
    }
  }
  read_again(change.readers);
}

void Mirror::note_volumes(const Pod& pod, bool runs) {
  for (const std::string& claim : pod.volume_claims)
    read_again(volumes_.use({pod.name.namespace_name, claim}, pod.name.name, runs));
}

void Mirror::mark_outdated(Pod& pod) {
  if (pod.stale) return;
  pod.stale = pod.was_outdated = true;
  if (pod.text.empty()) return listener_.on_stale(pod_resource(), pod.name);
  if (outdated_.empty()) listener_.on_outdated();
  outdated_.insert(pod.name.key());
}

void Mirror::evaluate_outdated() {
  read_again(yielding_.settle());
  count_budgets();
  listener_.on_room();
  reader::Document document;
  for (const std::string& key : std::exchange(outdated_, {})) {
    const auto pod = pods_.find(key);
    if (pod == pods_.end() || pod->second.text.empty()) continue;
    live::read_shallow(pod->second.text, document);
    put(pod_resource(), Name::of_key(key), document.root(), {});
  }
}

void Mirror::read_again(const std::set<std::string>& readers) {
  for (const std::string& key : readers) {
    const auto pod = pods_.find(key);
    if (pod != pods_.end() && (pod->second.awaits_workload || waiting().contains(key)))
      mark_outdated(pod->second);
    if (const auto job = jobs_.find(key); job != jobs_.end())
      listener_.on_stale(job->second.resource, job->second.name);
  }
}

void Mirror::read_binding_pods_again() {
  std::set<std::string> keys;
  for (const auto& [key, pod] : waiting()) {
    if (pod->binds) keys.insert(key);
  }
  read_again(keys);
}

void Mirror::set_unreadable(const Volumes::Unreadable& resources) {
  if (resources.contains("resourceflavors.kueue.x-k8s.io")) queues_.expect_flavors();
  if (volumes_.set_unreadable(resources)) read_again(volumes_.forget());
}

void Mirror::set_unlisted_queues(const std::set<std::string>& kinds) {
  if (!queues_.set_unlisted(kinds)) return;
  for (auto& [key, pod] : pods_) {
    if (pod.charge.provisional && !std::exchange(pod.stale, true))
      listener_.on_stale(pod_resource(), pod.name);
  }
}

void Mirror::refresh_constraints() {
  read_again(volumes_.forget());
  read_again(neighbors_.forget());
  read_again(yielding_.forget_readers());
}

bool Mirror::is_current(const Pod& pod) const {
  return !pod.stale &&
         !feed_.is_pending(live::pod_kind().key(pod.name.namespace_name, pod.name.name));
}

void Mirror::feed_pod(Pod& pod, Value object, std::optional<live::Manifest>& foreign_copy) {
  const bool observes = options_.scheduler_name.empty();
  if (!observes && yielding_.is_candidate(pod, object))
    return yielding_.put(pod, object, trimmed_pod(pod, object, {}));
  yielding_.erase(pod.name);
  const bool counts = has_ended(object) ? (pod.managed || observes) && outlasts_its_end(object)
                                        : pod.managed || pod.bound || observes;
  // This finds out why Tessera could not bind it.
  if (pod.awaits_workload && pod.binds)
    constrained_pod(surroundings(), pod, object, [](const auto&) { return live::Manifest(); });
  if (!counts) return unfeed(pod_resource(), pod.name);
  const std::string key = live::pod_kind().key(pod.name.namespace_name, pod.name.name);
  Trimming how{.declared = &declared_, .waiting_pods = observes};
  if (!pod.managed)
    return feed_.put(
        key,
        foreign_copy && pod.gang.empty() ? *std::move(foreign_copy) : trimmed_pod(pod, object, how),
        Feed::Urgency::kSoon);
  how.scheduled = "true";
  const bool has_known_owner = !has_unknown_controller(object);
  how.keeps_owners = has_known_owner && is_made_by_its_owner(pod_resource(), object);
  if (const Value owner = object["metadata"]["ownerReferences"].first();
      owner && !has_known_owner) {
    const auto text = [&](const char* name) { return std::string(owner[name].text()); };
    pod.unread_owner = std::make_shared<core::Origin>(
        core::Origin{text("apiVersion"), text("kind"), text("name"), text("uid")});
  }
  if (!pod.is_left_behind && !stand_ins_.contains(Name{pod.name.namespace_name, pod.record}.key()))
    std::tie(how.cluster_queue, how.flavors) =
        std::tie(pod.charge.cluster_queue, pod.charge.flavors);
  if (pod.prepaid) how.cluster_queue = core::kPrepaidQueue;
  if (how.cluster_queue == core::kPrepaidQueue && !pod.workload.empty()) prepay(pod);
  how.of_predecessor = pod.of_predecessor;
  const auto trim = [&](const std::string& refusal) {
    how.refused = refusal;
    return trimmed_pod(pod, object, how);
  };
  feed_.put(key, constrained_pod(surroundings(), pod, object, trim),
            pod.released() ? Feed::Urgency::kLater : Feed::Urgency::kSoon);
}

/// A StatefulSet that is created again adopts the pods of its predecessor, so it must not preempt
/// others to get nodes. Returns why it waits, or an empty text.
std::string Mirror::awaited_orphan(const Job& job, const std::string& key, Value spec) {
  if (!job.managed || job.control->ordinals == nullptr) return {};
  const auto [first, replicas] = job.control->ordinals(spec);
  const std::int64_t count = std::min(replicas, std::ssize(pods_) + 1);
  for (std::int64_t i = first; i < first + count; ++i) {
    const auto pod = pods_.find(job.name.key() + "-" + std::to_string(i));
    if (pod == pods_.end() || !pod->second.managed || !pod->second.runs()) continue;
    if (pod->second.controller == job.uid) break;
    adopters_[pod->first] = key;
    return "pod " + pod->second.name.name + " exists, and the " + job.resource.kind +
           " has not adopted it";
  }
  return {};
}

void Mirror::put_job(const Resource& resource, const Name& name, Value object) {
  const std::string key = resource.stored->key(name.namespace_name, name.name);
  // Without KAI, no new pod joins the PodGroup that it made for a job, so the job is the gang.
  if (resource.is("scheduling.run.ai", "PodGroup") && replaces_kai(options_.scheduler_name) &&
      is_generated_group(name.name))
    return;
  Job job = job_of(resource, name, object, options_.scheduler_name, options_.kueue);
  job.seen = tick_;
  if (const auto known = jobs_.find(key); known != jobs_.end()) in_turns_.erase(known->second.uid);
  if (job.completions.in_turns) in_turns_.insert(job.uid);
  const Job* old =
      this->job(name.namespace_name, {resource.api_version(), resource.kind, name.name, job.uid});
  if (!job.suspended && !job.managed) {
    const GangRecord* gang =
        job.queued
            ? record(record_name(name.namespace_name, {"", resource.kind, name.name, job.uid}))
            : nullptr;
    job.escaped = job.managed = old != nullptr
                                    ? old->escaped || (old->suspended && old->managed && job.queued)
                                    : gang != nullptr && gang->phase != RecordPhase::kFinished;
  }
  // A subgroup that is removed loses its slots at once, like a job that is deleted.
  const bool may_lose_slots = old == nullptr || (job.is_kai_group() && old->version != job.version);
  if (const auto known = jobs_.find(key); may_lose_slots && known != jobs_.end())
    keep_if_claiming(key, known->second);
  if (deleted_jobs_.contains(key)) return void(keep_job(key, std::move(job)));
  const bool progress = old == nullptr || old->completions != job.completions;
  const ingest::WorkloadKind* kind = ingest::find_workload_kind(resource.group, resource.kind);
  const ingest::Owns owns = kind == nullptr ? ingest::Owns::kGangs : kind->owns;
  // Reading a Deployment with all its pods at each change of one would cost much, and change
  // nothing.
  if (owns == ingest::Owns::kPods && !job.managed) return unfeed(resource, name);
  Trimming how{.declared = &declared_, .of_predecessor = job.of_predecessor};
  if (owns == ingest::Owns::kGangs || owns == ingest::Owns::kMembers)
    how.scheduled = job.managed ? "true" : job.suspended ? "false" : "";
  if (owns == ingest::Owns::kGangs || owns == ingest::Owns::kPods)
    how.keeps_owners = is_made_by_its_owner(resource, object);
  const std::string orphan = awaited_orphan(job, key, object["spec"]);
  const auto trim = [&](const std::string& refusal) {
    how.refused = refusal.empty() ? orphan : refusal;
    return trimmed(resource, object, how);
  };
  feed_.put(key,
            job.managed && owns == ingest::Owns::kGangs
                ? constrained_job(surroundings(), job, key, object, trim)
                : trim(""),
            Feed::Urgency::kSoon);
  listener_.on_change(keep_job(key, std::move(job)).uid, progress);
}

const Job& Mirror::keep_job(const std::string& key, Job job) {
  Job& kept = jobs_[key];
  if (kept.backoff != job.backoff && !job.owner_uid.empty())
    listener_.on_change(job.owner_uid, false);
  backoffs_.remove(kept);
  backoffs_.add(kept = std::move(job));
  return kept;
}

void Mirror::note_requests(const live::GangPtr& gang, int sign) {
  if (!gang) return;
  for (const solver::PodSet& each : gang->workload->gang.pod_sets)
    nodes_.note_request(each.request, sign);
}

void Mirror::seat(const core::GangSeat& seat) {
  const std::string key = Name{seat.namespace_name, seat.pod}.key();
  if (foreign_.has_uid(key, seat.pod_uid)) expand_pod(key, seat.pod_uid);
  const auto found = pods_.find(key);
  if (found == pods_.end() || found->second.uid != seat.pod_uid ||
      !(found->second.managed || found->second.bound))
    return;
  Pod& pod = found->second;
  // The copy of another scheduler's pod shows its readiness only once the pod is in a gang.
  if (!pod.managed && pod.ready && pod.gang.empty()) listener_.on_stale(pod_resource(), pod.name);
  remove(pod);
  std::tie(pod.gang, pod.pod_set, pod.rank) = std::tie(seat.gang, seat.pod_set, seat.rank);
  if (!core::same_shape(last_shape_, seat.shape)) last_shape_ = seat.shape;
  pod.shape = last_shape_;
  if (pod.shape) nodes_.note_request(pod.shape->request, 0);
  pod.place = seat.place;
  add(pod);
}

void Mirror::claim(Pod& pod, const std::string& node, const std::string& job_uid) {
  if (!pod.claim.empty()) return;
  pod.claimant = job_uid;
  index_.note_claim(pod);
  nodes_.add(pod.claim = node, pod.usage());
  count_neighbor(pod, 1);
}

void Mirror::drop_claim(const Name& name, const std::string& version) {
  const auto found = pods_.find(name.key());
  if (found == pods_.end() || found->second.version != version) return;
  Pod& pod = found->second;
  remove(pod);
  count_neighbor(pod, -1);
  pod.claim.clear();
  add(pod);
}

void Mirror::note_bound(const Name& name, const std::string& uid) {
  const auto found = pods_.find(name.key());
  if (found == pods_.end() || found->second.uid != uid || found->second.claim.empty()) return;
  found->second.node = found->second.claim;
  found->second.bound = true;
  index_.note_bound(found->second);
}

const std::map<std::string, Mirror::Budget>& Mirror::budgets(
    const std::string& namespace_name) const {
  static const std::map<std::string, Budget> kNone;
  const auto found = budgets_.find(namespace_name);
  return found == budgets_.end() ? kNone : found->second;
}

bool Mirror::has_budget(const Pod& pod) const {
  const std::map<std::string, Budget>& all = budgets(pod.name.namespace_name);
  return std::any_of(all.begin(), all.end(),
                     [&](const auto& each) { return each.second.selector.matches(pod.labels); });
}

const Job* Mirror::job(const std::string& namespace_name, const core::Origin& origin) const {
  const live::ApiKind* kind = kind_named(origin.api_version, origin.kind);
  if (kind == nullptr) return nullptr;
  const auto found = jobs_.find(kind->key(namespace_name, origin.name));
  return found == jobs_.end() || (!origin.uid.empty() && found->second.uid != origin.uid)
             ? nullptr
             : &found->second;
}

const Pod* Mirror::pod(const Name& name) const {
  const auto found = pods_.find(name.key());
  return found == pods_.end() ? nullptr : &found->second;
}

const GangRecord* Mirror::record(const Name& name) const {
  const auto found = records_.find(name.key());
  return found == records_.end() ? nullptr : &found->second;
}

}  // namespace tessera::kubernetes
