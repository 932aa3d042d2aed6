# SPDX-License-Identifier: Apache-2.0
"""Compares the useful GPU-hours of profiles with kueue-0.19 (docs/reference/performance.md).

Each window has 3,000 jobs on 48 racks at the load 0.85. Job logs lack priorities, start times,
checkpoints and failures, so these are drawn.
"""

import argparse
import json
import random
import tempfile
from concurrent.futures import ThreadPoolExecutor
from os import cpu_count
from pathlib import Path
from statistics import geometric_mean, mean

from simulations import Json, run, with_interval, write_lines

JOBS = 3000
PROFILES = ["kueue-0.19", "default", "backfill", "goodput", "patient"]
SETTINGS = """apiVersion: tessera.dev/v1alpha1
kind: Configuration
profiles: [{name: patient, preemption: {maxPatience: 2h}}]
"""


def cluster_with(program: str, queues: int) -> list[Json]:
    text = run(program, "generate", "cluster", "--racks", 48, "--queues", queues, "--preemption")
    objects: list[Json] = [json.loads(line) for line in text.splitlines()]
    head = {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "WorkloadPriorityClass"}
    return objects + [{**head, "metadata": {"name": f"p{p}"}, "value": p} for p in range(3)]


def complete(line: Json, dice: random.Random) -> Json:
    """Large jobs tend to higher priorities, start more slowly, and always have checkpoints."""
    if job := line.get("workload"):
        pods = job["spec"]["parallelism"]
        [priority] = dice.choices(["p0", "p1", "p2"], [2, 5, 3] if pods > 16 else [5, 4, 1])
        job["metadata"]["labels"]["kueue.x-k8s.io/priority-class"] = priority
        line["startSeconds"] = 600 if pods > 16 else 300 if pods > 2 else 60
        if "activeDeadlineSeconds" in job["spec"]:
            job["spec"]["activeDeadlineSeconds"] += line["startSeconds"]
        if minutes := dice.choice([30, 60, 120] if pods > 16 else [0, 30, 60, 120]):
            line["checkpointSeconds"] = 60 * minutes
            job["metadata"]["annotations"] = {"tessera.dev/checkpoint-interval": f"{minutes}m"}
    return line


def simulate(program: str, queues: int, source: str, window: int) -> list[Json]:
    """Returns the report of each profile."""
    rows = ["--from", source, "--rows", f"{window * JOBS}:{(window + 1) * JOBS}"]
    jobs = rows if Path(source).is_file() else ["--mix", source, "--gangs", str(JOBS)]
    with tempfile.TemporaryDirectory() as name:
        cluster = write_lines(Path(name, "cluster.jsonl"), cluster_with(program, queues))
        flags = f"--load 0.85 --failure-rate 0.01 --repair-time 24h --seed {window}".split()
        lines = run(program, "generate", "trace", "-C", cluster, *jobs, *flags).splitlines()
        dice = random.Random(window)
        trace = write_lines(
            Path(name, "trace.jsonl"), [complete(json.loads(each), dice) for each in lines]
        )
        Path(name, "config").write_text(SETTINGS)
        flags = [f"--config={name}/config", "--jobs=1", *(f"--profile={each}" for each in PROFILES)]
        return list(
            json.loads(
                run(program, "simulate", "-C", cluster, "--trace", trace, "-o", "json", *flags)
            )["runs"]
        )


def row(ours: list[Json], baseline: list[Json]) -> str:
    def wait(reports: list[Json], size: int) -> float:
        return geometric_mean(
            float(each["totalWaitSeconds"]["bySize"][size]["p95"] or 0) + 900 for each in reports
        )

    shares = [
        mean(100 * each["gpuHours"][part] / sum(each["gpuHours"].values()) for each in ours)
        for part in ("useful", "lostToPreemption", "lostToFailures")
    ]
    large, middle = (wait(ours, size) / wait(baseline, size) for size in (2, 1))
    high = mean(each["totalWaitSeconds"]["byPriority"][0]["p95"] for each in ours) / 60
    pairs = zip(ours, baseline, strict=True)
    gain = with_interval([100 * (a["usefulShare"] - b["usefulShare"]) for a, b in pairs])
    cells = [gain if ours is not baseline else "", *(f"{each:.1f}" for each in shares)]
    return " | ".join([*cells, f"{large:.2f}", f"{middle:.2f}", f"{high:.0f} min"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the path of tessera")
    parser.add_argument("sources", nargs="+", help="built-in mixes, or job logs in CSV")
    parser.add_argument("--windows", type=int, default=10, help="the windows of each source")
    given = parser.parse_args()
    print(
        "| Queues | Profile | Gain | Useful | Preempted | Failures | Large gangs | Mid-size gangs "
        "| Top priority |"
    )
    with ThreadPoolExecutor(cpu_count()) as pool:
        for queues in (1, 3):
            tasks = [
                pool.submit(simulate, given.program, queues, source, window)
                for source in given.sources
                for window in range(given.windows)
            ]
            reports = [[task.result()[p] for task in tasks] for p in range(len(PROFILES))]
            for p, profile in enumerate(PROFILES):
                print(f"| {queues} | `{profile}` | {row(reports[p], reports[0])} |", flush=True)


if __name__ == "__main__":
    main()
