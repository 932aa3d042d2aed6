// SPDX-License-Identifier: Apache-2.0
// Workloads: small models of the controllers of Jobs, StatefulSets, Deployments and disruption
// budgets, of the garbage collector, and of admission plugins. Each reacts to a change after a
// random delay.
#pragma once

#include "tests/server/simulation/controllers.h"

namespace tessera::simulation {

class Workloads {
 public:
  Workloads(EventLoop& loop, FakeApiServer& server, const Controllers& nodes);

  /// Returns the Job, StatefulSet or Deployment, or null.
  const Json& owner(const std::string& name);
  void patch(const std::string& name, const Json& change);
  /// Returns the names of the pods that a workload of this name has made.
  std::set<std::string> pods_of(const std::string& name) { return pods_[name]; }

  /// Ends a running pod of a Job. If it fails, its index has failed for good.
  void finish_pod(const std::string& pod, bool succeeds = true);
  void finish_job(const std::string& name);
  void fail_job(const std::string& name);
  void resize(const std::string& name, std::int64_t pods);
  /// Changes the template of a StatefulSet, which then replaces its pods one by one.
  void roll(const std::string& name, std::int64_t gpus);
  void roll_to(const std::string& name, const Json& node_selector);
  /// Deletes the workload without its pods.
  void orphan(const std::string& name);
  void add_budget(const std::string& name, std::int64_t max_unavailable);
  /// Fails each running pod of the workload whose kubelet works.
  void crash(const std::string& name);
  /// From now on, the other ranks of the Job crash soon after one has failed or was deleted.
  void end_ranks_together(const std::string& name) { coupled_.insert(name); }
  /// After a failure, the Job deletes all its pods, and creates none until the last one is gone.
  /// JobSet and LeaderWorkerSet do that.
  void restart_as_a_whole(const std::string& name) { restarts_whole_.insert(name); }
  /// The real backoff is 10 seconds, doubled for each further failed pod up to 10 minutes. The
  /// scaled one fits the short deadlines of a history.
  enum class Pace : std::uint8_t { kScaled, kReal };
  /// From now on, the Job creates no pod for a while after a failure.
  void back_off_after_failures(const std::string& name, Pace pace = Pace::kScaled) {
    backoffs_[name].pace = pace;
  }
  /// Returns how long a real controller may wait, by the failures that the Job shows.
  std::int64_t longest_backoff(const std::string& name);
  bool is_any_backing_off() const;
  /// Returns true if the Job creates no pod now, because it backs off or has old pods.
  bool is_pausing(const std::string& name) const {
    return creates_from(name) > loop_.now() || restarting_.contains(name);
  }
  /// Returns the end of the Job's latest backoff, or 0.
  std::int64_t creates_from(const std::string& name) const {
    return backoffs_.contains(name) ? backoffs_.at(name).until : 0;
  }

  /// No more than this many pods of the workload can exist, as under a ResourceQuota.
  void limit_pods(const std::string& name, std::int64_t most);
  bool is_limited(const std::string& name) {
    return limits_.contains(name) && limits_[name] < wanted_pods(owner(name));
  }
  /// Changes each new pod of the workload, as a webhook does. An empty name stands for all.
  void inject(const std::string& name, std::function<void(Json&)> change) {
    webhooks_[name].push_back(std::move(change));
  }
  /// Returns true if its pods cannot all be created, or request more than its template.
  bool differs_from_template(const std::string& name);
  const Controllers& nodes() const { return nodes_; }
  /// From now on a Job fails when more of its pods have failed or were deleted than it allows.
  void enforce_backoff_limits() { enforces_backoff_limits_ = true; }
  /// Returns the pod that the workload would create.
  Json next_pod(const Json& owner, std::int64_t index);
  void create_pod(const Json& owner, std::int64_t index);
  /// From now on nothing creates or deletes the pods of that workload.
  void stop_controller(const std::string& name) { stopped_.insert(name); }

 private:
  struct JobBackoff {
    Pace pace = Pace::kScaled;
    std::int64_t failures = 0, until = 0;
  };

  void note_failure(const std::string& name);
  void follow(const std::string& resource, const Json& before, const Json& after);
  void queue(const std::string& name);
  void collect_garbage(const std::string& name);
  void count_finished(const std::string& name);
  void sync_job(const std::string& name);
  void sync_stateful_set(const std::string& name);
  void sync_deployment(const std::string& name);
  void sync_budget(const std::string& name);
  void change_template(const std::string& name, const Json& spec);
  bool delete_old_pods(const std::string& name);

  EventLoop& loop_;
  FakeApiServer& server_;
  const Controllers& nodes_;
  std::set<std::string> queued_, stopped_, coupled_, restarts_whole_, restarting_;
  std::map<std::string, JobBackoff> backoffs_;
  bool is_crashing_ = false;  // The pods that end now follow another rank.
  std::map<std::string, std::set<std::string>> pods_;
  std::map<std::string, std::map<std::int64_t, bool>>
      finished_;  // True means that the index has succeeded.
  std::map<std::string, std::int64_t> limits_, failures_;
  std::set<std::string> uncounted_;  // The end of these pods does not count as a failure.
  bool enforces_backoff_limits_ = false;
  std::map<std::string, std::vector<std::function<void(Json&)>>> webhooks_;
  std::int64_t pods_created_ = 0;
};

}  // namespace tessera::simulation
