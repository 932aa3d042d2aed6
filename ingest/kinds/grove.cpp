// SPDX-License-Identifier: Apache-2.0
// Grove: a PodCliqueSet makes a base gang for each replica and a gang for each replica of a scaling
// group beyond its minimum. Where its PodGangs are in the input, they are the gangs.
#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <set>

#include "ingest/drafts/shapes.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/field_text.h"
#include "ingest/objects/pod_request.h"
#include "model/siblings.h"

namespace tessera::ingest {
namespace {

constexpr const char* kPodGangLabel = "grove.io/podgang";
constexpr const char* kCliqueLabel = "grove.io/podclique";
constexpr const char* kCliqueIndex = "grove.io/podclique-pod-index";
constexpr const char* kBaseGangLabel = "grove.io/base-podgang";
constexpr const char* kMnnvlGroup = "grove.io/mnnvl-group";

Cursor grove_topology(Reading& in) {
  const Cursor own = in.annotation("grove.io/topology-name");
  return own.scalar().empty() ? in.annotation(kKaiTopology) : own;
}

/// A gang of which a pod runs has passed Grove's gate.
void set_base_gang(GangDraft& gang, const core::Origin& base) {
  const bool begun = std::any_of(gang.members.begin(), gang.members.end(),
                                 [](const auto& each) { return !each.pod->record.node.empty(); });
  if (!begun || base.display() == gang.origin.display()) gang.base_gang = base.display();
}

/// Returns the GPUs of one replica of the set with this template.
std::int64_t gpus_of_set(const Reading& in, reader::Value set) {
  std::map<std::string_view, std::int64_t> copies;
  for (reader::Value group = set["podCliqueScalingGroups"].first(); group; group = group.next()) {
    for (reader::Value name = group["cliqueNames"].first(); name; name = name.next())
      copies[name.text()] = group["replicas"].integer().value_or(1);
  }
  std::int64_t gpus = 0;
  FieldReader unused;
  for (reader::Value clique = set["cliques"].first(); clique; clique = clique.next()) {
    const reader::Value spec = clique["spec"];
    const std::int64_t pods =
        topology::saturating_mul(spec["replicas"].integer().value_or(1),
                                 copies.try_emplace(clique["name"].text(), 1).first->second);
    const std::int64_t each =
        effective_request(unused, *in.header, spec["podSpec"], "").get(topology::gpu_resource());
    gpus = topology::saturating_add(gpus, topology::saturating_mul(pods, each));
  }
  return gpus;
}

/// Keeps a gang in the domain of its base gang. The base gang looks for room for `gpus`.
void join_base_gang(GangDraft& gang, const core::Origin& base, topology::Symbol level,
                    std::int64_t gpus) {
  const bool is_base = base.display() == gang.origin.display();
  core::SiblingRule& rule = gang.sibling_rules.emplace_back(
      core::SiblingRule{core::SiblingRule::Kind::kTogether,
                        !is_base,
                        level,
                        {core::label_is(core::kGangKey, base.display())}});
  rule.expected_gpus = is_base ? gpus : 0;
}

// ---- PodGang

SharedTopology pack_constraint(Reading& in, const Cursor& of) {
  const Cursor pack = of.map("topologyConstraint").map("packConstraint"), name = grove_topology(in);
  SharedTopology levels = constraint_of(in, name, pack["required"], pack["preferred"]);
  // KAI itself wants the name for an empty level too.
  const bool asks =
      levels || (in.input.settings.kai_cluster() && (pack["required"] || pack["preferred"]));
  if (asks && name.scalar().empty() && in.kai() && in.context.inventory.topologies.size() != 1) {
    in.context.lacks_object = true;
    pack.invalid("needs the annotation grove.io/topology-name");
  }
  return levels;
}

const JobObject* clique_of(const Reading& in, const Cursor& group) {
  const OwnerForest& owners = in.input.owners;
  const OwnerForest::Node node =
      owners.find("grove.io", "PodClique", in.header->namespace_name, group.value["name"].text());
  return node != OwnerForest::kNone && owners.job(node)->root()["spec"]["podSpec"]
             ? owners.job(node)
             : nullptr;
}

PodRole& add_clique_role(Reading& in, const JobObject& clique, GangShape& shape) {
  const Cursor spec = in.at(clique).map("spec");
  return add_role(in, shape, clique.header.name, spec.count("replicas").value_or(1),
                  {in.at({}, {}), spec.map("podSpec")});
}

/// Grove labels the cliques and pods of a scaling group with their replica.
std::string scaled_replica_of(const ObjectHeader& member) {
  const std::string group(member.label("grove.io/podcliquescalinggroup"));
  return group.empty()
             ? group
             : group + "/" +
                   std::string(member.label("grove.io/podcliquescalinggroup-replica-index"));
}

/// The base PodGang has the constraint of the whole set.
void follow_base_pod_gang(const Reading& in, const core::Origin& base, GangDraft& gang) {
  const OwnerForest& owners = in.input.owners;
  const OwnerForest::Node node =
      owners.find(in.header->group, "PodGang", in.header->namespace_name, base.name);
  if (node == OwnerForest::kNone) return;
  const reader::Value level =
      owners.job(node)->root()["spec"]["topologyConstraint"]["packConstraint"]["required"];
  if (!is_label_key(level.text())) return;
  const OwnerForest::Node set = owners.trees().parent(node);
  const reader::Value written =
      set == OwnerForest::kNone ? reader::Value() : owners.job(set)->root()["spec"]["template"];
  if (node == in.node && written["podCliqueScalingGroups"].size() == 0) return;
  if (const auto label =
          in.context.asked_name(*in.header, {}, "spec.topologyConstraint", level.text()))
    join_base_gang(gang, base, *label, node == in.node ? gpus_of_set(in, written) : 0);
}

void add_pod_group(Reading& in, const Cursor& group, bool from_clique, GangShape& shape) {
  PodRole& role = from_clique ? add_clique_role(in, *clique_of(in, group), shape)
                              : add_given_role(shape, group.text("name"));
  set_index(role, kCliqueIndex);
  const Cursor pods = group["podReferences"], least = group["minReplicas"];
  if (!pods.value.is(reader::Type::kSequence)) pods.invalid("must list the pods of the group");
  for (reader::Value pod = pods.value.first(); pod && !from_clique; pod = pod.next()) {
    if (pod["namespace"] && pod["namespace"].text() != in.header->namespace_name) {
      in.at(pod, item(pods.path, role.pods.pods.size()))["namespace"].invalid(
          "must be the namespace of the gang");
    }
    role.pods.pods.emplace_back(pod["name"].text());
  }
  if (!least) least.invalid("the pods that the group needs");
  GroupDraft& leaf = add_leaf(shape);
  leaf.min_pods = least.number(1).value_or(1);
  if (from_clique) leaf.min_pods = std::min(leaf.min_pods, leaf.count);
  leaf.topology = pack_constraint(in, group);
  if (from_clique) leaf.replica = scaled_replica_of(clique_of(in, group)->header);
}

void note_replicas_of_pods(const Reading& in, std::vector<GroupDraft>& leaves) {
  const std::map<std::string, PodList> pods = in.pods_by(kCliqueLabel);
  for (GroupDraft& leaf : leaves) {
    if (const auto own = pods.find(leaf.name); own != pods.end() && leaf.replica.empty())
      leaf.replica = scaled_replica_of(own->second[0]->header);
  }
}

void read_pod_gang(Reading& in) {
  const Cursor spec = in.root.map("spec");
  GangShape shape;
  shape.role_label = kCliqueLabel;
  std::map<std::string, std::string> origins;
  const auto check_name = [&](const Cursor& at) {
    const auto [known, is_new] = origins.try_emplace(at.text("name"), at.path);
    if (known->first.empty()) at["name"].invalid("a group needs a name");
    if (!is_new)
      at["name"].refuse("Duplicate value: " + ingest::in_quotes(known->first) +
                        ": also the name of " + known->second);
  };
  // In a cluster, the gang keeps its size and its slots while Grove replaces its pods.
  const std::vector<Cursor> groups = spec.list("podgroups");
  const bool from_cliques =
      in.is_scheduled() && std::all_of(groups.begin(), groups.end(), [&](const Cursor& each) {
        return clique_of(in, each) != nullptr;
      });
  for (const Cursor& group : groups) {
    check_name(group);
    add_pod_group(in, group, from_cliques, shape);
  }
  std::vector<GroupDraft>& top = shape.root.children;
  note_replicas_of_pods(in, top);
  for (const Cursor& config : spec.list("topologyConstraintGroupConfigs")) {
    GroupDraft group;
    group.name = config.text("name");
    for (const Cursor& name : config.list("podGroupNames")) {
      const auto leaf = std::find_if(top.begin(), top.end(), [&](const GroupDraft& each) {
        return each.is_leaf() && each.name == name.scalar();
      });
      if (leaf == top.end()) {
        name.warn(ingest::in_quotes(name.scalar()) +
                  " is no pod group, or is in another config: it does not count here");
        continue;
      }
      group.children.push_back(std::move(*leaf));
      top.erase(leaf);
    }
    if (group.children.empty()) continue;
    check_name(config);
    group.topology = pack_constraint(in, config);
    top.push_back(std::move(group));
  }
  shape.root.topology = pack_constraint(in, spec);
  // A constraint without a level still names the topology for KAI's annotations.
  if (!shape.root.topology && in.kai() && spec["topologyConstraint"]["packConstraint"]) {
    shape.root.topology = kai_constraint(in, grove_topology(in), in.annotation(kKaiRequired),
                                         in.annotation(kKaiPreferred));
  }
  GangDraft& gang = in.add_gang(finish_shape(in, std::move(shape)), in.pods);
  if (from_cliques && in.pods.empty()) gang.held_by = "its pods, which do not exist yet";
  core::Origin base = gang.origin;
  if (!in.header->label(kBaseGangLabel).empty()) base.name = in.header->label(kBaseGangLabel);
  set_base_gang(gang, base);
  follow_base_pod_gang(in, base, gang);
  // The label of an owner comes before the field, its own label after it.
  const bool of_owner = in.header->label("priorityClassName") !=
                        in.input.owners.header(in.node).label("priorityClassName");
  if (!of_owner) gang.priority_class = spec.text("priorityClassName");
}

// ---- PodCliqueSet

class CliqueSetReader {
 public:
  CliqueSetReader(Reading& in, const Cursor& set)
      : in_(in), set_(set), pods_(in.pods_by(kPodGangLabel)) {
    levels_ = constraint(set, nullptr);
    note_shared_claims(set);
    cliques_.role_label = kCliqueLabel;
    for (const Cursor& clique : set.list("cliques")) read_clique(clique);
    if (written_.empty()) set["cliques"].invalid("needs a clique");
    scaled_.resize(written_.size());
    for (const Cursor& group : set.list("podCliqueScalingGroups")) read_scaling_group(group);
    for (std::size_t c = 0; c < names_.size(); ++c) inherit_mnnvl(c, in.annotation(kMnnvlGroup));
  }

