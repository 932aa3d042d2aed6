// SPDX-License-Identifier: Apache-2.0
// Volcano's Job, with a role for each task and a segment for each partition, and its PodGroup.
#include <algorithm>
#include <map>
#include <set>

#include "ingest/drafts/shapes.h"
#include "ingest/drafts/volcano_requests.h"
#include "ingest/fields/field_text.h"
#include "ingest/fields/fields.h"

namespace tessera::ingest {
namespace {

constexpr const char* kTaskLabel = "volcano.sh/task-spec";

SharedTopology network_topology(Reading& in, const Cursor& of) {
  const Cursor asked = of.map("networkTopology");
  if (!asked) return nullptr;
  Cursor level = asked["highestTierName"];
  const std::string label = tier_level(in, asked.count("highestTierAllowed").value_or(1));
  if (!level) {
    level = asked["highestTierAllowed"];
    level.inherited = label;
  } else if (asked["highestTierAllowed"]) {
    level.refuse("Forbidden: may not be set beside highestTierAllowed");
  }
  return tier_constraint(in, level, asked.text("mode", {"hard", "soft"}) == "soft");
}

void add_partitions(Reading& in, const Cursor& policy, GroupDraft& task) {
  const std::int64_t parts = policy.count("totalPartitions").value_or(0),
                     size = policy.count("partitionSize").value_or(0);
  if (size == 0 || parts * size != task.count) {
    return policy["partitionSize"].invalid("times totalPartitions must be the " +
                                           std::to_string(task.count) + " replicas of the task");
  }
  if (const auto least = policy.count("minPartitions"); least > 0)
    task.min_pods = checked_minimum(policy["minPartitions"], *least, parts) * size;
  cut_leaf(task, size, task.name + "-", policy["totalPartitions"]);
  mark_segments(task, size, network_topology(in, policy));
}

void add_volcano_gang(Reading& in, const Cursor& spec, GangShape shape) {
  shape.root.topology = network_topology(in, spec);
  GangDraft& gang = in.add_gang(finish_shape(in, std::move(shape)), in.pods);
  gang.priority_class = spec.text("priorityClassName");
  if (!in.kai()) gang.queue = spec.text("queue");
}

void read_volcano_job(Reading& in) {
  const Cursor spec = in.root.map("spec");
  GangShape shape;
  shape.role_label = kTaskLabel;
  shape.last_role_takes_rest = spec.value["tasks"].size() == 1;
  std::set<std::string> names;
  std::int64_t all = 0;
  for (const Cursor& task : spec.list("tasks")) {
    std::string name = task.text("name");
    if (name.empty()) name = "default" + std::to_string(shape.roles.size());
    if (!names.insert(name).second)
      task["name"].refuse("Duplicate value: " + ingest::in_quotes(name));
    PodRole& role = add_role(in, shape, name, task.count("replicas").value_or(0),
                             template_parts(in, task.map("template")));
    set_index(role, "volcano.sh/task-index");
    GroupDraft& leaf = add_leaf(shape);
    leaf.min_pods = checked_minimum(task["minAvailable"],
                                    task.count("minAvailable").value_or(leaf.count), leaf.count);
    if (const Cursor policy = task.map("partitionPolicy"); policy && all <= kMostPodsOfTrees) {
      add_partitions(in, policy, leaf);
      role.needs = PodRole::Needs::kIndex;
    } else if (policy) {
      policy.refuse("Too many: the job has more than " + std::to_string(kMostPodsOfTrees) +
                    " pods");
    }
    all += role.pods.count;
  }
  if (shape.roles.empty()) spec["tasks"].invalid("needs a task");
  const std::int64_t of_tasks = least_pods(shape.root),
                     least = checked_minimum(spec["minAvailable"],
                                             spec.count("minAvailable").value_or(0), all);
  if (least > 0 && least != of_tasks) shape.root.min_pods = least;
  // Below the sum of the tasks, Volcano counts the minimum of the job alone.
  for (GroupDraft& task : shape.root.children) {
    if (least > 0 && least < of_tasks) task.min_pods = 0;
  }
  add_volcano_gang(in, spec, std::move(shape));
  if (in.pods.empty() && in.is_scheduled())
    in.gangs.back().held_by =
        "Volcano, which creates its pods only after its own scheduler has enqueued the PodGroup";
}

GroupDraft leaf_of_pods(GangShape& shape, const std::string& name, const PodList& pods,
                        std::int64_t least) {
  PodRole& role = add_given_role(shape, name);
  for (const PodObject* pod : pods) role.pods.pods.push_back(pod->header.name);
  std::sort(role.pods.pods.begin(), role.pods.pods.end());
  GroupDraft leaf = leaf_of(shape, shape.roles.size() - 1);
  leaf.min_pods = least;
  return leaf;
}

bool selects_pod(const topology::LabelSelector& selector, const ObjectHeader& pod) {
  return std::all_of(
      selector.requirements.begin(), selector.requirements.end(),
      [&](const topology::LabelRequirement& each) {
        const auto equal = [&](const topology::AskedText& value) {
          return value.view() == pod.label(each.key.view());
        };
        const bool has =
            pod.labels.contains(each.key.view()) &&
            (each.values.empty() || std::any_of(each.values.begin(), each.values.end(), equal));
        return has == (each.op == topology::LabelOperator::kIn ||
                       each.op == topology::LabelOperator::kExists);
      });
}

/// Takes the pods that the policy selects: a leaf for each value of its labels.
void add_sub_groups(Reading& in, const Cursor& policy, PodList& pods, GangShape& shape) {
  const auto selector =
      read_label_selector(in.context, *in.header, policy.value, "labelSelector", policy.path);
  const std::vector<Cursor> keys = policy.list("matchLabelKeys");
  GroupDraft& group = shape.root.children.emplace_back();
  group.name = policy.text("name");
  group.min_children = policy.count("minSubGroups").value_or(0);
  std::map<std::string, PodList> parts;
  std::erase_if(pods, [&](const PodObject* pod) {
    if (selector && !selects_pod(*selector, pod->header)) return false;
    std::string name = group.name;
    for (const Cursor& key : keys) {
      if (!pod->header.labels.contains(key.scalar())) return false;
      name.append("-").append(pod->header.label(key.scalar()));
    }
    parts[name].push_back(pod);
    return true;
  });
  const std::int64_t size = policy.count("subGroupSize").value_or(1);
  for (const auto& [name, members] : parts)
    group.children.push_back(leaf_of_pods(shape, name, members, size));
  mark_segments(group, size, network_topology(in, policy));
  if (parts.empty())
    group = leaf_of_pods(shape, group.name, {},
                         std::min<std::int64_t>(INT32_MAX, *group.min_children * size));
}

void read_volcano_pod_group(Reading& in) {
  const Cursor spec = in.root.map("spec"), tasks = spec.map("minTaskMember");
  GangShape shape;
  PodList rest = in.pods;
  for (const Cursor& policy : spec.list("subGroupPolicy")) add_sub_groups(in, policy, rest, shape);
  const auto task_of = [](const PodObject* pod) {
    return pod->header.labels.contains(kTaskLabel) ? pod->header.label(kTaskLabel)
                                                   : pod->header.annotation(kTaskLabel);
  };
  if (!in.context.few_enough(*in.header, tasks.value, "minTaskMember", spec.path)) return;
  for (reader::Value task = tasks.value.first(); task; task = task.next()) {
    const auto of_task = [&](const PodObject* pod) { return task_of(pod) == task.key(); };
    const auto others = std::stable_partition(rest.begin(), rest.end(), of_task);
    if (others - rest.begin() < std::count_if(in.pods.begin(), in.pods.end(), of_task)) {
      in.not_honoured.push_back(tasks[task.key()].path + " beside a subGroupPolicy");
      continue;
    }
    shape.root.children.push_back(leaf_of_pods(shape, std::string(task.key()),
                                               {rest.begin(), others},
                                               tasks.count(task.key()).value_or(0)));
    rest.erase(rest.begin(), others);
  }
  if (shape.roles.empty()) {
    shape.root = leaf_of_pods(shape, "", rest, 0);
  } else if (!rest.empty()) {
    shape.root.children.push_back(leaf_of_pods(shape, "others", rest, 0));
  }
  shape.root.min_pods = spec.count("minMember").value_or(0);
  const Cursor apart = spec["topologyAffinity"]["podGroupAntiAffinity"];
  if (apart["required"].value.size() > 0)
    apart["required"].refuse(
        "Forbidden: anti-affinity between PodGroups is not supported: give the pods a required "
        "podAntiAffinity instead");
  if (apart["preferred"].value.size() > 0) in.not_honoured.push_back(apart["preferred"].path);
  if (spec["minResources"]) in.not_honoured.emplace_back("spec.minResources");
  add_volcano_gang(in, spec, std::move(shape));
}

JobProgress volcano_progress(reader::Value status) {
  const std::string_view phase = status["state"]["phase"].text();
  const bool failed = phase == "Failed" || phase == "Terminated" || phase == "Aborted";
  return {
      .running = phase == "Running", .finished = failed || phase == "Completed", .failed = failed};
}

std::string_view volcano_group_of(const ObjectHeader& below) {
  if (below.kind != "Pod") return {};
  const std::string_view name = below.annotation("scheduling.k8s.io/group-name");
  return name.empty() ? below.annotation("scheduling.volcano.sh/group-name") : name;
}

}  // namespace

void register_volcano(WorkloadKinds& kinds) {
  kinds.push_back({.group = "batch.volcano.sh",
                   .kind = "Job",
                   .versions = {"v1alpha1"},
                   .fields = R"(@object status *spec{
        -maxRetry minAvailable -minSuccess networkTopology{highestTierAllowed highestTierName mode}
        -plugins -policies priorityClassName queue -runningEstimate schedulerName
        tasks[
          -dependsOn -maxRetry minAvailable name -policies replicas +template{@podTemplate}
          -topologyPolicy
          partitionPolicy{
            minPartitions networkTopology{highestTierAllowed highestTierName mode} partitionSize
            totalPartitions}]
        -ttlSecondsAfterFinished -volumes})",
                   .read = read_volcano_job,
                   .progress = volcano_progress,
                   .status_keys = {"state"}});
  kinds.push_back({.group = "scheduling.volcano.sh",
                   .kind = "PodGroup",
                   .versions = {"v1beta1"},
                   .fields = R"(@object status *spec{
        minMember !minResources minTaskMember
        networkTopology{highestTierAllowed highestTierName mode} priorityClassName queue
        subGroupPolicy[
          labelSelector{@selector} matchLabelKeys minSubGroups name
          networkTopology{highestTierAllowed highestTierName mode} subGroupSize]
        topologyAffinity{podGroupAntiAffinity{!preferred required}}})",
                   .owns = Owns::kMembers,
                   .read = read_volcano_pod_group,
                   .named_by = volcano_group_of});
}

}  // namespace tessera::ingest
