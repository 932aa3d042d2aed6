// SPDX-License-Identifier: Apache-2.0
// Mix: classes of gangs with their shares, sizes and run times, as a file describes them
// (docs/guide/tuning.md). The built-in mixes are the files of examples/mixes/.
#pragma once

#include <string>
#include <vector>

#include "ingest/tables/trace_row.h"
#include "topology/text/result.h"

namespace tessera::app {

/// Times in seconds: exponential if `mean` is above 0, otherwise lognormal.
struct Durations {
  double median = 0, sigma = 0, mean = 0;
  double longest = 365 * 86'400;
};

struct GangClass {
  double weight = 1;
  ingest::TraceRow row = {};  // without times
  Durations run = {};
  std::int64_t permanent = 0;  // This many gangs of the class arrive first, and never end.
  Where where = {};
};

struct FailureClass {
  double rate = 0;  // failures of one node in a day
  Durations down = {};
  double drained = 0;  // This share of the nodes is cordoned before the pods end.
};

struct Mix {
  std::vector<GangClass> classes;    // Their gangs are drawn by weight.
  std::vector<GangClass> permanent;  // These classes have only permanent gangs.
  std::vector<FailureClass> failures;
};

/// `name` is that of a built-in mix, or a path. With any error, the mix must not be used.
Mix read_mix(const std::string& name, std::vector<Error>& errors);

/// Leaves out the classes that the cluster cannot hold. Fails if none is left, if a class names a
/// queue that the cluster lacks, or if a permanent gang does not fit.
Result<Mix> fit_mix(Mix mix, const ingest::RowCluster& cluster);

}  // namespace tessera::app
