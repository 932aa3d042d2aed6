// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/usage.h"

#include <algorithm>
#include <set>
#include <unordered_set>

#include "ingest/objects/job_parts.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

bool is_gres(Symbol resource) {
  return resource == topology::gpu_resource() || resource.view().starts_with(kGresLabel);
}

void add_bound_pod(const Site& site, std::string name, const std::string& job, Symbol node,
                   const Amounts& used) {
  PodObject& pod = site.context.pods.emplace_back();
  pod.header.kind = "Pod";
  pod.record.namespace_name = pod.header.namespace_name = kNamespace;
  pod.record.name = pod.header.name = std::move(name);
  pod.header.owners.push_back(
      {kApiVersion, std::string(kSlurmJobKind), job.empty() ? "unlisted" : job, ""});
  if (!job.empty()) pod.header.annotations.emplace(kWorkloadAnnotation, job);
  pod.record.node = topology::AskedText(node.view());
  pod.record.request = used;
}

/// What the jobs of squeue hold of a node.
struct Held {
  Amounts amounts;
  bool gres_unknown = false, closed = false;
};

/// Nothing: the node does not say.
std::optional<std::int64_t> reported(const Machine& machine, Symbol resource) {
  const std::int64_t *cpus = machine.get(&NodeFacts::used_cpus),
                     *memory = machine.get(&NodeFacts::used_memory);
  const Gres* gres = machine.get(&NodeFacts::used_gres);
  if (resource == topology::cpu_resource() && cpus != nullptr) return 1000 * *cpus;
  if (resource == memory_resource() && memory != nullptr) return *memory;
  if (is_gres(resource) && gres != nullptr) return gres->amounts.get(resource);
  return std::nullopt;
}

/// `guessed`: a node that is partly in use counts as full in some resource.
Amounts beyond_jobs(const Machine& machine, const Amounts& size, const Held& held, bool& guessed) {
  using Load = NodeState::Load;
  const NodeState* state = machine.get(&NodeFacts::state);
  const Load load = held.closed ? Load::kClosed : state == nullptr ? Load::kIdle : state->load;
  Amounts rest;
  for (const auto& [resource, all] : size) {
    const bool cpu = resource == topology::cpu_resource();
    if (!cpu && resource != memory_resource() && !is_gres(resource)) continue;
    const bool by_jobs = !held.amounts.empty() && !(is_gres(resource) && held.gres_unknown);
    std::optional<std::int64_t> used =
        load == Load::kClosed || (cpu && load == Load::kFull) ? all : reported(machine, resource);
    if (!used && !by_jobs && load != Load::kIdle) {
      used = all;
      guessed = guessed || (load == Load::kSome && !state->drained);
    }
    if (used > held.amounts.get(resource)) rest.set(resource, *used - held.amounts.get(resource));
  }
  const std::int64_t slots = (load >= Load::kFull                    ? kJobSlots
                              : load == Load::kSome || !rest.empty() ? 1
                                                                     : 0) -
                             held.amounts.get(slots_resource());
  if (slots > 0 && (!rest.empty() || held.amounts.empty())) rest.set(slots_resource(), slots);
  return rest;
}

/// A job with --exclusive=topo keeps others from the idle nodes of its blocks.
void close_blocks(const Machines& machines, const std::vector<const Machine*>& owned,
                  std::vector<Held>& held) {
  const auto blocks =
      std::find_if(machines.layouts.begin(), machines.layouts.end(),
                   [](const Layout& each) { return each.kind == WrittenLayout::Kind::kBlock; });
  if (owned.empty() || blocks == machines.layouts.end()) return;
  const auto block_of = [&](const Machine& machine) {
    return machines.node(machine).labels.find(blocks->levels.back().label).value_or(Symbol());
  };
  std::unordered_set<Symbol> closed;
  for (const Machine* machine : owned) closed.insert(block_of(*machine));
  closed.erase(Symbol());
  for (const Machine& machine : machines.all)
    held[machine.position].closed =
        held[machine.position].amounts.empty() && closed.contains(block_of(machine));
}

std::vector<Held> add_running_jobs(const Site& site, const Machines& machines) {
  std::vector<Held> held(machines.all.size());
  std::vector<const Machine*> owned;
  Hosts unknown;
  for (const Job& job : site.jobs) {
    for (auto [host, used] : job.running) {
      const Machine* machine = machines.find(host);
      used.set(slots_resource(), job.exclusive ? kJobSlots : 1);
      add_bound_pod(site, job.name + "-" + host.str(), job.name,
                    machine == nullptr ? host : machines.node(*machine).name, used);
      if (machine == nullptr) {
        unknown.push_back(host);
        continue;
      }
      held[machine->position].amounts.add(used);
      if (job.gres_unknown) held[machine->position].gres_unknown = true;
      if (job.exclusive_blocks) owned.push_back(machine);
    }
  }
  if (!unknown.empty() && !machines.all.empty())
    site.warn("jobs run on nodes that are not in the input: " + folded(unknown));
  close_blocks(machines, owned, held);
  return held;
}

}  // namespace

void assume_sizes(const Site& site, const Machines& machines, const Amounts& largest) {
  Hosts guessed;
  std::set<std::string_view> resources;
  for (const Machine& machine : machines.all) {
    Amounts& size = machines.node(machine).allocatable;
    const std::size_t known = size.size();
    for (const auto& [resource, amount] : largest) {
      if (!machine.made || size.find(resource) != nullptr ||
          (is_gres(resource) && machine.get(&NodeFacts::gres) != nullptr))
        continue;
      // Where its GPUs are known, they alone bound what a node takes.
      size.set(resource, is_gres(resource) || size.get(topology::pods_resource()) == 1
                             ? amount
                             : topology::saturating_mul(amount, kJobSlots));
      resources.insert(resource.view());
    }
    if (size.size() > known) guessed.push_back(machine.name);
  }
  site.warn_of(guessed, "node is", "nodes are",
               " taken to have as much " + joined_with_and(resources) +
                   " as the jobs ask for (slurm.conf or scontrol show nodes would tell)");
}

void add_usage(const Site& site, const Machines& machines) {
  const std::vector<Held> held = add_running_jobs(site, machines);
  const bool live = !site.nodes.empty() && site.nodes.back().source >= NodeFacts::Source::kSinfo;
  Hosts full, stateless;
  for (const Machine& machine : machines.all) {
    const topology::NodeRecord& node = machines.node(machine);
    bool guessed = false;
    const Amounts rest = beyond_jobs(machine, node.allocatable, held[machine.position], guessed);
    if (!rest.empty()) add_bound_pod(site, "allocated-" + machine.name.str(), "", node.name, rest);
    if (guessed) full.push_back(machine.name);
    if (live && machine.made && machine.get(&NodeFacts::state) == nullptr)
      stateless.push_back(machine.name);
  }
  site.warn_of(full, "node is partly in use and counts", "nodes are partly in use and count",
               " as full (scontrol -d show nodes or squeue --json would tell how much is)");
  site.warn_of(stateless, "node has no state and is", "nodes have no state and are",
               " taken as idle");
}

}  // namespace tessera::ingest::slurm
