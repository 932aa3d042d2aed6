// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/roles.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/field_text.h"
#include "ingest/objects/gang_labels.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/pod_template.h"
#include "model/packed_labels.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

using reader::Value;

PodRole& take_role(Reading& in, GangShape& shape, PodSetReading read) {
  PodRole& role = shape.roles.emplace_back();
  role.pods = std::move(read.pod_set);
  role.kai_queue = std::move(read.kai_queue);
  role.resources = read.spec.resources;
  role.grace_seconds = read.spec.grace_seconds;
  role.priority_class = std::move(read.spec.priority_class);
  for (std::string& phrase : read.spec.not_honoured) in.not_honoured.push_back(std::move(phrase));
  if (!in.kai()) {
    if (!in.input.settings.grouped_slices)
      read.invalid.insert(read.invalid.end(), read.grouped_slices.begin(),
                          read.grouped_slices.end());
    for (Error& fault : read.invalid) in.findings.invalid.push_back(std::move(fault));
    return role;
  }
  const auto balance = std::exchange(role.pods.topology.balance, {});
  if (role.pods.topology.explicit_request() || !read.invalid.empty()) {
    in.not_honoured.emplace_back(kKueueLevelsPhrase);
  }
  role.pods.topology = {};
  role.pods.topology.balance = balance;
  role.pods.unit.clear();
  return role;
}

/// What tells an entry from its siblings; empty: nothing.
std::string_view merge_key(Value entry) {
  return entry.key().empty() ? entry["name"].text() : entry.key();
}

void write_merged(Value base, Value patch, bool foreign, reader::Document& out) {
  if (patch &&
      (patch.type() != base.type() || (patch.size() > 0 && merge_key(patch.first()).empty())))
    base = {};
  const Value top = patch ? patch : base;
  const reader::Position at = !patch && foreign ? reader::Position{} : top.position();
  if (!top.is(reader::Type::kMap) && !top.is(reader::Type::kSequence))
    return out.scalar(top.type(), top.text(), at);
  out.begin(top.type(), at);
  const auto write = [&](Value under, Value over) {
    const Value named = over ? over : under;
    if (top.is(reader::Type::kMap))
      out.key(named.key(), !over && foreign ? reader::Position{} : named.key_position());
    write_merged(under, over, foreign, out);
  };
  std::map<std::string_view, Value> left;
  for (Value v = patch.first(); v; v = v.next()) left.emplace(merge_key(v), v);
  for (Value v = base.first(); v; v = v.next()) {
    const auto over = left.extract(merge_key(v));
    write(v, over ? over.mapped() : Value());
  }
  for (Value v = patch.first(); v; v = v.next()) {
    if (left.contains(merge_key(v))) write({}, v);
  }
  out.end();
}

void check_pair(const Cursor& metadata, const PodRole& own, const PodRole& first,
                const PodRole& second) {
  if (first.pods.count != 1 && second.pods.count != 1) {
    metadata.annotation(annotation::kGroupName)
        .invalid("can only define groups where at least one pod set has only 1 replica, got: " +
                 std::to_string(first.pods.count) + " replica(s) and " +
                 std::to_string(second.pods.count) + " replica(s) in the group");
  }
  const solver::TopologyRequest &a = first.pods.topology, &b = second.pods.topology;
  if (a.required == b.required && a.preferred == b.preferred) return;
  metadata["annotations"].invalid("must specify '" + std::string(annotation::kRequired) + "' or '" +
                                  std::string(annotation::kPreferred) +
                                  "' topology consistent with '" +
                                  (&own == &first ? second : first).metadata_path +
                                  ".annotations' in group '" + own.pods.unit + "'");
}

}  // namespace

TemplateParts template_parts(Reading& in, const Cursor& pod_template) {
  TemplateParts parts{pod_template.map("metadata"), pod_template.map("spec")};
  if (!parts.spec && !pod_template["spec"]) {
    in.context.errors.push_back(pod_template.fault("is missing"));
    in.context.errors.back().where.field = parts.spec.path;
  }
  return parts;
}

PodRole& add_role(Reading& in, GangShape& shape, const std::string& name, std::int64_t count,
                  const TemplateParts& parts, std::optional<std::int64_t> slice) {
  const Value metadata = parts.metadata.value;
  warn_keys_of_the_job(in.context, *in.header, metadata, parts.metadata.path);
  PodSetReading read = read_pod_template(
      in.context, *in.header,
      {metadata, parts.spec.value, parts.metadata.path, parts.spec.path, name}, count, slice);
  for (const std::string& gate : read.spec.gates) in.not_honoured.push_back(kGatePhrase + gate);
  const Value annotations = metadata["annotations"];
  if (slice && annotations[annotation::kSliceRequired] && !annotations[annotation::kSliceSize]) {
    in.kueue_refuses(in.at(annotations[annotation::kSliceRequired],
                           member(parts.metadata.path + ".annotations", annotation::kSliceSize)),
                     "Required value: must be set when '" +
                         std::string(annotation::kSliceRequired) + "' is specified");
  }
  PodRole& role = take_role(in, shape, std::move(read));
  role.pods.name = lower_case(name);
  if (!shape.role_label.empty()) role.label = name;
  role.metadata = metadata;
  role.labels = core::packed_labels(metadata["labels"]);
  role.spec = parts.spec.value;
  role.metadata_path = parts.metadata.path;
  role.kueue.offset = annotations[annotation::kIndexOffset].text();
  role.kueue.layer_list = static_cast<bool>(annotations[annotation::kSliceConstraints]);
  return role;
}

