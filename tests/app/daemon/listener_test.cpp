// SPDX-License-Identifier: Apache-2.0
// The listeners of a running server: renewed certificates, ciphers, and idle connections.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <sys/fsuid.h>
#include <unistd.h>

#include <filesystem>

#include "tests/app/daemon/running_server.h"

namespace tessera::app_test::listener_test {
namespace {

using testing::HasSubstr;

struct Listeners : testing::Test, RunningServer {
  void make_certificate(const std::string& name) const {
    ASSERT_EQ(execute({"/usr/bin/openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                       "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=" + name, "-keyout",
                       scratch.path(name + ".key"), "-out", scratch.path(name + ".crt")})
                  .exit,
              0);
  }

  void serve_tls() {
    make_certificate("first");
    serve_tls_with("first");
  }

  void serve_tls_with(const std::string& name) {
    configure(", tls: {certFile: " + scratch.path(name + ".crt") +
                  ", keyFile: " + scratch.path(name + ".key") + "}",
              "");
    ASSERT_TRUE(start()) << log;
  }

  Answer shake_hands(const std::string& ciphers = "DEFAULT") const {
    return execute({"/usr/bin/openssl", "s_client", "-connect", host + ":7272", "-tls1_2",
                    "-cipher", ciphers});
  }
};

TEST_F(Listeners, UseARenewedCertificateOnceItsKeyIsThereToo) {
  serve_tls();
  make_certificate("second");
  std::filesystem::rename(scratch.path("second.crt"), scratch.path("first.crt"));
  ASSERT_TRUE(await_line("the old certificate stays in use"));
  EXPECT_THAT(shake_hands().out, HasSubstr("CN = first"));
  std::filesystem::rename(scratch.path("second.key"), scratch.path("first.key"));
  ASSERT_TRUE(await_line("the renewed certificate is in use"));
  EXPECT_THAT(shake_hands().out, HasSubstr("CN = second"));
}

TEST_F(Listeners, OfferNoCbcCiphers) {
  serve_tls();
  EXPECT_EQ(shake_hands().exit, 0);
  EXPECT_NE(shake_hands("ECDHE-ECDSA-AES128-SHA:ECDHE-ECDSA-AES256-SHA384").exit, 0);
}

TEST_F(Listeners, OfferOnlyCiphersWithForwardSecrecy) {
  ASSERT_EQ(
      execute({"/usr/bin/openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj",
               "/CN=rsa", "-keyout", scratch.path("rsa.key"), "-out", scratch.path("rsa.crt")})
          .exit,
      0);
  serve_tls_with("rsa");
  EXPECT_EQ(shake_hands("ECDHE-RSA-AES128-GCM-SHA256").exit, 0);
  EXPECT_NE(shake_hands("AES128-GCM-SHA256").exit, 0);
}

TEST_F(Listeners, IdleConnectionsDoNotKeepAHealthCheckOut) {
  scratch.file("config.yaml",
               "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nserver: {address: '" + host +
                   ":7272', metricsAddress: '" + host +
                   ":9272', limits: {maxConnections: 4, requestTimeout: 1h}}\nstore: {dataDir: " +
                   data + "}\n");
  ASSERT_TRUE(start()) << log;
  sockaddr_in address{AF_INET, htons(9272), {inet_addr(host.c_str())}, {}};
  std::vector<int> idle;
  for (int i = 0; i < 12; ++i) {
    idle.push_back(socket(AF_INET, SOCK_STREAM, 0));
    ASSERT_EQ(connect(idle.back(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  }
  target = {host + ":9272"};
  EXPECT_EQ(call({"GET", "/livez"}).code, 200);
  for (const int each : idle) close(each);
}

/// Sends a request from a socket of this user. Returns the whole response.
std::string ask_as(uid_t user, const std::string& host, const std::string& path) {
  setfsuid(user);  // It applies to this thread alone, and names the owner of a new socket.
  const int connection = socket(AF_INET, SOCK_STREAM, 0);
  setfsuid(geteuid());
  sockaddr_in address{AF_INET, htons(7272), {inet_addr(host.c_str())}, {}};
  EXPECT_EQ(connect(connection, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  const std::string request = "GET " + path + " HTTP/1.0\r\n\r\n";
  EXPECT_EQ(write(connection, request.data(), request.size()), std::ssize(request));
  std::string response(4096, '\0');
  const ssize_t size = recv(connection, response.data(), response.size(), MSG_WAITALL);
  close(connection);
  return response.substr(0, static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
}

TEST_F(Listeners, WithoutTokensServeNoOtherUser) {
  constexpr uid_t kOtherUser = 54321;
  ASSERT_TRUE(start()) << log;
  EXPECT_THAT(ask_as(geteuid(), host, "/-/snapshot"), HasSubstr(" 200 OK"));
  if (geteuid() != 0) return;  // Only root can open a socket for another user.
  for (const char* path : {"/-/snapshot", "/-/dump", "/statez", "/apis/batch/v1/jobs"})
    EXPECT_THAT(ask_as(kOtherUser, host, path), HasSubstr("add you to that group")) << path;
  for (const char* path : {"/metrics", "/livez", "/readyz"})
    EXPECT_THAT(ask_as(kOtherUser, host, path), HasSubstr(" 200 OK")) << path;
}

}  // namespace
}  // namespace tessera::app_test::listener_test
