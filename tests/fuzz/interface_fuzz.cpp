// SPDX-License-Identifier: Apache-2.0
// Any bytes as the gangScheduling of a ResourceInterface for a fixed owner. Each of its pods ends
// in one gang or in one error.
#include <cstdint>
#include <cstdlib>

#include "ingest/groups/grouping.h"
#include "ingest/load/load.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace tessera;
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (text.find_first_of("\r\n") != std::string::npos) return 0;  // it stays one document
  std::string objects =
      R"({"apiVersion":"x.io/v1","kind":"W","metadata":{"name":"w","annotations":{"topology-required.kai.scheduler/root.a":"rack"}},
      "spec":{"k":2,"big":2147483647,"m":{"a":[1,"2"],"b":null},"l":[{"id":"a","k":5},null,{"id":"B","k":0,"s":true}]}})";
  for (const std::string name : {"0", "3", "a"}) {
    objects += R"({"apiVersion":"v1","kind":"Pod","spec":{"containers":[]},"metadata":{"name":")" +
               name + R"(","labels":{"r":"a","i":")" + name +
               R"("},"ownerReferences":[{"apiVersion":"x.io/v1","kind":"W","name":"w"}]}})";
  }
  const config::Settings settings;
  ingest::Loader loader(settings);
  loader.keep(ingest::Keep::kTemplates);
  loader.read_text(objects, "objects", ingest::Role::kRequest);
  loader.read_text(
      "apiVersion: kai.scheduler/v1\nkind: ResourceInterface\nmetadata: {name: i}\nspec:\n "
      "targetGVK: {group: x.io, version: v1, kind: W}\n gangScheduling: " +
          text,
      "document", ingest::Role::kState);
  const ingest::Loaded loaded = loader.finish();
  std::size_t pods = loaded.grouping->refused.size();
  for (const ingest::GangDraft& gang : loaded.grouping->gangs) pods += gang.members.size();
  if (pods != 3) std::abort();
  return 0;
}
