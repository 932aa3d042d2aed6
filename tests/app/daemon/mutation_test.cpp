// SPDX-License-Identifier: Apache-2.0
// Seeded random mutations of the example manifests. Whatever they say, `schedule`, `explain` and
// the server end in time and without a crash. TESSERA_MUTATIONS=N runs N seeds from
// TESSERA_FIRST_MUTATION on.
#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <map>
#include <nlohmann/json.hpp>
#include <random>

#include "server/objects/object.h"
#include "tests/app/daemon/running_server.h"
#include "tests/support/soak.h"

namespace tessera::app_test {
namespace {

using api::Json;
using Objects = std::vector<Json>;

/// Only an endless loop takes so long.
constexpr const char* kTimeLimit = "60s";

struct Example {
  std::vector<std::string> cluster, jobs;
};
const Example kExamples[] = {
    {{"gb200/cluster/kueue.yaml", "gb200/cluster/nodes.yaml", "gb200/cluster/pods.yaml"},
     {"gb200/jobs/finetune.yaml", "gb200/jobs/notebook.yaml", "gb200/jobs/pretrain.yaml",
      "gb200/jobs/rollout.yaml", "kinds/lws-subgroups.yaml", "kinds/pytorch-segments.yaml"}},
    {{"trees/cluster.yaml"},
     {"trees/1-two-groups.yaml", "trees/2-leaders-and-workers.yaml", "trees/3-enough-replicas.yaml",
      "trees/4-replicas-of-groups.yaml", "trees/5-no-groups.yaml", "trees/6-replicas-apart.yaml",
      "trees/7-even-parts.yaml"}}};

void read_example(const std::string& name, Objects& out) {
  ASSERT_TRUE(live::for_each_value(read_file(source_file("examples/" + name)),
                                   [&](const reader::Object& each) {
                                     std::string text;
                                     live::append_json(each.root, text);
                                     out.push_back(Json::parse(text));
                                   }))
      << name;
}

class Mutator {
 public:
  explicit Mutator(std::uint64_t seed) : random_(seed) {}

  std::size_t below(std::size_t count) { return random_() % count; }

  void mutate(Objects& objects) {
    const Json other = objects[pick(objects)];
    const std::size_t at = pick(objects);
    switch (below(8)) {
      case 0:
        objects.push_back(objects[at]);
        objects.back()["metadata"]["name"] = "copy-" + std::to_string(objects.size());
        return change_leaf(objects.back(), other);
      case 1:
        return share_value(objects, at);
      case 2:
        return add_flavor(objects);
      case 3:
        if (objects.size() > 1) objects.erase(objects.begin() + static_cast<std::ptrdiff_t>(at));
        return;
      default:
        return change_leaf(objects[at], other);
    }
  }

 private:
  /// Each kind has the same chance, however many objects it has.
  std::size_t pick(const Objects& objects) {
    std::map<std::string, std::vector<std::size_t>> by_kind;
    for (std::size_t i = 0; i < objects.size(); ++i)
      by_kind[api::text_at(objects[i], "kind")].push_back(i);
    const auto& some =
        std::next(by_kind.begin(), static_cast<std::ptrdiff_t>(below(by_kind.size())))->second;
    return some[below(some.size())];
  }

  Json::json_pointer any_leaf(const Json& object) {
    const Json flat = object.flatten();
    return Json::json_pointer(
        std::next(flat.begin(), static_cast<std::ptrdiff_t>(below(flat.size()))).key());
  }

  void change_leaf(Json& object, const Json& other) {
    const Json::json_pointer path = any_leaf(object);
    Json& leaf = object[path];
    const std::int64_t numbers[] = {0, -1, 1, 2, 3, 17, 19, 1000};
    const std::int64_t number = numbers[below(std::size(numbers))];
    switch (below(5)) {
      case 0:
        if (Json& parent = object[path.parent_pointer()]; parent.is_object())
          parent.erase(path.back());
        break;
      case 1:
        leaf = other[any_leaf(other)];
        break;
      case 2:
        leaf = leaf.is_string() ? Json(leaf.get<std::string>() + (below(2) == 0 ? "x" : "丁"))
                                : Json();
        break;
      default:
        leaf = leaf.is_string() ? Json(std::to_string(number)) : Json(number);
    }
  }

  /// Other objects of the kind get a value of this one, or one that differs in its last byte.
  void share_value(Objects& objects, std::size_t from) {
    const Json source = objects[from];
    const bool host = source.contains(kHost) && below(2) == 0;
    const Json::json_pointer path = host ? kHost : any_leaf(source);
    const bool differs = below(3) == 0;
    for (std::size_t i = 0; i < objects.size(); ++i) {
      if (api::at(objects[i], "kind") != api::at(source, "kind") || !objects[i].contains(path) ||
          (!differs && below(4) > 0))
        continue;
      objects[i][path] = differs
                             ? Json(std::string("h-\xe4\xb8") + static_cast<char>(0x80 + i % 64))
                             : source[path];
    }
  }

