// SPDX-License-Identifier: Apache-2.0
#include "ingest/objects/pods.h"

#include <utility>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/annotations/foreign_requests.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/pod_flavors.h"
#include "ingest/objects/pod_request.h"
#include "ingest/objects/pod_template.h"

namespace tessera::ingest {

namespace {

/// Null if it cannot be read.
std::shared_ptr<const PodSetReading> read_asked(ReadContext& context, const ObjectHeader& header,
                                                reader::Value root, reader::Value spec) {
  const std::size_t errors = context.error_count();
  if (!root["spec"] || root["spec"].is(reader::Type::kNull))
    context.error(header, root, "spec", "is missing");
  // The size of its group is not known here, so no slice is too large.
  PodSetReading read =
      read_pod_template(context, header, {root["metadata"], spec, "metadata", "spec"}, INT32_MAX);
  std::erase(read.spec.not_honoured, "spec.nodeName");
  return spec && context.error_count() == errors ? std::make_shared<PodSetReading>(std::move(read))
                                                 : nullptr;
}

/// Linking adds the amounts.
std::shared_ptr<const core::PodCharge> read_charge(const ObjectHeader& header) {
  core::PodCharge charge{std::string(header.annotation(annotation::kClusterQueue))};
  if (charge.cluster_queue.empty()) return nullptr;
  charge.flavors = flavors_in(header.annotation(annotation::kFlavors));
  return std::make_shared<core::PodCharge>(std::move(charge));
}

/// Returns null if the pod has no claim, no lock and no anti-affinity.
std::shared_ptr<const PodNeeds> read_held_needs(ReadContext& context, const ObjectHeader& header,
                                                reader::Value root) {
  const std::size_t errors = context.error_count();
  PodNeeds needs =
      read_pod_needs(context, header, {root["metadata"], root["spec"], "metadata", "spec"});
  context.errors.resize(errors);  // the API server has accepted the pod, and it uses its node
  const reader::Value of_containers =
      root["status"]["extendedResourceClaimStatus"]["resourceClaimName"];
  if (needs.claims.empty() && needs.locks.empty() && !of_containers &&
      !needs.has_rule(core::SiblingRule::Kind::kApart))
    return nullptr;
  reader::Value written = root["spec"]["resourceClaims"].first();
  for (ClaimName& claim : needs.claims) {
    for (auto each = root["status"]["resourceClaimStatuses"].first(); each; each = each.next()) {
      if (each["name"].text() == written["name"].text())
        claim.generated = each["resourceClaimName"].text();
    }
    written = written.next();
  }
  if (of_containers) needs.claims.push_back({false, "", std::string(of_containers.text())});
  return std::make_shared<PodNeeds>(std::move(needs));
}

}  // namespace

void read_pod(ReadContext& context, const ObjectHeader& header, reader::Value root) {
  PodObject pod;
  const reader::Value spec = context.map(header, root, "spec", "");
  pod.record.namespace_name = header.namespace_name;
  pod.record.name = header.name;
  pod.record.terminating = header.deleted;
  pod.record.node =
      topology::AskedText(context.text(header, spec, "nodeName", "spec").value_or(""));
  pod.record.tas_annotated = is_topology_annotated(header.annotations);
  pod.of_kai = spec["schedulerName"].text() == "kai-scheduler";
  pod.managed = header.annotation(annotation::kScheduled) == "true";
  pod.priority_class = spec["priorityClassName"].text();
  for (auto v = spec["schedulingGates"].first(); v; v = v.next())
    pod.gates.emplace_back(v["name"].text());
  for (auto v = spec["nodeSelector"].first(); v; v = v.next())
    pod.node_selector.emplace_back(v.key(), v.text());
  const reader::Value phase = root["status"]["phase"];
  pod.failed = phase.text() == "Failed";
  pod.ended = pod.failed || phase.text() == "Succeeded";
  const bool waits = !pod.ended && pod.record.node.empty();
  if (!header.faulty && (waits || pod.managed || header.labels.contains(kPodGroupNameLabel)))
    pod.asked = read_asked(context, header, root, spec);
  if (!pod.record.node.empty()) {
    // A pod with an unreadable amount is kept: to count a part of its use is nearer to the truth
    // than to count nothing.
    pod.record.request = effective_request(context, header, spec, "spec");
    if (spec["resources"] || root["status"]["containerStatuses"] ||
        root["status"]["initContainerStatuses"]) {
      if (auto used = request_in_use(root); used != pod.record.request)
        pod.in_use = std::move(used);
    }
    if (pod.managed) pod.record.charge = read_charge(header);
    if (!pod.ended) pod.needs = read_held_needs(context, header, root);
  } else if (header.faulty) {
    return;
  } else if (!pod.ended) {
    if (!pod.asked) return;
    pod.record.request = pod.asked->pod_set.request;
    if (pod.managed && spec["resourceClaims"]) pod.needs = read_held_needs(context, header, root);
    if (const auto group = foreign_pod_group(root["metadata"], spec)) {
      pod.pod_group = group->name + " (" + group->mark + ")";
    }
  }
  pod.header = header;
  if (!pod.ended && !context.expects_pods)
    pod.volume_claims = volume_claims(root["metadata"], spec, false);
  if (!pod.ended && context.room_for_pod_texts > 0) {
    pod.text = kept_text(root);
    context.room_for_pod_texts -= static_cast<std::int64_t>(pod.text->node_count());
  }
  context.pods.push_back(std::move(pod));
}

}  // namespace tessera::ingest
