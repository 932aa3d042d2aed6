// SPDX-License-Identifier: Apache-2.0
#include "server/views/queue_usage.h"

#include <algorithm>
#include <array>

#include "server/api/item_table.h"
#include "server/objects/canonical_text.h"
#include "server/objects/gang_update.h"
#include "topology/nodes/quantity.h"
#include "topology/text/wording.h"

namespace tessera::server {
namespace {

std::string usage_text(const std::string& name, const QueueUsage& usage) {
  using live::json_string;
  std::vector<std::string> pending, quotas;
  for (const auto& [reason, count] : usage.pending)
    pending.push_back(json_string(reason) + ":" + std::to_string(count));
  for (const auto& [column, quota] : usage.quotas) {
    const auto amount = [&resource = column.second](std::int64_t value) {
      return json_string(topology::amount_text(resource, value));
    };
    quotas.push_back(R"({"flavor":)" + json_string(column.first) + R"(,"resource":)" +
                     json_string(column.second) + R"(,"used":)" + amount(quota.used) +
                     R"(,"reserved":)" + amount(quota.reserved) +
                     (quota.nominal ? R"(,"nominal":)" + amount(*quota.nominal) : "") + "}");
  }
  return R"({"queue":)" + json_string(name) + R"(,"admitted":)" + std::to_string(usage.admitted) +
         R"(,"pending":{)" + joined(pending, ",") + R"(},"quotas":[)" + joined(quotas, ",") + "]}";
}

/// The gang may take its GPUs from any one flavor.
bool fits_unused_quota(const core::Workload& workload, const QueueUsage& usage) {
  const std::int64_t gpus = workload.least_gpus();
  return gpus > 0 && std::ranges::any_of(usage.quotas, [&](const auto& each) {
           const auto& [column, quota] = each;
           return column.second == topology::gpu_resource().view() && quota.nominal &&
                  gpus <= *quota.nominal - quota.reserved;
         });
}

void note_waits_within_quota(const ClusterState& state, std::map<std::string, QueueUsage>& queues) {
  using enum core::Reason;
  constexpr std::array kForRoom = {kTopologyFit, kFragmented, kQuota,   kQuotaParent,
                                   kPreempting,  kReserved,   kPatience};
  for (const live::GangPtr& gang : state.gangs) {
    if (!gang->waits() || !std::ranges::contains(kForRoom, gang->reason)) continue;
    QueueUsage& usage = queues.at(shown_queue(gang->cluster_queue));
    const std::int64_t since = gang->queued_since();
    if (since < usage.waits_within_quota_since.value_or(INT64_MAX) &&
        fits_unused_quota(*gang->workload, usage))
      usage.waits_within_quota_since = since;
  }
}

}  // namespace

void QueueUsage::Quota::add(std::int64_t amount, bool may_start) {
  reserved = topology::saturating_add(reserved, amount);
  if (may_start) used = topology::saturating_add(used, amount);
}

void QueueUsage::add_nominal(const core::KaiQueueRecord& queue) {
  for (const auto& [resource, quota] : {std::pair(topology::gpu_resource().str(), queue.gpu),
                                        {"cpu", queue.cpu},
                                        {"memory", queue.memory}}) {
    if (quota.deserved != topology::kUnlimited) quotas[{"", resource}].nominal = quota.deserved;
  }
}

const std::string& shown_queue(const std::string& name) {
  constexpr std::size_t kLongestName = 253;
  static const std::string kOther = "(other)";
  return name.size() <= kLongestName ? name : kOther;
}

void QueueUsage::add_nominal(const std::vector<core::ResourceGroup>& groups) {
  for (const core::ResourceGroup& group : groups) {
    for (const core::FlavorQuotas& flavor : group.flavors) {
      for (const core::ResourceQuota& each : flavor.resources)
        quotas[{flavor.flavor, each.resource.str()}].nominal = each.nominal;
    }
  }
}

std::map<std::string, QueueUsage> queue_usage(const ClusterState& state, const Summaries& reasons) {
  const core::Inventory& definitions = *state.basis->definitions;
  std::map<std::string, QueueUsage> out;
  for (const core::ClusterQueueRecord& queue : definitions.cluster_queues)
    out[queue.name].add_nominal(queue.groups);
  for (const live::GangPtr& gang : state.gangs) {
    if (gang->waits()) {
      QueueUsage& usage = out[shown_queue(gang->cluster_queue)];
      const auto judged = reasons.find(gang->workload->key());
      ++usage.pending[judged == reasons.end()
                          ? api::waiting_reason(*gang)
                          : std::string(core::reason_name(judged->second.reason))];
      usage.waiting_gpus =
          topology::saturating_add(usage.waiting_gpus, gang->workload->total_gpus());
    }
    if (!gang->admission) continue;
    QueueUsage& usage = out[shown_queue(gang->admission->cluster_queue)];
    ++usage.admitted;
    // The engine does not count reclaimable pods.
    const auto counted =
        gang->workload->status.reclaimable.empty() ? nullptr : live::engine_form(*gang);
    for (const core::PodSetAssignment& pod_set :
         (counted ? *counted->status.admission : *gang->admission).pod_sets) {
      for (const auto& [resource, flavor] : pod_set.flavors) {
        usage.quotas[{flavor.str(), resource.str()}].add(pod_set.usage.get(resource),
                                                         gang->may_start());
      }
    }
  }
  note_waits_within_quota(state, out);
  return out;
}

std::map<std::string, QueueUsage> queue_usage_with_kai(const ClusterState& state,
                                                       const Summaries& reasons) {
  std::map<std::string, QueueUsage> out = queue_usage(state, reasons);
  for (const core::KaiQueueRecord& queue : state.basis->definitions->kai_queues)
    out[queue.name].add_nominal(queue);
  return out;
}

std::string usage_list_text(const std::map<std::string, QueueUsage>& queues) {
  std::vector<std::string> items;
  items.reserve(queues.size());
  for (const auto& [name, usage] : queues) items.push_back(usage_text(name, usage));
  return R"({"apiVersion":"tessera.dev/v1alpha1","kind":"QueueUsageList","items":[)" +
         joined(items, ",") + "]}";
}

bool any_waits(const ClusterState& state) {
  return std::any_of(state.gangs.begin(), state.gangs.end(),
                     [](const live::GangPtr& each) { return each->waits(); });
}

}  // namespace tessera::server
