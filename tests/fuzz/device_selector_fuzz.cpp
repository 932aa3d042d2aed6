// SPDX-License-Identifier: Apache-2.0
// Any bytes as a CEL selector: parsing and evaluation end, and knowing less about a device never
// rules it out.
#include <cstdlib>

#include "ingest/devices/cel_grammar.h"
#include "ingest/devices/selector.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace tessera::ingest;
  using enum DeviceFields::Section;
  using enum DeviceFields::Type;
  DeviceFields fields;
  fields.add(kAttributes, "s", {kString, "Text"});
  fields.add(kAttributes, "d/b", {kBool, "true"});
  fields.add(kAttributes, "e/i", {kInt, "-7"});
  fields.add(kAttributes, "o", {kOther, ""});
  fields.add(kAttributes, "v", {kVersion, "1.2.3-rc.1"});
  fields.add(kCapacity, "q", {kQuantity, "1Gi"});
  const DeviceSelector selector({std::string(data, data + size)});
  cel::syntax_error(std::string(data, data + size));
  if (!selector.failure("d", fields).empty() && selector.may_match("d", fields)) std::abort();
  bool matched = false;
  for (const FieldTrust trust :
       {FieldTrust::kComplete, FieldTrust::kSomeMissing, FieldTrust::kNone}) {
    const bool matches = selector.may_match("d", fields, trust);
    if (matched && !matches) std::abort();
    matched = matches;
  }
  return 0;
}
