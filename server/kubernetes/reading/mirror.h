// SPDX-License-Identifier: Apache-2.0
// Mirror: the nodes, pods, jobs and Gangs of the cluster as the connector last saw them.
//
// It passes a trimmed copy of each object on to the scheduler. It also keeps its own count of what
// pods use of each node, so that no release depends on the scheduler being up to date. All calls
// come from actors that share a thread.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "ingest/kinds/declared/declared_fields.h"
#include "model/gang_seat.h"
#include "server/kubernetes/reading/constraints.h"
#include "server/kubernetes/reading/feed.h"
#include "server/kubernetes/reading/gang_record.h"
#include "server/kubernetes/reading/job.h"
#include "server/kubernetes/reading/job_backoffs.h"
#include "server/kubernetes/reading/kueue_workloads.h"
#include "server/kubernetes/reading/node_room.h"
#include "server/kubernetes/reading/old_pods.h"
#include "server/kubernetes/reading/pod_index.h"
#include "server/kubernetes/reading/provisioning_catalog.h"
#include "server/kubernetes/reading/queue_catalog.h"
#include "server/kubernetes/reading/reflector.h"
#include "server/kubernetes/reading/stuck_pods.h"
#include "server/kubernetes/reading/trim.h"
#include "server/kubernetes/reading/yielding_pods.h"

namespace tessera::kubernetes {

class Mirror : public ObjectSink {
 public:
  /// It must not change the mirror.
  class Listener {
   public:
    virtual ~Listener() = default;
    /// `uid` is that of a job or a gang. With `progress`, other ranks of it may have finished.
    virtual void on_change(const std::string& uid, bool progress) = 0;
    /// The pod of a gang has come, gone or changed.
    virtual void on_pod(const Pod& pod) = 0;
    /// Somebody else has removed the gate from the pod.
    virtual void on_ungated(const Pod& pod) = 0;
    /// Some pod should get a new version, so that the watch of pods has an event. `scheduled` is
    /// one that Tessera schedules, or null.
    virtual void on_quiet_watch(const Pod* scheduled) = 0;
    /// A disruption budget of the namespace covers other pods, or its deletion has begun.
    virtual void on_namespace(const std::string& namespace_name) = 0;
    /// These entries of budget_counts() have changed.
    virtual void on_budget_counts(const std::string& namespace_name,
                                  std::vector<core::BudgetCount> changes) = 0;
    /// With `admits`, the Gang holds other quota than before.
    virtual void on_record(const Name& name, bool admits) = 0;
    /// A Workload of Kueue, or a pod that waits for it, has changed.
    virtual void on_workload(const Name& name) = 0;
    virtual void on_node(topology::Symbol host) = 0;
    virtual void on_room() = 0;
    /// A CustomResourceDefinition has come or gone, or a ResourceInterface has changed.
    virtual void on_kinds() = 0;
    /// A known CustomResourceDefinition has changed.
    virtual void on_kind_update() = 0;
    /// The object must be read again, because something that its copy depends on has changed.
    virtual void on_stale(const Resource& resource, const Name& name) = 0;
    /// Mirror::evaluate_outdated() should be called soon.
    virtual void on_outdated() = 0;
  };
  struct Options {
    std::string scheduler_name;  // empty: Tessera only observes
    bool reclaim_ignores_budgets = false;
    std::int64_t evict_below_priority = 0;
    bool provisions = false;
    config::NodeConditions unhealthy_conditions = {};
    KueueState kueue = KueueState::kAbsent;
  };
  using Budget = DisruptionBudget;

  const config::Profile& profile() const { return profile_; }
  Mirror(Options options, Runtime& runtime, Feed& feed, Listener& listener)
      : options_(std::move(options)), runtime_(runtime), feed_(feed), listener_(listener) {
    if (options_.provisions) provisioning_.emplace(feed_);
  }

