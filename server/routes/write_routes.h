// SPDX-License-Identifier: Apache-2.0
// The routes that change objects. They read the request; server/api judges it, in the intake.
#pragma once

#include "server/routes/call.h"

namespace tessera::server {

/// POST, PUT, PATCH and DELETE of one object.
Routed write_object(Call& call, const Resource& resource);
/// Many objects or watch events in one instant. 207 if some are refused.
Routed write_batch(Call& call);

}  // namespace tessera::server
