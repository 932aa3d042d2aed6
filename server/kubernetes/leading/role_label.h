// SPDX-License-Identifier: Apache-2.0
// RoleLabel: keeps the label tessera.dev/role on this replica's pod, so that a Service can select
// the leader. Any thread may call.
#pragma once

#include <optional>
#include <string>

#include "server/kubernetes/ports/api_client.h"

namespace tessera::kubernetes {

class RoleLabel {
 public:
  /// `pod` is NAMESPACE/NAME. If it is empty, nothing is written.
  RoleLabel(std::string pod, Runtime& runtime, ApiClient& api, ActorPtr actor)
      : pod_(std::move(pod)), runtime_(runtime), api_(api), actor_(std::move(actor)) {}

  void set(bool leads);

 private:
  void write();

  const std::string pod_;
  Runtime& runtime_;
  ApiClient& api_;
  const ActorPtr actor_;
  bool leads_ = false, is_writing_ = false;
  std::optional<bool> written_;
  Backoff backoff_;
};

}  // namespace tessera::kubernetes
