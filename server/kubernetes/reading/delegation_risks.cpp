// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/delegation_risks.h"

#include <algorithm>

#include "ingest/fields/shown_names.h"
#include "model/delegation.h"

namespace tessera::kubernetes {

std::vector<std::string> unsupported_features(reader::Value cluster_queue) {
  const reader::Value spec = cluster_queue["spec"];
  std::vector<std::string> found;

  if (spec["concurrentAdmissionPolicy"])
    found.emplace_back("it sets spec.concurrentAdmissionPolicy, which Tessera does not support");
  return found;
}

void DelegationRisks::add_node(const topology::NodeRecord& node) {
  const auto has = [&](const auto& label) { return node.labels.find(label.first) == label.second; };
  std::set<std::string_view> flavors;
  for (const core::FlavorRecord& flavor : definitions_.flavors) {
    if (std::all_of(flavor.node_labels.begin(), flavor.node_labels.end(), has))
      flavors.insert(flavor.name);
  }
  overlaps_.insert(std::move(flavors));
}

/// The number of steps is limited, because cohorts may form a circle.
std::string DelegationRisks::root_of(std::string cohort) const {
  const std::vector<core::CohortRecord>& all = definitions_.cohorts;
  for (std::size_t step = 0; step < all.size(); ++step) {
    const auto own =
        std::find_if(all.begin(), all.end(), [&](const auto& each) { return each.name == cohort; });
    if (own == all.end() || own->parent.empty()) break;
    cohort = own->parent;
  }
  return cohort;
}

bool DelegationRisks::share_nodes(const core::ClusterQueueRecord& a,
                                  const core::ClusterQueueRecord& b) const {
  const auto uses = [](const core::ClusterQueueRecord& queue, const auto& flavors) {
    for (const core::ResourceGroup& group : queue.groups) {
      for (const core::FlavorQuotas& each : group.flavors) {
        if (flavors.contains(each.flavor)) return true;
      }
    }
    return false;
  };
  return std::any_of(overlaps_.begin(), overlaps_.end(),
                     [&](const auto& flavors) { return uses(a, flavors) && uses(b, flavors); });
}

std::vector<std::string> DelegationRisks::of(const core::ClusterQueueRecord& queue,
                                             const std::string& scheduler_name) const {
  std::vector<std::string> risks, in_cohort, on_nodes;
  const std::string root = root_of(queue.cohort);
  for (const core::ClusterQueueRecord& other : definitions_.cluster_queues) {
    if (other.name == queue.name || core::delegate_of(other) == scheduler_name) continue;
    if (!root.empty() && root_of(other.cohort) == root) in_cohort.push_back(other.name);
    if (share_nodes(queue, other)) on_nodes.push_back(other.name);
  }
  const auto add = [&](const std::vector<std::string>& queues, const std::string& what,
                       const std::string& taken) {
    if (!queues.empty())
      risks.push_back("it shares " + what + " with queues that are not delegated (" +
                      ingest::shown_names(queues) + "), so two schedulers can give away the same " +
                      taken);
  };
  add(in_cohort, "the cohort " + root, "quota");
  add(on_nodes, "nodes", "node");
  for (const core::AdmissionCheckRecord& check : definitions_.checks) {
    if (check.controller == "kueue.x-k8s.io/multikueue" && queue.checks.contains(check.name))
      risks.push_back("its admission check " + check.name +
                      " is MultiKueue's: delegate the queues of the worker clusters instead");
  }
  return risks;
}

}  // namespace tessera::kubernetes
