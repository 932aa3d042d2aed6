// SPDX-License-Identifier: Apache-2.0
#include "server/routes/write_routes.h"

#include <algorithm>
#include <array>
#include <memory>

#include "server/api/delete_options.h"
#include "topology/text/wording.h"

namespace tessera::server {
namespace {

using api::Answer;
using api::refuse;
using api::Write;
using live::json_string;

constexpr std::size_t kMostInBatch = 4096, kMostWarnings = 10;

/// What the parameters and the caller say of each write.
Answer<Write> write_like(const Call& call) {
  if (call.service.mirrors_cluster())
    return refuse(405, "this server follows a Kubernetes cluster: change the object there");
  if (const Routed may = call.need(Role::kUser); !may) return std::unexpected(may.error());
  const std::string dry_run = call.request.parameter("dryRun"),
                    validation = call.request.parameter("fieldValidation");
  if (!dry_run.empty() && dry_run != "All") return refuse(400, "dryRun must be All");
  if (!validation.empty() && validation != "Strict" && validation != "Warn" &&
      validation != "Ignore")
    return refuse(400, "fieldValidation must be Strict, Warn or Ignore");
  const Answer<bool> facts = call.flag("facts"), force = call.flag("force");
  if (!facts || !force) return std::unexpected(facts ? force.error() : facts.error());
  if (const Routed may = call.need(*facts ? Role::kOperator : Role::kUser); !may)
    return std::unexpected(may.error());
  return Write{.dry_run = !dry_run.empty(),
               .facts = *facts,
               .force = *force,
               .strict = validation == "Strict",
               .by_operator = call.caller.role >= Role::kOperator};
}

/// A browser sends a form to any address without asking. So the types of forms are refused.
Routed check_media_type(const http::Request& request) {
  constexpr std::array kTypes = {
      "",          "application/json",  "application/yaml",     "application/x-yaml",
      "text/yaml", "application/jsonl", "application/x-ndjson", "application/json-lines"};
  if (std::find(kTypes.begin(), kTypes.end(), request.content_type) != kTypes.end()) return {};
  if (request.content_type == api::kProtobuf)
    return refuse(415,
                  "this server does not read objects in protobuf. Add this to the command: "
                  "--dry-run=client -o yaml | kubectl apply -f -");
  return refuse(415, "send Content-Type: application/json or application/yaml");
}

/// Calls `take` with the one object of a text. The write gets the warnings about the text.
Routed read_one(const std::string& text, Write& write,
                const std::function<Routed(reader::Value)>& take) {
  int objects = 0;
  Routed taken;
  const Result<void> read = live::for_each_value_while(text, [&](const reader::Object& each) {
    objects += each.list_kind.empty() ? 1 : 2;
    if (objects != 1) return false;
    taken = take(each.root);
    for (const Error& warning : each.warnings) write.warnings.push_back(warning.text());
    return true;
  });
  if (!read) return refuse(400, read.error().text());
  if (objects != 1 || text[text.find_first_not_of(" \t\r\n")] == '[')
    return refuse(400,
                  "the body must be one object (for many: POST /apis/tessera.dev/v1alpha1/batch)");
  return taken;
}

Routed read_object(const http::Request& request, Write& write) {
  live::Manifest& named = write.manifest;
  if (Routed known = check_media_type(request); !known) return known;
  return read_one(request.body, write, [&](reader::Value root) -> Routed {
    Result<live::Manifest> sent = live::manifest_of(root);
    if (!sent) return refuse(400, sent.error().message);
    for (const auto& [field, member] :
         {std::pair("apiVersion", &live::Manifest::api_version),
          std::pair("kind", &live::Manifest::kind),
          std::pair("metadata.namespace", &live::Manifest::namespace_name),
          std::pair("metadata.name", &live::Manifest::name)}) {
      std::string& value = (*sent).*member;
      if (value.empty()) value = named.*member;
      if (!(named.*member).empty() && value != named.*member)
        return refuse(400, std::string(field) + " is \"" + value + "\", but the path says \"" +
                               named.*member + "\"");
    }
    named = *std::move(sent);
    return {};
  });
}

/// Our reader sees the patch first: it bounds the depth and refuses a key that comes twice.
Routed read_patch(const http::Request& request, std::size_t object_bytes, Write& write) {
  // Other writes wait while it is merged. It may remove as much as it adds, and have white space.
  constexpr std::size_t kLeastLimit = 64 * std::size_t{1024};
  if (const std::size_t most = std::max(kLeastLimit, 2 * object_bytes); request.body.size() > most)
    return refuse(413, "a patch may have " + std::to_string(most) +
                           " bytes (twice server.limits.maxObjectBytes)");
  const auto type = api::patch_type(request.content_type);
  if (!type)
    return refuse(415,
                  "a patch must be application/merge-patch+json, strategic-merge-patch+json, "
                  "json-patch+json or apply-patch+yaml");
  write.patch_type = *type;
  const bool yaml = type == api::PatchType::kApply, steps = type == api::PatchType::kJson;
  return read_one(
      yaml ? request.body : R"({"kind":"x","x":)" + request.body + "}", write,
      [&](reader::Value root) -> Routed {
        const reader::Value patch = yaml ? root : root["x"];
        if ((!yaml && root.size() != 2) ||
            !patch.is(steps ? reader::Type::kSequence : reader::Type::kMap))
          return refuse(400, steps ? "this patch must be a list" : "this patch must be an object");
        live::append_json(patch, write.patch);
        return {};
      });
}

Routed read_delete_options(const http::Request& request, Write& write) {
  write.force = write.force || request.parameter("gracePeriodSeconds") == "0";
  if (request.body.empty()) return {};
  if (request.content_type == api::kProtobuf)
    return api::take_protobuf_delete_options(request.body, write);
  return read_one(request.body, write,
                  [&](reader::Value options) { return api::take_delete_options(options, write); });
}

http::Response written_response(const Results& results, const std::string& api_version,
                                bool warns) {
  if (!results) return error_response(results.error());
  const Answer<api::Written>& written = results->front();
  if (!written) return error_response(written.error());
  http::Response out{written->result == api::Written::Result::kCreated ? 201 : 200,
                     written->item.text(api_version) + "\n"};
  for (std::size_t i = 0; warns && i < std::min(kMostWarnings, written->warnings.size()); ++i)
    out.headers.emplace_back("Warning", warning_header(written->warnings[i]));
  return out;
}

/// `names`: for each item, its keys before the result.
http::Response batch_response(const Results& results, const std::vector<std::string>& names) {
  constexpr std::array kResults = {"created", "changed", "unchanged", "deleted"};
  if (!results) return error_response(results.error());
  http::Response out{200, R"({"apiVersion":"tessera.dev/v1alpha1","kind":"BatchResult","items":[)"};
  for (std::size_t i = 0; i < names.size(); ++i) {
    const Answer<api::Written>& each = (*results)[i];
    out.body += (i == 0 ? "\n{" : ",\n{") + names[i];
    if (!each) {
      out.code = 207;
      out.body += R"(,"result":"refused","status":)" + each.error().json() + "}";
      continue;
    }
    if (!names[i].starts_with(R"("name")"))
      out.body += R"(,"name":)" + json_string(each->item.name());
    out.body += R"(,"result":")" + std::string(kResults[static_cast<std::size_t>(each->result)]) +
                R"(","resourceVersion":")" + std::to_string(each->item.version()) + "\"";
    if (each->released) out.body += R"(,"released":true)";
    std::vector<std::string> warnings;
    for (std::size_t k = 0; k < std::min(kMostWarnings, each->warnings.size()); ++k)
      warnings.push_back(json_string(each->warnings[k]));
    out.body += warnings.empty() ? "}" : R"(,"warnings":[)" + joined(warnings, ",") + "]}";
  }
  out.body += "]}\n";
  return out;
}

template <class Render>
void submit(Call& call, std::vector<Write>&& writes, Render render) {
  call.service.write(std::move(writes), call.request.body.size(),
                     [respond = call.respond, render = std::move(render)](Results results) mutable {
                       respond([render = std::move(render), results = std::move(results)] {
                         return render(results);
                       });
                     });
}

}  // namespace

