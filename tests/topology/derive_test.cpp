// SPDX-License-Identifier: Apache-2.0
#include "topology/derive.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <ostream>
#include <utility>

#include "tests/topology/compact_world.h"
#include "topology/named_levels.h"
#include "topology/text/wording.h"

namespace tessera::topology {
namespace {

/// Short keys of the node notation below.
std::string full_label(const std::string& key) {
  static const auto kPrefixes = std::to_array<std::pair<const char*, const char*>>({
      {"net/", "network.topology.nvidia.com/"},
      {"tier-", "fabric.topograph.run/tier-"},
      {"topograph/", "accelerator.topograph.run/"},
      {"aws/", "topology.k8s.aws/"},
      {"layer-", "topology.k8s.aws/network-node-layer-"},
      {"gke/", "cloud.google.com/gce-topology-"},
      {"rdma.", "oci.oraclecloud.com/rdma."},
      {"host.", "oci.oraclecloud.com/host."},
      {"cw/", "backend.coreweave.cloud/"},
      {"ib/", "ib.coreweave.cloud/"},
  });
  if (key == "region" || key == "zone") return "topology.kubernetes.io/" + key;
  if (key == "clique") return "nvidia.com/gpu.clique";
  if (key == "nvlink") return "ds.coreweave.com/nvlink.domain";
  if (key == "host") return "kubernetes.io/hostname";
  for (const auto& [prefix, full] : kPrefixes) {
    if (key.rfind(prefix, 0) == 0) return full + key.substr(std::string_view(prefix).size());
  }
  return key;
}

/// "a zone=z1 clique=c": Node a with these labels and its name as hostname. "!a" is cordoned;
/// "host=" gives another hostname, "nohost" none.
NodeRecord labelled_node(const std::string& line) {
  std::vector<std::string> parts = test::words(line);
  NodeRecord node;
  node.ready = true;
  node.unschedulable = parts[0][0] == '!';
  const std::string name = parts[0].substr(node.unschedulable ? 1 : 0);
  node.name = Symbol(name);
  if (parts.back() == "nohost") {
    parts.pop_back();
  } else {
    node.labels.set(hostname_label(), Symbol(name));
  }
  for (std::size_t i = 1; i < parts.size(); ++i) {
    const std::size_t equals = parts[i].find('=');
    node.labels.set(Symbol(full_label(parts[i].substr(0, equals))),
                    Symbol(parts[i].substr(equals + 1)));
  }
  return node;
}

std::vector<NodeRecord> labelled_nodes(const std::vector<const char*>& lines) {
  std::vector<NodeRecord> nodes;
  for (const char* line : lines) nodes.push_back(labelled_node(line));
  test::sort_by_name(nodes);
  return nodes;
}

struct DeriveCase {
  const char* name;
  std::vector<const char*> nodes;
  const char* levels;  // short labels
};
void PrintTo(const DeriveCase& test, std::ostream* out) { *out << test.name; }

const DeriveCase kDerived[] = {
    {"no_nodes_leave_the_host", {}, "host"},
    {"no_labels_leave_the_host", {"a"}, "host"},
    {"region_and_zone_each_if_a_usable_node_has_it",
     {"a zone=z", "!b region=r zone=z"},
     "zone host"},
    {"a_level_with_one_value_stays",
     {"a region=r zone=z clique=c", "b region=r zone=z clique=d"},
     "region zone clique host"},
    {"topograph_tiers_grow_outward",
     {"a tier-0=l tier-1=s tier-2=c topograph/domain=n"},
     "tier-2 tier-1 tier-0 topograph/domain host"},
    {"the_clique_goes_before_the_familys_own_nvlink_label",
     {"a net/leaf=l net/spine=s net/core=c net/accelerator=n clique=q"},
     "net/core net/spine net/leaf clique host"},
    {"aws_layers_grow_inward",
     {"a layer-3=3 layer-1=1 layer-2=2 aws/ultraserver-id=u"},
     "layer-1 layer-2 layer-3 aws/ultraserver-id host"},
    {"gke_sub_block_is_the_nvlink_domain",
     {"a gke/host=h gke/subblock=s gke/block=b"},
     "gke/block gke/subblock host"},
    {"gke_clique_replaces_the_sub_block",
     {"a gke/subblock=s gke/block=b clique=c"},
     "gke/block clique host"},
    {"oracle_families_are_not_mixed",
     {"a rdma.hpc_island_id=i rdma.network_block_id=n rdma.local_block_id=l host.rack_id=r"},
     "rdma.hpc_island_id rdma.network_block_id rdma.local_block_id host"},
    {"coreweave_superpods_hold_leaf_groups",
     {"a cw/superpod=7 cw/leafgroup=11 nvlink=x clique=c1",
      "b cw/superpod=7 cw/leafgroup=12 clique=c2"},
     "cw/superpod cw/leafgroup clique host"},
    {"coreweave_is_ordered_by_what_the_nodes_say",
     {"a ib/fabric=f1 ib/superpod=1 nvlink=x", "b ib/fabric=f2 ib/superpod=1 nvlink=y"},
     "ib/superpod ib/fabric nvlink host"},
    {"an_nvlink_label_alone_is_a_level", {"a nvlink=x", "b nvlink=y", "c"}, "nvlink host"},
    {"the_family_on_most_nodes_wins", {"a layer-1=x", "b layer-1=x", "c tier-0=l"}, "layer-1 host"},
    {"ties_go_to_the_earlier_family", {"a layer-1=x", "b tier-0=l"}, "tier-0 host"},
    {"cordoned_nodes_do_not_vote", {"!a layer-1=x", "!b layer-1=x", "c tier-0=l"}, "tier-0 host"},
    {"nodes_with_a_part_of_the_fabric_stay",
     {"a zone=z net/leaf=l clique=c", "b zone=z net/leaf=l", "c zone=z clique=c", "d zone=z", "e"},
     "zone net/leaf clique host"},
    {"a_node_without_zone_but_with_fabric_stays",
     {"a zone=z clique=c", "b clique=c"},
     "zone clique host"},
    {"a_switch_that_would_cut_an_nvlink_domain_is_no_level",
     {"a tier-1=s tier-0=l topograph/domain=n", "b tier-1=s tier-0=m topograph/domain=n"},
     "tier-1 topograph/domain host"},
    {"a_zone_stays_above_cliques_of_one_name",
     {"a zone=y clique=c", "b zone=z clique=c"},
     "zone clique host"},
    {"a_zone_that_is_one_rack_stands_below_the_switches",
     {"a zone=y ib/superpod=1 clique=c", "b zone=z ib/superpod=1 clique=d"},
     "ib/superpod zone clique host"},
    {"a_node_without_hostname_stays",
     {"a clique=c", "b clique=c nohost", "c nohost"},
     "clique host"},
};

std::string short_levels(const std::vector<TopologyLevel>& levels, const char* expected) {
  // An expected word may be a short key: compare by the short key if the label has one.
  const std::vector<std::string> wanted = test::words(expected);
  std::string text;
  for (std::size_t i = 0; i < levels.size(); ++i) {
    const std::string label = levels[i].label.str();
    const bool as_wanted = i < wanted.size() && full_label(wanted[i]) == label;
    text += (i == 0 ? "" : " ") + (as_wanted ? wanted[i] : label);
  }
  return text;
}

class Derived : public ::testing::TestWithParam<DeriveCase> {};

TEST_P(Derived, HasTheseLevelsAndKeepsEveryUsableNode) {
  const std::vector<NodeRecord> nodes = labelled_nodes(GetParam().nodes);
  const auto derived = derive_topology(nodes);
  EXPECT_EQ(short_levels(derived.spec.levels, GetParam().levels), GetParam().levels);
  EXPECT_EQ(derived.spec.name, "default");
  EXPECT_TRUE(derived.spec.derived);
  EXPECT_FALSE(derived.notes.empty());

  EXPECT_EQ(
      DomainTree(derived.spec, nodes, {}, true).leaf_count(),
      std::count_if(nodes.begin(), nodes.end(), [](const auto& each) { return each.usable(); }));
}
INSTANTIATE_TEST_SUITE_P(Topologies, Derived, ::testing::ValuesIn(kDerived),
                         [](const auto& test) { return std::string(test.param.name); });

TEST(Derive, CrossingLabelsOfAnUnorderedFamilyKeepTheirUsualOrder) {
  const auto derived =
      derive_topology(labelled_nodes({"a cw/fabric=f cw/superpod=1", "b cw/fabric=f cw/superpod=2",
                                      "c cw/fabric=g cw/superpod=1"}));
  EXPECT_EQ(derived.spec.levels.at(0).alias, "fabric");
  EXPECT_THAT(derived.notes.back(),
              testing::HasSubstr("nodes a and c share backend.coreweave.cloud/superpod"));
}

TEST(Derive, NotesSayWhichFamilyAndFoldLongLists) {
  std::vector<std::string> lines = {"a layer-1=x aws/ultraserver-id=u", "b layer-1=x tier-0=l",
                                    "c aws/ultraserver-id=u"};
  for (int i = 10; i < 22; ++i) lines.push_back("n" + std::to_string(i));
  std::vector<NodeRecord> nodes;
  for (const std::string& line : lines) nodes.push_back(labelled_node(line));
  const auto derived = derive_topology(nodes);
  const std::vector<std::string> expected = {
      "topology \"default\" is derived from node labels, coarsest first: "
      "topology.k8s.aws/network-node-layer-1, topology.k8s.aws/ultraserver-id, "
      "kubernetes.io/hostname; fabric labels of AWS (on 2 nodes), not of topograph on 1",
      "1 node without topology.k8s.aws/network-node-layer-1, closed to pods that require such a "
      "level: c",
      "12 nodes without topology.k8s.aws/network-node-layer-1, topology.k8s.aws/ultraserver-id, "
      "closed to pods that require such a level: n10, n11, n12, n13, n14, n15, n16, n17, n18, n19 "
      "and 2 more",
      "1 node without topology.k8s.aws/ultraserver-id, closed to pods that require such a level: "
      "b"};
  EXPECT_EQ(derived.notes, expected);
}

TEST(Derive, NotesNameBothSidesOfAnNvlinkDomain) {
  const auto notes = [](const std::vector<const char*>& lines) {
    return tessera::joined(derive_topology(labelled_nodes(lines)).notes, "\n");
  };
  EXPECT_THAT(
      notes({"a net/leaf=l clique=c", "b net/leaf=m clique=c"}),
      testing::HasSubstr("leaf would cut an NVLink domain and is no level above it: nodes a "
                         "and b share nvidia.com/gpu.clique \"c\" but have "
                         "network.topology.nvidia.com/leaf \"l\" and \"m\""));
  EXPECT_THAT(notes({"a zone=y clique=c", "b zone=z clique=c"}),
              testing::ContainsRegex("gpu.clique counts as several: .* \"y\" and \"z\""));
}

struct NamedCase {
  const char* name;
  std::vector<const char*> nodes;
  const char* named;  // "inner<outer": a request has the one inside the other
  const char* levels;
  const char* note = "";
};
void PrintTo(const NamedCase& test, std::ostream* out) { *out << test.name; }

const NamedCase kNamed[] = {
    {"a_label_that_no_node_has_is_no_level", {"a clique=c"}, "row", "clique host"},
    {"a_label_that_nobody_names_is_no_level", {"a clique=c row=1"}, "clique", "clique host"},
    {"a_flat_cluster_gets_the_label", {"a row=1", "b row=2"}, "row", "row host"},
    {"a_twin_of_the_clique_stands_between_block_and_clique",
     {"a gke/block=b gke/subblock=s clique=c"},
     "gke/subblock",
     "gke/block gke/subblock clique host"},
    {"a_twin_of_the_clique_is_below_it_if_a_request_says_so",
     {"a gke/subblock=s clique=c"},
     "gke/subblock<clique",
     "clique gke/subblock host"},
    {"requests_order_labels_that_divide_alike", {"a x=1 y=1 z=1"}, "z y<z x<z x<y", "z y x host"},
    {"a_pool_over_two_blocks_stands_above_them",
     {"a gke/block=b pool=p", "b gke/block=c pool=p", "c gke/block=c pool=q"},
     "pool",
     "pool gke/block host"},
    {"half_a_clique_stands_below_it",
     {"a clique=c half=1", "b clique=c half=2"},
     "half",
     "clique half host"},
    {"a_label_never_cuts_a_clique",
     {"a clique=c pool=p", "b clique=c pool=q", "c clique=d pool=p"},
     "pool",
     "clique pool host",
     "a domain of pool counts as several: nodes a and c"},
    {"a_label_never_cuts_a_named_level",
     {"a zone=y pool=p", "b zone=y pool=q", "c zone=z pool=p"},
     "pool zone",
     "zone pool host",
     "a domain of pool counts as several"},
    {"a_dropped_switch_comes_back_by_its_alias",
     {"a tier-0=l clique=c", "b tier-0=m clique=c"},
     "leaf",
     "clique tier-0 host"},
    {"nodes_without_the_label_are_named",
     {"a zone=z row=1", "b zone=z"},
     "row",
     "zone row host",
     "1 node without row, closed to pods that require such a level: b"},
    {"a_rare_label_takes_no_nodes_from_those_who_name_the_clique",
     {"a clique=c row=1", "b clique=d"},
     "row clique",
     "row clique host"},
    {"a_label_of_some_trays_does_not_cut_their_rack",
     {"a clique=c row=1", "b clique=c"},
     "row",
     "clique row host"},
    {"a_label_of_other_nodes_is_a_level", {"a clique=c", "b row=1"}, "row", "row clique host"},
};

class Named : public ::testing::TestWithParam<NamedCase> {};

TEST_P(Named, LabelsBecomeLevelsWhateverTheirOrder) {
  const std::vector<NodeRecord> nodes = labelled_nodes(GetParam().nodes);
  std::vector<NamedLevel> named;
  for (const std::string& word : test::words(GetParam().named)) {
    const std::size_t mark = word.find('<');
    named.push_back({Symbol(full_label(word.substr(0, mark))),
                     Symbol(mark == std::string::npos ? "" : full_label(word.substr(mark + 1)))});
  }
  for (int turn = 0; turn < 2; ++turn) {
    TopologySpec spec = derive_topology(nodes).spec;
    const std::string notes = tessera::joined(add_named_levels(spec, nodes, named), "\n");
    EXPECT_EQ(short_levels(spec.levels, GetParam().levels), GetParam().levels);
    EXPECT_THAT(notes, testing::HasSubstr(GetParam().note));
    EXPECT_TRUE(DomainTree(spec, nodes, {}, true).left_out().empty());
    std::reverse(named.begin(), named.end());
  }
}
INSTANTIATE_TEST_SUITE_P(Topologies, Named, ::testing::ValuesIn(kNamed),
                         [](const auto& test) { return std::string(test.param.name); });

TEST(NamedLevels, LeaveNodesWithoutAFabricToPodsWithoutARequest) {
  const std::vector<NodeRecord> nodes = labelled_nodes({"cpu pool=p", "gpu pool=q clique=c"});
  TopologySpec spec = derive_topology(nodes).spec;
  add_named_levels(spec, nodes, std::vector<NamedLevel>{{Symbol("pool")}});
  EXPECT_EQ(DomainTree(spec, nodes, {}, true).leaf_count(), 2U);
  EXPECT_EQ(DomainTree(spec, nodes, {}, false).leaf_count(), 1U);
}

TEST(Derive, WithoutLabelsOfAFabricEachNodeIsAHost) {
  const std::vector<NodeRecord> nodes = {labelled_node("a"), labelled_node("b nohost")};
  const auto derived = derive_topology(nodes);
  EXPECT_EQ(derived.notes,
            std::vector<std::string>{"topology \"default\" is derived from node labels, coarsest "
                                     "first: kubernetes.io/hostname"});
  EXPECT_EQ(derived.spec.first_missing(nodes[1]), -1) << "a node without a hostname label";
}

/// The labels and states of the sample cluster of two GB200 racks: 36 nodes, one cordoned, one not
/// ready, one whose clique label is missing. Node names are not the hostnames.
std::vector<NodeRecord> two_racks() {
  const char* cliques[] = {"5c1f0d3e-7a42-4b1e-9f0c-21d7a0c4e911.32766",
                           "c07b9a54-1d3f-4c88-8e22-6f5ab3d81c02.32766"};
  std::vector<NodeRecord> nodes;
  for (int rack = 1; rack <= 2; ++rack) {
    for (int tray = 1; tray <= 18; ++tray) {
      const std::string number = (tray < 10 ? "0" : "") + std::to_string(tray);
      const std::string host = "gb-r0" + std::to_string(rack) + "-n" + number;
      std::string line = "ip-10-42-" + std::to_string(10 + rack) + "-" + std::to_string(tray + 2) +
                         ".compute.internal host=" + host +
                         " region=eu-x1 zone=eu-x1-a net/core=core-a net/spine=sp-1" +
                         " net/leaf=" + (rack == 1 ? "010" : "012") + " net/accelerator=nvl-" +
                         std::to_string(rack);
      if (host != "gb-r02-n18") line += std::string(" clique=") + cliques[rack - 1];
      NodeRecord node = labelled_node(line);
      node.unschedulable = host == "gb-r01-n05";
      node.ready = host != "gb-r02-n10";
      nodes.push_back(node);
    }
  }
  test::sort_by_name(nodes);
  return nodes;
}

TEST(Derive, TwoGb200RacksAreNamedForPeople) {
  const std::vector<NodeRecord> nodes = two_racks();
  const auto derived = derive_topology(nodes);
  std::string aliases;
  for (const TopologyLevel& level : derived.spec.levels) aliases += level.alias + " ";
  EXPECT_EQ(aliases, "region zone core spine leaf rack host ");
  const std::optional<int> rack = derived.spec.find_level("rack");
  ASSERT_TRUE(rack);
  const TopologyLevel& level = derived.spec.levels[static_cast<std::size_t>(*rack)];
  EXPECT_EQ(level.label.view(), "nvidia.com/gpu.clique");
  EXPECT_EQ(level.display, "network.topology.nvidia.com/accelerator");

  const DomainTree tree(derived.spec, nodes, {}, false);
  ASSERT_EQ(tree.level(*rack).size(), 2U);
  EXPECT_EQ(tree.children(DomainId{tree.level(*rack).begin}).size(), 17U);
  EXPECT_EQ(tree.children(DomainId{tree.level(*rack).begin + 1}).size(), 16U);
  const Symbol host[] = {Symbol("gb-r01-n01")};
  EXPECT_EQ(tree.path_text(tree.domain_of(*tree.find_leaf(host))),
            "eu-x1/eu-x1-a/core-a/sp-1/010/5c1f0d3e-7a42-4b1e-9f0c-21d7a0c4e911.32766/gb-r01-n01");
}

TEST(DefaultNames, AreAddedOnlyWhereTheTopologyHasNone) {
  TopologySpec spec;
  spec.levels = {{Symbol("topology.kubernetes.io/zone"), "az", ""},
                 {Symbol("oci.oraclecloud.com/host.rack_id"), "", ""},
                 {Symbol("nvidia.com/gpu.clique"), "", "example.com/rack-name"},
                 {Symbol("example.com/tray"), "", ""},
                 {hostname_label(), "", ""}};
  add_default_names(spec, labelled_nodes({"a net/accelerator=n"}));
  std::vector<std::string> names;
  for (const TopologyLevel& level : spec.levels) names.push_back(level.alias + "|" + level.display);
  const std::vector<std::string> expected = {"az|", "|", "rack|example.com/rack-name", "|",
                                             "host|"};
  EXPECT_EQ(names, expected) << "the word rack goes to the finer of two levels";
}

TEST(DefaultNames, ACliqueIsShownByTheAcceleratorOnlyIfANodeHasIt) {
  TopologySpec spec;
  spec.levels = {{Symbol("nvidia.com/gpu.clique"), "", ""}};
  TopologySpec plain = spec;
  add_default_names(spec, labelled_nodes({"a", "b net/accelerator=n"}));
  add_default_names(plain, labelled_nodes({"a", "b clique=n"}));
  EXPECT_EQ(spec.levels[0].display, "network.topology.nvidia.com/accelerator");
  EXPECT_EQ(plain.levels[0].display, "");
}

}  // namespace
}  // namespace tessera::topology
