// SPDX-License-Identifier: Apache-2.0
// Which pod goes to which node.
#include "server/kubernetes/booking.h"

#include <random>

#include "tests/server/kubernetes/objects.h"

namespace tessera::test {
namespace {

using kubernetes::Pod;

struct Seats {
  /// One pod set, whose ranks have these nodes.
  explicit Seats(const std::vector<std::string>& nodes) {
    auto admission = std::make_shared<core::Admission>();
    core::PodSetAssignment& pod_set = admission->pod_sets.emplace_back();
    pod_set.name = "main";
    for (const std::string& node : nodes)
      pod_set.domains.add(std::vector{topology::Symbol(node)}, 1);
    booking.emplace(std::make_shared<core::Workload>(), admission, kubernetes::NodeRoom());
  }
  Pod& add(std::int64_t rank, const std::string& node = "") {
    Pod& pod = pods.emplace_back();
    pod.name.name = "p" + std::to_string(pods.size());
    pod.pod_set = "main";
    pod.rank = rank;
    pod.node = node;
    return *(members[pod.name.name] = &pod);
  }
  /// "p1:a p2:(b) "; the second waits for a terminating pod.
  std::string targets() const {
    std::string text;
    for (const auto& each : booking->seat(members).targets)
      text +=
          each.pod->name.name + ":" + (each.behind_own ? "(" + each.node + ")" : each.node) + " ";
    return text;
  }

  std::optional<kubernetes::Booking> booking;
  std::deque<Pod> pods;
  std::map<std::string, Pod*> members;
};

TEST(Booking, AReplacementWaitsForTheNodeOfItsRank) {
  Seats seats({"a", "b", "c"});
  seats.add(0, "a");
  seats.add(2, "c").terminating = true;
  seats.add(2);
  EXPECT_EQ(seats.targets(), "p3:(c) ");
  seats.members.erase("p2");
  EXPECT_EQ(seats.targets(), "p3:c ");
}

TEST(Booking, PodsWithoutARankTakeWhatIsLeft) {
  Seats seats({"a", "b", "c"});
  seats.add(-1);
  seats.add(0);
  seats.add(7);
  seats.add(8);
  EXPECT_EQ(seats.targets(), "p1:b p2:a p3:c ");
}

TEST(Booking, AReleaseThatMayStillArriveKeepsItsPlace) {
  Seats seats({"a", "b"});
  seats.add(0);
  seats.add(-1).claim = "a";
  EXPECT_EQ(seats.targets(), "p2:a p1:b ");
}

TEST(Booking, NoNodeGetsMorePodsThanWereBookedAndNoPlaceStaysOpen) {
  for (unsigned round = 0; round < 2000; ++round) {
    std::mt19937 random(round);
    const auto below = [&](std::size_t n) { return random() % n; };
    std::vector<std::string> nodes(1 + below(8));
    for (std::string& node : nodes) node = std::string(1, static_cast<char>('a' + below(4)));
    Seats seats(nodes);
    std::map<std::string, int> open, leaving;
    for (const std::string& node : nodes) ++open[node];
    int waiting = 0;
    for (std::size_t left = below(12); left > 0; --left) {
      const std::string& node = nodes[below(nodes.size())];
      const bool runs = below(2) == 0 && open[node] > 0;
      Pod& pod = seats.add(static_cast<std::int64_t>(below(10)) - 1, runs ? node : "");
      pod.terminating = runs && below(3) == 0;
      if (pod.terminating) ++leaving[node];
      open[node] -= runs && !pod.terminating ? 1 : 0;
      waiting += runs ? 0 : 1;
    }
    std::map<std::string, int> room = open;
    for (const auto& target : seats.booking->seat(seats.members).targets) {
      ASSERT_GE(--open[target.node], 0) << round;
      ASSERT_TRUE(target.behind_own || --room[target.node] >= leaving[target.node]) << round;
      --waiting;
    }
    for (const auto& [node, places] : open) ASSERT_TRUE(places == 0 || waiting == 0) << round;
  }
}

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
  room.put("old", node("True"));
  EXPECT_TRUE(room.has_room("old", gpus(1)));
  EXPECT_FALSE(room.has_room("old", gpus(2)));
  EXPECT_FALSE(room.has_room("old", gpus(1), gpus(1)));
  EXPECT_EQ(room.put("old", node("True")), kubernetes::NodeRoom::Change::kNone);
  EXPECT_EQ(room.put("old", node("False")), kubernetes::NodeRoom::Change::kLost);
  room.put("replacement", node("True"));
  EXPECT_EQ(room.of_host("h"), "replacement");
}

}  // namespace
}  // namespace tessera::test
