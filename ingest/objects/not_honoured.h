// SPDX-License-Identifier: Apache-2.0
// Words the warning about requests that placement leaves out of account.
#pragma once

#include <span>
#include <string>

namespace tessera::ingest {

/// A waiting gang is Invalid if it has the first phrase, or one that ends with the second.
inline constexpr const char *kSetConstraintPhrase =
                                "the topologyConstraint of its set across gangs",
                            *kHardTierPhrase = " in the mode hard";

/// Takes an entry of Workload::not_honoured. If the profile or the input is its cause, the result
/// says so.
std::string with_cause(const std::string& phrase);

/// Returns true for what a PodGroup says in place of its pods, and for what makes a pod a member.
bool is_said_by_group(const std::string& phrase);
/// Returns true for the entries that a profile with podConstraints can honour. They remain in a
/// workload that was only grouped, and not prepared for placement.
bool depends_on_profile(const std::string& phrase);

/// Returns the whole warning about these entries.
std::string not_honoured_text(std::span<const std::string> phrases);
inline std::string not_honoured_text(const std::string& phrase) {
  return not_honoured_text({&phrase, 1});
}

}  // namespace tessera::ingest
