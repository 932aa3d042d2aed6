// SPDX-License-Identifier: Apache-2.0
#include "server/objects/family_reader.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "actors/capacity/state_hash.h"
#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/conditions.h"
#include "ingest/fields/field_tables.h"
#include "ingest/groups/pod_groups.h"
#include "ingest/kinds/registry.h"
#include "ingest/link/expected_members.h"
#include "ingest/link/managed_gangs.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/not_honoured.h"
#include "model/codec/record_text.h"
#include "server/objects/canonical_text.h"

namespace tessera::live {
namespace {

void take_findings(ingest::ReadContext& context, Probe& out) {
  out.unreadable = std::exchange(context.errors, {});
  out.unknown = std::exchange(context.warnings, {});
  for (Error& fault : std::exchange(context.name_faults, {})) {
    const bool of_name =
        fault.where.field == "metadata.name" || fault.where.field == "metadata.namespace";
    (of_name ? out.unreadable : out.invalid).push_back(std::move(fault));
  }
}

/// This is for an object that has been accepted, so it only warns.
std::vector<ingest::UnknownText> note_unknown_fields(ingest::ReadContext& context,
                                                     const ingest::FieldTree* fields,
                                                     ingest::ObjectHeader& header,
                                                     reader::Value root) {
  ingest::FieldReader found;
  const ingest::Role role = std::exchange(header.role, ingest::Role::kState);
  std::vector<ingest::UnknownText> texts = ingest::FieldCheck(found).check(fields, header, root);
  header.role = role;
  for (Error& each : found.warnings) {
    if (each.message.starts_with("unknown key") && each.where.field.starts_with("spec."))
      context.warnings.push_back(std::move(each));
  }
  return texts;
}

std::pair<ingest::ObjectHeader, core::Workload> as_object(const core::WorkloadState& gang) {
  core::Workload workload = *gang.workload;
  workload.templates.clear();
  workload.status.quota_reserved = true;
  const core::Origin& origin = workload.origin;
  ingest::ObjectHeader header;
  header.kind = "Workload";
  header.namespace_name = workload.namespace_name;
  header.name = workload.name;
  header.owners = {{origin.api_version, origin.kind, origin.name, origin.uid}};
  if (gang.managed) header.annotations.emplace(ingest::annotation::kScheduled, "true");
  if (!origin.replica.empty())
    header.annotations.emplace(ingest::annotation::kComponentIndex, origin.replica);
  return {std::move(header), std::move(workload)};
}

std::string topology_text(const core::Workload& workload) {
  core::Workload bare;
  bare.gang.groups = workload.gang.groups;
  for (const solver::PodSet& each : workload.gang.pod_sets)
    bare.gang.pod_sets.emplace_back().topology = each.topology;
  return core::text_of_value(bare);
}

/// The count before reclaimable pods are taken off.
std::int64_t asked_count(const core::Workload& workload, const solver::PodSet& pod_set) {
  for (const core::ReclaimablePods& pods : workload.status.reclaimable) {
    if (pods.pod_set == pod_set.name) return pods.asked;
  }
  return pod_set.count;
}

/// Returns the record of a bound pod, or null if the probe says anything else too.
core::PodPtr only_record(const Probe& probe) {
  const bool has_findings = !probe.unreadable.empty() || !probe.invalid.empty() ||
                            !probe.warnings.empty() || !probe.unknown.empty() ||
                            !probe.provisional.empty();
  if (has_findings || probe.has_allocations || probe.ready || !probe.pod_group.empty() ||
      !probe.alone)
    return nullptr;
  const Linked& read = *probe.alone;
  return read.gangs.empty() && read.refused.empty() && read.pods.size() == 1
             ? read.pods.pointers()[0]
             : nullptr;
}

/// Returns the value for Probe::only_replicas.
std::optional<ingest::ReplicaRange> replicas_of_new_status(const Object& before,
                                                           const Object& after) {
  const ingest::WorkloadKind* kind =
      ingest::find_workload_kind(after.kind->group, after.kind->kind);
  if (kind == nullptr || kind->replica_counts == nullptr || before.uid != after.uid ||
      before.api_version != after.api_version)
    return std::nullopt;
  const Body was = before.body(), is = after.body();
  reader::Document old_document, new_document;
  if (was.metadata != is.metadata || was.spec != is.spec ||
      !read_canonical(before.text(), old_document) || !read_canonical(after.text(), new_document))
    return std::nullopt;
  const ingest::ReplicaCounts a = kind->replica_counts(old_document.root()),
                              b = kind->replica_counts(new_document.root());
  if (a.all != b.all) return std::nullopt;
  return ingest::ReplicaRange{std::max<std::int64_t>(0, std::min(a.ready, b.ready)),
                              std::max(a.ready, b.ready)};
}

bool joins_kai_group(const ingest::PodObject& pod) {
  return pod.of_kai && !pod.header.annotation("pod-group-name").empty();
}

/// The object was read without its family, so what its PodGroup says would seem to be lost.
void add_not_honoured(const core::Workload& workload, bool is_in_cluster, bool joins_pod_group,
                      Probe& out) {
  for (const std::string& phrase :
       is_in_cluster ? ingest::ignored_in_cluster(workload) : workload.not_honoured) {
    if (!joins_pod_group || !ingest::is_said_by_group(phrase))
      out.warnings.push_back({ErrorCode::kInvalidInput, ingest::not_honoured_text(phrase)});
  }
}

}  // namespace

ObjectRead read_object(ingest::ReadContext& context, const Object& object, bool check) {
  const ingest::KindReader& kind = object.kind->reader;
  ObjectRead out;
  ingest::ObjectHeader& header = out.header;
  header.api_version = object.api_version;
  header.group = kind.group;
  header.version = ingest::split_api_version(object.api_version).version;
  header.kind = kind.kind;
  header.role = ingest::Role::kRequest;
  header.where.file = object.key();
  const auto read = [&](reader::Value root) {
    if (!read_metadata(context, header, root, kind.namespaced, kind.parts)) return;
    const ingest::FieldTree* fields = ingest::field_tree_of(kind.table);
    const bool is_job = makes_workloads(kind) && kind.kind != "Pod";
    std::vector<ingest::UnknownText> texts;
    if (check) texts = ingest::FieldCheck(context).check(fields, header, root);
    if (!check && is_job) texts = note_unknown_fields(context, fields, header, root);
    if (is_job) header.unknown_texts = std::move(texts);
    kind.read(context, header, root);
    out.ready = object.kind->is_pod() && ingest::condition_is_true(root["status"], "Ready");
  };
  thread_local reader::Document document;  // keeps its memory
  if (read_canonical(object.text(), document)) {
    read(document.root());
  } else if (const auto parsed = for_each_value(
                 object.text(), [&](const reader::Object& each) { read(each.root); });
             !parsed) {
    context.errors.push_back(parsed.error());
  }
  return out;
}

Probe probe_alone(const Object& object, bool check) {
  Probe out;
  ingest::ReadContext alone;
  read_object(alone, object, check);
  take_findings(alone, out);
  if (!alone.inventory.nodes.empty()) out.node = std::move(alone.inventory.nodes[0]);
  if (!alone.slices.empty()) out.slice = std::move(alone.slices[0]);
  return out;
}

std::string identity_of(const core::Workload& workload, bool stored) {
  if (stored) return "/" + workload.name + "/" + workload.uid;
  const core::Origin& origin = workload.origin;
  return origin.kind + "/" + origin.name + "/" + origin.uid + "/" + origin.replica;
}

std::string fixed_field_that_differs(const core::Workload& a, const core::Workload& b) {
  if (a.queue != b.queue || a.queue_is_kai != b.queue_is_kai) return "spec.queueName";
  if (a.gang.pod_sets.size() != b.gang.pod_sets.size()) return "spec.podSets";
  for (std::size_t i = 0; i < a.gang.pod_sets.size(); ++i) {
    const solver::PodSet &x = a.gang.pod_sets[i], &y = b.gang.pod_sets[i];
    const char* field = x.name != y.name                         ? "name"
                        : asked_count(a, x) != asked_count(b, y) ? "count"
                        : x.request != y.request ? "template.spec.containers[].resources"
                                                 : nullptr;
    if (field != nullptr) return "spec.podSets[" + std::to_string(i) + "]." + field;
  }
  return topology_text(a) == topology_text(b) ? "" : "spec.podSets[].topologyRequest";
}

FamilyReader::FamilyReader(ingest::ReadContext definitions,
                           std::shared_ptr<const config::Settings> settings, std::uint64_t edition)
    : settings_(std::move(settings)), edition_(edition), context_(std::move(definitions)) {
  context_.has_some_pods = true;
  for (ingest::LimitRangeObject& each : context_.limit_ranges)
    limits_[each.namespace_name].push_back(each);
}

std::shared_ptr<FamilyReader> FamilyReader::twin() const {
  auto twin = std::make_shared<FamilyReader>(context_, settings_, edition_);
  twin->limits_ = limits_;
  twin->context_.allocations = nullptr;  // The index belongs to the scheduler's thread.
  return twin;
}

void FamilyReader::begin(const std::string& namespace_name) {
  context_.errors.clear();
  context_.warnings.clear();
  context_.name_faults.clear();
  context_.inventory.refused.clear();
  context_.pod_resources = {};
  context_.speller = Speller();
  context_.lacks_object = context_.reads_ready_count = false;
  context_.only_replicas = {};
  context_.room_for_pod_texts = context_.interfaces.empty() ? 0 : INT64_MAX;
  context_.limit_ranges.clear();
  if (const auto at = limits_.find(namespace_name); at != limits_.end())
    context_.limit_ranges = at->second;
}

Linked FamilyReader::finish() {
  ingest::LinkedWorkloads linked = batch_.link();
  const std::vector<std::size_t>& waiting = linked.to_place;
  std::vector<core::Workload> workloads = std::exchange(context_.inventory.workloads, {});
  Linked out{{},
             std::exchange(context_.inventory.pods, {}),
             context_.inventory.refused,
             std::move(linked.seats),
             std::exchange(context_.asked_classes, {}),
             context_.reads_ready_count};
  for (const core::Workload& workload : workloads) {
    for (const std::uint32_t number : workload.templates) {
      for (const ingest::ClaimName& claim : context_.pod_resources[number].needs.claims) {
        if (claim.of_template)
          out.templates.push_back(claim_tie(workload.namespace_name, claim.name));
      }
    }
  }
  for (std::size_t i = 0; i < workloads.size(); ++i) {
    Linked::Gang& gang = out.gangs.emplace_back();
    core::Workload& workload = gang.workload = std::move(workloads[i]);
    gang.source = std::exchange(workload.where, {}).file;
    gang.marks = linked.marks[i];
    gang.stored = workload.origin_label.empty();
    gang.runs =
        !workload.status.quota_reserved && !std::binary_search(waiting.begin(), waiting.end(), i);
    // Places in a canonical text help nobody, and numbers of templates hold for one reading only.
    for (Error& fault : workload.invalid)
      fault.where = {"", 0, 0, fault.where.object, fault.where.field};
    for (std::uint32_t& number : workload.templates)
      number = static_cast<std::uint32_t>(core::text_hash(context_.pod_resources.key(number)));
  }
  return out;
}

Linked FamilyReader::link(const std::vector<const Object*>& objects,
                          const std::vector<const core::WorkloadState*>& held) {
  if (objects.empty()) return {};
  begin(objects[0]->namespace_name);
  for (const Object* object : objects) read_object(context_, *object);
  for (const core::WorkloadState* gang : held)
    context_.workload_objects.push_back(as_object(*gang));
  return finish();
}

Linked FamilyReader::link_replicas(const Object& object, ingest::ReplicaRange replicas) {
  begin(object.namespace_name);
  context_.only_replicas = replicas;
  read_object(context_, object);
  return finish();
}

std::vector<Error> FamilyReader::faults_of(const Linked& linked) const {
  std::vector<Error> faults = context_.errors;
  for (const Linked::Gang& gang : linked.gangs) {
    if (faults.empty()) faults = gang.workload.invalid;
  }
  return faults;
}

Probe FamilyReader::probe(const Object& object, bool check, const Object* before) {
  if (object.kind->part != ApiKind::Part::kMember) return probe_alone(object, check);
  if (object.shared_body() && !check && ingest::object_name_faults(object.name).empty())
    return probe_daemon_pod(object);
  return probe_member(object, check, before);
}

Probe FamilyReader::probe_daemon_pod(const Object& pod) {
  constexpr std::size_t kMostSamples = 256;
  const auto known = samples_.find(pod.shared_body());
  if (known == samples_.end() || known->second.header.namespace_name != pod.namespace_name) {
    Probe out = probe_member(pod, false, nullptr);
    if (samples_.size() == kMostSamples) samples_.clear();
    if (const core::PodPtr record = only_record(out);
        record && record->node.view() == pod.node_name()) {
      ingest::ReadContext unused;
      samples_[pod.shared_body()] = {read_object(unused, pod).header, record};
    }
    return out;
  }
  PodSample& sample = known->second;
  core::PodRecord record = *sample.record;
  record.name = sample.header.name = pod.name;
  record.node = topology::AskedText(pod.node_name());
  sample.header.uid = pod.uid;
  Probe out;
  out.ties = ties_of(sample.header);
  out.alone.emplace().pods.push_back(std::move(record));
  return out;
}

Probe FamilyReader::probe_member(const Object& object, bool check, const Object* before) {
  Probe out;
  begin(object.namespace_name);
  if (before != nullptr) out.only_replicas = replicas_of_new_status(*before, object);
  if (out.only_replicas) context_.only_replicas = {0, 1};
  const ObjectRead read = read_object(context_, object, check);
  take_findings(context_, out);
  out.ties = ties_of(read.header);
  bool joins_pod_group = !context_.pods.empty() && joins_kai_group(context_.pods[0]);
  for (const ingest::JobObject& job : context_.jobs) {
    for (const ingest::PodObject& pod : ingest::grouped_templates(job)) {
      joins_pod_group = joins_pod_group || joins_kai_group(pod);
      for (const std::uint64_t tie : ties_of(pod.header)) out.ties.push_back(tie);
    }
  }
  out.ready = read.ready;
  if (object.kind->is_pod()) out.pod_group = ingest::named_pod_group(read.header);
  const auto want_volumes = [&](const std::vector<std::string>& claims) {
    for (const std::string& claim : claims) {
      if (!context_.expects_pods) out.ties.push_back(claim_tie(object.namespace_name, claim));
    }
  };
  if (!context_.pods.empty()) want_volumes(context_.pods[0].volume_claims);
  const auto want_claims = [&](const ingest::PodNeeds& needs) {
    want_volumes(needs.volume_claims);
    for (const ingest::ClaimName& claim : needs.claims) {
      out.ties.push_back(claim_tie(object.namespace_name, claim.name));
      if (!claim.generated.empty())
        out.ties.push_back(claim_tie(object.namespace_name, claim.generated));
    }
  };
  if (!context_.pods.empty() && context_.pods[0].needs) {
    want_claims(*context_.pods[0].needs);
    out.has_allocations = !context_.pods[0].needs->claims.empty();
  }
  out.alone = finish();
  for (const ingest::PodResources& each : context_.pod_resources.all()) want_claims(each.needs);
  // A pod alone says little: the rest of its group may follow.
  if (object.kind->is_pod() && !read.header.label(ingest::kPodGroupNameLabel).empty()) return out;
  for (Error& each : context_.warnings) {
    if (!each.where.object.empty())
      (each.message.starts_with("unknown ") ? out.unknown : out.warnings)
          .push_back(std::move(each));
  }
  if (!out.alone->gangs.empty())
    add_not_honoured(out.alone->gangs[0].workload, context_.expects_pods, joins_pod_group, out);
  const std::vector<Error> faults = faults_of(*out.alone);
  if (faults.empty()) return out;
  // Objects come in any order. A fault that another object could mend is only a warning.
  auto topologies = std::exchange(context_.inventory.topologies, {});
  const bool own = !faults_of(link({&object})).empty() && !context_.lacks_object;
  context_.inventory.topologies = std::move(topologies);
  std::vector<Error>& list = own ? out.invalid : out.provisional;
  list.insert(list.end(), faults.begin(), faults.end());
  return out;
}

}  // namespace tessera::live
