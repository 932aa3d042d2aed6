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

#include "model/gang_seat.h"
#include "server/kubernetes/feed.h"
#include "server/kubernetes/gang_record.h"
#include "server/kubernetes/job.h"
#include "server/kubernetes/node_room.h"
#include "server/kubernetes/reflector.h"
#include "server/kubernetes/trim.h"

namespace tessera::kubernetes {

class Mirror : public ObjectSink {
 public:
  /// It must not change the mirror.
  class Listener {
   public:
    virtual ~Listener() = default;
    /// `uid`: of a job that has changed, or of a gang whose pods have.
    virtual void on_change(const std::string& uid) = 0;
    virtual void on_record(const Name& name) = 0;
    virtual void on_node_lost() = 0;
    virtual void on_room() = 0;
    /// A CustomResourceDefinition or a ResourceInterface has changed.
    virtual void on_kinds() = 0;
    /// What is made of the pod has changed, though the pod has not.
    virtual void on_stale_pod(const Name& name) = 0;
  };
  struct Options {
    std::string scheduler_name;  // empty: Tessera only observes
    bool resumes_queued = false;
  };
  using Members = std::map<std::string, Pod*>;  // by name

  Mirror(Options options, Runtime& runtime, Feed& feed, Listener& listener)
      : options_(std::move(options)), runtime_(runtime), feed_(feed), listener_(listener) {}

  /// An object of the configuration. It counts while the cluster has none of that name.
  void put_default(const live::Manifest& manifest);
  void put(const Resource& resource, const Name& name, reader::Value object) override;
  void erase(const Resource& resource, const Name& name) override;
  /// True if that differs, so that jobs must be listed again.
  bool set_resumes_queued(bool resumes) {
    return std::exchange(options_.resumes_queued, resumes) != resumes;
  }
  void configure(std::shared_ptr<const config::Settings> settings) {
    nodes_.configure(std::move(settings));
  }
  bool has_interfaces() const { return has_interfaces_; }

  void seat(const core::GangSeat& seat);
  /// A release of the pod to that node is about to be sent.
  void claim(Pod& pod, const std::string& node);
  /// The API server has bound the pod to the node of its claim.
  void note_bound(const Name& name, const std::string& uid);
  /// From its next reading until it changes, the object makes its gang Invalid. That holds only if
  /// it still has the `version`
  /// that the rejected request was made for: a JSON patch that arrives twice gets 422, not 409.
  void refuse(const Resource& resource, const Name& name, std::string version, std::string why);

  /// Grows with each object that is read.
  std::uint64_t tick() const { return tick_; }
  const NodeRoom& nodes() const { return nodes_; }
  const Members& members(const std::string& gang_uid) const;
  /// Managed pods that wait, and belong to no gang.
  const Members& seatless() const { return seatless_; }
  /// Null: there is none. So below.
  const Job* job(const std::string& namespace_name, const core::Origin& origin) const;
  const Job* job(const core::Workload& workload) const {
    return job(workload.namespace_name, workload.origin);
  }
  const GangRecord* record(const Name& name) const;
  const std::unordered_map<std::string, GangRecord>& records() const { return records_; }

 private:
  struct Refusal {
    std::string version, why;
    std::uint64_t hash = 0;  // of the trimmed object; 0: it has not been read since
  };

  void put_pod(const Name& name, reader::Value object);
  void feed_pod(Pod& pod, reader::Value object);
  std::string why_not_bindable(const Pod& pod, reader::Value object);
  void add(Pod& pod);
  void remove(Pod& pod);
  void put_job(const Resource& resource, const Name& name, reader::Value object);
  void put_volume_claim(const Name& name, reader::Value object);
  std::string refusal(const std::string& key, const std::string& version,
                      const std::function<live::Manifest()>& trim);
  void unfeed(const Resource& resource, const Name& name);

  Options options_;
  Runtime& runtime_;
  Feed& feed_;
  Listener& listener_;
  std::uint64_t tick_ = 0;
  bool has_interfaces_ = false;
  NodeRoom nodes_;
  // By Name::key().
  std::unordered_map<std::string, Pod> pods_;
  std::unordered_map<std::string, GangRecord> records_;
  std::unordered_set<std::string> bound_claims_;
  std::unordered_map<std::string, std::set<std::string>> awaited_claims_;  // names of the pods
  // By live::ApiKind::key().
  std::unordered_map<std::string, Job> jobs_;
  std::unordered_map<std::string, Refusal> refusals_;
  std::map<std::string, live::Manifest> defaults_;

  std::unordered_map<std::string, Members> members_;  // by the uid of the gang
  Members seatless_;                                  // by Name::key()
};

}  // namespace tessera::kubernetes
