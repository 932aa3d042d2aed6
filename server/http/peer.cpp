// SPDX-License-Identifier: Apache-2.0
#include "server/http/peer.h"

#include <grp.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pwd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <vector>

namespace tessera::http {
namespace {

constexpr std::size_t kEntryBytes = std::size_t{1} << 20;  // A group's entry lists its members.

/// Returns the port, and writes the host, both in network byte order.
std::uint16_t split_endpoint(const sockaddr_storage& address, std::span<std::uint32_t, 4> host) {
  if (address.ss_family == AF_INET) {
    const auto& narrow = reinterpret_cast<const sockaddr_in&>(address);
    host[0] = narrow.sin_addr.s_addr;
    return narrow.sin_port;
  }
  const auto& wide = reinterpret_cast<const sockaddr_in6&>(address);
  std::memcpy(host.data(), &wide.sin6_addr, host.size_bytes());
  return wide.sin6_port;
}

/// Asks the kernel for the socket that has the same two endpoints in reverse (sock_diag(7)).
std::optional<uid_t> owner_of_tcp_peer(const sockaddr_storage& own, const sockaddr_storage& peer) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } question{};
  question.header.nlmsg_len = sizeof question;
  question.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.header.nlmsg_flags = NLM_F_REQUEST;
  question.body.sdiag_family = static_cast<std::uint8_t>(own.ss_family);
  question.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = question.body.id;
  id.idiag_sport = split_endpoint(peer, id.idiag_src);
  id.idiag_dport = split_endpoint(own, id.idiag_dst);
  std::ranges::fill(id.idiag_cookie, INET_DIAG_NOCOOKIE);
  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } answer{};
  const int kernel = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (kernel < 0) return std::nullopt;
  const bool is_found = send(kernel, &question, sizeof question, 0) > 0 &&
                        recv(kernel, &answer, sizeof answer, MSG_DONTWAIT) == sizeof answer &&
                        answer.header.nlmsg_type == SOCK_DIAG_BY_FAMILY;
  close(kernel);
  // The kernel shows a closed socket as root's, and answers with a listener if it has no match.
  if (!is_found || answer.body.idiag_inode == 0 || answer.body.idiag_state == TCP_LISTEN)
    return std::nullopt;
  return answer.body.idiag_uid;
}

std::optional<uid_t> owner_of_peer(int socket) {
  sockaddr_storage own{}, peer{};
  socklen_t size = sizeof own;
  if (getsockname(socket, reinterpret_cast<sockaddr*>(&own), &size) != 0) return std::nullopt;
  if (own.ss_family == AF_UNIX) {
    ucred credentials{};
    size = sizeof credentials;
    if (getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &credentials, &size) != 0) return std::nullopt;
    return credentials.uid;
  }
  size = sizeof peer;
  if (getpeername(socket, reinterpret_cast<sockaddr*>(&peer), &size) != 0) return std::nullopt;
  return owner_of_tcp_peer(own, peer);
}

struct Account {
  std::string name;
  gid_t group = 0;
};

std::optional<Account> account_of(uid_t user) {
  std::vector<char> texts(kEntryBytes);
  passwd entry{}, *found = nullptr;
  getpwuid_r(user, &entry, texts.data(), texts.size(), &found);
  if (found == nullptr) return std::nullopt;
  return Account{entry.pw_name, entry.pw_gid};
}

bool is_in_own_group(uid_t user) {
  const std::optional<Account> account = account_of(user);
  if (!account) return false;
  int count = NGROUPS_MAX;
  std::vector<gid_t> groups(NGROUPS_MAX);
  return getgrouplist(account->name.c_str(), account->group, groups.data(), &count) > 0 &&
         std::ranges::contains(groups.begin(), groups.begin() + count, getegid());
}

std::string name_of_own_group() {
  std::vector<char> texts(kEntryBytes);
  group entry{}, *found = nullptr;
  getgrgid_r(getegid(), &entry, texts.data(), texts.size(), &found);
  return found == nullptr ? std::to_string(getegid()) : entry.gr_name;
}

}  // namespace

bool is_trusted_peer(int socket) {
  const std::optional<uid_t> user = owner_of_peer(socket);
  return user && (*user == 0 || *user == geteuid() || is_in_own_group(*user));
}

std::string trusted_peers() {
  const std::optional<Account> own = account_of(geteuid());
  const std::string user =
      geteuid() == 0 ? "" : ", the user " + (own ? own->name : std::to_string(geteuid()));
  return "root" + user + " and the members of the group " + name_of_own_group();
}

}  // namespace tessera::http