Routed write_object(Call& call, const Resource& resource) {
  const std::string& method = call.request.method;
  const bool whole = resource.part.empty(),
             everywhere = resource.kind->reader.namespaced && resource.namespace_name.empty();
  const bool known = resource.name.empty() ? method == "POST" && !everywhere
                     : method == "DELETE"  ? whole
                                           : (method == "PUT" || method == "PATCH") &&
                                                (whole || resource.part == "status");
  if (!known) return refuse(405, "this path does not take " + method);
  Answer<Write> write = write_like(call);
  if (!write) return std::unexpected(write.error());
  if (Routed may = call.need(resource.kind->is_of_users() ? Role::kUser : Role::kOperator); !may)
    return may;
  write->verb = method == "POST"    ? Write::Verb::kCreate
                : method == "PUT"   ? Write::Verb::kReplace
                : method == "PATCH" ? Write::Verb::kPatch
                                    : Write::Verb::kDelete;
  write->only_status = !whole;
  write->manifest.api_version = resource.api_version;
  write->manifest.kind = resource.kind->kind;
  write->manifest.namespace_name = resource.namespace_name;
  write->manifest.name = resource.name;
  Routed read = method == "PATCH"
                    ? read_patch(call.request, bounds_of(call.settings).object_bytes, *write)
                : method == "DELETE" ? read_delete_options(call.request, *write)
                                     : read_object(call.request, *write);
  if (!read) return read;
  std::vector<Write> writes;
  writes.push_back(*std::move(write));
  submit(call, std::move(writes),
         [version = resource.api_version,
          warns = call.request.parameter("fieldValidation") != "Ignore"](const Results& results) {
           return written_response(results, version, warns);
         });
  return {};
}

Routed write_batch(Call& call) {
  const http::Request& request = call.request;
  Answer<std::vector<Write>> writes = call.need("POST")
                                          .and_then([&] { return check_media_type(request); })
                                          .and_then([&] { return write_like(call); })
                                          .and_then([&](const Write& like) {
                                            return api::writes_of(request.body, like, kMostInBatch);
                                          });
  if (!writes) return std::unexpected(writes.error());
  if (request.body.find_first_not_of(" \t\r\n") == std::string::npos)
    return refuse(400, "the body is empty");
  std::vector<std::string> names;
  for (Write& each : *writes) {
    live::Manifest& sent = each.manifest;
    names.push_back(
        (sent.name.empty() ? "" : R"("name":)" + json_string(sent.name) + ",") +
        R"("apiVersion":)" + json_string(sent.api_version) + R"(,"kind":)" +
        json_string(sent.kind) +
        (sent.namespace_name.empty() ? "" : R"(,"namespace":)" + json_string(sent.namespace_name)));
    if (sent.namespace_name.empty()) sent.namespace_name = request.parameter("defaultNamespace");
  }
  submit(call, *std::move(writes), [names = std::move(names)](const Results& results) {
    return batch_response(results, names);
  });
  return {};
}

}  // namespace tessera::server
