// SPDX-License-Identifier: Apache-2.0
#include "ingest/load/find_workload.h"

#include <set>

#include "topology/text/nearest.h"

namespace tessera::ingest {
namespace {

bool is_exact(const core::Workload& workload, std::string_view name) {
  core::Origin whole = workload.origin;
  whole.replica.clear();
  return name == workload.name || name == whole.display() || name == workload.origin.display() ||
         name == "workload/" + workload.name;
}

bool has_bare_name(const core::Workload& workload, std::string_view name) {
  return name == workload.origin.name;
}

bool is_replica_name(const core::Workload& workload, std::string_view name) {
  const std::string shown = workload.origin.display();
  return name == std::string_view(shown).substr(shown.find('/') + 1);
}

bool stands_for_job(const core::Workload& workload, std::string_view name) {
  return std::any_of(workload.jobs.begin(), workload.jobs.end(), [&](std::string_view job) {
    return name == job || name == job.substr(job.find('/') + 1);
  });
}

/// `name` without the namespace of the workload in front; `name` itself if no namespace is there.
std::string_view inside_namespace(const core::Workload& workload, std::string_view name) {
  const std::string& ns = workload.namespace_name;
  if (name.size() > ns.size() && name.substr(0, ns.size()) == ns && name[ns.size()] == '/') {
    return name.substr(ns.size() + 1);
  }
  return name;
}

std::vector<std::size_t> matches(const core::Inventory& inventory, std::string_view namespace_name,
                                 std::string_view name,
                                 bool (*is_named)(const core::Workload&, std::string_view)) {
  std::vector<std::size_t> found;
  for (std::size_t i = 0; i < inventory.workloads.size(); ++i) {
    const core::Workload& workload = inventory.workloads[i];
    if (!namespace_name.empty() && workload.namespace_name != namespace_name) continue;
    if (is_named(workload, name) || is_named(workload, inside_namespace(workload, name)))
      found.push_back(i);
  }
  return found;
}

/// Returns the latest unfinished one if all these workloads are slices of one elastic job.
std::optional<std::size_t> latest_slice(const std::vector<core::Workload>& all,
                                        const std::vector<std::size_t>& found) {
  std::set<std::string> jobs, replaced;
  for (const std::size_t i : found) {
    if (!all[i].elastic) return std::nullopt;
    jobs.insert(full_name(all[i]));
    replaced.insert(all[i].replaces);
  }
  if (jobs.size() != 1) return std::nullopt;
  // Creation times have whole seconds, so they do not order a slice and its successor.
  const auto recency = [&](std::size_t i) {
    return std::tuple(!all[i].status.finished, !replaced.contains(all[i].key()), all[i].made);
  };
  return *std::max_element(found.begin(), found.end(),
                           [&](std::size_t a, std::size_t b) { return recency(a) < recency(b); });
}

}  // namespace

std::string full_name(const core::Workload& workload) {
  return workload.namespace_name + "/" + workload.origin.display();
}

std::vector<std::size_t> find_workloads(const core::Inventory& inventory, std::string_view name,
                                        std::string_view namespace_name) {
  for (const auto is_named : {is_exact, has_bare_name, stands_for_job, is_replica_name}) {
    std::vector<std::size_t> found = matches(inventory, namespace_name, name, is_named);
    if (!found.empty()) return found;
  }
  return {};
}

Result<std::size_t> find_workload(const core::Inventory& inventory, std::string_view name,
                                  std::string_view namespace_name) {
  const std::vector<std::size_t> found = find_workloads(inventory, name, namespace_name);
  if (found.size() == 1) return found.front();
  if (const auto slice = latest_slice(inventory.workloads, found)) return *slice;
  const std::string quoted = "\"" + std::string(name) + "\"";
  if (found.size() > 1) {
    std::string list;
    for (const std::size_t i : found) {
      list += (list.empty() ? "" : ", ") + full_name(inventory.workloads[i]);
    }
    return fail(ErrorCode::kUsage, "workload " + quoted + " is ambiguous (" + list + ")");
  }
  std::vector<std::string> known;
  for (const core::Workload& workload : inventory.workloads) {
    if (!namespace_name.empty() && workload.namespace_name != namespace_name) continue;
    known.push_back(workload.origin.display());
    known.push_back(workload.origin.name);
    known.push_back(workload.name);
    known.push_back(full_name(workload));
    known.push_back(workload.namespace_name + "/" + workload.origin.name);
  }
  const std::string where =
      namespace_name.empty() ? "" : " in namespace " + std::string(namespace_name);
  return fail(ErrorCode::kNotFound,
              "workload " + quoted + " is not in the input" + where + did_you_mean(name, known));
}

}  // namespace tessera::ingest
