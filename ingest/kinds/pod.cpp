// SPDX-License-Identifier: Apache-2.0
// Pods that no workload owns: each alone, in a pod group of Kueue, or as the pods of
// one Spark application under KAI's rules.
#include <algorithm>
#include <map>
#include <utility>

#include "ingest/drafts/shapes.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/field_text.h"
#include "ingest/objects/job_parts.h"
#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

constexpr std::string_view kTotalCount = "kueue.x-k8s.io/pod-group-total-count";

std::string_view pod_bundle(const ObjectHeader& pod, Dialect dialect) {
  if (dialect == Dialect::kKueue) return pod.label(kPodGroupNameLabel);
  return pod.labels.contains("spark-app-name") ? pod.label("spark-app-selector") : "";
}

/// A label or an annotation of a pod, as a place for errors.
Cursor pod_field(Reading& in, const ObjectHeader& pod, std::string_view key, bool label) {
  // The header shows these two annotations as labels too.
  if ((key == kPodGroupNameLabel || key == kPrebuiltLabel) && !pod.annotation(key).empty())
    label = false;
  Cursor field(in.findings, pod, {},
               member(label ? "metadata.labels" : "metadata.annotations", key));
  if ((label ? pod.labels : pod.annotations).contains(key))
    field.inherited = label ? pod.label(key) : pod.annotation(key);
  return field;
}

/// What Kueue's webhook checks. Returns the size of the pod's group; 0 without one.
std::int64_t check_kueue_pod(Reading& in, const ObjectHeader& pod) {
  if (pod.labels.empty() && pod.annotations.empty()) return 0;
  const Cursor name = pod_field(in, pod, kPodGroupNameLabel, true),
               total = pod_field(in, pod, kTotalCount, false);
  const Cursor managed = pod_field(in, pod, "kueue.x-k8s.io/managed", true);
  if (managed && managed.scalar() != "true")
    managed.refuse("Forbidden: managed label value can only be 'true'");
  if (name.scalar().empty() == static_cast<bool>(total)) {
    (total ? name : total)
        .refuse("Required value: both the '" + std::string(kTotalCount) + "' annotation and the '" +
                std::string(kPodGroupNameLabel) + "' label should be set");
  }
  if (name.scalar().empty()) return 0;
  for (const std::string& fault : object_name_faults(name.scalar())) name.invalid(fault);
  const Cursor prebuilt = pod_field(in, pod, kPrebuiltLabel, true);
  if (prebuilt && prebuilt.scalar() != name.scalar())
    prebuilt.invalid("prebuilt workload and pod group should be equal");
  const std::optional<std::int64_t> count = total.number(INT32_MIN);
  if (count && *count < 1) {
    total.invalid("incorrect annotation value '" + std::string(kTotalCount) + "=" +
                  std::string(total.scalar()) + "': group total count should be greater than zero");
  }
  return std::max<std::int64_t>(0, count.value_or(0));
}

/// The label that holds the rank of a pod in its group.
std::string_view rank_label(const ObjectHeader& pod) {
  const std::string_view named = pod.annotation("kueue.x-k8s.io/pod-group-pod-index-label");
  return named.empty() ? kPodGroupIndexLabel : named;
}

/// Equal pods are one role.
GangShape pod_group_shape(Reading& in, PodList pods) {
  const auto rank = [](const PodObject* pod) {
    return topology::parse_integer(pod->header.label(rank_label(pod->header)));
  };
  std::stable_sort(pods.begin(), pods.end(),
                   [&](const PodObject* a, const PodObject* b) { return rank(a) < rank(b); });
  GangShape shape;
  std::map<std::string, std::size_t> roles;
  for (const PodObject* pod : pods) {
    const std::string named(pod->header.annotation("kueue.x-k8s.io/role-hash"));
    PodRole& own = add_role_like(
        in, shape, named.empty() ? "role-" + std::to_string(roles.size()) : named, *pod);
    const auto [at, is_new] = roles.try_emplace(
        named.empty() ? std::to_string(own.resources) + "/" + own.pods.filter.key() : named,
        roles.size());
    if (is_new) continue;
    solver::PodSet& role = shape.roles[at->second].pods;
    if (role.topology != own.pods.topology || role.unit != own.pods.unit ||
        role.request != own.pods.request) {
      in.context.warning(pod->header, {}, "metadata.annotations",
                         "the request of pod " + role.pods[0] +
                             " counts for all pods of its role, though this one differs");
    }
    const std::optional<NodeTerms>& nodes = own.pods.filter.required;
    if (!pod->volume_claims.empty() && nodes && nodes != role.filter.required)
      require_one_of(*nodes, role.filter);
    ++role.count;
    role.pods.push_back(pod->header.name);
    shape.roles.pop_back();
  }
  return shape;
}

