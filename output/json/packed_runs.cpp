// SPDX-License-Identifier: Apache-2.0
#include "output/json/packed_runs.h"

#include <algorithm>
#include <string_view>

#include "output/json/prefix_runs.h"

namespace tessera::output {
namespace {

// Bytes of JSON around the values.
constexpr std::size_t kSliceBytes =
    std::string_view(R"({"domainCount":10,"valuesPerLevel":[],"podCounts":{"universal":1}})")
        .size();
constexpr std::size_t kUniversalBytes = std::string_view(R"({"universal":""},)").size();
constexpr std::size_t kIndividualBytes = std::string_view(R"({"individual":{"roots":[]}},)").size();
constexpr std::size_t kAffixBytes = std::string_view(R"("prefix":"",)").size();
constexpr std::size_t kRootBytes = 3, kCountBytes = 2;

/// What the values of one level have in common, over a run.
struct SharedText {
  std::size_t prefix = 0, suffix = 0, shortest = 0;
  bool whole = true;
  bool operator==(const SharedText&) const = default;
};

/// A run that may be the last one so far.
struct OpenRun {
  std::size_t begin = 0;
  std::vector<SharedText> levels;
  bool same_pods = true;
  std::size_t text_bytes = 0;  // of all its values, written in full
  std::size_t cost = 0;        // with the runs before it
};

/// Compares each domain with the one before it: a run shares the least that its neighbours share.
std::vector<SharedText> shared_by_neighbours(const Assignment& assignment) {
  std::vector<SharedText> shared(assignment.levels.size());
  for (std::size_t i = 1; i < assignment.domains.size(); ++i) {
    for (std::size_t level = 0; level < assignment.levels.size(); ++level) {
      const std::string& a = assignment.domains[i - 1].values[level];
      const std::string& b = assignment.domains[i].values[level];
      shared.push_back({common_prefix(a, b), common_suffix(a, b), b.size(), a == b});
    }
  }
  return shared;
}

std::size_t bytes_of_run(const OpenRun& run, std::size_t domains) {
  std::size_t bytes = kSliceBytes + run.text_bytes + (run.same_pods ? 0 : domains * kCountBytes);
  for (const SharedText& text : run.levels) {
    bytes -= (domains - 1) * std::min(text.prefix + text.suffix, text.shortest);
    if (text.whole) {
      bytes += kUniversalBytes;
      continue;
    }
    bytes += kIndividualBytes + domains * kRootBytes;
    bytes += (text.prefix > 0 ? kAffixBytes : 0) + (text.suffix > 0 ? kAffixBytes : 0);
  }
  return bytes;
}

/// Runs that share the same grow by the same bytes, so only the cheaper stays. A longer run never
/// shares more: such runs are neighbours, and few stay open.
void drop_dearer_runs(std::vector<OpenRun>& open) {
  for (std::size_t i = open.size(); i-- > 1;) {
    const OpenRun &longer = open[i - 1], &shorter = open[i];
    if (longer.same_pods != shorter.same_pods || longer.levels != shorter.levels) continue;
    open.erase(open.begin() + static_cast<std::ptrdiff_t>(longer.cost < shorter.cost ? i : i - 1));
  }
}

/// Adds the domain `at` to every open run, and opens a run with it.
void extend_runs(std::vector<OpenRun>& open, const Assignment& assignment,
                 const std::vector<SharedText>& neighbours, std::size_t at) {
  const AssignedDomain& domain = assignment.domains[at];
  OpenRun alone;
  alone.begin = at;
  for (const std::string& value : domain.values) {
    alone.levels.push_back({value.size(), value.size(), value.size(), true});
    alone.text_bytes += value.size();
  }
  std::erase_if(open, [&](const OpenRun& run) { return at - run.begin == kMostDomainsInSlice; });
  for (OpenRun& run : open) {
    run.text_bytes += alone.text_bytes;
    run.same_pods = run.same_pods && domain.pods == assignment.domains[at - 1].pods;
    for (std::size_t level = 0; level < run.levels.size(); ++level) {
      const SharedText& next = neighbours[at * run.levels.size() + level];
      SharedText& text = run.levels[level];
      text = {std::min(text.prefix, next.prefix), std::min(text.suffix, next.suffix),
              std::min(text.shortest, next.shortest), text.whole && next.whole};
    }
  }
  open.push_back(std::move(alone));
}

/// The cheapest cuts if each slice costs `toll` bytes more than it has.
std::vector<std::size_t> cheapest_runs(const Assignment& assignment,
                                       const std::vector<SharedText>& neighbours,
                                       std::size_t toll) {
  const std::size_t count = assignment.domains.size();
  std::vector<std::size_t> cost(count + 1), last_begin(count + 1);  // of the first n domains
  std::vector<OpenRun> open;
  for (std::size_t end = 1; end <= count; ++end) {
    extend_runs(open, assignment, neighbours, end - 1);
    cost[end] = SIZE_MAX;
    for (OpenRun& run : open) {
      run.cost = cost[run.begin] + toll + bytes_of_run(run, end - run.begin);
      if (run.cost >= cost[end]) continue;
      cost[end] = run.cost;
      last_begin[end] = run.begin;
    }
    drop_dearer_runs(open);
  }
  std::vector<std::size_t> ends;
  for (std::size_t end = count; end > 0; end = last_begin[end]) ends.push_back(end);
  std::reverse(ends.begin(), ends.end());
  return ends;
}

}  // namespace

// Looks for the lowest toll that leaves few enough slices.
std::vector<std::size_t> packed_runs(const Assignment& assignment) {
  constexpr std::size_t kHighestToll = std::size_t{1} << 32U;  // more than any slice has
  const std::vector<SharedText> neighbours = shared_by_neighbours(assignment);
  std::size_t too_low = 0, enough = 0;
  std::vector<std::size_t> best = cheapest_runs(assignment, neighbours, 0);
  while (best.size() > kMostSlices && enough < kHighestToll) {
    too_low = enough;
    enough = 4 * enough + kSliceBytes;
    best = cheapest_runs(assignment, neighbours, enough);
  }
  while (enough - too_low > 1) {
    const std::size_t toll = (too_low + enough) / 2;
    std::vector<std::size_t> runs = cheapest_runs(assignment, neighbours, toll);
    if (runs.size() > kMostSlices) {
      too_low = toll;
    } else {
      enough = toll;
      best = std::move(runs);
    }
  }
  return best;
}

}  // namespace tessera::output
