// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/kind_control.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "ingest/annotations/annotation_keys.h"
#include "topology/nodes/integer.h"

namespace tessera::ingest {
namespace {

/// A pod spec is whatever has containers.
void gate_pod_specs(nlohmann::json& value, std::string_view scheduler_name) {
  if (value.contains("containers")) return add_gate(value, scheduler_name);
  if (!value.is_structured()) return;
  for (nlohmann::json& each : value) gate_pod_specs(each, scheduler_name);
}

}  // namespace

std::vector<std::pair<std::int64_t, std::int64_t>> ranges_in(std::string_view text) {
  std::vector<std::pair<std::int64_t, std::int64_t>> ranges;
  while (!text.empty()) {
    const std::string_view range = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), range.size() + 1));
    const auto first = topology::parse_integer(range.substr(0, range.find('-'))),
               last = topology::parse_integer(range.substr(range.find('-') + 1));
    if (first && last && *first <= *last && *last <= INT32_MAX) ranges.emplace_back(*first, *last);
  }
  return ranges;
}

void add_gate(nlohmann::json& pod_spec, std::string_view scheduler_name) {
  if (!pod_spec.is_object() && !pod_spec.is_null()) return;
  if (pod_spec.contains("schedulerName") &&
      pod_spec["schedulerName"] == std::string(scheduler_name))
    return;
  const nlohmann::json gate{{"name", kSchedulingGate}};
  nlohmann::json& gates = pod_spec["schedulingGates"];
  if (!gates.is_array()) gates = nlohmann::json::array();
  if (std::find(gates.begin(), gates.end(), gate) == gates.end()) gates.push_back(gate);
}

ResumeStep gate_templates(nlohmann::json& object, const Gating& how) {
  gate_pod_specs(object["spec"], how.scheduler_name);
  return ResumeStep::kResume;
}

}  // namespace tessera::ingest
