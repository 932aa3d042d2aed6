// SPDX-License-Identifier: Apache-2.0
// SPDX-License-Identifier: Apache-2.0
// EventTexts: the JSON of the latest events, so that many watches render an event once.
//
// Any thread may use it. It keeps a bounded number of bytes.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <tuple>

#include "server/scheduler/commit.h"

namespace tessera::server {

class EventTexts {
 public:
  /// Appends the item as of the event `version`. An event has the item before it and after it.
  void append(const api::Item& item, const std::string& api_version, std::uint64_t version,
              bool is_after, std::string& out);

 private:
  using Texts =
      std::map<std::tuple<std::uint64_t, const live::ApiKind*, bool, std::string>, std::string>;

  std::mutex mutex_;
  Texts texts_;
  std::size_t bytes_ = 0;
};

}  // namespace tessera::server
