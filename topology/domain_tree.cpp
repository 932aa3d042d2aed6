// SPDX-License-Identifier: Apache-2.0
#include "topology/domain_tree.h"

#include <algorithm>
#include <numeric>
#include <string_view>
#include <unordered_set>

#include "topology/text/text_order.h"

namespace tessera::topology {
namespace {

constexpr std::uint32_t kNoParent = UINT32_MAX;

bool is_region_or_zone(Symbol label) {
  static const Symbol kRegionLabel("topology.kubernetes.io/region");
  static const Symbol kZoneLabel("topology.kubernetes.io/zone");
  return label == kRegionLabel || label == kZoneLabel;
}

constexpr std::uint32_t kNoIndex = UINT32_MAX;

bool carries(const Labels& labels, const std::vector<std::pair<Symbol, Symbol>>& wanted) {
  return std::all_of(wanted.begin(), wanted.end(),
                     [&](const auto& pair) { return labels.find(pair.first) == pair.second; });
}

/// For each entry of a column: the rank of its text among the distinct texts, in byte order.
struct Ranks {
  std::vector<std::uint32_t> rank;
  std::uint32_t distinct = 0;
};

/// Indexes of distinct texts in byte order.
std::vector<std::uint32_t> sorted_indexes(const std::vector<std::string_view>& texts) {
  struct Entry {
    std::uint64_t head;
    std::uint32_t index;
  };
  std::string_view prefix = texts.empty() ? std::string_view() : texts.front();
  for (const std::string_view text : texts) prefix = common_prefix(prefix, text);
  std::vector<Entry> entries;
  entries.reserve(texts.size());
  for (std::uint32_t i = 0; i < texts.size(); ++i) {
    entries.push_back({text_head(texts[i], prefix.size()), i});
  }
  std::sort(entries.begin(), entries.end(), [&](const Entry& a, const Entry& b) {
    return a.head != b.head ? a.head < b.head : texts[a.index] < texts[b.index];
  });
  std::vector<std::uint32_t> sorted;
  sorted.reserve(entries.size());
  for (const Entry& entry : entries) sorted.push_back(entry.index);
  return sorted;
}

Ranks rank_by_text(const std::vector<Symbol>& column) {
  Ranks ranks;
  if (column.empty()) return ranks;
  const auto by_id = [](Symbol a, Symbol b) { return a.id() < b.id(); };
  const auto [low, high] = std::minmax_element(column.begin(), column.end(), by_id);
  const std::uint32_t first_id = low->id();
  // Ids are dense in the process, so a table by id is smaller and faster than a hash map.
  std::vector<std::uint32_t> seen(high->id() - first_id + std::size_t{1}, kNoIndex);
  std::vector<std::string_view> texts;
  ranks.rank.reserve(column.size());
  for (const Symbol value : column) {
    std::uint32_t& slot = seen[value.id() - first_id];
    if (slot == kNoIndex) {
      slot = static_cast<std::uint32_t>(texts.size());
      texts.push_back(value.view());
    }
    ranks.rank.push_back(slot);
  }
  const std::vector<std::uint32_t> sorted = sorted_indexes(texts);
  std::vector<std::uint32_t> rank_of(sorted.size());
  for (std::uint32_t r = 0; r < sorted.size(); ++r) rank_of[sorted[r]] = r;
  for (std::uint32_t& rank : ranks.rank) rank = rank_of[rank];
  ranks.distinct = static_cast<std::uint32_t>(sorted.size());
  return ranks;
}

/// Reorders `order` by rank, keeping the order of equal ranks.
void stable_sort_by_rank(const Ranks& ranks, std::vector<std::uint32_t>& order) {
  std::vector<std::uint32_t> next(ranks.distinct + std::size_t{1}, 0);
  for (const std::uint32_t rank : ranks.rank) ++next[rank + 1];
  std::partial_sum(next.begin(), next.end(), next.begin());
  std::vector<std::uint32_t> sorted(order.size());
  for (const std::uint32_t entry : order) sorted[next[ranks.rank[entry]]++] = entry;
  order = std::move(sorted);
}

/// At host level, nodes with one hostname are one leaf. It has the path of the first node.
void adopt_first_path(const Ranks& hosts, std::vector<std::vector<Symbol>>& columns) {
  if (hosts.distinct == hosts.rank.size()) return;
  std::vector<std::uint32_t> first(hosts.distinct, kNoIndex);
  for (std::uint32_t i = 0; i < hosts.rank.size(); ++i) {
    std::uint32_t& owner = first[hosts.rank[i]];
    if (owner == kNoIndex) owner = i;
    for (std::vector<Symbol>& column : columns) column[i] = column[owner];
  }
}

constexpr std::uint32_t kAboveTop = UINT32_MAX;

}  // namespace

/// The nodes in the tree, in node order, and their values: columns[level][member].
struct DomainTree::Members {
  std::vector<NodeId> nodes;
  std::vector<std::vector<Symbol>> columns;
};

bool DomainTree::path_of(const NodeRecord& node, std::vector<Symbol>& path) const {
  path.clear();
  if (!carries(node.labels, flavor_labels_)) return false;
  if (topology_.first_missing(node) >= 0 && !(open_ && topology_.allows_unlabelled(node.labels))) {
    return false;
  }
  for (std::size_t level = 0; level < topology_.levels.size(); ++level) {
    path.push_back(topology_.value(node, level).value_or(Symbol()));
  }
  return true;
}

std::optional<LeftOutNode> DomainTree::why_left_out(NodeId id, const NodeRecord& node) const {
  if (!carries(node.labels, flavor_labels_)) return LeftOutNode{id, LeftOut::kFlavorLabels};
  const int missing = topology_.first_missing(node);
  const bool fits = missing < 0 || (open_ && topology_.allows_unlabelled(node.labels));
  if (!node.usable() && !(live_ && fits))
    return LeftOutNode{id, node.ready ? LeftOut::kCordoned : LeftOut::kNotReady};
  if (!fits) return LeftOutNode{id, LeftOut::kMissingLevel, missing};
  return std::nullopt;
}

void DomainTree::update_left_out(NodeId id, const NodeRecord& node) {
  auto at = std::partition_point(left_out_.begin(), left_out_.end(),
                                 [id](const LeftOutNode& each) { return each.node < id; });
  if (at != left_out_.end() && at->node == id) at = left_out_.erase(at);
  if (const std::optional<LeftOutNode> why = why_left_out(id, node)) left_out_.insert(at, *why);
}

DomainTree::Members DomainTree::select(std::span<const NodeRecord> nodes) {
  Members members;
  members.columns.resize(topology_.levels.size());
  for (std::uint32_t i = 0; i < nodes.size(); ++i) {
    if (const std::optional<LeftOutNode> why = why_left_out(NodeId{i}, nodes[i])) {
      left_out_.push_back(*why);
      continue;
    }
    members.nodes.push_back(NodeId{i});
    for (std::size_t level = 0; level < topology_.levels.size(); ++level)
      members.columns[level].push_back(topology_.value(nodes[i], level).value_or(Symbol()));
  }
  return members;
}

DomainTree::DomainTree(const TopologySpec& topology, std::span<const NodeRecord> nodes,
                       const std::vector<std::pair<Symbol, Symbol>>& flavor_labels, bool open,
                       TreeUse use)
    : topology_(topology),
      flavor_labels_(flavor_labels),
      open_(open),
      live_(use == TreeUse::kLive && topology.host_level()) {
  Members members = select(nodes);
  if (live_) leave_out_doubles(nodes, members);
  std::vector<std::uint32_t> order(members.nodes.size());
  std::iota(order.begin(), order.end(), 0U);
  std::vector<Ranks> ranks(members.columns.size());
  // Finest level first: a stable sort by each level in turn ends in path order, nodes of a leaf in
  // name order.
  for (std::size_t level = members.columns.size(); level-- > 0;) {
    ranks[level] = rank_by_text(members.columns[level]);
    if (topology_.host_level() && level + 1 == members.columns.size()) {
      adopt_first_path(ranks[level], members.columns);
    }
    stable_sort_by_rank(ranks[level], order);
  }

  // For each member, in path order: the coarsest level at which its path differs from that of the
  // member before it.
  std::vector<int> first_change(order.size(), 0);
  for (std::size_t i = 1; i < order.size(); ++i) {
    int level = 0;
    while (level < level_count()) {
      const std::vector<std::uint32_t>& rank = ranks[static_cast<std::size_t>(level)].rank;
      if (rank[order[i - 1]] != rank[order[i]]) break;
      ++level;
    }
    first_change[i] = level;
  }
  number_domains(members, order, first_change);
  if (live_) add_spare_slots();
  index_values();
  if (!live_) return;
  show_usable(nodes);
  note_heads(common_hostname_prefix());
}

void DomainTree::number_domains(const Members& members, const std::vector<std::uint32_t>& order,
                                const std::vector<int>& first_change) {
  const std::size_t level_total = topology_.levels.size();
  std::vector<std::uint32_t> starts(level_total, 0);
  for (const int change : first_change) {
    for (std::size_t level = static_cast<std::size_t>(change); level < level_total; ++level) {
      ++starts[level];
    }
  }
  std::uint32_t next = 0;
  for (const std::uint32_t count : starts) {
    levels_.push_back({next, next + count});
    next += count;
  }
  values_.resize(next);
  parents_.assign(next, kNoIndex);
  children_.resize(next);

  std::vector<std::uint32_t> open_domain(level_total);  // next free number of each level
  for (std::size_t level = 0; level < level_total; ++level)
    open_domain[level] = levels_[level].begin;
  for (std::size_t i = 0; i < order.size(); ++i) {
    const auto change = static_cast<std::size_t>(first_change[i]);
    for (std::size_t level = change; level < level_total; ++level) {
      const std::uint32_t domain = open_domain[level]++;
      values_[domain] = members.columns[level][order[i]];
      if (level > 0) {
        const std::uint32_t parent = open_domain[level - 1] - 1;
        parents_[domain] = parent;
        if (children_[parent].end == 0) children_[parent].begin = domain;
        children_[parent].end = domain + 1;
      }
    }
    if (change < level_total) {
      leaf_nodes_.push_back({static_cast<std::uint32_t>(nodes_.size()), 0});
    }
    ++leaf_nodes_.back().count;
    nodes_.push_back(members.nodes[order[i]]);
  }
}

void DomainTree::add_spare_slots() {
  const DomainRange leaves = levels_.back();
  const std::vector<Symbol> values(values_.begin() + leaves.begin, values_.end());
  const std::vector<NodeRun> leaf_nodes = std::move(leaf_nodes_);
  values_.resize(leaves.begin);
  parents_.resize(leaves.begin);
  leaf_nodes_.clear();

  const auto append = [&](std::uint32_t parent, DomainRange run) {
    const DomainRange old{run.begin - leaves.begin, run.end - leaves.begin};
    values_.insert(values_.end(), values.begin() + old.begin, values.begin() + old.end);
    leaf_nodes_.insert(leaf_nodes_.end(), leaf_nodes.begin() + old.begin,
                       leaf_nodes.begin() + old.end);
    for (std::uint32_t spare = std::max(1U, run.size() / 16); spare > 0; --spare) {
      values_.emplace_back();
      leaf_nodes_.push_back({static_cast<std::uint32_t>(nodes_.size()), 0});
      nodes_.emplace_back();
    }
    parents_.resize(values_.size(), parent);
  };
  if (level_count() == 1) {
    append(kNoIndex, leaves);
  } else {
    const DomainRange parents = levels_[levels_.size() - 2];
    for (std::uint32_t parent = parents.begin; parent < parents.end; ++parent) {
      const std::uint32_t begin = domain_count();
      append(parent, children_[parent]);
      children_[parent] = {begin, domain_count()};
    }
  }
  levels_.back().end = domain_count();
  children_.resize(domain_count());
}

void DomainTree::index_domains() {
  const std::uint32_t end = topology_.host_level() ? levels_.back().begin : domain_count();
  domain_by_value_.clear();
  domain_by_value_.reserve(end);
  for (std::uint32_t domain = 0; domain < end; ++domain) {
    domain_by_value_.emplace(value_key(parents_[domain] + 1, values_[domain]), domain);
  }
}

void DomainTree::index_values() {
  index_domains();
  if (!topology_.host_level()) return;
  const std::uint32_t end = levels_.back().begin;
  place_by_hostname_.reserve(leaf_count());
  leaf_by_place_.resize(nodes_.size());
  for (std::uint32_t leaf = 0; leaf < leaf_count(); ++leaf) {
    leaf_by_place_[leaf_nodes_[leaf].place] = leaf;
    if (is_hole(leaf)) continue;
    place_by_hostname_.emplace(values_[end + leaf], leaf_nodes_[leaf].place);
  }
}

void DomainTree::leave_out_doubles(std::span<const NodeRecord> nodes, Members& members) {
  const std::vector<Symbol>& hostnames = members.columns.back();
  const auto usable = [&](std::size_t member) {
    return nodes[index(members.nodes[member])].usable();
  };
  std::unordered_set<Symbol> unusable, doubled;
  for (std::size_t i = 0; i < hostnames.size(); ++i) {
    if (!usable(i)) unusable.insert(hostnames[i]);
  }
  if (unusable.empty()) return;
  for (std::size_t i = 0; i < hostnames.size(); ++i) {
    if (usable(i) && unusable.count(hostnames[i]) > 0) doubled.insert(hostnames[i]);
  }
  if (doubled.empty()) return;

  Members kept;
  kept.columns.resize(members.columns.size());
  for (std::size_t i = 0; i < hostnames.size(); ++i) {
    const NodeId node = members.nodes[i];
    if (!usable(i) && doubled.count(hostnames[i]) > 0) {
      const bool ready = nodes[index(node)].ready;
      left_out_.push_back({node, ready ? LeftOut::kCordoned : LeftOut::kNotReady});
      continue;
    }
    kept.nodes.push_back(node);
    for (std::size_t level = 0; level < kept.columns.size(); ++level) {
      kept.columns[level].push_back(members.columns[level][i]);
    }
  }
  members = std::move(kept);
  std::sort(left_out_.begin(), left_out_.end(),
            [](const LeftOutNode& a, const LeftOutNode& b) { return a.node < b.node; });
}

void DomainTree::show_usable(std::span<const NodeRecord> nodes) {
  shown_.assign(domain_count(), 0);
  existing_.assign(levels_.size(), 0);
  for (std::uint32_t leaf = 0; leaf < leaf_count(); ++leaf) {
    if (is_hole(leaf)) continue;
    // The nodes of a leaf are all usable or all unusable: leave_out_doubles().
    if (nodes[index(nodes_[leaf_nodes_[leaf].place])].usable()) show(LeafId{leaf});
  }
}

std::optional<int> TopologySpec::find_level(std::string_view text) const {
  if (text.empty()) return std::nullopt;
  const auto first_with = [&](auto text_of) -> std::optional<int> {
    for (std::size_t i = 0; i < levels.size(); ++i) {
      if (text_of(levels[i]) == text) return static_cast<int>(i);
    }
    return std::nullopt;
  };
  if (auto level = first_with([](const TopologyLevel& l) { return l.label.view(); })) return level;
  if (auto level = first_with([](const TopologyLevel& l) { return std::string_view(l.alias); })) {
    return level;
  }
  return first_with([](const TopologyLevel& l) {
    const std::string_view label = l.label.view();
    return label.starts_with(kSlurmLevel) ? label.substr(label.find_last_of("/.") + 1)
                                          : std::string_view(l.display);
  });
}

std::optional<Symbol> TopologySpec::value(const NodeRecord& node, std::size_t level) const {
  const Symbol label = levels[level].label;
  std::optional<Symbol> found = node.labels.find(label);
  if (!found && unlabelled == UnlabelledNodes::kKept && label == hostname_label()) {
    return node.name;
  }
  for (std::size_t finer = level + 1; derived && !found && finer + 1 < levels.size(); ++finer) {
    if (node.labels.find(levels[finer].label)) return Symbol();
  }
  return found;
}

int TopologySpec::first_missing(const NodeRecord& node) const {
  for (std::size_t i = 0; i < levels.size(); ++i) {
    if (!value(node, i)) return static_cast<int>(i);
  }
  return -1;
}

bool TopologySpec::allows_unlabelled(const Labels& labels) const {
  if (unlabelled == UnlabelledNodes::kExclude || !host_level()) return false;
  if (unlabelled == UnlabelledNodes::kKept) return true;
  if (!labels.find(hostname_label())) return false;
  return std::none_of(levels.begin(), levels.end() - 1, [&](const TopologyLevel& level) {
    return !is_region_or_zone(level.label) && labels.find(level.label).has_value();
  });
}

int DomainTree::level_of(DomainId domain) const {
  int level = 0;
  while (index(domain) >= levels_[static_cast<std::size_t>(level)].end) ++level;
  return level;
}

DomainId DomainTree::ancestor(DomainId domain, int level) const {
  std::uint32_t at = index(domain);
  while (at >= levels_[static_cast<std::size_t>(level)].end) at = parents_[at];
  return DomainId{at};
}

std::vector<Symbol> DomainTree::path(DomainId domain) const {
  std::vector<Symbol> values;
  for (std::uint32_t at = index(domain); at != kNoParent; at = parents_[at]) {
    values.push_back(values_[at]);
  }
  std::reverse(values.begin(), values.end());
  return values;
}

void DomainTree::path(DomainId domain, std::span<Symbol> values) const {
  auto place = values.end();
  for (std::uint32_t at = index(domain); at != kNoParent; at = parents_[at]) *--place = values_[at];
}

std::string DomainTree::path_text(DomainId domain) const {
  std::string text;
  for (const Symbol value : path(domain)) {
    if (!text.empty()) text += '/';
    text += value.empty() ? std::string_view("-") : value.view();
  }
  return text;
}

LeafId DomainTree::leaf_of(DomainId domain) const {
  return LeafId{index(domain) - levels_.back().begin};
}

DomainId DomainTree::domain_of(LeafId leaf) const {
  return DomainId{index(leaf) + levels_.back().begin};
}

std::span<const NodeId> DomainTree::nodes(LeafId leaf) const {
  const NodeRun run = leaf_nodes_[index(leaf)];
  return std::span(nodes_).subspan(run.place, run.count);
}

std::optional<DomainId> DomainTree::walk_down(std::span<const Symbol> values) const {
  std::uint32_t parent = kNoParent;
  for (const Symbol value : values) {
    const auto found = domain_by_value_.find(value_key(parent + 1, value));  // kNoParent + 1 is 0
    if (found == domain_by_value_.end()) return std::nullopt;
    parent = found->second;
  }
  return DomainId{parent};
}

std::optional<DomainId> DomainTree::find_domain(std::span<const Symbol> values) const {
  if (values.empty() || values.size() >= topology_.levels.size()) return std::nullopt;
  return walk_down(values);
}

std::optional<LeafId> DomainTree::find_host(Symbol hostname) const {
  const auto found = place_by_hostname_.find(hostname);
  if (found == place_by_hostname_.end()) return std::nullopt;
  const LeafId leaf{leaf_by_place_[found->second]};
  if (is_hole(index(leaf)) || value(domain_of(leaf)) != hostname) return std::nullopt;
  return leaf;
}

std::optional<LeafId> DomainTree::find_leaf(std::span<const Symbol> values) const {
  const bool whole = values.size() == topology_.levels.size();
  if (!topology_.host_level()) {
    const std::optional<DomainId> domain = whole ? walk_down(values) : std::nullopt;
    return domain ? std::optional(leaf_of(*domain)) : std::nullopt;
  }
  if (!whole && values.size() != 1) return std::nullopt;
  const std::optional<LeafId> leaf = find_host(values.back());
  if (!leaf || !shown(*leaf)) return std::nullopt;
  std::uint32_t at = index(domain_of(*leaf));
  for (std::size_t level = values.size(); level-- > 0; at = parents_[at]) {
    if (values_[at] != values[level]) return std::nullopt;
  }
  return leaf;
}

std::uint32_t DomainTree::shown_leaves(DomainId domain) const {
  if (live_) return shown_[index(domain)];
  DomainRange run{index(domain), index(domain) + 1};
  while (run.begin < levels_.back().begin) {
    run = {children_[run.begin].begin, children_[run.end - 1].end};
  }
  return run.size();
}

std::vector<LeafId> DomainTree::shared_hostnames() const {
  std::vector<LeafId> shared;
  if (!topology_.host_level()) return shared;
  for (std::uint32_t leaf = 0; leaf < leaf_count(); ++leaf) {
    if (leaf_nodes_[leaf].count > 1 && shown(LeafId{leaf})) shared.push_back(LeafId{leaf});
  }
  return shared;
}

void DomainTree::set_shown(LeafId leaf, bool shown_now) {
  if (shown(leaf) == shown_now) return;
  const std::uint32_t step = shown_now ? 1 : UINT32_MAX;  // adding UINT32_MAX takes one away
  std::size_t level = levels_.size();
  for (std::uint32_t at = index(domain_of(leaf)); at != kAboveTop; at = parents_[at]) {
    shown_[at] += step;
    --level;
    if (shown_[at] == (shown_now ? 1 : 0)) existing_[level] += step;
  }
}

void DomainTree::vacate(LeafId leaf) {
  hide(leaf);
  values_[index(domain_of(leaf))] = Symbol();
  leaf_nodes_[index(leaf)].count = 0;
}

std::string_view DomainTree::common_hostname_prefix() const {
  std::optional<std::string_view> prefix;
  for (std::uint32_t leaf = 0; leaf < leaf_count(); ++leaf) {
    if (is_hole(leaf)) continue;
    const std::string_view hostname = value(domain_of(LeafId{leaf})).view();
    prefix = common_prefix(prefix.value_or(hostname), hostname);
  }
  return prefix.value_or(std::string_view());
}

void DomainTree::note_heads(std::string_view prefix) {
  prefix_ = prefix;
  heads_.resize(leaf_count());
  for (std::uint32_t leaf = 0; leaf < leaf_count(); ++leaf) {
    if (is_hole(leaf)) continue;
    heads_[leaf] = text_head(value(domain_of(LeafId{leaf})).view(), prefix.size());
  }
}

/// The slot before which a leaf with this hostname belongs: occupied slots before it have smaller
/// hostnames, all others have greater ones.
std::uint32_t DomainTree::position_of(std::string_view hostname, DomainRange leaves) const {
  const std::uint64_t head = text_head(hostname, prefix_.size());
  while (leaves.begin < leaves.end) {
    const std::uint32_t middle = leaves.begin + leaves.size() / 2;
    std::uint32_t probe = middle;
    while (probe < leaves.end && is_hole(probe)) ++probe;
    const bool smaller =
        probe < leaves.end &&
        (heads_[probe] != head ? heads_[probe] < head
                               : value(domain_of(LeafId{probe})).view() < hostname);
    if (smaller) {
      leaves.begin = probe + 1;
    } else {
      leaves.end = middle;
    }
  }
  return leaves.begin;
}

/// `across`: the hole is to leave its domain, which must keep a slot.
std::optional<SlotShift> DomainTree::nearest_hole(std::uint32_t position, DomainRange leaves,
                                                  bool across) const {
  const auto serves = [&](std::uint32_t leaf) {
    return is_hole(leaf) &&
           (!across || children_[parents_[levels_.back().begin + leaf]].size() > 1);
  };
  // The slots between the position and the hole move. Behind the position: up to the hole. Before
  // it: down to the hole, and the node lands one slot before the position.
  const std::uint32_t before = position - leaves.begin, behind = leaves.end - position;
  for (std::uint32_t moved = 0; moved < std::max(before, behind); ++moved) {
    if (moved < behind && serves(position + moved)) {
      return SlotShift{LeafId{position + moved}, LeafId{position}, across};
    }
    if (moved < before && serves(position - 1 - moved)) {
      return SlotShift{LeafId{position - 1 - moved}, LeafId{position - 1}, across};
    }
  }
  return std::nullopt;
}

/// Adds a domain without children at its place in path order. All later domains move up by one.
void DomainTree::add_domain(std::size_t at_level, std::uint32_t parent, Symbol value) {
  const DomainRange siblings = at_level == 0 ? levels_[0] : children_[parent];
  const auto place =
      std::partition_point(values_.begin() + siblings.begin, values_.begin() + siblings.end,
                           [&](Symbol each) { return each.view() < value.view(); });
  const auto domain = static_cast<std::uint32_t>(place - values_.begin());
  const std::uint32_t below =
      1 + (domain < levels_[at_level].end ? children_[domain].begin : levels_[at_level + 1].end);
  for (std::uint32_t& each : parents_) each += each != kNoParent && each >= domain ? 1 : 0;
  const auto move_up = [](DomainRange& run) { run = {run.begin + 1, run.end + 1}; };
  std::for_each(children_.begin() + (at_level == 0 ? 0 : parent + 1),
                children_.begin() + levels_.back().begin, move_up);
  std::for_each(levels_.begin() + static_cast<std::ptrdiff_t>(at_level) + 1, levels_.end(),
                move_up);
  if (at_level > 0) ++children_[parent].end;
  ++levels_[at_level].end;
  values_.insert(place, value);
  parents_.insert(parents_.begin() + domain, parent);
  children_.insert(children_.begin() + domain, {below, below});
  shown_.insert(shown_.begin() + domain, 0);
  index_domains();
}

/// The domain of a path that ends above the leaves. Adds the domains that are missing.
std::uint32_t DomainTree::add_path(std::span<const Symbol> path) {
  std::uint32_t parent = kNoParent;
  for (std::size_t level = 0; level < path.size(); ++level) {
    const std::uint64_t key = value_key(parent + 1, path[level]);
    if (!domain_by_value_.contains(key)) add_domain(level, parent, path[level]);
    parent = domain_by_value_.at(key);
  }
  return parent;
}

/// Gives `domain` the hole of another domain. The domains between them move by one slot.
void DomainTree::hand_over(SlotShift shift, std::uint32_t domain) {
  const std::uint32_t first = levels_.back().begin, donor = parents_[first + index(shift.hole)];
  const std::uint32_t step = donor > domain ? 1 : UINT32_MAX;  // UINT32_MAX takes one away
  for (std::uint32_t each = std::min(donor, domain); each < std::max(donor, domain); ++each) {
    children_[each].end += step;
    children_[each + 1].begin += step;
  }
  rotate_slots(shift, &parents_[first]);
  parents_[first + index(shift.at)] = domain;
}

std::optional<SlotShift> DomainTree::insert(std::span<const Symbol> path, NodeId node) {
  if (!live_ || path.size() != topology_.levels.size() || find_host(path.back()))
    return std::nullopt;
  const std::string_view hostname = path.back().view();
  if (const std::string_view prefix = common_prefix(hostname, prefix_); prefix != prefix_) {
    note_heads(prefix);
  }
  const std::span<const Symbol> above = path.first(path.size() - 1);
  const DomainRange all{0, leaf_count()};
  const auto leaves_of = [&](std::uint32_t domain) {
    const std::uint32_t begin = levels_.back().begin;
    return DomainRange{children_[domain].begin - begin, children_[domain].end - begin};
  };
  std::optional<SlotShift> shift;
  if (const std::optional<DomainId> known = find_domain(above); known || above.empty()) {
    const DomainRange leaves = known ? leaves_of(index(*known)) : all;
    shift = nearest_hole(position_of(hostname, leaves), leaves, false);
  }
  if (!shift) {
    if (above.empty() || !nearest_hole(0, all, true)) return std::nullopt;
    const std::uint32_t domain = add_path(above);
    shift = nearest_hole(position_of(hostname, leaves_of(domain)), all, true);
    hand_over(shift.value(), domain);
  }
  const std::uint32_t first = levels_.back().begin;
  rotate_slots(*shift, &values_[first]);
  rotate_slots(*shift, &shown_[first]);
  rotate_slots(*shift, heads_.data());
  rotate_slots(*shift, leaf_nodes_.data());
  const auto [from, to] = std::minmax({index(shift->hole), index(shift->at)});
  for (std::uint32_t leaf = from; leaf <= to; ++leaf) {
    leaf_by_place_[leaf_nodes_[leaf].place] = leaf;
  }
  NodeRun& run = leaf_nodes_[index(shift->at)];
  run.count = 1;
  nodes_[run.place] = node;
  values_[first + index(shift->at)] = path.back();
  heads_[index(shift->at)] = text_head(hostname, prefix_.size());
  place_by_hostname_[path.back()] = run.place;
  return shift;
}

DomainRange domains_below(const DomainTree& tree, DomainId domain, int level) {
  DomainRange run{index(domain), index(domain) + 1};
  for (int at = tree.level_of(domain); at < level; ++at) {
    if (run.size() == 0) return {};
    run = {tree.children(DomainId{run.begin}).begin, tree.children(DomainId{run.end - 1}).end};
  }
  return run;
}

}  // namespace tessera::topology
