// SPDX-License-Identifier: Apache-2.0
// Groups that keep apart: exclusive domains, within one gang and between gangs, and spread.
#include <gmock/gmock.h>

#include "tests/app/trees/tree_scene.h"

namespace tessera::app_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;

std::string owner(const std::string& name, const std::string& value,
                  const std::map<std::string, std::string>& running = {}) {
  return pod_group(name, {{"a", 2}}, {{"tessera.dev/exclusive", value}}, "{}", running);
}

TEST(Exclusive, KeepsOutThoseOfItsScope) {
  struct Case {
    std::string first, second;
    bool apart;
  };
  const std::string plain = pod_group("y/h", {{"a", 2}});
  for (const Case& each :
       std::vector<Case>{{owner("x/g", "rack"), owner("x/h", "rack"), true},
                         {owner("x/g", "rack"), owner("y/h", "rack"), false},
                         {owner("x/g", "rack:AllNamespaces"), owner("y/h", "rack"), true},
                         {owner("x/g", "rack"), owner("y/h", "rack:AllNamespaces"), true},
                         {owner("x/g", "rack:AllNamespaces"), plain, false},
                         {owner("x/g", "rack:Everyone"), plain, true},
                         {pod_group("x/g", {{"a", 2}}), owner("y/h", "rack:Everyone"), true}}) {
    for (const char* rounds : {"rounds: Sequential", "rounds: Kueue"}) {
      SCOPED_TRACE(lines_of(each.first)[0] + lines_of(each.second)[0] + rounds);
      EXPECT_EQ((TreeScene{{4, 4}, each.first + each.second, rounds}.placed()),
                each.apart ? "g/a r1:2; h/a r2:2" : "g/a r1:2; h/a r1:2");
    }
  }
}

TEST(Exclusive, HoldsForAGangThatRunsAndAgainstFlatGangs) {
  TreeScene scene{{4}, indexed_job("j", 1)};
  scene.state = owner("g", "rack:Everyone", {{"a-0", "r1-n01"}, {"a-1", "r1-n02"}});
  EXPECT_EQ(scene.run({"schedule"}).exit, 7);
  EXPECT_THAT(scene.run({"explain", "j"}).out,
              AllOf(HasSubstr("reason      Exclusive"),
                    HasSubstr("4 in an exclusive domain: r1-n[01-04]")));
  EXPECT_THAT(
      scene.run({"verify", "--answer", Scratch().file("answer", "default job/j main j-0 r1-n03\n")})
          .out,
      HasSubstr("Exclusive: "));
  scene.gangs.clear();
  EXPECT_THAT(scene.run({"rackmap"}).out, HasSubstr(" 44== "));
}

TEST(Exclusive, SeesPodsOnHostsThatAreDown) {
  TreeScene scene{{3, 4}, owner("g", "rack:Everyone")};
  scene.state = pod_group("other", {{"a"}}, {}, "{}", {{"a-0", "r1-n01"}});
  scene.down = "r1-n01";
  EXPECT_EQ(scene.placed(), "g/a r2:2");
}

TEST(Exclusive, NamesTheOwnerAndTheWayOut) {
  const TreeScene scene{{4}, owner("g", "rack") + owner("h", "rack")};
  EXPECT_THAT(scene.run({"explain", "h"}).out,
              AllOf(HasSubstr("b1/r1 has room, but the group cannot have it to itself"),
                    HasSubstr("start if podgroup/g finishes"),
                    HasSubstr("start if its groups do without exclusive domains")));
}

TEST(Exclusive, LetsTheOwnerGrowAndReplacePods) {
  const std::string elastic = pod_group("g", {{"a", 9, 4, R"({"minMember":1})"}},
                                        {{"tessera.dev/exclusive", "rack:Everyone"}});
  EXPECT_EQ((TreeScene{{4, 4}, elastic}.placed()), "g/a r1:4");
  EXPECT_EQ((TreeScene{{4, 4}, owner("g", "rack:Everyone", {{"a-0", "r2-n01"}})}.placed()),
            "g/a r2:1");
}

TEST(Exclusive, SurvivesTheWayThroughJson) {
  TreeScene scene{{4, 4}, owner("g", "rack")};
  const std::string answer = scene.run({"schedule", "-o", "json"}).out;
  scene.gangs.clear();
  EXPECT_THAT(scene.run({"verify", "--answer", Scratch().file("answer", answer)}).out,
              HasSubstr("no rule is broken"));
  scene.state = answer;
  scene.gangs = owner("h", "rack");
  EXPECT_EQ(scene.placed(), "h/a r2:2");
}

TEST(Exclusive, EndsWithItsGang) {
  for (const std::string scope : {"Namespace", "Everyone"}) {
    const std::string gang = lines_of(tree_workload(
        "g", {{"a", 1}}, R"({"podSets":["a"],"exclusive":"rack:)" + scope + "\"}"))[0];
    const std::string line = R"({"time":0,"runSeconds":10,"workload":)" + gang + "}\n";
    const Answer run = TreeScene{{4}}.run(
        {"simulate", "-o", "json", "--trace", Scratch().file("t.jsonl", line + line + line)});
    EXPECT_THAT(run.out, HasSubstr(R"("makespanSeconds": 30)")) << run.err;
  }
}

TEST(Spread, PutsAtMostSoManyGroupsIntoADomain) {
  const auto spread = [](const char* value) {
    return TreeScene{{4, 4},
                     pod_group("g", {{"a"}, {"b"}, {"c"}}, {{"tessera.dev/spread", value}})};
  };
  EXPECT_EQ(spread("rack:2").placed(), "g/a r1:1; g/b r1:1; g/c r2:1");
  EXPECT_EQ(spread("rack").run({"schedule"}).exit, 6);
  EXPECT_THAT(spread("rack").run({"explain", "g"}).out,
              AllOf(HasSubstr("Spread (the search was exhaustive)"),
                    HasSubstr("group c needs 1 pod in one rack beside a and b")));
}

}  // namespace
}  // namespace tessera::app_test
