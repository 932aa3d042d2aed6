// SPDX-License-Identifier: Apache-2.0
// Threshold: a bound that a figure of a load test must keep (docs/guide/load-testing.md).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/client/open_loop.h"
#include "topology/text/result.h"

namespace tessera::app {

struct Threshold {
  std::string metric;
  std::optional<double> percentile = {};  // of a latency
  std::optional<double> min = {}, max = {};

  /// Seconds, gangs a second, or gangs. Nothing: a latency, and no gang was submitted.
  std::optional<double> value(const LoadFigures& figures) const;
  /// False without a value.
  bool holds(const LoadFigures& figures) const;
};

/// With any error, the result must not be used.
std::vector<Threshold> read_thresholds(const std::string& file, std::vector<Error>& errors);

}  // namespace tessera::app
