// SPDX-License-Identifier: Apache-2.0
// Any bytes as manifests, state and request alike: reading, linking and naming end, positions of
// workloads are valid, and names are unique.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <set>
#include <string_view>

#include "ingest/load/load.h"
#include "output/views/tree_view.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace tessera;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  config::Settings settings;
  if (size % 3 == 0) settings.kinds.dialect = config::Dialect::kKai;
  ingest::Loader loader(settings);
  if (size % 2 == 0) loader.keep(ingest::Keep::kEverything);
  loader.read_text(text.substr(0, size / 2), "state", ingest::Role::kState);
  loader.read_text(text, "request", ingest::Role::kRequest);
  const ingest::Loaded loaded = loader.finish();
  std::set<std::string> keys;
  for (const core::Workload& workload : loaded.inventory.workloads) {
    if (!keys.insert(workload.key()).second) std::abort();
  }
  for (const std::size_t position : loaded.to_place) {
    if (position >= loaded.inventory.workloads.size()) std::abort();
  }
  if (!loaded.grouping) return 0;
  const auto report =
      output::group_report(loaded, output::GroupForm::kTree, std::vector<bool>(keys.size(), true));
  output::write_tree_table(report.gangs, true, [](std::string_view) {});
  return 0;
}
