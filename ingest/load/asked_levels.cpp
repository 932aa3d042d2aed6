// SPDX-License-Identifier: Apache-2.0
#include "ingest/load/asked_levels.h"

#include <algorithm>
#include <set>

#include "ingest/link/topologies.h"

namespace tessera::ingest {

void add_asked_levels(Loaded& loaded, const WhatIf& what_if) {
  core::Inventory& inventory = loaded.inventory;
  if (!has_derived_topology(inventory)) return;
  std::set<topology::NamedLevel> named;
  const auto add = [&](const core::Workload& workload) {
    for (const topology::NamedLevel& level : named_levels(workload)) named.insert(level);
  };
  for (const core::Workload& workload : inventory.workloads) add(workload);
  for (const TraceEntry& entry : loaded.trace) add(*entry.workload);
  const topology::Symbol outer(what_if.required.value_or(what_if.preferred.value_or("")));
  if (!outer.empty()) named.insert({outer});
  if (what_if.slice) named.insert({topology::Symbol(what_if.slice->first), outer});

  std::vector<Error>& warnings = loaded.warnings;
  for (std::string& note : add_named_levels(inventory.topologies[0], inventory.nodes,
                                            std::vector(named.begin(), named.end()))) {
    if (std::none_of(warnings.begin(), warnings.end(),
                     [&](const Error& told) { return told.message == note; }))
      warnings.push_back({ErrorCode::kInvalidInput, std::move(note)});
  }
}

}  // namespace tessera::ingest