  void add_gangs(const Cursor& field, std::int64_t replicas) {
    std::int64_t leaves = std::ssize(written_), pods = 0;
    for (std::size_t c = 0; c < written_.size(); ++c)
      pods += scaled_[c] ? 0 : cliques_.roles[c].pods.count;
    for (const ScalingGroup& group : groups_) {
      leaves += group.replicas * std::ssize(group.cliques);
      for (const std::size_t c : group.cliques)
        pods = topology::saturating_add(pods, group.replicas * cliques_.roles[c].pods.count);
    }
    if (topology::saturating_mul(replicas, leaves) > kMostSegments ||
        topology::saturating_mul(replicas, pods) > kMostPodsOfTrees) {
      field.refuse("Too many: one set may have " + std::to_string(kMostSegments) + " cliques and " +
                   std::to_string(kMostPodsOfTrees) + " pods in all");
    }
    if (!in_.findings.invalid.empty()) {
      in_.add_gang(std::make_shared<GangShape>(cliques_), in_.pods);
      return;
    }
    for (std::int64_t i = 0; i < replicas; ++i) add_replica(std::to_string(i));
    for (const auto& rest : pods_) {
      for (const PodObject* pod : rest.second)
        in_.refuse(*pod, kPodGangLabel, "must name a gang of " + in_.header->display());
    }
  }

