// SPDX-License-Identifier: Apache-2.0
// compare: places again what another scheduler has admitted.
#include <set>

#include "actors/engine/offline_scheduler.h"
#include "app/commands.h"
#include "app/commands/verb_flags.h"
#include "app/console/terminal.h"
#include "app/console/usage_error.h"
#include "app/report_output.h"
#include "app/session.h"
#include "app/simulate/packing.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

struct CompareFlags {
  RunFlags run;
  InputFlags input;
  OutputFlags output;
  std::vector<std::string> profiles;
};

int compare_packings(const CompareFlags& flags) {
  if (!flags.input.has_state()) throw UsageError("the cluster is missing: -C PATH");
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  const Session session =
      open_session(flags.run, flags.input, messages, exit, named_profiles(flags.profiles));
  const core::OfflineScheduler as_it_is(session.state(), engine_options(session));
  tell_accounting(session, as_it_is, as_it_is.accounting(), {}, flags.output, messages);
  const Observed observed = observe_packing(session.input->inventory, as_it_is);
  std::vector<Packing> sides;
  std::set<std::string> names{observed.packing.name};
  for (const std::string& name :
       flags.profiles.empty() ? std::vector{session.profile.name} : flags.profiles) {
    const Session own = session.under(named_profile(session.settings, name));
    if (!names.insert(own.profile.name).second)
      throw UsageError("--profile " + name + ": two sides would have this name");
    const Progress progress("placing", messages.volume() != Volume::kQuiet);
    sides.push_back(pack_again(own.input->inventory, observed.workloads, engine_options(own)));
  }
  const std::int64_t without_nodes = observed.without_nodes;
  if (without_nodes > 0)
    messages.note(counted(without_nodes, "admitted workload is", "admitted workloads are") +
                  " left out: no topology assignment and no bound pods in the input");
  messages.note(
      observed.workloads.empty()
          ? "no workload holds nodes, so there is nothing to place again"
          : "a fresh packing has an advantage over one with the gaps that ended jobs have "
            "left; `tessera simulate` compares over time");
  show_report(packing_report(observed, sides), flags.output, "", messages, exit);
  return finish(flags.run, messages, exit);
}

}  // namespace

void add_compare(CLI::App& app, Run& run) {
  const auto [command, flags] =
      add_command(app, run, "compare", "Compare the current placement with Tessera's",
                  "  tessera compare -C dump/\n"
                  "  tessera compare --live --profile default --profile kueue\n",
                  compare_packings);
  add_cluster_flag(*command, flags->input);
  flags->input.live.reads_gangs = false;
  add_profiles_flag(*command, flags->input, flags->profiles);
  add_output_flag(*command, flags->output, {"table", "json"});
  add_run_flags(*command, flags->run);
}

}  // namespace tessera::app
