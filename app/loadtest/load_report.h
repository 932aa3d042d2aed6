// SPDX-License-Identifier: Apache-2.0
// What `loadtest` prints of its figures. Pure.
#pragma once

#include <string>
#include <vector>

#include "app/loadtest/thresholds.h"
#include "output/html/report.h"

namespace tessera::app {

struct LoadRecord {
  std::string run;
  std::int64_t nodes = 0;
  LoadPlan plan = {};
  double speed = 0;         // It is set only for a trace.
  double client_cores = 0;  // processor time of this process over the time of the load
  bool interrupted = false;
};

output::Report load_report(const LoadRecord& record, const LoadFigures& figures,
                           const std::vector<Threshold>& thresholds);

}  // namespace tessera::app
