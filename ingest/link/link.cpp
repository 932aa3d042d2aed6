// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/link.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "ingest/annotations/preemption_hints.h"
#include "ingest/drafts/constraints.h"
#include "ingest/drafts/shapes.h"
#include "ingest/fields/field_text.h"
#include "ingest/fields/shown_names.h"
#include "ingest/groups/controllers.h"
#include "ingest/groups/draft_workload.h"
#include "ingest/groups/pod_groups.h"
#include "ingest/groups/unmet_levels.h"
#include "ingest/link/exclusive_pods.h"
#include "ingest/link/expected_members.h"
#include "ingest/link/names.h"
#include "ingest/link/shown_gangs.h"
#include "ingest/link/template_gates.h"
#include "ingest/link/unplaced_pods.h"
#include "ingest/link/unsized.h"
#include "ingest/link/workload_index.h"
#include "ingest/objects/gang_labels.h"
#include "ingest/objects/job_parts.h"
#include "model/delegation.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

/// A workload of the result, before all workloads are sorted.
struct Linked {
  core::Workload workload;
  const ObjectHeader* header = nullptr;
  Role role = Role::kState;
  bool running = false;      // its job runs or is finished: not to be placed
  bool from_object = false;  // a Workload object: it has a name
  bool of_pods = false;      // its pod sets are the given pods that wait
  std::size_t position = 0;  // in the result
  JobMarks marks = {};
  bool released = false;    // a pod of it has a node, and does not terminate
  bool left_alone = false;  // it is suspended, and not for Tessera to resume
  bool prepaid = false;     // A Workload of Kueue holds its quota.
  std::vector<Error> unmet_levels = {};

  /// A held gang of a server has a quota reservation, but shows no admission.
  bool has_domains() const {
    const std::optional<core::Admission>& held = workload.status.admission;
    if (!held) return workload.status.quota_reserved;
    return std::any_of(held->pod_sets.begin(), held->pod_sets.end(),
                       [](const auto& each) { return !each.domains.empty(); });
  }

  /// Such a Workload stands for no pod that Tessera schedules. Those pods form a gang of their own.
  bool is_of_running_kueue() const {
    const std::string_view mark = header->annotation(annotation::kScheduled);
    return from_object && (mark == core::kDelegatedWorkload || mark == core::kKueuesWorkload);
  }
};

/// Only the connector can put a gang in the queue that charges no quota.
void settle_prepayment(Linked& linked) {
  core::Workload& workload = linked.workload;
  if (linked.prepaid) {
    workload.queue = core::kPrepaidQueue;
    workload.queue_is_kai = workload.never_preempts = true;
    workload.preemptible = false;
  } else if (linked.marks.managed && !linked.from_object && workload.queue_is_kai &&
             workload.queue == core::kPrepaidQueue) {
    workload.held_by = "its queue, which takes only pods that Kueue has admitted";
  }
}

/// In a cluster, a waiting gang would keep the priority 0 for the whole admission, so it is held.
/// An admitted gang that names no class keeps the priority that its Gang records.
void settle_missing_priority_class(Linked& linked, bool waits) {
  core::Workload& workload = linked.workload;
  if (!linked.marks.managed || !linked.marks.lacks_priority_class || linked.prepaid) return;
  if (waits && workload.held_by.empty())
    workload.held_by = (workload.pod_priority_class ? "PriorityClass " : "WorkloadPriorityClass ") +
                       workload.priority_class + ", which was not found";
  workload.priority_class.clear();
}

/// Kueue refuses this before version 0.20.
void refuse_minimum_of_zero(const ReadContext& context, const ObjectHeader& header,
                            core::Workload& workload) {
  for (std::size_t p = 0; p < workload.gang.pod_sets.size(); ++p) {
    const solver::PodSet& pods = workload.gang.pod_sets[p];
    if (pods.min_count != 0 || pods.count == 0) continue;
    workload.invalid.push_back(
        {ErrorCode::kInvalidInput,
         "Invalid value: 0: must be at least 1 under a profile with newerManifests: false",
         context.where(header, {}, item("spec.podSets", p) + ".minCount")});
  }
}

void take_refusal(const ObjectHeader& header, core::Workload& workload) {
  const std::string_view why = header.annotation(annotation::kRefused);
  if (!why.empty() && workload.invalid.empty())
    workload.invalid.push_back({ErrorCode::kConflict, std::string(why)});
}

