// SPDX-License-Identifier: Apache-2.0
// MockServer: an HTTP server on loopback whose answers the test writes by hand, one by one.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <utility>

namespace tessera::test {

class MockServer {
 public:
  /// One connection. It closes with this object.
  class Call {
   public:
    explicit Call(int socket) : socket_(socket) {
      for (char c = 0; !head.ends_with("\r\n\r\n") && read(socket_, &c, 1) == 1;) head += c;
      const std::size_t length = head.find("Content-Length: ");
      body.resize(length == std::string::npos ? 0 : std::stoul(head.substr(length + 16)));
      if (!body.empty()) recv(socket_, body.data(), body.size(), MSG_WAITALL);
    }
    ~Call() { close(socket_); }
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

    /// "GET /path"
    std::string line() const { return head.substr(0, head.find(" HTTP/")); }
    void send(const std::string& bytes) const {
      ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    }
    /// The body ends when the connection does. `headers`: whole lines.
    void answer(int code, const std::string& text = "", const std::string& headers = "") const {
      send("HTTP/1.1 " + std::to_string(code) + " X\r\nConnection: close\r\n" + headers + "\r\n" +
           text);
    }
    /// Waits until the client closes the connection or sends more. True: it has closed it.
    bool closed_by_client() const {
      char c = 0;
      return read(socket_, &c, 1) <= 0;
    }

    std::string head, body;

   private:
    int socket_;
  };

  MockServer() {
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t size = sizeof address;
    auto* any = reinterpret_cast<sockaddr*>(&address);
    if (bind(socket_, any, size) == 0 && listen(socket_, 16) == 0) getsockname(socket_, any, &size);
    port = std::to_string(ntohs(address.sin_port));
  }
  ~MockServer() { close(socket_); }
  MockServer(const MockServer&) = delete;
  MockServer& operator=(const MockServer&) = delete;

  std::string url() const { return "http://127.0.0.1:" + port; }
  /// Waits for the next connection and its request.
  Call next() const { return Call(accept(socket_, nullptr, nullptr)); }

  std::string port;

 private:
  int socket_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
};

}  // namespace tessera::test
