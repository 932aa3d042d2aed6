// SPDX-License-Identifier: Apache-2.0
#include "output/views/ungating.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/field_text.h"
#include "topology/nodes/integer.h"

namespace tessera::output {
namespace {

using ingest::PodObject;

bool is_gated(const PodObject& pod) {
  return std::find(pod.gates.begin(), pod.gates.end(), kTopologyGate) != pod.gates.end();
}

std::vector<std::string> selected_values(const PodObject& pod, const Assignment& assignment) {
  std::vector<std::string> values;
  for (const std::string& level : assignment.levels) {
    const auto found = std::find_if(pod.node_selector.begin(), pod.node_selector.end(),
                                    [&](const auto& each) { return each.first == level; });
    values.push_back(found == pod.node_selector.end() ? "" : found->second);
  }
  return values;
}

/// In a group, the larger pod set is numbered behind the smaller.
std::int64_t group_offset(const solver::Gang& gang, std::size_t own) {
  const solver::PodSet& pods = gang.pod_sets[own];
  for (std::size_t i = 0; !pods.unit.empty() && i < gang.pod_sets.size(); ++i) {
    const solver::PodSet& other = gang.pod_sets[i];
    if (other.unit == pods.unit && std::pair(other.count, i) < std::pair(pods.count, own))
      return other.count;
  }
  return 0;
}

/// A rank, or why there is none.
using Rank = std::expected<std::int64_t, const char*>;

Rank label_below(const PodObject& pod, const std::string& label, std::int64_t bound) {
  if (!pod.header.labels.contains(label)) return std::unexpected("missingLabel");
  const std::string_view text = pod.header.label(label);
  const std::optional<std::int64_t> value = topology::parse_integer(text);
  if (!value || text[0] == '+' || text[0] == '-' || *value >= bound)
    return std::unexpected("badLabelValue");
  return *value;
}

Rank rank_by_labels(const PodObject& pod, const solver::IndexRule& rule, std::int64_t count) {
  if (rule.label.empty()) return std::unexpected("noIndexLabel");
  if (!rule.sub_label.empty() && rule.sub_count <= 0) return std::unexpected("badSubGroupCount");
  const Rank index = label_below(pod, rule.label, count + rule.offset);
  if (!index) return index;
  std::int64_t rank = *index - rule.offset;
  if (!rule.sub_label.empty()) {
    const Rank job = label_below(pod, rule.sub_label, rule.sub_count);
    if (!job) return job;
    if (*index >= count / rule.sub_count) return std::unexpected("indexBeyondSubGroup");
    rank += *job * (count / rule.sub_count);
  }
  if (rank >= count) return std::unexpected("rankBeyondCount");
  return rank < 0 ? Rank(std::unexpected("rankBelowZero")) : rank;
}

Ungating by_rank(const Assignment& assignment, ingest::PodSpan pods,
                 const std::function<Rank(const PodObject&)>& rank_of, bool elastic) {
  std::map<std::int64_t, const PodObject*> ranked;
  for (const PodObject* pod : pods) {
    const Rank rank = rank_of(*pod);
    if (!rank) return {rank.error(), {}};
    if (!ranked.emplace(*rank, pod).second) return {"duplicateRank", {}};
  }
  Ungating out{"rank", {}};
  auto next = ranked.begin();
  std::int64_t end = 0;
  for (const AssignedDomain& domain : assignment.domains) {
    for (end += domain.pods; next != ranked.end() && next->first < end; ++next) {
      if (is_gated(*next->second)) {
        out.pods.emplace_back(next->second, &domain);
      } else if (selected_values(*next->second, assignment) != domain.values) {
        out.order = "runningPodElsewhere";
      }
    }
  }
  if (next != ranked.end() && !elastic) out.order = "rankBeyondAssignment";
  return out;
}

void greedy(const Assignment& assignment, ingest::PodSpan pods, Ungating& out) {
  std::map<std::vector<std::string>, std::int64_t> running;
  ingest::PodList gated;
  for (const PodObject* pod : pods) {
    if (is_gated(*pod)) {
      gated.push_back(pod);
    } else {
      ++running[selected_values(*pod, assignment)];
    }
  }
  out.pods.clear();
  for (const AssignedDomain& domain : assignment.domains) {
    // The assignment of a gang tree may name a domain twice.
    std::int64_t& there = running[domain.values];
    const std::int64_t taken = std::min(there, domain.pods);
    there -= taken;
    for (std::int64_t i = taken; i < domain.pods && out.pods.size() < gated.size(); ++i)
      out.pods.emplace_back(gated[out.pods.size()], &domain);
  }
}

}  // namespace

Result<Ungating> ungate(const solver::Gang& gang, std::size_t pod_set, std::int64_t count,
                        const Assignment& assignment, ingest::PodSpan pods,
                        const std::vector<std::string>& unhealthy) {
  const solver::PodSet& asked = gang.pod_sets[pod_set];
  solver::IndexRule rule = asked.index.value_or(solver::IndexRule());
  const ingest::ObjectHeader& first = pods[0]->header;
  if (!gang.is_tree() && first.annotations.contains(ingest::annotation::kIndexOffset)) {
    const std::string_view text = first.annotation(ingest::annotation::kIndexOffset);
    const std::optional<std::int64_t> offset = ingest::parse_go_int32(text);
    if (!offset) {
      return fail(ErrorCode::kInvalidInput,
                  "Invalid value: " + ingest::in_quotes(text) +
                      ": must be an integer; no pod of its workload is ungated",
                  {first.where.file, first.where.line, first.where.column, first.display(),
                   ingest::member("metadata.annotations", ingest::annotation::kIndexOffset)});
    }
    rule.offset = *offset;
  }
  rule.offset += group_offset(gang, pod_set);
  std::map<std::string_view, std::int64_t>
      by_name;  // pods that were placed by name have their rank
  for (const std::string& name : asked.pods) by_name.emplace(name, std::ssize(by_name));
  const auto rank_of = [&](const PodObject& pod) {
    const auto named = by_name.find(pod.header.name);
    return rule.label.empty() && named != by_name.end()
               ? Rank(named->second)
               : rank_by_labels(pod, rule, gang.is_tree() ? asked.count : count);
  };
  // Of an elastic leaf, the ranks beyond the assignment stay gated.
  Ungating out = by_rank(assignment, pods, rank_of, gang.is_tree());
  if (out.order != "rank") greedy(assignment, pods, out);
  if (assignment.levels.back() != topology::hostname_label().view()) return out;
  const std::set<std::string_view> hosts(unhealthy.begin(), unhealthy.end());
  std::erase_if(out.pods,
                [&](const auto& each) { return hosts.contains(each.second->values.back()); });
  return out;
}

}  // namespace tessera::output
