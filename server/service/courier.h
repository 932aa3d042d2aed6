// SPDX-License-Identifier: Apache-2.0
// Courier: how an effect leaves the process. The program gives one that speaks HTTP.
#pragma once

#include <functional>
#include <string>

namespace tessera::server {

/// Returns at once. Later, on any thread, it makes the body, sends it, and calls `done`. `fault` is
/// what went wrong; empty: the receiver has it. `permanent`: another try would fail too.
using Courier = std::function<void(std::function<std::string()> body,
                                   std::function<void(std::string fault, bool permanent)> done)>;

}  // namespace tessera::server
