// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/mix.h"

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <map>
#include <string_view>

#include "ingest/reader/load_settings.h"
#include "topology/text/nearest.h"

namespace tessera::embedded {
std::string_view mix_mixed();
std::string_view mix_llm();
std::string_view mix_sweep();
}  // namespace tessera::embedded

namespace tessera::app {
namespace {

void read_run(config::ValueReader& file, reader::Value run, const std::string& path,
              GangClass& out) {
  if (!file.is_map(run, path, {"median", "sigma", "mean", "max"})) return;
  if (run["mean"] ? run["median"] || run["sigma"] : !run["median"])
    return file.report(run, path, "needs either median (with sigma) or mean");
  for (const auto& [key, into] : {std::pair("median", &out.median), std::pair("mean", &out.mean),
                                  std::pair("max", &out.longest)}) {
    if (!run[key]) continue;
    *into = file.seconds(run[key], path + "." + key).value_or(1);
    if (*into < 1) file.report(run[key], path + "." + key, "must be at least one second");
  }
  if (run["sigma"]) out.sigma = file.real(run["sigma"], path + ".sigma", 0, 10).value_or(0);
}

GangClass read_class(config::ValueReader& file, reader::Value entry, const std::string& path) {
  GangClass out;
  out.where = {file.file(), static_cast<int>(entry.position().line), 0, "", path};
  if (!file.is_map(
          entry, path,
          {"name", "weight", "gpus", "pods", "run", "priority", "queue", "start", "checkpoint"},
          {"gpus", "run"}))
    return out;
  const auto text = [&](const char* key) {
    return entry[key] ? file.text(entry[key], path + "." + key) : "";
  };
  out.where.object = text("name");
  out.row.priority = text("priority");
  out.row.queue = text("queue");
  if (entry["weight"])
    out.weight = file.real(entry["weight"], path + ".weight", 0, 1e12).value_or(1);
  out.row.gpus =
      file.number(entry["gpus"], path + ".gpus", {1, ingest::kMostGpusOfRow}).value_or(1);
  if (entry["pods"]) {
    out.row.pods =
        file.number(entry["pods"], path + ".pods", {1, ingest::kMostGpusOfRow}).value_or(1);
    if (out.row.gpus % out.row.pods != 0)
      file.report(entry["pods"], path + ".pods", "must divide gpus");
  }
  for (const auto& [key, into] :
       {std::pair("start", &out.row.start), std::pair("checkpoint", &out.row.checkpoint)}) {
    if (entry[key])
      *into = std::llround(1e9 * file.seconds(entry[key], path + "." + key).value_or(0));
  }
  read_run(file, entry["run"], path + ".run", out);
  return out;
}

}  // namespace

Mix read_mix(const std::string& name, std::vector<Error>& errors) {
  const std::map<std::string, std::string_view> built_in = {{"mixed", embedded::mix_mixed()},
                                                            {"llm", embedded::mix_llm()},
                                                            {"sweep", embedded::mix_sweep()}};
  const auto known = built_in.find(name);
  if (std::error_code unused;
      known == built_in.end() && name != "-" && !std::filesystem::exists(name, unused)) {
    errors = {{ErrorCode::kNotFound,
               "\"" + name + "\" is neither a file nor a built-in mix (mixed, llm, sweep)"}};
    return {};
  }
  Mix mix;
  const auto read = [&](config::ValueReader& file, reader::Value root) {
    if (!file.is_map(root, "", {"classes"}, {"classes"})) return;
    for (const reader::Value entry : file.entries(root["classes"], "classes"))
      mix.push_back(read_class(file, entry, config::ValueReader::numbered("classes", mix.size())));
    std::erase_if(mix, [](const GangClass& each) { return each.weight == 0; });
    if (mix.empty()) file.report(root["classes"], "classes", "needs a class with a weight above 0");
  };
  errors = config::read_document(
      name, read, known == built_in.end() ? std::nullopt : std::optional(known->second));
  return mix;
}

Result<Mix> fit_mix(Mix mix, const ingest::RowCluster& cluster) {
  for (const GangClass& each : mix) {
    if (const std::string fault = cluster.queue_fault(each.row); !fault.empty())
      return fail(ErrorCode::kInvalidInput, fault, each.where);
  }
  std::erase_if(mix,
                [&](const GangClass& each) { return !cluster.holds(cluster.gang_of(each.row)); });
  if (!mix.empty()) return mix;
  return fail(ErrorCode::kInvalidInput, "no gang of the mix fits the cluster, which has " +
                                            std::to_string(cluster.usable_gpus) + " usable GPUs");
}

}  // namespace tessera::app
