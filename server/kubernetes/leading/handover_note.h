// SPDX-License-Identifier: Apache-2.0
// HandoverNote: the annotation of the Lease in which a leader passes its handovers to the next one.
// Tenants cannot write it. Any thread may call, and times are those of the wall clock.
#pragma once

#include <map>
#include <mutex>
#include <optional>

#include "model/handover.h"
#include "server/api/api_json.h"

namespace tessera::kubernetes {

class HandoverNote {
 public:
  /// A damaged annotation is logged, and counts as empty.
  static core::HandoverList read(const api::Json& annotations, std::int64_t now);

  void set(const std::vector<core::Handover>& all, std::int64_t window, std::int64_t now);
  /// Leaves the note of an earlier leader as it is, until set() has been called.
  void write(api::Json& annotations, std::int64_t now) const;

 private:
  struct Noted {
    core::Handover handover;
    std::int64_t until = 0;
  };

  mutable std::mutex mutex_;
  std::optional<std::map<std::string, Noted>> by_run_;
};

}  // namespace tessera::kubernetes
