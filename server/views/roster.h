// SPDX-License-Identifier: Apache-2.0
// Roster: the workloads of one state, to search and to sort
// (docs/reference/http-api.md). It never changes, so many questions can share it.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "server/views/survey.h"

namespace tessera::server {

/// Empty members select nothing.
struct RosterQuery {
  std::string key;     // "namespace/name"
  std::string search;  // words that must all occur
  std::string queue, result;
  std::string sort;  // This is a field of an item, and by default the position.
  bool descending = false;
  std::uint64_t offset = 0, limit = 0;
};

class Roster {
 public:
  /// The state needs no nodes and no pods.
  Roster(ClusterState state, const Summaries& reasons, const QueuePositions& positions);

  std::uint64_t seq() const { return state_.seq; }
  /// 400 if it cannot sort that way.
  api::Answer<nlohmann::ordered_json> workloads(const RosterQuery& query) const;

 private:
  struct Row {
    const core::WorkloadState* gang = nullptr;
    std::string key, result, reason;
    std::string words;  // in lower case
    std::int64_t pods = 0, gpus = 0;
    core::QueuePosition turn = {};
  };
  using Less = std::function<bool(const Row&, const Row&)>;
  /// Empty: there is no such field.
  static Less order_by(const std::string& field);
  static nlohmann::ordered_json item_of(const Row& row);

  ClusterState state_;
  std::vector<Row> rows_;  // by namespace and name
};

}  // namespace tessera::server
