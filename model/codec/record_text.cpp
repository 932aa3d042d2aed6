// SPDX-License-Identifier: Apache-2.0
#include "model/codec/record_text.h"

#include <algorithm>

#include "model/codec/record_fields.h"
#include "model/codec/text_writer.h"

namespace tessera::core {

/// The version has the last key in byte order, so it ends the text.
void append_decisions_text(const CycleRecord& record, std::string& text) {
  JsonText out(text);
  out.put('{');
  TextWriter(out).write_fields(record);
  out.put("\"v\":1}");
}

template <class T>
std::string text_of_value(const T& value) {
  std::string text;
  {
    JsonText out(text);
    TextWriter(out).write_value(value);
  }
  return {text.data(), text.size()};  // without the room that the writer left
}
template std::string text_of_value(const Input&);
template std::string text_of_value(const Workload&);
template std::string text_of_value(const Admission&);
template std::string text_of_value(const PodRecord&);
template std::string text_of_value(const WorkloadState&);
template std::string text_of_value(const StoredObject&);
template std::string text_of_value(const GangOrder&);
template std::string text_of_value(const InheritedUse&);
template std::string text_of_value(const BudgetChanges&);
template std::string text_of_value(const HandoverList&);
template std::string text_of_value(const AdmittedTerms&);
template std::string text_of_value(const UseRecord&);

std::optional<UseRecord> read_use_record(std::string_view text) {
  UseRecord record;
  const bool is_read = read_value(text, record);
  if (!is_read || !text.empty() ||
      std::min({record.half_life, record.last_event, record.resumes_at, record.shift}) < 0 ||
      record.shift > kMostUseShift)
    return std::nullopt;
  for (const UseEntry& each : record.entries) {
    if (std::min({each.weight, each.since, each.time, each.use, each.held, each.gpus,
                  each.gpu_seconds, each.gpu_nanoseconds}) < 0)
      return std::nullopt;
  }
  return record;
}

std::vector<Submitted> CycleRecord::submitted() const {
  std::vector<Submitted> out;
  for (const Input& input : inputs) {
    const auto* submit = std::get_if<Submit>(&input);
    if (submit != nullptr) out.push_back({submit->gang, submit->workload});
  }
  return out;
}

std::string hash_text(const std::array<std::uint8_t, 32>& hash) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const std::uint8_t byte : hash) {
    text += kDigits[byte >> 4];
    text += kDigits[byte & 15];
  }
  return text;
}

}  // namespace tessera::core
