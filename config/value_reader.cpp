// SPDX-License-Identifier: Apache-2.0
#include "config/value_reader.h"

#include <algorithm>
#include <charconv>
#include <sstream>

#include "config/duration.h"
#include "topology/nodes/integer.h"
#include "topology/nodes/quantity.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::config {
namespace {

using reader::Type;
using reader::Value;

/// "12" or "-12", of any length.
bool is_integer(std::string_view text) {
  if (!text.empty() && text.front() == '-') text.remove_prefix(1);
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

std::optional<std::int64_t> parse_as(Form::Type type, const std::string& text) {
  if (type == Form::Type::kCount) return topology::parse_integer(text);
  if (type == Form::Type::kBytes) {
    const auto quantity = topology::Quantity::parse(text);
    return quantity ? quantity->value() : std::nullopt;
  }
  constexpr std::int64_t kShownUnit = 1'000'000;  // The view of a duration must mean the same.
  const std::optional<std::int64_t> time = parse_any_duration(text);
  return time ? std::optional(*time - *time % kShownUnit) : std::nullopt;
}

std::string wanted_value(const Form& form) {
  const std::string least = form.words(form.range.least)[0];
  if (form.type == Form::Type::kBytes) return "a size of at least " + least + " (right: 64Mi, 4Gi)";
  if (form.range.most == INT64_MAX) return "a time of at least " + least;
  return (form.type == Form::Type::kCount ? "a whole number from " : "a time from ") + least +
         " to " + form.words(form.range.most)[0];
}

}  // namespace

std::string ValueReader::numbered(const std::string& path, std::size_t i) {
  return path + "[" + std::to_string(i) + "]";
}

void ValueReader::error(Error error) { errors_.push_back(std::move(error)); }

Where ValueReader::where(Value at, const std::string& field) const {
  const reader::Position position = at.position();
  return {file_, static_cast<int>(position.line), static_cast<int>(position.column), "", field};
}

void ValueReader::report(Value at, const std::string& field, std::string message) {
  error({ErrorCode::kInvalidInput, std::move(message), where(at, field)});
}

void ValueReader::unknown(Value entry, const std::string& path,
                          const std::vector<std::string>& known) {
  const reader::Position position = entry.key_position();
  const std::string name(entry.key());
  error({ErrorCode::kInvalidInput,
         "unknown field" + did_you_mean(name, known),
         {file_, static_cast<int>(position.line), static_cast<int>(position.column), "",
          path.empty() ? name : path + "." + name}});
}

std::string ValueReader::text(Value value, const std::string& field) {
  if (value.is(Type::kMap) || value.is(Type::kSequence) || value.is(Type::kNull)) {
    report(value, field, "expected a text");
    return {};
  }
  return std::string(value.text());
}

std::optional<std::int64_t> ValueReader::number(Value value, const std::string& field,
                                                Range range) {
  if (value.is(Type::kMap) || value.is(Type::kSequence) || value.is(Type::kNull)) {
    report(value, field, "expected a whole number");
    return std::nullopt;
  }
  const std::string written(value.text());
  const bool digits = is_integer(written);
  if (!digits || !value.is(Type::kNumber)) {
    report(value, field,
           "\"" + written + "\" is not a whole number" + (digits ? ": leave out the quotes" : ""));
    return std::nullopt;
  }
  const std::optional<std::int64_t> number = value.integer();  // none: more than 64 bits
  if (!number || *number < range.least || *number > range.most) {
    report(value, field,
           written + " is not between " + std::to_string(range.least) + " and " +
               std::to_string(range.most));
    return std::nullopt;
  }
  return number;
}

std::optional<std::int64_t> ValueReader::choice(Value value, const std::string& field,
                                                const std::vector<std::string>& choices) {
  std::string chosen = text(value, field);
  // YAML reads a plain Off as the boolean false.
  if (value.is(Type::kBool) && chosen == "false" && choices.front() == "Off") chosen = "Off";
  const auto it = std::find(choices.begin(), choices.end(), chosen);
  if (it != choices.end()) return it - choices.begin();
  report(value, field,
         "\"" + chosen + "\" is not one of " + joined(choices) + did_you_mean(chosen, choices));
  return std::nullopt;
}

std::vector<Value> ValueReader::entries(Value value, const std::string& field) {
  std::vector<Value> out;
  if (value.is(Type::kNull)) return out;
  if (!value.is(Type::kSequence)) {
    report(value, field, "expected a list");
    return out;
  }
  for (Value v = value.first(); v; v = v.next()) out.push_back(v);
  return out;
}

bool ValueReader::is_map(Value value, const std::string& path,
                         const std::vector<std::string>& known,
                         const std::vector<std::string>& required) {
  if (!value.is(Type::kMap)) {
    report(value, path, "expected a map with the keys " + joined(known));
    return false;
  }
  const std::size_t before = errors_.size();
  for (Value v = value.first(); v; v = v.next()) {
    if (std::find(known.begin(), known.end(), v.key()) != known.end()) continue;
    unknown(v, path, known);
    if (nearest(v.key(), known).empty())
      errors_.back().message += " (known: " + joined(known) + ")";
  }
  const bool misspelt = errors_.size() > before;
  for (const std::string& key : required) {
    if (!value[key] && !misspelt)
      report(value, path.empty() ? key : path + "." + key, "is missing");
  }
  return errors_.size() == before;
}

std::optional<double> ValueReader::real(Value value, const std::string& field, double least,
                                        double most) {
  const std::string_view written = value.text();
  double read = 0;
  if (value.is(Type::kNumber) &&
      std::from_chars(written.data(), written.data() + written.size(), read).ec == std::errc() &&
      read >= least && read <= most)
    return read;
  std::ostringstream message;
  message << "expected a number from " << least << " to " << most;
  report(value, field, message.str());
  return std::nullopt;
}

std::optional<double> ValueReader::seconds(Value value, const std::string& field) {
  constexpr double kNano = 1e9, kCentury = 3'155'760'000;
  if (value.is(Type::kNumber)) return real(value, field, 0, kCentury);
  if (const auto length = parse_any_duration(value.text()))
    return static_cast<double>(*length) / kNano;
  report(value, field, "expected a number of seconds or a duration such as 20ms or 1h30m");
  return std::nullopt;
}

std::optional<std::int64_t> ValueReader::in_form(Value value, const std::string& field,
                                                 const Form& form) {
  if (form.type == Form::Type::kNumber) return number(value, field, form.range);
  if (form.type == Form::Type::kChoice) return choice(value, field, form.choices);
  if (form.type == Form::Type::kChoices) {
    std::int64_t bits = 0;
    std::size_t i = 0;
    for (const Value each : entries(value, field)) {
      if (const auto bit = choice(each, numbered(field, i++), form.choices)) bits |= 1 << *bit;
    }
    return bits;
  }
  const std::size_t errors = error_count();
  const std::string written = text(value, field);
  if (error_count() > errors || (written.empty() && form.type == Form::Type::kDuration))
    return std::nullopt;
  const std::optional<std::int64_t> read = parse_as(form.type, written);
  if (read && *read >= form.range.least && *read <= form.range.most) return read;
  const bool lacks_unit = !read && form.type == Form::Type::kDuration;
  report(value, field,
         "\"" + written + "\" is not " + wanted_value(form) + (lacks_unit ? kDurationUnits : ""));
  return std::nullopt;
}

}  // namespace tessera::config
