// SPDX-License-Identifier: Apache-2.0
// Reading: what the rule of a kind gets: one object, its dialect, the objects and pods below it.
// The rule answers with add_gang() or hand_off(). Start here to write a kind;
// docs/reference/workload-kinds.md has an example.
//
// Made by ingest/groups/grouping.h for each object that heads a workload. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "ingest/drafts/cursor.h"
#include "ingest/drafts/owner_forest.h"

namespace tessera::ingest {

/// Made objects that drafts point to.
struct DraftStore {
  std::deque<ObjectHeader> headers;
  std::deque<reader::Document> texts;
};

/// What all readings of one input share.
struct RuleInput {
  ReadContext& context;
  const config::KindSettings& settings;
  const OwnerForest& owners;
  DraftStore& store;
  bool everything = false;  // also what runs becomes a gang: `tessera group`
  bool explains = false;    // fills DeclaredGang::sources
  std::unordered_map<std::string, const PodGroupObject*> pod_groups =
      {};  // KAI's, by "namespace/name"
};

struct RefusedPod {
  const PodObject* pod = nullptr;
  Error why;
};

/// What the objects below get of the labels and annotations that they lack.
enum class Handoff : std::uint8_t {
  kNo,
  kWithLabels,
  kQueueLast,   // all, but a queue that their pods name comes first
  kAsDefaults,  // the same, and their PodGroups do not carry them
  kWithoutLabels,
};

/// Some roles that kube-scheduler treats as one group of the gang API of Kubernetes.
struct NativeGroup {
  enum class Source : std::uint8_t {
    kFieldOfJob,
    kFieldOfSet,  // Without a policy, the group of a JobSet needs all its pods.
    kOwnObject,
    kSharedObject,  // Other jobs or pods name this PodGroup too.
  };

  Cursor spec;
  std::set<std::size_t> roles;  // If it is empty, the group has all roles.
  Source source = Source::kFieldOfJob;
  std::string name = "scheduling";
};

/// What such groups say about the whole gang. GangDraft describes the members.
struct NativeTerms {
  std::string held_by, priority_class;
  std::optional<std::int64_t> priority;
  std::optional<bool> never_preempts;
  bool keeps_surplus = false;
};

/// By role, rank and name.
void sort_members(std::vector<GangMember>& members);

class Reading {
 public:
  Reading(const RuleInput& of, OwnerForest::Node at, const ObjectHeader& object,
          const WorkloadKind* its_kind, Dialect by);
  Reading(const Reading&) = delete;
  Reading& operator=(const Reading&) = delete;

  bool kai() const { return dialect == Dialect::kKai; }
  /// It is false under `kueue-0.19`, and where `group --dialect` shows another scheduler's reading.
  bool keeps_levels() const {
    return input.settings.keeps_levels && !(input.everything && input.settings.dialect);
  }
  /// Of the object, else of the owners that handed off to it. `key` is a constant.
  Cursor annotation(std::string_view key);
  /// A cursor in the object, or in a text that was made from it.
  Cursor at(reader::Value value, std::string path) {
    return {findings, *header, value, std::move(path)};
  }
  /// The root of another object.
  Cursor at(const JobObject& other) { return {findings, other.header, other.root(), ""}; }
  /// From now on the labels and annotations of `metadata` count as those of the object.
  void overlay(reader::Value metadata);
  /// The same for the metadata of an object that this one makes, whose annotations are checked too.
  void overlay_inner(const Cursor& metadata);

  /// Returns true if Tessera schedules the object, or anything below it, in a cluster.
  bool is_scheduled() const;
  /// The objects of a kind directly below.
  std::vector<OwnerForest::Node> children(std::string_view of_kind) const;
  /// `pods` by the value of a label; without the label: under "".
  std::map<std::string, PodList> pods_by(std::string_view label) const;
  /// "pg-<name>-<uid>". `name`: empty: that of the object.
  std::string kai_name(std::string_view name = {}) const;
  /// KAI's PodGroup of that name in the namespace; null if the input lacks it.
  const PodGroupObject* kai_group(const std::string& name) const;

  /// A gang of a finished shape (shapes.h). Finds the leaf of each pod. The gang is Invalid by the
  /// rules that were broken so far. The reference holds until the next call.
  GangDraft& add_gang(const SharedShape& shape, PodSpan members, std::string replica = {});
  /// The objects and pods directly below are workloads of their own.
  void hand_off(Handoff how = Handoff::kWithLabels) { handoff = how; }
  /// The pod is in no gang. `label`: the one at fault; empty: none.
  void refuse(const PodObject& pod, std::string_view label, const std::string& detail);
  /// The broken rules from position `first` on become warnings: the scheduler lets them pass.
  void only_warn(std::size_t first);
  /// Kueue's webhook would refuse the object, if it names a queue. Tessera places it all the same.
  void kueue_refuses(const Cursor& field, std::string message);

  const RuleInput& input;
  ReadContext& context;
  const OwnerForest::Node node;
  const ObjectHeader* header;
  const WorkloadKind* kind;
  const Dialect dialect;
  RuleFindings findings;
  Cursor root;                    // absent for a pod, and for an object of an unknown kind
  PodList pods;                   // at or below it, that a scheduler of the dialect places
  Handoff handed = Handoff::kNo;  // by its owner
  bool meant_for_kai = false;     // See is_meant_for_kai().
  bool wrapped = false;           // it is a template inside another object

  std::vector<GangDraft> gangs;
  Handoff handoff = Handoff::kNo;
  std::vector<RefusedPod> refused;
  std::vector<Error> kueue_refusals;
  std::vector<std::string> not_honoured;
  std::vector<Cursor> inner_metadata;
  std::vector<NativeGroup> native_groups;  // A rule adds them, and finish_shape() takes them.
  NativeTerms native_terms;
};

}  // namespace tessera::ingest
