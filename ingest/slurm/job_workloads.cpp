// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/job_workloads.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <utility>

#include "ingest/fields/shown_names.h"
#include "ingest/slurm/job_gang.h"
#include "ingest/slurm/usage.h"
#include "topology/derive.h"
#include "topology/nodes/locks.h"
#include "topology/nodes/planned_taint.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

Layout layout_of_labels(const core::Inventory& inventory) {
  if (inventory.topologies.empty()) {  // nothing is placed; the job keeps its segments
    if (!inventory.nodes.empty()) return {};
    return {"",
            WrittenLayout::Kind::kBlock,
            {},
            {{"block",
              "rack",
              {},
              kMostNodesOfJob,
              0,
              Symbol(std::string(topology::kSlurmLevel) + "block")}}};
  }
  const topology::TopologySpec& spec = inventory.topologies[0];
  if (spec.levels.size() == 1 && spec.host_level()) return {};
  const topology::TopologyLevel& rack =
      spec.levels[static_cast<std::size_t>(topology::rack_level(spec))];
  std::map<std::string, std::int64_t> sizes;
  std::int64_t largest = 1;
  for (const topology::NodeRecord& node : inventory.nodes) {
    std::string path;
    for (const topology::TopologyLevel* level = spec.levels.data(); level <= &rack; ++level)
      path += node.labels.find(level->label).value_or(Symbol()).str() + "/";
    if (node.labels.find(rack.label)) largest = std::max(largest, ++sizes[path]);
  }
  return {spec.derived ? "" : spec.name,
          WrittenLayout::Kind::kBlock,
          {},
          {{"block",
            rack.alias,
            {},
            std::max<std::int64_t>(1, largest - rack.spares),
            rack.spares,
            rack.label}}};
}

std::string flavor_name(const Layout& layout) { return object_name("slurm-" + layout.name); }

void add_node(const Machine& machine, const topology::NodeRecord& node, Pool& pool) {
  const NodeState* state = machine.get(&NodeFacts::state);
  const std::int64_t* per_core = machine.get(&NodeFacts::cpus_per_core);
  // Pods of Kubernetes hold a part of its nodes, so no job can ask for all their memory.
  const std::int64_t gpus = node.allocatable.get(topology::gpu_resource()),
                     memory = machine.made ? node.allocatable.get(memory_resource()) : 0;
  const bool first = pool.nodes.empty();
  pool.least_gpus = first ? gpus : std::min(pool.least_gpus, gpus);
  pool.least_memory = first ? memory : std::min(pool.least_memory, memory);
  pool.cpus_per_core =
      std::gcd(first ? 0 : pool.cpus_per_core, per_core == nullptr ? 1 : *per_core);
  pool.largest.raise_to(node.allocatable);
  pool.tainted =
      pool.tainted || !std::all_of(node.taints.begin(), node.taints.end(), topology::is_plan);
  pool.nodes.push_back({&node, node.usable() && !topology::is_planned(node) &&
                                   (state == nullptr || state->load == NodeState::Load::kIdle)});
}

}  // namespace

JobWorkloads::JobWorkloads(Site& site, const Machines& machines)
    : site_(site), machines_(machines), filters_(site, machines), sizes_(site) {
  if (machines.layouts.empty()) of_labels_ = layout_of_labels(site.context.inventory);
}

Pool JobWorkloads::make_pool(const std::string& name, const Partition& partition) const {
  Pool pool{name, &partition, &of_labels_,
            !site_.partitions.contains(name) || partition.hosts.size() == machines_.all.size()};
  site_.spend({"--partition", name, 0}, pool.is_everything ? machines_.all.size() : 0);
  pool.rules = rules_in_force(site_, partition);
  std::vector<const Machine*> nodes;
  for (std::size_t i = 0; i < (pool.is_everything ? machines_.all.size() : partition.hosts.size());
       ++i)
    nodes.push_back(pool.is_everything ? &machines_.all[i] : machines_.find(partition.hosts[i]));
  // The one that it names, else the first with some of its nodes. Without a line for the
  // partition, a topology of its name is taken to be its own.
  const std::string& named = site_.partitions.contains(name) ? partition.topology : name;
  for (const Layout& layout : machines_.layouts) {
    const auto is_member = [&](const Machine* machine) {
      return machines_.node(*machine).labels.find(layout.member_label);
    };
    if (layout.name == named ||
        (pool.layout == &of_labels_ && std::any_of(nodes.begin(), nodes.end(), is_member)))
      pool.layout = &layout;
  }
  if (pool.layout == &of_labels_ && !machines_.layouts.empty())
    pool.layout = machines_.layouts.data();
  for (const Machine* machine : nodes) {
    const topology::NodeRecord& node = machines_.node(*machine);
    if (pool.layout == &of_labels_ || node.labels.find(pool.layout->member_label))
      add_node(*machine, node, pool);
  }
  return pool;
}

