// SPDX-License-Identifier: Apache-2.0
// The commands that change a server's objects: apply, delete, suspend, resume, cordon, uncordon.
#include <fcntl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstring>
#include <nlohmann/json.hpp>

#include "app/client/batch_sender.h"
#include "app/commands/verb_flags.h"
#include "app/console/usage_error.h"
#include "app/session.h"
#include "model/broken_hosts.h"
#include "server/api/item_table.h"

namespace tessera::app {
namespace {

struct ChangeFlags : VerbFlags {
  std::vector<std::string> paths;
  SendOptions send;
  std::string dry_run = "none", labels, prune;
  bool all = false, stream = false, keep_running = false;
};

int send_files(const ChangeFlags& flags, bool deletes) {
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  Remote remote(flags.server, flags.stream);
  SendOptions options = flags.send;
  options.namespace_name = flags.namespace_name;
  options.deletes = deletes;
  options.dry_run = flags.dry_run != "none";
  options.strict = flags.run.strict;
  options.facts = options.facts || flags.stream;
  options.absent_is_fine = options.absent_is_fine || flags.stream;
  options.prunes = !flags.prune.empty();
  BatchSender sender(remote, std::move(options), messages, exit);
  // Listed first, so that an object that comes meanwhile stays.
  const RemoteKind pruned = flags.prune.empty() ? RemoteKind() : remote.kind(flags.prune);
  if (pruned.kind == "Workload")
    throw UsageError(
        "--prune does not take workloads, since the server makes them: prune their jobs");
  const api::Json stored = flags.prune.empty() ? api::Json() : sender.stored(pruned);
  for (const std::string& path : flags.paths) {
    const int file =
        !flags.stream || path == "-" ? STDIN_FILENO : open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) throw CommandError(Exit::kNotFound, path + ": " + std::strerror(errno));
    flags.stream ? sender.read_stream(file) : sender.read_path(path);
  }
  sender.finish();
  // A command that fails before a pipe leaves an empty input, which must not delete everything.
  if (!flags.prune.empty() && (messages.errors() > 0 || !sender.has_read(pruned))) {
    messages.warning("nothing is pruned: the input has an error, or no " + pruned.kind);
  } else if (!flags.prune.empty()) {
    sender.prune(pruned, stored);
  }
  return finish(flags.run, messages, exit);
}

int apply_files(const ChangeFlags& flags) { return send_files(flags, false); }

/// Those that are named, or those of a type that --all or -l chooses.
std::vector<RemoteObject> chosen_objects(Remote& remote, const ChangeFlags& flags) {
  if (flags.words.empty()) throw UsageError("name TYPE/NAME, or a TYPE with -l");
  const bool selects = flags.all || !flags.labels.empty();
  std::vector<RemoteObject> named = remote.objects(flags.words, !selects), chosen;
  if (!selects) return named;
  for (const RemoteObject& type : named) {
    if (!type.name.empty()) throw UsageError("a name does not go with --all or -l");
    remote.list({"GET", type.kind.path(flags.namespace_name), {{"labelSelector", flags.labels}}},
                [&](api::Json& page) {
                  for (const api::Json& each : page["items"])
                    chosen.push_back({type.kind, api::text_at(each, "metadata.name")});
                });
  }
  return chosen;
}

/// Runs `change` for each chosen object. A refusal of one does not stop the others.
int change_each(const ChangeFlags& flags, const char* done,
                const std::function<void(Remote&, const RemoteObject&)>& change) {
  Messages messages = start_messages(flags.run);
  ExitCode exit;
  Remote remote(flags.server);
  const std::vector<RemoteObject> objects = chosen_objects(remote, flags);
  if (objects.empty()) messages.note("nothing found");
  for (const RemoteObject& each : objects) {
    try {
      change(remote, each);
    } catch (const CommandError& error) {
      if (error.exit() == Exit::kNotFound && flags.send.absent_is_fine) continue;
      messages.error(error.what());
      exit.add(error.exit());
      continue;
    }
    if (!flags.run.quiet)
      print(each.kind.shown(each.name) + " " + done +
            (flags.dry_run == "none" ? "\n" : " (server dry run)\n"));
  }
  return exit.value();
}

int delete_objects(const ChangeFlags& flags) {
  if (flags.words.empty() == flags.paths.empty())
    throw UsageError("name either TYPE/NAME or -f PATH");
  if (flags.words.empty() && (flags.all || !flags.labels.empty()))
    throw UsageError("-f does not go with --all or -l");
  if (flags.words.empty()) return send_files(flags, true);
  return change_each(flags, "deleted", [&](Remote& remote, const RemoteObject& each) {
    remote.call({"DELETE",
                 each.kind.path(flags.namespace_name, each.name),
                 {{"force", flags.send.force ? "true" : ""},
                  {"dryRun", flags.dry_run == "none" ? "" : "All"}}});
  });
}

void patch_spec(Remote& remote, const std::string& path, const std::string& member) {
  remote.call({"PATCH", path, {}, R"({"spec":{)" + member + "}}", "application/merge-patch+json"});
}

/// The names of a job's Workloads.
std::vector<std::string> workloads_of(Remote& remote, const RemoteObject& job,
                                      const std::string& namespace_name) {
  std::vector<std::string> names;
  remote.call({"GET", job.kind.path(namespace_name, job.name)});
  remote.list({"GET", remote.kind("wl").path(namespace_name)}, [&](api::Json& page) {
    for (const api::Json& workload : page["items"]) {
      for (const api::Json& owner : api::at(workload, "metadata.ownerReferences")) {
        if (api::text_at(owner, "kind") == job.kind.kind && api::text_at(owner, "name") == job.name)
          names.push_back(api::text_at(workload, "metadata.name"));
      }
    }
  });
  if (names.empty())
    throw CommandError(Exit::kNotFound, job.kind.shown(job.name) + " has no Workload");
  return names;
}

/// A user of the plugin usually has a cluster and no server.
void advise_plugin_user(const ChangeFlags& flags, const std::string& active) {
  if (!runs_as_kubectl_plugin() || !flags.server.server.empty()) return;
  try {
    Remote(flags.server).call({"GET", "/statez"});
  } catch (const CommandError& error) {
    throw CommandError(error.exit(),
                       "in a cluster, set spec.active of the Gang to " + active +
                           R"(: kubectl patch gang GANG --type merge -p '{"spec":{"active":)" +
                           active + "}}' (" + error.what() + ")");
  }
}

template <bool active>
int set_active(const ChangeFlags& flags) {
  advise_plugin_user(flags, active ? "true" : "false");
  const std::string& place = flags.namespace_name;
  return change_each(
      flags, active ? "resumed" : "suspended", [&](Remote& remote, const RemoteObject& each) {
        if (each.kind.kind == "ClusterQueue" || each.kind.kind == "LocalQueue")
          return patch_spec(
              remote, each.kind.path(place, each.name),
              std::string(R"("stopPolicy":)") + (active               ? R"("None")"
                                                 : flags.keep_running ? R"("Hold")"
                                                                      : R"("HoldAndDrain")"));
        if (flags.keep_running) throw CommandError(Exit::kUsage, "--keep-running is for queues");
        const RemoteKind workloads = remote.kind("wl");
        const bool is_workload = each.kind.path(place) == workloads.path(place);
        for (const std::string& name :
             is_workload ? std::vector{each.name} : workloads_of(remote, each, place))
          patch_spec(remote, workloads.path(place, name),
                     active ? R"("active":true)" : R"("active":false)");
      });
}

/// Also takes back what `drain` has set.
void reopen(Remote& remote, const std::string& path) {
  const api::Json node = remote.json({"GET", path});
  api::Json patch{{"spec", {{"unschedulable", nullptr}}}}, others;
  if (api::at(node, "metadata.annotations").contains(api::kDrainReason))
    patch["metadata"]["annotations"][api::kDrainReason] = nullptr;
  for (const api::Json& taint : api::at(node, "spec.taints")) {
    if (api::text_at(taint, "key") != core::kDrainTaint) others.push_back(taint);
  }
  if (others.size() != api::at(node, "spec.taints").size()) {
    patch["spec"]["taints"] = std::move(others);
    patch["metadata"]["resourceVersion"] = api::text_at(node, "metadata.resourceVersion");
  }
  remote.call({"PATCH", path, {}, api::text_of(patch), "application/merge-patch+json"});
}

/// Returns the arguments as node/NAME. The server knows which nodes a domain has.
std::vector<std::string> node_words(const ChangeFlags& flags) {
  Remote remote(flags.server);
  std::vector<std::string> words;
  for (const std::string& word : flags.words) {
    const std::size_t slash = word.find('/');
    if (slash == std::string::npos || remote.find_kind(word.substr(0, slash))) {
      words.push_back(slash == std::string::npos ? "node/" + word : word);
      continue;
    }
    for (const std::string& name :
         remote.preview_drain({word}, false).value("nodes", std::vector<std::string>()))
      words.push_back("node/" + name);
  }
  return words;
}

template <bool cordons>
int set_cordon(const ChangeFlags& flags) {
  ChangeFlags of_nodes = flags;
  if (flags.words.empty() && flags.labels.empty())
    throw UsageError("name nodes, or choose them with -l");
  of_nodes.words = flags.words.empty() ? std::vector<std::string>{"nodes"} : node_words(flags);
  return change_each(
      of_nodes, cordons ? "cordoned" : "uncordoned", [](Remote& remote, const RemoteObject& each) {
        if (each.kind.kind != "Node")
          throw CommandError(Exit::kUsage, each.kind.shown(each.name) + " is no node");
        const std::string path = each.kind.path("", each.name);
        cordons ? patch_spec(remote, path, R"("unschedulable":true)") : reopen(remote, path);
      });
}

void add_file_flags(CLI::App& command, ChangeFlags& flags) {
  add_paths_flag(command, "-f,--filename", flags.paths, "The manifests");
  command
      .add_flag("--dry-run{server}", flags.dry_run,
                "Let the server check the request without changing anything")
      ->check(CLI::IsMember({"none", "server"}));
  add_verb_flags(command, flags);
}

void add_selector_flag(CLI::App& command, ChangeFlags& flags) {
  command.add_option("-l,--selector", flags.labels,
                     "Select objects by label instead of by name, as in a=b,c in (d,e)");
}

}  // namespace

