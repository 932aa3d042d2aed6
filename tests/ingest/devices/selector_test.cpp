// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/selector.h"

#include <gtest/gtest.h>

#include "ingest/devices/cel_grammar.h"
#include "ingest/devices/selector_syntax.h"
#include "ingest/devices/semantic_version.h"

namespace tessera::ingest {
namespace {

/// Returns "true", "false", "error" or "unknown". "$" stands for the attributes of the driver.
std::string verdict_of(std::string expression) {
  using enum DeviceFields::Section;
  using enum DeviceFields::Type;
  for (std::size_t at = 0; (at = expression.find('$')) != std::string::npos;)
    expression.replace(at, 1, expression[at + 1] == '\'' ? "\\z" : "device.attributes['d.io']");
  DeviceFields fields;
  fields.add(kAttributes, "model", {kString, "GB'200"});
  fields.add(kAttributes, "d.io/rdma", {kBool, "true"});
  fields.add(kAttributes, "numa", {kInt, "-1"});
  fields.add(kAttributes, "other.io/fabric", {kString, "west"});
  fields.add(kCapacity, "memory", {kQuantity, "1Gi"});
  fields.add(kAttributes, "cuda", {kVersion, "10.2.3"});
  const bool holds = DeviceSelector({expression}).may_match("d.io", fields),
             fails = DeviceSelector({"!(" + expression + "\n)"}).may_match("d.io", fields);
  if (holds != fails) return holds ? "true" : "false";
  EXPECT_EQ(DeviceSelector({expression}).is_undecided("d.io", fields), holds) << expression;
  return holds ? "unknown" : "error";
}

TEST(DeviceSelectors, FollowTheRulesOfCel) {
  const std::string memory = "device.capacity['d.io'].memory";
  const std::vector<std::pair<std::string, std::vector<std::string>>> cases = {
      {"true",
       {"device.driver == \"d.io\"", "$.rdma // a comment", "$['model'] == 'GB\\'200'",
        "$.numa < 0 && $.numa >= -1 && $.numa <= -1", "$.numa in [3, -1,]",
        "has($.rdma) && !has($.gone) && 'model' in $", "$.model.lowerAscii().startsWith('gb')",
        "$.model.matches('(?<maker>GB)') && !$.model.matches(r'\\(?<B')",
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
        "'\\n' == 'n'", "false && true ? true : true", "$.?gone", "[0].map(n, n) == [0]",
        "$.exists(n, true)", "cel.bind(a, 1, b == 1)", "1 < 2 == true", "$.gone || size('a') == 1",
        "'d.io' in device.attributes", "b'a' == b'a'"}},
      {"true",
       {"$.model.matches('B.2')", "$.model.lowerAscii().matches(r'^gb.\\d+$')",
        "matches($.model, '(?i)gb')", "$.cuda.isGreaterThan(semver('9.5.0'))",
        "$.cuda == semver('10.2.3+build')", "$.cuda.compareTo(semver('10.2.3-rc.1')) == 1",
        "$.cuda.major() == 10 && $.cuda.minor() == 2 && $.cuda.patch() == 3", "$.cuda != '10.2.3'",
        "$.?gone.orValue(true)", "$[?'numa'].orValue(7) == -1", "$.?model.hasValue()",
        "isSemver('1.0.0')", "cel.bind(a, $, a.rdma && cel.bind(a, a.numa, a == -1) && a.rdma)",
        "cel.bind(a, $.gone, true)", "[3, -1].exists(n, $.numa == n)", "[].all(n, false)"}},
      {"false",
       {"$.model.matches('^B')", "$.cuda.isLessThan(semver('10.2.3'))", "$.?rdma.orValue(1) == 1",
        "$.?gone.hasValue()", "isSemver('1.0')", "$.cuda in ['10.2.3']",
        "[3, -1].all(n, $.numa == n)"}},
      {"error",
       {"$.numa.matches('1')", "$.model.matches('(')", "$.cuda == '10.2.3'",
        "$.cuda > semver('1.0.0')", "$.cuda.isLessThan(semver('11'))", "$.numa.major() == 1"}},
      {"unknown",
       {"$.model.matches($.model)", "semver('1.2', true).major() == 1",
        "$.model.matches('(\\\\pL{30}){30}')", "$.?model.value() == ''"}}};
  for (const auto& [verdict, expressions] : cases) {
    for (const std::string& each : expressions) EXPECT_EQ(verdict_of(each), verdict) << each;
  }
}

TEST(DeviceSelectors, SayWhyTheyFail) {
  DeviceFields fields;
  fields.add(DeviceFields::Section::kAttributes, "v", {DeviceFields::Type::kVersion, "9.0.0"});
  const auto failure = [&](const std::string& rest) {
    return DeviceSelector({"true", "device.attributes['d']." + rest}).failure("d", fields);
  };
  EXPECT_EQ(failure("V == 1 && true"), "a device has no attribute \"d/V\"");
  EXPECT_EQ(failure("v == '9.0.0'"), "a version is compared with a string");
  EXPECT_EQ(failure("v"), "a version stands in place of a boolean");
  EXPECT_EQ(failure("v.major() == 8"), "");
}

TEST(SemanticVersions, HaveTheOrderOfTheirStandard) {
  const std::vector<std::string> ascending = {
      "1.0.0-2",    "1.0.0-11", "1.0.0-a", "1.0.0-a.1", "1.0.0-a.b", "1.0.0-b.2", "1.0.0-b.11",
      "1.0.0-rc.1", "1.0.0+7",  "1.0.1",   "1.2.0",     "1.10.0",    "2.0.0"};
  for (std::size_t i = 0; i < ascending.size(); ++i) {
    for (std::size_t j = 0; j < ascending.size(); ++j) {
      const auto a = SemanticVersion::parse(ascending[i]), b = SemanticVersion::parse(ascending[j]);
      EXPECT_TRUE(a && b && a->compare(*b) == i <=> j) << ascending[i] << " " << ascending[j];
    }
  }
  for (const char* text : {"1.0", "v1.0.0", "01.0.0", "1.0.0-", "1.0.0-01", "1.0.0+"})
    EXPECT_FALSE(SemanticVersion::parse(text)) << text;
}

TEST(CelGrammar, AcceptsValidTextOutsideTheSubsetAndPointsAtFaults) {
  for (const char* valid :
       {"a.b['c'] == 1 ? -1.5e3 : .5", "[1, ?x,].exists(n, n in {'a': 1u, ?'b': 0x1F}) // c",
        "cel.bind(g, a.?b[?0], !!g.`x-y`)", R"('''a'b''' + r"\d" + b'\x00\101' + "\u00e9é")",
        ".a.B{c: null}.size() % 2 <= f()"})
    EXPECT_EQ(cel::syntax_error(valid), "") << valid;
  EXPECT_EQ(cel::syntax_error("a = 'b'"), "unexpected \"=\" at character 3");
  EXPECT_EQ(cel::syntax_error("a and b"), "unexpected \"and\" at character 3");
  for (const char* invalid : {"a ==", "(a", "a)", "'open", "'\\d'", "a.1", "a ? b", "a[]", "a & b",
                              "a === b", "f(a b)", "in", " "})
    EXPECT_NE(cel::syntax_error(invalid), "") << invalid;
  EXPECT_EQ(cel::syntax_error(std::string(5000, '(')), "");
}

TEST(DeviceSelectors, BeyondTheirLimitsMayMatch) {
  const std::size_t cost = 6 + cel::kTokensOfPattern;
  std::vector<std::string> patterns(cel::kMostTokens / cost, "'a'.matches('a')");
  EXPECT_FALSE(DeviceSelector(patterns).is_undecided("", {}));
  patterns.push_back(patterns[0]);
  EXPECT_TRUE(DeviceSelector(patterns).is_undecided("", {}));
  const auto nested = [](std::size_t depth) {
    return std::string(depth, '(') + "false" + std::string(depth, ')');
  };
  EXPECT_EQ(verdict_of(nested(cel::kMostNesting)), "false");
  std::string loops = "false";
  for (int i = 0; i < 12; ++i) loops.insert(0, "[1, 2, 3, 4, 5, 6, 7, 8].exists(n, ") += ')';
  EXPECT_EQ(verdict_of(loops), "unknown");
  EXPECT_EQ(verdict_of(nested(cel::kMostNesting + 1)), "unknown");
  EXPECT_EQ(verdict_of("false" + std::string(cel::kMostBytes, ' ')), "unknown");
  const std::string longest = std::string(cel::kMostTokens - 1, '!') + "true";
  EXPECT_FALSE(DeviceSelector({longest}).may_match("", {}));
  EXPECT_TRUE(DeviceSelector({"true", longest}).may_match("", {}));
}

}  // namespace
}  // namespace tessera::ingest
