// SPDX-License-Identifier: Apache-2.0
// The counting kernels in vector instructions. Highway compiles one source for AVX2, AVX-512 and
// NEON. Only count_kernel.cpp and small_kernel.cpp call them, and count the remaining cells one by
// one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "solver/counting/count_terms.h"
#include "solver/counting/kernel_choice.h"
#include "topology/domain_tree.h"

namespace tessera::solver {

/// The parameters are those of count_cells(), count_small_cells() and sum_pods().
struct VectorKernels {
  /// Both count as many of the first cells as fill whole vectors, and return that number.
  std::size_t (*count)(std::span<const CountTerm> terms, const std::uint16_t* verdict,
                       std::size_t n, std::int32_t* codes, std::int64_t* tally);
  std::size_t (*count_small)(std::span<const SmallTerm> terms, const std::uint16_t* verdict,
                             std::size_t n, std::int32_t* codes, std::int64_t* tally);
  void (*sum_runs)(const std::int32_t* codes, std::uint32_t first,
                   std::span<const topology::DomainRange> runs, std::int64_t* sums);
};

/// Returns null for the plain kernel, and for those of other processor families.
const VectorKernels* vector_kernels(CountKernel kernel);

}  // namespace tessera::solver
