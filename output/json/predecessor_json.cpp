// SPDX-License-Identifier: Apache-2.0
#include "output/json/predecessor_json.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "ingest/fields/timestamp.h"

namespace tessera::output {

nlohmann::json predecessor_json(const core::Predecessor& predecessor) {
  nlohmann::json out{{"name", predecessor.origin},
                     {"gpus", predecessor.gpus},
                     {"endedAt", ingest::timestamp_text(predecessor.ended)},
                     {"outcome", core::Predecessor::kOutcomeNames.at(
                                     static_cast<std::size_t>(predecessor.outcome))}};
  if (predecessor.yields_until != 0)
    out["yieldsUntil"] = ingest::timestamp_text(predecessor.yields_until);
  if (predecessor.priority != INT64_MAX) out["priority"] = predecessor.priority;
  if (const std::int64_t from = predecessor.displaces_older_from; from != 0)
    out["displacesOlderFrom"] = from == INT64_MAX ? "never" : ingest::timestamp_text(from);
  return out;
}

core::PredecessorPtr predecessor_of(const nlohmann::json& written) {
  const auto text = [&](const char* key) {
    return written.contains(key) && written[key].is_string() ? written[key].get<std::string>() : "";
  };
  const auto& names = core::Predecessor::kOutcomeNames;
  const auto* outcome = std::find(names.begin(), names.end(), text("outcome"));
  const std::optional<std::int64_t> ended = ingest::parse_timestamp(text("endedAt"));
  if (outcome == names.end() || !ended || !written.contains("gpus") ||
      !written["gpus"].is_number_integer())
    return nullptr;
  const bool has_priority = written.contains("priority") && written["priority"].is_number_integer();
  const std::string older_from = text("displacesOlderFrom");
  return std::make_shared<core::Predecessor>(core::Predecessor{
      text("name"), written["gpus"].get<std::int64_t>(), *ended,
      static_cast<core::Predecessor::Outcome>(outcome - names.begin()),
      ingest::parse_timestamp(text("yieldsUntil")).value_or(0),
      has_priority ? written["priority"].get<std::int64_t>() : INT64_MAX,
      older_from == "never" ? INT64_MAX : ingest::parse_timestamp(older_from).value_or(0)});
}

}  // namespace tessera::output
