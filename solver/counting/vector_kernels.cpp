// SPDX-License-Identifier: Apache-2.0
#include "solver/counting/vector_kernels.h"

#include <algorithm>
#include <array>

#include "topology/prefetch.h"

// Without its assertions and its own dispatch, Highway needs only its headers.
#define HWY_IS_DEBUG_BUILD 0
#define HWY_DISABLED_TARGETS \
  (HWY_SSSE3 | HWY_SSE4 | HWY_AVX3_DL | HWY_SVE | HWY_SVE2 | HWY_SVE_256 | HWY_SVE2_128)
// foreach_target.h includes this file again for each instruction set.
#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "solver/counting/vector_kernels.cpp"
#include <hwy/foreach_target.h>
#include <hwy/highway.h>

#if HWY_TARGET == HWY_AVX2 || HWY_TARGET == HWY_AVX3 || HWY_TARGET == HWY_NEON

HWY_BEFORE_NAMESPACE();
namespace tessera::solver::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;

constexpr hn::ScalableTag<std::int16_t> kI16;
constexpr hn::ScalableTag<std::uint16_t> kU16;
constexpr hn::ScalableTag<std::int32_t> kI32;
constexpr hn::ScalableTag<std::uint32_t> kU32;
constexpr hn::ScalableTag<std::uint64_t> kU64;
using Ints = hn::Vec<decltype(kI32)>;
using Longs = hn::Vec<decltype(kU64)>;
using Shorts = hn::Vec<decltype(kI16)>;
constexpr std::size_t kLanes = hn::MaxLanes(kI32);
/// The cells of one step of the main loops. Four independent chains of instructions overlap.
constexpr std::size_t kStep = 4 * kLanes;

/// Prefetches the cells of a later step. The hardware's own prefetching ends with each page.
template <class T>
HWY_INLINE void fetch_ahead(const T* from) {
  constexpr std::size_t kLine = 64, kCellsAhead = 256;
  const std::uintptr_t begin = reinterpret_cast<std::uintptr_t>(from) + kCellsAhead * sizeof(T);
  for (std::size_t at = 0; at < kStep * sizeof(T); at += kLine) {
    // The address may lie beyond the row, where a pointer must not point.
    // NOLINTNEXTLINE(performance-no-int-to-ptr)
    topology::prefetch(reinterpret_cast<const void*>(begin + at));
  }
}

/// The numbers of one term in every lane.
struct WideTerm {
  Ints multiplier, shift, taken, code;
  const std::int32_t* free;
  bool multiplies, shifts, takes;
};

HWY_INLINE WideTerm wide_term(const CountTerm& term, std::size_t position) {
  const bool multiplies = !term.per_pod.is_shift();
  const int shift = term.per_pod.shift() - (multiplies ? 32 : 31);
  return {hn::Set(kI32, static_cast<std::int32_t>(term.per_pod.multiplier())),
          hn::Set(kI32, shift),
          hn::Set(kI32, term.taken),
          hn::Set(kI32, -static_cast<std::int32_t>(position) - 1),
          term.free,
          multiplies,
          shift != 0,
          term.taken != 0};
}

/// Returns the upper 32 bits of the unsigned products.
HWY_INLINE Ints upper_product(Ints x, Ints multiplier) {
  const auto factor = hn::BitCast(kU32, multiplier);
  const auto even = hn::MulEven(hn::BitCast(kU32, x), factor);
  const auto odd = hn::MulEven(hn::DupOdd(hn::BitCast(kU32, x)), factor);
  return hn::OddEven(hn::BitCast(kI32, odd), hn::DupOdd(hn::BitCast(kI32, even)));
}

