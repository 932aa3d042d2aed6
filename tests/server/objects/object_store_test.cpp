// SPDX-License-Identifier: Apache-2.0
// Every kind of the conformance vectors gives the same gangs in the server as in the loader.
#include "server/objects/object_store.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <random>

#include "ingest/load/load.h"
#include "model/codec/record_text.h"
#include "server/api/write.h"
#include "server/objects/canonical_text.h"
#include "tests/support/gzip_lines.h"

namespace tessera::live {
namespace {

/// Without what only a server gives a gang, or only a file.
std::string request_text(core::Workload workload) {
  workload.uid.clear();
  workload.where = {};
  workload.templates.clear();
  for (Error& fault : workload.invalid) fault.where = {"", 0, 0, "", fault.where.field};
  return core::text_of_value(workload);
}

std::multiset<std::string> as_served(ObjectStore& objects) {
  std::multiset<std::string> texts;
  for (const auto& [key, gang] : objects.gangs().all()) texts.insert(request_text(*gang->workload));
  for (const auto& [key, entry] : objects.entries()) {
    if (entry->pod) texts.insert(core::text_of_value(*entry->pod));
  }
  return texts;
}

std::multiset<std::string> as_loaded(const ObjectStore& objects) {
  std::string dump;
  for (const auto& [key, entry] : objects.entries()) dump += entry->object->text() + "\n";
  static const config::Settings kSettings = config::built_in_settings();
  ingest::Loader loader(kSettings);
  loader.read_text(dump, "dump", ingest::Role::kRequest);
  const core::Inventory inventory = loader.finish().inventory;
  std::multiset<std::string> texts;
  for (const core::Workload& each : inventory.workloads) texts.insert(request_text(each));
  for (const core::PodRecord& each : inventory.pods) texts.insert(core::text_of_value(each));
  return texts;
}

/// In any order, and in about three batches.
void take_all(ObjectStore& objects, std::vector<api::Write> writes, std::mt19937& random) {
  std::shuffle(writes.begin(), writes.end(), random);
  std::uint64_t seq = 0;
  for (api::Write& write : writes) {
    write.uid = new_uid(0, ++seq, 0);
    if (auto checked = api::check_write(objects, write, {}, seq)) {
      for (const Change& change : checked->changes)
        objects.take(change, std::exchange(checked->probe, {}));
    }
    if (&write != &writes.back() && random() % writes.size() >= 2) continue;
    objects.derive(0, seq);
    objects.gangs().end_turn();
  }
}

class EveryKind : public testing::TestWithParam<const char*> {};
INSTANTIATE_TEST_SUITE_P(Vectors, EveryKind,
                         testing::Values("kinds-kueue", "kinds-kai", "segments"));

TEST_P(EveryKind, MakesTheGangsOfAFreshLoad) {
  std::mt19937 random(1);  // NOLINT(cert-msc51-cpp): the test must be repeatable
  std::size_t gangs = 0, vectors = 0;
  for (const std::string& line :
       test::read_gzip_lines(std::string(TESSERA_TEST_DATA "/") + GetParam() + ".jsonl.gz")) {
    const nlohmann::json vector = nlohmann::json::parse(line);
    std::string text;
    for (const char* list : {"objects", "pods"}) {
      for (const auto& object : vector.value(list, nlohmann::json::array()))
        text += object.dump() + "\n";
    }
    ObjectStore objects;
    take_all(objects, api::writes_of(text, {.facts = true}).value(), random);
    EXPECT_EQ(as_served(objects), as_loaded(objects)) << vector["id"];
    gangs += objects.gangs().all().size();
    ++vectors;
  }
  EXPECT_GT(gangs, vectors / 2);
}

TEST(CanonicalText, IsReadAsTheLoadersParserReadsIt) {
  const std::string text =
      R"({"a":[-0,129e6,1.50,18446744073709551616,null,true,false,[],{}],"b\u0000":"\"\\\u001fé"})";
  reader::Document document;
  ASSERT_TRUE(read_canonical(text, document));
  std::string fast, general;
  append_json(document.root(), fast);
  ASSERT_TRUE(for_each_value(text, [&](const auto& each) { append_json(each.root, general); }));
  EXPECT_EQ(fast, text);
  EXPECT_EQ(general, text);
  for (const std::string& other : {std::string("{"), std::string("{}x"), std::string(100'000, '[')})
    EXPECT_FALSE(read_canonical(other, document));
}

TEST(BatchLimit, NothingBehindItIsRead) {
  const std::string three = "{kind: Pod}\n---\n{kind: Pod}\n---\n{kind: Pod}\n---\n";
  EXPECT_EQ(api::writes_of(three + "]", {}, 3).error().code, 400);
  EXPECT_EQ(api::writes_of(three + "]", {}, 2).error().code, 413);
}

/// Its keys are such that the name of the node ends its canonical text.
std::string daemon_pod(int number, std::mt19937& random) {
  const auto one_of = [&](const std::vector<std::string>& all) {
    return all[random() % all.size()];
  };
  return "---\n{apiVersion: v1, kind: Pod, metadata: {name: p" + std::to_string(number) +
         ", namespace: " + one_of({"a", "a", "b"}) +
         ", ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: d, uid: u}], labels: {" +
         one_of({"", "", "kai.scheduler/queue: k", "nodeName: x"}) +
         "}}, spec: {containers: [{name: c, image: " + one_of({"i", std::string(2000, 'i')}) +
         ", ports: [" + one_of({"", "{containerPort: 80, hostPort: 80}"}) +
         "], resources: {requests: {cpu: " + one_of({"1", "2"}) +
         "}}}], nodeName: " + one_of({"n1", "n2", "n3", R"('n"4')"}) + "}}\n";
}

TEST(DaemonPods, ShareTheirBodiesAndAreReadAsInAFreshLoad) {
  std::mt19937 random(1);  // NOLINT(cert-msc51-cpp): the test must be repeatable
  std::string text;
  for (int i = 0; i < 400; ++i) text += daemon_pod(i, random);
  const std::vector<api::Write> writes = api::writes_of(text, {.facts = true}).value();
  ObjectStore objects;
  take_all(objects, writes, random);
  EXPECT_EQ(as_served(objects), as_loaded(objects));
  std::set<const std::string*> bodies;
  for (const api::Write& each : writes) {
    const ObjectPtr pod =
        objects.find(pod_kind().key(each.manifest.namespace_name, each.manifest.name));
    EXPECT_EQ(pod->body(), each.manifest.body);
    if (pod->shared_body()) bodies.insert(pod->shared_body().get());
  }
  EXPECT_EQ(bodies.size(), 16U);
}

}  // namespace
}  // namespace tessera::live
