// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/layouts.h"

#include <algorithm>
#include <bit>
#include <map>
#include <set>
#include <tuple>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "ingest/fields/field_text.h"
#include "ingest/fields/shown_names.h"
#include "ingest/slurm/switch_graph.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

using Kind = WrittenLayout::Kind;
using Level = Layout::Level;

std::string place_of(const Where& where) { return where.file + ":" + std::to_string(where.line); }

/// A unit that another file has too is the same unit. The first `written` units are of such files.
void join_units(const Site& site, WrittenLayout& layout, std::size_t written) {
  std::unordered_map<Symbol, std::size_t> positions;
  std::size_t seen = 0;
  for (Unit& unit : std::exchange(layout.units, {})) {
    const bool adds = seen++ >= written || layout.of_links;
    const auto [at, is_new] = positions.try_emplace(unit.name, layout.units.size());
    Unit& known = is_new ? layout.units.emplace_back() : layout.units[at->second];
    if (!is_new && adds) {
      known.hosts.insert(known.hosts.end(), unit.hosts.begin(), unit.hosts.end());
      known.children.insert(known.children.end(), unit.children.begin(), unit.children.end());
    } else if (is_new || known.where.file != unit.where.file) {
      known = std::move(unit);
    } else if (known.hosts != unit.hosts || known.children != unit.children) {
      site.context.errors.push_back({ErrorCode::kInvalidInput,
                                     "Duplicate value: " + in_quotes(unit.name.view()) + ": " +
                                         place_of(known.where) + " has this name too, and counts",
                                     unit.where});
    }
  }
}

/// "nvl:rack01", "ib:core:spine1:leaf11". It moves the nodes out of the unit that a file names.
void add_dynamic_nodes(Site& site, WrittenLayout& layout, bool is_default) {
  const std::size_t written = layout.units.size();
  std::unordered_set<Symbol> moved;
  for (const auto& [hosts, field] : site.joins) {
    for (const std::string& entry : split(field.text, ",")) {
      const std::vector<std::string> path = split(entry, ":");
      if (path.size() < 2 || (path[0] != layout.name && !(is_default && path[0] == "default")))
        continue;
      for (std::size_t i = 1; layout.kind == Kind::kTree && i + 1 < path.size(); ++i)
        layout.units.push_back({Symbol(path[i]), {}, {Symbol(path[i + 1])}, layout.where});
      layout.units.push_back(
          {Symbol(layout.kind == Kind::kTree ? path.back() : path[1]), hosts, {}, layout.where});
      moved.insert(hosts.begin(), hosts.end());
      break;
    }
  }
  for (std::size_t u = 0; u < written; ++u)
    std::erase_if(layout.units[u].hosts, [&](Symbol host) { return moved.contains(host); });
  join_units(site, layout, written);
}

void add_switch_levels(const Site& site, const WrittenLayout& written, Layout& layout) {
  constexpr const char* kWords[] = {"leaf", "spine", "core"};
  SwitchPaths paths = switch_paths(site, written);
  layout.hosts = std::move(paths.hosts);
  std::size_t height = paths.levels.size();
  for (std::vector<Symbol>& values : paths.levels) {
    const std::string word =
        --height < std::size(kWords) ? kWords[height] : "tier" + std::to_string(height);
    layout.levels.push_back({word, word, std::move(values)});
    if (written.of_links)
      layout.levels.back().label = Symbol("fabric.topograph.run/tier-" + std::to_string(height));
  }
}

