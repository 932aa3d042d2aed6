// SPDX-License-Identifier: Apache-2.0
#include "output/views/sbatch_view.h"

#include <algorithm>
#include <set>
#include <span>

#include "ingest/load/find_workload.h"
#include "ingest/slurm/machines.h"
#include "topology/text/hostlist.h"

namespace tessera::output {
namespace {

bool is_shell_word(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("-._:").find(c) != std::string_view::npos;
  });
}

/// False: some pod has no host that Slurm could know.
bool add_slurm_hosts(const core::ClusterView& cluster, const core::Decision& decision,
                     std::set<std::string>& hosts) {
  for (const core::PodSetDecision& pods : decision.pod_sets) {
    if (pods.count > 0 && pods.placement.empty()) return false;
    for (const solver::LeafPods& leaf : pods.placement) {
      const solver::FlavorView& view = *cluster.view(pods.topology_flavor, pods.open);
      const topology::NodeRecord& node = view.nodes()[index(view.tree().nodes(leaf.leaf).front())];
      const auto own = node.labels.find(topology::Symbol(ingest::slurm::kNameLabel));
      const topology::Symbol name =
          own ? *own : node.labels.find(topology::hostname_label()).value_or(node.name);
      if (!view.tree().topology().host_level() || !is_shell_word(name.view())) return false;
      hosts.insert(name.str());
    }
  }
  return true;
}

std::string sbatch_line(const core::Workload& workload, const std::set<std::string>& hosts) {
  const bool of_slurm = workload.origin.kind == ingest::kSlurmJobKind;
  // The option goes before that of the script, so it must be the name as Slurm would have it.
  const std::string& name = of_slurm ? workload.where.object : workload.name;
  std::string line = is_shell_word(name) ? "--job-name=" + name + " " : "";
  if (of_slurm && workload.queue != "default" && is_shell_word(workload.queue))
    line += "--partition=" + workload.queue + " ";
  line += "--nodes=" + std::to_string(hosts.size());
  const solver::PodSet& pods = workload.gang.pod_sets[0];
  if (pods.count == std::ssize(hosts) && !pods.topology.layers.empty())
    line += " --segment=" + std::to_string(pods.topology.layers.back().size);
  if (!of_slurm && workload.total_gpus() > 0)
    line += " --gpus=" + std::to_string(workload.total_gpus());
  return line + " --nodelist=" + fold_hosts({hosts.begin(), hosts.end()}) + "\n";
}

}  // namespace

std::vector<std::string> write_sbatch_options(const core::ClusterView& cluster,
                                              std::span<const core::Decision> decisions,
                                              const TextSink& out) {
  std::vector<std::string> left_out;
  for (const core::Decision& decision : decisions) {
    const core::Workload& workload = cluster.workload(decision.workload);
    std::set<std::string> hosts;
    if (decision.outcome != core::Outcome::kPlaced) {
      left_out.push_back(ingest::full_name(workload)
                             .append(" gets no line: ")
                             .append(core::outcome_name(decision.outcome))
                             .append(", ")
                             .append(core::reason_name(decision.reason))
                             .append(" (explain says why)"));
    } else if (add_slurm_hosts(cluster, decision, hosts) && !hosts.empty()) {
      out(sbatch_line(workload, hosts));
    } else {
      left_out.push_back(ingest::full_name(workload) +
                         " gets no line: it is placed, but not on hosts that Slurm could know");
    }
  }
  return left_out;
}

}  // namespace tessera::output
