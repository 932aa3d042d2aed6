// SPDX-License-Identifier: Apache-2.0
// What the fields of the configuration file mean, for `tessera config explain`. Pure.
#pragma once

#include <string>
#include <string_view>

#include "topology/text/result.h"

namespace tessera::config {

/// The fields at or below `path` ("server.limits"), each with its default and its meaning. An empty
/// path lists the top level. kNotFound names the nearest field.
Result<std::string> explain(std::string_view path);

/// Every field, as the page docs/reference/configuration.md.
std::string reference_markdown();

}  // namespace tessera::config
