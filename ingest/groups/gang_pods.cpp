// SPDX-License-Identifier: Apache-2.0
#include "ingest/groups/gang_pods.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/field_text.h"
#include "ingest/objects/gang_labels.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/not_honoured.h"
#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

constexpr const char* kTaskPriority = "kai.scheduler/task-priority";
constexpr const char* kNameOfFlatGang = "default";  // as KAI calls the only leaf

/// Where a pod stands in its leaf. A pod with a task priority comes before pods without one.
struct PodRank {
  bool without_priority = true;
  std::int64_t below = 0;  // the highest priority first
  std::int64_t created = INT64_MIN;
  std::string_view name;

  friend bool operator<(const PodRank& a, const PodRank& b) {
    return std::tie(a.without_priority, a.below, a.created, a.name) <
           std::tie(b.without_priority, b.below, b.created, b.name);
  }
};

PodRank rank_of(ReadContext& context, const ObjectHeader& header) {
  PodRank rank{true, 0, header.created, header.name};
  const auto label = header.labels.find(kTaskPriority);
  if (label == header.labels.end()) return rank;
  const std::optional<std::int64_t> priority = topology::parse_integer(label->second);
  if (priority && *priority >= INT32_MIN && *priority <= INT32_MAX) {
    rank.without_priority = false;
    rank.below = -*priority;
  } else {
    context.warning(header, {}, member("metadata.labels", kTaskPriority),
                    in_quotes(label->second) + " is no number of 32 bits and does not count");
  }
  return rank;
}

/// Names of pod sets: that of the leaf, and numbers for further sizes.
class PodSetNames {
 public:
  explicit PodSetNames(const std::vector<solver::GangGroup>& groups) {
    for (const solver::GangGroup& group : groups) taken_.insert(group.name);
  }

  std::string name(const std::string& leaf, std::size_t earlier) {
    const std::string& base = leaf.empty() ? flat_ : leaf;
    if (earlier == 0) return base;
    for (std::size_t number = earlier + 1;; ++number) {
      std::string name = base + "-" + std::to_string(number);
      if (taken_.insert(name).second) return name;
    }
  }

 private:
  const std::string flat_ = kNameOfFlatGang;
  std::set<std::string> taken_;
};

/// Adds pods, in the order in which they come, to the pod sets of one leaf.
class LeafFiller {
 public:
  LeafFiller(core::Workload& workload, PodSetNames& names, std::uint32_t leaf)
      : workload_(workload),
        names_(names),
        number_(leaf),
        leaf_(workload.gang.groups[leaf].name),
        first_(workload.gang.pod_sets.size()) {}

  void add(const PodObject& pod) {
    const PodSpecReading& own = pod.asked->spec;
    const solver::PodSet& single = pod.asked->pod_set;
    tell_not_honoured(own, single.topology);
    note_grace(own.grace_seconds, workload_);
    if (!single.filter.preferred.empty())
      add_not_honoured(workload_, "preferred node affinity on pods of a PodGroup");
    std::vector<solver::PodSet>& pod_sets = workload_.gang.pod_sets;
    const auto [at, is_new] =
        by_size_.try_emplace({own.resources, single.filter.key()}, pod_sets.size());
    if (is_new) {
      solver::PodSet made;
      made.name = names_.name(leaf_, pod_sets.size() - first_);
      made.request = single.request;
      made.filter = single.filter;
      add_role_labels(made.name, topology::AskedText(packed_labels(pod.header.labels)), workload_);
      pod_sets.push_back(std::move(made));
      workload_.templates.push_back(own.resources);
      workload_.quota_requests.push_back(single.request);
    }
    solver::PodSet& pod_set = pod_sets[at->second];
    ++pod_set.count;
    pod_set.pods.push_back(pod.header.name);
  }

 private:
  bool is_asked_by_groups(const solver::TopologyRequest& topology) const {
    if ((!topology.required && !topology.preferred) || !topology.layers.empty()) return false;
    const std::vector<solver::GangGroup>& groups = workload_.gang.groups;
    std::uint32_t at = number_;
    const auto has_level = [&](const solver::GroupTopology& own) {
      return topology.required ? own.required == topology.required
                               : own.preferred == topology.preferred;
    };
    while (at != 0 && !has_level(groups[at].topology)) at = groups[at].parent;
    return has_level(groups[at].topology);
  }

