// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/definition_changes.h"

#include <algorithm>
#include <map>
#include <tuple>

namespace tessera::server {
namespace {

template <class Record, class PlaceOf, class Equal>
void add_differing(const std::vector<Record>& before, const std::vector<Record>& after,
                   PlaceOf place_of, Equal equal, Places& out) {
  std::map<Places::value_type, const Record*> left;
  for (const Record& each : before) left.emplace(place_of(each), &each);
  for (const Record& each : after) {
    const auto was = left.extract(place_of(each));
    if (!was || !equal(*was.mapped(), each)) out.insert(place_of(each));
  }
  for (const auto& [place, record] : left) out.insert(place);
}

}  // namespace

std::optional<Places> changed_places(const core::Inventory& before, const core::Inventory& after) {
  const bool same_checks = std::equal(
      before.checks.begin(), before.checks.end(), after.checks.begin(), after.checks.end(),
      [](const auto& a, const auto& b) {
        return std::tie(a.name, a.active, a.controller) == std::tie(b.name, b.active, b.controller);
      });
  if (!same_checks || before.has_queues != after.has_queues ||
      before.has_flavors != after.has_flavors)
    return std::nullopt;
  Places out;
  add_differing(
      before.namespaces, after.namespaces,
      [](const auto& each) { return Places::value_type(each.name, ""); },
      [](const auto& a, const auto& b) { return a.labels == b.labels; }, out);
  add_differing(
      before.local_queues, after.local_queues,
      [](const auto& each) { return Places::value_type(each.namespace_name, each.name); },
      [](const auto& a, const auto& b) {
        return a.cluster_queue == b.cluster_queue && a.stop == b.stop && a.weight == b.weight;
      },
      out);
  return out;
}

}  // namespace tessera::server
