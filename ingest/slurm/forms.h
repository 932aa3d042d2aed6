// SPDX-License-Identifier: Apache-2.0
// Tells the files of Slurm and topograph by what they hold, and reads them into a Site.
//
// Each function returns false, and does nothing, if the input is not of such a form.
#pragma once

#include <string>
#include <string_view>

#include "ingest/slurm/site.h"
#include "model/document/sink.h"

namespace tessera::ingest::slurm {

/// Configuration files, the output of scontrol, sinfo and sacct, sbatch scripts, and the log of a
/// terminal that holds several of these. No text of Kubernetes objects is taken.
bool read_text_form(Site& site, std::string_view text);

/// An entry of topology.yaml, of Slurm's JSON or of topograph's graph, or a ConfigMap with a
/// topology file in it.
bool read_object_form(Site& site, const reader::Object& object);

/// YAML or JSON that stands inside another text. `name`: for errors.
void read_inner_objects(Site& site, std::string_view text, const std::string& name);

}  // namespace tessera::ingest::slurm
