// SPDX-License-Identifier: Apache-2.0
// Reads the objects of kubernetes.queueFiles. Any thread.
#pragma once

#include <string>
#include <vector>

#include "config/settings.h"
#include "server/objects/object.h"

namespace tessera::kubernetes {

/// Adds to `errors` what is wrong with the files, and each node, job or pod in them.
std::vector<live::Manifest> read_queue_files(const config::Settings& settings,
                                             std::vector<Error>& errors);

}  // namespace tessera::kubernetes
