// SPDX-License-Identifier: Apache-2.0
// The commands that show the objects of a server or of a Kubernetes cluster: get, describe, top.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <sstream>

#include "app/client/cluster_usage.h"
#include "app/client/item_printer.h"
#include "app/client/recent_use.h"
#include "app/commands/verb_flags.h"
#include "app/console/usage_error.h"
#include "output/text/table.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

struct ShowFlags : VerbFlags {
  OutputFlags output{"table"};
  std::string labels, fields, sort_by, raw;
  bool all_namespaces = false, watch = false;
  LiveFlags live;

  ShowFlags() { namespace_name.clear(); }
};

/// Connects, and chooses the namespace if the flags name none.
Remote connect(const ShowFlags& flags, std::string& namespace_name) {
  const char* named = std::getenv("TESSERA_SERVER");
  const bool names_server = !flags.server.server.empty() || (named != nullptr && *named != '\0');
  std::optional<kubernetes::Access> cluster;
  if (flags.live.is_given() || (runs_as_kubectl_plugin() && !names_server))
    cluster = access_of(flags.live);
  namespace_name = !flags.namespace_name.empty() ? flags.namespace_name
                   : cluster                     ? cluster->namespace_name
                                                 : "default";
  return cluster ? Remote(*cluster) : Remote(flags.server);
}

/// The word "queues" means every kind of queue of which there is an object.
std::vector<RemoteObject> listed_objects(Remote& remote, const ShowFlags& flags) {
  if (flags.watch || flags.words.size() > 1 ||
      (flags.words[0] != "queues" && flags.words[0] != "queue"))
    return remote.objects(flags.words, false);
  std::vector<RemoteObject> kinds;
  for (const char* type : {"clusterqueues", "localqueues", "queues"}) {
    const std::optional<RemoteKind> kind = remote.find_kind(type);
    if (kind && !remote.json({"GET", kind->path(""), {{"limit", "1"}}})["items"].empty())
      kinds.push_back({*kind, ""});
  }
  return kinds;
}

void complete_table(api::Json& event, api::Json& columns) {
  api::Json& table = event["object"];
  if (!table["columnDefinitions"].empty()) columns = table["columnDefinitions"];
  table["columnDefinitions"] = columns;
  for (std::size_t i = 0; event["type"] == "DELETED" && i < columns.size(); ++i) {
    if (lower_case(api::text_at(columns[i], "name")) == "age")
      table["rows"][0]["cells"][i] = "(deleted)";
  }
}

/// Goes on where the server ends a watch.
[[noreturn]] void follow(Remote& remote, http::Request request, const RemoteKind& kind,
                         std::string version, ItemPrinter& printer) {
  request.query["watch"] = "true";
  if (remote.is_cluster()) request.query["timeoutSeconds"] = "1";
  api::Json columns;  // Kubernetes sends them only with the first event.
  for (;; pause_for(1000)) {
    request.query["resourceVersion"] = version;
    std::string text;
    remote.call(request, [&](std::string_view piece) {
      text += piece;
      std::size_t from = 0;
      for (std::size_t end = 0; (end = text.find('\n', from)) != std::string::npos;
           from = end + 1) {
        api::Json event = api::json_of(std::string_view(text).substr(from, end - from));
        if (event["type"] == "ERROR")
          throw CommandError(Exit::kConflict, api::text_at(event, "object.message"));
        version = api::text_at(event, "object.metadata.resourceVersion");
        if (api::text_at(event, "object.kind") == "Table") complete_table(event, columns);
        printer.add(kind, event["object"]);
      }
      text.erase(0, from);
      printer.flush();
      return true;
    });
  }
}

int get_raw(Remote& remote, const ShowFlags& flags) {
  http::Request request{"GET", flags.raw};
  request.encoded = true;
  remote.call(request, [](std::string_view piece) { return print(piece), true; });
  return 0;
}

