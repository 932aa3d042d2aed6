// SPDX-License-Identifier: Apache-2.0
#include "output/text/replacement_text.h"

#include <algorithm>
#include <map>

#include "output/text/node_summary.h"
#include "output/text/pod_names.h"
#include "output/text/rejection_text.h"
#include "output/text/table.h"
#include "solver/replace/ranks.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

constexpr std::size_t kMostBrokenNamed = 5;

/// The hosts of one cause are folded. `words` makes the text of a list and its cause.
template <class Words>
std::string by_cause(const core::BrokenGang& gang, Words words) {
  std::map<core::BrokenHost::Cause, std::vector<std::string>> hosts;
  std::map<core::BrokenHost::Cause, std::int64_t> since;
  for (const core::BrokenHost& each : gang.hosts) {
    hosts[each.cause].push_back(each.host.str());
    std::int64_t& latest = since.try_emplace(each.cause, INT64_MIN).first->second;
    latest = std::max(latest, each.since);
  }
  std::vector<std::string> parts;
  for (const auto& [cause, names] : hosts)
    parts.push_back(words(host_list(names, true), std::string(cause_text(cause)), since[cause]));
  return joined(parts);
}

/// A view that has the host, and its leaf there. The view is null if the topology ends above hosts.
std::pair<const solver::FlavorView*, topology::LeafId> leaf_of_host(
    const core::ClusterView& cluster, topology::Symbol host) {
  for (const std::string& flavor : cluster.topology_flavors()) {
    const solver::FlavorView* view = cluster.view(flavor, true);
    if (const auto leaf = view->tree().find_host(host)) return {view, *leaf};
  }
  return {};
}

std::string result_text(const core::ClusterView& cluster, const core::Replacement& replacement) {
  if (replacement.rejection)
    return std::string(core::reason_name(failure_reason(replacement))) + ": " +
           failure_text(cluster, *replacement.rejection);
  if (replacement.admission || replacement.hosts.empty()) return "";
  return "kept, since nothing creates a single pod again";
}

}  // namespace

std::string broken_warning(const core::Inventory& inventory,
                           std::span<const core::BrokenGang> gangs) {
  std::int64_t pods = 0;
  std::vector<std::string> named;
  for (const core::BrokenGang& gang : gangs) {
    pods += gang.pods();
    if (named.size() == kMostBrokenNamed) continue;
    named.push_back(inventory.workloads[gang.workload].origin.display() + " " +
                    std::to_string(gang.pods()) + " on " +
                    by_cause(gang, [](const std::string& hosts, const std::string& cause,
                                      std::int64_t) { return hosts + " (" + cause + ")"; }));
  }
  if (gangs.size() > named.size())
    named.push_back("and " + std::to_string(gangs.size() - named.size()) + " more");
  return counted(std::ssize(gangs), "admitted gang has ", "admitted gangs have ") +
         counted(pods, "pod", "pods") + " on broken nodes: " + joined(named) +
         "; --replace plans new nodes for them";
}

std::string broken_line(const core::Inventory& inventory, std::size_t workload,
                        std::int64_t now_seconds) {
  const std::vector<core::BrokenGang> found = core::broken_gangs(inventory, workload);
  if (found.empty()) return "";
  const auto words = [&](const std::string& hosts, const std::string& cause, std::int64_t since) {
    const std::int64_t age = now_seconds - since / 1'000'000'000;
    const bool known = since != INT64_MIN && now_seconds != 0 && age >= 0;
    return hosts + " " + cause + (known ? " since " + age_text(age) : "");
  };
  return "broken  " + std::to_string(found[0].pods()) + " of " +
         counted(inventory.workloads[workload].status.admission->pods(), "pod", "pods") + ": " +
         printable(by_cause(found[0], words)) + "\n";
}

core::Reason failure_reason(const core::Replacement& replacement) {
  return replacement.hosts.empty() ? core::Reason::kTopologyFit : core::Reason::kNodeHealth;
}

std::string targets_text(const core::ClusterView& cluster, const core::Replacement& replacement,
                         const DecisionTableOptions& options) {
  std::vector<std::pair<const solver::FlavorView*, solver::PodSetPlacement>> by_view;
  std::vector<std::string> parts;
  for (const core::Move& move : replacement.moves) {
    const auto [view, leaf] = leaf_of_host(cluster, move.to);
    if (view == nullptr) {
      parts.push_back(move.to.str());
      continue;
    }
    if (by_view.empty() || by_view.back().first != view) by_view.push_back({view, {}});
    by_view.back().second.push_back({leaf, move.pods});
  }
  for (const auto& [view, leaves] : by_view)
    parts.push_back(
        placement_text(*view, solver::in_path_order(leaves), options.names, options.fold));
  return joined(parts, "; ");
}

std::string replacement_table(const core::ClusterView& cluster, std::span<const Replaced> all,
                              const DecisionTableOptions& options) {
  constexpr auto kRight = Table::Align::kRight;
  Table table(
      {{"REPLACED"}, {"QUEUE"}, {"PODS", kRight}, {"FROM"}, {"TO"}, {"KEPT", kRight}, {"REASON"}});
  for (const auto& [position, replacement] : all) {
    const core::Workload& workload = cluster.workload(position);
    std::int64_t lacking = 0, kept = 0;
    for (const core::PodSetAssignment& each : workload.status.admission->pod_sets) {
      lacking += replacement.lacking(each);
      kept += replacement.kept(each);
    }
    std::vector<std::string> hosts;
    for (const topology::Symbol host : replacement.hosts) hosts.push_back(host.str());
    table.add(
        {workload.origin.display(), workload.queue, std::to_string(lacking),
         host_list(hosts, options.fold), targets_text(cluster, replacement, options),
         std::to_string(kept),
         replacement.dropped > 0
             ? "it goes on without " + counted(replacement.dropped, "surplus pod", "surplus pods")
             : result_text(cluster, replacement)});
  }
  return table.text(options.headers);
}

void add_moved_pods(const core::ClusterView& cluster, std::span<const Replaced> all,
                    const AddRow& add_row) {
  for (const auto& [position, replacement] : all) {
    const core::Workload& workload = cluster.workload(position);
    for (std::size_t p = 0; p < workload.gang.pod_sets.size(); ++p) {
      for (const core::Move& move : replacement.moves) {
        if (move.pod_set != workload.gang.pod_sets[p].name) continue;
        const auto [view, leaf] = leaf_of_host(cluster, move.to);
        const topology::Symbol node =
            view == nullptr ? move.to : view->nodes()[index(view->tree().nodes(leaf).front())].name;
        for (std::int64_t rank = move.rank; rank < move.rank + move.pods; ++rank)
          add_row({workload.namespace_name, workload.origin.display(), group_name(workload, p),
                   pod_name(workload, p, rank), node.str()});
      }
    }
  }
}

}  // namespace tessera::output
