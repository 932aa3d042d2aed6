// SPDX-License-Identifier: Apache-2.0
// Any bytes as what reaches a server: a batch, a selector, a row of its journal. Every gang that
// comes of a batch has a text for clients, and a row that reads back as it was written.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "model/codec/record_text.h"
#include "server/api/item_table.h"
#include "server/api/selector.h"
#include "server/api/write.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace api = tessera::api;
  namespace core = tessera::core;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)api::Selector::parse("", text, "");
  std::string_view row = text;
  core::WorkloadState unused;
  core::read_value(row, unused);

  tessera::live::ObjectStore objects;
  std::uint64_t seq = 0;
  for (api::Write& write :
       api::writes_of(text, {.facts = size % 2 == 0}).value_or(std::vector<api::Write>())) {
    write.uid = tessera::live::new_uid(0, ++seq, 0);
    if (size % 3 == 0)
      api::read_ahead(objects.cluster().reader(), write, {},
                      [](const auto&, const auto&) { return false; });
    auto checked = api::check_write(objects, write, {}, seq);
    if (!checked) continue;
    for (const auto& change : checked->changes)
      objects.take(change, std::exchange(checked->probe, {}));
    objects.derive(0, ++seq);
    objects.gangs().end_turn();
  }
  for (const auto& [key, gang] : objects.gangs().all()) {
    api::table_row({nullptr, gang}, 0, 0, false);
    const std::string written = core::text_of_value(*gang);
    core::WorkloadState read;
    if (!core::read_value(row = written, read) || core::text_of_value(read) != written)
      std::abort();
  }
  return 0;
}
