// SPDX-License-Identifier: Apache-2.0
// Adds the objects of a load test to a server, and removes them.
//
// Main thread only, but for submission_of(). Every failure is thrown as a CommandError.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "app/console/terminal.h"
#include "app/loadtest/test_input.h"
#include "config/profile.h"
#include "model/inventory.h"

namespace tessera::app {

inline constexpr std::size_t kMostInBatch = 4096;

struct ServerState {
  core::Inventory inventory;
  config::Profile profile;
};
/// Reads what the server holds, and changes nothing.
ServerState state_of_server(const ServerFlags& server);

/// Stops early at an Interruption.
void add_cluster(Remote& remote, const TestInput& input, Progress& progress);
/// As clean_up(), but need not list the nodes.
void remove_objects(Remote& remote, const TestInput& input, Progress& progress);
/// Deletes all objects of that run, and returns their number.
std::int64_t clean_up(Remote& remote, const std::string& run);

/// Returns the request that submits so many gangs, each on one line.
http::Request submission_of(const TestInput& input, std::string lines, std::int64_t gangs);
void delete_gangs(Remote& remote, const TestInput& input, std::span<const std::int64_t> gangs);
void change_nodes(Remote& remote, const TestInput& input,
                  std::span<const TestInput::NodeChange> changes);

}  // namespace tessera::app
