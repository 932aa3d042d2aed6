// SPDX-License-Identifier: Apache-2.0
// LeaderWorkerSet: a gang for each replica, always of its whole size; subgroups, exclusive domains,
// and the labels and environment of its pods.
#include <algorithm>
#include <map>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/native_groups.h"
#include "ingest/drafts/shapes.h"
#include "ingest/fields/api_names.h"
#include "model/siblings.h"
#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

constexpr const char* kLwsPrefix = "leaderworkerset.sigs.k8s.io/";
constexpr const char* kWorkerIndex = "leaderworkerset.sigs.k8s.io/worker-index";
constexpr const char* kGroupIndex = "leaderworkerset.sigs.k8s.io/group-index";

/// Each pod lists all the others.
constexpr std::int64_t kMostTpuHosts = 4096;

/// Which subgroup a pod is in, by its worker index.
struct Subgroups {
  std::int64_t pods = 1, size = 0;  // size 0: there are none
  bool without_leader = false;

  std::int64_t shift() const { return pods % size == 0 ? 0 : 1; }
  std::int64_t of(std::int64_t worker) const { return worker == 0 ? 0 : (worker - shift()) / size; }
  std::int64_t begin(std::int64_t subgroup) const {
    return subgroup > 0 ? subgroup * size + shift() : without_leader ? 1 : 0;
  }
};

/// `old_size` replaces the size of the template unless it is 0.
Subgroups read_subgroups(const Cursor& group, std::int64_t old_size) {
  const Cursor policy = group.map("subGroupPolicy"), size = policy["subGroupSize"];
  Subgroups read;
  if (group.count("size")) read.pods = group["size"].number(1).value_or(1);
  if (old_size > 0) read.pods = old_size;
  read.without_leader = policy.text(policy["type"] ? "type" : "subGroupPolicyType",
                                    {"LeaderWorker", "LeaderExcluded"}) == "LeaderExcluded";
  const std::int64_t each = size.number(1).value_or(0);
  if (each == 0) return read;
  const std::string pods = std::to_string(read.pods), workers = std::to_string(read.pods - 1);
  if (each > read.pods) {
    size.invalid("is more than the size " + pods + " of a group");
  } else if ((read.pods - 1) % each != 0 && read.without_leader) {
    size.invalid("must divide the " + workers + " workers, since the leader is excluded");
  } else if ((read.pods - 1) % each != 0 && read.pods % each != 0) {
    size.invalid("must divide the size " + pods + " or the " + workers + " workers");
  } else if (read.pods / each > kMostSegments) {
    size.invalid("makes more than " + std::to_string(kMostSegments) + " subgroups");
  } else {
    read.size = each;
  }
  return read;
}

/// The pods with the worker indexes [begin, end): the leader, or workers.
GroupDraft lws_leaf(const GangShape& shape, std::string name, std::int64_t begin,
                    std::int64_t end) {
  GroupDraft leaf;
  leaf.name = std::move(name);
  leaf.role = begin == 0 ? 0 : shape.roles.size() - 1;
  leaf.first = begin - static_cast<std::int64_t>(leaf.role);
  leaf.min_pods = leaf.count = end - begin;
  return leaf;
}

/// What each subgroup asks of the topology. The first source that names a level counts.
SharedTopology subgroup_levels(Reading& in, const PodRole& workers, std::int64_t size) {
  for (const solver::SliceLayer& layer : workers.pods.topology.layers) {
    if (layer.size != size) continue;
    Cursor level = in.at(workers.metadata, workers.metadata_path)["annotations"];
    level.inherited = layer.level.view();
    return constraint_of(in, in.at({}, {}), level, in.at({}, {}));
  }
  return segment_constraint(in, workers);
}

void add_subgroups(Reading& in, const Subgroups& subgroups, const Cursor& exclusive,
                   GangShape& shape) {
  const SharedTopology levels = subgroup_levels(in, shape.roles.back(), subgroups.size);
  const auto owned = level_at(in, exclusive);
  shape.root.segment_size = subgroups.size;
  if (subgroups.without_leader) shape.root.children.push_back(lws_leaf(shape, "leader", 0, 1));
  for (std::int64_t k = 0; k <= subgroups.of(subgroups.pods - 1); ++k) {
    const std::int64_t begin = subgroups.begin(k), end = subgroups.begin(k + 1);
    if (begin == end) continue;
    GroupDraft& group = shape.root.children.emplace_back(begin > 0 ? lws_leaf(shape, "", begin, end)
                                                                   : GroupDraft());
    if (begin == 0) group.children.push_back(lws_leaf(shape, "leader", 0, 1));
    if (begin == 0 && end > 1) group.children.push_back(lws_leaf(shape, "workers", 1, end));
    group.name = "segment-" + std::to_string(k);
    group.segment = k;
    group.topology = levels;
    group.exclusive.level = owned;
    group.prefers_near = !levels && !owned;
  }
}

