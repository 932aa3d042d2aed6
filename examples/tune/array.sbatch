#!/bin/bash
# Runs `tessera tune` as 16 shards. Submit it in a shared folder that holds cluster.jsonl and trace.csv.
# Afterwards, the same command without --shard gives the verdict.
#SBATCH --job-name=tune
#SBATCH --array=0-15
#SBATCH --cpus-per-task=4
#SBATCH --mem=4G
#SBATCH --time=1:00:00
exec tessera tune -C cluster.jsonl --trace trace.csv --runs 200 --results results --shard auto/16
