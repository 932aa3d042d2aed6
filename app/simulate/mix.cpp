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
std::string_view mix_locality();
std::string_view mix_llm();
std::string_view mix_sweep();
std::string_view mix_pretraining();
std::string_view mix_campaign();
}  // namespace tessera::embedded

namespace tessera::app {
namespace {

void read_durations(config::ValueReader& file, reader::Value run, const std::string& path,
                    Durations& out) {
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

core::Resubmission read_resubmit(config::ValueReader& file, reader::Value map,
                                 const std::string& path) {
  if (!file.is_map(map, path, {"every", "gap"}, {"every"})) return {};
  const double every = file.seconds(map["every"], path + ".every").value_or(1);
  if (every < 1) file.report(map["every"], path + ".every", "must be at least one second");
  const double gap = map["gap"] ? file.seconds(map["gap"], path + ".gap").value_or(0) : 0;
  return {std::llround(1e9 * every), std::llround(1e9 * gap)};
}

/// A permanent class has neither a weight nor a run time, and any other class needs a run time.
void read_lifetime(config::ValueReader& file, reader::Value entry, const std::string& path,
                   GangClass& out) {
  constexpr std::int64_t kMostPermanent = 10'000;
  if (!entry["permanent"]) {
    for (const std::string key : {"limit", "resubmit"}) {
      if (entry[key]) file.report(entry[key], path + "." + key, "needs permanent");
    }
    if (!entry["run"]) return file.report(entry, path + ".run", "is missing");
    if (entry["weight"])
      out.weight = file.real(entry["weight"], path + ".weight", 0, 1e12).value_or(1);
    return read_durations(file, entry["run"], path + ".run", out.run);
  }
  out.permanent =
      file.number(entry["permanent"], path + ".permanent", {1, kMostPermanent}).value_or(1);
  for (const std::string key : {"weight", "run"}) {
    if (entry[key]) file.report(entry[key], path + "." + key, "cannot be set with permanent");
  }
  if (entry["limit"])
    out.row.limit_seconds = std::llround(file.seconds(entry["limit"], path + ".limit").value_or(0));
  if (entry["resubmit"])
    out.row.resubmit = read_resubmit(file, entry["resubmit"], path + ".resubmit");
}

FailureClass read_failures(config::ValueReader& file, reader::Value entry,
                           const std::string& path) {
  FailureClass out;
  if (!file.is_map(entry, path, {"rate", "down", "drained"}, {"rate", "down"})) return out;
  out.rate = file.real(entry["rate"], path + ".rate", 0, 24).value_or(0);
  if (entry["drained"])
    out.drained = file.real(entry["drained"], path + ".drained", 0, 1).value_or(0);
  read_durations(file, entry["down"], path + ".down", out.down);
  return out;
}

GangClass read_class(config::ValueReader& file, reader::Value entry, const std::string& path) {
  GangClass out;
  out.where = {file.file(), static_cast<int>(entry.position().line), 0, "", path};
  if (!file.is_map(entry, path,
                   {"name", "weight", "gpus", "pods", "slice", "rack", "run", "permanent",
                    "priority", "queue", "start", "checkpoint", "limit", "resubmit"},
                   {"gpus"}))
    return out;
  const auto text = [&](const char* key) {
    return entry[key] ? file.text(entry[key], path + "." + key) : "";
  };
  out.where.object = text("name");
  out.row.priority = text("priority");
  out.row.queue = text("queue");
  out.row.gpus =
      file.number(entry["gpus"], path + ".gpus", {1, ingest::kMostGpusOfRow}).value_or(1);
  if (entry["pods"]) {
    out.row.pods =
        file.number(entry["pods"], path + ".pods", {1, ingest::kMostGpusOfRow}).value_or(1);
    if (out.row.gpus % out.row.pods != 0)
      file.report(entry["pods"], path + ".pods", "must divide gpus");
  }
  if (entry["slice"]) {
    out.row.slice =
        file.number(entry["slice"], path + ".slice", {1, ingest::kMostGpusOfRow}).value_or(1);
    if (entry["pods"]) file.report(entry["slice"], path + ".slice", "cannot be set with pods");
  }
  if (entry["rack"]) {
    out.row.prefers_rack =
        file.choice(entry["rack"], path + ".rack", {"Required", "Preferred"}) == 1;
    if (out.row.prefers_rack && entry["slice"])
      file.report(entry["rack"], path + ".rack", "cannot be Preferred with slice");
  }
  for (const auto& [key, into] :
       {std::pair("start", &out.row.start), std::pair("checkpoint", &out.row.checkpoint)}) {
    if (entry[key])
      *into = std::llround(1e9 * file.seconds(entry[key], path + "." + key).value_or(0));
  }
  read_lifetime(file, entry, path, out);
  return out;
}

}  // namespace

Mix read_mix(const std::string& name, std::vector<Error>& errors) {
  const std::map<std::string, std::string_view> built_in = {
      {"mixed", embedded::mix_mixed()},
      {"locality", embedded::mix_locality()},
      {"llm", embedded::mix_llm()},
      {"sweep", embedded::mix_sweep()},
      {"pretraining", embedded::mix_pretraining()},
      {"campaign", embedded::mix_campaign()}};
  const auto known = built_in.find(name);
  if (std::error_code unused;
      known == built_in.end() && name != "-" && !std::filesystem::exists(name, unused)) {
    errors = {{ErrorCode::kNotFound, "\"" + name +
                                         "\" is neither a file nor a built-in mix (mixed, "
                                         "locality, llm, sweep, pretraining, campaign)"}};
    return {};
  }
  Mix mix;
  const auto read = [&](config::ValueReader& file, reader::Value root) {
    if (!file.is_map(root, "", {"classes", "failures"}, {"classes"})) return;
    std::size_t position = 0;
    for (const reader::Value entry : file.entries(root["classes"], "classes")) {
      GangClass each =
          read_class(file, entry, config::ValueReader::numbered("classes", position++));
      if (each.weight > 0)
        (each.permanent > 0 ? mix.permanent : mix.classes).push_back(std::move(each));
    }
    if (mix.classes.empty())
      file.report(root["classes"], "classes", "needs a class with a weight above 0");
    if (!root["failures"]) return;
    for (const reader::Value entry : file.entries(root["failures"], "failures"))
      mix.failures.push_back(read_failures(
          file, entry, config::ValueReader::numbered("failures", mix.failures.size())));
  };
  errors = config::read_document(
      name, read, known == built_in.end() ? std::nullopt : std::optional(known->second));
  return mix;
}

namespace {

std::string slice_hint(const ingest::TraceRow& row, const ingest::RowCluster& cluster) {
  if (row.slice <= cluster.rack_trays) return {};
  return ": its slice has " + std::to_string(row.slice) + " nodes, and a rack has " +
         std::to_string(cluster.rack_trays);
}

}  // namespace

Result<Mix> fit_mix(Mix mix, const ingest::RowCluster& cluster) {
  const auto is_too_large = [&](const GangClass& each) {
    return !cluster.holds(cluster.gang_of(each.row));
  };
  for (const std::vector<GangClass>* classes : {&mix.permanent, &mix.classes}) {
    for (const GangClass& each : *classes) {
      if (const std::string fault = cluster.queue_fault(each.row); !fault.empty())
        return fail(ErrorCode::kInvalidInput, fault, each.where);
      if (each.permanent > 0 && is_too_large(each))
        return fail(ErrorCode::kInvalidInput,
                    "a permanent gang of " + std::to_string(each.row.gpus) +
                        " GPUs does not fit the racks of the cluster" +
                        slice_hint(each.row, cluster),
                    each.where);
    }
  }
  std::erase_if(mix.classes, is_too_large);
  if (!mix.classes.empty()) return mix;
  return fail(ErrorCode::kInvalidInput, "no gang of the mix fits the cluster, which has " +
                                            std::to_string(cluster.usable_gpus) + " usable GPUs");
}

}  // namespace tessera::app