/// Returns the number of the unit of each host.
std::vector<std::size_t> add_unit_level(const Site& site, const WrittenLayout& written,
                                        Layout& layout) {
  const std::string word =
      written.kind == Kind::kTorus ? "torus" : kLayoutWords[static_cast<int>(written.kind)];
  Level& level =
      layout.levels.emplace_back(Level{word, written.kind == Kind::kBlock ? "rack" : word, {}});
  std::unordered_map<Symbol, std::size_t> first;
  std::vector<std::size_t> numbers;
  if (written.of_links) level.label = Symbol("accelerator.topograph.run/domain");
  for (std::size_t u = 0; u < written.units.size(); ++u) {
    const Unit& unit = written.units[u];
    Hosts taken;
    for (const Symbol host : unit.hosts) {
      const auto [at, is_new] = first.try_emplace(host, u);
      if (at->second != u && (taken.empty() || first[taken[0]] == at->second))
        taken.push_back(host);
      if (!is_new) continue;
      layout.hosts.push_back(host);
      level.values.push_back(unit.name);
      numbers.push_back(u);
    }
    if (taken.empty()) continue;
    const Unit& other = written.units[first[taken[0]]];
    site.context.errors.push_back({ErrorCode::kInvalidInput,
                                   "Duplicate value: " + folded(taken) + " is in " + word + " " +
                                       unit.name.str() + " and in " + other.name.str() + " (" +
                                       place_of(other.where) + "), which counts",
                                   unit.where});
  }
  return numbers;
}

/// An aggregate is a run of 2^k blocks in the order of the file, empty blocks included.
void add_aggregates(const WrittenLayout& written, const std::vector<std::size_t>& blocks,
                    Layout& layout) {
  constexpr std::size_t kMostLevels = 15;
  std::map<std::size_t, std::int64_t> counts;
  std::int64_t largest = 0;
  for (const std::size_t block : blocks) largest = std::max(largest, ++counts[block]);
  std::set<std::int64_t> sizes = written.block_sizes;
  if (sizes.empty()) {
    sizes = {written.of_links ? largest : counts.begin()->second};
    for (std::int64_t run = 2; !written.of_links && run <= 16 && run < std::ssize(written.units);
         run *= 2)
      sizes.insert(*sizes.begin() * run);
  }
  const std::int64_t base = layout.levels[0].size = *sizes.begin();
  if (!written.block_sizes.empty())
    layout.levels[0].spares = std::max<std::int64_t>(0, largest - base);
  for (const std::int64_t size : sizes) {
    const auto run = static_cast<std::size_t>(size / base);
    if (run < 2 || size % base != 0 || !std::has_single_bit(run) ||
        layout.levels.size() == kMostLevels)
      continue;
    const std::string word = "agg" + std::to_string(std::countr_zero(run));
    const std::size_t digits = std::to_string(blocks.back() / run).size();
    Level level{word, word, {}, size};
    for (const std::size_t block : blocks) {
      const std::string number = std::to_string(block / run);
      level.values.emplace_back(word + "-" + std::string(digits - number.size(), '0') + number);
    }
    layout.levels.insert(layout.levels.begin(), std::move(level));
  }
}

Layout layout_of(const Site& site, const WrittenLayout& written) {
  Layout layout{written.name, written.kind};
  if (written.kind == Kind::kTree) {
    add_switch_levels(site, written, layout);
  } else if (written.kind != Kind::kFlat) {
    const std::vector<std::size_t> units = add_unit_level(site, written, layout);
    if (written.kind != Kind::kBlock) {
      site.warn("topology " + written.name + ": a job stays in one " + layout.levels[0].word +
                    ", but its shape there is not honoured",
                written.where);
    } else if (!units.empty()) {
      add_aggregates(written, units, layout);
    }
  }
  if (written.kind != Kind::kBlock && !layout.hosts.empty()) {
    const std::vector<Symbol>& top = layout.levels[0].values;
    layout.forest = std::count(top.begin(), top.end(), top[0]) < std::ssize(top);
  }
  return layout;
}

/// Two hosts of one domain of `inner` that are in different domains of `outer`.
std::optional<std::pair<std::size_t, std::size_t>> torn(const Level& inner, const Level& outer) {
  std::unordered_map<Symbol, std::size_t> first;
  for (std::size_t host = 0; host < inner.values.size(); ++host) {
    const std::size_t other = first.try_emplace(inner.values[host], host).first->second;
    if (outer.values[other] != outer.values[host]) return {{other, host}};
  }
  return std::nullopt;
}

