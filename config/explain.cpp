// SPDX-License-Identifier: Apache-2.0
#include "config/explain.h"

#include <vector>

#include "config/duration.h"
#include "config/schema.h"
#include "config/server_settings.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::config {
namespace {

struct Explained {
  std::string path, about;
  std::string values = {};
  std::vector<std::string> choices = {};
};

/// The maps, and the fields that have readers of their own.
std::vector<Explained> described_by_hand() {
  return {
      {"server", "Addresses, TLS, tokens and limits of `tessera serve`."},
      {"store", "Where the journal is, and what it keeps."},
      {"effects", "Who is told of admissions, evictions and ends."},
      {"log", "The server's log on stderr."},
      {"metrics", "What /metrics tells."},
      {"kubernetes", "How `tessera serve` works in a cluster, with --kubeconfig or --in-cluster."},
      {"kubernetes.leaderElection", "The Lease by which the replicas choose their leader."},
      {"threads", "No decision depends on these numbers."},
      {"threads.solver", "Threads of the solver. 0: by the number of cores.", "default 0"},
      {"threads.actors",
       "Helper threads of the actors. 0: by the number of cores, and `simulate` uses no actors.",
       "default 0"},
      {"shards", "How capacity is divided among actors."},
      {"shards.level", "A level of the primary topology. Empty: the engine chooses."},
      {"topologies", "A list of topologies, besides the Topology objects."},
      {"topologies.name", "The name by which a flavor asks for it."},
      {"topologies.levels", "From the largest domain to the smallest."},
      {"topologies.levels.label", "The node label that names the domain."},
      {"topologies.levels.alias", "A short name for flags and messages."},
      {"topologies.levels.display", "A node label whose value is shown for the domain."},
      {"topologies.levels.spares", "Hosts of each domain that are meant as spares.", "default 0"},
      {"topologies.levels.sparePolicy", "Hold keeps the spares free.",
       "default Soft; one of Soft, Hold"},
      {"topologies.unlabelledNodes",
       "Whether nodes without a level's label take pods that ask for no level.",
       "default Exclude; one of Exclude, UnconstrainedOnly"},
      {"kinds", "How manifests become gangs (docs/reference/workload-kinds.md)."},
      {"kinds.dialect", "Whose rules read every workload. Auto: its annotations decide.",
       "default Auto"},
      {"kinds.defaultDialect", "For a workload whose annotations do not decide."},
      {"kinds.segmentMinimum",
       "How a gang's minimum is divided among its segments. Whole rounds it up to full segments, "
       "Exact does not, and Partial also lets further segments start with any number of pods.",
       "default Whole; one of Whole, Exact, Partial (or its other name, Seed)"},
      {"kinds.kai", "queueLabelKey, nodePoolLabelKey, gangKnative, defaultsPerType and replaced."}};
}

/// These fields, which concern quota and admission, also have readers of their own.
std::vector<Explained> admission_fields() {
  return {
      {"resources", "What quota counts, as in Kueue's configuration."},
      {"resources.deviceClassMappings",
       "Device classes that count as a resource: name, deviceClassNames. gpu.nvidia.com counts as "
       "nvidia.com/gpu unless it is listed."},
      {"resources.excludeResourcePrefixes", "Resources that quota ignores."},
      {"resources.transformations",
       "Resources that count as others: input, strategy, multiplyBy, outputs."},
      {"fairSharing",
       "If present, the ClusterQueues of a cohort share its quota by their weights."},
      {"fairSharing.preemptionStrategies",
       "LessThanOrEqualToFinalShare, LessThanInitialShare, or both in this order, which is the "
       "default."},
      {"admissionFairSharing", "If present, queues that have used less in the past go first."},
      {"admissionFairSharing.usageHalfLifeTime",
       "Past use counts half after this time. The range is 0s to 8760h, and the default 168h."},
      {"admissionFairSharing.usageSamplingInterval",
       "An admission counts at once as if it had run this long. The default is 5m."},
      {"admissionFairSharing.resourceWeights",
       "What one unit of each resource counts, up to 1000. Unless they are listed, nvidia.com/gpu "
       "counts 1 and other resources count 0."},
      {"admissionFairSharing.acrossQueues",
       "If true, the children of a cohort and sibling KAI Queues compete too."},
      {"waitForPodsReady", "Evicts a gang whose pods are not ready in time."},
      {"waitForPodsReady.timeout", "From the admission on."},
      {"waitForPodsReady.recoveryTimeout",
       "How long a gang that has started may have pods that are not ready. Without it, any time."},
      {"waitForPodsReady.blockAdmission",
       "If true, no gang is admitted while the pods of another are not ready."},
      {"waitForPodsReady.requeuingStrategy",
       "timestamp, backoffLimitCount, backoffBaseSeconds and backoffMaxSeconds, as in Kueue."},
      {"profileRules",
       "A list of {queue, kind, profile}. The first rule that matches names the profile. queue is "
       "a LocalQueue or a KAI Queue. A server has one profile, so it ignores rules with a queue or "
       "a kind."},
      {"profiles", "A list of named sets of choices."},
      {"profiles.name",
       "default, kueue-0.19, backfill, goodput, long-jobs and general are built in."},
      {"profiles.extends", "The profile that gives all other values.", "default default"}};
}

std::vector<Explained> all_fields() {
  std::vector<Explained> all = described_by_hand();
  for (Explained& each : admission_fields()) all.push_back(std::move(each));
  for (const ServerField& each : server_fields()) {
    const std::string value = each.written({});
    all.push_back({each.path, each.about,
                   "default " + (value.empty() ? "empty" : value) +
                       (each.choices.empty() ? "" : "; one of " + joined(each.choices)) +
                       (each.needs_restart ? "; needs a restart" : ""),
                   each.choices});
    if (each.conditions == nullptr) continue;
    all.push_back({each.path + ".type",
                   "The type of the condition, such as AcceleratedHardwareReady.", "required"});
    all.push_back({each.path + ".status", "True, False or Unknown.", "required"});
  }
  for (const ProfileField& each : profile_fields()) {
    all.push_back(
        {"profiles." + each.path, each.about,
         "default " + each.written({}) +
             (each.form == ProfileField::Form::kDuration
                  ? "; at most " + duration_text(each.range->most)
              : each.form == ProfileField::Form::kList ? "; any of " + joined(each.choices)
              : each.range ? "; from " + std::to_string(each.range->least) + " to " +
                                 std::to_string(each.range->most)
                           : "; one of " + joined(each.choices))});
    if (each.form == ProfileField::Form::kPlain) all.back().choices = each.choices;
  }
  return all;
}

/// Leaves out the words that the page and the head of its column say once.
std::string values_cell(std::string values) {
  for (const std::string_view word : {"default ", "; one of false, true", "needs a "}) {
    if (const std::size_t at = values.find(word); at != std::string::npos)
      values.erase(at, word.size());
  }
  return values;
}

}  // namespace

