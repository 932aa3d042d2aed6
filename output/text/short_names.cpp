// SPDX-License-Identifier: Apache-2.0
#include "output/text/short_names.h"

#include <algorithm>
#include <functional>

namespace tessera::output {
namespace {

bool is_less_from_the_end(std::string_view a, std::string_view b) {
  return std::lexicographical_compare(a.rbegin(), a.rend(), b.rbegin(), b.rend());
}

template <class Less>
void add_neighbors(std::string_view name, const std::vector<std::string_view>& sorted, Less less,
                   std::vector<std::string_view>& out) {
  const auto [first, last] = std::equal_range(sorted.begin(), sorted.end(), name, less);
  if (first != sorted.begin()) out.push_back(*(first - 1));
  if (last != sorted.end()) out.push_back(*last);
}

}  // namespace

std::string short_name(std::string_view name, std::span<const std::string_view> all) {
  constexpr std::size_t kLongestPrefix = 16, kShortestEnd = 4, kLongestEnd = 10;
  if (name.size() <= kLongestWholeName) return std::string(name);
  std::size_t prefix = kShortestPrefix, end = kShortestEnd;
  for (const std::string_view other : all) {
    if (other == name) continue;
    while (prefix <= kLongestPrefix && other.starts_with(name.substr(0, prefix))) ++prefix;
    while (end <= kLongestEnd && other.ends_with(name.substr(name.size() - end))) ++end;
  }
  if (prefix <= kLongestPrefix) return std::string(name.substr(0, prefix));
  if (end > kLongestEnd) return std::string(name);
  return std::string(name.substr(0, kShortestPrefix))
      .append("..")
      .append(name.substr(name.size() - end));
}

std::vector<std::string> short_names(std::span<const std::string_view> all) {
  std::vector<std::string_view> by_start(all.begin(), all.end()), by_end = by_start, neighbors;
  std::sort(by_start.begin(), by_start.end());
  std::sort(by_end.begin(), by_end.end(), is_less_from_the_end);
  std::vector<std::string> out;
  for (const std::string_view name : all) {
    neighbors.clear();
    add_neighbors(name, by_start, std::less<>(), neighbors);
    add_neighbors(name, by_end, is_less_from_the_end, neighbors);
    out.push_back(short_name(name, neighbors));
  }
  return out;
}

}  // namespace tessera::output
