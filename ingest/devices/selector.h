// SPDX-License-Identifier: Apache-2.0
// DeviceSelector: the CEL selectors of a DeviceClass or of a request. A device must meet all of
// them. It is immutable and cheap to copy.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include "ingest/devices/device.h"

namespace tessera::ingest {

namespace cel {
struct Term;
}

/// A driver may drop or change attributes while a pod has the device.
enum class FieldTrust : std::uint8_t { kComplete, kSomeMissing, kNone };

class DeviceSelector {
 public:
  DeviceSelector() = default;
  explicit DeviceSelector(const std::vector<std::string>& expressions);

  bool empty() const { return !root_; }
  /// It is equal for equal expressions in every release, and 0 if there are none.
  std::uint64_t hash() const { return hash_; }
  /// Returns true if the result depends on a term outside the subset or its limits, or on a field
  /// that cannot be evaluated, such as a list.
  bool is_undecided(std::string_view driver, const DeviceFields& fields) const;
  /// It is equal for devices that do not differ in anything that the expressions may read.
  std::uint64_t hash_of_inputs(std::string_view driver, const DeviceFields& fields) const;
  /// Returns true unless the result is certain to be false or an error.
  bool may_match(std::string_view driver, const DeviceFields& fields,
                 FieldTrust trust = FieldTrust::kComplete) const;
  /// Says why the evaluation fails on this device, or returns an empty text.
  std::string failure(std::string_view driver, const DeviceFields& fields) const;

 private:
  std::shared_ptr<const cel::Term> root_;
  std::uint64_t hash_ = 0;
  std::shared_ptr<const std::set<std::string, std::less<>>> words_;
  bool is_plain_ = true;
};

}  // namespace tessera::ingest
