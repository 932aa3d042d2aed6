// SPDX-License-Identifier: Apache-2.0
// TestCopies: writes the records of a cluster and its gangs as the objects of one load test.
//
// Names get the name of the run, and so do the values of the labels that place a node. So no copy
// joins a real rack, flavor or cohort. Any thread may use it.
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <set>
#include <string>
#include <vector>

#include "config/profile.h"
#include "model/inventory.h"

namespace tessera::app {

class TestCopies {
 public:
  enum class Resources : std::uint8_t { kReal, kRenamed };

  /// The cluster outlives this. The times of a gang are divided by `speed`, and so are its patience
  /// and its wait for racks under `profile`.
  TestCopies(const core::Inventory& cluster, std::string run, Resources resources, double speed,
             config::Profile profile);

  std::string own_name(std::string_view name) const;
  std::string namespace_name() const { return "loadtest-" + run_; }

  /// Each of these results is one line of JSON.
  std::string node_line(const topology::NodeRecord& node, bool has_failed) const;
  std::vector<std::string> definitions() const;
  std::string workload_line(const core::Workload& gang, const std::string& name) const;

 private:
  using Json = nlohmann::ordered_json;

  std::string label_value(std::string_view key, std::string_view value) const;
  std::string local_queue(const std::string& space, const std::string& name) const;
  topology::Symbol resource(topology::Symbol real) const;
  topology::Amounts amounts(const topology::Amounts& real) const;
  topology::NodeFilter filter(topology::NodeFilter real) const;
  Json object(const char* api_version, const char* kind, const std::string& name) const;
  Json flavor_spec(const core::FlavorRecord& flavor) const;
  Json quota_spec(const std::vector<core::ResourceGroup>& groups, std::int64_t weight) const;
  Json queue_spec(const core::ClusterQueueRecord& queue) const;
  Json kai_queue_spec(const core::KaiQueueRecord& queue) const;
  std::int64_t scaled(std::int64_t time) const;

  const core::Inventory& cluster_;
  std::string run_;
  Resources resources_;
  double speed_;
  config::Profile profile_;
  std::set<std::string, std::less<>> placing_labels_;
  std::map<std::string, int> local_queues_by_name_;
};

}  // namespace tessera::app