 private:
  struct ScalingGroup {
    std::string name;
    std::int64_t replicas = 1, least = 1;
    SharedTopology levels;
    std::vector<std::size_t> cliques = {};
  };

  static Cursor required_domain(const Cursor& of) {
    const Cursor asked = of["topologyConstraint"];
    return asked["packDomain"] ? asked["packDomain"] : asked["pack"]["required"];
  }

  static void check_nesting(const Cursor& inner, const Cursor& outer) {
    static constexpr std::array<std::string_view, 7> kDomains = {
        "region", "zone", "datacenter", "block", "rack", "host", "numa"};
    const Cursor own = required_domain(inner), above = required_domain(outer);
    const auto* const bound = std::find(kDomains.begin(), kDomains.end(), above.scalar());
    if (bound != kDomains.end() && std::find(kDomains.begin(), bound, own.scalar()) != bound) {
      own.invalid("is wider than " + std::string(*bound) + " at " + above.path);
    }
  }

  /// A domain is the level that the binding gives it; without a binding, an alias of a level.
  SharedTopology constraint(const Cursor& of, const Cursor* above) {
    const Cursor asked = of.map("topologyConstraint");
    if (!asked) return nullptr;
    if (above != nullptr) check_nesting(of, *above);
    Cursor name =
        asked["topologyName"] ? asked["topologyName"] : set_["topologyConstraint"]["topologyName"];
    if (!name) name = grove_topology(in_);
    Cursor levels[] = {required_domain(of), asked.map("pack")["preferred"]};
    const JobObject* binding = in_.context.reference("ClusterTopologyBinding", "", name.scalar());
    if (binding == nullptr) binding = in_.context.reference("ClusterTopology", "", name.scalar());
    if (binding == nullptr) return constraint_of(in_, name, levels[0], levels[1]);
    for (reader::Value v = binding->root()["spec"]["levels"].first(); v; v = v.next()) {
      for (Cursor& level : levels) {
        if (level && v["domain"].text() == level.value.text()) level.inherited = v["key"].text();
      }
    }
    const auto& known = in_.context.inventory.topologies;
    if (std::none_of(known.begin(), known.end(),
                     [&](const auto& each) { return each.name == name.scalar(); }))
      name.inherited = "";
    return constraint_of(in_, name, levels[0], levels[1]);
  }

