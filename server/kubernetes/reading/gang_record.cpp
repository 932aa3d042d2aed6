// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/gang_record.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <nlohmann/json.hpp>
#include <ranges>
#include <set>

#include "actors/capacity/state_hash.h"
#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/shapes.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/timestamp.h"
#include "ingest/workloads/workload_admission.h"
#include "output/json/assignment_json.h"
#include "output/json/placed_assignment.h"
#include "output/json/pod_set_json.h"
#include "output/json/predecessor_json.h"
#include "server/api/api_json.h"
#include "server/api/item.h"
#include "server/kubernetes/reading/admission_record.h"
#include "server/objects/canonical_text.h"
#include "server/objects/gang_update.h"
#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::kubernetes {
namespace {

constexpr std::array kPhaseNames = {"", "Waiting", "Admitted", "Evicting", "Finished"};

RecordPhase phase_named(std::string_view name) {
  const auto at = std::find(kPhaseNames.begin(), kPhaseNames.end(), name) - kPhaseNames.begin();
  return at == std::ssize(kPhaseNames) ? RecordPhase::kNone : static_cast<RecordPhase>(at);
}

using api::Json;
using reader::Value;

Json json_of_value(Value value) {
  std::string text;
  if (value) live::append_json(value, text);
  return api::json_of(text);
}

/// Returns the text that api::text_of() would write. The two writers differ only in how they escape
/// control characters.
std::string text_as_written(Value value) {
  std::string text;
  live::append_json(value, text);
  return text.find("\\u00") == std::string::npos ? text : api::text_of(api::json_of(text));
}

void read_progress(Value written, GangRecord& out) {
  for (std::size_t i = 0; i < core::kWaitNames.size(); ++i)
    out.progress.waits.at(i) = std::max<std::int64_t>(
        0, ingest::parse_timestamp(written["waits"][core::kWaitNames.at(i)].text()).value_or(0));
  out.progress.size = written["size"].integer().value_or(0);
  out.progress.former_size = written["formerSize"].integer().value_or(0);
  out.progress.ran = written["ran"].text() == "true";
  out.started = written["started"].text() == "true";
  out.admitted_limit = core::limit_of_seconds(written["limitSeconds"].integer());
  out.max_exec_time = core::limit_of_seconds(written["maxExecTimeSeconds"].integer());
}

void read_restarts(Value written, core::GangProgress& out) {
  const auto time = [&](const char* key) {
    return std::max<std::int64_t>(0, ingest::parse_timestamp(written[key].text()).value_or(0));
  };
  out.since(core::Wait::kRestart) = time("since");
  out.restart_time = core::limit_of_seconds(written["usedSeconds"].integer());
  out.whole_since = time("wholeSince");
  out.since(core::Wait::kBackoff) = time("backoffSince");
  out.backoff_time = core::limit_of_seconds(written["backoffSeconds"].integer());
}

bool has_restarted(const core::GangProgress& progress) {
  return progress.since(core::Wait::kRestart) != 0 || progress.since(core::Wait::kBackoff) != 0 ||
         progress.restart_time + progress.backoff_time > 0;
}

Json restarts_json(const core::GangProgress& progress) {
  Json out{{"usedSeconds", (progress.restart_time + kSecond - 1) / kSecond}};
  if (const std::int64_t since = progress.since(core::Wait::kRestart))
    out["since"] = ingest::timestamp_text(since);
  if (const std::int64_t since = progress.since(core::Wait::kBackoff))
    out["backoffSince"] = ingest::timestamp_text(since);
  if (progress.backoff_time > 0)
    out["backoffSeconds"] = (progress.backoff_time + kSecond - 1) / kSecond;
  if (progress.whole_since != 0) out["wholeSince"] = ingest::timestamp_text(progress.whole_since);
  return out;
}

Json progress_json(const GangStatus& status, const core::WorkloadState& gang) {
  Json out;
  for (std::size_t i = 0; i < core::kWaitNames.size(); ++i) {
    if (const std::int64_t since = status.progress.waits.at(i))
      out["waits"][core::kWaitNames.at(i)] = ingest::timestamp_text(since);
  }
  if (status.progress.size != gang.admission->pods()) out["size"] = status.progress.size;
  if (gang.facts.max_exec_time > 0) out["maxExecTimeSeconds"] = gang.facts.max_exec_time / kSecond;
  if (gang.facts.admitted_limit > 0) out["limitSeconds"] = gang.facts.admitted_limit / kSecond;
  if (status.progress.former_size > 0) out["formerSize"] = status.progress.former_size;
  if (status.progress.ran) out["ran"] = true;
  if (status.started) out["started"] = true;
  return out;
}

Json preemptor_json(const core::WorkloadState& gang, const core::PreemptedBy& preemptor) {
  Json out{{"reason", core::preemption_name(preemptor.reason)}};
  if (!preemptor.workload.empty()) out["id"] = preemptor_id(preemptor.workload);
  if (preemptor.workload.starts_with(gang.workload->namespace_name + "/"))
    out["name"] = preemptor.origin;
  return out;
}

/// A Gang of 0.10.0 lacks status.preemptor, and has the reason only in its message.
std::optional<core::PreemptionReason> preemption_in(Value status) {
  using enum core::PreemptionReason;
  const std::string_view written = status["preemptor"]["reason"].text();
  const bool was_reclaimed = status["requeueState"]["progress"]["reclaimed"].text() == "true";
  const bool was_preempted = status["reason"].text() == core::reason_name(core::Reason::kPreempted);
  if (!status["admission"] || (written.empty() && !was_reclaimed && !was_preempted))
    return std::nullopt;
  for (const auto [i, name] : std::views::enumerate(core::kPreemptionReasons)) {
    if (written.empty() ? status["message"].text().contains("(" + std::string(name) + ")")
                        : written == name)
      return static_cast<core::PreemptionReason>(i);
  }
  return was_reclaimed ? kInCohortReclamation : kInClusterQueue;
}

core::EvictionReason eviction_named(const std::string& name) {
  for (auto each = core::EvictionReason::kRequested; each < core::EvictionReason::kWithdrawn;
       each = static_cast<core::EvictionReason>(static_cast<int>(each) + 1)) {
    if (core::eviction_name(each) == name) return each;
  }
  return core::EvictionReason::kWithdrawn;
}

}  // namespace

