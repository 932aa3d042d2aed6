// SPDX-License-Identifier: Apache-2.0
#include "ingest/fields/field_errors.h"

namespace tessera::ingest {
namespace {

/// In the order of FaultType.
constexpr std::string_view kFaultWords[] = {"Invalid value",   "Required value",    "Forbidden",
                                            "Duplicate value", "Unsupported value", "Too long",
                                            "Too many",        "Not found"};

}  // namespace

std::string fault_text(FaultType type, std::string_view detail) {
  return std::string(kFaultWords[static_cast<std::size_t>(type)]).append(": ").append(detail);
}

std::string too_many_detail(std::size_t items, std::size_t most) {
  return std::to_string(items) + ": must have at most " + std::to_string(most) + " items";
}

std::string with_fault_type(const std::string& message) {
  for (const std::string_view word : kFaultWords) {
    if (message.starts_with(word)) return message;
  }
  const bool missing = message.starts_with("is missing");
  return fault_text(missing ? FaultType::kRequired : FaultType::kInvalid, message);
}

void FieldErrors::add(reader::Value at, const std::string& field, std::string message) {
  out_.push_back(
      {ErrorCode::kInvalidInput, std::move(message), context_.where(header_, at, field)});
}

void FieldErrors::invalid(reader::Value at, const std::string& field, std::string_view value,
                          std::string_view detail) {
  add(at, field, "Invalid value: " + quoted(value) + ": " + std::string(detail));
}

void FieldErrors::invalid(reader::Value at, const std::string& field, std::string_view detail) {
  add(at, field, "Invalid value: " + std::string(detail));
}

void FieldErrors::required(reader::Value at, const std::string& field, std::string_view detail) {
  add(at, field, "Required value: " + std::string(detail));
}

void FieldErrors::forbidden(reader::Value at, const std::string& field, std::string_view detail) {
  add(at, field, "Forbidden: " + std::string(detail));
}

void FieldErrors::duplicate(reader::Value at, const std::string& field, std::string_view value) {
  add(at, field, "Duplicate value: " + quoted(value));
}

void FieldErrors::unsupported(reader::Value at, const std::string& field, std::string_view detail) {
  add(at, field, fault_text(FaultType::kUnsupported, detail));
}

void FieldErrors::too_long(reader::Value at, const std::string& field, std::string_view detail) {
  add(at, field, fault_text(FaultType::kTooLong, detail));
}

void FieldErrors::too_many(reader::Value at, const std::string& field, std::string_view detail) {
  add(at, field, fault_text(FaultType::kTooMany, detail));
}

void FieldErrors::not_found(reader::Value at, const std::string& field, std::string_view detail) {
  add(at, field, fault_text(FaultType::kNotFound, detail));
}

}  // namespace tessera::ingest