  /// An object of the configuration. It counts while the cluster has none of that name.
  void put_default(const live::Manifest& manifest);
  Prepared prepare(const Resource& resource, reader::Value object) const override {
    return prepare_object(resource, object, options_.scheduler_name, options_.unhealthy_conditions);
  }
  void when_ready(const std::function<void()>& ask) override {
    feed_.is_behind() ? feed_.after_pending(ask) : ask();
  }
  void put(const Resource& resource, const Name& name, reader::Value object,
           Prepared&& prepared) override;
  void provoke_event(const Resource& resource) override;
  void erase(const Resource& resource, const Name& name) override;
  /// True if that differs, so that jobs must be listed again.
  bool set_kueue(KueueState state) { return std::exchange(options_.kueue, state) != state; }
  /// Returns true if a queue or a flavor has come or gone.
  bool configure(const server::Basis& basis);
  void set_unreadable(const Volumes::Unreadable& resources);
  /// Takes the kinds of queue definitions that cannot be listed, once configure() has delivered all
  /// the others. Provisional charges are then checked again.
  void set_unlisted_queues(const std::set<std::string>& kinds);
  /// While a stand-in holds the quota of a Gang, its pods use none by themselves.
  void set_stand_in(const Name& record, bool exists);
  /// Notices the pods whose grace period has ended, and the victims whose pods are gone.
  void check_terminating();
  /// The scheduler charges a pod only once it sees the release. Until then, the pod's job stays in
  /// the scheduler even if it was deleted. This passes on the deletions that need not wait longer.
  void check_deleted_jobs();
  /// Reads all objects again whose copies depend on others, and so forgets those that are gone.
  void refresh_constraints();
  /// Makes the copies of waiting pods again whose neighbors or volumes have changed, and decides
  /// anew which pods yield.
  void evaluate_outdated();
  const ingest::DeclaredFields& declared_fields() const { return declared_; }

  /// `sign` is 1 for the new state of a gang and -1 for its old one. The gang may be null.
  void note_requests(const live::GangPtr& gang, int sign);
  void seat(const core::GangSeat& seat);
  /// A release of the pod to that node is about to be sent. The pod has no claim to another.
  void claim(Pod& pod, const std::string& node, const std::string& job_uid);
  /// The only release of that version of the pod was rejected.
  void drop_claim(const Name& name, const std::string& version);
  /// The API server has bound the pod to the node of its claim.
  void note_bound(const Name& name, const std::string& uid);

  /// Grows with each object that is read.
  std::uint64_t tick() const { return tick_; }
  const Options& options() const { return options_; }
  const NodeRoom& nodes() const { return nodes_; }
  YieldingPods& yielding() { return yielding_; }
  const YieldingPods& yielding() const { return yielding_; }
  const QueueCatalog& queues() const { return queues_; }
  /// Returns null unless kubernetes.provisioning is enabled.
  ProvisioningCatalog* provisioning() { return provisioning_ ? &*provisioning_ : nullptr; }
  const ProvisioningCatalog* provisioning() const {
    return provisioning_ ? &*provisioning_ : nullptr;
  }
  const KueueWorkloads& workloads() const { return workloads_; }
  /// Returns the pods that have Pod::awaits_workload.
  const Members& awaiting(const Name& workload) const { return index_.awaiting(workload); }
  const std::map<std::string, Budget>& budgets(const std::string& namespace_name) const;
  /// Returns what the budgets leave to gangs, after the share of the pods that yield.
  const core::BudgetCounts& budget_counts() const { return budget_counts_; }
  bool has_budget(const Pod& pod) const;
  bool is_terminating(const std::string& namespace_name) const {
    return terminating_namespaces_.contains(namespace_name);
  }
  const Released& released(const Name& record) const { return index_.released(record); }
  /// Returns true if the seat of the pod follows from all that the mirror knows.
  bool is_current(const Pod& pod) const;
  const Members& members(const std::string& gang_uid) const { return index_.members(gang_uid); }
  /// Returns the managed pods that are not released, by Name::key().
  const Members& waiting() const { return index_.waiting(); }
  /// Null: there is none. So below.
  /// An origin without a uid matches by name.
  const Job* job(const std::string& namespace_name, const core::Origin& origin) const;
  const Job* job(const core::Workload& workload) const {
    return job(workload.namespace_name, workload.origin);
  }
  /// Returns the name of a pod that must be gone before the job is resumed, or an empty text.
  std::string old_pod_of(const Job& job) const {
    return old_pods_.awaited_by(job, nodes_, runtime_.wall_time());
  }
  const StuckPods& stuck_pods() const { return stuck_pods_; }
  const JobBackoffs& backoffs() const { return backoffs_; }
  /// Returns Completions::in_turns of the job with that uid.
  bool runs_in_turns(const std::string& uid) const { return in_turns_.contains(uid); }
  /// It does not find those of foreign_pods().
  const Pod* pod(const Name& name) const;
  const ForeignPods& foreign_pods() const { return foreign_; }
  const GangRecord* record(const Name& name) const;
  const std::unordered_map<std::string, GangRecord>& records() const { return records_; }

