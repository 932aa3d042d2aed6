// SPDX-License-Identifier: Apache-2.0
// Objective: the metric that `tune` improves, and the bounds that other metrics must keep.
#pragma once

#include <string>
#include <vector>

#include "app/simulate/paired.h"
#include "topology/text/result.h"

namespace tessera::app {

struct Constraint {
  /// The bound is `value`, the baseline times `value`, or the baseline's use plus `value`.
  enum class Form : std::uint8_t { kAbsolute, kFactor, kPoints };

  Metric metric;
  bool is_minimum = false;
  Form form = Form::kAbsolute;
  double value = 0;
  std::string written = {};

  /// By the means. It also holds if no sample has the metric.
  bool holds(const Paired& paired) const;
  /// "GPU use under load >= baseline-1.5%"
  std::string text() const { return metric.name() + (is_minimum ? " >= " : " <= ") + written; }
};

struct Objective {
  Metric metric;
  std::vector<Constraint> constraints = {};
};

/// An empty `file` gives the default objective. With any error, the result must not be used.
Objective read_objective(const std::string& file, std::vector<Error>& errors);

}  // namespace tessera::app
