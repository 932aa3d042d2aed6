// SPDX-License-Identifier: Apache-2.0
#include "output/views/group_report.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <unordered_map>

#include "ingest/fields/api_names.h"
#include "ingest/fields/field_errors.h"
#include "ingest/groups/gang_pods.h"
#include "ingest/kinds/registry.h"
#include "ingest/link/reference_check.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/not_honoured.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

/// Replicas of one object repeat its findings.
class FindingList {
 public:
  explicit FindingList(std::vector<GroupFinding>& out) : out_(out) {}

  GroupFinding& add(const Error& error) {
    const auto [at, is_new] = positions_.try_emplace(error.text(), out_.size());
    if (is_new) out_.push_back({error});
    return out_[at->second];
  }
  bool has(const Error& error) const { return positions_.contains(error.text()); }

 private:
  std::vector<GroupFinding>& out_;
  std::unordered_map<std::string, std::size_t> positions_;
};

Error about(const ingest::GangDraft& gang, std::string message) {
  Error error{ErrorCode::kInvalidInput, std::move(message), gang.header->where};
  error.where.object = gang.header->display();
  return error;
}

/// Why Kueue would make no Workload of a gang that Tessera can place.
std::vector<Error> kueue_faults(const ShownGang& gang) {
  const ingest::GangDraft& draft = gang.draft;
  std::vector<Error> faults = draft.kueue.refusals;
  const auto add = [&](const std::string& message) { faults.push_back(about(draft, message)); };
  if (draft.kueue.lacks_class)
    add("Not found: Kueue makes no Workload without the priority class " +
        ingest::in_quotes(gang.workload.priority_class));
  if (!draft.held_by.empty() && !draft.held_by.starts_with("scheduling gate"))
    add("Not found: Kueue waits for " + draft.held_by);
  if (draft.shape->roles.size() > ingest::kMostKueuePodSets)
    add("Too many: a Workload of Kueue has at most 18 pod sets");
  std::set<std::string_view> names;
  for (const ingest::PodRole& role : draft.shape->roles) {
    const std::string& name = role.kueue.name.empty() ? role.pods.name : role.kueue.name;
    if (!names.insert(name).second)
      add("Duplicate value: " + ingest::in_quotes(name) + ": two pod sets would have this name");
    if (!ingest::namespace_name_faults(name).empty())
      add("Invalid value: " + ingest::in_quotes(name) +
          ": Kueue's name for the pod set is no DNS label");
  }
  return faults;
}

/// Jobs, pods and Workload objects are grouped one kind after the other.
std::vector<const ingest::GangDraft*> in_input_order(const ingest::Grouping& grouping) {
  std::vector<const ingest::GangDraft*> gangs;
  for (const ingest::GangDraft& gang : grouping.gangs) gangs.push_back(&gang);
  const auto before = [](const auto* a, const auto* b) {
    return a->header->number < b->header->number;
  };
  std::stable_sort(gangs.begin(), gangs.end(), before);
  return gangs;
}

bool is_listed(const ShownGang& gang, GroupForm form) {
  const auto& roles = gang.draft.shape->roles;
  if (form != GroupForm::kKueue)
    return form == GroupForm::kTree || gang.draft.dialect == config::Dialect::kKai;
  const bool queued = !gang.draft.header->label(ingest::kQueueLabel).empty() ||
                      gang.draft.header->group == "kueue.x-k8s.io";
  return queued && std::none_of(roles.begin(), roles.end(),
                                [](const ingest::PodRole& role) { return role.given; });
}

/// `versions`: the apiVersion by ObjectHeader::display().
nlohmann::ordered_json object_json(const std::string& display,
                                   const std::unordered_map<std::string, std::string>& versions) {
  const std::size_t blank = display.find(' ');
  const std::string kind = display.substr(0, blank),
                    name = blank == std::string::npos ? "" : display.substr(blank + 1);
  const std::size_t slash = name.find('/');
  const auto known = versions.find(display);
  std::string version = known == versions.end() ? "" : known->second;
  for (const ingest::KindReader& each : ingest::known_kinds()) {
    if (version.empty() && each.kind == kind && !each.versions.empty())
      version.append(each.group).append(each.group.empty() ? "" : "/").append(each.versions.back());
  }
  return {{"apiVersion", version},
          {"kind", kind},
          {"namespace", slash == std::string::npos ? "" : name.substr(0, slash)},
          {"name", name.substr(slash + 1)}};
}

