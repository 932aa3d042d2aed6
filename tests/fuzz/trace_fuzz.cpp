// SPDX-License-Identifier: Apache-2.0
// Any bytes as a trace: reading ends, entries are in the order of time, with times within
// bounds; a line that gives nothing gives an error.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "ingest/load/load.h"

namespace {

void demand(bool holds) {
  if (!holds) std::abort();
}

void read_as(std::string_view text, const char* file) {
  using namespace tessera;
  constexpr std::int64_t kMost = 3'155'760'000'000'000'000;
  const config::Settings settings;
  ingest::Loader loader(settings);
  loader.read_trace_text(text, file);
  const ingest::Loaded loaded = loader.finish();
  std::int64_t before = 0;
  for (const ingest::TraceEntry& entry : loaded.trace) {
    demand(entry.arrival >= before && entry.arrival <= kMost);
    demand(entry.start >= 0 && entry.start <= kMost);
    demand(entry.run == ingest::kRunsForEver || (entry.run >= 0 && entry.run <= kMost));
    demand(entry.workload->created == entry.arrival && entry.workload->invalid.empty());
    demand(!entry.workload->gang.pod_sets.empty());
    before = entry.arrival;
  }
  demand(!loaded.trace.empty() || loaded.objects == 0 || !loaded.errors.empty() ||
         !loaded.warnings.empty() || loaded.of_history);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  for (const char* file : {"trace", "trace.csv", "trace.swf"})
    read_as({reinterpret_cast<const char*>(data), size}, file);
  return 0;
}