GangRecord record_of(Value object) {
  const Value metadata = object["metadata"], status = object["status"];
  GangRecord out;
  out.uid = metadata["uid"].text();
  out.version = metadata["resourceVersion"].text();
  out.metadata = "{";
  for (const char* key : {"labels", "annotations", "finalizers", "ownerReferences"}) {
    if (!metadata[key]) continue;
    out.metadata.append(out.metadata.size() > 1 ? ",\"" : "\"").append(key).append("\":");
    live::append_json(metadata[key], out.metadata);
  }
  out.metadata += '}';
  out.status = text_as_written(status);
  const Value owner = metadata["ownerReferences"].first();
  out.owner = {std::string(owner["apiVersion"].text()), std::string(owner["kind"].text()),
               std::string(owner["name"].text()), std::string(owner["uid"].text())};
  out.active = object["spec"]["active"].text() != "false";
  out.has_admission = status["admission"].size() > 0;
  out.phase = phase_named(status["phase"].text());
  out.reason = status["reason"].text();
  out.message = status["message"].text();
  out.term = status["term"].integer().value_or(0);
  out.terms = terms_in(status["admission"]);
  out.ready = status["ready"].text();
  if (const auto wanted = topology::parse_digits(out.ready.substr(out.ready.find('/') + 1)))
    out.finished_pods = std::max<std::int64_t>(0, status["pods"].integer().value_or(0)) - *wanted;
  read_progress(status["requeueState"]["progress"], out);
  read_restarts(status["restarts"], out.progress);
  for (Value each = status["selectorHashes"].first(); each; each = each.next())
    out.progress.selectors.emplace(each.key(),
                                   static_cast<std::uint32_t>(each.integer().value_or(0)));
  out.provisioning = attempt_in(status["provisioning"]);
  out.in_repair = status["lostNode"].text() == "true";
  for (Value node = status["requeueState"]["suspectNodes"].first(); node; node = node.next())
    out.suspect_nodes.emplace_back(node.text());
  for (Value key = status["requeueState"]["promise"]["waitsFor"].first(); key; key = key.next())
    out.awaited.emplace(key.text());
  out.is_successor = status["predecessor"]["outcome"].text() == "Continued";
  out.preempted_for = preemption_in(status);
  out.preemptor = status["preemptor"]["id"].text();
  out.cluster_queue = status["admission"]["clusterQueue"].text();
  for (Value each = status["admission"]["podSetAssignments"].first(); each; each = each.next()) {
    std::string text;
    for (Value own = each["flavors"].first(); own; own = own.next())
      text.append(",").append(own.key()).append("=").append(own.text());
    if (!text.empty()) out.flavors.insert(text.substr(1));
    if (each["resourceUsage"]) live::append_json(each["resourceUsage"], out.usage);
  }
  return out;
}

