// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/suspect_nodes.h"

#include <algorithm>
#include <set>
#include <span>

namespace tessera::kubernetes {

/// A longer list of nodes to avoid would make the Gang large, and each search slow.
constexpr std::size_t kMostNodes = 64;

std::vector<std::string> nodes_of(const std::vector<const Pod*>& pods) {
  std::set<std::string> nodes;
  for (std::size_t i = 0; i < pods.size() && nodes.size() < kMostNodes; ++i)
    nodes.insert(pods[i]->node);
  return {nodes.begin(), nodes.end()};
}

/// The oldest nodes make room for the new ones.
void add_suspects(const std::vector<std::string>& nodes, core::GangFacts& facts) {
  std::vector<std::string>& all = facts.suspect_nodes;
  const auto is_known = [&](const std::string& node) {
    return std::count(all.begin(), all.end(), node) > 0;
  };
  const auto added = std::span(nodes).first(std::min(nodes.size(), kMostNodes));
  if (std::all_of(added.begin(), added.end(), is_known)) return;
  for (const std::string& node : added) {
    std::erase(all, node);
    all.push_back(node);
  }
  while (all.size() > kMostNodes) all.erase(all.begin());
}

/// A pod that has started may only be waiting for one that has not.
std::vector<std::string> nodes_of_stuck_pods(const Members& pods) {
  std::vector<const Pod*> unstarted, unready;
  for (const auto& [name, pod] : pods) {
    if (pod->bound && !pod->terminating && !pod->ready)
      (pod->started ? unready : unstarted).push_back(pod);
  }
  return nodes_of(unstarted.empty() ? unready : unstarted);
}

}  // namespace tessera::kubernetes
