// SPDX-License-Identifier: Apache-2.0
#include "server/api/delete_options.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace tessera::api {
namespace {

Answer<void> take_dry_run(std::string_view value, Write& write) {
  if (value != "All") return refuse(400, R"(dryRun must be ["All"])");
  write.dry_run = true;
  return {};
}

std::optional<std::uint64_t> take_varint(std::string_view& bytes) {
  constexpr unsigned kMore = 0x80;
  std::uint64_t number = 0;
  for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(bytes[0]);
    bytes.remove_prefix(1);
    number |= std::uint64_t{byte & (kMore - 1)} << shift;
    if ((byte & kMore) == 0) return number;
  }
  return std::nullopt;
}

struct WireField {
  std::uint64_t tag = 0, number = 0;  // the tag holds the field's number and its wire type
  std::string_view bytes = {};
};
constexpr std::uint64_t kVarint = 0, kBytes = 2;
constexpr std::uint64_t wire_tag(std::uint64_t field, std::uint64_t type) {
  return field << 3U | type;
}

/// Calls `take` for each field. These messages hold only varints and byte strings.
template <class Take>
Answer<void> for_each_wire_field(std::string_view message, Take take) {
  while (!message.empty()) {
    const auto tag = take_varint(message), number = take_varint(message);
    const bool has_bytes = tag && (*tag & 7U) == kBytes;
    if (!tag || !number || (has_bytes ? *number > message.size() : (*tag & 7U) != kVarint))
      return refuse(400, "the DeleteOptions are no valid protobuf");
    const WireField field{*tag, *number, message.substr(0, has_bytes ? *number : 0)};
    message.remove_prefix(field.bytes.size());
    if (Answer<void> taken = take(field); !taken) return taken;
  }
  return {};
}

Answer<void> take_wire_option(const WireField& option, Write& write) {
  constexpr std::uint64_t kGracePeriod = 1, kPreconditions = 2, kDryRun = 5;
  if (option.tag >> 3U == kDryRun) return take_dry_run(option.bytes, write);
  if (option.tag == wire_tag(kGracePeriod, kVarint) && option.number == 0) write.force = true;
  if (option.tag != wire_tag(kPreconditions, kBytes)) return {};
  return for_each_wire_field(option.bytes, [&](const WireField& each) {
    if (each.tag == wire_tag(1, kBytes)) write.manifest.uid = each.bytes;
    if (each.tag == wire_tag(2, kBytes)) write.manifest.version = each.bytes;
    return Answer<void>();
  });
}

}  // namespace

Answer<void> take_delete_options(reader::Value options, Write& write) {
  using reader::Type;
  const reader::Value dry_run = options["dryRun"], preconditions = options["preconditions"];
  if (dry_run.type() != Type::kNull && !dry_run.is(Type::kSequence)) return take_dry_run("", write);
  for (reader::Value each = dry_run.first(); each; each = each.next()) {
    if (Answer<void> taken = take_dry_run(each.text(), write); !taken) return taken;
  }
  if (preconditions.type() != Type::kNull && !preconditions.is(Type::kMap))
    return refuse(400, "preconditions must be an object");
  write.manifest.uid = preconditions["uid"].text();
  write.manifest.version = preconditions["resourceVersion"].text();
  write.force = write.force || options["gracePeriodSeconds"].text() == "0";  // kubectl --force
  return {};
}

Answer<void> take_protobuf_delete_options(std::string_view body, Write& write) {
  constexpr std::string_view kMagic("k8s\0", 4);
  if (!body.starts_with(kMagic)) return refuse(400, "the body lacks Kubernetes' protobuf envelope");
  // The second field of the envelope holds the message.
  return for_each_wire_field(body.substr(kMagic.size()), [&](const WireField& part) {
    return for_each_wire_field(
        part.tag == wire_tag(2, kBytes) ? part.bytes : "",
        [&](const WireField& each) { return take_wire_option(each, write); });
  });
}

}  // namespace tessera::api
