// SPDX-License-Identifier: Apache-2.0
// Which leaves a pod matches: classifiers with the values of one owner filled in.
//
// Each leaf is filed under its rarest label value, so that a pod is tested against few leaves.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/kinds/declared/scope.h"

namespace tessera::ingest {

/// A test of one label. It points into the document.
struct LabelTest {
  enum class Kind : std::uint8_t { kExists, kValues, kRange };
  std::string_view key;
  Kind kind = Kind::kExists;
  bool negated = false;
  std::vector<std::string> values = {};  // sorted
  std::int64_t from = 0, to = INT64_MAX;

  bool passes(const ObjectHeader& pod) const;
};
using Classifier = std::vector<LabelTest>;

/// Adds the tests of `rule`.
void add_tests(Scope& scope, const ClassifierRule& rule, Classifier& out);

class LeafMatcher {
 public:
  /// `leaves` must outlive it.
  explicit LeafMatcher(const std::vector<Classifier>& leaves);

  /// Positions in `leaves`, ascending.
  std::vector<std::size_t> matches(const ObjectHeader& pod) const;
  /// What the pod has of the labels that are tested: "role=x, no label rank".
  std::string tested_labels(const ObjectHeader& pod) const;

 private:
  using Label = std::pair<std::string_view, std::string_view>;

  const std::vector<Classifier>& leaves_;
  std::map<Label, std::vector<std::size_t>> by_label_;
  std::vector<std::size_t> unfiled_;
  std::set<std::string_view> keys_;
};

}  // namespace tessera::ingest
