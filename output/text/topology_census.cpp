// SPDX-License-Identifier: Apache-2.0
#include "output/text/topology_census.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "output/text/names.h"
#include "output/text/node_summary.h"
#include "output/text/short_names.h"
#include "solver/search/place.h"
#include "topology/closed_cells.h"
#include "topology/derive.h"

namespace tessera::output {
namespace {

using topology::NodeRecord;
using topology::Symbol;

std::int64_t free_amount(const core::ClusterView& cluster, topology::CellId cell, Symbol resource) {
  const std::int64_t amount = cluster.capacity().amount(topology::Basis::kFree, resource, cell);
  return std::max<std::int64_t>(0, amount);
}

/// The GPUs that a host has when none of them is broken.
std::int64_t built_gpus(const NodeRecord& node) {
  return std::max(node.capacity.get(topology::gpu_resource()),
                  node.allocatable.get(topology::gpu_resource()));
}

/// Pods of the shape that fit into what is free on the cell.
std::int64_t room_on(const core::ClusterView& cluster, topology::CellId cell, const Shape& shape) {
  std::int64_t room = INT64_MAX;
  for (const topology::Amount& amount : solver::pod_amounts(shape.request)) {
    if (amount.value <= 0) continue;
    room = std::min(room, free_amount(cluster, cell, amount.resource) / amount.value);
  }
  return room;
}

class CensusTaker {
 public:
  CensusTaker(const core::ClusterView& cluster, const Shape& shape, const std::string& flavor)
      : cluster_(cluster),
        shape_(shape),
        view_(*cluster.view(flavor)),
        nodes_(cluster.nodes()),
        filter_(shape.filtered ? view_.filter_class(shape.filter) : nullptr) {
    census_.topology = view_.tree().topology();
  }

  Census run() {
    list_hosts();
    make_levels();
    for (std::size_t i = 0; i < census_.hosts.size(); ++i) place_host(i);
    for (CensusLevel& level : census_.levels)
      std::sort(level.domains.begin(), level.domains.end(), is_before);
    name_domains();
    return count(std::move(census_));
  }

  Census with_node(Census census, topology::NodeId node) {
    census_ = std::move(census);
    const std::vector<topology::LeftOutNode>& left_out = view_.tree().left_out();
    const auto why = std::partition_point(left_out.begin(), left_out.end(),
                                          [node](const auto& each) { return each.node < node; });
    const bool is_of_flavor = why == left_out.end() || why->node != node ||
                              why->cause != topology::LeftOut::kFlavorLabels;
    census_.host_of.push_back(is_of_flavor ? census_.hosts.size() : SIZE_MAX);
    if (is_of_flavor) {
      clear(census_.hosts.emplace_back(Host{node}));
      insert_last_host();
    }
    return std::move(census_);
  }

  Census count(Census census) {
    census_ = std::move(census);
    count_devices();
    for (std::uint32_t leaf = 0; leaf < view_.tree().leaf_count(); ++leaf)
      deal(topology::LeafId{leaf});
    for (CensusLevel& level : census_.levels) {
      for (Domain& domain : level.domains) sum_up(domain);
    }
    add_starts();
    return std::move(census_);
  }

  Census count(Census census, std::span<const topology::CellId> cells) {
    census_ = std::move(census);
    for (const topology::CellId cell : cells) {
      if (view_.leaf_of(cell) == UINT32_MAX) continue;
      const topology::LeafId leaf{view_.leaf_of(cell)};
      for (const topology::NodeId node : view_.tree().nodes(leaf)) {
        add_to_domains(host_of(node), -1);
        clear(host_of(node));
      }
      deal(leaf);
      for (const topology::NodeId node : view_.tree().nodes(leaf)) add_to_domains(host_of(node), 1);
    }
    add_starts();
    return std::move(census_);
  }

 private:
  Host& host_of(topology::NodeId node) { return census_.hosts[census_.host_of[index(node)]]; }

