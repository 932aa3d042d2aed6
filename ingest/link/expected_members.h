// SPDX-License-Identifier: Apache-2.0
// Jobs whose pod templates name a pod group of the input, and that have no pods yet: such a job is
// replaced by the pods that it will make, and these become members like any other pod.
//
// Called before the linking step. A job stays as it is if it has a pod, a Workload or a queue of
// Kueue, if it runs or is invalid, or if Tessera manages it or a pod of its group in a cluster:
// there, only pods that exist may count towards a minimum.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "config/kind_settings.h"
#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// A pod without a name and a request for each template of the job that names a pod group.
std::vector<PodObject> grouped_templates(const JobObject& job);

struct ExpectedMembers {
  std::size_t given_pods = 0;  // the pods of the context from here on are expected
  std::set<std::string> finished = {};

  /// True for a pod group that has no pod left, and whose jobs are all finished.
  bool has_finished(const ObjectHeader& group) const;
};

ExpectedMembers add_expected_members(ReadContext& context, const config::KindSettings& settings);

}  // namespace tessera::ingest
