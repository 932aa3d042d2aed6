// SPDX-License-Identifier: Apache-2.0
// Session: what a command has read: settings, profile and objects. Reports faults and what was
// found.
//
// Every command that reads objects starts with a Session. Engines share the objects, so nothing
// changes them once an OfflineScheduler was made. Errors are reported and counted (exit code 3).
// The valid rest is used, unless what is left out could change the answer.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/engine/offline_scheduler.h"
#include "app/console/exit_code.h"
#include "app/console/messages.h"
#include "app/flags.h"
#include "config/settings.h"
#include "ingest/load/load.h"

namespace tessera::app {

struct Session {
  config::Settings settings;
  config::Profile profile;
  std::shared_ptr<ingest::Loaded> input;
  std::int64_t read_nanoseconds = 0;
  /// The input as other profiles read it, where that differs.
  std::vector<std::pair<config::Profile, std::shared_ptr<ingest::Loaded>>> other_readings;

  std::shared_ptr<const core::UseLedger> past_use;
  bool repairs_as_cluster = false;  // A simulation has `--repair Cluster`.
  bool is_of_files = true;          // Unlike a server or a cluster, files may lack objects.
  std::string unknown_queues;       // It says why the queues of a cluster could not be read.

  /// Takes over the ledger and the holders of a scheduler.
  void continue_from(const core::UseRecord& use);
  /// The session of one of the profiles that open_session() was told of.
  Session under(const config::Profile& other) const;

  /// The state as engines share it: it lives as long as they do.
  std::shared_ptr<const core::Inventory> state() const { return {input, &input->inventory}; }
};

/// Reads the settings from `path` (--config), else from the other places of load_settings().
config::Settings read_settings(const std::string& path, Messages& messages, ExitCode& exit);

/// Throws UsageError if there is none of that name.
const config::Profile& named_profile(const config::Settings& settings, const std::string& name);

/// If there are errors, reports them and ends the command.
void require_none(const std::vector<Error>& errors, Messages& messages);

/// Further profiles that a command will use. InputFlags::profile must then name the first.
using OtherProfiles = std::function<std::vector<config::Profile>(const config::Settings&)>;

OtherProfiles named_profiles(const std::vector<std::string>& names);

/// Reads settings and all paths. Throws UsageError if there is nothing to read.
Session open_session(const RunFlags& run, const InputFlags& input, Messages& messages,
                     ExitCode& exit, const OtherProfiles& others = {});

/// By position, the workloads that -n and --only leave. The name of an object means all its gangs.
std::vector<bool> chosen_workloads(const Session& session, const std::string& namespace_name,
                                   const std::string& only, Messages& messages, ExitCode& exit);

/// Ends the command if the cluster has queues that the session lacks.
void require_queues(const Session& session);

/// The options of the engine that the configuration decides.
core::EngineOptions engine_options(const Session& session);

/// Reports what the engine counts of the state: nodes, use, topology, queues. `planned`: the
/// workloads that are about to be decided, besides those of the trace. -o wide: node names, not
/// host names.
void tell_accounting(const Session& session, const core::ClusterView& cluster,
                     const core::Accounting& accounting, const std::vector<std::size_t>& planned,
                     const OutputFlags& output, Messages& messages);

/// Warns of admitted gangs with pods on broken nodes.
void tell_broken(const Session& session, Messages& messages);
/// Warns for each workload of requests that are not honoured.
void tell_not_honoured(const ingest::Loaded& input, const std::vector<std::size_t>& list,
                       Messages& messages);

/// Prints the warnings, but no more than a hundred of one kind.
void tell_warnings(std::span<const Error> warnings, Messages& messages);
/// Notes the cohorts without an object whose own quota could have changed these decisions.
void tell_missing_cohorts(const Session& session, std::span<const core::Decision> decisions,
                          Messages& messages);

/// The exit code of the run, after its messages.
int finish(const RunFlags& run, const Messages& messages, ExitCode& exit, bool exit_zero = false);

}  // namespace tessera::app
