// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/job_workloads.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "ingest/fields/shown_names.h"
#include "ingest/slurm/job_gang.h"
#include "ingest/slurm/usage.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

constexpr std::int64_t kMostNodesOfJob = 65'536;  // a range of a host list has no more
constexpr const char* kTokenPrefix = "slurm/once-";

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
  const topology::TopologyLevel& rack = *(spec.levels.end() - (spec.host_level() ? 2 : 1));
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

void check_limits(const Job& job, const std::string& name, const Partition& partition,
                  std::int64_t nodes) {
  const std::int64_t most =
      std::min(job.of_history ? kMostNodesOfJob : partition.max_nodes.value_or(kMostNodesOfJob),
               kMostNodesOfJob);
  if (nodes > most)
    Field{"--nodes", std::to_string(nodes), 0}.refuse(
        "a job of partition " + name + " has at most " + counted(most, "node", "nodes"));
  if (!job.of_history && partition.max_seconds && job.seconds > partition.max_seconds)
    Field{"--time", std::to_string(divided_up(*job.seconds, 60)), 0}.refuse(
        "partition " + name + " allows " +
        counted(*partition.max_seconds / 60, "minute", "minutes"));
  if (job.tasks_per_node > 0 && job.tasks > job.tasks_per_node * nodes)
    Field{"--ntasks", std::to_string(job.tasks), 0}.refuse(
        "is more than --nodes times --ntasks-per-node");
}

}  // namespace

JobWorkloads::JobWorkloads(Site& site, const Machines& machines)
    : site_(site), machines_(machines), filters_(site, machines) {
  if (machines.layouts.empty()) of_labels_ = layout_of_labels(site.context.inventory);
}

JobWorkloads::Pool JobWorkloads::make_pool(const std::string& name,
                                           const Partition& partition) const {
  Pool pool{name, &partition, &of_labels_,
            !site_.partitions.contains(name) || partition.hosts.size() == machines_.all.size()};
  site_.spend({"--partition", name, 0}, pool.is_everything ? machines_.all.size() : 0);
  std::vector<const topology::NodeRecord*> nodes;
  for (std::size_t i = 0; i < (pool.is_everything ? machines_.all.size() : partition.hosts.size());
       ++i)
    nodes.push_back(&machines_.node(pool.is_everything ? machines_.all[i]
                                                       : *machines_.find(partition.hosts[i])));
  // The one that it names, else the first with some of its nodes. Without a line for the
  // partition, a topology of its name is taken to be its own.
  const std::string& named = site_.partitions.contains(name) ? partition.topology : name;
  for (const Layout& layout : machines_.layouts) {
    const auto is_member = [&](const topology::NodeRecord* node) {
      return node->labels.find(layout.member_label);
    };
    if (layout.name == named ||
        (pool.layout == &of_labels_ && std::any_of(nodes.begin(), nodes.end(), is_member)))
      pool.layout = &layout;
  }
  if (pool.layout == &of_labels_ && !machines_.layouts.empty())
    pool.layout = machines_.layouts.data();
  std::optional<std::int64_t> least;
  for (const topology::NodeRecord* node : nodes) {
    if (pool.layout != &of_labels_ && !node->labels.find(pool.layout->member_label)) continue;
    pool.largest.raise_to(node->allocatable);
    pool.tainted = pool.tainted || !node->taints.empty();
    least = std::min(least.value_or(INT64_MAX), node->allocatable.get(topology::gpu_resource()));
  }
  pool.least_gpus = least.value_or(0);
  return pool;
}