  /// Divides the nodes between two flavors. The second may name no Topology that exists.
  void add_flavor(Objects& objects) {
    Json topology = "absent";
    for (Json& each : objects) {
      if (api::at(each, "kind") == "Topology" && below(4) > 0)
        topology = api::at(each, "metadata.name");
      if (api::at(each, "kind") == "Node" && api::at(each, "metadata.labels").is_object())
        each["metadata"]["labels"]["pool"] = below(3) == 0 ? "b" : "a";
    }
    for (const char* pool : {"a", "b"}) {
      objects.push_back({{"apiVersion", "kueue.x-k8s.io/v1beta2"},
                         {"kind", "ResourceFlavor"},
                         {"metadata", {{"name", pool}}},
                         {"spec", {{"nodeLabels", {{"pool", pool}}}, {"topologyName", topology}}}});
    }
  }

  inline static const Json::json_pointer kHost{"/metadata/labels/kubernetes.io~1hostname"};
  std::mt19937_64 random_;
};

std::string as_lines(const Objects& objects) {
  std::string text;
  for (const Json& each : objects) text += each.dump() + "\n";
  return text;
}

/// Exit 1 is an internal error, 10 a timeout, and codes from 124 on come from timeout(1) or
/// signals.
Answer run_in_time(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(),
                   {"/usr/bin/timeout", "-s", "KILL", kTimeLimit, TESSERA_BINARY});
  Answer answer = execute(arguments);
  EXPECT_TRUE(answer.exit != 1 && answer.exit < 9)
      << arguments[5] << " exits with " << answer.exit << "\n"
      << answer.err;
  return answer;
}

void through_commands(const std::string& cluster, const std::string& jobs, const char* profile) {
  const auto run = [&](std::vector<std::string> words) {
    words.insert(words.end(), {"-C", cluster, "-f", jobs, "--profile", profile});
    return run_in_time(std::move(words)).out;
  };
  run({"schedule"});
  const Json answer = api::json_of(run({"schedule", "-o", "json"}));
  for (const Json& each : api::at(answer, "items"))
    run({"explain", "workload/" + api::text_at(each, "metadata.name"), "-n",
         api::text_at(each, "metadata.namespace")});
}

void through_server(const std::string& cluster, const std::string& jobs) {
  RunningServer server;
  ASSERT_TRUE(server.start()) << server.log;
  const auto run = [&](std::vector<std::string> words) {
    words.insert(words.end(), {"--server", server.target.server});
    return run_in_time(std::move(words)).out;
  };
  run({"apply", "--facts", "-f", cluster});
  run({"apply", "-f", jobs});
  run({"get", "workloads", "-A"});
  run({"get", "--raw", "/metrics"});
  const Json list = api::json_of(run({"get", "workloads", "-A", "-o", "json"}));
  for (const Json& each : api::at(list, "items"))
    run({"describe", "workload/" + api::text_at(each, "metadata.name"), "-n",
         api::text_at(each, "metadata.namespace")});
  EXPECT_EQ(server.end(SIGKILL), 128 + SIGKILL) << server.log;
  EXPECT_TRUE(server.start()) << server.log;
}

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* value = std::getenv(name);
  return value == nullptr ? otherwise : std::strtoull(value, nullptr, 10);
}

TEST(Mutations, OfTheExamplesNeitherCrashNorHang) {
  const std::uint64_t first = from_environment("TESSERA_FIRST_MUTATION", 0),
                      count = from_environment("TESSERA_MUTATIONS",
                                               test::soaked<std::uint64_t>(60, 20));
  for (std::uint64_t seed = first; seed < first + count && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Mutator mutator(seed);
    Objects cluster, jobs;
    const Example& example = kExamples[mutator.below(std::size(kExamples))];
    for (const std::string& name : example.cluster) read_example(name, cluster);
    for (int i = 0; i < 2; ++i)
      read_example(example.jobs[mutator.below(example.jobs.size())], jobs);
    if (mutator.below(2) == 0)  // without queues, every flavor is tried
      std::erase_if(cluster,
                    [](const Json& each) { return api::text_at(each, "kind").ends_with("Queue"); });
    for (std::size_t i = 1 + mutator.below(5); i > 0; --i) mutator.mutate(cluster);
    for (std::size_t i = mutator.below(3); i > 0; --i) mutator.mutate(jobs);
    const Scratch scratch;
    const std::string state = scratch.file("cluster.jsonl", as_lines(cluster)),
                      requests = scratch.file("jobs.jsonl", as_lines(jobs));
    through_commands(state, requests, seed % 4 == 0 ? "kueue-0.19" : "default");
    through_server(state, requests);
  }
}

}  // namespace
}  // namespace tessera::app_test
