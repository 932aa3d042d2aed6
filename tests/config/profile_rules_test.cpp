// SPDX-License-Identifier: Apache-2.0
#include "config/profile_rules.h"

#include <gtest/gtest.h>

#include <string>

#include "ingest/reader/load_settings.h"

namespace tessera::config {
namespace {

struct GlobCase {
  const char *name, *pattern, *text;
  bool matches;
};
const GlobCase kGlobCases[] = {
    {"exact", "prod", "prod", true},
    {"prefix only is no match", "prod", "prod-a", false},
    {"star at the end", "prod-*", "prod-a", true},
    {"star matches nothing", "prod-*", "prod-", true},
    {"star in the middle", "a*c", "abbc", true},
    {"two stars come back", "*ab*b", "aabb", true},
    {"last part must be at the end", "*a", "ab", false},
    {"empty pattern, empty text", "", "", true},
    {"empty pattern, some text", "", "a", false},
};

TEST(Glob, MatchesAsTheTableSays) {
  for (const GlobCase& c : kGlobCases) {
    EXPECT_EQ(glob_matches(c.pattern, c.text), c.matches) << c.name;
  }
}

TEST(Glob, HostilePatternEndsSoon) {
  std::string pattern;
  for (int i = 0; i < 100; ++i) pattern += "a*";
  EXPECT_FALSE(glob_matches(pattern + "b", std::string(10'000, 'a')));
}

LoadedSettings with_rules(const std::string& rules) {
  return parse_settings(
      "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nprofiles:\n"
      "- {name: one, localityWait: 1m}\n- {name: two, algorithm: {required: MostFreeCapacity}}\n"
      "- {name: three, balancedPlacement: Kueue}\n- {name: single, batch: 1}\nprofileRules:\n" +
          rules,
      "c.yaml");
}

TEST(ProfileRules, FirstMatchWinsAndAnEmptyFieldMatchesAll) {
  const Profile all = with_rules(
                          "- {queue: prod-*, kind: Job, profile: one}\n"
                          "- {queue: prod-*, profile: two}\n- {kind: JobSet, profile: three}\n")
                          .settings.profile_with_rules();
  EXPECT_EQ(all.of("prod-a", "Job").name, "one");
  EXPECT_EQ(all.of("prod-a", "JobSet").name, "two");
  EXPECT_EQ(all.of("dev", "JobSet").name, "three");
  EXPECT_EQ(all.of("dev", "Job").name, "default");
}

TEST(ProfileRules, NothingAfterARuleForAllCounts) {
  const LoadedSettings read =
      with_rules("- {queue: '*', profile: one}\n- {kind: Job, profile: single}");
  EXPECT_TRUE(read.errors.empty());
  EXPECT_EQ(read.settings.profile_with_rules().of("dev", "Job").name, "one");
}

TEST(ProfileRules, AKeyThatConcernsAllQueuesMustAgree) {
  const LoadedSettings read = with_rules("- {queue: prod, profile: single}");
  ASSERT_EQ(read.errors.size(), 1U);
  EXPECT_TRUE(read.errors[0].text().contains(
      "c.yaml:9:26: profileRules[0].profile: the queue prod cannot have its own batch"))
      << read.errors[0].text();
}

}  // namespace
}  // namespace tessera::config
