// SPDX-License-Identifier: Apache-2.0
// The commands that show a server's objects: get, describe, top.
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <sstream>

#include "app/client/item_printer.h"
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
};

/// Goes on where the server ends a watch.
[[noreturn]] void follow(Remote& remote, http::Request request, const RemoteKind& kind,
                         std::string version, ItemPrinter& printer) {
  request.query["watch"] = "true";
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
        if (event["type"] == "DELETED" && api::text_at(event, "object.kind") == "Table")
          event["object"]["rows"][0]["cells"].back() = "(deleted)";  // in place of its age
        printer.add(kind, event["object"]);
      }
      text.erase(0, from);
      printer.flush();
      return true;
    });
  }
}

int get_raw(const ShowFlags& flags) {
  http::Request request{"GET", flags.raw};
  request.encoded = true;
  Remote(flags.server).call(request, [](std::string_view piece) { return print(piece), true; });
  return 0;
}

int get(const ShowFlags& flags) {
  Messages messages = start_messages(flags.run);
  if (flags.words.empty() == flags.raw.empty())
    throw UsageError("name a type, such as wl or nodes, or --raw PATH");
  if (!flags.raw.empty()) return get_raw(flags);
  const bool named = flags.words.size() > 1 || flags.words[0].find('/') != std::string::npos;
  const bool one =
      named && flags.words.size() == (flags.words[0].find('/') == std::string::npos ? 2U : 1U);
  if (named && (flags.all_namespaces || !flags.labels.empty() || !flags.fields.empty()))
    throw UsageError("a name does not go with -A, -l or --field-selector");
  const bool several = !named && flags.words[0].find(',') != std::string::npos;
  if (flags.watch && (several || (named && !one)))
    throw UsageError("-w follows a type or one object");
  ItemPrinter printer({flags.output.format, flags.sort_by, !flags.output.no_headers,
                       flags.all_namespaces, one || flags.watch, several});
  Remote remote(flags.server);
  ExitCode exit;
  const std::vector<RemoteObject> objects = remote.objects(flags.words, false);
  for (const RemoteObject& each : objects) {
    http::Request request{"GET",
                          each.kind.path(flags.all_namespaces ? "" : flags.namespace_name,
                                         flags.watch ? "" : each.name),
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
      messages.error(error.what());
      exit.add(error.exit());
    }
    if (!flags.watch) continue;
    printer.flush();
    follow(remote, request, each.kind, version, printer);
  }
  if (printer.flush() == 0 && !named)
    messages.note("nothing found" +
                  (flags.all_namespaces || !objects[0].kind.namespaced
                       ? ""
                       : " in namespace " + flags.namespace_name + " (-A: in all)"));
  return exit.value();
}

std::string indented(const std::string& text) {
  std::string out;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) out += "  " + printable(line) + "\n";
  return out;
}

std::string description(Remote& remote, const std::string& path, api::Json object) {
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
  try {
    http::Request request{"GET", path + "/explain"};
    request.accept = "text/plain";
    out += "Scheduling:\n" + indented(remote.call(request).body);
  } catch (const CommandError& error) {
    if (error.exit() == Exit::kConflict) out += "Scheduling:\n" + indented(error.what());
    if (error.exit() != Exit::kConflict && error.exit() != Exit::kNotFound) throw;
  }
  return out;
}

int describe(const ShowFlags& flags) {
  start_messages(flags.run);
  Remote remote(flags.server);
  const char* between = "";
  for (const RemoteObject& each : remote.objects(flags.words, true)) {
    const std::string path = each.kind.path(flags.namespace_name, each.name);
    print(std::exchange(between, "\n") + description(remote, path, remote.json({"GET", path})));
  }
  return 0;
}

std::string usage_table(const api::Json& usage, bool headers) {
  constexpr auto kRight = output::Table::Align::kRight;
  output::Table table({{"QUEUE"},
                       {"ADMITTED", kRight},
                       {"WAITING", kRight},
                       {"FLAVOR"},
                       {"RESOURCE"},
                       {"RESERVED", kRight},
                       {"QUOTA", kRight},
                       {"WAITING FOR"}});
  for (const api::Json& queue : api::at(usage, "items")) {
    std::int64_t waiting = 0;
    std::vector<std::string> reasons;
    for (const auto& each : api::at(queue, "pending").items()) {
      waiting += each.value().get<std::int64_t>();
      reasons.push_back(each.key() + " " + api::text_of(each.value()));
    }
    const api::Json& quotas = api::at(queue, "quotas");
    for (const api::Json& quota : quotas.empty() ? api::json_of("[{}]") : quotas)
      table.add({api::text_at(queue, "queue"), api::text_at(queue, "admitted"),
                 std::to_string(waiting), api::text_at(quota, "flavor"),
                 api::text_at(quota, "resource"), api::text_at(quota, "reserved"),
                 api::text_at(quota, "nominal"), joined(reasons)});
  }
  return table.text(headers);
}

int top(const ShowFlags& flags) {
  start_messages(flags.run);
  Remote remote(flags.server);
  return show_and_watch(flags.server, flags.watch, [&] {
    const api::Json usage = remote.json({"GET", "/-/usage"});
    print(flags.output.format == "json" ? api::text_of(usage) + "\n"
                                        : usage_table(usage, !flags.output.no_headers));
    return 0;
  });
}

}  // namespace

void add_show_commands(CLI::App& app, Run& run) {
  const auto [gets, of_get] = add_command(
      app, run, "get", "List objects of a server",
      "  tessera get wl -A -w                  workloads, and each change\n"
      "  tessera get cq,lq -n ml\n"
      "  tessera get nodes -l nvidia.com/gpu.clique=nvl-1\n"
      "  tessera get wl -n ml --sort-by .spec.priority -o custom-columns=NAME:.metadata.name\n"
      "  tessera get --raw /statez\n"
      "Short names: wl cq lq rf topo no po ns pc lws\n",
      get);
  add_object_words(*gets, *of_get);
  gets->add_flag("-A,--all-namespaces", of_get->all_namespaces, "Of all namespaces");
  gets->add_option("-l,--selector", of_get->labels, "Labels: a=b,c in (d,e)");
  gets->add_option("--field-selector", of_get->fields, "Fields: spec.nodeName=n1");
  gets->add_option("--sort-by", of_get->sort_by, "A path: .metadata.creationTimestamp");
  gets->add_option("-o,--output", of_get->output.format,
                   "table, wide, json, yaml, name, custom-columns=TITLE:.path,...");
  gets->add_flag("--no-headers", of_get->output.no_headers, "Tables without their first line");
  gets->add_flag("-w,--watch", of_get->watch, "Then print each change");
  gets->add_option("--raw", of_get->raw, "Print the answer to a GET of this path");
  add_verb_flags(*gets, *of_get);

  const auto [describes, of_describe] =
      add_command(app, run, "describe", "Show an object of a server, and why its workload waits",
                  "  tessera describe job/train -n ml\n", describe);
  add_object_words(*describes, *of_describe)->required();
  add_verb_flags(*describes, *of_describe);

  const auto [tops, of_top] =
      add_command(app, run, "top", "What each queue of a server holds, and what waits in it",
                  "  tessera top -w\n", top);
  add_output_flag(*tops, of_top->output, {"table", "json"});
  tops->add_flag("-w,--watch", of_top->watch, "Again after each change");
  add_verb_flags(*tops, *of_top);
}

}  // namespace tessera::app
