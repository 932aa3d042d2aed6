// SPDX-License-Identifier: Apache-2.0
// Each warning of a reader becomes one Event on the object that the user wrote.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct ReaderWarnings : ClusterFixture {
  /// Returns "NAME: NOTE" for each warning Event.
  std::vector<std::string> warnings() {
    std::vector<std::string> all;
    for (const auto& [name, each] : server.all("events")) {
      if (each["type"] == "Warning")
        all.push_back(text(each, {"regarding", "name"}) + ": " + text(each, {"note"}));
    }
    return all;
  }
};

TEST_F(ReaderWarnings, EachMistakeHasOneEventThroughChangesAndAFailover) {
  serve();
  const auto submit = [&](const std::string& name, const std::string& path,
                          const std::string& key) {
    Json job = job_manifest({name, 2, Way::kSuspend, key == "queue-name" ? "" : "a"});
    job[Json::json_pointer(path)]["kueue.x-k8s.io/" + key] = "hihg";
    server.put("jobs", job);
    return AllOf(StartsWith(name + ": "), HasSubstr(key == "priority-class" ? "hihg" : key));
  };
  const std::vector expected = {
      submit("misplaced", "/metadata/annotations", "podset-preferred-topology"),
      submit("misspelled", "/spec/template/metadata/annotations", "podset-prefered-topology"),
      submit("classless", "/metadata/labels", "priority-class"),
      submit("unqueued", "/metadata/annotations", "queue-name")};
  run(5);
  EXPECT_THAT(warnings(), testing::UnorderedElementsAreArray(expected));
  workloads.resize("misplaced", 1);
  fail_over();
  run(60);
  EXPECT_THAT(warnings(), testing::UnorderedElementsAreArray(expected));
}

TEST_F(ReaderWarnings, CorrectManifestsAndTheJobsOfOtherSchedulersGetNone) {
  install_deployments();
  TreeService tree(loop, server, workloads);
  tree.scale_to({"one"});
  add_deployment({"web"});
  Json member = job_manifest({"member", 1, Way::kGate, ""});
  member["metadata"]["annotations"]["kai.scheduler/skip-podgrouper"] = "true";
  member["spec"]["template"]["metadata"]["annotations"] = {{"pod-group-name", "group"}};
  server.put("jobs", member);
  Json group = named("group");
  group["metadata"]["labels"][kQueueLabel] = "a";
  group["spec"]["minMember"] = 1;
  server.put("podgroups", group);
  Json foreign = job_manifest({"foreign", 1, Way::kSuspend, "", 0});
  foreign["spec"]["suspend"] = false;
  foreign["metadata"]["annotations"]["kueue.x-k8s.io/podset-require-topology"] = "rack";
  server.put("jobs", foreign);
  serve();
  run(60);
  EXPECT_THAT(running("member"), SizeIs(1));
  EXPECT_THAT(warnings(), IsEmpty());
}

}  // namespace
}  // namespace tessera::simulation