 private:
  void put_pod(const Name& name, reader::Value object, Prepared& prepared);
  void feed_pod(Pod& pod, reader::Value object, std::optional<live::Manifest>& foreign_copy);
  bool only_uses_node(const Pod& pod, reader::Value object) const;
  void expand_pod(const std::string& key, const std::string& uid);
  static void inherit(const Pod& old, Pod& pod);
  Charge trusted_charge(const Pod& pod) const;
  std::pair<bool, bool> lateness(const Pod& pod) const;
  bool is_left_behind(const Pod& pod) const;
  void count_neighbor(const Pod& pod, int sign);
  void note_volumes(const Pod& pod, bool runs);
  void note_success(const Pod& pod, reader::Value object);
  void mark_outdated(Pod& pod);
  void read_again(const std::set<std::string>& readers);
  void read_binding_pods_again();
  std::string awaited_orphan(const Job& job, const std::string& key, reader::Value spec);
  void put_budget(const Name& name, reader::Value object);
  void count_budgets();
  void put_unstored(const Resource& resource, const Name& name, reader::Value object);
  void feed_definition(const std::string& key, live::Manifest copy);
  void put_workload(const Resource& resource, const Name& name, reader::Value object);
  void prepay(const Pod& pod);
  void put_devices(const Resource& resource, const Name& name, reader::Value object,
                   Prepared& prepared);
  void index_devices(const Resource& resource, const Name& name, ingest::ReadContext read);
  void put_namespace(const std::string& name, reader::Value object);
  void put_node(const std::string& name, std::optional<topology::NodeRecord> node);
  Surroundings surroundings() {
    return {
        volumes_, neighbors_, yielding_, nodes_, options_.scheduler_name, profile_.pod_constraints};
  }
  void add(Pod& pod);
  void remove(Pod& pod);
  void put_job(const Resource& resource, const Name& name, reader::Value object);
  const Job& keep_job(const std::string& key, Job job);
  void keep_if_claiming(const std::string& key, const Job& job);
  void unfeed(const Resource& resource, const Name& name);

  Options options_;
  Runtime& runtime_;
  Feed& feed_;
  Listener& listener_;
  std::uint64_t tick_ = 0;
  config::Profile profile_;
  ingest::DeclaredFields declared_;
  QueueCatalog queues_;
  std::optional<ProvisioningCatalog> provisioning_;
  Volumes volumes_;
  NodeRoom nodes_;
  OldPods old_pods_;
  StuckPods stuck_pods_;
  JobBackoffs backoffs_;
  KueueWorkloads workloads_{options_.scheduler_name, feed_,
                            [this](const Name& name) { listener_.on_workload(name); }};
  // By Name::key().
  std::unordered_map<std::string, Pod> pods_;
  ForeignPods foreign_;  // These are not in `pods_`.
  std::unordered_map<std::string, GangRecord> records_;
  std::set<std::string> outdated_;
  std::unordered_set<std::string> stand_ins_;
  std::unordered_map<std::string, std::string> adopters_;  // The values are keys of `jobs_`.
  // By live::ApiKind::key().
  std::unordered_map<std::string, Job> jobs_;
  std::map<std::string, Job> deleted_jobs_;
  std::map<std::string, live::Manifest> defaults_;

  std::unordered_set<std::string> in_turns_, terminating_namespaces_, custom_kinds_;
  PodIndex index_;
  BudgetsByNamespace budgets_;
  core::BudgetCounts budget_counts_;
  std::set<std::string> uncounted_budgets_;  // These are keys, until count_budgets().
  Neighbors neighbors_{pods_, foreign_, nodes_};
  YieldingPods yielding_{options_.evict_below_priority,
                         {runtime_, feed_, nodes_, budgets_, [this] { listener_.on_outdated(); },
                          [this](const Name& budget) { uncounted_budgets_.insert(budget.key()); }}};
  core::ShapePtr last_shape_;  // Equal pods mostly come one after another, and share it.
};

}  // namespace tessera::kubernetes
