// SPDX-License-Identifier: Apache-2.0
#include "ingest/groups/draft_workload.h"

#include <algorithm>
#include <map>
#include <memory>

#include "config/duration.h"
#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/constraints.h"
#include "ingest/drafts/shapes.h"
#include "ingest/groups/gang_pods.h"
#include "ingest/groups/group_levels.h"
#include "ingest/groups/kai_terms.h"
#include "ingest/kinds/registry.h"
#include "ingest/objects/gang_labels.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/not_honoured.h"
#include "model/packed_labels.h"

namespace tessera::ingest {
namespace {

/// Adds the label by which the controller tells the role, or the index of its first pod.
topology::AskedText labels_of(const GangShape& shape, const PodRole& role,
                              const solver::PodSet& pods) {
  std::string labels = role.labels;
  const std::optional<solver::IndexRule>& index = role.pods.index;
  if (!role.label.empty() && (!index || index->label != shape.role_label))
    core::add_label(shape.role_label, role.label, labels);
  if (index && !pods.unit.empty())
    core::add_label(index->label, std::to_string(index->offset), labels);
  return topology::AskedText(labels);
}

/// `replica` is that of the groups above.
void find_replicas(const GangShape& shape, const GroupDraft& group, std::string_view replica,
                   std::map<std::string_view, std::size_t>& known, core::Workload& workload) {
  if (!group.replica.empty()) replica = group.replica;
  for (const GroupDraft& child : group.children)
    find_replicas(shape, child, replica, known, workload);
  if (!group.is_leaf() || (replica.empty() && group.replica_size == 0)) return;
  const std::string& role = shape.roles[group.role].pods.name;
  const std::string name = !workload.gang.is_tree() ? dns_label(role)
                           : group.name.empty()     ? role
                                                    : group.name;
  const std::size_t at = replica.empty()
                             ? workload.replicas.size()
                             : known.try_emplace(replica, workload.replicas.size()).first->second;
  if (at == workload.replicas.size()) workload.replicas.push_back({{}, group.replica_size});
  workload.replicas[at].pod_sets.push_back(name);
}

void take_sibling_rules(const ReadContext& context, const GangDraft& gang,
                        core::Workload& workload) {
  for (core::SiblingRule rule : gang.sibling_rules) {
    const topology::TopologySpec* own = own_topology(context.inventory, workload);
    const std::optional<int> level =
        own == nullptr ? std::nullopt : own->find_level(rule.level.view());
    if (level) rule.level = own->levels[static_cast<std::size_t>(*level)].label;
    if (own != nullptr && !own->host_level()) {
      add_not_honoured(workload, kSetConstraintPhrase);
    } else {
      workload.sibling_rules.push_back(std::move(rule));
    }
  }
}

void append_pod_set(solver::PodSet pods, const GangShape& shape, const PodRole& role,
                    core::Workload& workload) {
  add_role_labels(pods.name, labels_of(shape, role, pods), workload);
  note_grace(role.grace_seconds, workload);
  workload.templates.push_back(role.resources);
  workload.quota_requests.push_back(pods.request);
  workload.gang.pod_sets.push_back(std::move(pods));
}

void add_flat_pod_sets(const GangShape& shape, core::Workload& workload) {
  for (const PodRole& role : shape.roles) {
    solver::PodSet pods = role.pods;
    if (role.given) pods.pods.clear();
    pods.name = dns_label(pods.name);
    // In a group the offset follows from the counts.
    if (pods.index && !pods.unit.empty())
      pods.index->offset = parse_go_int32(role.kueue.offset).value_or(0);
    append_pod_set(std::move(pods), shape, role, workload);
  }
}

/// The finest level above the host.
std::optional<topology::Symbol> near_level(const topology::TopologySpec& of) {
  const std::size_t above = of.levels.size() - (of.host_level() ? 1 : 0);
  return above == 0 ? std::nullopt : std::optional(of.levels[above - 1].label);
}

class TreeWriter {
 public:
  TreeWriter(ReadContext& context, const GangDraft& gang, DraftedWorkload& out)
      : context_(context), gang_(gang), out_(out), groups_(out.workload.gang.groups) {}

  void write() {
    add(gang_.shape->root, 0);
    if (const topology::TopologySpec* own = own_topology(context_.inventory, out_.workload)) {
      for (const std::uint32_t g : near_) groups_[g].topology.preferred = near_level(*own);
      for (solver::GangGroup& group : groups_) {
        if (group.topology.topology.empty() && context_.inventory.topologies.size() > 1)
          group.topology.topology = own->name;
      }
    }
    resolve_group_levels(context_, *gang_.header, levels_, out_.workload);
    if (!out_.of_pods) return;
    std::vector<GangPod> pods;
    for (const GangMember& each : gang_.members) {
      if (each.leaf != nullptr) pods.push_back({each.pod, numbers_.at(each.leaf)});
    }
    if (pods.empty()) out_.workload.held_by = kWithoutPods;
    out_.settled = add_gang_pods(context_, *gang_.header, std::move(pods), out_.workload);
  }