void take_marks(const GangDraft& gang, Linked& linked) {
  const std::string_view scheduled = gang.header->annotation(annotation::kScheduled);
  linked.marks.active = linked.marks.active || gang.progress.active;
  linked.marks.suspended = gang.progress.suspended;
  linked.marks.has_random_name = gang.has_random_name;
  linked.marks.is_ending = gang.is_ending;
  linked.marks.starts_in_turn = gang.shape && gang.shape->starts_in_turn;
  linked.marks.managed = linked.marks.managed || is_managed(gang);
  // A gang of a KAI Queue gets a default class instead, as it does in KAI.
  linked.marks.lacks_priority_class = gang.kueue.lacks_class && !linked.workload.queue_is_kai;
  if (!linked.marks.node_pool) linked.marks.node_pool = gang.kai.node_pool;
  linked.left_alone = scheduled == "false";
  take_refusal(*gang.header, linked.workload);
}

/// The pod set of a member, and its rank there.
std::pair<std::string, std::int64_t> seat_of(const GangShape& shape, const GangMember& member,
                                             const core::Workload& workload) {
  const GroupDraft& leaf = *member.leaf;
  const std::string& role = shape.roles[leaf.role].pods.name;
  if (!workload.gang.is_tree()) return {dns_label(role), member.rank};
  return {leaf.name.empty() ? role : leaf.name, member.rank < 0 ? -1 : member.rank - leaf.first};
}

class Linker {
 public:
  Linker(ReadContext& context, Priorities& priorities, Keep keep, ExpectedMembers expected)
      : context_(context),
        expected_(std::move(expected)),
        keep_(keep),
        owners_(context),
        workloads_(context, owners_),
        pod_groups_(context),
        priorities_(priorities),
        members_(context.pods.size()) {}

  LinkedWorkloads link(const config::KindSettings& settings);

 private:
  void add_workload_objects(const config::KindSettings& settings);
  void add_pod_groups(const config::KindSettings& settings);
  void resolve_priority(const ObjectHeader& pod_group, Linked& linked);
  void add_gang(GangDraft& gang, const config::KindSettings& settings);
  std::optional<std::size_t> pod_group_of(const GangDraft& gang) const;
  void join(Linked& into, const GangDraft& gang);
  void join(Linked& into, PodGroups::Gang gang);
  void add_members(const GangDraft& gang, bool own);
  void add_pod(std::size_t at);
  void add_managed_pod(std::size_t at, std::size_t owner);
  std::optional<std::size_t> workload_of(std::size_t pod) const;
  void name_all();
  void name_pods();
  std::int64_t time_of_new_objects() const;
  LinkedWorkloads store();
  void keep_grouping(Grouping& grouping);
  std::size_t position(const PodObject& pod) const {
    return static_cast<std::size_t>(&pod - context_.pods.data());
  }

  ReadContext& context_;
  const ExpectedMembers expected_;
  const Keep keep_;
  OwnerForest owners_;
  WorkloadIndex workloads_;
  PodGroups pod_groups_;
  Priorities& priorities_;
  std::vector<Linked> linked_;                             // Workload objects first, in their order
  std::vector<std::size_t> group_positions_;               // in linked_, of each PodGroup
  std::map<OwnerForest::Node, std::size_t> group_of_job_;  // in linked_, of the owners of PodGroups
  struct Member {
    std::optional<std::size_t> of;  // in linked_
    bool in_leaf = false;
    std::string pod_set = {};  // of a managed pod, as the next
    std::int64_t rank = -1;
    std::shared_ptr<const core::LeafPlace> place = {};
  };
  std::vector<Member> members_;  // parallel to the pods
  std::vector<core::PodRecord> bound_;
  std::vector<std::optional<std::size_t>> pod_owners_;        // parallel to bound_
  std::vector<std::pair<std::size_t, std::size_t>> managed_;  // pods, and their workloads
  UnsizedPodSets unsized_{context_.pod_resources};
  std::set<std::string> running_pods_, ended_pods_;  // of -f, that belong to no workload
  UnplacedPods unplaced_;
  std::unordered_map<std::string, topology::AskedText> labels_of_daemons_;  // They share each text.
  std::set<std::string> ended_;  // admitted workloads whose job is finished
};

