// SPDX-License-Identifier: Apache-2.0
// The packed form reads back as it was written, and is small
// (docs/reference/kueue-compatibility.md).
#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <random>

#include "ingest/annotations/topology_assignment.h"
#include "ingest/reader/reader.h"
#include "output/json/assignment_json.h"

namespace tessera::output {
namespace {

/// The decoder refuses what is beyond the limits of the format, so they are checked too.
class ReadBackSink : public reader::Sink {
 public:
  explicit ReadBackSink(const Assignment& written) : written_(written) {}
  void error(Error error) override { ADD_FAILURE() << error.text(); }
  void object(const reader::Object& object) override {
    std::vector<topology::Symbol> levels;
    const auto domains = ingest::decode_assignment(object.root, levels);
    ASSERT_TRUE(domains) << domains.error().text();
    for (const core::DomainList::Domain domain : *domains) {
      const AssignedDomain& right = written_.domains.at(read++);
      ASSERT_EQ(domain.pods, right.pods);
      for (std::size_t level = 0; level < right.values.size(); ++level) {
        ASSERT_EQ(domain.values[level].view(), right.values[level]);
      }
    }
  }
  std::size_t read = 0;

 private:
  const Assignment& written_;
};

struct PackedBytes {
  std::size_t usual, packed, slices;
};

PackedBytes pack_and_read_back(const Assignment& assignment) {
  const auto packed = assignment_json(assignment, AssignmentVersion::kV1Beta2, SliceForm::kPacked);
  const std::string text = packed.dump();
  ReadBackSink sink(assignment);
  reader::read_text(text, "in.json", {}, sink);
  EXPECT_EQ(sink.read, assignment.domains.size());
  const std::size_t usual = assignment_json(assignment, AssignmentVersion::kV1Beta2).dump().size();
  EXPECT_LE(text.size(), usual);
  return {usual, text.size(), packed["slices"].size()};
}

/// The same `seed` gives the same text.
std::string drawn_id(std::uint64_t seed, std::size_t length, std::uint64_t letters = 16) {
  std::string text;
  while (text.size() < length) {
    seed = (seed ^ (seed >> 29U)) * 6364136223846793005U + 1442695040888963407U;
    text += "0123456789abcdefghijklmnopqrstuvwxyz"[(seed >> 33U) % letters];
  }
  return text;
}

TEST(PackedRuns, ReadBackInOrderAndAreNeverLarger) {
  int smaller = 0;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937_64 random(seed);
    Assignment assignment{{"kubernetes.io/hostname"}, {}};
    if (seed % 3 == 0) assignment.levels = {"block", "rack"};
    for (std::uint64_t pools = 1 + random() % 8; pools > 0; --pools) {
      const std::uint64_t pool = random();
      for (std::uint64_t hosts = 1 + random() % 40; hosts > 0; --hosts) {
        const std::uint64_t host = random();
        AssignedDomain domain{{},
                              static_cast<std::int64_t>(1 + (seed % 2 == 0 ? pool : host) % 11)};
        if (assignment.levels.size() == 2) domain.values.push_back(drawn_id(pool, 3, 2));
        domain.values.push_back(drawn_id(pool, pool % 25, 2) + (pool % 2 == 0 ? "-" : "") +
                                drawn_id(host, host % 6, 2) + drawn_id(~pool, pool % 7, 2));
        const auto same = [&](const AssignedDomain& other) {
          return other.values == domain.values;
        };
        if (std::none_of(assignment.domains.begin(), assignment.domains.end(), same)) {
          assignment.domains.push_back(std::move(domain));
        }
      }
    }
    const PackedBytes bytes = pack_and_read_back(assignment);
    smaller += bytes.packed < bytes.usual ? 1 : 0;
  }
  EXPECT_GT(smaller, 100);
}

TEST(PackedRuns, KeepTheBestCutsWhenThereAreTooMany) {
  Assignment assignment{{"kubernetes.io/hostname"}, {}};
  for (std::size_t pool = 0; pool < 1500; ++pool) {
    for (std::size_t host = 0; host < 5 + pool % 20; ++host) {
      assignment.domains.push_back({{drawn_id(pool, 40) + std::to_string(host)}, 1});
    }
  }
  const PackedBytes bytes = pack_and_read_back(assignment);
  EXPECT_LE(bytes.slices, 1000U);
  EXPECT_LT(bytes.packed, bytes.usual / 2);
}

std::string address_name(std::size_t i) {
  const std::size_t address = i * 104'729 % (1U << 18U);
  return "ip-10-" + std::to_string(address >> 16U) + "-" + std::to_string(address >> 8U & 255U) +
         "-" + std::to_string(address & 255U);
}
std::string eks_name(std::size_t i) { return address_name(i) + ".us-west-2.compute.internal"; }
std::string instance_name(std::size_t i) { return "i-0" + drawn_id(i, 16); }
std::string uuid_long_name(std::size_t i) { return drawn_id(i, 36); }
std::string longest_name(std::size_t i) { return drawn_id(i, 63); }
std::string gke_name(std::size_t i) {
  return "gke-train-pool-" + std::to_string(i / 1000) + "-" + drawn_id(i / 1000, 8) + "-" +
         drawn_id(i, 4, 36);
}
std::string aks_name(std::size_t i) {
  return "aks-pool" + std::to_string(i / 1000) + "-" + drawn_id(i / 1000, 8, 10) + "-vmss000" +
         std::to_string(1000 + i % 1000).substr(1);
}
std::string numbered_name(std::size_t i) {
  return "node" + std::to_string(1'000'000 + i).substr(1);
}

struct NamingCase {
  const char* name;
  std::string (*host)(std::size_t);
  std::size_t nodes;
  bool sorted, fits;
};
const NamingCase kNamingCases[] = {
    {"instance_ids", instance_name, 40'000, false, true},
    {"random_36", uuid_long_name, 40'000, false, true},
    {"random_63", longest_name, 40'000, false, false},
    {"addresses_sorted", address_name, 40'000, true, true},
    {"eks", eks_name, 40'000, false, true},
    {"gke", gke_name, 40'000, false, true},
    {"gke", gke_name, 150'000, false, true},
    {"aks", aks_name, 150'000, false, true},
    {"numbered", numbered_name, 150'000, false, true},
    {"gke_sorted", gke_name, 250'000, true, false},
    {"aks", aks_name, 250'000, false, true},
    {"numbered", numbered_name, 250'000, false, true},
};
std::ostream& operator<<(std::ostream& out, const NamingCase& c) {
  return out << c.name << "_" << c.nodes;
}

class PackedSize : public testing::TestWithParam<NamingCase> {};

TEST_P(PackedSize, IsHeldAgainstTheLimitOfEtcd) {
  constexpr std::size_t kLimit = 1536UL * 1024;
  const NamingCase& c = GetParam();
  std::vector<std::string> hosts(c.nodes);
  for (std::size_t i = 0; i < c.nodes; ++i) hosts[i] = c.host(i);
  if (c.sorted) std::sort(hosts.begin(), hosts.end());
  Assignment assignment{{"kubernetes.io/hostname"}, {}};
  for (const std::string& host : hosts) assignment.domains.push_back({{host}, 1});
  const PackedBytes bytes = pack_and_read_back(assignment);
  std::printf("size: %s, %zu nodes: default %zu bytes, packed %zu in %zu slices\n", c.name, c.nodes,
              bytes.usual, bytes.packed, bytes.slices);
  EXPECT_EQ(bytes.packed <= kLimit, c.fits);
}
INSTANTIATE_TEST_SUITE_P(Namings, PackedSize, testing::ValuesIn(kNamingCases));

}  // namespace
}  // namespace tessera::output