const Pool& JobWorkloads::pool_named(const std::string& asked, bool of_history) {
  static const Partition kUnknown;
  if (const auto known = pools_.find(asked); known != pools_.end()) return known->second;
  std::string name = asked;
  std::vector<std::string> names;
  for (const auto& [own, partition] : site_.partitions) {
    names.push_back(own);
    if (asked.empty() && (partition.is_default || site_.partitions.size() == 1)) name = own;
  }
  const auto found = site_.partitions.find(name);
  if (found == site_.partitions.end() && !name.empty() && !names.empty() && !of_history)
    Field{"--partition", name, 0}.refuse(
        "there is no such partition (right: " + shown_names(names) + ")" +
        site_.context.speller.did_you_mean(name, names));
  if (found == site_.partitions.end() && !machines_.all.empty() &&
      (!name.empty() || !names.empty()))
    site_.warn("no file says which nodes " +
               (name.empty() ? "the default partition" : "partition " + name) +
               " has: its jobs may take any");
  return pools_[asked] = make_pool(name.empty() ? "default" : name,
                                   found == site_.partitions.end() ? kUnknown : found->second);
}

/// The higher, the sooner the job may start in the pool.
int JobWorkloads::prospect_in(Job job, const Pool& pool) {
  try {
    std::vector<topology::AskedText> listed;
    const solver::PodSet pods = pods_in(job, pool, listed);
    gang_of(job, *pool.layout, pods, listed);
    if (!sizes_.holds(pool, pods, false)) return 1;
    if (pool.partition->stopped) return 2;
    return sizes_.holds(pool, pods, true) ? 4 : 3;
  } catch (const Fault&) {
    return 0;
  }
}

/// A workload has one queue, so of several partitions the first with the best prospect is taken.
const Pool& JobWorkloads::pool_of(Job& job) {
  constexpr std::size_t kMostPartitions = 64;
  const std::vector<std::string> names = split(job.partition, ",");
  if (names.size() < 2) return pool_named(names.empty() ? "" : names[0], job.of_history);
  if (names.size() > kMostPartitions)
    Field{"--partition", job.partition, 0}.refuse("has more than 64 names");
  const Pool* best = &pool_named(names[0], job.of_history);
  int best_prospect = 0;
  for (const std::string& name : names) {
    const Pool& pool = pool_named(name, job.of_history);
    if (const int prospect = prospect_in(job, pool); prospect > best_prospect) {
      best = &pool;
      best_prospect = prospect;
    }
  }
  job.not_honoured.push_back("other partitions than " + best->name);
  return *best;
}

solver::PodSet JobWorkloads::pods_in(Job& job, const Pool& pool,
                                     std::vector<topology::AskedText>& listed) {
  listed = filters_.hosts_of(job.nodelist);
  solver::PodSet pods;
  pods.name = "main";
  pods.filter = filters_.filter_of(job);
  if (!pool.is_everything)
    pods.filter.node_selector.emplace_back(label_key(kPartitionLabel, pool.name), "true");
  for (const char* key : {"nvidia.com/gpu", "kubernetes.io/arch"}) {  // Slurm knows no taints
    if (pool.tainted)
      pods.filter.tolerations.push_back(
          {topology::AskedText(key), topology::TolerationOperator::kExists, {}, {}, {}});
  }
  job.exclusive_blocks = job.exclusive_blocks || pool.partition->exclusive_blocks;
  if (job.takes_default_segment && pool.layout->kind != WrittenLayout::Kind::kTree &&
      pool.layout->kind != WrittenLayout::Kind::kFlat)
    job.segment = pool.rules.segment.value_or(0);
  sizes_.set_size(job, pool, std::ssize(listed), pods);
  site_.spend(job.nodelist,
              listed.size() * (pods.filter.required ? pods.filter.required->size() : 0));
  if (std::ssize(listed) >= pods.count)
    narrow(pods.filter, topology::LabelOperator::kIn, std::exchange(listed, {}));
  if (job.spread || job.exclusive_blocks)  // each group has a copy of the filter
    site_.spend({"--nodes", std::to_string(pods.count), 0},
                static_cast<std::size_t>(pods.count) * (1 + pods.filter.key().size() / 64));
  return pods;
}