 private:
  void add(const GroupDraft& draft, std::uint32_t parent) {
    const auto self = static_cast<std::uint32_t>(groups_.size());
    solver::GangGroup& group = groups_.emplace_back();
    group.name = draft.name;
    group.parent = parent;
    group.min_pods = draft.min_pods;
    group.min_children = draft.children_needed();
    group.exclusive = draft.exclusive;
    if (draft.topology) group.topology = draft.topology->asked;
    if (draft.prefers_near && !draft.topology) near_.push_back(self);
    group.pods_begin = group.pods_end =
        static_cast<std::uint32_t>(out_.workload.gang.pod_sets.size());
    if (out_.of_pods) {
      numbers_.emplace(&draft, self);
    } else if (draft.is_leaf() && draft.count > 0) {
      add_pods(draft, group);
    }
    if (!context_.inventory.topologies.empty()) {
      levels_.places.push_back(draft.topology ? draft.topology->places : TopologyPlaces());
      for (const GroupWord word : {GroupWord::kExclusive, GroupWord::kBalance}) {
        if (group.exclusive.level || group.balance)
          levels_.annotated[{self, word}] =
              context_.where(*gang_.header, {}, "metadata.annotations");
      }
    }
    for (const GroupDraft& child : draft.children) add(child, self);
    groups_[self].end = static_cast<std::uint32_t>(groups_.size());
  }

  void add_pods(const GroupDraft& leaf, solver::GangGroup& group) {
    const PodRole& role = gang_.shape->roles[leaf.role];
    const solver::TopologyRequest& asked = role.pods.topology;
    solver::PodSet pods;
    pods.name = leaf.name.empty() ? role.pods.name : leaf.name;
    pods.count = leaf.count;
    pods.request = role.pods.request;
    pods.filter = role.pods.filter;
    pods.index = leaf_index(role, leaf);
    for (std::int64_t i = 0; i < leaf.count; ++i)
      pods.pods.push_back(name_of_pod(gang_.kind, gang_.origin, role.pods, leaf.first + i));
    for (const solver::SliceLayer& layer : asked.layers) {
      if (layer.size == gang_.shape->root.segment_size) continue;  // the segments have its level
      if (leaf.count == role.pods.count ||
          (leaf.count % layer.size == 0 && leaf.first % layer.size == 0)) {
        pods.topology.layers.push_back(layer);
      } else {
        add_not_honoured(out_.workload, "slices of " + std::to_string(layer.size) +
                                            " pods across groups of " + role.pods.name);
      }
    }
    if (leaf.min_pods == role.pods.count) {
      group.balance = asked.balance;
    } else if (asked.balance) {
      add_not_honoured(out_.workload, "balance of a role that is elastic or cut into groups");
    }
    if (!pods.filter.preferred.empty())
      add_not_honoured(out_.workload, "preferred node affinity in a gang tree");
    append_pod_set(std::move(pods), *gang_.shape, role, out_.workload);
    ++group.pods_end;
  }

