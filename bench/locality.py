# SPDX-License-Identifier: Apache-2.0
"""Prints the table about locality of docs/reference/performance.md, from the mix `locality`."""

import argparse
import json
import tempfile
from collections import defaultdict
from pathlib import Path
from statistics import fmean

from simulations import Json, run, with_interval

PROFILES = {
    "kueue-balanced": {"extends": "kueue-0.19", "balancedPlacement": "Kueue"},
    "kueue-emptiest": {"extends": "kueue-0.19", "algorithm": {"preferred": "MostFreeCapacity"}},
    "best-fit": {"extends": "default", "algorithm": {"preferred": "BestFit"}},
    "default-1h": {"extends": "default", "localityWait": "1h"},
    "general-1h": {"extends": "general", "localityWait": "1h"},
    "general-4h": {"extends": "general", "localityWait": "4h"},
}


def simulate(given: argparse.Namespace) -> dict[str, list[Json]]:
    """Returns the reports of each profile."""
    with tempfile.TemporaryDirectory() as name:
        cluster, config = Path(name, "cluster.jsonl"), Path(name, "config.json")
        cluster.write_text(run(given.program, "generate", "cluster", "--racks", given.racks))
        profiles = [{"name": key, **keys} for key, keys in PROFILES.items()]
        head = {"apiVersion": "tessera.dev/v1alpha1", "kind": "Configuration"}
        config.write_text(json.dumps({**head, "profiles": profiles}))
        flags = ["--mix=locality", "--load=0.8", f"--seeds={given.seeds}", "--output=json"]
        flags += [f"--profile={each}" for each in ("kueue-0.19", "default", "general", *PROFILES)]
        answer = run(given.program, "simulate", "-C", cluster, "--config", config, *flags)
    reports = defaultdict(list)
    for each in json.loads(answer)["runs"]:
        reports[each["profile"]].append(each)
    return reports


def row(runs: list[Json], baseline: list[Json]) -> str:
    pairs = zip(runs, baseline, strict=True)
    waits = [each["totalWaitSeconds"] for each in runs]
    cells = [
        f"`{runs[0]['profile']}`",
        f"{fmean(each['rackRatio'] for each in runs):.3f}",
        f"{fmean(100 * each['gpuUseLoaded'] for each in runs):.1f}",
        with_interval([100 * (a["gpuUseLoaded"] - b["gpuUseLoaded"]) for a, b in pairs]),
        f"{fmean(each['all']['mean'] for each in waits) / 60:.0f}",
        *(f"{fmean(each['bySize'][size]['p95'] for each in waits) / 3600:.1f}" for size in (1, 2)),
    ]
    return f"| {' | '.join(cells)} |"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the path of tessera")
    parser.add_argument("--racks", type=int, default=48)
    parser.add_argument("--seeds", type=int, default=20, help="at least 2 samples for each row")
    reports = simulate(parser.parse_args())
    print("| Profile | Rack ratio | GPU use | Change | Mean wait | Mid-size: p95 | Large: p95 |")
    for runs in reports.values():
        print(row(runs, reports["kueue-0.19"]))


if __name__ == "__main__":
    main()
