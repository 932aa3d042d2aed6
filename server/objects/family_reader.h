// SPDX-License-Identifier: Apache-2.0
// FamilyReader: reads a few objects with the loader's readers, and links them against the present
// definitions.
//
// One owner. It always reads the canonical text, so an object is read alike when it comes and
// after a restart. It reads equal pods of a DaemonSet only once.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/settings.h"
#include "ingest/link/batch.h"
#include "model/workload_state.h"
#include "server/objects/families.h"
#include "server/objects/object.h"

namespace tessera::live {

/// Runs the reader of the object's kind. `check`: also looks for unknown fields.
struct ObjectRead {
  ingest::ObjectHeader header;
  bool ready = false;  // a pod with the condition Ready
};
ObjectRead read_object(ingest::ReadContext& context, const Object& object, bool check = false);

/// What a family amounts to.
struct Linked {
  struct Gang {
    core::Workload workload;
    std::string source;  // key of its object; empty: one of the held gangs that were handed in
    bool stored = false, runs = false;  // as of core::WorkloadState
    ingest::JobMarks marks = {};
    /// If a PodGroup may have lost members, these are the names of those that still run.
    std::optional<std::set<std::string>> bound_pods = {};
  };
  std::vector<Gang> gangs;
  core::PodList pods;  // bound
  std::vector<core::RefusedObject> refused;
  std::vector<core::GangSeat> seats = {};
  std::set<std::string> asked_classes = {};  // as of ReadContext
  bool reads_ready_count = false;            // as of ReadContext
  Ties templates = {};  // These are the claim_tie() of the claim templates that it names.
};

/// What one object says alone.
struct Probe {
  std::vector<Error> unreadable, invalid, warnings;
  std::vector<Error> unknown;      // fields and keys that nothing reads
  std::vector<Error> provisional;  // Another object could mend these faults.
  bool has_allocations = false;    // It is a pod with claims, whose devices `alone` may not count.
  std::optional<topology::NodeRecord> node;
  std::optional<ingest::SliceObject> slice;
  Ties ties;
  bool ready = false;
  std::string pod_group;  // that a pod names
  std::optional<Linked> alone;
  /// Only the status has changed, and it can matter only to these replicas. `alone` then has only
  /// the first gang.
  std::optional<ingest::ReplicaRange> only_replicas;

  /// How many gangs the object makes beyond its first.
  std::size_t further_gangs() const {
    return alone && !alone->gangs.empty() ? alone->gangs.size() - 1 : 0;
  }
};

/// Of a node or a definition, which needs no other object. Any thread.
Probe probe_alone(const Object& object, bool check);

/// Equal for the same gang, whatever its name has become.
std::string identity_of(const core::Workload& workload, bool stored);
/// The field of a Workload in which the two differ, among those that an admitted gang may not
/// change. Empty: none.
std::string fixed_field_that_differs(const core::Workload& a, const core::Workload& b);

class FamilyReader {
 public:
  /// `definitions`: settled, without nodes. Readers of one `edition` read alike.
  FamilyReader(ingest::ReadContext definitions, std::shared_ptr<const config::Settings> settings,
               std::uint64_t edition);
  FamilyReader(const FamilyReader&) = delete;
  FamilyReader& operator=(const FamilyReader&) = delete;
  /// One that reads alike, for another thread.
  std::shared_ptr<FamilyReader> twin() const;
  std::uint64_t edition() const { return edition_; }

  /// `check`: also finds what only a request is refused for.
  /// `before`: the object that it replaces, if that is known.
  Probe probe(const Object& object, bool check, const Object* before = nullptr);
  /// Reads some replicas of an object that has no family.
  Linked link_replicas(const Object& object, ingest::ReplicaRange replicas);
  /// `objects` have one namespace. `held` take part as Workload objects, as they would in a dump.
  Linked link(const std::vector<const Object*>& objects,
              const std::vector<const core::WorkloadState*>& held = {});

 private:
  /// What a pod with a shared body was read as.
  struct PodSample {
    ingest::ObjectHeader header;
    core::PodPtr record;
  };

  Probe probe_member(const Object& object, bool check, const Object* before);
  Probe probe_daemon_pod(const Object& pod);
  void begin(const std::string& namespace_name);
  Linked finish();
  std::vector<Error> faults_of(const Linked& linked) const;

  std::shared_ptr<const config::Settings> settings_;
  const std::uint64_t edition_;
  ingest::ReadContext context_;
  Batch batch_{context_, *settings_};
  std::map<std::string, std::vector<ingest::LimitRangeObject>> limits_;  // by namespace
  std::map<std::shared_ptr<const std::string>, PodSample> samples_;  // The keys are shared bodies.
};

}  // namespace tessera::live
