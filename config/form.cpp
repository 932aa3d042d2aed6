// SPDX-License-Identifier: Apache-2.0
#include "config/form.h"

#include "config/duration.h"
#include "topology/nodes/quantity.h"
#include "topology/text/wording.h"

namespace tessera::config {

std::vector<std::string> Form::words(std::int64_t value) const {
  if (value == kUnset) return {"null"};
  if (type == Type::kChoice) return {choices[static_cast<std::size_t>(value)]};
  if (type == Type::kDuration) return {duration_text(value)};
  if (type == Type::kBytes) return {topology::amount_text("memory", value)};
  if (type != Type::kChoices) return {std::to_string(value)};
  std::vector<std::string> chosen;
  for (std::size_t i = 0; i < choices.size(); ++i) {
    if ((value >> i & 1) != 0) chosen.push_back(choices[i]);
  }
  return chosen;
}

std::string Form::line(const std::vector<std::string>& words) const {
  if (type == Type::kAmounts) return "{" + joined(words) + "}";
  return type == Type::kTexts || type == Type::kChoices ? "[" + joined(words) + "]" : joined(words);
}

std::string Form::limits() const {
  if (!choices.empty()) return (type == Type::kChoice ? "one of " : "any of ") + joined(choices);
  const bool is_bounded =
      type == Type::kNumber || (type == Type::kDuration && range.most < INT64_MAX);
  return is_bounded ? "from " + words(range.least)[0] + " to " + words(range.most)[0] : "";
}

}  // namespace tessera::config