  void tell_not_honoured(const PodSpecReading& own, const solver::TopologyRequest& topology) {
    for (const std::string& phrase : own.not_honoured) {
      if (!is_said_by_group(phrase)) add_not_honoured(workload_, phrase);
    }
    if (topology.explicit_request() && !is_asked_by_groups(topology)) {
      add_not_honoured(workload_, "topology annotations of Kueue on pods of a PodGroup");
    }
  }

  core::Workload& workload_;
  PodSetNames& names_;
  const std::uint32_t number_;
  const std::string leaf_;
  const std::size_t first_;
  std::map<std::pair<std::uint32_t, std::string>, std::size_t> by_size_;  // position of the pod set
};

void fill_leaves(ReadContext& context, const std::vector<GangPod>& pods, core::Workload& workload) {
  std::vector<PodRank> ranks;
  ranks.reserve(pods.size());
  for (const GangPod& each : pods) ranks.push_back(rank_of(context, each.pod->header));
  std::vector<std::size_t> order(pods.size());
  for (std::size_t i = 0; i < order.size(); ++i) order[i] = i;
  std::sort(order.begin(), order.end(), [&](std::size_t a, std::size_t b) {
    if (pods[a].leaf != pods[b].leaf) return pods[a].leaf < pods[b].leaf;
    return ranks[a] < ranks[b];
  });
  std::vector<solver::GangGroup>& groups = workload.gang.groups;
  PodSetNames names(groups);
  std::size_t next = 0;
  for (std::uint32_t i = 0; i < groups.size(); ++i) {
    groups[i].pods_begin = static_cast<std::uint32_t>(workload.gang.pod_sets.size());
    LeafFiller filler(workload, names, i);
    for (; next < order.size() && pods[order[next]].leaf == i; ++next) {
      const PodObject& pod = *pods[order[next]].pod;
      if (workload.queue.empty()) {
        workload.queue = kai_queue_of(pod.header);
        workload.queue_is_kai = !workload.queue.empty();
      }
      if (pod.record.node.empty()) {
        filler.add(pod);
      } else {
        groups[i].running.push_back(pod.record.node.str());
      }
    }
    groups[i].pods_end = static_cast<std::uint32_t>(workload.gang.pod_sets.size());
  }
}

bool asks_kai_for_level(const ObjectHeader& object) {
  return std::any_of(object.annotations.begin(), object.annotations.end(), [](const auto& each) {
    return each.first.starts_with("kai.scheduler/") && each.first.ends_with("-placement");
  });
}

/// A controller that makes a PodGroup has put these annotations into its spec, but a user has not.
void note_unread_levels(const ObjectHeader& group, const std::vector<GangPod>& pods,
                        core::Workload& workload) {
  if (!group.kind.ends_with("PodGroup") || !group.owners.empty() || group.group.empty()) return;
  const bool is_kais = group.group == "scheduling.run.ai";
  if (is_topology_annotated(group.annotations) || (is_kais && asks_kai_for_level(group)))
    add_not_honoured(workload, "topology annotations on a PodGroup");
  const auto asks = [](const GangPod& each) { return asks_kai_for_level(each.pod->header); };
  if (std::any_of(pods.begin(), pods.end(), asks))
    add_not_honoured(workload, "topology annotations of KAI on pods of a PodGroup");
}

}  // namespace

bool add_gang_pods(ReadContext& context, const ObjectHeader& group, std::vector<GangPod> pods,
                   core::Workload& workload) {
  note_unread_levels(group, pods, workload);
  std::int64_t held = 0, waiting = 0;
  std::erase_if(pods, [&](const GangPod& each) {
    const bool bound = !each.pod->record.node.empty();
    // A bound pod that is being deleted uses its node, but counts for no minimum.
    const bool out = each.pod->header.deleted || (!bound && each.pod->has_other_gate());
    if (!bound) ++(out ? held : waiting);
    return out;
  });
  if (static_cast<std::size_t>(waiting) > kMostPodsOfGang) {
    workload.invalid.push_back({ErrorCode::kLimit,
                                "Invalid value: " + std::to_string(waiting) +
                                    " pods wait; at most " + std::to_string(kMostPodsOfGang) +
                                    " are placed as one gang",
                                context.where(group, {}, "")});
  }
  fill_leaves(context, pods, workload);
  if (waiting > 0 && held > 0) {
    context.warning(group, {}, "",
                    counted(held, "pod of it has scheduling gates or is being deleted and is",
                            "pods of it have scheduling gates or are being deleted and are") +
                        " not placed");
  } else if (held > 0) {
    workload.held_by = "scheduling gates or the deletion of " + counted(held, "pod", "pods");
  }
  return waiting == 0 && workload.held_by.empty();
}

}  // namespace tessera::ingest
