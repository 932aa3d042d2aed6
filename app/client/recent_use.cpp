// SPDX-License-Identifier: Apache-2.0
#include "app/client/recent_use.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <nlohmann/json.hpp>

#include "app/console/command_error.h"
#include "app/simulate/figure_text.h"
#include "output/json/use_json.h"
#include "output/text/table.h"
#include "server/http/clocks.h"

namespace tessera::app {
namespace {

std::string ledger_body(Remote& remote, const std::string& path, LedgerNeed need) {
  try {
    return remote.call({"GET", path}).body;
  } catch (const CommandError& error) {
    if (error.exit() != Exit::kNotFound && error.exit() != Exit::kDenied) throw;
    if (need == LedgerNeed::kOptional) return "{}";
    throw CommandError(
        error.exit(),
        error.what() + std::string(remote.is_cluster()
                                       ? " (the ledger is beside Tessera's Lease, see --lease)"
                                       : ""));
  }
}

}  // namespace

kubernetes::StoredUse stored_use(Remote& cluster, const LiveFlags& flags, LedgerNeed need) {
  const auto stored = kubernetes::read_stored_use(
      ledger_body(cluster, kubernetes::stored_use_path(lease_of(flags)), need));
  if (!stored && need == LedgerNeed::kRequired)
    throw CommandError(Exit::kInvalid,
                       "ConfigMap " + flags.lease + "-usage: data.ledger is damaged");
  return stored.value_or(kubernetes::StoredUse());
}

api::Json recent_use(Remote& remote, const LiveFlags& flags, LedgerNeed need) {
  if (!remote.is_cluster()) return api::json_of(ledger_body(remote, "/-/recent-use", need));
  const kubernetes::StoredUse stored = stored_use(remote, flags, need);
  api::Json list =
      output::recent_use_json(core::shares_at(core::UseLedger(stored.record), wall_time()));
  if (stored.settings && !stored.settings->across_queues)
    list["notes"].push_back(config::kOnlyScopedQueues);
  return list;
}

void add_recent_use(const api::Json& accounts, api::Json& queues) {
  std::map<std::string, api::Json> by_name;
  for (const api::Json& each : api::at(accounts, "items")) {
    if (api::at(each, "kind") != "Cohort")
      by_name[api::text_at(each, "name")] = api::at(each, "recentUse");
  }
  for (api::Json& each : queues["items"]) {
    if (const auto found = by_name.find(api::text_at(each, "queue")); found != by_name.end())
      each["recentUse"] = found->second;
  }
}

std::string use_text(const api::Json& number) {
  if (!number.is_number()) return "";
  const auto value = number.get<double>();
  return value > 0
             ? fixed(value, std::clamp(2 - static_cast<int>(std::floor(std::log10(value))), 0, 9))
             : "0";
}

std::string recent_use_table(const api::Json& accounts, bool headers) {
  constexpr auto kRight = output::Table::Align::kRight;
  constexpr std::size_t kDeepest = 16;
  output::Table table({{"NAME"},
                       {"KIND"},
                       {"WEIGHT", kRight},
                       {"WEIGHT%", kRight},
                       {"RECENT USE", kRight},
                       {"USE%", kRight},
                       {"GPU-HOURS", kRight},
                       {"SINCE"}});
  for (const api::Json& each : api::at(accounts, "items")) {
    const std::string indent(2 * std::min(each.value("depth", std::size_t{0}), kDeepest), ' ');
    table.add({indent + api::text_at(each, "name"), api::text_at(each, "kind"),
               use_text(api::at(each, "weight")),
               fixed(std::round(100 * each.value("weightShare", 0.0)), 0),
               use_text(api::at(each, "recentUse")),
               fixed(std::round(100 * each.value("useShare", 0.0)), 0),
               fixed(each.value("gpuHours", 0.0), 1), api::text_at(each, "since")});
  }
  return table.text(headers);
}

}  // namespace tessera::app