  /// Grove adds these claims to the pods, where they count once the pods exist.
  void note_shared_claims(const Cursor& of) {
    if (of.value["resourceSharing"].size() > 0)
      in_.not_honoured.push_back(of["resourceSharing"].path);
  }

  void read_clique(const Cursor& clique) {
    const std::string name = clique.text("name");
    const Cursor spec = clique.map("spec"), pod = spec.map("podSpec");
    note_shared_claims(clique);
    if (name.empty()) clique["name"].invalid("a clique needs a name");
    if (std::find(names_.begin(), names_.end(), name) != names_.end())
      clique["name"].refuse("Duplicate value: " + ingest::in_quotes(name));
    if (!pod) pod.invalid("the pods of the clique");
    set_index(add_role(in_, cliques_, name, spec.count("replicas").value_or(1), {clique, pod}),
              kCliqueIndex);
    GroupDraft& leaf = add_leaf(cliques_);
    leaf.min_pods = checked_minimum(spec["minAvailable"],
                                    spec.count("minAvailable").value_or(leaf.count), leaf.count);
    leaf.topology = constraint(clique, &set_);
    names_.push_back(name);
    mnnvl_.push_back(clique.annotation(kMnnvlGroup));
    written_.push_back(clique);
  }

  void read_scaling_group(const Cursor& at) {
    const std::int64_t replicas = at.count("replicas").value_or(1);
    ScalingGroup group{
        at.text("name"), replicas,
        checked_minimum(at["minAvailable"], at.count("minAvailable").value_or(1), replicas),
        constraint(at, &set_)};
    note_shared_claims(at);
    for (const ScalingGroup& other : groups_) {
      if (other.name == group.name)
        at["name"].refuse("Duplicate value: " + ingest::in_quotes(group.name));
    }
    for (const Cursor& name : at.list("cliqueNames")) {
      const auto c = static_cast<std::size_t>(
          std::find(names_.begin(), names_.end(), name.scalar()) - names_.begin());
      if (c == names_.size()) {
        name.invalid("no clique has this name" +
                     in_.context.speller.did_you_mean(name.scalar(), names_));
      } else if (scaled_[c]) {
        name.invalid("this clique is in a scaling group already");
      } else {
        scaled_[c] = true;
        group.cliques.push_back(c);
        check_nesting(written_[c], at);
        inherit_mnnvl(c, at.annotation(kMnnvlGroup));
      }
    }
    if (at.value["cliqueNames"].size() == 0) at["cliqueNames"].invalid("needs a clique");
    groups_.push_back(std::move(group));
  }

