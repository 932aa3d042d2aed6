// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/record.h"

#include <algorithm>
#include <utility>

#include "ingest/fields/field_text.h"
#include "ingest/fields/fields.h"
#include "ingest/fields/timestamp.h"
#include "topology/nodes/integer.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {

Field::operator bool() const {
  return !text.empty() && text != "(null)" && text != "N/A" && text != "n/a" && text != "None" &&
         text != "Unknown";
}

void Field::refuse(const std::string& detail) const {
  const std::string type =
      text.empty() ? "Required value: " : "Invalid value: " + ingest::in_quotes(text) + ": ";
  throw Fault({ErrorCode::kInvalidInput, type + detail, {"", line, 0, "", key}});
}

namespace {

/// sinfo writes "16+" for nodes that have 16 or more.
std::optional<std::int64_t> scaled(std::string_view text, std::int64_t unit) {
  if (text.ends_with('+') || text.ends_with('B') || text.ends_with('b')) text.remove_suffix(1);
  const std::size_t power =
      text.empty() ? std::string_view::npos
                   : std::string_view("kmgtp").find(static_cast<char>(text.back() | 32));
  if (power != std::string_view::npos) {
    unit = std::int64_t{1} << (10 * (power + 1));
    text.remove_suffix(1);
  }
  const std::size_t dot = std::min(text.find('.'), text.size());
  const auto whole = topology::parse_digits(text.substr(0, dot));
  const auto thousandths = topology::parse_digits(
      (std::string(text.substr(std::min(dot + 1, text.size()))) + "000").substr(0, 3));
  if (!whole || !thousandths || *whole >= INT64_MAX / 2 / unit || (unit == 1 && dot < text.size()))
    return std::nullopt;
  return *whole * unit + *thousandths * unit / 1000;
}

}  // namespace

std::optional<std::int64_t> Field::count(std::int64_t least) const {
  if (!*this) return std::nullopt;
  const std::optional<std::int64_t> number = scaled(text, 1);
  if (number < least || number > INT32_MAX)
    refuse("must be a whole number from " + std::to_string(least) + " to 2147483647");
  return number;
}

std::optional<std::int64_t> Field::size(std::int64_t unit) const {
  if (!*this) return std::nullopt;
  const std::optional<std::int64_t> number = scaled(text, unit);
  if (!number) refuse("must be an amount, such as 4 or 64G");
  return number;
}

std::optional<std::int64_t> Field::seconds() const {
  const std::string word = plain_key(text);
  if (!*this || word == "infinite" || word == "unlimited" || word == "partitionlimit" ||
      word == "invalid" || text == "-1")
    return std::nullopt;
  constexpr std::int64_t kUnits[] = {86'400, 3600, 60, 1}, kLongest = kUnits[0] * 36'525;
  const std::vector<std::string> parts = split(text, "-:", true);
  const std::size_t dash = text.rfind('-');
  std::size_t unit = dash != std::string::npos ? 0 : parts.size() == 3 ? 1 : 2;
  std::int64_t sum = 0;
  for (const std::string& part : parts) {
    const auto number = topology::parse_digits(part);
    if (!number || *number > INT32_MAX || unit == std::size(kUnits) ||
        (unit == 0 && dash != part.size()))
      refuse("must be MINUTES, MM:SS, HH:MM:SS or DAYS-HH[:MM[:SS]]");
    sum += *number * kUnits[unit++];
  }
  return std::min(sum, kLongest);
}

std::optional<std::int64_t> Field::instant() const {
  if (!*this || text == "0") return std::nullopt;
  constexpr std::int64_t kNano = 1'000'000'000, kYear2070 = 3'155'760'000;
  const auto number = topology::parse_digits(text);
  const auto time = number ? topology::saturating_mul(*number, kNano) : parse_timestamp(text + "Z");
  if (time < 0 || time > kYear2070 * kNano)
    refuse("must be a time such as 2026-01-05T10:00:00, or seconds since 1970");
  return time;
}

bool Field::is_yes() const {
  return lower_case(text) == "yes" || lower_case(text) == "true" || text == "1";
}

Record::Record(reader::Value object) {
  for (reader::Value v = object.first(); v; v = v.next()) {
    Field field{std::string(v.key()), std::string(v.text()),
                static_cast<int>(v.key_position().line)};
    if (v["set"].text() == "true" && v["infinite"].text() != "true")
      field.text = v["number"].text();
    for (reader::Value each = v.is(reader::Type::kSequence) ? v.first() : reader::Value(); each;
         each = each.next())
      field.text.append(field.text.empty() ? "" : ",").append(each.text());
    set(std::move(field));
  }
}

void Record::set(Field field) {
  Field& place = fields_[plain_key(field.key)];
  place = std::move(field);
}

const Field& Record::operator[](std::string_view keys) const {
  static const Field kAbsent;
  const Field* best = &kAbsent;
  while (!keys.empty() && !*best) {
    const std::string_view key = keys.substr(0, keys.find(' '));
    keys.remove_prefix(std::min(key.size() + 1, keys.size()));
    if (const auto found = fields_.find(key); found != fields_.end()) best = &found->second;
  }
  return *best;
}

void Record::allow(std::string_view known) const {
  const std::vector<std::string> words = split(known, " ");
  for (const auto& each : fields_) {
    if (std::none_of(words.begin(), words.end(),
                     [&](const std::string& word) { return plain_key(word) == each.first; }))
      throw Fault({ErrorCode::kInvalidInput,
                   "Forbidden: " + unknown_key(nearest(each.second.key, words)),
                   {"", each.second.line, 0, "", each.second.key}});
  }
}

std::string plain_key(std::string_view key) {
  std::string plain = lower_case(key);
  std::erase_if(plain, [](char c) { return (c < 'a' || c > 'z') && (c < '0' || c > '9'); });
  return plain;
}

std::vector<std::string> split(std::string_view text, std::string_view separators,
                               bool keep_empty) {
  std::vector<std::string> parts;
  for (std::size_t begin = 0, end = 0; begin <= text.size(); begin = end + 1) {
    end = std::min(text.find_first_of(separators, begin), text.size());
    if (end > begin || keep_empty) parts.emplace_back(text.substr(begin, end - begin));
  }
  return parts;
}

std::vector<std::string> shell_words(std::string_view line) {
  std::vector<std::string> words;
  bool in_word = false;
  char quote = 0;
  for (const char c : line) {
    if (!in_word && c == '#') break;
    const bool blank = quote == 0 && (c == ' ' || c == '\t');
    if (!std::exchange(in_word, !blank) && !blank) words.emplace_back();
    if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else if (!blank) {
      words.back() += c;
    }
  }
  return words;
}

bool Lines::next() {
  if (rest.empty()) return false;
  line = rest.substr(0, rest.find('\n'));
  rest.remove_prefix(std::min(line.size() + 1, rest.size()));
  ++number;
  return true;
}

std::string_view Lines::trimmed() const {
  const std::string_view left = line.substr(0, line.find_last_not_of(" \t\r") + 1);
  return left.substr(std::min(left.find_first_not_of(" \t"), left.size()));
}

}  // namespace tessera::ingest::slurm
