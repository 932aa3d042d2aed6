// SPDX-License-Identifier: Apache-2.0
#include "ingest/groups/every_kind.h"

#include <algorithm>
#include <set>

#include "ingest/annotations/annotation_keys.h"
#include "ingest/annotations/foreign_requests.h"
#include "ingest/annotations/preemption_hints.h"
#include "ingest/objects/job_parts.h"

namespace tessera::ingest {

void check_object(Reading& in) {
  static const WorkloadKind kPlain{};
  const WorkloadKind& kind = in.kind == nullptr ? kPlain : *in.kind;
  const reader::Value metadata = in.root.value["metadata"];
  check_job_labels(in.context, *in.header, in.root.value, in.findings.invalid);
  const std::vector<Error>& faults = in.findings.invalid;
  if (kind.serving && !faults.empty() &&
      faults.back().where.field.ends_with("max-exec-time-seconds\"]"))
    in.only_warn(faults.size() - 1);
  warn_misspelt_annotations(in.context, *in.header, metadata, "metadata");
  check_preemption_hints(in.context, *in.header, metadata);
  in.not_honoured = kai_requests(metadata);
  if (is_elastic(*in.header) && !kind.elastic) {
    in.annotation(annotation::kElastic)
        .refuse("Forbidden: elastic job is not supported for \"" + in.header->group + "/" +
                in.header->version + ", Kind=" + in.header->kind + "\"");
  }
}

bool only_children_are_queued(const Reading& in) {
  if (in.kai() || in.kind == nullptr || in.kind->owns != Owns::kGangs ||
      !in.header->label(kQueueLabel).empty())
    return false;
  const OwnerForest& owners = in.input.owners;
  const auto children = owners.trees().children(in.node);
  return !children.empty() &&
         std::all_of(children.begin(), children.end(), [&](OwnerForest::Node child) {
           return owners.job(child) != nullptr && !owners.header(child).label(kQueueLabel).empty();
         });
}

std::vector<std::string> phrases_left(const Reading& in) {
  std::vector<std::string> left;
  if (in.not_honoured.empty()) return left;
  const std::set<std::string_view> read(in.findings.annotations_read.begin(),
                                        in.findings.annotations_read.end());
  std::set<std::string_view> seen;
  for (const std::string_view phrase : in.not_honoured) {
    if (!seen.insert(phrase).second ||
        ((in.kai() || phrase.starts_with("annotation kai.scheduler/topology")) &&
         read.contains(phrase.substr(phrase.find(' ') + 1))))
      continue;
    left.emplace_back(phrase);
    if (phrase.starts_with("annotation kai.scheduler/"))
      left.back() += in.kai() ? " (it has no effect where it stands)" : " under Kueue's rules";
  }
  return left;
}

JobProgress progress_of(const OwnerForest& owners, OwnerForest::Node node) {
  JobProgress all;
  for (const OwnerForest::Node each : owners.below(node)) {
    const JobObject* job = owners.job(each);
    if (job == nullptr || job->kind == nullptr || job->kind->progress == nullptr) continue;
    const JobProgress own = job->kind->progress(job->root()["status"]);
    all.running = all.running || (own.running && !own.finished);
    all.active = all.active || (own.active && !own.finished);
    if (each != node) continue;
    all.finished = own.finished;
    all.failed = own.failed;
  }
  if (const JobObject* job = owners.job(node); job != nullptr && job->kind != nullptr)
    all.suspended = job->kind->is_suspended(job->root());
  return all;
}

}  // namespace tessera::ingest