/// Terms are applied from the last to the first, so the first term without room names the code.
template <std::size_t kVectors>
HWY_INLINE void apply(const WideTerm& term, std::size_t i, std::array<Ints, kVectors>& codes) {
  std::array<Ints, kVectors> pods;
  for (std::size_t v = 0; v < kVectors; ++v) pods[v] = hn::LoadU(kI32, term.free + i + v * kLanes);
  if (term.takes) {
    for (Ints& each : pods) each = hn::Max(hn::Sub(each, term.taken), hn::Zero(kI32));
  }
  if (term.multiplies) {
    for (Ints& each : pods) each = upper_product(each, term.multiplier);
  }
  if (term.shifts) {
    for (Ints& each : pods) each = hn::Shr(each, term.shift);
  }
  for (std::size_t v = 0; v < kVectors; ++v)
    codes[v] =
        hn::IfThenElse(hn::Eq(pods[v], hn::Zero(kI32)), term.code, hn::Min(codes[v], pods[v]));
}

/// Narrowing keeps the small negative codes, and clips all others to values that no term has.
HWY_INLINE void add_tally(Shorts codes, std::size_t terms, std::int64_t* tally) {
  for (std::size_t t = 0; t < terms; ++t) {
    const Shorts code = hn::Set(kI16, static_cast<std::int16_t>(-1 - static_cast<int>(t)));
    tally[t] += static_cast<std::int64_t>(hn::CountTrue(kI16, hn::Eq(codes, code)));
  }
}

template <std::size_t kVectors>
HWY_INLINE void count_step(std::span<const WideTerm> terms, const std::uint16_t* verdict,
                           std::size_t i, std::int32_t* codes, std::int64_t* tally) {
  std::array<Ints, kVectors> own;
  for (Ints& each : own) each = hn::Set(kI32, INT32_MAX);
  for (std::size_t t = terms.size(); t-- > 0;) {
    if (kVectors > 1) fetch_ahead(terms[t].free + i);
    apply(terms[t], i, own);
  }
  for (std::size_t v = 0; v < kVectors; ++v) {
    if (verdict != nullptr) {
      const hn::Rebind<std::uint16_t, decltype(kI32)> narrow;
      const Ints verdicts = hn::PromoteTo(kI32, hn::LoadU(narrow, verdict + i + v * kLanes));
      own[v] =
          hn::IfThenElse(hn::Eq(verdicts, hn::Zero(kI32)), own[v], hn::Set(kI32, kExcludedLeaf));
    }
    hn::StoreU(own[v], kI32, codes + i + v * kLanes);
  }
  for (std::size_t v = 0; tally != nullptr && v < kVectors; v += 2) {
    const Ints second = kVectors > 1 ? own[(v + 1) % kVectors] : hn::Zero(kI32);
    add_tally(hn::ReorderDemote2To(kI16, own[v], second), terms.size(), tally);
  }
}

std::size_t count(std::span<const CountTerm> given, const std::uint16_t* verdict, std::size_t n,
                  std::int32_t* codes, std::int64_t* tally) {
  if (n < kLanes) return 0;
  std::array<WideTerm, kMostTerms> all;
  for (std::size_t t = 0; t < given.size(); ++t) all[t] = wide_term(given[t], t);
  const std::span<const WideTerm> terms(all.data(), given.size());
  std::size_t i = 0;
  for (; i + kStep <= n; i += kStep) {
    fetch_ahead(codes + i);
    if (verdict != nullptr) fetch_ahead(verdict + i);
    count_step<4>(terms, verdict, i, codes, tally);
  }
  for (; i + kLanes <= n; i += kLanes) count_step<1>(terms, verdict, i, codes, tally);
  return i;
}

/// Narrowing two vectors takes four numbers from each in turn, and interleaving undoes that. This
/// loads 16-bit numbers in the same order.
template <class T>
HWY_INLINE Shorts load_in_narrowed_order(const T* row) {
  const auto numbers = hn::LoadU(hn::ScalableTag<T>(), row);
  if constexpr (kLanes == 4) return hn::BitCast(kI16, numbers);
  alignas(64) static constexpr std::array<std::uint64_t, 8> kOfEight{0, 2, 1, 3},
      kOfSixteen{0, 4, 1, 5, 2, 6, 3, 7};
  const auto order = hn::SetTableIndices(kU64, (kLanes == 8 ? kOfEight : kOfSixteen).data());
  return hn::BitCast(kI16, hn::TableLookupLanes(hn::BitCast(kU64, numbers), order));
}

