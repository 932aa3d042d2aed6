// SPDX-License-Identifier: Apache-2.0
#include "config/fair_use.h"

#include <cmath>

#include "config/duration.h"
#include "config/value_reader.h"

namespace tessera::config {
namespace {

void read_resource_weights(ValueReader& from, reader::Value value, const std::string& path,
                           FairUse& out) {
  if (!value.is(reader::Type::kMap)) return from.report(value, path, "expected a map");
  for (reader::Value each = value.first(); each; each = each.next()) {
    const std::string resource(each.key());
    const std::string field = std::string(path).append(".").append(resource);
    const double weight = from.real(each, field, 0, 1000).value_or(0);
    if (weight > 0 && weight < 1e-9) from.report(each, field, "must be 0, or at least 0.000000001");
    out.resource_weights[resource] = std::llround(weight * 1e9);
  }
}

}  // namespace

std::string FairUse::caveat() const {
  if (half_life > 0) return {};
  return "admissionFairSharing.usageHalfLifeTime is 0s, so past use is forgotten at once, and only "
         "what a queue holds now counts";
}

FairUse read_fair_use(ValueReader& from, reader::Value value, const std::string& path) {
  FairUse out;
  if (!from.is_map(
          value, path,
          {"usageHalfLifeTime", "usageSamplingInterval", "resourceWeights", "acrossQueues"}))
    return out;
  const auto read_duration = [&](const char* key, const std::string& least, std::int64_t& into) {
    const reader::Value given = value[key];
    if (!given) return;
    const std::int64_t time = parse_any_duration(given.text()).value_or(-1);
    if (time < go_duration(least) || time > go_duration("8760h"))
      return from.report(
          given, path + "." + key,
          "expected a duration from " + least + " to 8760h" + (time < 0 ? kDurationUnits : ""));
    into = time;
  };
  read_duration("usageHalfLifeTime", "0s", out.half_life);
  read_duration("usageSamplingInterval", "1ms", out.look_ahead);
  if (const reader::Value weights = value["resourceWeights"])
    read_resource_weights(from, weights, path + ".resourceWeights", out);
  if (const reader::Value across = value["acrossQueues"])
    out.across_queues = from.choice(across, path + ".acrossQueues", {"false", "true"}) == 1;
  return out;
}

}  // namespace tessera::config
