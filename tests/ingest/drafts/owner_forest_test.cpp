// SPDX-License-Identifier: Apache-2.0
// Which object a job belongs to when jobs own jobs, however long or tangled the chain is.
#include "ingest/drafts/owner_forest.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <sstream>

#include "ingest/link/workload_index.h"

namespace tessera::ingest {
namespace {

JobObject job(const std::string& name, const std::string& owner) {
  JobObject job;
  job.header.api_version = "batch/v1";
  job.header.group = "batch";
  job.header.kind = "Job";
  job.header.namespace_name = "ns";
  job.header.name = name;
  if (!owner.empty()) job.header.owners.push_back({"batch/v1", "Job", owner, "", true});
  return job;
}

/// A Workload object that stands for the job `owner`.
std::pair<ObjectHeader, core::Workload> workload_of(const std::string& owner) {
  ObjectHeader header;
  header.kind = "Workload";
  header.namespace_name = "ns";
  header.name = "w-" + owner;
  header.owners.push_back({"batch/v1", "Job", owner, "", true});
  return {header, {}};
}

std::string root_text(const ReadContext& context, const OwnerForest& owners,
                      OwnerForest::Node job) {
  const auto workload = WorkloadIndex(context, owners).at_or_above(job);
  return workload ? context.workload_objects[*workload].first.name
                  : owners.header(owners.trees().root(job)).name;
}

struct OwnerCase {
  const char* name;
  const char* jobs;      // "a>b": a, which b owns
  const char* workload;  // the job that a Workload object stands for; empty: none
  const char* roots;     // of the jobs, in their order
};
const OwnerCase kOwnerCases[] = {
    {"alone", "a", "", "a"},
    {"an owner that is not in the input", "a>gone", "", "a"},
    {"its own owner", "a>a", "", "a"},
    {"a chain ends at its top", "a>b b>c c", "", "c c c"},
    {"a Workload at the top stands for the chain", "a>b b>c c", "c", "w-c w-c w-c"},
    {"a Workload within the chain stands for what is below", "a>b b>c c", "b", "w-b w-b c"},
    // A circle is cut above the job that its first member owns.
    {"a circle", "a>b b>c c>a", "", "c c c"},
    {"a circle entered in the middle", "x>b a>b b>c c>a", "", "c c c c"},
    {"two circles", "a>b b>a c>d d>c", "", "b b d d"},
};

TEST(Owners, OfAJobEndAtTheHighest) {
  for (const OwnerCase& c : kOwnerCases) {
    SCOPED_TRACE(c.name);
    ReadContext context;
    std::istringstream words(c.jobs);
    for (std::string word; words >> word;) {
      const std::size_t arrow = word.find('>');
      context.jobs.push_back(
          job(word.substr(0, arrow), arrow == std::string::npos ? "" : word.substr(arrow + 1)));
    }
    if (*c.workload != '\0') context.workload_objects.push_back(workload_of(c.workload));
    const OwnerForest owners(context);
    std::string roots;
    for (OwnerForest::Node i = 0; i < context.jobs.size(); ++i) {
      roots += (roots.empty() ? "" : " ") + root_text(context, owners, i);
    }
    EXPECT_EQ(roots, c.roots);
  }
}

/// By walking up. After as many steps as there are jobs, a walk that has not ended is in a circle.
std::size_t walked_root(const std::vector<std::size_t>& owners, std::size_t at) {
  const std::size_t none = owners.size();
  for (std::size_t step = 0; step < none; ++step, at = owners[at]) {
    if (owners[at] == none) return at;
  }
  std::size_t root = at;
  for (std::size_t step = 0; step < none; ++step, at = owners[at])
    root = owners[at] < owners[root] ? at : root;
  return root;
}

TEST(Owners, AgreeWithWalkingUpFromEachJob) {
  for (std::uint32_t seed = 1; seed <= 500; ++seed) {
    std::mt19937 random(seed);
    const std::size_t count = 1 + random() % 9;
    std::vector<std::size_t> above(count);
    ReadContext context;
    std::string world;
    for (std::size_t i = 0; i < count; ++i) {
      above[i] = random() % (count + 1);
      const std::string owner = above[i] == count ? "" : std::to_string(above[i]);
      context.jobs.push_back(job(std::to_string(i), owner));
      world += std::to_string(i) + ">" + owner + " ";
    }
    const OwnerForest owners(context);
    for (OwnerForest::Node i = 0; i < count; ++i) {
      ASSERT_EQ(owners.trees().root(i), walked_root(above, i)) << "seed " << seed << ": " << world;
    }
  }
}

// In quadratic time this would take minutes.
TEST(Owners, OfAHundredThousandJobsInAChainAreFound) {
  constexpr std::size_t kLinks = 100'000;
  ReadContext context;
  for (std::size_t i = 0; i < kLinks; ++i) {
    context.jobs.push_back(job(std::to_string(i), i == 0 ? "" : std::to_string(i - 1)));
  }
  std::reverse(context.jobs.begin(), context.jobs.end());
  const OwnerForest owners(context);
  EXPECT_EQ(owners.trees().root(0), kLinks - 1);
  EXPECT_EQ(owners.trees().root(kLinks / 2), kLinks - 1);
}

}  // namespace
}  // namespace tessera::ingest