  void list_hosts() {
    std::vector<bool> of_flavor(nodes_.size(), true);
    for (const topology::LeftOutNode& node : view_.tree().left_out()) {
      if (node.cause == topology::LeftOut::kFlavorLabels) of_flavor[index(node.node)] = false;
    }
    for (std::uint32_t i = 0; i < nodes_.size(); ++i) {
      if (of_flavor[i]) census_.hosts.push_back({topology::NodeId{i}});
    }
    std::vector<std::string> names(nodes_.size());
    for (const Host& host : census_.hosts)
      names[index(host.node)] = node_name(nodes_[index(host.node)], HostNames::kHostnameLabel);
    std::sort(census_.hosts.begin(), census_.hosts.end(), [&](const Host& a, const Host& b) {
      const int order = names[index(a.node)].compare(names[index(b.node)]);
      return order != 0 ? order < 0
                        : nodes_[index(a.node)].name.view() < nodes_[index(b.node)].name.view();
    });
    census_.host_of.assign(nodes_.size(), SIZE_MAX);
    for (std::size_t i = 0; i < census_.hosts.size(); ++i)
      census_.host_of[index(census_.hosts[i].node)] = i;
  }

  void count_devices() {
    const bool gpus = std::any_of(nodes_.begin(), nodes_.end(), [](const NodeRecord& node) {
      return node.allocatable.get(topology::gpu_resource()) > 0;
    });
    census_.device = gpus ? topology::gpu_resource() : topology::pods_resource();
    for (Host& host : census_.hosts) clear(host);
  }

  void clear(Host& host) const {
    const std::int64_t devices = nodes_[index(host.node)].allocatable.get(census_.device);
    host = {.node = host.node, .devices = std::max<std::int64_t>(0, devices)};
  }

  /// Gives the hosts of the leaf what is free on the leaf.
  void deal(topology::LeafId leaf) {
    if (!view_.tree().shown(leaf)) return count_draining(leaf);
    const topology::CellId cell = view_.cells()[index(leaf)];
    std::int64_t free = free_amount(cluster_, cell, census_.device);
    const bool is_excluded = filter_ != nullptr && filter_->verdict[index(leaf)] != 0;
    std::int64_t room = is_excluded ? 0 : room_on(cluster_, cell, shape_.own ? Shape{} : shape_);
    const auto leaf_nodes = view_.tree().nodes(leaf);
    for (const topology::NodeId node : leaf_nodes) {
      if (!nodes_[index(node)].usable()) continue;
      Host& host = host_of(node);
      host.in_tree = true;
      host.free = std::min(free, host.devices);
      free -= host.free;
      host.room = leaf_nodes.size() == 1 ? room : std::min<std::int64_t>(room, 1);
      if (shape_.own) {
        const std::int64_t built = built_gpus(nodes_[index(node)]);
        host.room = built > 0 && host.free >= built ? std::min<std::int64_t>(room, 1) : 0;
      }
      room -= host.room;
    }
  }

  /// A live tree keeps an unusable node as a hidden leaf.
  void count_draining(topology::LeafId leaf) {
    for (const topology::NodeId node : view_.tree().nodes(leaf)) {
      if (!nodes_[index(node)].ready || census_.host_of[index(node)] == SIZE_MAX) continue;
      Host& host = host_of(node);
      const std::int64_t free = free_amount(cluster_, view_.cells()[index(leaf)], census_.device);
      host.draining = host.devices - std::min(free, host.devices);
    }
  }

  void make_levels() {
    const std::vector<topology::TopologyLevel>& levels = census_.topology.levels;
    const std::size_t shown = levels.size() - (census_.topology.host_level() ? 1 : 0);
    for (std::size_t i = 0; i < shown; ++i) {
      census_.levels.push_back(
          {level_name(census_.topology, static_cast<int>(i)), levels[i].label.str(), {}});
    }
    census_.rack_level =
        static_cast<std::size_t>(std::max(0, topology::rack_level(census_.topology)));
    if (shown == 0) census_.levels.push_back({"cluster", "", {}});
    positions_.resize(census_.levels.size());
  }

  bool is_flat() const { return census_.levels[0].label.empty(); }
  const NodeRecord& node_at(std::size_t position) const {
    return nodes_[index(census_.hosts[position].node)];
  }

