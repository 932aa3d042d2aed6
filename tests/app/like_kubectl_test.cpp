// SPDX-License-Identifier: Apache-2.0
// Files that kubectl would read differently get a warning.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/app/run_tessera.h"

namespace tessera::app_test {
namespace {

Answer validate_job(const std::string& labels, const std::string& parallelism = "1") {
  return tessera(
      {"validate", "-f", "-"},
      "apiVersion: batch/v1\nkind: Job\nmetadata:\n  name: a\n  labels: " + labels +
          "\nspec:\n  parallelism: " + parallelism +
          "\n  template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}\n");
}

TEST(LikeKubectl, AWholeNumberMayHaveAFraction) {
  for (const char* whole : {"16.0", "1.6e1"}) EXPECT_EQ(validate_job("{}", whole).exit, 0) << whole;
  for (const char* other : {"16.5", "1e30"}) EXPECT_EQ(validate_job("{}", other).exit, 3) << other;
}

TEST(LikeKubectl, KeysAndMergesThatItReadsDifferentlyGetAWarning) {
  for (const auto& [labels, words] :
       {std::pair("{on: a}", "<stdin>:5:12: kubectl reads the key on as true"),
        std::pair("{010: a}", "the key 010 as 8"),
        std::pair("{a: x, <<: {a: z}}", "write << first"),
        std::pair("{a: x, <<: [{b: z}, {a: z}]}", "write << first"),
        std::pair("{<<: {a: x}, <<: {a: z}}", "kubectl prefers the last")})
    EXPECT_THAT(validate_job(labels).err, testing::HasSubstr(words));
  for (const char* labels :
       {"{'on': a, 10: b, true: c}", "{<<: {a: x}, a: z}", "{b: x, <<: {a: b}}"})
    EXPECT_THAT(validate_job(labels).err, testing::Not(testing::HasSubstr("kubectl"))) << labels;
}

}  // namespace
}  // namespace tessera::app_test
