// SPDX-License-Identifier: Apache-2.0
#include "solver/lowering/bounded_parts.h"

#include <algorithm>
#include <functional>
#include <numeric>

namespace tessera::solver {
namespace {

std::int64_t room_in(const TreeProblem& problem, const BoundedPods& asked, std::uint32_t domain) {
  const PodClass& pods = *asked.pods;
  if (pods.counted.has(asked.level))
    return std::min(asked.count, pods.counted.in(asked.level, domain));
  std::int64_t sum = 0;
  for (const std::uint32_t host : problem.runs_of(asked.level).hosts(asked.level.level, domain)) {
    if (pods.need.unknown || pods.bars(host)) continue;
    std::int64_t fit = asked.count;
    for (const Need::Part& part : pods.need.parts)
      fit = std::min(fit, problem.free(host, part.row) / part.value);
    sum += std::max<std::int64_t>(fit, 0);
  }
  return std::min(asked.count, sum);
}

std::vector<std::int64_t> largest_first(std::vector<std::int64_t> room, const BoundedPods& asked) {
  std::sort(room.begin(), room.end(), std::greater<>());
  std::int64_t left = asked.count;
  std::size_t parts = 0;
  for (; left > 0 && parts < room.size(); left -= room[parts++])
    room[parts] = std::min(room[parts], left);
  room.resize(left == 0 && static_cast<std::int64_t>(parts) <= asked.most_domains ? parts : 0);
  return room;
}

}  // namespace

std::vector<std::int64_t> bounded_parts(const TreeProblem& problem, const BoundedPods& asked) {
  const topology::DomainRuns& runs = problem.runs_of(asked.level);
  std::vector<std::int64_t> room(runs.level(asked.level.level).size()), best;
  for (std::uint32_t d = 0; d < room.size(); ++d) room[d] = room_in(problem, asked, d);
  for (int level = asked.level.level; level >= std::max(asked.required, 0) && best.empty();
       --level) {
    std::int64_t least = INT64_MAX;
    for (std::uint32_t d = 0; d < runs.level(level).size(); ++d) {
      const topology::DomainRange inside = runs.inside(level, d, asked.level.level);
      const auto begin = room.begin() + inside.begin, end = room.begin() + inside.end;
      const std::int64_t sum = std::accumulate(begin, end, std::int64_t{0});
      if (sum < asked.count || sum >= least) continue;
      if (auto parts = largest_first({begin, end}, asked); !parts.empty()) {
        best = std::move(parts);
        least = sum;
      }
    }
  }
  return best.empty() && asked.required < 0 ? largest_first(std::move(room), asked) : best;
}

}  // namespace tessera::solver
