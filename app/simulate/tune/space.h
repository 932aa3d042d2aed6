// SPDX-License-Identifier: Apache-2.0
// Space: the profiles that `tune` may try, as grids over keys of the schema.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/schema.h"
#include "config/settings.h"

namespace tessera::app {

struct Grid {
  struct Axis {
    const config::ProfileField* field;
    std::vector<std::int64_t> values;
  };

  config::Profile base;
  std::vector<Axis> axes = {};
};

using Space = std::vector<Grid>;

/// The profiles of the settings, several patient ones, and a grid around the baseline over the keys
/// that the schema marks. Of the built-in profiles, it has `default`, `general` and `kueue-0.19`.
Space default_space(const config::Settings& settings, const config::Profile& baseline);

/// With any error, the space must not be used.
Space read_space(const std::string& file, const config::Settings& settings,
                 const config::Profile& baseline, std::vector<Error>& errors);

/// Names the keys that the space varies where they have no effect.
std::vector<std::string> idle_axes(const Space& space);

/// At most `most` different profiles, in an order that the seed decides. Grids of one point come
/// first. A profile that equals one of the settings has its name.
std::vector<config::Profile> draw_candidates(const Space& space, const config::Settings& settings,
                                             std::size_t most, std::uint64_t seed);

}  // namespace tessera::app
