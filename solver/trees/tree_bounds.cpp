// SPDX-License-Identifier: Apache-2.0
#include "solver/trees/tree_bounds.h"

#include <algorithm>
#include <numeric>

namespace tessera::solver {
namespace {

/// Every bit of the result depends on every bit of both.
std::uint64_t stirred(std::uint64_t hash, std::uint64_t word) {
  constexpr std::uint64_t kOdd = 0x9e3779b97f4a7c15;
  hash = (hash + 1) * kOdd + word;
  hash = (hash ^ (hash >> 32)) * kOdd;
  hash = (hash ^ (hash >> 29)) * kOdd;
  return hash ^ (hash >> 32);
}

std::uint64_t look_of_host(const TreeProblem& problem, std::span<const std::uint32_t> running,
                           std::uint32_t host) {
  // Which group runs there matters, so such a host looks like no other.
  std::uint64_t look = std::binary_search(running.begin(), running.end(), host) ? host + 1 : 0;
  for (std::size_t row = 0; row < problem.rows.size(); ++row) {
    look = stirred(look, static_cast<std::uint64_t>(problem.free(host, row)));
  }
  for (const PodClass& pods : problem.classes) look = stirred(look, pods.bars(host) ? 1 : 0);
  for (const auto& foreign : problem.foreign) look = stirred(look, foreign(host) ? 1 : 0);
  return look;
}

bool takes_the_place_of(const PodClass& large, const PodClass& small) {
  return large.barred == small.barred && large.only == small.only &&
         std::all_of(small.need.parts.begin(), small.need.parts.end(), [&](const Need::Part& part) {
           return std::any_of(large.need.parts.begin(), large.need.parts.end(),
                              [&](const Need::Part& own) {
                                return own.row == part.row && own.value >= part.value;
                              });
         });
}

}  // namespace

std::uint64_t look_of(const TreeProblem& problem, std::span<const std::uint32_t> running,
                      Scope domain) {
  const topology::DomainRuns& runs = problem.runs_of(domain.level);
  const TreeLevel below{domain.level.runs, domain.level.level + 1};
  std::span<const std::uint32_t> hosts = hosts_of(problem, domain);
  std::uint64_t parts = 0;  // a sum, since their order does not matter
  if (below.level < runs.level_count()) {
    const topology::DomainRange inside = runs.level(domain.level.level)[domain.domain].inner;
    for (std::uint32_t d = inside.begin; d < inside.end; ++d) {
      parts += look_of(problem, running, {below, d});
      hosts = hosts.subspan(runs.level(below.level)[d].hosts());
    }
  }
  for (const std::uint32_t host : hosts) parts += look_of_host(problem, running, host);
  return stirred(parts, static_cast<std::uint64_t>(below.level));
}

std::int64_t TreeBounds::load(std::uint32_t group, Scope domain) {
  const GroupShape& shape = shapes_[group];
  std::int64_t out = 0;
  ++reads_;
  for (const auto& [pod_class, pods] : shape.demand) {
    ++reads_;
    const std::int64_t room = counts_.fits(pod_class, domain);
    if (room < pods) return kNoFit;
    out += topology::saturating_mul(pods, kWhole) / room;
  }
  if (const std::int64_t pods = problem_.groups[group].min_pods; pods > 0) {
    if (most_pods(group, domain) < pods) return kNoFit;
  }
  if (shape.lacking == 0) return out;
  const std::int64_t children = load_of_children(group, domain);
  return children == kNoFit ? kNoFit : std::max(out, children);
}

std::int64_t TreeBounds::most_pods(std::uint32_t group, Scope domain) {
  std::int64_t most = 0;
  for (std::uint32_t leaf = shapes_[group].first_leaf; leaf < shapes_[group].leaf_end;
       ++leaf, ++reads_) {
    const TreePods& pods = problem_.pods[leaf];
    most += std::min(pods.must + pods.more, counts_.fits(pods.pod_class, domain));
  }
  return most;
}

std::int64_t TreeBounds::load_of_children(std::uint32_t group, Scope domain) {
  const GroupShape& shape = shapes_[group];
  std::int64_t out = 0, lacking = shape.lacking, others = std::ssize(shape.open);
  for (const auto& [child, equal] : shape.open_shapes) {
    const std::int64_t part = load(child, domain);
    const std::int64_t room = part != kNoFit ? copies_inside(child, domain) : 0;
    const std::int64_t taken = std::min({room, equal, lacking});
    if (taken > 0) out += taken * std::max(part, kWhole / room);
    lacking -= taken;
    others -= equal;
    if (lacking == 0) return out;
    if (lacking > others) break;
  }
  return kNoFit;
}

/// copies(), summed over the domains of the group's own level if these lie inside this one.
std::int64_t TreeBounds::copies_inside(std::uint32_t group, Scope domain) {
  const TreeLevel own = problem_.groups[group].required;
  if (own.runs != domain.level.runs || own.level <= domain.level.level)
    return copies(group, domain);
  const topology::DomainRange inside = domains_of(problem_, domain, own.level);
  const bool has_children = shapes_[group].lacking > 0;
  if (!has_children && shapes_[group].demand.size() == 1) {
    const auto [pod_class, pods] = *shapes_[group].demand.begin();
    reads_ += inside.end - inside.begin;
    return std::min(counts_.groups_in(pod_class, pods, own, inside), kWhole);
  }
  std::int64_t sum = 0;
  for (std::uint32_t d = inside.begin; d < inside.end; ++d) {
    if (!has_children || load(group, {own, d}) != kNoFit) sum += copies(group, {own, d});
  }
  return std::min(sum, kWhole);
}

std::int64_t TreeBounds::copies(std::uint32_t group, Scope domain) {
  std::int64_t most = kWhole;
  for (const auto& [pod_class, pods] : shapes_[group].demand) {
    ++reads_;
    const std::int64_t room = counts_.fits(pod_class, domain);
    if (room < pods) return 0;
    most = std::min(most, room / pods);
  }
  return most;
}

bool TreeBounds::fit_together(std::uint32_t group, Scope domain) {
  constexpr std::size_t kMostCompared = 16;
  const std::span demand(shapes_[group].demand);
  for (const auto& small : demand.first(std::min(demand.size(), kMostCompared))) {
    std::int64_t room = counts_.fits(small.first, domain);
    reads_ += std::ssize(demand);
    for (const auto& [large, pods] : demand) {
      if (takes_the_place_of(problem_.classes[large], problem_.classes[small.first])) room -= pods;
    }
    if (room < 0) return false;
  }
  const std::vector<std::int64_t> taken = takes(group), free = sums(domain);
  return std::equal(taken.begin(), taken.end(), free.begin(), std::less_equal<>());
}

std::vector<std::int64_t> TreeBounds::takes(std::uint32_t group) const {
  std::vector<std::int64_t> out(problem_.rows.size(), 0);
  for (const auto& [pod_class, pods] : shapes_[group].demand) {
    for (const Need::Part& part : problem_.classes[pod_class].need.parts) {
      out[part.row] =
          topology::saturating_add(out[part.row], topology::saturating_mul(part.value, pods));
    }
  }
  return out;
}

std::vector<std::int64_t> TreeBounds::sums(Scope domain) {
  std::vector<std::int64_t> out(problem_.rows.size(), 0);
  std::vector<std::int64_t> unit = out;  // every need is a multiple of it
  for (const PodClass& pods : problem_.classes) {
    for (const Need::Part& part : pods.need.parts)
      unit[part.row] = std::gcd(unit[part.row], part.value);
  }
  for (const std::uint32_t host : hosts_of(problem_, domain)) {
    const auto bars = [host](const PodClass& pods) { return pods.bars(host); };
    reads_ += std::ssize(out);
    if (std::all_of(problem_.classes.begin(), problem_.classes.end(), bars)) continue;
    for (std::size_t row = 0; row < out.size(); ++row) {
      const std::int64_t free = problem_.free(host, row);
      if (free > 0) out[row] = topology::saturating_add(out[row], free - free % unit[row]);
    }
  }
  return out;
}

}  // namespace tessera::solver
