// SPDX-License-Identifier: Apache-2.0
#include "server/api/api_json.h"

#include <nlohmann/json.hpp>

namespace tessera::api {
namespace {

const Json kNothing;

}  // namespace

Json json_of(std::string_view text) {
  Json json = Json::parse(text, nullptr, false);
  if (json.is_discarded()) json = nullptr;
  return json;
}

std::string text_of(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

const Json& at(const Json& json, std::string_view path) {
  const std::size_t dot = path.find('.');
  const auto found = json.find(path.substr(0, dot));
  if (found == json.end()) return kNothing;
  return dot == std::string_view::npos ? *found : at(*found, path.substr(dot + 1));
}

std::string text_at(const Json& json, std::string_view path) {
  const Json& value = at(json, path);
  return value.is_string() ? value.get<std::string>() : value.is_null() ? "" : text_of(value);
}

const Json& condition_of(const Json& object, std::string_view type) {
  for (const Json& each : at(object, "status.conditions")) {
    if (text_at(each, "type") == type) return each;
  }
  return kNothing;
}

}  // namespace tessera::api
