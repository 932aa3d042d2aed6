// SPDX-License-Identifier: Apache-2.0
#include "server/routes/tokens.h"

#include <openssl/rand.h>
#include <openssl/sha.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <fstream>
#include <stdexcept>

#include "model/cycle_record.h"
#include "topology/text/wording.h"

namespace tessera::server {
namespace {

constexpr std::string_view kHashMark = ":sha256:";

std::string hash_of(std::string_view token) {
  std::array<std::uint8_t, SHA256_DIGEST_LENGTH> hash{};
  SHA256(reinterpret_cast<const unsigned char*>(token.data()), token.size(), hash.data());
  return core::hash_text(hash);
}

}  // namespace

Result<Tokens> Tokens::read(const std::string& path) {
  Tokens out;
  if (path.empty()) return out;
  const auto fault = [&](int line, std::string message) {
    return fail(ErrorCode::kInvalidInput, std::move(message), {path, line, 0, "", ""});
  };
  std::ifstream file(path);
  struct stat status = {};
  if (!file || stat(path.c_str(), &status) != 0) return fault(0, std::strerror(errno));
  // Kubernetes mounts a Secret as a file of root that only the pod's group may read.
  const mode_t allowed = status.st_uid == 0 && geteuid() != 0 ? S_IRGRP : 0;
  if ((status.st_mode & (S_IRWXG | S_IRWXO) & ~allowed) != 0)
    return fault(0, "others than its owner may use this file: chmod 600");
  out.by_hash_.emplace();
  int number = 0;
  for (std::string line; ++number, std::getline(file, line);) {
    line.erase(line.find_last_not_of(" \t\r") + 1);
    if (line.empty() || line[0] == '#') continue;
    const std::size_t colon = line.find(':'), mark = line.rfind(kHashMark);
    const auto role = std::find(kRoleNames.begin(), kRoleNames.end(), line.substr(0, colon));
    if (role == kRoleNames.end())
      return fault(number, "the role is not one of " + joined(kRoleNames));
    const std::string hash =
        mark == std::string::npos ? "" : lower_case(line.substr(mark + kHashMark.size()));
    if (mark <= colon + 1 || hash.size() != hash_of("").size() ||
        hash.find_first_not_of("0123456789abcdef") != std::string::npos)
      return fault(number, "is not role:name:sha256:HEX (tessera token create makes such lines)");
    (*out.by_hash_)[hash] = {static_cast<Role>(role - kRoleNames.begin()),
                             line.substr(colon + 1, mark - colon - 1)};
  }
  return out;
}

std::optional<Caller> Tokens::find(std::string_view token) const {
  if (!by_hash_) return Caller();
  const auto at = by_hash_->find(hash_of(token));
  if (token.empty() || at == by_hash_->end()) return std::nullopt;
  return at->second;
}

std::string new_token() {
  std::array<std::uint8_t, 32> bits{};
  if (RAND_bytes(bits.data(), bits.size()) != 1) throw std::runtime_error("no random numbers");
  return core::hash_text(bits);
}

std::string token_line(std::string_view role, std::string_view name, std::string_view token) {
  return std::string(role) + ":" + std::string(name) + std::string(kHashMark) + hash_of(token) +
         "\n";
}

}  // namespace tessera::server