  /// Calls `visit` with the level and the path of each domain of a node, down to the first level
  /// whose label it lacks.
  void for_each_domain(const NodeRecord& node, const auto& visit) const {
    std::vector<Symbol> path;
    if (is_flat()) return visit(0, path);
    for (std::size_t level = 0; level < census_.levels.size(); ++level) {
      const auto value = census_.topology.value(node, level);
      if (!value) return;
      path.push_back(*value);
      visit(level, path);
    }
  }

  /// The levels are not sorted yet.
  void place_host(std::size_t position) {
    if (census_.topology.first_missing(node_at(position)) >= 0) census_.outside.push_back(position);
    for_each_domain(node_at(position), [&](std::size_t level, const std::vector<Symbol>& path) {
      std::vector<Domain>& domains = census_.levels[level].domains;
      std::vector<std::string> key;
      key.reserve(path.size());
      for (const Symbol value : path) key.push_back(value.str());
      const auto [at, added] = positions_[level].try_emplace(std::move(key), domains.size());
      if (added) domains.emplace_back().path = path;
      domains[at->second].hosts.push_back(position);
    });
  }

  /// Returns the domain with that path in a sorted level, or the one before which it belongs.
  std::vector<Domain>::iterator find_domain(std::size_t level, const std::vector<Symbol>& path) {
    Domain wanted;
    wanted.path = path;
    std::vector<Domain>& domains = census_.levels[level].domains;
    return std::lower_bound(domains.begin(), domains.end(), wanted, is_before);
  }

  void insert_last_host() {
    const std::size_t position = census_.hosts.size() - 1;
    const auto order = [&](std::size_t each) {
      return std::pair(node_name(node_at(each), HostNames::kHostnameLabel),
                       node_at(each).name.view());
    };
    const auto insert_into = [&](std::vector<std::size_t>& hosts) {
      const auto is_earlier = [&](std::size_t each) { return order(each) < order(position); };
      hosts.insert(std::partition_point(hosts.begin(), hosts.end(), is_earlier), position);
    };
    if (census_.topology.first_missing(node_at(position)) >= 0) insert_into(census_.outside);
    bool changes_names = false;
    for_each_domain(node_at(position), [&](std::size_t level, const std::vector<Symbol>& path) {
      std::vector<Domain>& domains = census_.levels[level].domains;
      auto domain = find_domain(level, path);
      if (domain == domains.end() || domain->path != path) {
        domain = domains.emplace(domain);
        domain->path = path;
      }
      const std::string name = domain->hosts.empty() ? "" : own_name(level, *domain);
      insert_into(domain->hosts);
      changes_names = changes_names || name != own_name(level, *domain);
    });
    if (changes_names) name_domains();
  }

  void sum_up(Domain& domain) const {
    domain.usable = domain.devices = domain.free = domain.whole = 0;
    for (const std::size_t position : domain.hosts) add(census_.hosts[position], 1, domain);
  }

  static void add(const Host& host, int sign, Domain& domain) {
    domain.devices += sign * host.draining;
    if (!host.in_tree) return;
    domain.usable += sign;
    domain.devices += sign * host.devices;
    domain.free += sign * host.free;
    if (host.room > 0) domain.whole += sign;
  }

  void add_to_domains(const Host& host, int sign) {
    for_each_domain(nodes_[index(host.node)], [&](std::size_t level, const auto& path) {
      add(host, sign, *find_domain(level, path));
    });
  }

  /// The first host may have a label with the name. Other domains may have the same name.
  std::string own_name(std::size_t level, const Domain& domain) const {
    if (is_flat()) return "(all)";
    const std::string& display = census_.topology.levels[level].display;
    if (!display.empty()) {
      if (auto shown = node_at(domain.hosts[0]).labels.find(Symbol(display))) return shown->str();
    }
    return domain.path.back().empty() ? "(none)" : domain.path.back().str();
  }

  void name_domains() {
    for (std::size_t level = 0; level < census_.levels.size(); ++level) {
      for (Domain& domain : census_.levels[level].domains) domain.name = own_name(level, domain);
      if (level > 0) tell_apart(level);
      abbreviate(census_.levels[level]);
    }
  }

  static bool is_before(const Domain& a, const Domain& b) {
    return std::lexicographical_compare(a.path.begin(), a.path.end(), b.path.begin(), b.path.end(),
                                        topology::ByText());
  }

