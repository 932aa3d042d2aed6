// SPDX-License-Identifier: Apache-2.0
#include "server/views/queue_tree.h"

#include <nlohmann/json.hpp>

#include "server/views/queue_usage.h"
#include "topology/nodes/quantity.h"

namespace tessera::server {
namespace {

using Json = nlohmann::ordered_json;
/// A cohort and a queue may have one name.
using TreeName = std::pair<std::string, std::string>;  // kind and name

struct TreeNode {
  std::optional<TreeName> parent;
  QueueUsage usage;
  std::vector<TreeName> children;
};

class QueueTree {
 public:
  explicit QueueTree(const ClusterState& state, const Summaries& reasons) {
    const core::Inventory& definitions = *state.basis->definitions;
    std::map<std::string, QueueUsage> usage = queue_usage(state, reasons);
    const auto take = [&](const std::string& name) {
      auto found = usage.extract(name);
      return found ? std::move(found.mapped()) : QueueUsage();
    };
    for (const core::CohortRecord& each : definitions.cohorts) {
      QueueUsage own;
      own.add_nominal(each.groups);
      add({"Cohort", each.name}, {"Cohort", each.parent}, std::move(own));
    }
    for (const core::ClusterQueueRecord& each : definitions.cluster_queues)
      add({"ClusterQueue", each.name}, {"Cohort", each.cohort}, take(each.name));
    for (const core::KaiQueueRecord& each : definitions.kai_queues)
      add({"Queue", each.name}, {"Queue", each.parent}, as_kai(each, take(each.name)));
    for (auto& [name, own] : usage) add({"", name}, {}, std::move(own));
    for (const auto& [name, node] : nodes_) {
      if (node.parent) nodes_.at(*node.parent).children.push_back(name);
    }
  }

  /// Those that are their own ancestors come last, each as a root.
  Json list() {
    for (const bool only_roots : {true, false}) {
      for (const auto& [name, node] : nodes_) {
        if (!only_roots || !node.parent) order(name);
      }
    }
    for (auto each = ordered_.rbegin(); each != ordered_.rend(); ++each) {
      const TreeNode& node = nodes_.at(each->first);
      if (each->second > 0)
        sum_up(node.usage, each->first.first != "Queue", nodes_.at(*node.parent).usage);
    }
    Json out = Json::array();
    for (const auto& [name, depth] : ordered_) out.push_back(entry(name, depth));
    return out;
  }

 private:
  void add(const TreeName& name, const TreeName& parent, QueueUsage usage) {
    TreeNode& node = nodes_[name];
    node.usage = std::move(usage);
    if (parent.second.empty()) return;
    node.parent = parent;
    nodes_.try_emplace(parent);
  }

  /// A KAI Queue counts all flavors together.
  static QueueUsage as_kai(const core::KaiQueueRecord& record, QueueUsage usage) {
    for (const auto& [column, quota] : std::exchange(usage.quotas, {})) {
      std::int64_t& sum = usage.quotas[{"", column.second}].reserved;
      sum = topology::saturating_add(sum, quota.reserved);
    }
    usage.add_nominal(record);
    return usage;
  }

  void order(const TreeName& root) {
    for (std::vector open{std::pair(root, 0)}; !open.empty();) {
      const auto [name, depth] = std::move(open.back());
      open.pop_back();
      if (!seen_.insert(name).second) continue;
      ordered_.emplace_back(name, depth);
      const std::vector<TreeName>& children = nodes_.at(name).children;
      for (auto each = children.rbegin(); each != children.rend(); ++each)
        open.emplace_back(*each, depth + 1);
    }
  }

  /// `lends`: the child's quota is the parent's too. A KAI Queue has its own.
  static void sum_up(const QueueUsage& child, bool lends, QueueUsage& parent) {
    parent.admitted += child.admitted;
    parent.waiting_gpus = topology::saturating_add(parent.waiting_gpus, child.waiting_gpus);
    for (const auto& [reason, count] : child.pending) parent.pending[reason] += count;
    for (const auto& [column, quota] : child.quotas) {
      QueueUsage::Quota& sum = parent.quotas[column];
      sum.reserved = topology::saturating_add(sum.reserved, quota.reserved);
      if (lends && quota.nominal)
        sum.nominal = topology::saturating_add(sum.nominal.value_or(0), *quota.nominal);
    }
  }

  Json entry(const TreeName& name, int depth) const {
    const QueueUsage& usage = nodes_.at(name).usage;
    Json quotas = Json::array();
    for (const auto& [column, quota] : usage.quotas) {
      const auto amount = [&resource = column.second](std::int64_t value) {
        return topology::amount_text(resource, value);
      };
      Json& out = quotas.emplace_back(Json{
          {"flavor", column.first}, {"resource", column.second}, {"used", amount(quota.reserved)}});
      if (!quota.nominal) continue;
      out["nominal"] = amount(*quota.nominal);
      out["borrowed"] = amount(std::max<std::int64_t>(0, quota.reserved - *quota.nominal));
    }
    return {{"name", name.second},
            {"kind", name.first},
            {"depth", depth},
            {"admitted", usage.admitted},
            {"pending", usage.pending},
            {"waitingGpus", usage.waiting_gpus},
            {"quotas", std::move(quotas)}};
  }

  std::map<TreeName, TreeNode> nodes_;
  std::set<TreeName> seen_;
  std::vector<std::pair<TreeName, int>> ordered_;  // with their depths
};

}  // namespace

Json queue_tree(const ClusterState& state, const Summaries& reasons) {
  return QueueTree(state, reasons).list();
}

}  // namespace tessera::server
