// SPDX-License-Identifier: Apache-2.0
// Item: one object as clients see it. A Workload is its gang, with its stored object if it has one.
//
// Two shared pointers to values that never change; any thread. The text is made when it is asked
// for.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "server/api/api_json.h"
#include "server/objects/object.h"
#include "server/objects/workload_store.h"

namespace tessera::api {

struct Item {
  live::ObjectPtr object = {};
  live::GangPtr gang = {};

  explicit operator bool() const { return object || gang; }
  const live::ApiKind& kind() const { return object ? *object->kind : live::workload_kind(); }
  const std::string& namespace_name() const {
    return object ? object->namespace_name : gang->workload->namespace_name;
  }
  const std::string& name() const { return object ? object->name : gang->workload->name; }
  const std::string& uid() const { return object ? object->uid : gang->workload->uid; }
  std::uint64_t version() const {
    return std::max(object ? object->version : 0, gang ? gang->version : 0);
  }

  /// Nanoseconds since the epoch.
  std::int64_t created() const { return object ? object->created : gang->workload->made; }
  /// About the length of text().
  std::size_t size() const;
  /// Of an object: its uid and content. Of a Workload: what it asks for and what it holds, whoever
  /// made it. Versions, times and the reason why it waits do not count.
  std::uint64_t hash() const;

  /// For its labels and annotations; cheaper than text().
  Json metadata() const;
  /// JSON. `api_version` counts for Kueue's kinds; other objects keep theirs.
  /// `shown_version`: in place of version().
  std::string text(std::string_view api_version = {}, std::uint64_t shown_version = 0) const;
};

/// Takes what the server wrote out of the status of a Workload that a client sends back.
void drop_server_status(const live::GangPtr& gang, Json& workload);
/// Returns the engine's reason, unless the Kubernetes connector has reported a more exact one.
core::Reason recorded_reason(const core::WorkloadState& gang);

/// As in the condition QuotaReserved.
std::string waiting_reason(const core::WorkloadState& gang);

}  // namespace tessera::api
