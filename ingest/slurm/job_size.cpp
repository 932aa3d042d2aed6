// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/job_size.h"

#include <algorithm>
#include <optional>

#include "ingest/slurm/job_filter.h"
#include "topology/nodes/integer.h"
#include "topology/nodes/planned_taint.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

using topology::saturating_mul;

bool counts_memory(const Pool& pool) { return !pool.rules.counted || pool.rules.counted->memory; }

/// What the options of the job ask of each node.
Amounts asked_share(const Job& job, const Pool& pool, std::int64_t nodes) {
  const Symbol cpu = topology::cpu_resource();
  Amounts share = job.per_task.times(job.tasks > 0 ? divided_up(job.tasks, nodes)
                                                   : std::max<std::int64_t>(job.tasks_per_node, 1));
  share.raise_to(job.per_node);
  for (const auto& [resource, total] : job.per_job) {
    std::int64_t part =
        resource == cpu ? 1000 * divided_up(total / 1000, nodes) : divided_up(total, nodes);
    // Slurm rounds the totals that it prints.
    if (const std::int64_t most = pool.largest.get(resource);
        resource == memory_resource() && part - most < most / 100)
      part = std::min(part, most);
    share.raise_to({{resource, part}});
  }
  if (const std::int64_t gpus = share.get(topology::gpu_resource()); gpus > 0)
    share.raise_to(job.per_gpu.times(gpus));
  share.raise_to({{cpu, 1000}});
  return share;
}

/// 0: neither the job nor a default names an amount.
std::int64_t memory_of(const Job& job, const JobRules& rules, const Amounts& asked,
                       std::int64_t cpus) {
  if (const std::int64_t* own = asked.find(memory_resource())) return *own;
  if (job.memory_per_cpu > 0) return saturating_mul(job.memory_per_cpu, cpus);
  const std::int64_t for_gpus =
      saturating_mul(rules.memory_per_gpu, asked.get(topology::gpu_resource()));
  if (for_gpus > 0) return for_gpus;
  return rules.memory_per_node > 0 ? rules.memory_per_node
                                   : saturating_mul(rules.memory_per_cpu, cpus);
}

/// The history has what Slurm gave, so its CPUs stay as they are.
Amounts share_of(const Job& job, const Pool& pool, std::int64_t nodes) {
  const JobRules& rules = pool.rules;
  Amounts share = asked_share(job, pool, nodes);
  const std::int64_t unit =
      rules.counted && rules.counted->cores && !job.of_history ? pool.cpus_per_core : 1;
  const auto whole = [&](std::int64_t cpus) {
    return saturating_mul(divided_up(cpus, unit), unit);
  };
  std::int64_t cpus = share.get(topology::cpu_resource()) / 1000;
  if (!job.names_cpus && !job.of_history)
    cpus = std::max(cpus, saturating_mul(rules.cpus_per_gpu, share.get(topology::gpu_resource())));
  const std::int64_t memory = memory_of(job, rules, share, whole(cpus));
  // Slurm keeps MaxMemPerCPU by giving the job more CPUs.
  if (rules.max_memory_per_cpu > 0 && !job.of_history)
    cpus = job.memory_per_cpu > 0
               ? saturating_mul(cpus, divided_up(job.memory_per_cpu, rules.max_memory_per_cpu))
               : std::max(cpus, divided_up(memory, rules.max_memory_per_cpu));
  share.set(topology::cpu_resource(), saturating_mul(whole(cpus), 1000));
  share.set(memory_resource(), memory);
  for (const topology::Amount& amount : Amounts(share)) {
    if (amount.value == 0) share.erase(amount.resource);
  }
  return share;
}

/// A resource that `size` does not name is no bound.
bool fits_into(const Amounts& share, const Amounts& size) {
  return std::all_of(size.begin(), size.end(), [&](const topology::Amount& most) {
    return share.get(most.resource) <= most.value;
  });
}

/// The most that the partition lets a job take of a node.
Amounts share_limits(const Pool& pool) {
  Amounts most;
  if (pool.rules.max_memory_per_node > 0)
    most.set(memory_resource(), pool.rules.max_memory_per_node);
  if (pool.partition->max_cpus_per_node > 0)
    most.set(topology::cpu_resource(), 1000 * pool.partition->max_cpus_per_node);
  return most;
}

/// The first count from `least` on that --nodes allows.
std::optional<std::int64_t> next_count(const Job& job, std::int64_t least) {
  if (job.node_ranges.empty()) return least;
  std::optional<std::int64_t> next;
  for (const NodeRange& range : job.node_ranges) {
    const std::int64_t steps =
                           divided_up(std::max<std::int64_t>(least - range.least, 0), range.step),
                       count = range.least + steps * range.step;
    if (count <= range.most) next = std::min(next.value_or(count), count);
  }
  return next;
}

