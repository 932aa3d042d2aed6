// SPDX-License-Identifier: Apache-2.0
// Random histories of TrayFailures. Two trays fail one after the other, beside failovers and faults
// of the network.
#include "tests/server/simulation/failover_history.h"
#include "tests/server/simulation/tray_failures.h"

namespace tessera::simulation {
namespace {

class TrayHistory : public FailoverHistory {
 public:
  using FailoverHistory::FailoverHistory;

  void play() {
    using enum TrayFailures::Harm;
    const TrayFailures::Site site{any<TrayFailures::Kind>(4), any<TrayFailures::Room>(3),
                                  any<TrayFailures::Right>(2), loop.percent(50), loop.percent(50)};
    options_.settings.lease_duration = 5 * kSecond;
    TrayFailures& trays = trays_.emplace(*this, site, options_);
    keep_replicas_running();
    trays.start();
    const bool is_calm = loop.percent(40);
    const auto rate = [&] { return is_calm ? 0 : loop.one_of<std::int64_t>({0, 0, 0, 1, 4}); };
    network.rates = {rate(), rate(), rate(), rate(), rate(), rate(), rate()};
    for (int failures = 0; failures < 2 && checker.violation().empty(); ++failures) {
      auto harm = loop.one_of<TrayFailures::Harm>(
          {kDeath, kDeath, kTaint, kLabel, kResourceSlice, kCondition, kDrain});
      // A gang that fits nowhere else does not wait for a drained node.
      if (harm == kDrain && site.room == TrayFailures::Room::kNone) harm = kDeath;
      sometime([this] { harm_leader(); }, is_calm ? 0 : 70);
      if (const std::string fault = trays.fail_and_recover(harm); !fault.empty())
        return checker.report(9, fault);
      run(loop.between(10, 100));
    }
  }

 private:
  template <class Enum>
  Enum any(std::int64_t values) {
    return static_cast<Enum>(loop.between(0, values - 1));
  }

  std::optional<TrayFailures> trays_;
};

}  // namespace

Outcome run_tray_history(std::uint64_t seed) {
  TrayHistory history(seed);
  return history.outcome_of([&] { history.play(); });
}

}  // namespace tessera::simulation
