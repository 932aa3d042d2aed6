// SPDX-License-Identifier: Apache-2.0
// The batch/v1 JobSpec, for the kinds that hold one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include "ingest/drafts/shapes.h"

namespace tessera::ingest {

inline constexpr std::string_view kBatchMinMember = "kai.scheduler/batch-min-member";

/// How many pods of a JobSpec run at once, and whether they carry an index.
struct JobSize {
  std::int64_t parallelism = 1;
  std::optional<std::int64_t> completions;  // absent: a work queue
  bool indexed = false;

  std::int64_t pods() const { return std::min(parallelism, completions.value_or(parallelism)); }
};

/// `indexed`: the completion mode if none is written.
JobSize read_job_size(Reading& in, const Cursor& spec, bool indexed);

inline constexpr std::string_view kCompletionIndexLabel =
    "batch.kubernetes.io/job-completion-index";

}  // namespace tessera::ingest
