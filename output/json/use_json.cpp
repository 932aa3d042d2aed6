// SPDX-License-Identifier: Apache-2.0
#include "output/json/use_json.h"

#include <nlohmann/json.hpp>

#include "ingest/fields/timestamp.h"

namespace tessera::output {

nlohmann::ordered_json account_json(const core::AccountShare& share) {
  return {{"kind", share.account.kind_name()},
          {"name", share.account.name},
          {"depth", share.depth},
          {"weight", share.weight},
          {"weightShare", share.weight_share},
          {"recentUse", share.recent_use},
          {"useShare", share.use_share},
          {"gpuHours", share.gpu_seconds / 3600},
          {"since", ingest::timestamp_text(share.since)}};
}

nlohmann::ordered_json recent_use_json(std::span<const core::AccountShare> shares) {
  nlohmann::ordered_json items = nlohmann::ordered_json::array();
  for (const core::AccountShare& each : shares) items.push_back(account_json(each));
  return {{"apiVersion", "tessera.dev/v1alpha1"},
          {"kind", "RecentUseList"},
          {"items", std::move(items)}};
}

}  // namespace tessera::output
