// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/outages.h"

#include <algorithm>
#include <utility>

#include "model/broken_hosts.h"

namespace tessera::core {
namespace {

std::int64_t usable_gpus_of(const topology::NodeRecord& node) {
  return node.usable()
             ? std::min<std::int64_t>(node.allocatable.get(topology::gpu_resource()), INT32_MAX)
             : 0;
}

}  // namespace

std::int64_t Outages::next_change() const {
  return std::min(coming_.empty() ? INT64_MAX : coming_.front().begin,
                  returns_.empty() ? INT64_MAX : returns_.begin()->first);
}

void Outages::advance(std::int64_t now, std::vector<Input>& inputs,
                      const std::function<void(Symbol, bool)>& changed) {
  for (; !coming_.empty() && coming_.front().begin <= now; coming_ = coming_.subspan(1)) {
    const auto& [node, begin, end, is_drained] = coming_.front();
    if (begin < now && end <= now) continue;  // it was over before the first gang came
    ++failures_;
    std::int64_t& until = down_until_.try_emplace(node, INT64_MIN).first->second;
    if (end <= until) continue;
    if (std::exchange(until, end) == INT64_MIN) down_gpus_ += usable_gpus_of(*node);
    topology::NodeRecord down = *node;
    down.ready = false;
    down.unschedulable = down.unschedulable || is_drained;
    if (end == INT64_MAX) {
      down.taints.push_back({Symbol(kDrainTaint), Symbol(""), topology::TaintEffect::kNoExecute});
    } else {
      returns_.emplace(end, node);
    }
    inputs.emplace_back(NodeUpdate{std::move(down)});
    changed(node->hostname(), true);
  }
  while (!returns_.empty() && returns_.begin()->first <= now) {
    const auto entry = returns_.extract(returns_.begin());
    const topology::NodeRecord* node = entry.mapped();
    if (down_until_.at(node) != entry.key()) continue;
    down_until_.erase(node);
    down_gpus_ -= usable_gpus_of(*node);
    inputs.emplace_back(NodeUpdate{*node});
    changed(node->hostname(), false);
  }
}

}  // namespace tessera::core
