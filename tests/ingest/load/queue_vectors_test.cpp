// SPDX-License-Identifier: Apache-2.0
// Whole clusters against Kueue's recorded rounds: who is admitted in which round with what, who is
// inadmissible, and every refusal's reason and text.
//
// TESSERA_VECTOR=id runs one vector and prints what differs.
#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>
#include <map>

#include "tests/support/gzip_lines.h"
#include "tests/support/queue_vector.h"

namespace tessera::test {
namespace {

// Kueue books more than a node holds here, and we do not. From the first such
// admission on the answers differ.
constexpr const char* kPodSlots = "Kueue does not check pod slots again inside a round";
constexpr const char* kSeveralPodSets = "Kueue checks each pod set of a domain alone";
constexpr const char* kSiblings = "Kueue's flavors over the same nodes do not see each other";
const std::map<std::string, const char*> kDeviations = {
    {"random-0035", kPodSlots}, {"random-0684", kPodSlots},       {"random-0729", kPodSlots},
    {"random-0755", kPodSlots}, {"random-0783", kPodSlots},       {"random-0829", kPodSlots},
    {"random-0844", kPodSlots}, {"random-0047", kSeveralPodSets}, {"random-0314", kSiblings},
    {"random-0356", kSiblings}};

class Report {
 public:
  void add(const QueueVector& vector) {
    const QueueAnswer got = answer(vector);
    own_reasons_ += got.own_reasons;
    const auto listed = kDeviations.find(vector.id);
    if (got.differences.empty()) {
      ++exact_;
      if (listed != kDeviations.end()) stale_ += " " + vector.id;
    } else if (listed != kDeviations.end()) {
      std::cout << "  " << vector.id << ": " << listed->second << "\n";
      ++deviations_;
    } else {
      ++others_;
      std::cout << "  " << vector.id << " differs\n";
      for (const std::string& each : got.differences) std::cout << "    " << each << "\n";
    }
  }

  void print() const {
    std::cout << "exact / listed deviation / other: " << exact_ << " / " << deviations_ << " / "
              << others_ << "; texts with a reason of ours where Kueue has none: " << own_reasons_
              << "\n";
  }
  int others() const { return others_; }
  const std::string& stale() const { return stale_; }

 private:
  int exact_ = 0, deviations_ = 0, others_ = 0, own_reasons_ = 0;
  std::string stale_;
};

void check_vectors(const char* file, std::size_t lines) {
  const char* only = std::getenv("TESSERA_VECTOR");
  Report report;
  std::size_t read = 0;
  for (const std::string& line : read_gzip_lines(std::string(TESSERA_TEST_DATA "/") + file)) {
    ++read;
    const QueueVector vector = parse_queue_vector(line);
    if (only == nullptr || vector.id == only) report.add(vector);
  }
  report.print();
  EXPECT_EQ(read, lines);
  EXPECT_EQ(report.others(), 0);
  EXPECT_EQ(report.stale(), "") << "listed as deviations, but exact";
}

TEST(QueueVectors, OneRoundGivesTheReferenceAnswer) { check_vectors("queues-table.jsonl.gz", 94); }
TEST(QueueVectors, RoundsUntilNothingChangesGiveTheReferenceAnswer) {
  check_vectors("queues-random.jsonl.gz", 1500);
}
TEST(QueueVectors, OneRoundEvictsAsTheReference) {
  check_vectors("preemption-table.jsonl.gz", 150);
}
TEST(QueueVectors, RandomClustersEvictAsTheReference) {
  check_vectors("preemption-random.jsonl.gz", 915);
}

}  // namespace
}  // namespace tessera::test
