// SPDX-License-Identifier: Apache-2.0
#include "ingest/annotations/group_annotations.h"

#include <algorithm>

#include "ingest/fields/api_names.h"
#include "ingest/fields/fields.h"
#include "topology/nodes/integer.h"
#include "topology/text/nearest.h"

namespace tessera::ingest {
namespace {

constexpr std::array<std::string_view, 4> kGroupWords = {"exclusive", "spread", "balance",
                                                         "min-pods"};

/// The annotations with these words have other readers.
constexpr std::array<std::string_view, 3> kWordsOfAnyGang = {"max-patience", "checkpoint-interval",
                                                             "locality-wait"};

struct GroupKey {
  std::string_view word, group;  // the latter of the whole gang: empty

  std::optional<GroupWord> known() const {
    const auto* const at = std::find(kGroupWords.begin(), kGroupWords.end(), word);
    return at == kGroupWords.end()
               ? std::nullopt
               : std::optional(static_cast<GroupWord>(at - kGroupWords.begin()));
  }
};

std::optional<GroupKey> group_key(std::string_view key) {
  constexpr std::string_view kDomain = ".tessera.dev/";
  if (key.starts_with(kDomain.substr(1))) return GroupKey{key.substr(kDomain.size() - 1), {}};
  const std::size_t at = key.find(kDomain);
  if (at == std::string_view::npos) return std::nullopt;
  return GroupKey{key.substr(0, at), key.substr(at + kDomain.size())};
}

bool read_count(std::string_view text, std::int64_t least, std::int64_t& count) {
  const std::int64_t read = topology::parse_integer(text).value_or(-1);
  if (read < least || read > INT32_MAX) return false;
  count = read;
  return true;
}

/// Pods at or below a group, running ones too.
std::int64_t all_pods(const solver::Gang& gang, std::uint32_t group) {
  std::int64_t pods = 0;
  for (std::uint32_t g = group; g < gang.groups[group].end; ++g) {
    pods += std::ssize(gang.groups[g].running);
    for (std::uint32_t p = gang.groups[g].pods_begin; p < gang.groups[g].pods_end; ++p)
      pods += gang.pod_sets[p].count;
  }
  return pods;
}

std::optional<std::string> balance_fault(const solver::Gang& gang, std::uint32_t group) {
  const solver::GangGroup& each = gang.groups[group];
  if (each.spread.level) return "a group is balanced or spread, not both";
  if (each.pods_end > each.pods_begin + 1)
    return "only equal pods are balanced, and those of this group differ";
  if (each.pods_end > each.pods_begin && !gang.pod_sets[each.pods_begin].topology.layers.empty())
    return "pods are balanced or cut into slices, not both";
  if (each.end == group + 1 && each.min_pods < all_pods(gang, group))
    return "a balanced group needs all its pods: raise its minimum";
  if (each.min_children < gang.child_count(group))
    return "a balanced group needs all its child groups: raise its minimum";
  for (std::uint32_t c = group + 1; c < each.end; c = gang.groups[c].end) {
    const solver::GangGroup &first = gang.groups[group + 1], &other = gang.groups[c];
    if (other.min_pods != first.min_pods || other.min_children != first.min_children) {
      return "only equal groups are balanced, and " + first.name + " and " + other.name +
             " have different minima";
    }
  }
  return std::nullopt;
}

}  // namespace

bool is_group_annotation(std::string_view key) {
  const std::optional<GroupKey> parts = group_key(key);
  return parts && parts->known();
}

std::string annotation_value(const solver::GangGroup& group, GroupWord word) {
  if (word == GroupWord::kExclusive && group.exclusive.level) {
    return group.exclusive.level->str() + ":" +
           std::string(solver::kScopeNames[static_cast<std::size_t>(group.exclusive.scope)]);
  }
  if (word == GroupWord::kSpread && group.spread.level)
    return group.spread.level->str() + ":" + std::to_string(group.spread.most);
  if (word == GroupWord::kMaxDomains && group.max_domains.level)
    return group.max_domains.level->str() + ":" + std::to_string(group.max_domains.most);
  return word == GroupWord::kBalance && group.balance ? group.balance->str() : "";
}

std::optional<std::string> set_from_value(GroupWord word, std::string_view value,
                                          topology::NameBudget& names, solver::GangGroup& group) {
  if (word == GroupWord::kMinPods) {
    if (!read_count(value, 0, group.min_pods)) return "must be a number of pods, such as \"8\"";
    return std::nullopt;
  }
  const std::size_t colon = word == GroupWord::kBalance ? std::string_view::npos : value.find(':');
  if (!label_key_faults(value.substr(0, colon)).empty())
    return "must name a topology level, such as \"rack\"";
  const std::optional<topology::Symbol> level = names.take(value.substr(0, colon));
  if (!level) return "too many different levels and resources were asked for";
  (word == GroupWord::kExclusive ? group.exclusive.level
   : word == GroupWord::kSpread  ? group.spread.level
   : word == GroupWord::kBalance ? group.balance
                                 : group.max_domains.level) = level;
  if (colon == std::string_view::npos) return std::nullopt;
  const std::string_view rest = value.substr(colon + 1);
  if (word != GroupWord::kExclusive) {
    if (!read_count(rest, 1,
                    word == GroupWord::kSpread ? group.spread.most : group.max_domains.most))
      return "must be LEVEL or LEVEL:GROUPS, such as \"rack:2\"";
    return std::nullopt;
  }
  const auto& scopes = solver::kScopeNames;
  const auto* const scope = std::find(scopes.begin(), scopes.end(), rest);
  if (scope == scopes.end()) return "scope " + unknown_word(rest, {scopes.begin(), scopes.end()});
  group.exclusive.scope = static_cast<solver::ExclusiveScope>(scope - scopes.begin());
  return std::nullopt;
}

AnnotationPlaces read_group_annotations(FieldReader& context, const ObjectHeader& header,
                                        reader::Value annotations, FieldErrors& errors,
                                        std::vector<solver::GangGroup>& groups) {
  AnnotationPlaces places;
  std::map<std::string_view, std::uint32_t> numbers;
  std::vector<std::string> names;
  Speller speller;
  for (reader::Value v = annotations.first(); v; v = v.next()) {
    const std::optional<GroupKey> key = group_key(v.key());
    if (!key || (key->group.empty() && std::ranges::contains(kWordsOfAnyGang, key->word))) continue;
    const std::string field = member("metadata.annotations", v.key());
    if (!key->known()) {
      context.warning(header, v, field,
                      unknown_word(key->word, {kGroupWords.begin(), kGroupWords.end()}));
      continue;
    }
    for (auto g = static_cast<std::uint32_t>(names.size()); g < groups.size(); ++g) {
      numbers.emplace(groups[g].name, g);
      names.push_back(groups[g].name);
    }
    const auto group = numbers.find(key->group);
    if (group == numbers.end()) {
      errors.invalid(
          v, field, key->group,
          "no group of spec.subGroups has this name" + speller.did_you_mean(key->group, names));
      continue;
    }
    places[{group->second, *key->known()}] = context.where(header, v, field);
    if (const auto fault =
            set_from_value(*key->known(), v.text(), *context.names, groups[group->second]))
      errors.invalid(v, field, v.text(), *fault);
  }
  return places;
}

std::optional<std::pair<GroupWord, std::string>> group_fault(const solver::Gang& gang,
                                                             std::uint32_t group) {
  const solver::GangGroup& each = gang.groups[group];
  if (each.spread.level && each.end == group + 1)
    return {{GroupWord::kSpread, "the group has no child groups to spread"}};
  if (each.max_domains.level &&
      (each.balance || !each.running.empty() || each.pods_end != each.pods_begin + 1 ||
       gang.groups.size() > 1 || balance_fault(gang, group)))
    return {
        {GroupWord::kMaxDomains,
         "only a gang of equal pods without groups or slices, all needed, can have maxDomains"}};
  const std::optional<std::string> fault = each.balance ? balance_fault(gang, group) : std::nullopt;
  if (fault) return {{GroupWord::kBalance, *fault}};
  return std::nullopt;
}

}  // namespace tessera::ingest