void Linker::add_workload_objects(const config::KindSettings& settings) {
  for (auto& [header, read] : context_.workload_objects) {
    Linked linked{std::move(read), &header, header.role, false, header.kind != kSlurmJobKind};
    linked.marks.managed = header.annotation(annotation::kScheduled) == "true";
    priorities_.resolve_object(header, linked.workload);
    if (!settings.newer_manifests) refuse_minimum_of_zero(context_, header, linked.workload);
    const ObjectHeader::Owner* owner = controller_of(header);
    if (owner != nullptr && !owner->kind.empty() && !owner->name.empty()) {
      linked.workload.origin = {owner->api_version, owner->kind, owner->name, owner->uid,
                                replica_of_workload(header)};
    }
    if (settings.keeps_levels)
      linked.unmet_levels = unmet_levels(context_, header, linked.workload.gang);
    unsized_.add(linked_.size(), linked.workload);
    linked_.push_back(std::move(linked));
  }
}

/// Adds what a job says about the Workload object that stands for it. If the workload's own job is
/// finished, so is the workload, though its object does not say so yet.
void Linker::join(Linked& into, const GangDraft& gang) {
  const bool same = into.workload.origin.kind == gang.origin.kind &&
                    into.workload.origin.name == gang.origin.name;
  into.running = into.running || gang.progress.running;
  if (same && !gang.base_gang.empty()) into.workload.base_gang = gang.base_gang;
  if (!into.workload.gang.is_tree() && !is_flat(*gang.shape))
    add_not_honoured(into.workload, "the groups of " + gang.origin.display() +
                                        ", since its Workload object has none");
  if (same && gang.progress.failed) into.workload.status.failed = true;
  if (!same || !gang.progress.finished || into.workload.status.finished) return;
  into.workload.status.finished = true;
  if (into.workload.status.admission) {
    ended_.insert(into.workload.key() + " (" + into.workload.origin.display() + ")");
  }
}

/// A PodGroup with its pods is a workload. It stands for the job that owns it as well: KAI makes
/// PodGroups for jobs.
void Linker::add_pod_groups(const config::KindSettings& settings) {
  for (std::size_t i = 0; i < context_.pod_groups.size(); ++i) {
    PodGroups::Gang gang = pod_groups_.take(i);
    const ObjectHeader& header = context_.pod_groups[i].header;
    std::optional<std::size_t> at = workloads_.made_for(header);
    if (at) {
      join(linked_[*at], std::move(gang));
    } else {
      at = linked_.size();
      linked_.push_back({std::move(gang.workload), &header, gang.role, gang.settled, false, true});
      resolve_priority(header, linked_.back());
      if (settings.keeps_levels)
        linked_.back().unmet_levels = unmet_levels(context_, header, linked_.back().workload.gang);
    }
    if (settings.replaces_kai == true)
      linked_[*at].marks.node_pool = header.label(settings.node_pool_label);
    group_positions_.push_back(*at);
    for (const ObjectHeader::Owner& owner : header.owners) {
      group_of_job_.emplace(owners_.find(split_api_version(owner.api_version).group, owner.kind,
                                         header.namespace_name, owner.name),
                            *at);
    }
  }
  for (std::size_t p = 0; settings.keeps_levels && p < context_.pods.size(); ++p) {
    const std::optional<std::size_t> group = pod_groups_.group_of(p);
    if (!group) continue;
    Linked& linked = linked_[group_positions_[*group]];
    if (linked.unmet_levels.empty() && !linked.from_object)
      linked.unmet_levels = unmet_levels(context_, context_.pods[p].header, linked.workload.gang);
  }
}

/// KAI's default priority must not lift a PodGroup above the other gangs of a queue of Kueue.
void Linker::resolve_priority(const ObjectHeader& pod_group, Linked& linked) {
  if (linked.workload.queue_is_kai || linked.workload.queue.empty())
    return priorities_.resolve_pod_group(pod_group, linked.workload);
  GangDraft by_kueue;
  by_kueue.header = &pod_group;
  priorities_.resolve(by_kueue, linked.workload);
  linked.marks.lacks_priority_class = by_kueue.kueue.lacks_class;
}

