// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/native_members.h"

#include "ingest/objects/job_parts.h"

namespace tessera::ingest {
namespace {

using reader::Value;

void add_named_groups(Value at, std::set<std::string_view>& names) {
  if (!at["containers"]) {
    for (Value each = at.first(); each; each = each.next()) add_named_groups(each, names);
  } else if (const Value name = at["schedulingGroup"]["podGroupName"]) {
    names.insert(name.text());
  }
}

bool has_topology_annotation(Value at) {
  for (Value each = at.first(); each; each = each.next()) {
    const bool is_request =
        at.key() == "annotations" && each.key().find("topology") != std::string_view::npos;
    if (is_request || has_topology_annotation(each)) return true;
  }
  return false;
}

}  // namespace

std::set<std::string_view> named_native_groups(const ObjectHeader& header, const JobObject* job) {
  std::set<std::string_view> names;
  if (job != nullptr) {
    add_named_groups(job->root()["spec"], names);
  } else if (!header.member_of.empty()) {
    names.insert(header.member_of);
  }
  return names;
}

bool leads_its_native_group(const JobObject& job) {
  // A kind that cannot be suspended may have several gangs, which could not share one domain.
  if (job.kind->suspend.empty()) return false;
  return !job.header.label(kQueueLabel).empty() || job.root()["spec"]["scheduling"] ||
         has_topology_annotation(job.root());
}

}  // namespace tessera::ingest