int get(const ShowFlags& flags) {
  Messages messages = start_messages(flags.run);
  if (flags.words.empty() == flags.raw.empty())
    throw UsageError("name a type, such as wl or nodes, or --raw PATH");
  std::string place;
  Remote remote = connect(flags, place);
  if (!flags.raw.empty()) return get_raw(remote, flags);
  const bool named = flags.words.size() > 1 || flags.words[0].find('/') != std::string::npos;
  const bool one =
      named && flags.words.size() == (flags.words[0].find('/') == std::string::npos ? 2U : 1U);
  if (named && (flags.all_namespaces || !flags.labels.empty() || !flags.fields.empty()))
    throw UsageError("a name does not go with -A, -l or --field-selector");
  const bool several = !named && flags.words[0].find(',') != std::string::npos;
  if (flags.watch && (several || (named && !one)))
    throw UsageError("-w follows a type or one object");
  PrintOptions options{flags.output.format, flags.sort_by, !flags.output.no_headers,
                       flags.all_namespaces, one || flags.watch};
  const ItemPrinter checked(options);  // A wrong format is reported even without a server.
  const std::vector<RemoteObject> objects = listed_objects(remote, flags);
  options.kinds = !named && objects.size() > 1;
  ItemPrinter printer(options);
  ExitCode exit;
  for (const RemoteObject& each : objects) {
    http::Request request{
        "GET",
        each.kind.path(flags.all_namespaces ? "" : place, flags.watch ? "" : each.name),
        {{"labelSelector", flags.labels},
         {"fieldSelector", named ? "metadata.name=" + each.name : flags.fields}}};
    printer.prepare(request);
    std::string version;
    try {
      remote.list(request, [&](api::Json& page) {
        version = api::text_at(page, "metadata.resourceVersion");
        printer.add(each.kind, page);
      });
    } catch (const CommandError& error) {
      if (error.exit() != Exit::kNotFound) throw;
      const bool lacks_definition =
          !named && each.kind.group == "tessera.dev" && remote.is_cluster();
      messages.error(
          lacks_definition
              ? "the cluster has no Gangs, because Tessera is not installed as its scheduler: "
                "try `get podgroups` for KAI, or `get workloads` for Kueue"
              : error.what());
      exit.add(error.exit());
    }
    if (!flags.watch) continue;
    printer.flush();
    follow(remote, request, each.kind, version, printer);
  }
  if (printer.flush() == 0 && !named)
    messages.note("nothing found" +
                  (flags.all_namespaces || objects.empty() || !objects[0].kind.namespaced
                       ? ""
                       : " in namespace " + place + " (-A lists all namespaces)"));
  return exit.value();
}

std::string indented(const std::string& text) {
  std::string out;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) out += "  " + printable(line) + "\n";
  return out;
}

std::string description(api::Json object) {
  std::string out;
  for (const auto& [title, field] :
       {std::pair("Name:       ", "metadata.name"), std::pair("Namespace:  ", "metadata.namespace"),
        std::pair("Kind:       ", "kind"), std::pair("Version:    ", "apiVersion"),
        std::pair("Uid:        ", "metadata.uid"),
        std::pair("Created:    ", "metadata.creationTimestamp")}) {
    if (const std::string value = api::text_at(object, field); !value.empty())
      out += title + printable(value) + "\n";
  }
  if (object["metadata"]["annotations"].is_object())
    object["metadata"]["annotations"].erase("kubectl.kubernetes.io/last-applied-configuration");
  const auto add = [&](const char* title, const api::Json& part) {
    if (!part.empty()) out += title + indented(yaml_of(part));
  };
  add("Labels:\n", api::at(object, "metadata.labels"));
  add("Annotations:\n", api::at(object, "metadata.annotations"));
  add("Spec:\n", api::at(object, "spec"));
  add("Status:\n", api::at(object, "status"));
  for (const char* key : {"apiVersion", "kind", "metadata", "spec", "status"}) object.erase(key);
  add("Fields:\n", object);
  return out;
}

std::string explanation_by_server(Remote& remote, const std::string& path) {
  try {
    http::Request request{"GET", path + "/explain"};
    request.accept = "text/plain";
    return remote.call(request).body;
  } catch (const CommandError& error) {
    if (error.exit() == Exit::kConflict) return error.what();
    if (error.exit() != Exit::kNotFound) throw;
  }
  return {};
}

