// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/declared/datum.h"

#include <charconv>
#include <cmath>

#include "ingest/fields/field_text.h"
#include "topology/nodes/integer.h"

namespace tessera::ingest {

std::optional<std::string> Datum::as_text() const {
  if (type == reader::Type::kString) return std::string(text);
  if (type != reader::Type::kNumber) return std::nullopt;
  if (text.find_first_of(".eE") == std::string_view::npos) return std::string(text);
  constexpr double kExact = 9e15;
  double number = kExact;
  std::from_chars(text.data(), text.data() + text.size(), number);
  if (std::abs(number) >= kExact || std::trunc(number) != number) return std::nullopt;
  return std::to_string(static_cast<std::int64_t>(number));
}

std::optional<std::int64_t> Datum::as_count() const {
  const std::optional<std::int64_t> number = topology::parse_digits(as_text().value_or(""));
  return number <= INT32_MAX ? number : std::nullopt;
}

std::optional<bool> Datum::as_flag() const {
  return text == "true" || text == "false" ? std::optional(text == "true") : std::nullopt;
}

std::string Datum::shown() const {
  if (is_container()) return type == reader::Type::kMap ? "an object" : "a list";
  return is_null() ? "null" : in_quotes(text);
}

void write_header(const ObjectHeader& header, reader::Document& out) {
  const auto put = [&](std::string_view key, std::string_view text) {
    out.key(key, {});
    out.scalar(reader::Type::kString, text, {});
  };
  out.clear();
  out.begin(reader::Type::kMap, {});
  out.key("metadata", {});
  out.begin(reader::Type::kMap, {});
  put("name", header.name);
  put("namespace", header.namespace_name);
  if (!header.uid.empty()) put("uid", header.uid);
  for (const bool labels : {true, false}) {
    out.key(labels ? "labels" : "annotations", {});
    out.begin(reader::Type::kMap, {});
    for (const auto& [key, text] : labels ? header.labels : header.annotations) put(key, text);
    out.end();
  }
  out.end();
  out.end();
}

bool is_in_header(std::string_view metadata_key) {
  return metadata_key == "name" || metadata_key == "namespace" || metadata_key == "uid" ||
         metadata_key == "labels" || metadata_key == "annotations";
}

}  // namespace tessera::ingest
