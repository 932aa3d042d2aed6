// SPDX-License-Identifier: Apache-2.0
// How many threads this process can keep busy. Any thread may call.
#pragma once

#include <string>

namespace tessera::topology {

/// The processors that the affinity mask allows, or fewer if a cgroup limits the processor time.
int usable_cores();

/// The lowest limit of a cgroup and of those above it, rounded up to whole processors; 0: none.
/// `membership` is a file such as /proc/self/cgroup, and `mount` a folder such as /sys/fs/cgroup.
int cores_by_quota(const std::string& membership, const std::string& mount);

}  // namespace tessera::topology