/// While a Workload object waits, its PodGroup says what groups and pods its gang has now.
void Linker::join(Linked& into, PodGroups::Gang gang) {
  if (gang.role == Role::kRequest) into.role = Role::kRequest;
  into.of_pods = true;
  core::Workload& workload = into.workload;
  workload.jobs = std::move(gang.workload.jobs);
  const core::WorkloadStatus& status = workload.status;
  if (status.admission || status.quota_reserved || status.finished) return;
  workload.gang = std::move(gang.workload.gang);
  workload.templates = std::move(gang.workload.templates);
  workload.labels = std::move(gang.workload.labels);
  workload.settled = gang.workload.settled;  // these pods have not had their defaults yet
  workload.resources_fault = std::move(gang.workload.resources_fault);
  workload.quota_requests = std::move(gang.workload.quota_requests);
  workload.invalid = std::move(gang.workload.invalid);
  workload.not_honoured = std::move(gang.workload.not_honoured);
  workload.held_by = std::move(gang.workload.held_by);
  into.running = gang.settled;
}

/// Position in linked_ of the PodGroup of KAI that stands for a gang.
std::optional<std::size_t> Linker::pod_group_of(const GangDraft& gang) const {
  if (gang.kai.existing != nullptr)
    return group_positions_[static_cast<std::size_t>(gang.kai.existing -
                                                     context_.pod_groups.data())];
  for (const GangMember& each : gang.members) {
    if (const auto group = pod_groups_.group_of(position(*each.pod)))
      return group_positions_[*group];
  }
  if (group_of_job_.empty() || !gang.is_whole_object() || gang.subject->kind == "Pod")
    return std::nullopt;
  for (const OwnerForest::Node node : owners_.below(gang.node)) {
    if (const auto found = group_of_job_.find(node); found != group_of_job_.end())
      return found->second;
  }
  return std::nullopt;
}

void Linker::add_gang(GangDraft& gang, const config::KindSettings& settings) {
  std::optional<std::size_t> at = workloads_.of_gang(gang);
  if (at && linked_[*at].is_of_running_kueue() && is_managed(gang)) at.reset();
  if (at) join(linked_[*at], gang);
  const std::optional<std::size_t> pod_group = at ? std::nullopt : pod_group_of(gang);
  if (pod_group) at = pod_group;
  const bool own = !at;
  if (own) {
    at = linked_.size();
    DraftedWorkload made = workload_of_draft(context_, gang, settings);
    priorities_.resolve(gang, made.workload);
    if (const std::string prebuilt(gang.header->label(kPrebuiltLabel)); !prebuilt.empty()) {
      gang.held_by = made.workload.held_by =
          "workload/" + prebuilt + ", its prebuilt Workload, which is not in the input";
    }
    linked_.push_back(
        {std::move(made.workload), gang.subject, Role::kState, made.settled, false, made.of_pods});
  }
  Linked& linked = linked_[gang.workload = *at];
  take_marks(gang, linked);
  const std::string_view scheduled = gang.header->annotation(annotation::kScheduled);
  const bool is_outside_cluster = scheduled.empty() && !context_.expects_pods && own;
  if (scheduled == "true" || (is_outside_cluster && settings.keeps_levels))
    hold_for_template_gates(gang, linked.workload);
  if (own) linked.unmet_levels = std::move(gang.unmet_levels);
  if (!own) read_preemption_hints(*gang.header, linked.workload);
  if (!pod_group && gang.kind != nullptr && is_service_kind(gang.kind->group, gang.kind->kind))
    linked.workload.is_service = true;
  for (const std::int64_t limit : {gang.limit, limit_by_label(*gang.header)})
    linked.workload.limit = core::smaller_limit(linked.workload.limit, limit);
  if (gang.header->role == Role::kRequest && (own || gang.subject->kind != "Pod"))
    linked.role = Role::kRequest;
  for (const OwnerForest::Node node : gang.subject == gang.header && gang.is_whole_object()
                                          ? owners_.below(gang.node)
                                          : std::span<const OwnerForest::Node>()) {
    if (owners_.job(node) != nullptr && owners_.header(node).role == Role::kRequest)
      linked.role = Role::kRequest;
  }
  add_members(gang, own);
}

