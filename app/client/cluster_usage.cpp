// SPDX-License-Identifier: Apache-2.0
#include "app/client/cluster_usage.h"

#include <nlohmann/json.hpp>
#include <set>

#include "model/delegation.h"
#include "server/views/queue_usage.h"
#include "topology/nodes/quantity.h"

namespace tessera::app {
namespace {

std::int64_t amount_in(const std::string& resource, const api::Json& value) {
  const auto quantity =
      topology::Quantity::parse(value.is_string() ? value.get<std::string>() : value.dump());
  if (!quantity) return 0;
  return (resource == "cpu" ? quantity->milli_value() : quantity->value()).value_or(0);
}

class UsageCounter {
 public:
  explicit UsageCounter(Remote& cluster) : cluster_(cluster) {}

  std::map<std::string, server::QueueUsage> count() {
    each_of("clusterqueues.kueue.x-k8s.io", &UsageCounter::add_cluster_queue);
    each_of("localqueues.kueue.x-k8s.io", &UsageCounter::add_local_queue);
    each_of("gangs.tessera.dev", &UsageCounter::add_gang);
    each_of("queues.scheduling.run.ai", &UsageCounter::add_kai_queue);
    // Once Tessera has replaced KAI, nothing updates the status of a PodGroup.
    if (with_gangs_.empty()) each_of("podgroups.scheduling.run.ai", &UsageCounter::add_pod_group);
    each_of("workloads.kueue.x-k8s.io", &UsageCounter::add_workload);
    return std::move(queues_);
  }

 private:
  void each_of(const char* type, void (UsageCounter::*take)(const api::Json&)) {
    const std::optional<RemoteKind> kind = cluster_.find_kind(type);
    if (!kind) return;
    try {
      cluster_.list({"GET", kind->path("")}, [&](api::Json& page) {
        for (const api::Json& each : page["items"]) (this->*take)(each);
      });
    } catch (const CommandError& error) {
      // The roles of Tessera's users need not include KAI's kinds.
      const bool is_optional = kind->group == "scheduling.run.ai" && error.exit() == Exit::kDenied;
      if (error.exit() != Exit::kNotFound && !is_optional) throw;
    }
  }

  void add_cluster_queue(const api::Json& queue) {
    server::QueueUsage& usage = queues_[api::text_at(queue, "metadata.name")];
    for (const api::Json& group : api::at(queue, "spec.resourceGroups")) {
      for (const api::Json& flavor : api::at(group, "flavors")) {
        for (const api::Json& quota : api::at(flavor, "resources")) {
          const std::string resource = api::text_at(quota, "name");
          usage.quotas[{api::text_at(flavor, "name"), resource}].nominal =
              amount_in(resource, api::at(quota, "nominalQuota"));
        }
      }
    }
  }

  void add_local_queue(const api::Json& queue) {
    targets_[{api::text_at(queue, "metadata.namespace"), api::text_at(queue, "metadata.name")}] =
        api::text_at(queue, "spec.clusterQueue");
  }

  void add_kai_queue(const api::Json& queue) {
    server::QueueUsage& usage = queues_[api::text_at(queue, "metadata.name")];
    const std::string gpu = topology::gpu_resource().str();
    const std::int64_t quota = amount_in(gpu, api::at(queue, "spec.resources.gpu.quota"));
    if (quota < 0) return;
    // A Queue has no flavors, but its Gangs name one.
    const auto used = std::find_if(usage.quotas.begin(), usage.quotas.end(),
                                   [&](const auto& each) { return each.first.second == gpu; });
    (used == usage.quotas.end() ? usage.quotas[{"", gpu}] : used->second).nominal = quota;
  }

  void add_pod_group(const api::Json& group) {
    const api::Json& status = api::at(group, "status.resourcesStatus");
    const api::Json& allocated = api::at(status, "allocated");
    if (allocated.empty() && api::at(status, "requested").empty()) return;
    server::QueueUsage& usage = queues_[api::text_at(group, "spec.queue")];
    ++(allocated.empty() ? usage.pending["Pending"] : usage.admitted);
    for (const auto& each : allocated.items())
      usage.quotas[{"", each.key()}].add(amount_in(each.key(), each.value()), true);
  }

  void add_gang(const api::Json& gang) {
    const std::string queue = api::text_at(gang, "status.queue");
    if (queue == core::kPrepaidQueue) return;
    for (const api::Json& owner : api::at(gang, "metadata.ownerReferences"))
      with_gangs_.insert(api::text_at(owner, "uid"));
    if (api::text_at(gang, "status.phase") != "Finished")
      add(gang, queue, api::text_at(gang, "status.reason"), true);
  }

  void add_workload(const api::Json& workload) {
    for (const api::Json& owner : api::at(workload, "metadata.ownerReferences")) {
      if (with_gangs_.contains(api::text_at(owner, "uid"))) return;
    }
    if (api::at(api::condition_of(workload, "Finished"), "status") == "True") return;
    add(workload, api::text_at(workload, "spec.queueName"), "Pending",
        api::at(api::condition_of(workload, "Admitted"), "status") == "True");
  }

  void add(const api::Json& record, const std::string& queue, const std::string& reason,
           bool may_start) {
    const api::Json& admission = api::at(record, "status.admission");
    if (admission.is_null()) {
      const auto target = targets_.find({api::text_at(record, "metadata.namespace"), queue});
      ++queues_[target == targets_.end() ? queue : target->second]
            .pending[reason.empty() ? "Pending" : reason];
      return;
    }
    server::QueueUsage& usage = queues_[api::text_at(admission, "clusterQueue")];
    ++usage.admitted;
    for (const api::Json& pod_set : api::at(admission, "podSetAssignments")) {
      for (const auto& each : api::at(pod_set, "resourceUsage").items()) {
        const api::Json& flavors = api::at(pod_set, "flavors");
        if (!flavors.contains(each.key())) continue;
        usage.quotas[{flavors.value(each.key(), ""), each.key()}].add(
            amount_in(each.key(), each.value()), may_start);
      }
    }
  }

  Remote& cluster_;
  std::map<std::string, server::QueueUsage> queues_;
  std::map<std::pair<std::string, std::string>, std::string> targets_;  // of LocalQueues
  std::set<std::string> with_gangs_;                                    // UIDs of owners
};

}  // namespace

api::Json cluster_usage(Remote& cluster) {
  return api::json_of(server::usage_list_text(UsageCounter(cluster).count()));
}

}  // namespace tessera::app
