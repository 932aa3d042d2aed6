// SPDX-License-Identifier: Apache-2.0
// Client and Transport against a server that misbehaves.
#include "server/http/client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <future>

#include "server/http/transport.h"
#include "tests/server/http/mock_server.h"

namespace tessera::test {
namespace {

using testing::HasSubstr;
using Lane = http::Transport::Lane;

std::future<Result<http::Response>> call_async(http::Client& client, const http::Request& request) {
  return std::async(std::launch::async, [&client, request] { return client.call(request); });
}

TEST(Client, SendsAWriteOnceAndSaysThatItsOutcomeIsUnknown) {
  const MockServer server;
  http::Client client({server.url()});
  auto first = call_async(client, {"GET", "/"});
  const MockServer::Call kept = server.next();
  kept.send("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
  ASSERT_TRUE(first.get());
  auto write = call_async(client, {"POST", "/batch", {}, "{}"});
  EXPECT_EQ(server.next().body, "{}");  // on a connection of its own, which ends without an answer
  const Result<http::Response> result = write.get();
  ASSERT_FALSE(result);
  EXPECT_THAT(result.error().message, HasSubstr("the outcome is unknown"));
}

TEST(Client, GivesUpOnASilentServer) {
  const MockServer server;
  http::Client client({.server = server.url(), .silence_seconds = 1});
  auto result = call_async(client, {"GET", "/"});
  EXPECT_TRUE(server.next().closed_by_client());
  EXPECT_FALSE(result.get());
}

TEST(Client, KeepsTheDotsOfAPath) {
  const MockServer server;
  http::Client client({server.url()});
  auto result = call_async(client, {"GET", "/namespaces/../localqueues"});
  EXPECT_EQ(server.next().line(), "GET /namespaces/../localqueues");
}

TEST(Client, NeverSendsALoopbackRequestToAProxy) {
  const MockServer server;
  // As a proxy, the same server would be asked for the whole URL.
  setenv("http_proxy", server.url().c_str(), 1);
  for (const char* host : {"LOCALHOST:", "http://user:secret@127.0.0.1:"}) {
    http::Client client({host + server.port});
    auto result = call_async(client, {"GET", "/x"});
    EXPECT_EQ(server.next().line(), "GET /x") << host;
  }
  unsetenv("http_proxy");
}

struct Transport : testing::Test {
  std::uint64_t send(Lane lane, const std::string& path) {
    return transport.send(
        lane,
        [url = server.url() + path] {
          return http::Exchange{"GET", url, "", {}};
        },
        [](const auto&) {});
  }
  const MockServer server;
  http::Transport transport{1};
};

TEST_F(Transport, UrgentRequestsOvertakeAndUnlimitedOnesNeverWait) {
  send(Lane::kUrgent, "/first");
  {
    const MockServer::Call first = server.next();
    send(Lane::kBackground, "/background");
    transport.cancel(send(Lane::kUrgent, "/cancelled"));
    send(Lane::kUrgent, "/urgent");
    send(Lane::kUnlimited, "/watch");
    EXPECT_EQ(server.next().line(), "GET /watch");
    first.answer(200);
  }
  EXPECT_EQ(server.next().line(), "GET /urgent");
  EXPECT_EQ(server.next().line(), "GET /background");
}

TEST_F(Transport, EndsAQuietWatch) {
  const std::uint64_t number = send(Lane::kUnlimited, "/watch");
  const MockServer::Call watch = server.next();
  watch.answer(200);
  transport.cancel(number);
  EXPECT_TRUE(watch.closed_by_client());
}

}  // namespace
}  // namespace tessera::test