/// `own` is false if a Workload object or a PodGroup of KAI stands for the gang.
void Linker::add_members(const GangDraft& gang, bool own) {
  Linked& linked = linked_[gang.workload];
  std::map<const GroupDraft*, std::shared_ptr<const core::LeafPlace>> places;
  if (linked.marks.managed && !linked.of_pods && !gang.members.empty()) {
    for (auto& [leaf, place] : leaf_places(gang))
      places.emplace(leaf, std::make_shared<core::LeafPlace>(std::move(place)));
  }
  for (const GangMember& each : gang.members) {
    members_[position(*each.pod)] = {gang.workload, own && each.leaf != nullptr};
    if ((each.pod->managed || linked.marks.managed) && each.leaf != nullptr) {
      Member& member = members_[position(*each.pod)];
      std::tie(member.pod_set, member.rank) = seat_of(*gang.shape, each, linked.workload);
      member.place = places[each.leaf];
    }
    const bool counts = own && (linked.of_pods || gang.subject->kind == "Pod");
    if (counts && each.pod->header.role == Role::kRequest) linked.role = Role::kRequest;
  }
}

/// Position in linked_ of the workload of a pod.
std::optional<std::size_t> Linker::workload_of(std::size_t pod) const {
  if (const auto group = pod_groups_.group_of(pod)) return group_positions_[*group];
  const PodObject& own = context_.pods[pod];
  const auto unless_kueues = [&](std::optional<std::size_t> at) {
    return at && own.managed && linked_[*at].is_of_running_kueue() ? std::nullopt : at;
  };
  if (const auto named = unless_kueues(workloads_.of_pod(own.header))) return named;
  return members_[pod].of ? members_[pod].of
                          : unless_kueues(workloads_.at_or_above(owners_.node_of(own)));
}

void Linker::add_managed_pod(std::size_t at, std::size_t owner) {
  const PodObject& pod = context_.pods[at];
  Linked& linked = linked_[owner];
  managed_.emplace_back(at, owner);
  linked.marks.managed = true;
  linked.prepaid =
      linked.prepaid || pod.header.annotation(annotation::kClusterQueue) == core::kPrepaidQueue;
  // The API server has stored the value of the class in the pod, where it outlasts the class.
  const bool lacks_class = linked.marks.lacks_priority_class && linked.workload.pod_priority_class;
  if (lacks_class && pod.asked && pod.priority_class == linked.workload.priority_class)
    linked.workload.priority = pod.asked->spec.priority.value_or(linked.workload.priority);
  if (pod.header.deleted) return;
  take_refusal(pod.header, linked.workload);
  if (pod.has_other_gate() && linked.workload.held_by.empty())
    linked.workload.held_by = "scheduling gate " + joined(pod.gates) + " of pod " + pod.header.name;
}

void Linker::add_pod(std::size_t at) {
  PodObject& pod = context_.pods[at];
  const bool asked = pod.header.role == Role::kRequest;
  const bool owned = owners_.trees().parent(owners_.node_of(pod)) != OwnerForest::kNone;
  if (pod.ended) {
    if (asked && !owned && !workload_of(at)) {
      ended_pods_.insert(pod.header.namespace_name + "/" + pod.header.name);
    }
    return;
  }
  const std::optional<std::size_t> owner = workload_of(at);
  if (owner && pod.managed) add_managed_pod(at, *owner);
  if (pod.record.node.empty()) {
    if (!owner) unplaced_.add(pod, owned, pod_groups_.knows(pod.header));
    return;
  }
  std::string kai_queue = kai_queue_of(pod.header);
  pod_owners_.push_back(owner);
  if (owner) {
    Linked& linked = linked_[*owner];
    linked.released = linked.released || !pod.header.deleted;
    if (linked.marks.managed && !pod.managed) managed_.emplace_back(at, *owner);
    // A pod that is going away is no member any more: no admission stands for it. A slot does.
    const bool member =
        (pod.managed || !pod.header.deleted) && (pod_groups_.in_leaf(at) || members_[at].in_leaf);
    if (linked.of_pods && linked.workload.gang.is_tree() && !member) pod_owners_.back().reset();
    kai_queue = linked.workload.queue_is_kai ? linked.workload.queue : std::string();
    unsized_.runs(*owner, linked.workload, pod.record.request);
    // If a job has no Workload object, only its bound pods show that it runs.
    linked.running = linked.running || (!linked.from_object && !linked.of_pods);
  } else {
    if (!owned) pod.record.owner = topology::AskedText(absent_owner(pod.header));
    if (asked) {
      running_pods_.insert(pod.header.namespace_name + "/" + pod.header.name + " on " +
                           pod.record.node.str());
    }
  }
  if (!owner || !linked_[*owner].workload.gang.has_exclusive_group())
    read_exclusive_label(pod.header, pod.record);
  pod.record.kai_queue = topology::AskedText(kai_queue);
  const bool has_stand_in = pod.managed || (owner && linked_[*owner].has_domains());
  if (has_stand_in) {
    pod.record.rules.clear();
  } else if (!is_of_node(pod.header)) {
    pod.record.labels =
        labels_of_bound_pod(pod.header, owner ? &linked_[*owner].workload : nullptr);
  } else if (!context_.expects_pods) {
    const std::string labels = packed_labels(pod.header.labels);
    pod.record.labels.of_pods = labels_of_daemons_.try_emplace(labels, labels).first->second;
  }
  bound_.push_back(keep_ == Keep::kNothing ? std::move(pod.record) : pod.record);
}

