// SPDX-License-Identifier: Apache-2.0
// RuleCheck: holds one of Kueue's objects against the rules of its CRD schema and its webhook.
//
// The reader of the object makes one when it has read the object. A reader refuses what Tessera
// cannot use; the rules of this room add what only an API server refuses. Their findings go to
// FieldReader::name_faults and never decide whether an object is used. Where the reader has refused
// the same thing, the finding takes the place of that error: one mistake is told once, at Kueue's
// field and in Kueue's words. A value of the wrong type is left to the reader.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/fields/field_errors.h"

namespace tessera::ingest {

class RuleCheck;

/// A field of the object, present or not, that knows its path. Valid as long as its RuleCheck.
class RuleField {
 public:
  /// `key` outlives the check.
  RuleField operator[](std::string_view key) const;
  /// The items of a list, or the entries of a map; none of anything else.
  std::vector<RuleField> items() const { return children(reader::Type::kSequence); }
  std::vector<RuleField> entries() const { return children(reader::Type::kMap); }

  /// True if the field is there and not null.
  explicit operator bool() const { return value_ && !value_.is(reader::Type::kNull); }
  reader::Value value() const { return value_; }
  std::string_view text() const { return value_.text(); }
  std::string_view text_or(std::string_view absent) const { return *this ? text() : absent; }
  std::size_t size() const { return value_.size(); }
  std::optional<std::int64_t> integer() const;
  std::optional<topology::Quantity> quantity() const;
  std::string path() const;

 private:
  friend class RuleCheck;
  /// Paths are written only for findings: most objects have none.
  struct Step {
    enum class Kind : std::uint8_t { kField, kItem, kEntry } kind = Kind::kField;
    std::size_t parent = 0, index = 0;
    std::string_view key;
  };
  RuleField child(reader::Value value, const Step& step) const;
  std::vector<RuleField> children(reader::Type type) const;

  std::vector<Step>* steps_ = nullptr;
  std::size_t step_ = 0;
  reader::Value value_, nearest_;  // nearest_: the value, or the nearest one above that is there
};

class RuleCheck {
 public:
  struct Finding {
    Error error;
    std::string reader_field;  // where the reader tells the same mistake, if it does
    bool relation = false;

    void instead_of(const RuleField& field) { reader_field = field.path(); }
  };

  /// `first_error`: FieldReader::error_count() before the object was read.
  RuleCheck(FieldReader& context, const ObjectHeader& header, std::size_t first_error)
      : context_(context), header_(header), first_error_(first_error) {}
  RuleCheck(const RuleCheck&) = delete;
  RuleCheck& operator=(const RuleCheck&) = delete;

  /// Runs `rules` over the object and hands the findings to the reader.
  void run(void (*rules)(RuleCheck&, const RuleField& root), reader::Value root);

  // A returned Finding is valid until the next one is made.
  /// A rule of the webhook.
  Finding& refuse(const RuleField& field, FaultType type, std::string_view detail);
  Finding& invalid(const RuleField& field, std::string_view value, std::string_view detail);
  /// A rule of the schema for one field.
  Finding& misshapen(const RuleField& field, FaultType type, std::string_view detail);
  /// A rule of the schema between fields. As in an API server, it counts only if no field is
  /// misshapen.
  Finding& relation(const RuleField& field, std::string_view detail);

  // Rules of the schema. An absent field passes each.
  void at_most_items(const RuleField& list, std::size_t most);
  void at_least(const RuleField& number, std::int64_t least);
  void one_of(const RuleField& word, std::initializer_list<std::string_view> right);
  /// The name of another object.
  void reference(const RuleField& name);
  /// No two items have the same `name`; an item without one is called `unnamed`.
  void unique_names(const RuleField& list, std::string_view unnamed = "");

 private:
  void hand_over(Finding finding);

  FieldReader& context_;
  const ObjectHeader& header_;
  const std::size_t first_error_;
  std::vector<RuleField::Step> steps_;
  std::vector<Finding> findings_;
  std::vector<Error> reworded_;
  std::vector<std::string> replaced_;  // fields of the reader's errors that reworded_ stands for
  Finding untold_;
  std::size_t untold_count_ = 0;
  bool misshapen_ = false;
};

}  // namespace tessera::ingest
