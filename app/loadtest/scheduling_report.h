// SPDX-License-Identifier: Apache-2.0
// The part of a load test's report that says how its gangs were scheduled. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "app/loadtest/open_loop.h"
#include "output/html/report.h"

namespace tessera::app {

/// Returns "12.5 ms" or "1.25 s", or an empty text.
std::string latency_text(const std::optional<double>& seconds);
/// Sets p50, p95, p99 and max in `json`, and returns the cells with theirs appended.
std::vector<std::string> add_percentiles(const Latencies& latencies, std::vector<std::string> cells,
                                         nlohmann::ordered_json& json);

enum class Limit : std::uint8_t { kNone, kCapacity, kServer };
/// The server is the limit if it loses gangs, or takes more than a second for one in twenty
/// submissions or ends. Otherwise the capacity is, if gangs wait that long.
Limit limit_of(const LoadPlan& plan, const LoadFigures& figures);
std::string limit_text(const LoadPlan& plan, const LoadFigures& figures);

/// Adds the lines, the table of waits, the plots and the fields of the JSON result.
void add_scheduling(const LoadPlan& plan, const LoadFigures& figures, output::Report& report,
                    nlohmann::ordered_json& json);

}  // namespace tessera::app