  /// Domains of one name get the name of the domain above before theirs: "east/rack-1".
  void tell_apart(std::size_t level) {
    std::map<std::string, int> times;
    for (const Domain& domain : census_.levels[level].domains) ++times[domain.name];
    // Both levels are in path order.
    auto above = census_.levels[level - 1].domains.begin();
    for (Domain& domain : census_.levels[level].domains) {
      while (!std::equal(above->path.begin(), above->path.end(), domain.path.begin())) ++above;
      if (times[domain.name] > 1) domain.name = above->name + "/" + domain.name;
    }
  }

  static void abbreviate(CensusLevel& level) {
    std::vector<std::string_view> names;
    names.reserve(level.domains.size());
    for (const Domain& domain : level.domains) names.emplace_back(domain.name);
    const std::vector<std::string> shortened = short_names(names);
    for (std::size_t i = 0; i < names.size(); ++i) {
      const bool is_path = names[i].find('/') != std::string_view::npos;
      level.domains[i].short_name = is_path ? level.domains[i].name : shortened[i];
    }
  }

  /// A segment starts inside one rack; levels above sum up.
  void add_starts() {
    for (Domain& domain : census_.levels[census_.rack_level].domains) {
      for (std::size_t i = 0; i < kSegments.size(); ++i) {
        domain.starts[i] = domain.whole / kSegments[i];
      }
    }
    for (std::size_t level = census_.rack_level; level > 0; --level) {
      for (Domain& domain : census_.levels[level - 1].domains) domain.starts = {};
      // Both levels are in path order.
      auto above = census_.levels[level - 1].domains.begin();
      for (const Domain& part : census_.levels[level].domains) {
        while (!std::equal(above->path.begin(), above->path.end(), part.path.begin())) ++above;
        for (std::size_t i = 0; i < kSegments.size(); ++i) above->starts[i] += part.starts[i];
      }
    }
  }