/// Returns what the scheduler has recorded in the Gangs of an object.
std::string explanation_by_gangs(Remote& cluster, const api::Json& object) {
  const std::string place = api::text_at(object, "metadata.namespace");
  std::string out;
  const auto take = [&](api::Json& page) {
    for (const api::Json& gang : page["items"]) {
      const api::Json& owners = api::at(gang, "metadata.ownerReferences");
      if (std::none_of(owners.begin(), owners.end(), [&](const api::Json& owner) {
            return api::at(owner, "uid") == api::at(object, "metadata.uid");
          }))
        continue;
      const auto status = [&](const std::string& key) {
        return api::text_at(gang, "status." + key);
      };
      out += "Gang " + api::text_at(gang, "metadata.name") + " is " + status("phase") +
             (status("reason").empty() ? "" : " (" + status("reason") + ")") +
             (status("message").empty() ? "" : ": " + status("message"));
      out += out.ends_with('.') ? "\n" : ".\n";
    }
  };
  try {
    if (!place.empty()) cluster.list({"GET", cluster.kind("gangs").path(place)}, take);
  } catch (const CommandError& error) {
    if (error.exit() != Exit::kNotFound) return error.what();
  }
  return out;
}

int describe(const ShowFlags& flags) {
  start_messages(flags.run);
  std::string place;
  Remote remote = connect(flags, place);
  const char* between = "";
  for (const RemoteObject& each : remote.objects(flags.words, true)) {
    const std::string path = each.kind.path(place, each.name);
    const api::Json object = remote.json({"GET", path});
    const std::string why = remote.is_cluster() ? explanation_by_gangs(remote, object)
                                                : explanation_by_server(remote, path);
    print(std::exchange(between, "\n") + description(object) +
          (why.empty() ? "" : "Scheduling:\n" + indented(why)));
  }
  return 0;
}

std::string usage_table(const api::Json& usage, bool headers) {
  constexpr auto kRight = output::Table::Align::kRight;
  std::vector<output::Table::Column> columns{
      {"QUEUE"},    {"ADMITTED", kRight}, {"WAITING", kRight}, {"FLAVOR"},
      {"RESOURCE"}, {"RESERVED", kRight}, {"QUOTA", kRight},   {"WAITING FOR"}};
  const api::Json& items = api::at(usage, "items");
  const bool has_use = std::any_of(
      items.begin(), items.end(), [](const api::Json& each) { return each.contains("recentUse"); });
  if (has_use) columns.insert(columns.end() - 1, {"RECENT USE", kRight});
  output::Table table(columns);
  for (const api::Json& queue : items) {
    std::int64_t waiting = 0;
    std::vector<std::string> reasons;
    for (const auto& each : api::at(queue, "pending").items()) {
      waiting += each.value().get<std::int64_t>();
      reasons.push_back(each.key() + " " + api::text_of(each.value()));
    }
    const api::Json& quotas = api::at(queue, "quotas");
    for (const api::Json& quota : quotas.empty() ? api::json_of("[{}]") : quotas) {
      std::vector cells{api::text_at(queue, "queue"),    api::text_at(queue, "admitted"),
                        std::to_string(waiting),         api::text_at(quota, "flavor"),
                        api::text_at(quota, "resource"), api::text_at(quota, "reserved"),
                        api::text_at(quota, "nominal"),  joined(reasons)};
      if (has_use) cells.insert(cells.end() - 1, use_text(api::at(queue, "recentUse")));
      table.add(std::move(cells));
    }
  }
  return table.text(headers);
}

int top(const ShowFlags& flags) {
  start_messages(flags.run);
  std::string place;
  Remote remote = connect(flags, place);
  const auto text = [&] {
    api::Json usage =
        remote.is_cluster() ? cluster_usage(remote) : remote.json({"GET", "/-/usage"});
    add_recent_use(recent_use(remote, flags.live, LedgerNeed::kOptional), usage);
    return flags.output.format == "json" ? api::text_of(usage) + "\n"
                                         : usage_table(usage, !flags.output.no_headers);
  };
  if (!flags.watch || !remote.is_cluster())
    return show_and_watch(flags.server, flags.watch, [&] { return print(text()), 0; });
  for (std::string shown;; pause_for(5000)) {
    const std::string now = text();
    if (now != shown) print((shown.empty() ? "" : "\n") + now);
    shown = now;
  }
}