void add_change_commands(CLI::App& app, Run& run) {
  const auto [applies, of_apply] = add_command(
      app, run, "apply", "Create or replace objects of a server",
      "  tessera apply -f cluster/ -f jobs/\n"
      "  tessera apply --facts -f dump.json       a cluster as it is, with its admissions\n"
      "  kubectl get nodes -w --output-watch-events -o json | tessera apply --watch-stream -f -\n",
      apply_files);
  add_file_flags(*applies, *of_apply);
  applies->get_option("-f")->required();
  applies->add_option("-n,--namespace", of_apply->namespace_name,
                      "The namespace of objects that name none");
  applies
      ->add_option("-o,--output", of_apply->send.format,
                   "The output format. json prints one line for each object")
      ->check(CLI::IsMember({"table", "name", "json"}));
  applies->add_flag("--facts", of_apply->send.facts,
                    "Store the objects as observed state: they keep their UID, times and status, "
                    "and are not validated");
  applies->add_flag("--watch-stream", of_apply->stream,
                    "Read watch events continuously, and store their objects as --facts does");
  applies
      ->add_option("--prune", of_apply->prune,
                   "Then delete the objects of this type that the input lacks; without -n, in all "
                   "namespaces")
      ->excludes("--watch-stream");

  const auto [deletes, of_delete] =
      add_command(app, run, "delete", "Delete objects of a server",
                  "  tessera delete job/train -n ml\n  tessera delete -f jobs/\n  tessera delete "
                  "jobs -l sweep=7\n",
                  delete_objects);
  add_object_words(*deletes, *of_delete);
  add_file_flags(*deletes, *of_delete);
  add_selector_flag(*deletes, *of_delete);
  deletes->add_flag("--all", of_delete->all, "Delete all objects of the type in the namespace");
  deletes->add_flag("--force", of_delete->send.force,
                    "Delete objects even if admitted workloads use them");
  deletes->add_flag("--ignore-not-found", of_delete->send.absent_is_fine,
                    "Do not fail if an object does not exist");

  const auto add_patch = [&](const char* name, const char* what, const char* examples,
                             int (*verb)(const ChangeFlags&)) {
    const auto made = add_command(app, run, name, what, examples, verb);
    add_object_words(*made.first, *made.second);
    add_selector_flag(*made.first, *made.second);
    add_verb_flags(*made.first, *made.second);
    return made;
  };
  const auto [suspends, of_suspend] =
      add_patch("suspend", "Evict and hold a workload, or all workloads of a queue",
                "  tessera suspend job/train -n ml\n  tessera suspend cq/research --keep-running\n",
                set_active<false>);
  suspends->add_flag("--keep-running", of_suspend->keep_running,
                     "Stop a queue's admissions without evicting its workloads");
  add_patch("resume", "Let a suspended workload or queue run again",
            "  tessera resume job/train -n ml\n", set_active<true>);
  add_patch("cordon", "Place no new pods on nodes or whole racks",
            "  tessera cordon gb-r01-n05\n  tessera cordon rack/nvl-1\n", set_cordon<true>);
  add_patch("uncordon", "Open nodes or racks that were cordoned or drained",
            "  tessera uncordon gb-r01-n05\n  tessera uncordon rack/nvl-1\n", set_cordon<false>);
}

}  // namespace tessera::app