/// The fewest nodes from `low` to `high` with which a share fits the largest node; else `low`.
std::int64_t enough_nodes(const Job& job, const Pool& pool, std::int64_t low, std::int64_t high) {
  const auto fits = [&](std::int64_t nodes) {
    const Amounts share = share_of(job, pool, nodes);
    return fits_into(share, pool.largest) && fits_into(share, share_limits(pool));
  };
  if (fits(low) || !fits(high)) return low;
  while (low + 1 < high) (fits((low + high) / 2) ? high : low) = (low + high) / 2;
  return high;
}

void check_limits(const Job& job, const Pool& pool, const solver::PodSet& pods) {
  const Partition& partition = *pool.partition;
  const std::string of_partition = "a job of partition " + pool.name + " has at ";
  const Field nodes{"--nodes", std::to_string(pods.count), 0};
  const std::int64_t most =
      std::min(job.of_history ? kMostNodesOfJob : partition.max_nodes.value_or(kMostNodesOfJob),
               kMostNodesOfJob);
  if (pods.count > most) nodes.refuse(of_partition + "most " + counted(most, "node", "nodes"));
  if (job.tasks_per_node > 0 && job.tasks > job.tasks_per_node * pods.count)
    Field{"--ntasks", std::to_string(job.tasks), 0}.refuse(
        "is more than --nodes times --ntasks-per-node");
  if (job.of_history) return;
  if (pods.count < partition.min_nodes)
    nodes.refuse(of_partition + "least " + std::to_string(partition.min_nodes) +
                 " nodes (MinNodes)");
  if (partition.max_seconds && job.seconds > partition.max_seconds)
    Field{"--time", std::to_string(divided_up(*job.seconds, 60)), 0}.refuse(
        "partition " + pool.name + " allows " +
        counted(*partition.max_seconds / 60, "minute", "minutes"));
  const std::int64_t memory =
      job.all_memory ? pool.least_memory : pods.request.get(memory_resource());
  if (const std::int64_t limit = pool.rules.max_memory_per_node; limit > 0 && memory > limit)
    Field{"--mem", std::to_string(divided_up(memory, 1 << 20)) + "M", 0}.refuse(
        of_partition + "most " + std::to_string(limit >> 20) + "M on a node (MaxMemPerNode)");
  const std::int64_t cpus = pods.request.get(topology::cpu_resource()) / 1000;
  if (const std::int64_t limit = partition.max_cpus_per_node; limit > 0 && cpus > limit)
    Field{"CPUs on each node", std::to_string(cpus), 0}.refuse(
        of_partition + "most " + std::to_string(limit) + " (MaxCPUsPerNode)");
}

}  // namespace

JobRules rules_in_force(const Site& site, const Partition& partition) {
  const JobRules& own = partition.rules;
  JobRules rules = site.rules;
  if (own.cpus_per_gpu > 0) rules.cpus_per_gpu = own.cpus_per_gpu;
  if (own.memory_per_cpu > 0 || own.memory_per_node > 0) {
    rules.memory_per_cpu = own.memory_per_cpu;
    rules.memory_per_node = own.memory_per_node;
    rules.memory_per_gpu = 0;
  }
  if (own.memory_per_gpu > 0) rules.memory_per_gpu = own.memory_per_gpu;
  if (own.max_memory_per_cpu > 0 || own.max_memory_per_node > 0) {
    rules.max_memory_per_cpu = own.max_memory_per_cpu;
    rules.max_memory_per_node = own.max_memory_per_node;
  }
  if (own.segment) rules.segment = own.segment;
  // The default is CR_Core_Memory. Under CR_CPU, Slurm ignores what a partition says.
  if (!rules.counted && site.settings["selecttype"].text.find("cons_") != std::string::npos)
    rules.counted = Consumables{true, true};
  if (own.counted && (!rules.counted || rules.counted->cores)) rules.counted = own.counted;
  return rules;
}

bool JobSizes::holds(const Pool& pool, const solver::PodSet& pods, bool idle) {
  static const std::vector<topology::Toleration> kAnyPlan = {topology::toleration_of_all_plans()};
  std::int64_t found = 0;
  for (const Pool::Node& node : pool.nodes) {
    const Amounts& size = node.record->allocatable;
    const auto has = [&](const topology::Amount& amount) {  // unknown sizes are assumed later
      const std::int64_t* own = size.find(amount.resource);
      return own != nullptr ? *own >= amount.value
                            : amount.resource == topology::cpu_resource() ||
                                  amount.resource == memory_resource();
    };
    if ((node.idle || !idle) && std::all_of(pods.request.begin(), pods.request.end(), has) &&
        test_node(*node.record, pods.filter, kAnyPlan).cause == topology::FilterCause::kNone)
      ++found;
    if (found == pods.count || --node_tests_left_ < 0) return true;
  }
  return false;
}

