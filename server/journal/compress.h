// SPDX-License-Identifier: Apache-2.0
// Compresses texts with zstd, for the bodies of objects in memory. Any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace tessera::live {

std::string compress(std::string_view plain);
/// Nothing if the bytes are damaged.
std::optional<std::string> decompress(std::string_view packed);

/// The length of what compress() gave, if more follows it. 0: it is broken.
std::size_t compressed_size(std::string_view bytes);

}  // namespace tessera::live
