// SPDX-License-Identifier: Apache-2.0
// SiblingCensus: where the siblings of one rule are, for an explanation. A value.
#pragma once

#include <string>
#include <vector>

namespace tessera::core {

struct SiblingCensus {
  struct Domain {
    std::string name;
    std::int64_t siblings = 0;
    bool is_allowed = true;
  };

  std::string rule;  // This is its rule_text().
  bool is_required = true;
  std::vector<Domain> domains = {};  // They are sorted by name, and each has siblings.
};

}  // namespace tessera::core
