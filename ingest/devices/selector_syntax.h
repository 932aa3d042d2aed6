// SPDX-License-Identifier: Apache-2.0
// Parses the subset of CEL that device selectors may use (docs/guide/devices.md). It never fails:
// an operand of && or || that is outside the subset becomes the term kUnknown.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace re2 {
class RE2;
}

namespace tessera::ingest::cel {

/// An expression beyond the first limit is unknown, and so is an operand beyond the second.
inline constexpr std::size_t kMostBytes = 10'240, kMostNesting = 16;
/// This bounds the time of an evaluation, and the depth of its recursion.
inline constexpr std::size_t kMostTokens = 512;
/// Nested macros repeat their bodies. An evaluation of more terms than this is unknown.
inline constexpr std::size_t kMostSteps = 8 * kMostTokens;
/// A regular expression that needs more memory is unknown. Each also costs this many tokens.
inline constexpr std::size_t kMostBytesOfPattern = 65'536, kTokensOfPattern = 16;

enum class Op : std::uint8_t {
  kUnknown,
  kBool,
  kInt,
  kString,
  kList,
  kDriver,
  kAttributes,
  kCapacity,
  kIndex,
  kHas,
  kIn,
  kNot,
  kAnd,
  kOr,
  kEqual,
  kUnequal,
  kLess,
  kAtMost,
  kGreater,
  kAtLeast,
  kStartsWith,
  kEndsWith,
  kContains,
  kLowerAscii,
  kQuantity,
  kCompareTo,
  kIsLessThan,
  kIsGreaterThan,
  kMatches,
  kSemver,
  kIsSemver,
  kMajor,
  kMinor,
  kPatch,
  kOptional,  // This is `map.?key`. It has a value only as part of kOrValue or kHas.
  kOrValue,   // Its operands are a map, a key and the default.
  kVariable,  // Term::text is its name.
  // The operands of these are a value or a list, and a body that has the variable Term::text.
  kBind,
  kExists,
  kAll,
};

struct Term {
  Op op = Op::kUnknown;
  std::vector<Term> operands = {};
  std::string text = {};
  std::int64_t number = 0;
  std::shared_ptr<const re2::RE2> pattern = {};  // of kMatches
};

/// Returns the names in an expression, also those within its strings.
std::vector<std::string> words_of(std::string_view expression);

/// Takes its tokens from `budget`. If that is too small, the whole expression is unknown.
Term parse(std::string_view expression, std::size_t& budget);

}  // namespace tessera::ingest::cel
