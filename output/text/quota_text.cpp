// SPDX-License-Identifier: Apache-2.0
#include "output/text/quota_text.h"

#include <algorithm>
#include <map>
#include <set>

#include "output/text/refusal_text.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

using core::FlavorRejection;

bool is_quota(const FlavorRejection& r) {
  return r.kind == FlavorRejection::Kind::kOverMaximum ||
         r.kind == FlavorRejection::Kind::kNoUnusedQuota;
}

/// The resource to name when several are short: the one that most flavors refuse; of equals, a
/// device before other resources.
topology::Symbol scarcest(const std::vector<FlavorRejection>& rejections) {
  std::map<std::string_view, std::set<std::string>> flavors;  // by resource name
  for (const FlavorRejection& r : rejections) {
    if (is_quota(r)) flavors[r.resource.view()].insert(r.flavor);
  }
  std::string_view best;
  const auto rank = [&](std::string_view name) {
    return std::make_pair(flavors[name].size(), name.find('/') != std::string_view::npos);
  };
  for (const auto& [name, of] : flavors) {
    if (best.empty() || rank(name) > rank(best)) best = name;
  }
  return topology::Symbol(best);
}

core::ResourceQuota quota_of(const core::ClusterQueueRecord& queue, const FlavorRejection& r) {
  for (const core::ResourceGroup& group : queue.groups) {
    for (const core::FlavorQuotas& flavor : group.flavors) {
      for (const core::ResourceQuota& each : flavor.resources) {
        if (flavor.flavor == r.flavor && each.resource == r.resource) return each;
      }
    }
  }
  return {};
}

/// Says what keeps a member of a cohort from having more than `left` besides what it uses.
std::string cohort_clause(const core::ClusterQueueRecord& queue, const FlavorRejection& r,
                          std::int64_t left) {
  const auto amount = [&](std::int64_t value) {
    return topology::amount_text(r.resource.view(), value);
  };
  const core::ResourceQuota quota = quota_of(queue, r);
  const std::int64_t unused = quota.nominal - r.used;
  const std::string own = "queue " + queue.name + " uses " + amount(r.used) + " on a quota of " +
                          amount(quota.nominal) + ", and ";
  if (left < unused)
    return own + "other queues of cohort " + queue.cohort + " have borrowed " +
           amount(unused - left) + " of it";
  if (quota.borrowing_limit && left >= topology::saturating_add(unused, *quota.borrowing_limit))
    return own + "may borrow " +
           (quota.borrowing_limit > 0 ? "at most " + amount(*quota.borrowing_limit) : "nothing");
  const std::int64_t lendable = left - std::max<std::int64_t>(0, unused);
  return own + "cohort " + queue.cohort + " has " +
         (lendable > 0 ? "only " + amount(lendable) : "none") + " left to lend";
}

std::string unused_quota_text(const core::ClusterView& cluster, const FlavorRejection& r,
                              const std::string& queue, Form form) {
  const auto amount = [&](std::int64_t value) {
    return topology::amount_text(r.resource.view(), value);
  };
  const std::int64_t needed = topology::saturating_add(r.previous, r.request);
  const std::int64_t left = std::max<std::int64_t>(0, needed - r.missing);
  const std::string what = form == Form::kClause && r.resource == topology::gpu_resource()
                               ? counted(needed, "GPU", "GPUs")
                               : amount(needed) + " " + r.resource.str();
  const std::string needs =
      (form == Form::kClause ? "it needs " : "needs ") + what + " in flavor " + r.flavor;
  const core::ClusterQueueRecord* record = cluster.cluster_queue(queue);
  if (record != nullptr && !record->cohort.empty())
    return needs + ", but " + cohort_clause(*record, r, left);
  return needs + ", and queue " + queue + " has " + amount(left) + " of " + amount(r.limit) +
         " left";
}

}  // namespace

std::string quota_text(const core::ClusterView& cluster, const core::Decision& decision,
                       Form form) {
  if (decision.uncovered_resource) {
    return "no quota of ClusterQueue " + decision.cluster_queue + " covers " +
           decision.uncovered_resource->str();
  }
  const std::vector<FlavorRejection>& rejections = standing(decision);
  const topology::Symbol resource = scarcest(rejections);
  std::set<std::string> told;
  std::vector<std::string> parts;
  for (const FlavorRejection& r : rejections) {
    if (!is_quota(r) || r.resource != resource || !told.insert(r.flavor).second) continue;
    const bool is_used_up =
        r.kind == FlavorRejection::Kind::kNoUnusedQuota && r.limiting_queue.empty();
    parts.push_back(is_used_up ? unused_quota_text(cluster, r, decision.cluster_queue, form)
                               : clear_rejection(cluster, r, form));
  }
  if (!decision.detail.empty()) parts.push_back(decision.detail);
  return joined(parts, "; ");
}

}  // namespace tessera::output