std::string warning_code(const std::string& message) {
  if (!ingest::code_of(message).empty()) return std::string(ingest::code_of(message));
  for (const auto& [start, code] : {std::pair("has no effect", "NoEffect"),
                                    {"not honoured", "NotHonoured"},
                                    {"unknown", "UnknownName"},
                                    {"skipped", "UnknownKind"},
                                    {"makes no gang", "NoGang"}}) {
    if (message.starts_with(start)) return code;
  }
  return ingest::with_fault_type(message) == message ? ingest::fault_parts(message).code
                                                     : "Warning";
}

}  // namespace

GroupReport group_report(const ingest::Loaded& input, GroupForm form,
                         const std::vector<bool>& wanted) {
  GroupReport report;
  FindingList errors(report.errors), warnings(report.warnings);
  for (const Error& error : input.errors) errors.add(error);
  for (const ingest::RefusedPod& each : input.grouping->refused)
    errors.add(each.why).pods.push_back(each.pod->header.name);
  for (const Error& warning : input.warnings) warnings.add(warning);
  if (!input.inventory.topologies.empty()) {
    for (const Error& error : ingest::check_references(input.inventory, *input.grouping).errors)
      errors.add(error);
  }
  for (const ingest::GangDraft* next : in_input_order(*input.grouping)) {
    const ingest::GangDraft& draft = *next;
    if (!wanted[draft.workload]) continue;
    const ShownGang gang{draft, input.inventory.workloads[draft.workload]};
    const bool listed = is_listed(gang, form);
    const std::vector<Error> faults = draft.invalid.empty() && listed && form == GroupForm::kKueue
                                          ? kueue_faults(gang)
                                          : draft.invalid;
    for (const Error& fault : faults) errors.add(fault);
    if (!faults.empty()) {
      std::vector<std::string>& pods = errors.add(faults[0]).pods;
      for (const ingest::GangMember& each : draft.members) pods.push_back(each.pod->header.name);
    } else if (listed) {
      report.gangs.push_back(gang);
      if (!gang.workload.held_by.empty() &&
          !(draft.declared && gang.workload.held_by == ingest::kWithoutPods))
        warnings.add(about(draft, "waits for " + gang.workload.held_by));
    }
    for (const std::string& phrase : gang.workload.not_honoured) {
      if (!ingest::depends_on_profile(phrase))
        warnings.add(about(draft, ingest::not_honoured_text(phrase)));
    }
    for (const std::string& phrase : draft.not_honoured)
      warnings.add(about(draft, ingest::not_honoured_text(phrase)));
  }
  for (const Error& fault : input.name_faults) {
    if (!errors.has(fault)) warnings.add(fault);
  }
  return report;
}

void write_findings(const ingest::Grouping& grouping, const GroupReport& report, ListWriter& out) {
  std::unordered_map<std::string, std::string> versions;
  if (!report.errors.empty() || !report.warnings.empty()) {
    for (const ingest::JobObject& job : grouping.jobs)
      versions.emplace(job.header.display(), job.header.api_version);
  }
  for (const bool errors : {true, false}) {
    out.begin(errors ? "errors" : "warnings");
    for (const auto& [error, pods] : errors ? report.errors : report.warnings) {
      const ingest::FaultParts parts = ingest::fault_parts(error.message);
      nlohmann::ordered_json entry{{"code", errors ? parts.code : warning_code(error.message)},
                                   {"object", object_json(error.where.object, versions)},
                                   {"field", error.where.field}};
      if (parts.value) entry["value"] = *parts.value;
      entry["message"] = error.message;
      if (!error.where.file.empty()) entry["file"] = error.where.file;
      if (error.where.line > 0) entry["line"] = error.where.line;
      if (!pods.empty()) entry["pods"] = pods;
      out.add(entry);
    }
  }
}

nlohmann::ordered_json owner_json(const ingest::ObjectHeader& owner) {
  return owner_json(core::Origin{owner.api_version, owner.kind, owner.name, owner.uid});
}

nlohmann::ordered_json owner_json(const core::Origin& owner) {
  nlohmann::ordered_json out = object_for(4);
  out["apiVersion"] = owner.api_version;
  out["kind"] = owner.kind;
  out["name"] = owner.name;
  if (!owner.uid.empty()) out["uid"] = owner.uid;
  return out;
}

}  // namespace tessera::output