struct NarrowTerm {
  hn::Vec<decltype(kU16)> multiplier, scale;
  Ints shift;
  Shorts with_room;  // Each lane has minus the cells in which this and all earlier terms have room.
  const std::int32_t* wide;
  const std::int16_t* small;
  int products;
};

/// `pods` is the smallest quotient so far. `code` is for a cell without room: -1, minus 1 for each
/// earlier term that has room, or 0 if the cell is excluded. The others are masks.
struct Cells {
  Shorts passes, pods, code, has_room;
};

HWY_INLINE Cells begin_cells(const std::uint16_t* verdict, std::size_t i) {
  const Shorts passes =
      verdict == nullptr
          ? hn::Set(kI16, -1)
          : hn::VecFromMask(kI16, hn::Eq(load_in_narrowed_order(verdict + i), hn::Zero(kI16)));
  return {passes, hn::And(passes, hn::Set(kI16, INT16_MAX)), passes, passes};
}

HWY_INLINE Shorts load_wide(const NarrowTerm& term, std::size_t i) {
  return hn::ReorderDemote2To(kI16, hn::Shr(hn::LoadU(kI32, term.wide + i), term.shift),
                              hn::Shr(hn::LoadU(kI32, term.wide + i + kLanes), term.shift));
}

HWY_INLINE void add_term(NarrowTerm& term, std::size_t i, std::array<Cells, 2>& cells) {
  std::array<Shorts, 2> pods;
  if (term.wide != nullptr) {
    fetch_ahead(term.wide + i);
    pods = {load_wide(term, i), load_wide(term, i + 2 * kLanes)};
  } else {
    fetch_ahead(term.small + i);
    pods = {load_in_narrowed_order(term.small + i),
            load_in_narrowed_order(term.small + i + 2 * kLanes)};
  }
  if (term.products > 0) {
    for (Shorts& each : pods)
      each = hn::BitCast(kI16, hn::MulHigh(hn::BitCast(kU16, each), term.multiplier));
  }
  if (term.products > 1) {
    for (Shorts& each : pods)
      each = hn::BitCast(kI16, hn::MulHigh(hn::BitCast(kU16, each), term.scale));
  }
  for (std::size_t v = 0; v < 2; ++v) {
    cells[v].pods = hn::Min(cells[v].pods, pods[v]);
    cells[v].has_room = hn::BroadcastSignBit(hn::Neg(cells[v].pods));
    cells[v].code = hn::Add(cells[v].code, cells[v].has_room);
  }
  term.with_room = hn::Add(term.with_room, hn::Add(cells[0].has_room, cells[1].has_room));
}

/// The upper halves of the codes consist of signs.
HWY_INLINE void store_codes(const Cells& cells, std::int32_t* codes) {
  const Shorts lower = hn::Or(cells.pods, hn::AndNot(cells.has_room, cells.code));
  const Shorts upper =
      hn::Or(hn::BroadcastSignBit(lower), hn::AndNot(cells.passes, hn::Set(kI16, INT16_MIN)));
  hn::StoreU(hn::BitCast(kI32, hn::InterleaveLower(kI16, lower, upper)), kI32, codes);
  hn::StoreU(hn::BitCast(kI32, hn::InterleaveUpper(kI16, lower, upper)), kI32, codes + kLanes);
}

HWY_INLINE std::int64_t minus_sum(Shorts numbers) {
  const Ints pairs = hn::BitCast(kI32, numbers);
  const Ints sums =
      hn::Add(hn::ShiftRight<16>(pairs), hn::ShiftRight<16>(hn::ShiftLeft<16>(pairs)));
  return -hn::GetLane(hn::SumOfLanes(kI32, sums));
}