/// Names workloads in byte order of namespace, kind, name and apiVersion. So the same workload gets
/// a hash in its name, whatever the order of the input.
void Linker::name_all() {
  NameBook names;
  std::vector<Linked*> unnamed;
  for (Linked& linked : linked_) {
    if (linked.from_object) {
      names.take(linked.workload.namespace_name, linked.workload.name);
    } else {
      unnamed.push_back(&linked);
    }
  }
  std::stable_sort(unnamed.begin(), unnamed.end(), [](const Linked* a, const Linked* b) {
    const core::Origin &x = a->workload.origin, &y = b->workload.origin;
    return std::tie(a->workload.namespace_name, x.kind, x.name, x.api_version, x.replica) <
           std::tie(b->workload.namespace_name, y.kind, y.name, y.api_version, y.replica);
  });
  for (Linked* linked : unnamed) names.name(linked->workload);
}

void Linker::name_pods() {
  for (std::size_t i = 0; i < bound_.size(); ++i) {
    if (pod_owners_[i]) bound_[i].workload = linked_[*pod_owners_[i]].workload.key();
    context_.inventory.pods.push_back(std::move(bound_[i]));
  }
  context_.inventory.pods.sort();
}

/// A new object of -f without a creation time was made now: it is the newest of the run. Its time
/// is just behind the latest that is known, since no clock is looked at here.
std::int64_t Linker::time_of_new_objects() const {
  std::int64_t latest = INT64_MIN;
  for (const Linked& linked : linked_) latest = std::max(latest, linked.workload.created);
  return latest == INT64_MIN ? INT64_MIN : topology::saturating_add(latest, 1);
}

LinkedWorkloads Linker::store() {
  std::vector<Linked*> sorted;
  for (Linked& linked : linked_) sorted.push_back(&linked);
  std::stable_sort(sorted.begin(), sorted.end(), [](const Linked* a, const Linked* b) {
    return std::tie(a->workload.namespace_name, a->workload.name) <
           std::tie(b->workload.namespace_name, b->workload.name);
  });
  context_.inventory.workloads.reserve(sorted.size());
  const std::int64_t now = time_of_new_objects();
  LinkedWorkloads result;
  // A pod without a node is told as a workload; these would be dropped without a word.
  if (!running_pods_.empty()) {
    result.notes.push_back(counted(static_cast<std::int64_t>(running_pods_.size()),
                                   "pod of -f runs", "pods of -f run") +
                           " already: " + shown_names(running_pods_));
  }
  if (!ended_pods_.empty()) {
    result.notes.push_back(
        counted(static_cast<std::int64_t>(ended_pods_.size()), "pod of -f has", "pods of -f have") +
        " ended: " + shown_names(ended_pods_));
  }
  if (!ended_.empty()) {
    result.notes.push_back(
        counted(static_cast<std::int64_t>(ended_.size()), "workload is", "workloads are") +
        " admitted though the job is finished, and holds nothing: " + shown_names(ended_));
  }
  for (Linked* each : sorted) {
    Linked& linked = *each;
    linked.position = context_.inventory.workloads.size();
    core::Workload& workload = linked.workload;
    settle_prepayment(linked);
    if (expected_.has_finished(*linked.header)) workload.status.finished = true;
    const bool held = workload.status.quota_reserved || workload.status.admission.has_value();
    // Only where no pod is known does a job's count of active pods show that it runs.
    const bool active = linked.marks.active && expected_.given_pods == 0 && !context_.has_some_pods;
    linked.running = linked.marks.managed ? linked.released : linked.running || active;
    linked.marks.managed = linked.marks.managed && !linked.left_alone;
    result.marks.push_back(linked.marks);
    const bool waits = !held && !workload.status.finished && !linked.running;
    const bool asked = linked.role == Role::kRequest;
    if (waits || asked) {
      auto& list = !waits ? result.settled_request : asked ? result.to_place : result.waiting_state;
      list.push_back(linked.position);
    }
    // The header's role: a Workload of -C stays the earliest, though its job came with -f.
    if (waits && linked.header->deleted && workload.held_by.empty()) {
      workload.held_by = "its deletion (metadata.deletionTimestamp)";
    }
    settle_missing_priority_class(linked, waits);
    if (waits && !linked.prepaid && workload.invalid.empty())
      workload.invalid = std::move(linked.unmet_levels);
    const bool is_new = linked.header->role == Role::kRequest && workload.created == INT64_MIN;
    if (waits && is_new) workload.created = now;
    context_.inventory.workloads.push_back(std::move(linked.workload));
  }
  return result;
}