  /// A clique without GPUs inherits no MNNVL group.
  void inherit_mnnvl(std::size_t clique, const Cursor& above) {
    if (!mnnvl_[clique] && cliques_.roles[clique].pods.request.get(topology::gpu_resource()) > 0)
      mnnvl_[clique] = above;
  }

  /// Grove makes a ComputeDomain for each MNNVL group of a replica. Returns what is not honoured.
  /// `earlier`: the groups of the gangs before this one in its replica.
  std::vector<std::string> add_mnnvl_groups(GangShape& shape, std::set<std::string_view>& earlier) {
    std::set<std::string_view> own;
    for (std::size_t role = 0; role < clique_of_role_.size(); ++role) {
      const std::string_view name = mnnvl_[clique_of_role_[role]].scalar();
      if (name.empty() || name == "none") continue;
      own.insert(name);
      change_resources(in_, shape.roles[role], [&](PodResources& resources) {
        resources.needs.compute_domain = std::string(name) + " (" + kMnnvlGroup + ")";
      });
    }
    std::vector<std::string> phrases;
    for (const std::string_view name : own) {
      if (!earlier.insert(name).second)
        phrases.push_back("annotation grove.io/mnnvl-group: " + std::string(name) +
                          " across gangs (this one may get another NVLink domain)");
    }
    return phrases;
  }

  /// `prefix`: what Grove puts before the name of the clique.
  GroupDraft clique_leaf(std::size_t clique, const std::string& prefix, GangShape& shape) {
    GroupDraft leaf = cliques_.root.children[clique];
    clique_of_role_.push_back(clique);
    leaf.role = shape.roles.size();
    PodRole& role = shape.roles.emplace_back(cliques_.roles[clique]);
    leaf.name = role.label = role.pods.name = prefix + "-" + names_[clique];
    return leaf;
  }

