// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/machines.h"

#include <algorithm>
#include <set>
#include <utility>

#include "ingest/fields/field_text.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

void mark(topology::NodeRecord& node, Symbol label) {
  static const Symbol kTrue("true");
  node.labels.set(label, kTrue);
}

/// The least that a source says: only some take off what is set aside for the system.
std::optional<std::int64_t> size_of(const Machine& machine,
                                    std::optional<std::int64_t> NodeFacts::*field) {
  const NodeFacts* best = nullptr;
  for (const NodeFacts* each : machine.facts) {
    if (each->*field && (best == nullptr ||
                         std::tie(each->rough, each->*field) < std::tie(best->rough, best->*field)))
      best = each;
  }
  return best == nullptr ? std::nullopt : best->*field;
}

/// Those that a line describes. If nothing describes any node: all that are named.
std::vector<const Hosts*> lists_of_nodes(const Site& site, const std::vector<Layout>& layouts,
                                         const Hosts& instances) {
  std::vector<const Hosts*> lists;
  for (const NodeFacts& facts : site.nodes) {
    if (facts.source != NodeFacts::Source::kDownNodes) lists.push_back(&facts.hosts);
  }
  if (!lists.empty() || !site.context.inventory.nodes.empty()) return lists;
  for (const Layout& layout : layouts) lists.push_back(&layout.hosts);
  for (const auto& each : site.partitions) lists.push_back(&each.second.hosts);
  lists.push_back(&instances);
  return lists;
}

}  // namespace

Machines::Machines(Site& site) : site_(site), nodes_(site.context.inventory.nodes) {
  for (const auto& [name, spec] : site.context.slurm_units)
    site.joins.push_back({{name}, {"", spec, 0}});
  layouts = make_layouts(site);
  add_nodes();
  std::set<std::int64_t> weights;
  for (const Machine& machine : all) {
    describe(machine);
    if (const std::int64_t* weight = machine.get(&NodeFacts::weight)) weights.insert(*weight);
  }
  if (weights.size() > 1) site.warn("not honoured: the Weight of nodes");
  for (const auto& [name, labels] : site.instances) {
    for (const auto& [key, value] : labels) {
      if (find(name) != nullptr && !node(*find(name)).labels.find(key))
        node(*find(name)).labels.set(key, value);
    }
  }
  join_partitions();
  fill_flat_layouts();
  for (Layout& layout : layouts) add_topology(layout);
  std::erase_if(layouts, [](const Layout& each) { return each.member_label.empty(); });
}

const Machine* Machines::find(Symbol name) const {
  const auto found = positions_.find(name);
  return found == positions_.end() ? nullptr : &all[found->second];
}

void Machines::index() {
  std::sort(nodes_.begin(), nodes_.end(),
            [](const auto& a, const auto& b) { return a.name.view() < b.name.view(); });
  positions_.clear();
  all.clear();
  for (const topology::NodeRecord& each : nodes_) {
    all.push_back({each.labels.find(topology::hostname_label()).value_or(each.name), all.size()});
    positions_.emplace(all.back().name, all.back().position);
  }
  for (const Machine& each : all) positions_.emplace(node(each).name, each.position);
  for (const auto& [name, instance] : site_.context.instance_ids) {
    if (const Machine* known = find(name)) positions_.emplace(Symbol(instance), known->position);
  }
}

