// SPDX-License-Identifier: Apache-2.0
#include "ingest/annotations/carried_groups.h"

#include <nlohmann/json.hpp>
#include <set>
#include <stdexcept>

#include "ingest/annotations/group_annotations.h"
#include "ingest/fields/fields.h"

namespace tessera::ingest {
namespace {

constexpr std::pair<const char*, GroupWord> kValueKeys[] = {{"exclusive", GroupWord::kExclusive},
                                                            {"spread", GroupWord::kSpread},
                                                            {"balance", GroupWord::kBalance},
                                                            {"maxDomains", GroupWord::kMaxDomains}};

nlohmann::json group_json(const solver::Gang& gang, std::uint32_t group) {
  const solver::GangGroup& each = gang.groups[group];
  nlohmann::json out{{"minPods", each.min_pods}};
  const auto set = [&](const char* key, const auto& value) {
    if (!value.empty()) out[key] = value;
  };
  set("name", each.name);
  set("topology", each.topology.topology);
  set("required", each.topology.required.value_or(topology::Symbol()).str());
  set("preferred", each.topology.preferred.value_or(topology::Symbol()).str());
  set("running", each.running);
  for (const auto& [key, word] : kValueKeys) set(key, annotation_value(each, word));
  if (each.end > group + 1) out["minChildren"] = each.min_children;
  for (std::uint32_t p = each.pods_begin; p < each.pods_end; ++p) {
    out["podSets"].push_back(gang.pod_sets[p].name);
    if (!gang.pod_sets[p].pods.empty()) out["pods"][gang.pod_sets[p].name] = gang.pod_sets[p].pods;
  }
  for (std::uint32_t c = group + 1; c < each.end; c = gang.groups[c].end)
    out["children"].push_back(group_json(gang, c));
  return out;
}

/// Throws std::invalid_argument at the first fault.
class GroupsReader {
 public:
  GroupsReader(topology::NameBudget& names, solver::Gang& gang) : names_(names), gang_(gang) {}

  void read(std::string_view text) {
    add(nlohmann::json::parse(text, nullptr, false), 0, 0);
    if (next_ < gang_.pod_sets.size())
      throw std::invalid_argument("pod set " + gang_.pod_sets[next_].name + " is in no group");
    for (std::uint32_t g = 0; g < gang_.groups.size(); ++g) {
      name_ = gang_.groups[g].name;
      if (const auto fault = group_fault(gang_, g)) refuse(fault->second);
    }
  }

 private:
  using Tree = nlohmann::json;
  /// Twice what a PodGroup may have: each of its sets becomes a group too.
  static constexpr std::size_t kMostGroups = 20'002, kMostDepth = 34;

  [[noreturn]] void refuse(const std::string& what) const {
    throw std::invalid_argument(name_.empty() ? what : "group " + name_ + ": " + what);
  }

  /// Absent: an empty value of that type.
  const Tree& part(const Tree& in, const std::string& key, const Tree& empty) const {
    const auto at = in.find(key);
    if (at != in.end() && at->type() != empty.type())
      refuse(key + " must be a JSON " + empty.type_name());
    return at == in.end() ? empty : *at;
  }
  std::string text(const Tree& in, const char* key) const {
    return part(in, key, no_text_).get<std::string>();
  }
  std::vector<std::string> texts(const Tree& in, const std::string& key) const {
    std::vector<std::string> out;
    for (const Tree& each : part(in, key, no_list_)) {
      if (!each.is_string()) refuse(key + " must be a list of names");
      out.push_back(each.get<std::string>());
    }
    return out;
  }
  std::int64_t count(const Tree& in, const std::string& key, std::int64_t absent) const {
    const auto at = in.find(key);
    if (at == in.end()) return absent;
    if (!at->is_number_unsigned() || at->get<std::uint64_t>() > INT32_MAX)
      refuse(key + " must be a whole number, 0 or more");
    return at->get<std::int64_t>();
  }
  std::optional<topology::Symbol> level(const Tree& in, const char* key) {
    if (text(in, key).empty()) return std::nullopt;
    const std::optional<topology::Symbol> name = names_.take(text(in, key));
    if (!name) refuse("too many different levels and resources were asked for");
    return name;
  }

