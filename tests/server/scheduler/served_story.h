// SPDX-License-Identifier: Apache-2.0
// Plays a story on a standalone server, in steps of ten seconds.
#pragma once

#include "tests/support/engine_story.h"

namespace tessera::test {

/// The server restarts after every `period`-th step until it has done so 20 times. Jobs lose no
/// work. The story ends when all of them have finished, or at `until`.
StoryLog serve_story(const Story& story, int until, int period);

}  // namespace tessera::test
