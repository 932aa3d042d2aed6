// SPDX-License-Identifier: Apache-2.0
// Threshold: a bound that a figure of a load test must keep (docs/guide/load-testing.md).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/loadtest/open_loop.h"
#include "topology/text/result.h"

namespace tessera::app {

struct Threshold {
  std::string metric;
  std::optional<double> percentile = {};  // of a latency
  std::optional<double> min = {}, max = {};
  /// At most one of these narrows the time to admission down to some gangs.
  std::optional<std::int64_t> size_class = {}, priority = {};

  /// Returns nothing if no gang has the figure.
  std::optional<double> value(const LoadFigures& figures) const;
  /// False without a value.
  bool holds(const LoadFigures& figures) const;
};

/// With any error, the result must not be used.
std::vector<Threshold> read_thresholds(const std::string& file, std::vector<Error>& errors);

}  // namespace tessera::app
