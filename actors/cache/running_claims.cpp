// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/running_claims.h"

namespace tessera::core {

void RunningClaims::set_workload(const Workload& workload, bool has_pods, ClusterUsage& usage) {
  Claims::List& own = of_workloads_[workload.key()];
  usage.remove_claims(std::exchange(own, {}));
  if (has_pods) usage.add_claims(own = usage.claims().of(workload, std::nullopt, usage.cluster()));
}

/// The first pod of a domain claims all its hosts. The others claim their own, which keeps the
/// domain owned in a what-if that ends the first.
void RunningClaims::set_pod(const PodRecord& pod, bool runs, ClusterUsage& usage) {
  HostsByValue& hosts = hosts_[pod.exclusive_label.str()];
  const auto nodes = usage.cluster().nodes();
  const auto node = usage.cluster().find_node(pod.node.view());
  const Symbol label = Symbol::find(pod.exclusive_label.view());
  const std::optional<Symbol> value = node ? nodes[index(*node)].labels.find(label) : std::nullopt;
  if (!value) return;
  const bool is_new = hosts.empty();
  for (std::uint32_t host = 0; is_new && host < nodes.size(); ++host) {
    if (const auto its = nodes[host].labels.find(label)) hosts[*its].push_back(host);
  }
  const bool everywhere = pod.exclusive_in_all_namespaces;
  const Owner owner{label.id(), value->id(), everywhere, pod.namespace_name, pod.workload};
  auto& pods = of_pods_[owner];
  const auto claim = [&](auto at, std::uint32_t host) {
    using solver::ExclusiveScope;
    if (at->second) usage.remove_claims({at->second});
    at->second = std::make_shared<const Claim>(
        Claim{pod.workload, pod.namespace_name,
              everywhere ? ExclusiveScope::kAllNamespaces : ExclusiveScope::kNamespace, true, host,
              at == pods.begin() ? hosts[*value] : std::vector{host}});
    usage.add_claims({at->second});
  };
  const auto at = pods.try_emplace(pod.name).first;
  const bool is_first = at == pods.begin();
  auto next = std::next(at);
  if (runs) {
    claim(at, index(*node));
  } else {
    usage.remove_claims(at->second ? Claims::List{at->second} : Claims::List());
    pods.erase(at);
  }
  if (is_first && next != pods.end()) claim(next, next->second->pod_on);
  if (pods.empty()) of_pods_.erase(owner);
}

void RunningClaims::forget_hosts() {
  for (auto& [label, hosts] : hosts_) hosts.clear();
}

}  // namespace tessera::core