PodRole& add_role_like(Reading& in, GangShape& shape, const std::string& name,
                       const PodObject& pod) {
  PodRole& role = take_role(in, shape, pod.asked ? *pod.asked : PodSetReading());
  if (!pod.asked) {
    change_resources(in, role, [&](PodResources& all) {
      all.containers.push_back({pod.record.request, {}});
    });
  }
  role.pods.name = name;
  role.pods.count = 1;
  role.pods.pods = {pod.header.name};
  role.priority_class = pod.priority_class;
  role.metadata_path = "metadata";
  role.labels = packed_labels(pod.header.labels);
  role.kueue.index = {std::string(kPodGroupIndexLabel), "", 0, 0};
  role.kueue.layer_list = pod.header.annotations.contains(annotation::kSliceConstraints);
  return role;
}

PodRole& add_given_role(GangShape& shape, const std::string& name) {
  PodRole& role = shape.roles.emplace_back();
  role.pods.name = name;
  if (!shape.role_label.empty()) role.label = name;
  role.given = true;
  return role;
}

void set_index(PodRole& role, std::string_view label) {
  role.kueue.index =
      role.pods.index = {std::string(label), "", 0, parse_go_int32(role.kueue.offset).value_or(0)};
}

void set_first_index(Reading& in, PodRole& role, std::int64_t first, bool told) {
  role.pods.index->offset = first;
  if (!told) return;
  const std::string written = std::exchange(role.kueue.offset, std::to_string(first));
  if (written.empty() || written == role.kueue.offset) return;
  in.at(role.metadata, role.metadata_path)
      .annotation(annotation::kIndexOffset)
      .warn("has no effect: the first of these pods has the index " + role.kueue.offset);
}

void change_resources(Reading& in, PodRole& role,
                      const std::function<void(PodResources&)>& change) {
  PodResources resources = in.context.pod_resources[role.resources];
  change(resources);
  role.resources = in.context.pod_resources.number_of(resources);
  role.pods.request = resources.effective_request();
}

std::int64_t pod_count(Reading& in, const Cursor& field, std::int64_t replicas, std::int64_t each) {
  if (replicas * each <= INT32_MAX) return replicas * each;
  in.context.errors.push_back(field.fault(std::to_string(replicas) + " replicas of " +
                                          std::to_string(each) +
                                          " pods are more than 2147483647 pods"));
  return 0;
}

Value merged(Reading& in, Value base, Value patch, bool foreign) {
  if (!base || (!patch && !foreign)) return base ? base : patch;
  reader::Document& out = in.input.store.texts.emplace_back();
  write_merged(base, patch, foreign, out);
  return out.root();
}

void check_pod_set_groups(Reading& in, const GangShape& shape) {
  std::map<std::string_view, std::vector<const PodRole*>> groups;
  for (const PodRole& role : shape.roles) {
    const bool has_level = role.pods.topology.required || role.pods.topology.preferred;
    if (has_level && role.metadata["annotations"][annotation::kGroupName])
      groups[role.pods.unit].push_back(&role);
  }
  for (const auto& [name, roles] : groups) {
    for (const PodRole* role : roles) {
      const Cursor metadata = in.at(role->metadata, role->metadata_path);
      if (roles.size() == 2) {
        check_pair(metadata, *role, *roles[0], *roles[1]);
      } else {
        metadata.annotation(annotation::kGroupName)
            .invalid("can only define groups of exactly 2 pod sets, got: " +
                     std::to_string(roles.size()) + " pod set(s)");
      }
    }
  }
}

std::int64_t checked_minimum(const Cursor& field, std::int64_t least, std::int64_t count) {
  if (least > count)
    field.invalid("the minimum " + std::to_string(least) + " is more than the " +
                  std::to_string(count) + " that there are");
  return std::min(least, count);
}

std::int64_t least_pods(const GroupDraft& group) {
  std::int64_t sum = 0;
  for (std::int64_t i = 0; i < std::min(group.children_needed(), std::ssize(group.children)); ++i) {
    sum += least_pods(group.children[static_cast<std::size_t>(i)]);
  }
  return std::max(sum, group.min_pods);
}

}  // namespace tessera::ingest