const JobWorkloads::Pool& JobWorkloads::pool_of(Job& job) {
  static const Partition kUnknown;
  std::string name = job.partition.substr(0, job.partition.find(','));
  if (name != job.partition) job.not_honoured.push_back("other partitions than " + name);
  if (const auto known = pools_.find(name); known != pools_.end()) return known->second;
  const std::string asked = name;
  std::vector<std::string> names;
  for (const auto& [own, partition] : site_.partitions) {
    names.push_back(own);
    if (asked.empty() && (partition.is_default || site_.partitions.size() == 1)) name = own;
  }
  const auto found = site_.partitions.find(name);
  if (found == site_.partitions.end() && !name.empty() && !names.empty() && !job.of_history)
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

Amounts JobWorkloads::share_of(const Job& job, const Pool& pool, std::int64_t nodes) const {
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
  share.raise_to(job.per_gpu.times(share.get(topology::gpu_resource())));
  share.raise_to({{cpu, 1000}});
  if (share.find(memory_resource()) == nullptr) {
    const Partition& partition = *pool.partition;
    const bool own = partition.memory_per_cpu || partition.memory_per_node;
    const auto per_cpu = job.memory_per_cpu > 0 ? job.memory_per_cpu
                         : own                  ? partition.memory_per_cpu
                                                : site_.settings["defmempercpu"].size();
    const auto per_node = own ? partition.memory_per_node : site_.settings["defmempernode"].size();
    share.set(memory_resource(), per_cpu ? topology::saturating_mul(*per_cpu, share.get(cpu) / 1000)
                                         : per_node.value_or(0));
  }
  for (const topology::Amount& amount : Amounts(share)) {
    if (amount.value == 0) share.erase(amount.resource);
  }
  return share;
}

std::int64_t JobWorkloads::nodes_of(Job& job, const Pool& pool, std::int64_t listed) const {
  if (job.nodes > 0) return job.tasks > 0 ? std::min(job.nodes, job.tasks) : job.nodes;
  if (job.tasks > 0 && job.tasks_per_node > 0)
    return std::max(listed, divided_up(job.tasks, job.tasks_per_node));
  const auto fits = [&](std::int64_t nodes) {
    const Amounts share = share_of(job, pool, nodes);
    return std::all_of(pool.largest.begin(), pool.largest.end(), [&](const topology::Amount& most) {
      return share.get(most.resource) <= most.value;
    });
  };
  std::int64_t low = std::max<std::int64_t>(listed, 1),
               high = job.tasks > 0 ? job.tasks : kMostNodesOfJob;
  if (fits(low) || !fits(high)) return low;
  while (low + 1 < high) (fits((low + high) / 2) ? high : low) = (low + high) / 2;
  job.not_honoured.push_back("uneven shares of nodes (without --nodes it gets " +
                             std::to_string(high) + " equal ones)");
  return high;
}

solver::Gang JobWorkloads::gang_in(Job& job, const Pool& pool) {
  std::vector<topology::AskedText> listed = filters_.hosts_of(job.nodelist);
  solver::PodSet pods;
  pods.name = "main";
  pods.count = nodes_of(job, pool, std::ssize(listed));
  check_limits(job, pool.name, *pool.partition, pods.count);
  pods.filter = filters_.filter_of(job);
  job.exclusive_blocks = job.exclusive_blocks || pool.partition->exclusive_blocks;
  site_.spend(job.nodelist,
              listed.size() * (pods.filter.required ? pods.filter.required->size() : 0));
  if (std::ssize(listed) >= pods.count)
    narrow(pods.filter, topology::LabelOperator::kIn, std::exchange(listed, {}));
  if (job.spread || job.exclusive_blocks)  // each group has a copy of the filter
    site_.spend({"--nodes", std::to_string(pods.count), 0},
                static_cast<std::size_t>(pods.count) * (1 + pods.filter.key().size() / 64));
  if (!pool.is_everything)
    pods.filter.node_selector.emplace_back(label_key(kPartitionLabel, pool.name), "true");
  for (const char* key : {"nvidia.com/gpu", "kubernetes.io/arch"}) {  // Slurm knows no taints
    if (pool.tainted)
      pods.filter.tolerations.push_back(
          {topology::AskedText(key), topology::TolerationOperator::kExists, {}, {}, {}});
  }
  const bool exclusive = job.exclusive || job.exclusive_blocks || pool.partition->exclusive ||
                         site_.settings["selecttype"].text.ends_with("linear");
  pods.request = share_of(job, pool, pods.count);
  if (exclusive && pool.least_gpus > 0)
    pods.request.raise_to({{topology::gpu_resource(), pool.least_gpus}});
  pods.request.set(slots_resource(), exclusive ? kJobSlots : 1);
  largest_.raise_to(pods.request);
  const bool fits_twice =
      std::all_of(pool.largest.begin(), pool.largest.end(), [&](const topology::Amount& most) {
        return pods.request.get(most.resource) <= most.value / 2;
      });
  if (pods.count > 1 && fits_twice && pool.largest.get(topology::pods_resource()) > 1) {
    const Symbol token(kTokenPrefix + std::to_string(dealt_++ % kTokens));
    pods.request.set(token, 1);
    tokens_.set(token, 1);
  }
  if (pool.partition->stopped && !job.of_history)
    job.held_by = "partition " + pool.name + ", which is not up";
  return gang_of(job, *pool.layout, std::move(pods), listed);
}

core::Workload JobWorkloads::workload_of(Job& job) {
  core::Workload workload;
  workload.namespace_name = kNamespace;
  workload.origin = {kApiVersion, std::string(kSlurmJobKind), job.name, ""};
  workload.where = job.where;
  workload.priority = job.priority;
  workload.made = workload.created = job.submitted.value_or(INT64_MIN);
  workload.queue = job.partition;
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
    if (fault.where.line == 0)
      fault.where.line =
          job.lines.contains(fault.where.field) ? job.lines[fault.where.field] : job.where.line;
  }
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    PodResources resources;
    resources.containers.push_back({pods.request, {}});
    workload.templates.push_back(site_.context.pod_resources.number_of(resources));
    workload.quota_requests.push_back(pods.request);
  }
  workload.invalid = std::move(job.invalid);
  workload.not_honoured = std::move(job.not_honoured);
  workload.held_by = job.held_by;
  return workload;
}

