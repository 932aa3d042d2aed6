// SPDX-License-Identifier: Apache-2.0
// Against answers that KAI computed: PodGroups, the leaves of pods, segments.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "config/duration.h"
#include "ingest/drafts/shapes.h"
#include "output/views/kai_view.h"
#include "tests/output/views/grouped.h"

namespace tessera::test {
namespace {

using nlohmann::json;

struct KaiAnswer {
  explicit KaiAnswer(json& vector, config::SegmentMinimum rule = config::SegmentMinimum::kWhole)
      : kinds(settings_of(vector["config"], rule)),
        grouped(classes() + objects_of(vector), kinds, output::GroupForm::kKai) {
    write_kai_objects(grouped.report.gangs, kinds, [&](const nlohmann::ordered_json& item) {
      (item["kind"] == "Pod" ? pods : groups)[item["metadata"]["name"]] = json(item);
    });
    for (const auto& error : grouped.report.errors)
      refused.insert(error.pods.begin(), error.pods.end());
  }

  static std::string classes() {
    const std::string start =
        R"({"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "value": 1, )";
    return start + R"("metadata": {"name": "high"}})" + start + R"("metadata": {"name": "low"}})";
  }

  static config::KindSettings settings_of(json given, config::SegmentMinimum rule) {
    config::KindSettings made = in_dialect(config::Dialect::kKai);
    made.segment_minimum = rule;
    made.gang_knative = given["knativeGang"] != json(false);
    made.queue_label = given.value("queueLabelKey", made.queue_label);
    for (const json& each : given["defaultsPerType"])
      made.defaults.push_back({each["typeName"], each.value("group", ""),
                               each.value("priorityName", ""), each.value("preemptibility", "")});
    return made;
  }

