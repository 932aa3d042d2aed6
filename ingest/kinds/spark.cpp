// SPDX-License-Identifier: Apache-2.0
// SparkApplication: a driver and its executors, with the requests that Spark gives their pods. KAI
// has no rule for it: its pods are one group.
#include <algorithm>

#include "ingest/drafts/shapes.h"
#include "ingest/objects/job_parts.h"
#include "topology/nodes/integer.h"
#include "topology/nodes/quantity.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

constexpr std::int64_t kMebibyte = 1 << 20;

/// Bytes of "512m" or "4g", as the JVM writes them; a bare number is mebibytes.
std::int64_t spark_bytes(const Cursor& field, std::int64_t absent) {
  if (!field) return absent;
  const std::string text = lower_case(field.scalar());
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const std::size_t unit =
      digits == text.size() ? 2 : std::string_view("bkmgtp").find(text[digits]);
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

topology::Amounts spark_request(Reading& in, const Cursor& spec, const Cursor& part) {
  const std::string type = spec.text("type");
  const std::int64_t factor = thousandths(in, spec["memoryOverheadFactor"])
                                  .value_or(type == "Python" || type == "R" ? 400 : 100);
  const std::int64_t heap = spark_bytes(part["memory"], 1024 * kMebibyte);
  const std::int64_t share =
      std::max<std::int64_t>(384, topology::saturating_mul(heap / kMebibyte, factor) / 1000);
  topology::Amounts request = {
      {topology::cpu_resource(),
       thousandths(in, part["coreRequest"]).value_or(1000 * part.count("cores").value_or(1))},
      {topology::Symbol("memory"),
       topology::saturating_add(
           heap, spark_bytes(part["memoryOverhead"], topology::saturating_mul(share, kMebibyte)))}};
  const Cursor gpu = part.map("gpu");
  const std::string device = gpu.text("name");
  if (device.empty()) return request;
  if (const auto name = in.context.asked_name(*in.header, gpu.value, gpu.path, device))
    request.set(*name, gpu.count("quantity").value_or(0));
  return request;
}

void add_spark_role(Reading& in, const Cursor& spec, const std::string& name, GangShape& shape) {
  // Its own annotations, selectors and tolerations have the names of those of a pod.
  const Cursor part = spec.map(name), pod = part.map("template");
  const TemplateParts parts{in.at(merged(in, pod.value["metadata"], part.value), part.path),
                            in.at(merged(in, pod.value["spec"], part.value), part.path)};
  PodRole& role =
      add_role(in, shape, name, name == "driver" ? 1 : part.count("instances").value_or(0), parts);
  change_resources(in, role, [&](PodResources& all) {
    if (all.containers.empty()) all.containers.emplace_back();
    all.containers[0] = {all.containers[0].asked(), {}};
    for (const topology::Amount& each : spark_request(in, spec, part))
      all.containers[0].requests.set(each.resource, each.value);
  });
  if (part["sidecars"]) in.not_honoured.push_back(part["sidecars"].path);
  add_leaf(shape);
}

void read_spark_application(Reading& in) {
  if (in.kai() && !in.pods.empty()) {
    in.kind = nullptr;
    add_gang_of_pods(in, in.pods, 1);
    return;
  }
  const Cursor spec = in.root.map("spec"), dynamic = spec.map("dynamicAllocation");
  GangShape shape;
  shape.role_label = "spark-role";
  for (const char* name : {"driver", "executor"}) add_spark_role(in, spec, name, shape);
  if (spec["nodeSelector"]) in.not_honoured.emplace_back("spec.nodeSelector");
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
  return {state == "RUNNING", state == "COMPLETED" || state == "FAILED"};
}

}  // namespace

void register_spark(WorkloadKinds& kinds) {
  kinds.push_back({.group = "sparkoperator.k8s.io",
                   .kind = "SparkApplication",
                   .versions = {"v1beta2"},
                   .read = read_spark_application,
                   .progress = spark_progress,
                   .suspend = {"spec", "suspend"}});
}

}  // namespace tessera::ingest
