// SPDX-License-Identifier: Apache-2.0
// The cache follows which nodes are broken without looking at all of them again.
#include <gmock/gmock.h>

#include "actors/engine/local_engine.h"
#include "tests/support/cluster_builder.h"

namespace tessera::core {
namespace {

TEST(BrokenNodes, IncludeANodeThatJoinsWhileItIsNotReady) {
  test::ClusterBuilder builder;
  builder.flavor("f").hosts("b/r/h0:4").hosts("b/r/h1:4");
  const Inventory before = builder.build();
  topology::NodeRecord joining = builder.hosts("b/r/h2:4").build().nodes.back();
  joining.ready = false;
  LocalEngine engine{
      std::make_shared<const Definitions>(std::make_shared<Inventory>(before)), {.live = true}, {}};
  engine.settle();
  ASSERT_FALSE(engine.planner().worlds().any_node_broken());
  engine.submit({NodeUpdate{joining}});
  engine.settle();
  EXPECT_THAT(engine.planner().worlds().broken_nodes(), testing::ElementsAre(false, false, true));
}

}  // namespace
}  // namespace tessera::core
