// SPDX-License-Identifier: Apache-2.0
// The sentence with which the report of a simulation opens, and the table of its queues.
#pragma once

#include <string>

#include "app/simulate/study.h"

namespace tessera::app {

/// Describes the only profile, or compares the best of the others with the first.
std::string study_answer(const Study& study);

/// Adds each queue's share of the GPU-hours and its waits, if the gangs are in several queues.
void add_queue_table(const Study& study, output::Report& report);

}  // namespace tessera::app
