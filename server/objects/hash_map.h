// SPDX-License-Identifier: Apache-2.0
// HashMap: for the tables that have a row for each object or gang of a server.
//
// They are far larger than the processor's cache. A look-up here reads half as many lines of memory
// as one in std::unordered_map, and growing reads no key. Adding or removing a row moves others.
#pragma once

#include <tsl/robin_map.h>

namespace tessera::live {

/// Not for keys that count up: these would lie side by side, and move each other.
template <class Key, class Value>
using HashMap = tsl::robin_map<Key, Value, std::hash<Key>, std::equal_to<Key>,
                               std::allocator<std::pair<Key, Value>>, true>;

/// Returns a map that grows late, for a table whose slots take a large part of a server's memory.
template <class Map>
Map dense_map() {
  Map map;
  map.max_load_factor(0.85F);
  return map;
}

}  // namespace tessera::live
