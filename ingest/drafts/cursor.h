// SPDX-License-Identifier: Apache-2.0
// Cursor: a value of an object together with its field path, so that a rule reads and complains in
// one line: `spec.count("replicas")`, `spec["size"].invalid("...")`.
//
// A value of the wrong type is an error of the context, and the object is left out. A broken rule
// makes the gangs Invalid. A cursor may be absent; look-ups in it are absent too.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// Where cursors report.
struct RuleFindings {
  ReadContext& context;
  std::vector<Error> invalid = {};
  std::vector<std::string_view> annotations_read = {};  // keys that were asked for and found
};

class Cursor {
 public:
  Cursor(RuleFindings& findings, const ObjectHeader& header, reader::Value at, std::string field)
      : value(at), path(std::move(field)), findings_(&findings), header_(&header) {}

  explicit operator bool() const { return inherited || (value && !value.is(reader::Type::kNull)); }
  /// A field of any type.
  Cursor operator[](std::string_view key) const;
  Cursor map(std::string_view key) const;
  /// At most FieldReader::kMostEntries.
  std::vector<Cursor> list(std::string_view key) const;
  /// Absent: empty. `choices`: if any, the text must be one of them.
  std::string text(std::string_view key,
                   std::initializer_list<std::string_view> choices = {}) const;
  /// From 0 to 2^31 - 1.
  std::optional<std::int64_t> count(std::string_view key) const;
  bool flag(std::string_view key) const;
  /// Of a cursor at metadata. `key` is a constant.
  Cursor annotation(std::string_view key) const;

  std::string_view scalar() const { return inherited.value_or(value.text()); }
  /// The scalar as a number of 32 bits, at least `least`. Anything else is Invalid.
  std::optional<std::int64_t> number(std::int64_t least) const;

  /// An error at this field that is not reported yet.
  Error fault(std::string message) const;
  /// `Invalid value: "scalar": detail`, or `Required value: detail` if absent.
  void invalid(const std::string& detail) const;
  /// `message` begins with its type: "Forbidden: ...".
  void refuse(std::string message) const {
    findings_->invalid.push_back(fault(std::move(message)));
  }
  void warn(std::string message) const {
    findings_->context.warnings.push_back(fault(std::move(message)));
  }

  reader::Value value;
  std::string path;
  std::optional<std::string_view> inherited;  // a label or annotation that stands in another object

 private:
  RuleFindings* findings_;
  const ObjectHeader* header_;
};

}  // namespace tessera::ingest
