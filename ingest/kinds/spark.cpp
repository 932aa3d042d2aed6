// SPDX-License-Identifier: Apache-2.0
// SparkApplication: a driver and its executors, with the requests that Spark gives their pods. KAI
// has no rule for it: its pods are one group.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "ingest/drafts/shapes.h"
#include "ingest/fields/field_text.h"
#include "ingest/objects/job_parts.h"
#include "topology/nodes/integer.h"
#include "topology/nodes/quantity.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

constexpr std::int64_t kMebibyte = 1 << 20;

/// Bytes of "512m" or "4g", as the JVM writes them; a bare number has the unit `bare`.
std::int64_t spark_bytes(const Cursor& field, std::int64_t absent, char bare = 'm') {
  if (!field) return absent;
  const std::string text = lower_case(field.scalar());
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const std::size_t unit =
      std::string_view("bkmgtp").find(digits == text.size() ? bare : text[digits]);
  const auto number = topology::parse_integer(text.substr(0, digits));
  if (number && unit != std::string_view::npos)
    return topology::saturating_mul(*number, std::int64_t{1} << (10 * unit));
  field.invalid("must be an amount of memory such as 512m or 4g");
  return absent;
}

std::optional<std::int64_t> thousandths(Reading& in, const Cursor& field) {
  const auto read = field ? in.context.quantity(*in.header, field.value, field.path) : std::nullopt;
  return read ? read->milli_value() : std::nullopt;
}

/// A property of sparkConf.
Cursor spark_property(Reading& in, const Cursor& spec, const std::string& key) {
  const Cursor all = spec["sparkConf"];
  return in.at(all.value[key], member(all.path, key));
}

/// The typed field, else the property that it stands for.
Cursor spark_setting(Reading& in, const Cursor& spec, const Cursor& field, const std::string& key) {
  return field ? field : spark_property(in, spec, key);
}

std::int64_t spark_count(Reading& in, const Cursor& spec, const Cursor& part, const char* field,
                         const std::string& key, std::int64_t absent) {
  return (part[field] ? part.count(field) : spark_property(in, spec, key).number(0))
      .value_or(absent);
}

/// What an executor takes besides its heap and overhead.
std::int64_t executor_extra_bytes(Reading& in, const Cursor& spec) {
  std::int64_t bytes = 0;
  const Cursor off_heap = spark_property(in, spec, "spark.memory.offHeap.size");
  if (lower_case(spark_property(in, spec, "spark.memory.offHeap.enabled").scalar()) == "true") {
    bytes = spark_bytes(off_heap, 0, 'b') / kMebibyte * kMebibyte;
  } else if (off_heap) {
    off_heap.warn("has no effect without spark.memory.offHeap.enabled");
  }
  if (spec.text("type") != "Python") return bytes;
  return topology::saturating_add(
      bytes, spark_bytes(spark_property(in, spec, "spark.executor.pyspark.memory"), 0));
}

std::int64_t spark_memory(Reading& in, const Cursor& spec, const std::string& name) {
  const Cursor part = spec[name];
  const std::string type = spec.text("type"), prefix = "spark." + name;
  const Cursor own = spark_property(in, spec, prefix + ".memoryOverheadFactor");
  const std::int64_t factor =
      thousandths(in, own ? own
                          : spark_setting(in, spec, spec["memoryOverheadFactor"],
                                          "spark.kubernetes.memoryOverheadFactor"))
          .value_or(type == "Python" || type == "R" ? 400 : 100);
  const std::int64_t heap =
      spark_bytes(spark_setting(in, spec, part["memory"], prefix + ".memory"), 1024 * kMebibyte);
  const std::int64_t share =
      std::max<std::int64_t>(384, topology::saturating_mul(heap / kMebibyte, factor) / 1000);
  const std::int64_t overhead =
      spark_bytes(spark_setting(in, spec, part["memoryOverhead"], prefix + ".memoryOverhead"),
                  topology::saturating_mul(share, kMebibyte));
  return topology::saturating_add(topology::saturating_add(heap, overhead),
                                  name == "executor" ? executor_extra_bytes(in, spec) : 0);
}

topology::Amounts spark_request(Reading& in, const Cursor& spec, const std::string& name) {
  const Cursor part = spec[name], gpu = part.map("gpu");
  const std::string prefix = "spark." + name;
  const Cursor cpu =
      spark_setting(in, spec, part["coreRequest"], "spark.kubernetes." + name + ".request.cores");
  topology::Amounts request = {
      {topology::cpu_resource(),
       thousandths(in, cpu).value_or(1000 *
                                     spark_count(in, spec, part, "cores", prefix + ".cores", 1))},
      {topology::Symbol("memory"), spark_memory(in, spec, name)}};
  const Cursor vendor = spark_property(in, spec, prefix + ".resource.gpu.vendor"),
               at = gpu ? gpu : vendor;
  const std::string device =
      gpu || !vendor ? gpu.text("name") : std::string(vendor.scalar()) + "/gpu";
  if (device.empty()) return request;
  if (const auto resource = in.context.asked_name(*in.header, at.value, at.path, device))
    request.set(*resource,
                spark_count(in, spec, gpu, "quantity", prefix + ".resource.gpu.amount", 0));
  return request;
}

