// SPDX-License-Identifier: Apache-2.0
// CommandError: a fault that ends a command, with its exit code. main prints its message, if it has
// one.
//
// Thrown and caught inside app/ only.
#pragma once

#include <stdexcept>
#include <string>

#include "app/console/exit_code.h"

namespace tessera::app {

class CommandError : public std::runtime_error {
 public:
  CommandError(Exit exit, const std::string& message) : std::runtime_error(message), exit_(exit) {}
  Exit exit() const { return exit_; }

 private:
  Exit exit_;
};

}  // namespace tessera::app
