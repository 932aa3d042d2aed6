// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/handover_checker.h"

#include "tests/server/simulation/manifests.h"

namespace tessera::simulation {
namespace {

constexpr Verdict kTakesHandover{"successor", "it is the first to wait after a Job of its run"};

std::string run_of_job(const Json& job) {
  const std::string& label = text(job, {"metadata", "labels", kRunLabel});
  return text(job, {"metadata", "labels", "kueue.x-k8s.io/queue-name"}) +
         (label.empty() ? " name " + name_of(job) : " label " + label);
}

const std::string& uid_of_object(const Json& object) { return text(object, {"metadata", "uid"}); }

bool has_finished(const Json& job) { return is_true(job, "Complete") || is_true(job, "Failed"); }

}  // namespace

HandoverChecker::HandoverChecker(Network& network, std::int64_t window)
    : network_(network), window_(window) {
  network.server.observe(std::bind_front(&HandoverChecker::follow, this));
}

void HandoverChecker::follow(const std::string& resource, const Json& before, const Json& after) {
  if (resource == "pods" && is_running(after))
    have_run_.insert(text(after, {"metadata", "ownerReferences", "uid"}));
  if (resource == "jobs" && before.is_null())
    waits_since_[uid_of_object(after)] = network_.loop.now();
  if (resource == "jobs" && !before.is_null() && (after.is_null() || has_finished(after)))
    note_end(before);
  if (resource != "gangs" || after.is_null()) return;
  const Json& job = network_.server.get("jobs", owner_of(after));
  if (uid_of_object(job) != text(after, {"metadata", "ownerReferences", "uid"})) return;
  const bool was_held = field(before, {"spec", "active"}) == false,
             is_held = field(after, {"spec", "active"}) == false;
  if (is_held && !was_held) note_end(job);
  if (was_held && !is_held) waits_since_[uid_of_object(job)] = network_.loop.now();
  const auto continues = [](const Json& gang) {
    return text(gang, {"status", "predecessor", "outcome"}) == "Continued";
  };
  if (continues(after) && !continues(before)) check_successor(job);
}

void HandoverChecker::note_end(const Json& job) {
  if (have_run_.erase(uid_of_object(job)) == 0) return;
  await_leader(ends_[run_of_job(job)].emplace_back(std::make_shared<End>(End{size_of(job)})),
               network_.loop.now());
}

void HandoverChecker::await_leader(const std::shared_ptr<End>& end, std::int64_t time) {
  if (network_.lag.horizon() >= time) return void(end->known_by = network_.loop.now());
  network_.loop.after(kSecond, [=, this] { await_leader(end, time); });
}

void HandoverChecker::check_successor(const Json& job) {
  const std::string& uid = uid_of_object(job);
  const std::vector<std::shared_ptr<End>>& ends = ends_[run_of_job(job)];
  std::string fault = "no Job of its run has ended";
  // The leader may not have heard of the latest ends yet.
  for (auto each = ends.rbegin(); each != ends.rend(); ++each) {
    End& end = **each;
    fault = !end.taker.empty() && end.taker != uid          ? "another Job has taken the handover"
            : size_of(job) > end.pods                       ? "it is larger than its predecessor"
            : waits_since_.at(uid) - window_ > end.known_by ? "it has come after the window"
                                                            : "";
    if (fault.empty()) {
      end.taker = uid;
      return network_.pass(kTakesHandover);
    }
    if (end.known_by != INT64_MAX) break;
  }
  network_.report(3, name_of(job) + " counts as a successor, although " + fault);
}

}  // namespace tessera::simulation
