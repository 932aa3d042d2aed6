// SPDX-License-Identifier: Apache-2.0
// Keeps thousands of messages that differ only in a name from hiding the others.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "topology/text/result.h"

namespace tessera::ingest {

/// A person corrects each object of a manifest by itself, but a whole column of a trace at once.
inline constexpr std::size_t kMostAlike = 100, kMostAlikeInTrace = 10;

/// Messages of one file are of one kind if they agree up to their first quoted text, apart from
/// numbers. Returns the first `most` of each kind, of which the last counts the rest.
std::vector<Error> first_of_each_kind(std::span<const Error> messages, std::size_t most);

}  // namespace tessera::ingest