/// Checks each pod, and that all agree. Returns the size of the group.
std::int64_t check_pod_group(Reading& in) {
  const std::int64_t total = check_kueue_pod(in, *in.header);
  for (const PodObject* pod : in.pods) {
    const ObjectHeader& own = pod->header;
    if (own.name == in.header->name) continue;
    check_job_labels(in.context, own, {}, in.findings.invalid);
    const std::int64_t its_total = check_kueue_pod(in, own);
    const std::string differs =
        "differs from that of pod " + in.header->name + " of the same group";
    if (its_total != total && its_total > 0 && total > 0)
      pod_field(in, own, kTotalCount, false).invalid(differs);
    if (own.label(kQueueLabel) != in.header->label(kQueueLabel))
      pod_field(in, own, kQueueLabel, true).invalid(differs);
  }
  return total;
}

void read_kueue_pod_group(Reading& in, const std::string& name) {
  const std::int64_t total = check_pod_group(in);
  PodList pods = in.pods;
  std::erase_if(pods, [](const PodObject* pod) {
    return pod->failed || (pod->header.deleted && pod->record.node.empty());
  });
  if (pods.empty()) return;
  for (; total > 0 && std::ssize(pods) > total; pods.pop_back()) {
    in.context.warning(pods.back()->header, {}, "",
                       "is one too many for pod group " + name + " and is not placed");
  }
  GangShape shape = pod_group_shape(in, pods);
  if (!in.context.few_enough(*in.header, {}, "roles of its pod group", shape.roles.size())) return;
  std::int64_t missing = std::max<std::int64_t>(0, total - std::ssize(pods));
  const bool fast = in.header->annotation("kueue.x-k8s.io/pod-group-fast-admission") == "true";
  const auto asks_otherwise = [&](const PodRole& role) {
    return role.pods.topology != shape.roles[0].pods.topology;
  };
  if (std::any_of(shape.roles.begin(), shape.roles.end(), asks_otherwise))
    in.root.warn("the pods of group " + name +
                 " differ in their topology annotations: each role is placed by its own");
  if (fast && shape.roles.size() > 1) {
    in.root.warn("with fast admission Kueue counts all pods of group " + name +
                 " like the first, though they differ");
    shape.roles[0].kueue.count = total;
  }
  if (fast) shape.roles[0].pods.count += std::exchange(missing, 0);
  for (std::size_t r = 0; r < shape.roles.size(); ++r)
    shape.root.children.push_back(leaf_of(shape, r));
  GangDraft& gang = in.add_gang(finish_shape(in, std::move(shape)), pods);
  gang.origin = {"v1", "PodGroup", name, ""};
  gang.kueue.name = name;
  gang.kueue.of_pods = true;
  gang.kueue.first_role_only = fast;
  gang.kueue.named_by_owner = false;
  gang.progress.finished =
      std::all_of(pods.begin(), pods.end(), [](const PodObject* pod) { return pod->ended; });
  for (const PodObject* pod : pods) {
    if (pod->asked && !pod->asked->spec.gates.empty())
      gang.held_by =
          "scheduling gate " + joined(pod->asked->spec.gates) + " of pod " + pod->header.name;
  }
  if (missing > 0)
    gang.held_by = counted(missing, "pod that its group lacks", "pods that its group lacks");
}

void read_plain_pods(Reading& in) {
  if (in.wrapped) {
    GangShape shape;
    add_role(in, shape, "main", 1, template_parts(in, in.root));
    make_root_leaf(shape);
    in.add_gang(finish_shape(in, std::move(shape)), {});
    return;
  }
  const std::string bundle(pod_bundle(*in.header, in.dialect));
  if (!in.kai() && !bundle.empty()) return read_kueue_pod_group(in, bundle);
  if (!in.kai()) check_kueue_pod(in, *in.header);
  GangDraft* gang =
      in.pods.size() == 1 ? add_pod_gang(in, *in.pods[0]) : &add_gang_of_pods(in, in.pods, 1);
  if (gang != nullptr && !bundle.empty())
    gang->kai.name = object_name_faults(bundle).empty() ? bundle : dns_label(bundle);
}

}  // namespace

void register_pod(WorkloadKinds& kinds) {
  kinds.push_back({.group = "",
                   .kind = "Pod",
                   .owns = Owns::kWorkloads,
                   .read = read_plain_pods,
                   .pod_name = [](const core::Origin& origin, const solver::PodSet&,
                                  std::int64_t) { return origin.name; },
                   .bundle = pod_bundle});
}

}  // namespace tessera::ingest
