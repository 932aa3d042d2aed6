// SPDX-License-Identifier: Apache-2.0
#include "tests/support/engine_by_hand.h"

#include <caf/all.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <optional>
#include <stdexcept>
#include <string_view>

#include "actors/runtime/actor_engine.h"
#include "actors/runtime/messages.h"
#include "tests/support/random_world.h"

namespace tessera::test {
namespace {

using actors::Role;

constexpr std::size_t kMostSteps = 100'000;  // of a run that ends

class EngineByHand {
 public:
  EngineByHand(const EngineScript& script, const ByHandOptions& options, std::uint64_t seed)
      : script_(&script),
        options_(options),
        dice_(seed),
        system_(script.inventory, system_options()),
        scheduler_(
            dynamic_cast<caf::scheduler::test_coordinator&>(system_.caf_system().scheduler())),
        checker_(script, system_, objects_) {}

  ByHandRun run();

 private:
  core::EngineOptions engine_options() const;
  actors::ActorEngineOptions system_options();
  actors::Hooks hooks();
  /// Whether a failure happens now: with a chance of `percent`, and at most `most` times. Counts
  /// it.
  bool fails(int percent, std::size_t& count, int most);
  void enter(std::string_view actor);

  const core::Cycle& cycle() const { return system_.coordinator().cycle(); }
  /// False: nothing is left to do.
  bool feed();
  void submit(std::vector<core::Input> inputs) { system_.submit(std::move(inputs)); }
  Role role(caf::resumable* job) const;
  std::size_t pick();
  void step();
  void look_at(caf::scheduled_actor& coordinator);
  bool is_calm() const;
  std::string not_woken() const;

