// SPDX-License-Identifier: Apache-2.0
#include "output/text/summary.h"

#include <cmath>

#include "ingest/fields/timestamp.h"
#include "output/text/decision_text.h"
#include "output/text/names.h"
#include "output/text/preemption_text.h"
#include "output/text/refusal_text.h"
#include "output/text/rejection_text.h"
#include "output/text/start_text.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

std::string remedy_condition(const core::Remedy& remedy, const topology::TopologySpec* topology) {
  using core::Remedy;
  std::string action = remedy_action(remedy, topology);
  switch (remedy.kind) {
    case Remedy::Kind::kFinish:
    case Remedy::Kind::kDrop:
      return action;
    case Remedy::Kind::kPolicy:
    case Remedy::Kind::kHead:
      return action.substr(0, action.find(':')) + ", so that it preempts " +
             victims_text(remedy.evicts);
    case Remedy::Kind::kTolerate:
      return "it tolerates " + remedy.subject;
    default:
      return "you " + action;
  }
}

std::string patience_sentences(const core::PatientWait& wait) {
  const std::int64_t tenths = std::llround(10 * wait.gpu_hours);
  return "Evicting " + victims_text(wait.victims) + " would cost " + std::to_string(tenths / 10) +
         "." + std::to_string(tenths % 10) + " GPU-hours. It will evict at " +
         (wait.until < wait.latest
              ? ingest::timestamp_text(wait.until) + " if that cost stays the same, and at "
              : "") +
         ingest::timestamp_text(wait.latest) + " at the latest.";
}

}  // namespace

std::vector<std::string> summary(const core::ClusterView& cluster, const core::Decision& decision,
                                 const core::Evidence& evidence) {
  const char* state = decision.outcome == core::Outcome::kNever     ? " can never fit"
                      : decision.outcome == core::Outcome::kInvalid ? " is invalid"
                                                                    : " is waiting";
  const std::string cause = cause_clause(cluster, decision, evidence);
  std::vector<std::string> out{cluster.workload(decision.workload).origin.display() + state +
                               (cause.empty() ? "" : ", because " + cause) + "."};
  if (decision.preemption && !decision.preemption->victims.empty())
    out.push_back("It starts when " + awaited_text(*decision.preemption->promise) + ".");
  if (evidence.patient) {
    out.push_back(patience_sentences(*evidence.patient));
    out.emplace_back("With the annotation tessera.dev/max-patience: 0s, it would evict now.");
  }
  if (evidence.held_back && evidence.held_back->longest_limit > 0)
    out.push_back("It would start if " + longest_limit_text(*evidence.held_back) + ".");
  for (const core::Remedy& each : evidence.remedies) {
    const std::string condition = remedy_condition(each, topology_of(cluster, evidence.flavor));
    out.push_back(each.enough ? "It would start if " + condition + "."
                              : "It would not be enough if " + condition + ": " +
                                    std::to_string(each.fits) + " of " +
                                    counted(each.need, "pod", "pods") + " would fit.");
  }
  if (evidence.preempts_in_vain)
    out.emplace_back(
        "Preemption would not help: no gangs that it may evict would make room for it.");
  if (evidence.start) out.push_back(start_sentence(cluster, *evidence.start));
  return out;
}

}  // namespace tessera::output
