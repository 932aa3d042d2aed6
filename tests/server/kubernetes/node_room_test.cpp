// SPDX-License-Identifier: Apache-2.0
// The room of nodes, as the mirror counts it.
#include "server/kubernetes/reading/node_room.h"

#include "tests/server/kubernetes/objects.h"

namespace tessera::test {
namespace {

TEST(NodeRoom, CountsPodsOfANodeThatComesLaterAndPrefersAUsableNodeOfAHostname) {
  const auto node = [](const char* ready) {
    return parsed(
        std::string("{metadata: {labels: {kubernetes.io/hostname: h}}, status: {allocatable: "
                    "{nvidia.com/gpu: 4, pods: 9}, conditions: [{type: Ready, status: '") +
        ready + "'}]}}");
  };
  const auto gpus = [](std::int64_t count) {
    return topology::Amounts{{topology::gpu_resource(), count}, {topology::pods_resource(), 1}};
  };
  kubernetes::NodeRoom room;
  room.add("old", gpus(3));
  room.put(kubernetes::node_record_of("old", node("True")));
  using enum core::NodeSpace;
  EXPECT_EQ(room.room_for("old", gpus(1)), kNow);
  EXPECT_EQ(room.room_for("old", gpus(2)), kNever);
  EXPECT_EQ(room.room_for("old", gpus(1), gpus(1)), kNever);
  room.add("old", gpus(1), true);
  EXPECT_EQ(room.room_for("old", gpus(1)), kLater);
  EXPECT_FALSE(room.put(kubernetes::node_record_of("old", node("True"))));
  EXPECT_TRUE(room.put(kubernetes::node_record_of("old", node("False"))));
  EXPECT_TRUE(room.most_are_unready());
  room.put(kubernetes::node_record_of("replacement", node("True")));
  EXPECT_EQ(room.of_host(topology::Symbol("h")), "replacement");
}

}  // namespace
}  // namespace tessera::test
