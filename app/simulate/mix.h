// SPDX-License-Identifier: Apache-2.0
// Mix: classes of gangs with their shares, sizes and run times, as a file describes them
// (docs/guide/tuning.md). The built-in mixes are the files of examples/mixes/.
#pragma once

#include <string>
#include <vector>

#include "ingest/tables/trace_row.h"
#include "topology/text/result.h"

namespace tessera::app {

struct GangClass {
  double weight = 1;
  ingest::TraceRow row = {};  // without times
  /// Run times in seconds: exponential if `mean` is above 0, otherwise lognormal.
  double median = 0, sigma = 0, mean = 0;
  double longest = 365 * 86'400;
  Where where = {};
};

using Mix = std::vector<GangClass>;

/// `name` is that of a built-in mix, or a path. With any error, the mix must not be used.
Mix read_mix(const std::string& name, std::vector<Error>& errors);

/// Leaves out the classes that the cluster cannot hold. Fails if none is left, or if a class names
/// a queue that the cluster lacks.
Result<Mix> fit_mix(Mix mix, const ingest::RowCluster& cluster);

}  // namespace tessera::app
