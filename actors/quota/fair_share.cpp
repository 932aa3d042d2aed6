// SPDX-License-Identifier: Apache-2.0
#include "actors/quota/fair_share.h"

#include <array>

namespace tessera::core {
namespace {

/// Its three 64-bit words, the highest first. No factor is negative.
std::array<std::uint64_t, 3> exact_product(std::int64_t a, std::int64_t b, std::int64_t c) {
  __extension__ using Wide = unsigned __int128;
  constexpr unsigned kWord = 64;
  const auto word = [](auto number) { return static_cast<std::uint64_t>(number); };
  const Wide first = Wide{word(a)} * word(b);
  const Wide low = Wide{word(first)} * word(c);
  const Wide high = (first >> kWord) * word(c) + (low >> kWord);
  return {word(high >> kWord), word(high), word(low)};
}

}  // namespace

std::weak_ordering Share::operator<=>(const Share& other) const {
  if (used == 0 || other.used == 0) return used <=> other.used;
  if (weight == other.weight)
    return exact_product(used, other.of, 1) <=> exact_product(other.used, of, 1);
  return exact_product(used, other.of, other.weight) <=> exact_product(other.used, of, weight);
}

const topology::Amounts& FairShares::lendable(QuotaNode cohort) {
  const auto [at, is_new] = lendable_.try_emplace(cohort);
  for (std::uint32_t c = 0; is_new && c < ledger_.resources().size(); ++c)
    at->second.add({{ledger_.resources()[c], ledger_.maximum(cohort, QuotaColumn{c})}});
  return at->second;
}

Share FairShares::of(QuotaNode node) {
  Share most{0, 1, ledger_.weight(node)};
  if (!ledger_.has_parent(node)) return most;
  topology::Amounts borrowed;
  ledger_.for_each_borrowed(node, [&](QuotaColumn column, std::int64_t amount) {
    const Symbol resource = ledger_.resources()[static_cast<std::size_t>(column)];
    borrowed.set(resource, topology::saturating_add(borrowed.get(resource), amount));
  });
  for (const auto& [resource, amount] : borrowed) {
    const Share share{amount, lendable(*ledger_.parent(node)).get(resource), most.weight};
    if (share.of > 0 && share > most) most = share;
  }
  most.borrows = !borrowed.empty();
  return most;
}

}  // namespace tessera::core
