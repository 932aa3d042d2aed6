// SPDX-License-Identifier: Apache-2.0
// Writes and reads the annotation tessera.dev/flavors, as in "cpu=spot,nvidia.com/gpu=gb200".
// These functions are pure.
#pragma once

#include <string>
#include <string_view>

#include "model/assignment.h"

namespace tessera::ingest {

std::string flavors_text(const core::ResourceFlavors& flavors);
core::ResourceFlavors flavors_in(std::string_view text);

}  // namespace tessera::ingest
