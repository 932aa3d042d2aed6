// SPDX-License-Identifier: Apache-2.0
#include "output/views/list_writer.h"

#include <yaml.h>

#include <nlohmann/json.hpp>
#include <set>

#include "output/json/json_text.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

/// Writes a JSON value as YAML: alone, or as the only item of a list.
class YamlItem {
 public:
  YamlItem(const nlohmann::ordered_json& item, std::string& out, bool in_list = true) {
    if (yaml_emitter_initialize(&emitter_) == 0) throw std::bad_alloc();
    yaml_emitter_set_width(&emitter_, -1);
    yaml_emitter_set_output(
        &emitter_,
        [](void* to, unsigned char* bytes, std::size_t size) {
          static_cast<std::string*>(to)->append(bytes, bytes + size);
          return 1;
        },
        &out);
    emit(yaml_stream_start_event_initialize(&event_, YAML_UTF8_ENCODING));
    emit(yaml_document_start_event_initialize(&event_, nullptr, nullptr, nullptr, 1));
    const std::string line = json_line(item);  // now it is valid UTF-8
    write(nlohmann::ordered_json::parse(in_list ? "[" + line + "]" : line));
    emit(yaml_document_end_event_initialize(&event_, 1));
  }
  ~YamlItem() { yaml_emitter_delete(&emitter_); }
  YamlItem(const YamlItem&) = delete;
  YamlItem& operator=(const YamlItem&) = delete;

 private:
  void emit(int made) {
    if (made == 0 || yaml_emitter_emit(&emitter_, &event_) == 0) throw std::bad_alloc();
  }

  /// A text gets quotes unless it is sure to read back as a text.
  void scalar(const std::string& text, bool is_text) {
    static const std::set<std::string> kWords = {"y",   "n",    "yes",   "no",  "on",
                                                 "off", "true", "false", "null"};
    const std::string lower = lower_case(text);
    const bool plain = !is_text || (lower[0] >= 'a' && lower[0] <= 'z' && !kWords.contains(lower));
    emit(yaml_scalar_event_initialize(
        &event_, nullptr, nullptr, reinterpret_cast<const yaml_char_t*>(text.data()),
        static_cast<int>(text.size()), 1, 1,
        plain ? YAML_ANY_SCALAR_STYLE : YAML_DOUBLE_QUOTED_SCALAR_STYLE));
  }

  void write(const nlohmann::ordered_json& value) {
    if (value.is_object()) {
      emit(yaml_mapping_start_event_initialize(&event_, nullptr, nullptr, 1,
                                               YAML_BLOCK_MAPPING_STYLE));
      for (const auto& each : value.items()) {
        scalar(each.key(), true);
        write(each.value());
      }
      emit(yaml_mapping_end_event_initialize(&event_));
    } else if (value.is_array()) {
      emit(yaml_sequence_start_event_initialize(&event_, nullptr, nullptr, 1,
                                                YAML_BLOCK_SEQUENCE_STYLE));
      for (const auto& each : value) write(each);
      emit(yaml_sequence_end_event_initialize(&event_));
    } else {
      scalar(value.is_string() ? value.get<std::string>() : value.dump(), value.is_string());
    }
  }

  yaml_emitter_t emitter_{};
  yaml_event_t event_{};
};

}  // namespace

nlohmann::ordered_json object_for(std::size_t keys) {
  nlohmann::ordered_json out = nlohmann::ordered_json::object();
  out.get_ref<nlohmann::ordered_json::object_t&>().reserve(keys);
  return out;
}

std::string yaml_text(const nlohmann::ordered_json& value) {
  std::string text;
  const YamlItem written(value, text, false);
  return text;
}

ListWriter::ListWriter(bool yaml, TextSink out)
    : yaml_(yaml),
      out_(std::move(out)),
      text_(yaml ? "apiVersion: v1\nkind: List\n" : R"({"apiVersion": "v1", "kind": "List")") {}

void ListWriter::end_list() {
  if (items_) text_ += !yaml_ ? "]" : items_ == 0U ? " []\n" : "";
}

void ListWriter::begin(std::string_view key) {
  end_list();
  text_.append(yaml_ ? "" : ",\n\"").append(key).append(yaml_ ? ":" : "\": [");
  items_ = 0;
}

void ListWriter::add(const nlohmann::ordered_json& item) {
  constexpr std::size_t kPiece = 1 << 16;
  text_ += (*items_)++ == 0 ? "\n" : yaml_ ? "" : ",\n";
  if (yaml_) {
    const YamlItem written(item, text_);
  } else {
    (text_ += json_line(item)).pop_back();
  }
  if (text_.size() < kPiece) return;
  out_(text_);
  text_.clear();
}

void ListWriter::finish() {
  end_list();
  out_(text_ + (yaml_ ? "" : "}\n"));
}

}  // namespace tessera::output