void count_part(std::span<NarrowTerm> terms, const std::uint16_t* verdict, std::size_t begin,
                std::size_t end, std::int32_t* codes, std::int64_t* tally) {
  Shorts passing = hn::Zero(kI16);
  for (NarrowTerm& term : terms) term.with_room = passing;
  for (std::size_t i = begin; i < end; i += kStep) {
    std::array<Cells, 2> cells{begin_cells(verdict, i), begin_cells(verdict, i + 2 * kLanes)};
    passing = hn::Add(passing, hn::Add(cells[0].passes, cells[1].passes));
    for (NarrowTerm& term : terms) add_term(term, i, cells);
    fetch_ahead(codes + i);
    if (verdict != nullptr) fetch_ahead(verdict + i);
    store_codes(cells[0], codes + i);
    store_codes(cells[1], codes + i + 2 * kLanes);
  }
  if (tally == nullptr) return;
  std::int64_t before = minus_sum(passing);
  for (const NarrowTerm& term : terms) {
    const std::int64_t with_room = minus_sum(term.with_room);
    *tally++ += before - with_room;
    before = with_room;
  }
}

std::size_t count_small(std::span<const SmallTerm> given, const std::uint16_t* verdict,
                        std::size_t n, std::int32_t* codes, std::int64_t* tally) {
  // A lane of 16 bits counts two cells in each step, and must not overflow.
  constexpr std::size_t kPart = kStep << 13U;
  std::array<NarrowTerm, kMostTerms> terms;
  for (std::size_t t = 0; t < given.size(); ++t) {
    const SmallTerm& term = given[t];
    terms[t] = {hn::Set(kU16, term.per_pod.multiplier()),
                hn::Set(kU16, term.per_pod.scale()),
                hn::Set(kI32, term.wide_shift),
                hn::Zero(kI16),
                term.wide,
                term.small,
                term.per_pod.products()};
  }
  const std::size_t end = n / kStep * kStep;
  for (std::size_t begin = 0; begin < end; begin += kPart)
    count_part({terms.data(), given.size()}, verdict, begin, std::min(end, begin + kPart), codes,
               tally);
  return end;
}

/// Adds the codes above 0 in pairs, as 64-bit numbers.
HWY_INLINE Longs add_pods(Longs sum, Ints codes) {
  const Longs pairs = hn::BitCast(kU64, hn::Max(codes, hn::Zero(kI32)));
  return hn::Add(sum,
                 hn::Add(hn::ShiftRight<32>(pairs), hn::And(pairs, hn::Set(kU64, UINT32_MAX))));
}

void sum_runs(const std::int32_t* codes, std::uint32_t first,
              std::span<const topology::DomainRange> runs, std::int64_t* sums) {
  for (const topology::DomainRange run : runs) {
    const std::int32_t* at = codes + (run.begin - first);
    std::size_t left = run.size();
    Longs sum = hn::Zero(kU64);
    for (; left >= kLanes; left -= kLanes, at += kLanes) sum = add_pods(sum, hn::LoadU(kI32, at));
    std::int64_t rest = 0;
#if HWY_ARCH_X86
    sum = add_pods(sum, hn::MaskedLoad(hn::FirstN(kI32, left), kI32, at));
#else
    // A masked load of NEON would read beyond the row.
    for (; left > 0; --left) rest += std::max(*at++, 0);
#endif
    *sums++ = rest + static_cast<std::int64_t>(hn::GetLane(hn::SumOfLanes(kU64, sum)));
  }
}

constexpr VectorKernels kKernels{count, count_small, sum_runs};

}  // namespace
}  // namespace tessera::solver::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#endif

#if HWY_ONCE
namespace tessera::solver {

const VectorKernels* vector_kernels(CountKernel kernel) {
  // These are in the order of CountKernel.
  static constexpr std::array<const VectorKernels*, 4> kAll{
      nullptr, HWY_CHOOSE_AVX2(kKernels), HWY_CHOOSE_AVX3(kKernels), HWY_CHOOSE_NEON(kKernels)};
  return kAll[static_cast<std::size_t>(kernel)];
}

}  // namespace tessera::solver
#endif