  GroupDraft group_replica(const ScalingGroup& group, const std::string& prefix, std::int64_t j,
                           GangShape& shape) {
    GroupDraft replica;
    replica.name = prefix + "-" + group.name + "-" + std::to_string(j);
    replica.replica = replica.name;
    replica.topology = group.levels;
    for (const std::size_t c : group.cliques)
      replica.children.push_back(clique_leaf(c, replica.name, shape));
    return replica;
  }

  GangDraft& add_gang(GangShape shape, const std::string& replica,
                      std::set<std::string_view>& mnnvl_groups) {
    shape.role_label = kCliqueLabel;
    shape.root.name.clear();
    if (!shape.root.topology) shape.root.topology = levels_;
    std::vector<std::string> phrases = add_mnnvl_groups(shape, mnnvl_groups);
    clique_of_role_.clear();
    shape.describe = [](const core::Origin& origin, ExpectedPod& pod) {
      pod.labels[kPodGangLabel] = origin.name + "-" + origin.replica;
    };
    const auto pods = pods_.extract(in_.header->name + "-" + replica);
    GangDraft& gang = in_.add_gang(finish_shape(in_, std::move(shape)),
                                   pods ? PodSpan(pods.mapped()) : PodSpan(), replica);
    gang.not_honoured = std::move(phrases);
    gang.priority_class = set_.text("priorityClassName");
    // One clique may name the queue for the whole set.
    for (const Cursor& clique : written_) {
      if (gang.queue.empty() && in_.kai())
        gang.queue = clique.value["labels"][in_.input.settings.queue_label].text();
    }
    return gang;
  }

  void add_replica(const std::string& index) {
    const std::string prefix = in_.header->name + "-" + index;
    GangShape base;
    for (std::size_t c = 0; c < names_.size(); ++c) {
      if (!scaled_[c]) base.root.children.push_back(clique_leaf(c, prefix, base));
    }
    for (const ScalingGroup& group : groups_) {
      for (std::int64_t j = 0; j < group.least; ++j)
        base.root.children.push_back(group_replica(group, prefix, j, base));
    }
    std::set<std::string_view> mnnvl_groups;
    const std::size_t first = in_.gangs.size();
    const bool has_base = !base.roles.empty();
    if (has_base) add_gang(std::move(base), index, mnnvl_groups);
    for (const ScalingGroup& group : groups_) {
      for (std::int64_t j = group.least; j < group.replicas; ++j) {
        GangShape scaled;
        scaled.root = group_replica(group, prefix, j, scaled);
        GangDraft& gang = add_gang(std::move(scaled),
                                   index + "-" + group.name + "-" + std::to_string(j - group.least),
                                   mnnvl_groups);
        const bool follows_base = has_base && levels_ && levels_->asked.required;
        if (levels_ && !follows_base && in_.gangs.size() > first + 1) {
          gang.not_honoured.push_back(set_["topologyConstraint"].path +
                                      " across gangs (this one may get another domain)");
        }
      }
    }
    if (!has_base || in_.gangs.size() == first + 1) return;
    const std::optional<topology::Symbol> level = levels_ ? levels_->asked.required : std::nullopt;
    const std::int64_t gpus = level ? gpus_of_set(in_, set_.value) : 0;
    for (std::size_t g = first; g < in_.gangs.size(); ++g) {
      set_base_gang(in_.gangs[g], in_.gangs[first].origin);
      if (level) join_base_gang(in_.gangs[g], in_.gangs[first].origin, *level, gpus);
    }
  }