void JobWorkloads::expect(const core::Workload& workload) {
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    for (const topology::Amount& amount : pods.request) {
      if (site_.context.node_resources.add(amount.resource))
        (amount.resource.view().starts_with(kTokenPrefix) ? tokens_ : largest_).raise_to({amount});
    }
  }
  dealt_ = tokens_.size();
  Job job;
  if (workload.queue != "default") job.partition = workload.queue;
  site_.file = workload.where.file;
  site_.attempt(workload.where.line, [&] { pool_of(job); });
}

void JobWorkloads::add_queues() const {
  core::Inventory& inventory = site_.context.inventory;
  std::set<std::string> queues, partitions;
  Amounts asked = largest_;
  asked.add(tokens_);
  for (const auto& [name, pool] : pools_) {
    const std::string flavor = flavor_name(*pool.layout);
    if (partitions.insert(pool.name).second)
      inventory.local_queues.push_back({kNamespace, pool.name, flavor});
    if (!queues.insert(flavor).second) continue;
    core::ClusterQueueRecord& queue = inventory.cluster_queues.emplace_back();
    queue.name = flavor;
    queue.namespace_selector.emplace();
    core::ResourceGroup& group = queue.groups.emplace_back(core::ResourceGroup{{}, {{flavor, {}}}});
    for (const topology::Amount& amount : asked) {
      group.covered.push_back(amount.resource);
      group.flavors[0].resources.push_back({amount.resource, topology::kUnlimited, {}, {}});
    }
    inventory.has_queues = true;
  }
}

void JobWorkloads::finish() {
  assume_sizes(site_, machines_, largest_);
  for (const Machine& machine : machines_.all) machines_.node(machine).allocatable.add(tokens_);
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