/// Without subgroups. The leader is in no segment of KAI's annotations.
void add_leader_and_workers(Reading& in, std::int64_t pods, GangShape& shape) {
  std::vector<GroupDraft>& leaves = shape.root.children;
  if (!in.kai() && shape.roles.size() == 1) {
    make_root_leaf(shape);
    return;
  }
  leaves.push_back(lws_leaf(shape, "leader", 0, 1));
  // KAI itself refuses this. Elsewhere it is one short segment.
  if (const Cursor size = role_annotation(in, shape.roles.back(), kSegmentSize);
      in.kai() && in.input.settings.kai_cluster() &&
      topology::parse_integer(size.scalar()) > pods) {
    return size.invalid("is more than the size " + std::to_string(pods) + " of a group");
  }
  if (pods == 1) return;
  GroupDraft workers = lws_leaf(shape, in.kai() ? "workers" : "worker", 1, pods);
  add_segments(in, shape.roles.back(), workers, "segment-");
  if (workers.is_leaf()) leaves.push_back(workers);
  leaves.insert(leaves.end(), workers.children.begin(), workers.children.end());
  shape.root.segment_size = workers.segment_size;
}

bool asks_tpu(reader::Value container) {
  const auto asks = [&](const char* part) {
    return topology::parse_integer(container["resources"][part]["google.com/tpu"].text()) > 0;
  };
  return asks("limits") || asks("requests");
}

/// What the webhook of LWS adds to a pod.
struct LwsPods {
  Subgroups subgroups;
  std::string namespace_name;
  bool leader_has_tpu = false, own_subdomain = false;

  void operator()(const core::Origin& origin, ExpectedPod& pod) const {
    const std::string prefix = kLwsPrefix, leader = origin.name + "-" + origin.replica;
    const std::string& subdomain = own_subdomain ? leader : origin.name;
    const std::int64_t index = pod.rank + (pod.role->pods.name == "worker" ? 1 : 0);
    pod.labels[prefix + "name"] = origin.name;
    pod.labels[kGroupIndex] = origin.replica;
    pod.labels[kWorkerIndex] = std::to_string(index);
    pod.labels[prefix + "group-key"] = sha1_hex(namespace_name + "/" + leader);
    pod.annotations[prefix + "size"] = std::to_string(subgroups.pods);
    if (index > 0) pod.annotations[prefix + "leader-name"] = leader;
    for (ExpectedPod::Container& container : pod.containers) {
      container.environment["LWS_LEADER_ADDRESS"] = leader + "." + subdomain + "." + namespace_name;
      container.environment["LWS_GROUP_SIZE"] = std::to_string(subgroups.pods);
      container.environment["LWS_WORKER_INDEX"] = std::to_string(index);
    }
    if (subgroups.size == 0) return add_tpu(leader, subdomain, {0, subgroups.pods}, index, pod);
    pod.annotations[prefix + "subgroup-size"] = std::to_string(subgroups.size);
    if (index == 0 && subgroups.without_leader) return;
    const std::int64_t k = subgroups.of(index);
    pod.labels[prefix + "subgroup-index"] = std::to_string(k);
    pod.labels[prefix + "subgroup-key"] = sha1_hex(leader + "/" + std::to_string(k));
    add_tpu(leader, subdomain, {subgroups.begin(k), subgroups.begin(k + 1)}, index, pod);
  }

  /// `peers`: the worker indexes of the pod's group or subgroup.
  void add_tpu(const std::string& leader, const std::string& subdomain,
               std::pair<std::int64_t, std::int64_t> peers, std::int64_t index,
               ExpectedPod& pod) const {
    std::vector<ExpectedPod::Container*> asking;
    for (ExpectedPod::Container& container : pod.containers) {
      if (!asks_tpu(container.written) || (subgroups.size > 0 && !asking.empty())) continue;
      asking.push_back(&container);
      for (reader::Value v = container.written["env"].first(); v; v = v.next()) {
        if (v["name"].text() == "TPU_WORKER_ID" || v["name"].text() == "TPU_WORKER_HOSTNAMES")
          return;
      }
    }
    if (asking.empty() || peers.second - peers.first > kMostTpuHosts) return;
    if (peers.first == 0 && !leader_has_tpu) peers.first = 1;
    std::vector<std::string> hosts;
    for (std::int64_t w = peers.first; w < peers.second; ++w) {
      hosts.insert(hosts.end(), asking.size(),
                   leader + (w == 0 ? "" : "-" + std::to_string(w)) + "." + subdomain);
    }
    std::int64_t id = (index - peers.first) * std::ssize(asking);
    for (ExpectedPod::Container* container : asking) {
      container->environment["TPU_WORKER_ID"] = std::to_string(id++);
      container->environment["TPU_WORKER_HOSTNAMES"] = joined(hosts, ",");
      container->environment["TPU_NAME"] = leader;
    }
  }
};

