// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/constraints.h"

#include <algorithm>
#include <map>
#include <set>

namespace tessera::ingest {
namespace {

using Values = std::vector<std::string>;

/// Returns nothing if the device lacks one of the attributes.
std::optional<Values> values_of(const DeviceCandidate& each,
                                const std::vector<std::string>& names) {
  constexpr auto kSection = DeviceFields::Section::kAttributes;
  Values values;
  for (const std::string_view name : names) {
    const std::size_t slash = name.find('/');
    auto field = each.device->fields.find(kSection, name);
    if (!field && name.substr(0, slash) == each.driver)
      field = each.device->fields.find(kSection, name.substr(slash + 1));
    if (!field) return std::nullopt;
    values.push_back(static_cast<char>(field->type) + std::string(field->text));
  }
  return values;
}

/// The devices that agree in all matching attributes.
class MatchingDevices {
 public:
  void add(const DeviceCandidate& device, Values distinct) {
    left_.push_back({&device, std::move(distinct)});
  }

  /// Returns false if they do not suffice for a further claim.
  bool serve(const std::vector<std::pair<std::size_t, std::int64_t>>& counts_of_parts) {
    std::set<std::pair<std::size_t, std::string>> used;  // These are attributes with their values.
    std::vector<Member> shared;
    for (const auto& [part, count] : counts_of_parts) {
      for (std::int64_t taken = 0; taken < count; ++taken) {
        const auto next = std::ranges::find_if(left_, [&](const Member& each) {
          return each.device->serves[part] && !is_used(each, used);
        });
        if (next == left_.end()) return false;
        for (std::size_t i = 0; i < next->distinct.size(); ++i) used.emplace(i, next->distinct[i]);
        if (next->device->device->is_shared) shared.push_back(*next);
        left_.erase(next);
      }
    }
    left_.append_range(shared);
    return true;
  }

 private:
  struct Member {
    const DeviceCandidate* device;
    Values distinct;
  };

  static bool is_used(const Member& each,
                      const std::set<std::pair<std::size_t, std::string>>& used) {
    for (std::size_t i = 0; i < each.distinct.size(); ++i) {
      if (used.contains({i, each.distinct[i]})) return true;
    }
    return false;
  }

  std::vector<Member> left_;
};

}  // namespace

std::int64_t claims_served(const DeviceConstraint& constraint,
                           const std::vector<DeviceCandidate>& devices) {
  constexpr std::int64_t kMostClaims = 256;  // Shared devices are never used up.
  std::vector<std::pair<std::size_t, std::int64_t>> counts;
  std::vector<std::int64_t> choices;
  for (std::size_t p = 0; p < constraint.parts.size(); ++p) {
    choices.push_back(
        std::ranges::count_if(devices, [&](const auto& each) { return each.serves[p]; }));
    const std::int64_t count = constraint.parts[p].count;
    counts.emplace_back(p, count > 0 ? count : std::max<std::int64_t>(1, choices[p]));
  }
  // The request with the fewest devices to choose from chooses first.
  std::ranges::stable_sort(counts, {}, [&](const auto& each) { return choices[each.first]; });
  std::map<Values, MatchingDevices> groups;
  for (const DeviceCandidate& each : devices) {
    const std::optional<Values> matching = values_of(each, constraint.matching),
                                distinct = values_of(each, constraint.distinct);
    if (matching && distinct) groups[*matching].add(each, *distinct);
  }
  std::int64_t claims = 0;
  for (auto& [values, group] : groups) {
    while (claims < kMostClaims && group.serve(counts)) ++claims;
  }
  return claims;
}

}  // namespace tessera::ingest
