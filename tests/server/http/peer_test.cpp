// SPDX-License-Identifier: Apache-2.0
// The owner of a connection's other end, for each kind of address.
#include "server/http/peer.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>

namespace tessera::http::peer_test {
namespace {

TEST(Peer, OfAUnixSocketIsTrusted) {
  std::array<int, 2> ends{};
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
  EXPECT_TRUE(is_trusted_peer(ends[0]));
  for (const int each : ends) close(each);
}

TEST(Peer, ThatHasClosedItsSocketIsNotTakenForRoot) {
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const int listener = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0);
  ASSERT_EQ(bind(listener, any, size), 0);
  ASSERT_EQ(listen(listener, 1), 0);
  ASSERT_EQ(getsockname(listener, any, &size), 0);
  ASSERT_EQ(connect(client, any, size), 0);
  const int accepted = accept(listener, nullptr, nullptr);
  EXPECT_TRUE(is_trusted_peer(accepted));
  shutdown(client, SHUT_WR);
  EXPECT_TRUE(is_trusted_peer(accepted));
  close(client);
  EXPECT_FALSE(is_trusted_peer(accepted));
  close(accepted);
  close(listener);
}

}  // namespace
}  // namespace tessera::http::peer_test