  void check_keys(const Tree& in) const {
    static const std::vector<std::string> kKeys = {
        "name",   "minPods", "minChildren", "topology", "required", "preferred", "exclusive",
        "spread", "balance", "maxDomains",  "podSets",  "pods",     "running",   "children"};
    for (const auto& entry : in.items()) {
      if (std::find(kKeys.begin(), kKeys.end(), entry.key()) == kKeys.end())
        refuse(unknown_word(entry.key(), kKeys));
    }
    if (in.contains("children") && (in.contains("podSets") || in.contains("running")))
      refuse("a group has children or pods, not both");
  }

  void add_pods(const Tree& in, solver::GangGroup& group) {
    group.running = texts(in, "running");
    group.pods_begin = next_;
    std::int64_t pods = std::ssize(group.running);
    for (const std::string& name : texts(in, "podSets")) {
      if (next_ == gang_.pod_sets.size() || gang_.pod_sets[next_].name != name)
        refuse("pod set " + name + " is not the next of spec.podSets");
      solver::PodSet& pod_set = gang_.pod_sets[next_++];
      const solver::TopologyRequest& own = pod_set.topology;
      if (own.required || own.preferred || own.balance || pod_set.min_count ||
          !pod_set.unit.empty()) {
        refuse("pod set " + name +
               " may ask for slices only: write levels and minima at its group");
      }
      pod_set.pods = texts(part(in, "pods", no_map_), name);
      if (!pod_set.pods.empty() && std::ssize(pod_set.pods) != pod_set.count) {
        refuse("pod set " + name + " has " + std::to_string(pod_set.count) +
               " pods: name all of them or none");
      }
      pods += pod_set.count;
    }
    group.pods_end = next_;
    group.min_pods = count(in, "minPods", pods);
  }

  void add(const Tree& in, std::uint32_t parent, std::size_t depth) {
    if (!in.is_object()) refuse("each group must be a JSON object");
    if (depth == kMostDepth || gang_.groups.size() == kMostGroups)
      refuse("there are too many groups, or too many below each other");
    solver::GangGroup group;
    group.name = name_ = text(in, "name");
    if ((depth == 0) != name_.empty() || !seen_.insert(name_).second)
      refuse("each group but the root needs a name of its own");
    check_keys(in);
    group.parent = parent;
    group.topology.topology = text(in, "topology");
    group.topology.required = level(in, "required");
    group.topology.preferred = level(in, "preferred");
    for (const auto& [key, word] : kValueKeys) {
      if (!in.contains(key)) continue;
      if (const auto fault = set_from_value(word, text(in, key), names_, group))
        refuse(key + (": " + *fault));
    }
    add_pods(in, group);
    const Tree& children = part(in, "children", no_list_);
    group.min_children = count(in, "minChildren", std::ssize(children));
    const auto self = static_cast<std::uint32_t>(gang_.groups.size());
    gang_.groups.push_back(std::move(group));
    for (const Tree& child : children) add(child, self, depth + 1);
    gang_.groups[self].end = static_cast<std::uint32_t>(gang_.groups.size());
  }

  const Tree no_text_ = "", no_list_ = Tree::array(), no_map_ = Tree::object();
  topology::NameBudget& names_;
  solver::Gang& gang_;
  std::string name_;  // of the group that is being read
  std::set<std::string> seen_;
  std::uint32_t next_ = 0;  // pod set
};

}  // namespace

std::string carried_groups_text(const solver::Gang& gang) {
  return group_json(gang, 0).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

void read_carried_groups(FieldReader& context, const ObjectHeader& header, reader::Value root,
                         core::Workload& workload) {
  const reader::Value at = root["metadata"]["annotations"][kCarriedGroups];
  if (!at) return;
  try {
    GroupsReader(*context.names, workload.gang).read(at.text());
  } catch (const std::invalid_argument& fault) {
    workload.gang.groups.clear();
    FieldErrors(context, header, workload.invalid)
        .invalid(at, member("metadata.annotations", kCarriedGroups), fault.what());
  }
}

}  // namespace tessera::ingest
