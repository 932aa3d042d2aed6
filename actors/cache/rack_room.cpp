// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/rack_room.h"

#include <algorithm>

#include "topology/nodes/locks.h"
#include "topology/prefetch.h"

namespace tessera::core {
namespace {

using topology::DomainId;

/// From this turn on, so many more pods fit in a domain.
struct RoomGain {
  DomainId domain{};
  LeavingTurn turn = {};
  std::int64_t pods = 0;
};

bool gains_earlier(const RoomGain& a, const RoomGain& b) { return a.turn < b.turn; }

/// The private state of one task. It lays the departures of gangs over the shared capacity, one
/// leaf at a time.
class RackOverlay {
 public:
  RackOverlay(const RoomNeed& need, const RackSource& source, const LeavesAt& leaves_at)
      : need_(need),
        source_(source),
        leaves_at_(leaves_at),
        free_(source.capacity.resources().size()) {}

  /// Returns the gains of a rack in the order of their turns. The first is what fits at once. They
  /// are not rounded to slices.
  const std::vector<RoomGain>& gains(std::uint32_t rack) {
    const topology::DomainTree& tree = need_.view->tree();
    const DomainId domain{tree.level(need_.rack_level).begin + rack};
    const topology::DomainRange leaves = leaves_below(tree, domain);
    gains_.assign(1, {domain, kLeavesAtOnce, 0});
    for (std::uint32_t leaf = leaves.begin; leaf < leaves.end; ++leaf) {
      // The occupants of neighboring leaves lie far apart in memory.
      if (leaf + kAhead < tree.leaf_count())
        topology::prefetch(source_.occupants.on(need_.view->cells()[leaf + kAhead]).data());
      if (need_.filter ? need_.filter->verdict[leaf] == 0 : tree.shown(topology::LeafId{leaf}))
        add_leaf(need_.view->cells()[leaf]);
    }
    std::sort(gains_.begin() + 1, gains_.end(), gains_earlier);
    return gains_;
  }

 private:
  static constexpr std::uint32_t kAhead = 8;

  void add_leaf(topology::CellId cell) {
    const auto& empty = source_.capacity.rows(topology::Basis::kEmpty);
    for (const auto& [row, amount] : need_.per_pod) free_[row] = empty.get(row, index(cell));
    leaving_.clear();
    for (const Occupant& each : source_.occupants.on(cell)) {
      const LeavingTurn turn = leaves_at_(each);
      if (turn == kLeavesAtOnce) continue;
      add(each, -1);
      if (turn != kNeverLeaves) leaving_.emplace_back(turn, &each);
    }
    std::int64_t pods = pods_that_fit();
    gains_[0].pods += pods;
    std::sort(leaving_.begin(), leaving_.end());
    for (const auto& [turn, each] : leaving_) {
      add(*each, 1);
      const std::int64_t before = std::exchange(pods, pods_that_fit());
      if (pods > before) gains_.push_back({gains_[0].domain, turn, pods - before});
    }
  }

  void add(const Occupant& occupant, std::int64_t sign) {
    for (const auto& [row, amount] : occupant.request->rows.entries) {
      free_[row] = topology::saturating_add(free_[row],
                                            topology::saturating_mul(amount, sign * occupant.pods));
    }
  }

  std::int64_t pods_that_fit() const {
    std::int64_t pods = INT32_MAX;  // No gang has more, and sums stay within 64 bits.
    for (const auto& [row, amount] : need_.per_pod) {
      if (free_[row] < amount) return 0;
      if (free_[row] < topology::saturating_mul(amount, pods)) pods = free_[row] / amount;
    }
    return pods;
  }

