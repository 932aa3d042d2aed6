// SPDX-License-Identifier: Apache-2.0
// serve, reload and token.
#include <fcntl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstring>
#include <nlohmann/json.hpp>

#include "app/commands/verb_flags.h"
#include "app/console/file_writer.h"
#include "app/console/usage_error.h"
#include "app/daemon/daemon.h"
#include "ingest/fields/api_names.h"
#include "server/kubernetes/ports/resource.h"

namespace tessera::app {
namespace {

struct ServeCommand {
  server::ServeFlags serve;
  bool check = false;
};

int serve(const ServeCommand& flags) {
  if (!flags.serve.mode.empty() && !flags.serve.uses_cluster())
    throw UsageError("--mode needs --kubeconfig or --in-cluster");
  if (const std::string& pod = flags.serve.labelled_pod; !pod.empty()) {
    const kubernetes::Name name = kubernetes::Name::of_key(pod);
    if (!flags.serve.uses_cluster() || name.key() != pod ||
        !ingest::object_name_faults(name.namespace_name).empty() ||
        !ingest::object_name_faults(name.name).empty())
      throw UsageError("--label-pod needs NAMESPACE/NAME, and --kubeconfig or --in-cluster");
  }
  Messages messages = start_messages({});
  server::ServerConfig config = server::read_server_config(flags.serve);
  for (const Error& each : config.errors) messages.error(each);
  if (!config.errors.empty()) return static_cast<int>(Exit::kInvalid);
  if (!flags.check) return static_cast<int>(server::serve(flags.serve, std::move(config)));
  for (const std::string& each : config.warnings) messages.warning(each);
  print("the configuration is valid\n");
  return 0;
}

int reload(const VerbFlags& flags) {
  Messages messages = start_messages(flags.run);
  const api::Json answer = Remote(flags.server).json({"POST", "/-/reload"});
  for (const std::string& each : answer.value("warnings", std::vector<std::string>()))
    messages.warning(each);
  print("the configuration is reloaded\n");
  if (answer.contains("profile"))
    messages.note("profile " + api::text_at(answer, "profile") +
                  " decides; profileRules or serve --profile can choose another");
  return 0;
}

struct TokenFlags {
  std::string name, role = "viewer", file;
};

int create_token(const TokenFlags& flags) {
  if (flags.name.empty() || flags.name.find_first_of(": \t\r\n") != std::string::npos)
    throw UsageError("a name must not be empty, and has no colon and no space");
  const std::string token = server::new_token();
  const int file = open(flags.file.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
  char last = '\n';
  const bool open_line = pread(file, &last, 1, lseek(file, 0, SEEK_END) - 1) == 1 && last != '\n';
  if (file < 0 ||
      !write_all(file,
                 (open_line ? "\n" : "") + server::token_line(flags.role, flags.name, token)) ||
      close(file) != 0)
    throw CommandError(Exit::kInternal, flags.file + ": " + std::strerror(errno));
  print(token + "\n");
  return 0;
}

void add_token(CLI::App& app, Run& run) {
  CLI::App* parent = app.add_subcommand("token", "Manage the tokens of a server's clients")
                         ->require_subcommand(0, 1);
  const auto [creates, of_token] = add_command(
      *parent, run, "create", "Print a new token, and add its hash to the server's file",
      "  tessera token create alice --role user --tokens-file /etc/tessera/tokens > alice.token\n"
      "  tessera reload\n",
      create_token);
  creates->add_option("NAME", of_token->name, "The name of the token's user")->required();
  creates->add_option("--role", of_token->role, "The role of the token (default: viewer)")
      ->check(CLI::IsMember(
          std::vector<std::string>(server::kRoleNames.begin(), server::kRoleNames.end())));
  creates->add_option("--tokens-file", of_token->file, "The file that server.auth.tokensFile names")
      ->required();
}

}  // namespace

void add_serve(CLI::App& app, Run& run) {
  const auto [command, flags] = add_command(
      app, run, "serve", "Run the scheduler as a service, with an API for curl and kubectl",
      "  tessera serve --data-dir /tmp/tessera        on 127.0.0.1:7272, without tokens\n"
      "  tessera serve --kubeconfig ~/.kube/config --mode observe --data-dir /tmp/tessera\n"
      "  tessera serve --check --config config.yaml\n"
      "SIGTERM stores a snapshot and ends; SIGHUP reloads. `tessera config explain server` lists "
      "the settings.\n"
      "Exit: 3 configuration, 5 data folder or address in use, or Lease lost, 11 store damaged\n",
      serve);
  command->add_option(
      "--config", flags->serve.config,
      "The configuration file (default: $TESSERA_CONFIG, then /etc/tessera/config.yaml)");
  command
      ->add_option("--data-dir", flags->serve.data_dir,
                   "The data folder (default: store.dataDir of the configuration)")
      ->check(named_path());
  command->add_option("--address", flags->serve.address,
                      "Listen on this HOST:PORT (default: server.address of the configuration)");
  command->add_option("--profile", flags->serve.profile, "The profile that decides");
  CLI::Option* kubeconfig = command
                                ->add_option("--kubeconfig", flags->serve.kubeconfig,
                                             "Schedule the Kubernetes cluster that this file names")
                                ->check(named_path());
  command
      ->add_option("--context", flags->serve.context,
                   "The context of the kubeconfig (default: its current one)")
      ->needs(kubeconfig);
  command
      ->add_flag("--in-cluster", flags->serve.in_cluster,
                 "Schedule the cluster in which this process runs, with the pod's service account")
      ->excludes(kubeconfig);
  command
      ->add_option(
          "--mode", flags->serve.mode,
          "Schedule the cluster, or only read it (default: kubernetes.mode of the configuration)")
      ->check(CLI::IsMember({"schedule", "observe"}));
  command
      ->add_option("--label-pod", flags->serve.labelled_pod,
                   "Set the label tessera.dev/role of this pod to leader or standby")
      ->type_name("NAMESPACE/NAME");
  command->add_flag("--check", flags->check,
                    "Check the configuration and the files it names, then exit");
  command->add_flag("--allow-loadtest", flags->serve.allow_loadtest,
                    "Accept `tessera loadtest` while the server holds real workloads");
  command->add_flag("--drop-effects", flags->serve.drop_effects,
                    "Give up the effects of a data folder that has used effects.url, if that key "
                    "is not set");
  command->add_flag("--unsafe-filesystem", flags->serve.unsafe_filesystem,
                    "Allow a data folder on a network file system");

  const auto [reloads, of_reload] =
      add_command(app, run, "reload", "Make a server read its configuration again",
                  "  tessera reload\n", reload);
  add_verb_flags(*reloads, *of_reload);

  add_token(app, run);
}

}  // namespace tessera::app