Result<std::string> explain(std::string_view path) {
  std::string text;
  std::vector<std::string> known;
  for (const Explained& each : all_fields()) {
    known.push_back(each.path);
    const bool shown = path.empty() ? each.path.find('.') == std::string::npos
                                    : (each.path + ".").starts_with(std::string(path) + ".");
    if (shown)
      text += each.path + (each.values.empty() ? "" : "  (" + each.values + ")") + "\n    " +
              each.about + "\n";
  }
  if (!text.empty()) return text;
  return fail(ErrorCode::kNotFound, "the configuration has no field \"" + std::string(path) + "\"" +
                                        did_you_mean(path, known));
}

std::vector<FieldSummary> field_summaries() {
  std::vector<FieldSummary> out;
  for (const Explained& each : all_fields()) {
    const std::string& path = each.path;
    out.push_back({path, each.about, each.choices,
                   path == "profiles" || path == "topologies" || path == "topologies.levels" ||
                       path == "kubernetes.unhealthyNodeConditions"});
  }
  return out;
}

std::string reference_markdown() {
  std::string text =
      "# Configuration\n\nThis page is generated by `tessera config explain -o markdown`. Run "
      "`make docs` to update it.\n\n"
      "Tessera reads the file that `--config` names, otherwise `$TESSERA_CONFIG`, "
      "otherwise\n`/etc/tessera/config.yaml` if it exists. "
      "The file begins with `apiVersion: tessera.dev/v1alpha1` and\n`kind: Configuration`. An "
      "unknown key is an error. "
      "`tessera config view --effective` prints a complete file.\nA key that is marked \"restart\" "
      "cannot be reloaded.\n";
  const std::vector<Explained> all = all_fields();
  for (const Explained& top : all) {
    if (top.path.find('.') != std::string::npos) continue;
    std::string rows;
    for (const Explained& each : all) {
      if (each.path.starts_with(top.path + "."))
        rows += "| `" + each.path + "` | " + each.about + " | " + values_cell(each.values) + " |\n";
    }
    text += "\n## " + top.path + "\n\n" + top.about + "\n";
    if (!rows.empty()) text += "\n| Key | Meaning | Default and values |\n|---|---|---|\n" + rows;
  }
  return text;
}

}  // namespace tessera::config
