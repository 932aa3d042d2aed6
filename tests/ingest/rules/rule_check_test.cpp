// SPDX-License-Identifier: Apache-2.0
// Kueue's own objects get Kueue's errors, and stay usable.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

#include "ingest/fields/field_errors.h"
#include "tests/ingest/load/loading.h"
#include "tests/support/gzip_lines.h"

namespace tessera::test {
namespace {

using nlohmann::json;

std::vector<Error> all_faults(const json& objects) {
  std::string text;
  for (const json& object : objects) text += object.dump() + "\n";
  const ingest::Loaded loaded = load("", text);
  std::vector<Error> found = loaded.errors;
  found.insert(found.end(), loaded.name_faults.begin(), loaded.name_faults.end());
  for (const core::Workload& workload : loaded.inventory.workloads) {
    found.insert(found.end(), workload.invalid.begin(), workload.invalid.end());
  }
  for (Error& error : found) std::erase(error.where.field, '"');
  return found;
}

bool says_the_same(const json& right, const Error& found) {
  static const std::map<std::string, std::string> kWords = {
      {"FieldValueInvalid", "Invalid value"}, {"FieldValueRequired", "Required value"},
      {"FieldValueForbidden", "Forbidden"},   {"FieldValueDuplicate", "Duplicate value"},
      {"FieldValueTooMany", "Too many"},      {"FieldValueNotFound", "Not found"}};
  const std::string field = right.value("field", "");
  if (!field.empty() && field != found.where.field) return false;
  if (right.value("loose", false)) return true;
  const std::string message = ingest::with_fault_type(found.message);
  return message.starts_with(kWords.at(right.value("type", ""))) &&
         message.ends_with(right.value("detail", ""));
}

TEST(ObjectRules, GiveTheErrorsOfKueue) {
  const auto lines = read_gzip_lines(TESSERA_TEST_DATA "/validation-objects.jsonl.gz");
  EXPECT_EQ(lines.size(), 200U);
  for (const std::string& line : lines) {
    const json vector = json::parse(line);
    const std::vector<Error> found = all_faults(vector["objects"]);
    SCOPED_TRACE(vector["id"].dump() + "\n" + texts(found));
    json right = vector["expect"]["errors"];
    for (const json& one : vector["expect"].value("schemaErrors", json::array()))
      right.push_back(one);
    for (const json& one : right) {
      const auto same = [&](const Error& error) { return says_the_same(one, error); };
      EXPECT_TRUE(std::any_of(found.begin(), found.end(), same)) << "not told: " << one;
    }
    for (const Error& error : found) {
      const auto same = [&](const json& one) { return says_the_same(one, error); };
      EXPECT_TRUE(std::any_of(right.begin(), right.end(), same)) << "too much: " << error.text();
    }
  }
}

std::string workload_of_sets(int pod_sets, const std::string& stem, const std::string& notes = "") {
  std::string text =
      "apiVersion: kueue.x-k8s.io/v1beta2\nkind: Workload\nmetadata: {name: w, annotations: {" +
      notes + "}}\nspec:\n  podSets:\n";
  for (int i = 0; i < pod_sets; ++i) text += "  - name: " + stem + std::to_string(i) + "\n";
  return text;
}

TEST(ObjectRules, LeaveTheObjectInUse) {
  const ingest::Loaded loaded = load("", workload_of_sets(19, "s"));
  EXPECT_EQ(loaded.name_faults.size(), 1U);
  EXPECT_EQ(texts(loaded.errors), "");
  ASSERT_EQ(loaded.to_place.size(), 1U);
  EXPECT_EQ(texts(loaded.inventory.workloads[0].invalid), "");
}

TEST(ObjectRules, WarnOfALocalQueueThatLeadsNowhere) {
  const ingest::Loaded loaded =
      load("apiVersion: kueue.x-k8s.io/v1beta2\nkind: LocalQueue\nmetadata: {name: x}\nspec: {}\n");
  EXPECT_EQ(texts(loaded.warnings),
            "state.yaml:4:1: LocalQueue default/x: spec.clusterQueue: is missing: this queue "
            "admits nothing\n");
  EXPECT_TRUE(loaded.inventory.local_queues.empty());
}

TEST(ObjectRules, LetAGangTreeHaveManyPodSets) {
  EXPECT_EQ(texts(load("", workload_of_sets(1024, "s", "tessera.dev/groups: '{}'")).name_faults),
            "");
}

TEST(ObjectRules, CountFindingsBeyondTheFirstHundred) {
  const ingest::Loaded loaded = load("", workload_of_sets(500, "Bad_"));
  ASSERT_EQ(loaded.name_faults.size(), 101U);
  EXPECT_TRUE(loaded.name_faults.back().message.ends_with(": 401"));
}

}  // namespace
}  // namespace tessera::test