solver::Gang JobWorkloads::gang_in(Job& job, const Pool& pool) {
  std::vector<topology::AskedText> listed;
  solver::PodSet pods = pods_in(job, pool, listed);
  largest_.raise_to(pods.request);
  const bool fits_twice =
      std::all_of(pool.largest.begin(), pool.largest.end(), [&](const topology::Amount& most) {
        return pods.request.get(most.resource) <= most.value / 2;
      });
  if (pods.count > 1 && fits_twice && pool.largest.get(topology::pods_resource()) > 1)
    pods.request.set(topology::distinct_nodes_lock(), 1);
  if (pool.partition->stopped && !job.of_history)
    job.held_by = "partition " + pool.name + ", which is not up";
  return gang_of(job, *pool.layout, std::move(pods), listed);
}

core::Workload JobWorkloads::workload_of(Job& job) {
  core::Workload workload;
  workload.namespace_name = kNamespace;
  workload.origin = {kApiVersion, std::string(kSlurmJobKind), job.name, ""};
  workload.where = job.where;
  workload.where.object = job.slurm_name;  // for the options of sbatch
  workload.priority = job.priority;
  workload.made = workload.created = job.submitted.value_or(INT64_MIN);
  workload.queue = job.partition;
  workload.limit = core::limit_of_seconds(job.seconds);
  solver::PodSet& plain = workload.gang.pod_sets.emplace_back();
  plain.name = "main";
  plain.count = std::max({job.nodes, std::ssize(job.running), std::int64_t{1}});
  for (const auto& each : job.running) plain.request.raise_to(each.second);
  largest_.raise_to(plain.request);
  try {
    if (job.running.empty() && job.invalid.empty()) {
      const Pool& pool = pool_of(job);
      workload.queue = pool.name;
      workload.gang = gang_in(job, pool);
    }
  } catch (Fault& fault) {
    job.invalid.push_back(std::move(fault.error));
  }
  for (Error& fault : job.invalid) {
    fault.where.file = job.where.file;
    fault.where.object = workload.origin.kind + " " + kNamespace + "/" + job.name;
    if (job.variables.contains(fault.where.field)) {
      fault.where.line = 0;
      fault.where.field = job.variables[fault.where.field];
    } else if (fault.where.line == 0) {
      fault.where.line =
          job.lines.contains(fault.where.field) ? job.lines[fault.where.field] : job.where.line;
    }
  }
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    PodResources resources;
    resources.containers.push_back({pods.request, {}});
    workload.templates.push_back(site_.context.pod_resources.number_of(resources));
    workload.quota_requests.push_back(topology::without_locks(pods.request));
  }
  workload.invalid = std::move(job.invalid);
  workload.not_honoured = std::move(job.not_honoured);
  workload.held_by = job.held_by;
  return workload;
}

void JobWorkloads::expect(const core::Workload& workload) {
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    for (const topology::Amount& amount : topology::without_locks(pods.request)) {
      if (site_.context.node_resources.add(amount.resource)) largest_.raise_to({amount});
    }
  }
  Job job;
  if (workload.queue != "default") job.partition = workload.queue;
  site_.file = workload.where.file;
  site_.attempt(workload.where.line, [&] { pool_of(job); });
}

void JobWorkloads::add_queues() const {
  core::Inventory& inventory = site_.context.inventory;
  std::set<std::string> queues, partitions;
  for (const auto& [name, pool] : pools_) {
    const std::string flavor = flavor_name(*pool.layout);
    if (partitions.insert(pool.name).second)
      inventory.local_queues.push_back({kNamespace, pool.name, flavor});
    if (!queues.insert(flavor).second) continue;
    core::ClusterQueueRecord& queue = inventory.cluster_queues.emplace_back();
    queue.name = flavor;
    queue.namespace_selector.emplace();
    core::ResourceGroup& group = queue.groups.emplace_back(core::ResourceGroup{{}, {{flavor, {}}}});
    for (const topology::Amount& amount : largest_) {
      group.covered.push_back(amount.resource);
      group.flavors[0].resources.push_back({amount.resource, topology::kUnlimited, {}, {}});
    }
    inventory.has_queues = true;
  }
}

void JobWorkloads::finish() {
  assume_sizes(site_, machines_, largest_);
  core::Inventory& inventory = site_.context.inventory;
  if (machines_.layouts.empty() ||
      (inventory.topologies.size() == 1 && !inventory.has_flavors && !inventory.has_queues))
    return;
  for (const Layout& layout : machines_.layouts)
    inventory.flavors.push_back(
        {flavor_name(layout), {{layout.member_label, Symbol("true")}}, {}, {}, layout.name});
  inventory.has_flavors = true;
  add_queues();
}

}  // namespace tessera::ingest::slurm