void describe_lws_pods(Reading& in, const Cursor& spec, const Subgroups& subgroups,
                       GangShape& shape) {
  const auto has_tpu = [](const PodRole& role) {
    reader::Value container = role.spec["containers"].first();
    while (container && !asks_tpu(container)) container = container.next();
    return static_cast<bool>(container);
  };
  const bool leader = has_tpu(shape.roles.front());
  if (subgroups.size > 1 && has_tpu(shape.roles.back()) && leader == (subgroups.shift() == 1)) {
    spec["leaderWorkerTemplate"]["subGroupPolicy"]["subGroupSize"].warn(
        "does not divide the pods that ask for TPUs: LWS gives some of them wrong host lists");
  }
  if ((subgroups.size > 0 ? subgroups.begin(1) : subgroups.pods) > kMostTpuHosts &&
      has_tpu(shape.roles.back()))
    spec["leaderWorkerTemplate"]["size"].warn("no TPU variables are shown for more than " +
                                              std::to_string(kMostTpuHosts) + " hosts");
  shape.describe = LwsPods{subgroups, in.header->namespace_name, leader,
                           spec.map("networkConfig").text("subdomainPolicy") == "UniquePerReplica"};
}

/// Returns the level of a placement policy, or else that of the annotation that it has replaced.
Cursor exclusive_level(const Cursor& policy, const Cursor& annotation) {
  if (policy.text("type", {"None", "ExclusiveTopology"}) != "ExclusiveTopology") return annotation;
  const Cursor level = policy["topology"];
  if (level.scalar().empty()) level.invalid("ExclusiveTopology needs the label of a level");
  if (annotation && annotation.scalar() != level.scalar())
    level.invalid("differs from " + annotation.path);
  return level;
}

/// A replica is one group of the gang API of Kubernetes, and so are its leader and its workers.
void read_scheduling(Reading& in, const Cursor& scheduling, const GangShape& shape) {
  const Cursor replica = scheduling.map("replica");
  if (scheduling["schedulingConstraints"]) in.native_groups.push_back({scheduling, {}});
  if (replica) in.native_groups.push_back({replica, {}});
  if (const Cursor leader = replica.map("leader"); leader && shape.roles.size() > 1)
    in.native_groups.push_back({leader, {0}, NativeGroup::Source::kFieldOfJob, "leader"});
  if (const Cursor workers = replica.map("worker"))
    in.native_groups.push_back(
        {workers, {shape.roles.size() - 1}, NativeGroup::Source::kFieldOfJob, "workers"});
  for (const Cursor& all_replicas :
       {scheduling["schedulingPolicy"]["gang"], scheduling["disruptionMode"]["all"]}) {
    if (all_replicas) in.not_honoured.push_back(all_replicas.path + " (each replica is a gang)");
  }
}

/// Keeps the gang in the domain of the other replicas. The first looks for room for all.
void join_other_replicas(topology::Symbol level, std::int64_t replicas, GangDraft& gang) {
  std::int64_t gpus = 0;
  for (const PodRole& role : gang.shape->roles)
    gpus = topology::saturating_add(
        gpus,
        topology::saturating_mul(role.pods.count, role.pods.request.get(topology::gpu_resource())));
  gang.sibling_rules.push_back(
      {.kind = core::SiblingRule::Kind::kTogether,
       .level = level,
       .selector = {core::label_is(std::string(kLwsPrefix) + "name", gang.origin.name)},
       .expected_gpus = topology::saturating_mul(gpus, replicas)});
}

/// The controller makes a ComputeDomain for each replica, and adds its claim to the pods with GPUs.
void add_compute_domain(Reading& in, GangShape& shape) {
  if (in.annotation(annotation::kLwsComputeDomain).scalar() != "enabled") return;
  for (PodRole& role : shape.roles) {
    if (role.pods.request.get(topology::gpu_resource()) == 0) continue;
    change_resources(in, role, [&](PodResources& resources) {
      resources.needs.compute_domain = "of its replica (auto-compute-domain)";
    });
  }
}

