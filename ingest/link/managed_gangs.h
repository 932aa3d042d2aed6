// SPDX-License-Identifier: Apache-2.0
// The last step of linking for the gangs that Tessera schedules in a cluster, where a template is
// only a forecast of the pods.
#pragma once

#include "config/settings.h"
#include "ingest/link/link.h"

namespace tessera::ingest {

/// Gives each seat the shape of its pod, each pod set the shape of its waiting pods, and each
/// released pod its charge. A gang whose claims cannot be counted is held or refused.
void settle_managed_gangs(ReadContext& context, const config::Settings& settings,
                          LinkedWorkloads& linked);

/// Returns the entries of Workload::not_honoured that also hold in a cluster. There, the connector
/// honors or refuses several constraints itself, and objects may arrive in any order.
std::vector<std::string> ignored_in_cluster(const core::Workload& workload);

}  // namespace tessera::ingest
