// SPDX-License-Identifier: Apache-2.0
// The settings of the cluster and of its partitions, as slurm.conf and scontrol write them.
//
// A setting that changes where a job may run is honoured, or named in a warning.
#pragma once

#include <string_view>

#include "ingest/slurm/site.h"

namespace tessera::ingest::slurm {

/// True for a key that shows a text to be slurm.conf, even if it has no line of nodes.
bool is_cluster_setting(std::string_view key);

void read_cluster_settings(Site& site, const Record& record);

/// A later record of a partition adds its nodes, and replaces only the settings that it has.
/// `written`: a person wrote the record, so an unknown key may be a misspelt one.
void read_partition(Site& site, const Record& record, bool written);

/// An entry of `scontrol show partitions --json`.
void read_partition_object(Site& site, reader::Value object);

/// One warning for each setting that is not honoured.
void warn_of_dropped_settings(const Site& site);

}  // namespace tessera::ingest::slurm
