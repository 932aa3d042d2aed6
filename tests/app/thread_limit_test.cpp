// SPDX-License-Identifier: Apache-2.0
// `simulate` on a system that gives it too few threads or too little memory for them.
#include <gtest/gtest.h>

#include "tests/app/run_tessera.h"
#include "tests/support/soak.h"

namespace tessera::app_test {
namespace {

/// Megabytes of addresses. A sanitizer takes terabytes of them for itself, so there is no limit
/// under which such a program starts. Without one, the program and its libraries take 50.
const std::vector<int> kLimits =
    test::kSanitized ? std::vector<int>() : std::vector<int>{50, 55, 62, 70, 85};

TEST(ThreadLimit, SimulateSaysSoAndEnds) {
  const Scratch scratch;
  const std::string node = scratch.file(
      "node.yaml",
      "{apiVersion: v1, kind: Node, metadata: {name: a, labels: {kubernetes.io/hostname: a}}, "
      "status: {allocatable: {cpu: 4, pods: 110}, conditions: [{type: Ready, status: 'True'}]}}");
  const std::string trace = scratch.file("t.jsonl", "");
  const std::string actors = scratch.file(
      "c.yaml", "{apiVersion: tessera.dev/v1alpha1, kind: Configuration, threads: {actors: 2}}");
  for (const int megabytes : kLimits) {
    const Answer run = execute(
        {"/bin/sh", "-c", "ulimit -v " + std::to_string(megabytes * 1024) + "; exec \"$0\" \"$@\"",
         TESSERA_BINARY, "simulate", "-C", node, "--trace", trace, "--config", actors});
    EXPECT_TRUE(run.exit == 0 || run.exit == 1) << megabytes << " MB: exit " << run.exit;
    const bool says_why = run.err.find("cannot start") != std::string::npos ||
                          run.err.find("not enough memory") != std::string::npos;
    EXPECT_EQ(run.exit == 1, says_why) << run.err;
  }
}

TEST(ThreadLimit, SimulationsWithoutActorsGetByWithOneThread) {
  const Scratch scratch;
  const std::string cluster =
      scratch.file("c.jsonl", tessera({"generate", "cluster", "--racks", "1"}).out);
  for (const int megabytes : kLimits) {
    for (const char* seeds : {"1", "2"}) {
      const Answer run =
          execute({"/bin/sh", "-c",
                   "ulimit -v " + std::to_string((megabytes + 3) * 1024) + "; exec \"$0\" \"$@\"",
                   TESSERA_BINARY, "simulate", "-C", cluster, "--mix", "sweep", "--gangs", "9",
                   "--seeds", seeds});
      EXPECT_TRUE(run.exit == 0 || (run.exit == 1 && run.err.find("memory") != std::string::npos))
          << megabytes << " MB: exit " << run.exit << ": " << run.err;
    }
  }
}

const std::string kWithLittleMemory =
    std::string(test::kSanitized
                    ? "export ASAN_OPTIONS=max_allocation_size_mb=32:allocator_may_return_null=1; "
                      "export TSAN_OPTIONS=$ASAN_OPTIONS"
                    : "ulimit -v 131072") +
    "; exec \"$0\" \"$@\"";

TEST(ThreadLimit, LackOfMemoryIsNotBlamedOnTheInput) {
  const std::string limited = " 2>/dev/null | (" + kWithLittleMemory + ")";
  for (const char* endless_input : {"yes ''", "yes '' | gzip -1"}) {
    const Answer run = execute({"/bin/sh", "-c", endless_input + limited, TESSERA_BINARY,
                                "simulate", "-C", "-", "--mix", "sweep", "--gangs", "9"});
    EXPECT_EQ(run.exit, 1) << endless_input;
    EXPECT_TRUE(run.err.ends_with("error     not enough memory\n")) << run.err;
  }
}

// The file is mapped, so libyaml's copy of the scalar is the first large allocation.
TEST(ThreadLimit, LackOfMemoryInLibyamlIsNotBlamedOnTheInput) {
  const Scratch scratch;
  const std::string file = scratch.file("large.yaml", "a: !!str " + std::string(40 << 20, 'x'));
  const Answer run = execute({"/bin/sh", "-c", kWithLittleMemory, TESSERA_BINARY, "simulate", "-C",
                              file, "--mix", "sweep", "--gangs", "9"});
  EXPECT_EQ(run.exit, 1);
  EXPECT_TRUE(run.err.ends_with("error     not enough memory\n")) << run.err;
}

}  // namespace
}  // namespace tessera::app_test
