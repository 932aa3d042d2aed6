// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/admission_record.h"

#include <nlohmann/json.hpp>

#include "ingest/fields/timestamp.h"
#include "ingest/workloads/workload_admission.h"
#include "model/codec/record_text.h"
#include "model/slots.h"
#include "output/json/assignment_json.h"
#include "output/json/placed_assignment.h"
#include "output/json/pod_set_json.h"
#include "server/api/api_json.h"
#include "server/api/item.h"
#include "server/kubernetes/reading/job.h"
#include "server/objects/gang_size.h"
#include "server/objects/object.h"

namespace tessera::kubernetes {
namespace {

using api::Json;
using reader::Value;

Json packed(const output::Assignment& assignment) {
  return output::assignment_json(assignment, output::AssignmentVersion::kV1Beta2,
                                 output::SliceForm::kPacked);
}

Json slots_json(const std::vector<core::SlotRun>& runs) {
  Json list = Json::array();
  const core::SlotRun* last = nullptr;
  for (const core::SlotRun& run : runs) {
    if (last == nullptr || !core::same_shape(last->charged, run.charged) ||
        !last->wanted != !run.wanted) {
      Json& out = list.emplace_back(
          Json{{"ranks", ""}, {"requests", Json(output::amounts_json(run.charged->request))}});
      if (run.charged->quota != run.charged->request)
        out["quota"] = output::amounts_json(run.charged->quota);
      if (run.wanted) out["open"] = true;
    }
    auto& ranks = list.back()["ranks"].get_ref<std::string&>();
    ranks.append(ranks.empty() ? "" : ",").append(std::to_string(run.rank));
    if (run.count > 1) ranks.append("-").append(std::to_string(run.rank + run.count - 1));
    last = &run;
  }
  return list;
}

/// An open slot matches no node until a review has said what its pod wants.
std::vector<core::SlotRun> slots_in(Value list, ingest::FieldReader& context) {
  std::vector<core::SlotRun> runs;
  for (Value each = list.first(); each; each = each.next()) {
    core::PodShape shape{context.amounts({}, each, "requests", ""),
                         context.amounts({}, each, each["quota"] ? "quota" : "requests", "")};
    const core::ShapePtr charged = core::charge_for(shape);
    const auto wanted = each["open"] ? core::with_unknown_filter(std::move(shape)) : nullptr;
    for (const auto& [first, last] : ingest::ranges_in(each["ranks"].text()))
      runs.push_back({first, last - first + 1, charged, wanted});
  }
  return runs;
}

bool has_distinct_ranks(std::vector<core::SlotRun> runs) {
  std::sort(runs.begin(), runs.end(), [](const auto& a, const auto& b) { return a.rank < b.rank; });
  return std::adjacent_find(runs.begin(), runs.end(), [](const auto& a, const auto& b) {
           return a.rank + a.count > b.rank;
         }) == runs.end();
}

Json part_json(const core::Admission& admission) {
  Json list = Json::array();
  for (const core::PodSetAssignment& pod_set : admission.pod_sets) {
    Json& out = list.emplace_back(Json{{"name", pod_set.name}, {"count", pod_set.count}});
    if (!pod_set.flavors.empty()) out["flavors"] = output::flavors_json(pod_set.flavors);
    if (!pod_set.usage.empty()) out["resourceUsage"] = output::amounts_json(pod_set.usage);
    if (!pod_set.domains.empty())
      out["topologyAssignment"] = packed(output::assignment_of(pod_set));
    if (!pod_set.slots.empty()) out["slots"] = slots_json(pod_set.slots);
    if (pod_set.delayed) out["delayedTopologyRequest"] = "Pending";
  }
  return {{"clusterQueue", admission.cluster_queue}, {"podSetAssignments", std::move(list)}};
}

}  // namespace

std::string part_text(const core::Admission& admission) {
  return api::text_of(part_json(admission));
}

std::string admission_text(const core::WorkloadState& gang, const NodeRoom& nodes) {
  const core::Workload& workload = *gang.workload;
  core::AdmittedTerms terms{workload.queue, workload.priority_class, workload.queue_is_kai,
                            workload.priority};
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    if (!workload.gang.is_tree()) terms.levels.push_back(pods.topology);
  }
  Json all = part_json(*gang.admission);
  all["admittedAt"] = ingest::timestamp_text(gang.since);
  all["terms"] = api::json_of(core::text_of_value(terms));
  for (std::size_t p = 0; p < gang.admission->pod_sets.size(); ++p) {
    output::Assignment names{{"metadata.name"}, {}};
    for (const auto domain : gang.admission->pod_sets[p].domains)
      names.domains.push_back({{nodes.of_host(domain.values.back())}, domain.pods});
    if (!names.domains.empty()) all["podSetAssignments"][p]["nodes"] = packed(names);
  }

  if (std::string text = api::text_of(all); text.size() <= live::kMostAdmissionBytes) return text;
  for (Json& each : all["podSetAssignments"]) each.erase("nodes");
  return api::text_of(all);
}

std::shared_ptr<core::Admission> admission_in(Value parent) {
  constexpr std::int64_t kMostPods = 5'000'000;  // No pod set has so many, and each takes memory.
  if (!parent["admission"].is(reader::Type::kMap)) return nullptr;
  ingest::ReadContext context;
  core::Workload unknown;
  core::Admission admission = ingest::read_admission(context, {}, parent["admission"], {}, unknown);
  if (!context.errors.empty()) return nullptr;
  Value written = parent["admission"]["podSetAssignments"].first();
  for (core::PodSetAssignment& pod_set : admission.pod_sets) {
    std::int64_t pods = 0;
    for (const auto domain : pod_set.domains) pods += domain.pods;
    if (pods > std::min(pod_set.count, kMostPods) || (pods > 0 && !pod_set.names_hosts()))
      return nullptr;
    if (pod_set.names_hosts()) pod_set.count = pods;
    pod_set.slots = slots_in(std::exchange(written, written.next())["slots"], context);
    if (core::pods_in(pod_set.slots) != pods || !has_distinct_ranks(pod_set.slots))
      pod_set.slots.clear();
  }
  return std::make_shared<core::Admission>(std::move(admission));
}

std::optional<core::AdmittedTerms> terms_in(Value admission) {
  std::string text;
  if (admission["terms"]) live::append_json(admission["terms"], text);
  std::string_view rest = text;
  core::AdmittedTerms terms;
  return core::read_value(rest, terms) ? std::optional(std::move(terms)) : std::nullopt;
}

void infer_slots(const core::Workload& workload, core::Admission& admission) {
  for (core::PodSetAssignment& held : admission.pod_sets) {
    if (!held.slots.empty() || held.domains.empty() || held.usage.empty()) continue;
    const solver::PodSet* pods = ingest::find_pod_set(workload, held.name);
    if (pods == nullptr) continue;
    const auto p = static_cast<std::size_t>(pods - workload.gang.pod_sets.data());
    const topology::Amounts paid = ingest::request_of_use(held);
    if (paid != workload.quota_requests[p])
      held.slots.push_back({0, held.count, core::charge_for({paid, paid})});
  }
}

}  // namespace tessera::kubernetes
