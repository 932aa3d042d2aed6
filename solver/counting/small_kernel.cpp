// SPDX-License-Identifier: Apache-2.0
#include "solver/counting/small_kernel.h"

#include <algorithm>

#include "solver/counting/vector_kernels.h"

namespace tessera::solver {
namespace {

/// Cells begin..n, one by one.
void count_from(std::size_t begin, std::span<const SmallTerm> terms, const std::uint16_t* verdict,
                std::size_t n, std::int32_t* codes, std::int64_t* tally) {
  for (std::size_t i = begin; i < n; ++i) {
    if (verdict != nullptr && verdict[i] != 0) {
      codes[i] = kExcludedLeaf;
      continue;
    }
    std::int32_t code = INT32_MAX;
    for (std::size_t t = 0; t < terms.size(); ++t) {
      const SmallTerm& term = terms[t];
      const std::int32_t free =
          term.wide != nullptr ? term.wide[i] >> term.wide_shift : std::int32_t{term.small[i]};
      const std::int32_t pods = term.per_pod.divide(free);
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

void count_small_cells_by(CountKernel kernel, std::span<const SmallTerm> terms,
                          const std::uint16_t* verdict, std::size_t n, std::int32_t* codes,
                          std::int64_t* tally) {
  const VectorKernels* vectors = vector_kernels(kernel);
  const std::size_t done =
      vectors == nullptr ? 0 : vectors->count_small(terms, verdict, n, codes, tally);
  count_from(done, terms, verdict, n, codes, tally);
}

void count_small_cells(std::span<const SmallTerm> terms, const std::uint16_t* verdict,
                       std::size_t n, std::int32_t* codes, std::int64_t* tally) {
  count_small_cells_by(best_kernel(), terms, verdict, n, codes, tally);
}

}  // namespace tessera::solver
