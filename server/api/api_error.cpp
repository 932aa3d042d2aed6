// SPDX-License-Identifier: Apache-2.0
#include "server/api/api_error.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

#include "server/api/api_json.h"

namespace tessera::api {

std::string ApiError::json() const {
  static const std::map<int, std::string> kReasons = {{400, "BadRequest"},
                                                      {401, "Unauthorized"},
                                                      {403, "Forbidden"},
                                                      {404, "NotFound"},
                                                      {405, "MethodNotAllowed"},
                                                      {406, "NotAcceptable"},
                                                      {409, "Conflict"},
                                                      {410, "Expired"},
                                                      {413, "RequestEntityTooLarge"},
                                                      {415, "UnsupportedMediaType"},
                                                      {422, "Invalid"},
                                                      {429, "TooManyRequests"},
                                                      {500, "InternalError"},
                                                      {503, "ServiceUnavailable"},
                                                      {507, "InsufficientStorage"}};
  Json out = {{"apiVersion", "v1"},
              {"kind", "Status"},
              {"metadata", Json::object()},
              {"status", "Failure"},
              {"code", code},
              {"reason", reason.empty() ? kReasons.at(code) : reason},
              {"message", message}};
  if (!kind.empty()) out["details"] = {{"kind", kind}, {"name", name}};
  for (const Error& cause : causes)
    out["details"]["causes"].push_back({{"reason", "FieldValueInvalid"},
                                        {"field", cause.where.field},
                                        {"message", cause.message}});
  return text_of(out);
}

std::string cause_text(const Error& cause) {
  return cause.where.field.empty() ? cause.message : cause.where.field + ": " + cause.message;
}

std::unexpected<ApiError> invalid(const std::string& kind, const std::string& name,
                                  std::vector<Error> causes) {
  constexpr std::size_t kMostCauses = 20, kInMessage = 3;
  if (causes.size() > kMostCauses) causes.resize(kMostCauses);
  std::string message = kind + " \"" + name + "\" is invalid";
  for (std::size_t i = 0; i < std::min(kInMessage, causes.size()); ++i)
    message += (i == 0 ? ": " : "; ") + cause_text(causes[i]);
  return std::unexpected(ApiError{422, std::move(message), "", std::move(causes), kind, name});
}

}  // namespace tessera::api
