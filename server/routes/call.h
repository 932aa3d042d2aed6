// SPDX-License-Identifier: Apache-2.0
// Call: one request on its way through the routes, with all that a route may use.
//
// It lives on a listener's thread, until the route returns.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/http/message.h"
#include "server/kubernetes/leading/replica_status.h"
#include "server/routes/tokens.h"
#include "server/service/service.h"

namespace tessera::server {

/// What a Kubernetes path names.
struct Resource {
  const live::ApiKind* kind = nullptr;
  std::string api_version, namespace_name, name, part;  // the last: "status", "explain", ...
};

struct Call {
  http::Request request;
  const http::Respond& respond;
  Caller caller;
  Service& service;
  const config::ServerSettings& settings;
  /// False once the token is revoked. It may be kept as long as the router lives.
  std::function<bool()> is_known = {};
  kubernetes::ReplicaStatus replica = {};  // It is empty outside a cluster.

  void answer(http::Response response) const;
  /// 403 unless the caller has that role.
  api::Answer<void> need(Role role) const;
  /// 405 unless it is that method.
  api::Answer<void> need(const std::string& method) const;
  /// Parameters. 400 if one is no such value.
  api::Answer<bool> flag(const std::string& name) const;
  api::Answer<std::uint64_t> number(const std::string& name) const;  // absent: 0
};

/// A route answers through the call, or returns why it refuses.
using Routed = api::Answer<void>;

/// A metav1.Status, with Retry-After where a repeat may help.
http::Response error_response(const api::ApiError& error);
/// Returns the value of a header Warning (RFC 7234), as kubectl shows it.
std::string warning_header(std::string text);
std::optional<std::uint64_t> number_of(std::string_view text);
/// 404 in kubectl's words.
std::unexpected<api::ApiError> not_found(const Resource& resource);

}  // namespace tessera::server
