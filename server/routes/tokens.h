// SPDX-License-Identifier: Apache-2.0
// Tokens: who may do what. The file holds lines `role:name:sha256:HEX`, never a token itself.
//
// A value; any thread.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "topology/text/result.h"

namespace tessera::server {

/// Each may do what the ones before it may.
enum class Role : std::uint8_t { kViewer, kUser, kOperator, kAdmin };
inline constexpr std::array<std::string_view, 4> kRoleNames = {"viewer", "user", "operator",
                                                               "admin"};

struct Caller {
  Role role = Role::kAdmin;
  std::string name;
};

class Tokens {
 public:
  /// With an empty path, each caller is admin. Fails if others than its owner may use the file,
  /// except that the group may read a file of root.
  static Result<Tokens> read(const std::string& path);
  /// Nothing: the token is not known.
  std::optional<Caller> find(std::string_view token) const;

 private:
  std::optional<std::map<std::string, Caller>> by_hash_;
};

/// 256 random bits, as hex.
std::string new_token();
/// The line of the file, with its end.
std::string token_line(std::string_view role, std::string_view name, std::string_view token);

}  // namespace tessera::server
