// SPDX-License-Identifier: Apache-2.0
// The routes that read objects. They see the catalogue, so nothing that is not durable.
#pragma once

#include <memory>

#include "server/routes/call.h"
#include "server/routes/event_texts.h"

namespace tessera::server {

/// GET of an object, a part of it, a list or a watch. Each open watch keeps a copy of `watches`.
Routed read_objects(Call& call, const Resource& resource,
                    const std::shared_ptr<EventTexts>& watches);

}  // namespace tessera::server
