// SPDX-License-Identifier: Apache-2.0
// Start here: what `tessera group` shows of an input, and what it finds wrong.
//
// Made from what was loaded with Keep::kEverything, which must outlive it. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ingest/groups/grouping.h"
#include "ingest/load/loaded.h"
#include "output/views/list_writer.h"

namespace tessera::output {

enum class GroupForm : std::uint8_t { kTree, kKueue, kKai };

struct ShownGang {
  const ingest::GangDraft& draft;
  const core::Workload& workload;
};

struct GroupFinding {
  Error error;
  std::vector<std::string> pods = {};  // that get no gang because of it
};

struct GroupReport {
  std::vector<ShownGang> gangs;                // the valid ones, in the order of the input
  std::vector<GroupFinding> errors, warnings;  // each once
};

/// `wanted`: by position in Inventory::workloads.
GroupReport group_report(const ingest::Loaded& input, GroupForm form,
                         const std::vector<bool>& wanted);

/// The lists `errors` and `warnings`.
void write_findings(const ingest::Grouping& grouping, const GroupReport& report, ListWriter& out);

/// An entry of ownerReferences.
nlohmann::ordered_json owner_json(const ingest::ObjectHeader& owner);
nlohmann::ordered_json owner_json(const core::Origin& owner);

}  // namespace tessera::output