  const EngineScript* script_;
  ByHandOptions options_;
  Dice dice_;
  std::optional<std::int64_t> last_shell_failure_;
  bool may_fail_ = true;
  ByHandRun out_;
  std::size_t next_instant_ = 0;
  EngineObjects objects_;
  actors::ActorEngine system_;
  caf::scheduler::test_coordinator& scheduler_;
  EngineChecker checker_;
};

core::EngineOptions EngineByHand::engine_options() const {
  core::EngineOptions options;
  options.profile.rounds = options_.rounds;
  options.shard_level = options_.shard_level;
  options.solver_threads = 1;
  return options;
}

actors::ActorEngineOptions EngineByHand::system_options() {
  actors::ActorEngineOptions options;
  options.engine = engine_options();
  options.limits = options_.limits;
  options.by_hand = true;
  options.actor_threads = 1;
  options.hooks = hooks();
  return options;
}

actors::Hooks EngineByHand::hooks() {
  actors::Hooks hooks;
  hooks.observer = &objects_;
  hooks.fatal = [this](const std::string& what) {
    if (out_.fatal.empty()) out_.fatal = what;
  };
  hooks.enter = [this](const char* actor) { enter(actor); };
  hooks.refuse = [this](const char*, core::CycleNumber) {
    constexpr std::int64_t kFirstItems = 3;
    return fails(options_.refuses, out_.failures, options_.most_failures)
               ? static_cast<std::uint32_t>(dice_.below(kFirstItems))
               : UINT32_MAX;
  };
  return hooks;
}

bool EngineByHand::fails(int percent, std::size_t& count, int most) {
  if (percent == 0 || !may_fail_ || count >= static_cast<std::size_t>(most)) return false;
  if (!dice_.percent(percent)) return false;
  ++count;
  return true;
}

void EngineByHand::enter(std::string_view actor) {
  const int percent = actor == "queue"     ? options_.queue_fails
                      : actor == "shard"   ? options_.shard_fails
                      : actor == "planner" ? options_.planner_fails
                                           : 0;
  constexpr std::int64_t kSecond = 1'000'000'000;
  if (percent == 0 || !may_fail_) return;
  const std::int64_t now = cycle().look().gangs.now();
  if (last_shell_failure_ && now - *last_shell_failure_ < options_.shell_failures_apart * kSecond) {
    return;
  }
  if (!fails(percent, out_.shell_failures, options_.most_shell_failures)) return;
  last_shell_failure_ = now;
  throw std::runtime_error("thrown by the test");
}

/// Submits the next instant or deadline, if its turn has come.
bool EngineByHand::feed() {
  constexpr int kRarely = 8;
  const bool idle = scheduler_.jobs.empty();
  if (!idle && (options_.settle_between || !dice_.percent(kRarely))) return true;
  if (idle && !cycle().settled()) {
    out_.wrong = "nothing runs, and the engine has not settled";
    return false;
  }
  if (next_instant_ < script_->instants.size()) {
    submit(script_->instants[next_instant_++]);
  } else if (idle && cycle().next_deadline() != INT64_MAX) {
    submit({core::Advance{cycle().next_deadline()}});
  } else {
    return !idle;
  }
  return true;
}

Role EngineByHand::role(caf::resumable* job) const {
  return objects_.role(dynamic_cast<caf::scheduled_actor&>(*job).id());
}

std::size_t EngineByHand::pick() {
  constexpr int kRarely = 2;
  const auto any = static_cast<std::int64_t>(scheduler_.jobs.size());
  while (true) {
    const auto at = static_cast<std::size_t>(dice_.below(any));
    const Role of = role(scheduler_.jobs[at]);
    const bool is_slow = options_.slow_owners && (of == Role::kShard || of == Role::kRoot);
    if (!is_slow || dice_.percent(kRarely)) return at;
  }
}

/// Tells the checker which gangs the coordinator's next message moves.
void EngineByHand::look_at(caf::scheduled_actor& coordinator) {
  caf::mailbox_element* next = coordinator.peek_at_next_mailbox_element();
  if (next == nullptr) return;
  const caf::type_erased_tuple& content = next->content();
  if (content.match_elements<actors::Planned>()) {
    checker_.planned(*content.get_as<actors::Planned>(0).reply);
  }
}

bool EngineByHand::is_calm() const {
  if (system_.coordinator().holds_back()) return false;
  for (caf::resumable* job : scheduler_.jobs) {
    const Role of = role(job);
    if (of == Role::kCoordinator || of == Role::kPlanner || of == Role::kShard ||
        of == Role::kRoot) {
      return false;
    }
  }
  return true;
}

void EngineByHand::step() {
  const std::size_t at = pick();
  caf::resumable* job = scheduler_.jobs[at];
  scheduler_.jobs.erase(scheduler_.jobs.begin() + static_cast<std::ptrdiff_t>(at));
  scheduler_.jobs.push_front(job);
  auto& actor = dynamic_cast<caf::scheduled_actor&>(*job);
  constexpr std::uint64_t kPrime = 1099511628211u;  // FNV-1a
  out_.schedule = (out_.schedule ^ actor.id()) * kPrime;
  ++out_.steps;
  if (role(job) == Role::kCoordinator) look_at(actor);
  scheduler_.run_once();
}

/// Gangs that a new engine places at once if it starts from the end of the script: this engine
/// should have woken them.
std::string EngineByHand::not_woken() const {
  const std::string placed =
      admissions_text(records_after(*script_, out_.records, engine_options()));
  return placed.empty() ? "" : "room for " + placed + ", and nobody woke it";
}

ByHandRun EngineByHand::run() {
  while (out_.wrong.empty() && out_.fatal.empty() && feed()) {
    if (scheduler_.jobs.empty()) continue;
    step();
    if (out_.wrong.empty() && out_.fatal.empty()) out_.wrong = checker_.check(is_calm());
    if (out_.steps > kMostSteps) out_.wrong = "the engine does not come to an end";
  }
  out_.records = system_.coordinator().records();
  out_.counters = cycle().counters();
  out_.seen = checker_.seen();
  if (out_.wrong.empty() && out_.fatal.empty()) out_.wrong = checker_.check_end();
  if (out_.wrong.empty() && out_.fatal.empty()) out_.wrong = not_woken();
  if (system_.coordinator().restored() > out_.shell_failures) out_.wrong = "an actor failed";
  may_fail_ = false;  // no failures while the actors end
  return out_;
}

}  // namespace

ByHandRun run_by_hand(const EngineScript& script, const ByHandOptions& options,
                      std::uint64_t seed) {
  return EngineByHand(script, options, seed).run();
}

}  // namespace tessera::test
