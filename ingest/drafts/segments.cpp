// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/segments.h"

#include <algorithm>
#include <utility>

#include "ingest/fields/field_errors.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

/// `least`: the pods that the role needs.
void apply_minimum(config::SegmentMinimum rule, std::int64_t least, GroupDraft& group) {
  for (GroupDraft& segment : group.children) {
    const std::int64_t left = least - (segment.first - group.first);
    if (rule == config::SegmentMinimum::kSeed && left <= 0) segment.min_pods = 0;
    if (rule == config::SegmentMinimum::kExact && left > 0)
      segment.min_pods = std::min(left, segment.count);
  }
  if (rule == config::SegmentMinimum::kSeed) group.min_children.reset();
  // A short last segment must not stand in for a whole one.
  const GroupDraft& last = group.children.back();
  if (last.count < group.segment_size && group.children_needed() < std::ssize(group.children))
    group.min_pods = least;
}

}  // namespace

Cursor role_annotation(Reading& in, const PodRole& role, std::string_view key) {
  // A webhook may have changed the pods. They say what is true.
  if (role.sample != nullptr && role.sample->annotations.contains(key) &&
      role.sample->annotation(key) != role.metadata["annotations"][key].text()) {
    Cursor of_pod(in.findings, *role.sample, {}, member("metadata.annotations", key));
    of_pod.inherited = role.sample->annotation(key);
    in.findings.annotations_read.push_back(key);
    return of_pod;
  }
  if (!role.metadata["annotations"][key]) return in.annotation(key);
  return in.at(role.metadata, role.metadata_path).annotation(key);
}

void cut_leaf(GroupDraft& leaf, std::int64_t size, const std::string& stem, const Cursor& field) {
  if (leaf.count == 0 || size == 0) return;
  const std::int64_t parts = (leaf.count + size - 1) / size;
  if (parts > kMostSegments) {
    return field.invalid("makes " + std::to_string(parts) + " groups; at most " +
                         std::to_string(kMostSegments) + " are read");
  }
  leaf.children.resize(static_cast<std::size_t>(parts));
  std::int64_t k = 0;
  for (GroupDraft& part : leaf.children) {
    part.name = stem + std::to_string(k);
    part.role = leaf.role;
    part.first = leaf.first + k * size;
    part.min_pods = part.count = std::min(size, leaf.count - k * size);
    ++k;
  }
  leaf.min_children = (std::exchange(leaf.min_pods, 0) + size - 1) / size;
  leaf.role = GroupDraft::kNoRole;
}

void mark_segments(GroupDraft& group, std::int64_t size, const SharedTopology& levels) {
  group.segment_size = size;
  std::int64_t k = 0;
  for (GroupDraft& segment : group.children) {
    segment.segment = k++;
    segment.topology = levels;
  }
}

SharedTopology segment_constraint(Reading& in, const PodRole& role) {
  if (!in.kai()) return nullptr;
  return kai_constraint(
      in, role_annotation(in, role, kKaiTopology),
      role_annotation(in, role, "kai.scheduler/segment-topology-required-placement"),
      role_annotation(in, role, "kai.scheduler/segment-topology-preferred-placement"));
}

void add_segments(Reading& in, PodRole& role, GroupDraft& leaf, const std::string& stem) {
  if (!in.kai() || role.given || !role.pods.pods.empty() || leaf.count == 0) return;
  const Cursor asked = role_annotation(in, role, kSegmentSize);
  const std::int64_t size = asked.scalar().empty() ? 0 : asked.number(1).value_or(0);
  if (size == 0) return;
  // A size on the object is for the roles that are large enough. A lone pod loses nothing by that.
  if (asked.inherited && size > leaf.count && !stem.starts_with("segment-")) {
    if (leaf.count == 1) return;
    return asked.warn("has no effect on " + role.pods.name + ", which has only " +
                      std::to_string(leaf.count) +
                      " pods (write it on the pod template to make them one segment)");
  }
  const Cursor label = role_annotation(in, role, "kai.scheduler/pod-index-label");
  if (!label.scalar().empty() && (!role.pods.index || role.pods.index->label != label.scalar())) {
    role.pods.index = {std::string(label.scalar()), "", 0, 0};
  }
  if (!role.pods.index || (!role.segmented_by_index && !label)) {
    return asked.warn(
        "has no effect on " + role.pods.name +
        ": no index is known for its segments (name the label in kai.scheduler/pod-index-label)");
  }
  cut_segments(in, role, leaf, size, stem, asked);
  if (!leaf.is_leaf()) mark_segments(leaf, size, segment_constraint(in, role));
}

void cut_segments(Reading& in, PodRole& role, GroupDraft& leaf, std::int64_t size,
                  const std::string& stem, const Cursor& field) {
  const std::int64_t least = leaf.min_pods;
  cut_leaf(leaf, size, stem, field);
  if (leaf.is_leaf()) return;
  if (leaf.count % size != 0) {
    field.warn(with_code(size > leaf.count ? "SegmentAboveCount" : "LastSegmentSmaller",
                         std::to_string(size) + " does not divide " +
                             counted(leaf.count, "pod", "pods") + " of " + role.pods.name +
                             ": the last segment has " + std::to_string(leaf.count % size)));
  }
  role.needs = PodRole::Needs::kIndex;
  leaf.segment_size = size;
  apply_minimum(in.input.settings.segment_minimum, least, leaf);
}

}  // namespace tessera::ingest
