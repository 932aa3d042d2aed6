// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/quota_request.h"

#include <algorithm>
#include <map>

#include "topology/nodes/device_sets.h"
#include "topology/nodes/locks.h"

namespace tessera::ingest {
namespace {

using topology::Amounts;
using topology::Symbol;
__extension__ using Wide = __int128;

constexpr Wide kNanoUnits = 1'000'000'000, kMilli = 1000;

Wide saturating_mul(Wide a, Wide b) {
  Wide product = 0;
  if (!__builtin_mul_overflow(a, b, &product)) return product;
  const Wide most = ~(Wide{1} << 127);
  return (a < 0) == (b < 0) ? most : -most;
}

/// The sums of the outputs for one pod, in 10^-15 of a unit: factors are exact to 10^-9, and two
/// cpu amounts in thousandths may be multiplied.
using Sums = std::map<Symbol, Wide, topology::ByText>;

/// `kept`: what quota counts of the pod. `request`: all of it, since the factor may be a resource
/// that quota leaves out.
void add_outputs(const config::ResourceTransformation& rule, const Amounts& kept,
                 const Amounts& request, Sums& sums) {
  const Symbol input(rule.input);
  Wide amount = kept.get(input);
  int thousandths = input == topology::cpu_resource() ? 1 : 0;
  if (!rule.multiply_by.empty()) {
    const Symbol by(rule.multiply_by);
    amount = saturating_mul(amount, request.get(by));
    thousandths += by == topology::cpu_resource() ? 1 : 0;
  }
  for (; thousandths < 2; ++thousandths) amount = saturating_mul(amount, kMilli);
  for (const auto& [output, factor] : rule.outputs) {
    Wide& sum = sums[Symbol(output)];
    const Wide part = saturating_mul(amount, factor.nano_value().value_or(INT64_MAX));
    if (__builtin_add_overflow(sum, part, &sum)) sum = ~(Wide{1} << 127);
  }
}

std::int64_t rounded_up(Symbol resource, Wide sum) {
  if (sum <= 0) return 0;
  const Wide unit = kNanoUnits * kMilli * (resource == topology::cpu_resource() ? 1 : kMilli);
  const Wide units = sum / unit + (sum % unit > 0 ? 1 : 0);
  return units > INT64_MAX ? INT64_MAX : static_cast<std::int64_t>(units);
}

}  // namespace

Amounts quota_request(const Amounts& request, const config::ResourceRules& rules) {
  Amounts countable = topology::without_locks(request);
  for (const topology::Amount& amount : request) {
    if (topology::is_device_set(amount.resource)) countable.erase(amount.resource);
  }
  if (rules.empty()) return countable;
  Amounts kept;
  for (const topology::Amount& amount : countable) {
    const auto& prefixes = rules.excluded_prefixes;
    const bool excluded = std::any_of(
        prefixes.begin(), prefixes.end(),
        [&](const std::string& prefix) { return amount.resource.view().starts_with(prefix); });
    if (!excluded) kept.set(amount.resource, amount.value);
  }
  Sums sums;
  Amounts counted = kept;
  for (const config::ResourceTransformation& rule : rules.transformations) {
    if (kept.find(Symbol(rule.input)) == nullptr) continue;
    add_outputs(rule, kept, request, sums);
    if (rule.replaces) counted.erase(Symbol(rule.input));
  }
  for (const auto& [resource, sum] : sums) {
    counted.add({{resource, rounded_up(resource, sum)}});
  }
  return counted;
}

}  // namespace tessera::ingest
