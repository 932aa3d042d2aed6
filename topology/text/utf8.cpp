// SPDX-License-Identifier: Apache-2.0
#include "topology/text/utf8.h"

#include <boost/locale/utf.hpp>
#include <iterator>

namespace tessera {

using Utf8 = boost::locale::utf::utf_traits<char>;

Utf8Character first_character(std::string_view text) {
  const char* end = text.data();
  const std::uint32_t code = Utf8::decode(end, text.data() + text.size());
  if (!boost::locale::utf::is_valid_codepoint(code)) return {};
  return {code, static_cast<std::size_t>(end - text.data())};
}

void append_character(std::uint32_t code, std::string& out) {
  Utf8::encode(code, std::back_inserter(out));
}

}  // namespace tessera
