// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/selector.h"

#include <gtest/gtest.h>

#include "ingest/devices/selector_syntax.h"

namespace tessera::ingest {
namespace {

/// Returns "true", "false", "error" or "unknown". "$" stands for the attributes of the driver.
std::string verdict_of(std::string expression) {
  using enum DeviceFields::Section;
  using enum DeviceFields::Type;
  for (std::size_t at = 0; (at = expression.find('$')) != std::string::npos;)
    expression.replace(at, 1, "device.attributes['d.io']");
  DeviceFields fields;
  fields.add(kAttributes, "model", {kString, "GB'200"});
  fields.add(kAttributes, "d.io/rdma", {kBool, "true"});
  fields.add(kAttributes, "numa", {kInt, "-1"});
  fields.add(kAttributes, "other.io/fabric", {kString, "west"});
  fields.add(kCapacity, "memory", {kQuantity, "1Gi"});
  const bool holds = DeviceSelector({expression}).may_match("d.io", fields),
             fails = DeviceSelector({"!(" + expression + "\n)"}).may_match("d.io", fields);
  if (holds != fails) return holds ? "true" : "false";
  EXPECT_EQ(DeviceSelector({expression}).is_exact(), !holds) << expression;
  return holds ? "unknown" : "error";
}

TEST(DeviceSelectors, FollowTheRulesOfCel) {
  const std::string memory = "device.capacity['d.io'].memory";
  const std::vector<std::pair<std::string, std::vector<std::string>>> cases = {
      {"true",
       {"device.driver == \"d.io\"", "$.rdma // a comment", "$['model'] == 'GB\\'200'",
        "$.numa < 0 && $.numa >= -1 && $.numa <= -1", "$.numa in [3, -1,]",
        "has($.rdma) && !has($.gone) && 'model' in $", "$.model.lowerAscii().startsWith('gb')",
        "$.model.endsWith('00') && $.model.contains('B')",
        "device.attributes['other.io'].fabric > 'east'", "true || false && false", "$.gone || true",
        "$.numa != 'text'", "size($.model) > 1 || $.rdma", memory + " == quantity('1024Mi')",
        memory + ".compareTo(quantity('1G')) == 1", memory + ".isGreaterThan(quantity('1G'))"}},
      {"false",
       {"has($.fabric)", "has($.memory)", "has(device.attributes['other.io'].model)",
        "$.gone && false", "(true || false) && false", "!true == true", "$.model in []",
        "$.model.matches('a||b') && !$.rdma", memory + ".isLessThan(quantity('1Gi'))"}},
      {"error",
       {"$.gone == 1", "$.gone in [1]", "$.gone && true", "$.numa < 'a'", "$.model",
        "$.numa.startsWith('1')", "quantity('4x') == quantity('1')"}},
      {"unknown",
       {"", "'open", "$.numa + 1 == 0", "1 + $.numa == 0", "1.5 > 1", "$.numa == 0u",
        "'\\n' == 'n'", "false && true ? true : true", "$.?gone.orValue(true)",
        "[0].exists(n, n == 0)", "1 < 2 == true", "$.gone || size('a') == 1",
        "'d.io' in device.attributes", "r'a' == 'a'"}}};
  for (const auto& [verdict, expressions] : cases) {
    for (const std::string& each : expressions) EXPECT_EQ(verdict_of(each), verdict) << each;
  }
}

TEST(DeviceSelectors, BeyondTheirLimitsMayMatch) {
  const auto nested = [](std::size_t depth) {
    return std::string(depth, '(') + "false" + std::string(depth, ')');
  };
  EXPECT_TRUE(DeviceSelector({nested(cel::kMostNesting)}).is_exact());
  EXPECT_EQ(verdict_of(nested(cel::kMostNesting + 1)), "unknown");
  EXPECT_EQ(verdict_of("false" + std::string(cel::kMostBytes, ' ')), "unknown");
  const std::string longest = std::string(cel::kMostTokens - 1, '!') + "true";
  EXPECT_FALSE(DeviceSelector({longest}).may_match("", {}));
  EXPECT_TRUE(DeviceSelector({"true", longest}).may_match("", {}));
}

}  // namespace
}  // namespace tessera::ingest
