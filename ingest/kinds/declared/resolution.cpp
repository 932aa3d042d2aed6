// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/declared/resolution.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "ingest/fields/field_errors.h"

namespace tessera::ingest {
namespace {

std::pair<std::string_view, std::string_view> target_of(const ResourceInterface& of) {
  return {of.group, of.kind};
}

auto precedence(const ResourceInterface& of) {
  return std::tuple(target_of(of), ~of.priority, of.version == "*", std::string_view(of.version));
}

}  // namespace

void settle_interfaces(ReadContext& context) {
  auto all = std::exchange(context.interfaces, {});
  std::erase_if(all,
                [](const auto& each) { return each->mode == ResourceInterface::Mode::kDisabled; });
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) {
    return precedence(*a) != precedence(*b) ? precedence(*a) < precedence(*b) : a->name < b->name;
  });
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::size_t other =
        i > 0 && precedence(*all[i - 1]) == precedence(*all[i]) ? i - 1 : i + 1;
    if (other == all.size() || precedence(*all[other]) != precedence(*all[i])) {
      context.interfaces.push_back(all[i]);
      continue;
    }
    context.errors.push_back(
        {ErrorCode::kInvalidInput,
         with_code("Conflict", "Duplicate value: ResourceInterface " + all[other]->name +
                                   " has the same target and priority, so neither counts: give one "
                                   "a higher spec.priority"),
         all[i]->where});
  }
}

Interfaces interfaces_of(const ReadContext& context, std::string_view group,
                         std::string_view kind) {
  const std::pair target(group, kind);
  const auto& all = context.interfaces;
  const auto begin = std::partition_point(
      all.begin(), all.end(), [&](const auto& each) { return target_of(*each) < target; });
  return {begin, std::partition_point(begin, all.end(), [&](const auto& each) {
            return target_of(*each) == target;
          })};
}

bool is_declared(const ReadContext& context, std::string_view api_version, std::string_view kind) {
  const GroupVersion type = split_api_version(api_version);
  const Interfaces found = interfaces_of(context, type.group, kind);
  return std::any_of(found.begin(), found.end(),
                     [&](const auto& each) { return each->takes(type.version); });
}

}  // namespace tessera::ingest
