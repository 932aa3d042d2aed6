// SPDX-License-Identifier: Apache-2.0
// Datum: what a path gives, and how it reads as text, number or flag.
//
// A view: the text that it came from must outlive it.
#pragma once

#include <cstdint>
#include <exception>
#include <optional>
#include <string>
#include <string_view>

#include "ingest/fields/object_header.h"
#include "model/document/value.h"

namespace tessera::ingest {

/// Ends the work on one document or one owner. It never leaves this folder.
struct DeclaredFault : std::exception {
  explicit DeclaredFault(Error what) : error(std::move(what)) {}
  Error error;
};

inline constexpr const char* kWholeNumber = "a whole number from 0 to 2147483647";

struct Datum {
  Datum() = default;
  explicit Datum(reader::Value of) : type(of.type()), text(of.text()), value(of) {}
  explicit Datum(std::string_view of) : type(reader::Type::kString), text(of) {}

  bool is_null() const { return type == reader::Type::kNull; }
  bool is_container() const {
    return type == reader::Type::kMap || type == reader::Type::kSequence;
  }
  /// Strings, and whole numbers in decimal.
  std::optional<std::string> as_text() const;
  /// 4, 4.0 and "4", from 0 to 2^31 - 1.
  std::optional<std::int64_t> as_count() const;
  std::optional<bool> as_flag() const;
  /// For messages: the scalar in quotes, "a list" or "an object".
  std::string shown() const;

  reader::Type type = reader::Type::kNull;
  std::string_view text;
  reader::Value value;  // absent for a literal, a key and an index
};

/// `{metadata: ...}` with the fields that is_in_header() names, without positions.
void write_header(const ObjectHeader& header, reader::Document& out);
bool is_in_header(std::string_view metadata_key);

}  // namespace tessera::ingest
