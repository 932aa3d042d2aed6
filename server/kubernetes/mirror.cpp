// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/mirror.h"

#include "actors/capacity/state_hash.h"
#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/workload_kind.h"
#include "ingest/objects/job_parts.h"

namespace tessera::kubernetes {
namespace {

using reader::Value;

const live::ApiKind* kind_named(std::string_view api_version, std::string_view kind) {
  return live::find_api_kind(ingest::split_api_version(api_version).group, kind);
}

/// The pod of a controller that Tessera knows nothing of is a gang of its own.
bool has_unknown_controller(Value pod) {
  for (Value owner = pod["metadata"]["ownerReferences"].first(); owner; owner = owner.next()) {
    if (kind_named(owner["apiVersion"].text(), owner["kind"].text()) != nullptr) return false;
  }
  return true;
}

}  // namespace

void Mirror::put_default(const live::Manifest& manifest) {
  const std::string key =
      kind_named(manifest.api_version, manifest.kind)->key(manifest.namespace_name, manifest.name);
  has_interfaces_ = has_interfaces_ || manifest.kind == "ResourceInterface";
  feed_.put(key, defaults_[key] = manifest, Feed::Urgency::kSoon);
}

void Mirror::put(const Resource& resource, const Name& name, Value object) {
  ++tick_;
  if (resource.kind == "CustomResourceDefinition") return listener_.on_kinds();
  if (resource.kind == "PersistentVolumeClaim") return put_volume_claim(name, object);
  if (resource == gang_resource()) {
    (records_[name.key()] = record_of(object)).seen = tick_;
    return listener_.on_record(name);
  }
  if (resource.stored->is_pod()) return put_pod(name, object);
  // The template of a pod's own claim says all that counts, and a cluster has one for each pod.
  if (resource.kind == "ResourceClaim" &&
      object["metadata"]["annotations"]["resource.kubernetes.io/pod-claim-name"])
    return;
  if (resource.stored->part == live::ApiKind::Part::kMember && !options_.scheduler_name.empty())
    return put_job(resource, name, object);
  feed_.put(resource.stored->key(name.namespace_name, name.name),
            trimmed(resource, object, {.keeps_spec = has_interfaces_}), Feed::Urgency::kSoon);
  if (resource.stored->part == live::ApiKind::Part::kNode) {
    const NodeRoom::Change change = nodes_.put(name.name, object);
    if (change == NodeRoom::Change::kLost) listener_.on_node_lost();
    if (change == NodeRoom::Change::kOther) listener_.on_room();
  } else if (resource.kind == "ResourceSlice") {
    nodes_.put_slice(name.name, object);
    listener_.on_room();
  } else if (resource.kind == "ResourceInterface") {
    has_interfaces_ = true;
    listener_.on_kinds();
  }
}

void Mirror::erase(const Resource& resource, const Name& name) {
  if (resource.kind == "CustomResourceDefinition") return listener_.on_kinds();
  if (resource.kind == "PersistentVolumeClaim") return put_volume_claim(name, {});
  if (resource == gang_resource()) return records_.erase(name.key()), listener_.on_record(name);
  const std::string key = resource.stored->key(name.namespace_name, name.name);
  refusals_.erase(key);
  if (resource.stored->is_pod()) {
    if (const auto pod = pods_.find(name.key()); pod != pods_.end())
      remove(pod->second), pods_.erase(pod);
  } else if (resource.stored->part == live::ApiKind::Part::kNode) {
    nodes_.erase(name.name);
    listener_.on_node_lost();
  } else if (resource.kind == "ResourceSlice") {
    nodes_.put_slice(name.name, {});
  } else if (const auto job = jobs_.extract(key)) {
    listener_.on_change(job.mapped().uid);
  }
  const auto fallback = defaults_.find(key);
  fallback == defaults_.end() ? unfeed(resource, name) : put_default(fallback->second);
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
  nodes_.add(pod.used_node(), pod.usage());
  if (pod.gang.empty()) {
    if (pod.managed && !pod.released() && !pod.terminating) seatless_[pod.name.key()] = &pod;
    return;
  }
  members_[pod.gang][pod.name.name] = &pod;
  listener_.on_change(pod.gang);
}

void Mirror::remove(Pod& pod) {
  nodes_.subtract(pod.used_node(), pod.usage());
  if (!pod.used_node().empty()) listener_.on_room();
  if (pod.managed) seatless_.erase(pod.name.key());
  const auto members = members_.find(pod.gang);
  if (members == members_.end()) return;
  members->second.erase(pod.name.name);
  if (members->second.empty()) members_.erase(members);
  listener_.on_change(pod.gang);
}

void Mirror::put_pod(const Name& name, Value object) {
  Pod pod = pod_of(name, object, options_.scheduler_name);
  pod.seen = tick_;
  pod.since = runtime_.now();
  const auto [at, is_new] = pods_.try_emplace(name.key());
  Pod& kept = at->second;
  if (!is_new) remove(kept);
  if (kept.uid == pod.uid && pod.managed) {
    std::tie(pod.gang, pod.pod_set, pod.rank) = std::tie(kept.gang, kept.pod_set, kept.rank);
    // A release names the version that it was made for, so it cannot arrive after another version.
    if (kept.version == pod.version)
      std::tie(pod.claim, pod.node, pod.bound) = std::tie(kept.claim, kept.node, kept.bound);
    if (kept.released() == pod.released()) pod.since = kept.since;
  }
  feed_pod(pod, object);
  if (has_ended(object)) {
    pods_.erase(at);
  } else {
    add(kept = std::move(pod));
  }
}

void Mirror::feed_pod(Pod& pod, Value object) {
  const bool observes = options_.scheduler_name.empty();
  // A pod that has succeeded still counts towards the size of its pod group.
  const bool counts =
      has_ended(object)
          ? (pod.managed || observes) && object["metadata"]["labels"][ingest::kPodGroupNameLabel]
          : pod.managed || pod.bound || observes;
  if (!counts) return unfeed(pod_resource(), pod.name);
  const std::string key = live::pod_kind().key(pod.name.namespace_name, pod.name.name);
  Trimming how{.keeps_spec = has_interfaces_,

               .waiting_pods = observes};
  if (pod.managed) {
    how.scheduled = "true";
    how.keeps_owners = !has_unknown_controller(object);
  }
  if (pod.managed && !pod.released()) {
    pod.refusal = refusal(key, pod.version, [&] { return trimmed_pod(pod, object, how); });
    if (pod.refusal.empty() && pod.binds) pod.refusal = why_not_bindable(pod, object);
    how.refused = pod.refusal;
  }
  feed_.put(key, trimmed_pod(pod, object, how),
            pod.managed && pod.released() ? Feed::Urgency::kLater : Feed::Urgency::kSoon);
}

std::string Mirror::why_not_bindable(const Pod& pod, Value object) {
  std::string needs = needs_of_kube_scheduler(object);
  for (const std::string& claim : volume_claims(object)) {
    const std::string key = Name{pod.name.namespace_name, claim}.key();
    if (!needs.empty() || bound_claims_.contains(key)) continue;
    needs = "the unbound volume claim " + claim;
    awaited_claims_[key].insert(pod.name.name);
  }
  if (needs.empty()) return {};
  return "a pod has " + needs + ", which needs kube-scheduler: use the scheduling gate " +
         std::string(ingest::kSchedulingGate) +
         " instead of schedulerName: " + options_.scheduler_name;
}

void Mirror::put_volume_claim(const Name& name, Value object) {
  if (object["status"]["phase"].text() != "Bound") {
    bound_claims_.erase(name.key());
    return;
  }
  bound_claims_.insert(name.key());
  const auto awaited = awaited_claims_.extract(name.key());
  if (!awaited) return;
  for (const std::string& pod : awaited.mapped())
    listener_.on_stale_pod({name.namespace_name, pod});
}

void Mirror::put_job(const Resource& resource, const Name& name, Value object) {
  const std::string key = resource.stored->key(name.namespace_name, name.name);
  Job job = job_of(resource, name, object, options_.scheduler_name, options_.resumes_queued);
  job.seen = tick_;
  const ingest::WorkloadKind* kind = ingest::find_workload_kind(resource.group, resource.kind);
  const ingest::Owns owns = kind == nullptr ? ingest::Owns::kGangs : kind->owns;
  // Reading a Deployment with all its pods at each change of one would cost much, and change
  // nothing.
  if (owns == ingest::Owns::kPods && !job.managed) return unfeed(resource, name);
  Trimming how{.keeps_spec = has_interfaces_};
  if (owns == ingest::Owns::kGangs || owns == ingest::Owns::kMembers)
    how.scheduled = job.managed ? "true" : job.suspended ? "false" : "";
  const std::string refused =
      refusal(key, job.version, [&] { return trimmed(resource, object, how); });
  how.refused = refused;
  job.refused = !refused.empty();
  feed_.put(key, trimmed(resource, object, how), Feed::Urgency::kSoon);
  listener_.on_change((jobs_[key] = std::move(job)).uid);
}

void Mirror::refuse(const Resource& resource, const Name& name, std::string version,
                    std::string why) {
  refusals_[resource.stored->key(name.namespace_name, name.name)] = {std::move(version),
                                                                     std::move(why)};
}

std::string Mirror::refusal(const std::string& key, const std::string& version,
                            const std::function<live::Manifest()>& trim) {
  const auto found = refusals_.find(key);
  if (found == refusals_.end()) return {};
  const live::Manifest now = trim();
  const std::uint64_t hash = core::text_hash(now.uid + now.body.metadata + now.body.spec);
  if (found->second.hash == 0 && found->second.version == version) found->second.hash = hash;
  if (found->second.hash == hash) return found->second.why;
  refusals_.erase(found);
  return {};
}

void Mirror::seat(const core::GangSeat& seat) {
  const auto found = pods_.find(Name{seat.namespace_name, seat.pod}.key());
  if (found == pods_.end() || found->second.uid != seat.pod_uid || !found->second.managed) return;
  Pod& pod = found->second;
  remove(pod);
  std::tie(pod.gang, pod.pod_set, pod.rank) = std::tie(seat.gang, seat.pod_set, seat.rank);
  add(pod);
}

void Mirror::claim(Pod& pod, const std::string& node) {
  nodes_.subtract(pod.claim, pod.usage());
  nodes_.add(pod.claim = node, pod.usage());
}

void Mirror::note_bound(const Name& name, const std::string& uid) {
  const auto found = pods_.find(name.key());
  if (found == pods_.end() || found->second.uid != uid || found->second.claim.empty()) return;
  found->second.node = found->second.claim;
  found->second.bound = true;
}

const Mirror::Members& Mirror::members(const std::string& gang_uid) const {
  static const Members kNone;
  const auto found = members_.find(gang_uid);
  return found == members_.end() ? kNone : found->second;
}

const Job* Mirror::job(const std::string& namespace_name, const core::Origin& origin) const {
  const live::ApiKind* kind = kind_named(origin.api_version, origin.kind);
  if (kind == nullptr) return nullptr;
  const auto found = jobs_.find(kind->key(namespace_name, origin.name));
  return found == jobs_.end() || found->second.uid != origin.uid ? nullptr : &found->second;
}

const GangRecord* Mirror::record(const Name& name) const {
  const auto found = records_.find(name.key());
  return found == records_.end() ? nullptr : &found->second;
}

}  // namespace tessera::kubernetes