  const RoomNeed& need_;
  const RackSource& source_;
  const LeavesAt& leaves_at_;
  std::vector<std::int64_t> free_;  // By row. Only the rows of the need have a meaning.
  std::vector<std::pair<LeavingTurn, const Occupant*>> leaving_;
  std::vector<RoomGain> gains_;
};

constexpr std::size_t kRackTasks = 32;

/// Divides [0, racks) into at most kRackTasks runs, and calls `task(number, begin, end)` for each.
template <class Task>
void in_rack_tasks(const RoomNeed& need, const RackSource& source, std::size_t racks, Task task) {
  // A second thread pays from about 1 ms of work, which is half the leaves of a count of the index.
  constexpr std::size_t kWeight = 2;
  const topology::DomainTree& tree = need.view->tree();
  const std::size_t leaves =
      racks * tree.leaf_count() / std::max(1U, tree.level(need.rack_level).size());
  if (racks < 2 || !source.workers.worth_it(static_cast<std::uint32_t>(kWeight * leaves)))
    return task(0, 0, racks);
  const std::size_t tasks = std::min(racks, kRackTasks);
  source.workers.run(static_cast<std::uint32_t>(tasks), [&](std::size_t number) {
    task(number, racks * number / tasks, racks * (number + 1) / tasks);
  });
}

/// Adds the gains of whole slices, until the rack alone has enough.
void add_slices(const RoomNeed& need, std::span<const RoomGain> of_rack,
                std::vector<RoomGain>& out) {
  const DomainId domain =
      need.level ? need.view->tree().ancestor(of_rack[0].domain, *need.level) : DomainId{};
  const bool is_alone = need.level == need.rack_level;
  std::int64_t pods = 0, counted = 0;
  for (const RoomGain& each : of_rack) {
    pods += each.pods;
    const std::int64_t whole = pods - pods % need.slice;
    if (whole == counted || (is_alone && whole < need.pods)) continue;
    out.push_back({domain, each.turn, whole - std::exchange(counted, whole)});
    if (whole >= need.pods) return;
  }
}

}  // namespace

std::pair<std::optional<topology::Symbol>, std::string_view> required_level(
    const solver::Gang& gang, std::size_t pod_set) {
  if (!gang.is_tree()) return {gang.pod_sets[pod_set].topology.required, {}};
  std::size_t g = 0;
  while (pod_set < gang.groups[g].pods_begin || pod_set >= gang.groups[g].pods_end) ++g;
  while (g > 0 && !gang.groups[g].topology.required) g = gang.groups[g].parent;
  return {gang.groups[g].topology.required, gang.groups[g].topology.topology};
}

std::optional<RoomNeed> room_need(const solver::Gang& gang, std::size_t pod_set, std::int64_t pods,
                                  const solver::FlavorView& view,
                                  const topology::Capacity& capacity) {
  if (capacity.cells().any_observers()) return std::nullopt;
  const solver::PodSet& own = gang.pod_sets[pod_set];
  const topology::TopologySpec& topology = view.tree().topology();
  const int last = view.tree().leaf_level();
  RoomNeed need{.view = &view, .rack_level = topology.host_level() && last > 0 ? last - 1 : last};
  // A leader may go by the filter of its workers.
  if (own.unit.empty() || own.count > 1) need.filter = view.filter_class_of(own);
  for (const topology::Amount& amount : own.request) {
    const int row = capacity.row(amount.resource);
    if (row >= 0 && amount.value > 0 && amount.resource != topology::pods_resource() &&
        !topology::is_lock(amount.resource))
      need.per_pod.emplace_back(row, amount.value);
  }
  const auto [required, of_topology] = required_level(gang, pod_set);
  if (required && (of_topology.empty() || of_topology == topology.name)) {
    if (const auto level = topology.find_level(required->view()))
      need.level = std::min(*level, need.rack_level);
  }
  need.pods = pods;
  if (const auto& layers = own.topology.layers; !layers.empty() && layers[0].size > 0) {
    need.pods -= pods % layers[0].size;
    if (!gang.is_tree() && topology.find_level(layers[0].level.view()) == need.rack_level)
      need.slice = layers[0].size;
  }
  if (need.per_pod.empty() || need.pods <= 0) return std::nullopt;
  return need;
}

topology::DomainRange leaves_below(const topology::DomainTree& tree, DomainId domain) {
  const topology::DomainRange run = domains_below(tree, domain, tree.leaf_level());
  const std::uint32_t first = tree.level(tree.leaf_level()).begin;
  return run.size() == 0 ? run : topology::DomainRange{run.begin - first, run.end - first};
}

void count_racks(const RoomNeed& need, const RackSource& source, const LeavesAt& leaves_at,
                 std::span<const std::uint32_t> racks, std::span<std::int64_t> pods) {
  in_rack_tasks(need, source, racks.size(), [&](std::size_t, std::size_t begin, std::size_t end) {
    RackOverlay overlay(need, source, leaves_at);
    for (const std::uint32_t rack : racks.subspan(begin, end - begin)) {
      const std::int64_t fit = overlay.gains(rack)[0].pods;
      pods[rack] = fit - fit % need.slice;
    }
  });
}

std::vector<FirstRoom> first_rooms(const RoomNeed& need, const RackSource& source,
                                   const LeavesAt& leaves_at) {
  std::vector<std::vector<RoomGain>> by_task(kRackTasks);
  in_rack_tasks(need, source, need.view->tree().level(need.rack_level).size(),
                [&](std::size_t number, std::size_t begin, std::size_t end) {
                  RackOverlay overlay(need, source, leaves_at);
                  std::vector<RoomGain> own;
                  for (auto rack = static_cast<std::uint32_t>(begin); rack < end; ++rack)
                    add_slices(need, overlay.gains(rack), own);
                  by_task[number] = std::move(own);
                });
  std::vector<RoomGain> gains;
  for (const auto& each : by_task) gains.insert(gains.end(), each.begin(), each.end());
  std::vector<FirstRoom> rooms;
  // The racks of one domain are neighbors.
  for (auto begin = gains.begin(), end = begin; begin != gains.end(); begin = end) {
    end = std::find_if(begin, gains.end(),
                       [&](const RoomGain& each) { return each.domain != begin->domain; });
    std::sort(begin, end, gains_earlier);
    std::int64_t pods = 0;
    const auto enough = std::find_if(
        begin, end, [&](const RoomGain& each) { return (pods += each.pods) >= need.pods; });
    if (enough != end) rooms.push_back({enough->turn, enough->domain});
  }
  std::sort(rooms.begin(), rooms.end());
  return rooms;
}

}  // namespace tessera::core
