// SPDX-License-Identifier: Apache-2.0
// delegate: hands a ClusterQueue of Kueue to Tessera, or gives it back (docs/guide/migration.md).
#include <algorithm>
#include <nlohmann/json.hpp>

#include "actors/planner/evaluation/sharing.h"
#include "app/commands.h"
#include "app/commands/verb_flags.h"
#include "app/console/command_error.h"
#include "app/console/usage_error.h"
#include "app/session.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/timestamp.h"
#include "model/delegation.h"
#include "server/http/clocks.h"
#include "server/kubernetes/leading/stored_use.h"
#include "server/kubernetes/ports/api_server.h"
#include "server/kubernetes/reading/delegation_risks.h"
#include "server/kubernetes/reading/discovery.h"
#include "server/objects/canonical_text.h"
#include "topology/text/printable.h"

namespace tessera::app {
namespace {

struct DelegateFlags {
  RunFlags run;
  LiveFlags cluster{true, "", ""};
  std::string queue, scheduler_name;
  bool undo = false, dry_run = false, force = false;
};

/// The ClusterQueue, and the API server that has it.
class LiveQueue {
 public:
  explicit LiveQueue(const DelegateFlags& flags)
      : api_(std::make_shared<kubernetes::Credentials>(access_of(flags.cluster),
                                                       kubernetes::Credentials::kNoTimeout),
             1) {
    const auto found = kubernetes::discover([this](auto request) { return api_.call(request); });
    if (!found) throw error_of(found.error(), "the Kubernetes API server cannot be read");
    const auto queues = std::find_if(found->served.begin(), found->served.end(), [](auto& each) {
      return each.is("kueue.x-k8s.io", "ClusterQueue");
    });
    if (queues == found->served.end())
      throw CommandError(Exit::kNotFound, "the cluster has no ClusterQueues: is Kueue installed?");
    path_ = queues->path("", flags.queue);
    live::read_shallow(call({"get", "", path_}, "ClusterQueue " + flags.queue + " cannot be read"),
                       document_);
  }

  kubernetes::ApiServer& api() { return api_; }
  reader::Value object() const { return document_.root(); }
  reader::Value selector() const { return object()["spec"]["namespaceSelector"]; }
  std::string_view mark() const { return selector()["matchLabels"][core::kDelegationMark].text(); }

  /// A null value removes the mark.
  void set_mark(const api::Json& value, bool dry_run) {
    api::Json patch{{"metadata", {{"uid", object()["metadata"]["uid"].text()}}}};
    patch["spec"]["namespaceSelector"]["matchLabels"][core::kDelegationMark] = value;
    call({"patch", "", path_ + (dry_run ? "?dryRun=All" : ""), api::text_of(patch),
          kubernetes::kMergePatch},
         "the ClusterQueue cannot be changed");
  }

 private:
  std::string call(kubernetes::Request request, const std::string& what_fails) {
    kubernetes::Answer answer = api_.call(std::move(request));
    if (!answer.ok()) throw error_of(answer, what_fails);
    return std::move(answer.body);
  }

  static CommandError error_of(const kubernetes::Answer& answer, const std::string& what_fails) {
    return {answer.code == 0 ? Exit::kUnreachable : exit_of_status(answer.code),
            what_fails + ": " + answer.message};
  }

