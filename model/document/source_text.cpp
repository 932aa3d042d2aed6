// SPDX-License-Identifier: Apache-2.0
#include "model/document/source_text.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstring>

#include "topology/text/utf8.h"

namespace tessera::reader {
namespace {

// A bit, and the highest bit, of each of eight bytes.
constexpr std::uint64_t kOnes = 0x0101010101010101u;
constexpr std::uint64_t kHigh = 0x8080808080808080u;

unsigned byte_at(std::string_view text, std::size_t offset) {
  return static_cast<unsigned char>(text[offset]);
}

bool is_continuation(unsigned byte) { return (byte & 0xC0u) == 0x80u; }

// YAML 1.1, 5.1: c-printable, which leaves out most control characters and two non-characters.
bool is_printable(std::uint32_t code) {
  if (code < 0x20) return code == '\t' || code == '\n' || code == '\r';
  if (code < 0x7F) return true;
  if (code < 0xA0) return code == 0x85;
  return code != 0xFFFE && code != 0xFFFF;
}

std::uint64_t load(const char* bytes) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof word);
  return word;
}

// Marks at least the first byte of `word` that is zero, and none if none is.
std::uint64_t zero_bytes(std::uint64_t word) { return (word - kOnes) & ~word & kHigh; }

// True if none of eight bytes is a control character, DEL or beyond ASCII. \n and \t count as
// control characters here: they take the slow path.
bool plain_ascii(const char* bytes) {
  const std::uint64_t word = load(bytes);
  const std::uint64_t below_space = (word - kOnes * 0x20u) & ~word;
  const std::uint64_t del = zero_bytes(word ^ (kOnes * 0x7Fu));
  return ((word | below_space | del) & kHigh) == 0;
}

}  // namespace

Position LineCounter::at(std::size_t offset) {
  const std::size_t end = std::min(offset, text_.size());
  while (offset_ < end) {
    if (text_.size() - offset_ >= 8) {
      const std::uint64_t word = load(text_.data() + offset_);
      if (((word & kHigh) | zero_bytes(word ^ (kOnes * std::uint64_t{'\n'}))) == 0) {
        const auto step = static_cast<std::uint32_t>(std::min<std::size_t>(8, end - offset_));
        offset_ += step;
        position_.column += step;
        continue;
      }
    }
    const char c = text_[offset_++];
    if (c == '\n') {
      ++position_.line;
      position_.column = 1;
    } else if (!is_continuation(static_cast<unsigned char>(c))) {
      ++position_.column;
    }
  }
  return position_;
}

std::optional<BadByte> find_bad_byte(std::string_view text) {
  std::size_t offset = 0;
  while (offset < text.size()) {
    if (text.size() - offset >= 8 && plain_ascii(text.data() + offset)) {
      offset += 8;
      continue;
    }
    const unsigned byte = byte_at(text, offset);
    const Utf8Character character =
        byte < 0x80U ? Utf8Character{byte, 1} : first_character(text.substr(offset));
    char shown[64];
    if (character.bytes == 0) {
      std::snprintf(shown, sizeof shown, "byte 0x%02X is not UTF-8: save the file as UTF-8", byte);
      return BadByte{offset, shown};
    }
    if (!is_printable(character.code)) {
      std::snprintf(shown, sizeof shown, "control character U+%04X: YAML is text without them",
                    static_cast<unsigned>(character.code));
      return BadByte{offset, shown};
    }
    offset += character.bytes;
  }
  return std::nullopt;
}

}  // namespace tessera::reader
