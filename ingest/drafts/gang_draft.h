// SPDX-License-Identifier: Apache-2.0
// GangDraft: what the rule of a kind makes of an object: roles, a tree of groups over their pods,
// and the given pods that are members.
//
// Made by the rules in ingest/kinds. ingest/groups turns a draft into a workload; `tessera group`
// prints it. Plain values that point into the objects of the ReadContext, which must outlive them.
// Replicas of one object share a shape.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/kind_settings.h"
#include "ingest/objects/read_context.h"
#include "ingest/workloads/group_tree.h"

namespace tessera::ingest {

using config::Dialect;

/// What one object may ask for. More makes it Invalid.
inline constexpr std::int64_t kMostGangsOfObject = 10'000, kMostSegments = 10'000,
                              kMostGroupsOfObject = 200'000, kMostPodsOfTrees = 100'000;

/// A role as Kueue writes it into a Workload, where that differs from what its pods do.
struct KueueRole {
  std::string name;  // if it is that of another role too
  std::optional<solver::IndexRule> index;
  std::string offset;       // the annotation pod-index-offset after Kueue's webhooks
  bool layer_list = false;  // slices are written as a list, even one
  std::optional<std::int64_t> count;
  std::optional<std::uint32_t> resources;
  topology::Amounts request;  // settled
};

/// The pods of one template.
struct PodRole {
  /// Which labels a given pod needs to find its leaf.
  enum class Needs : std::uint8_t {
    kNoIndex,
    kSubIndex,
    kIndex,
    kIndexIfAny,  // a pod without the label is in the last leaf
  };

  solver::PodSet pods;  // under Kueue's name; the offset of its index is the label of rank 0
  std::uint32_t resources = 0;  // position in ReadContext::pod_resources
  std::string priority_class, kai_queue;
  std::int64_t grace_seconds = core::kUsualGraceSeconds;
  reader::Value metadata, spec;  // of the template, if any; void once its text is gone (Keep)
  std::string metadata_path;
  std::string label;   // value of GangShape::role_label on its pods
  std::string labels;  // These are the packed_labels() of its template or its first pod.
  Needs needs = Needs::kNoIndex;
  bool given = false;              // there is no template: its pods are those of the input
  bool counted = false;            // its leaves have counts all the same
  bool segmented_by_index = true;  // false: only if kai.scheduler/pod-index-label names a label
  bool has_own_levels = false;     // Its leaf has the levels of KAI's annotations on its template.
  const ObjectHeader* sample = nullptr;  // its first given pod by name
  KueueRole kueue;

  bool has_count() const { return !given || counted; }
};

struct GroupDraft {
  static constexpr std::size_t kNoRole = SIZE_MAX;

  std::string name;            // of the root: empty
  std::size_t role = kNoRole;  // of a leaf: it holds the ranks [first, first + count) of this role
  std::int64_t first = 0, count = 0;
  std::int64_t min_pods = 0;                        // at or below it
  std::optional<std::int64_t> min_children;         // nothing: all
  std::shared_ptr<const WrittenTopology> topology;  // null: no level
  solver::GroupExclusive exclusive;
  solver::GroupSpread spread;  // like the next, only of a gang that was read whole
  solver::GroupMaxDomains max_domains;
  std::optional<std::int64_t> segment;  // its number, if it is one
  std::int64_t segment_size = 0;        // of the segments below it
  std::string replica;  // The leaves with the same value, here or above them, are a core::Replica.
  std::int64_t replica_size = 0;  // Unless this is 0, each so many pods of the leaf are one.
  bool topology_of_pod_sets =
      false;                  // `topology` repeats what Kueue's annotations of its roles say
  bool prefers_near = false;  // the finest level above the host is preferred
  bool later_phase = false;   // its pods are made when other pods of the gang have ended
  std::vector<GroupDraft> children;

