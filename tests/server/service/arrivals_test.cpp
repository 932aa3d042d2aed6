// SPDX-License-Identifier: Apache-2.0
#include "server/service/arrivals.h"

#include <gtest/gtest.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

struct Arriving : testing::Test, Served {
  Arriving() {
    for (int i = 0; i < 4; ++i) write(node_yaml(i));
    for (const std::string& each : queue_yamls(99)) write(each);
    write(job_yaml("a", 2));
  }

  std::vector<api::Write> arrive(const std::string& yaml) {
    arrivals.follow(scheduler->seq(), scheduler->now());
    arrivals.follow(scheduler->objects().cluster());
    std::vector<api::Write> writes = api::writes_of(yaml, {}).value();
    arrivals.stamp(writes, now);
    arrivals.read(writes, {}, *catalogue, true);
    return writes;
  }

  /// One sign for each answer.
  std::string take(const std::vector<api::Write>& writes) {
    std::string told;
    for (const auto& each : scheduler->write(writes, now))
      told += each ? "+~=-"[static_cast<int>(each->result)] : '!';
    settle();
    return told;
  }

  server::Arrivals arrivals;
};

TEST_F(Arriving, EachWriteOfALargeBatchIsJudgedAfterThoseBeforeIt) {
  std::string batch = job_yaml("b", 1) + job_yaml("b", 2) + job_yaml("b", 2) + job_yaml("a", 3) +
                      job_yaml("wrong", -1) + job_yaml("a", 2) + job_yaml("a", 1);
  for (int i = 0; i < 64; ++i) batch += job_yaml("j" + std::to_string(i), 1);
  std::vector<api::Write> writes = arrive(batch);
  EXPECT_TRUE(writes[0].ahead);
  EXPECT_FALSE(writes[3].ahead);
  writes[5].verb = api::Write::Verb::kDelete;
  EXPECT_EQ(take(writes), "+~=!!-+" + std::string(64, '+'));
  EXPECT_EQ(nodes("job-b") + nodes("job-a") + nodes("job-j0") + nodes("job-j1"), "n0 n1 n2 n3 ");
  const std::uint64_t before = hash();
  restart();
  EXPECT_EQ(hash(), before);
}

TEST_F(Arriving, AJobIsReadAgainIfADefinitionOvertakesIt) {
  const std::vector<api::Write> writes = arrive(job_yaml("b", 1));
  write(
      "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: p}, value: 7, "
      "globalDefault: true}");
  EXPECT_EQ(take(writes), "+");
  EXPECT_EQ(gang("job-b")->workload->priority, 7);
}

TEST_F(Arriving, UidsSortByArrivalAlsoIfTheClockGoesBack) {
  std::string last = gang("job-a")->workload->uid;
  for (int i = 0; i < 6; ++i) {
    now -= 2'000'000'000;
    const std::vector<api::Write> writes = arrive(job_yaml("j" + std::to_string(i), 1));
    EXPECT_GT(writes[0].uid, last);
    last = writes[0].uid;
    if (i % 2 == 0) take(writes);
  }
}

}  // namespace
}  // namespace tessera::test
