// SPDX-License-Identifier: Apache-2.0
#include "topology/cores.h"

#include <sched.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <thread>

namespace tessera::topology {
namespace {

/// 0: no limit, which cgroup v2 writes as "max" and v1 as -1.
int quota_of_cgroup(const std::string& folder) {
  std::int64_t quota = 0, period = 0;
  if (!(std::ifstream(folder + "/cpu.max") >> quota >> period)) {
    std::ifstream(folder + "/cpu.cfs_quota_us") >> quota;
    std::ifstream(folder + "/cpu.cfs_period_us") >> period;
  }
  return quota <= 0 || period <= 0
             ? 0
             : static_cast<int>(std::min<std::int64_t>((quota - 1) / period + 1, INT32_MAX));
}

}  // namespace

int cores_by_quota(const std::string& membership, const std::string& mount) {
  int least = 0;
  std::ifstream lines(membership);
  for (std::string id, controllers, path; std::getline(lines, id, ':') &&
                                          std::getline(lines, controllers, ':') &&
                                          std::getline(lines, path);) {
    if (!controllers.empty() && ("," + controllers + ",").find(",cpu,") == std::string::npos)
      continue;
    const std::string root = controllers.empty() ? mount : mount + "/cpu";
    for (;; path.erase(path.rfind('/'))) {
      if (const int cores = quota_of_cgroup(root + path); cores > 0)
        least = least == 0 ? cores : std::min(least, cores);
      if (path.find('/') == std::string::npos) break;
    }
  }
  return least;
}

int usable_cores() {
  static const int kCores = [] {
    cpu_set_t allowed;
    const int cores = sched_getaffinity(0, sizeof allowed, &allowed) == 0
                          ? CPU_COUNT(&allowed)
                          : static_cast<int>(std::thread::hardware_concurrency());
    const int quota = cores_by_quota("/proc/self/cgroup", "/sys/fs/cgroup");
    return std::max(1, quota > 0 ? std::min(cores, quota) : cores);
  }();
  return kCores;
}

}  // namespace tessera::topology
