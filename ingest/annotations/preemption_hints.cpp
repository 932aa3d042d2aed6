// SPDX-License-Identifier: Apache-2.0
#include "ingest/annotations/preemption_hints.h"

#include "config/duration.h"
#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/field_text.h"

namespace tessera::ingest {
namespace {

struct PreemptionHint {
  std::string_view key;
  std::int64_t core::Workload::*member;
  std::int64_t least;

  bool accepts(std::string_view text) const { return config::parse_any_duration(text) >= least; }
};

constexpr PreemptionHint kPreemptionHints[] = {
    {annotation::kCheckpointInterval, &core::Workload::checkpoint_interval, 1},
    {annotation::kMaxPatience, &core::Workload::max_patience, 0},
    {annotation::kLocalityWait, &core::Workload::locality_wait, 0}};

}  // namespace

void read_preemption_hints(const ObjectHeader& header, core::Workload& workload) {
  for (const PreemptionHint& hint : kPreemptionHints) {
    const std::string_view text = header.annotation(hint.key);
    if (hint.accepts(text)) workload.*hint.member = config::parse_any_duration(text).value();
  }
  if (const std::string_view run = header.label(annotation::kRunLabel); !run.empty())
    workload.run = run;
}

bool is_service_kind(std::string_view group, std::string_view kind) {
  if (group == "apps") return kind == "Deployment" || kind == "ReplicaSet" || kind == "StatefulSet";
  if (group == "ray.io") return kind == "RayCluster" || kind == "RayService";
  return group == "leaderworkerset.x-k8s.io" && kind == "LeaderWorkerSet";
}

void check_preemption_hints(FieldReader& context, const ObjectHeader& header,
                            reader::Value metadata) {
  for (const PreemptionHint& hint : kPreemptionHints) {
    const reader::Value value = metadata["annotations"][hint.key];
    if (!value || hint.accepts(value.text())) continue;
    context.warning(header, value, member("metadata.annotations", hint.key),
                    in_quotes(value.text()) + " is ignored: it must be a " +
                        (hint.least > 0 ? "positive " : "") + "duration such as 30m");
  }
}

}  // namespace tessera::ingest
