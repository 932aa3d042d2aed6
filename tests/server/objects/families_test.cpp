// SPDX-License-Identifier: Apache-2.0
#include "server/objects/families.h"

#include <gtest/gtest.h>

#include <array>
#include <random>
#include <set>

namespace tessera::live {
namespace {

using Members = std::array<Families::Member, 12>;

bool are_tied(const Families::Member& a, const Families::Member& b) {
  for (const std::uint64_t x : a.ties()) {
    for (const std::uint64_t y : b.ties()) {
      if (x / 2 == y / 2 && (x % 2 == 1 || y % 2 == 1)) return true;
    }
  }
  return false;
}

std::multiset<Families::Member*> by_comparing_all(Members& members, Families::Member& start,
                                                  bool pods) {
  std::multiset<Families::Member*> found{&start};
  for (std::size_t round = 0; round < members.size(); ++round) {
    for (Families::Member& each : members) {
      for (const Families::Member* known : std::multiset(found)) {
        if (!found.contains(&each) && (pods || !each.is_pod) && are_tied(each, *known))
          found.insert(&each);
      }
    }
  }
  return found;
}

TEST(Families, HoldAllThatIsTiedTogetherOnce) {
  for (unsigned seed = 0; seed < 5; ++seed) {
    std::mt19937 random(seed);
    Members members;
    Families families;
    for (Families::Member& each : members) each.is_pod = random() % 2 == 0;
    for (int step = 0; step < 100; ++step) {
      Ties ties(random() % 4);
      for (std::uint64_t& tie : ties) tie = random() % 24;
      families.set_ties(members[random() % members.size()], ties);
      Families::Member& start = members[random() % members.size()];
      const bool pods = random() % 2 == 0;
      const auto family = families.family(start, pods);
      ASSERT_EQ(std::multiset(family.begin(), family.end()),
                by_comparing_all(members, start, pods));
    }
  }
}

}  // namespace
}  // namespace tessera::live
