// SPDX-License-Identifier: Apache-2.0
// Finds the NVLink domains in which the pods of an admitted gang run.
#pragma once

#include <cstdint>
#include <functional>
#include <set>

#include "model/broken_hosts.h"

namespace tessera::core {

using DomainNames = std::set<Symbol, topology::ByText>;

/// What becomes of the levels that a gang has from a ComputeDomain
/// (actors/planner/evaluation/as_planned.h).
enum class DomainLevels : std::uint8_t { kRequired, kPreferred, kNone };

/// Returns the NVLink level of the first topology that has one.
std::optional<Symbol> nvlink_level_of(const Inventory& inventory);
bool claims_channel(const solver::PodSet& pods);

/// A gang with a ComputeDomain carries its NVLink level as a preferred one. This keeps that
/// preference, makes it a requirement or removes it.
void apply_domain_levels(solver::Gang& gang, DomainLevels levels);

/// Visits the domains of `level` that the pod set uses, with numbers of pods in the order of their
/// ranks. It leaves out unknown hosts, and hosts without that label.
void for_each_domain(const solver::PodSet& pods, const Admission& held, Symbol level,
                     const NodeOfHost& node_of,
                     const std::function<void(Symbol, std::int64_t)>& visit);
void add_domains(const solver::PodSet& pods, const Admission& held, Symbol level,
                 const NodeOfHost& node_of, DomainNames& domains);
/// Does the same for all pod sets that claim a channel.
void add_claiming_domains(const Workload& workload, const Admission& held, Symbol level,
                          const NodeOfHost& node_of, DomainNames& domains);

/// Returns the warning about gangs that share a ComputeDomain but not an NVLink domain.
std::string split_warning(const std::string& claimed_domain, const DomainNames& domains);

}  // namespace tessera::core
