// SPDX-License-Identifier: Apache-2.0
// Node locks: the one mechanism for "at most one such pod on a node".
//
// A lock is a resource whose name starts with `lock.tessera.dev/`. Every node has one of each lock
// without listing it, and a pod that needs the lock requests it. Quota never counts a lock. Pure;
// any thread.
//
// There can be a lock for each port and each anti-affinity selector, so the capacity keeps rows
// only for the eight locks that gangs asked for most recently, or for all locks of one gang.
// ClusterUsage::open_locks() gives a lock a row before its gang is counted, and books its holders
// there. That costs a pass over the cells and the holdings, and the count index then counts each
// request anew. The lock for Slurm's distinct nodes is never booked, so all jobs share its one row.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "topology/nodes/amounts.h"

namespace tessera::topology {

/// How many different locks the pods of one gang may request.
inline constexpr std::size_t kMostLocksOfGang = 64;

inline constexpr std::string_view kLockPrefix = "lock.tessera.dev/";

/// Workloads that versions up to 0.2 wrote for Slurm jobs name their locks `slurm/once-N`.
inline bool is_lock(Symbol resource) {
  const std::string_view name = resource.view();
  return name.starts_with(kLockPrefix) || name.starts_with("slurm/once-");
}

/// The IMEX channel, which all ComputeDomains share.
Symbol channel_lock();

/// `protocol` is TCP, UDP or SCTP.
Symbol port_lock(std::string_view protocol, std::uint16_t port);

/// For pods that repel each other. Equal selectors get the same lock. About one pair of different
/// selectors in a million does too, because the number of names must be bounded.
Symbol anti_affinity_lock(std::string_view selector);

/// Keeps the pods of one gang apart. It is never booked, so it keeps no other gang from a node.
Symbol distinct_nodes_lock();

/// Keeps pods out of some domains during one search (actors/cache/closed_domains.h).
Symbol domain_lock();

Amounts without_locks(const Amounts& amounts);

/// The locks among `amounts` that a pod holds against the pods of other gangs.
Amounts held_locks(const Amounts& amounts);

/// What a lock stands for, such as "host port 2222/TCP".
std::string lock_text(Symbol lock);

}  // namespace tessera::topology
