// SPDX-License-Identifier: Apache-2.0
#include "app/flags.h"

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <iomanip>
#include <sstream>

#include "app/console/signals.h"
#include "app/console/terminal.h"
#include "app/console/usage_error.h"
#include "config/duration.h"
#include "ingest/fields/field_text.h"
#include "ingest/fields/timestamp.h"
#include "ingest/tables/csv_header.h"
#include "server/http/clocks.h"
#include "topology/nodes/integer.h"

namespace tessera::app {

CLI::Validator named_path() {
  return {[](const std::string& path) {
            return path.empty() ? std::string("the path is empty") : std::string();
          },
          ""};
}

CLI::Validator between(double least, double most) {
  return {[=](const std::string& text) {
            double value = 0;
            if (CLI::detail::lexical_cast(text, value) && value >= least && value <= most)
              return std::string();
            std::ostringstream fault;
            fault << std::setprecision(10) << '"' << text << "\" is not a number from " << least
                  << " to " << most;
            return fault.str();
          },
          ""};
}

void add_run_flags(CLI::App& command, RunFlags& flags) {
  command.add_option(
      "--config", flags.config,
      "The configuration file (default: $TESSERA_CONFIG, then /etc/tessera/config.yaml)");
  add_message_flags(command, flags);
}

void add_message_flags(CLI::App& command, RunFlags& flags) {
  command.add_flag("--strict", flags.strict, "Treat warnings as errors, and exit with 3");
  command.add_flag("-v,--verbose", flags.verbose, "Print more details");
  command.add_flag("-q,--quiet", flags.quiet, "Print no messages except errors");
  command
      .add_option("--color", flags.color, "When to color the labels of messages (default: auto)")
      ->check(CLI::IsMember({"auto", "always", "never"}));
  command.add_option("--timeout", flags.timeout, "Exit with 10 after this time, such as 30s or 2m");
}

void add_paths_flag(CLI::App& command, const char* name, std::vector<std::string>& paths,
                    const std::string& what) {
  command
      .add_option(name, paths,
                  what + ". Give a file, a folder or - for stdin, and repeat the flag for more")
      ->allow_extra_args(false)
      ->check(named_path())
      ->type_name("PATH");
}

namespace {
bool is_kubectl_plugin = false;
}  // namespace

void run_as_kubectl_plugin() { is_kubectl_plugin = true; }
bool runs_as_kubectl_plugin() { return is_kubectl_plugin; }

bool InputFlags::reads_kubernetes() const {
  return live.is_given() || (is_kubectl_plugin && cluster.empty() && snapshot.empty() &&
                             server.server.empty() && !watch && may_be_live);
}

bool InputFlags::reads_server() const {
  if (reads_kubernetes()) return false;
  const char* named = std::getenv("TESSERA_SERVER");
  return !server.server.empty() || watch ||
         (cluster.empty() && generated.empty() && request.empty() && snapshot.empty() &&
          named != nullptr && *named != '\0');
}

void add_server_flags(CLI::App& command, ServerFlags& flags) {
  for (CLI::Option* option :
       {command.add_option("-s,--server", flags.server,
                           "The address of a Tessera server, as HOST:PORT, a URL or unix:PATH "
                           "(default: $TESSERA_SERVER)"),
        command.add_option("--token-file", flags.token_file,
                           "The file with the bearer token (default: $TESSERA_TOKEN_FILE)"),
        command.add_option("--certificate-authority", flags.authority_file,
                           "The PEM file of the authority that signed the server's certificate"),
        command.add_option("--client-certificate", flags.certificate_file,
                           "The PEM file with the client certificate"),
        command.add_option("--client-key", flags.key_file,
                           "The PEM file with the key of the client certificate")})
    option->group("Server");
}

std::vector<CLI::Option*> add_live_flags(CLI::App& command, LiveFlags& flags) {
  std::vector<CLI::Option*> options{
      command.add_flag("--live", flags.live, "Use the Kubernetes cluster of your current context"),
      command
          .add_option("--kubeconfig", flags.kubeconfig,
                      "Use the cluster of this kubeconfig (default: $KUBECONFIG, ~/.kube/config)")
          ->check(named_path())
          ->type_name("FILE"),
      command.add_option("--context", flags.context, "Use the cluster of this kubeconfig context")
          ->type_name("NAME")};
  for (CLI::Option* option : options) option->group("Kubernetes");
  return options;
}

void add_watch_flag(CLI::App& command, InputFlags& flags) {
  command
      .add_flag("-w,--watch", flags.watch, "Print the answer again after each change of the server")
      ->excludes("--cluster")
      ->excludes("--snapshot")
      ->excludes("--live")
      ->excludes("--kubeconfig")
      ->excludes("--context");
}

void add_cluster_flag(CLI::App& command, InputFlags& flags) {
  add_paths_flag(command, "-C,--cluster", flags.cluster, "The state of the cluster");
  add_server_flags(command, flags.server);
  command
      .add_option("--snapshot", flags.snapshot,
                  "Read the state from a file that `tessera snapshot save` wrote")
      ->check(named_path())
      ->excludes("--server");
  flags.may_be_live = true;
  for (CLI::Option* option : add_live_flags(command, flags.live))
    option->excludes("--server")->excludes("--snapshot");
}

void add_request_flag(CLI::App& command, InputFlags& flags) {
  add_paths_flag(command, "-f,--filename", flags.request, "The workloads to place");
  add_paths_flag(command, "--interface", flags.interfaces,
                 "ResourceInterface documents that declare workload kinds");
}

void add_trace_flag(CLI::App& command, InputFlags& flags) {
  add_paths_flag(
      command, "--trace", flags.trace,
      "The jobs that arrive, as JSON lines, CSV, SWF, the output of sacct -aPX or Workloads");
  add_trace_options(command, flags.trace_options);
}

void add_trace_options(CLI::App& command, ingest::TraceOptions& options) {
  command
      .add_option("--gpu-factor", options.gpu_factor,
                  "Multiply the job sizes of a CSV or SWF trace by this number")
      ->check(between(1e-6, 1e6));
  const auto read_rows = [&options](const std::string& text) {
    const std::size_t colon = text.find(':');
    const auto read = [](const std::string& part, std::size_t& row) {
      const std::optional<std::int64_t> number = topology::parse_digits(part);
      if (number) row = static_cast<std::size_t>(*number);
      return number || part.empty();
    };
    if (colon == std::string::npos || !read(text.substr(0, colon), options.first_row) ||
        !read(text.substr(colon + 1), options.end_row) || options.first_row >= options.end_row)
      throw UsageError("--rows \"" + text + "\" is not A:B with A below B (for example 0:1000)");
  };
  command
      .add_option_function<std::string>("--rows", read_rows,
                                        "Take rows A to B - 1 of the trace, counted from 0")
      ->type_name("A:B");
  command
      .add_option_function<double>(
          "--load", [&options](double load) { options.load = load; },
          "Stretch the arrivals until the gangs ask for this share of the GPU time")
      ->check(between(0.001, 1000));
  const auto read_columns = [&options](const std::string& text) {
    const auto columns = ingest::parse_column_names(text);
    if (!columns) throw UsageError("--columns: " + columns.error().message);
    options.columns = *columns;
  };
  command
      .add_option_function<std::string>(
          "--columns", read_columns,
          "Name the columns of a CSV trace, as in time=submit_time,gpus=gpu_num")
      ->type_name("KEY=NAME,...");
  const auto add_duration = [&](const char* name, std::int64_t& value, const char* help) {
    command
        .add_option_function<std::string>(
            name,
            [name, &value](const std::string& text) { value = read_duration(name, text, true); },
            help)
        ->type_name("DURATION");
  };
  add_duration("--start-time", options.start,
               "The time that a job needs to start, unless the trace or its class gives one");
  add_duration("--checkpoint", options.checkpoint,
               "The run time between two checkpoints, unless the trace or its class gives one");
}

void add_profile_flag(CLI::App& command, InputFlags& flags) {
  command.add_option("--profile", flags.profile,
                     "The profile that decides: default, general, kueue-0.19 or your own");
}

void add_profiles_flag(CLI::App& command, InputFlags& flags, std::vector<std::string>& names) {
  const auto take = [&](const std::vector<std::string>& given) {
    names = given;
    flags.profile = given[0];
  };
  command
      .add_option_function<std::vector<std::string>>(
          "--profile", take,
          "A profile to run: default, general, kueue-0.19 or your own. Repeat the flag to compare "
          "several")
      ->allow_extra_args(false);
}

void add_output_flag(CLI::App& command, OutputFlags& flags,
                     const std::vector<std::string>& formats) {
  flags.format = formats.front();
  std::string list;
  for (const std::string& format : formats) list += (list.empty() ? "" : "|") + format;
  command.add_option("-o,--output", flags.format, "The output format")
      ->check(CLI::IsMember(formats))
      ->type_name(list);
  command.add_flag("--no-headers", flags.no_headers, "Do not print the headers of tables");
}

void add_hostlist_flag(CLI::App& command, OutputFlags& flags) {
  command
      .add_option("--hostlist", flags.hostlist,
                  "Whether to abbreviate host names as in n[01-04] (default: on)")
      ->check(CLI::IsMember({"on", "off"}));
}

std::int64_t read_duration(const std::string& flag, const std::string& text, bool may_be_zero) {
  const bool bare = text.find_first_not_of("0123456789") == std::string::npos;
  const auto length = config::parse_any_duration(bare ? text + "s" : text);
  if (length && (*length > 0 || may_be_zero)) return *length;
  throw UsageError(flag + " \"" + text + "\" is not a duration (for example 30s)");
}

Messages start_messages(const RunFlags& flags) {
  if (!flags.timeout.empty()) {
    set_time_limit(read_duration("--timeout", flags.timeout));
  }
  constexpr int kStderr = 2;
  const char* const no_color = std::getenv("NO_COLOR");
  const bool color = flags.color == "always" || (flags.color == "auto" && is_terminal(kStderr) &&
                                                 (no_color == nullptr || *no_color == '\0'));
  const Volume volume = flags.quiet     ? Volume::kQuiet
                        : flags.verbose ? Volume::kVerbose
                                        : Volume::kNormal;
  return Messages(volume, color);
}

void add_now_flag(CLI::App& command, std::string& now) {
  command
      .add_option("--now", now,
                  "The current time (default: the clock for a server or a cluster, otherwise the "
                  "latest time in the input)")
      ->type_name("TIME");
}

std::int64_t read_now(const InputFlags& input) {
  const std::string& now = input.now;
  if (now.empty())
    return input.reads_server() || input.reads_kubernetes() ? now_seconds() * 1'000'000'000
                                                            : INT64_MIN;
  const std::optional<std::int64_t> time = ingest::parse_timestamp(now);
  if (!time)
    throw UsageError("--now: " + ingest::in_quotes(now) +
                     " is not a time (right: 2026-11-27T08:15:00Z)");
  return *time;
}

void add_lease_flag(CLI::App& command, LiveFlags& flags) {
  command.add_option("--lease", flags.lease, "Tessera's Lease (default: tessera-system/tessera)")
      ->type_name("NAMESPACE/NAME");
}

}  // namespace tessera::app