void Machines::add_nodes() {
  constexpr std::size_t kMostNodes = 1'000'000;
  index();
  Hosts instances, made;
  for (const auto& each : site_.instances) instances.push_back(each.first);
  for (const Hosts* list : lists_of_nodes(site_, layouts, instances)) {
    for (const Symbol name : *list) {
      if (name.view() != "ALL" && !site_.node_sets.contains(name.str()) &&
          positions_.emplace(name, 0).second)
        made.push_back(name);
    }
  }
  if (made.size() > kMostNodes) {
    site_.context.errors.push_back({ErrorCode::kLimit, "Too many: the Slurm files have " +
                                                           std::to_string(made.size()) +
                                                           " nodes; the first 1000000 are read"});
    made.resize(kMostNodes);
  }
  for (const Symbol name : made) nodes_.emplace_back().name = name;
  index();
  for (const Symbol name : made) all[positions_[name]].made = true;
  std::stable_sort(site_.nodes.begin(), site_.nodes.end(),
                   [](const NodeFacts& a, const NodeFacts& b) { return a.source < b.source; });
  for (auto facts = site_.nodes.rbegin(); facts != site_.nodes.rend(); ++facts) {
    for (const Symbol name : facts->hosts) {
      if (find(name) == nullptr) continue;
      all[positions_[name]].name = name;
      all[positions_[name]].facts.push_back(&*facts);
    }
  }
}

void Machines::describe(const Machine& machine) const {
  topology::NodeRecord& own = node(machine);
  const Gres* gres = machine.get(&NodeFacts::gres);
  if (machine.made) {
    const auto cpus = size_of(machine, &NodeFacts::cpus);
    own.ready = true;
    own.labels.set(topology::hostname_label(), own.name);
    if (gres != nullptr) own.allocatable = gres->amounts;
    if (cpus) own.allocatable.set(topology::cpu_resource(), 1000 * *cpus);
    if (const auto bytes = size_of(machine, &NodeFacts::memory))
      own.allocatable.set(memory_resource(), *bytes);
    own.allocatable.set(topology::pods_resource(),
                        !cpus && own.allocatable.empty() ? 1 : kJobSlots);
  } else if (own.labels.find(topology::hostname_label()) != machine.name) {
    own.labels.set(Symbol(kNameLabel), machine.name);
  }
  if (const Amounts* drained = machine.made ? machine.get(&NodeFacts::drained) : nullptr) {
    for (const auto& [resource, amount] : *drained)
      own.allocatable.set(resource,
                          std::max<std::int64_t>(0, own.allocatable.get(resource) - amount));
  }
  own.allocatable.set(slots_resource(), kJobSlots);
  if (const NodeState* state = machine.get(&NodeFacts::state)) {
    own.ready = own.ready && !state->down;
    own.unschedulable = own.unschedulable || state->drained;
    if (state->asleep) mark(own, Symbol(kAsleepLabel));
  }
  if (!site_.version.empty() && !machine.facts.empty())
    own.labels.set(Symbol(kVersionLabel), Symbol(site_.version));
  if (const auto* features = machine.get(&NodeFacts::features)) {
    for (const std::string& feature : *features)
      mark(own, Symbol(label_key(kFeatureLabel, feature)));
  }
  if (gres == nullptr) return;
  for (const std::string& type : gres->types) mark(own, Symbol(label_key(kGresLabel, type)));
}

/// Afterwards a partition lists each of its nodes once.
void Machines::join_partitions() {
  site_.file.clear();
  for (auto& each : site_.partitions) {
    const Symbol label(label_key(kPartitionLabel, each.first));
    const auto join = [&](Symbol name) {
      if (find(name) == nullptr || node(*find(name)).labels.find(label)) return;
      mark(node(*find(name)), label);
      each.second.hosts.push_back(name);
    };
    const auto join_set = [&](const Record& set, bool every) {
      site_.spend({"PartitionName", each.first, 0}, all.size());
      const Symbol feature(label_key(kFeatureLabel, set["feature"].text));
      for (const Machine& machine : all) {
        const bool of_slurm = machine.made || !machine.facts.empty() || site_.nodes.empty();
        if ((every && of_slurm) || node(machine).labels.find(feature)) join(machine.name);
      }
      for (const Symbol name : site_.hosts(set["nodes"])) join(name);
    };
    site_.attempt(0, [&] {
      for (const Symbol name : std::exchange(each.second.hosts, {})) {
        join(name);
        if (name.view() == "ALL") join_set({}, true);
        if (const auto set = site_.node_sets.find(name.str()); set != site_.node_sets.end())
          join_set(set->second, set->second["nodes"].text == "ALL");
      }
    });
  }
}

