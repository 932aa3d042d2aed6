// SPDX-License-Identifier: Apache-2.0
// SetOverlaps: which device sets have devices in common, in the whole cluster. Two requests must
// not count on one device, so a request also uses each set that contains its own. Sets that overlap
// only in part use one more resource, which stands for their union.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "topology/text/symbol.h"

namespace tessera::ingest {

class SetOverlaps {
 public:
  /// These are the resources of sets.
  using Sets = std::set<topology::Symbol, topology::ByText>;

  /// A device that is in exactly these sets has come (1) or gone (-1).
  void count(const Sets& sets, int sign);
  /// Returns true if a union has changed. The answers below are valid after this call.
  bool settle();

  /// Returns the other sets that have all devices of this one. Of equal sets, it has only the
  /// first.
  const Sets& supersets_of(topology::Symbol set) const;
  const Sets& unions_of(topology::Symbol set) const;

 private:
  struct ByNames {
    bool operator()(const Sets& a, const Sets& b) const {
      return std::ranges::lexicographical_compare(a, b, topology::ByText());
    }
  };
  using BySet = std::map<topology::Symbol, Sets, topology::ByText>;

  BySet find_supersets() const;
  BySet find_unions(const BySet& supersets) const;

  std::map<Sets, std::int64_t, ByNames> devices_, settled_;
  BySet supersets_, unions_;
};

}  // namespace tessera::ingest
