// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/site.h"

#include <algorithm>
#include <functional>

#include "ingest/drafts/shapes.h"
#include "ingest/fields/api_names.h"
#include "topology/text/hostlist.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {

Symbol memory_resource() {
  static const Symbol kName("memory");
  return kName;
}

Symbol slots_resource() {
  static const Symbol kName("slurm/job-slots");
  return kName;
}

bool Site::attempt(int line, const std::function<void()>& read) {
  constexpr int kMostErrors = 100;
  try {
    read();
    return true;
  } catch (Fault& fault) {
    Error& error = fault.error;
    error.where.file = file;
    if (error.where.line == 0) error.where.line = line;
    const int errors = ++errors_of_file[file];
    if (errors == kMostErrors) error.message += " (further errors of this file are not shown)";
    if (errors <= kMostErrors) context.errors.push_back(std::move(error));
    return false;
  }
}

void Site::warn(std::string message, Where where) const {
  context.warnings.push_back({ErrorCode::kInvalidInput, std::move(message), std::move(where)});
}

void Site::warn_of(const Hosts& hosts, const char* one, const char* many,
                   const std::string& rest) const {
  if (!hosts.empty()) warn(counted(std::ssize(hosts), one, many) + rest + ": " + folded(hosts));
}

void Site::spend(const Field& field, std::size_t names) {
  if (static_cast<std::int64_t>(names) > names_left)
    field.refuse("the Slurm files name too many hosts, counted once for each list and feature");
  names_left -= static_cast<std::int64_t>(names);
}

Hosts Site::hosts(const Field& list) {
  if (!list) return {};
  constexpr std::int64_t kLongestList = 1'000'000;
  const std::int64_t most = std::min(names_left, kLongestList);
  const auto names =
      output::expand_hosts(joined(split(list.text, " \t\n"), ","), static_cast<std::size_t>(most));
  if (!names) {
    // It may have been expanded nearly to its end.
    if (list.text.find('[') != std::string::npos) names_left -= most / 10;
    const std::string& why = names.error().message;
    const int column = names.error().where.column;
    list.refuse(column == 0 ? why
                            : why.substr(why.rfind("\": ") + 3) + " at character " +
                                  std::to_string(column));
  }
  spend(list, names->size());
  Hosts all;
  all.reserve(names->size());
  for (const std::string& name : *names) {
    const auto is_odd = [](char c) {
      return std::isalnum(static_cast<unsigned char>(c)) == 0 && c != '-' && c != '.' && c != '_' &&
             c != ':';
    };
    if (std::any_of(name.begin(), name.end(), is_odd))
      list.refuse("a name has only letters, digits and - . _ :");
    const Symbol known = Symbol::find(name);
    if (known.empty() && --new_names_left < 0)
      list.refuse("the Slurm files name too many different hosts");
    all.push_back(known.empty() ? Symbol(name) : known);
  }
  return all;
}

Gres Site::gres(const Field& list) const {
  std::string bare;
  bool in_note = false;
  for (const char c : list ? list.text : "") {
    in_note = in_note || c == '(';
    if (!in_note) bare += c;
    in_note = in_note && c != ')';
  }
  Gres all;
  for (const std::string& entry : split(bare, ",")) {
    std::vector<std::string> parts = split(entry, ":=/");
    if (parts.size() > 1 && parts[0] == "gres") parts.erase(parts.begin());
    const bool endless = std::erase(parts, "no_consume") > 0;
    const auto is_amount = [](const std::string& text) {
      return text[0] <= '9' && text.find_first_not_of("0123456789KMGTPkmgtp-") == std::string::npos;
    };
    std::int64_t amount = 1;
    if (parts.size() > 2 || (parts.size() == 2 && is_amount(parts[1]))) {
      amount = list.with(parts.back()).size(1).value_or(0);
      parts.pop_back();
    }
    if (parts.empty() || parts.size() > 2)
      list.refuse("must be NAME[:TYPE][:COUNT], such as gpu:4");
    if (lower_case(parts[0]) == "none") continue;
    const std::optional<Symbol> resource =
        parts[0] == "gpu" ? topology::gpu_resource()
                          : context.names->take(label_key(kGresLabel, parts[0]));
    if (!resource || !context.node_resources.add(*resource))
      list.refuse("the input has too many different resources");
    all.amounts.add({{*resource, endless ? topology::saturating_mul(amount, kJobSlots) : amount}});
    if (parts.size() == 2) all.types.push_back(joined(parts, "."));
  }
  return all;
}

Amounts Site::tres(const Field& list) const {
  Amounts all, by_type;
  for (const std::string& entry : split(list.text, ",")) {
    const Field value = list.with(entry.substr(entry.find('=') + 1));
    if (entry.starts_with("cpu="))
      all.set(topology::cpu_resource(), 1000 * value.count().value_or(0));
    if (entry.starts_with("mem=")) all.set(memory_resource(), value.size().value_or(0));
    if (!entry.starts_with("gres")) continue;
    const Gres one = gres(list.with(entry));
    (one.types.empty() ? all : by_type).add(one.amounts);
  }
  all.raise_to(by_type);  // Slurm lists a device with its type and without
  return all;
}

WrittenLayout& Site::layout(const std::string& name, WrittenLayout::Kind kind, bool of_yaml,
                            int line) {
  constexpr std::size_t kMostLayouts = 64;
  const Field named{"topology", name.empty() ? kLayoutWords[static_cast<int>(kind)] : name, line};
  if (layouts.size() == kMostLayouts && !layouts.contains({named.text, of_yaml}))
    named.refuse("at most 64 topologies are read");
  WrittenLayout& found =
      layouts
          .try_emplace({named.text, of_yaml},
                       WrittenLayout{named.text, kind, false, of_yaml, {}, {}, at(line)})
          .first->second;
  if (found.kind != kind) named.refuse("is of another kind in " + found.where.file);
  return found;
}

std::string folded(const Hosts& hosts) {
  std::vector<std::string> names;
  for (const Symbol host : hosts) names.push_back(host.str());
  return output::shown_hosts(std::move(names), true, output::kMostHostText);
}

std::string label_key(const std::string& prefix, std::string_view name) {
  const std::string whole(name);
  return prefix +
         (!name.empty() && is_label_value(name) ? whole : with_hash(dns_label(name), whole));
}

std::string object_name(const std::string& name) {
  const std::string label = dns_label(name);
  return label == name ? label : with_hash(label, name);
}

}  // namespace tessera::ingest::slurm
