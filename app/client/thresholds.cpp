// SPDX-License-Identifier: Apache-2.0
#include "app/client/thresholds.h"

#include "ingest/reader/load_settings.h"

namespace tessera::app {
namespace {

std::optional<Threshold> read_threshold(config::ValueReader& file, reader::Value entry,
                                        const std::string& path) {
  if (!file.is_map(entry, path, {"metric", "percentile", "min", "max"}, {"metric"}) ||
      !file.choice(entry["metric"], path + ".metric",
                   {"submitToDurableSeconds", "serviceSeconds", "gangsPerSecond", "admitted",
                    "failed", "dropped"}))
    return std::nullopt;
  Threshold out{std::string(entry["metric"].text())};
  const bool is_latency = out.metric.ends_with("Seconds");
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
  if (percentile)
    return (metric == "serviceSeconds" ? figures.service : figures.durable).percentile(*percentile);
  if (metric == "gangsPerSecond") return figures.gangs_per_second();
  return static_cast<double>(metric == "admitted" ? figures.admitted
                             : metric == "failed" ? figures.failed
                                                  : figures.dropped);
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
