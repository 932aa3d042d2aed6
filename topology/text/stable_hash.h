// SPDX-License-Identifier: Apache-2.0
// The 64-bit FNV-1a hash. Stored names and Kueue's order of resources depend on its values.
#pragma once

#include <cstdint>
#include <string_view>

namespace tessera {

inline std::uint64_t stable_hash(std::string_view text) {
  std::uint64_t hash = 14695981039346656037U;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211U;
  return hash;
}

}  // namespace tessera