  ReadContext& context_;
  const GangDraft& gang_;
  DraftedWorkload& out_;
  std::vector<solver::GangGroup>& groups_;
  WrittenLevels levels_;
  std::vector<std::uint32_t> near_;
  std::map<const GroupDraft*, std::uint32_t> numbers_;
};

/// The queue of Kueue's label, else KAI's, else that of a field of the kind.
void set_queue_and_class(const GangDraft& gang, core::Workload& workload) {
  // KAI's default class must not lift a gang above the others of a queue of Kueue.
  const bool kai = gang.dialect == Dialect::kKai && gang.header->label(kQueueLabel).empty();
  workload.priority_class = kai ? gang.kai.priority_class : gang.priority_class;
  for (const PodRole& role : gang.shape->roles) {
    if (workload.priority_class.empty()) workload.priority_class = role.priority_class;
    if (workload.queue.empty()) workload.queue = role.kai_queue;
  }
  for (const GangMember& each : gang.members) {
    if (workload.priority_class.empty()) workload.priority_class = each.pod->priority_class;
  }
  if (!gang.header->label(kQueueLabel).empty()) return;
  if (kai) workload.queue = gang.kai.queue;
  if (kai && !gang.kai.preemptibility.empty())
    workload.preemptible = gang.kai.preemptibility == "preemptible";
  if (kai) workload.preemption_delay = config::go_duration(gang.kai.preemption_delay);
  workload.is_unmovable = kai && gang.kai.safe_to_disrupt == "false";
  workload.queue_is_kai = !workload.queue.empty();
  if (workload.queue.empty()) workload.queue = gang.queue;
}

/// Kueue gives the default queue to new jobs. So a job that another scheduler runs or will run does
/// not get it.
bool takes_default_queue(const ReadContext& context, const GangDraft& gang) {
  if (!has_default_queue(context.inventory, gang.header->namespace_name)) return false;
  bool runs = gang.progress.running;
  for (const GangMember& each : gang.members) {
    if (!kai_queue_of(each.pod->header).empty()) return false;
    runs = runs || !each.pod->record.node.empty();
  }
  const bool is_left_alone =
      context.expects_pods || gang.header->annotation(annotation::kScheduled) == "false";
  return is_managed(gang) || (!runs && !is_left_alone);
}

GroupDraft draft_of_group(const solver::Gang& gang, std::uint32_t g, GangShape& shape) {
  const solver::GangGroup& group = gang.groups[g];
  GroupDraft draft;
  if (group.end > g + 1) {
    draft.min_children = group.min_children;
  } else if (group.pods_end == group.pods_begin + 1 && group.running.empty()) {
    draft = leaf_of(shape, group.pods_begin);
  } else {
    add_given_role(shape, group.name).counted = group.pods_end > group.pods_begin;
    draft = leaf_of(shape, shape.roles.size() - 1);
    draft.count = std::ssize(group.running);
    for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p)
      draft.count += gang.pod_sets[p].count;
  }
  draft.name = group.name;
  draft.min_pods = group.min_pods;
  draft.exclusive = group.exclusive;
  draft.spread = group.spread;
  draft.max_domains = group.max_domains;
  if (group.topology.required || group.topology.preferred)
    draft.topology = std::make_shared<WrittenTopology>(WrittenTopology{group.topology, {}});
  for (std::uint32_t c = g + 1; c < group.end; c = gang.groups[c].end)
    draft.children.push_back(draft_of_group(gang, c, shape));
  return draft;
}

}  // namespace

DraftedWorkload workload_of_draft(ReadContext& context, GangDraft& gang,
                                  const config::KindSettings& settings) {
  DraftedWorkload out{start_workload(*gang.header)};
  core::Workload& workload = out.workload;
  workload.origin = gang.origin;
  workload.made = workload.created = gang.subject->created;
  workload.not_honoured = gang.not_honoured;
  workload.held_by = gang.held_by;
  workload.base_gang = gang.base_gang;
  workload.keeps_surplus = gang.keeps_surplus;
  workload.status.finished = gang.progress.finished;
  workload.status.failed = gang.progress.failed;
  set_queue_and_class(gang, workload);
  if (workload.queue.empty() && !settings.kai_cluster() && takes_default_queue(context, gang))
    workload.queue = kDefaultName;
  const GangShape& shape = *gang.shape;
  if (!gang.invalid.empty() || (is_flat(shape) && !gang.members_only)) {
    workload.invalid = gang.invalid;
    add_flat_pod_sets(shape, workload);
  } else {
    // Pods that run count towards the minima, and hold the domains of their groups.
    // In a cluster, such pods are adopted into slots instead.
    const bool has_slots = is_managed(gang);
    const auto runs = [&](const GangMember& each) {
      return !has_slots && each.leaf != nullptr && !each.pod->record.node.empty();
    };
    out.of_pods = gang.members_only ||
                  std::any_of(gang.members.begin(), gang.members.end(), runs) ||
                  std::all_of(shape.roles.begin(), shape.roles.end(),
                              [](const PodRole& role) { return role.given; });
    TreeWriter(context, gang, out).write();
    gang.invalid = workload.invalid;
  }
  std::map<std::string_view, std::size_t> replicas;
  find_replicas(shape, shape.root, {}, replicas, workload);
  take_sibling_rules(context, gang, workload);
  if (gang.subject->kind == "Pod") workload.labels.of_job = job_labels(*gang.subject);
  out.settled = out.settled || gang.progress.running || gang.progress.finished;
  return out;
}

SharedShape shape_of_workload(const core::Workload& workload) {
  auto shape = std::make_shared<GangShape>();
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    const std::size_t position = shape->roles.size();
    PodRole& role = shape->roles.emplace_back();
    role.pods = pods;
    role.resources = workload.templates[position];
    role.kueue.index = pods.index;
    if (pods.index && pods.index->offset != 0)
      role.kueue.offset = std::to_string(pods.index->offset);
    add_leaf(*shape);
  }
  if (workload.gang.is_tree()) {
    shape->root = draft_of_group(workload.gang, 0, *shape);
  } else {
    if (shape->roles.size() == 1) make_root_leaf(*shape);
    add_kueue_constraints(*shape, workload.where);
  }
  return shape;
}

bool is_managed(const GangDraft& gang) {
  return gang.header->annotation(annotation::kScheduled) == "true" ||
         std::any_of(gang.members.begin(), gang.members.end(),
                     [](const GangMember& each) { return each.pod->managed && !each.pod->ended; });
}

}  // namespace tessera::ingest
