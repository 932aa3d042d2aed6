// SPDX-License-Identifier: Apache-2.0
// Objects of a cluster for the connector's tests.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <nlohmann/json.hpp>
#include <string>

#include "server/api/api_json.h"
#include "server/objects/object.h"

namespace tessera::test {

/// The value stays valid until the test ends.
inline reader::Value parsed(const std::string& yaml) {
  static std::deque<reader::Document> documents;
  reader::Document& document = documents.emplace_back();
  const auto read =
      live::for_each_value("{kind: x, x: " + yaml + "}",
                           [&](const reader::Object& each) { document.copy(each.root["x"]); });
  EXPECT_TRUE(read) << read.error().text();
  return document.root();
}

inline api::Json json_of_yaml(const std::string& yaml) {
  std::string text;
  live::append_json(parsed(yaml), text);
  return api::json_of(text);
}

}  // namespace tessera::test