  config::KindSettings kinds;
  Grouped grouped;
  std::map<std::string, json> groups, pods;
  std::set<std::string> refused;
};

/// Of a group or subgroup, in either form.
json levels_and_minimum(json group) {
  json &theirs = group["topology"], &ours = group["topologyConstraint"];
  json out = theirs.empty() ? json{ours["topology"], ours["requiredTopologyLevel"],
                                   ours["preferredTopologyLevel"]}
                            : json{theirs["topology"], theirs["required"], theirs["preferred"]};
  std::int64_t top = 0;
  for (const json& each : group["subGroups"]) top += each.contains("parent") ? 0 : 1;
  out.push_back(group.value("minSubGroup", top > 0 ? top : group.value("minMember", 0)));
  out.push_back(group["parent"]);
  return out;
}

std::string comparable_group(json group) {
  json out{{"root", levels_and_minimum(group)}};
  for (const char* key : {"queue", "priorityClass", "preemptibility", "labels", "annotations",
                          "owner", "markUnschedulable", "schedulingBackoff"})
    out[key] = group[key];
  for (const char* key : {"preemptionDelay", "stalenessGracePeriod"})
    out[key] = config::parse_duration(group.value(key, "999h")).value_or(-1);
  for (const json& each : group["subGroups"])
    out["tree"][each.value("name", "")] = levels_and_minimum(each);
  return out.dump();
}

void expect_as_kai(json& vector, KaiAnswer& answer) {
  for (const auto& each : vector["kai"]["pods"].items()) {
    json& found = answer.pods[each.key()]["metadata"];
    EXPECT_EQ(answer.refused.contains(each.key()), each.value().contains("error")) << each.key();
    EXPECT_EQ(found["annotations"]["pod-group-name"].dump(), each.value()["group"].dump());
    EXPECT_EQ(found["labels"]["kai.scheduler/subgroup-name"].dump(),
              each.value()["subGroup"].dump());
  }
  for (const json& right : vector["kai"]["groups"]) {
    if (vector["kai"]["pods"].dump().find(right["name"].dump()) == std::string::npos) continue;
    ASSERT_TRUE(answer.groups.contains(right["name"]));
    json found = answer.groups[right["name"]]["spec"];
    found.update(answer.groups[right["name"]]["metadata"]);
    found["priorityClass"] = found["priorityClassName"];
    found["owner"] = found["ownerReferences"][0];
    EXPECT_EQ(comparable_group(found), comparable_group(right));
  }
}

TEST(KaiVectors, ObjectsAndPodsGiveKaisGroups) {
  int exact = 0, corrected = 0;
  for (json& vector : vectors_of("kinds-kai")) {
    SCOPED_TRACE(vector["id"].dump());
    KaiAnswer answer(vector);
    const json &deviations = vector["deviations"], &right = vector["right"];
    if (deviations.empty() || deviations == json::array({"invalid-value-silent"})) {
      expect_as_kai(vector, answer);
      EXPECT_TRUE(deviations.empty() ||
                  !(answer.grouped.warnings() + answer.grouped.errors()).empty());
      ++exact;
    } else if (right.contains("error")) {
      EXPECT_FALSE(answer.refused.empty());
      ++corrected;
    } else if (right.contains("min") && deviations[0] != "operator-refuses-too") {
      // Pods of a cluster that no status names are refused, whatever else the line is about.
      if (answer.grouped.errors().find("names no cluster yet") != std::string::npos) continue;
      ASSERT_FALSE(answer.grouped.report.gangs.empty());
      EXPECT_EQ(least_pods(answer.grouped.report.gangs[0].draft.shape->root),
                right.value("min", 0));
      ++corrected;
    }
  }
  EXPECT_EQ(exact, 488);
  EXPECT_GT(corrected, 70);
}

/// `sizes`, `mins`, `mandatory`, `constraint` and `pods`, as the vectors have them.
json segments_of(json& vector, const KaiAnswer& answer) {
  json out;
  if (answer.grouped.report.gangs.empty()) return {{"sizes", answer.grouped.errors()}};
  const ingest::GangDraft& gang = answer.grouped.report.gangs.at(0).draft;
  std::map<const ingest::GroupDraft*, json> places = {{nullptr, "error"}};
  for_each_group(gang.shape->root, [&](const ingest::GroupDraft& group) {
    places.emplace(&group, group.name);
    if (group.segment_size > 0)
      out["mandatory"] = group.children_needed() - (group.children[0].segment ? 0 : 1);
    if (!group.segment) return;
    std::int64_t size = 0;
    for_each_group(group, [&](const ingest::GroupDraft& each) {
      places[&each] = *group.segment;
      size += each.count;
    });
    out["sizes"].push_back(size);
    out["mins"].push_back(least_pods(group));
    if (!group.topology) return;
    const solver::GroupTopology& asked = group.topology->asked;
    out["constraint"]["topology"] = asked.topology;
    if (asked.required) out["constraint"]["required"] = asked.required->str();
    if (asked.preferred) out["constraint"]["preferred"] = asked.preferred->str();
  });
  for (const ingest::GangMember& each : gang.members) {
    if (!out.empty() && vector["index"].contains(each.pod->header.name))
      out["pods"][vector["index"][each.pod->header.name].dump()] = places[each.leaf];
  }
  return out;
}

TEST(KaiVectors, SegmentsAreAsDecidedUnderEachSetting) {
  std::vector<json> vectors = vectors_of("segments");
  ASSERT_EQ(vectors.size(), 200U);
  for (json& vector : vectors) {
    SCOPED_TRACE(vector["id"].dump());
    const KaiAnswer answer(vector);
    json& right = vector["expected"];
    // A segment larger than a group of one pod: refused as KAI does it, like kg-lw020.
    if (vector["id"] == "sg-148") right["error"] = "segment-size-above-group";
    if (right.contains("error")) {
      const bool one_short = right["error"] == "segment-size-above-count" && answer.refused.empty();
      EXPECT_TRUE(one_short ? segments_of(vector, answer)["sizes"].size() == 1
                            : answer.grouped.report.gangs.empty());
      continue;
    }
    EXPECT_TRUE(right["warnings"].empty() || !answer.grouped.warnings().empty());
    for (json& place : right["pods"]) place = place.dump().starts_with("\"error") ? "error" : place;
    json found = segments_of(vector, answer);
    for (const char* key : {"sizes", "mins", "mandatory", "constraint", "pods"})
      EXPECT_EQ(found[key].dump(), right[key].dump()) << key;
    if (right.contains("exact")) {
      EXPECT_EQ(
          segments_of(
              vector,
              KaiAnswer(vector,
                        config::SegmentMinimum::kExact))["mins"][right.value("mandatory", 1U) - 1]
              .dump(),
          right["exact"].dump());
    }
    if (vector["seed"].contains("mins") && vector["seed"]["sizes"] == right["sizes"]) {
      EXPECT_EQ(
          segments_of(vector, KaiAnswer(vector, config::SegmentMinimum::kSeed))["mins"].dump(),
          vector["seed"]["mins"].dump());
    }
  }
}

}  // namespace

}  // namespace tessera::test