Name record_name(const std::string& namespace_name, const core::Origin& origin) {
  std::string base = lower_case(origin.kind + "-" + origin.name +
                                (origin.replica.empty() ? "" : "-" + origin.replica));
  const std::string identity = origin.uid + "/" + base;
  if (!ingest::object_name_faults(base).empty()) base = ingest::dns_label(base);
  return {namespace_name, ingest::with_hash(base, identity)};
}

std::string preemptor_id(const std::string& key) { return std::to_string(core::text_hash(key)); }

std::string status_text(const core::WorkloadState& gang, const GangStatus& status,
                        std::int64_t term, std::int64_t protected_gpus,
                        const ProvisioningAttempt& provisioning) {
  constexpr std::size_t kLongestMessage = 4096;
  Json out{{"phase", kPhaseNames.at(static_cast<std::size_t>(status.phase))},
           {"pods", gang.workload->total_pods()},
           {"term", term}};
  if (!gang.workload->queue.empty()) out["queue"] = gang.workload->queue;
  if (!status.reason.empty()) out["reason"] = status.reason;
  if (!status.message.empty()) out["message"] = status.message.substr(0, kLongestMessage);
  std::int64_t wanted = gang.workload->total_pods();
  for (const core::FinishedPods& each : gang.facts.finished) wanted -= each.count;
  if (status.admission && has_restarted(status.progress))
    out["restarts"] = restarts_json(status.progress);
  if (status.admission && !status.progress.selectors.empty())
    out["selectorHashes"] = status.progress.selectors;
  if (gang.in_repair) {
    out["lostNode"] = true;
    if (live::engine_form(gang)->has_protected_size(protected_gpus)) out["recovering"] = true;
  }
  if (gang.predecessor) out["predecessor"] = output::predecessor_json(*gang.predecessor);
  if (gang.preempted && (gang.evicting || gang.shed))
    out["preemptor"] = preemptor_json(gang, *gang.preempted);
  if (provisioning.number > 0) out["provisioning"] = attempt_json(provisioning);
  if (!gang.finished()) out["ready"] = std::to_string(status.ready) + "/" + std::to_string(wanted);
  if (status.racks > 0) out["racks"] = status.racks;
  if (gang.requeues > 0) {
    Json& state = out["requeueState"] = {{"count", gang.requeues}};
    if (gang.requeue_at != INT64_MIN) state["requeueAt"] = ingest::timestamp_text(gang.requeue_at);
    if (!gang.avoid.empty()) state["avoidNodes"] = gang.avoid;
  }
  // The schema lets requeueState have any field, so no upgrade of the definition is needed.
  const auto packed_json = [](const core::Admission& admission) {
    return api::json_of(part_text(admission));
  };
  if (gang.promise) {
    out["requeueState"]["promise"] = {{"admission", packed_json(gang.promise->admission)},
                                      {"waitsFor", gang.promise->waits_for}};
    if (gang.promise->grows) out["requeueState"]["promise"]["grows"] = true;
    if (gang.promise->repairs) out["requeueState"]["promise"]["repairs"] = true;
  }
  if (gang.reason == core::Reason::kPatience)
    out["requeueState"]["queuedAt"] = ingest::timestamp_text(gang.queued_since());
  if (!status.profile.empty()) out["requeueState"]["profile"] = status.profile;
  if (gang.starts_at != INT64_MIN) {
    const std::string start = ingest::timestamp_text(gang.starts_at);
    out["requeueState"]["startsAt"] = start;
    out["requeueState"]["startsBy"] = gang.start_is_guess ? "unknown" : start;
  }
  if (!gang.facts.suspect_nodes.empty())
    out["requeueState"]["suspectNodes"] = gang.facts.suspect_nodes;
  if (gang.shed) out["requeueState"]["shed"]["admission"] = packed_json(*gang.shed);
  if (status.admission) {
    if (Json progress = progress_json(status, gang); !progress.is_null())
      out["requeueState"]["progress"] = std::move(progress);
  }
  return api::text_of(out);
}

