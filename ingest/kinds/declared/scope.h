// SPDX-License-Identifier: Apache-2.0
// Scope: evaluates the paths of one document on one owner.
//
// A wrong value throws DeclaredFault, which names the owner, the value's field and the document's
// line. The work for one owner has a bound, since nested foreach multiplies.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/drafts/reading.h"
#include "ingest/kinds/declared/datum.h"
#include "ingest/kinds/declared/resource_interface.h"

namespace tessera::ingest {

class Scope {
 public:
  /// A value, and the path that gave it. No path: every path gave null.
  struct Found {
    Datum datum;
    const Path* path = nullptr;
  };

  Scope(Reading& reading, const ResourceInterface& of);

  /// Calls `body(items left)` for each item with the variables bound; once if there is no foreach.
  void for_each(const PathList& each, const std::function<void(std::size_t)>& body);

  /// Calls `body` as often as the count says, with $index bound; once if there is no such field.
  void repeat(const PathList& times, const std::function<void()>& body);
  /// What the first path gives, if the condition holds.
  std::optional<Found> test(const ConditionRule& condition);

  Found value(const PathList& list, const Path& path);
  /// Passes over null and empty text.
  Found first(const PathList& list);
  std::string text(const PathList& list, const Found& found);
  /// Empty: no value.
  std::string text(const PathList& list);
  std::optional<std::int64_t> count(const PathList& list, bool skip_zero = false);
  /// What `$pod` means from now on.
  void set_pod(const PodObject& pod);

  /// With the variables replaced: "spec.groups[2].name". Empty for a literal.
  std::string field(const Path* path, std::size_t end = std::string::npos) const;
  /// The item of the innermost foreach; empty outside any.
  std::string item_field() const { return items_.empty() ? "" : items_.back()->field; }
  /// Keeps a value for `group --explain`.
  void note(const PathList& list, const Found& found, std::string_view shown);
  void spend(const PathList& list, std::size_t steps);
  [[noreturn]] void refuse(const PathList& list, const Found& at, const char* code,
                           const std::string& message) const;

  Reading& in;
  const ResourceInterface& document;
  std::vector<ValueSource> sources;

 private:
  struct Item {
    Datum datum;
    std::string field, key;
  };

  Datum start(const Path& path);
  reader::Value text_of(const PodObject& pod, reader::Document& room) const;
  Datum follow(const PathList& list, const Path& path, const Path::Step& step, const Datum& from);
  void walk(const PathList& each, const Item& from, std::vector<Item>& out);

  reader::Value object_, pod_;
  reader::Document pod_header_;
  std::vector<const Item*> items_;  // of each foreach: variable 2i is its key, 2i + 1 its value
  std::size_t steps_left_;
};

/// "a, b" for messages.
std::string path_texts(const PathList& list);

}  // namespace tessera::ingest
