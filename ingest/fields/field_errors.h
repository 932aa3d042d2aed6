// SPDX-License-Identifier: Apache-2.0
// Errors of validation, worded as the API server words them: `Invalid value: "0":
// must be ...`.
//
// Called by the readers of jobs and Workloads. Such an error does not stop reading: it goes into
// Workload::invalid and the workload is answered as Invalid. What cannot be read at all goes to
// FieldReader::error instead.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "ingest/fields/field_reader.h"
#include "ingest/fields/field_text.h"

namespace tessera::ingest {

enum class FaultType {
  kInvalid,
  kRequired,
  kForbidden,
  kDuplicate,
  kUnsupported,
  kTooLong,
  kTooMany,
  kNotFound
};

/// "Too long: " and the detail.
std::string fault_text(FaultType type, std::string_view detail);

/// "9: must have at most 8 items".
std::string too_many_detail(std::size_t items, std::size_t most);

/// The message of any error of a field, with a type in front if it has none.
std::string with_fault_type(const std::string& message);

/// "message [TypeMismatch]": a code that says more than the type, and that the docs list.
std::string with_code(std::string_view code, std::string message);
/// Empty if the message has none.
std::string_view code_of(std::string_view message);

/// Such a message for programs: its code, else its type as one word, and the value that it quotes.
struct FaultParts {
  std::string code;
  std::optional<std::string> value;
};
FaultParts fault_parts(const std::string& message);

class FieldErrors {
 public:
  FieldErrors(const FieldReader& context, const ObjectHeader& header, std::vector<Error>& out)
      : context_(context), header_(header), out_(out) {}

  void invalid(reader::Value at, const std::string& field, std::string_view value,
               std::string_view detail);
  void invalid(reader::Value at, const std::string& field, std::string_view detail);
  void required(reader::Value at, const std::string& field, std::string_view detail);
  void forbidden(reader::Value at, const std::string& field, std::string_view detail);
  void duplicate(reader::Value at, const std::string& field, std::string_view value);
  void too_long(reader::Value at, const std::string& field, std::string_view detail);
  void too_many(reader::Value at, const std::string& field, std::string_view detail);

 private:
  void add(reader::Value at, const std::string& field, std::string message);

  const FieldReader& context_;
  const ObjectHeader& header_;
  std::vector<Error>& out_;
};

}  // namespace tessera::ingest