std::string with_admission(const GangStatus& status, const std::string& text) {
  if (!status.admission) return text;
  Json fields = api::json_of(text);
  fields["admission"] = nullptr;
  std::string out;
  for (const auto& each : fields.items()) {
    out.append(out.empty() ? "{" : ",").append(api::text_of(each.key())).append(":");
    out += each.key() == "admission" ? *status.admission : api::text_of(each.value());
  }
  return out + "}";
}

Request write_record(const core::Workload& workload, const std::vector<core::Origin>& owners,
                     const GangRecord* old, bool active, const std::string& status) {
  const Name name = record_name(workload);
  Json metadata = old != nullptr ? api::json_of(old->metadata) : Json::object();
  metadata["name"] = name.name;
  if (old != nullptr) metadata["resourceVersion"] = old->version;
  if (!workload.origin.replica.empty())
    metadata["annotations"][ingest::annotation::kComponentIndex] = workload.origin.replica;
  if (!owners.empty()) metadata["ownerReferences"] = Json::array();
  for (const core::Origin& each : owners) {
    metadata["ownerReferences"].push_back({{"apiVersion", each.api_version},
                                           {"kind", each.kind},
                                           {"name", each.name},
                                           {"uid", each.uid}});
  }
  const Resource& gangs = gang_resource();
  const std::string head = api::text_of({{"apiVersion", gangs.api_version()},
                                         {"kind", gangs.kind},
                                         {"metadata", std::move(metadata)},
                                         {"spec", {{"active", active}}}});
  return {old != nullptr ? "update" : "create", gangs.name(),
          gangs.path(name.namespace_name, old != nullptr ? name.name : ""),
          R"({"status":)" + status + "," + head.substr(1)};
}

Request delete_record(const Name& name, const GangRecord& record) {
  return {"delete", gang_resource().name(), gang_resource().path(name.namespace_name, name.name),
          api::text_of(
              {{"preconditions", {{"uid", record.uid}, {"resourceVersion", record.version}}}})};
}

core::GangFacts with_recorded_facts(core::GangFacts facts, const GangRecord& record) {
  facts.max_exec_time = record.max_exec_time;
  facts.admitted_limit = record.admitted_limit;
  facts.suspect_nodes = record.suspect_nodes;
  return facts;
}

