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
  return std::make_shared<core::Predecessor>(
      core::Predecessor{text("name"), written["gpus"].get<std::int64_t>(), *ended,
                        static_cast<core::Predecessor::Outcome>(outcome - names.begin()),
                        ingest::parse_timestamp(text("yieldsUntil")).value_or(0)});
}

}  // namespace tessera::output
