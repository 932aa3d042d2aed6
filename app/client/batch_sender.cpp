// SPDX-License-Identifier: Apache-2.0
#include "app/client/batch_sender.h"

#include <poll.h>
#include <unistd.h>

#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "ingest/fields/object_header.h"
#include "ingest/reader/reader.h"
#include "server/objects/object.h"

namespace tessera::app {
namespace {

/// Finds where JSON objects end in a text that comes piece by piece.
class ValueEnds {
 public:
  /// The length of the whole objects at the start of `text`, which has grown since the last call.
  /// The caller removes them.
  std::size_t whole(const std::string& text) {
    std::size_t end = 0;
    for (; seen_ < text.size(); ++seen_) {
      const char c = text[seen_];
      if (std::exchange(escaped_, false)) continue;
      escaped_ = in_text_ && c == '\\';
      if (c == '"') in_text_ = !in_text_;
      if (in_text_) continue;
      if (c == '{' || c == '[') ++depth_;
      if ((c == '}' || c == ']') && depth_ > 0 && --depth_ == 0) end = seen_ + 1;
    }
    seen_ -= end;
    return end;
  }

 private:
  std::size_t seen_ = 0, depth_ = 0;
  bool in_text_ = false, escaped_ = false;
};

std::string pruning_key(std::string_view kind, std::string_view namespace_name,
                        std::string_view name) {
  return std::string(kind).append("/").append(namespace_name).append("/").append(name);
}

}  // namespace

void BatchSender::read_path(const std::string& path) { reader::read_path(path, {}, *this); }

void BatchSender::read_stream(int file) {
  ValueEnds ends;
  std::string text;
  std::array<char, 65'536> piece{};
  for (ssize_t size = 0; (size = read(file, piece.data(), piece.size())) > 0;) {
    text.append(piece.data(), static_cast<std::size_t>(size));
    const std::size_t whole = ends.whole(text);
    reader::read_text(std::string_view(text).substr(0, whole), "stream", {}, *this);
    text.erase(0, whole);
    if (text.size() > reader::Limits().max_unpacked_bytes)
      throw CommandError(Exit::kInvalid, "the stream is no series of JSON objects");
    if (pollfd more{file, POLLIN, 0}; poll(&more, 1, 0) == 0) send();
  }
  reader::read_text(text, "stream", {}, *this);
}

void BatchSender::error(Error error) {
  messages_.error(error);
  exit_.add(error.code == ErrorCode::kNotFound ? Exit::kNotFound : Exit::kInvalid);
}

bool BatchSender::plain_text(std::string_view text, std::string_view file) {
  if (!text.starts_with("#!") || !text.contains("\n#SBATCH")) return false;
  error({ErrorCode::kInvalidInput,
         "this is a Slurm batch script, and a server takes only Kubernetes objects: schedule -f "
         "and explain -f read it",
         {std::string(file), 1, 1, "", ""}});
  return true;
}

void BatchSender::object(const reader::Object& object) {
  const bool is_event = !object.root["kind"] && object.root["type"] && object.root["object"];
  const std::string_view type = is_event ? object.root["type"].text() : "";
  const reader::Value root = is_event ? object.root["object"] : object.root;
  const Where where{std::string(object.file), static_cast<int>(root.position().line),
                    static_cast<int>(root.position().column), "", ""};
  for (const Error& each : object.warnings) messages_.warning(each.text());
  if (type == "BOOKMARK") return;
  if (type == "ERROR")
    return error({ErrorCode::kInvalidInput,
                  "the watch failed: " + std::string(root["message"].text()), where});
  // One such object would make the server refuse its whole batch.
  if (const auto read = live::manifest_of(root); !read || read->kind == "List")
    return error({ErrorCode::kInvalidInput,
                  read ? "the items of a List must be a list" : read.error().message, where});
  std::string text;
  live::append_json(root, text);
  if (!root["kind"] && !root["apiVersion"] && root.size() > 0 && object.list_kind.ends_with("List"))
    text.insert(
        1, R"("apiVersion":)" + live::json_string(object.list_api_version) + R"(,"kind":)" +
               live::json_string(object.list_kind.substr(0, object.list_kind.rfind("List"))) + ",");
  if (options_.prunes && type != "DELETED") {
    const std::string_view kind = root["kind"]
                                      ? root["kind"].text()
                                      : object.list_kind.substr(0, object.list_kind.rfind("List"));
    const std::string_view own = root["metadata"]["namespace"].text();
    const std::string usual = options_.namespace_name.empty() ? "default" : options_.namespace_name;
    sent_.insert(pruning_key(kind, own.empty() ? usual : own, root["metadata"]["name"].text()));
    sent_.insert(
        pruning_key(kind, "", root["metadata"]["name"].text()));  // it may have no namespace
  }
  add(text, options_.deletes || type == "DELETED", where.file + ":" + std::to_string(where.line));
}

void BatchSender::add(const std::string& object, bool deletes, std::string place) {
  constexpr std::size_t kMostObjects = 4096, kEnoughBytes = std::size_t{3} << 20U;
  body_ += (deletes ? R"({"type":"DELETED","object":)" : R"({"type":"ADDED","object":)") + object +
           "}\n";
  ++objects_;
  places_.push_back(std::move(place));
  if (places_.size() == kMostObjects || body_.size() >= kEnoughBytes) send();
}

bool BatchSender::has_read(const RemoteKind& kind) const {
  const auto first = sent_.lower_bound(kind.kind + "/");
  return first != sent_.end() && first->starts_with(kind.kind + "/");
}

void BatchSender::prune(const RemoteKind& kind, const api::Json& stored) {
  for (const api::Json& each : stored) {
    if (sent_.contains(pruning_key(kind.kind, api::text_at(each, "metadata.namespace"),
                                   api::text_at(each, "metadata.name"))))
      continue;
    add(api::text_of(each), true, "--prune");
  }
  send();
}

api::Json BatchSender::stored(const RemoteKind& kind) {
  api::Json out = api::Json::array();
  remote_.list({"GET", kind.path(options_.namespace_name)}, [&](api::Json& page) {
    for (const api::Json& each : page["items"]) {
      api::Json& names = out.emplace_back(
          api::Json{{"apiVersion", api::at(each, "apiVersion")}, {"kind", kind.kind}});
      for (const char* key : {"namespace", "name", "uid"})
        names["metadata"][key] = api::text_at(api::at(each, "metadata"), key);
    }
  });
  return out;
}

void BatchSender::tell(const api::Json& result, const std::string& place) {
  const auto text = [&](const char* path) { return api::text_at(result, path); };
  const std::string api_version = text("apiVersion"), outcome = text("result");
  const std::string shown =
      RemoteKind{std::string(ingest::split_api_version(api_version).group), "", text("kind"), ""}
          .shown(text("name"));
  for (const api::Json& each : api::at(result, "warnings"))
    messages_.warning(place + ": " + shown + ": " + each.get<std::string>());
  if (options_.format == "json") print(api::text_of(result) + "\n");
  if (outcome != "refused") {
    if (options_.format == "name") print(shown + "\n");
    if (options_.format == "table" && messages_.volume() != Volume::kQuiet)
      print(shown + " " + (outcome == "changed" ? "configured" : outcome) +
            (options_.dry_run ? " (server dry run)\n" : "\n"));
  } else if (text("status.reason") == "UnknownKind") {
    messages_.warning(place + ": skipped: " + text("status.message"));
  } else if (text("status.reason") != "NotFound" || !options_.absent_is_fine) {
    messages_.error(place + ": " + text("status.message"));
    exit_.add(exit_of_status(result["status"].value("code", 500)));
  }
}

void BatchSender::send() {
  if (places_.empty()) return;
  const auto flag = [](bool set, const char* value = "true") { return set ? value : ""; };
  const api::Json answer = remote_.json({"POST",
                                         "/apis/tessera.dev/v1alpha1/batch",
                                         {{"defaultNamespace", options_.namespace_name},
                                          {"dryRun", flag(options_.dry_run, "All")},
                                          {"facts", flag(options_.facts)},
                                          {"force", flag(options_.force)},
                                          {"fieldValidation", flag(options_.strict, "Strict")}},
                                         std::exchange(body_, {}),
                                         "application/jsonl"});
  const api::Json& items = api::at(answer, "items");
  for (std::size_t i = 0; i < std::min(items.size(), places_.size()); ++i)
    tell(items[i], places_[i]);
  places_.clear();
  messages_.forget();  // a stream has no end
}

void BatchSender::finish() {
  send();
  if (objects_ == 0 && messages_.errors() == 0) messages_.warning("the input holds no object");
}

}  // namespace tessera::app