int show_use(const ShowFlags& flags) {
  Messages messages = start_messages(flags.run);
  std::string place;
  Remote remote = connect(flags, place);
  const api::Json accounts = recent_use(remote, flags.live, LedgerNeed::kRequired);
  if (api::at(accounts, "items").empty())
    messages.note(
        "no use is recorded: that needs queues, and admissionFairSharing in the scheduler's "
        "configuration");
  for (const api::Json& each : api::at(accounts, "warnings"))
    messages.warning(each.get<std::string>());
  for (const api::Json& each : api::at(accounts, "notes")) messages.note(each.get<std::string>());
  print(flags.output.format == "json" ? api::text_of(accounts) + "\n"
                                      : recent_use_table(accounts, !flags.output.no_headers));
  return 0;
}

void add_source_flags(CLI::App& command, ShowFlags& flags) {
  add_verb_flags(command, flags);
  for (CLI::Option* option : add_live_flags(command, flags.live)) option->excludes("--server");
}

}  // namespace

void add_show_commands(CLI::App& app, Run& run) {
  const auto [gets, of_get] = add_command(
      app, run, "get", "List objects",
      "  tessera get wl -A -w                  workloads, and each change\n"
      "  tessera get cq,lq -n ml\n"
      "  tessera get nodes -l topology.kubernetes.io/zone=eu-1a\n"
      "  tessera get wl -n ml --sort-by .spec.priority -o custom-columns=NAME:.metadata.name\n"
      "  tessera get --raw /statez\n"
      "Short names: wl cq lq rf topo no po ns pc lws\n",
      get);
  add_object_words(*gets, *of_get);
  gets->add_flag("-A,--all-namespaces", of_get->all_namespaces,
                 "List the objects of all namespaces");
  gets->add_option("-l,--selector", of_get->labels,
                   "Select objects by label, as in a=b,c in (d,e)");
  gets->add_option("--field-selector", of_get->fields,
                   "Select objects by field, as in spec.nodeName=n1");
  gets->add_option("--sort-by", of_get->sort_by,
                   "Sort by a field, such as .metadata.creationTimestamp");
  gets->add_option(
      "-o,--output", of_get->output.format,
      "The output format: table, wide, json, yaml, name or custom-columns=TITLE:.path,...");
  gets->add_flag("--no-headers", of_get->output.no_headers, "Do not print the headers of tables");
  gets->add_flag("-w,--watch", of_get->watch, "Keep running, and print each change");
  gets->add_option("--raw", of_get->raw, "Print the answer to a GET of this path");
  add_source_flags(*gets, *of_get);

  const auto [describes, of_describe] =
      add_command(app, run, "describe", "Show an object, and why its workload waits",
                  "  tessera describe job/train -n ml\n", describe);
  add_object_words(*describes, *of_describe)->required();
  add_source_flags(*describes, *of_describe);

  const auto [tops, of_top] =
      add_command(app, run, "top", "Show each queue's quota, use and waiting workloads",
                  "  tessera top -w\n", top);
  add_output_flag(*tops, of_top->output, {"table", "json"});
  tops->add_flag("-w,--watch", of_top->watch,
                 "Keep running, and print the table after each change");
  add_source_flags(*tops, *of_top);
  add_lease_flag(*tops, of_top->live);

  const auto [uses, of_use] =
      add_command(app, run, "usage", "Show each queue's past use beside its weight",
                  "  tessera usage\n  kubectl tessera usage -o json\n", show_use);
  add_output_flag(*uses, of_use->output, {"table", "json"});
  add_source_flags(*uses, *of_use);
  add_lease_flag(*uses, of_use->live);
}

}  // namespace tessera::app
