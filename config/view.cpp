// SPDX-License-Identifier: Apache-2.0
#include "config/view.h"

#include <algorithm>

#include "config/key_table.h"
#include "config/schema.h"
#include "topology/text/wording.h"

namespace tessera::config {
namespace {

struct Line {
  std::string text;
  bool is_from_file = false;
};
using Lines = std::vector<Line>;

bool has_line_from_file(const Lines& lines) {
  return std::any_of(lines.begin(), lines.end(), std::mem_fn(&Line::is_from_file));
}

Line on_one_line(const std::string& open, const Lines& lines, const char* close) {
  std::vector<std::string> parts(lines.size());
  std::transform(lines.begin(), lines.end(), parts.begin(), std::mem_fn(&Line::text));
  return {open + joined(parts) + close, has_line_from_file(lines)};
}

/// Returns nothing if there are no lines.
Lines below(const std::string& name, Lines lines, const char* indent) {
  for (Line& each : lines) each.text.insert(0, indent);
  if (!lines.empty()) lines.insert(lines.begin(), {name + ":", has_line_from_file(lines)});
  return lines;
}

class Writer {
 public:
  Writer(Settings settings, const ViewOptions& options)
      : settings_(std::move(settings)), options_(options) {}

  std::string run() {
    line("apiVersion: tessera.dev/v1alpha1");
    line("kind: Configuration");
    for (const Key& key : root_key().keys) {
      if (key.name == "profiles") {
        write_profiles();
      } else if (options_.server || !key.is_of_server) {
        const Lines lines = lines_of(key, {settings_});
        if (!options_.effective && !has_line_from_file(lines)) continue;
        for (const Line& each : lines) line(each.text, each.is_from_file);
      }
    }
    return out_;
  }

 private:
  void line(std::string text, bool from_file = false) {
    if (options_.show_source) {
      if (text.size() < kSourceColumn) text.resize(kSourceColumn, ' ');
      text += from_file ? " # " + settings_.source : " # built in";
    }
    out_ += text + "\n";
  }

  Lines lines_of(const Key& key, Item at) const {
    if (key.is_alias) return {};
    const Lines lines = key.words                            ? value_lines(key, at)
                        : key.form.type == Form::Type::kMaps ? list_lines(key, at)
                                                             : map_lines(key, at);
    const bool needs_change = key.is_shown_if_set || (key.is_of_server && !options_.effective);
    return needs_change && !has_line_from_file(lines) ? Lines() : lines;
  }

  static Lines value_lines(const Key& key, Item at) {
    const std::vector<std::string> words = key.words(at);
    const bool is_list =
        key.form.type == Form::Type::kTexts || key.form.type == Form::Type::kChoices;
    const bool is_amounts = key.form.type == Form::Type::kAmounts,
               is_set = words != key.default_words;
    if (key.style == Key::Style::kOneLine || (!is_list && !is_amounts && !words.empty()))
      return {{key.name + ": " + key.form.line(words), is_set}};
    Lines entries(words.size());
    for (std::size_t i = 0; i < words.size(); ++i) entries[i] = {words[i], is_set};
    return below(key.name, std::move(entries), is_list ? "- " : "  ");
  }

  /// All keys of an item or an optional map are from the file.
  Lines entries_of(const Key& map, Item at) const {
    Lines all;
    for (const Key& key : map.keys) {
      for (const Line& each : lines_of(key, at))
        all.push_back({each.text, each.is_from_file || map.size != nullptr});
    }
    return all;
  }

  Lines map_lines(const Key& map, Item at) const {
    if (map.size && map.size(at) == 0) return {};
    if (map.style == Key::Style::kBlock) return below(map.name, entries_of(map, at), "  ");
    return {on_one_line(map.name + ": {", entries_of(map, at), "}")};
  }

  Lines list_lines(const Key& list, Item at) const {
    Lines all;
    for (std::size_t i = 0; i < list.size(at); ++i) {
      Lines item = entries_of(list, at.inner(i));
      if (list.style != Key::Style::kBlock) item = {on_one_line("{", item, "}")};
      for (Line& each : item) {
        if (list.style != Key::Style::kOneLine)
          each.text.insert(0, &each == item.data() ? "- " : "  ");
        all.push_back(each);
      }
    }
    if (list.style != Key::Style::kOneLine) return below(list.name, std::move(all), "");
    return {on_one_line(list.name + ": [", all, "]")};
  }

  void write_profiles() {
    const Settings built_in = built_in_settings();
    const auto is_from_file = [&](const Profile& profile) {
      const Profile* same = built_in.find_profile(profile.name);
      return same == nullptr || !differences(*same, profile).empty();
    };
    const auto& all = settings_.profiles;
    line(options_.effective || std::any_of(all.begin(), all.end(), is_from_file) ? "profiles:"
                                                                                 : "profiles: []");
    for (const Profile& profile : all) {
      if (is_from_file(profile) || options_.effective) write(profile, is_from_file(profile));
    }
  }

  const Profile* nearest_to(const Profile& profile) const {
    const auto distance = [&](const Profile& other) {
      return std::pair(&other == &profile, differences(other, profile).size());
    };
    return &*std::min_element(
        settings_.profiles.begin(), settings_.profiles.end(),
        [&](const Profile& a, const Profile& b) { return distance(a) < distance(b); });
  }

  void write(const Profile& profile, bool from_file) {
    line("- name: " + yaml_text(profile.name), from_file);
    const Profile* base = profile.name == options_.derived ? nearest_to(profile) : nullptr;
    if (base != nullptr) line("  extends: " + yaml_text(base->name), from_file);
    std::string parent;
    for (const ProfileField& field : profile_fields()) {
      if (!options_.idle_keys && field.why_without_effect(profile) != nullptr) continue;
      if (base != nullptr && field.get(*base) == field.get(profile)) continue;
      const std::size_t dot = field.path.find('.');
      const std::string above = dot == std::string::npos ? "" : field.path.substr(0, dot);
      if (!above.empty() && above != parent) line("  " + above + ":", from_file);
      parent = above;
      const std::string name = dot == std::string::npos ? field.path : field.path.substr(dot + 1);
      line((above.empty() ? "  " : "    ") + name + ": " + field.written(profile), from_file);
    }
  }

  static constexpr std::size_t kSourceColumn = 48;
  Settings settings_;
  const ViewOptions& options_;
  std::string out_;
};

}  // namespace

std::string view(const Settings& settings, const ViewOptions& options) {
  return Writer(settings, options).run();
}

}  // namespace tessera::config
