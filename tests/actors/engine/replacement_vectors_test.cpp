// SPDX-License-Identifier: Apache-2.0
// Kueue's answers for a lost node and for workload slices: every line of replacement-*.jsonl.gz.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "output/text/replacement_text.h"
#include "tests/support/cluster_builder.h"
#include "tests/support/gzip_lines.h"
#include "tests/support/placement_vector.h"

namespace tessera::test {
namespace {

using topology::Symbol;

/// The gang of a line as it is admitted, and a cluster in which as much is free as the line says.
class ReplacementLine {
 public:
  explicit ReplacementLine(const std::string& text)
      : line_(nlohmann::json::parse(text)), vector_(parse_placement_vector(text)) {
    ClusterBuilder builder;
    builder.flavor("default", "default").queue("q", {"default"}, 0);
    builder.workload("old", vector_.gang.pod_sets);
    if (is_elastic()) builder.workload("slice", vector_.gang.pod_sets).replaces = "ns/old";
    inventory_ = builder.build();
    inventory_.topologies = {vector_.world.topology};
    inventory_.nodes = vector_.world.nodes;
    std::sort(inventory_.nodes.begin(), inventory_.nodes.end(),
              [](const auto& a, const auto& b) { return a.name.view() < b.name.view(); });
    admit(inventory_.workloads[0]);
    for (topology::NodeRecord& node : inventory_.nodes) take_off_use(node);
    options_.profile = config::kueue_0_19_profile();
  }

  void check() const {
    SCOPED_TRACE(vector_.id);
    core::OfflineScheduler engine(inventory_, options_);
    if (is_elastic()) return check_slice(engine);
    const core::Replacement found = engine.replace().at(0).replacement;
    const core::Admission& before = *inventory_.workloads[0].status.admission;
    const core::Admission& after = found.admission ? *found.admission : before;
    EXPECT_EQ(after.pods(), before.pods());
    for (const core::PodSetAssignment& pod_set : after.pod_sets) {
      std::string text = "kubernetes.io/hostname:";
      std::int64_t pods = 0;
      for (const auto domain : pod_set.domains) {
        text += " " + domain.values.back().str() + "=" + std::to_string(domain.pods);
        pods += domain.pods;
      }
      EXPECT_EQ(pods, pod_set.count);
      if (!vector_.expected.contains(pod_set.name)) continue;
      const std::string& expected = vector_.expected.at(pod_set.name);
      if (expected.starts_with("refused: ")) {
        ASSERT_TRUE(found.rejection && found.evicts);
        text = "refused: " + output::failure_text(engine, *found.rejection);
      }
      if (!found.rejection || expected.starts_with("refused: ")) {
        EXPECT_EQ(text, expected);
      }
    }
    const bool refused = line_["expect"].dump().find("\"reason\"") != std::string::npos;
    EXPECT_EQ(found.rejection.has_value(), refused);
  }

 private:
  bool is_elastic() const { return vector_.theme == "elastic"; }

  void admit(core::Workload& workload) {
    core::Admission admission{"q", {}};
    for (solver::PodSet& pod_set : workload.gang.pod_sets) {
      const nlohmann::json& held = is_elastic()
                                       ? line_["podSets"][admission.pod_sets.size()]["previous"]
                                       : line_["workload"]["admitted"][pod_set.name];
      core::PodSetAssignment& own = admission.pod_sets.emplace_back();
      own.name = pod_set.name;
      own.levels = {topology::hostname_label()};
      for (const nlohmann::json& domain : held["domains"]) {
        const Symbol host(domain["values"].back().get<std::string>());
        const auto pods = domain["count"].get<std::int64_t>();
        own.domains.add(std::vector{host}, pods);
        own.count += pods;
        // The lines count the old slice only where the new one does not take its place.
        if (!is_elastic() || vector_.id == "table-062")
          own_use_[host.str()].add(with_pod_slot(pod_set.request).times(pods));
      }
      pod_set.count = own.count;
      own.usage = pod_set.request.times(own.count);
      for (const auto& amount : pod_set.request)
        own.flavors.set(amount.resource, Symbol("default"));
    }
    workload.status.quota_reserved = true;
    workload.status.admission = admission;
    if (is_elastic()) return;
    workload.status.unhealthy_nodes = line_["workload"]["unhealthyNodes"];
    workload.origin.kind = line_["workload"].value("ownerKind", "Job");
    // The lines do not say which owners are groups of pods. Line 113 turns the rule off.
    workload.of_pod_group =
        vector_.id == "table-112" || vector_.id == "table-113" || vector_.id == "table-114";
  }

  void take_off_use(topology::NodeRecord& node) {
    node.allocatable.add(own_use_[node.hostname().str()]);
    for (const Holding& each : vector_.world.holdings) {
      if (each.domain.back() == node.hostname()) node.allocatable.subtract(each.total);
    }
    for (const BoundPod& each : vector_.world.pods) {
      if (each.node == node.name) node.allocatable.subtract(each.total);
    }
    for (const topology::Amount amount : topology::Amounts(node.allocatable)) {
      if (amount.value < 0) node.allocatable.set(amount.resource, 0);
    }
  }

  void check_slice(core::OfflineScheduler& engine) const {
    std::string expected = "slice Placed";
    for (const solver::PodSet& pod_set : vector_.gang.pod_sets) {
      std::string hosts = vector_.expected.at(pod_set.name);
      hosts.erase(0, hosts.find(' ') + 1);
      std::replace(hosts.begin(), hosts.end(), '=', ':');
      expected += " " + pod_set.name + "[" + hosts + "]";
    }
    EXPECT_EQ(text(engine, engine.run({1})), expected);
  }

  const nlohmann::json line_;
  const PlacementVector vector_;
  std::map<std::string, topology::Amounts> own_use_;
  core::Inventory inventory_;
  core::EngineOptions options_;
};

std::size_t check_replacements(const std::string& file) {
  const auto lines = read_gzip_lines(TESSERA_TEST_DATA "/" + file);
  for (const std::string& line : lines) ReplacementLine(line).check();
  return lines.size();
}

TEST(ReplacementVectors, TheTablesOfKueue) {
  EXPECT_EQ(check_replacements("replacement-table.jsonl.gz"), 19U);
}
TEST(ReplacementVectors, RandomClusters) {
  EXPECT_EQ(check_replacements("replacement-random.jsonl.gz"), 600U);
}

}  // namespace
}  // namespace tessera::test
