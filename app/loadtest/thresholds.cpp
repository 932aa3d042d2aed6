// SPDX-License-Identifier: Apache-2.0
#include "app/loadtest/thresholds.h"

#include <functional>
#include <map>

#include "app/simulate/simulation_report.h"
#include "ingest/reader/load_settings.h"

namespace tessera::app {
namespace {

using Figure = std::optional<double>;

const std::map<std::string, std::function<Figure(const LoadFigures&)>>& plain_metrics() {
  static const std::map<std::string, std::function<Figure(const LoadFigures&)>> kMetrics = {
      {"gangsPerSecond", &LoadFigures::gangs_per_second},
      {"failed", &LoadFigures::failed},
      {"dropped", &LoadFigures::dropped},
      {"admitted", [](const LoadFigures& all) { return all.scheduling.admitted; }},
      {"waiting", [](const LoadFigures& all) { return all.scheduling.all.waiting; }},
      {"evictions", [](const LoadFigures& all) { return all.scheduling.evictions; }},
      {"gpuUse", [](const LoadFigures& all) { return all.scheduling.gpu_use; }},
      {"rackRatio", [](const LoadFigures& all) { return all.scheduling.racks.ratio(); }},
      {"admissionsPerSecond",
       [](const LoadFigures& all) { return all.scheduling.admissions_per_second; }}};
  return kMetrics;
}

constexpr const char* kToAdmission = "submitToAdmissionSeconds";

std::vector<std::string> metric_names() {
  std::vector<std::string> names{kToAdmission, "submitToDurableSeconds", "serviceSeconds",
                                 "endToDurableSeconds"};
  for (const auto& [name, figure] : plain_metrics()) names.push_back(name);
  return names;
}

void read_where(config::ValueReader& file, reader::Value where, const std::string& path,
                Threshold& out) {
  if (out.metric != kToAdmission)
    return file.report(where, path, std::string("belongs only to ") + kToAdmission);
  if (!file.is_map(where, path, {"gpus", "priority"})) return;
  if (where.size() != 1) file.report(where, path, "needs either gpus or priority");
  if (where["gpus"])
    out.size_class =
        file.choice(where["gpus"], path + ".gpus", {std::begin(kSizeNames), std::end(kSizeNames)});
  if (where["priority"])
    out.priority = file.number(where["priority"], path + ".priority", {INT32_MIN, INT32_MAX});
}

std::optional<Threshold> read_threshold(config::ValueReader& file, reader::Value entry,
                                        const std::string& path) {
  if (!file.is_map(entry, path, {"metric", "percentile", "where", "min", "max"}, {"metric"}) ||
      !file.choice(entry["metric"], path + ".metric", metric_names()))
    return std::nullopt;
  Threshold out{std::string(entry["metric"].text())};
  const bool is_latency = !plain_metrics().contains(out.metric);
  if (entry["where"]) read_where(file, entry["where"], path + ".where", out);
  const reader::Value rank = entry["percentile"];
  if (is_latency != bool(rank))
    file.report(entry, path + ".percentile",
                is_latency ? "is missing" : "belongs only to a latency");
  if (rank)
    out.percentile = rank.text() == "max" ? 100 : file.real(rank, path + ".percentile", 0, 100);
  for (const auto& [key, bound] : {std::pair("min", &out.min), std::pair("max", &out.max)}) {
    if (!entry[key]) continue;
    *bound = is_latency ? file.seconds(entry[key], path + "." + key)
                        : file.real(entry[key], path + "." + key, 0, 1e12);
  }
  if (!entry["min"] && !entry["max"]) file.report(entry, path, "needs min or max");
  return out;
}

}  // namespace

std::optional<double> Threshold::value(const LoadFigures& figures) const {
  if (!percentile) return plain_metrics().at(metric)(figures);
  const SchedulingFigures& own = figures.scheduling;
  if (priority && !own.by_priority.contains(*priority)) return std::nullopt;
  const Latencies& latencies = size_class
                                   ? own.by_size.at(static_cast<std::size_t>(*size_class)).seconds
                               : priority               ? own.by_priority.at(*priority).seconds
                               : metric == kToAdmission ? own.all.seconds
                               : metric == "endToDurableSeconds" ? own.ends
                               : metric == "serviceSeconds"      ? figures.service
                                                                 : figures.durable;
  return latencies.percentile(*percentile);
}

bool Threshold::holds(const LoadFigures& figures) const {
  const std::optional<double> found = value(figures);
  return found && *found >= min.value_or(*found) && *found <= max.value_or(*found);
}

std::vector<Threshold> read_thresholds(const std::string& file, std::vector<Error>& errors) {
  std::vector<Threshold> out;
  errors = config::read_document(file, [&](config::ValueReader& in, reader::Value root) {
    if (!in.is_map(root, "", {"thresholds"}, {"thresholds"})) return;
    std::size_t position = 0;
    for (const reader::Value entry : in.entries(root["thresholds"], "thresholds")) {
      if (auto read =
              read_threshold(in, entry, config::ValueReader::numbered("thresholds", position++)))
        out.push_back(*std::move(read));
    }
  });
  return out;
}

}  // namespace tessera::app
