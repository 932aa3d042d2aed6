// SPDX-License-Identifier: Apache-2.0
// What holds for an object of any kind, before and after its rule runs. For the grouping step.
#pragma once

#include <string>
#include <vector>

#include "ingest/drafts/reading.h"

namespace tessera::ingest {

/// Checks the labels and annotations that every kind has.
void check_object(Reading& in);

/// Kueue takes the highest object that names a queue.
bool only_children_are_queued(const Reading& in);

/// What is not honoured: each once, and without the keys that the rule has read.
std::vector<std::string> phrases_left(const Reading& in);

/// A finished child job does not mean that its parent runs: the other child jobs may still wait.
JobProgress progress_of(const OwnerForest& owners, OwnerForest::Node node);

}  // namespace tessera::ingest
