// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/unplaced_pods.h"

#include "ingest/fields/shown_names.h"
#include "ingest/groups/controllers.h"
#include "ingest/groups/pod_groups.h"
#include "ingest/objects/job_parts.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

struct CauseWords {
  const char* one;
  const char* many;
  const char* rest;  // between the number and the names
};

constexpr CauseWords kCauseWords[UnplacedPods::kCauses] = {
    {"pod without a node belongs", "pods without a node belong",
     " to workloads that are not in the input and are not placed: "},
    {"pod", "pods", " of pod groups that are not in the input or are not read, and not placed: "},
    {"pod without a node waits", "pods without a node wait",
     " for a PodGroup that is not in the input or was refused: "},
    {"pod names", "pods name",
     " a PodGroup, but only pods of schedulerName kai-scheduler are placed with it: "},
    {"pod without a node belongs", "pods without a node belong",
     " to objects that are not in the input and are not placed: "},
    {"pod without a node is", "pods without a node are",
     " in no gang (refused, skipped, or of another scheduler) and not placed: "},
};

}  // namespace

void UnplacedPods::add(Cause cause, std::string name, Role role) {
  Counted& counted = counted_[static_cast<std::size_t>(cause)];
  ++counted.pods;
  counted.has_request = counted.has_request || role == Role::kRequest;
  counted.names.insert(std::move(name));
}

void UnplacedPods::add(const PodObject& pod, bool owned, bool has_group) {
  const ObjectHeader& header = pod.header;
  const ObjectHeader::Owner* owner = owned ? nullptr : controller_of(header);
  if (has_group) {
    add(Cause::kOtherScheduler, header.namespace_name + "/" + header.name, header.role);
  } else if (!pod.pod_group.empty()) {
    add(named_pod_group(header).empty() ? Cause::kForeignGroup : Cause::kAbsentPodGroup,
        header.namespace_name + "/" + pod.pod_group, header.role);
  } else if (!header.annotation(kWorkloadAnnotation).empty()) {
    add(Cause::kAbsentWorkload, absent_owner(header), header.role);
  } else if (owner != nullptr && !places_pods_alone(*owner)) {
    add(is_job_kind(*owner) ? Cause::kAbsentWorkload : Cause::kUnreadKind, owner_text(*owner),
        header.role);
  } else {
    add(Cause::kLeftOut, header.namespace_name + "/" + header.name, header.role);
  }
}

void UnplacedPods::report(ReadContext& context) const {
  for (std::size_t i = 0; i < kCauses; ++i) {
    if (counted_[i].pods == 0) continue;
    const CauseWords& words = kCauseWords[i];
    const auto cause = static_cast<Cause>(i);
    const bool is_incomplete = counted_[i].has_request && context.is_whole_input &&
                               cause != Cause::kOtherScheduler && cause != Cause::kLeftOut;
    (is_incomplete ? context.errors : context.warnings)
        .push_back({ErrorCode::kInvalidInput, counted(counted_[i].pods, words.one, words.many) +
                                                  words.rest + shown_names(counted_[i].names)});
  }
}

}  // namespace tessera::ingest
