// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/predecessors.h"

#include <algorithm>
#include <cctype>

#include "ingest/objects/job_parts.h"

namespace tessera::kubernetes {
namespace {

/// Looks in all pod templates below the value.
bool has_annotation(reader::Value value, std::string_view key) {
  for (reader::Value each = value.first(); each; each = each.next()) {
    if (each.key() == "annotations" ? static_cast<bool>(each[key])
                                    : each.key() != "containers" && has_annotation(each, key))
      return true;
  }
  return false;
}

}  // namespace

bool has_kueue_gate(reader::Value pod) {
  for (reader::Value gate = pod["spec"]["schedulingGates"].first(); gate; gate = gate.next()) {
    if (is_kueue_gate(gate["name"].text())) return true;
  }
  return false;
}

std::string_view kueue_workload_of(reader::Value pod) {
  return pod["metadata"]["annotations"][ingest::kWorkloadAnnotation].text();
}

bool is_started_by_kueue(reader::Value object) {
  return has_annotation(object, ingest::kWorkloadAnnotation);
}

bool is_handled_by_kueue(reader::Value object) {
  return is_started_by_kueue(object) || has_kueue_gate(object) ||
         has_annotation(object, "kueue.x-k8s.io/pod-suspending-parent");
}

bool is_generated_group(std::string_view name) {
  constexpr std::string_view kUid = "-xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
  const auto fits = [](unsigned char c, char form) {
    return form == 'x' ? std::isxdigit(c) != 0 : c == '-';
  };
  return name.starts_with("pg-") &&
         std::search(name.begin(), name.end(), kUid.begin(), kUid.end(), fits) != name.end();
}

}  // namespace tessera::kubernetes