  Reading& in_;
  Cursor set_;
  std::map<std::string, PodList> pods_;  // by gang, until it is added
  SharedTopology levels_;
  GangShape cliques_;  // a role and a leaf for each
  std::vector<std::string> names_;
  std::vector<Cursor> written_;
  std::vector<Cursor> mnnvl_;                // of each clique: the annotation that counts for it
  std::vector<std::size_t> clique_of_role_;  // of the shape that is being made
  std::vector<bool> scaled_;
  std::vector<ScalingGroup> groups_;
};

void read_clique_set(Reading& in) {
  if (in.children("PodGang").empty() && (in.pods.empty() || !in.input.settings.kai_cluster())) {
    const Cursor spec = in.root.map("spec");
    return CliqueSetReader(in, spec.map("template"))
        .add_gangs(spec["replicas"], spec.count("replicas").value_or(1));
  }
  const OwnerForest& owners = in.input.owners;
  for (const PodObject* pod : in.pods) {
    if (owners.header(owners.trees().parent(owners.node_of(*pod))).kind != "PodGang")
      in.refuse(*pod, kPodGangLabel, "must name a PodGang of the input");
  }
  in.hand_off(Handoff::kQueueLast);
}

}  // namespace

void register_grove(WorkloadKinds& kinds) {
  using Versions = std::vector<std::string_view>;
  for (const std::string_view kind : {"PodCliqueSet", "PodGangSet"}) {
    kinds.push_back(
        {.group = "grove.io",
         .kind = kind,
         .versions = kind == "PodGangSet" ? Versions{"v1alpha1"} : Versions{"v1alpha1", "v1beta1"},
         .fields = R"(@object status *spec{
          replicas -replicaSpreadConstraints -revisionHistoryLimit -updateStrategy
          template{
            -cliqueStartupType -headlessServiceConfig priorityClassName -resourceClaimTemplates
            !resourceSharing -schedulingPolicyConfig -terminationDelay
            topologyConstraint{pack{preferred required} packDomain topologyName}
            cliques[
              annotations=annotations labels=labels name !resourceSharing -rollingUpdate
              spec{
                -autoScalingConfig minAvailable +podSpec{@podSpec} replicas -roleName -startsAfter}
              topologyConstraint{pack{preferred required} packDomain topologyName}]
            podCliqueScalingGroups[
              annotations cliqueNames minAvailable name replicas !resourceSharing -rollingUpdate
              -scaleConfig topologyConstraint{pack{preferred required} packDomain topologyName}]}})",
         .read = read_clique_set,
         .named_by =
             [](const ObjectHeader& below) {
               return below.labels.contains(kCliqueLabel) ? below.label("app.kubernetes.io/part-of")
                                                          : "";
             },
         .pod_name = [](const core::Origin&, const solver::PodSet& pods,
                        std::int64_t rank) { return pods.name + "-" + std::to_string(rank); }});
  }
  kinds.push_back(
      {.group = "scheduler.grove.io",
       .kind = "PodGang",
       .versions = {"v1alpha1"},
       .fields = R"(@object status *spec{
          podgroups[
            minReplicas name podReferences[name namespace]
            topologyConstraint{packConstraint{preferred required}}]
          priorityClassName -reuseReservationRef
          topologyConstraint{packConstraint{preferred required}}
          topologyConstraintGroupConfigs[
            name podGroupNames topologyConstraint{packConstraint{preferred required}}]})",
       .owns = Owns::kMembers,
       .read = read_pod_gang,
       .named_by =
           [](const ObjectHeader& below) {
             return below.kind == "Pod" ? below.label(kPodGangLabel) : "";
           },
       .control = {.gate_advice = "add the gate to the podSpec of each clique. Grove before 0.2.2 "
                                  "removes it, so there turn on admissionPolicies.addGate"}});
  for (const char* kind : {"PodClique", "PodCliqueScalingGroup"})
    kinds.push_back({.group = "grove.io", .kind = kind, .read = [](Reading&) {}});
  for (const char* kind : {"ClusterTopologyBinding", "ClusterTopology"})
    kinds.push_back(
        {.group = "grove.io",
         .kind = kind,
         .fields = "@object status *spec{levels[domain key] -schedulerTopologyBindings}",
         .namespaced = false,
         .owns = Owns::kNothing});
}

}  // namespace tessera::ingest
