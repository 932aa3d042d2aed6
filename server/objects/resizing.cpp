// SPDX-License-Identifier: Apache-2.0
#include "server/objects/resizing.h"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

#include "ingest/workloads/workload_admission.h"

namespace tessera::live {
namespace {

/// The pod set of group `g` for pods like those of pod set `p` of `read`. It is added if need be.
solver::PodSet& pod_set_for(core::Workload& kept, std::size_t g, const core::Workload& read,
                            std::uint32_t p) {
  std::vector<solver::PodSet>& pod_sets = kept.gang.pod_sets;
  std::vector<solver::GangGroup>& groups = kept.gang.groups;
  solver::PodSet added = read.gang.pod_sets[p];
  for (std::uint32_t own = groups[g].pods_begin; own < groups[g].pods_end; ++own) {
    solver::PodSet& each = pod_sets[own];
    if (each.request == added.request && each.filter == added.filter &&
        std::ssize(each.pods) == each.count)
      return each;
  }
  added.count = 0;
  added.pods.clear();
  for (int n = 2; ingest::find_pod_set(kept, added.name) != nullptr; ++n)
    added.name = read.gang.pod_sets[p].name + "-" + std::to_string(n);
  const std::uint32_t at = groups[g].pods_end++;
  for (std::size_t later = g + 1; later < groups.size(); ++later) {
    ++groups[later].pods_begin;
    ++groups[later].pods_end;
  }
  kept.quota_requests.insert(kept.quota_requests.begin() + at, read.quota_requests[p]);
  kept.templates.clear();
  return *pod_sets.insert(pod_sets.begin() + at, std::move(added));
}

}  // namespace

std::int64_t members_of(const solver::Gang& gang, const solver::GangGroup& group) {
  std::int64_t pods = std::ssize(group.running);
  for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p) pods += gang.pod_sets[p].count;
  return pods;
}

bool resize(core::Workload& kept, const core::Workload& read) {
  const auto runs = [](const solver::GangGroup& group) { return !group.running.empty(); };
  if (std::any_of(read.gang.groups.begin(), read.gang.groups.end(), runs))
    return add_new_members(kept, read);
  std::unordered_map<std::string_view, std::size_t> positions;
  for (const solver::PodSet& each : kept.gang.pod_sets)
    positions.emplace(each.name, positions.size());
  solver::Gang gang = read.gang;
  std::vector<topology::Amounts> quota = read.quota_requests;
  for (std::size_t p = 0; p < gang.pod_sets.size(); ++p) {
    const auto old = positions.find(gang.pod_sets[p].name);
    if (old == positions.end()) continue;
    gang.pod_sets[p].request = kept.gang.pod_sets[old->second].request;
    gang.pod_sets[p].filter = kept.gang.pod_sets[old->second].filter;
    quota[p] = kept.quota_requests[old->second];
  }
  kept.gang = std::move(gang);
  kept.quota_requests = std::move(quota);
  kept.templates = read.templates;
  kept.replicas = read.replicas;
  kept.elastic = kept.elastic || !kept.gang.is_tree();
  return true;
}

void follow_template(core::Workload& kept, const core::Workload& read) {
  solver::Gang gang = read.gang;
  if (!gang.is_tree()) {
    kept.elastic = kept.elastic || kept.gang.is_tree() || kept.total_pods() != read.total_pods();
    for (solver::PodSet& each : gang.pod_sets) {
      const solver::PodSet* old = ingest::find_pod_set(kept, each.name);
      if (old != nullptr && !kept.gang.is_tree()) each.topology = old->topology;
    }
  }
  if (gang.is_tree() || kept.gang.is_tree()) kept.compute_domain = read.compute_domain;
  kept.claimed_domain = read.claimed_domain;
  if (!kept.compute_domain.empty()) kept.replicas = read.replicas;
  kept.gang = std::move(gang);
  kept.quota_requests = read.quota_requests;
  kept.templates = read.templates;
}

bool corrects_forecast(const core::GangSeat& pod, const core::WorkloadState& gang) {
  const solver::PodSet* forecast = ingest::find_pod_set(*gang.workload, pod.pod_set);
  return forecast != nullptr && gang.admission->pods() < gang.workload->total_pods() &&
         (forecast->request != pod.shape->request || forecast->filter != pod.shape->filter);
}

bool add_new_members(core::Workload& kept, const core::Workload& read) {
  if (kept.gang.groups.size() != read.gang.groups.size()) return false;
  std::unordered_set<std::string> known;
  for (const solver::PodSet& each : kept.gang.pod_sets)
    known.insert(each.pods.begin(), each.pods.end());
  bool changed = false;
  for (std::size_t g = 0; g < read.gang.groups.size(); ++g) {
    const solver::GangGroup& now = read.gang.groups[g];
    if (now.name != kept.gang.groups[g].name) return changed;
    std::int64_t more = members_of(read.gang, now) - members_of(kept.gang, kept.gang.groups[g]);
    for (std::uint32_t p = now.pods_begin; p < now.pods_end; ++p) {
      for (const std::string& name : read.gang.pod_sets[p].pods) {
        if (more <= 0 || known.contains(name)) continue;
        solver::PodSet& own = pod_set_for(kept, g, read, p);
        own.pods.push_back(name);
        ++own.count;
        --more;
        changed = true;
      }
    }
  }
  return changed;
}

}  // namespace tessera::live