/// False: the tree lacks nodes of the blocks.
bool add_switches_above(const Site& site, const Layout& tree, Layout& blocks) {
  std::unordered_map<Symbol, std::size_t> in_tree;
  for (const Symbol host : tree.hosts) in_tree.emplace(host, in_tree.size());
  if (!std::all_of(blocks.hosts.begin(), blocks.hosts.end(),
                   [&](Symbol host) { return in_tree.contains(host); }))
    return false;
  std::vector<Level>& levels = blocks.levels;
  const auto path = [&](std::size_t host, std::size_t depth) {
    std::string text;
    for (std::size_t i = 0; i <= depth; ++i)
      text += tree.levels[i].values[in_tree[blocks.hosts[host]]].str() + "/";
    return text + levels.back().values[host].str() + "/" + blocks.hosts[host].str();
  };
  std::optional<std::size_t> above_racks;
  for (std::size_t depth = 0; depth < tree.levels.size(); ++depth) {
    Level level = tree.levels[depth];
    level.values.clear();
    for (const Symbol host : blocks.hosts)
      level.values.push_back(tree.levels[depth].values[in_tree[host]]);
    if (!torn(level, levels.back()) && depth > 0) break;  // these switches are inside the racks
    const std::string no_level = "topology " + blocks.name + " has no level " + level.word + ": ";
    const auto at = std::find_if(levels.begin(), levels.end(), [&](const Level& each) {
      return each.size > 0 && !torn(each, level);
    });
    if (const auto both = torn(levels.back(), level)) {
      site.warn(no_level + "rack " + levels.back().values[both->first].str() +
                " is under two of these switches: " + path(both->first, depth) + " and " +
                path(both->second, depth));
    } else if ((at != levels.begin() && torn(level, *(at - 1))) || levels.size() == 15) {
      site.warn(no_level + "these switches do not nest with the aggregates of blocks");
    } else {
      above_racks = static_cast<std::size_t>(at - levels.begin());
      levels.insert(at, std::move(level));
    }
  }
  if (above_racks) levels[*above_racks].alias = "block";
  return true;
}

/// The default one first.
std::vector<WrittenLayout*> layouts_in_force(Site& site) {
  const bool yaml = std::any_of(site.layouts.begin(), site.layouts.end(),
                                [](const auto& each) { return each.second.of_yaml; });
  const std::string plugin = lower_case(site.settings["topologyplugin"].text);
  std::vector<WrittenLayout*> all;
  for (auto& [key, layout] : site.layouts) {
    if (!yaml) layout.is_default = plugin.ends_with(kLayoutWords[static_cast<int>(layout.kind)]);
    if (!layout.of_links && !yaml &&
        (plugin.ends_with("flat") || plugin.ends_with("none") || plugin.ends_with("default"))) {
      site.warn("has no effect: slurm.conf says TopologyPlugin=" + plugin, layout.where);
    } else if (layout.of_links || layout.of_yaml == yaml) {
      all.push_back(&layout);
    } else if (!site.layouts.contains({layout.name, true})) {
      site.warn("has no effect: topology.yaml goes before it", layout.where);
    }
  }
  const auto rank = [](const WrittenLayout* each) {
    return std::tuple(!each->is_default, each->of_links, each->of_yaml ? each->where.line : 0,
                      each->kind);
  };
  std::stable_sort(all.begin(), all.end(),
                   [&](const auto* a, const auto* b) { return rank(a) < rank(b); });
  return all;
}

}  // namespace

std::vector<Layout> make_layouts(Site& site) {
  std::vector<Layout> all;
  for (WrittenLayout* written : layouts_in_force(site)) {
    add_dynamic_nodes(site, *written, all.empty());
    all.push_back(layout_of(site, *written));
  }
  std::set<std::string> absorbed;
  for (Layout& blocks : all) {
    for (std::size_t t = 0; blocks.kind == Kind::kBlock && !blocks.hosts.empty() && t < all.size();
         ++t) {
      if (all[t].kind != Kind::kTree || !add_switches_above(site, all[t], blocks)) continue;
      if (t > 0 && all[t].hosts.size() == blocks.hosts.size() &&
          !site.layouts.contains({all[t].name, true}))
        absorbed.insert(all[t].name);
      break;
    }
  }
  std::erase_if(all, [&](const Layout& each) { return absorbed.contains(each.name); });
  return all;
}

}  // namespace tessera::ingest::slurm
