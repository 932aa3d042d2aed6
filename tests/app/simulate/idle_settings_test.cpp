// SPDX-License-Identifier: Apache-2.0
// A profile, a rule or a setting that cannot do what its user expects gets a message.
#include <gmock/gmock.h>

#include "tests/app/small_simulation.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;
using testing::Not;

struct IdleSettings : testing::Test {
  std::string config(const std::string& body) const {
    return scratch.file("c.yaml", "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\n" + body);
  }
  std::string checked(const std::string& body) const {
    return tessera({"config", "check", config(body)}).err;
  }
  std::string simulated(const std::vector<std::string>& flags) const {
    return tessera(simulate(scratch, kThree, flags)).err;
  }
  std::string tuned(const std::string& flag, const std::string& text) const {
    std::vector<std::string> arguments =
        simulate(scratch, kThree + kThree,
                 {"--windows=6", "--hold-back=3", "--runs=2", "--out", scratch.path("tuned.yaml"),
                  flag, scratch.file("file.yaml", text)});
    arguments[0] = "tune";
    return tessera(arguments).err;
  }

  const Scratch scratch;
};

TEST_F(IdleSettings, AWindowNeedsAProtectedSize) {
  EXPECT_THAT(checked("profiles: [{name: p, extends: general, replacement: {protectedGpus: 0}}]\n"),
              HasSubstr("profiles[0].replacement.successorWindow: must be 0s unless"));
}

TEST_F(IdleSettings, AProfileThatNothingSelectsGetsANote) {
  const std::string file = config("profiles: [{name: mine}]\n"),
                    note = "the profile default decides, because nothing selects mine";
  EXPECT_THAT(simulated({"--config", file}), HasSubstr(note));
  EXPECT_THAT(simulated({"--config", file, "--profile=mine"}), Not(HasSubstr("mine")));
  EXPECT_THAT(tessera({"serve", "--check", "--config", file, "--data-dir", scratch.path("d")}).err,
              HasSubstr(note));
  EXPECT_THAT(checked("profile: general\n"), HasSubstr("profileRules: [{profile: NAME}]"));
}

TEST_F(IdleSettings, ASimulationNamesSettingsWithoutAnEffect) {
  EXPECT_THAT(simulated({"--profile=default", "--profile=general"}),
              HasSubstr("profile general protects no gang"));
  EXPECT_THAT(simulated({"--config", config("admissionFairSharing: {usageHalfLifeTime: 1h}\n")}),
              HasSubstr("the cluster has no queue objects"));
}

TEST_F(IdleSettings, TuneNamesIdleKeysAndAnInvertedObjective) {
  EXPECT_THAT(tuned("--space", "profiles: [{backfill.limitWeight: [0, 2]}]"),
              HasSubstr("backfill.limitWeight has no effect without backfill.enabled"));
  EXPECT_THAT(tuned("--space", "profiles: [{extends: general, backfill.limitWeight: [0, 2]}]"),
              Not(HasSubstr("has no effect")));
  EXPECT_THAT(tuned("--objective", "minimise: {metric: usefulShare}"),
              HasSubstr("a lower useful share (did you mean maximise?)"));
}

}  // namespace
}  // namespace tessera::app_test
