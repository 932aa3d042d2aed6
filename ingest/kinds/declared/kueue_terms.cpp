// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/declared/kueue_terms.h"

#include <algorithm>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/constraints.h"
#include "ingest/drafts/roles.h"
#include "ingest/fields/field_text.h"
#include "ingest/objects/job_parts.h"

namespace tessera::ingest {
namespace {

class LevelTaker {
 public:
  LevelTaker(Reading& in, const std::vector<GangMember>& members, GangShape& shape)
      : in_(in), shape_(shape) {
    for (const GangMember& each : members) samples_.try_emplace(each.leaf->role, &each.pod->header);
  }

  /// Returns false if some annotation is left without effect.
  bool take(GroupDraft& group) {
    const GroupDraft* first = &group;
    while (!first->children.empty()) first = first->children.data();
    if (!first->is_leaf()) return true;
    const Request asked = request_of(first->role);
    bool is_one_role = true, is_one_request = true;
    for_each_group(std::as_const(group), [&](const GroupDraft& each) {
      if (!each.is_leaf() || each.role == first->role) return;
      is_one_role = false;
      is_one_request = is_one_request && request_of(each.role) == asked;
    });
    const bool is_unit =
        is_one_role || (is_one_request && !asked.unit.empty() && group.children[0].is_leaf());
    if (!is_unit) {
      bool all = true;
      for (GroupDraft& child : group.children) all = take(child) && all;
      return all && (asked.unit.empty() || !group.children[0].is_leaf());
    }
    if (asked.required.empty() && asked.preferred.empty()) return !asked.has_more;
    const bool has_level =
        group.topology && (group.topology->asked.required || group.topology->asked.preferred);
    if (has_level) return false;
    group.topology = constraint_of(in_, in_.at({}, {}), field(first->role, annotation::kRequired),
                                   field(first->role, annotation::kPreferred));
    return !asked.has_more;
  }

 private:
  struct Request {
    std::string_view required, preferred, unit;
    bool has_more = false;  // It asks for slices, or for no level at all.
    friend bool operator==(const Request&, const Request&) = default;
  };

  Cursor field(std::size_t role, std::string_view key) {
    const PodRole& own = shape_.roles[role];
    const auto sample = samples_.find(role);
    if (sample == samples_.end()) return in_.at(own.metadata, own.metadata_path).annotation(key);
    Cursor at(in_.findings, *sample->second, {}, member("metadata.annotations", key));
    if (sample->second->annotations.contains(key)) at.inherited = sample->second->annotation(key);
    return at;
  }

  Request request_of(std::size_t role) {
    return {field(role, annotation::kRequired).scalar(),
            field(role, annotation::kPreferred).scalar(),
            field(role, annotation::kGroupName).scalar(),
            field(role, annotation::kSliceRequired) || field(role, annotation::kSliceConstraints) ||
                field(role, annotation::kUnconstrained)};
  }

  Reading& in_;
  GangShape& shape_;
  std::map<std::size_t, const ObjectHeader*> samples_;  // This has the first pod of each role.
};

}  // namespace

const ObjectHeader& with_queue_label(Reading& in, std::string_view queue) {
  if (queue.empty() || in.header->labels.contains(kQueueLabel)) return *in.header;
  ObjectHeader& labeled = in.input.store.headers.emplace_back(*in.header);
  labeled.labels.emplace(kQueueLabel, queue);
  return labeled;
}

bool take_kueue_levels(Reading& in, const std::vector<GangMember>& members, GangShape& shape) {
  const auto is_annotated = [](const GangMember& each) {
    return is_topology_annotated(each.pod->header.annotations);
  };
  const bool has_templates =
      std::count(in.not_honoured.begin(), in.not_honoured.end(), kKueueLevelsPhrase) > 0;
  if (!has_templates && std::none_of(members.begin(), members.end(), is_annotated)) return true;
  return LevelTaker(in, members, shape).take(shape.root);
}

}  // namespace tessera::ingest