  bool is_leaf() const { return role != kNoRole; }
  std::int64_t children_needed() const { return min_children.value_or(std::ssize(children)); }
};

/// Calls `visit(group)` in pre-order.
template <class Group, class Visit>
void for_each_group(Group& group, const Visit& visit) {
  visit(group);
  for (auto& child : group.children) for_each_group(child, visit);
}

/// A pod as its controller will make it.
struct ExpectedPod {
  struct Container {
    std::string name;
    reader::Value written;
    TextMap environment;  // only what is added
  };
  const PodRole* role = nullptr;
  std::int64_t rank = 0;  // in its role
  std::string name;
  TextMap labels, annotations;
  std::vector<Container> containers;
};

struct GangShape {
  std::vector<PodRole> roles;
  GroupDraft root;
  std::string role_label;  // the label that tells the role of a pod; empty: there is none
  std::map<const PodObject*, std::size_t> role_of_pod;  // These pods need no such label.
  bool last_role_takes_rest = false;                    // else a pod of no role is refused
  bool flat_in_kai = false;                             // KAI has no subGroups for its roles
  bool starts_in_turn = false;  // The pods of some roles are created only when others have run.
  /// Adds what the controller adds besides the labels of role and index. May be empty.
  std::function<void(const core::Origin&, ExpectedPod&)> describe;
};
using SharedShape = std::shared_ptr<GangShape>;

struct GangMember {
  const PodObject* pod = nullptr;
  const GroupDraft* leaf = nullptr;  // null: the gang is Invalid, or the pod is in no leaf
  std::int64_t rank = -1;            // in its role; -1: it has none
};

/// The PodGroup that KAI would keep for a gang, but for its tree.
struct KaiTerms {
  std::string name;
  const ObjectHeader* owner = nullptr;
  const ObjectHeader* carries = nullptr;  // whose labels and annotations it gets; null: the gang's
  std::string queue, priority_class, preemptibility, preemption_delay, staleness, safe_to_disrupt;
  TextMap labels, annotations;  // from pods, besides those of the object
  const PodGroupObject* existing = nullptr;
  std::optional<std::string> node_pool;  // JobMarks describes this.
};

struct KueueTerms {
  std::string name = {};  // empty: made from the origin
  bool of_pods = false;   // a group workload: Kueue gates the pods and does not suspend the object
  bool named_by_owner = true;  // false: its pods own it
  bool copies_run_limit = true;
  bool first_role_only = false;      // fast admission: Kueue takes all pods to be like the first
  bool lacks_class = false;          // its priority class is not in the input
  std::vector<Error> refusals = {};  // why Kueue would refuse what Tessera can place
};

/// What the status of an object says.
struct JobProgress {
  bool running = false, finished = false;
  bool active = false;  // it has pods, which may all be pending
  bool suspended = false;
  bool failed = false;  // It has finished without success.
};

/// Where a value of a tree came from, for `group --explain`.
struct ValueSource {
  std::string group;  // "workers/gpu"; empty: the root
  std::string field;  // of the document
  std::string value;
  std::string path, from;  // as written, and the field of the owner; both empty: a literal
};

/// What a ResourceInterface says of a gang besides its tree.
struct DeclaredGang {
  std::string interface, group, queue, preemptibility;
  bool only = false;  // its owner has no other gang
  std::vector<ValueSource> sources;
};

struct GangDraft {
  const ObjectHeader* header = nullptr;   // what the rule read, with labels from owners above
  const ObjectHeader* subject = nullptr;  // the object of `origin`: that one, or a pod of it
  std::uint32_t node = 0;                 // of `header` in the OwnerForest
  core::Origin origin;
  std::size_t number = 0;                        // among the gangs of its object
  const WorkloadKind* kind = nullptr;            // null: the default rule
  std::shared_ptr<const DeclaredGang> declared;  // null: a built-in rule made it
  bool members_only = false;                     // the other pods of its object are in other gangs
  Dialect dialect = Dialect::kKueue;
  SharedShape shape;
  std::vector<GangMember> members;       // by role, rank and name
  std::string queue, priority_class;     // if fields of the kind name them
  std::optional<std::int64_t> priority;  // These two win over what its class says.
  std::optional<bool> never_preempts;
  bool keeps_surplus = false;  // This is Workload::keeps_surplus.
  std::vector<Error> invalid;
  std::vector<Error> unmet_levels;  // They make a gang Invalid that has not started.
  std::vector<std::string> not_honoured;
  std::vector<core::SiblingRule> sibling_rules;  // Their levels may still be aliases.
  bool has_random_name = false;    // A gang with another name continues it when it restarts.
  bool is_ending = false;          // It has such a name, and has lost its leader.
  std::string held_by, base_gang;  // as of core::Workload
  std::int64_t limit = 0;          // the same, by the spec of its object
  JobProgress progress;
  KaiTerms kai;
  KueueTerms kueue;
  std::size_t workload = 0;  // position in Inventory::workloads, once linked

  bool is_whole_object() const {
    return !members_only && (declared ? declared->only : origin.replica.empty());
  }
};

}  // namespace tessera::ingest
