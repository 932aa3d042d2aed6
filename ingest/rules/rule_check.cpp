// SPDX-License-Identifier: Apache-2.0
#include "ingest/rules/rule_check.h"

#include <algorithm>
#include <set>

#include "ingest/fields/api_names.h"
#include "ingest/fields/fields.h"

namespace tessera::ingest {
namespace {

/// Of one object. Each finding is compared with each error of the reader.
constexpr std::size_t kMostFindings = 100;
constexpr std::size_t kLongestReference = 253;
constexpr std::size_t kUsualSteps = 128;

}  // namespace

RuleField RuleField::child(reader::Value value, const Step& step) const {
  RuleField made = *this;
  made.step_ = steps_->size();
  made.value_ = value;
  if (value) made.nearest_ = value;
  steps_->push_back(step);
  return made;
}

RuleField RuleField::operator[](std::string_view key) const {
  return child(value_[key], {Step::Kind::kField, step_, 0, key});
}

std::vector<RuleField> RuleField::children(reader::Type type) const {
  std::vector<RuleField> all;
  // Readers refuse longer lists, or do not look at them.
  if (!value_.is(type) || size() > FieldReader::kMostEntries) return all;
  all.reserve(size());
  const Step::Kind kind = type == reader::Type::kMap ? Step::Kind::kEntry : Step::Kind::kItem;
  for (reader::Value v = value_.first(); v; v = v.next()) {
    all.push_back(child(v, {kind, step_, all.size(), v.key()}));
  }
  return all;
}

std::optional<std::int64_t> RuleField::integer() const {
  return value_ ? value_.integer() : std::nullopt;
}

std::optional<topology::Quantity> RuleField::quantity() const {
  if (!*this) return std::nullopt;
  auto parsed = topology::Quantity::parse(text());
  if (!parsed) return std::nullopt;
  return std::move(*parsed);
}

std::string RuleField::path() const {
  std::string path;
  for (std::size_t at = step_; at != 0; at = (*steps_)[at].parent) {
    const Step& step = (*steps_)[at];
    if (step.kind == Step::Kind::kField) {
      path.insert(0, step.key);
      if (step.parent != 0) path.insert(path.begin(), '.');
    } else {
      path.insert(0, step.kind == Step::Kind::kItem ? item("", step.index) : member("", step.key));
    }
  }
  return path;
}

void RuleCheck::run(void (*rules)(RuleCheck&, const RuleField&), reader::Value root) {
  steps_.reserve(kUsualSteps);
  steps_.emplace_back();
  RuleField top;
  top.steps_ = &steps_;
  top.value_ = top.nearest_ = root;
  rules(*this, top);
  for (Finding& finding : findings_) hand_over(std::move(finding));
  if (untold_count_ > 0) {
    context_.name_faults.push_back(
        {ErrorCode::kInvalidInput,
         "breaks more rules of the API than are shown: " + std::to_string(untold_count_),
         context_.where(header_, root, "")});
  }
  std::vector<Error>& errors = context_.errors;
  const auto is_replaced = [&](const Error& error) {
    return std::find(replaced_.begin(), replaced_.end(), error.where.field) != replaced_.end();
  };
  const auto own = errors.begin() + static_cast<std::ptrdiff_t>(first_error_);
  errors.erase(std::remove_if(own, errors.end(), is_replaced), errors.end());
  errors.insert(errors.end(), reworded_.begin(), reworded_.end());
}

void RuleCheck::hand_over(Finding finding) {
  if (finding.relation && misshapen_) return;
  const std::vector<Error>& errors = context_.errors;
  const auto same =
      std::find_if(errors.begin() + static_cast<std::ptrdiff_t>(first_error_), errors.end(),
                   [&](const Error& error) { return error.where.field == finding.reader_field; });
  if (same == errors.end()) return context_.name_faults.push_back(std::move(finding.error));
  // Kueue often names a whole list. The reader's position is that of the item at fault.
  finding.error.where.line = same->where.line;
  finding.error.where.column = same->where.column;
  reworded_.push_back(std::move(finding.error));
  replaced_.push_back(std::move(finding.reader_field));
}

RuleCheck::Finding& RuleCheck::refuse(const RuleField& field, FaultType type,
                                      std::string_view detail) {
  if (findings_.size() == kMostFindings) {
    ++untold_count_;
    return untold_;
  }
  const std::string path = field.path();
  findings_.push_back({{ErrorCode::kInvalidInput, fault_text(type, detail),
                        context_.where(header_, field.nearest_, path)},
                       path});
  return findings_.back();
}

RuleCheck::Finding& RuleCheck::invalid(const RuleField& field, std::string_view value,
                                       std::string_view detail) {
  return refuse(field, FaultType::kInvalid, in_quotes(value) + ": " + std::string(detail));
}

RuleCheck::Finding& RuleCheck::misshapen(const RuleField& field, FaultType type,
                                         std::string_view detail) {
  misshapen_ = true;
  return refuse(field, type, detail);
}

RuleCheck::Finding& RuleCheck::relation(const RuleField& field, std::string_view detail) {
  Finding& finding = refuse(field, FaultType::kInvalid, detail);
  finding.relation = true;
  return finding;
}

void RuleCheck::at_most_items(const RuleField& list, std::size_t most) {
  // Above its own cap the reader says why it reads nothing of the list.
  if (list.size() <= most || list.size() > FieldReader::kMostEntries) return;
  misshapen(list, FaultType::kTooMany, too_many_detail(list.size(), most));
}

void RuleCheck::at_least(const RuleField& number, std::int64_t least) {
  if (number.integer().value_or(least) >= least) return;
  misshapen(
      number, FaultType::kInvalid,
      in_quotes(number.text()) + ": must be greater than or equal to " + std::to_string(least));
}

void RuleCheck::one_of(const RuleField& word, std::initializer_list<std::string_view> right) {
  if (!word.value().is(reader::Type::kString)) return;
  if (std::find(right.begin(), right.end(), word.text()) != right.end()) return;
  misshapen(word, FaultType::kUnsupported,
            unknown_word(word.text(), std::vector<std::string>(right.begin(), right.end())));
}

void RuleCheck::reference(const RuleField& name) {
  if (!name.value().is(reader::Type::kString)) return;
  if (name.text().size() > kLongestReference) {
    misshapen(name, FaultType::kTooLong, "may not be more than 253 bytes");
    return;
  }
  for (const std::string& fault : object_name_faults(name.text())) {
    misshapen(name, FaultType::kInvalid, in_quotes(name.text()) + ": " + fault);
  }
}

void RuleCheck::unique_names(const RuleField& list, std::string_view unnamed) {
  if (list.size() < 2) return;
  std::set<std::string_view> seen;
  for (const RuleField& one : list.items()) {
    const std::string_view name = one["name"].text_or(unnamed);
    if (name.empty() || seen.insert(name).second) continue;
    misshapen(one, FaultType::kDuplicate, in_quotes(name)).instead_of(one["name"]);
  }
}

}  // namespace tessera::ingest
