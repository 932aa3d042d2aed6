// SPDX-License-Identifier: Apache-2.0
// Keep: how much of the grouping step (grouping.h) a command needs when loading is over.
#pragma once

#include <cstdint>

namespace tessera::ingest {

struct Grouping;

enum class Keep : std::uint8_t {
  kNothing,
  kGangs,       // the Grouping, without the texts of objects
  kEverything,  // the same, to be shown, not placed: also pods that run become gangs
  kTemplates,   // the same with the texts, into which roles point
};

}  // namespace tessera::ingest
