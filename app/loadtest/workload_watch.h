// SPDX-License-Identifier: Apache-2.0
// Watches the Workloads of a load test, and reports what each holds.
#pragma once

#include <functional>
#include <optional>

#include "app/loadtest/gang_meter.h"

namespace tessera::app {

using ObserveGang =
    std::function<void(std::int64_t number, const std::optional<GangMeter::Holding>&)>;

/// Returns within a second after `goes_on` has become false. A watch that breaks is started again.
void watch_gangs(const http::Target& server, const TestInput& input, const ObserveGang& observe,
                 const std::function<bool()>& goes_on);

}  // namespace tessera::app
