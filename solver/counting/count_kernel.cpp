// SPDX-License-Identifier: Apache-2.0
#include "solver/counting/count_kernel.h"

#include <algorithm>

#include "solver/counting/vector_kernels.h"

namespace tessera::solver {
namespace {

std::int32_t clipped(std::int32_t free, std::int32_t taken) {
  return free > taken ? free - taken : 0;
}

/// Cells begin..n, one by one.
void count_from(std::size_t begin, std::span<const CountTerm> terms, const std::uint16_t* verdict,
                std::size_t n, std::int32_t* codes, std::int64_t* tally) {
  for (std::size_t i = begin; i < n; ++i) {
    if (verdict != nullptr && verdict[i] != 0) {
      codes[i] = kExcludedLeaf;
      continue;
    }
    std::int32_t code = INT32_MAX;
    for (std::size_t t = 0; t < terms.size(); ++t) {
      const CountTerm& term = terms[t];
      const std::int32_t pods = term.per_pod.divide(clipped(term.free[i], term.taken));
      if (pods == 0) {
        code = -static_cast<std::int32_t>(t) - 1;
        if (tally != nullptr) ++tally[t];
        break;
      }
      code = std::min(code, pods);
    }
    codes[i] = code;
  }
}

}  // namespace

void count_cells_by(CountKernel kernel, std::span<const CountTerm> terms,
                    const std::uint16_t* verdict, std::size_t n, std::int32_t* codes,
                    std::int64_t* tally) {
  const VectorKernels* vectors = vector_kernels(kernel);
  const std::size_t done = vectors == nullptr ? 0 : vectors->count(terms, verdict, n, codes, tally);
  count_from(done, terms, verdict, n, codes, tally);
}

void count_cells(std::span<const CountTerm> terms, const std::uint16_t* verdict, std::size_t n,
                 std::int32_t* codes, std::int64_t* tally) {
  count_cells_by(best_kernel(), terms, verdict, n, codes, tally);
}

std::int64_t sum_pods(const std::int32_t* codes, std::size_t n) {
  const topology::DomainRange all{0, static_cast<std::uint32_t>(n)};
  std::int64_t sum = 0;
  sum_pods(codes, 0, {&all, 1}, &sum);
  return sum;
}

void sum_pods(const std::int32_t* codes, std::uint32_t first,
              std::span<const topology::DomainRange> runs, std::int64_t* sums) {
  if (const VectorKernels* vectors = vector_kernels(best_kernel()))
    return vectors->sum_runs(codes, first, runs, sums);
  for (const topology::DomainRange run : runs) {
    std::int64_t sum = 0;
    for (std::uint32_t i = run.begin; i < run.end; ++i) sum += std::max(codes[i - first], 0);
    *sums++ = sum;
  }
}

}  // namespace tessera::solver
