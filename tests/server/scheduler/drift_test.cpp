// SPDX-License-Identifier: Apache-2.0
// Recovery of a journal from whose objects the program derives something else than its writer did.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

/// Replaces a text of the same length in the stored object of that Job.
void alter_job(server::Rows& rows, const std::string& name, const std::string& from,
               const std::string& to) {
  for (server::Row& row : rows) {
    if (row.kind == "object-applied" &&
        row.body.find(R"("name":")" + name + "\"") != std::string::npos)
      row.body.replace(row.body.find(from), from.size(), to);
  }
}

TEST(Drift, RecordedAdmissionsStandAndTheObjectsAreNamed) {
  Served served;
  for (int i = 0; i < 4; ++i) served.write(node_yaml(i));
  for (const char* name : {"runs", "waits", "same"}) served.write(job_yaml(name, 3));
  const std::string nodes = served.nodes("job-runs");
  for (const char* name : {"runs", "waits"})
    alter_job(served.tail, name, R"("parallelism":3)", R"("parallelism":2)");

  server::Scheduler reader;
  ASSERT_TRUE(reader.recover(served.tail, false));
  EXPECT_THAT(reader.differences(),
              testing::ElementsAre(testing::HasSubstr("jobs.batch/default/runs"),
                                   testing::HasSubstr("jobs.batch/default/waits")));
  served.restart();
  EXPECT_EQ(served.nodes("job-runs"), nodes);
  EXPECT_EQ(served.gang("job-runs")->workload->total_pods(), 3);
  EXPECT_EQ(served.gang("job-waits")->workload->total_pods(), 3);
}

TEST(DefaultClass, AGangOfASnapshotWithoutItGetsItAndIsNotPreemptedByAnEqualOne) {
  Served served(false, "", "kueue-0.19");
  for (const std::string& each : queue_yamls(99)) served.write(each);
  served.write(node_yaml(0) + job_yaml("old", 1) +
               "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: WorkloadPriorityClass, metadata: "
               "{name: default}, value: 500}\n");
  ASSERT_EQ(served.gang("job-old")->workload->priority, 0);
  served.take_snapshot();
  served.setup.profile = "default";
  served.restart();
  served.write(job_yaml("new", 1));
  EXPECT_EQ(served.gang("job-old")->workload->priority, 500);
  EXPECT_EQ(served.nodes("job-old"), "n0 ");
}

}  // namespace
}  // namespace tessera::test
