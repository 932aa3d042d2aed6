// SPDX-License-Identifier: Apache-2.0
// Samples: the parts of a trace, or the traces drawn from a mix, on which profiles are compared.
//
// The traces of a mix are read as one trace, one after the other, so a seed is a window too.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "actors/engine/engine_start.h"
#include "app/session.h"

namespace tessera::app {

struct SampleFlags {
  std::string mix;
  std::int64_t gangs = 0;  // of each trace that is drawn; 0: enough_gangs()
  std::size_t count = 1;
  std::uint64_t seed = 1;
  int jobs = 0;  // simulations at once; 0: as many as cores
  std::string repair = "Standalone";
};

/// Adds --trace with its options, --mix, --gangs and --seed. Returns the option --mix.
CLI::Option* add_gang_flags(CLI::App& command, InputFlags& input, SampleFlags& flags);
/// Adds these and the other flags above. `flags.count` is the default.
void add_sample_flags(CLI::App& command, InputFlags& input, SampleFlags& flags);

/// open_session() for simulations. Throws if the cluster or the trace is missing, or if the trace
/// cannot be cut into that many samples.
Session open_samples(const RunFlags& run, InputFlags input, const SampleFlags& flags,
                     Messages& messages, ExitCode& exit, const OtherProfiles& others = {});

/// Reports what was read. Throws if a simulation would never end.
void tell_samples(const Session& session, const core::EngineStart& start, const OutputFlags& output,
                  Messages& messages);

/// Notes if the profile's replacement.protectedGpus is above the size of every gang.
void tell_unprotected(const Session& session, const config::Profile& profile, Messages& messages);

/// Throws if a mix would draw more failures than a trace may have.
void require_few_failures(double expected);

/// All samples have equally many gangs, but the last also takes the rest. A window of a trace also
/// has the earlier gangs that never end.
std::span<const ingest::TraceEntry> sample_of(const Session& session, std::size_t sample,
                                              std::size_t count);

}  // namespace tessera::app
