// SPDX-License-Identifier: Apache-2.0
#include "server/views/watch_cache.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

using Texts = std::map<std::string, std::string>;

/// In pages of two.
Texts workloads_at(const Served& served, std::uint64_t version) {
  Texts texts;
  for (server::WatchCache::Range range{.version = version, .most = 2};;) {
    const auto page = served.catalogue->list(live::workload_kind(), range).value();
    if (page.items.empty()) return texts;
    for (const api::Item& item : page.items)
      EXPECT_TRUE(texts.emplace(item.name(), item.text()).second);
    range.after = server::WatchCache::position("default", page.items.back().name());
  }
}

TEST(WatchCache, EventsLeadFromEachListToTheNextAndOldListsCanBeReadInPages) {
  Served served;
  served.settles = false;
  for (const std::string& each : queue_yamls(99)) served.write(each);
  served.write(node_yaml(0) + node_yaml(1) + node_yaml(2));
  served.settle();
  std::mt19937 random(served.hash() % 7);
  std::map<std::uint64_t, Texts> lists;
  Texts watched;
  std::uint64_t version = served.catalogue->mark().seq;
  for (int turn = 0; turn < 60; ++turn) {
    for (int i = 0; i < 4; ++i) {  // also a deletion and a new job of that name in one turn
      const std::string job = job_yaml("j" + std::to_string(random() % 5), 1 + turn % 2);
      random() % 2 == 0 ? served.remove(job) : served.write(job);
    }
    served.settle();
    std::uint64_t last = version;
    const auto events = served.catalogue->events(live::workload_kind(), version, SIZE_MAX).value();
    for (const auto& event : events) {
      EXPECT_LT(std::exchange(last, event.version), event.version);
      EXPECT_TRUE(!event.before || !event.after || event.before.uid() == event.after.uid());
      if (event.before) watched.erase(event.before.name());
      if (event.after) watched[event.after.name()] = event.after.text({}, event.version);
    }
    ASSERT_EQ(lists[version] = workloads_at(served, 0), watched);
  }
  for (const auto& [then, list] : lists) EXPECT_EQ(workloads_at(served, then), list);
}

TEST(WatchCache, OnlyTheKindWhoseEventsAreGoneMustListAgain) {
  Served served;
  std::uint64_t version = served.catalogue->mark().seq, future = version + 9999;
  std::string nodes;
  for (int i = 0; i < 1001; ++i) nodes += node_yaml(i);
  served.write(nodes);
  EXPECT_FALSE(served.catalogue->events(*live::find_api_kind("", "Node"), version, 1));
  EXPECT_FALSE(served.catalogue->events(live::workload_kind(), future, 1));
  EXPECT_TRUE(served.catalogue->events(live::workload_kind(), version, 1));
}

}  // namespace
}  // namespace tessera::test