  const core::ClusterView& cluster_;
  const Shape& shape_;
  const solver::FlavorView& view_;
  const std::span<const NodeRecord> nodes_;
  const std::shared_ptr<const solver::FilterClass> filter_;
  Census census_;
  std::vector<std::map<std::vector<std::string>, std::size_t>> positions_;  // by level, by path
};

/// Label pairs of a flavor in text order. Flavors with equal pairs see the same nodes.
std::vector<std::pair<std::string, std::string>> labels_of(
    std::span<const core::FlavorRecord> flavors, const std::string& flavor) {
  std::vector<std::pair<std::string, std::string>> labels;
  for (const core::FlavorRecord& record : flavors) {
    if (record.name != flavor) continue;
    for (const auto& [key, value] : record.node_labels) labels.emplace_back(key.str(), value.str());
  }
  std::sort(labels.begin(), labels.end());
  return labels;
}

std::string holding_queue(const core::ClusterView& cluster, const core::Workload& workload) {
  if (!workload.status.admission) return workload.queue;
  const std::string& name = workload.status.admission->cluster_queue;
  const core::ClusterQueueRecord* queue = cluster.cluster_queue(name);
  return queue != nullptr && queue->shares_by_use ? workload.namespace_name + "/" + workload.queue
                                                  : name;
}

}  // namespace

Shape own_shape(std::span<const NodeRecord> nodes) {
  std::set<std::int64_t> sizes;
  for (const NodeRecord& node : nodes) {
    if (const std::int64_t gpus = built_gpus(node); gpus > 0) sizes.insert(gpus);
  }
  Shape shape;
  shape.own = !sizes.empty();
  if (sizes.size() == 1) shape.request.set(topology::gpu_resource(), *sizes.begin());
  return shape;
}

std::string shape_text(const Shape& shape) {
  std::string out;
  for (const topology::Amount& amount : shape.request) {
    out += (out.empty() ? "" : ",") + amount.resource.str() + "=" +
           topology::amount_text(amount.resource.view(), amount.value);
  }
  if (!out.empty()) return out;
  return shape.own ? "all " + topology::gpu_resource().str() + " of a host" : "pods=1";
}

std::vector<Census> take_census(const core::ClusterView& cluster, const Shape& shape) {
  using Key = std::pair<std::string, std::vector<std::pair<std::string, std::string>>>;
  std::map<Key, std::vector<std::string>> shared;
  for (const std::string& flavor : cluster.topology_flavors()) {
    const std::string& name = cluster.view(flavor)->tree().topology().name;
    shared[{name, labels_of(cluster.flavors(), flavor)}].push_back(flavor);
  }
  std::vector<Census> censuses;
  for (const auto& [key, flavors] : shared) {
    censuses.push_back(CensusTaker(cluster, shape, flavors.front()).run());
    censuses.back().flavors = flavors;
  }
  return censuses;
}

void add_host(const core::ClusterView& cluster, const Shape& shape, topology::NodeId node,
              Census& census) {
  CensusTaker taker(cluster, shape, census.flavors.front());
  census = taker.with_node(std::move(census), node);
}

bool keeps_place(const core::ClusterView& cluster, const Census& census, const NodeRecord& before,
                 const NodeRecord& after) {
  const auto keeps = [&](std::string_view label) {
    return before.labels.find(Symbol(label)) == after.labels.find(Symbol(label));
  };
  for (std::size_t level = 0; level < census.topology.levels.size(); ++level) {
    if (census.topology.value(before, level) != census.topology.value(after, level) ||
        !keeps(census.topology.levels[level].display))
      return false;
  }
  const auto labels = labels_of(cluster.flavors(), census.flavors.front());
  return before.hostname() == after.hostname() &&
         std::all_of(labels.begin(), labels.end(),
                     [&](const auto& each) { return keeps(each.first); });
}

void recount(const core::ClusterView& cluster, const Shape& shape, Census& census) {
  CensusTaker taker(cluster, shape, census.flavors.front());
  census = taker.count(std::move(census));
}

void recount(const core::ClusterView& cluster, const Shape& shape,
             std::span<const topology::CellId> cells, Census& census) {
  CensusTaker taker(cluster, shape, census.flavors.front());
  census = taker.count(std::move(census), cells);
}

std::vector<HostUse> host_uses(const core::ClusterView& cluster) {
  using enum HostUse::Health;
  const topology::CellMap& cells = cluster.capacity().cells();
  std::vector<HostUse> uses(cluster.nodes().size());
  for (const core::ReservedHosts& each : cluster.reserved()) {
    for (const topology::CellId cell : each.cells) {
      for (const topology::NodeId node : cells.nodes(cell))
        uses[index(node)].hold = HostUse::Hold::kReserved;
    }
  }
  for (std::uint32_t n = 0; n < uses.size(); ++n) {
    const NodeRecord& node = cluster.nodes()[n];
    uses[n].health = !node.ready          ? kDown
                     : node.unschedulable ? kCordoned
                     : is_degraded(node)  ? kDegraded
                                          : kHealthy;
    for (const topology::CellId cell : cells.cells_of_node(topology::NodeId{n})) {
      const topology::Closure why = topology::closure_of(cluster.capacity(), cell);
      if (why == topology::Closure::kOpen) continue;
      uses[n].hold =
          why == topology::Closure::kSpare ? HostUse::Hold::kSpare : HostUse::Hold::kExclusive;
      break;
    }
  }
  std::size_t last = HostUse::kNobody;
  topology::Symbol queue;
  for (const core::Holding& holding : cluster.holdings()) {
    if (std::exchange(last, holding.workload) != holding.workload)
      queue = topology::Symbol(holding_queue(cluster, cluster.workload(last)));
    for (const topology::NodeId node : cells.nodes(holding.cell)) {
      HostUse& use = uses[index(node)];
      const bool is_first = use.workload == HostUse::kNobody;
      if (!is_first && use.sharers.empty() && use.workload != holding.workload)
        use.sharers.push_back(use.workload);
      if (!use.sharers.empty() && !std::ranges::contains(use.sharers, holding.workload))
        use.sharers.push_back(holding.workload);
      // A shared host counts for one queue, which must not depend on the order of the holdings.
      if (is_first || queue.view() < use.queue.view()) {
        use.workload = holding.workload;
        use.queue = queue;
      }
    }
  }
  return uses;
}

}  // namespace tessera::output
