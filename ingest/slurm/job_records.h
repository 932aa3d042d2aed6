// SPDX-License-Identifier: Apache-2.0
// Jobs as Slurm reports them: `squeue --json` of Slurm 21.08 and later, and rows of `sacct -aPX`.
#pragma once

#include "ingest/slurm/site.h"

namespace tessera::ingest::slurm {

inline constexpr const char* kSacctCommand =
    "sacct -aPX -o "
    "JobID,Partition,Submit,Eligible,Start,End,Timelimit,NNodes,ReqTRES,AllocTRES,State";

/// A job that runs uses its nodes, one that is pending asks for some. Others are passed over.
void read_queued_job(Site& site, reader::Value object);

/// Steps of jobs are passed over.
void read_past_job(Site& site, const Record& row, int line);

}  // namespace tessera::ingest::slurm
