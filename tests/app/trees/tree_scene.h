// SPDX-License-Identifier: Apache-2.0
// TreeScene: racks, gangs and a configuration as files, and what the tessera binary says of them.
//
// Hosts are called "r1-n01" and have 4 GPUs; two racks make a block. Every answer of `schedule`
// goes through `tessera verify`.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/app/run_tessera.h"

namespace tessera::app_test {

/// A pod set. `more`: further fields, as JSON.
struct ScenePods {
  std::string name;
  int count = 1, gpus = 4;
  std::string more = "{}";
};

using Annotations = std::map<std::string, std::string>;

/// Each returns JSON lines. A name may be "NAMESPACE/NAME".
std::string indexed_job(const std::string& name, int pods, const Annotations& of_pods = {});
/// Each pod set is a subgroup that needs all its pods. `running`: nodes by pod, such as "a-0".
std::string pod_group(const std::string& name, const std::vector<ScenePods>& groups,
                      const Annotations& annotations = {}, const std::string& spec = "{}",
                      const std::map<std::string, std::string>& running = {});
/// A Kueue Workload with `groups` as its annotation tessera.dev/groups.
std::string tree_workload(const std::string& name, const std::vector<ScenePods>& pod_sets,
                          const std::string& groups);

struct TreeScene {
  std::vector<int> racks;  // hosts of each
  std::string gangs = "";
  std::string profile = "", rack_level = "";  // fields of the configuration, as YAML: "a: 1, b: 2"
  std::string state = "";                     // more objects for -C
  std::string down = "";                      // hosts that are not ready
  bool host_level = true;

  /// Adds -C, -f (if there are gangs) and --config.
  Answer run(std::vector<std::string> words) const;
  /// "j/main r1:4 r2:2; g/a r2:1": the racks of the pods of each group, in the order of their
  /// ranks.
  std::string placed(const std::vector<std::string>& flags = {}) const;
};

}  // namespace tessera::app_test
