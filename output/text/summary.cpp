// SPDX-License-Identifier: Apache-2.0
#include "output/text/summary.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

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

constexpr std::size_t kMostRemedies = 3;

std::string finish_condition(const core::Remedy& remedy, const core::Competition& others) {
  const std::string who = remedy.jobs.size() > core::kMostJobsOfRemedy
                              ? "the " + std::to_string(remedy.jobs.size()) + " jobs in its way"
                              : joined_with_and(first_few(remedy.jobs));
  if (remedy.enough && !remedy.starts) return who + " finished";
  if (remedy.jobs.size() <= 1) return who + " finishes";
  // Smaller jobs could take the room bit by bit.
  return who + (remedy.starts && others.rivals > 0 ? " finish at the same time" : " finish");
}

std::string remedy_condition(const core::Remedy& remedy, const topology::TopologySpec* topology) {
  using core::Remedy;
  std::string action = remedy_action(remedy, topology);
  switch (remedy.kind) {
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

std::string rival_count(const core::Competition& others) {
  const std::int64_t ahead = std::ssize(others.ahead);
  if (ahead == 0)
    return counted(others.rivals, "other job", "other jobs") + " may take the room first";
  return others.is_order_fixed ? counted(ahead, "job is", "jobs are") + " ahead of it"
                               : counted(ahead, "job", "jobs") + " may go ahead of it";
}

/// Writes the sentences about the future, and says only once what else may stand in the way.
class Prospects {
 public:
  Prospects(const core::ClusterView& cluster, const core::Workload& workload,
            const core::Evidence& evidence)
      : cluster_(cluster), workload_(workload), evidence_(evidence) {}

  std::string fits_if(const std::string& condition, bool starts) {
    if (starts) return "It would start if " + condition + ".";
    if (std::exchange(has_warned_, true)) return "It would also fit if " + condition + ".";
    return "It would fit if " + condition + ", but " +
           (others_.rivals == 0 ? "its queue may not admit it"
                                : rivals_text(others_, workload_.namespace_name)) +
           ".";
  }

  std::string of_remedy(const core::Remedy& remedy) {
    const std::string condition =
        remedy.kind == core::Remedy::Kind::kFinish
            ? finish_condition(remedy, others_)
            : remedy_condition(remedy, topology_of(cluster_, evidence_.flavor));
    const bool is_patient = !remedy.evicts.empty() && cluster_.profile().max_patience > 0;
    if (remedy.enough)
      return fits_if(condition + (is_patient ? " when its patience ends" : ""), remedy.starts);
    if (!remedy.fits_when_empty)
      return "It would not be enough if " + condition + ": " + std::to_string(remedy.fits) +
             " of " + counted(remedy.need, "pod", "pods") + " would fit.";
    const bool counts_hosts = evidence_.whole_hosts && workload_.gang.pod_sets.size() == 1;
    return "If " + condition + ", it could start once " +
           (counts_hosts ? counted(remedy.need, "host is", "hosts are") : "enough room is") +
           " free.";
  }

  std::string of_start(const core::EstimatedStart& start) const {
    if (start.is_guess || !core::may_start_later(start, others_))
      return start_sentence(cluster_, start);
    return "It fits at " + start_text(cluster_, start) + ". " +
           (has_warned_ ? "It may start later."
                        : rival_count(others_) + ", so it may start later.");
  }

 private:
  const core::ClusterView& cluster_;
  const core::Workload& workload_;
  const core::Evidence& evidence_;
  const core::Competition& others_ = evidence_.competition;
  bool has_warned_ = false;
};

std::string patience_sentences(const core::PatientWait& wait) {
  const std::int64_t tenths = std::llround(10 * wait.gpu_hours);
  return "Evicting " + victims_text(wait.victims) + " would cost " + std::to_string(tenths / 10) +
         "." + std::to_string(tenths % 10) + " GPU-hours. It will evict at " +
         (wait.until < wait.latest
              ? ingest::timestamp_text(wait.until) + " if that cost stays the same, and at "
              : "") +
         ingest::timestamp_text(wait.latest) + " at the latest.";
}

/// Returns the remedies that help, and the others too if `wants_all`.
std::vector<const core::Remedy*> useful_remedies(const core::Evidence& evidence, bool wants_all) {
  std::vector<const core::Remedy*> useful;
  for (const core::Remedy& each : evidence.remedies) {
    if (each.enough || each.fits_when_empty || wants_all) useful.push_back(&each);
  }
  return useful;
}

/// Keeps those that are the most certain to start the gang, in their order.
void keep_best(std::size_t most, std::vector<const core::Remedy*>& remedies) {
  std::stable_sort(remedies.begin(), remedies.end(), [](const auto* a, const auto* b) {
    return std::tie(a->starts, a->enough) > std::tie(b->starts, b->enough);
  });
  remedies.resize(std::min(most, remedies.size()));
  std::sort(remedies.begin(), remedies.end());
}

const char* precedence_text(core::Precedence why, bool is_one) {
  switch (why) {
    case core::Precedence::kReservation:
      return "a reservation";
    case core::Precedence::kRecovery:
      return "a gang that recovers from a node failure";
    case core::Precedence::kOwnQuota:
      return is_one ? "enough quota of its own for its next gang"
                    : "enough quota of their own for their next gangs";
    case core::Precedence::kPriority:
      return "a higher priority";
    case core::Precedence::kLessUse:
      return is_one ? "less recent use for its weight" : "less recent use for their weights";
    case core::Precedence::kOrder:
      break;
  }
  return "the same use and an earlier gang";
}

}  // namespace

std::vector<std::string> summary(const core::ClusterView& cluster, const core::Decision& decision,
                                 const core::Evidence& evidence, bool with_all_remedies) {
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
  if (evidence.insists_until) {
    out.push_back("It accepts more than the fewest domains from " +
                  ingest::timestamp_text(*evidence.insists_until) +
                  ", or at once with the annotation tessera.dev/locality-wait: 0s.");
  }
  if (evidence.competition.account && decision.outcome == core::Outcome::kWaits)
    out.push_back(past_use_text(evidence.competition));
  Prospects prospects(cluster, cluster.workload(decision.workload), evidence);
  const bool advises_limit = evidence.held_back && evidence.held_back->longest_limit > 0;
  if (advises_limit)
    out.push_back(
        prospects.fits_if(longest_limit_text(*evidence.held_back), evidence.held_back->starts));
  std::vector<const core::Remedy*> remedies = useful_remedies(evidence, with_all_remedies);
  const std::size_t useful = remedies.size();
  if (!with_all_remedies) keep_best(kMostRemedies - (advises_limit ? 1 : 0), remedies);
  for (const core::Remedy* each : remedies) out.push_back(prospects.of_remedy(*each));
  if (remedies.size() < useful)
    out.push_back("The JSON output lists these remedies and " +
                  std::to_string(useful - remedies.size()) + " more.");
  if (evidence.preempts_in_vain)
    out.emplace_back(
        "Preemption would not help: no gangs that it may evict would make room for it.");
  if (evidence.start) out.push_back(prospects.of_start(*evidence.start));
  return out;
}

std::string rivals_text(const core::Competition& competition, const std::string& namespace_name) {
  std::vector<std::string> names;
  names.reserve(competition.ahead.size());
  for (const auto& each : competition.ahead) {
    const bool is_elsewhere = each->namespace_name != namespace_name;
    names.push_back((is_elsewhere ? each->namespace_name + "/" : "") + each->origin.display());
  }
  return rival_count(competition) + (names.empty() ? "" : ": " + joined_with_and(first_few(names)));
}

std::string past_use_text(const core::Competition& competition) {
  const auto percent = [](double share) {
    return std::to_string(std::llround(100 * share)) + " %";
  };
  const core::AccountShare& own = competition.account.value();
  std::map<core::Precedence, std::vector<std::string>> ahead;
  for (const auto& [name, why] : competition.accounts_ahead) ahead[why].push_back(name);
  std::string out = "Its queue has had " + percent(own.use_share) + " of the recent use, with " +
                    percent(own.weight_share) + " of the weight.";
  for (const auto& [why, names] : ahead)
    out += " " + joined_with_and(names) +
           (names.size() == 1 ? " goes first, because it has " : " go first, because they have ") +
           precedence_text(why, names.size() == 1) + ".";
  return out;
}

}  // namespace tessera::output
