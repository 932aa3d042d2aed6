// SPDX-License-Identifier: Apache-2.0
// Reads the canonical text of an object (object.h), which was checked when it came.
//
// The server reads it at each write and at each recovery. RapidJSON does that three times as fast
// as the loader's parser, which also finds places and duplicate keys. Any thread.
#pragma once

#include <string>

#include "model/document/value.h"

namespace tessera::live {

/// False: the text is malformed, too deep, or has a number beyond a double. for_each_value() reads
/// the last, and names the others.
bool read_canonical(std::string text, reader::Document& out);

/// Reads JSON of a Kubernetes API server. managedFields becomes null. So does what is nested too
/// deeply for the readers, so that one such object does not make a whole list unreadable. False:
/// the text is malformed.
bool read_shallow(std::string text, reader::Document& out);

}  // namespace tessera::live
