// SPDX-License-Identifier: Apache-2.0
// The field `predecessor` of a Gang's status and of an explanation.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "model/handover.h"

namespace tessera::output {

nlohmann::json predecessor_json(const core::Predecessor& predecessor);
/// Returns null if the value is missing or incomplete.
core::PredecessorPtr predecessor_of(const nlohmann::json& written);

}  // namespace tessera::output