/// Properties that change the pods, or where they may run, and are not read.
void name_spark_properties(Reading& in, const Cursor& all) {
  for (reader::Value each = all.value.first(); each; each = each.next()) {
    const std::string_view key = each.key();
    if (key == "spark.dynamicAllocation.enabled"
            ? lower_case(each.text()) == "true"
            : key.ends_with(".podTemplateFile") ||
                  key.find(".node.selector.") != std::string_view::npos)
      in.not_honoured.push_back(member(all.path, key));
  }
}

/// Spark starts with the largest of the three numbers when it allocates executors dynamically.
std::int64_t initial_executors(Reading& in, const Cursor& spec) {
  const Cursor dynamic = spec.map("dynamicAllocation");
  const std::string prefix = "spark.dynamicAllocation.";
  std::int64_t count =
      spark_count(in, spec, spec["executor"], "instances", "spark.executor.instances", 0);
  if (lower_case(spark_setting(in, spec, dynamic["enabled"], prefix + "enabled").scalar()) !=
      "true")
    return count;
  for (const char* field : {"initialExecutors", "minExecutors"})
    count = std::max(count, spark_count(in, spec, dynamic, field, prefix + field, 0));
  return count;
}

/// Returns a pod spec that has only the node selector of the whole application.
reader::Value shared_selector(Reading& in, const Cursor& spec) {
  const reader::Value selector = spec.map("nodeSelector").value;
  if (selector.size() == 0) return {};
  reader::Document& out = in.input.store.texts.emplace_back();
  out.begin(reader::Type::kMap, selector.position());
  out.key("nodeSelector", selector.key_position());
  out.begin(reader::Type::kMap, selector.position());
  for (reader::Value each = selector.first(); each; each = each.next()) {
    out.key(each.key(), each.key_position());
    out.scalar(reader::Type::kString, spec["nodeSelector"].text(each.key()), each.position());
  }
  out.end();
  out.end();
  return out.root();
}

void add_spark_role(Reading& in, const Cursor& spec, const std::string& name, GangShape& shape) {
  // Its own annotations, selectors and tolerations have the names of those of a pod.
  const Cursor part = spec.map(name), pod = part.map("template");
  const reader::Value base = merged(in, pod.value["spec"], shared_selector(in, spec));
  const TemplateParts parts{in.at(merged(in, pod.value["metadata"], part.value), part.path),
                            in.at(merged(in, base, part.value), part.path)};
  const std::int64_t least = name == "driver" ? 1 : initial_executors(in, spec);
  // Only their pods show the executors that the driver adds.
  const std::int64_t existing =
      std::count_if(in.pods.begin(), in.pods.end(), [&](const PodObject* each) {
        return each->managed && !each->header.deleted &&
               each->header.label(shape.role_label) == name;
      });
  PodRole& role = add_role(in, shape, name, std::max(least, existing), parts);
  change_resources(in, role, [&](PodResources& all) {
    if (all.containers.empty()) all.containers.emplace_back();
    all.containers[0] = {all.containers[0].asked(), {}};
    for (const topology::Amount& each : spark_request(in, spec, name))
      all.containers[0].requests.set(each.resource, each.value);
  });
  if (part["sidecars"]) in.not_honoured.push_back(part["sidecars"].path);
  add_leaf(shape).min_pods = least;
}

void read_spark_application(Reading& in) {
  if (in.kai() && !in.pods.empty() && !in.is_scheduled()) {
    in.kind = nullptr;
    add_gang_of_pods(in, in.pods, 1);
    return;
  }
  const Cursor spec = in.root.map("spec"), dynamic = spec.map("dynamicAllocation");
  GangShape shape;
  shape.role_label = "spark-role";
  for (const char* name : {"driver", "executor"}) add_spark_role(in, spec, name, shape);
  name_spark_properties(in, spec.map("sparkConf"));
  if (dynamic.flag("enabled")) {
    in.not_honoured.push_back(dynamic.path);
    in.kueue_refuses(
        dynamic["enabled"],
        "Invalid value: true: a kueue managed job can use dynamicAllocation only when the "
        "ElasticJobsViaWorkloadSlices feature gate is on and the job is an elastic job");
  }
  in.add_gang(finish_shape(in, std::move(shape)), in.pods);
}

JobProgress spark_progress(reader::Value status) {
  const std::string_view state = status["applicationState"]["state"].text();
  return {.running = state == "RUNNING",
          .finished = state == "COMPLETED" || state == "FAILED",
          .failed = state == "FAILED"};
}

ResumeStep gate_spark(nlohmann::json& application, const Gating& how) {
  for (const std::string name : {"driver", "executor"}) {
    nlohmann::json& role = application["spec"][name];
    if (role.is_object() && role.value("schedulerName", "") == how.scheduler_name) continue;
    nlohmann::json& pod_spec = role["template"]["spec"];
    if (!pod_spec.contains("containers"))
      pod_spec["containers"][0]["name"] = "spark-kubernetes-" + name;
    add_gate(pod_spec, how.scheduler_name);
  }
  return ResumeStep::kResume;
}

}  // namespace

void register_spark(WorkloadKinds& kinds) {
  kinds.push_back({.group = "sparkoperator.k8s.io",
                   .kind = "SparkApplication",
                   .versions = {"v1beta2"},
                   .read = read_spark_application,
                   .progress = spark_progress,
                   .suspend = {"spec", "suspend"},
                   .status_keys = {"applicationState", "state"},
                   .control = {.gate = gate_spark,
                               .helper_label = "spark-role",
                               .is_batch = true,
                               .is_sized_by_pods = true}});
}

}  // namespace tessera::ingest
