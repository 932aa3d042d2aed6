// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/cursor.h"

#include <algorithm>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/field_text.h"
#include "ingest/fields/fields.h"

namespace tessera::ingest {

Cursor Cursor::operator[](std::string_view key) const {
  std::string below;
  below.reserve(path.size() + 1 + key.size());
  below.append(path).append(path.empty() ? "" : ".").append(key);
  return {*findings_, *header_, value[key], std::move(below)};
}

Cursor Cursor::map(std::string_view key) const {
  Cursor below = (*this)[key];
  if (!below.value.is(reader::Type::kMap))
    below.value = findings_->context.map(*header_, value, key, path);
  return below;
}

std::vector<Cursor> Cursor::list(std::string_view key) const {
  std::vector<Cursor> items;
  const reader::Value found = findings_->context.sequence(*header_, value, key, path);
  if (!found || !findings_->context.few_enough(*header_, found, key, path)) return items;
  const std::string field = (*this)[key].path;
  for (reader::Value v = found.first(); v; v = v.next()) {
    items.emplace_back(*findings_, *header_, v, item(field, items.size()));
  }
  return items;
}

std::string Cursor::text(std::string_view key,
                         std::initializer_list<std::string_view> choices) const {
  std::string found = findings_->context.text(*header_, value, key, path).value_or("");
  if (found.empty() || choices.size() == 0 ||
      std::find(choices.begin(), choices.end(), found) != choices.end())
    return found;
  (*this)[key].refuse("Unsupported value: " +
                      unknown_word(found, {choices.begin(), choices.end()}));
  return {};
}

std::optional<std::int64_t> Cursor::count(std::string_view key) const {
  return findings_->context.integer(*header_, value, key, path, 0, INT32_MAX);
}

bool Cursor::flag(std::string_view key) const {
  return findings_->context.boolean(*header_, value, key, path).value_or(false);
}

Cursor Cursor::annotation(std::string_view key) const {
  const reader::Value found = value["annotations"][key];
  if (!found) return {*findings_, *header_, {}, {}};
  findings_->annotations_read.push_back(key);
  return {*findings_, *header_, found, member(path + ".annotations", key)};
}

std::optional<std::int64_t> Cursor::number(std::int64_t least) const {
  if (!*this) return std::nullopt;
  const std::optional<std::int64_t> read = parse_go_int32(scalar());
  if (read && *read >= least) return read;
  invalid(read ? "must be at least " + std::to_string(least) : "must be a whole number");
  return std::nullopt;
}

Error Cursor::fault(std::string message) const {
  return {ErrorCode::kInvalidInput, std::move(message),
          findings_->context.where(*header_, value, path)};
}

void Cursor::invalid(const std::string& detail) const {
  if (!*this) return refuse("Required value: " + detail);
  const bool is_scalar = !value.is(reader::Type::kMap) && !value.is(reader::Type::kSequence);
  refuse("Invalid value: " + (is_scalar ? in_quotes(scalar()) + ": " : "") + detail);
}

}  // namespace tessera::ingest
