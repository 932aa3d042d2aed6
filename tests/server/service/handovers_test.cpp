// SPDX-License-Identifier: Apache-2.0
// An admit waits for the stop effects of the gangs that ran on its nodes, and for no others.
#include "server/service/handovers.h"

#include <gtest/gtest.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

TEST(Handovers, HoldAnAdmitUntilEveryEndOnItsNodesIsAcknowledged) {
  Served served;
  served.write(node_yaml(0) + node_yaml(1) + node_yaml(2) + node_yaml(4));
  served.write(job_yaml("b", 1) + job_yaml("c", 1) + job_yaml("d", 2) + job_yaml("a", 3));
  ASSERT_EQ(served.nodes("job-b") + served.nodes("job-c") + served.nodes("job-d"), "n4 n0 n1 n2 ");
  served.events.clear();
  served.remove(job_yaml("b", 1) + job_yaml("c", 1) + job_yaml("d", 2));

  server::Handovers handovers;
  std::string told;
  for (const server::LifeEvent& each : served.events)
    told += each.gang->workload->name + (handovers.open(each) ? " goes, " : " waits");
  ASSERT_EQ(told, "job-b goes, job-c goes, job-d goes, job-a waits");
  EXPECT_TRUE(handovers.close(served.events[2].id).empty());
  const auto due = handovers.close(served.events[1].id);
  ASSERT_EQ(due.size(), 1U) << "job-b ran on another node";
  EXPECT_EQ(due[0].id, served.events[3].id);
  EXPECT_EQ(due[0].gang, "default/job-a");
  EXPECT_TRUE(handovers.open(served.events[3])) << "nothing is open on its nodes any more";
}

}  // namespace
}  // namespace tessera::test
