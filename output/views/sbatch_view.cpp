// SPDX-License-Identifier: Apache-2.0
#include "output/views/sbatch_view.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <span>

#include "ingest/load/find_workload.h"
#include "ingest/slurm/machines.h"
#include "ingest/slurm/sbatch.h"
#include "topology/text/hostlist.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

using topology::NodeRecord;
/// The keys are the names by which Slurm knows the nodes.
using SlurmHosts = std::map<std::string, const NodeRecord*>;

bool is_shell_word(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("-._:").find(c) != std::string_view::npos;
  });
}

std::string label_of(const NodeRecord& node, std::string_view key) {
  return node.labels.find(topology::Symbol(key)).value_or(topology::Symbol()).str();
}

std::string slurm_name(const NodeRecord& node) {
  const std::string own = label_of(node, ingest::slurm::kNameLabel);
  return own.empty() ? node.hostname().str() : own;
}

/// Returns no hosts if some pod has none that Slurm could know.
SlurmHosts slurm_hosts(const core::ClusterView& cluster, const core::Decision& decision) {
  SlurmHosts hosts;
  for (const core::PodSetDecision& pods : decision.pod_sets) {
    if (pods.count > 0 && pods.placement.empty()) return {};
    for (const solver::LeafPods& leaf : pods.placement) {
      const solver::FlavorView& view = *cluster.view(pods.topology_flavor, pods.open);
      const NodeRecord& node = view.nodes()[index(view.tree().nodes(leaf.leaf).front())];
      if (!view.tree().topology().host_level() || !is_shell_word(slurm_name(node))) return {};
      hosts.emplace(slurm_name(node), &node);
    }
  }
  return hosts;
}

/// The options of one placed workload.
class SbatchLine {
 public:
  SbatchLine(const core::ClusterView& cluster, const core::Workload& workload, SlurmHosts hosts)
      : cluster_(cluster), workload_(workload), hosts_(std::move(hosts)) {}

  std::string text(std::vector<std::string>& notes) const {
    std::vector<std::string> options;
    // The option goes before that of the script, so it must be the name as Slurm would have it.
    const std::string& name = is_of_slurm() ? workload_.where.object : workload_.name;
    if (is_shell_word(name)) options.push_back("--job-name=" + name);
    const std::string doubt = reason_to_leave_choice();
    if (doubt.empty() || !is_of_slurm()) add_size(options);
    if (doubt.empty()) {
      add_nodes(options, notes);
    } else {
      notes.push_back("Slurm chooses the nodes of " + ingest::full_name(workload_) + ", because " +
                      doubt);
    }
    return joined(options, " ") + "\n";
  }

 private:
  bool is_of_slurm() const { return workload_.origin.kind == ingest::kSlurmJobKind; }

  /// Returns an empty text if the job loses nothing by being tied to its hosts.
  std::string reason_to_leave_choice() const {
    std::vector<std::string> phrases;
    for (const std::string& phrase : workload_.not_honoured) {
      if (is_of_slurm() && ingest::slurm::may_change_nodes(phrase)) phrases.push_back(phrase);
    }
    if (!phrases.empty()) return "they may depend on what is not honoured: " + joined(phrases);
    for (const auto& [name, node] : hosts_) {
      if (!label_of(*node, ingest::slurm::kAsleepLabel).empty()) return name + " is not powered up";
    }
    return {};
  }

  /// Returns 0 for none. A manifest can span more blocks than Slurm allows a job without segments.
  std::int64_t segment() const {
    const solver::PodSet& pods = workload_.gang.pod_sets[0];
    if (pods.count == std::ssize(hosts_) && !pods.topology.layers.empty())
      return pods.topology.layers.back().size;
    if (is_of_slurm()) return 0;
    std::map<std::string, std::int64_t> by_block;
    for (const auto& [name, node] : hosts_)
      ++by_block[label_of(*node, std::string(topology::kSlurmLevel) + "block")];
    std::int64_t size = 0;
    for (const auto& [block, count] : by_block) size = std::gcd(size, count);
    return by_block.size() > 1 ? size : 0;
  }

  void add_size(std::vector<std::string>& options) const {
    if (is_of_slurm() && workload_.queue != "default" && is_shell_word(workload_.queue))
      options.push_back("--partition=" + workload_.queue);
    options.push_back("--nodes=" + std::to_string(hosts_.size()));
    if (segment() > 0) options.push_back("--segment=" + std::to_string(segment()));
    const std::int64_t gpus = workload_.total_gpus();
    if (is_of_slurm() || gpus == 0) return;
    // Slurm refuses --gpus beside --segment.
    const std::int64_t per_node = ingest::slurm::divided_up(gpus, std::ssize(hosts_));
    options.push_back(segment() > 0 ? "--gpus-per-node=" + std::to_string(per_node)
                                    : "--gpus=" + std::to_string(gpus));
  }

  /// Before 25.11, Slurm refuses --nodelist for a job of several segments.
  void add_nodes(std::vector<std::string>& options, std::vector<std::string>& notes) const {
    const bool has_segments = segment() > 0 && segment() < std::ssize(hosts_);
    // The gang of a job with --exclusive=topo does not show its segments.
    const bool may_have_segments = has_segments || workload_.gang.groups.size() > 1;
    const std::string version = label_of(*hosts_.begin()->second, ingest::slurm::kVersionLabel);
    if (may_have_segments && !version.empty() && version < "25.11") return exclude_others(options);
    if (has_segments && version.empty())
      notes.push_back(
          "the options of " + ingest::full_name(workload_) +
          " need Slurm 25.11: for an earlier version, add the output of scontrol show nodes");
    std::vector<std::string> names;
    names.reserve(hosts_.size());
    for (const auto& each : hosts_) names.push_back(each.first);
    options.push_back("--nodelist=" + fold_hosts(std::move(names)));
  }

  void exclude_others(std::vector<std::string>& options) const {
    std::vector<std::string> others;
    for (const NodeRecord& node : cluster_.nodes()) {
      std::string name = slurm_name(node);
      const bool is_known_to_slurm = !label_of(node, ingest::slurm::kVersionLabel).empty();
      if (is_known_to_slurm && !hosts_.contains(name) && is_shell_word(name))
        others.push_back(std::move(name));
    }
    if (!others.empty()) options.push_back("--exclude=" + fold_hosts(std::move(others)));
  }

  const core::ClusterView& cluster_;
  const core::Workload& workload_;
  const SlurmHosts hosts_;
};

}  // namespace

std::vector<std::string> write_sbatch_options(const core::ClusterView& cluster,
                                              std::span<const core::Decision> decisions,
                                              const TextSink& out) {
  std::vector<std::string> notes;
  for (const core::Decision& decision : decisions) {
    const core::Workload& workload = cluster.workload(decision.workload);
    if (!workload.invalid.empty()) {
      notes.push_back(ingest::full_name(workload) + " gets no line: " + workload.invalid[0].text());
    } else if (decision.outcome != core::Outcome::kPlaced) {
      notes.push_back(ingest::full_name(workload)
                          .append(" gets no line: ")
                          .append(core::outcome_name(decision.outcome))
                          .append(", ")
                          .append(core::reason_name(decision.reason))
                          .append(" (explain says why)"));
    } else if (SlurmHosts hosts = slurm_hosts(cluster, decision); !hosts.empty()) {
      out(SbatchLine(cluster, workload, std::move(hosts)).text(notes));
    } else {
      notes.push_back(ingest::full_name(workload) +
                      " gets no line: it is placed, but not on hosts that Slurm could know");
    }
  }
  return notes;
}

}  // namespace tessera::output
