// SPDX-License-Identifier: Apache-2.0
#include "ingest/rules/workload_rules.h"

#include <map>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/annotations/carried_groups.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/conditions.h"
#include "ingest/rules/value_rules.h"

namespace tessera::ingest {
namespace {

constexpr std::size_t kMostPodSets = 18;
constexpr std::size_t kLongestPodSetName = 63;
constexpr std::size_t kMostUnhealthyNodes = 8;
constexpr std::size_t kMostAdmissionChecks = 8;
constexpr std::string_view kUnnamedPodSet = "main";

using PodSetCounts = std::map<std::string_view, std::int64_t>;

void check_asked_resources(RuleCheck& check, const RuleField& resources) {
  if (!resources) return;
  for (const std::string_view key : {"requests", "limits"}) {
    for (const RuleField& amount : resources[key].entries()) {
      check_not_negative(check, amount);
      if (amount.value().key() != "pods") continue;
      check.invalid(amount, "pods", "the key is reserved for internal kueue use")
          .instead_of(resources);
    }
  }
}

void check_topology_request(RuleCheck& check, const RuleField& request) {
  check.at_least(request["subGroupCount"], 0);
  const RuleField level = request["podSetSliceRequiredTopology"], size = request["podSetSliceSize"];
  if (level && !size) {
    check.refuse(size, FaultType::kRequired,
                 "must be set when podSetSliceRequiredTopology is specified");
  } else if (!level && size.integer()) {
    check.refuse(size, FaultType::kForbidden,
                 "may not be set when podSetSliceRequiredTopology is not specified");
  }
}

void check_pod_set(RuleCheck& check, const RuleField& pod_set) {
  const RuleField name = pod_set["name"];
  if (name.text().size() > kLongestPodSetName) {
    check.misshapen(name, FaultType::kTooLong, "may not be more than 63 bytes");
  } else if (name.value().is(reader::Type::kString)) {
    for (const std::string& fault : namespace_name_faults(name.text())) {
      check.misshapen(name, FaultType::kInvalid, in_quotes(name.text()) + ": " + fault);
    }
  }
  const RuleField pod = pod_set["template"]["spec"];
  for (const std::string_view key : {"initContainers", "containers"}) {
    for (const RuleField& container : pod[key].items()) {
      check_asked_resources(check, container["resources"]);
    }
  }
  check_asked_resources(check, pod["resources"]);
  check_topology_request(check, pod_set["topologyRequest"]);
}

void check_priority_class(RuleCheck& check, const RuleField& spec) {
  const RuleField ref = spec["priorityClassRef"];
  if (!ref.value().is(reader::Type::kMap)) return;
  for (const std::string_view key : {"group", "kind", "name"}) {
    if (!ref[key]) check.misshapen(ref[key], FaultType::kRequired, "is missing");
  }
  const RuleField group = ref["group"], kind = ref["kind"];
  check.one_of(group, {"kueue.x-k8s.io", "scheduling.k8s.io"});
  check.one_of(kind, {"WorkloadPriorityClass", "PriorityClass"});
  check.reference(ref["name"]);
  const char* right = group.text() == "kueue.x-k8s.io" ? "WorkloadPriorityClass" : "PriorityClass";
  if (kind.text() != right) {
    check.relation(ref, std::string("only the ") + right + " kind is allowed for the " +
                            std::string(group.text()) + " group");
  }
  if (!spec["priority"]) {
    check.relation(spec, "priority should not be nil when priorityClassRef is set");
  }
}

void check_pod_set_assignment(RuleCheck& check, const RuleField& assigned,
                              const PodSetCounts& counts) {
  const std::string_view name = assigned["name"].text_or(kUnnamedPodSet);
  const bool readable = !assigned["name"] || assigned["name"].value().is(reader::Type::kString);
  if (readable && counts.count(name) == 0) {
    check.refuse(assigned["name"], FaultType::kNotFound, in_quotes(name));
  }
  const std::int64_t pods = assigned["count"].integer().value_or(0);
  if (pods < 1) return;
  for (const RuleField& use : assigned["resourceUsage"].entries()) {
    const auto quantity = use.quantity();
    if (!quantity || quantity->sign() < 0) continue;
    const auto amount = use.value().key() == "cpu" ? quantity->milli_value() : quantity->value();
    if (amount.value_or(0) % pods == 0) continue;
    check.invalid(use, use.text(), "is not a multiple of " + std::to_string(pods));
  }
  const RuleField domains = assigned["topologyAssignment"];
  if (domains["levels"] && !domains["slices"] && !domains["domains"]) {
    check.misshapen(domains["slices"], FaultType::kRequired, "is missing");
  }
}

void check_reclaimable(RuleCheck& check, const RuleField& list, const PodSetCounts& counts) {
  check.unique_names(list);
  for (const RuleField& one : list.items()) {
    const RuleField name = one["name"], count = one["count"];
    if (!name.value().is(reader::Type::kString)) continue;
    // The webhook calls an item of this list by its name.
    const auto by_name = [&](const char* key) { return member(list.path(), name.text()) + key; };
    const auto found = counts.find(name.text());
    if (found == counts.end()) {
      check
          .refuse(name, FaultType::kUnsupported,
                  in_quotes(name.text()) + " is no pod set of this workload")
          .error.where.field = by_name(".name");
    } else if (count.integer().value_or(found->second) > found->second) {
      check
          .invalid(count, count.text(),
                   "should be less or equal to " + std::to_string(found->second))
          .error.where.field = by_name(".count");
    }
  }
}

void check_admission_checks(RuleCheck& check, const RuleField& list, const PodSetCounts& counts) {
  check.at_most_items(list, kMostAdmissionChecks);
  check.unique_names(list);
  for (const RuleField& state : list.items()) {
    for (const RuleField& update : state["podSetUpdates"].items()) {
      const RuleField name = update["name"];
      if (counts.count(name.text()) == 0) {
        check.refuse(name, FaultType::kUnsupported,
                     in_quotes(name.text()) + " is no pod set of this workload");
      }
      check_label_map(check, update["labels"]);
      check_label_map(check, update["nodeSelector"]);
      check_toleration_list(check, update["tolerations"]);
    }
  }
}

void check_workload_status(RuleCheck& check, const RuleField& status,
                           const std::vector<RuleField>& pod_sets, bool is_tree) {
  PodSetCounts counts;
  for (const RuleField& one : pod_sets) {
    counts[one["name"].text_or(kUnnamedPodSet)] = one["count"].integer().value_or(1);
  }
  const RuleField assignments = status["admission"]["podSetAssignments"];
  if (assignments.value().is(reader::Type::kSequence) &&
      condition_is_true(status.value(), "QuotaReserved")) {
    check.unique_names(assignments, kUnnamedPodSet);
    for (const RuleField& one : assignments.items()) check_pod_set_assignment(check, one, counts);
    if (!is_tree && assignments.size() != pod_sets.size()) {
      check.relation(assignments,
                     "podSetAssignments must have the same number of podSets as the spec");
    }
  }
  check.at_most_items(status["unhealthyNodes"], kMostUnhealthyNodes);
  check.unique_names(status["unhealthyNodes"]);
  check_reclaimable(check, status["reclaimablePods"], counts);
  check_admission_checks(check, status["admissionChecks"], counts);
}

}  // namespace

void workload_rules(RuleCheck& check, const RuleField& root) {
  const reader::Value annotations = root.value()["metadata"]["annotations"];
  const bool is_tree = static_cast<bool>(annotations[kCarriedGroups]);
  const RuleField spec = root["spec"], list = spec["podSets"];
  if (!spec["queueName"].text().empty()) check.reference(spec["queueName"]);
  check.at_least(spec["maximumExecutionTimeSeconds"], 1);
  check_priority_class(check, spec);
  if (!is_tree) check.at_most_items(list, kMostPodSets);
  check.unique_names(list, kUnnamedPodSet);
  const std::vector<RuleField> pod_sets = list.items();
  bool partial = false;
  for (const RuleField& pod_set : pod_sets) {
    check_pod_set(check, pod_set);
    if (pod_set["minCount"]) partial = true;
  }
  if (partial && annotations[annotation::kElastic].text() == "true") {
    check.refuse(list, FaultType::kInvalid,
                 "partial admission and elastic job cannot be used together");
  }
  const RuleField status = root["status"];
  if (status && !pod_sets.empty()) check_workload_status(check, status, pod_sets, is_tree);
}

}  // namespace tessera::ingest
