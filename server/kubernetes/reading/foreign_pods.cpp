// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/foreign_pods.h"

#include <tuple>

#include "topology/nodes/integer.h"

namespace tessera::kubernetes {

bool ForeignPods::can_hold(const Pod& pod) {
  const bool concerns_gangs = pod.managed || pod.binds || pod.gated || !pod.gang.empty() ||
                              !pod.claim.empty() || !pod.workload.empty();
  const bool needs_more =
      pod.has_claims || !pod.in_use.empty() || !pod.repels.empty() || !pod.volume_claims.empty();
  return pod.bound && !pod.terminating && !concerns_gangs && !needs_more;
}

void ForeignPods::add(const Pod& pod) {
  constexpr std::size_t kMostRecent = 1024;
  if (recent_.size() == kMostRecent) recent_.clear();
  std::shared_ptr<const Shared>& shared = recent_[pod.labels];
  const bool is_equal =
      shared &&
      std::tie(shared->namespace_name, shared->request, shared->priority, shared->ready) ==
          std::tie(pod.name.namespace_name, pod.request, pod.priority, pod.ready);
  if (!is_equal)
    shared = std::make_shared<Shared>(
        Shared{pod.name.namespace_name, pod.labels, pod.request, pod.priority, pod.ready});
  pods_.emplace(pod.name.key(), Own{shared, std::hash<std::string>()(pod.uid),
                                    topology::parse_integer(pod.version).value_or(0),
                                    topology::AskedText(pod.node), pod.bound_since});
}

std::optional<Pod> ForeignPods::extract(const std::string& key, const std::string& uid) {
  const auto found = pods_.extract(key);
  if (!found) return std::nullopt;
  const Own& own = found.mapped();
  Pod pod;
  pod.name = Name::of_key(key);
  pod.node = own.node.str();
  pod.bound = true;
  pod.since = pod.bound_since = own.bound_since;
  if (own.uid_hash == std::hash<std::string>()(uid)) pod.uid = uid;
  pod.version = std::to_string(own.version);
  std::tie(pod.labels, pod.request, pod.priority, pod.ready) =
      std::tie(own.shared->labels, own.shared->request, own.shared->priority, own.shared->ready);
  return pod;
}

void ForeignPods::for_each_selected(const PodTerm& term, const Visit& visit) const {
  for (const auto& [key, own] : pods_) {
    if (term.selects(own.shared->namespace_name, own.shared->labels)) visit(key, own.node.str());
  }
}

}  // namespace tessera::kubernetes
