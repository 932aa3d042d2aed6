// SPDX-License-Identifier: Apache-2.0
// The DeleteOptions of a request, in JSON or YAML, or in the protobuf that kubectl's typed client
// sends. No other message is read in protobuf. Pure.
#pragma once

#include <string_view>

#include "server/api/api_error.h"
#include "server/api/write.h"

namespace tessera::api {

inline constexpr std::string_view kProtobuf = "application/vnd.kubernetes.protobuf";

/// Sets the preconditions, `dry_run` and `force` of the write. 400 if an option is malformed, so
/// that a doubtful dry run deletes nothing.
Answer<void> take_delete_options(reader::Value options, Write& write);
Answer<void> take_protobuf_delete_options(std::string_view body, Write& write);

}  // namespace tessera::api