/// A flat topology has the nodes of the partitions that name it, and those of no other topology.
void Machines::fill_flat_layouts() {
  const auto is_flat = [](const Layout& each) { return each.kind == WrittenLayout::Kind::kFlat; };
  std::vector<bool> placed(all.size());
  std::vector<std::string> names;
  for (Layout& layout : layouts) {
    names.push_back(layout.name);
    for (const auto& [name, partition] : site_.partitions) {
      if (is_flat(layout) && (partition.topology.empty() ? &layout == layouts.data()
                                                         : partition.topology == layout.name))
        layout.hosts.insert(layout.hosts.end(), partition.hosts.begin(), partition.hosts.end());
    }
    for (const Symbol host : layout.hosts) {
      if (find(host) != nullptr) placed[find(host)->position] = true;
    }
  }
  for (const auto& [name, partition] : site_.partitions) {
    if (!partition.topology.empty() && partition.topology != "default" &&
        std::find(names.begin(), names.end(), partition.topology) == names.end())
      site_.warn("partition " + name + " names topology " + ingest::in_quotes(partition.topology) +
                 ", which is not in the input" + did_you_mean(partition.topology, names));
  }
  Hosts outside;
  for (const Machine& machine : all) {
    if (machine.made && !placed[machine.position]) outside.push_back(machine.name);
  }
  if (outside.empty()) return;
  if (!layouts.empty() && !is_flat(layouts[0]))
    site_.warn_of(outside, "node is", "nodes are",
                  " in no topology, and left out of partitions that have one");
  auto flat = std::find_if(layouts.begin(), layouts.end(), is_flat);
  if (flat == layouts.end()) flat = layouts.insert(flat, {"flat"});
  flat->hosts.insert(flat->hosts.end(), outside.begin(), outside.end());
}

void Machines::add_topology(Layout& layout) {
  std::vector<topology::TopologySpec>& known = site_.context.inventory.topologies;
  while (std::any_of(known.begin(), known.end(),
                     [&](const auto& each) { return each.name == layout.name; }))
    layout.name += "-slurm";
  const std::string prefix(topology::kSlurmLevel);
  topology::TopologySpec spec{layout.name, {}, topology::UnlabelledNodes::kUnconstrainedOnly};
  for (Layout::Level& level : layout.levels) {
    const auto has_word = [&](const Layout& other) {
      return std::any_of(other.levels.begin(), other.levels.end(),
                         [&](const Layout::Level& each) { return each.word == level.word; });
    };
    if (level.label.empty())
      level.label = Symbol(label_key(prefix, std::any_of(layouts.data(), &layout, has_word)
                                                 ? layout.name + "." + level.word
                                                 : level.word));
    spec.levels.push_back({level.label, level.alias, "", level.spares});
  }
  spec.levels.push_back({topology::hostname_label(), "host", ""});
  const Symbol member(label_key("slurm.member/", layout.name));
  Hosts unknown;
  for (std::size_t h = 0; h < layout.hosts.size(); ++h) {
    const Machine* machine = find(layout.hosts[h]);
    if (machine == nullptr) {
      unknown.push_back(layout.hosts[h]);
      continue;
    }
    mark(node(*machine), layout.member_label = member);
    for (const Layout::Level& level : layout.levels)
      node(*machine).labels.set(level.label, level.values[h]);
  }
  site_.warn_of(unknown, "node", "nodes",
                " of topology " + layout.name + " left out, since no list of nodes has " +
                    (unknown.size() == 1 ? "it" : "them"));
  if (!layout.member_label.empty()) known.push_back(std::move(spec));
}

}  // namespace tessera::ingest::slurm
