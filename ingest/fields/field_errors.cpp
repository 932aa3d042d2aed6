// SPDX-License-Identifier: Apache-2.0
#include "ingest/fields/field_errors.h"

#include <algorithm>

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

std::string with_code(std::string_view code, std::string message) {
  message.append(" [").append(code).append("]");
  return message;
}

std::string_view code_of(std::string_view message) {
  const std::size_t open = message.rfind(" [");
  if (open == std::string_view::npos || !message.ends_with(']')) return {};
  const std::string_view code = message.substr(open + 2, message.size() - open - 3);
  const auto is_letter = [](char c) { return (c | 32) >= 'a' && (c | 32) <= 'z'; };
  return std::all_of(code.begin(), code.end(), is_letter) && code < "a" ? code : "";
}

FaultParts fault_parts(const std::string& message) {
  const std::string typed = with_fault_type(message);
  const std::size_t colon = std::min(typed.find(':'), typed.size());
  FaultParts parts;
  for (std::size_t i = 0; i < colon; ++i)
    parts.code += typed[i] == ' ' ? static_cast<char>(typed[++i] - 'a' + 'A') : typed[i];
  if (!code_of(message).empty()) parts.code = code_of(message);
  if (typed.compare(colon, 3, ": \"") != 0) return parts;
  parts.value.emplace();
  for (std::size_t i = colon + 3; i < typed.size() && typed[i] != '"'; ++i) {
    if (typed[i] == '\\' && (typed[i + 1] == '"' || typed[i + 1] == '\\')) ++i;
    *parts.value += typed[i];
  }
  return parts;
}

void FieldErrors::add(reader::Value at, const std::string& field, std::string message) {
  out_.push_back(
      {ErrorCode::kInvalidInput, std::move(message), context_.where(header_, at, field)});
}

void FieldErrors::invalid(reader::Value at, const std::string& field, std::string_view value,
                          std::string_view detail) {
  add(at, field, "Invalid value: " + in_quotes(value) + ": " + std::string(detail));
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
  add(at, field, "Duplicate value: " + in_quotes(value));
}

void FieldErrors::too_long(reader::Value at, const std::string& field, std::string_view detail) {
  add(at, field, fault_text(FaultType::kTooLong, detail));
}

void FieldErrors::too_many(reader::Value at, const std::string& field, std::string_view detail) {
  add(at, field, fault_text(FaultType::kTooMany, detail));
}

}  // namespace tessera::ingest