core::GangOrder adoption_of(const GangRecord& record, const core::WorkloadState& gang) {
  reader::Document document;
  live::read_shallow(record.status, document);
  const Value status = document.root(), requeue = status["requeueState"];
  core::GangOrder out{core::GangOrder::What::kAdopt, gang.workload->key(), gang.workload->uid,
                      gang.admissions};
  out.active = record.active;
  const bool was_enlarged = !gang.workload->is_made_of_pods() &&
                            gang.workload->total_pods() > status["pods"].integer().value_or(0);
  out.in_repair = record.in_repair && !was_enlarged;
  if (status["predecessor"])
    out.predecessor = output::predecessor_of(api::at(api::json_of(record.status), "predecessor"));
  const std::shared_ptr<core::Admission> admission = admission_in(status);
  if (admission) infer_slots(*gang.workload, *admission);
  out.admission = admission;
  out.terms = record.terms;
  out.facts = with_recorded_facts(gang.facts, record);
  // An upgrade that turns waitForPodsReady on must not evict what an older version admitted.
  out.started = record.started || !out.terms;
  out.admitted_at =
      ingest::parse_timestamp(
          (admission ? status["admission"]["admittedAt"] : requeue["queuedAt"]).text())
          .value_or(INT64_MIN);
  out.shed = admission_in(requeue["shed"]);
  out.evicting = record.phase == RecordPhase::kEvicting;
  out.reason = eviction_named(record.reason);
  if (record.preempted_for && (out.evicting || out.shed))
    out.preempted.emplace().reason = *record.preempted_for;
  out.requeues = std::clamp<std::int64_t>(requeue["count"].integer().value_or(0), 0, INT32_MAX);
  out.requeue_at = ingest::parse_timestamp(requeue["requeueAt"].text()).value_or(INT64_MIN);
  if (record.provisioning.has_failed())
    out.requeue_at = std::max(out.requeue_at, record.provisioning.retry_at);
  for (Value node = requeue["avoidNodes"].first(); node; node = node.next())
    out.avoid.emplace_back(node.text());
  if (const auto promised = admission_in(requeue["promise"])) {
    core::Promise promise{*promised,
                          {},
                          requeue["promise"]["grows"].text() == "true",
                          requeue["promise"]["repairs"].text() == "true"};
    for (Value key = requeue["promise"]["waitsFor"].first(); key; key = key.next())
      promise.waits_for.emplace_back(key.text());
    out.promise = std::make_shared<core::Promise>(std::move(promise));
  }
  return out;
}

std::string as_workload(Value gang) {
  const std::shared_ptr<const core::Admission> admission = admission_in(gang["status"]);
  if (!admission) return {};
  Json out{{"apiVersion", "kueue.x-k8s.io/v1beta2"}, {"kind", "Workload"}};
  for (const char* key :
       {"name", "namespace", "annotations", "ownerReferences", "creationTimestamp"}) {
    if (gang["metadata"][key]) out["metadata"][key] = json_of_value(gang["metadata"][key]);
  }
  out["spec"]["queueName"] = gang["status"]["queue"].text();
  if (const auto terms = terms_in(gang["status"]["admission"]))
    out["spec"]["priority"] = terms->priority;
  if (const auto limit = gang["status"]["requeueState"]["progress"]["limitSeconds"].integer())
    out["spec"]["maximumExecutionTimeSeconds"] = std::clamp<std::int64_t>(*limit, 1, INT32_MAX);
  for (const core::PodSetAssignment& each : admission->pod_sets) {
    Json& pod_set =
        out["spec"]["podSets"].emplace_back(Json{{"name", each.name}, {"count", each.count}});
    pod_set["template"]["spec"]["containers"][0] = {
        {"name", "main"},
        {"resources", {{"requests", Json(output::amounts_json(ingest::request_of_use(each)))}}}};
  }
  Json& held = out["status"]["admission"] = json_of_value(gang["status"]["admission"]);
  for (Json& each : held["podSetAssignments"]) {
    if (each.is_object()) each.erase("nodes");
    if (each.is_object()) each.erase("slots");
  }
  out["status"]["conditions"][0] = {{"type", "QuotaReserved"}, {"status", "True"}};
  if (held.contains("admittedAt"))
    out["status"]["conditions"][0]["lastTransitionTime"] = Json(held["admittedAt"]);
  out["status"]["admission"].erase("admittedAt");
  out["status"]["admission"].erase("terms");
  return api::text_of(out);
}

std::optional<live::Manifest> stand_in_for(const Name& name, const GangRecord& record) {
  reader::Document document;
  live::read_shallow(R"({"status":)" + record.status + "}", document);
  Json workload = api::json_of(as_workload(document.root()));
  if (workload.is_null()) return std::nullopt;
  workload["metadata"] = {{"namespace", name.namespace_name}, {"name", "gang-" + record.uid}};
  workload["spec"].erase("maximumExecutionTimeSeconds");
  workload["spec"]["priority"] = INT32_MAX;  // Nobody could stop its pods for a preemptor.
  live::read_shallow(api::text_of(workload), document);
  Result<live::Manifest> manifest = live::manifest_of(document.root());
  return manifest ? std::optional(*std::move(manifest)) : std::nullopt;
}

}  // namespace tessera::kubernetes
