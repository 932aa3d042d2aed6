// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/semantic_version.h"

#include <re2/re2.h>

#include <algorithm>
#include <tuple>

namespace tessera::ingest {

std::optional<SemanticVersion> SemanticVersion::parse(std::string_view text) {
  static const std::string kNumber = R"((0|[1-9]\d*))",
                           kIdentifier = R"((?:0|[1-9]\d*|\d*[[:alpha:]-][[:alnum:]-]*))";
  static const RE2 kVersion(kNumber + "\\." + kNumber + "\\." + kNumber + "(?:-(" + kIdentifier +
                            "(?:\\." + kIdentifier +
                            R"()*))?(?:\+[[:alnum:]-]+(?:\.[[:alnum:]-]+)*)?)");
  SemanticVersion out;
  auto& [first, second, third] = out.numbers;
  std::string prerelease;
  if (!RE2::FullMatch({text.data(), text.size()}, kVersion, &first, &second, &third, &prerelease))
    return std::nullopt;
  for (std::size_t begin = 0; begin < prerelease.size();) {
    const std::size_t end = std::min(prerelease.find('.', begin), prerelease.size());
    out.prerelease.push_back(prerelease.substr(begin, end - begin));
    begin = end + 1;
  }
  return out;
}

std::strong_ordering SemanticVersion::compare(const SemanticVersion& other) const {
  if (numbers != other.numbers) return numbers <=> other.numbers;
  if (prerelease.empty() || other.prerelease.empty())
    return prerelease.empty() <=> other.prerelease.empty();
  // Numbers come before words, and have no leading zeros.
  const auto rank = [](std::string_view part) {
    const bool is_word = part.find_first_not_of("0123456789") != std::string_view::npos;
    return std::tuple(is_word, is_word ? 0 : part.size(), part);
  };
  return std::lexicographical_compare_three_way(
      prerelease.begin(), prerelease.end(), other.prerelease.begin(), other.prerelease.end(),
      [&](const std::string& a, const std::string& b) { return rank(a) <=> rank(b); });
}

}  // namespace tessera::ingest
