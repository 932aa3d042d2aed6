// SPDX-License-Identifier: Apache-2.0
// Flags that several commands share, and adding them to a command.
//
// Filled while the command line is parsed, read-only afterwards.
#pragma once

#include <CLI/App.hpp>
#include <set>
#include <string>
#include <vector>

#include "app/client/live_cluster.h"
#include "app/client/remote.h"
#include "app/console/messages.h"
#include "config/kind_settings.h"
#include "ingest/groups/keep.h"
#include "ingest/tables/trace_options.h"

namespace tessera::app {

/// Refuses an empty path: often a variable of a script that was never set.
CLI::Validator named_path();

/// Accepts a number from `least` to `most`. CLI::Range would also accept NaN.
CLI::Validator between(double least, double most);

/// Nanoseconds. A number without a unit is seconds. Throws UsageError, which names `flag`.
std::int64_t read_duration(const std::string& flag, const std::string& text,
                           bool may_be_zero = false);

/// What a run prints on stderr, how long it may take, and its configuration file.
struct RunFlags {
  bool strict = false, verbose = false, quiet = false;
  std::string color = "auto", timeout, config;
};

/// From now on --live is the default where no other state is named.
void run_as_kubectl_plugin();
bool runs_as_kubectl_plugin();

/// The paths to read, and the profile that decides.
struct InputFlags {
  std::vector<std::string> interfaces, cluster, request, trace;
  ServerFlags server;                       // the state, in place of -C
  std::string snapshot;                     // the same
  LiveFlags live;                           // the same
  bool watch = false, may_be_live = false;  // the second: the command has --live
  std::string generated;                    // This text has further objects of the state.
  std::string profile;
  std::string now;
  ingest::TraceOptions trace_options;
  bool keep_fields = false;  // see Loader::keep_fields()
  ingest::Keep keep = ingest::Keep::kNothing;
  /// Under every profile, an elastic Job with a level and a pod set group with slices are errors.
  bool like_kueue = false;
  std::string namespace_name = {};         // It is for the objects of -f that name none.
  std::optional<config::Dialect> dialect;  // in place of kinds.dialect
  bool tells_errors = true;       // If it is false, the command reports faulty objects itself.
  bool needs_whole_state = true;  // The command ends if an error could change its answer.

  /// By --server, or by $TESSERA_SERVER if no other input is named.
  bool reads_server() const;
  bool reads_kubernetes() const;
  bool has_state() const {
    return !cluster.empty() || !generated.empty() || !snapshot.empty() || reads_server() ||
           reads_kubernetes();
  }
};

struct OutputFlags {
  std::string format;
  bool no_headers = false;
  std::string hostlist = "on";
  bool fold() const { return hostlist == "on"; }
};

void add_run_flags(CLI::App& command, RunFlags& flags);
/// The same without --config.
void add_message_flags(CLI::App& command, RunFlags& flags);
void add_paths_flag(CLI::App& command, const char* name, std::vector<std::string>& paths,
                    const std::string& what);
void add_server_flags(CLI::App& command, ServerFlags& flags);
/// Adds and returns --live, --kubeconfig and --context.
std::vector<CLI::Option*> add_live_flags(CLI::App& command, LiveFlags& flags);
/// -w, for show_and_watch().
void add_watch_flag(CLI::App& command, InputFlags& flags);
/// -C, --server, --snapshot, --live and --kubeconfig.
void add_cluster_flag(CLI::App& command, InputFlags& flags);
void add_request_flag(CLI::App& command, InputFlags& flags);
void add_trace_flag(CLI::App& command, InputFlags& flags);
/// --gpu-factor, --rows and --load. add_trace_flag() includes them.
void add_trace_options(CLI::App& command, ingest::TraceOptions& options);
void add_profile_flag(CLI::App& command, InputFlags& flags);
/// --profile that may repeat. `flags.profile` gets the first name.
void add_profiles_flag(CLI::App& command, InputFlags& flags, std::vector<std::string>& names);
/// The first format is the default.
void add_output_flag(CLI::App& command, OutputFlags& flags,
                     const std::vector<std::string>& formats);
void add_hostlist_flag(CLI::App& command, OutputFlags& flags);

/// Makes the Messages that the flags and the terminal ask for, and sets the time limit. Throws
/// UsageError.
Messages start_messages(const RunFlags& flags);

void add_now_flag(CLI::App& command, std::string& now);
/// As EngineOptions::now. Throws UsageError.
std::int64_t read_now(const InputFlags& input);

void add_lease_flag(CLI::App& command, LiveFlags& flags);

}  // namespace tessera::app
