// SPDX-License-Identifier: Apache-2.0
#include "output/text/short_names.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace tessera::output {
namespace {

TEST(ShortNames, AreUniqueAndDoNotDependOnHowTheyAreAskedFor) {
  const std::vector<std::string_view> all = {"nvl-1",
                                             "7a3f0c1e-5b2d-4e9a-8c47-0d1e2f3a4b5c.32766",
                                             "7a3f0c1e-6b2d-4e9a-8c47-0d1e2f3a4b5c.32766",
                                             "c07b9a54-1d3f-4c88-8e22-6f5ab3d81c02.7",
                                             "c07b9a54-1d3f-4c88-8e22-6f5ab3d81c02.71",
                                             "e07b9a54-1d3f-4c88-8e22-6f5ab3d81c02.32766",
                                             "a-long-shared-beginning-1-and-a-shared-end",
                                             "a-long-shared-beginning-2-and-a-shared-end"};
  const std::vector<std::string> names = short_names(all);
  EXPECT_THAT(names, testing::ElementsAre("nvl-1", "7a3f0c1e-5", "7a3f0c1e-6", "c07b9a54..02.7",
                                          "c07b9a54..2.71", "e07b9a54", all[6], all[7]));
  for (std::size_t i = 0; i < all.size(); ++i) EXPECT_EQ(short_name(all[i], all), names[i]);
}

}  // namespace
}  // namespace tessera::output
