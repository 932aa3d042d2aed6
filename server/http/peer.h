// SPDX-License-Identifier: Apache-2.0
// Finds out which local user is at the other end of a connection. Any thread may call.
#pragma once

#include <string>

namespace tessera::http {

/// Returns true if the peer of this TCP or Unix socket is root, the user of this process, or a
/// member of its group. It is false for a peer on another machine or in another network namespace,
/// and for one that has closed its socket.
bool is_trusted_peer(int socket);

/// Names those users, as in "root, the user tessera and the members of the group tessera".
std::string trusted_peers();

}  // namespace tessera::http
