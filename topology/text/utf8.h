// SPDX-License-Identifier: Apache-2.0
// Reads and writes the characters of UTF-8. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace tessera {

struct Utf8Character {
  std::uint32_t code = 0;
  std::size_t bytes = 0;  // It is 0 if the text does not begin with a well-formed character.
};

Utf8Character first_character(std::string_view text);
void append_character(std::uint32_t code, std::string& out);

}  // namespace tessera