  kubernetes::ApiServer api_;
  std::string path_;
  reader::Document document_;
};

struct Leader {
  std::string scheduler_name, trouble = {};
  std::optional<config::FairUse> fair_use = {};
};

/// The time in the Lease is that of another machine, so it may be a minute off.
Leader find_leader(kubernetes::ApiServer& api, const DelegateFlags& flags) {
  const kubernetes::Name name = lease_of(flags.cluster);
  const kubernetes::Resource leases{"coordination.k8s.io", "v1", "Lease", "leases"};
  const kubernetes::Answer answer =
      api.call({"get", "", leases.path(name.namespace_name, name.name)});
  if (!answer.ok())
    return {"", "no leader is known, because the Lease " + flags.cluster.lease +
                    " cannot be read (see --lease): " + answer.message};
  reader::Document document;
  live::read_shallow(answer.body, document);
  const reader::Value spec = document.root()["spec"];
  Leader leader{
      std::string(document.root()["metadata"]["annotations"][core::kDelegationMark].text())};
  const std::int64_t renewed = ingest::parse_timestamp(spec["renewTime"].text()).value_or(0),
                     valid = std::clamp<std::int64_t>(
                         spec["leaseDurationSeconds"].integer().value_or(0), 0, INT32_MAX);
  if (spec["holderIdentity"].text().empty() ||
      renewed < wall_time() - (valid + 60) * config::kNanosPerSecond) {
    leader.trouble = "no leader holds the Lease " + flags.cluster.lease;
  } else if (leader.scheduler_name.empty()) {
    leader.trouble =
        "the leader takes no delegated queues: it is too old, or has suspendedJobs: Manage";
  } else if (!flags.scheduler_name.empty() && flags.scheduler_name != leader.scheduler_name) {
    leader.trouble = "the leader has the scheduler name " + leader.scheduler_name;
  }
  const auto stored =
      kubernetes::read_stored_use(api.call({"get", "", kubernetes::stored_use_path(name)}).body);
  if (stored && stored->term == spec["leaseTransitions"].integer())
    leader.fair_use = stored->settings;
  return leader;
}

std::vector<std::string> risks_of(const LiveQueue& queue, const DelegateFlags& flags,
                                  const Leader& leader, const std::string& scheduler_name,
                                  Messages& messages) {
  std::vector<std::string> risks = kubernetes::unsupported_features(queue.object());
  if (!queue.selector())
    risks.emplace_back("it has no namespaceSelector, so the mark would open it to all namespaces");
  if (!queue.mark().empty()) risks.push_back("it is delegated to " + std::string(queue.mark()));
  InputFlags input;
  input.live = flags.cluster;
  ExitCode of_state;
  const Session session = open_session(flags.run, input, messages, of_state);
  const core::Inventory& all = session.input->inventory;
  const auto own = std::find_if(all.cluster_queues.begin(), all.cluster_queues.end(),
                                [&](const auto& each) { return each.name == flags.queue; });
  if (own == all.cluster_queues.end()) {
    risks.emplace_back("Tessera cannot read it");
    return risks;
  }
  if (std::string text = core::sharing_warning(*own, leader.fair_use); !text.empty())
    risks.push_back(std::move(text));
  kubernetes::DelegationRisks shared(all);
  for (const topology::NodeRecord& node : all.nodes) shared.add_node(node);
  for (std::string& each : shared.of(*own, scheduler_name)) risks.push_back(std::move(each));
  return risks;
}

int delegate(const DelegateFlags& flags) {
  if (!ingest::object_name_faults(flags.queue).empty())
    throw UsageError("\"" + flags.queue + "\" is not the name of a ClusterQueue");
  lease_of(flags.cluster);  // A wrong name is reported before any request.
  Messages messages = start_messages(flags.run);
  const auto say = [&](const std::string& what) {
    if (!flags.run.quiet) print("clusterqueue/" + flags.queue + " " + printable(what) + "\n");
    return 0;
  };
  const std::string suffix = flags.dry_run ? " (dry run)" : "";
  LiveQueue queue(flags);
  if (flags.undo) {
    if (queue.mark().empty()) return say("is not delegated");
    queue.set_mark(nullptr, flags.dry_run);
    return say("given back to Kueue" + suffix);
  }
  const Leader leader = find_leader(queue.api(), flags);
  std::string name = flags.scheduler_name.empty() ? leader.scheduler_name : flags.scheduler_name;
  if (name.empty()) name = config::ServerSettings().scheduler_name;
  if (!leader.trouble.empty()) messages.warning(leader.trouble);
  if (queue.mark() == name) return say("is already delegated to " + name);
  const std::vector<std::string> risks = risks_of(queue, flags, leader, name, messages);
  for (const std::string& each : risks)
    messages.warning("ClusterQueue " + flags.queue + ": " + each);
  if (!flags.force && !(risks.empty() && leader.trouble.empty()))
    throw CommandError(Exit::kConflict, "ClusterQueue " + flags.queue +
                                            " was not changed: pass --force to delegate it anyway");
  queue.set_mark(name, flags.dry_run);
  return say("delegated to " + name + suffix);
}

}  // namespace

void add_delegate(CLI::App& app, Run& run) {
  const auto [command, flags] = add_command(
      app, run, "delegate", "Let Tessera decide for a ClusterQueue of Kueue, or give it back",
      "  tessera delegate gpu --dry-run    check the queue, and change nothing\n"
      "  tessera delegate gpu\n"
      "  tessera delegate gpu --undo\n",
      delegate);
  command->add_option("QUEUE", flags->queue, "The name of the ClusterQueue")->required();
  command->add_flag("--undo", flags->undo, "Give the queue back to Kueue's scheduler");
  command->add_flag("--dry-run", flags->dry_run, "Run the checks, and change nothing");
  command->add_flag("--force", flags->force, "Delegate the queue even if a check fails");
  add_lease_flag(*command, flags->cluster);
  command
      ->add_option("--scheduler-name", flags->scheduler_name,
                   "The value of the mark (default: the name in the Lease, or tessera)")
      ->type_name("NAME");
  command
      ->add_option("--kubeconfig", flags->cluster.kubeconfig,
                   "The kubeconfig file (default: $KUBECONFIG, ~/.kube/config)")
      ->type_name("FILE");
  command->add_option("--context", flags->cluster.context, "The context of the kubeconfig")
      ->type_name("NAME");
  add_message_flags(*command, flags->run);
}

}  // namespace tessera::app