SharedShape lws_shape(Reading& in, const Cursor& spec, std::int64_t old_size = 0) {
  const Cursor group = spec.map("leaderWorkerTemplate"), leader = group.map("leaderTemplate");
  const Subgroups subgroups = read_subgroups(group, old_size);
  GangShape shape;
  shape.role_label = kWorkerIndex;
  shape.last_role_takes_rest = true;
  if (leader) add_role(in, shape, "leader", 1, template_parts(in, leader)).label = "0";
  PodRole& workers =
      add_role(in, shape, leader ? "worker" : "main", subgroups.pods - (leader ? 1 : 0),
               template_parts(in, group.map("workerTemplate")));
  set_index(workers, kWorkerIndex);
  set_first_index(in, workers, leader ? 1 : 0,
                  leader && !workers.metadata["annotations"][annotation::kGroupName]);
  workers.needs = subgroups.size > 0 ? PodRole::Needs::kIndex : PodRole::Needs::kIndexIfAny;
  check_pod_set_groups(in, shape);
  read_scheduling(in, spec.map("scheduling"), shape);
  add_compute_domain(in, shape);
  const Cursor placement = spec.map("placementPolicy"),
               exclusive = exclusive_level(placement.map("subGroup"),
                                           in.annotation(annotation::kLwsSubgroupExclusive));
  if (subgroups.size > 0) {
    add_subgroups(in, subgroups, exclusive, shape);
  } else {
    if (exclusive && !group["subGroupPolicy"]["subGroupSize"])
      exclusive.invalid("needs subGroupPolicy.subGroupSize");
    add_leader_and_workers(in, subgroups.pods, shape);
  }
  shape.root.exclusive.level =
      level_at(in, exclusive_level(placement, in.annotation(annotation::kLwsExclusive)));
  describe_lws_pods(in, spec, subgroups, shape);
  return finish_shape(in, std::move(shape), false);
}

/// With the groups that a rolling update adds.
std::int64_t with_surge(std::int64_t replicas, reader::Value object) {
  const reader::Value status = object["status"];
  const std::string_view surge =
      object["spec"]["rolloutStrategy"]["rollingUpdateConfiguration"]["maxSurge"].text();
  if (surge.empty() || surge[0] == '0' ||
      status["updatedReplicas"].integer().value_or(0) >= replicas)
    return replicas;
  return std::max(replicas, status["replicas"].integer().value_or(0));
}

ReplicaCounts lws_counts(reader::Value object) {
  return {with_surge(object["spec"]["replicas"].integer().value_or(1), object),
          object["status"]["readyReplicas"].integer().value_or(0)};
}

std::int64_t lws_replicas(const Cursor& spec, reader::Value object) {
  if (spec.value["replicas"].integer().value_or(0) < 0) {
    spec["replicas"].invalid("invalid LeaderWorkerSet replicas: must be >= 0, got " +
                             std::string(spec["replicas"].scalar()));
    return 1;
  }
  return with_surge(spec.count("replicas").value_or(1), object);
}

/// A replica keeps its size until it is updated. Returns 0 if no managed pod shows that size.
std::int64_t size_by_pods(PodSpan pods) {
  const ObjectHeader* newest = nullptr;
  for (const PodObject* pod : pods) {
    if (pod->managed && !pod->header.deleted &&
        (newest == nullptr || pod->header.created > newest->created))
      newest = &pod->header;
  }
  if (newest == nullptr) return 0;
  return std::max<std::int64_t>(
      0, parse_go_int32(newest->annotation(std::string(kLwsPrefix) + "size")).value_or(0));
}

bool has_leader(PodSpan pods) {
  return std::any_of(pods.begin(), pods.end(), [](const PodObject* pod) {
    return pod->header.label(kWorkerIndex) == "0" && !pod->header.deleted;
  });
}

/// Returns the indexes of the groups that have used up their restarts. Only a user starts them
/// again, so they need no nodes. Their leaders remain after they have ended.
std::set<std::string> spent_groups(const Reading& in) {
  std::set<std::string> spent;
  if (in.wrapped) return spent;
  for (const OwnerForest::Node each : in.input.owners.below(in.node)) {
    const ObjectHeader& header = in.input.owners.header(each);
    if (header.annotation(annotation::kLwsSpent) == "true")
      spent.emplace(header.label(kGroupIndex));
  }
  return spent;
}