/// The least count that the options allow and the pool holds.
std::int64_t JobSizes::nodes_of(Job& job, const Pool& pool, std::int64_t listed,
                                solver::PodSet pods) {
  const std::int64_t by_tasks =
      job.tasks_per_node > 0 ? divided_up(job.tasks, job.tasks_per_node) : 0;
  if (job.nodes > 0 && job.node_ranges.empty())
    return job.tasks > 0 ? std::min(job.nodes, job.tasks) : job.nodes;
  std::int64_t high = job.nodes > 0 ? 0 : kMostNodesOfJob;
  for (const NodeRange& range : job.node_ranges) high = std::max(high, range.most);
  if (job.tasks > 0) high = std::min(high, job.tasks);
  const std::int64_t own =
      job.nodes > 0 ? std::min(job.nodes, high) : std::max<std::int64_t>(listed, 1);
  const std::int64_t low = std::max(
      own, std::min(high, std::max(by_tasks, job.of_history ? 0 : pool.partition->min_nodes)));
  if (job.nodes == 0 && by_tasks > 0) return std::max(low, by_tasks);
  const std::int64_t enough = enough_nodes(job, pool, low, std::max(low, high));
  std::int64_t nodes = next_count(job, enough).value_or(own);
  if (nodes > high) nodes = own;
  // The largest nodes may be too few, or not of the kind that the job accepts.
  const std::int64_t last =
      std::min({high, pool.partition->max_nodes.value_or(high), std::ssize(pool.nodes)});
  pods.request = {};
  for (auto count = next_count(job, enough); count && *count <= last;
       count = next_count(job, *count + 1)) {
    if (job.segment > 0 && *count > job.segment && *count % job.segment != 0) continue;
    Amounts share = share_of(job, pool, *count);
    if (share == pods.request && share == share_of(job, pool, last)) break;
    if (share == pods.request) continue;
    pods.count = *count;
    pods.request = std::move(share);
    if (!holds(pool, pods, false)) continue;
    nodes = *count;
    break;
  }
  if (job.nodes == 0 && nodes > low)
    job.not_honoured.push_back("uneven shares of nodes (without --nodes it gets " +
                               std::to_string(nodes) + " equal ones)");
  if (job.nodes > 0 && nodes < high)
    job.not_honoured.push_back("more than " + counted(nodes, "node", "nodes") +
                               " of the range in --nodes");
  return nodes;
}

/// Where memory is not counted, it only rules out the nodes that have too little.
void JobSizes::leave_out_memory(const Job& job, const Pool& pool, solver::PodSet& pods) {
  const std::int64_t asked = pods.request.get(memory_resource());
  const std::int64_t* most = pool.largest.find(memory_resource());
  if (most != nullptr && asked > *most && !job.of_history) return;  // explain then names memory
  pods.request.erase(memory_resource());
  if (asked <= pool.least_memory || job.of_history) return;
  site_.spend({"--mem", std::to_string(asked >> 20) + "M", 0},
              pool.nodes.size() * (pods.filter.required ? pods.filter.required->size() : 1));
  std::vector<topology::AskedText> small;
  for (const Pool::Node& node : pool.nodes) {
    const std::int64_t* own = node.record->allocatable.find(memory_resource());
    const auto host = node.record->labels.find(topology::hostname_label());
    if (own != nullptr && *own < asked && host) small.emplace_back(host->view());
  }
  if (!small.empty()) narrow(pods.filter, topology::LabelOperator::kNotIn, small);
}

void JobSizes::set_size(Job& job, const Pool& pool, std::int64_t listed, solver::PodSet& pods) {
  pods.count = nodes_of(job, pool, listed, pods);
  pods.request = share_of(job, pool, pods.count);
  check_limits(job, pool, pods);
  const bool exclusive = job.exclusive || job.exclusive_blocks || pool.partition->exclusive ||
                         (job.all_memory && counts_memory(pool)) ||
                         site_.settings["selecttype"].text.ends_with("linear");
  // Without a default, a job gets all memory of its nodes. They may differ in size, so the slots
  // keep other jobs away.
  const bool takes_all_memory = pool.rules.counted && counts_memory(pool) && !job.of_history &&
                                pods.request.find(memory_resource()) == nullptr;
  if (takes_all_memory && !exclusive && pool.least_memory > 0)
    pods.request.set(memory_resource(), pool.least_memory);
  if (!counts_memory(pool)) leave_out_memory(job, pool, pods);
  if (exclusive && pool.least_gpus > 0)
    pods.request.raise_to({{topology::gpu_resource(), pool.least_gpus}});
  pods.request.set(slots_resource(), exclusive || takes_all_memory ? kJobSlots : 1);
}

}  // namespace tessera::ingest::slurm
