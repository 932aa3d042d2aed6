// SPDX-License-Identifier: Apache-2.0
// Versions as Semantic Versioning 2.0.0 defines them, which is how devices state them.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tessera::ingest {

struct SemanticVersion {
  /// Returns nothing unless the text has three numbers, as in "10.0.0" or "1.2.3-rc.1+build".
  static std::optional<SemanticVersion> parse(std::string_view text);
  std::strong_ordering compare(const SemanticVersion& other) const;

  std::array<std::int64_t, 3> numbers{};
  std::vector<std::string> prerelease;
};

}  // namespace tessera::ingest
