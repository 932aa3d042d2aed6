// SPDX-License-Identifier: Apache-2.0
// A required level, slice or segment holds or makes the gang Invalid, wherever it is written. A
// preferred level changes the placement or gets a warning.
//
// level-places.jsonl has a workload of each kind with four workers. An annotation `place` marks
// each map in which a user could write a level for them. No rack has room for all four.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <regex>
#include <set>

#include "tests/app/run_tessera.h"

namespace tessera::app_test::level_places_test {
namespace {

using nlohmann::json;

constexpr int kInvalid = 3, kNever = 6;

struct Constraint {
  std::string key;
  json size = json::object();
  bool is_preferred = false;

  json at(const std::string& level) const {
    json all = size;
    all[key] = level;
    return all;
  }
};

std::vector<Constraint> constraints() {
  const std::string kai = "kai.scheduler/", kueue = "kueue.x-k8s.io/podset-";
  return {{kai + "topology-required-placement"},
          {kai + "topology-preferred-placement", json::object(), true},
          {kai + "segment-topology-required-placement", {{kai + "segment-size", "4"}}},
          {kueue + "required-topology"},
          {kueue + "preferred-topology", json::object(), true},
          {kueue + "slice-required-topology", {{kueue + "slice-size", "4"}}}};
}

std::vector<json> kinds() {
  std::vector<json> all;
  for (const std::string& line : lines_of(read_file(case_file("level-places.jsonl"))))
    all.push_back(json::parse(line));
  return all;
}

json with(json objects, const std::string& place, const json& annotations) {
  if (objects.is_object() && objects.value("place", "") == place) objects.update(annotations);
  for (json& each : objects) {
    if (each.is_structured()) each = with(each, place, annotations);
  }
  return objects;
}

std::string two_racks() {
  std::string text;
  for (const std::string name : {"r1-a", "r1-b", "r1-c", "r2-a", "r2-b", "r2-c"}) {
    json node = json::parse(R"({"apiVersion": "v1", "kind": "Node", "status": {
      "allocatable": {"nvidia.com/gpu": "4", "pods": "110", "cpu": "64", "memory": "64Gi"},
      "conditions": [{"type": "Ready", "status": "True"}]}})");
    node["metadata"] = {
        {"name", name},
        {"labels",
         {{"block", "b"}, {"rack", name.substr(0, 2)}, {"kubernetes.io/hostname", name}}}};
    text += node.dump() + "\n";
  }
  return text;
}

class LevelPlaces : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    for (const json& each : kinds()) {
      if (each["kind"] == GetParam()) kind_ = each;
    }
  }

  Answer schedule(const json& objects) const {
    std::string text;
    for (const json& each : objects) text += each.dump() + "\n";
    const auto as = [&](const std::string& form) {
      return tessera({"schedule", "-C", cluster_, "--config", config_, "-f", "-", "-o", form},
                     text);
    };
    Answer answer = as("pods");
    if (answer.exit == kInvalid) answer.err += as("wide").out;  // The table has the reason.
    return answer;
  }

  void use_dialect(const std::string& dialect) {
    config_ = scratch_.file(
        "config.yaml",
        "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nkinds: {dialect: " + dialect +
            "}\ntopologies: [{name: fabric, levels: [{label: block}, {label: rack}, "
            "{label: kubernetes.io/hostname}]}]\n");
  }

  /// A preference, and a level of a lone pod, show only if the level does not exist.
  bool is_weak(const Constraint& asked) const {
    return asked.is_preferred || kind_.value("hasLonePods", false);
  }

  /// A gang that can start with fewer pods may do so in one rack. For any other, the rack is too
  /// small, or the message names the key or its level.
  static void expect_one_rack_or_refusal(const Answer& answer, const Constraint& asked) {
    std::set<std::string> racks;
    for (const std::string& line : lines_of(answer.out)) {
      if (line.starts_with("default")) racks.insert(line.substr(line.rfind(' ') + 1, 2));
    }
    racks.erase("-");
    EXPECT_LE(racks.size(), 1U) << answer.out << answer.err;
    ASSERT_THAT(answer.exit, testing::AnyOf(0, kInvalid, kNever)) << answer.err;
    if (answer.exit != kInvalid) return;
    EXPECT_THAT(answer.out + answer.err,
                testing::AnyOf(testing::HasSubstr(asked.key), testing::HasSubstr("\"rack\"")));
  }

  void check(const json& objects, const Constraint& asked, const std::string& place) {
    const json annotations = asked.at(is_weak(asked) ? "nowhere" : "rack");
    const Answer after = schedule(with(objects, place, annotations));
    if (!is_weak(asked)) return expect_one_rack_or_refusal(after, asked);
    const Answer before = schedule(objects);
    ASSERT_EQ(before.exit, 0) << before.err;
    if (after.exit != 0 || after.out != before.out) return;
    static const std::regex kWarning("warning.*(kai.scheduler/|podset-|topology annotations).*");
    ASSERT_TRUE(std::regex_search(after.err, kWarning)) << after.err;
    if (after.err.find("(write it at ") == std::string::npos) return;
    EXPECT_THAT(after.err, testing::ContainsRegex(R"(write it at spec[^ ]*\.annotations\[)"));
    // Under the other dialect's rules, the advised place gets a warning of its own.
    if (asked.key.starts_with("kai.") != (dialect_ == "KAI")) return;
    const Answer advised = schedule(with(objects, "pods", annotations));
    EXPECT_TRUE(advised.exit != 0 || advised.out != before.out) << advised.err;
  }

  json kind_;
  std::string dialect_;

 private:
  Scratch scratch_;
  std::string cluster_ = scratch_.file("cluster.jsonl", two_racks()), config_;
};

/// The nearest segment counts. So does the innermost of the objects that make each other.
bool overrides(const std::string& other, const std::string& place, const Constraint& asked) {
  const bool is_nearer = other == "pods" || (place == "object" && other != "pods");
  return is_nearer && (other != "pods" || asked.key.find("segment") != std::string::npos);
}

TEST_P(LevelPlaces, EachRequiredLevelHoldsOrIsRefused) {
  std::vector<std::string> places;
  for (const std::string each : {"object", "set", "job", "pods"}) {
    if (kind_.dump().find(R"("place":")" + each) != std::string::npos) places.push_back(each);
  }
  for (const json& dialect : kind_.value("dialects", json{"KAI", "Kueue"})) {
    use_dialect(dialect_ = dialect.get<std::string>());
    for (const Constraint& asked : constraints()) {
      for (const std::string& place : places) {
        SCOPED_TRACE(testing::Message() << dialect_ << " " << asked.key << " on " << place);
        check(kind_["objects"], asked, place);
        for (const std::string& other : places) {
          if (other == place || is_weak(asked) || overrides(other, place, asked)) continue;
          SCOPED_TRACE("beside a block on " + other);
          check(with(kind_["objects"], other, asked.at("block")), asked, place);
        }
      }
    }
  }
}

std::vector<std::string> kind_names() {
  std::vector<std::string> names;
  for (const json& each : kinds()) names.push_back(each["kind"]);
  return names;
}

INSTANTIATE_TEST_SUITE_P(Kinds, LevelPlaces, testing::ValuesIn(kind_names()),
                         [](const auto& each) { return each.param; });

}  // namespace
}  // namespace tessera::app_test::level_places_test
