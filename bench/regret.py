# SPDX-License-Identifier: Apache-2.0
"""Prints how far each built-in profile is from the best one (docs/reference/performance.md).

Each source runs with and without its time limits, in one queue and in a cohort that reclaims.
"""

import argparse
import json
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from os import cpu_count
from pathlib import Path
from statistics import fmean, geometric_mean

from simulations import Json, run

PROFILES = ["kueue-0.19", "default", "backfill", "goodput", "long-jobs", "general"]
LONG_JOB_MIXES = {"pretraining", "campaign"}
JOBS = 3000


@dataclass(frozen=True)
class Setup:
    source: str
    racks: int
    queues: int
    has_limits: bool

    def __str__(self) -> str:
        limits = "with" if self.has_limits else "without"
        return f"{Path(self.source).name}, {self.queues} queues, {limits} limits"


Reports = dict[str, tuple[Json, ...]]  # Each profile has one report for each window.


def trace_flags(setup: Setup, window: int) -> list[object]:
    flags: list[object] = [] if setup.has_limits else ["--limits=none"]
    if setup.source in LONG_JOB_MIXES:
        return [*flags, "--mix", setup.source, "--seed", window, "--gangs=5200", "--load=1.1"]
    flags += ["--load=0.85", "--checkpoint=1h"]
    if Path(setup.source).is_file():
        return [*flags, "--from", setup.source, f"--rows={window * JOBS}:{(window + 1) * JOBS}"]
    return [*flags, "--mix", setup.source, "--seed", window, "--gangs", JOBS]


def simulate(program: str, setup: Setup, window: int) -> list[Json]:
    """Returns the report of each profile, or none if the source lacks the limits of the set-up."""
    with tempfile.TemporaryDirectory() as name:
        cluster, trace = Path(name, "cluster.jsonl"), Path(name, "trace.jsonl")
        shape = ["--racks", setup.racks, "--queues", setup.queues, "--preemption"]
        cluster.write_text(run(program, "generate", "cluster", *shape))
        jobs = trace_flags(setup, window)
        trace.write_text(run(program, "generate", "trace", "-C", cluster, *jobs))
        if setup.has_limits and "activeDeadlineSeconds" not in trace.read_text():
            return []
        flags = ["--repair=Cluster", "--exit-zero", "--jobs=1", "--output=json"]
        flags += [f"--profile={each}" for each in PROFILES]
        answer = run(program, "simulate", "-C", cluster, "--trace", trace, *flags)
        return list(json.loads(answer)["runs"])


def points_lost(reports: Reports, profile: str) -> float:
    means = {name: fmean(each["usefulShare"] for each in runs) for name, runs in reports.items()}
    return 100 * (max(means.values()) - means[profile])


def wait_factor(wait: Callable[[Json], float], reports: Reports, profile: str) -> float:
    means = {
        name: geometric_mean((wait(each["totalWaitSeconds"]) or 0) + 900 for each in runs)
        for name, runs in reports.items()
    }
    return means[profile] / min(means.values())


def row(profile: str, results: dict[Setup, Reports], names_setups: bool) -> str:
    def worst(distance: Callable[[Reports, str], float], setups: list[Setup]) -> str:
        figures = [(distance(results[each], profile), str(each)) for each in setups]
        value, where = max(figures, default=(0.0, "no such set-up"))
        return f"{value:.1f}" + (f" ({where})" if names_setups else "")

    # A profile that loses the long job gives its racks to the backlog, so those waits do not count.
    long_jobs = [each for each in results if each.source in LONG_JOB_MIXES]
    others = [each for each in results if each not in long_jobs]
    cells = [
        worst(points_lost, [each for each in others if each.has_limits]),
        worst(points_lost, [each for each in others if not each.has_limits]),
        worst(points_lost, long_jobs),
        worst(partial(wait_factor, lambda waits: waits["all"]["mean"]), others),
        worst(partial(wait_factor, lambda waits: waits["bySize"][2]["p95"]), others),
    ]
    return f"| `{profile}` | {' | '.join(cells)} |"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the path of tessera")
    parser.add_argument(
        "sources", nargs="+", help="a built-in mix or a log in CSV, as SOURCE[:RACKS[:WINDOWS]]"
    )
    parser.add_argument("--where", action="store_true", help="name the set-up of each figure")
    given = parser.parse_args()
    results: dict[Setup, Reports] = {}
    with ThreadPoolExecutor(cpu_count()) as pool:
        for text in given.sources:
            source, *numbers = text.split(":")
            racks, windows = [*map(int, numbers), *[48, 3][len(numbers) :]]
            for queues in (1, 3):
                for has_limits in (True, False):
                    setup = Setup(source, racks, queues, has_limits)
                    runs = list(pool.map(partial(simulate, given.program, setup), range(windows)))
                    if all(runs):
                        results[setup] = dict(zip(PROFILES, zip(*runs, strict=True), strict=True))
    print("| Profile | With limits | Without limits | With a long job | Mean wait | Large gangs |")
    for profile in PROFILES:
        print(row(profile, results, given.where))


if __name__ == "__main__":
    main()