void Linker::keep_grouping(Grouping& grouping) {
  for (GangDraft& gang : grouping.gangs) gang.workload = linked_[gang.workload].position;
  for (std::size_t i = 0; i < context_.pods.size(); ++i) {
    const std::optional<std::size_t> owner = workload_of(i);
    grouping.workload_of_pod.push_back(owner ? linked_[*owner].position : Grouping::kNone);
  }
  std::vector<std::size_t> objects;
  for (std::size_t i = 0; i < context_.workload_objects.size(); ++i)
    objects.push_back(linked_[i].position);
  for (const std::size_t at : group_positions_) objects.push_back(linked_[at].position);
  if (keep_ >= Keep::kEverything) add_object_gangs(context_, objects, grouping);
  grouping.jobs.swap(context_.jobs);
  grouping.pods.swap(context_.pods);
  grouping.pod_groups.swap(context_.pod_groups);
  grouping.references = context_.references;
}

LinkedWorkloads Linker::link(const config::KindSettings& settings) {
  // A managed gang is read alike however many of its pods have been released.
  std::vector<std::pair<PodObject*, topology::AskedText>> released;
  for (PodObject& pod : context_.pods) {
    pod.released = pod.managed && !pod.record.node.empty();
    if (pod.managed) released.emplace_back(&pod, std::exchange(pod.record.node, {}));
  }
  auto grouping = std::make_shared<Grouping>();
  group_objects(context_, owners_, settings, keep_, *grouping);
  linked_.reserve(context_.workload_objects.size() + context_.pod_groups.size() +
                  grouping->gangs.size());
  add_workload_objects(settings);
  add_pod_groups(settings);
  for (GangDraft& gang : grouping->gangs) {
    add_gang(gang, settings);
    if (keep_ == Keep::kNothing) gang.shape.reset();
  }
  for (auto& [pod, node] : released) pod->record.node = std::move(node);
  for (std::size_t i = 0; i < context_.pods.size(); ++i) add_pod(i);
  unsized_.settle([&](std::size_t owner) -> core::Workload& { return linked_[owner].workload; });
  unplaced_.report(context_);
  name_all();
  name_pods();
  LinkedWorkloads result = store();
  result.has_pods = expected_.given_pods > 0;
  warn_of_exclusive_neighbours(context_, result.to_place);
  for (const auto& [at, owner] : managed_) {
    const ObjectHeader& pod = context_.pods[at].header;
    const Member& member = members_[at];
    result.seats.push_back({pod.namespace_name, pod.name, pod.uid,
                            context_.inventory.workloads[linked_[owner].position].key(),
                            member.of ? member.pod_set : std::string(pod.label(kLeafLabel)),
                            member.rank, nullptr, member.place});
    const PodObject& own = context_.pods[at];
    result.seated.push_back({linked_[owner].position, own.managed ? own.asked : nullptr, own.in_use,
                             pod.deleted, linked_[owner].of_pods, own.needs});
  }
  if (keep_ != Keep::kNothing) keep_grouping(*(result.grouping = grouping));
  context_.jobs.clear();
  context_.workload_objects.clear();
  context_.pods.clear();
  context_.pod_groups.clear();
  return result;
}

}  // namespace

LinkedWorkloads link_objects(ReadContext& context, Priorities& priorities,
                             const config::KindSettings& settings, Keep keep) {
  return Linker(context, priorities, keep, add_expected_members(context, settings)).link(settings);
}

}  // namespace tessera::ingest
