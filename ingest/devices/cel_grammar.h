// SPDX-License-Identifier: Apache-2.0
// Checks a text against the whole grammar of CEL, of which selector_syntax.h reads only a subset.
// Names and types are not checked.
#pragma once

#include <string>
#include <string_view>

namespace tessera::ingest::cel {

/// Returns what is wrong, such as `unexpected "and" at character 12`, or an empty text. An
/// expression that is too long or too deep to check passes.
std::string syntax_error(std::string_view expression);

}  // namespace tessera::ingest::cel