void read_leader_worker_set(Reading& in) {
  const Cursor spec = in.root.map("spec");
  spec.text("startupPolicy", {"LeaderCreated", "LeaderReady"});
  if (const Cursor size = spec["leaderWorkerTemplate"]["size"];
      size.value.integer() == 0 && in.pods.empty())
    return size.warn("makes no gang: LWS needs a size of at least 1");
  const SharedShape shape = lws_shape(in, spec);
  shape->starts_in_turn = spec.value["startupPolicy"].text() == "LeaderReady";
  std::int64_t replicas = lws_replicas(spec, in.root.value);
  replicas = in.findings.invalid.empty() ? checked_replicas(spec["replicas"], replicas, *shape) : 1;
  std::map<std::int64_t, SharedShape> by_size{
      {0, shape}, {spec.value["leaderWorkerTemplate"]["size"].integer().value_or(1), shape}};
  const SharedTopology of_all = native_level(in, spec.map("scheduling"));
  const auto add = [&](const std::string& index, PodSpan pods) -> GangDraft& {
    const std::int64_t size = size_by_pods(pods);
    const std::size_t shared_faults = in.findings.invalid.size();
    const SharedShape own = by_size.contains(size) ? by_size[size] : lws_shape(in, spec, size);
    GangDraft& gang = in.add_gang(own, pods, index);
    if (gang.invalid.empty()) by_size.emplace(size, own);
    in.findings.invalid.resize(shared_faults);
    if (!index.empty()) gang.kai.name = in.kai_name() + "-group-" + index;
    gang.kueue.of_pods = true;
    if (of_all && of_all->asked.required)
      join_other_replicas(*of_all->asked.required, spec.value["replicas"].integer().value_or(1),
                          gang);
    return gang;
  };
  std::map<std::string, PodList> groups = in.pods_by(kGroupIndex);
  const std::set<std::string> spent = spent_groups(in);
  for (const std::string& index : spent) groups.erase(index);
  const std::int64_t ready = in.pods.empty() ? lws_counts(in.root.value).ready : 0;
  in.context.reads_ready_count = in.context.reads_ready_count || in.pods.empty();
  const ReplicaRange only = in.context.only_replicas;
  const bool has_random_names = spec.text("groupIdentity", {"Ordinal", "Hash"}) == "Hash";
  if (has_random_names) {
    const auto runs = [](const auto& each) { return has_leader(each.second); };
    replicas = in.is_scheduled() || in.context.expects_pods
                   ? 0
                   : replicas - std::ranges::count_if(groups, runs) - std::ssize(spent);
  }
  for (std::int64_t i = only.begin; i < std::min(replicas, only.end); ++i) {
    if (spent.contains(std::to_string(i))) continue;
    const auto pods = groups.extract(std::to_string(i));
    add(std::to_string(i), pods ? PodSpan(pods.mapped()) : PodSpan()).progress.running = i < ready;
  }
  for (const auto& [index, pods] : groups) {
    GangDraft& gang = add(index, pods);
    gang.has_random_name = has_random_names;
    gang.is_ending = has_random_names && !has_leader(pods);
  }
}

std::string lws_pod_name(const core::Origin& origin, const solver::PodSet& pods,
                         std::int64_t rank) {
  const std::int64_t index = rank + (pods.name == "worker" ? 1 : 0);
  return origin.name + "-" + origin.replica + (index == 0 ? "" : "-" + std::to_string(index));
}

}  // namespace

void register_leader_worker_set(WorkloadKinds& kinds) {
  kinds.push_back({.group = "leaderworkerset.x-k8s.io",
                   .kind = "LeaderWorkerSet",
                   .versions = {"v1"},
                   .fields = "@object status *spec{@leaderWorkerSetSpec}",
                   .read = read_leader_worker_set,
                   .index_label = kWorkerIndex,
                   .named_by =
                       [](const ObjectHeader& below) {
                         return below.label("leaderworkerset.sigs.k8s.io/name");
                       },
                   .pod_name = lws_pod_name,
                   .serving = true,
                   .status_keys = {"replicas", "readyReplicas", "updatedReplicas"},
                   .replica_counts = lws_counts});
  // A built-in ResourceInterface reads it until it has made its LeaderWorkerSets.
  kinds.push_back({.group = "disaggregatedset.x-k8s.io",
                   .kind = "DisaggregatedSet",
                   .fields = R"(@object status *spec{
        placementPolicy{topology type}
        roles[
          +metadata{@metadata} name scaling{mode} spec{@leaderWorkerSetSpec}
          subRoles[-maxSurge -maxUnavailable name replicas scaling{mode}]]
        -rolloutStrategy -scalingPolicy slices})",
                   .owns = Owns::kWorkloads,
                   .read = [](Reading& in) { in.hand_off(); },
                   .building_block = true});
}

}  // namespace tessera::ingest
