// SPDX-License-Identifier: Apache-2.0
// ApiError: why a request is refused, as Kubernetes clients expect it (metav1.Status). A value.
#pragma once

#include <string>
#include <vector>

#include "topology/text/result.h"

namespace tessera::api {

struct ApiError {
  int code = 500;  // of HTTP
  std::string message;
  std::string reason = {};  // empty: the usual one of the code
  std::vector<Error> causes = {};
  std::string kind = {}, name = {};

  std::string json() const;
};

template <class T>
using Answer = std::expected<T, ApiError>;

inline std::unexpected<ApiError> refuse(int code, std::string message, std::string reason = {}) {
  return std::unexpected(ApiError{code, std::move(message), std::move(reason)});
}

/// 422, with the first causes in the message.
std::unexpected<ApiError> invalid(const std::string& kind, const std::string& name,
                                  std::vector<Error> causes);
/// "field: message"
std::string cause_text(const Error& cause);

}  // namespace tessera::api
