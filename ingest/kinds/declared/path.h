// SPDX-License-Identifier: Apache-2.0
// The paths of a ResourceInterface, compiled: `.spec.groups[0].name`, `$g.replicas`, templates and
// foreach.
//
// Pure. A variable becomes a position in the list of bindings. An error has no place yet, and its
// message ends in its code (field_errors.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "topology/text/result.h"

namespace tessera::ingest {

struct Path {
  enum class Root : std::uint8_t { kObject, kVariable, kPod, kOwner, kLiteral };
  struct Step {
    enum class Kind : std::uint8_t { kMember, kIndex, kEach };
    Kind kind = Kind::kMember;
    std::string key;
    std::int64_t index = 0;  // negative: from the end
    std::size_t offset = 0;  // where it begins in `text`
  };

  Root root = Root::kLiteral;
  std::string text;         // as written
  std::int64_t number = 0;  // of the variable or the owner
  std::vector<Step> steps = {};
};

/// What a path may hold besides the object and variables.
enum class PathUse : std::uint8_t {
  kValue,
  kForeach,  // []
  kPod,      // $pod, which "." means too
  kOwners,   // $owner[i]
};

/// The variables in scope, the outermost first.
using VariableNames = std::vector<std::string>;

/// A text that begins with neither "." nor "$" is a literal.
Result<Path> parse_path(std::string_view text, const VariableNames& variables, PathUse use);

/// The parts of a name: literals, and the paths between braces.
Result<std::vector<Path>> parse_template(std::string_view text, const VariableNames& variables);

/// `PATH as $value` or `PATH as $key, $value`. The path has at least one []. Adds two variables:
/// the key, which may have no name, and the value.
Result<Path> parse_foreach(std::string_view text, VariableNames& variables);

}  // namespace tessera::ingest
